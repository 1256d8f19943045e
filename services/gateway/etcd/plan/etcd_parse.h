/*
 * etcd_parse - turns a range, put, delete or transaction into operations on names, and refuses
 * what etcd refuses unread.
 *
 * The result and the error belong to the arena. Values are borrowed from the message.
 */
#ifndef APM2_ETCD_PARSE_H
#define APM2_ETCD_PARSE_H

#include "services/gateway/etcd/message/etcd_message.h"
#include "services/gateway/etcd/plan/etcd_op.h"

struct etcd_parser {
    struct etcd_arena *arena;
    const char *prefix; /* of the caller's leases */
    const struct key_space *space;
    size_t n_items;      /* so far */
    bool names_revision; /* a range does */
};

/* The message is one of the four requests. nullptr: there is an error. */
struct etcd_op *etcd_parse(struct etcd_parser *parser, const ProtobufCMessage *message);
/* With ETCD_UNIMPLEMENTED if the caller's key space does not hold it. */
struct etcd_range etcd_parse_range(struct etcd_parser *parser, struct span key, struct span end);
/* The resource of the lease. With ETCD_UNIMPLEMENTED if that would be too long. */
const char *etcd_parse_lease(struct etcd_parser *parser, int64_t id);

#endif
