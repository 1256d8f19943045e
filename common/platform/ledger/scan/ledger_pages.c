#include "common/platform/ledger/scan/ledger_pages.h"

#include <stdlib.h>

#include "common/platform/db/db_schema.h"
#include "common/platform/os/mem.h"

#define NO_SUCH_OPERATOR "42883"

/* Without page checksums the server believes a damaged index, and the extension amcheck needs a
 * superuser. So this compares an index with its table, in one snapshot: a walk through the index
 * must meet every row once, and a search for each key must find exactly the rows that have it.
 * OFFSET 0 keeps the planner from reading the table through an index. ORDER BY makes it search this
 * very index, which an equality would not.
 *
 * For format(): 1 table, 2 columns, 3 predicate, 4 columns of the group, 5 index, 6 is unique. */
#define HEAP_SQL "(SELECT ctid, * FROM %1$I OFFSET 0) heap WHERE %3$s"
#define COMPARE_SQL                                                                                \
    "DO $do$ BEGIN IF (SELECT sum(hashtid(ctid)) FROM " HEAP_SQL ") IS DISTINCT FROM"              \
    "  (SELECT sum(hashtid(ctid)) FROM (SELECT ctid FROM %1$I WHERE %3$s ORDER BY %2$s) walked)"   \
    " OR EXISTS (SELECT FROM (SELECT %2$s, count(*) n_rows_, sum(hashtid(ctid)) digest_"           \
    "   FROM " HEAP_SQL " AND ROW(%2$s) IS NOT NULL GROUP BY %2$s OFFSET 0) grp"                   \
    "  WHERE (%6$L AND n_rows_ > 1) OR digest_ IS DISTINCT FROM (SELECT sum(hashtid(ctid))"        \
    "   FROM (SELECT ctid FROM %1$I WHERE %3$s AND (%2$s) >= (%4$s) AND (%2$s) <= (%4$s)"          \
    "    ORDER BY %2$s LIMIT n_rows_) hits))"                                                      \
    " THEN RAISE index_corrupted USING MESSAGE = 'index ' || %5$L || ' does not match its table';" \
    " END IF; EXCEPTION WHEN undefined_file OR io_error THEN"                                      \
    "  RAISE index_corrupted USING MESSAGE = 'index ' || %5$L || ': ' || SQLERRM; END $do$"

/* Each table that we may read: its name, statements that read all of it and check its indexes, and
 * whether its service gets missing rows back. record_send reads all of a row, also what is
 * compressed or stored beside it. Only B-trees of plain columns are checked, as all of ours are. */
enum { TABLE_OID, TABLE_NAME, TABLE_CHECK, TABLE_HEALS };
static const char tables_sql[] =
    "SET jit = off; SET enable_seqscan = off; SET enable_sort = off;"
    " SET enable_incremental_sort = off; SET enable_bitmapscan = off;"
    " SELECT t.oid, relname, format('SELECT count(record_send(r)) FROM %I r; %s SELECT', relname,"
    "  (SELECT string_agg(format($sql$" COMPARE_SQL ";$sql$,"
    "    relname, keys, coalesce(pg_get_expr(indpred, indrelid), 'true'), group_keys,"
    "    indexrelid::regclass, indisunique), ' ')"
    "   FROM pg_index, LATERAL (SELECT string_agg(key, ', ' ORDER BY k) keys,"
    "     string_agg('grp.' || key, ', ' ORDER BY k) group_keys"
    "    FROM generate_series(1, indnkeyatts) k, pg_get_indexdef(indexrelid, k, true) key) names"
    "   WHERE indrelid = t.oid AND indisvalid AND indexprs IS NULL"
    "    AND strpos(pg_get_indexdef(indexrelid), ' USING btree (' || keys || ')') > 0)),"
    "  relname IN ('block', 'committed', 'segment', 'bundle_index', 'epoch_proof', 'safety',"
    "   'chain', 'schema_text', 'feed_record', 'ledger_anchor', 'ledger_floor', 'state',"
    "   'state_base', 'state_piece', 'name_index')"
    " FROM pg_class t WHERE relkind = 'r' AND relnamespace = " DB_SCHEMA_OID
    " AND relname <> 'disk_reserve' AND has_table_privilege(t.oid, 'SELECT') ORDER BY relname";

