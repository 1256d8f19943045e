/* The worker's connection, and its statements about entries, feeds and conflicts
 * (schemas/sql/0016_observations.sql). */
#include "services/anti-entropy/store/tables_pg.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"

/* The tables change too fast for their statistics, and every statement has its index. What is
 * lost in a crash is merged again, so only an anchor's state is written synchronously. */
#define SESSION                                                                                    \
    "SET enable_seqscan = off; SET enable_bitmapscan = off; SET enable_sort = off; SET "           \
    "enable_hashjoin = off; SET enable_mergejoin = off; SET jit = off; SET synchronous_commit = "  \
    "off; SET client_min_messages = error; SET default_toast_compression = lz4"
/* As in all other sessions: `on`, unless the server's own setting is stronger. */
#define COMMIT_DURABLY                                                                             \
    "SELECT set_config('synchronous_commit', CASE reset_val WHEN 'remote_apply' THEN reset_val "   \
    "ELSE 'on' END, true) FROM pg_settings WHERE name = 'synchronous_commit'"
#define VACUUM_BYTES_MAX (64u * MIB)
#define NO_MARK INT64_MAX /* no row has it as its bucket */
#define ENTRY "key, entry, leaf, layer, bucket"
#define PAGE(columns, bytes, order, rows)                                                          \
    "SELECT " columns " FROM (SELECT *, sum(octet_length(" bytes ")) OVER (ORDER BY " order        \
    ") - octet_length(" bytes ") AS before FROM (" rows                                            \
    " LIMIT 512) AS r) AS r WHERE before < 262144 ORDER BY " order

struct tables {
    struct db_console *console;
    const uint64_t *fence;
    bool has_failed, is_writing, is_adopting;
    /* Rows of LIVE need no bucket. While some are hidden, the new ones have this random number in
     * its place, which tells the two apart. 0: none is hidden. */
    uint64_t live_mark;
    struct error_detail detail;
};

static void run(struct tables *tables, const char *sql)
{
    tables->has_failed =
        tables->has_failed || db_console_do(tables->console, sql, &tables->detail) != APM_OK;
}

static void hold_fence(struct tables *tables)
{
    struct table_rows held =
        tables_read(tables, TABLES_SQL(DB_HOLD_FENCE("apm2-anti-entropy"), db_u64(*tables->fence)));

    if (held.n != 1)
        tables_fail(tables, "the database's fence does not have this process's epoch");
    table_rows_release(&held);
}

/* Another database may answer at the address by now, whose values must not be served. */
struct tables *tables_open(const char *conninfo, const char *program, const uint64_t *fence)
{
    const struct db_console_setup setup = {.conninfo = conninfo,
                                           .program = program,
                                           .timeout_ms = DB_TIMEOUT_MS,
                                           .is_patient = true,
                                           .needs_primary = true};
    struct tables *tables = mem_new(1, sizeof(*tables));

    tables->fence = fence;
    tables->has_failed = db_console_open(&setup, &tables->console, &tables->detail) != APM_OK;
    run(tables, SESSION);
    if (*fence != 0)
        hold_fence(tables);
    return tables;
}

void tables_close(struct tables **tables)
{
    if (*tables != nullptr)
        db_console_close(&(*tables)->console);
    free(*tables);
    *tables = nullptr;
}

void tables_fail(struct tables *tables, const char *why)
{
    if (!tables->has_failed)
        (void)explain(&tables->detail, APM_ERR_FAILED, "%s", why);
    tables->has_failed = true;
}

bool tables_are_good(const struct tables *tables)
{
    return !tables->has_failed;
}

const char *tables_detail(const struct tables *tables)
{
    return tables->detail.text;
}

void table_rows_release(struct table_rows *rows)
{
    struct db_rows *owner = rows->owner;

    db_console_free_rows(&owner);
    free(rows->at);
    *rows = (struct table_rows){.n = 0};
}

struct table_rows tables_read(struct tables *tables, struct db_query query)
{
    struct db_rows *got = nullptr;

