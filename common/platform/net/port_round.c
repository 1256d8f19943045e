#include "common/platform/net/port_round.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/blocking_call.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* The thread's until the call is done. */
struct work {
    uint32_t n;
    struct port_probe probes[PORT_PROBES_MAX];
    struct curve_pair keys[PORT_PROBES_MAX];
};

struct port_round {
    struct blocking_call *call;
    const struct work *work; /* the call's */
};

static void run(void *argument)
{
    struct work *work = argument;

    port_probe_all(work->probes, work->n);
}

static void release(void *argument)
{
    struct work *work = argument;

    sodium_memzero(work->keys, sizeof(work->keys));
    free(work);
}

struct port_round *port_round_start(const struct port_probe *probes, uint32_t n)
{
    struct work *work = mem_new(1, sizeof(*work));

    MUST(n <= PORT_PROBES_MAX);
    work->n = n;
    for (uint32_t i = 0; i < n; i++) {
        work->probes[i] = probes[i];
        if (probes[i].own == nullptr)
            continue;
        work->keys[i] = *probes[i].own;
        work->probes[i].own = &work->keys[i];
    }
    struct blocking_call *call = blocking_call_start(run, release, work);
    if (call == nullptr) {
        release(work);
        return nullptr;
    }
    struct port_round *round = mem_new(1, sizeof(*round));
    *round = (struct port_round){call, work};
    return round;
}

const struct port_probe *port_round_results(const struct port_round *round)
{
    return blocking_call_is_done(round->call) ? round->work->probes : nullptr;
}

void port_round_end(struct port_round **round)
{
    if (*round == nullptr)
        return;
    blocking_call_end(&(*round)->call);
    free(*round);
    *round = nullptr;
}
