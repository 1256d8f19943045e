/* Votes and commit votes: ours, and counting everybody's. */
#include "services/consensus/core/core_state.h"

static const struct block *find_twin(const struct core *core, const struct wire_header *header)
{
    for (uint32_t i = 0; i < CHAIN_WINDOW; i++) {
        const struct block *block = &core->blocks[i];
        if (block->is_used && block->header.author == header->author &&
            rank_eq(block->header.rank, header->rank))
            return block;
    }
    return nullptr;
}

static void admit_block(struct core *core, const struct proposal *proposal, uint32_t from,
                        bool is_refused)
{
    struct block *block = chain_add(core, proposal);
    if (block == nullptr)
        return;

    block->is_refused = is_refused;
    block_time_on_arrival(core, block);
    if (block->header.author == core->leader)
        core->is_passed_over = from != VALIDATOR_NONE && from != core->leader;
    if (proposal->is_payload_empty) {
        block->payload = PAYLOAD_READY;
        return;
    }
    struct action *action = emit(core, ACTION_NEED_PAYLOAD);
    action->need.block = block->id;
    action->need.rank = block->header.rank;
    action->need.signers = 0;
    action->need.from = from;
}

static void note_leader_sign(struct core *core, const struct wire_header *header)
{
    if (header->author == core->leader && term_cmp(rank_term(header->rank), core->cur) == 0)
        core->leader_seen_ms = core->now_ms;
}

void vote_on_proposal(struct core *core, const struct input *input)
{
    const struct proposal *proposal = input->proposal;
    const struct wire_header *header = &proposal->header;

    if (header->rank.epoch != core->cur.epoch) {
        epoch_on_other(core, input->from, header->rank.epoch);
        return;
    }
    if (!hash_is_zero(&header->next_set) && hash_eq(&proposal->id, &core->committed.block))
        core->tip_header = *header; /* a start: what the proof of the next epoch is made of */
    observe_entry(core, &proposal->entry);
    observe_qc(core, &proposal->justify);
    if (chain_has_passed(core, header))
        return;
    if (chain_find(core, &proposal->id) != nullptr) {
        note_leader_sign(core, header);
        return;
    }

    /* Blocks that certificates or descendants name are needed, even if they arrive in an unusual
     * way. */
    bool is_wanted = input->from == VALIDATOR_NONE || chain_is_wanted(core, &proposal->id) ||
                     hash_eq(&core->record.high_qc.block, &proposal->id);
    enum note_reason reason = judge_form(core, proposal);
    if (reason == REASON_NONE && !is_wanted)
        reason = judge_descent(core, header);
    const struct block *twin = find_twin(core, header);
    if (twin != nullptr) {
        /* Both are signed. That one of them is malformed as well is no excuse. */
        struct action *action = emit_accuse(core, header->author, INTENT_PROPOSAL, header->rank);
        action->accuse.first = twin->id;
        action->accuse.second = proposal->id;
        reason = REASON_EQUIVOCATION;
    }
    if (reason != REASON_NONE) {
        struct block refused = {.header = *header, .id = proposal->id};
        emit_note(core, NOTE_REFUSED, reason, (uint32_t)header->author, &refused);
    }
    bool is_current = term_cmp(rank_term(header->rank), core->cur) == 0;
    if (reason != REASON_NONE && is_current)
        pacemaker_on_lie(core, (uint32_t)header->author);
    if (!is_wanted && (reason != REASON_NONE || !is_current))
        return;
    note_leader_sign(core, header);
    admit_block(core, proposal, input->from, reason != REASON_NONE);
}

static bool count(struct core *core, struct vote_set *set, uint64_t voter,
                  const struct ballot *ballot)
{
    enum vote_verdict verdict = vote_set_add(set, voter, ballot);

    if (verdict == VOTE_EQUIVOCATED) {
        enum intent_kind what = set == &core->votes ? INTENT_VOTE : INTENT_COMMIT_VOTE;
        struct action *action = emit_accuse(core, voter, what, ballot->rank);
        action->accuse.first = vote_set_find(set, voter, ballot->rank)->block;
        action->accuse.second = ballot->block;
    }
    return verdict == VOTE_COUNTED;
}

