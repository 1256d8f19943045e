/* The queries beside lists and watches: conflicts, late writes, files, anchors and proofs. */
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/proof/entry_json.h"
#include "common/platform/proof/proof.h"
#include "common/pure/base/hash.h"
#include "services/anti-entropy/serve/server.h"

#define SIDES_BYTES_MAX (64u * KIB)
#define CONFLICTS_AT_ONCE 256u
#define FILE_PIECE_BYTES (384u * KIB)
#define ANCHOR_WAIT_MS 20000u
#define PROOF_WAIT_MS 8000u
/* Clients that want proofs cause an anchor at most this often. */
#define PROOF_GAP_MS 4000u

/* ---- conflicts ---- */

static void add_side(json_t *sides, json_t *side, bool has_won)
{
    size_t at = json_array_size(sides);

    while (at > 0 && json_u64(json_array_get(sides, at - 1), "time_ms") > json_u64(side, "time_ms"))
        at--;
    json_object_set_new(side, "won", json_boolean(has_won));
    json_array_insert_new(sides, at, side);
}

static void add_conflict(struct reading *reading, struct span object, uint64_t since_ms)
{
    static const char sql[] = "SELECT '', entry FROM feed_conflict WHERE object = $1::bytea AND "
                              "lost_ms + 0 >= $2::bigint ORDER BY lost_ms + 0 DESC LIMIT 100";
    struct table_rows rows = tables_read(reading->server->keeper.tables,
                                         TABLES_SQL(sql, db_bytes(object), db_limit(since_ms)));
    json_t *winner = values_of(reading, object), *sides = json_array();
    struct wire_state_entry lost = {.op = 0};

    for (size_t i = 0, size = 0; winner != NULL && i < rows.n && size < SIDES_BYTES_MAX;
         size += rows.at[i++].bytes.size) {
        if (wire_decode_as(WIRE_state_entry, rows.at[i].bytes, &lost) != WIRE_OK)
            continue;
        json_t *side = entry_side_json(&lost);
        /* An anchor may have chosen the value that had lost here. */
        if (json_u64(side, "time_ms") != json_u64(winner, "time_ms") ||
            !json_equal(json_object_get(side, "value"), json_object_get(winner, "value")))
            add_side(sides, json_incref(side), false);
        json_decref(side);
    }
    if (json_array_size(sides) > 0) {
        json_t *conflict = entry_names_json(&lost);
        add_side(sides,
                 json_pack("{s:O, s:O, s:O}", "value", json_object_get(winner, "value"), "author",
                           json_object_get(winner, "author"), "time_ms",
                           json_object_get(winner, "time_ms")),
                 true);
        json_object_set(conflict, "sides", sides);
        reading_add(reading, conflict);
    }
    json_decref(sides);
    json_decref(winner);
    table_rows_release(&rows);
}

enum apm_err lookup_conflicts(struct reading *reading)
{
    static const char all[] =
        "SELECT DISTINCT object FROM feed_conflict WHERE object >= $1::bytea AND object < "
        "$2::bytea AND $3::bigint = 0 ORDER BY object LIMIT $4::bigint";
    static const char recent[] =
        "SELECT DISTINCT object FROM (SELECT object FROM feed_conflict WHERE lost_ms >= $3::bigint "
        "OFFSET 0) AS r WHERE object >= $1::bytea AND object < $2::bytea ORDER BY object LIMIT "
        "$4::bigint";
    const uint64_t since_ms = json_u64(reading->args, "since_ms");
    struct table_rows rows = tables_read(
        reading->server->keeper.tables,
        TABLES_SQL(since_ms > 0 ? recent : all, db_bytes(entry_key_span(&reading->next)),
                   db_bytes(entry_key_span(&reading->end)), db_limit(since_ms),
                   db_u64(CONFLICTS_AT_ONCE + 1)));