/* What the migrations up to 0006_epochs, or up to 0012_floor, made for the ledger, and is gone. */
static const char dropped_sql[] =
    "SELECT name FROM unnest('{block,committed,segment,bundle_index,epoch_proof,block_v1,"
    "segment_v1,bundle_v1,epoch_v1}'::text[]) AS name WHERE to_regclass(name) IS NULL"
    " AND EXISTS (SELECT 1 FROM schema_migration WHERE version = 6)"
    " UNION ALL SELECT name FROM unnest('{ledger_anchor,ledger_floor,floor_v1,state,state_base,"
    "state_piece,state_v1,state_base_v1,state_piece_v1}'::text[]) AS name"
    " WHERE to_regclass(name) IS NULL AND EXISTS (SELECT 1 FROM schema_migration WHERE version = "
    "12)";

/* Only a new file is rid of a bad page, hence TRUNCATE. A bad page also stops REINDEX, and a
 * damaged TOAST index would then hide intact rows: so a row is given up only if the indexes are new
 * or the server names the TOAST file itself. The safety record is made as in a new database,
 * because the signer's file knows what was signed. A damaged unique index may have let a row in
 * twice: one copy stays, and verification judges it. */
static const char salvage_sql[] =
    "CREATE OR REPLACE PROCEDURE pg_temp.salvage(t regclass, heals bool) LANGUAGE plpgsql AS $$"
    " DECLARE places tid[]; place tid; is_indexed bool := false; toast text; BEGIN"
    "  EXECUTE format('LOCK %s', t);"
    "  SELECT pg_relation_filepath(reltoastrelid) INTO toast FROM pg_class WHERE oid = t;"
    "  BEGIN"
    "   EXECUTE format('REINDEX TABLE %s', t);"
    "   is_indexed := true;"
    "  EXCEPTION WHEN internal_error OR unique_violation THEN"
    "   IF NOT heals THEN RAISE data_corrupted USING MESSAGE = SQLERRM; END IF;"
    "  END;"
    "  BEGIN"
    "   EXECUTE format('SELECT count(record_send(r)) FROM %s r', t);"
    "   IF is_indexed THEN RETURN; END IF;"
    "  EXCEPTION WHEN internal_error THEN IF NOT heals THEN RAISE; END IF; END;"
    "  EXECUTE format('CREATE TEMP TABLE readable (LIKE %s INCLUDING STORAGE) ON COMMIT DROP', t);"
    "  FOR page IN 0 .. pg_relation_size(t) / current_setting('block_size')::int - 1 LOOP"
    "   BEGIN"
    "    EXECUTE format('SELECT ARRAY(SELECT ctid FROM %s"
    "     WHERE ctid BETWEEN ''(%2$s,0)'' AND ''(%2$s,65535)'')', t, page) INTO places;"
    "   EXCEPTION WHEN internal_error THEN CONTINUE; END;"
    "   FOREACH place IN ARRAY places LOOP"
    "    BEGIN"
    "     EXECUTE format('SELECT record_send(r) FROM %s r WHERE ctid = $1', t) USING place;"
    "    EXCEPTION WHEN internal_error THEN"
    "     IF NOT is_indexed AND strpos(SQLERRM, toast) = 0 THEN RAISE; END IF;"
    "     places := array_remove(places, place);"
    "    END;"
    "   END LOOP;"
    "   EXECUTE format('INSERT INTO readable SELECT * FROM %s WHERE ctid = ANY($1)', t)"
    "    USING places;"
    "  END LOOP;"
    "  EXECUTE format('TRUNCATE %s; INSERT INTO %1$s TABLE readable ON CONFLICT DO NOTHING', t);"
    "  IF t = 'safety'::regclass THEN"
    "   INSERT INTO safety VALUES (1, 0, '', '') ON CONFLICT DO NOTHING;"
    "  END IF;"
    " END $$";

