/*
 * etcd_parse - reads a range, put, delete or transaction, and refuses what etcd refuses unread.
 *
 * The result and the error belong to `fields`.
 */
#ifndef APM2_GATEWAY_ETCD_PARSE_H
#define APM2_GATEWAY_ETCD_PARSE_H

#include "services/gateway/etcd/etcd_field.h"
#include "services/gateway/etcd/etcd_op.h"

/* etcd's own limit on each list of a transaction. A nested one gets what the outer ones leave. */
#define ETCD_TXN_OPS_MAX 128u
/* Compares and operations in all. */
#define ETCD_ITEMS_MAX 400u

struct etcd_parser {
    struct etcd_fields *fields;
    const char *prefix;
    size_t n_items; /* so far */
};

/* NULL: there is an error. */
struct etcd_op *etcd_parse(struct etcd_parser *parser, enum etcd_op_kind kind, const json_t *body);

/* False, with ETCD_UNIMPLEMENTED: the name of the key, or of a lease, would be too long. */
bool etcd_parse_name(struct etcd_parser *parser, struct span key, struct etcd_name *ret_name);
bool etcd_parse_lease(struct etcd_parser *parser, int64_t id, struct etcd_name *ret_name);

#endif
