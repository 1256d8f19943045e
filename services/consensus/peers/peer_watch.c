#include "services/consensus/peers/peer_watch.h"

#include "common/pure/cert/cert.h"

static void hear_all(struct peer_watch *watch, uint64_t now_ms)
{
    watch->woken_ms = now_ms;
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        watch->peers[i].heard_ms = now_ms;
}

void peer_watch_start(struct peer_watch *watch, uint64_t now_ms)
{
    *watch = (struct peer_watch){.turned_ms = now_ms};
    hear_all(watch, now_ms);
}

/* Half of the limit, because the usual pause between two messages of a peer is added to it. */
static bool has_stood_still(const struct peer_watch *watch, uint64_t now_ms)
{
    return now_ms >= watch->turned_ms + watch->silence_ms / 2;
}

uint64_t peer_watch_awake_ms(const struct peer_watch *watch, uint64_t now_ms)
{
    return has_stood_still(watch, now_ms) ? 0 : now_ms - watch->woken_ms;
}

void peer_watch_turn(struct peer_watch *watch, uint64_t now_ms, uint64_t silence_ms)
{
    watch->silence_ms = silence_ms;
    if (has_stood_still(watch, now_ms))
        hear_all(watch, now_ms);
    watch->turned_ms = now_ms;
}

uint64_t peer_watch_heard(struct peer_watch *watch, uint32_t peer, uint64_t seen_ms)
{
    struct watched_peer *them = &watch->peers[peer];

    if (seen_ms <= them->heard_ms)
        return 0;
    uint64_t silent_ms = seen_ms - them->heard_ms;
    them->heard_ms = seen_ms;
    if (silent_ms < watch->silence_ms)
        return 0;
    them->rejoined_ms = seen_ms;
    flaps_note_return(&them->flaps, seen_ms);
    return silent_ms;
}

void watched_peer_take_probe(struct watched_peer *peer, uint64_t hears, uint64_t present,
                             uint64_t now_ms)
{
    peer->hears = hears;
    peer->worked_ms = now_ms;
    for (uint32_t i = DEAF_PROBES - 1; i > 0; i--)
        peer->unheard[i] = peer->unheard[i - 1];
    peer->unheard[0] = present & ~hears;
}

uint64_t watched_peer_deaf_to(const struct watched_peer *peer)
{
    uint64_t deaf_to = UINT64_MAX;

    for (uint32_t i = 0; i < DEAF_PROBES; i++)
        deaf_to &= peer->unheard[i];
    return deaf_to;
}

bool peer_watch_measure(struct peer_watch *watch, uint32_t peer, const struct answer_times *times)
{
    struct watched_peer *them = &watch->peers[peer];

    if (times->stamp_ms == 0 || times->stamp_ms > times->now_ms)
        return false;
    them->rtt_ms = times->now_ms - times->stamp_ms;
    /* It rises slowly, for a line may become longer. */
    them->line_ms =
        them->is_measured && them->line_ms < them->rtt_ms ? them->line_ms + 1 : them->rtt_ms;
    them->is_measured = true;
    if (them->rtt_ms > CLOCK_RTT_MAX_MS)
        return false;
    /* It was sent half a round trip ago. */
    them->is_clock_known = true;
    them->clock_offset_ms = (int64_t)(times->sent_ms - times->wall_ms + them->rtt_ms / 2);
    return true;
}

/* What comes at once may have waited in two connections of one machine. */
constexpr unsigned BACK_APART_MS = 500;
constexpr unsigned BACK_PERIOD_MS = 10000;
constexpr unsigned BACK_MAX = 6;

void peer_watch_probe(struct peer_watch *watch, uint32_t peer, uint64_t number, uint64_t now_ms)
{
    struct watched_peer *them = &watch->peers[peer];
    bool is_back = number < them->said_probe && now_ms >= them->back_ms + BACK_APART_MS;

    them->said_probe = number;
    if (!is_back)
        return;
    if (now_ms >= them->first_back_ms + BACK_PERIOD_MS &&
        !peer_watch_is_double(watch, peer, now_ms))
        them->n_back = 0;
    if (them->n_back == 0)
        them->first_back_ms = now_ms;
    them->n_back++;
    them->back_ms = now_ms;
}

bool peer_watch_is_double(const struct peer_watch *watch, uint32_t peer, uint64_t now_ms)
{
    const struct watched_peer *them = &watch->peers[peer];

    return them->n_back >= BACK_MAX && now_ms < them->back_ms + BACK_PERIOD_MS;
}

uint64_t peer_watch_nearest_ms(const struct peer_watch *watch, uint32_t n_validators)
{
    uint64_t nearest_ms = PEER_NEAREST_MAX_MS;
    bool is_known = false;

    for (uint32_t i = 0; i < n_validators; i++) {
        const struct watched_peer *peer = &watch->peers[i];
        is_known |= peer->is_measured;
        if (peer->is_measured && peer->rtt_ms < nearest_ms)
            nearest_ms = peer->rtt_ms;
    }
    return is_known ? nearest_ms : 0;
}

static void insert(int64_t *sorted, uint32_t n, int64_t value)
{
    while (n > 0 && sorted[n - 1] > value) {
        sorted[n] = sorted[n - 1];
        n--;
    }
    sorted[n] = value;
}

uint64_t peer_watch_quorum_ms(const struct peer_watch *watch, uint32_t n_validators, uint32_t self)
{
    int64_t sorted[VALIDATORS_MAX] = {0};
    uint32_t n = 1, quorum = quorum_size(n_validators);

    for (uint32_t i = 0; i < n_validators; i++)
        if (i != self && watch->peers[i].is_measured && n < VALIDATORS_MAX)
            insert(sorted, n++, (int64_t)watch->peers[i].line_ms);
    return n >= quorum ? (uint64_t)sorted[quorum - 1] : 0;
}
