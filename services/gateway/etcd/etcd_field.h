/*
 * etcd_field - reads the members of a request as etcd's JSON gateway does.
 *
 * A member may be spelt in snake_case or camelCase. Null is the same as absent, and unknown members
 * are ignored. Integers may be strings, bytes are base64, and an enum is a name or a number.
 * The first error is kept, and every function then returns an empty value: look once at the end.
 */
#ifndef APM2_GATEWAY_ETCD_FIELD_H
#define APM2_GATEWAY_ETCD_FIELD_H

#include <jansson.h>

#include "common/pure/base/ids.h"
#include "services/gateway/etcd/etcd_error.h"

/* Zeroed, it is ready. It owns the memory of all that is read. */
struct etcd_fields {
    struct etcd_error error;
    struct etcd_block *blocks;
};

void etcd_fields_release(struct etcd_fields *fields);
/* n * size zeroed bytes, which live until the release. */
void *etcd_fields_new(struct etcd_fields *fields, size_t n, size_t size);
bool etcd_fields_are_good(const struct etcd_fields *fields);
/* Unless there is an error already. */
void etcd_fields_fail(struct etcd_fields *fields, enum etcd_error_kind kind);

/* The objects of a body that holds several, one after the other: a new array, empty on an error. */
json_t *etcd_fields_split(struct etcd_fields *fields, struct span body, size_t n_max);

/* `object` may be NULL. */
struct span etcd_field_bytes(struct etcd_fields *fields, const json_t *object, const char *name);
int64_t etcd_field_number(struct etcd_fields *fields, const json_t *object, const char *name);
bool etcd_field_flag(struct etcd_fields *fields, const json_t *object, const char *name);
/* NULL: absent. */
const json_t *etcd_field_of_type(struct etcd_fields *fields, const json_t *object, const char *name,
                                 json_type type);
/* `choices` ends with NULL. Absent is 0. */
unsigned etcd_field_choice(struct etcd_fields *fields, const json_t *object, const char *name,
                           const char *const *choices);
/* The same for an item of the array `name`. */
unsigned etcd_item_choice(struct etcd_fields *fields, const json_t *item, const char *name,
                          const char *const *choices);

#endif
