/* T0's decision who goes on, and from where, brought by an operator because the quorum is lost
 * (EPOCH 7). Whoever brings it needs no right: the signatures in it count. */
#include "services/consensus/epochs/epochs.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/cert/recovery_expiry.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/query/query.h"

#define MAKE_ANOTHER "make another: apm2 consensus recover --output FILE"

/* The other validators need a few seconds to hear of it. */
constexpr unsigned BEGIN_MS = 15000;

static enum apm_err check_signatures(const struct epochs *epochs, const struct epoch_proof *proof,
                                     struct buf *ret_body)
{
    enum cert_verdict verdict = epoch_proof_verify(core_set(epochs->driver->core), proof);
    char text[160];

    if (verdict == CERT_OK)
        return APM_OK;
    (void)snprintf(text, sizeof(text), "the recovery does not hold: %s",
                   verdict == CERT_NO_QUORUM     ? "too few T0 keys have signed it"
                   : verdict == CERT_WRONG_EPOCH ? "a later epoch is in force here already"
                                                 : cert_verdict_text(verdict));
    return admin_refuse(ret_body, APM_ERR_DENIED, text,
                        "apm2 governance show FILE says what is missing");
}

/* A node that has entered an epoch never signs in an earlier one again, so it must not enter one
 * that cannot get its first block. */
static enum apm_err check_terms(const struct epochs *epochs, const struct epoch_proof *proof,
                                struct buf *ret_body)
{
    uint64_t expires_at_ms = recovery_expires_at_ms(&proof->recovery), rules = proof->next.rules;

    if (expires_at_ms == 0 || rules < RULES_RECOVERY)
        return admin_refuse(ret_body, APM_ERR_REJECTED,
                            "the recovery has no expiry, because an older version of apm2 made it",
                            MAKE_ANOTHER);
    if (driver_now_ms(epochs->driver) + BEGIN_MS >= expires_at_ms)
        return admin_refuse(
            ret_body, APM_ERR_REJECTED,
            "the recovery has expired, or is too close to that for a block to commit",
            MAKE_ANOTHER);
    if (rules > rules_known)
        return admin_refuse(ret_body, APM_ERR_PROGRAM_TOO_OLD,
                            "the recovery names rules that this node's program does not know",
                            "install the newer version of APM2");
    if (rules < core_set(epochs->driver->core)->rules || proof->next.n > MEMBERS_MAX)
        return admin_refuse(
            ret_body, APM_ERR_REJECTED,
            "the recovery names older rules than those in force, or too many validators",
            MAKE_ANOTHER);
    return APM_OK;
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
        return admin_refuse(ret_body, APM_ERR_REJECTED, text, MAKE_ANOTHER);
    }
    if (recovery->height > tip->height)
        return APM_OK; /* it has to catch up first, and follows then */
    if (!hash_eq(&recovery->block, &tip->block))
        return admin_refuse(ret_body, APM_ERR_REJECTED,
                            "this node has committed another block there", nullptr);
    if (replica_height(epochs->replica) != tip->height)
        return admin_refuse(ret_body, APM_ERR_BUSY, "the last block is not executed yet",
                            "try again");
    if (!hash_eq(&recovery->state_root, &root))
        return admin_refuse(ret_body, APM_ERR_REJECTED,
                            "the recovery names another state than that block has", nullptr);
    return APM_OK;
}

static enum apm_err keep_cards(struct epochs *epochs, const struct members *next,
                               const json_t *cards, struct buf *ret_body)
{
    struct error_detail ignored;
    struct card card;

    for (size_t i = 0; i < json_array_size(cards); i++) {
        if (card_from_json(json_array_get(cards, i), &card, &ignored) != APM_OK)
            return admin_refuse(ret_body, APM_ERR_BAD_INPUT, "cards: one is malformed", nullptr);
        uint32_t at = members_pin(next, &card.key, &card.instance);
        if (at == next->n || !card_is_of_member(&card, &next->list[at]) || !card_verify(&card))
            return admin_refuse(ret_body, APM_ERR_REJECTED,
                                "a card is not signed by a validator that the recovery names",
                                MAKE_ANOTHER);
        kept_cards_put(epochs, &card);
    }
    return APM_OK;
}

static enum apm_err follow(struct epochs *epochs, const struct epoch_proof *proof,
                           struct buf *ret_body)
{
    struct input input = {.kind = INPUT_EPOCH_PROOF, .from = VALIDATOR_NONE, .epoch_proof = proof};

    for (uint32_t i = 0; i < proof->next.n; i++)
        if (kept_cards_find(epochs, &proof->next.list[i]) == nullptr)
            return admin_refuse(ret_body, APM_ERR_BAD_INPUT,
                                "the card of a validator that the recovery names is missing",
                                MAKE_ANOTHER);
    LOG_WARN("recovery", F_U64("height", proof->recovery.height),
             F_U64("epoch", proof->recovery.epoch), F_U64("validators", proof->next.n),
             F_STR("meaning", "T0 decided who goes on, and from which block"));
    driver_input(epochs->driver, &input);
    return APM_OK;
}

/* {"proof": hex, "cards": [...], "more": bool}. The cards of many validators do not fit into one
 * query: with "more" the recovery is only checked, and these cards are kept. */
enum apm_err query_recover(struct epochs *epochs, struct query_args *args, struct buf *ret_body)
{
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    const json_t *given = query_json(args);
    enum apm_err err = APM_OK;

    if (epochs->driver->phase != NODE_RUNNING)
        err = admin_refuse(ret_body, APM_ERR_BUSY, "this node is not running consensus yet",
                           "try again");
    else if (!recovery_read(json_object_get(given, "proof"), proof))
        err = admin_refuse(ret_body, APM_ERR_BAD_INPUT, "proof: a signed recovery in hex expected",
                           nullptr);
    if (err == APM_OK)
        err = check_signatures(epochs, proof, ret_body);
    if (err == APM_OK)
        err = check_terms(epochs, proof, ret_body);
    if (err == APM_OK)
        err = check_place(epochs, proof, ret_body);
    if (err == APM_OK)
        err = keep_cards(epochs, &proof->next, json_object_get(given, "cards"), ret_body);
    if (err == APM_OK && !json_is_true(json_object_get(given, "more")))
        err = follow(epochs, proof, ret_body);
    if (err == APM_OK)
        err = admin_body(json_pack("{s:I}", "epoch", (json_int_t)proof->recovery.epoch), ret_body);
    free(proof);
    return err;
}
