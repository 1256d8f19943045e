/* The checks of a proof, in the order that docs/reference/proof-format.md gives. */
#include "common/platform/proof/proof.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/platform/json/json_input.h"
#include "common/platform/os/mem.h"
#include "common/platform/proof/observation_proof.h"

enum proof_verdict proof_check_evidence(const struct proof *proof,
                                        const struct lineage_epoch *epoch)
{
    if (proof->has_certificate)
        return inclusion_verify(&epoch->set, &proof->claim, &proof->inclusion);
    return claim_verify((struct claim_signers){&epoch->set, epoch->ids}, &proof->claim,
                        proof->signatures, proof->n_signatures, faulty_max(epoch->set.n) + 1);
}

static json_t *read_text(struct span text, struct error_detail *ret_detail)
{
    json_t *json = nullptr;

    if (text.size > PROOF_FILE_BYTES_MAX) {
        (void)explain(ret_detail, APM_ERR_TOO_LARGE, "it has more than 16 MiB");
        return nullptr;
    }
    return json_input_parse(text, 0, &json, ret_detail) == APM_OK ? json : nullptr;
}

static bool follow_epochs(const struct proof *proof, struct lineage *lineage)
{
    lineage_read(lineage, proof->epochs);
    for (uint32_t i = 0; i < lineage->n; i++)
        if (lineage->epochs[i].set.epoch > proof->epoch ||
            lineage->epochs[i].height > PROOF_NUMBER_MAX)
            return false;
    return lineage->n == json_array_size(proof->epochs) + 1 &&
           lineage_newest(lineage) == proof->epoch;
}

static enum proof_verdict check(const struct proof *proof, struct lineage *lineage,
                                const struct proof_demands *demands, json_t **ret_content)
{
    const struct claim *claim = &proof->claim;

    if (!hash_eq(&proof->chain, &lineage->epochs[0].set.chain))
        return PROOF_OTHER_CHAIN;
    if (!follow_epochs(proof, lineage))
        return PROOF_BAD_EPOCHS;
    enum proof_verdict verdict = proof_check_evidence(proof, &lineage->epochs[lineage->n - 1]);
    if (verdict != PROOF_VALID)
        return verdict;
    /* An empty value needs no content. */
    if (proof->content.size > 0 || claim->kind == CLAIM_OBJECT)
        *ret_content = proof_content_json(proof);
    if (*ret_content == nullptr &&
        (proof->content.size > 0 || (proof->has_certificate && claim->kind == CLAIM_BUNDLE)))
        return PROOF_OTHER_CONTENT;
    if (demands->nonce != nullptr &&
        (!claim_is_of_present(claim) || strcmp(demands->nonce, claim->nonce) != 0))
        return PROOF_WRONG_NONCE;
    return proof->epoch < demands->min_epoch ? PROOF_EPOCH_TOO_OLD : PROOF_VALID;
}

static json_t *verify_json(const json_t *json, const struct genesis *genesis,
                           const struct proof_demands *demands, uint64_t *ret_rules)
{
    struct error_detail detail = {""};
    struct proof *proof = proof_from_json(json, &detail);
    struct lineage lineage;
    json_t *content = nullptr;

    if (proof == nullptr)
        return proof_report_invalid(PROOF_MALFORMED, detail.text);
    lineage_init(&lineage, genesis);
    enum proof_verdict verdict = check(proof, &lineage, demands, &content);
    if (verdict == PROOF_EPOCH_TOO_OLD)
        (void)explain(&detail, APM_OK, "it is of epoch %" PRIu64 "; get a new proof", proof->epoch);
    if (verdict == PROOF_WRONG_NONCE && !claim_is_of_present(&proof->claim))
        (void)explain(&detail, APM_OK, "only the proof of a lease or an object has one");
    json_t *report = verdict == PROOF_VALID ? proof_report_valid(proof, &lineage, content)
                                            : proof_report_invalid(verdict, detail.text);
    *ret_rules = lineage.epochs[lineage.n - 1].set.rules;
    json_decref(content);
    lineage_release(&lineage);
    proof_destroy(&proof);
    return report;
}

json_t *proof_verify(struct span text, const struct genesis *genesis,
                     const struct proof_demands *demands)
{
    struct error_detail detail = {""};
    json_t *json = read_text(text, &detail);

    if (json == nullptr)
        return proof_report_invalid(PROOF_MALFORMED, detail.text);
    const bool has_entries = observation_proof_has_format(json);
    uint64_t rules = 0;
    json_t *report =
        verify_json(has_entries ? json_object_get(json, "anchor") : json, genesis, demands, &rules);
    if (has_entries)
        report = observation_proof_report(json, report, rules);
    json_decref(json);
    return report;
}
