/* certificate: a QC, CC or entry by itself, from a validator that is ahead of us. */
#include "services/consensus/node.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

/* Peers send their newest QC whenever a heartbeat shows us a step behind, so under load several a
 * second arrive from each, mostly after we have gone on. Checking them would cost a quorum of
 * signatures for each peer. */
static void on_qc(struct node *node, uint32_t from, struct span body)
{
    struct qc qc;
    struct input input = {.kind = INPUT_QC, .from = from, .qc = &qc};

    if (qc_decode(body, &qc) == CERT_OK && core_has_outgrown(node->driver.core, &qc))
        return;
    if (verify_qc(&node->verifier, from, body, &qc))
        driver_input(&node->driver, &input);
}

static void on_cc(struct node *node, uint32_t from, struct span body)
{
    struct cc cc;
    struct input input = {.kind = INPUT_CC, .from = from, .cc = &cc};

    if (!verify_cert(&node->verifier, from, cc_decode(body, &cc), "cc") ||
        !peers_is_of_epoch(&node->peers, from, cc.rank.epoch) ||
        rank_cmp(cc.rank, node->driver.view.committed.rank) <= 0)
        return;
    if (verify_cert(&node->verifier, from, cc_verify(core_set(node->driver.core), &cc), "cc"))
        driver_input(&node->driver, &input);
}

/* An entry that only says "root" is of no use by itself. */
static uint64_t epoch_of(const struct entry *entry)
{
    return entry->kind == ENTRY_TC ? entry->tc.term.epoch : entry->handoff_qc.rank.epoch;
}

static void on_entry(struct node *node, uint32_t from, struct span body)
{
    struct entry entry;
    struct input input = {.kind = INPUT_ENTRY, .from = from, .entry = &entry};

    if (verify_cert(&node->verifier, from, entry_decode(body, &entry), "entry") &&
        (entry.kind == ENTRY_TC || entry.kind == ENTRY_HANDOFF) &&
        peers_is_of_epoch(&node->peers, from, epoch_of(&entry)) &&
        verify_cert(&node->verifier, from, entry_verify(core_set(node->driver.core), &entry),
                    "entry"))
        driver_input(&node->driver, &input);
}

/* A recovery far ahead may be signed by T0 keys of which this node has yet to learn. */
static enum cert_verdict check_epoch_proof(const struct node *node, const struct epoch_proof *proof)
{
    enum cert_verdict verdict = epoch_proof_verify(core_set(node->driver.core), proof);
    bool is_far = epoch_proof_epoch(proof) > node->driver.view.term.epoch + 1;

    return verdict != CERT_OK && is_far ? CERT_WRONG_EPOCH : verdict;
}

static void on_epoch_proof(struct node *node, uint32_t from, struct span body)
{
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    struct input input = {.kind = INPUT_EPOCH_PROOF, .from = from, .epoch_proof = proof};

    if (verify_cert(&node->verifier, from, epoch_proof_decode(body, proof), "epoch proof") &&
        proof->kind != EPOCH_PROOF_NONE && !recovery_is_other(&node->epochs, proof) &&
        epoch_proof_epoch(proof) > node->driver.view.term.epoch &&
        verify_cert(&node->verifier, from, check_epoch_proof(node, proof), "epoch proof")) {
        epochs_hear(&node->epochs, proof);
        driver_input(&node->driver, &input);
    }
    free(proof);
}

void on_certificate(struct node *node, uint32_t from, const struct wire_certificate *message,
                    struct span)
{
    if (message->kind == CERTIFICATE_QC)
        on_qc(node, from, message->body);
    else if (message->kind == CERTIFICATE_CC)
        on_cc(node, from, message->body);
    else if (message->kind == CERTIFICATE_ENTRY)
        on_entry(node, from, message->body);
    else if (message->kind == CERTIFICATE_EPOCH)
        on_epoch_proof(node, from, message->body);
    else
        peers_refuse(&node->peers, from, LABEL_malformed, "certificate of an unknown kind");
}
