#include "services/consensus/epochs/epochs.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/recovery_expiry.h"
#include "common/pure/governance/rules.h"

void epochs_release(struct epochs *epochs)
{
    for (uint32_t i = 0; i < epochs->n_proofs; i++)
        free(epochs->proofs[i].bytes);
    free(epochs->proofs);
    epochs->proofs = nullptr;
    epochs->n_proofs = 0;
    free(epochs->newest);
    free(epochs->kept_cards);
    followers_release(&epochs->followers);
}

/* The place of the first later epoch. */
static uint32_t place_after(const struct epochs *epochs, uint64_t epoch)
{
    uint32_t at = epochs->n_proofs;

    while (at > 0 && epochs->proofs[at - 1].epoch > epoch)
        at--;
    return at;
}

static bool follows(const struct kept_proof *proof, uint64_t epoch)
{
    return proof->epoch == epoch + 1 || proof->is_recovery;
}

const struct kept_proof *epochs_after(const struct epochs *epochs, uint64_t epoch)
{
    uint32_t at = place_after(epochs, epoch);

    return at < epochs->n_proofs && follows(&epochs->proofs[at], epoch) ? &epochs->proofs[at]
                                                                        : nullptr;
}

const struct kept_proof *epochs_at(const struct epochs *epochs, uint64_t height)
{
    for (uint32_t i = epochs->n_proofs; i > 0; i--)
        if (epochs->proofs[i - 1].height <= height)
            return &epochs->proofs[i - 1];
    return nullptr;
}

static void insert(struct epochs *epochs, const struct kept_proof *proof)
{
    uint32_t at = place_after(epochs, proof->epoch), n = epochs->n_proofs;

    epochs->proofs = mem_resize(epochs->proofs, (n + 1) * sizeof(*proof));
    memmove(&epochs->proofs[at + 1], &epochs->proofs[at], (n - at) * sizeof(*proof));
    epochs->proofs[at] = *proof;
    epochs->n_proofs++;
}

bool epochs_proof_has_key(const struct epoch_proof *proof, const struct key *key)
{
    for (uint32_t i = 0; i < proof->next.n; i++)
        if (key_eq(&proof->next.list[i].key, key))
            return true;
    return false;
}

/* The earlier epoch began in history that the recovery has cut. A safety record or a former
 * validator may still have its proof. */
static bool is_cut_by(const struct kept_proof *earlier, const struct kept_proof *recovery)
{
    return recovery->is_recovery && earlier->epoch < recovery->epoch &&
           earlier->height >= recovery->height && !hash_eq(&earlier->root, &recovery->root);
}

static bool is_cut(const struct epochs *epochs, const struct kept_proof *proof)
{
    for (uint32_t i = 0; i < epochs->n_proofs; i++)
        if (is_cut_by(proof, &epochs->proofs[i]))
            return true;
    return false;
}

/* The store drops its copies when it writes the recovery. */
static void drop_cut(struct epochs *epochs, const struct kept_proof *recovery)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < epochs->n_proofs; i++) {
        if (is_cut_by(&epochs->proofs[i], recovery))
            free(epochs->proofs[i].bytes);
        else
            epochs->proofs[n++] = epochs->proofs[i];
    }
    epochs->n_proofs = n;
}

void epochs_keep(struct epochs *epochs, const struct epoch_proof *proof, bool is_stored)
{
    struct kept_proof kept = {
        .epoch = epoch_proof_epoch(proof),
        .root = epoch_proof_root(proof),
        .height = epoch_proof_height(proof),
        .is_recovery = proof->kind == EPOCH_PROOF_RECOVERY,
        .rules = proof->next.rules,
        .has_self = epochs_proof_has_key(proof, &epochs->roster->card.key),
        .is_stored = is_stored,
    };
    if (kept.is_recovery) {
        kept.recovered_set = proof->recovery.set;
        kept.expires_at_ms = recovery_expires_at_ms(&proof->recovery);
    }
    uint32_t at = place_after(epochs, kept.epoch);

    if ((at > 0 && epochs->proofs[at - 1].epoch == kept.epoch) || is_cut(epochs, &kept))
        return;
    drop_cut(epochs, &kept);
    kept.bytes = mem_new(1, EPOCH_PROOF_BYTES_MAX);
    kept.size = epoch_proof_encode(proof, kept.bytes, EPOCH_PROOF_BYTES_MAX);
    MUST(kept.size > 0);
    kept.bytes = mem_resize(kept.bytes, kept.size);
    insert(epochs, &kept);
}

void epochs_hear(struct epochs *epochs, const struct epoch_proof *proof)
{
    if (proof->kind == EPOCH_PROOF_COMMIT)
        epochs_keep(epochs, proof, false);
    else
        recovery_note_omitted(epochs, proof);
}

