/* Several connections that look like one, and are believed only if enough of them agree. */
#include <limits.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/transport/opinion.h"
#include "services/libapm2/transport/panel.h"
#include "common/pure/governance/rules.h"

/* Between attempts to ask a node that is not connected, and one that is busy. */
constexpr unsigned CONNECT_MS = 5;
constexpr unsigned ABSENT_MS = 50;
constexpr unsigned BUSY_MS = 50;
constexpr unsigned BUSY_MAX_MS = 1000;
/* These get the allowance for a round trip on top. From the first word until all are asked: */
constexpr unsigned ROUND_MS = 400;
constexpr unsigned ROUND_MAX_MS = 6400;
/* Until the outcome of a bundle whose turn it is; then others are asked: */
constexpr unsigned SILENT_MS = 2000;
/* Until the first node has accepted a renewal; then others are asked: */
constexpr unsigned UNACCEPTED_MS = 400;
/* Until a node gets a bundle that it should still have, in case it has restarted unnoticed: */
constexpr unsigned REPEAT_MS = 1500;
constexpr unsigned REPEAT_MAX_MS = 12000;
constexpr unsigned REPEAT_BYTES_PER_MS = 64;
/* Usually f other seats are asked for a bundle's outcome at once, by its id. If they have not told
 * it this long after the first seat, 2f seats get the bundle. The time so far comes on top. */
constexpr unsigned AWAIT_MS = 5;
constexpr unsigned AWAIT_MAX_MS = 50;
/* While outcomes take less than half of this, no acceptance is asked for, until this has passed. */
constexpr unsigned QUIET_MS = 200;
#define QUIET_BYTES_MAX (32u * KIB)
/* A distant client sends the whole bundle to 2f other seats, because a second attempt would take
 * long. A delay lets the first node pass it on. */
constexpr unsigned DISTANT_MS = 100;
#define DISTANT_BYTES_MAX (8u * KIB)

bool panel_new(const struct seats *seats, uint32_t first, struct apm2_panel **ret_panel,
               struct apm2_error_detail *ret_detail)
{
    if (first >= seats->cluster->members.n)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "no such node");
    struct apm2_panel *panel = mem_new(1, sizeof(*panel));
    panel->seats = *seats;
    panel_turn_to(panel, first);
    if (!link_open(panel->seats.seated[0], false, ret_detail)) {
        apm2_panel_close(&panel);
        return false;
    }
    *ret_panel = panel;
    return true;
}

bool apm2_panel_new(struct apm2_cluster *cluster, uint32_t first, bool trusts_first,
                    struct apm2_panel **ret_panel, struct apm2_error_detail *ret_detail)
{
    return panel_new(&(struct seats){.cluster = cluster, .trusts_first = trusts_first}, first,
                     ret_panel, ret_detail);
}

void apm2_panel_close(struct apm2_panel **panel)
{
    if (*panel == nullptr)
        return;
    pending_end_all(&(*panel)->pending);
    seats_release(&(*panel)->seats);
    free(*panel);
    *panel = nullptr;
}

void panel_turn_to(struct apm2_panel *panel, uint32_t first)
{
    panel->is_first_useless = panel->is_prompt = false;
    panel->speaker = 0;
    if (seats_turn_to(&panel->seats, first))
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

    for (uint32_t i = 0; pending != nullptr && i < panel->seats.n; i++)
        n_told += pending->opinions[i].is_told;
    return n_told;
}

/* ---- out ---- */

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
    struct link *link = panel->seats.seated[request->seat];

    if (!link_open(link, request->is_urgent, ret_detail))
        return false;
    if (request->is_urgent)
        seats_note_holder(&panel->seats);
    struct apm2_client *express = request->is_urgent ? link_express(link) : nullptr;
    if (express != nullptr && transmit(express, request, is_quiet, nullptr))
        return true;
    bool is_sent = transmit(link->client, request, is_quiet, ret_detail);
    if (is_sent != link_is_up(link) && !cluster_is_inherited(link->cluster))
        panel->seats.n_connects += link_observe(link);
    return is_sent;
}

