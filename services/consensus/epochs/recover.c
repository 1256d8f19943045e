/* T0's decision who goes on, and from where, brought by an operator because the quorum is lost
 * (EPOCH 7). Whoever brings it needs no right: the signatures in it count. */
#include "services/consensus/epochs/epochs.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/consensus/query/query.h"

static bool read_proof(struct span args, struct epoch_proof *ret_proof)
{
    json_t *owned = admin_args(args);
    bool is_good = recovery_read(json_object_get(owned, "proof"), ret_proof);

    json_decref(owned);
    return is_good;
}

static enum apm_err refuse(struct buf *ret_body, enum apm_err err, const char *text,
                           const char *next)
{
    admin_error_body(ret_body, text, next);
    return err;
}

static enum apm_err check_signatures(struct epochs *epochs, const struct epoch_proof *proof,
                                     struct buf *ret_body)
{
    enum cert_verdict verdict = epoch_proof_verify(core_set(epochs->driver->core), proof);
    char text[160];

    if (verdict == CERT_OK)
        return APM_OK;
    if (recovery_is_other(epochs, proof))
        return refuse(ret_body, APM_ERR_REJECTED,
                      "this node follows another recovery: a second one would split the cluster",
                      "apm2 consensus status");
    (void)snprintf(text, sizeof(text), "the recovery does not hold: %s",
                   verdict == CERT_NO_QUORUM     ? "too few T0 keys have signed it"
                   : verdict == CERT_WRONG_EPOCH ? "a later epoch is in force here already"
                                                 : cert_verdict_text(verdict));
    return refuse(ret_body, APM_ERR_DENIED, text, "apm2 governance show FILE says what is missing");
}

/* Nothing that is committed here is ever taken back. */
static enum apm_err check_place(const struct epochs *epochs, const struct epoch_proof *proof,
                                struct buf *ret_body)
{
    const struct tip *tip = &epochs->driver->view.committed;
    const struct recovery *recovery = &proof->recovery;
    const struct hash root = replica_state_root(epochs->replica);
    char text[160];

    if (recovery->height < tip->height) {
        (void)snprintf(text, sizeof(text),
                       "the recovery begins at height %llu, but this node has committed up to %llu",
                       (unsigned long long)recovery->height, (unsigned long long)tip->height);
        return refuse(ret_body, APM_ERR_REJECTED, text,
                      "make another: apm2 consensus recover --output FILE");
    }
    if (recovery->height > tip->height)
        return APM_OK; /* it has to catch up first, and follows then */
    if (!hash_eq(&recovery->block, &tip->block))
        return refuse(ret_body, APM_ERR_REJECTED, "this node has committed another block there",
                      NULL);
    if (replica_height(epochs->replica) != tip->height)
        return refuse(ret_body, APM_ERR_BUSY, "the last block is not executed yet", "try again");
    if (!hash_eq(&recovery->state_root, &root))
        return refuse(ret_body, APM_ERR_REJECTED,
                      "the recovery names another state than that block has", NULL);
    if (!authority_knows(replica_authority(epochs->replica), &proof->next))
        return refuse(ret_body, APM_ERR_REJECTED,
                      "the recovery names somebody who is no validator now: others join afterwards",
                      "apm2 consensus add-validator");
    return APM_OK;
}

enum apm_err query_recover(struct epochs *epochs, struct span args, struct buf *ret_body)
{
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    struct input input = {.kind = INPUT_EPOCH_PROOF, .from = VALIDATOR_NONE, .epoch_proof = proof};
    enum apm_err err = APM_OK;

    if (epochs->driver->phase != NODE_RUNNING)
        err = refuse(ret_body, APM_ERR_BUSY, "this node is not running consensus yet", "try again");
    else if (!read_proof(args, proof))
        err = refuse(ret_body, APM_ERR_BAD_INPUT, "proof: a signed recovery in hex expected", NULL);
    if (err == APM_OK)
        err = check_signatures(epochs, proof, ret_body);
    if (err == APM_OK)
        err = check_place(epochs, proof, ret_body);
    if (err == APM_OK) {
        LOG_WARN("recovery", F_U64("height", proof->recovery.height),
                 F_U64("epoch", proof->recovery.epoch), F_U64("validators", proof->next.n),
                 F_STR("meaning", "T0 decided who goes on, because the quorum is lost"));
        driver_input(epochs->driver, &input);
        err = admin_body(json_pack("{s:I}", "epoch", (json_int_t)proof->recovery.epoch), ret_body);
    }
    free(proof);
    return err;
}
