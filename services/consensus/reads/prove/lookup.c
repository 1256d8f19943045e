/* event_get: the outcome of a bundle or the content of a record, read back from the store. */
#include "services/consensus/reads/reads.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/schema/record_json.h"
#include "common/pure/governance/rules.h"
#include "common/pure/ledger/records.h"
#include "common/pure/stream/eras.h"
#include "services/consensus/query/query.h"
#include "services/consensus/reads/prove/prove.h"
#include "services/consensus/authority/query/party_query.h"
#include "services/consensus/reads/prove/record_right.h"

struct lookup {
    struct reads *reads;
    struct asker asker;
    bool is_record; /* else a bundle */
    struct hash bundle;
    char space[ID_BYTES_MAX + 1];
    uint64_t seq;
    uint64_t height;
    uint64_t index; /* as the store's finder says */
    bool had_floor; /* when it began: blocks may be refilled meanwhile */
    bool is_answered;
    bool is_proof;
    bool wants_only_time;
    struct prove_wish wish;
};

static void answer(struct lookup *lookup, enum apm_err err, json_t *body)
{
    struct buf text;

    buf_init(&text, LARGE_JSON_BYTES_MAX);
    if (body != nullptr && admin_body(body, &text) != APM_OK)
        err = APM_ERR_TOO_LARGE;
    reads_answer(lookup->reads, &lookup->asker, err, buf_span(&text));
    buf_release(&text);
    lookup->is_answered = true;
}

static void release(struct lookup *lookup)
{
    lookup->reads->n_lookups--;
    free(lookup);
}

static void refuse(struct lookup *lookup, enum apm_err err, const char *message)
{
    answer(lookup, err, json_pack("{s:s}", "message", message));
}

/* Another node may still have it. */
static void refuse_pruned(struct lookup *lookup)
{
    const struct anchor *floor = store_floor(lookup->reads->store);
    const uint64_t first_seq =
        anchor_first_seq(floor, span_of(lookup->space, strlen(lookup->space)));
    char text[256];

    if (lookup->is_record)
        (void)snprintf(text, sizeof(text),
                       "this node has pruned the blocks up to %llu: its first record of %s is %llu",
                       (unsigned long long)floor->height, lookup->space,
                       (unsigned long long)first_seq);
    else
        (void)snprintf(text, sizeof(text),
                       "the bundle is in none of the blocks %llu to %llu, and this node has pruned "
                       "the earlier ones",
                       (unsigned long long)floor->height + 1,
                       (unsigned long long)lookup->reads->driver->view.executed_height);
    json_t *body = json_pack(
        "{s:s, s:s, s:I}", "message", text, "hint",
        "ask a node that keeps more of the ledger, with --node, or read an archive with --archive",
        "floor", (json_int_t)floor->height);
    if (lookup->is_record)
        json_object_set_new(body, "first_seq", json_integer((json_int_t)first_seq));
    answer(lookup, APM_ERR_PRUNED, body);
}

/* Executed: a quorum vouches for its outcome too, by a checkpoint or a later block. */
static const char *state_of(const struct lookup *lookup)
{
    const struct core_view *view = &lookup->reads->driver->view;
    bool is_vouched =
        view->checkpoint_height >= lookup->height || view->committed.height > lookup->height;

    return is_vouched ? "executed" : "ordered";
}

/* ---- the block that holds it ---- */

static void prove(struct lookup *lookup, const struct looked_up *at, struct span space)
{
    const struct prove_target target = {
        &at->records, lookup->is_record ? nullptr : &at->block.bundles[lookup->index], space,
        lookup->index};

    prove_record(lookup->reads, &lookup->asker, &lookup->wish, &target);
    lookup->is_answered = true;
}

static bool may_read(const struct lookup *lookup, const struct looked_up *at,
                     const struct read_scope *scope)
{
    if (lookup->wants_only_time)
        return read_right_allows(scope, &(struct read_item){.subject = SUBJECT_ACTIVITY});
    if (!lookup->is_record)
        return record_right_to_bundle(scope, &at->block.bundles[lookup->index]);
    return record_right_to_record(scope, &at->records,
                                  span_of(lookup->space, strlen(lookup->space)), lookup->index);
}

