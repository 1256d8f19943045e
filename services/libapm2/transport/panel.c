/* Sends a request to the validators, repeats it as needed, and passes a reply to the caller once
 * enough of them agree. panel.h describes the states of a bundle. */
#include <limits.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/transport/opinion.h"
#include "services/libapm2/transport/panel.h"
#include "common/pure/governance/rules.h"

/* The pause before another attempt to send: CONNECT_MS if the link has just been opened, ABSENT_MS
 * otherwise, and a backoff from BUSY_MS after a transient refusal. */
constexpr unsigned CONNECT_MS = 5;
constexpr unsigned ABSENT_MS = 50;
constexpr unsigned BUSY_MS = 50;
constexpr unsigned BUSY_MAX_MS = 1000;
/* The allowance is added to ROUND_MS, SILENT_MS, UNACCEPTED_MS and REPEAT_MS. The first round
 * begins ROUND_MS after the first outcome or refusal, and later ones back off from there. */
constexpr unsigned ROUND_MS = 400;
constexpr unsigned ROUND_MAX_MS = 6400;
/* How long the first peer may take for the outcome of its oldest bundle before others are asked. */
constexpr unsigned SILENT_MS = 2000;
/* How long the first peer may take to accept an urgent bundle before others are asked. */
constexpr unsigned UNACCEPTED_MS = 400;
/* A peer that owes a result gets the bundle again after this backoff, in case it has restarted
 * unnoticed. The time to upload the bundle at REPEAT_BYTES_PER_MS (512 kbit/s) is added. */
constexpr unsigned REPEAT_MS = 1500;
constexpr unsigned REPEAT_MAX_MS = 12000;
constexpr unsigned REPEAT_BYTES_PER_MS = 64;
/* After the first peer's outcome, the peers that were asked by id get AWAIT_MS plus the time that
 * the bundle has taken so far, at most AWAIT_MAX_MS. Then 2f peers get the whole bundle. */
constexpr unsigned AWAIT_MS = 5;
constexpr unsigned AWAIT_MAX_MS = 50;
/* A bundle is sent quietly (panel.h) if the previous outcome took less than half of this time. If
 * it has no outcome after this time, it is sent again with a request for an acceptance. */
constexpr unsigned QUIET_MS = 200;
#define QUIET_BYTES_MAX (32u * KIB)
/* From this distance on, the program counts as distant (panel.h). It delays the early copies by an
 * eighth of the distance, so that the first peer can forward the bundle before they arrive. */
constexpr unsigned DISTANT_MS = 100;
#define DISTANT_BYTES_MAX (8u * KIB)

bool panel_new(const struct peer_table *peers, uint32_t first, struct apm2_panel **ret_panel,
               struct apm2_error_detail *ret_detail)
{
    if (first >= peers->cluster->members.n)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "no such node");
    struct apm2_panel *panel = mem_new(1, sizeof(*panel));
    panel->peers = *peers;
    panel_set_first(panel, first);
    if (!link_open(panel->peers.by_peer[0], false, ret_detail)) {
        apm2_panel_close(&panel);
        return false;
    }
    *ret_panel = panel;
    return true;
}

bool apm2_panel_new(struct apm2_cluster *cluster, uint32_t first, bool trusts_first,
                    struct apm2_panel **ret_panel, struct apm2_error_detail *ret_detail)
{
    return panel_new(&(struct peer_table){.cluster = cluster, .trusts_first = trusts_first}, first,
                     ret_panel, ret_detail);
}

void apm2_panel_close(struct apm2_panel **panel)
{
    if (*panel == nullptr)
        return;
    pending_end_all(&(*panel)->pending);
    peer_table_release(&(*panel)->peers);
    free(*panel);
    *panel = nullptr;
}

void panel_set_first(struct apm2_panel *panel, uint32_t first)
{
    panel->is_first_useless = panel->is_prompt = false;
    panel->reading_link = 0;
    if (peer_table_set_first(&panel->peers, first))
        pending_end_all(&panel->pending);
}

void apm2_panel_forget(struct apm2_panel *panel, uint64_t request)
{
    pending_end(&panel->pending, pending_find(&panel->pending, request));
}

