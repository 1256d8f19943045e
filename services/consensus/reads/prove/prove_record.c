/* record_proof: the claim about a stored record or bundle. It is signed only if the block's records
 * lead from the stored hash chain before the block to the one after it, so a damaged row is never
 * signed. */
#include "services/consensus/reads/prove/prove.h"

#include "services/consensus/query/query.h"
#include "services/consensus/authority/query/party_query.h"
#include "common/pure/ledger/record_party.h"
#include "common/pure/base/must.h"
#include "services/consensus/reads/prove/record_right.h"

/* No proof of 4 KB has room for more. */
#define SMALL_CERTIFICATE_BYTES (2u * KIB)

struct prove_wish prove_wish_of(struct query_args *args)
{
    struct prove_wish wish = {.is_content = query_has(args, "content_from"),
                              .wants_party = query_flag(args, "party"),
                              .content_from = query_u64(args, "content_from", 0)};
    char size[ID_BYTES_MAX + 1];

    if (query_text(args, "certificate", size) && !wish.wants_party) /* it covers no party */
        wish.certificate_bytes =
            strcmp(size, "any") == 0 ? INCLUSION_BYTES_MAX : SMALL_CERTIFICATE_BYTES;
    return wish;
}

/* ---- the hash chain ---- */

static void fail(struct proving *job, enum apm_err err)
{
    if (err == APM_ERR_CORRUPT)
        reads_refuse(job->reads, &job->asker, err,
                     "the stored block does not match this node's ledger",
                     "apm2 ledger verify-chain");
    else
        reads_refuse(job->reads, &job->asker, err,
                     err == APM_ERR_PRUNED ? apm_err_text(err) : "the database does not answer",
                     nullptr);
    proving_release(job);
}

static void on_heads_after(void *context, enum apm_err err, const struct ledger_view_heads *heads)
{
    struct proving *job = context;
    uint32_t place = err == APM_OK ? record_proof_place(&job->made, heads->at, heads->n) : 0;

    if (err != APM_OK)
        fail(job, err);
    else if (place == heads->n || !hash_eq(&heads->at[place].chain, &job->made.chain))
        fail(job, APM_ERR_CORRUPT);
    else
        prove_certificate(job);
}

static void on_heads_before(void *context, enum apm_err err, const struct ledger_view_heads *heads)
{
    struct proving *job = context;
    struct claim *claim = &job->made.proof.claim;

    if (err == APM_OK) {
        uint32_t place = record_proof_place(&job->made, heads->at, heads->n);
        if (place < heads->n) {
            job->made.next_seq = heads->at[place].n_records;
            job->made.chain = heads->at[place].chain;
        }
        claim->seq = job->made.next_seq + job->made.first;
        record_proof_append(&job->made, claim->height);
        err = store_read_heads(job->reads->store, claim->height,
                               &(struct store_heads_reader){job, &job->names, on_heads_after});
    }
    if (err != APM_OK)
        fail(job, err);
}

/* ---- the claim ---- */

static void send_content(struct reads *reads, const struct asker *asker,
                         const struct record *record, uint64_t from)
{
    const struct span content = record->bundle != nullptr ? record->bundle->bytes : record->event;
    size_t at = from < content.size ? from : content.size;
    size_t size = content.size - at < PROOF_PIECE_BYTES ? content.size - at : PROOF_PIECE_BYTES;
    struct buf body;

    buf_init(&body, JSON_BYTES_MAX);
    enum apm_err err = admin_body(json_pack("{s:I, s:o}", "size", (json_int_t)content.size, "piece",
                                            proof_base64_json(span_of(content.data + at, size))),
                                  &body);
    reads_answer(reads, asker, err, buf_span(&body));
    buf_release(&body);
}

/* A sealed cut names no namespace, and every tenant needs this record to prove its observations. */
static bool is_sealed_anchor(const struct record *record)
{
    union event_payload payload;
    struct wire_sealed_cut cut;
    struct wire_event event;

    return record->code == OUTCOME_APPLIED && record->bundle != nullptr &&
           record->bundle->events.n == 1 &&
           wire_decode_as(WIRE_event, record->event, &event) == WIRE_OK &&
           event_type_of(event.type) == EVENT_ObservationsAnchored &&
           event_payload_decode(EVENT_ObservationsAnchored, event.payload, &payload).verdict ==
               PAYLOAD_OK &&
           wire_decode_as(WIRE_sealed_cut, payload.ObservationsAnchored.cut, &cut) == WIRE_OK;
}

/* Where the block names no party, the state may know for whom the signer has worked. */
static void take_party(struct proving *job, const struct records *start,
                       const struct record *record)
{
    const struct attribution attribution = attribution_find(start, record);
    struct key signers[PARTY_SIGNERS_MAX];
    struct party party = record_party(record, &attribution, signers);

    if (!party_is_set(&party) && record->bundle != nullptr) {
        const struct key *signer = &record->bundle->body.actor;
        const struct key_tenure tenure =
            authority_tenure(replica_authority(job->reads->replica), record->space, signer);
        party = party_of_tenure(
            signer, &tenure, record->code != OUTCOME_KEY_ROTATED_AWAY ? start->block->height : 0);
    }
    MUST(claim_set_party(&job->made.proof.claim, &party));
}

/* The proof of a record can hold its whole bundle. */
static bool may_read(const struct read_scope *scope, const struct prove_target *target,
                     const struct record *first)
{
    if (first->bundle != nullptr)
        return record_right_to_bundle(scope, first->bundle) || is_sealed_anchor(first);
    return record_right_to_record(scope, target->records, first->space, target->index);
}

void prove_record(struct reads *reads, const struct asker *asker, const struct prove_wish *wish,
                  const struct prove_target *target)
{
    struct records walk = *target->records;
    struct record first;

    if (reads->driver->phase == NODE_LOADING) {
        reads_refuse(reads, asker, APM_ERR_NOT_CURRENT, "this node is still loading its blocks",
                     "try again shortly, or ask another node");
        return;
    }
    if (!record_proof_first(target, &first)) {
        reads_refuse(reads, asker, APM_ERR_CORRUPT, "its block cannot be read", nullptr);
        return;
    }
    const struct read_scope scope = reads_scope(reads, asker, first.space);
    if (!may_read(&scope, target, &first)) {
        reads_refuse_scope(reads, asker, &scope);
    } else if (wish->is_content) {
        send_content(reads, asker, &first, wish->content_from);
    } else {
        struct proving *job = proving_new(reads, asker, wish);
        if (!read_right_allows(&scope, &(struct read_item){.subject = SUBJECT_EVERYTHING}))
            job->certificate_bytes = 0; /* it would show the neighbouring records */
        record_proof_claim(&job->made, target, &first);
        if (wish->wants_party)
            take_party(job, target->records, &first);
        record_proof_collect(&job->made, &walk);
        enum apm_err err =
            store_read_heads(reads->store, job->made.proof.claim.height - 1,
                             &(struct store_heads_reader){job, &job->names, on_heads_before});
        if (err != APM_OK)
            fail(job, err);
    }
}
