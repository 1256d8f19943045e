#include "services/consensus/peers/peers.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/health/work.h"

/* ---- connections ---- */

enum apm_err peers_start(struct peers *peers, const struct bus_config *config,
                         struct error_detail *ret_detail)
{
    peers->frame = mem_new(1, FRAME_BYTES_MAX);
    peers->ports = port_watch_new(PORT_CONSENSUS, &config->curve);
    return bus_new(config, &peers->bus, ret_detail);
}

void peers_stop(struct peers *peers)
{
    bus_destroy(&peers->bus);
    port_watch_destroy(&peers->ports);
    free(peers->frame);
    peers->frame = nullptr;
}

void peers_reach(struct peers *peers, const struct bus_peer *list, uint32_t n)
{
    struct error_detail detail = {""};
    enum apm_err err = bus_set_peers(peers->bus, list, n, &detail);

    if (err != APM_OK)
        LOG_ERROR("peers_not_connected", F_ERR(err), F_STR("detail", detail.text));
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        peers->n_dropped[i] = bus_counters(peers->bus, i).dropped;
}

void peers_renumber(struct peers *peers, const uint32_t was[VALIDATORS_MAX])
{
    struct peer_watch *old = mem_new(1, sizeof(*old));
    uint64_t now_ms = clock_mono_ms();

    *old = peers->watch;
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        /* A new peer has yet to show that it works with its new record: it may be restarting. */
        peers->watch.peers[i] = was[i] == VALIDATORS_MAX ? (struct watched_peer){.heard_ms = now_ms}
                                                         : old->peers[was[i]];
        peers->watch.peers[i].hears = UINT64_MAX; /* it named others by their old numbers */
        peers->watch.peers[i].line = (struct line_facts){};
        memset(peers->watch.peers[i].unheard, 0, sizeof(peers->watch.peers[i].unheard));
    }
    free(old);
    peers->inflow = (struct inflow){};
    peers->line_test = 0;
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        peers->holders.of[i].n = 0;
    steady_clock_renumber(&peers->driver->clock, was);
}

void peers_count_drops(struct peers *peers)
{
    for (uint32_t i = 0; i < peers->roster->members->n; i++) {
        uint64_t n = i == peers->roster->self ? 0 : bus_counters(peers->bus, i).dropped;
        metric_add_at(peers->metrics, METRIC_zmq_dropped_total, i, n - peers->n_dropped[i]);
        peers->n_dropped[i] = n;
    }
}

/* ---- sending ---- */

struct span peers_encode(struct peers *peers, enum wire_id id, const void *message)
{
    size_t size = wire_encode(id, message, peers->frame, FRAME_BYTES_MAX);

    MUST(size > 0);
    return span_of(peers->frame, size);
}

void peers_send_frame(struct peers *peers, uint32_t to, struct span frame)
{
    if (to == TO_ALL)
        (void)bus_send_all(peers->bus, frame); /* the bus counts drops, and the core sends again */
    else
        (void)bus_send(peers->bus, to, frame);
}

void peers_send(struct peers *peers, uint32_t to, enum wire_id id, const void *message)
{
    peers_send_frame(peers, to, peers_encode(peers, id, message));
}

/* ---- what they send ---- */

void peers_refuse(struct peers *peers, uint32_t peer, enum metric_label why, const char *what)
{
    metric_add(peers->metrics, METRIC_peer_refused_total, why, 1);
    LOG_WARN("message_invalid", F_STR("peer", roster_name_of(peers->roster, peer)),
             F_STR("what", what));
}

void peers_forged(struct peers *peers, uint32_t from)
{
    struct input input = {.kind = INPUT_FORGED, .from = from};

    driver_input(peers->driver, &input);
}

bool peers_is_of_epoch(struct peers *peers, uint32_t from, uint64_t epoch)
{
    struct input input = {.kind = INPUT_OTHER_EPOCH, .from = from, .epoch = epoch};

    if (epoch == core_set(peers->driver->core)->epoch)
        return true;
    driver_input(peers->driver, &input);
    return false;
}

