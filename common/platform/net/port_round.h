/*
 * port_round - port_probe_all on a thread of its own, so that no loop waits for a port.
 */
#ifndef APM2_PORT_ROUND_H
#define APM2_PORT_ROUND_H

#include "common/platform/net/port_probe.h"

struct port_round;

/* Copies the probes and their keys. nullptr: no thread is to be had now. */
struct port_round *port_round_start(const struct port_probe *probes, uint32_t n);
/* The probes with their results; nullptr while they are under way. */
const struct port_probe *port_round_results(const struct port_round *round);
/* At any time. nullptr is fine. */
void port_round_end(struct port_round **round);

#endif