static void answer_from(struct lookup *lookup, struct looked_up *at)
{
    struct span space = span_of(lookup->space, strlen(lookup->space));
    struct records walk = at->records;
    struct record record;

    at->tells_parties = authority_tells_parties(replica_authority(lookup->reads->replica));
    if (!lookup->is_record && lookup->index >= at->block.n_bundles)
        return;
    if (!lookup->is_record)
        space = at->block.bundles[lookup->index].body.space;
    const struct read_scope scope = reads_scope(lookup->reads, &lookup->asker, space);
    if (lookup->is_proof) {
        prove(lookup, at, space); /* it checks the right itself */
    } else if (!may_read(lookup, at, &scope)) {
        reads_refuse_scope(lookup->reads, &lookup->asker, &scope);
        lookup->is_answered = true;
    } else if (lookup->wants_only_time && scope.extent == EXTENT_PREFIXES) {
        answer(lookup, APM_OK, json_pack("{s:I}", "time_ms", (json_int_t)at->time_ms));
    } else if (!lookup->is_record) {
        answer(lookup, APM_OK, record_json_of_bundle(at, lookup->index, state_of(lookup)));
    } else if (records_find(&walk, space, lookup->index, &record)) {
        answer(lookup, APM_OK, record_json(at, lookup->seq, &record));
    }
}

/* If this returns without an answer, the block does not match what the store said about it. */
static void on_row(void *context, const struct store_committed *row)
{
    struct lookup *lookup = context;
    const struct blobs *bundles = &row->block.bundles;
    struct looked_up at = {.id = row->block.id, .time_ms = row->time_ms};
    uint64_t since_ms = clock_mono_ms();

    if (bundles->n > BLOCK_BUNDLES_MAX || row->block.height != lookup->height)
        return;
    struct bundle_view *views = mem_new(bundles->n + 1, sizeof(*views));
    at.block = (struct ledger_block){lookup->height, views, bundles->n};
    if (bundle_parse_all(bundles, &lookup->reads->roster->genesis->chain, views) &&
        records_begin(&at.records, replica_ledger(lookup->reads->replica), &at.block,
                      row->outcomes) == RECORDS_OK)
        answer_from(lookup, &at);
    free(views);
    reads_worked(lookup->reads, since_ms);
}

static void on_done(void *context, enum apm_err err)
{
    struct lookup *lookup = context;

    if (err == APM_ERR_PRUNED)
        refuse_pruned(lookup);
    else if (!lookup->is_answered)
        refuse(lookup, err == APM_OK ? APM_ERR_CORRUPT : err, "its block cannot be read");
    release(lookup);
}

/* What it means for a client that waits: the bundle may still come, or never will. */
static void refuse_absent(struct lookup *lookup)
{
    const struct reads *reads = lookup->reads;
    unsigned long long height = (unsigned long long)reads->driver->view.executed_height;
    char text[200];

    if (lookup->is_record && !authority_has_space(replica_authority(reads->replica),
                                                  span_of(lookup->space, strlen(lookup->space))))
        (void)snprintf(text, sizeof(text), "no namespace \"%s\"", lookup->space);
    else if (lookup->is_record)
        (void)snprintf(text, sizeof(text), "the namespace has no record with this number yet");
    else if (mempool_seen(reads->mempool, &lookup->bundle) == MEMPOOL_DUPLICATE)
        (void)snprintf(text, sizeof(text), "the bundle waits for a block, at height %llu", height);
    else
        (void)snprintf(text, sizeof(text),
                       "no such bundle is committed up to height %llu; once its expiry height has "
                       "passed, it never will be",
                       height);
    refuse(lookup, APM_ERR_NOT_FOUND, text);
}

/* A bundle's id does not tell its age. */
static bool may_be_pruned(const struct lookup *lookup)
{
    const struct reads *reads = lookup->reads;

    return !lookup->is_record && (lookup->had_floor || store_floor(reads->store)->height > 0) &&
           mempool_seen(reads->mempool, &lookup->bundle) != MEMPOOL_DUPLICATE;
}

static void on_found(void *context, enum apm_err err, uint64_t height, uint64_t index)
{
    struct lookup *lookup = context;
    struct store_range range = {.from_height = height, .max_blocks = 1, .max_bytes = 1};
    struct store_reader reader = {.context = lookup, .row = on_row, .done = on_done};

    lookup->height = height;
    lookup->index = index;
    if (err == APM_OK)
        err = store_read_range(lookup->reads->store, &range, &reader);
    if (err == APM_OK)
        return;
    if (err == APM_ERR_PRUNED || (err == APM_ERR_NOT_FOUND && may_be_pruned(lookup)))
        refuse_pruned(lookup);
    else if (err == APM_ERR_NOT_FOUND)
        refuse_absent(lookup);
    else
        refuse(lookup, err, "the database does not answer");
    release(lookup);
}

/* A client accepts only a proof of the number that it has asked for, so it has to ask again. */
static enum apm_err refuse_proof_by_token(struct lookup *lookup, uint64_t seq)
{
    char text[160];

