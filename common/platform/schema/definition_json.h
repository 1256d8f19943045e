/*
 * definition_json - definitions as people write them, and the ones that ship with APM2.
 *
 * Layout, the order of members, the spelling of durations and the case of keys do not change a
 * definition's bytes or its digest. docs/types.md describes the format.
 */
#ifndef APM2_DEFINITION_JSON_H
#define APM2_DEFINITION_JSON_H

#include <jansson.h>

#include "common/platform/os/buf.h"
#include "common/platform/os/explain.h"
#include "common/pure/event/joint.h"
#include "common/pure/schema/definition.h"

#define DEFINITION_NO_VETO_TEXT                                                                    \
    "no approver can stop what enough others approve; if each has to agree, let `need` be their "  \
    "number"

enum definition_choice { CHOICE_KEPT, CHOICE_ALLOWED, CHOICE_BARRED };

/* What a command line fills in. Zero leaves the file as it is. */
struct definition_options {
    const struct key *approvers; /* replace the file's */
    uint32_t n_approvers;
    uint32_t need;                   /* needed with `approvers`, unless the file has it */
    uint64_t expires_ms;             /* the lapse of each state in which votes are cast */
    const struct joint_name *groups; /* one for each approver; nullptr: there are no groups */
    bool sorts_approvers;            /* so that their order does not change the digest */
    enum definition_choice veto, own_member;
};

/* The functions that give a definition allocate it: release it with definition_free. They fail with
 * BAD_INPUT or TOO_LARGE and say why. `options` may be nullptr. */

/* The payloads are in the validators' language. definition_file.h translates others. */
[[nodiscard]] enum apm_err definition_of_json(const json_t *json,
                                              const struct definition_options *options,
                                              struct definition **ret_definition,
                                              struct error_detail *ret_detail);
/* From the bytes that a node holds. */
[[nodiscard]] enum apm_err definition_of_bytes(struct span bytes,
                                               struct definition **ret_definition,
                                               struct error_detail *ret_detail);
void definition_free(struct definition *definition);

/* A new reference, with members in the order in which people write them. definition_of_json gives
 * the same bytes again. It may hold reals: see value_json.h. */
json_t *definition_json(const struct definition *definition);

/* Appends the payload of the step `name` in canonical form, if its schema accepts it. A nullptr
 * payload is {}. The detail names the field, as in "data.cents: must be at least 1". */
[[nodiscard]] enum apm_err definition_payload_of_json(const struct definition *definition,
                                                      const char *name, const json_t *payload,
                                                      struct buf *ret_bytes,
                                                      struct error_detail *ret_detail);

/* The files of schemas/types/, compiled in. */
struct shipped_definition {
    const char *name; /* "work" */
    const char *text;
};
extern const struct shipped_definition shipped_definitions[];
extern const uint32_t n_shipped_definitions;

#endif
