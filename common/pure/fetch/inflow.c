#include "common/pure/fetch/inflow.h"

/* Less than this may be a vote that is just passing. */
constexpr unsigned LARGE_BYTES = 4 * KIB;
constexpr unsigned MOVE_BYTES = KIB;
/* TCP may stand still for several seconds after losses on a full line. */
constexpr unsigned STALL_MS = 5000;
/* A shorter pause between two frames does not end a peer's sending. */
constexpr unsigned PAUSE_MS = 1000;
constexpr unsigned WINDOW_MS = 1000;
constexpr unsigned SLOW_WINDOWS = 2;
constexpr unsigned OUTPACE_FACTOR = 3;
constexpr unsigned LEFT_MS = 60000;
/* A rate that a peer has shown gives way to a lower one after this long. */
constexpr unsigned SHOWN_MS = 10000;
constexpr unsigned TEST_BYTES_MIN = 8 * KIB;
/* A test takes a second of the line, so the pause grows fourfold while nobody is outpaced. */
constexpr unsigned TEST_PAUSE_MIN_MS = 4000;
constexpr unsigned TEST_PAUSE_MAX_MS = 32000;

static bool look_at(struct inflow_peer *peer, const struct inflow_sample *sample, uint64_t now_ms)
{
    const uint64_t size = sample->unfinished_bytes;

    if (sample->arrived_bytes < peer->arrived_bytes) /* it has a new address or a new key */
        *peer = (struct inflow_peer){.window_bytes = sample->arrived_bytes};
    peer->arrived_bytes = sample->arrived_bytes;
    if (max_u64(size, peer->moved_bytes) - min_u64(size, peer->moved_bytes) >= MOVE_BYTES) {
        peer->moved_bytes = size;
        peer->moved_ms = now_ms;
    }
    if (size < LARGE_BYTES || now_ms >= peer->moved_ms + STALL_MS)
        return false;
    if (peer->seen_ms == 0 || now_ms > peer->seen_ms + PAUSE_MS)
        peer->began_ms = now_ms;
    peer->seen_ms = now_ms;
    return true;
}

static void show_rate(struct inflow_peer *peer, uint64_t bytes_per_s, uint64_t now_ms)
{
    if (bytes_per_s < peer->shown_per_s && now_ms < peer->shown_ms + SHOWN_MS)
        return;
    peer->shown_per_s = bytes_per_s;
    peer->shown_ms = now_ms;
}

/* A rate from before the slow transfer began does not count, because the line may have changed. */
static bool has_faster_peer(const struct inflow *inflow, uint32_t n, uint64_t began_ms)
{
    for (uint32_t i = 0; i < n; i++) {
        const struct inflow_peer *peer = &inflow->peers[i];
        if ((inflow->sending & bit_u64(i)) == 0 && peer->shown_ms >= began_ms &&
            peer->shown_per_s > OUTPACE_FACTOR * (inflow->bytes_per_s - peer->bytes_per_s))
            return true;
    }
    return false;
}

/* Each verdict needs new evidence, so a line that has just become narrow costs only one. */
static void outpace(struct inflow *inflow, uint32_t n, uint64_t senders)
{
    for (uint32_t i = 0; i < n; i++) {
        inflow->peers[i].shown_per_s = 0;
        if ((senders & bit_u64(i)) != 0)
            inflow->peers[i].outpaced_ms = inflow->looked_ms;
    }
    inflow->delivering &= ~senders;
    inflow->n_slow_windows = 0;
    inflow->test.pause_ms = 0;
}

static bool is_test_due(const struct inflow *inflow)
{
    const struct inflow_test *test = &inflow->test;
    const uint64_t passed_ms = inflow->looked_ms - test->asked_ms;

    return passed_ms >= test->pause_ms ||
           (passed_ms > WINDOW_MS && OUTPACE_FACTOR * inflow->bytes_per_s < test->beside_per_s);
}