void peers_checked(struct peers *peers, uint32_t from)
{
    if (from < VALIDATORS_MAX)
        check_budget_charge(&peers->checks, from, clock_mono_ms());
}

/* A peer that repeats itself or makes messages up runs out of its budget. */
bool peers_may_be_checked(struct peers *peers, uint32_t from, enum wire_id id)
{
    bool is_signed = id == WIRE_proposal || id == WIRE_vote || id == WIRE_commit_vote ||
                     id == WIRE_timeout || id == WIRE_certificate || id == WIRE_checkpoint ||
                     id == WIRE_position_answer || id == WIRE_rank_answer ||
                     id == WIRE_state_report;

    if (!is_signed || check_budget_allows(&peers->checks, from, clock_mono_ms()))
        return true;
    metric_add(peers->metrics, METRIC_peer_refused_total, LABEL_rate, 1);
    return false;
}

void peers_check_was_useful(struct peers *peers, uint32_t from)
{
    check_budget_give_back(&peers->checks, from);
}

/* ---- who is there ---- */

void peers_begin_watch(struct peers *peers)
{
    peer_watch_start(&peers->watch, clock_mono_ms());
}

static uint64_t known_height(const struct peers *peers)
{
    return max_u64(peers_tip_height(peers), peers->driver->view.committed.height);
}

static void watch_tip(struct peers *peers, uint64_t now_ms)
{
    const uint64_t others = peers_heard_set(peers) & ~bit_u64(peers->roster->self);
    const bool is_in_touch = count_bits(others) > faulty_max(peers->roster->members->n);
    const uint64_t tip = known_height(peers);

    if (is_in_touch && !peers->is_in_touch)
        peers->first_tip_height = tip;
    peers->is_in_touch = is_in_touch;
    /* The tip falls if the ledger is cut back, or if validators come back with less. */
    peers->first_tip_height = min_u64(peers->first_tip_height, tip);
    tip_history_note(&peers->tips, tip, now_ms, peers_idle_ms(peers));
}

/* A peer that went away and came back gets a log line: operators look for it first. */
void peers_turn(struct peers *peers, uint64_t now_ms)
{
    peer_watch_turn(&peers->watch, now_ms, peers_silence_ms(peers));
    line_turn(peers, now_ms);
    watch_tip(peers, now_ms);
    for (uint32_t i = 0; i < peers->roster->members->n; i++) {
        uint64_t away_ms =
            i == peers->roster->self
                ? 0
                : peer_watch_heard(&peers->watch, i, peers->driver->view.peers[i].seen_ms);
        if (away_ms > 0)
            LOG_INFO("peer_rejoined", F_STR("peer", roster_name_of(peers->roster, i)),
                     F_U64("away_ms", away_ms));
    }
}

uint64_t peers_silence_ms(const struct peers *peers)
{
    return work_silence_ms(peers->driver->config.round_timeout_ms);
}

uint64_t peers_seen_ms(const struct peers *peers, uint32_t validator)
{
    uint64_t seen_ms = peers->driver->view.peers[validator].seen_ms;

    return seen_ms == 0 && peers->roster->entered_ms != 0 ? peers->watch.peers[validator].heard_ms
                                                          : seen_ms;
}

bool peers_is_heard(const struct peers *peers, uint32_t validator, uint64_t now_ms)
{
    uint64_t seen_ms = peers_seen_ms(peers, validator);

    return seen_ms != 0 && now_ms < seen_ms + peers_silence_ms(peers);
}

bool peers_is_relayed(const struct peers *peers, uint32_t validator, uint64_t now_ms)
{
    const uint64_t relayed_ms = peers->watch.peers[validator].relayed_ms;

    return relayed_ms != 0 && now_ms < relayed_ms + peers_silence_ms(peers);
}

