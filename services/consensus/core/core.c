/* One step: takes one input, does what follows from the state, and returns the actions. */
#include "services/consensus/core/core_state.h"

#include "common/pure/base/must.h"

#include <stddef.h>

static_assert(sizeof(struct core) <= 512 * 1024, "a core fits in half a MiB");

size_t core_size(void)
{
    return sizeof(struct core);
}

void core_restore_term(struct core *core)
{
    const struct entry *entry = &core->record.entry;
    struct term cur = {core->config.set.epoch, 1};
    uint32_t leader = scheduled_leader(&core->config.set, 1);
    if (core->record.high_qc.rank.epoch != core->config.set.epoch)
        core->record.high_qc = qc_of_root(&core->config.set);
    struct rank highs[] = {core->record.high_qc.rank, core->committed.rank};

    for (size_t i = 0; i < N_ELEMENTS(highs); i++)
        if (term_cmp(rank_term(highs[i]), cur) > 0) {
            cur = rank_term(highs[i]);
            leader = scheduled_leader(&core->config.set, cur.term);
        }
    struct opening opening = entry_opening(core, entry);
    if (term_cmp(opening.term, cur) >= 0) {
        cur = opening.term;
        leader = opening.leader;
    } else {
        core->record.entry.kind = ENTRY_NONE;
    }
    core->cur = cur;
    core->leader = leader;
}

/* Clears everything except the votes, which are a large part of a core: vote_set_init forgets
 * them. */
static void clear(struct core *core)
{
    const size_t ballots = offsetof(struct core, votes);
    const size_t rest = offsetof(struct core, has_own_vote);

    memset(core, 0, ballots);
    memset((uint8_t *)core + rest, 0, sizeof(*core) - rest);
}

void core_init(struct core *core, const struct core_config *config,
               const struct safety_record *record, const struct tip *committed,
               const struct executed_root *executed)
{
    MUST(config->set.n > 0 && config->set.n <= VALIDATORS_MAX);
    MUST(config->self < config->set.n || config->self == VALIDATOR_NONE);
    MUST(executed->height <= committed->height);
    clear(core);
    core->config = *config;
    if (config->time_ahead_max_ms == 0)
        core->config.time_ahead_max_ms = TIME_AHEAD_MAX_MS;
    if (config->time_behind_max_ms == 0)
        core->config.time_behind_max_ms = TIME_BEHIND_MAX_MS;
    core->record = *record;
    core->committed = *committed;
    cold_start_init(core);
    epoch_restore(core);
    vote_set_init(&core->votes, core->config.set.n);
    vote_set_init(&core->commit_votes, core->config.set.n);
    MUST(core->committed.rank.epoch <= core->config.set.epoch);
    core->handoff_to = VALIDATOR_NONE;
    core->executed_height = executed->height;
    core->roots[0] = (struct executed_root){0, config->genesis_root};
    core->roots[executed->height % EXECUTED_ROOTS] = *executed;
    core_restore_term(core);
}

void core_restore_root(struct core *core, uint64_t height, const struct hash *root)
{
    MUST(height <= core->executed_height);
    if (height + EXECUTED_ROOTS > core->executed_height)
        core->roots[height % EXECUTED_ROOTS] = (struct executed_root){height, *root};
}

void core_restore_rewind(struct core *core)
{
    core->is_rewinding = true;
}

void core_configure(struct core *core, const struct core_config *config)
{
    core->config.round_timeout_ms = config->round_timeout_ms;
    core->config.heartbeat_ms = config->heartbeat_ms;
    core->config.stall_timeout_ms = config->stall_timeout_ms;
    core->config.backoff_max_ms = config->backoff_max_ms;
}

static void start_clocks(struct core *core)
{
    core->is_started = true;
    core->started_ms = core->now_ms;
    core->entered_ms = core->now_ms;
    core->leader_seen_ms = core->now_ms;
    core->last_commit_ms = core->now_ms;
    core->stall_from_ms = core->now_ms;
    core->filled_ms[0] = core->now_ms;
    core->quiet_since_ms = core->now_ms;
    core->high_since_ms = core->now_ms;
    if (core->record.observing)
        emit_note(core, NOTE_OBSERVING, REASON_RECORD_LOST, core->config.self, nullptr);
    if (core->cur.term == 1)
        emit_note(core, NOTE_TERM_ENTERED, REASON_BOOTSTRAP, core->leader, nullptr);
}

static void timeout_completed(struct core *core, const struct wire_timeout *timeout,
                              const struct sig *sig)
{
    struct input own = {.kind = INPUT_TIMEOUT, .from = VALIDATOR_NONE};

    if (timeout->term != core->record.timed_out.term)
        return; /* a later one exists: this one's QC is not kept, and nobody needs it */
    core->own_timeout = *timeout;
    core->own_timeout.signature = *sig;
    core->has_own_timeout = true;
    struct action *action = emit_send(core, SEND_TIMEOUT, TO_ALL);
    action->send.timeout.timeout = core->own_timeout;
    action->send.timeout.high_qc = &core->record.timeout_qc;
    own.timeout.timeout = core->own_timeout;
    own.timeout.high_qc = &core->record.timeout_qc;
    pacemaker_on_timeout(core, &own);
}

