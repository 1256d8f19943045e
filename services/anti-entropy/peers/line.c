/* Which peers are delivering, and the line test (common/pure/fetch/inflow.h). */
#include "services/anti-entropy/peers/peers.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/net/bus_inflow.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/governance/rules.h"

/* An honest peer tests its line at most once a second. */
constexpr unsigned FILLER_PAUSE_MS = 900;
constexpr unsigned ANNOUNCED_BYTES_MIN = 32 * KIB;

static bool can_test(const struct data_peers *peers)
{
    return peers->roster->members.members.set.rules >= RULES_LINES_KNOWN;
}

/* Without line tests, a liar could trickle for ever. */
struct senders data_peers_senders(const struct data_peers *peers)
{
    const struct inflow *inflow = &peers->inflow;

    return can_test(peers)
               ? (struct senders){inflow->sending, inflow->delivering & ~inflow_left(inflow)}
               : (struct senders){0, 0};
}

/* A receiver knows whose connection it is only from its first whole frame on. */
void data_peers_announce(struct data_peers *peers, uint32_t to, size_t size)
{
    uint8_t frame[16];

    if (size >= ANNOUNCED_BYTES_MIN && can_test(peers))
        (void)bus_send_bulk(
            peers->bus, bit_u64(to),
            span_of(frame, wire_encode(WIRE_line_filler, &(struct wire_line_filler){}, frame,
                                       sizeof(frame))));
}

/* The request's number is random, so that a liar cannot send its answer in advance. */
void data_peers_watch_line(struct data_peers *peers, uint64_t now_ms)
{
    const uint32_t n = peers->roster->members.members.n;
    struct wire_line_test test;
    uint64_t able = 0;
    uint32_t to;

    bus_inflow_look(peers->bus, &peers->inflow, n, now_ms, INFLOW_LOOK_MS);
    if (!peers->inflow.test.is_due || !can_test(peers))
        return;
    for (uint32_t i = 0; i < n; i++)
        if (i != peers->roster->self && data_peers_port(peers, i) == PORT_WORKS)
            able |= bit_u64(i);
    test.n_bytes = inflow_begin_test(&peers->inflow, able, &to);
    if (test.n_bytes == 0)
        return;
    test.request = peers->line_test = UINT64_C(1) << 32 | randombytes_random();
    (void)data_peers_send(peers, to, WIRE_line_test, &test);
}

void data_peers_on_line_test(struct data_peers *peers, uint32_t from,
                             const struct wire_line_test *test)
{
    const size_t size = min_u64(test->n_bytes, INFLOW_TEST_BYTES_MAX);

    if (clock_mono_ms() < peers->next_filler_ms[from])
        return;
    peers->next_filler_ms[from] = clock_mono_ms() + FILLER_PAUSE_MS;
    uint8_t *padding = mem_new(1, size + 1);
    (void)data_peers_send(peers, from, WIRE_line_filler,
                          &(struct wire_line_filler){test->request, span_of(padding, size)});
    free(padding);
}

void data_peers_on_line_filler(struct data_peers *peers, uint32_t from,
                               const struct wire_line_filler *filler)
{
    if (peers->line_test == 0 || filler->request != peers->line_test ||
        from != peers->inflow.test.peer)
        return;
    peers->line_test = 0;
    inflow_end_test(&peers->inflow, filler->padding.size, 0, clock_mono_ms());
}
