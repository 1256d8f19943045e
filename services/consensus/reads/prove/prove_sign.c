/* The signer signs a claim between its votes. */
#include "services/consensus/reads/prove/prove.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

struct signing {
    struct reads *reads;
    struct asker asker;
    struct proof proof;
    json_t *more;
};

static void on_signed(void *context, uint64_t, const struct sig *signature)
{
    struct signing *signing = context;
    struct buf body;

    signing->reads->n_signing--;
    signing->proof.signatures[0].sig = *signature;
    buf_init(&body, LARGE_JSON_BYTES_MAX);
    json_t *json =
        json_pack("{s:o, s:b}", "signed", proof_to_json(&signing->proof), "knows_parties", 1);
    if (signing->more != nullptr)
        (void)json_object_update_new(json, signing->more);
    enum apm_err err = admin_body(json, &body);
    reads_answer(signing->reads, &signing->asker, err, buf_span(&body));
    buf_release(&body);
    free(signing);
}

void prove_sign(struct reads *reads, const struct asker *asker, const struct claim *claim,
                const struct claim_signature *own, json_t *more)
{
    const struct validator_set *set = core_set(reads->driver->core);
    struct signing *signing = mem_new(1, sizeof(*signing));
    struct statement statement = {
        .size = APPROVAL_STATEMENT_BYTES, .context = signing, .done = on_signed};
    struct proof *proof = &signing->proof;

    signing->reads = reads;
    signing->asker = *asker;
    signing->more = more;
    proof->chain = set->chain;
    proof->epoch = set->epoch;
    proof->claim = *claim;
    proof->signatures[proof->n_signatures++] = *own;
    memcpy(proof->signatures[0].validator, reads->roster->card.id, sizeof(own->validator));
    claim_statement(&set->chain, set->epoch, claim, own, statement.bytes);
    if (reads->driver->view.self == VALIDATOR_NONE) {
        reads_refuse(reads, asker, APM_ERR_NOT_CURRENT, "this node is not a validator now",
                     "ask another node");
    } else if (!statements_ask(reads->statements, &statement)) {
        reads_refuse(reads, asker, APM_ERR_BUSY, "the signer has no time now", "try again");
    } else {
        reads->n_signing++;
        return;
    }
    json_decref(more);
    free(signing);
}