void core_send_proposal(struct core *core, const struct hash *block)
{
    emit_send(core, SEND_PROPOSAL, TO_ALL)->send.proposal = *block;
    core->proposal_sent_ms = core->now_ms;
}

static void sign_completed(struct core *core, const struct intent *intent, const struct sig *sig)
{
    switch (intent->kind) {
    case INTENT_PROPOSAL:
        core_send_proposal(core, &intent->proposal.block);
        break;
    case INTENT_VOTE: {
        struct wire_vote vote = intent->vote;
        vote.signature = *sig;
        vote_count_own(core, &vote);
        break;
    }
    case INTENT_COMMIT_VOTE: {
        struct wire_commit_vote vote = intent->commit_vote;
        vote.signature = *sig;
        vote_count_own_commit(core, &vote);
        break;
    }
    case INTENT_TIMEOUT:
        timeout_completed(core, &intent->timeout, sig);
        break;
    case INTENT_CHECKPOINT: {
        struct wire_checkpoint checkpoint = intent->checkpoint;
        checkpoint.signature = *sig;
        checkpoint_signed(core, &checkpoint);
        break;
    }
    }
}

static void on_persisted(struct core *core, const struct input *input)
{
    MUST(core->n_persists > 0 && core->persists[0].token == input->persisted.token);
    struct persist done = core->persists[0];

    core->written_ms = core->now_ms;
    core->write_ms = max_u64(core->now_ms - done.issued_ms, core->write_ms / 2);
    core->n_persists--;
    memmove(core->persists, core->persists + 1, core->n_persists * sizeof(done));
    MUST(input->persisted.n_sigs == done.n_intents);
    for (uint32_t i = 0; i < done.n_intents; i++)
        sign_completed(core, &done.intents[i], &input->persisted.sigs[i]);
}

static void on_payload(struct core *core, const struct input *input)
{
    struct block *block = chain_find(core, &input->payload.block);

    if (block == nullptr)
        return;
    block->payload = input->payload.is_valid ? PAYLOAD_READY : PAYLOAD_INVALID;
    block->is_full = input->payload.is_full;
}

/* Leaders serve the oldest request of each sender first, so a queue that is served twice over has
 * passed every request that it held (TIMER 3). */
constexpr unsigned QUEUE_SLACK = 2;

static void on_pending(struct core *core, const struct input *input)
{
    if (core->any_pending && !input->pending.any)
        core->quiet_since_ms = core->now_ms;
    core->any_pending = input->pending.any;
    core->config_pending = input->pending.any_config;
    if (core->pending_oldest_ms != input->pending.oldest_ms) {
        core->n_full_due = QUEUE_SLACK * (input->pending.n_full + 1);
        core->idle_handoffs = 0;
    }
    core->pending_oldest_ms = input->pending.oldest_ms;
    if (!core->due.is_overdue || core->due.height != input->pending.due.height)
        core->overdue_since_ms = core->now_ms;
    core->due = input->pending.due;
}

/* Asks a healthy leader. If it is silent, this node times out. */
static void on_operator_transfer(struct core *core, uint32_t to, uint64_t past)
{
    bool leader_is_heard = core->now_ms < core->leader_seen_ms + core->config.round_timeout_ms;

    if (core->leader == core->config.self) {
        handoff_begin_transfer(core, to);
        return;
    }
    if (leader_is_heard) {
        struct action *action = emit_send(core, SEND_TRANSFER, core->leader);
        action->send.transfer.epoch = core->cur.epoch;
        action->send.transfer.term = core->cur.term;
        action->send.transfer.to = to == VALIDATOR_NONE ? core->config.set.n : to;
        return;
    }
    pacemaker_time_out(core, past > core->cur.term ? past : core->cur.term, REASON_OPERATOR);
}

static void on_handoff_request(struct core *core, const struct input *input)
{
    if (input->kind == INPUT_TRANSFER)
        handoff_on_transfer(core, input->transfer_to);
    else if (input->kind == INPUT_OPERATOR_TRANSFER)
        on_operator_transfer(core, input->transfer_to, input->transfer_past);
    else
        core->is_draining = true;
}

