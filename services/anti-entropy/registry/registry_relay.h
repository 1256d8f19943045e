/*
 * registry_relay - carries questions between the schema registries of two nodes, for
 * `apm2 schema handshake`.
 *
 * A registry has no key and no port for other nodes. An operator's question travels over this
 * node's authenticated connection to a peer, which puts it to its own registry as the query
 * `offer`. The relay does not read the answers; the command verifies them.
 *
 * This node has one question under way at a time. Each peer may have one waiting here, and the
 * peers take turns.
 */
#ifndef APM2_ANTI_ENTROPY_REGISTRY_RELAY_H
#define APM2_ANTI_ENTROPY_REGISTRY_RELAY_H

#include "common/platform/service/probe.h"
#include "services/anti-entropy/peers/peers.h"

struct registry_relay {
    /* Borrowed. */
    struct service_env *env;
    const struct feed_roster *roster;
    struct data_peers *peers;

    struct relay_asked {
        bool is_active;
        uint64_t ticket; /* of the operator's question */
        uint32_t peer;
        uint64_t request;
        uint64_t deadline_ms;
    } asked;

    struct probe probe; /* to this node's registry */
    uint32_t served;    /* the peer whose question the probe has, or had last */
    struct relay_waiting {
        bool is_there;
        uint64_t request;
        char args[REGISTRY_ARGS_BYTES_MAX + 1];
    } waiting[VALIDATORS_MAX];
};

[[nodiscard]] enum apm_err registry_relay_start(struct registry_relay *relay);
void registry_relay_stop(struct registry_relay *relay);
/* The query "registry" of the local socket: {"peer", "args"}. The answer is that of the peer's
 * registry, or {"unreachable": why}. */
void registry_relay_begin(struct registry_relay *relay, uint64_t ticket, struct span args);
void registry_relay_turn(struct registry_relay *relay, uint64_t now_ms);
uint64_t registry_relay_deadline_ms(const struct registry_relay *relay);

void registry_relay_on_registry_query(struct registry_relay *relay, uint32_t from,
                                      const struct wire_registry_query *message);
void registry_relay_on_registry_answer(struct registry_relay *relay, uint32_t from,
                                       const struct wire_registry_answer *message);

#endif
