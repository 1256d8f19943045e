/*
 * etcd_handlers - the handlers of the routes in etcd.c.
 */
#ifndef APM2_GATEWAY_ETCD_HANDLERS_H
#define APM2_GATEWAY_ETCD_HANDLERS_H

#include "services/gateway/etcd/etcd_request.h"

/* etcd_kv.c */
void etcd_kv_range(struct exchange *exchange);
void etcd_kv_put(struct exchange *exchange);
void etcd_kv_delete(struct exchange *exchange);
void etcd_kv_txn(struct exchange *exchange);

/* etcd_lease.c */
void etcd_lease_grant(struct exchange *exchange);
void etcd_lease_keep_alive(struct exchange *exchange);
void etcd_lease_revoke(struct exchange *exchange);
void etcd_lease_time_to_live(struct exchange *exchange);
void etcd_lease_list(struct exchange *exchange);

/* etcd_watch.c */
void etcd_watch(struct exchange *exchange);

/* etcd_lock.c */
void etcd_lock(struct exchange *exchange);
void etcd_lock_release(struct exchange *exchange);
void etcd_lock_cancel_withdrawals(struct list *withdrawals);

/* etcd_server.c */
void etcd_server_version(struct exchange *exchange);
void etcd_server_health(struct exchange *exchange);
void etcd_server_members(struct exchange *exchange);
void etcd_server_status(struct exchange *exchange);
void etcd_server_authenticate(struct exchange *exchange);

#endif
