/*
 * bus_inflow - shows the arrivals on a bus to the pure module that judges them.
 */
#ifndef APM2_BUS_INFLOW_H
#define APM2_BUS_INFLOW_H

#include "common/platform/net/bus.h"
#include "common/pure/fetch/inflow.h"

/* Measures the first `n` peers, unless the last look is younger than `age_ms`. */
static inline void bus_inflow_look(struct bus *bus, struct inflow *inflow, uint32_t n,
                                   uint64_t now_ms, uint64_t age_ms)
{
    struct inflow_sample samples[VALIDATORS_MAX];

    if (now_ms < inflow->looked_ms + age_ms)
        return;
    bus_measure(bus);
    for (uint32_t i = 0; i < n; i++) {
        const struct bus_counters counters = bus_counters(bus, i);
        samples[i] = (struct inflow_sample){counters.arrived_bytes, counters.unfinished_bytes};
    }
    inflow_look(inflow, samples, n, now_ms);
}

#endif