    reading->next.size = 0;
    for (uint32_t i = 0; i < rows.n && reading->next.size == 0; i++) {
        if (rows.at[i].key.size >= ENTRY_KEY_BYTES_MAX)
            continue;
        if (i == CONFLICTS_AT_ONCE || reading_is_full(reading))
            entry_key_set(&reading->next, rows.at[i].key);
        else if (reading_wants(reading, rows.at[i].key))
            add_conflict(reading, rows.at[i].key, since_ms);
    }
    table_rows_release(&rows);
    return APM_OK;
}

static void scan(struct reading *reading, struct cache *cache, cache_visit *visit)
{
    const struct entry_key from = reading->next;

    reading->next.size = 0;
    cache_scan(cache, entry_key_span(&from), entry_key_span(&reading->end), visit, reading);
}

/* ---- late writes ---- */

static bool add_late(void *context, const struct table_row *row,
                     const struct wire_state_entry *entry)
{
    static const char *const names[REPORT_OPS] = {"put", "add", "remove"};
    struct reading *reading = context;

    if (reading_is_full(reading)) {
        entry_key_set(&reading->next, row->key);
        return false;
    }
    if (reading->kind.size == 0 || span_eq(reading->kind, entry->kind)) {
        json_t *late = entry_json(entry);
        json_object_set_new(late, "op", json_string(names[entry->op % REPORT_OPS]));
        reading_add(reading, late);
    }
    return true;
}

enum apm_err lookup_late(struct reading *reading)
{
    reading->next.bytes[0] = reading->end.bytes[0] = RANGE_LATE;
    scan(reading, &reading->server->keeper.live, add_late);
    return APM_OK;
}

/* ---- files ---- */

static bool add_piece(void *context, const struct table_row *row,
                      const struct wire_state_entry *entry)
{
    struct reading *reading = context;
    const uint64_t offset = json_u64(reading->args, "offset");
    struct wire_state_entry file;
    struct entry_key key;
    struct hash digest;

    (void)row;
    if (!json_field_hex(reading->args, "sha256", sizeof(digest), &digest) ||
        !span_eq(entry->file, hash_span(&digest)))
        return true;
    entry_key_start(&key, RANGE_FILE);
    entry_key_add(&key, entry->file);
    if (cache_get(&reading->server->keeper.live, entry_key_span(&key), &file) &&
        offset < file.value.size) {
        const size_t left = file.value.size - offset;
        json_object_set_new(
            reading->answer, "piece",
            proof_base64_json(span_of(file.value.data + offset,
                                      left < FILE_PIECE_BYTES ? left : FILE_PIECE_BYTES)));
    }
    return false;
}

/* Only through a value of the namespace, because files of all namespaces are kept together. */
enum apm_err lookup_file(struct reading *reading)
{
    if (json_text(reading->args, "id")[0] != 0)
        scan(reading, &reading->server->keeper.live, add_piece);
    return json_object_size(reading->answer) > 0
               ? APM_OK
               : explain(&reading->detail, APM_ERR_NOT_FOUND,
                         "this node has no such file: it may have been replaced just now");
}

/* ---- anchors ---- */

/* True while the request waits for an anchor that was proposed after it came. */
static bool awaits_anchor(struct reading *reading, uint64_t patience_ms, uint64_t gap_ms)
{
    struct keeper *keeper = &reading->server->keeper;
    struct letter *letter = reading->letter;
    const uint64_t now_ms = clock_mono_ms();

    if (letter->seen == 0)
        letter->seen =
            keeper->base.is.number + 1 + (keeper->round.quorum_ms != 0 || follow_is_behind(keeper));
    reading->waits =
        keeper->base.is.number < letter->seen && now_ms < letter->came_ms + patience_ms;
    if (reading->waits && now_ms >= keeper->adopted_ms + gap_ms)
        keeper->wanted_until_ms = letter->came_ms + patience_ms;
    return reading->waits;
}

static void name_anchor(struct reading *reading)
{
    const struct keeper *keeper = &reading->server->keeper;

    json_object_update_new(reading->answer,
                           json_pack("{s:I, s:I}", "anchor", (json_int_t)keeper->base.is.number,
                                     "seq", (json_int_t)keeper->ledger_seq));
    reading->next.size = 0;
}

enum apm_err lookup_anchor(struct reading *reading)
{
    const struct keeper *keeper = &reading->server->keeper;