bool peers_is_leader_heard(const struct peers *peers)
{
    const struct core_view *view = &peers->driver->view;

    if (view->leader >= peers->roster->members->n)
        return false;
    const struct core_peer_view *leader = &view->peers[view->leader];
    return view->leader == peers->roster->self || leader->term >= view->term.term ||
           term_cmp(rank_term(leader->last_vote), view->term) >= 0;
}

uint64_t peers_heard_set(const struct peers *peers)
{
    uint64_t now_ms = clock_mono_ms();
    uint64_t set =
        peers->roster->self < peers->roster->members->n ? UINT64_C(1) << peers->roster->self : 0;

    for (uint32_t i = 0; i < peers->roster->members->n; i++)
        if (peers_is_heard(peers, i, now_ms))
            set |= UINT64_C(1) << i;
    return set;
}

/* The height that more than f validators report: a single liar cannot raise it. */
uint64_t peers_tip_height(const struct peers *peers)
{
    uint64_t heights[VALIDATORS_MAX];
    uint32_t n = 0;
    uint32_t f = (peers->roster->members->n - 1) / 3;

    for (uint32_t i = 0; i < peers->roster->members->n; i++) {
        if (i == peers->roster->self)
            continue;
        uint64_t height = peers->driver->view.peers[i].committed_height;
        uint32_t at = n++;
        for (; at > 0 && heights[at - 1] < height; at--)
            heights[at] = heights[at - 1];
        heights[at] = height;
    }
    return n > f ? heights[f] : 0;
}

uint64_t peers_due_height(const struct peers *peers, uint32_t validator, uint64_t age_ms)
{
    const uint64_t height = tip_history_at(&peers->tips, age_ms, clock_mono_ms());

    return validator == peers->roster->self ? max_u64(height, peers->first_tip_height) : height;
}

bool peers_is_chain_growing(const struct peers *peers)
{
    return known_height(peers) >
           tip_history_at(&peers->tips, peers_silence_ms(peers), clock_mono_ms());
}

/* ---- who votes ---- */

void peers_saw_vote(struct peers *peers, uint32_t voter)
{
    peers->watch.peers[voter].voted_ms = clock_mono_ms();
    peers->watch.peers[voter].n_unvoted = 0;
}

/* Whether the block has reached the voter, and its vote would have reached this node. In a large
 * set, votes go to the leader alone (RESEND 1). */
static bool would_see_vote(const struct peers *peers, uint32_t voter, uint32_t author,
                           uint64_t now_ms)
{
    const uint32_t self = peers->roster->self;

    if ((peers->watch.peers[voter].hears & bit_u64(author)) == 0)
        return false;
    return voter == self || (peers_is_heard(peers, voter, now_ms) &&
                             (peers->roster->members->n <= VOTE_FANOUT_ALL_MAX || author == self));
}

/* One that was away, or is catching up, may begin anew. So may all if we are catching up. */
void peers_count_unvoted(struct peers *peers, uint32_t author, bool is_here)
{
    uint64_t now_ms = clock_mono_ms();

    for (uint32_t i = 0; i < peers->roster->members->n; i++) {
        struct watched_peer *peer = &peers->watch.peers[i];
        bool seems_to_work = is_here && (i == peers->roster->self || peer->duty == DUTY_WORKS) &&
                             now_ms < peer->worked_ms + peers_idle_ms(peers) &&
                             would_see_vote(peers, i, author, now_ms);
        peer->n_unvoted = seems_to_work ? peer->n_unvoted + 1 : 0;
    }
}

void peers_count_missed(struct peers *peers, uint32_t voter)
{
    peers->watch.peers[voter].n_missed++;
    metric_add_at(peers->metrics, METRIC_vote_missing_total, voter, 1);
}

void peers_note_floor(struct peers *peers, uint32_t from, const struct wire_pruned *notice)
{
    struct watched_peer *peer = &peers->watch.peers[from];

    peer->floor = notice->floor;
    peer->is_archived = notice->is_archived != 0;
    peer->floor_ms = clock_mono_ms();
}
