/*
 * The reserve on a real PostgreSQL: it takes its room also on a file system that compresses.
 */
#include "common/platform/ledger/prune/ledger_reserve.h"

#include "common/platform/db/migrate.h"
#include "common/pure/base/limits.h"
#include "tests/support/pg.h"

#define DATABASE "reserve_test"

static struct pg pg;

START_TEST(its_file_does_not_compress)
{
    char conninfo[160];
    const struct db_console_setup setup = {
        .conninfo = conninfo, .program = "test", .timeout_ms = PATIENCE_MS};
    struct db_console *console = nullptr;
    struct migrate_report report;
    struct ledger_error error;
    struct error_detail why;

    pg_fresh_database(&pg, DATABASE);
    pg_conninfo(&pg, DATABASE, conninfo, sizeof(conninfo));
    ck_assert_int_eq(db_migrate(conninfo, nullptr, nullptr, &report), APM_OK);
    ck_assert_int_eq(db_console_open(&setup, &console, &why), APM_OK);
    ck_assert_int_eq(ledger_reserve_fill(console, 2u * MIB, UINT64_MAX, &error), APM_OK);
    db_console_close(&console);
    /* The state and the least margin, without an index or a TOAST table. */
    ck_assert_int_eq(pg_number(&pg, DATABASE,
                               "SELECT pg_relation_size('disk_reserve') + reltoastrelid::int FROM "
                               "pg_class WHERE relname = 'disk_reserve'"),
                     6u * MIB);
    /* Unlike a checkpoint, this also writes the pages of unlogged tables. */
    pg_exec(&pg, DATABASE, "CREATE DATABASE flushed STRATEGY file_copy", nullptr);
    pg_exec(&pg, DATABASE,
            "CREATE TABLE copy (file bytea COMPRESSION lz4);"
            "INSERT INTO copy VALUES (pg_read_binary_file(pg_relation_filepath('disk_reserve')))",
            nullptr);
    ck_assert_int_gt(pg_number(&pg, DATABASE, "SELECT pg_column_size(file) FROM copy"),
                     6u * MIB * 9 / 10);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("ledger_reserve");
    TCase *tc = patient_case(suite, "ledger_reserve", nullptr, nullptr);

    tcase_add_test(tc, its_file_does_not_compress);
    return pg_run_suite(&pg, suite);
}
