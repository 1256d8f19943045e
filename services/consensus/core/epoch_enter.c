/* Entering an epoch: its set, our place in it, and the safety record. */
#include "services/consensus/core/core_state.h"

#include <stddef.h>

/* The record that keygen made with this key: nothing is signed yet. */
static void take_spare(struct core *core)
{
    struct safety_record *record = &core->record;

    memset(record, 0, offsetof(struct safety_record, high_qc));
    record->counter = 1;
    record->key = core->spare.key;
    record->instance = core->spare.instance;
    record->timeout_qc.rank = (struct rank){0, 0, 0};
    record->timeout_qc.signers = 0;
    core->has_spare = false;
}

/* Our index in the set: by the record's key and instance, or by the spare ones. */
static void find_self(struct core *core, const struct members *next)
{
    const struct safety_record *record = &core->record;
    uint32_t self = members_pin(next, &record->key, &record->instance);

    if (self == next->n && core->has_spare) {
        self = members_pin(next, &core->spare.key, &core->spare.instance);
        if (self < next->n)
            take_spare(core);
    }
    core->config.self = self < next->n ? self : VALIDATOR_NONE;
}

/* Forgets what belonged to the old set: its votes, its indexes, and blocks that are never
 * committed. */
static void forget_epoch(struct core *core)
{
    for (uint32_t i = 0; i < CHAIN_WINDOW; i++) {
        struct block *block = &core->blocks[i];
        if (!block->is_used)
            continue;
        emit(core, ACTION_FORGET)->forget = block->id;
        block->is_used = false;
    }
    vote_set_init(&core->votes, core->config.set.n);
    vote_set_init(&core->commit_votes, core->config.set.n);
    memset(core->wanted, 0, sizeof(core->wanted));
    memset(core->signed_by, 0, sizeof(core->signed_by));
    memset(core->peers, 0, sizeof(core->peers));
    memset(&core->delay, 0, sizeof(core->delay));
    core->has_own_vote = core->has_own_commit_vote = core->has_own_timeout = false;
    core->best_proof.is_child_qc = false;
    core->best_proof.cc.rank = (struct rank){0, 0, 0};
    core->best_proof.cc.signers = 0;
    core->is_building = false;
    core->handoff_to = VALIDATOR_NONE;
    core->idle_handoffs = 0;
    core->muted_since_ms = core->wake_ms = core->wake_rest_ms = core->sync_asked_ms = 0;
    core->config_asked_ms = 0;
    core->backoff = 0;
    core->is_settled = false;
    core->is_asking = false; /* if it still asks: of this epoch */
    core->checkpoint_signed_height = core->checkpoint_height;
}

/* The committed tip as the root of the epoch that it opens. */
static void root_the_tip(struct core *core)
{
    core->committed.rank = (struct rank){core->config.set.epoch, 0, 0};
    core->committed.author = VALIDATOR_NONE;
    core->committed.handoff = 0;
    core->committed.next_set = (struct hash){{0}};
}

static void begin_term(struct core *core, enum note_reason reason)
{
    core_restore_term(core);
    core->entered_ms = core->leader_seen_ms = core->last_commit_ms = core->now_ms;
    core->stall_from_ms = core->high_since_ms = core->now_ms;
    emit_note(core, NOTE_EPOCH_ENTERED, reason, core->config.self, nullptr);
    emit_note(core, NOTE_TERM_ENTERED, reason, core->leader, nullptr);
}

/* Nothing is known of this epoch but its root. What the record says of a later epoch waits. */
static void set_aside(struct core *core)
{
    struct safety_record *record = &core->record;

    if (!core->is_behind_record) {
        core->is_behind_record = true;
        core->record_high_qc = record->high_qc;
        core->record_entry = record->entry;
    }
    record->high_qc = qc_of_root(&core->config.set);
    record->entry.kind = ENTRY_NONE;
}

/* Takes the record into the core's epoch, unless it is there already. */
static void take_record_along(struct core *core)
{
    struct safety_record *record = &core->record;
    uint64_t epoch = core->config.set.epoch;

    if (record->epoch > epoch) {
        set_aside(core);
        return;
    }
    bool is_there = record->epoch == epoch;
    if (is_there && core->is_behind_record) {
        record->high_qc = core->record_high_qc;
        record->entry = core->record_entry;
    }
    core->is_behind_record = false;
    if (is_there || core->entered.kind == EPOCH_PROOF_NONE)
        return;
    safety_enter_epoch(record, &core->entered);
    /* A node that signs nothing in the epoch writes no record: an observer's mark and the last
     * record of a validator that left stay as they are. */
    core->must_persist = core->config.self != VALIDATOR_NONE && !record->observing;
}

void epoch_enter(struct core *core)
{
    struct validator_set next;

    epoch_proof_copy(&core->entered, &core->pending);
    core->pending.kind = EPOCH_PROOF_NONE;
    epoch_proof_set(&core->config.set, &core->entered, &next);
    core->config.set = next;
    find_self(core, &core->entered.next);
    take_record_along(core);
    forget_epoch(core);
    root_the_tip(core);
    begin_term(core, core->entered.kind == EPOCH_PROOF_RECOVERY ? REASON_RECOVERY : REASON_CONFIG);
    emit(core, ACTION_EPOCH)->epoch = &core->entered;
    struct action *action = emit_send(core, SEND_EPOCH_PROOF, TO_ALL);
    action->send.epoch_proof.after = next.epoch - 1;
    action->send.epoch_proof.proof = &core->entered;
}

void epoch_restore(struct core *core)
{
    const struct epoch_proof *proof = core->config.epoch_proof;

    core->config.epoch_proof = nullptr; /* the caller's */
    if (proof != nullptr && proof->kind != EPOCH_PROOF_NONE) {
        struct validator_set set;
        epoch_proof_copy(&core->entered, proof);
        epoch_proof_set(&core->config.set, proof, &set);
        core->config.set = set;
        find_self(core, &proof->next);
        if (hash_eq(&core->committed.block, &set.root))
            root_the_tip(core);
    }
    take_record_along(core);
}
