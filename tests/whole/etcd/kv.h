/*
 * kv - calls of the key-value service, whose answers and effects are compared with the model's.
 *
 * A request must stay unchanged for the rest of the run, because it may take effect late.
 */
#ifndef APM2_WHOLE_ETCD_KV_H
#define APM2_WHOLE_ETCD_KV_H

#include "tests/whole/etcd/client.h"

struct etcd_call kv_start(struct etcd_client *client, const void *request);
/* Both return the checked response, or nullptr. */
void *kv_finish(const struct etcd_call *call);
void *kv_call(struct etcd_client *client, const void *request);

#endif