/* With this row of tables_sql. */
typedef enum apm_err table_work(struct db_console *console, const PGresult *tables, int row,
                                struct error_detail *why);

static enum apm_err each_table(const struct db_console_setup *setup, table_work *work,
                               struct ledger_error *error)
{
    struct db_console_setup patient = *setup;
    struct db_console *console = nullptr;
    struct error_detail why;

    patient.is_patient = true;
    enum apm_err err = db_console_open(&patient, &console, &why);
    PGresult *tables = err == APM_OK ? db_console_run(console, tables_sql) : nullptr;
    if (err == APM_OK && PQresultStatus(tables) != PGRES_TUPLES_OK)
        err = db_console_error(console, tables, &why);
    if (err != APM_OK)
        (void)ledger_fail(error, err, "database: %s", why.text);
    for (int i = 0; err == APM_OK && i < PQntuples(tables); i++) {
        err = work(console, tables, i, &why);
        if (err != APM_OK)
            (void)ledger_fail(error, err, "database, table %s: %s",
                              PQgetvalue(tables, i, TABLE_NAME), why.text);
    }
    PQclear(tables);
    db_console_close(&console);
    return err;
}

static enum apm_err check(struct db_console *console, const PGresult *tables, int row,
                          struct error_detail *why)
{
    PGresult *result = db_console_run(console, PQgetvalue(tables, row, TABLE_CHECK));
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    /* Somebody else's table may have a type that cannot be sent. Any other failure, such as a
     * cancellation or a full disk, leaves pages unread. */
    bool is_read = PQresultStatus(result) == PGRES_TUPLES_OK ||
                   (state != nullptr && strcmp(state, NO_SUCH_OPERATOR) == 0);
    enum apm_err err = is_read ? APM_OK : db_console_error(console, result, why);

    PQclear(result);
    return err;
}

static enum apm_err check_none_dropped(const struct db_console_setup *setup,
                                       struct ledger_error *error)
{
    struct db_console *console = nullptr;
    struct error_detail why;

    enum apm_err err = db_console_open(setup, &console, &why);
    if (err != APM_OK)
        return ledger_fail(error, err, "database: %s", why.text);
    PGresult *dropped = db_console_run(console, dropped_sql);
    if (PQresultStatus(dropped) != PGRES_TUPLES_OK)
        err = db_console_error(console, dropped, &why);
    /* A database without our tables has other troubles, which the caller meets next. */
    if (err == APM_ERR_TIMED_OUT || err == APM_ERR_DB_UNREACHABLE)
        (void)ledger_fail(error, err, "database: %s", why.text);
    else
        err = APM_OK;
    if (PQntuples(dropped) > 0) {
        err = ledger_fail(error, APM_ERR_DB_FAILED, "database: %s was dropped",
                          PQgetvalue(dropped, 0, 0));
        error->cause = LEDGER_CAUSE_TABLE_DROPPED;
    }
    PQclear(dropped);
    db_console_close(&console);
    return err;
}

enum apm_err ledger_pages_check(const struct db_console_setup *setup,
                                struct ledger_error *ret_error)
{
    enum apm_err err = each_table(setup, check, ret_error);

    return err == APM_OK ? check_none_dropped(setup, ret_error) : err;
}

static enum apm_err salvage(struct db_console *console, const PGresult *tables, int row,
                            struct error_detail *why)
{
    enum apm_err err = check(console, tables, row, why);
    if (err != APM_ERR_DB_DAMAGED)
        return err;

    char *sql =
        mem_printf("%s; CALL pg_temp.salvage(%s, '%s')", salvage_sql,
                   PQgetvalue(tables, row, TABLE_OID), PQgetvalue(tables, row, TABLE_HEALS));
    err = db_console_do(console, sql, why);
    free(sql);
    return err;
}

enum apm_err ledger_pages_salvage(const struct db_console_setup *setup,
                                  struct ledger_error *ret_error)
{
    return each_table(setup, salvage, ret_error);
}
