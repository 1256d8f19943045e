/*
 * writes - checks that the gateways have written nothing but what clients asked for, and that once.
 *
 * An answered write explains its own revision. Every other revision needs a request of its own
 * whose outcome the client has not learnt, and which the model turns into exactly those changes.
 */
#ifndef APM2_WHOLE_ETCD_WRITES_H
#define APM2_WHOLE_ETCD_WRITES_H

#include "tests/whole/etcd/client.h"

/* The call may have the effect of this key-value request, in a block with at most that time. */
void writes_allow(const struct etcd_call *call, const void *request, uint64_t latest_ms);
/* After all calls have ended. */
void writes_check(void);

#endif
