/* The statements that drop old history, and those that read the history of a backup. */
#include "services/anti-entropy/store/tables_pg.h"

#include "services/anti-entropy/core/feeds.h"

constexpr unsigned RECORDS_AT_ONCE = 2000;
#define TELEMETRY "namespace NOT IN ('" FEEDS_EVIDENCE "', '" FEEDS_GOVERNANCE "')"

/* The time of that head becomes 0, which lets the records up to it go. */
struct table_rows tables_raise_floor(struct tables *tables, struct floor_rule rule)
{
    static const char sql[] =
        "WITH due AS (SELECT h.* FROM (SELECT feed, floor, sum(bytes) OVER (PARTITION BY author) "
        "AS used FROM feed WHERE " TELEMETRY
        ") AS f, LATERAL (SELECT * FROM feed_head WHERE feed = f.feed AND size >= f.floor AND "
        "anchored_ms > 0 ORDER BY size LIMIT 1) AS h WHERE anchored_ms <= $2::bigint AND "
        "(anchored_ms <= $1::bigint OR used > $3::bigint) ORDER BY anchored_ms, h.feed LIMIT 1),"
        " raised AS (UPDATE feed SET floor = due.size FROM due WHERE feed.feed = due.feed),"
        " passed AS (UPDATE feed_head AS h SET anchored_ms = 0 FROM due WHERE h.feed = due.feed "
        "AND h.size = due.size),"
        " noted AS (INSERT INTO feed_note SELECT 'dropped', coalesce((SELECT arrival FROM "
        "feed_record WHERE feed = due.feed AND seq <= due.size ORDER BY seq DESC LIMIT 1), 0), '' "
        "FROM due ON CONFLICT (name) DO UPDATE SET number = greatest(feed_note.number, "
        "excluded.number) RETURNING number)"
        " SELECT frontier, head, feed, number FROM due, noted";

    return tables_change(tables, TABLES_SQL(sql, db_u64(rule.expired_ms), db_u64(rule.settled_ms),
                                            db_limit(rule.author_bytes_max)));
}

bool tables_drop_records(struct tables *tables, struct hash *ret_feed, uint64_t *ret_bytes)
{
    static const char sql[] =
        "WITH due AS (SELECT feed, floor, least(floor, first + $1::bigint) AS last FROM feed AS f, "
        "LATERAL (SELECT seq AS first FROM feed_record WHERE feed = f.feed ORDER BY seq LIMIT 1) "
        "AS r WHERE first <= floor AND EXISTS (SELECT 1 FROM feed_head WHERE feed = f.feed AND "
        "size = floor AND anchored_ms = 0) ORDER BY feed LIMIT 1),"
        " records AS (DELETE FROM feed_record WHERE feed = (SELECT feed FROM due) AND seq <= "
        "(SELECT last FROM due) RETURNING octet_length(record) AS n),"
        " heads AS (DELETE FROM feed_head WHERE feed = (SELECT feed FROM due) AND size <= (SELECT "
        "least(last, floor - 1) FROM due) RETURNING 0 AS n),"
        " freed AS (SELECT sum(n + $2::bigint)::bigint AS n FROM (TABLE records UNION ALL TABLE "
        "heads) AS r)"
        " UPDATE feed SET bytes = greatest(bytes - n, 0) FROM freed WHERE feed = (SELECT feed FROM "
        "due) RETURNING '', '', feed, n";
    struct table_rows rows =
        tables_change(tables, TABLES_SQL(sql, db_u64(RECORDS_AT_ONCE), db_u64(feed_room(0, 0))));
    const bool has_dropped = rows.n > 0;

    if (has_dropped) {
        *ret_feed = rows.at[0].leaf;
        *ret_bytes = rows.at[0].number;
    }
    table_rows_release(&rows);
    return has_dropped;
}

void tables_sweep(struct tables *tables, uint64_t conflicts_before_ms)
{
    static const char sql[] =
        "WITH feeds AS (DELETE FROM feed AS f WHERE standing = 2 AND NOT EXISTS (SELECT 1 FROM "
        "feed_record WHERE feed = f.feed) RETURNING feed), heads AS (DELETE FROM feed_head WHERE "
        "feed = ANY (ARRAY(TABLE feeds))) DELETE FROM feed_conflict WHERE lost_ms < $1::bigint";

    tables_write(tables, TABLES_SQL(sql, db_u64(conflicts_before_ms)));
}

struct table_rows tables_import_page(struct tables *tables)
{
    static const char sql[] =
        "SELECT '', message, '', number FROM (SELECT *, sum(octet_length(message)) OVER (ORDER BY "
        "number) - octet_length(message) AS before FROM (SELECT * FROM feed_import ORDER BY number "
        "LIMIT 256) AS r) AS r WHERE before < $1::bigint";

    return tables_read(tables, TABLES_SQL(sql, db_u64(MIB)));
}

struct table_rows tables_import_next(struct tables *tables, uint64_t after)
{
    static const char sql[] = "SELECT '', message, '', number FROM feed_import WHERE number > "
                              "$1::bigint ORDER BY number LIMIT 1";

    return tables_read(tables, TABLES_SQL(sql, db_u64(after)));
}

void tables_import_done(struct tables *tables, uint64_t last)
{
    tables_write(tables,
                 TABLES_SQL("DELETE FROM feed_import WHERE number <= $1::bigint", db_u64(last)));
}
