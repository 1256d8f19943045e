/*
 * probe - finds out for /readyz whether f + 1 validators answer.
 *
 * The gateway has no key of its own, so it asks with a caller's session.
 */
#ifndef APM2_GATEWAY_PROBE_H
#define APM2_GATEWAY_PROBE_H

#include "common/platform/service/service.h"
#include "services/gateway/server/pending.h"

struct server;

struct probe {
    struct server *server;
    struct caller *caller; /* whose call is under way */
    struct pending pending;
    struct timer timer;
    uint64_t rules; /* 0: not known */
    bool is_ok;
    char detail[160];
};

void probe_start(struct probe *probe, struct server *server);
void probe_stop(struct probe *probe);
/* Before the caller is closed. */
void probe_forget(struct probe *probe, const struct caller *caller);
void probe_report(const struct probe *probe, struct health *health);

#endif
