/* Replaces common/platform/net/port_round.c. A round takes no time and sends nothing: it looks up
 * what a handshake would meet in the simulated network. */
#include "common/platform/net/port_round.h"
#include "common/platform/os/mem.h"
#include "tests/whole/net/net.h"
#include "tests/whole/run/run.h"

struct port_round {
    struct port_probe probes[PORT_PROBES_MAX];
};

static enum port_cause cause_at(const struct port_probe *probe)
{
    const struct port_target *target = &probe->target;
    const struct host *host = host_named(target->host);
    const unsigned port = target->kind == PORT_GREETING ? CARD_CLIENT_PORT : target->port;

    if (host == nullptr)
        return PORT_NO_NAME;
    if (host->is_off || net_is_blocked(this_host(), host))
        return PORT_DROPPED;
    const struct net_socket *listener = net_listener_at(phrase("%s:%u", target->host, port).text);
    if (listener == nullptr)
        return PORT_CLOSED;
    if (true_us < host->frozen_until_us)
        return PORT_HANGS;
    if (!curve_key_eq(&listener->key, &target->key))
        return PORT_OTHER_KEY;
    const bool is_refused = probe->own != nullptr && listener->admits != nullptr &&
                            !listener->admits(listener->owner, &probe->own->public_key);
    return is_refused ? PORT_REFUSES_KEY : PORT_WORKS;
}

struct port_round *port_round_start(const struct port_probe *probes, uint32_t n)
{
    struct port_round *round = mem_new(1, sizeof(*round));

    for (uint32_t i = 0; i < n; i++)
        round->probes[i].cause = cause_at(&probes[i]);
    return round;
}

const struct port_probe *port_round_results(const struct port_round *round)
{
    return round->probes;
}

void port_round_end(struct port_round **round)
{
    free(*round);
    *round = nullptr;
}
