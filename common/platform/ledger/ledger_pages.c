#include "common/platform/ledger/ledger_pages.h"

#include <stdlib.h>

#include "common/platform/db/db.h"
#include "common/platform/db/db_schema.h"
#include "common/platform/os/mem.h"

#define NO_SUCH_OPERATOR "42883"

/* Each table that we may read: its name, statements that read all of it and of its indexes, and
 * whether its service gets missing rows back. record_send reads all of a row, also what is
 * compressed or stored beside it. */
enum { TABLE_OID, TABLE_NAME, TABLE_CHECK, TABLE_HEALS };
static const char tables_sql[] =
    "SET jit = off; SET enable_seqscan = off; SET enable_sort = off;"
    " SELECT t.oid, relname, format('SELECT count(record_send(r)) FROM %I r; %s', relname,"
    "  (SELECT string_agg(format('SELECT count(*) FROM (SELECT FROM %I WHERE %s ORDER BY %s) s',"
    "    relname, coalesce(pg_get_expr(indpred, indrelid), 'true'),"
    "    (SELECT string_agg(pg_get_indexdef(indexrelid, k, true), ',' ORDER BY k)"
    "     FROM generate_series(1, indnkeyatts) k)), ';') FROM pg_index WHERE indrelid = t.oid)),"
    "  relname IN ('block', 'committed', 'segment', 'bundle_index', 'epoch_proof', 'safety',"
    "   'chain', 'schema_text', 'feed_record')"
    " FROM pg_class t WHERE relkind = 'r' AND relnamespace = " DB_SCHEMA_OID
    " AND has_table_privilege(t.oid, 'SELECT') ORDER BY relname";

/* What the migrations up to 0006_epochs made for the ledger, and is gone. */
static const char dropped_sql[] =
    "SELECT name FROM unnest('{block,committed,segment,bundle_index,epoch_proof,block_v1,"
    "segment_v1,bundle_v1,epoch_v1}'::text[]) AS name WHERE to_regclass(name) IS NULL"
    " AND EXISTS (SELECT 1 FROM schema_migration WHERE version = 6)";

/* Only a new file is rid of a bad page, hence TRUNCATE. A bad page also stops REINDEX, and a
 * damaged TOAST index would then hide intact rows: so a row is given up only if the indexes are new
 * or the server names the TOAST file itself. The safety record is made as in a new database,
 * because the signer's file knows what was signed. */
static const char salvage_sql[] =
    "CREATE OR REPLACE PROCEDURE pg_temp.salvage(t regclass, heals bool) LANGUAGE plpgsql AS $$"
    " DECLARE places tid[]; place tid; is_indexed bool := false; toast text; BEGIN"
    "  EXECUTE format('LOCK %s', t);"
    "  SELECT pg_relation_filepath(reltoastrelid) INTO toast FROM pg_class WHERE oid = t;"
    "  BEGIN"
    "   EXECUTE format('REINDEX TABLE %s', t);"
    "   is_indexed := true;"
    "  EXCEPTION WHEN internal_error THEN IF NOT heals THEN RAISE; END IF; END;"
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
    "  EXECUTE format('TRUNCATE %s; INSERT INTO %1$s TABLE readable', t);"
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
    struct db_console *console = NULL;
    struct error_detail why;

    patient.is_patient = true;
    enum apm_err err = db_console_open(&patient, &console, &why);
    PGresult *tables = err == APM_OK ? db_console_run(console, tables_sql) : NULL;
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
    /* Somebody else's table may have an index without an order. Any other failure, such as a
     * cancellation or a full disk, leaves pages unread. */
    bool is_read = PQresultStatus(result) == PGRES_TUPLES_OK ||
                   (state != NULL && strcmp(state, NO_SUCH_OPERATOR) == 0);
    enum apm_err err = is_read ? APM_OK : db_console_error(console, result, why);

    PQclear(result);
    return err;
}

static enum apm_err check_none_dropped(const struct db_console_setup *setup,
                                       struct ledger_error *error)
{
    struct db_console *console = NULL;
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
