/* A client measures its line with padding (services/libapm2/transport/line.h). */
#include "services/consensus/clients/clients.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/fetch/inflow.h"

/* A client tests each direction at most once a second. Padding for all of them has a budget too. */
constexpr unsigned PAUSE_MS = 900;
constexpr unsigned BYTES_PER_MS = 16 * KIB;
constexpr unsigned BURST_MS = 1000;

static bool may_pad(struct clients *clients, const struct client_ref *client, uint64_t size)
{
    const uint64_t now_ms = clock_mono_ms();
    uint64_t *next_ms =
        &clients->line_tests
             .next_ms[client->route.connection % N_ELEMENTS(clients->line_tests.next_ms)];

    if (now_ms < *next_ms || now_ms + BURST_MS < clients->line_tests.paid_ms)
        return false;
    *next_ms = now_ms + PAUSE_MS;
    clients->line_tests.paid_ms =
        max_u64(clients->line_tests.paid_ms, now_ms) + size / BYTES_PER_MS;
    return true;
}

void clients_test_line(struct clients *clients, const struct client_ref *from,
                       const struct wire_line_test *test)
{
    const size_t size = min_u64(test->n_bytes, INFLOW_TEST_BYTES_MAX);

    if (size > 0 && (!clients_is_admitted(clients, from) || !may_pad(clients, from, size)))
        return;
    uint8_t *padding = mem_new(1, size + 1);
    clients_send_message(clients, from, WIRE_line_filler,
                         &(struct wire_line_filler){test->request, span_of(padding, size)});
    free(padding);
}
