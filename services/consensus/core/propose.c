/* PROPOSE 1 to PROPOSE 5, by the leader of the current term. */
#include "services/consensus/core/core_state.h"

#include "common/pure/base/must.h"

/* The proposal that we would make now. */
struct plan {
    struct rank rank;
    bool opens_term;    /* our first block of it: carries the entry */
    bool renews;        /* before that, the parent is certified again */
    bool leaps;         /* LEAP 2 */
    bool must_be_empty; /* a config block stands between it and what is committed */
    struct tip parent;
    const struct entry *entry;
};

static bool is_free_to_lead(const struct core *core)
{
    return core->leader == core->config.self && core_may_sign(core) &&
           term_cmp(core->record.timed_out, core->cur) < 0;
}

/* Why our term may begin. nullptr if we cannot prove it. */
static const struct entry *own_entry(const struct core *core)
{
    static const struct entry root = {.kind = ENTRY_ROOT};
    const struct entry *entry = &core->record.entry;

    switch (entry->kind) {
    case ENTRY_TC:
        return entry;
    case ENTRY_HANDOFF:
        /* Its block must be what we build on: a higher QC means the term went on without it. */
        return hash_eq(&entry->handoff_qc.block, &core->record.high_qc.block) ? entry : nullptr;
    case ENTRY_NONE:
    case ENTRY_ROOT:
        break;
    }
    return core->cur.term == 1 ? &root : nullptr;
}

/* PROPOSE 2 and PROPOSE 3. False: there is nothing legal to build on now. */
static bool make_plan(struct core *core, struct plan *ret_plan)
{
    const struct qc *high = &core->record.high_qc;
    bool has_certificate = term_cmp(rank_term(high->rank), core->cur) == 0;
    struct plan plan = {
        .rank = {core->cur.epoch, core->cur.term, has_certificate ? high->rank.seq + 1 : 1},
        .opens_term = term_cmp(rank_term(core->record.last_proposal), core->cur) != 0};

    if (plan.opens_term) {
        plan.entry = own_entry(core);
        if (plan.entry == nullptr || (has_certificate && !qc_is_renewal(high)))
            return false; /* a term may have two leaders: this one is the other's */
    } else if (!hash_eq(&high->block, &core->record.last_proposal_id)) {
        return false; /* our own block is not certified yet */
    }
    if (epoch_is_too_late(core, &high->block))
        return false; /* EPOCH 7 */
    if (!chain_parent(core, &high->block, &plan.parent)) {
        if (rank_cmp(high->rank, core->committed.rank) <= 0)
            return false; /* committed past it without its QC: a certificate will come */
        chain_want(core, &high->block, high->rank, high->signers, VALIDATOR_NONE);
        return false;
    }
    if (!plan.opens_term && (plan.parent.handoff != 0 || !hash_is_zero(&plan.parent.next_set)))
        return false;
    struct hash missing = {{0}};
    if (!chain_is_whole(core, &high->block, true, &missing)) {
        if (!hash_is_zero(&missing))
            chain_want(core, &missing, high->rank, high->signers, VALIDATOR_NONE);
        return false;
    }
    if (block_time_course(core, &plan.parent) == TIME_UNKNOWN)
        return false; /* CLOCK 6 */
    /* Otherwise two terms in a row would leave an open block each. A certificate with a seq above
     * 1 has committed the parent's parent. */
    plan.renews =
        plan.rank.seq == 1 && high->rank.seq == 1 && !hash_eq(&high->block, &core->committed.block);
    if (plan.opens_term && !plan.renews && rank_cmp(plan.rank, core->record.last_vote) <= 0)
        return false; /* we voted for the other leader's */
    const enum leap_course leap = cold_start_course(core, &high->block);
    if (leap == LEAP_UNKNOWN && !plan.renews)
        return false;
    plan.leaps = leap == LEAP_DUE;
    plan.must_be_empty = epoch_has_config(core, &high->block);
    *ret_plan = plan;
    return true;
}

/* PROPOSE 5: a config block stands on a parent that is committed and executed. Nothing follows
 * it in its term, not even a handoff. */
static bool may_configure(const struct core *core, const struct plan *plan)
{
    return hash_eq(&plan->parent.block, &core->committed.block) &&
           core->executed_height == core->committed.height && !plan->must_be_empty &&
           core->handoff_to == VALIDATOR_NONE;
}

/* By then the commit votes should be here. Each waits for a write, and that perhaps for another. */
static uint64_t flush_ms(const struct core *core)
{
    uint64_t due_ms = core->high_since_ms + core->config.round_timeout_ms * 3 / 10;

    return pacemaker_after_writes_ms(core, due_ms, 2);
}

/* PROPOSE 4: is there a reason to propose? An idle chain stands still, unless its last block is
 * not committed yet, or a block with the time that we would give it ends a lease. */
static bool is_due(const struct core *core, const struct plan *plan)
{
    bool is_flushed = hash_eq(&plan->parent.block, &core->committed.block);

    if ((core->any_pending && !plan->must_be_empty) || core->handoff_to != VALIDATOR_NONE)
        return true;
    if (core->config_pending && may_configure(core, plan))
        return true;
    if (epoch_begins_on(core, &plan->parent.block))
        return true; /* before the recovery expires */
    if (block_time_course(core, &plan->parent) == TIME_REWINDS)
        return true;
    if (is_flushed && !plan->must_be_empty)
        return core_due_ms(core) != 0 &&
               block_time_next_ms(core, &plan->parent) >= core_due_ms(core);
    return plan->rank.seq == 1 || core->now_ms >= flush_ms(core);
}

