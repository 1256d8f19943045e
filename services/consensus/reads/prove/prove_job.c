/* The beginning and the end of the work on a proof of a record. */
#include "services/consensus/reads/prove/prove.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

struct proving *proving_new(struct reads *reads, const struct asker *asker,
                            const struct prove_wish *wish)
{
    struct proving *job = mem_new(1, sizeof(*job));
    const struct ledger *ledger = replica_ledger(reads->replica);

    reads->n_lookups++;
    job->reads = reads;
    job->asker = *asker;
    record_proof_init(&job->made, &reads->roster->genesis->chain);
    job->names.n = ledger->n;
    memcpy(job->names.heads, ledger->heads, ledger->n * sizeof(ledger->heads[0]));
    job->certificate_bytes = wish->certificate_bytes;
    return job;
}

void proving_release(struct proving *job)
{
    job->reads->n_lookups--;
    record_proof_release(&job->made);
    free(job);
}

void proving_end(struct proving *job, bool has_certificate)
{
    prove_sign(job->reads, &job->asker, &job->made.proof.claim,
               &(struct claim_signature){.height = 0},
               has_certificate ? json_pack("{s:o}", "certified", proof_to_json(&job->made.proof))
                               : nullptr);
    proving_release(job);
}
