/* What T0 decides when the quorum is lost (EPOCH 7), in the executed state. */
#include "services/consensus/epochs/epochs.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

static void take_up(struct epochs *epochs, const struct kept_proof *kept)
{
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));

    MUST(epoch_proof_decode(span_of(kept->bytes, kept->size), proof) == CERT_OK);
    replica_recover(epochs->replica, kept->epoch, &proof->next);
    free(proof);
}

/* The state that the next block begins with, whether this node executes the root now, executed it
 * long ago, or does so again at a start. */
void recovery_take_up(struct epochs *epochs)
{
    uint64_t height = replica_height(epochs->replica);

    for (uint32_t i = 0; i < epochs->n_proofs; i++) {
        const struct kept_proof *kept = &epochs->proofs[i];
        if (kept->is_recovery && kept->height == height &&
            kept->epoch > replica_recovered_epoch(epochs->replica))
            take_up(epochs, kept);
    }
}

const struct kept_proof *recovery_last(const struct epochs *epochs)
{
    for (uint32_t i = epochs->n_proofs; i > 0; i--)
        if (epochs->proofs[i - 1].is_recovery)
            return &epochs->proofs[i - 1];
    return nullptr;
}

bool recovery_has_begun(const struct epochs *epochs)
{
    const struct kept_proof *own = recovery_last(epochs);

    return own != nullptr && epochs->driver->view.committed.rank.epoch >= own->epoch &&
           epochs->driver->view.committed.height > own->height;
}

bool recovery_has_expired(const struct epochs *epochs)
{
    const struct kept_proof *own = recovery_last(epochs);
    const struct core_view *view = &epochs->driver->view;

    return own != nullptr && view->term.epoch == own->epoch && view->high_qc.seq == 0 &&
           !recovery_has_begun(epochs) && driver_now_ms(epochs->driver) >= own->expires_at_ms;
}

/* ---- another one ---- */

/* A node that follows a rival recovery says so every few seconds. */
constexpr unsigned RIVAL_MS = 60000;

bool recovery_read(const json_t *hex, struct epoch_proof *ret_proof)
{
    size_t size = json_string_length(hex) / 2;
    uint8_t *bytes = mem_new(1, EPOCH_PROOF_BYTES_MAX);
    bool is_recovery = size <= EPOCH_PROOF_BYTES_MAX && json_hex(hex, size, bytes) &&
                       epoch_proof_decode(span_of(bytes, size), ret_proof) == CERT_OK &&
                       ret_proof->kind == EPOCH_PROOF_RECOVERY;

    free(bytes);
    return is_recovery;
}

json_t *recovery_json(const struct epochs *epochs)
{
    const struct kept_proof *own = recovery_last(epochs);

    return recovery_has_begun(epochs) ? json_of_span_hex(span_of(own->bytes, own->size)) : nullptr;
}

static bool is_followed(const struct kept_proof *own, const struct recovery *recovery)
{
    return own->epoch == recovery->epoch && own->height == recovery->height &&
           hash_eq(&own->recovered_set, &recovery->set);
}

/* So that the warning outlives a restart: who told it may not come again. */
static bool other_file(const struct epochs *epochs, char path[1100])
{
    int size =
        snprintf(path, 1100, "%s/other-recovery", conf_str(epochs->env->conf, SETTING_data_dir));

    return size > 0 && size < 1100;
}

static void keep_other(const struct epochs *epochs, const struct epoch_proof *proof)
{
    uint8_t *bytes = mem_new(1, EPOCH_PROOF_BYTES_MAX);
    size_t size = epoch_proof_encode(proof, bytes, EPOCH_PROOF_BYTES_MAX);
    char path[1100];
    enum apm_err err =
        other_file(epochs, path) ? file_replace(path, span_of(bytes, size)) : APM_ERR_TOO_LARGE;

    if (err != APM_OK)
        LOG_WARN("other_recovery_not_kept", F_ERR(err));
    free(bytes);
}

void recovery_recall(struct epochs *epochs)
{
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    struct buf bytes;
    char path[1100];

    if (other_file(epochs, path) && file_read(path, EPOCH_PROOF_BYTES_MAX, &bytes) == APM_OK) {
        if (epoch_proof_decode(buf_span(&bytes), proof) == CERT_OK)
            (void)recovery_is_other(epochs, proof);
        buf_release(&bytes);
    }
    free(proof);
}

/* The recovery of this chain that the proof contradicts; nullptr: none. The T0 keys in force now
 * have to have signed it: what others signed is worth nothing any more. */
