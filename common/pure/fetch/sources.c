#include "common/pure/fetch/sources.h"

#include <string.h>

#include "common/pure/base/must.h"

/* While other peers fill the line, an answer may take this long to begin. */
constexpr unsigned CROWDED_MS = 4000;
/* Many senders on one narrow line lose packets, and some stand still for so long that their answers
 * are requested again. So the window holds only what the line carries in about this time. */
constexpr unsigned WINDOW_MS = 1500;

void sources_init(struct sources *sources, const struct sources_config *config)
{
    MUST(config->limits.per_peer <= SOURCE_REQUESTS_MAX && config->n > 0);
    sources->config = *config;
    memset(sources->peers, 0, sizeof(sources->peers));
    sources->window =
        config->limits.at_least != 0 ? config->limits.at_least : config->limits.in_all;
    if (sources->patience_ms < config->limits.patience_min_ms)
        sources->patience_ms = config->limits.patience_min_ms;
}

void sources_follow(struct sources *sources, uint32_t n)
{
    sources->config.n = n;
}

static bool is_heard(const struct sources *sources, uint32_t peer)
{
    return (sources->heard >> peer & 1) != 0;
}

void sources_hear(struct sources *sources, uint64_t heard)
{
    uint64_t newly = heard & ~sources->heard;

    sources->heard = heard;
    for (uint32_t peer = 0; newly != 0; peer++, newly >>= 1)
        for (uint32_t i = 0; i < SOURCE_REQUESTS_MAX && (newly & 1) != 0; i++)
            sources->peers[peer].open[i].is_excused = true;
}

/* A peer that sends more than all its answers and one other frame can hold is not answering. */
static void hold_times(const struct sources *sources, uint32_t peer, struct source_request *asked,
                       const struct inflow *inflow)
{
    const uint64_t bytes_max = (sources->config.limits.per_peer + 1) * (uint64_t)FRAME_BYTES_MAX;
    const bool may_answer = inflow->peers[peer].arrived_bytes < asked->arrived_bytes + bytes_max;
    uint64_t until_ms = 0;

    if (may_answer && (inflow->delivering & bit_u64(peer)) != 0)
        until_ms = inflow->looked_ms;
    else if ((inflow->delivering & ~bit_u64(peer)) != 0)
        until_ms = min_u64(inflow->looked_ms, asked->asked_ms + CROWDED_MS);
    asked->late_from_ms = max_u64(asked->late_from_ms, until_ms);
    if (may_answer && (inflow->sending & bit_u64(peer)) != 0)
        until_ms = inflow->looked_ms;
    asked->lost_from_ms = max_u64(asked->lost_from_ms, until_ms);
}

void sources_watch(struct sources *sources, const struct inflow *inflow)
{
    sources->left = inflow_left(inflow);
    for (uint32_t peer = 0; peer < sources->config.n; peer++) {
        struct source *source = &sources->peers[peer];
        source->arrived_bytes = inflow->peers[peer].arrived_bytes;
        for (uint32_t i = 0; i < SOURCE_REQUESTS_MAX; i++)
            if (source->open[i].request != 0)
                hold_times(sources, peer, &source->open[i], inflow);
    }
}

void sources_pause(struct sources *sources, uint32_t peer, uint64_t now_ms)
{
    sources->peers[peer].pause_ms = now_ms + SOURCE_PAUSE_MS;
}

void sources_note_floor(struct sources *sources, uint32_t peer, uint64_t floor, uint64_t now_ms)
{
    sources->peers[peer].floor = floor;
    sources->peers[peer].floor_ms = now_ms;
}

uint64_t sources_pruned(const struct sources *sources, uint64_t height)
{
    uint64_t set = 0;

    for (uint32_t peer = 0; peer < sources->config.n; peer++)
        set |= (uint64_t)(height <= sources->peers[peer].floor) << peer;
    return set;
}

/* ---- asking ---- */

static uint32_t count_open(const struct source *source)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < SOURCE_REQUESTS_MAX; i++)
        n += source->open[i].request != 0;
    return n;
}

uint32_t sources_n_open(const struct sources *sources)
{
    uint32_t n = 0;

    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++)
        n += count_open(&sources->peers[peer]);
    return n;
}

