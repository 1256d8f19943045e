#include "services/libapm2/engine/fanout.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

constexpr unsigned PAUSE_MIN_MS = 20;
constexpr unsigned PAUSE_MAX_MS = 1000;
constexpr unsigned PATIENCE_MAX_MS = 10000;
/* A link that comes up runs the owner, so these pauses only serve to notice a refusal. */
constexpr unsigned CONNECT_MIN_MS = 10;
constexpr unsigned CONNECT_MAX_MS = 400;

static const struct peer_table *peers_of(const struct fanout *fanout)
{
    return engine_peers(fanout->owner->engine);
}

struct fanout_query fanout_query_of(const char *verb, json_t *args)
{
    const struct fanout_query query = {verb, json_dumps(args, JSON_COMPACT), 0, nullptr};

    MUST(query.args != nullptr);
    json_decref(args);
    return query;
}

bool fanout_is_current(const struct fanout *fanout)
{
    return fanout->generation == peers_of(fanout)->generation;
}

uint64_t fanout_travelling(const struct fanout *fanout)
{
    uint64_t peers = 0;

    for (uint32_t i = 0; i < fanout->n_peers && !fanout->is_urgent; i++) {
        const struct request *request = fanout->peers[i].request;
        if (request != nullptr &&
            link_may_carry_answer(peers_of(fanout)->by_peer[i], request->moved_bytes))
            peers |= peer_bit(i);
    }
    return peers;
}

void fanout_call(struct fanout *fanout, uint64_t peers, uint64_t at_ms)
{
    for (uint32_t i = 0; i < fanout->n_peers; i++) {
        struct fanout_peer *peer = &fanout->peers[i];
        fanout->called |= peers & peer_bit(i);
        if (peer_set_has(peers, i) && peer->request == nullptr && peer->ask_ms == CLOCK_NEVER)
            peer->ask_ms = at_ms;
    }
}

void fanout_widen(struct fanout *fanout, uint64_t peers)
{
    fanout_call(fanout, peers & ~fanout->called, 0);
}

void fanout_cancel(struct fanout *fanout, uint64_t peers)
{
    for (uint32_t i = 0; i < fanout->n_peers; i++) {
        if (!peer_set_has(peers, i))
            continue;
        request_free(&fanout->peers[i].request);
        fanout->peers[i].ask_ms = CLOCK_NEVER;
    }
    fanout->unsent &= ~peers;
}

void fanout_release(struct fanout *fanout)
{
    fanout_cancel(fanout, UINT64_MAX);
    list_remove(&fanout->on_peers.link);
    free(fanout->peers);
    *fanout = (struct fanout){
        .owner = fanout->owner, .rules = fanout->rules, .is_urgent = fanout->is_urgent};
}

void fanout_retry(struct fanout *fanout, uint32_t peer, uint64_t now_ms)
{
    struct fanout_peer *self = &fanout->peers[peer];

    fanout_cancel(fanout, peer_bit(peer));
    fanout->failing |= peer_bit(peer);
    self->ask_ms = now_ms + backoff_ms(PAUSE_MIN_MS, self->n_failures++, PAUSE_MAX_MS);
}

/* ---- in ---- */

static void take_peers(struct fanout *fanout, uint64_t now_ms)
{
    const struct peer_table *peers = peers_of(fanout);

    fanout_release(fanout);
    fanout->generation = peers->generation;
    fanout->n_peers = peers->n;
    fanout->n_needed = peers->n_needed;
    fanout->peers = mem_new(peers->n, sizeof(*fanout->peers));
    fanout_cancel(fanout, UINT64_MAX);
    fanout->on_peers.task = fanout->owner;
    list_append(&fanout->owner->engine->on_peers, &fanout->on_peers.link);
    fanout->rules->reset(fanout, now_ms);
}

/* A slow node gets more time for each repetition. A new connection has lost the query. */
static uint64_t due_ms(const struct fanout *fanout, uint32_t i)
{
    const struct fanout_peer *peer = &fanout->peers[i];
    const struct link *link = peers_of(fanout)->by_peer[i];
    const bool is_upload = fanout->report.size >= LARGE_COPY_BYTES_MIN;
    uint32_t n_timeouts = peer_set_has(fanout->silent, i) ? peer->n_failures : 0;

    if (link->client == nullptr || link->changed_ms > peer->asked_ms)
        return peer->asked_ms + CONNECT_MAX_MS;
    return max_u64(peer->asked_ms + peer->hold_ms, is_upload ? link->clogged_ms : 0) +
           peer_table_allowance_ms(peers_of(fanout), i) +
           retry_pause_ms(fanout->rules->patience_ms, n_timeouts, PATIENCE_MAX_MS);
}