uint32_t apm2_panel_told(struct apm2_panel *panel, uint64_t request)
{
    const struct pending *pending = pending_find(&panel->pending, request);
    uint32_t n_told = 0;

    for (uint32_t i = 0; pending != nullptr && i < panel->peers.n; i++)
        n_told += pending->opinions[i].has_answered;
    return n_told;
}

/* ---- sending ---- */

static bool transmit(struct apm2_client *client, const struct panel_request *request, bool is_quiet,
                     struct apm2_error_detail *ret_detail)
{
    if (request->bundle != nullptr && is_quiet)
        return client_submit_quietly(client, request->number, request->bundle, ret_detail);
    if (request->bundle != nullptr)
        return apm2_client_submit(client, request->number, request->bundle, ret_detail);
    if (request->read != nullptr)
        return client_read(client, request->number, request->read, ret_detail);
    if (request->report.size > 0)
        return client_report(client, request->number, request->report, ret_detail);
    return apm2_client_query(client, request->number, request->verb, request->args, ret_detail);
}

static bool send_to(struct apm2_panel *panel, const struct panel_request *request, bool is_quiet,
                    struct apm2_error_detail *ret_detail)
{
    struct link *link = panel->peers.by_peer[request->peer];

    if (!link_open(link, request->is_urgent, ret_detail))
        return false;
    if (request->is_urgent)
        peer_table_note_lease_use(&panel->peers);
    struct apm2_client *urgent_client = request->is_urgent ? link_urgent_client(link) : nullptr;
    if (urgent_client != nullptr && transmit(urgent_client, request, is_quiet, nullptr))
        return true;
    bool is_sent = transmit(link->client, request, is_quiet, ret_detail);
    /* If the result contradicts the link's recorded state, that state may be out of date. */
    if (is_sent != link_is_up(link) && !cluster_is_inherited(link->cluster))
        panel->peers.n_connects += link_observe(link);
    return is_sent;
}

/* Returns the earliest time at which this peer may get another copy. */
static uint64_t repeat_ms(const struct apm2_panel *panel, const struct pending *pending, uint32_t i)
{
    const struct pending_peer *peer = &pending->peers[i];
    const struct link *link = panel->peers.by_peer[i];

    if (peer->sent_ms == 0 || !link_is_up(link) || link->changed_ms > peer->sent_ms)
        return 0;
    return peer->sent_ms + peer_table_allowance_ms(&panel->peers, i) +
           pending->bundle->size / REPEAT_BYTES_PER_MS +
           retry_pause_ms(REPEAT_MS, peer->n_repeats,
                          pending->is_urgent ? 2 * REPEAT_MS : REPEAT_MAX_MS);
}

static bool awaits_copy(struct apm2_panel *panel, struct pending *pending)
{
    if (pending == nullptr || !large_copy_is_awaited(&pending->copy))
        return false;
    panel->copying_ms = io_now_ms();
    return true;
}

bool panel_awaits_copy(struct apm2_panel *panel, uint64_t request)
{
    return awaits_copy(panel, pending_find(&panel->pending, request));
}

static void note_sent(const struct apm2_panel *panel, struct pending *pending, uint32_t i)
{
    struct pending_peer *peer = &pending->peers[i];

    if (!pending->is_urgent)
        large_copy_sent(&pending->copy, panel->peers.by_peer[i], pending->bundle->size);
    if (pending->copy.link != nullptr)
        pending->watch_ms = io_now_ms() + LINK_TRANSFER_POLL_MS;
    peer->n_repeats += peer->sent_ms != 0;
    peer->sent_ms = io_now_ms();
    peer->ask_ms = CLOCK_NEVER;
}

/* Returns the usual 2f + 1 peers, without the first and those that were asked early. */
static uint64_t other_peers(const struct apm2_panel *panel, const struct pending *pending)
{
    return peer_table_usual(&panel->peers) & ~peer_bit(pending->first) & ~pending->sent_early;
}

/* An urgent bundle takes no shortcut (panel.h), because it has to reach more nodes sooner. */
static bool has_shortcut(const struct apm2_panel *panel, const struct panel_request *request)
{
    return request->may_take_shortcut && request->bundle != nullptr && !request->is_urgent &&
           panel->peers.n_needed > 1;
}