    tables->has_failed = tables->has_failed ||
                         db_console_query(tables->console, &query, &got, &tables->detail) != APM_OK;
    if (tables->has_failed)
        return (struct table_rows){.n = 0};
    const uint32_t n = db_rows_n(got), n_columns = db_rows_columns(got);
    struct table_rows rows = {n, mem_new(n + 1, sizeof(*rows.at)), got, false};
    for (uint32_t i = 0; i < n; i++) {
        struct table_row *row = &rows.at[i];
        row->key = db_get_bytes(got, i, 0);
        if (n_columns > 1)
            row->bytes = db_get_bytes(got, i, 1);
        if (n_columns > 2)
            row->leaf = db_get_hash(got, i, 2);
        row->number = n_columns > 3 ? db_get_u64(got, i, 3) : 0;
        row->bucket = n_columns > 4 ? db_get_u64(got, i, 4) : 0;
        row->prefix = n_columns > 5 ? (uint32_t)db_get_u64(got, i, 5) : 0;
    }
    return rows;
}

struct table_rows tables_change(struct tables *tables, struct db_query query)
{
    if (!tables->is_writing) {
        tables->is_writing = true;
        run(tables, "BEGIN");
        hold_fence(tables);
    }
    return tables_read(tables, query);
}

void tables_write(struct tables *tables, struct db_query query)
{
    struct table_rows none = tables_change(tables, query);

    table_rows_release(&none);
}

void tables_commit(struct tables *tables)
{
    if (tables->is_adopting || tables->live_mark != 0)
        return;
    if (tables->is_writing && !tables->has_failed)
        tables->has_failed = db_console_commit(tables->console, &tables->detail) != APM_OK;
    tables->is_writing = false;
}

/* Large tables are left to autovacuum, because clients wait for this thread. Truncation would wait
 * for readers, such as a backup. */
void tables_vacuum(struct tables *tables)
{
    static const char is_small[] = "SELECT '' WHERE pg_total_relation_size('feed_record') + "
                                   "pg_total_relation_size('feed_state') < $1::bigint";
    struct table_rows small = tables_read(tables, TABLES_SQL(is_small, db_u64(VACUUM_BYTES_MAX)));

    if (small.n > 0)
        run(tables,
            "VACUUM (PARALLEL 0, SKIP_LOCKED, TRUNCATE false) feed_record, feed_head, feed_state");
    table_rows_release(&small);
}

static struct span not_null(struct span bytes)
{
    return bytes.size > 0 ? bytes : span_of("", 0);
}

/* The statement finds the rows in `r`, as ROWS gives them. A `mark` above 0 replaces buckets. */
#define ROWS                                                                                       \
    "unnest($1::bytea[], $2::bytea[], $3::bytea[], $4::bigint[], $5::bigint[]) AS r (key, entry, " \
    "leaf, number, bucket)"
static struct table_rows change_rows(struct tables *tables, const char *sql,
                                     const struct table_row *rows, uint32_t n, uint64_t mark)
{
    struct db_array columns[5];
    struct db_query query = {.statement = &(struct db_statement){.sql = sql},
                             .n_params = N_ELEMENTS(columns)};

    for (size_t i = 0; i < N_ELEMENTS(columns); i++)
        db_array_init(&columns[i], i < 3 ? DB_OF_BYTES : DB_OF_U64);
    for (uint32_t i = 0; i < n; i++) {
        db_array_add(&columns[0], rows[i].key);
        db_array_add(&columns[1], not_null(rows[i].bytes));
        db_array_add(&columns[2], hash_span(&rows[i].leaf));
        db_array_add_u64(&columns[3], rows[i].number);
        db_array_add_u64(&columns[4], mark != 0 ? mark : rows[i].bucket);
    }
    for (size_t i = 0; i < N_ELEMENTS(columns); i++)
        query.params[i] = db_array_param(&columns[i]);
    const struct table_rows result = tables_change(tables, query);
    for (size_t i = 0; i < N_ELEMENTS(columns); i++)
        db_array_release(&columns[i]);
    return result;
}

/* ---- entries ---- */

/* The lowest layer that belongs to the anchored state. */
static struct db_param base_layer(const struct tables *tables)
{
    return db_u64(tables->is_adopting ? LAYER_DRAFT : LAYER_BASE);
}

#define UNLESS_HIDDEN(mark) " AND (layer > 1 OR " mark "::bigint IN (0, bucket))"

/* The limits are those of PAGE. */
static struct table_rows as_page(struct table_rows rows)
{
    size_t size = 0;

