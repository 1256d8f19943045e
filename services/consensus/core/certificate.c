/* OBSERVE 1 to OBSERVE 5: what certificates teach. high_qc, cur and the best proof only rise. */
#include "services/consensus/core/core_state.h"

struct opening entry_opening(const struct core *core, const struct entry *entry)
{
    struct opening opening = {{0, 0}, VALIDATOR_NONE};

    switch (entry->kind) {
    case ENTRY_TC: /* OBSERVE 2 */
        opening.term = (struct term){entry->tc.term.epoch, entry->tc.term.term + 1};
        opening.leader = scheduled_leader(&core->config.set, opening.term.term);
        break;
    case ENTRY_HANDOFF:
        opening.term = rank_term(entry->handoff_qc.rank);
        opening.term.term++;
        opening.leader = (uint32_t)header_handoff(&entry->handoff_header) - 1;
        break;
    case ENTRY_NONE:
    case ENTRY_ROOT:
        break;
    }
    return opening;
}

/* The author of the certified block leads the certificate's term, unless the term only
 * certified a block of an earlier one again. */
static uint32_t leader_shown_by(struct core *core, struct rank rank, const struct hash *id)
{
    const struct block *block = chain_find(core, id);

    return block != nullptr && rank_eq(block->header.rank, rank)
               ? (uint32_t)block->header.author
               : scheduled_leader(&core->config.set, rank.term);
}

/* A certificate of a higher term proves that this term has begun (OBSERVE 4). */
static void enter_by_certificate(struct core *core, struct rank rank, const struct hash *block)
{
    if (term_cmp(rank_term(rank), core->cur) > 0)
        pacemaker_enter(core, rank_term(rank), leader_shown_by(core, rank, block),
                        REASON_CERTIFICATE, nullptr);
}

/* COMMIT 3: a QC on a child of the same term and next seq commits the parent. */
static void commit_parent(struct core *core, const struct qc *qc)
{
    bool is_two_chain = term_cmp(rank_term(qc->parent_rank), rank_term(qc->rank)) == 0 &&
                        qc->rank.seq == qc->parent_rank.seq + 1 && qc->parent_rank.seq > 0;

    if (!is_two_chain || rank_cmp(qc->parent_rank, commit_proof_rank(&core->best_proof)) <= 0)
        return;
    core->best_proof.is_child_qc = true;
    core->best_proof.qc = *qc;
}

void observe_qc(struct core *core, const struct qc *qc)
{
    if (qc->rank.epoch != core->cur.epoch)
        return;
    commit_parent(core, qc);
    if (rank_cmp(qc->rank, core->record.high_qc.rank) <= 0)
        return;

    core->record.high_qc = *qc;
    core->high_since_ms = core->now_ms;
    /* The term's leader works, so what is slow now is the network or the disks. */
    if (qc->rank.seq == 1 && core->stall_from_ms >= core->entered_ms)
        core->stall_from_ms = core->now_ms;
    enter_by_certificate(core, qc->rank, &qc->block);
}

void observe_cc(struct core *core, const struct cc *cc)
{
    if (cc->rank.epoch != core->cur.epoch)
        return;
    if (rank_cmp(cc->rank, commit_proof_rank(&core->best_proof)) > 0) {
        core->best_proof.is_child_qc = false;
        core->best_proof.cc = *cc;
    }
    enter_by_certificate(core, cc->rank, &cc->block);
}

void observe_proof(struct core *core, const struct commit_proof *proof)
{
    if (proof->is_child_qc)
        observe_qc(core, &proof->qc);
    else
        observe_cc(core, &proof->cc);
}

/* Entered by a later certificate: now we can also show why the term began, and know who leads
 * it unless we have voted for somebody's block in it. */
static void keep_entry(struct core *core, const struct entry *entry, uint32_t leader)
{
    if (core->record.entry.kind != ENTRY_NONE)
        return;
    core->record.entry = *entry;
    if (term_cmp(rank_term(core->record.last_vote), core->cur) < 0)
        core->leader = leader;
}

static void observe_tc(struct core *core, const struct entry *entry)
{
    struct opening next = entry_opening(core, entry);

    observe_qc(core, &entry->tc.high_qc);
    if (term_cmp(next.term, core->cur) > 0)
        pacemaker_enter(core, next.term, next.leader, REASON_TC, entry);
    else if (term_cmp(next.term, core->cur) == 0)
        keep_entry(core, entry, next.leader);
}

/* OBSERVE 3: commit-votes the block that hands off before leaving its term. */
static void follow_handoff(struct core *core, const struct entry *entry)
{
    struct opening next = entry_opening(core, entry);

    observe_qc(core, &entry->handoff_qc);
    if (term_cmp(next.term, core->cur) > 0) {
        vote_try_commit(core);
        pacemaker_enter(core, next.term, next.leader, REASON_HANDOFF, entry);
    } else if (term_cmp(next.term, core->cur) == 0) {
        keep_entry(core, entry, next.leader);
    }
}

void observe_entry(struct core *core, const struct entry *entry)
{
    switch (entry->kind) {
    case ENTRY_TC:
        if (entry->tc.term.epoch == core->cur.epoch)
            observe_tc(core, entry);
        break;
    case ENTRY_HANDOFF:
        if (entry->handoff_qc.rank.epoch == core->cur.epoch)
            follow_handoff(core, entry);
        break;
    case ENTRY_NONE:
    case ENTRY_ROOT:
        break;
    }
}

void observe_handoff(struct core *core)
{
    const struct qc *high = &core->record.high_qc;

    if (term_cmp(rank_term(high->rank), core->cur) != 0)
        return;
    const struct block *block = chain_find(core, &high->block);
    /* A handoff ends the term that it was proposed in, not one that certifies it again. */
    if (block == nullptr || header_handoff(&block->header) == 0 ||
        !rank_eq(block->header.rank, high->rank))
        return;
    struct entry entry = {
        .kind = ENTRY_HANDOFF, .handoff_qc = *high, .handoff_header = block->header};
    follow_handoff(core, &entry);
}
