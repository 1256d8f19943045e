/*
 * handover - the plan that handover.c follows on our cluster, and etcd_lock.c on etcd.
 *
 * One holder and a fixed number of waiters take turns. Each round times a lone write, and then the
 * way from the holder's call to release until the next waiter's call returns. The former holder
 * then joins the queue again. A pause before each timing lets the cluster come to rest.
 */
#ifndef APM2_BENCH_HANDOVER_H
#define APM2_BENCH_HANDOVER_H

#include <stdio.h>

#include "tests/bench/sample.h"

#define HANDOVER_ROUNDS 200u
#define HANDOVER_WAITERS_MAX 250u
#define HANDOVER_PAUSE_US 30000u

/* Prints both medians and their ratio, without ending the line. */
static inline void handover_print(const char *system, uint32_t n_waiters, struct sample *handovers,
                                  struct sample *writes)
{
    double handover_ms = (double)sample_percentile_us(handovers, 50) / 1e3;
    double write_ms = (double)sample_percentile_us(writes, 50) / 1e3;

    (void)printf("%s, %u waiters: hand-over %.2f ms, a lone write %.2f ms: ratio %.2f", system,
                 n_waiters, handover_ms, write_ms, handover_ms / write_ms);
    sample_release(handovers);
    sample_release(writes);
}

#endif