static void dispatch(struct core *core, const struct input *input)
{
    switch (input->kind) {
    case INPUT_TICK:
        break;
    case INPUT_PROPOSAL:
        vote_on_proposal(core, input);
        break;
    case INPUT_VOTE:
        vote_on_vote(core, input);
        break;
    case INPUT_COMMIT_VOTE:
        vote_on_commit_vote(core, input);
        break;
    case INPUT_TIMEOUT:
        pacemaker_on_timeout(core, input);
        break;
    case INPUT_QC:
        observe_qc(core, input->qc);
        break;
    case INPUT_CC:
        observe_cc(core, input->cc);
        break;
    case INPUT_ENTRY:
        renew_on_entry(core, input->from, input->entry);
        break;
    case INPUT_HEARTBEAT:
        heartbeat_received(core, input);
        break;
    case INPUT_RANK_QUERY:
    case INPUT_RANK_ANSWER:
        admission_on_input(core, input);
        break;
    case INPUT_CHECKPOINT:
        checkpoint_on(core, &input->checkpoint);
        break;
    case INPUT_FORGED:
        pacemaker_on_lie(core, input->from);
        break;
    case INPUT_TRANSFER:
    case INPUT_OPERATOR_TRANSFER:
    case INPUT_DRAIN:
        on_handoff_request(core, input);
        break;
    case INPUT_PERSISTED:
        on_persisted(core, input);
        break;
    case INPUT_PAYLOAD:
        on_payload(core, input);
        break;
    case INPUT_BUILT:
        propose_on_built(core, input);
        break;
    case INPUT_PENDING:
        on_pending(core, input);
        break;
    case INPUT_EXECUTED:
        core->is_rewinding = input->executed.rewinds;
        commit_on_executed(core, input->executed.height, &input->executed.root);
        break;
    case INPUT_RANGE:
        commit_on_range(core, input);
        break;
    case INPUT_EPOCH_PROOF:
    case INPUT_OTHER_EPOCH:
    case INPUT_CONFIG:
    case INPUT_IDENTITY:
        epoch_on_input(core, input);
        break;
    }
}

/* After entering a term by a certificate we know its leader once the certified block is here. */
static void learn_leader(struct core *core)
{
    const struct qc *high = &core->record.high_qc;

    if (core->record.entry.kind != ENTRY_NONE || high->rank.seq == 0 ||
        term_cmp(rank_term(high->rank), core->cur) != 0)
        return;
    struct tip certified;
    if (chain_parent(core, &high->block, &certified) && rank_eq(certified.rank, high->rank))
        core->leader = (uint32_t)certified.author;
}

/* What follows from the state, whatever brought it about. */
static void follow_up(struct core *core)
{
    admission_tick(core);
    observe_handoff(core);
    learn_leader(core);
    commit_try(core);
    epoch_try(core);
    pacemaker_tick(core);
    heartbeat_tick(core);
    vote_try_commit(core);
    renew_try(core);
    vote_try(core);
    propose_try(core);
    checkpoint_try(core);
}

/* Who has been away may lack the Timeouts of this term, and is sent ours soon. */
static void note_seen(struct core *core, struct peer *peer)
{
    if (core->now_ms > peer->seen_ms + 2 * core->config.round_timeout_ms)
        core->n_timeout_resends = 0;
    peer->seen_ms = core->now_ms;
}

void core_step(struct core *core, const struct input *input, struct actions *ret_actions)
{
    struct term before = core->cur;

    core->out = ret_actions;
    ret_actions->n = 0;
    core->now_ms = input->now_ms;
    core->wall_ms = input->wall_ms;
    if (!core->is_started)
        start_clocks(core);
    if (input->from < core->config.set.n)
        note_seen(core, &core->peers[input->from]);
    dispatch(core, input);
    follow_up(core);
    emit_persist(core);
    core->out = nullptr;
    MUST(term_cmp(core->cur, before) >= 0); /* I9 */
}

static uint64_t first_due_ms(const struct core *core, uint64_t heartbeat_due_ms)
{
    if (!core->is_started || epoch_is_due(core))
        return 0;
    uint64_t due = min_u64(heartbeat_due_ms, admission_deadline(core));

    /* While persists pile up nothing may be signed, so the next heartbeat is early enough. */
    if (core_may_sign(core))
        due = min_u64(due, min_u64(pacemaker_deadline(core), propose_deadline(core)));
    bool owes_checkpoint = core->committed.height > core->checkpoint_signed_height;
    uint64_t checkpoint_ms = core->quiet_since_ms + core->config.heartbeat_ms / 2;
    if (owes_checkpoint && !core->any_pending && checkpoint_ms > core->now_ms)
        due = min_u64(due, checkpoint_ms);
    return due;
}

uint64_t core_deadline_ms(const struct core *core)
{
    return first_due_ms(core, core->heartbeat_sent_ms + core->config.heartbeat_ms);
}

/* Each wait moves a follower's tick on, until it falls on the leader's heartbeat, which then brings
 * it about. A heartbeat that came just too early for the tick is not waited for again. */
uint64_t core_wake_ms(const struct core *core)
{
    const uint64_t period_ms = core->config.heartbeat_ms;
    const uint64_t tick_ms = core->heartbeat_sent_ms + period_ms;
    bool may_wait = core->leader != core->config.self &&
                    tick_ms > core->leader_seen_ms + period_ms / 32 &&
                    tick_ms <= core->leader_seen_ms + period_ms;

    return first_due_ms(core, may_wait ? tick_ms + period_ms / 4 : tick_ms);
}