    for (uint32_t i = 0; i < rows.n; i++)
        size += rows.at[i].bytes.size;
    rows.has_more = rows.n == 512 || size >= 256u * KIB;
    return rows;
}

struct table_rows tables_get(struct tables *tables, enum layer layer, const struct span *keys,
                             uint32_t n)
{
    static const char sql[] =
        "SELECT DISTINCT ON (key) " ENTRY " FROM feed_state WHERE key = ANY ($1::bytea[]) AND "
        "layer + 0 IN ($2::bigint, $3::bigint, 3)" UNLESS_HIDDEN("$4") " ORDER BY key, layer";
    struct db_array array;

    db_array_init(&array, DB_OF_BYTES);
    for (uint32_t i = 0; i < n; i++)
        db_array_add(&array, keys[i]);
    const struct table_rows rows =
        tables_read(tables, TABLES_SQL(sql, db_array_param(&array), db_u64(layer),
                                       base_layer(tables), db_u64(tables->live_mark)));
    db_array_release(&array);
    return rows;
}

struct table_rows tables_scan(struct tables *tables, enum layer layer, struct span from,
                              struct span to)
{
    static const char sql[] =
        PAGE(ENTRY, "entry", "key",
             "SELECT DISTINCT ON (key) * FROM feed_state WHERE key >= $1::bytea AND key < "
             "$2::bytea AND layer + 0 IN ($3::bigint, $4::bigint, 3)" UNLESS_HIDDEN(
                 "$5") " ORDER BY key, layer");

    return as_page(tables_read(tables, TABLES_SQL(sql, db_bytes(from), db_bytes(to), db_u64(layer),
                                                  base_layer(tables), db_u64(tables->live_mark))));
}

/* The inner limit bounds what the server sorts for one prefix, and the outer one ends the join. */
struct table_rows tables_scan_prefixes(struct tables *tables, enum layer layer,
                                       const struct table_prefix *prefixes, uint32_t n)
{
    static const char sql[] = PAGE(
        ENTRY ", i - 1", "entry", "i, key",
        "SELECT s.*, i FROM unnest($1::bytea[], $2::bytea[]) WITH ORDINALITY AS p (low, high, i), "
        "LATERAL (SELECT DISTINCT ON (key) * FROM feed_state WHERE key >= low AND key < high AND "
        "layer + 0 IN ($3::bigint, $4::bigint, 3)" UNLESS_HIDDEN(
            "$5") " ORDER BY key, layer LIMIT 512) AS s ORDER BY i, key");
    struct db_array lows, highs;
    UNCLEARED struct entry_key high;

    db_array_init(&lows, DB_OF_BYTES);
    db_array_init(&highs, DB_OF_BYTES);
    for (uint32_t i = 0; i < n; i++) {
        entry_key_set(&high, prefixes[i].prefix);
        entry_key_successor(&high);
        db_array_add(&lows, prefixes[i].from);
        db_array_add(&highs, entry_key_span(&high));
    }
    const struct table_rows rows = tables_read(
        tables, TABLES_SQL(sql, db_array_param(&lows), db_array_param(&highs), db_u64(layer),
                           base_layer(tables), db_u64(tables->live_mark)));
    db_array_release(&lows);
    db_array_release(&highs);
    return as_page(rows);
}

static struct table_rows read_buckets(struct tables *tables, const char *sql,
                                      const uint32_t *buckets, uint32_t n, struct db_param more)
{
    struct db_array array;

    if (n == 0)
        return (struct table_rows){.n = 0};
    db_array_init(&array, DB_OF_U64);
    for (uint32_t i = 0; i < n; i++)
        db_array_add_u64(&array, buckets[i]);
    const struct table_rows rows =
        tables_read(tables, TABLES_SQL(sql, db_array_param(&array), more));
    db_array_release(&array);
    return rows;
}

