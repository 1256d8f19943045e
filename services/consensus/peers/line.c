/* What is arriving from the other validators, and the line test (common/pure/fetch/inflow.h). */
#include "services/consensus/peers/peers.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/net/bus_inflow.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/governance/rules.h"

constexpr unsigned ANNOUNCED_BYTES_MIN = 32 * KIB;
constexpr unsigned FAR_BLOCKS = 2 * CHAIN_WINDOW;
/* What a peer has said of its height may be this old. */
constexpr unsigned REPORT_AGE_MS = 2000;

const struct inflow *line_inflow(struct peers *peers)
{
    bus_inflow_look(peers->bus, &peers->inflow, peers->roster->members->n, clock_mono_ms(),
                    INFLOW_FRESH_MS);
    return &peers->inflow;
}

/* The receiver learns whose a connection is from its first whole frame. An empty message therefore
 * goes before a large one, or the receiver could not see who is sending it. */
uint64_t peers_send_bulk(struct peers *peers, uint64_t to, enum wire_id id, const void *message)
{
    if (wire_encoded_max(id, message) >= ANNOUNCED_BYTES_MIN)
        (void)bus_send_bulk(peers->bus, to,
                            peers_encode(peers, WIRE_bundles, &(struct wire_bundles){}));
    return bus_send_bulk(peers->bus, to, peers_encode(peers, id, message));
}

uint64_t line_knowers(const struct peers *peers)
{
    uint64_t knowers = 0;

    for (uint32_t i = 0; i < peers->roster->members->n; i++)
        if (i != peers->roster->self && peers->watch.peers[i].rules >= RULES_LINES_KNOWN)
            knowers |= bit_u64(i);
    return knowers;
}

void line_tell_held(struct peers *peers, uint64_t to, const struct hash *bundle)
{
    const struct span frame =
        peers_encode(peers, WIRE_bundle_held, &(struct wire_bundle_held){*bundle});

    for (to &= line_knowers(peers); to != 0; to &= to - 1)
        peers_send_frame(peers, (uint32_t)__builtin_ctzll(to), frame);
}

bool line_is_far_behind(const struct peers *peers)
{
    return peers_tip_height(peers) > peers->driver->view.committed.height + FAR_BLOCKS;
}

uint64_t line_far_behind_set(const struct peers *peers)
{
    const uint64_t due = tip_history_at(&peers->tips, REPORT_AGE_MS, clock_mono_ms());
    uint64_t behind = 0;

    for (uint32_t i = 0; i < peers->roster->members->n; i++)
        if (peers->driver->view.peers[i].committed_height + FAR_BLOCKS < due)
            behind |= bit_u64(i);
    return behind & peers_heard_set(peers);
}

bool line_is_bringing(struct peers *peers, const struct hash *bundle)
{
    return holders_among(&peers->holders, line_inflow(peers)->delivering, bundle) != 0;
}

/* The request's number is random, so that a liar cannot send its answer in advance. */
void line_turn(struct peers *peers, uint64_t now_ms)
{
    struct wire_line_test test;
    uint32_t to;

    bus_inflow_look(peers->bus, &peers->inflow, peers->roster->members->n, now_ms, INFLOW_LOOK_MS);
    if (!peers->inflow.test.is_due)
        return;
    test.n_bytes =
        inflow_begin_test(&peers->inflow, line_knowers(peers) & peers_heard_set(peers), &to);
    if (test.n_bytes == 0)
        return;
    test.request = peers->line_test = UINT64_C(1) << 32 | randombytes_random();
    peers_send(peers, to, WIRE_line_test, &test);
}

void line_on_test(struct peers *peers, uint32_t from, const struct wire_line_test *test)
{
    const uint64_t now_ms = clock_mono_ms();
    const size_t size = min_u64(test->n_bytes, INFLOW_TEST_BYTES_MAX);

    if (!serve_budget_allows_range(&peers->served, from, now_ms))
        return;
    serve_budget_charge(&peers->served, from, &(struct serve_cost){.n_reads = 1, .bytes = size},
                        now_ms);
    uint8_t *padding = mem_new(1, size + 1);
    const struct wire_line_filler filler = {test->request, span_of(padding, size)};
    (void)peers_send_bulk(peers, bit_u64(from), WIRE_line_filler, &filler);
    free(padding);
}

void line_on_filler(struct peers *peers, uint32_t from, const struct wire_line_filler *filler)
{
    if (peers->line_test == 0 || filler->request != peers->line_test ||
        from != peers->inflow.test.peer)
        return;
    peers->line_test = 0;
    inflow_end_test(&peers->inflow, filler->padding.size,
                    peer_watch_nearest_ms(&peers->watch, peers->roster->members->n),
                    clock_mono_ms());
}
