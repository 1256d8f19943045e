#include "common/pure/fetch/sources.h"

#include <string.h>

#include "common/pure/base/must.h"

void sources_init(struct sources *sources, const struct sources_config *config)
{
    MUST(config->limits.per_peer <= SOURCE_REQUESTS_MAX && config->n > 0);
    sources->config = *config;
    memset(sources->peers, 0, sizeof(sources->peers));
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

/* Late requests do not count, or silent peers could take all the room. */
static bool has_room(const struct sources *sources)
{
    uint32_t n = 0;

    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++)
        for (uint32_t i = 0; i < SOURCE_REQUESTS_MAX; i++)
            n += sources->peers[peer].open[i].request != 0 && !sources->peers[peer].open[i].is_late;
    return n < sources->config.limits.in_all;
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

uint32_t sources_choose(struct sources *sources, uint64_t from, uint64_t now_ms)
{
    uint32_t n = has_room(sources) ? sources->config.n : 0, chosen = SOURCE_NONE;

    for (uint32_t i = 0; i < n; i++) {
        uint32_t peer = (sources->next + i) % n;
        bool is_preferred = is_heard(sources, peer) || sources->config.limits.asks_silent;
        if (!may_ask(sources, peer, from, now_ms) || (!is_preferred && chosen != SOURCE_NONE))
            continue;
        chosen = peer;
        if (is_preferred)
            break;
    }
    if (chosen != SOURCE_NONE)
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
    return open->request;
}

/* ---- answers ---- */

/* The request was answered, or has become late, at this time. */
static void learn(struct sources *sources, const struct source_request *asked, uint64_t now_ms)
{
    const struct sources_limits *limits = &sources->config.limits;
    uint64_t most_ms =
        asked->asked_ms < sources->overtaken_ms ? sources->patience_ms : limits->patience_max_ms;
    uint64_t next_ms = 2 * (now_ms - asked->asked_ms);

    if (next_ms < sources->patience_ms / 2)
        next_ms = sources->patience_ms / 2;
    if (next_ms < limits->patience_min_ms)
        next_ms = limits->patience_min_ms;
    sources->patience_ms = next_ms < most_ms ? next_ms : most_ms;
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
    if (sources->overtaken_ms < ret_request->asked_ms)
        sources->overtaken_ms = ret_request->asked_ms;
    return true;
}

void sources_drop(struct sources *sources)
{
    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++)
        memset(sources->peers[peer].open, 0, sizeof(sources->peers[peer].open));
}

/* ---- time ---- */

/* Only the answer of a peer that is heard can be on its way over a slow link. */
static uint64_t late_ms(const struct sources *sources, uint32_t peer,
                        const struct source_request *asked)
{
    return asked->asked_ms + (is_heard(sources, peer) ? sources->patience_ms
                                                      : sources->config.limits.patience_min_ms);
}

static uint64_t lost_ms(const struct sources *sources, uint32_t peer,
                        const struct source_request *asked)
{
    uint64_t least_ms = asked->asked_ms + sources->config.limits.lost_ms;
    uint64_t late = late_ms(sources, peer, asked);

    if (asked->is_excused)
        return asked->asked_ms + SOURCE_EXCUSED_MS;
    return late > least_ms ? late : least_ms;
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