struct table_rows tables_leaves(struct tables *tables, enum layer layer, const uint32_t *buckets,
                                uint32_t n)
{
    static const char sql[] =
        "SELECT key, '', leaf, (octet_length(key) + size)::bigint, bucket FROM (SELECT DISTINCT ON "
        "(bucket, key) bucket, key, leaf, octet_length(entry) AS size FROM feed_state WHERE layer "
        "> 1 AND bucket = ANY ($1::bigint[]) AND layer + 0 >= $2::bigint ORDER BY bucket, key, "
        "layer) AS r WHERE size > 0 ORDER BY bucket, key";

    return read_buckets(tables, sql, buckets, n,
                        layer == LAYER_BASE ? base_layer(tables) : db_u64(layer));
}

struct table_rows tables_buckets(struct tables *tables, const uint32_t *buckets, uint32_t n,
                                 struct span after)
{
    static const char sql[] =
        PAGE(ENTRY, "entry", "bucket, key",
             "SELECT * FROM feed_state WHERE layer = 3 AND bucket = ANY ($1::bigint[]) AND (bucket "
             "> ($1::bigint[])[1] OR key > $2::bytea) ORDER BY bucket, key");

    return read_buckets(tables, sql, buckets, n, db_bytes(not_null(after)));
}

uint64_t tables_count_live(struct tables *tables)
{
    struct table_rows rows = tables_read(
        tables, TABLES_SQL("SELECT '', '', '', count(*) FROM feed_state WHERE layer = $1::bigint",
                           db_u64(LAYER_LIVE)));
    const uint64_t n = rows.n > 0 ? rows.at[0].number : 0;

    table_rows_release(&rows);
    return n;
}

#define OR_REPLACE                                                                                 \
    " ON CONFLICT (key, layer) DO UPDATE SET entry = excluded.entry, leaf = excluded.leaf, "       \
    "bucket = excluded.bucket"
#define PUT(layer)                                                                                 \
    "INSERT INTO feed_state (" ENTRY ") SELECT key, entry, leaf, " layer ", bucket FROM "

void tables_put(struct tables *tables, enum layer layer, const struct table_row *rows, uint32_t n)
{
    struct table_rows none =
        layer == LAYER_LIVE
            ? change_rows(tables, PUT("1") ROWS OR_REPLACE, rows, n, tables->live_mark)
            : change_rows(tables, PUT("2") ROWS OR_REPLACE, rows, n, 0);

    table_rows_release(&none);
}

void tables_hide_live(struct tables *tables)
{
    randombytes_buf(&tables->live_mark, sizeof(tables->live_mark));
    tables->live_mark = tables->live_mark >> 2 | ENTRY_BUCKETS;
}

/* The keys of the next page of a layer, without the rows that have this mark. Pages go in the order
 * of the keys, so that neighbours stay together. The subquery hides the layer from the planner,
 * which would otherwise read the whole layer by its own index each time. That index only
 * spares the search if the layer is empty. */
static struct table_rows next_keys(struct tables *tables, enum layer layer,
                                   const struct entry_key *after, uint64_t mark)
{
    static const char sql[] =
        PAGE("key", "entry", "key",
             "SELECT key, entry FROM feed_state WHERE key > $1::bytea AND layer = (SELECT "
             "$2::bigint) AND bucket <> $3::bigint AND ($1::bytea <> '' OR EXISTS (SELECT 1 FROM "
             "feed_state WHERE layer = $2::bigint AND layer < 3)) ORDER BY key");

    return tables_read(
        tables, TABLES_SQL(sql, db_bytes(entry_key_span(after)), db_u64(layer), db_u64(mark)));
}

/* A damaged key may be too long. */
static void move_behind(struct entry_key *after, struct span last)
{
    entry_key_set(after, span_of(last.data, min_u64(last.size, ENTRY_KEY_BYTES_MAX)));
}

bool tables_clear_page(struct tables *tables, enum layer layer, struct entry_key *after)
{
    static const char sql[] = "DELETE FROM feed_state WHERE key > $1::bytea AND key <= $2::bytea "
                              "AND layer = (SELECT $3::bigint) AND bucket <> $4::bigint";
    const uint64_t mark = layer == LAYER_LIVE ? tables->live_mark : NO_MARK;

    if (mark == 0)
        return false;
    struct table_rows rows = next_keys(tables, layer, after, mark);
    const bool has_rows = rows.n > 0;
    if (has_rows) {
        const struct span last = rows.at[rows.n - 1].key;
        tables_write(tables, TABLES_SQL(sql, db_bytes(entry_key_span(after)), db_bytes(last),
                                        db_u64(layer), db_u64(mark)));
        move_behind(after, last);
    } else if (layer == LAYER_LIVE) {
        tables->live_mark = 0;
    }
    table_rows_release(&rows);
    return has_rows;
}