uint32_t sources_n_awaited(const struct sources *sources)
{
    uint32_t n = 0;

    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++)
        for (uint32_t i = 0; i < SOURCE_REQUESTS_MAX; i++)
            n += sources->peers[peer].open[i].request != 0 && !sources->peers[peer].open[i].is_late;
    return n;
}

static bool may_ask(const struct sources *sources, uint32_t peer, uint64_t from, uint64_t now_ms)
{
    const struct source *source = &sources->peers[peer];

    if (source->floor != 0 && from <= source->floor && now_ms < source->floor_ms + SOURCE_FLOOR_MS)
        return false;
    for (uint32_t i = 0; i < SOURCE_REQUESTS_MAX; i++)
        if (source->open[i].is_late)
            return false;
    return peer != sources->config.self && now_ms >= source->pause_ms &&
           !strikes_is_out(sources->config.strikes, peer, now_ms) &&
           count_open(source) < sources->config.limits.per_peer;
}

/* A peer that was left is still better than one that is away. */
static uint32_t merit_of(const struct sources *sources, uint32_t peer)
{
    if (!is_heard(sources, peer) && !sources->config.limits.asks_silent)
        return 1;
    return (sources->left & bit_u64(peer)) != 0 ? 2 : 3;
}

static bool has_better_peer_at_work(const struct sources *sources, uint32_t than)
{
    for (uint32_t peer = 0; peer < sources->config.n; peer++)
        for (uint32_t i = 0; i < SOURCE_REQUESTS_MAX; i++)
            if (sources->peers[peer].open[i].request != 0 &&
                !sources->peers[peer].open[i].is_late &&
                merit_of(sources, peer) > merit_of(sources, than))
                return true;
    return false;
}

/* Late requests take no room, or silent peers could take all of it. */
uint32_t sources_choose(struct sources *sources, uint64_t from, uint64_t now_ms)
{
    const bool has_room = sources_n_awaited(sources) < sources->window;
    uint32_t n = has_room ? sources->config.n : 0, chosen = SOURCE_NONE, best = 0;

    for (uint32_t i = 0; i < n; i++) {
        uint32_t peer = (sources->next + i) % n;
        if (merit_of(sources, peer) > best && may_ask(sources, peer, from, now_ms)) {
            chosen = peer;
            best = merit_of(sources, peer);
        }
    }
    if (chosen == SOURCE_NONE ||
        ((sources->left & bit_u64(chosen)) != 0 && has_better_peer_at_work(sources, chosen)))
        return SOURCE_NONE;
    sources->next = chosen + 1;
    return chosen;
}

uint64_t sources_ask(struct sources *sources, uint32_t peer, const struct source_request *asked)
{
    struct source_request *open = sources->peers[peer].open;

    MUST(count_open(&sources->peers[peer]) < sources->config.limits.per_peer);
    while (open->request != 0)
        open++;
    *open = *asked;
    open->request = ++sources->n_asked;
    open->arrived_bytes = sources->peers[peer].arrived_bytes;
    open->late_from_ms = open->lost_from_ms = asked->asked_ms;
    return open->request;
}

/* ---- answers ---- */

/* The request was answered, or has become late, at this time. */
static void learn(struct sources *sources, const struct source_request *asked, uint64_t now_ms)
{
    const struct sources_limits *limits = &sources->config.limits;
    uint64_t most_ms =
        asked->asked_ms < sources->overtaken_ms ? sources->patience_ms : limits->patience_max_ms;
    uint64_t next_ms = 2 * (now_ms - min_u64(asked->lost_from_ms, now_ms));

    if (next_ms < sources->patience_ms / 2)
        next_ms = sources->patience_ms / 2;
    if (next_ms < limits->patience_min_ms)
        next_ms = limits->patience_min_ms;
    sources->patience_ms = next_ms < most_ms ? next_ms : most_ms;
}

static void adapt_window(struct sources *sources, uint64_t took_ms)
{
    const struct sources_limits *limits = &sources->config.limits;

    if (limits->at_least == 0)
        return;
    if (took_ms < WINDOW_MS)
        sources->window = (uint32_t)min_u64(2 * sources->window, limits->in_all);
    else if (sources->window > limits->at_least)
        sources->window--;
}

