/*
 * confinement - what a service finds out about its own sandbox or container, for `apm2 doctor`.
 */
#ifndef APM2_CONFINEMENT_H
#define APM2_CONFINEMENT_H

#include "common/platform/conf/conf.h"
#include "common/platform/os/buf.h"

/* {"reads_key", "memory_bytes", "memory_limit_bytes"}; the limit is 0 if there is none. */
void confinement_describe(const struct conf *conf, struct buf *ret_json);

#endif