    if (reading->letter->relay.tenant != 0)
        return explain(&reading->detail, APM_ERR_DENIED,
                       "only a node's operators may call for an anchor");
    if (!keeper->config.has_anchors)
        return explain(&reading->detail, APM_ERR_REJECTED, REPORT_RULES_TEXT);
    name_anchor(reading);
    if (awaits_anchor(reading, ANCHOR_WAIT_MS, 0) ||
        keeper->base.is.number >= reading->letter->seen)
        return APM_OK;
    return explain(&reading->detail, APM_ERR_TIMED_OUT,
                   "no anchor was made in time: it needs consensus and anti-entropy on a quorum of "
                   "the validators");
}

static json_t *path_json(const struct hash *leaves, size_t n, size_t index)
{
    struct merkle_path path;

    merkle_path(leaves, n, index, &path);
    return proof_base64_json(span_of(path.hashes, path.n_hashes * sizeof(struct hash)));
}

static bool add_proven(void *context, const struct table_row *row,
                       const struct wire_state_entry *entry)
{
    struct reading *reading = context;
    const struct keeper *keeper = &reading->server->keeper;
    const uint32_t bucket = entry_bucket(row->key);
    struct entry_key own;

    entry_key_value(&own, entry);
    if (!span_eq(row->key, entry_key_span(&own)))
        return true; /* a defect or a runner-up */
    struct table_rows rows = tables_leaves(keeper->tables, LAYER_BASE, &bucket, 1);
    struct hash *leaves = mem_new(rows.n + 1, sizeof(*leaves));
    uint32_t index = 0;
    for (uint32_t i = 0; i < rows.n; i++) {
        leaves[i] = rows.at[i].leaf;
        index = span_eq(rows.at[i].key, row->key) ? i : index;
    }
    if (rows.n > 0)
        reading_add(
            reading,
            json_pack("{s:o, s:o, s:i, s:i, s:o, s:o}", "key", proof_base64_json(row->key), "entry",
                      proof_base64_json(row->bytes), "index", index, "leaves", rows.n, "path",
                      path_json(leaves, rows.n, index), "bucket_path",
                      path_json((const void *)keeper->base.is.roots.data, ENTRY_BUCKETS, bucket)));
    free(leaves);
    table_rows_release(&rows);
    return reading->n_bytes <= JSON_BYTES_MAX;
}

static bool note_unanchored(void *context, const struct table_row *row,
                            const struct wire_state_entry *entry)
{
    struct reading *reading = context;

    (void)entry;
    reading->waits = row->number == LAYER_LIVE;
    return !reading->waits;
}

enum apm_err lookup_proof(struct reading *reading)
{
    struct keeper *keeper = &reading->server->keeper;
    struct cache base = {.tables = keeper->tables, .layer = LAYER_BASE};
    const bool is_in_ledger = hash_eq(&keeper->base.id, &keeper->ledger.is.manifest);

    if (!keeper->config.has_anchors)
        return explain(&reading->detail, APM_ERR_REJECTED, REPORT_RULES_TEXT);
    if (json_text(reading->args, "id")[0] == 0)
        return explain(&reading->detail, APM_ERR_BAD_INPUT, "id: is missing");
    if (reading->letter->seen == 0)
        scan(reading, &keeper->live, note_unanchored);
    if ((reading->waits || reading->letter->seen != 0 ||
         (!is_in_ledger && keeper->base.is.number > 0)) &&
        awaits_anchor(reading, PROOF_WAIT_MS, PROOF_GAP_MS))
        return APM_OK;
    reading->next = reading->prefix;
    if (is_in_ledger)
        scan(reading, &base, add_proven);
    name_anchor(reading);
    if (json_array_size(reading->list) > 0)
        return APM_OK;
    if (reading->letter->seen != 0)
        return explain(&reading->detail, APM_ERR_NOT_CURRENT,
                       "no anchor holds this observation yet: that needs a quorum");
    return explain(&reading->detail, APM_ERR_NOT_FOUND, "nobody has observed %s",
                   json_text(reading->args, "id"));
}