bool sources_take_back(struct sources *sources, uint32_t peer, uint64_t request,
                       struct source_request *ret_request)
{
    for (uint32_t i = 0; i < SOURCE_REQUESTS_MAX; i++) {
        struct source_request *asked = &sources->peers[peer].open[i];
        if (asked->request == 0 || asked->request != request)
            continue;
        *ret_request = *asked;
        *asked = (struct source_request){.request = 0};
        return true;
    }
    return false;
}

bool sources_answered(struct sources *sources, uint32_t peer, uint64_t request, uint64_t now_ms,
                      struct source_request *ret_request)
{
    if (!sources_take_back(sources, peer, request, ret_request))
        return false;
    learn(sources, ret_request, now_ms);
    adapt_window(sources, now_ms - ret_request->asked_ms);
    if (sources->overtaken_ms < ret_request->asked_ms)
        sources->overtaken_ms = ret_request->asked_ms;
    return true;
}

void sources_drop(struct sources *sources)
{
    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++)
        memset(sources->peers[peer].open, 0, sizeof(sources->peers[peer].open));
}

void sources_drop_awaited(struct sources *sources)
{
    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++)
        for (uint32_t i = 0; i < SOURCE_REQUESTS_MAX; i++)
            if (!sources->peers[peer].open[i].is_late)
                sources->peers[peer].open[i] = (struct source_request){.request = 0};
}

/* ---- time ---- */

/* Only the answer of a peer that is heard can be on its way over a long link. */
static uint64_t patience_for(const struct sources *sources, uint32_t peer)
{
    return is_heard(sources, peer) ? sources->patience_ms : sources->config.limits.patience_min_ms;
}

static uint64_t late_ms(const struct sources *sources, uint32_t peer,
                        const struct source_request *asked)
{
    return asked->late_from_ms + patience_for(sources, peer);
}

static uint64_t lost_ms(const struct sources *sources, uint32_t peer,
                        const struct source_request *asked)
{
    if (asked->is_excused)
        return asked->lost_from_ms + SOURCE_EXCUSED_MS;
    return asked->lost_from_ms +
           max_u64(patience_for(sources, peer), sources->config.limits.lost_ms);
}

static uint64_t due_ms(const struct sources *sources, uint32_t peer,
                       const struct source_request *asked)
{
    if (asked->request == 0)
        return UINT64_MAX;
    uint64_t late = late_ms(sources, peer, asked), lost = lost_ms(sources, peer, asked);
    return asked->is_late || late > lost ? lost : late;
}

static enum source_due expire(struct sources *sources, uint32_t peer, struct source_request *asked,
                              uint64_t now_ms)
{
    bool is_lost = now_ms >= lost_ms(sources, peer, asked);

    if (!asked->is_late && !asked->is_excused && is_heard(sources, peer))
        learn(sources, asked, now_ms);
    if (is_lost)
        *asked = (struct source_request){.request = 0};
    else
        asked->is_late = true;
    return is_lost ? SOURCE_LOST : SOURCE_LATE;
}

enum source_due sources_due(struct sources *sources, uint64_t now_ms, uint32_t *ret_peer,
                            struct source_request *ret_request)
{
    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++) {
        for (uint32_t i = 0; i < SOURCE_REQUESTS_MAX; i++) {
            struct source_request *asked = &sources->peers[peer].open[i];
            if (now_ms < due_ms(sources, peer, asked))
                continue;
            *ret_peer = peer;
            *ret_request = *asked;
            return expire(sources, peer, asked, now_ms);
        }
    }
    return SOURCE_NOT_DUE;
}

uint64_t sources_deadline_ms(const struct sources *sources)
{
    uint64_t first = UINT64_MAX;

    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++) {
        for (uint32_t i = 0; i < SOURCE_REQUESTS_MAX; i++) {
            uint64_t due = due_ms(sources, peer, &sources->peers[peer].open[i]);
            first = due < first ? due : first;
        }
    }
    return first;
}
