/* PROBE 1: every few seconds a validator writes its safety record anew and signs a probe with it,
 * so that the others see that its disk, its database and its signer still work where nothing is
 * being decided. Heartbeats carry the probe. */
#include "services/consensus/node.h"

#include "common/platform/os/clock.h"

#define PROBE_PERIOD_MS 2000u

/* A write that takes longer means that its other end is stuck. */
#define STUCK_MS 2000u

static uint64_t period_ms(const struct node *node)
{
    uint64_t slow_ms = 2 * node->core_config.round_timeout_ms;

    return slow_ms > PROBE_PERIOD_MS ? slow_ms : PROBE_PERIOD_MS;
}

uint64_t node_idle_ms(const struct node *node)
{
    return 3 * period_ms(node);
}

/* ---- our own ---- */

static bool may_probe(const struct node *node)
{
    return node->phase == NODE_RUNNING && node->view.is_admitted && !node->view.is_observing &&
           node->view.self != VALIDATOR_NONE && !node->prober.is_under_way;
}

void probe_turn(struct node *node, uint64_t now_ms)
{
    if (!may_probe(node) ||
        (node->prober.asked_ms != 0 && now_ms < node->prober.asked_ms + period_ms(node)))
        return;
    node->prober.asked_ms = now_ms;
    node->prober.is_under_way = persist_probe(node);
}

uint64_t probe_deadline(const struct node *node)
{
    return may_probe(node) ? node->prober.asked_ms + period_ms(node) : CLOCK_NEVER;
}

/* A bit each, its own included. */
uint64_t node_seen_ms(const struct node *node, uint32_t validator)
{
    uint64_t seen_ms = node->view.peers[validator].seen_ms;

    return seen_ms == 0 && node->epochs.entered_ms != 0 ? node->watch.peers[validator].heard_ms
                                                        : seen_ms;
}

bool node_is_heard(const struct node *node, uint32_t validator, uint64_t now_ms)
{
    uint64_t seen_ms = node_seen_ms(node, validator);

    return seen_ms != 0 && now_ms < seen_ms + node_silence_ms(node);
}

bool node_is_leader_heard(const struct node *node)
{
    const struct core_view *view = &node->view;

    if (view->leader >= node->members->n)
        return false;
    const struct core_peer_view *leader = &view->peers[view->leader];
    return view->leader == node->self || leader->term >= view->term.term ||
           term_cmp(rank_term(leader->last_vote), view->term) >= 0;
}

static uint64_t heard_set(const struct node *node)
{
    uint64_t now_ms = clock_mono_ms();
    uint64_t set = node->self < node->members->n ? UINT64_C(1) << node->self : 0;

    for (uint32_t i = 0; i < node->members->n; i++)
        if (node_is_heard(node, i, now_ms))
            set |= UINT64_C(1) << i;
    return set;
}

uint64_t probe_ask(struct node *node)
{
    node->prober.hears = heard_set(node);
    return node->prober.hears;
}

void probe_written(struct node *node, uint64_t number, const struct sig *signature)
{
    struct prober *prober = &node->prober;
    struct watched_peer *self = &node->watch.peers[node->self];

    prober->is_under_way = false;
    prober->number = number;
    prober->said_hears = prober->hears;
    prober->signature = *signature;
    self->worked_ms = clock_mono_ms();
    self->hears = prober->hears;
}

enum duty node_duty(const struct node *node)
{
    const struct persister *persister = &node->persister;
    bool is_stuck = persister->n_flight > 0 &&
                    clock_mono_us() > persister->started_us + UINT64_C(1000) * STUCK_MS;

    if (epochs_unknown_rules(node) != 0)
        return DUTY_LACKS_RULES;
    if (node->view.is_observing)
        return DUTY_OBSERVES;
    if (!store_is_up(node->store) || (is_stuck && persister->is_signed))
        return DUTY_NO_DATABASE;
    if (is_stuck)
        return DUTY_NO_SIGNER;
    if ((uint32_t)__builtin_popcountll(heard_set(node)) < quorum_size(node->members->n))
        return DUTY_HEARS_FEW;
    if (!node->view.is_admitted)
        return DUTY_STARTS;
    return node_tip_height(node) <= node->view.executed_height + CHAIN_WINDOW ? DUTY_WORKS
                                                                              : DUTY_CATCHES_UP;
}

/* ---- heartbeats ---- */

void probe_send_heartbeat(struct node *node, uint32_t to, const struct wire_heartbeat *heartbeat)
{
    const struct prober *prober = &node->prober;
    struct wire_heartbeat *beat = &node->beat;

    *beat = *heartbeat;
    beat->stamp_ms = clock_mono_ms();
    if (beat->reply == HEARTBEAT_ANSWER)
        beat->stamp_ms = to < VALIDATORS_MAX ? node->watch.peers[to].stamp_ms : 0;
    beat->duty = node_duty(node);
    beat->rules = rules_known;
    beat->probe = prober->number;
    beat->hears = prober->said_hears;
    beat->signature = prober->signature;
    act_send_message(node, to, WIRE_heartbeat, beat);
}

void probe_answer(struct node *node, uint32_t to)
{
    struct wire_heartbeat beat = node->beat;

    if (beat.epoch == 0)
        return; /* none was sent yet */
    beat.reply = HEARTBEAT_ANSWER;
    beat.sent_ms = clock_wall_ms();
    probe_send_heartbeat(node, to, &beat);
}

static bool is_genuine(const struct node *node, uint32_t from,
                       const struct wire_heartbeat *heartbeat)
{
    const struct validator_set *set = core_set(node->core);
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_probe(&set->chain, heartbeat->probe, heartbeat->hears, statement);

    return from < set->n &&
           set->check(&set->keys[from], span_of(statement, size), &heartbeat->signature);
}

/* Only a higher number than ever before counts, so that nobody lives on an old probe. */
void probe_received(struct node *node, uint32_t from, const struct wire_heartbeat *heartbeat)
{
    struct watched_peer *peer = &node->watch.peers[from];

    if (heartbeat->probe <= peer->probe ||
        !check_budget_allows(&node->checks, from, clock_mono_ms()))
        return;
    peer_checked(node, from);
    if (!is_genuine(node, from, heartbeat)) {
        peer_refuse(node, from, LABEL_bad_signature, "probe");
        return;
    }
    peer->probe = heartbeat->probe;
    peer->hears = heartbeat->hears;
    peer->worked_ms = clock_mono_ms();
}