/* At once, because nothing else can be done in this term. Only after a handoff we wait, because
 * the votes that commit the block are under way. */
static void renew_parent(struct core *core, const struct plan *plan)
{
    struct entry *entry = &core->record.entry;
    bool is_early = entry->kind == ENTRY_HANDOFF && core->now_ms < flush_ms(core);

    if (is_early || rank_cmp(core->vote_asked, plan->rank) >= 0)
        return;
    /* The entry shows the voters what they may certify again. */
    if (entry->kind == ENTRY_TC)
        entry->tc.high_qc = core->record.high_qc;
    (void)renew_sign(core, &plan->parent);
}

void propose_try(struct core *core)
{
    struct plan plan;

    if (!is_free_to_lead(core) || core->is_building || !hash_is_zero(&core->persist_block))
        return;
    handoff_try(core);
    if (!make_plan(core, &plan))
        return;
    if (plan.renews) {
        renew_parent(core, &plan);
        return;
    }
    if (!is_due(core, &plan))
        return;

    core->is_building = true;
    core->build_parent = plan.parent.block;
    struct action *action = emit(core, ACTION_BUILD);
    action->build.parent = plan.parent.block;
    action->build.height = plan.parent.height + 1;
    action->build.must_be_empty = plan.must_be_empty;
    action->build.may_configure = may_configure(core, &plan);
    core->build_may_configure = action->build.may_configure;
}

static struct wire_header make_header(const struct core *core, const struct plan *plan,
                                      const struct hash *payload_root)
{
    struct wire_header header = {
        .rules_version = core->config.set.rules,
        .chain = core->config.set.chain,
        .rank = plan->rank,
        .height = plan->parent.height + 1,
        .parent = plan->parent.block,
        .justify = qc_digest(&core->own.justify),
        .entry = entry_digest(&core->own.entry),
        .handoff = core->handoff_to == VALIDATOR_NONE ? 0 : core->handoff_to + 1,
        .payload_root = *payload_root,
        .prev_height = core->executed_height,
        .time_ms = block_time_next_ms(core, &plan->parent),
        .author = core->config.self,
    };
    if (plan->leaps)
        header.handoff |= HEADER_LEAPS;
    header.prev_root = *commit_root_at(core, core->executed_height);
    return header;
}

/* PROPOSE 1: one signer step records the proposal with its own vote. */
static bool sign_proposal(struct core *core)
{
    bool is_first = core->own.header.rank.seq == 1;
    struct intent intent = {.kind = INTENT_PROPOSAL, .carries_entry = is_first};

    intent.proposal.rank = core->own.header.rank;
    intent.proposal.block = core->own.id;
    if (core->n_intents + 2 > INTENTS_MAX || !emit_intent(core, &intent))
        return false;
    intent = (struct intent){.kind = INTENT_VOTE, .carries_entry = is_first};
    intent.vote.rank = core->own.header.rank;
    intent.vote.block = core->own.id;
    intent.vote.parent = core->own.header.parent;
    intent.vote.parent_rank = core->own.justify.rank;
    intent.vote.voter = core->config.self;
    return emit_intent(core, &intent);
}

void propose_on_built(struct core *core, const struct input *input)
{
    struct plan plan;
    bool is_expected = core->is_building && hash_eq(&input->built.parent, &core->build_parent);

    if (!is_expected)
        return;
    core->is_building = false;
    if (!is_free_to_lead(core) || !make_plan(core, &plan) || plan.renews ||
        !hash_eq(&plan.parent.block, &input->built.parent))
        return;
    MUST(!plan.must_be_empty || input->built.is_empty);
    if (input->built.is_empty) {
        /* Nothing is waiting after all. Is there another reason? */
        core->any_pending = core->any_pending && plan.must_be_empty;
        core->config_pending = core->config_pending && !core->build_may_configure;
        if (!is_due(core, &plan))
            return;
    }
    /* Built for an earlier term, on this same parent; a handoff comes first in this one. */
    if (input->built.next != nullptr && !may_configure(core, &plan))
        return;

    core->own.justify = core->record.high_qc;
    core->own.entry.kind = ENTRY_NONE;
    if (plan.opens_term)
        core->own.entry = *plan.entry;
    core->own.header = make_header(core, &plan, &input->built.payload_root);
    if (input->built.next != nullptr)
        core->own.header.next_set = members_digest(input->built.next);
    core->own.id = header_id(&core->own.header);
    core->own.is_payload_empty = input->built.is_empty;
    struct block *block = chain_add(core, &core->own);
    if (block == nullptr)
        return;
    block->payload = PAYLOAD_READY;
    block->is_full = input->built.is_full;
    if (input->built.next != nullptr) {
        block->config = CONFIG_ACCEPTED;
        epoch_keep_set(core, input->built.next);
    }
    if (!sign_proposal(core)) {
        block->is_used = false;
        return;
    }
    block->voted_ms = core->now_ms;
    core->vote_asked = core->own.header.rank;
    core->persist_block = core->own.id;
    core->has_own_proposal = true;
    emit_note(core, NOTE_PROPOSED, REASON_NONE, core->config.self, block);
}

uint64_t propose_deadline(const struct core *core)
{
    if (core->leader != core->config.self)
        return UINT64_MAX;
    if (!hash_eq(&core->record.high_qc.block, &core->committed.block))
        return core->now_ms < flush_ms(core) ? flush_ms(core) : UINT64_MAX;
    uint64_t due_ms = core_due_ms(core);
    return due_ms > core->wall_ms ? core->now_ms + (due_ms - core->wall_ms) : UINT64_MAX;
}