static uint64_t timeout_ms(const struct fanout *fanout, uint32_t i)
{
    return max_u64(due_ms(fanout, i), fanout->peers[i].excused_until_ms);
}

static void hear(struct fanout *fanout, uint32_t i, uint64_t now_ms)
{
    struct fanout_peer *peer = &fanout->peers[i];
    struct request *reply = peer->request;

    peer->request = nullptr;
    fanout->silent &= ~peer_bit(i);
    fanout->failing &= ~peer_bit(i);
    if (fanout->rules->hear(fanout, i, &reply, now_ms) == FANOUT_RETRY)
        fanout_retry(fanout, i, now_ms);
    else
        peer->n_failures = 0;
    request_free(&reply);
}

/* A repetition keeps its number, so a late answer still counts. A query that waits at the node is
 * replaced, because times in its answer count from its beginning. */
static void time_out(struct fanout *fanout, uint32_t i, uint64_t now_ms)
{
    const struct link *link = peers_of(fanout)->by_peer[i];
    struct fanout_peer *peer = &fanout->peers[i];

    fanout->failing |= peer_bit(i) & ~fanout_travelling(fanout);
    if (link_is_transferring(link) && !(fanout->is_urgent && link_urgent_client(link) != nullptr)) {
        peer->excused_until_ms = now_ms + LINK_TRANSFER_POLL_MS;
        return;
    }
    peer->n_failures = peer_set_has(fanout->silent, i) ? peer->n_failures + 1 : 1;
    fanout->silent |= peer_bit(i);
    peer_table_probe(peers_of(fanout));
    fanout->owner->engine->failover.is_failing |= fanout->n_peers == 1;
    if (peer->hold_ms == 0 && request_send(peer->request)) {
        peer->asked_ms = io_now_ms();
        return;
    }
    request_free(&peer->request);
    peer->ask_ms = now_ms;
}

void fanout_collect(struct fanout *fanout, uint64_t now_ms)
{
    if (!fanout_is_current(fanout))
        take_peers(fanout, now_ms);
    for (uint32_t i = 0; i < fanout->n_peers; i++) {
        const struct link *link = peers_of(fanout)->by_peer[i];
        if (request_is_done(fanout->peers[i].request))
            hear(fanout, i, now_ms);
        else if (fanout->peers[i].request != nullptr && now_ms >= timeout_ms(fanout, i))
            time_out(fanout, i, now_ms);
        else if (peer_set_has(fanout->unsent, i) && link_is_failing(link))
            fanout->failing |= peer_bit(i);
    }
}

/* ---- out ---- */

static void ask(struct fanout *fanout, uint32_t i, uint64_t now_ms)
{
    const struct fanout_query query = fanout->rules->query(fanout, i);
    struct fanout_peer *peer = &fanout->peers[i];
    bool was_unsent = peer_set_has(fanout->unsent, i);

    peer->request = request_for_peer(fanout->owner, i, query.verb, query.args);
    peer->request->flags |= fanout->is_urgent ? REQUEST_URGENT : 0;
    peer->request->report = fanout->report;
    peer->request->read = query.read;
    if (!request_send(peer->request)) {
        request_free(&peer->request);
        fanout->unsent |= peer_bit(i);
        peer->ask_ms = now_ms + backoff_ms(CONNECT_MIN_MS, peer->n_failures++, CONNECT_MAX_MS);
        if (!was_unsent)
            task_soon(fanout->owner); /* it may want to ask another */
        return;
    }
    *peer = (struct fanout_peer){peer->request,
                                 CLOCK_NEVER,
                                 io_now_ms(),
                                 query.hold_ms,
                                 was_unsent ? 0 : peer->n_failures,
                                 0};
    fanout->unsent &= ~peer_bit(i);
    fanout->reached |= peer_bit(i);
}

void fanout_send(struct fanout *fanout, uint64_t now_ms)
{
    for (uint32_t i = 0; i < fanout->n_peers; i++) {
        const struct fanout_peer *peer = &fanout->peers[i];
        if (now_ms >= peer->ask_ms ||
            (peer_set_has(fanout->unsent, i) && link_is_up(peers_of(fanout)->by_peer[i])))
            ask(fanout, i, now_ms);
        task_at(fanout->owner, peer->request != nullptr ? timeout_ms(fanout, i) : peer->ask_ms);
    }
}
