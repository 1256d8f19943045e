/* DURABILITY 4: before the first signature after a start, do our peers hold a newer signature of
 * ours than our own record knows?
 *
 * A record restored from a backup looks intact. So we ask until
 * q - 1 of the others have answered, however long that takes. While the network is down nobody
 * answers, and that says nothing about what we signed. No cluster waits for ever: a validator
 * that waits answers the others, and without q validators there is nothing to sign for. */
#include "services/consensus/core/core_state.h"

uint64_t admission_answers(const struct core *core)
{
    uint64_t answers = 0;

    for (uint32_t i = 0; i < core->config.set.n; i++)
        if (core->peers[i].has_answered)
            answers |= UINT64_C(1) << i;
    return answers;
}

static void admit(struct core *core, uint64_t answers)
{
    core->is_admitted = true;
    core->leader_seen_ms = core->now_ms;
    emit_note(core, NOTE_ADMITTED, REASON_NONE, core->config.self, nullptr);
    core->out->list[core->out->n - 1].note.answers = answers;
}

/* Only signatures of the record's epoch count, and only its members get answers. */
static bool has_to_ask(const struct core *core)
{
    return !core->is_admitted && !core->record.observing && !core->is_behind_record &&
           core->config.self != VALIDATOR_NONE;
}

void admission_tick(struct core *core)
{
    if (!has_to_ask(core))
        return;
    uint64_t answers = admission_answers(core);
    if ((uint32_t)__builtin_popcountll(answers) + 1 >= quorum_size(core->config.set.n)) {
        admit(core, answers);
        return;
    }
    if (!core->is_asking || core->now_ms >= core->timeout_sent_ms + core->config.heartbeat_ms) {
        core->is_asking = true;
        core->timeout_sent_ms = core->now_ms;
        emit_send(core, SEND_RANK_QUERY, TO_ALL)->send.nonce = core->config.nonce;
    }
}

uint64_t admission_deadline(const struct core *core)
{
    return has_to_ask(core) ? core->timeout_sent_ms + core->config.heartbeat_ms : UINT64_MAX;
}

/* The signatures of a validator in a certificate. Messages are forgotten with a restart of ours,
 * but certificates were stored. */
static void recall_vote(const struct qc *qc, uint32_t voter, struct signed_by *by)
{
    if ((qc->signers >> voter & 1) == 0 || (by->has_vote && rank_cmp(qc->rank, by->vote.rank) <= 0))
        return;
    by->has_vote = true;
    by->vote = (struct wire_vote){.rank = qc->rank,
                                  .block = qc->block,
                                  .parent = qc->parent,
                                  .parent_rank = qc->parent_rank,
                                  .voter = voter,
                                  .signature = qc->sigs[voter]};
}

static void recall_commit_vote(const struct cc *cc, uint32_t voter, struct signed_by *by)
{
    if ((cc->signers >> voter & 1) == 0 ||
        (by->has_commit_vote && rank_cmp(cc->rank, by->commit_vote.rank) <= 0))
        return;
    by->has_commit_vote = true;
    by->commit_vote = (struct wire_commit_vote){
        .rank = cc->rank, .block = cc->block, .voter = voter, .signature = cc->sigs[voter]};
}

static void recall_timeout(const struct tc *tc, uint32_t voter, struct signed_by *by)
{
    const struct tc_timeout *timeout = &tc->timeouts[voter];

    if ((tc->signers >> voter & 1) == 0 || (by->has_timeout && timeout->term <= by->timeout.term))
        return;
    by->has_timeout = true;
    by->timeout = (struct wire_timeout){.epoch = tc->term.epoch,
                                        .term = timeout->term,
                                        .high = timeout->high,
                                        .voter = voter,
                                        .signature = timeout->sig};
}

static void on_query(struct core *core, const struct input *input)
{
    struct signed_by *told = &core->told;
    uint32_t from = input->from;

    *told = core->signed_by[from];
    recall_vote(&core->record.high_qc, from, told);
    if (core->best_proof.is_child_qc)
        recall_vote(&core->best_proof.qc, from, told);
    else
        recall_commit_vote(&core->best_proof.cc, from, told);
    if (core->record.entry.kind == ENTRY_TC)
        recall_timeout(&core->record.entry.tc, from, told);

    struct action *action = emit_send(core, SEND_RANK_ANSWER, from);
    action->send.rank_answer.nonce = input->nonce;
    action->send.rank_answer.epoch = core->config.set.epoch;
    action->send.rank_answer.vote = told->has_vote ? &told->vote : nullptr;
    action->send.rank_answer.commit_vote = told->has_commit_vote ? &told->commit_vote : nullptr;
    action->send.rank_answer.timeout = told->has_timeout ? &told->timeout : nullptr;
}

/* A signature of ours that the record does not know: the record is outdated. */
static bool is_newer_than_record(const struct core *core, const struct input *input)
{
    const struct safety_record *record = &core->record;
    const struct wire_vote *vote = &input->rank_answer.vote;
    const struct wire_timeout *timeout = &input->rank_answer.timeout;

    if (input->rank_answer.has_vote) {
        int order = rank_cmp(vote->rank, record->last_vote);
        if (order > 0 || (order == 0 && !hash_eq(&vote->block, &record->last_vote_id)))
            return true;
    }
    if (input->rank_answer.has_commit_vote &&
        rank_cmp(input->rank_answer.commit_vote.rank, record->high_qc.rank) > 0)
        return true;
    struct term theirs = {timeout->epoch, timeout->term};
    return input->rank_answer.has_timeout && term_cmp(theirs, record->timed_out) > 0;
}

static void on_answer(struct core *core, const struct input *input)
{
    if (core->is_admitted || input->rank_answer.nonce != core->config.nonce)
        return;
    /* We cannot check what it holds of a later epoch. We ask again when we are there. */
    if (input->rank_answer.epoch > core->config.set.epoch)
        return;
    core->peers[input->from].has_answered = true;
    if (core->record.observing || core->is_behind_record || !is_newer_than_record(core, input))
        return;
    /* The durable mark. Only a new record clears it (DURABILITY 5). */
    core->record.observing = true;
    core->must_persist = true;
    emit_note(core, NOTE_OBSERVING, REASON_NEWER_SIGNATURE, input->from, nullptr);
}

void admission_on_input(struct core *core, const struct input *input)
{
    if (input->from >= core->config.set.n)
        return; /* it signed nothing in this epoch, and holds nothing that was */
    if (input->kind == INPUT_RANK_QUERY)
        on_query(core, input);
    else
        on_answer(core, input);
}
