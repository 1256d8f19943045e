#include "services/anti-entropy/blocks/ledger_serve.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/ledger/ledger_proof.h"
#include "common/pure/ledger/records.h"

/* One question while its answer is read. */
struct ledger_question {
    struct ledger_server *server;
    uint32_t from;
    char space[ID_BYTES_MAX + 1];
    uint64_t request;
    uint64_t low;          /* of the points */
    uint64_t proof_height; /* the newest block that may prove; 0: no proof is wanted */
    struct ledger_view_points points;
    struct wire_records_query records;
    /* Of the block that proves: */
    uint8_t header[HEADER_BYTES_MAX], certificate[QC_BYTES_MAX];
    struct wire_ledger_proof proof;
};

/* Questions beyond a peer's share, and about unknown namespaces, get no answer. */
static struct ledger_question *question_new(struct ledger_server *server, uint32_t from,
                                            struct span space)
{
    if (!feed_store_is_loaded(server->store) ||
        ledger_find(server->roster->ledgers, space) == nullptr ||
        server->n_questions[from] >= SERVE_LEDGER_MAX)
        return nullptr;
    struct ledger_question *question = mem_new(1, sizeof(*question));
    question->server = server;
    question->from = from;
    memcpy(question->space, space.data, space.size);
    server->n_questions[from]++;
    return question;
}

static void question_end(struct ledger_question *question)
{
    question->server->n_questions[question->from]--;
    free(question);
}

/* A peer gets no answer then, and asks another time. */
static void question_fail(struct ledger_question *question, enum apm_err err)
{
    struct ledger_server *server = question->server;
    bool is_own = question->from == server->roster->self;

    question_end(question);
    if (is_own)
        server->own.failed(server->own.context, err);
}

static struct span space_of(const struct ledger_question *question)
{
    return span_of(question->space, strlen(question->space));
}

static void answer(struct ledger_server *server, uint32_t to, enum wire_id id, const void *message)
{
    if (to == server->roster->self)
        server->own.answered(server->own.context, id, message);
    else
        (void)data_peers_send(server->peers, to, id, message);
}

static void answer_pruned(struct ledger_question *question, uint64_t floor)
{
    struct ledger_server *server = question->server;
    const uint32_t to = question->from;
    const struct wire_pruned pruned = {question->request, floor, 0};

    question_end(question);
    answer(server, to, WIRE_pruned, &pruned);
}

/* ---- heads ---- */

static void answer_heads(struct ledger_question *question, struct span proof)
{
    struct ledger_server *server = question->server;
    const struct ledger_view_points *points = &question->points;
    const uint32_t to = question->from;
    const struct wire_ledger_heads heads = {
        .request = question->request,
        .chain = server->roster->genesis->chain,
        .top = points->top,
        .high = points->high,
        .n_records = points->n_records,
        .chains = span_of(points->chains, points->n * sizeof(struct hash)),
        .proof = proof,
    };

    answer(server, to, WIRE_ledger_heads, &heads);
    question_end(question);
}

static void on_heads(void *context, enum apm_err err, const struct ledger_view_heads *heads)
{
    struct ledger_question *question = context;
    uint8_t bytes[LEDGER_PROOF_BYTES_MAX];
    struct merkle_path path;

    if (err != APM_OK) {
        question_fail(question, err);
        return;
    }
    uint32_t index = 0;
    while (index < heads->n && !span_eq(heads->at[index].space, space_of(question)))
        index++;
    if (index == heads->n) {
        answer_heads(question, (struct span){0}); /* it was made after that height */
        return;
    }
    ledger_proof_place(heads->at, heads->n, index, &path, &question->proof);
    question->proof.authority_root = heads->authority_root;
    question->proof.ledger_root = heads->ledger_root;
    size_t size = wire_encode(WIRE_ledger_proof, &question->proof, bytes, sizeof(bytes));
    answer_heads(question, span_of(bytes, size));
}

/* The height whose state the block cites; 0: none. */
static uint64_t keep_proof(struct ledger_question *question,
                           const struct ledger_view_proven *proven)
{
    struct wire_proposal proposal;
    struct wire_header header;

    if (wire_decode_as(WIRE_proposal, proven->proposal, &proposal) != WIRE_OK ||
        wire_decode_as(WIRE_header, proposal.header, &header) != WIRE_OK ||
        proven->proof.size > sizeof(question->certificate))
        return 0;
    memcpy(question->header, proposal.header.data, proposal.header.size);
    memcpy(question->certificate, proven->proof.data, proven->proof.size);
    question->proof.header = span_of(question->header, proposal.header.size);
    question->proof.certificate = span_of(question->certificate, proven->proof.size);
    return header.prev_height;
}

static void on_proven(void *context, enum apm_err err, const struct ledger_view_proven *proven)
{
    struct ledger_question *question = context;
    const struct store_ledger_reader reader = {.context = question, .heads = on_heads};
    uint64_t cited = err == APM_OK ? keep_proof(question, proven) : 0;

    if (err == APM_OK && (cited == 0 || cited < question->points.floor)) {
        answer_heads(question, (struct span){0});
        return;
    }
    if (err == APM_OK)
        err = feed_store_read_heads(question->server->store, question->server->roster->ledgers,
                                    cited, &reader);
    if (err != APM_OK)
        question_fail(question, err);
}

static uint64_t lowest_point(uint64_t low, const struct ledger_view_points *points)
{
    return points->high > low && points->n > 0 ? low + (points->high - low) / points->n
                                               : points->high;
}

