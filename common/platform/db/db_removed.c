#include "common/platform/db/db_removed.h"

#include "common/platform/db/migrate.h"

#define FENCED_SERVICES                                                                            \
    "unnest('{apm2-consensus,apm2-byzantine-monitor,apm2-anti-entropy,apm2-schema-registry}'"      \
    "::text[]) AS name"

/* The rows are as in a new database, except for the fence's. Its earlier epochs have counted on
 * from the database's time of birth, so the present time exceeds them all. The last owner's journal
 * is unknown, and the next owner has to wait as for a foreign one. */
static const struct first_row {
    const char *table, *is_missing, *insert;
} first_rows[] = {
    {"fence",
     "SELECT EXISTS (SELECT FROM " FENCED_SERVICES
     " WHERE name NOT IN (SELECT service FROM fence))",
     "INSERT INTO fence (service, epoch, journal)"
     " SELECT name, (extract(epoch FROM now()) * 1000000)::bigint, '' FROM " FENCED_SERVICES
     " ON CONFLICT DO NOTHING"},
    {"safety", "SELECT NOT EXISTS (SELECT FROM safety)",
     "INSERT INTO safety VALUES (1, 0, '', '') ON CONFLICT DO NOTHING"},
    {"evidence_source", "SELECT NOT EXISTS (SELECT FROM evidence_source)",
     "INSERT INTO evidence_source VALUES (1, 0, 0) ON CONFLICT DO NOTHING"},
    {"evidence_cursor", "SELECT NOT EXISTS (SELECT FROM evidence_cursor)",
     "INSERT INTO evidence_cursor VALUES (1, 0) ON CONFLICT DO NOTHING"},
};

/* A fence later in the search path may be another node's. */
bool db_removed_migrations(struct db_console *console)
{
    return db_console_is_true(console, "SELECT count(*) = 2 FROM pg_tables WHERE schemaname ="
                                       " current_schema() AND tablename IN ('fence', 'safety')") &&
           (db_console_is_true(console, "SELECT to_regclass('schema_migration') IS NULL") ||
            db_console_is_true(console, "SELECT NOT EXISTS (SELECT FROM schema_migration)"));
}

/* The migrations' own text says what they create. Migrating makes schema_text anew, with its view.
 */
bool db_removed_table(struct db_console *console, struct error_detail *ret_detail)
{
    static const char sql[] =
        "SELECT lower(made[1]), made[2] FROM schema_migration,"
        " regexp_matches($2, '^CREATE (?:UNLOGGED )?(TABLE|VIEW) (\\w+)', 'gn') AS made"
        " WHERE name = $1 AND to_regclass(made[2]) IS NULL"
        " AND (name <> '0005_schemas' OR to_regclass('schema_text') IS NOT NULL)";
    bool is_gone = false;

    for (uint32_t i = 0; i < n_migrations && !is_gone; i++) {
        const char *const values[] = {migrations[i].name, migrations[i].text};
        PGresult *gone = db_console_call(
            console, &(struct db_console_call){.sql = sql, .n = 2, .values = values});
        is_gone = PQntuples(gone) > 0;
        if (is_gone)
            (void)explain(ret_detail, APM_ERR_DB_FAILED, "the %s %s was dropped",
                          PQgetvalue(gone, 0, 0), PQgetvalue(gone, 0, 1));
        PQclear(gone);
    }
    return is_gone;
}

const char *db_removed_row(struct db_console *console)
{
    for (size_t i = 0; i < N_ELEMENTS(first_rows); i++)
        if (db_console_is_true(console, first_rows[i].is_missing))
            return first_rows[i].table;
    return nullptr;
}

/* A user who may not insert has to succeed if nothing is missing. */
enum apm_err db_removed_put_back(struct db_console *console, struct error_detail *ret_detail)
{
    enum apm_err err = APM_OK;

    for (size_t i = 0; i < N_ELEMENTS(first_rows) && err == APM_OK; i++)
        if (db_console_is_true(console, first_rows[i].is_missing))
            err = db_console_do(console, first_rows[i].insert, ret_detail);
    return err;
}