/* True if the node had sent its outcome when the last bundle was settled, and is not doubted. */
static bool has_confirmed_last(const struct link *link)
{
    const struct apm2_cluster *cluster = link->cluster;
    const uint32_t place = member_index(&cluster->members, link->node);

    return link_is_up(link) && place < cluster->members.n && cluster->has_confirmed_last[place] &&
           !cluster->is_doubted[place];
}

/* The shortcut: asks up to f such nodes for the outcome by the bundle's id. */
static void ask_last_confirmers(const struct apm2_panel *panel, struct pending *pending)
{
    const struct peer_table *peers = &panel->peers;
    const uint64_t first = peer_bit(pending->first);
    const uint64_t chosen =
        peer_table_fill(peers, first, peer_table_where(peers, has_confirmed_last), peers->n_needed);

    for (uint64_t left = chosen & ~first; left != 0; left &= left - 1)
        if (client_await_outcome(peers->by_peer[peer_set_first(left)]->client, pending->request.key,
                                 pending->bundle))
            pending->sent_id_only |= peer_bit(peer_set_first(left));
    pending->sent_early = pending->sent_id_only;
}

static struct pending *add_pending(struct apm2_panel *panel, const struct panel_request *request)
{
    struct pending *pending = pending_add(&panel->pending, panel->peers.n, request->number);
    const struct apm2_bundle *bundle = request->bundle;

    pending->first = request->peer;
    if (bundle == nullptr)
        return pending;
    pending->bundle = memcpy(mem_resize(nullptr, sizeof(*bundle) + bundle->size), bundle,
                             sizeof(*bundle) + bundle->size);
    pending->signed_ms = request->signed_ms;
    pending->is_urgent = request->is_urgent;
    pending->began_ms = io_now_ms();
    if (request->is_urgent && request->refusal_rule != REFUSAL_OF_FIRST)
        pending->spread_ms = io_now_ms() + UNACCEPTED_MS + panel->peers.allowance_ms;
    if (panel->peers.distance_ms >= DISTANT_MS && bundle->size <= DISTANT_BYTES_MAX &&
        request->refusal_rule != REFUSAL_OF_FIRST)
        pending_ask(pending, other_peers(panel, pending),
                    io_now_ms() + panel->peers.distance_ms / 8);
    else if (has_shortcut(panel, request))
        ask_last_confirmers(panel, pending);
    return pending;
}

/* Schedules copies for the other peers. They are due at once, unless the first peer has sent its
 * outcome and a peer that was asked by id may be about to confirm it. */
static void spread(const struct apm2_panel *panel, struct pending *pending)
{
    const uint64_t now_ms = io_now_ms();
    const bool may_confirm = (pending->sent_early & pending->sent_id_only) != 0 &&
                             pending->opinions[pending->first].has_answered;

    if (pending->is_spread)
        return;
    pending->is_spread = true;
    pending->sent_early &= ~pending->sent_id_only;
    pending_ask(pending, other_peers(panel, pending),
                may_confirm ? now_ms + min_u64(AWAIT_MS + now_ms - pending->began_ms, AWAIT_MAX_MS)
                            : 0);
}

bool panel_send(struct apm2_panel *panel, const struct panel_request *request,
                struct apm2_error_detail *ret_detail)
{
    struct pending *pending = pending_find(&panel->pending, request->number);
    bool is_deferred =
        request->may_defer && pending != nullptr &&
        (awaits_copy(panel, pending) || io_now_ms() < repeat_ms(panel, pending, request->peer));
    bool is_quiet = pending == nullptr && panel->is_prompt && has_shortcut(panel, request) &&
                    request->bundle->size <= QUIET_BYTES_MAX;

    if (!is_deferred && !send_to(panel, request, is_quiet, ret_detail))
        return false;
    if (panel->peers.n_needed == 1) /* one reply suffices, so there is nothing to track */
        return true;
    if (pending == nullptr)
        pending = add_pending(panel, request);
    if (request->bundle == nullptr) {
        pending->peers[request->peer].n_owed++;
        return true;
    }
    /* After a failover, the new first peer's acceptance sets the time to spread anew. */
    if (pending->first != request->peer)
        pending->spread_ms = CLOCK_NEVER;
    pending->first = request->peer;
    pending->sent_early &= ~peer_bit(request->peer);
    pending->refusal_rule = request->refusal_rule;
    panel->is_prompt = false;
    if (is_deferred || is_quiet)
        pending_ask(pending, peer_bit(request->peer), is_quiet ? io_now_ms() + QUIET_MS : 0);
    else
        note_sent(panel, pending, request->peer);
    pending_schedule(&panel->pending, pending);
    return true;
}

