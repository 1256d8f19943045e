/* Drops anchored history that is not to be kept, and tells the event loop how things stand. */
#include <stdlib.h>

#include "common/platform/json/json_show.h"
#include "common/platform/proof/proof.h"
#include "common/platform/json/json_field.h"
#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/proof/entry_json.h"
#include "services/anti-entropy/serve/server.h"

#define BUSY_MS 1000u
#define IDLE_MS 30000u
/* After an anchor, peers and collectors that are a moment behind still get its records. */
#define GRACE_MS 3000u
/* The event loop has learnt of a floor before the records below it go. */
#define STEP_MS 50u
#define RECORDS_AT_ONCE 2000u
#define VACUUM_AFTER_BYTES (1u * MIB)
#define VACUUM_BYTES_MAX (64u * MIB)
#define TELEMETRY "namespace NOT IN ('" FEEDS_EVIDENCE "', '" FEEDS_GOVERNANCE "')"

/* ---- retention ---- */

/* The time that a quorum gave the last anchor, plus how long this process has known that anchor. A
 * wrong clock on this host must neither drop history early nor keep a share full. */
static uint64_t certain_ms(const struct keeper *keeper)
{
    return keeper->base.is.time_ms + keeper_now_ms(keeper) - keeper->adopted_ms;
}

static bool drop_records(struct server *server)
{
    static const char sql[] =
        "WITH due AS (SELECT feed, floor, least(floor, first + $1::bigint) AS last FROM feed AS f, "
        "LATERAL (SELECT seq AS first FROM feed_record WHERE feed = f.feed ORDER BY seq LIMIT 1) "
        "AS r WHERE first <= floor AND EXISTS (SELECT 1 FROM feed_head WHERE feed = f.feed AND "
        "size = floor AND anchored_ms = 0) LIMIT 1),"
        " records AS (DELETE FROM feed_record WHERE feed = (SELECT feed FROM due) AND seq <= "
        "(SELECT last FROM due) RETURNING octet_length(record) AS n),"
        " heads AS (DELETE FROM feed_head WHERE feed = (SELECT feed FROM due) AND size <= (SELECT "
        "least(last, floor - 1) FROM due) RETURNING 0 AS n),"
        " freed AS (SELECT sum(n + $2::bigint)::bigint AS n FROM (TABLE records UNION ALL TABLE "
        "heads) AS r)"
        " UPDATE feed SET bytes = greatest(bytes - n, 0) FROM freed WHERE feed = (SELECT feed FROM "
        "due) RETURNING '', '', feed, n";
    struct keeper *keeper = &server->keeper;
    struct table_rows rows = tables_change(
        keeper->tables, TABLES_SQL(sql, db_u64(RECORDS_AT_ONCE), db_u64(feed_room(0, 0))));
    const bool has_dropped = rows.n > 0;

    tables_commit(keeper->tables);
    server->dropped_bytes += has_dropped ? rows.at[0].number : 0;
    if (has_dropped)
        keeper_emit(
            keeper,
            (struct note){.kind = NOTE_FREED, .id = rows.at[0].leaf, .size = rows.at[0].number});
    table_rows_release(&rows);
    return has_dropped;
}

/* To the oldest anchored head that is old enough, or whose author has too much history. The time
 * of that head becomes 0, which lets the records up to it go. */
