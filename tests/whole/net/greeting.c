/* The greeting of a node, which a client fetches when its handshake is rejected. A liar names a key
 * that it does not have, or another cluster. */
#include <errno.h>

#include "common/platform/net/greeting.h"
#include "tests/whole/net/net.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/wrap.h"

/* The endpoint holds the host's name. */
WRAP(bool, endpoint_find, const char *host, uint64_t port, struct endpoint *ret_endpoint)
{
    (void)snprintf((char *)&ret_endpoint->address, sizeof(ret_endpoint->address), "%s", host);
    return true;
}

/* To the client port. Returns 0 or errno. */
static int knock(const char *name, int timeout_ms, uint64_t n_trips,
                 const struct net_socket **ret_listener)
{
    const struct host *host = host_named(name);
    const struct net_path *path = &net_paths[this_host()->index][host->index];

    if (host->is_off || true_us < host->frozen_until_us || net_is_blocked(this_host(), host)) {
        job_sleep((uint64_t)timeout_ms * MS);
        return ETIMEDOUT;
    }
    job_sleep(2 * n_trips * path->delay_us);
    *ret_listener = net_listener_at(phrase("%s:%u", name, CARD_CLIENT_PORT).text);
    return *ret_listener != nullptr ? 0 : ECONNREFUSED;
}

WRAP(int, endpoint_connect, const struct endpoint *to, int timeout_ms)
{
    return knock((const char *)&to->address, timeout_ms, 1, &(const struct net_socket *){nullptr});
}

WRAP(int, greeting_fetch, const struct endpoint *from, int timeout_ms,
     struct greeting *ret_greeting)
{
    const char *name = (const char *)&from->address;
    const struct net_socket *listener = nullptr;
    const int why = knock(name, timeout_ms, 2, &listener);

    if (why != 0)
        return why;
    *ret_greeting = (struct greeting){run.genesis->chain, listener->key, CARD_CLIENT_PORT};
    if (site_of(host_named(name))->has_lied && run.phase == PHASE_TROUBLE)
        (one_in(2) ? ret_greeting->chain.b : ret_greeting->curve.b)[0] ^= 1;
    trace("fetches the greeting of %s", name);
    trace_count("greeting", "fetched");
    return 0;
}
