/* The statements about feeds, the two connections, and the load. */
#include "services/anti-entropy/store/store_state.h"

#include "common/platform/ledger/query/ledger_read.h"
#include "common/platform/os/mem.h"

#define FENCE "apm2-anti-entropy"
constexpr unsigned SCHEMA_MIN = 16;
/* Half a million starts keep the arrivals below 2^53, which every reader of JSON holds exactly. */
constexpr uint64_t LEAP_MAX = UINT64_C(1) << 35;

#define IF_FENCED DB_IF_FENCED(FENCE)
#define RECORD_COLUMNS "arrival, feed, seq, held, hlc, record"
#define INSERT_RECORDS                                                                             \
    "INSERT INTO feed_record (feed, namespace, seq, kind, key, hlc, hash,"                         \
    " record, held, arrival, object, place, replaces, content, name)"                              \
    " SELECT $2::bytea, $3::text, seq, kind, key, hlc, hash, record, held,"                        \
    " arrival, nullif(object, 0), place, nullif(replaces, 0),"                                     \
    " nullif(content, 0), nullif(name, 0)"                                                         \
    " FROM unnest($4::bigint[], $5::text[], $6::text[], $7::bigint[],"                             \
    " $8::bytea[], $9::bytea[], $10::bigint[], $11::bigint[],"                                     \
    " $12::bigint[], $13::bigint[], $14::bigint[], $15::bigint[],"                                 \
    " $16::bigint[]) AS r"                                                                         \
    " (seq, kind, key, hlc, hash, record, held, arrival, object, place,"                           \
    " replaces, content, name)"
#define MENDED(of)                                                                                 \
    "(" of "namespace, " of "kind, " of "key, " of "hlc, " of "hash, " of "record, " of            \
    "held, " of "object, " of "place, " of "replaces, " of "content, " of "name)"
#define MEND_ROW                                                                                   \
    MENDED("")                                                                                     \
    " = " MENDED("excluded.") " WHERE " MENDED("feed_record.") " IS DISTINCT FROM " MENDED(        \
        "excluded.")
/* Chunks end where a signed head stands; the next head always may be reached. */
#define CHUNK(more)                                                                                \
    "WITH stretch AS (SELECT *, sum(octet_length(record)) OVER (ORDER BY seq) AS total"            \
    " FROM (SELECT seq, record" more " FROM feed_record WHERE feed = $1::bytea"                    \
    " AND seq >= $2::bigint ORDER BY seq LIMIT $3::bigint) AS r),"                                 \
    " last AS (SELECT size, head FROM feed_head WHERE feed = $1::bytea AND size >= $2::bigint"     \
    " AND size <= least((SELECT max(seq) FROM stretch), greatest((SELECT max(seq) FROM stretch"    \
    " WHERE total <= $4::bigint), (SELECT min(size) FROM feed_head WHERE feed = $1::bytea"         \
    " AND size >= $2::bigint))) ORDER BY size DESC LIMIT 1)"                                       \
    " SELECT seq, record, CASE WHEN seq = last.size THEN last.head END" more                       \
    " FROM stretch, last WHERE seq <= last.size ORDER BY seq"