static bool raise_floor(struct keeper *keeper, uint64_t before_ms, uint64_t bytes_max)
{
    static const char sql[] =
        "WITH due AS (SELECT h.* FROM (SELECT feed, floor, sum(bytes) OVER (PARTITION BY author) "
        "AS used FROM feed WHERE " TELEMETRY
        ") AS f, LATERAL (SELECT * FROM feed_head WHERE feed = f.feed AND size >= f.floor AND "
        "anchored_ms > 0 ORDER BY size LIMIT 1) AS h WHERE anchored_ms <= $2::bigint AND "
        "(anchored_ms <= $1::bigint OR used > $3::bigint) ORDER BY anchored_ms LIMIT 1),"
        " raised AS (UPDATE feed SET floor = due.size FROM due WHERE feed.feed = due.feed),"
        " passed AS (UPDATE feed_head AS h SET anchored_ms = 0 FROM due WHERE h.feed = due.feed "
        "AND h.size = due.size),"
        " noted AS (INSERT INTO feed_note SELECT 'dropped', coalesce((SELECT arrival FROM "
        "feed_record WHERE feed = due.feed AND seq <= due.size ORDER BY seq DESC LIMIT 1), 0), '' "
        "FROM due ON CONFLICT (name) DO UPDATE SET number = greatest(feed_note.number, "
        "excluded.number) RETURNING number)"
        " SELECT frontier, head, feed, number FROM due, noted";
    struct table_rows rows = tables_change(
        keeper->tables, TABLES_SQL(sql, db_u64(before_ms), db_u64(certain_ms(keeper) - GRACE_MS),
                                   db_limit(bytes_max)));
    const bool has_raised = rows.n > 0;

    tables_commit(keeper->tables);
    if (has_raised)
        keeper_emit(keeper, (struct note){.kind = NOTE_FLOOR,
                                          .number = rows.at[0].number,
                                          .id = rows.at[0].leaf,
                                          .bytes = rows.at[0].bytes,
                                          .other = rows.at[0].key});
    table_rows_release(&rows);
    return has_raised;
}

/* Autovacuum comes once a minute, in which a busy node fills a small retention many times. Large
 * tables are left to it, because clients wait for this thread. */
static void vacuum(struct server *server)
{
    static const char is_small[] = "SELECT '' WHERE pg_total_relation_size('feed_record') + "
                                   "pg_total_relation_size('feed_state') < $1::bigint";
    struct tables *tables = server->keeper.tables;

    if (server->dropped_bytes < VACUUM_AFTER_BYTES)
        return;
    server->dropped_bytes = 0;
    struct table_rows small = tables_read(tables, TABLES_SQL(is_small, db_u64(VACUUM_BYTES_MAX)));
    if (small.n > 0)
        tables_vacuum(tables);
    table_rows_release(&small);
}

/* Returns true if there may be more to do. */
static bool prune(struct server *server)
{
    static const char rest[] =
        "WITH feeds AS (DELETE FROM feed AS f WHERE standing = 2 AND NOT EXISTS (SELECT 1 FROM "
        "feed_record WHERE feed = f.feed) RETURNING feed), heads AS (DELETE FROM feed_head WHERE "
        "feed = ANY (ARRAY(TABLE feeds))) DELETE FROM feed_conflict WHERE lost_ms < $1::bigint";
    struct keeper *keeper = &server->keeper;
    const struct keeper_config *config = &keeper->config;
    const uint64_t wall_ms = clock_wall_ms();
    const uint64_t now_ms = wall_ms < certain_ms(keeper) ? wall_ms : certain_ms(keeper);
    const uint64_t before_ms =
        config->keep_ms > 0 && config->keep_ms < now_ms ? now_ms - config->keep_ms : 0;

    if (keeper->base.is.number == 0 || (config->keep_ms == 0 && config->keep_bytes == 0))
        return false;
    if (drop_records(server) || raise_floor(keeper, before_ms, keeper_history_max(keeper)))
        return true;
    vacuum(server);
    tables_write(keeper->tables, TABLES_SQL(rest, db_u64(config->keep_ms > MERGE_LATE_KEPT_MS
                                                             ? before_ms
                                                             : now_ms - MERGE_LATE_KEPT_MS)));
    tables_commit(keeper->tables);
    return false;
}

/* ---- status ---- */

static void read_loads(struct keeper *keeper, struct server_status *status)
{
    static const char sql[] =
        "SELECT author, '', '', coalesce(sum(bytes) FILTER (WHERE standing = 2), 0)::bigint FROM "
        "feed GROUP BY author ORDER BY max(hlc_max) DESC LIMIT $1::bigint";
    struct table_rows rows = tables_read(keeper->tables, TABLES_SQL(sql, db_u64(VALIDATORS_MAX)));

    for (uint32_t i = 0; i < rows.n; i++) {
        struct author_load *load = &status->loads[i];
        struct wire_state_entry usage = {.total = 0};
        struct entry_key key;
        if (!span_to_text(rows.at[i].key, load->author, sizeof(load->author)))
            continue;
        entry_key_usage(&key, rows.at[i].key, span_of(NULL, 0));
        (void)cache_get(&keeper->live, entry_key_span(&key), &usage);
        load->retired_bytes = rows.at[i].number;
        load->state_bytes = keeper->config.has_anchors ? usage.total : 0;
        status->n_late += usage.count;
    }
    table_rows_release(&rows);
}