bool apm2_panel_submit(struct apm2_panel *panel, uint64_t request, const struct apm2_bundle *bundle,
                       struct apm2_error_detail *ret_detail)
{
    return panel_send(panel, &(struct panel_request){.number = request, .bundle = bundle},
                      ret_detail);
}

/* Sends the bundle to peer `i`, or sets its `ask_ms` to a later time if that is not possible
 * yet. */
static void ask_peer(struct apm2_panel *panel, struct pending *pending, uint32_t i, uint64_t now_ms)
{
    const struct panel_request request = {.number = pending->request.key,
                                          .bundle = pending->bundle,
                                          .peer = i,
                                          .is_urgent = pending->is_urgent};
    struct pending_peer *peer = &pending->peers[i];

    if (awaits_copy(panel, pending)) {
        peer->ask_ms = now_ms + ABSENT_MS;
        return;
    }
    peer->ask_ms = repeat_ms(panel, pending, i);
    if (now_ms < peer->ask_ms)
        return;
    if (!send_to(panel, &request, false, nullptr)) {
        peer->ask_ms =
            now_ms +
            (now_ms < panel->peers.by_peer[i]->opened_ms + ABSENT_MS ? CONNECT_MS : ABSENT_MS);
        return;
    }
    note_sent(panel, pending, i);
    if (!pending->is_spread && i != pending->first)
        pending->sent_early |= peer_bit(i);
}

/* Asks all peers again, because some are silent, or honest ones have answered at different heights.
 * backoff_ms may halve its pause, so ROUND_MS / 2 keeps the total at ROUND_MS or more. */
static void begin_round(const struct apm2_panel *panel, struct pending *pending, uint64_t now_ms)
{
    pending_ask(pending, UINT64_MAX, now_ms);
    pending->round_ms =
        now_ms + panel->peers.allowance_ms + ROUND_MS / 2 +
        backoff_ms(ROUND_MS, pending->n_rounds++, pending->is_urgent ? REPEAT_MS : ROUND_MAX_MS);
}

static uint64_t silent_ms(const struct apm2_panel *panel)
{
    return SILENT_MS + panel->peers.allowance_ms;
}

/* Spreads a bundle whose outcome is overdue. An accepted bundle gets more time while the first peer
 * is still reporting the outcomes of older bundles, because it is queued behind those. */
static void spread_unless_queued(const struct apm2_panel *panel, struct pending *pending,
                                 uint64_t now_ms)
{
    if (pending->acceptors != 0 && panel->progress_rank < pending->age_rank &&
        now_ms < panel->progress_ms + silent_ms(panel)) {
        pending->spread_ms = panel->progress_ms + silent_ms(panel);
        return;
    }
    pending->sent_early = 0; /* the early copies may have been lost */
    spread(panel, pending);
}

/* While a large copy is awaited, postpones the spread and asks the peers by id instead. */
static void check_large_copy(struct apm2_panel *panel, struct pending *pending, uint64_t now_ms)
{
    pending->watch_ms = CLOCK_NEVER;
    if (!awaits_copy(panel, pending))
        return;
    pending->watch_ms = now_ms + LINK_TRANSFER_POLL_MS;
    pending->spread_ms = max_u64(pending->spread_ms, pending->watch_ms + LINK_TRANSFER_POLL_MS);
    for (uint32_t i = 0; i < pending->n_peers; i++)
        if (large_copy_asks(&pending->copy, panel->peers.by_peer[i]))
            (void)client_await_outcome(panel->peers.by_peer[i]->client, pending->request.key,
                                       pending->bundle);
}

static void ask_due(struct apm2_panel *panel)
{
    uint64_t now_ms = io_now_ms();

    for (struct pending *pending;
         (pending = pending_take_due(&panel->pending, now_ms)) != nullptr;) {
        if (now_ms >= pending->watch_ms)
            check_large_copy(panel, pending, now_ms);
        if (!pending->is_spread && now_ms >= pending->spread_ms)
            spread_unless_queued(panel, pending, now_ms);
        if (now_ms >= pending->round_ms)
            begin_round(panel, pending, now_ms);
        for (uint32_t i = 0; i < pending->n_peers; i++)
            if (now_ms >= pending->peers[i].ask_ms)
                ask_peer(panel, pending, i, now_ms);
        pending_schedule(&panel->pending, pending);
    }
}

