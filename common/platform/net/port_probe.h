/*
 * port_probe - takes validators' ports as their users do, with the handshake, and says what is
 * wrong with each.
 *
 * A probe sends no message and closes its connection, so no service admits, counts or logs it.
 * All probes of a call run side by side. A name works if one of its addresses does.
 */
#ifndef APM2_PORT_PROBE_H
#define APM2_PORT_PROBE_H

#include "common/platform/keys/card.h"
#include "common/pure/health/port_cause.h"

/* For each step of a handshake. */
#define PORT_PROBE_STEP_MS 3000u
/* The resolver asks its second name server after five seconds. */
#define PORT_PROBE_LOOKUP_MS 6000u
/* In one call, each with a descriptor. */
#define PORT_PROBES_MAX 64u

struct port_target {
    char host[CARD_ADDRESS_MAX + 1];
    uint16_t port; /* 0: there is no such port */
    enum port_kind kind;
    struct curve_key key; /* that has to answer */
    /* The port is this node's own. It is only probed at an address of this host, because many
     * networks do not lead from a host to its own public address. */
    bool is_own;
};

/* Cards name no greeting port: clients try the usual one. */
struct port_target port_target_of(const struct card *card, enum port_kind kind);
bool port_target_eq(const struct port_target *a, const struct port_target *b);

struct port_probe {
    struct port_target target;
    /* The transport key with which to ask for admission; borrowed. With nullptr, the probe of a
     * port for validators ends when the peer has proved its key. */
    const struct curve_pair *own;
    enum port_cause cause; /* the result */
};

/* Blocks. At most PORT_PROBES_MAX. */
void port_probe_all(struct port_probe *probes, uint32_t n);

#endif