static void on_points(void *context, enum apm_err err, const struct ledger_view_points *points)
{
    struct ledger_question *question = context;
    const struct store_ledger_reader reader = {.context = question, .proven = on_proven};

    if (err == APM_OK && lowest_point(question->low, points) < points->floor) {
        answer_pruned(question, points->floor);
        return;
    }
    if (err == APM_OK)
        question->points = *points;
    if (err == APM_OK && question->proof_height == 0) {
        answer_heads(question, (struct span){0});
        return;
    }
    if (err == APM_OK)
        err = feed_store_read_proven(question->server->store, question->proof_height, &reader);
    if (err != APM_OK)
        question_fail(question, err);
}

void ledger_serve_on_ledger_query(struct ledger_server *server, uint32_t from,
                                  const struct wire_ledger_query *message)
{
    /* Heights are bigint there, and are multiplied by the number of points. */
    const uint64_t highest = INT64_MAX / LEDGER_POINTS_MAX;
    bool is_valid = message->n_points > 0 && message->n_points <= LEDGER_POINTS_MAX &&
                    message->low <= message->high && message->high <= highest;
    struct ledger_question *question =
        is_valid ? question_new(server, from, message->space) : nullptr;

    if (question == nullptr)
        return;
    question->request = message->request;
    question->low = message->low;
    question->proof_height = message->is_proof_wanted != 0 ? message->high : 0;
    const struct store_ledger_reader reader = {.context = question, .points = on_points};
    enum apm_err err = feed_store_read_points(server->store, message, &reader);
    if (err != APM_OK)
        question_fail(question, err);
}

/* ---- the records of a block ---- */

/* What the answer is made of. */
struct shown {
    uint64_t n;
    uint8_t *records; /* room for LEDGER_RECORDS_MAX */
    struct wire_ledger_entry entry;
    bool has_entry;
};

static bool take_record(const struct ledger_question *question, const struct record *record,
                        uint64_t seq, struct shown *shown)
{
    const struct bundle_view *bundle = record->bundle;
    const struct ledger_record parts = record_entry(record);

    if (shown->n == LEDGER_RECORDS_MAX)
        return false;
    if (seq == question->records.seq) {
        shown->has_entry = true;
        shown->entry = (struct wire_ledger_entry){
            .index = record->index,
            .code = record->code,
            .position = record->position,
            .bundle = bundle == nullptr ? (struct span){0} : bundle->bytes,
            .derived = bundle == nullptr ? record->event : (struct span){0},
        };
    }
    ledger_record_encode(&parts, &shown->records[shown->n++ * LEDGER_RECORD_BYTES]);
    return true;
}

/* False: the stored bytes do not give records. */
static bool walk(const struct ledger_question *question, const struct ledger_view_records *row,
                 struct bundle_view *views, struct shown *shown)
{
    const struct ledger_server *server = question->server;
    const struct blobs bundles = blobs_stored(row->bundles, row->n_bundles);
    const struct ledger_block block = {question->records.height, views, bundles.n};
    struct records records;
    struct record record;

    if (!bundle_parse_all(&bundles, &server->roster->genesis->chain, views) ||
        records_begin(&records, server->roster->ledgers, &block, row->outcomes) != RECORDS_OK)
        return false;
    while (records_next(&records, &record))
        if (span_eq(record.space, space_of(question)) &&
            !take_record(question, &record, row->first_seq + shown->n, shown))
            return false;
    return true;
}

static void on_row(void *context, enum apm_err err, const struct ledger_view_records *row)
{
    struct ledger_question *question = context;

    if (err != APM_OK) {
        question_fail(question, err);
        return;
    }
    if (row->floor > 0 && question->records.height <= row->floor) {
        answer_pruned(question, row->floor);
        return;
    }
    struct shown shown = {.records = mem_new(LEDGER_RECORDS_MAX, LEDGER_RECORD_BYTES)};
    struct bundle_view *views = mem_new(BLOCK_BUNDLES_MAX, sizeof(*views));
    uint8_t *entry = mem_new(1, LEDGER_ENTRY_BYTES_MAX);
    struct wire_block_records records = {
        .request = question->request,
        .first_seq = row->first_seq,
        .is_unreadable = row->n_bundles > BLOCK_BUNDLES_MAX || !walk(question, row, views, &shown),
    };
    if (question->records.is_entry_wanted == 0)
        records.records = span_of(shown.records, shown.n * LEDGER_RECORD_BYTES);
    else if (shown.has_entry)
        records.entry = span_of(
            entry, wire_encode(WIRE_ledger_entry, &shown.entry, entry, LEDGER_ENTRY_BYTES_MAX));
    answer(question->server, question->from, WIRE_block_records, &records);
    question_end(question);
    free(entry);
    free(views);
    free(shown.records);
}

void ledger_serve_on_records_query(struct ledger_server *server, uint32_t from,
                                   const struct wire_records_query *message)
{
    struct ledger_question *question =
        message->height <= INT64_MAX ? question_new(server, from, message->space) : nullptr;

    if (question == nullptr)
        return;
    question->request = message->request;
    question->records = *message;
    const struct store_ledger_reader reader = {.context = question, .records = on_row};
    enum apm_err err =
        feed_store_read_block_records(server->store, message->space, message->height, &reader);
    if (err != APM_OK)
        question_fail(question, err);
}
