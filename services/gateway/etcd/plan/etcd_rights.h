/*
 * etcd_rights - which keys a caller may read and write, where several share one key space.
 *
 * Pure. As in etcd, a range has to lie wholly within the caller's rights, and a transaction needs
 * the rights for both of its branches. `prefix` is the caller's first.
 */
#ifndef APM2_ETCD_RIGHTS_H
#define APM2_ETCD_RIGHTS_H

#include "common/pure/etcd/key_rights.h"
#include "services/gateway/etcd/plan/etcd_op.h"

bool etcd_rights_cover(const struct key_rights *rights, const char *prefix,
                       const struct etcd_range *range, bool is_write);
bool etcd_rights_allow(const struct key_rights *rights, const char *prefix,
                       const struct etcd_op *op);

#endif