void tables_blank(struct tables *tables, uint32_t bucket)
{
    static const char sql[] = "INSERT INTO feed_state (" ENTRY
                              ") SELECT DISTINCT key, ''::bytea, ''::bytea, 2, bucket FROM "
                              "feed_state WHERE layer > 1 AND bucket = $1::bigint" OR_REPLACE;

    tables_write(tables, TABLES_SQL(sql, db_u64(bucket)));
}

void tables_adopt(struct tables *tables, uint64_t number, struct span manifest)
{
    static const char sql[] =
        "INSERT INTO feed_note VALUES ('manifest', $1::bigint, $2::bytea) ON CONFLICT (name) DO "
        "UPDATE SET number = excluded.number, bytes = excluded.bytes";

    tables_write(tables, TABLES_SQL(sql, db_u64(number), db_bytes(manifest)));
    run(tables, COMMIT_DURABLY);
    tables_hide_live(tables);
    tables->is_adopting = true;
}

bool tables_adopt_page(struct tables *tables, struct entry_key *after)
{
    static const char move[] =
        "WITH moved AS (DELETE FROM feed_state WHERE key > $1::bytea AND key <= $2::bytea AND "
        "layer = (SELECT 2) RETURNING *), gone AS (DELETE FROM feed_state WHERE layer + 0 = 3 AND "
        "key = ANY (ARRAY(SELECT key FROM moved WHERE entry = ''))) " PUT(
            "3") "moved WHERE entry <> ''" OR_REPLACE;
    struct table_rows rows = next_keys(tables, LAYER_DRAFT, after, NO_MARK);

    tables->is_adopting = rows.n > 0;
    if (rows.n > 0) {
        const struct span last = rows.at[rows.n - 1].key;
        tables_write(tables, TABLES_SQL(move, db_bytes(entry_key_span(after)), db_bytes(last)));
        move_behind(after, last);
    }
    table_rows_release(&rows);
    return tables->is_adopting;
}

struct table_rows tables_manifest(struct tables *tables)
{
    static const struct db_statement get = {
        .sql = "SELECT name, bytes FROM feed_note WHERE name = 'manifest'"};

    return tables_read(tables, (struct db_query){.statement = &get});
}

/* ---- feeds ---- */

struct table_rows tables_records(struct tables *tables, const struct hash *feed, uint64_t after,
                                 uint64_t last)
{
    static const char sql[] =
        PAGE("'', record, hash, seq", "record", "seq",
             "SELECT seq, hash, record FROM feed_record WHERE feed = $1::bytea AND seq > "
             "$2::bigint AND seq <= $3::bigint ORDER BY seq");

    return tables_read(tables, TABLES_SQL(sql, db_hash(feed), db_limit(after), db_limit(last)));
}

struct table_rows tables_head(struct tables *tables, const struct hash *feed, uint64_t size)
{
    static const char sql[] = "SELECT '', head FROM feed_head WHERE feed = $1::bytea AND size <= "
                              "$2::bigint ORDER BY size DESC LIMIT 1";

    return tables_read(tables, TABLES_SQL(sql, db_hash(feed), db_limit(size)));
}

void tables_mark(struct tables *tables, const struct anchored *feed, uint64_t now_ms)
{
    static const char sql[] =
        "INSERT INTO feed_head (feed, size, root, head, frontier, anchored_ms) VALUES ($1::bytea, "
        "$2::bigint, $3::bytea, $4::bytea, $5::bytea, $6::bigint) ON CONFLICT (feed, size) DO "
        "UPDATE SET frontier = excluded.frontier, anchored_ms = excluded.anchored_ms WHERE "
        "feed_head.anchored_ms IS NULL";
    uint8_t edge[FEED_EDGE_BYTES_MAX];
    const size_t size = feed_edge_encode(&feed->edge, edge);

    tables_write(tables, TABLES_SQL(sql, db_hash(&feed->id), db_u64(feed->head.size),
                                    db_hash(&feed->head.root), db_bytes(feed->head_bytes),
                                    db_bytes(span_of(edge, size)), db_u64(now_ms)));
}

