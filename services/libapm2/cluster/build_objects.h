/*
 * build_objects - the events that change objects, made from what a program passes.
 *
 * The functions that return a pointer return nullptr on failure: BAD_INPUT or TOO_LARGE.
 */
#ifndef APM2_LIBAPM2_BUILD_OBJECTS_H
#define APM2_LIBAPM2_BUILD_OBJECTS_H

#include "services/libapm2/cluster/cluster.h"
#include "services/libapm2/apm2_objects.h"
#include "common/pure/object/object_edit.h"

/* `what` begins the sentence: "a prefix". */
bool object_name_check(const char *name, size_t max, const char *what,
                       struct apm2_error_detail *ret_detail);
bool space_name_check(const char *space, struct apm2_error_detail *ret_detail);

struct event_head event_head_now(struct apm2_cluster *cluster, enum event_type type);

struct apm2_event *transaction_event(struct apm2_cluster *cluster, const char *space,
                                     const struct apm2_transaction *transaction,
                                     struct apm2_error_detail *ret_detail);
/* An ObjectsChanged if the edits fit one, so that rules 3 take it. Else an ObjectsTransacted. */
struct apm2_event *edits_event(struct apm2_cluster *cluster, const char *space,
                               const struct object_edits *edits, uint64_t before_ms,
                               struct apm2_error_detail *ret_detail);

/* As step_json.h has it. A new reference. */
json_t *step_event_json(const char *space, const struct apm2_step *step,
                        struct apm2_error_detail *ret_detail);

/* The text as JSON, if it is a step: a new reference. nullptr: it is anything else. */
json_t *step_json_read(struct span text);

/* With the definition that the cluster knows. It fails if there is none. */
struct apm2_event *step_event(struct apm2_cluster *cluster, const json_t *step,
                              struct apm2_error_detail *ret_detail);

#endif