const struct db_statement feed_store_statements[STORE_STATEMENTS] = {
    [STORE_GET_FEEDS] =
        {"get_feeds", "SELECT namespace, author, incarnation, f.size, hlc_max, f.frontier, f.head, "
                      "coalesce(fork_at, 0), bytes, standing, h.head, h.frontier FROM feed AS f "
                      "LEFT JOIN LATERAL (SELECT * FROM feed_head WHERE feed = f.feed AND size = "
                      "f.floor LIMIT 1) AS h ON true WHERE standing < 2 ORDER BY f.feed"},
    [STORE_GET_ARRIVED] = {"get_arrived", "SELECT (SELECT max(arrival) FROM feed_record), (SELECT "
                                          "number FROM feed_note WHERE name = 'dropped')"},

    [STORE_HOLD_FENCE] = {"hold_fence", DB_HOLD_FENCE(FENCE)},
    [STORE_PUT_FEED] = {"put_feed",
                        "INSERT INTO feed (feed, namespace, author, incarnation, size, root,"
                        " frontier, head, hlc_max, bytes)"
                        " SELECT $2::bytea, $3::text, $4::text, $5::bigint, $6::bigint, $7::bytea,"
                        " $8::bytea, $9::bytea, $10::bigint, $11::bigint WHERE " IF_FENCED
                        " ON CONFLICT (feed) DO UPDATE SET size = excluded.size,"
                        " root = excluded.root, frontier = excluded.frontier,"
                        " head = excluded.head, hlc_max = excluded.hlc_max,"
                        " bytes = feed.bytes + excluded.bytes * (feed.size < excluded.size)::int"
                        " WHERE feed.size <= excluded.size"},
    /* What an earlier attempt has written stays. One look at the feed's end costs less than ON
     * CONFLICT for each record. */
    [STORE_PUT_RECORDS] = {"put_records",
                           INSERT_RECORDS " WHERE " IF_FENCED " AND seq > coalesce((SELECT max(seq)"
                                          " FROM feed_record WHERE feed = $2::bytea), 0)"},
    [STORE_PUT_HEAD] =
        {"put_head",
         "INSERT INTO feed_head (feed, size, root, head)"
         " SELECT $2::bytea, $3::bigint, $4::bytea, $5::bytea WHERE " IF_FENCED
         " ON CONFLICT (feed, size) DO UPDATE SET root = excluded.root, head = excluded.head"},
    [STORE_MARK_FORK] = {"mark_fork", "UPDATE feed SET fork_at = $3::bigint WHERE feed = $2::bytea"
                                      " AND fork_at IS NULL AND " IF_FENCED},
    /* Rows that are there keep their arrival, so collectors do not get them again. */
    [STORE_MEND_RECORDS] = {"mend_records",
                            "WITH heads AS (DELETE FROM feed_head WHERE feed = $2::bytea AND size "
                            "= ANY ($4::bigint[]) AND frontier IS NULL AND " IF_FENCED
                            ") " INSERT_RECORDS " WHERE " IF_FENCED
                            " ON CONFLICT (feed, seq) DO UPDATE SET " MEND_ROW},
    [STORE_CUT_FEED] =
        {"cut_feed", "WITH records AS (DELETE FROM feed_record WHERE feed = $2::bytea AND seq > "
                     "$3::bigint AND " IF_FENCED "), heads AS (DELETE FROM feed_head WHERE feed = "
                     "$2::bytea AND size > $3::bigint AND " IF_FENCED
                     "), rest AS (UPDATE feed SET size = $3::bigint WHERE feed = $2::bytea AND "
                     "$3::bigint > 0 AND " IF_FENCED
                     ") DELETE FROM feed WHERE feed = $2::bytea AND $3::bigint = 0 AND " IF_FENCED},
    [STORE_RESET_FEED] = {"reset_feed",
                          "WITH f AS (UPDATE feed SET fork_at = NULL, floor = greatest(floor, "
                          "$3::bigint), standing = $4::bigint WHERE feed = $2::bytea AND " IF_FENCED
                          " RETURNING *) UPDATE feed_head AS h SET frontier = f.frontier FROM f "
                          "WHERE h.feed = f.feed AND h.size = f.size"},
    [STORE_RETIRE] =
        {"retire", "WITH f AS (UPDATE feed SET standing = 2 WHERE feed = $2::bytea AND " IF_FENCED
                   " RETURNING *) UPDATE feed_head AS h SET anchored_ms = coalesce(anchored_ms, "
                   "f.hlc_max >> 16) FROM f WHERE h.feed = f.feed AND h.size = f.size"},
    [STORE_NOTE_GAP] = {"note_gap",
                        "INSERT INTO feed_note SELECT 'dropped', $2::bigint, '' WHERE " IF_FENCED
                        " ON CONFLICT (name) DO UPDATE SET number = excluded.number"},

    [STORE_FIND_ARRIVAL] =
        {"find_arrival",
         "SELECT arrival, feed, seq, held, hlc, '' FROM feed_record WHERE arrival = $1::bigint"},
    [STORE_LIST] = {"list",
                    "SELECT " RECORD_COLUMNS " FROM (SELECT *, sum(octet_length(record)) OVER w"
                    " AS total, row_number() OVER w AS nth FROM (SELECT * FROM feed_record"
                    " WHERE arrival > $1::bigint AND ($3::text = '' OR namespace = $3::text)"
                    " AND ($4::text = '' AND kind <> '" FEED_KIND_REPORT
                    "' OR $4::text <> '' AND kind = $4::text)"
                    " AND ($5::text = '' OR key = $5::text)"
                    " ORDER BY arrival LIMIT $2::bigint) AS page WINDOW w AS (ORDER BY arrival))"
                    " AS counted WHERE total <= $6::bigint OR nth = 1 ORDER BY arrival"},
    [STORE_GET] = {"get", "SELECT " RECORD_COLUMNS
                          " FROM feed_record WHERE feed = $1::bytea AND seq = $2::bigint"},
    [STORE_FIND_NEWEST] = {"find_newest",
                           "SELECT " RECORD_COLUMNS " FROM feed_record WHERE namespace = $2::text"
                           " AND kind = $3::text AND key = $4::text AND key <> ''"
                           " AND feed = $1::bytea ORDER BY arrival DESC LIMIT 1"},

    /* The last record of each object as entry_age_cmp has it, empty if there is none. The index
     * ends the search for the last stamp at the first row. */
    [STORE_GET_WINNERS] =
        {"get_winners",
         "SELECT w.hash, w.place, w.content, (SELECT entry FROM feed_state WHERE key = slot AND "
         "layer <> 2 ORDER BY layer LIMIT 1)"
         " FROM unnest($1::bigint[], $2::bytea[]) WITH ORDINALITY AS wanted (mark, slot, i)"
         " LEFT JOIN LATERAL (SELECT hash, place, content FROM feed_record WHERE object = mark"
         " AND (place, hlc) = (SELECT place, hlc FROM feed_record WHERE object = mark"
         " ORDER BY place DESC, hlc DESC LIMIT 1) ORDER BY hash DESC LIMIT 1) AS w ON true"
         " ORDER BY i"},

    [STORE_GET_CHUNK] = {"get_chunk", CHUNK("")},
    [STORE_AUDIT_CHUNK] = {"audit_chunk", CHUNK(", namespace, kind, key, hlc, hash, held, object,"
                                                " place, replaces, content, name")},
};

