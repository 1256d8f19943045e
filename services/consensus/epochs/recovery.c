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
    return NULL;
}

/* ---- another one ---- */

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

    return own != NULL ? succession_proof_json(span_of(own->bytes, own->size)) : NULL;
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

/* By the T0 keys that are in force now: what others signed is worth nothing any more. */
bool recovery_is_other(struct epochs *epochs, const struct epoch_proof *proof)
{
    struct validator_set before = *core_set(epochs->driver->core);

    if (proof->kind != EPOCH_PROOF_RECOVERY || proof->recovery.epoch > before.epoch)
        return false;
    before.epoch = proof->recovery.epoch - 1;
    const struct kept_proof *own = epochs_after(epochs, before.epoch);
    if (own == NULL || !own->is_recovery || is_followed(own, &proof->recovery) ||
        epoch_proof_verify(&before, proof) != CERT_OK)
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

void recovery_compare(struct epochs *epochs, const json_t *hex)
{
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));

    if (hex != NULL && recovery_read(hex, proof))
        (void)recovery_is_other(epochs, proof);
    free(proof);
}

bool recovery_is_disputed(const struct epochs *epochs)
{
    const struct kept_proof *own = recovery_last(epochs);

    return own != NULL && own->epoch == epochs->other_recovery;
}

/* ---- one that this chain has left behind ---- */

/* Whoever follows it tells so every few seconds. */
#define RIVAL_MS 60000u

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

void recovery_was_refused(struct epochs *epochs)
{
    if (epochs->refused_height != epochs->driver->view.committed.height)
        LOG_ERROR("recovery_refused",
                  F_STR("meaning", "it names a block that is not the newest committed here"));
    epochs->refused_height = epochs->driver->view.committed.height;
    epochs->refused_ms = clock_mono_ms();
}