static struct ballot ballot_of(const struct wire_vote *vote)
{
    return (struct ballot){vote->rank, vote->block, vote->parent, vote->parent_rank,
                           vote->signature};
}

static void count_vote(struct core *core, const struct wire_vote *vote)
{
    struct ballot ballot = ballot_of(vote);
    struct qc qc;

    if (!count(core, &core->votes, vote->voter, &ballot) ||
        rank_cmp(vote->rank, core->record.high_qc.rank) <= 0 ||
        !vote_set_qc(&core->votes, &ballot, &qc))
        return;
    observe_qc(core, &qc);
    /* Votes reached only the leader: it tells the others. */
    if (core->config.set.n > VOTE_FANOUT_ALL_MAX && core->leader == core->config.self)
        emit_send(core, SEND_QC, TO_ALL)->send.qc = &core->record.high_qc;
}

static void count_commit_vote(struct core *core, const struct wire_commit_vote *vote)
{
    struct ballot ballot = {.rank = vote->rank, .block = vote->block, .sig = vote->signature};
    struct cc cc;

    if (!count(core, &core->commit_votes, vote->voter, &ballot) ||
        rank_cmp(vote->rank, commit_proof_rank(&core->best_proof)) <= 0 ||
        !vote_set_cc(&core->commit_votes, &ballot, &cc))
        return;
    observe_cc(core, &cc);
    if (core->config.set.n > VOTE_FANOUT_ALL_MAX && core->leader == core->config.self)
        emit_send(core, SEND_CC, TO_ALL)->send.cc = &core->best_proof.cc;
}

/* RESEND 2: a leader that leaves us out also keeps its vote from us, so we need our own vote for a
 * certificate. One of f + 1 voters is correct and has the block. */
static void want_voted_block(struct core *core, const struct wire_vote *vote)
{
    const struct ballot ballot = ballot_of(vote);

    if (!core->is_passed_over || vote_is_renewal(vote) ||
        rank_cmp(vote->rank, commit_rank(core)) <= 0 || chain_find(core, &vote->block) != nullptr)
        return;
    uint64_t voters = vote_set_agreeing(&core->votes, &ballot);
    if ((uint32_t)__builtin_popcountll(voters) > faulty_max(core->config.set.n))
        chain_want(core, &vote->block, vote->rank, voters, VALIDATOR_NONE);
}

void vote_on_vote(struct core *core, const struct input *input)
{
    const struct wire_vote *vote = &input->vote;
    struct signed_by *by = &core->signed_by[vote->voter];

    if (vote->rank.epoch != core->cur.epoch)
        return;
    if (!by->has_vote || rank_cmp(vote->rank, by->vote.rank) > 0) {
        by->has_vote = true;
        by->vote = *vote;
    }
    count_vote(core, vote);
    want_voted_block(core, vote);
}

void vote_on_commit_vote(struct core *core, const struct input *input)
{
    const struct wire_commit_vote *vote = &input->commit_vote;
    struct signed_by *by = &core->signed_by[vote->voter];

    if (vote->rank.epoch != core->cur.epoch)
        return;
    if (!by->has_commit_vote || rank_cmp(vote->rank, by->commit_vote.rank) > 0) {
        by->has_commit_vote = true;
        by->commit_vote = *vote;
    }
    count_commit_vote(core, vote);
}

/* By voting to certify a block again the leader asks everybody to do so. The vote may be one for
 * another leader, signed when the next term had begun. */
static bool asks_to_renew(const struct core *core)
{
    return core->leader == core->config.self && vote_is_renewal(&core->own_vote) &&
           term_cmp(rank_term(core->own_vote.rank), core->cur) == 0;
}

void vote_send_own(struct core *core)
{
    uint32_t to = votes_go_to(core);

    if (asks_to_renew(core)) { /* its entry shows that it may */
        to = TO_ALL;
        emit_send(core, SEND_ENTRY, to)->send.entry = &core->record.entry;
    }
    if (to != core->config.self)
        emit_send(core, SEND_VOTE, to)->send.vote = core->own_vote;
    core->vote_sent_ms = core->now_ms;
}