/* ---- load: on the writer, each time it comes up until it is done ---- */

static void on_chain(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct feed_store *store = context;

    /* A new database has none: consensus names the chain at its first start. */
    if (err == APM_OK && ledger_read_chain_of(rows, &store->config.chain) == APM_ERR_GENESIS)
        db_group_fail(&store->group, APM_ERR_GENESIS, "the database belongs to another chain");
}

static bool read_feed(const struct db_rows *rows, uint32_t row, struct stored_feed *ret_feed)
{
    ret_feed->name = (struct feed_name){db_get_bytes(rows, row, 0), db_get_bytes(rows, row, 1),
                                        db_get_u64(rows, row, 2)};
    ret_feed->head = db_get_bytes(rows, row, 6);
    ret_feed->fork_at = db_get_u64(rows, row, 7);
    ret_feed->bytes = db_get_u64(rows, row, 8);
    ret_feed->is_closed = db_get_u64(rows, row, 9) != 0;
    struct wire_feed_head floor;
    if (feed_head_decode(db_get_bytes(rows, row, 10), &floor) != FEED_OK ||
        !feed_edge_decode(floor.size, floor.hlc_max, db_get_bytes(rows, row, 11), &ret_feed->floor))
        feed_edge_init(&ret_feed->floor);
    return feed_edge_decode(db_get_u64(rows, row, 3), db_get_u64(rows, row, 4),
                            db_get_bytes(rows, row, 5), &ret_feed->edge) &&
           ret_feed->name.space.size <= ID_BYTES_MAX &&
           ret_feed->name.author.size <= ID_BYTES_MAX && ret_feed->head.size <= FEED_HEAD_BYTES_MAX;
}