void tables_put_fork(struct tables *tables, const struct hash *feed, struct span ours,
                     struct span theirs, uint64_t now_ms)
{
    static const char sql[] = "INSERT INTO feed_fork VALUES ($1::bytea, $2::bigint, $3::bytea, "
                              "$4::bytea) ON CONFLICT DO NOTHING";

    tables_write(tables, TABLES_SQL(sql, db_hash(feed), db_u64(now_ms), db_bytes(not_null(ours)),
                                    db_bytes(theirs)));
}

struct table_rows tables_forks(struct tables *tables)
{
    static const char sql[] = "SELECT ours, theirs, feed, found_ms FROM feed_fork ORDER BY "
                              "found_ms DESC LIMIT $1::bigint";

    return tables_read(tables, TABLES_SQL(sql, db_u64(16)));
}

struct table_rows tables_authors(struct tables *tables)
{
    static const char sql[] =
        "SELECT author, '', '', coalesce(sum(bytes) FILTER (WHERE standing = 2), 0)::bigint FROM "
        "feed GROUP BY author ORDER BY max(hlc_max) DESC, author COLLATE \"C\" LIMIT $1::bigint";

    return tables_read(tables, TABLES_SQL(sql, db_u64(VALIDATORS_MAX)));
}

/* ---- conflicts ---- */

struct table_rows tables_put_conflicts(struct tables *tables, const struct table_row *rows,
                                       uint32_t n)
{
    static const char sql[] =
        "WITH put AS (INSERT INTO feed_conflict SELECT DISTINCT ON (bucket) bucket, key, number, "
        "entry FROM " ROWS
        " WHERE NOT EXISTS (SELECT 1 FROM feed_record WHERE replaces = bucket OFFSET 0) ORDER BY "
        "bucket, leaf DESC, number DESC, entry DESC ON CONFLICT (branch) DO UPDATE SET lost_ms = "
        "excluded.lost_ms, entry = "
        "excluded.entry WHERE feed_conflict.lost_ms <= excluded.lost_ms RETURNING *) SELECT "
        "object, entry FROM put WHERE NOT EXISTS (SELECT 1 FROM feed_conflict WHERE branch = "
        "put.branch OFFSET 0)";

    return change_rows(tables, sql, rows, n, 0);
}

struct table_rows tables_end_conflicts(struct tables *tables, const uint64_t *branches, uint32_t n)
{
    struct db_array array;

    db_array_init(&array, DB_OF_U64);
    for (uint32_t i = 0; i < n; i++)
        db_array_add_u64(&array, branches[i]);
    const struct table_rows rows = tables_change(
        tables,
        TABLES_SQL(
            "DELETE FROM feed_conflict WHERE branch = ANY ($1::bigint[]) RETURNING object, entry",
            db_array_param(&array)));
    db_array_release(&array);
    return rows;
}

struct table_rows tables_conflict_objects(struct tables *tables, struct span from, struct span to,
                                          uint64_t since_ms, uint32_t limit)
{
    static const char all[] =
        "SELECT DISTINCT object FROM feed_conflict WHERE object >= $1::bytea AND object < "
        "$2::bytea AND $3::bigint = 0 ORDER BY object LIMIT $4::bigint";
    static const char recent[] =
        "SELECT DISTINCT object FROM (SELECT object FROM feed_conflict WHERE lost_ms >= $3::bigint "
        "OFFSET 0) AS r WHERE object >= $1::bytea AND object < $2::bytea ORDER BY object LIMIT "
        "$4::bigint";

    return tables_read(tables, TABLES_SQL(since_ms > 0 ? recent : all, db_bytes(from), db_bytes(to),
                                          db_limit(since_ms), db_u64(limit)));
}

struct table_rows tables_conflict_sides(struct tables *tables, struct span object,
                                        uint64_t since_ms)
{
    static const char sql[] = "SELECT '', entry FROM feed_conflict WHERE object = $1::bytea AND "
                              "lost_ms + 0 >= $2::bigint ORDER BY lost_ms + 0 DESC LIMIT 100";

    return tables_read(tables, TABLES_SQL(sql, db_bytes(object), db_limit(since_ms)));
}