void vote_send_own_commit(struct core *core)
{
    uint32_t to = votes_go_to(core);

    if (to != core->config.self)
        emit_send(core, SEND_COMMIT_VOTE, to)->send.commit_vote = core->own_commit_vote;
    core->commit_vote_sent_ms = core->now_ms;
}

void vote_count_own(struct core *core, const struct wire_vote *vote)
{
    core->has_own_vote = true;
    core->own_vote = *vote;
    vote_send_own(core);
    count_vote(core, vote);
}

void vote_count_own_commit(struct core *core, const struct wire_commit_vote *vote)
{
    core->has_own_commit_vote = true;
    core->own_commit_vote = *vote;
    vote_send_own_commit(core);
    count_commit_vote(core, vote);
}

/* The highest block of this term that we may still vote for: votes rise. */
static struct block *find_candidate(struct core *core)
{
    struct block *best = nullptr;

    for (uint32_t i = 0; i < CHAIN_WINDOW; i++) {
        struct block *block = &core->blocks[i];
        if (!block->is_used || block->is_refused ||
            term_cmp(rank_term(block->header.rank), core->cur) != 0 ||
            rank_cmp(block->header.rank, core->vote_asked) <= 0 ||
            rank_cmp(block->header.rank, core->record.last_vote) < 0)
            continue;
        if (best == nullptr || rank_cmp(block->header.rank, best->header.rank) > 0)
            best = block;
    }
    return best;
}

/* After a restart our own block is signed again, because its signature was lost with the last
 * run. */
static bool resign_proposal(struct core *core, const struct block *block)
{
    struct intent intent = {.kind = INTENT_PROPOSAL, .carries_entry = block->header.rank.seq == 1};

    if (!hash_eq(&block->id, &core->record.last_proposal_id))
        return true;
    intent.proposal.rank = block->header.rank;
    intent.proposal.block = block->id;
    return core->n_intents + 2 <= INTENTS_MAX && emit_intent(core, &intent);
}

static bool sign_vote(struct core *core, const struct block *block)
{
    struct intent intent = {.kind = INTENT_VOTE, .carries_entry = block->header.rank.seq == 1};

    intent.vote.rank = block->header.rank;
    intent.vote.block = block->id;
    intent.vote.parent = block->header.parent;
    intent.vote.parent_rank = block->justify;
    intent.vote.voter = core->config.self;
    return emit_intent(core, &intent);
}

void vote_try(struct core *core)
{
    if (!core_may_sign(core) || !hash_is_zero(&core->persist_block))
        return;
    struct block *block = find_candidate(core);
    if (block == nullptr)
        return;

    enum note_reason reason = REASON_NONE;
    enum judgement judgement = judge_block(core, block, &reason);
    if (judgement == JUDGE_REFUSE) {
        block->is_refused = true;
        emit_note(core, NOTE_REFUSED, reason, (uint32_t)block->header.author, block);
    }
    if (judgement != JUDGE_VOTE || !resign_proposal(core, block) || !sign_vote(core, block))
        return;
    core->vote_asked = block->header.rank;
    core->persist_block = block->id;
    /* A term may have two first blocks, of two leaders. We follow the leader that we vote for. */
    core->leader = (uint32_t)block->header.author;
    block->voted_ms = core->now_ms;
}

void vote_try_commit(struct core *core)
{
    const struct qc *high = &core->record.high_qc;
    bool is_due = term_cmp(rank_term(high->rank), core->cur) == 0 && high->rank.seq > 0 &&
                  term_cmp(core->cur, core->record.timed_out) > 0 &&
                  rank_cmp(high->rank, core->commit_voted) > 0 &&
                  rank_cmp(high->rank, commit_rank(core)) > 0;
    struct intent intent = {.kind = INTENT_COMMIT_VOTE};

    if (!is_due)
        return;
    intent.commit_vote.rank = high->rank;
    intent.commit_vote.block = high->block;
    intent.commit_vote.voter = core->config.self;
    if (emit_intent(core, &intent))
        core->commit_voted = high->rank;
}