/* ---- receiving ---- */

/* Notes who has answered, for the next shortcut, and doubts those that contradict peer `which`. */
static void record_confirmers(const struct apm2_panel *panel, const struct pending *pending,
                              uint32_t which)
{
    for (uint32_t i = 0; i < panel->peers.n; i++) {
        uint32_t place =
            member_index(&panel->peers.cluster->members, panel->peers.by_peer[i]->node);
        if (place == panel->peers.cluster->members.n)
            continue;
        panel->peers.cluster->has_confirmed_last[place] = pending->opinions[i].has_answered;
        if (agreement_contradicts(&pending->opinions[i], &pending->opinions[which]))
            panel->peers.cluster->is_doubted[place] = true;
    }
}

/* Seeks confirmation of an outcome or refusal: spreads the bundle, and schedules the rounds. */
static void ask_others(const struct apm2_panel *panel, struct pending *pending)
{
    if (pending->round_ms == CLOCK_NEVER)
        pending->round_ms = io_now_ms() + ROUND_MS + panel->peers.allowance_ms;
    spread(panel, pending);
}

/* Returns true if f + 1 peers now agree on the outcome. */
static bool hear_outcome(struct apm2_panel *panel, struct pending *pending, uint32_t peer,
                         const struct apm2_reply *reply)
{
    uint32_t first = pending->first;

    if (peer == panel->peers.first) {
        panel->progress_ms = io_now_ms();
        panel->progress_rank = pending->age_rank;
    }
    pending->opinions[peer] = opinion_of_outcome(reply);
    if (!agreement_reached(pending->opinions, pending->n_peers, peer, panel->peers.n_needed)) {
        ask_others(panel, pending);
        return false;
    }
    record_confirmers(panel, pending, peer);
    panel->is_prompt = io_now_ms() < pending->began_ms + QUIET_MS / 2;
    panel->is_first_useless |=
        first == panel->peers.first && !pending->opinions[first].has_answered &&
        (io_now_ms() >= pending->spread_ms || peer_set_has(pending->refusers, first));
    pending_end(&panel->pending, pending);
    return true;
}

/* Returns true if the caller gets the refusal. A permanent refusal needs confirmation, except under
 * REFUSAL_OF_FIRST. Other refusals, such as BUSY, go to the caller only from the first peer. Any
 * other peer is asked again later, if the bundle has been spread. */
static bool hear_refusal(const struct apm2_panel *panel, struct pending *pending, uint32_t peer,
                         const struct apm2_reply *reply)
{
    struct pending_peer *refuser = &pending->peers[peer];

    if (pending->refusal_rule != REFUSAL_OF_FIRST &&
        !refusal_decode(reply->error, reply->detail).is_transient) {
        pending->refusers |= peer_bit(peer);
        refuser->refusal = opinion_of_refusal(reply);
        refuser->cause = opinion_of_cause(reply);
        if (pending_refusal_is_final(pending, peer, panel->peers.n_needed))
            return true;
        ask_others(panel, pending);
        return false;
    }
    if (peer == pending->first && !pending->opinions[peer].has_answered)
        return true;
    if (pending->is_spread)
        refuser->ask_ms = io_now_ms() + backoff_ms(BUSY_MS, refuser->n_repeats++, BUSY_MAX_MS);
    return false;
}

/* Only the first peer's acceptance goes to the caller. It starts the time for the outcome, which a
 * repeated acceptance does not extend. */
static bool hear_acceptance(const struct apm2_panel *panel, struct pending *pending, uint32_t peer)
{
    bool is_repeat = peer_set_has(pending->acceptors, peer) && pending->spread_ms != CLOCK_NEVER;

    pending->acceptors |= peer_bit(peer);
    if (peer != pending->first || is_repeat)
        return peer == pending->first;
    pending->spread_ms = io_now_ms() + silent_ms(panel);
    return true;
}

