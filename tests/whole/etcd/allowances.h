/*
 * allowances - when a gateway may do less than etcd: without memory, history or a quorum.
 */
#ifndef APM2_WHOLE_ETCD_ALLOWANCES_H
#define APM2_WHOLE_ETCD_ALLOWANCES_H

#include "tests/whole/etcd/client.h"

/* The call's gateway may have no mirror, or one that is too small. */
bool may_lack_memory(const struct etcd_call *call);
/* Some node has pruned a change after this revision, or a version that such a change replaces. */
bool may_be_pruned(struct keyspace *space, int64_t revision, bool needs_previous);
/* A read of this revision may be refused as compacted, although it is not. */
bool may_be_forgotten(const struct etcd_call *call, int64_t revision);

/* The call has got an answer for which its gateway needed a quorum. */
void note_quorum(const struct etcd_call *call);
/* The call has got an answer that is right only in an outage. */
void check_outage(const struct etcd_call *call, const char *answer);

#endif
