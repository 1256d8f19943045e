/* What the core reports for operators: log lines and counters. */
#include "services/consensus/status/status.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"

static void count_term(struct status *status, enum note_reason reason)
{
    enum metric_label label = LABEL_rotation;
    bool was_silent = status->timeout_reason == REASON_LEADER_SILENT;

    if (reason == REASON_TC)
        label = was_silent ? LABEL_crash : LABEL_timeout;
    else if (reason == REASON_BOOTSTRAP)
        label = LABEL_bootstrap;
    metric_add(status->env->metrics, METRIC_leader_elections_total, label, 1);
    status->timeout_reason = REASON_NONE;
}

/* If the clocks agree, a proposal may only be old because this node was away when it was sent. */
static bool may_have_waited(const struct status *status, const struct action *action)
{
    if (action->note.reason != REASON_BAD_TIME || action->note.validator >= VALIDATORS_MAX)
        return false;
    const struct watched_peer *author = &status->peers->watch.peers[action->note.validator];
    return !author->is_clock_known || llabs(author->clock_offset_ms) <= CLOCK_TOLERANCE_MS;
}

static void count_refused(struct status *status, const struct action *action)
{
    struct pooled_block *block = block_pool_find(status->pool, &action->note.block);

    if (block != nullptr && may_have_waited(status, action)) {
        block->is_late = true;
        return;
    }
    metric_add(status->env->metrics, METRIC_proposals_total, LABEL_rejected, 1);
    if (block != nullptr)
        block->is_refused = true;
}

/* Its term ended before it was committed, and the chain continued without it. */
void notes_forgotten(struct status *status, const struct hash *id)
{
    const struct pooled_block *block = block_pool_find(status->pool, id);

    /* A node that is behind also drops blocks that the others have committed. */
    if (block == nullptr || block->is_refused || status->sync->fetch.is_active)
        return;
    if (block->is_late) {
        metric_add(status->env->metrics, METRIC_proposals_total, LABEL_rejected, 1);
        return;
    }
    metric_add(status->env->metrics, METRIC_proposals_total, LABEL_timeout, 1);
    /* The alert counts it with the rejected ones, and the runbook searches the log for that word.
     */
    LOG_WARN("proposal_dropped", F_U64("height", block->header.height),
             F_STR("author", roster_name_of(status->roster, (uint32_t)block->header.author)),
             F_STR("reason", "timeout"), F_HASH("block", id),
             F_STR("meaning", "the others rejected it, or no quorum voted for it in time"));
}

static void note_admitted(const struct status *status, uint64_t answers)
{
    char names[200];

    roster_names_of(status->roster, answers, names, sizeof(names));
    LOG_INFO("admitted", F_STR("asked", names),
             F_U64("timed_out", status->driver->view.timed_out.term),
             F_U64("high_qc_term", status->driver->view.high_qc.term),
             F_U64("high_qc_seq", status->driver->view.high_qc.seq),
             F_STR("meaning", "they hold no newer signature of this node than its safety record: "
                              "it signs from now on"));
}

/* For an operator who reads the log because proposals are rejected. */
static const char *meaning_of_refusal(enum note_reason reason)
{
    if (reason == REASON_BAD_TIME)
        return "it was made before a restart, or the clock of its author or of this node is wrong: "
               "apm2 consensus status --verbose";
    if (reason == REASON_BAD_STATE)
        return "its author and this node disagree about the state: apm2 ledger diff --peer AUTHOR";
    return "its author broke a rule of the protocol: restart its node, or stop it if that goes on";
}

void notes_take(struct status *status, const struct action *action)
{
    const char *reason = note_reason_text(action->note.reason);
    const char *who = roster_name_of(status->roster, action->note.validator);
    uint64_t term = action->note.term.term;

    switch (action->note.kind) {
    case NOTE_TERM_ENTERED:
        count_term(status, action->note.reason);
        LOG_INFO("term_entered", F_U64("term", term), F_STR("leader", who),
                 F_STR("reason", reason));
        break;
    case NOTE_TIMED_OUT:
        status->timeout_reason = action->note.reason;
        status->replaced.at_ms = clock_mono_ms();
        status->replaced.leader = action->note.validator;
        status->replaced.reason = action->note.reason;
        LOG_WARN("timeout", F_U64("term", term), F_STR("leader", who), F_STR("reason", reason));
        break;
    case NOTE_PROPOSED:
        LOG_DEBUG("proposed", F_U64("height", action->note.height), F_U64("term", term),
                  F_U64("seq", action->note.rank.seq), F_HASH("block", &action->note.block));
        break;
    case NOTE_REFUSED:
        status->refused_ms = clock_mono_ms();
        count_refused(status, action);
        LOG_WARN("proposal_rejected", F_U64("height", action->note.height), F_STR("author", who),
                 F_STR("reason", reason), F_HASH("block", &action->note.block),
                 F_STR("meaning", meaning_of_refusal(action->note.reason)));
        break;
    case NOTE_OBSERVING:
        LOG_ERROR("observing", F_STR("reason", reason),
                  F_STR("meaning", "this node follows and serves but signs nothing"));
        break;
    case NOTE_ADMITTED:
        note_admitted(status, action->note.answers);
        break;
    case NOTE_STATE_MISMATCH:
        LOG_ERROR("state_mismatch", F_U64("height", action->note.height), F_STR("author", who),
                  F_HASH("block", &action->note.block));
        break;
    case NOTE_EPOCH_ENTERED:
        LOG_INFO("epoch_entered", F_U64("epoch", action->note.term.epoch), F_STR("validator", who),
                 F_STR("reason", reason));
        break;
    case NOTE_EPOCH_SETTLED:
        LOG_INFO("epoch_settled", F_U64("epoch", action->note.term.epoch),
                 F_STR("meaning", "a quorum of this epoch is in it"));
        break;
    case NOTE_RECOVERY_REFUSED:
        break; /* recovery_was_refused() logs it once */
    }
}

void notes_accuse(struct status *status, const struct action *action)
{
    metric_add(status->env->metrics, METRIC_peer_refused_total, LABEL_equivocation, 1);
    LOG_ERROR("equivocation",
              F_STR("validator", roster_name_of(status->roster, action->accuse.validator)),
              F_U64("kind", action->accuse.what), F_U64("term", action->accuse.rank.term),
              F_U64("seq", action->accuse.rank.seq), F_HASH("first", &action->accuse.first),
              F_HASH("second", &action->accuse.second));
}