static const struct kept_proof *find_contradicted(const struct epochs *epochs,
                                                  const struct epoch_proof *proof)
{
    const struct recovery *other = &proof->recovery;
    struct validator_set before = *core_set(epochs->driver->core);
    const struct kept_proof *own = recovery_last(epochs);

    if (proof->kind != EPOCH_PROOF_RECOVERY || own == nullptr || other->epoch == 0)
        return nullptr;
    if (other->epoch <= before.epoch)
        own = epochs_after(epochs, other->epoch - 1);
    else if (other->height > own->height || !recovery_goes_back(epochs, proof))
        return nullptr; /* it may build on ours */
    before.epoch = other->epoch - 1;
    bool is_contradicted = own != nullptr && own->is_recovery && !is_followed(own, other) &&
                           epoch_proof_verify(&before, proof) == CERT_OK;
    return is_contradicted ? own : nullptr;
}

bool recovery_is_other(struct epochs *epochs, const struct epoch_proof *proof)
{
    const struct kept_proof *own = find_contradicted(epochs, proof);

    if (own == nullptr || proof->recovery.epoch < own->epoch)
        return false;
    if (epochs->other_recovery < own->epoch) {
        keep_other(epochs, proof);
        LOG_ERROR("two_recoveries", F_U64("epoch", own->epoch), F_U64("height", own->height),
                  F_U64("other_height", proof->recovery.height),
                  F_STR("meaning", "T0 signed another recovery than this node follows: whoever "
                                   "follows that one is another cluster"));
    }
    epochs->other_recovery = own->epoch;
    return true;
}

/* T0's later word stands, so an earlier recovery is a warning only while somebody follows it. */
void recovery_compare(struct epochs *epochs, const json_t *hex)
{
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));

    if (hex != nullptr && recovery_read(hex, proof) && !recovery_is_other(epochs, proof) &&
        find_contradicted(epochs, proof) != nullptr)
        epochs->superseded_ms = clock_mono_ms();
    free(proof);
}

uint64_t recovery_disputed_epoch(const struct epochs *epochs)
{
    const struct kept_proof *own = recovery_last(epochs);
    bool is_followed_still =
        epochs->superseded_ms != 0 && clock_mono_ms() < epochs->superseded_ms + RIVAL_MS;

    return own != nullptr && (own->epoch == epochs->other_recovery || is_followed_still)
               ? own->epoch
               : 0;
}

/* ---- one that this chain has left behind ---- */

bool recovery_goes_back(const struct epochs *epochs, const struct epoch_proof *proof)
{
    const struct tip *tip = &epochs->driver->view.committed;
    const struct recovery *recovery = &proof->recovery;

    return recovery->epoch > core_set(epochs->driver->core)->epoch &&
           (recovery->height < tip->height ||
            (recovery->height == tip->height && !hash_eq(&recovery->block, &tip->block)));
}

bool recovery_has_rival(const struct epochs *epochs)
{
    uint64_t refused_ms = epochs->refused_ms;

    return refused_ms != 0 && clock_mono_ms() < refused_ms + RIVAL_MS &&
           !epochs_is_on_dead_branch(epochs);
}

void recovery_note_omitted(struct epochs *epochs, const struct epoch_proof *proof)
{
    const struct roster *roster = epochs->roster;

    if (proof->kind != EPOCH_PROOF_RECOVERY || !recovery_goes_back(epochs, proof) ||
        proof->recovery.epoch < epochs->refused.epoch)
        return;
    /* A node that joined after the recovery, and then imported a backup of the cut history, is in
     * neither set. */
    bool omits_self =
        roster->self < roster->members->n && !epochs_proof_has_key(proof, &roster->card.key);
    bool omits_all = omits_self;
    for (uint32_t i = 0; i < epochs->members.n; i++)
        omits_all = omits_all && !epochs_proof_has_key(proof, &epochs->members.list[i].key);
    epochs->refused = (struct refused_recovery){.epoch = proof->recovery.epoch,
                                                .height = proof->recovery.height,
                                                .omits_self = omits_self,
                                                .omits_all = omits_all};
}

/* If a quorum works here and the recovery names one of its validators, that one has split off. */
bool recovery_has_left_out(const struct epochs *epochs)
{
    return recovery_has_rival(epochs)
               ? epochs->refused.omits_all
               : epochs->refused.omits_self && epochs_is_on_dead_branch(epochs);
}

void recovery_was_refused(struct epochs *epochs)
{
    if (epochs->refused_height != epochs->driver->view.committed.height)
        LOG_ERROR("recovery_refused",
                  F_STR("meaning", "it names a block that is not the newest committed here"));
    epochs->refused_height = epochs->driver->view.committed.height;
    epochs->refused_ms = clock_mono_ms();
}