static json_t *read_forks(struct keeper *keeper)
{
    static const char sql[] = "SELECT ours, theirs, feed, found_ms FROM feed_fork ORDER BY "
                              "found_ms DESC LIMIT $1::bigint";
    struct table_rows rows = tables_read(keeper->tables, TABLES_SQL(sql, db_u64(16)));
    json_t *forks = json_array();
    struct wire_feed_head head;

    for (uint32_t i = 0; i < rows.n; i++) {
        const struct table_row *row = &rows.at[i];
        const struct kept_feed *feed = keeper_find(keeper, &row->leaf);
        if (feed_head_decode(row->bytes, &head) == FEED_OK)
            json_array_append_new(
                forks,
                json_pack("{s:o, s:o, s:I, s:b, s:[o, o]}", "author", json_of_span(head.author),
                          "namespace", json_of_span(head.space), "found_ms",
                          (json_int_t)row->number, "settled", feed == NULL || feed->fork_at == 0,
                          "heads", proof_base64_json(row->key), proof_base64_json(row->bytes)));
    }
    table_rows_release(&rows);
    return forks;
}

static void tell_status(struct keeper *keeper, uint64_t n_unmerged)
{
    const struct wire_feed_manifest *base = &keeper->base.is;
    struct server_status status = {.anchor = base->number, .news_ms = keeper->news_ms};

    read_loads(keeper, &status);
    json_t *json = json_pack(
        "{s:I, s:I, s:I, s:I, s:b, s:I, s:I, s:o}", "number", (json_int_t)base->number, "in_ledger",
        (json_int_t)keeper->ledger.is.number, "time_ms", (json_int_t)base->time_ms, "horizon_ms",
        (json_int_t)base->horizon_ms, "keeps_all",
        keeper->config.keep_ms == 0 && keeper->config.keep_bytes == 0, "unmerged",
        (json_int_t)n_unmerged, "late", (json_int_t)status.n_late, "forks", read_forks(keeper));
    char *text = json_show(json, JSON_COMPACT);
    keeper_emit(keeper, (struct note){.kind = NOTE_STATUS,
                                      .bytes = log_text(text),
                                      .other = span_of(&status, sizeof(status))});
    free(text);
    json_decref(json);
}

/* A node without news leaves its database alone. */
void upkeep_turn(struct server *server)
{
    struct keeper *keeper = &server->keeper;
    const uint64_t now_ms = clock_mono_ms();
    uint64_t news = keeper->ledger.is.number + keeper->news_ms + server->pruned_ms, n_unmerged = 0;

    for (uint32_t i = 0; i < keeper->n_feeds; i++) {
        const struct kept_feed *feed = keeper->feeds[i];
        news = news * 31 + feed->merged + 7 * feed->fork_at + feed->is_matched;
        n_unmerged +=
            propose_has_news(feed) && feed->size > feed->merged ? feed->size - feed->merged : 0;
    }
    if (server->status_ms <= keeper->adopted_ms ||
        (news != server->told_news && now_ms >= server->status_ms + BUSY_MS)) {
        server->status_ms = now_ms;
        server->told_news = news;
        server->prune_ms =
            server->prune_ms < now_ms + BUSY_MS ? server->prune_ms : now_ms + BUSY_MS;
        tell_status(keeper, n_unmerged);
    }
    if (now_ms < server->prune_ms)
        return;
    server->prune_ms = now_ms + (now_ms < keeper->adopted_ms + 4 * GRACE_MS ? BUSY_MS : IDLE_MS);
    if (prune(server)) {
        server->pruned_ms = clock_mono_ms();
        server->prune_ms = server->pruned_ms + STEP_MS;
    }
}