static void end_window(struct inflow *inflow, uint32_t n)
{
    const uint64_t now_ms = inflow->looked_ms, took_ms = now_ms - inflow->window_ms;
    uint64_t steady = 0, began_ms = now_ms;

    inflow->bytes_per_s = 0;
    for (uint32_t i = 0; i < n; i++) {
        struct inflow_peer *peer = &inflow->peers[i];
        peer->bytes_per_s = (peer->arrived_bytes - peer->window_bytes) * 1000 / took_ms;
        peer->window_bytes = peer->arrived_bytes;
        inflow->bytes_per_s += peer->bytes_per_s;
        show_rate(peer, peer->bytes_per_s, now_ms);
        if ((inflow->delivering & bit_u64(i)) != 0 && peer->began_ms <= inflow->window_ms) {
            steady |= bit_u64(i);
            began_ms = min_u64(began_ms, peer->began_ms);
        }
    }
    inflow->window_ms = now_ms;
    const bool is_slow = steady != 0 && has_faster_peer(inflow, n, began_ms);
    inflow->n_slow_windows = is_slow ? inflow->n_slow_windows + 1 : 0;
    inflow->test.is_due = steady != 0 && !is_slow && is_test_due(inflow);
    if (inflow->n_slow_windows == SLOW_WINDOWS)
        outpace(inflow, n, steady);
}

void inflow_look(struct inflow *inflow, const struct inflow_sample *samples, uint32_t n,
                 uint64_t now_ms)
{
    inflow->looked_ms = now_ms;
    inflow->sending = inflow->delivering = 0;
    for (uint32_t i = 0; i < n; i++) {
        struct inflow_peer *peer = &inflow->peers[i];
        if (!look_at(peer, &samples[i], now_ms))
            continue;
        inflow->sending |= bit_u64(i);
        if (peer->outpaced_ms < peer->began_ms)
            inflow->delivering |= bit_u64(i);
    }
    if (now_ms >= inflow->window_ms + WINDOW_MS)
        end_window(inflow, n);
}

uint64_t inflow_deadline_ms(const struct inflow *inflow)
{
    return inflow->sending != 0 ? inflow->looked_ms + INFLOW_LOOK_MS : UINT64_MAX;
}

uint64_t inflow_left(const struct inflow *inflow)
{
    uint64_t left = 0;

    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        if (inflow->peers[i].outpaced_ms != 0 &&
            inflow->looked_ms < inflow->peers[i].outpaced_ms + LEFT_MS)
            left |= bit_u64(i);
    return left;
}

/* The peers take turns, because the one that is asked may be slow or a liar too. */
uint64_t inflow_begin_test(struct inflow *inflow, uint64_t able, uint32_t *ret_peer)
{
    struct inflow_test *test = &inflow->test;
    const uint64_t idle = able & ~inflow->sending;

    if (!test->is_due || idle == 0)
        return 0;
    do
        test->peer = (test->peer + 1) % VALIDATORS_MAX;
    while ((idle & bit_u64(test->peer)) == 0);
    if (inflow->looked_ms >= test->asked_ms + LEFT_MS)
        test->pause_ms = 0;
    test->is_due = false;
    test->asked_ms = inflow->looked_ms;
    test->beside_per_s = inflow->bytes_per_s;
    test->pause_ms = min_u64(max_u64(4 * test->pause_ms, TEST_PAUSE_MIN_MS), TEST_PAUSE_MAX_MS);
    *ret_peer = test->peer;
    return min_u64(max_u64(inflow->bytes_per_s, TEST_BYTES_MIN), INFLOW_TEST_BYTES_MAX);
}

void inflow_end_test(struct inflow *inflow, uint64_t n_bytes, uint64_t rtt_ms, uint64_t now_ms)
{
    const uint64_t took_ms = now_ms - inflow->test.asked_ms;

    show_rate(&inflow->peers[inflow->test.peer],
              n_bytes * 1000 / (took_ms - min_u64(rtt_ms, took_ms / 2) + 1), now_ms);
}