    (void)snprintf(text, sizeof(text),
                   "%llu is the token of record %llu; ask for the proof with that record's number",
                   (unsigned long long)lookup->seq, (unsigned long long)seq);
    refuse(lookup, APM_ERR_NOT_FOUND, text);
    return APM_ERR_NOT_FOUND;
}

static enum apm_err refuse_ambiguous(struct lookup *lookup, uint64_t of_token)
{
    char text[320];

    (void)snprintf(text, sizeof(text), ERAS_AMBIGUOUS_TEXT ", or set by_number in a program",
                   (unsigned long long)lookup->seq, (unsigned long long)of_token);
    refuse(lookup, APM_ERR_BAD_INPUT, text);
    return APM_ERR_BAD_INPUT;
}

/* Until the tokens first jump, a token is its record's number, and programs rely on that. So a
 * `seq` that no record has may be a token. After a short jump, such as an import from etcd makes,
 * the numbers catch up with the tokens, and a `seq` that can mean two records is refused. That
 * includes the number of the next record, for which a reader may be waiting. Errors are answered
 * here. */
static enum apm_err resolve_token(struct lookup *lookup, bool is_token)
{
    const struct replica *replica = lookup->reads->replica;
    const struct authority *authority = replica_authority(replica);
    struct span space = span_of(lookup->space, strlen(lookup->space));
    const struct ledger_head *head = ledger_find(replica_ledger(replica), space);
    uint64_t seq = lookup->seq;

    if (head == nullptr)
        return APM_OK;
    enum token_origin origin = authority_find_token(authority, space, seq, &seq);
    if (!is_token && seq != lookup->seq && lookup->seq <= head->n_records &&
        authority_parameters(authority)->rules_version >= RULES_CLEAR_NUMBERS)
        return refuse_ambiguous(lookup, seq);
    if (!is_token && lookup->seq < head->n_records)
        return APM_OK;
    if (lookup->is_proof && !is_token)
        return seq < head->n_records ? refuse_proof_by_token(lookup, seq) : APM_OK;
    if (origin == TOKEN_OF_RECORD || !is_token) {
        lookup->seq = seq;
        return APM_OK;
    }
    refuse(lookup, APM_ERR_NOT_FOUND,
           origin == TOKEN_CUT ? "no record has this token: if it was granted, a recovery or a "
                                 "restore has cut that history"
                               : "this token is from too many restarts or recoveries ago: name the "
                                 "record by its number");
    return APM_ERR_NOT_FOUND;
}

static enum apm_err find_record(struct lookup *lookup, struct query_args *args,
                                const struct store_finder *finder)
{
    bool is_token = query_has(args, "token");

    lookup->is_record = true;
    lookup->seq = query_u64(args, is_token ? "token" : "seq", UINT64_MAX);
    if (!query_has(args, "namespace"))
        memcpy(lookup->space, NAMESPACE_KERNEL, sizeof(NAMESPACE_KERNEL));
    else if (!query_text(args, "namespace", lookup->space))
        return APM_ERR_BAD_INPUT;
    if (lookup->seq > INT64_MAX)
        return APM_ERR_BAD_INPUT;
    struct span space = span_of(lookup->space, strlen(lookup->space));
    /* Only gateways ask for the time alone, and they always mean a number. */
    const bool is_number = !is_token && (query_flag(args, "by_number") || lookup->wants_only_time);
    enum apm_err err = is_number ? APM_OK : resolve_token(lookup, is_token);
    return err == APM_OK ? store_find_record(lookup->reads->store, space, lookup->seq, finder)
                         : err;
}

void lookup_begin(struct reads *reads, const struct asker *asker, enum query_id subject,
                  struct query_args *args)
{
    struct lookup *lookup = mem_new(1, sizeof(*lookup));
    struct store_finder finder = {.context = lookup, .found = on_found};
    enum apm_err err;

    *lookup = (struct lookup){.reads = reads, .asker = *asker};
    lookup->had_floor = store_floor(reads->store)->height > 0;
    lookup->is_proof = subject == QUERY_record_proof;
    lookup->wants_only_time = query_flag(args, "only_time");
    if (lookup->is_proof)
        lookup->wish = prove_wish_of(args);
    reads->n_lookups++;
    if (query_hash(args, "bundle", &lookup->bundle))
        err = store_find_bundle(lookup->reads->store, &lookup->bundle, &finder);
    else
        err = find_record(lookup, args, &finder);
    if (err == APM_OK)
        return;
    if (err == APM_ERR_PRUNED)
        refuse_pruned(lookup);
    else if (!lookup->is_answered)
        refuse(lookup, err,
               err == APM_ERR_BAD_INPUT ? "bundle: must be 64 hex digits; or a namespace and a seq"
                                        : "the database does not answer");
    release(lookup);
}