/* The earliest time for another copy to this seat. */
static uint64_t repeat_ms(const struct apm2_panel *panel, const struct pending *pending, uint32_t i)
{
    const struct pending_seat *seat = &pending->seats[i];
    const struct link *link = panel->seats.seated[i];

    if (seat->sent_ms == 0 || !link_is_up(link) || link->changed_ms > seat->sent_ms)
        return 0;
    return seat->sent_ms + seat_allowance_ms(&panel->seats, i) +
           pending->bundle->size / REPEAT_BYTES_PER_MS +
           retry_pause_ms(REPEAT_MS, seat->n_repeats,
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
    struct pending_seat *seat = &pending->seats[i];

    if (!pending->is_urgent)
        large_copy_sent(&pending->copy, panel->seats.seated[i], pending->bundle->size);
    if (pending->copy.link != nullptr)
        pending->watch_ms = io_now_ms() + LINK_TRANSFER_POLL_MS;
    seat->n_repeats += seat->sent_ms != 0;
    seat->sent_ms = io_now_ms();
    seat->ask_ms = CLOCK_NEVER;
}

static uint64_t other_seats(const struct apm2_panel *panel, const struct pending *pending)
{
    return seats_usual(&panel->seats) & ~seat_bit(pending->first) & ~pending->shown;
}

/* A renewal asks more nodes sooner. */
static bool has_shortcut(const struct apm2_panel *panel, const struct panel_request *request)
{
    return request->may_take_shortcut && request->bundle != nullptr && !request->is_urgent &&
           panel->seats.n_needed > 1 &&
           panel->seats.cluster->newest->members.set.rules >= RULES_AWAITED_OUTCOMES;
}

/* The node was among the first to tell the last outcome. */
static bool is_witness(const struct link *link)
{
    const struct apm2_cluster *cluster = link->cluster;
    const uint32_t place = member_index(&cluster->members, link->node);

    return link_is_up(link) && place < cluster->members.n && cluster->is_witness[place] &&
           !cluster->is_doubted[place];
}

static void await_at_witnesses(const struct apm2_panel *panel, struct pending *pending)
{
    const struct seats *seats = &panel->seats;
    const uint64_t first = seat_bit(pending->first);
    const uint64_t chosen =
        seats_fill(seats, first, seats_where(seats, is_witness), seats->n_needed);

    for (uint64_t left = chosen & ~first; left != 0; left &= left - 1)
        if (client_await_outcome(seats->seated[seats_first(left)]->client, pending->request.key,
                                 pending->bundle))
            pending->awaiting |= seat_bit(seats_first(left));
    pending->shown = pending->awaiting;
}

static struct pending *add_pending(struct apm2_panel *panel, const struct panel_request *request)
{
    struct pending *pending = pending_add(&panel->pending, panel->seats.n, request->number);
    const struct apm2_bundle *bundle = request->bundle;

    pending->first = request->seat;
    if (bundle == nullptr)
        return pending;
    pending->bundle = memcpy(mem_resize(nullptr, sizeof(*bundle) + bundle->size), bundle,
                             sizeof(*bundle) + bundle->size);
    pending->signed_ms = request->signed_ms;
    pending->is_urgent = request->is_urgent;
    pending->began_ms = io_now_ms();
    if (request->is_urgent && request->refusal_rule != REFUSAL_OF_FIRST)
        pending->spread_ms = io_now_ms() + UNACCEPTED_MS + panel->seats.allowance_ms;
    if (panel->seats.distance_ms >= DISTANT_MS && bundle->size <= DISTANT_BYTES_MAX &&
        request->refusal_rule != REFUSAL_OF_FIRST)
        pending_ask(pending, other_seats(panel, pending),
                    io_now_ms() + panel->seats.distance_ms / 8);
    else if (has_shortcut(panel, request))
        await_at_witnesses(panel, pending);
    return pending;
}

static void spread(const struct apm2_panel *panel, struct pending *pending)
{
    const uint64_t now_ms = io_now_ms();
    const bool is_awaited =
        (pending->shown & pending->awaiting) != 0 && pending->opinions[pending->first].is_told;

    if (pending->is_spread)
        return;
    pending->is_spread = true;
    pending->shown &= ~pending->awaiting;
    pending_ask(pending, other_seats(panel, pending),
                is_awaited ? now_ms + min_u64(AWAIT_MS + now_ms - pending->began_ms, AWAIT_MAX_MS)
                           : 0);
}

bool panel_send(struct apm2_panel *panel, const struct panel_request *request,
                struct apm2_error_detail *ret_detail)
{
    struct pending *pending = pending_find(&panel->pending, request->number);
    bool is_deferred =
        request->may_defer && pending != nullptr &&
        (awaits_copy(panel, pending) || io_now_ms() < repeat_ms(panel, pending, request->seat));
    bool is_quiet = pending == nullptr && panel->is_prompt && has_shortcut(panel, request) &&
                    request->bundle->size <= QUIET_BYTES_MAX;

    if (!is_deferred && !send_to(panel, request, is_quiet, ret_detail))
        return false;
    if (panel->seats.n_needed == 1)
        return true;
    if (pending == nullptr)
        pending = add_pending(panel, request);
    if (request->bundle == nullptr) {
        pending->seats[request->seat].n_owed++;
        return true;
    }
    if (pending->first != request->seat)
        pending->spread_ms = CLOCK_NEVER;
    pending->first = request->seat;
    pending->shown &= ~seat_bit(request->seat);
    pending->refusal_rule = request->refusal_rule;
    panel->is_prompt = false;
    if (is_deferred || is_quiet)
        pending_ask(pending, seat_bit(request->seat), is_quiet ? io_now_ms() + QUIET_MS : 0);
    else
        note_sent(panel, pending, request->seat);
    pending_schedule(&panel->pending, pending);
    return true;
}

bool apm2_panel_submit(struct apm2_panel *panel, uint64_t request, const struct apm2_bundle *bundle,
                       struct apm2_error_detail *ret_detail)
{
    return panel_send(panel, &(struct panel_request){.number = request, .bundle = bundle},
                      ret_detail);
}

static void ask_seat(struct apm2_panel *panel, struct pending *pending, uint32_t i, uint64_t now_ms)
{
    const struct panel_request request = {.number = pending->request.key,
                                          .bundle = pending->bundle,
                                          .seat = i,
                                          .is_urgent = pending->is_urgent};
    struct pending_seat *seat = &pending->seats[i];

    if (awaits_copy(panel, pending)) {
        seat->ask_ms = now_ms + ABSENT_MS;
        return;
    }
    seat->ask_ms = repeat_ms(panel, pending, i);
    if (now_ms < seat->ask_ms)
        return;
    if (!send_to(panel, &request, false, nullptr)) {
        seat->ask_ms =
            now_ms +
            (now_ms < panel->seats.seated[i]->opened_ms + ABSENT_MS ? CONNECT_MS : ABSENT_MS);
        return;
    }
    note_sent(panel, pending, i);
    if (!pending->is_spread && i != pending->first)
        pending->shown |= seat_bit(i);
}

/* Some are silent, or honest ones have seen different moments. */
static void begin_round(const struct apm2_panel *panel, struct pending *pending, uint64_t now_ms)
{
    pending_ask(pending, UINT64_MAX, now_ms);
    pending->round_ms =
        now_ms + panel->seats.allowance_ms + ROUND_MS / 2 +
        backoff_ms(ROUND_MS, pending->n_rounds++, pending->is_urgent ? REPEAT_MS : ROUND_MAX_MS);
}

static uint64_t silent_ms(const struct apm2_panel *panel)
{
    return SILENT_MS + panel->seats.allowance_ms;
}

/* While the first node tells the outcomes of older bundles, this one is waiting for its turn. */
static void spread_unless_in_line(const struct apm2_panel *panel, struct pending *pending,
                                  uint64_t now_ms)
{
    if (pending->acceptors != 0 && panel->progress_rank < pending->age_rank &&
        now_ms < panel->progress_ms + silent_ms(panel)) {
        pending->spread_ms = panel->progress_ms + silent_ms(panel);
        return;
    }
    pending->shown = 0; /* what they were shown may have been lost */
    spread(panel, pending);
}

/* The first node is not late while its copy travels. */
static void watch_copy(struct apm2_panel *panel, struct pending *pending, uint64_t now_ms)
{
    pending->watch_ms = CLOCK_NEVER;
    if (!awaits_copy(panel, pending))
        return;
    pending->watch_ms = now_ms + LINK_TRANSFER_POLL_MS;
    pending->spread_ms = max_u64(pending->spread_ms, pending->watch_ms + LINK_TRANSFER_POLL_MS);
    if (panel->seats.cluster->newest->members.set.rules < RULES_AWAITED_OUTCOMES)
        return;
    for (uint32_t i = 0; i < pending->n_seats; i++)
        if (large_copy_asks(&pending->copy, panel->seats.seated[i]))
            (void)client_await_outcome(panel->seats.seated[i]->client, pending->request.key,
                                       pending->bundle);
}

static void ask_due(struct apm2_panel *panel)
{
    uint64_t now_ms = io_now_ms();

    for (struct pending *pending;
         (pending = pending_take_due(&panel->pending, now_ms)) != nullptr;) {
        if (now_ms >= pending->watch_ms)
            watch_copy(panel, pending, now_ms);
        if (!pending->is_spread && now_ms >= pending->spread_ms)
            spread_unless_in_line(panel, pending, now_ms);
        if (now_ms >= pending->round_ms)
            begin_round(panel, pending, now_ms);
        for (uint32_t i = 0; i < pending->n_seats; i++)
            if (now_ms >= pending->seats[i].ask_ms)
                ask_seat(panel, pending, i, now_ms);
        pending_schedule(&panel->pending, pending);
    }
}

/* ---- in ---- */

static void judge_seats(const struct apm2_panel *panel, const struct pending *pending,
                        uint32_t speaker)
{
    for (uint32_t i = 0; i < panel->seats.n; i++) {
        uint32_t place = member_index(&panel->seats.cluster->members, panel->seats.seated[i]->node);
        if (place == panel->seats.cluster->members.n)
            continue;
        panel->seats.cluster->is_witness[place] = pending->opinions[i].is_told;
        if (agreement_contradicts(&pending->opinions[i], &pending->opinions[speaker]))
            panel->seats.cluster->is_doubted[place] = true;
    }
}

static void ask_others(const struct apm2_panel *panel, struct pending *pending)
{
    if (pending->round_ms == CLOCK_NEVER)
        pending->round_ms = io_now_ms() + ROUND_MS + panel->seats.allowance_ms;
    spread(panel, pending);
}

/* True: enough say it now. */
static bool hear_outcome(struct apm2_panel *panel, struct pending *pending, uint32_t seat,
                         const struct apm2_reply *reply)
{
    uint32_t first = pending->first;

    if (seat == panel->seats.first) {
        panel->progress_ms = io_now_ms();
        panel->progress_rank = pending->age_rank;
    }
    pending->opinions[seat] = opinion_of_outcome(reply);
    if (!agreement_reached(pending->opinions, pending->n_seats, seat, panel->seats.n_needed)) {
        ask_others(panel, pending);
        return false;
    }
    judge_seats(panel, pending, seat);
    panel->is_prompt = io_now_ms() < pending->began_ms + QUIET_MS / 2;
    panel->is_first_useless |=
        first == panel->seats.first && !pending->opinions[first].is_told &&
        (io_now_ms() >= pending->spread_ms || seats_have(pending->refusers, first));
    pending_end(&panel->pending, pending);
    return true;
}

static uint32_t count_same_cause(const struct pending *pending, uint32_t seat)
{
    uint32_t n = 0;

    for (uint64_t left = pending->refusers; left != 0; left &= left - 1)
        n += pending->seats[seats_first(left)].cause == pending->seats[seat].cause;
    return n;
}

/* A liar must not choose the error. If no cause has f + 1 among 2f + 1 refusals, honest validators
 * differ too, and any cause will do. */
static bool is_cause_credible(const struct pending *pending, uint32_t seat, uint32_t n_needed)
{
    for (uint64_t left = pending->refusers; left != 0; left &= left - 1)
        if (count_same_cause(pending, seats_first(left)) >= n_needed)
            return count_same_cause(pending, seat) >= n_needed;
    return seats_count(pending->refusers) >= 2 * n_needed - 1;
}

/* Honest validators use the same words, unless they are of different versions or at different
 * heights. So other refusals will do, but only once all have been asked a second time. That
 * also gives one that lags the time to learn of a bundle that another has taken. */
static bool is_refusal_final(const struct apm2_panel *panel, const struct pending *pending,
                             uint32_t seat)
{
    uint32_t n_alike = 0;
    bool has_outcome = false;

    for (uint32_t i = 0; i < panel->seats.n; i++) {
        bool has_refused = (pending->refusers >> i & 1) != 0;
        n_alike +=
            has_refused && hash_eq(&pending->seats[i].refusal, &pending->seats[seat].refusal);
        has_outcome |= pending->opinions[i].is_told;
    }
    const struct seats *seats = &panel->seats;
    bool is_taken =
        has_outcome || seats_have(pending->acceptors & ~pending->refusers, pending->first);
    return (n_alike >= seats->n_needed && !is_taken) ||
           (pending->n_rounds > 1 && is_cause_credible(pending, seat, seats->n_needed));
}

/* That the first node is busy is its own word. Others are asked again if their word is needed. */
static bool hear_refusal(const struct apm2_panel *panel, struct pending *pending, uint32_t seat,
                         const struct apm2_reply *reply)
{
    struct pending_seat *refuser = &pending->seats[seat];

    if (pending->refusal_rule != REFUSAL_OF_FIRST &&
        !refusal_decode(reply->error, reply->detail).is_transient) {
        pending->refusers |= seat_bit(seat);
        refuser->refusal = opinion_of_refusal(reply);
        refuser->cause = opinion_of_cause(reply);
        if (is_refusal_final(panel, pending, seat))
            return true;
        ask_others(panel, pending);
        return false;
    }
    if (seat == pending->first && !pending->opinions[seat].is_told)
        return true;
    if (pending->is_spread)
        refuser->ask_ms = io_now_ms() + backoff_ms(BUSY_MS, refuser->n_repeats++, BUSY_MAX_MS);
    return false;
}

static bool hear_acceptance(const struct apm2_panel *panel, struct pending *pending, uint32_t seat)
{
    bool is_repeat = seats_have(pending->acceptors, seat) && pending->spread_ms != CLOCK_NEVER;

    pending->acceptors |= seat_bit(seat);
    if (seat != pending->first || is_repeat)
        return seat == pending->first;
    pending->spread_ms = io_now_ms() + silent_ms(panel);
    return true;
}

static bool hear_of_bundle(struct apm2_panel *panel, struct pending *pending, uint32_t seat,
                           const struct apm2_reply *reply)
{
    bool is_ordered = reply->kind == APM2_OUTCOME && reply->height != 0; /* else it has expired */

    if (reply->kind == APM2_ACCEPTED)
        return hear_acceptance(panel, pending, seat);
    pending->seats[seat].sent_ms = 0;
    pending->seats[seat].ask_ms = CLOCK_NEVER;
    /* An early reply settles nothing, so that the first node is not behind what its client knows. A
     * renewal cannot wait for that. */
    if (!pending->is_spread && seats_have(pending->shown, seat) &&
        !(is_ordered && pending->is_urgent)) {
        if (is_ordered)
            pending->opinions[seat] = opinion_of_outcome(reply);
        pending->shown &= ~seat_bit(seat);
        return false;
    }
    return is_ordered ? hear_outcome(panel, pending, seat, reply)
                      : hear_refusal(panel, pending, seat, reply);
}

/* True: the reply is for the caller. */
static bool take(struct apm2_panel *panel, struct link *link, struct apm2_reply *reply)
{
    struct pending *pending = pending_find(&panel->pending, reply->request);

    if (link->seat == SEAT_NONE || (pending == nullptr && panel->seats.n_needed > 1))
        return false;
    /* Parsing answers that are not owed would keep us from the other seats. */
    if (pending != nullptr && (reply->kind == APM2_ANSWER ? pending->seats[link->seat].n_owed == 0
                                                          : pending->bundle == nullptr))
        return false;
    link_hear(link, reply);
    if (pending == nullptr)
        return true;
    if (reply->kind == APM2_ANSWER) {
        pending->seats[link->seat].n_owed--;
        return true;
    }
    reply_resolve_pruned(reply, pending->signed_ms);
    large_copy_hear(&pending->copy, link, reply, panel->seats.n_needed);
    bool is_told = hear_of_bundle(panel, pending, link->seat, reply);
    pending = pending_find(&panel->pending, reply->request); /* an agreement has ended it */
    if (pending != nullptr)
        pending_schedule(&panel->pending, pending);
    return is_told;
}

/* The links take turns, so that one that never stops does not drown the others. */
bool panel_next(struct apm2_panel *panel, struct apm2_reply *ret_reply)
{
    struct apm2_reply reply;

    ask_due(panel);
    for (uint32_t i = 0; i <= panel->seats.n_links; i++) {
        struct link *link = panel->seats.links[panel->speaker];
        while (link->client != nullptr && io_now_ms() < panel->speaker_until_ms &&
               ((link->express != nullptr && apm2_client_next(link->express, &reply)) ||
                apm2_client_next(link->client, &reply))) {
            if (!take(panel, link, &reply))
                continue;
            *ret_reply = reply;
            return true;
        }
        panel->speaker = (panel->speaker + 1) % panel->seats.n_links;
        panel->speaker_until_ms = io_now_ms() + CLIENT_TURN_MS;
    }
    return false;
}

bool apm2_panel_next(struct apm2_panel *panel, struct apm2_reply *ret_reply)
{
    if (panel_next(panel, ret_reply))
        return true;
    if (!cluster_is_inherited(panel->seats.cluster))
        seats_maintain(&panel->seats);
    return false;
}

/* ---- waiting ---- */

uint64_t panel_due_ms(const struct apm2_panel *panel)
{
    return min_u64(timer_heap_next_ms(&panel->pending.timers), panel->seats.maintain_ms);
}

void apm2_panel_wait(struct apm2_panel *panel, int timeout_ms)
{
    struct apm2_client *clients[IO_WAIT_MAX];
    uint64_t now_ms = io_now_ms(), due_ms = timer_heap_next_ms(&panel->pending.timers);
    uint64_t idle_ms = min_u64(max_u64(due_ms, now_ms) - now_ms,
                               timeout_ms < 0 ? CLOCK_NEVER : (uint64_t)timeout_ms);

    apm2_client_wait(clients, seats_clients(&panel->seats, clients),
                     idle_ms <= INT_MAX ? (int)idle_ms : -1);
}
