/*
 * prove - this validator's part in a proof (docs/proofs.md): it signs a claim, and for a record it
 * may add a quorum's certificate.
 *
 * `lease_proof` takes "namespace", "resource" and "nonce", and `object_proof` has "name" instead of
 * "resource". `record_proof` takes the arguments of `event_get`, and "certificate": "small" or
 * "any". All answer {"signed": a proof with one signature}, without epochs, and "knows_parties",
 * which clients of 0.5.0 require.
 * For a record there may be "certified", a proof with a certificate, and for an object its "value"
 * in hex. With "content_from": OFFSET, `record_proof` answers {"size", "piece"} of the bundle or
 * derived event instead. It needs the right to read that bundle or event, except for an anchor
 * with a sealed cut. With "party": true, each of the three claims names who acted.
 */
#ifndef APM2_PROVE_H
#define APM2_PROVE_H

#include "common/platform/ledger/query/ledger_view.h"
#include "common/platform/proof/record_proof.h"
#include "common/pure/ledger/records.h"
#include "services/consensus/query/query.h"
#include "services/consensus/reads/reads.h"

/* Proofs of the state wait while the signer has this many claims, because votes queue behind them.
 */
#define PROVE_SIGNING_MAX 4u

/* ---- prove_sign.c ---- */

/* Signs and answers. `own` has the numbers of a lease. Consumes `more`, the further members of the
 * answer, which may be nullptr. */
void prove_sign(struct reads *reads, const struct asker *asker, const struct claim *claim,
                const struct claim_signature *own, json_t *more);

/* ---- prove_state.c ---- */

/* Of a lease or an object. The read is current. */
void prove_state(struct reads *reads, const struct asker *asker, enum claim_kind kind,
                 struct query_args *args);

/* ---- prove_record.c ---- */

struct prove_wish {
    bool is_content, wants_party;
    uint64_t content_from;
    size_t certificate_bytes; /* the most that its leaves may take; 0: no certificate */
};
struct prove_wish prove_wish_of(struct query_args *args);

/* Answers in any case, perhaps later. It counts as a lookup until then. */
void prove_record(struct reads *reads, const struct asker *asker, const struct prove_wish *wish,
                  const struct prove_target *target);

/* ---- lookup.c ---- */

/* The outcome of a bundle, or a record; or their proof. With "only_time", an asker that reads by
 * prefix gets the time of any record, and nothing else. */
void lookup_begin(struct reads *reads, const struct asker *asker, enum query_id subject,
                  struct query_args *args);

/* ---- prove_job.c: the work that prove_record.c begins and prove_certificate.c continues ---- */

struct proving {
    struct reads *reads;
    struct asker asker;
    struct record_proof made;
    struct ledger names; /* the namespaces when the work began */
    size_t certificate_bytes;
    uint64_t next_height, asked_height; /* of the blocks up to the cited one */
    struct hash cited_chain;
};

/* The job counts as a lookup until it is released. */
struct proving *proving_new(struct reads *reads, const struct asker *asker,
                            const struct prove_wish *wish);
void proving_release(struct proving *job);
/* Signs the claim, and releases the job. */
void proving_end(struct proving *job, bool has_certificate);

/* The claim's own block is appended. Calls proving_end. */
void prove_certificate(struct proving *job);

#endif