static void on_feeds(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct feed_store *store = context;
    uint32_t n = err == APM_OK ? db_rows_n(rows) : 0;

    for (uint32_t i = 0; i < n && store->group.failure == APM_OK; i++) {
        struct stored_feed feed;
        if (read_feed(rows, i, &feed))
            store->events.feed(store->events.context, &feed);
        else
            db_group_fail(&store->group, APM_ERR_CORRUPT, "table feed has a malformed row");
    }
}

static void on_arrived(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct feed_store *store = context;

    store->is_loading = false;
    if (err != APM_OK || store->group.failure != APM_OK)
        return; /* the next connection begins again */
    store->arrived = db_get_u64(rows, 0, 0);
    store->dropped = db_get_u64(rows, 0, 1);
    if (store->dropped > store->arrived)
        store->arrived = store->dropped;
    store->first_arrival = store->next_arrival = store->arrived + 1 + store->config.leap % LEAP_MAX;
    store->is_loaded = true;
    store->events.loaded(store->events.context);
}

static void on_writer_up(void *context)
{
    struct feed_store *store = context;

    if (store->is_loaded) {
        write_resume(store);
        return;
    }
    store->is_loading = true;
    db_send(store->writer, ledger_read_chain(), on_chain, store);
    db_run(store->writer, &(struct db_call){STORE_GET_FEEDS, 0, nullptr, on_feeds, store});
    db_run(store->writer, &(struct db_call){STORE_GET_ARRIVED, 0, nullptr, on_arrived, store});
    db_flush(store->writer);
}

static void on_writer_down(void *context, enum apm_err)
{
    struct feed_store *store = context;

    store->n_sent = 0; /* all of it again */
}

/* ---- life ---- */

struct feed_store *feed_store_new(const struct store_config *config,
                                  const struct store_events *events)
{
    struct feed_store *store = mem_new(1, sizeof(*store));

    store->config = *config;
    store->events = *events;
    write_init(store);
    const struct db_setup setup = {
        .conninfo = config->conninfo,
        .service = FENCE,
        .node = config->node,
        .statements = feed_store_statements,
        .n_statements = STORE_STATEMENTS,
        .shared = {&ledger_chain_statements, &ledger_view_statements, &ledger_floor_statements},
        .schema_min = SCHEMA_MIN,
        .seed = config->seed,
        .marks = {{"SELECT greatest((SELECT max(arrival) FROM feed_record),"
                   " (SELECT number FROM feed_note WHERE name = 'dropped'))",
                   &store->least_arrival}},
        .context = events->context,
        .on_failed = events->failed,
    };
    db_group_init(&store->group, &setup);
    store->writer = db_group_add(&store->group, &(struct db_role){.plans_once = true,
                                                                  .context = store,
                                                                  .on_up = on_writer_up,
                                                                  .on_down = on_writer_down});
    /* The server plans reads anew each time, because it has to see the filters and ranges. */
    store->reader = db_group_add(&store->group, &(struct db_role){.plans_once = false});
    db_group_attach(&store->group, config->loop);
    return store;
}

void feed_store_destroy(struct feed_store **store)
{
    if (*store == nullptr)
        return;
    db_group_release(&(*store)->group);
    write_release(*store);
    free(*store);
    *store = nullptr;
}

bool feed_store_is_loaded(const struct feed_store *store)
{
    return store->is_loaded;
}

bool feed_store_is_up(const struct feed_store *store)
{
    return store->is_loaded && db_group_is_up(&store->group);
}

const char *feed_store_detail(const struct feed_store *store)
{
    return db_group_detail(&store->group);
}

const struct db_finding *feed_store_finding(const struct feed_store *store)
{
    return db_group_finding(&store->group);
}

uint64_t feed_store_arrived(const struct feed_store *store)
{
    return store->arrived;
}

uint64_t feed_store_dropped(const struct feed_store *store)
{
    return store->dropped;
}

void feed_store_note_dropped(struct feed_store *store, uint64_t arrival)
{
    if (arrival > store->dropped)
        store->dropped = arrival;
}

bool feed_store_knows_cursor(const struct feed_store *store, uint64_t cursor)
{
    return cursor <= store->dropped || cursor == store->arrived ||
           (cursor >= store->first_arrival && cursor < store->next_arrival);
}

uint64_t feed_store_fence(const struct feed_store *store)
{
    return db_fence_epoch(store->writer);
}