static bool hear_of_bundle(struct apm2_panel *panel, struct pending *pending, uint32_t peer,
                           const struct apm2_reply *reply)
{
    /* An outcome of height 0 says that the bundle has expired, and is handled as a refusal. */
    bool is_ordered = reply->kind == APM2_OUTCOME && reply->height != 0;

    if (reply->kind == APM2_ACCEPTED)
        return hear_acceptance(panel, pending, peer);
    pending->peers[peer].sent_ms = 0;
    pending->peers[peer].ask_ms = CLOCK_NEVER;
    /* The result of a peer that was asked early does not go to the caller yet; an outcome is
     * stored. Waiting for the first peer ensures that it has executed every bundle whose outcome
     * the caller knows. An urgent bundle cannot afford that wait. */
    if (!pending->is_spread && peer_set_has(pending->sent_early, peer) &&
        !(is_ordered && pending->is_urgent)) {
        if (is_ordered)
            pending->opinions[peer] = opinion_of_outcome(reply);
        pending->sent_early &= ~peer_bit(peer);
        return false;
    }
    return is_ordered ? hear_outcome(panel, pending, peer, reply)
                      : hear_refusal(panel, pending, peer, reply);
}

/* Returns true if the reply goes to the caller. */
static bool hear_reply(struct apm2_panel *panel, struct link *link, struct apm2_reply *reply)
{
    struct pending *pending = pending_find(&panel->pending, reply->request);

    if (link->peer == PEER_NONE || (pending == nullptr && panel->peers.n_needed > 1))
        return false;
    /* Answers that nobody asked for are dropped, so that a faulty node cannot keep the client
     * busy. */
    if (pending != nullptr && (reply->kind == APM2_ANSWER ? pending->peers[link->peer].n_owed == 0
                                                          : pending->bundle == nullptr))
        return false;
    link_hear(link, reply);
    if (pending == nullptr)
        return true;
    if (reply->kind == APM2_ANSWER) {
        pending->peers[link->peer].n_owed--;
        return true;
    }
    reply_resolve_pruned(reply, pending->signed_ms);
    large_copy_hear(&pending->copy, link, reply, panel->peers.n_needed);
    bool is_for_caller = hear_of_bundle(panel, pending, link->peer, reply);
    /* hear_outcome has freed the request if the peers have agreed. */
    pending = pending_find(&panel->pending, reply->request);
    if (pending != nullptr)
        pending_schedule(&panel->pending, pending);
    return is_for_caller;
}

/* The links are read in turn, so that a node that never stops sending cannot starve the others. */
bool panel_next(struct apm2_panel *panel, struct apm2_reply *ret_reply)
{
    struct apm2_reply reply;

    ask_due(panel);
    for (uint32_t i = 0; i <= panel->peers.n_links; i++) {
        struct link *link = panel->peers.links[panel->reading_link];
        while (link->client != nullptr && io_now_ms() < panel->reading_until_ms &&
               ((link->urgent_client != nullptr && apm2_client_next(link->urgent_client, &reply)) ||
                apm2_client_next(link->client, &reply))) {
            if (!hear_reply(panel, link, &reply))
                continue;
            *ret_reply = reply;
            return true;
        }
        panel->reading_link = (panel->reading_link + 1) % panel->peers.n_links;
        panel->reading_until_ms = io_now_ms() + CLIENT_TURN_MS;
    }
    return false;
}

bool apm2_panel_next(struct apm2_panel *panel, struct apm2_reply *ret_reply)
{
    if (panel_next(panel, ret_reply))
        return true;
    if (!cluster_is_inherited(panel->peers.cluster))
        peer_table_maintain(&panel->peers);
    return false;
}

/* ---- waiting ---- */

uint64_t panel_due_ms(const struct apm2_panel *panel)
{
    return min_u64(timer_heap_next_ms(&panel->pending.timers), panel->peers.maintain_ms);
}

void apm2_panel_wait(struct apm2_panel *panel, int timeout_ms)
{
    struct apm2_client *clients[IO_WAIT_MAX];
    uint64_t now_ms = io_now_ms(), due_ms = timer_heap_next_ms(&panel->pending.timers);
    uint64_t idle_ms = min_u64(max_u64(due_ms, now_ms) - now_ms,
                               timeout_ms < 0 ? CLOCK_NEVER : (uint64_t)timeout_ms);

    apm2_client_wait(clients, peer_table_clients(&panel->peers, clients),
                     idle_ms <= INT_MAX ? (int)idle_ms : -1);
}
