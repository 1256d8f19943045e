/*
 * etcd_json - writes answers as etcd's JSON gateway does.
 *
 * Integers are strings, bytes are base64, and a member with an empty value is left out. Answers are
 * written as text, because a large range would take several times its size as a tree.
 */
#ifndef APM2_GATEWAY_ETCD_JSON_H
#define APM2_GATEWAY_ETCD_JSON_H

#include "common/platform/os/buf.h"
#include "services/gateway/etcd/etcd_plan.h"

/* Clients distrust a member whose term falls, and ours restart with each epoch. */
#define ETCD_RAFT_TERM 1

struct etcd_json {
    struct buf text; /* look at its `overflow` at the end */
    const char *prefix;
    uint64_t cluster_id, member_id;
};

/* A comma is written where one is needed. `name` is NULL for an item of an array, and at the top.
 * `bracket` is one of { [ } ]. */
void etcd_json_open(struct etcd_json *json, const char *name, char bracket);
void etcd_json_close(struct etcd_json *json, char bracket);

void etcd_json_number(struct etcd_json *json, const char *name, int64_t number);
void etcd_json_id(struct etcd_json *json, const char *name, uint64_t id);
void etcd_json_flag(struct etcd_json *json, const char *name, bool flag);
void etcd_json_text(struct etcd_json *json, const char *name, const char *text);
/* The key for which the object's name stands. */
void etcd_json_key(struct etcd_json *json, const char *name, const char *object_name);
void etcd_json_object(struct etcd_json *json, const char *name, const struct apm2_object *object,
                      bool has_value);
/* A revision of 0 is written, too. Only ETCD_NO_REVISION is left out. */
#define ETCD_NO_REVISION UINT64_MAX
void etcd_json_header(struct etcd_json *json, uint64_t revision);

/* The whole answer to a planned request, which took effect at `revision`. */
void etcd_json_response(struct etcd_json *json, const struct etcd_plan *plan,
                        const struct etcd_op *request, uint64_t revision);

/* The whole body of an error. Within a stream, etcd gives it another form. */
void etcd_json_error(struct etcd_json *json, const struct etcd_error *error, bool is_in_stream);

#endif
