/*
 * RENEW 1, RENEW 2: instead of putting a block of its own on an open one, a new term first
 * certifies the open block again, at the term's first rank.
 *
 * The leader asks for it by sending its entry and its own vote. The entry holds the certificate of
 * the block to be renewed. All validators sign the same statement, which follows from the term and
 * the block: the block is named as its own parent, with the rank at which it was proposed. A
 * validator that signs it again after a restart therefore signs the same bytes.
 */
#include "services/consensus/core/core_state.h"

bool qc_is_renewal(const struct qc *qc)
{
    return hash_eq(&qc->block, &qc->parent);
}

bool vote_is_renewal(const struct wire_vote *vote)
{
    return hash_eq(&vote->block, &vote->parent);
}

bool renew_sign(struct core *core, const struct tip *open)
{
    const struct rank rank = {core->cur.epoch, core->cur.term, 1};
    const struct safety_record *record = &core->record;
    bool is_free =
        term_cmp(rank_term(record->last_vote), core->cur) < 0 ||
        (rank_eq(record->last_vote, rank) && hash_eq(&record->last_vote_id, &open->block));
    struct intent intent = {.kind = INTENT_VOTE, .carries_entry = true};

    if (!is_free || rank_cmp(core->vote_asked, rank) >= 0)
        return false;
    intent.vote.rank = rank;
    intent.vote.block = intent.vote.parent = open->block;
    intent.vote.parent_rank = open->rank;
    intent.vote.voter = core->config.self;
    bool is_signed = emit_intent(core, &intent);
    if (is_signed) {
        core->vote_asked = rank;
        core->persist_block = open->block; /* we may not have voted for it before, nor stored it */
    }
    return is_signed;
}

/* Observes the entry, and remembers what the leader may renew: the block that its own entry
 * certifies. Other validators send entries for the same term, too, which may hold a lower
 * certificate; they do not count. */
void renew_on_entry(struct core *core, uint32_t from, const struct entry *entry)
{
    const struct qc *cited = entry->kind == ENTRY_TC ? &entry->tc.high_qc : &entry->handoff_qc;
    struct opening opening = entry_opening(core, entry);

    observe_entry(core, entry);
    if (term_cmp(opening.term, core->cur) != 0 || from != opening.leader)
        return;
    core->asked = (struct asked){core->cur, from, cited->block};
}

/* The leader's vote at the first rank of this term, if it renews the block that its entry
 * certifies. nullptr: there is none. */
static const struct wire_vote *find_request(const struct core *core)
{
    const struct rank first = {core->cur.epoch, core->cur.term, 1};

    if (term_cmp(core->asked.term, core->cur) != 0)
        return nullptr;
    const struct signed_by *by = &core->signed_by[core->asked.leader];
    bool is_asked = by->has_vote && vote_is_renewal(&by->vote) && rank_eq(by->vote.rank, first) &&
                    hash_eq(&by->vote.block, &core->asked.block);
    return is_asked ? &by->vote : nullptr;
}

void renew_try(struct core *core)
{
    const struct wire_vote *request = find_request(core);
    struct hash missing = {{0}};
    struct tip open;

    if (request == nullptr || !core_may_sign(core) || !hash_is_zero(&core->persist_block) ||
        term_cmp(core->record.timed_out, core->cur) >= 0)
        return;
    if (!chain_is_whole(core, &request->block, true, &missing)) {
        if (!hash_is_zero(&missing))
            chain_want(core, &missing, request->rank, 0, core->asked.leader);
        return;
    }
    /* The epoch's root is committed by its proof: nothing of this epoch may certify it. */
    bool is_of_epoch = chain_parent(core, &request->block, &open) && open.rank.seq > 0;
    if (is_of_epoch && rank_eq(request->parent_rank, open.rank) && renew_sign(core, &open))
        core->leader = core->asked.leader;
}
