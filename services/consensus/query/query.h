/*
 * query - what the answers to queries share: reading their arguments, and refusing during a start.
 *
 * The arguments of a query are one small JSON object. The answer is JSON in `ret_body`.
 */
#ifndef APM2_QUERY_H
#define APM2_QUERY_H

#include "common/platform/service/admin.h"
#include "common/platform/service/admin_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/event.h"
#include "services/consensus/driver/driver.h"

/* The arguments are parsed once, when the first is needed, so a query that is refused before that
 * costs no parsing. Set `text`, which is borrowed, and zero the rest. */
struct query_args {
    struct span text;
    bool is_parsed;
    json_t *json;
};

/* Borrows from the arguments. nullptr: there are none, or they are not JSON. */
const json_t *query_json(struct query_args *args);
/* For a query that waits. The text is copied to `room`. Release both the original and the copy. */
struct query_args query_args_copy(const struct query_args *args, uint8_t *room);
void query_args_release(struct query_args *args);

/* Arguments: false, or the fallback, when absent or of another type. */
bool query_flag(struct query_args *args, const char *name);
bool query_has(struct query_args *args, const char *name);
uint64_t query_u64(struct query_args *args, const char *name, uint64_t fallback);
bool query_text(struct query_args *args, const char *name, char ret_text[ID_BYTES_MAX + 1]);
bool query_resource(struct query_args *args, char ret_resource[EVENT_RESOURCE_MAX + 1]);
bool query_key(struct query_args *args, const char *name, struct key *ret_key);
bool query_hash(struct query_args *args, const char *name, struct hash *ret_hash);

/* Says what is wrong with the arguments that select objects; nullptr: nothing. If the node ignored
 * a bad one, it would list all leases when it was asked for one. */
const char *query_filter_flaw(struct query_args *args);

/* While the node still executes its blocks, it knows an old state. True: the body says so, and
 * NOT_CURRENT is the result. */
bool query_finds_it_loading(const struct driver *driver, struct buf *ret_body);
/* The same, only for those who ask with "loaded" because they derive a change from the answer. */
bool query_comes_too_early(const struct driver *driver, struct query_args *args,
                           struct buf *ret_body);

#endif