bool epochs_load(struct epochs *epochs, uint64_t epoch, struct span bytes)
{
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    bool is_proof = epoch_proof_decode(bytes, proof) == CERT_OK &&
                    proof->kind != EPOCH_PROOF_NONE && epoch_proof_epoch(proof) == epoch;
    enum cert_verdict verdict =
        is_proof ? succession_advance(epochs->newest, proof) : CERT_MALFORMED;

    if (verdict == CERT_OK)
        epochs_keep(epochs, proof, true);
    recovery_take_up(epochs); /* before any block, if it is about genesis */
    free(proof);
    /* What stands behind a gap is of no use, and peers have it. */
    return verdict == CERT_OK || verdict == CERT_WRONG_EPOCH;
}

/* In order: whoever reads them needs each one to check the next. */
static bool is_next_to_store(const struct epochs *epochs, uint32_t i)
{
    const struct kept_proof *proof = &epochs->proofs[i], *before = i > 0 ? proof - 1 : nullptr;

    return !proof->is_stored && (before == nullptr || before->is_stored) &&
           follows(proof, before == nullptr ? 1 : before->epoch);
}

bool epochs_may_store(const struct epochs *epochs, uint64_t height)
{
    for (uint32_t i = epochs->n_proofs; i > 0; i--)
        if (epochs->proofs[i - 1].height < height)
            return epochs->proofs[i - 1].is_stored && store_can_put_epoch(epochs->store);
    return true;
}

/* Guests hear of a new epoch, too: one of them may have left with the last. */
void epochs_send(struct epochs *epochs, uint32_t to, uint64_t after)
{
    const struct kept_proof *proof = epochs_after(epochs, after);

    if (proof == nullptr)
        return;
    struct wire_certificate message = {.kind = CERTIFICATE_EPOCH,
                                       .body = span_of(proof->bytes, proof->size)};
    peers_send(epochs->peers, to, WIRE_certificate, &message);
    for (uint32_t i = epochs->roster->members->n; to == TO_ALL && i < VALIDATORS_MAX; i++)
        if (i != epochs->roster->self && epochs->roster->members->cards[i].id[0] != 0)
            peers_send(epochs->peers, i, WIRE_certificate, &message);
}

void epochs_turn(struct epochs *epochs)
{
    for (uint32_t i = 0; i < epochs->n_proofs && store_can_put_epoch(epochs->store); i++) {
        struct kept_proof *proof = &epochs->proofs[i];
        if (!is_next_to_store(epochs, i))
            continue;
        proof->is_stored = true;
        store_put_epoch(epochs->store, i > 0 ? proof[-1].epoch : 1, proof->epoch,
                        span_of(proof->bytes, proof->size));
    }
}

bool epochs_are_stored(const struct epochs *epochs)
{
    for (uint32_t i = 0; i < epochs->n_proofs; i++)
        if (is_next_to_store(epochs, i))
            return false;
    return store_can_put_epoch(epochs->store);
}

uint64_t epochs_unknown_rules(const struct epochs *epochs)
{
    const struct kept_proof *next = epochs_after(epochs, core_set(epochs->driver->core)->epoch);

    return next != nullptr && next->rules > rules_known &&
                   next->height <= epochs->driver->view.committed.height
               ? next->rules
               : 0;
}

uint64_t epochs_removed_height(const struct epochs *epochs)
{
    uint32_t i = epochs->n_proofs;

    while (i > 0 && !epochs->proofs[i - 1].has_self)
        i--;
    bool was_there = i > 0 || genesis_index_of(epochs->roster->genesis, &epochs->roster->card.key) <
                                  epochs->roster->genesis->n_validators;
    return was_there && i < epochs->n_proofs ? epochs->proofs[i].height : 0;
}

bool epochs_is_on_dead_branch(const struct epochs *epochs)
{
    uint64_t refused = epochs->refused_height, now_ms = clock_mono_ms();
    uint32_t n_working = 0;

    for (uint32_t i = 0; i < epochs->roster->members->n; i++)
        n_working +=
            now_ms < epochs->peers->watch.peers[i].worked_ms + peers_idle_ms(epochs->peers);
    return refused != 0 && refused == epochs->driver->view.committed.height &&
           n_working < quorum_size(epochs->roster->members->n);
}

void epochs_give_next(struct epochs *epochs)
{
    const struct kept_proof *next = epochs_after(epochs, core_set(epochs->driver->core)->epoch);
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    struct input input = {.kind = INPUT_EPOCH_PROOF, .from = VALIDATOR_NONE, .epoch_proof = proof};

    if (next != nullptr && epoch_proof_decode(span_of(next->bytes, next->size), proof) == CERT_OK)
        driver_input(epochs->driver, &input);
    free(proof);
}

void epochs_enter(struct epochs *epochs, const struct epoch_proof *proof)
{
    epochs_keep(epochs, proof, false);
    recovery_take_up(epochs);
    /* Not for an old one, which a node passes while it catches up. */
    if (proof->kind == EPOCH_PROOF_RECOVERY &&
        driver_now_ms(epochs->driver) < recovery_expires_at_ms(&proof->recovery))
        pause_end(epochs);
    epoch_roster_enter(epochs, proof);
}
