/*
 * One connection and the migrations, on a real PostgreSQL.
 */
#include <check.h>
#include <poll.h>
#include <stdlib.h>

#include "common/platform/db/db.h"
#include "common/platform/db/migrate.h"
#include "common/platform/os/clock.h"
#include "tests/support/pg.h"
#include "tests/support/test_clock.h"

#define DATABASE "db_test"

static struct pg pg;
static char conninfo[160];

enum { ONE, DIVIDE_BY_ZERO, ROLLBACK, SLEEP, SAME, PUT, SIZE, N_STATEMENTS };

static const struct db_statement statements[] = {
    [ONE] = {"one", "SELECT 1::bigint"},
    [DIVIDE_BY_ZERO] = {"divide_by_zero", "SELECT 1 / (count(*) - count(*)) FROM fence"},
    [ROLLBACK] = {"rollback", "ROLLBACK"},
    [SLEEP] = {"sleep", "SELECT pg_sleep(3600)"},
    [SAME] = {"same", "SELECT $1::bigint, $2::bytea, $3::text, ($4::bytea IS NULL)::int::bigint,"
                      " ($5::bigint[])[2], (($6::bytea[])[2] IS NULL)::int::bigint,"
                      " array_length($6::bytea[], 1)::bigint"},
    [PUT] = {"put", "INSERT INTO fence VALUES ('test', 1)"},
    [SIZE] = {"size", "SELECT octet_length($1::bytea)::bigint"},
};

static void fresh(void)
{
    pg_fresh_database(&pg, DATABASE);
    pg_conninfo(&pg, DATABASE, conninfo, sizeof(conninfo));
}

static void migrated(void)
{
    fresh();
    struct migrate_report report;
    ck_assert_msg(db_migrate(conninfo, nullptr, nullptr, &report) == APM_OK, "%s", report.detail);
}

static struct db_setup setup_of(void)
{
    return (struct db_setup){
        .conninfo = conninfo,
        .service = "apm2-test",
        .node = "n1",
        .statements = statements,
        .n_statements = N_STATEMENTS,
        .schema_min = 1,
        .schema_max = n_migrations,
        .timeout_ms = PATIENCE_MS,
        .seed = 5,
    };
}

static void turn(struct db *db)
{
    struct pollfd fd = {.fd = db_fd(db), .events = db_events(db)};
    uint64_t now = clock_mono_ms();
    uint64_t deadline = db_deadline_ms(db);
    uint64_t wait = deadline <= now ? 0 : deadline - now;
    (void)poll(&fd, 1, (int)(wait < 50 ? wait : 50));
    db_ready(db, clock_mono_ms());
}

static struct db *connected(void)
{
    char given[512];
    struct db_setup setup = setup_of();
    (void)snprintf(given, sizeof(given), "%s", setup.conninfo);
    setup.conninfo = given;
    struct db *db = db_new(&setup);
    memset(given, '?', sizeof(given)); /* as after a reload of the settings */
    uint64_t end = clock_mono_ms() + PATIENCE_MS;
    while (!db_is_up(db) && clock_mono_ms() < end)
        turn(db);
    ck_assert_msg(db_is_up(db), "%s", db_detail(db));
    return db;
}

/* Turns until the connection has come to a final error. */
static enum apm_err refused(const struct db_setup *setup, char detail[DB_DETAIL_MAX])
{
    struct db *db = db_new(setup);
    uint64_t end = clock_mono_ms() + PATIENCE_MS;
    while (!db_is_final(db_last_error(db)) && !db_is_up(db) && clock_mono_ms() < end)
        turn(db);
    enum apm_err err = db_last_error(db);
    (void)snprintf(detail, DB_DETAIL_MAX, "%s", db_detail(db));
    db_destroy(&db);
    return err;
}

struct answer {
    bool is_there;
    enum apm_err err;
    uint32_t n_rows;
    bool is_same;
};

static void on_answer(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct answer *answer = context;
    ck_assert(!answer->is_there);
    ck_assert((rows != nullptr) == (err == APM_OK));
    *answer = (struct answer){true, err, rows == nullptr ? 0 : db_rows_n(rows), false};
}

static void await(struct db *db, const struct answer *answer)
{
    uint64_t end = clock_mono_ms() + PATIENCE_MS;
    while (!answer->is_there && clock_mono_ms() < end)
        turn(db);
    ck_assert(answer->is_there);
}

static void run(struct db *db, uint32_t statement, struct answer *answer)
{
    db_run(db, &(struct db_call){statement, 0, nullptr, answer == nullptr ? nullptr : on_answer,
                                 answer});
}

/* ---- migrations ---- */

static void count(void *context, const struct migration *migration)
{
    uint32_t *n = context;
    ck_assert_uint_eq(migration->version, ++*n);
}

START_TEST(migrating_twice_is_migrating_once)
{
    struct migrate_report report;
    uint32_t n = 0;
    ck_assert_int_eq(db_migrate(conninfo, count, &n, &report), APM_OK);
    ck_assert_uint_eq(n, n_migrations);
    ck_assert_uint_eq(report.n_applied, n_migrations);
    ck_assert_int_eq(db_migrate(conninfo, count, &n, &report), APM_OK);
    ck_assert_uint_eq(report.n_applied, 0);
    ck_assert_uint_eq(report.version, n_migrations);
    ck_assert_uint_eq(n, n_migrations);
}
END_TEST

START_TEST(a_dropped_table_of_schemas_is_made_anew)
{
    struct migrate_report report;
    char n[256];
    ck_assert_int_eq(db_migrate(conninfo, nullptr, nullptr, &report), APM_OK);
    pg_exec(&pg, DATABASE, "DROP TABLE schema_text CASCADE", nullptr);
    ck_assert_msg(db_migrate(conninfo, nullptr, nullptr, &report) == APM_OK, "%s", report.detail);
    ck_assert_uint_eq(report.n_applied, 2);
    pg_exec(&pg, DATABASE, "SELECT count(prefix) FROM schema_v1", n);
    ck_assert_str_eq(n, "0");
}
END_TEST

/* It also fails if a new migration inserts rows that db_removed.c does not know. */
START_TEST(all_rows_of_the_migrations_are_put_back)
{
#define OUR_TABLES " FROM pg_tables WHERE schemaname = 'public' AND tablename <> 'schema_migration'"
    static const char count_sql[] =
        "SELECT sum(substring(query_to_xml('SELECT count(*) FROM ' || tablename, false, true, '')"
        "::text FROM '<count>(\\d+)')::int)" OUR_TABLES;

    migrated();
    const long n_rows = pg_number(&pg, DATABASE, count_sql);
    pg_exec(&pg, DATABASE,
            "DO $$ BEGIN EXECUTE (SELECT 'TRUNCATE ' || string_agg(tablename, ',')" OUR_TABLES
            "); END $$",
            nullptr);
    ck_assert_int_eq(pg_number(&pg, DATABASE, count_sql), 0);
    migrated();
    ck_assert_int_eq(pg_number(&pg, DATABASE, count_sql), n_rows);
}
END_TEST

START_TEST(every_table_or_view_that_is_gone_is_named)
{
#define OUR_RELATIONS                                                                              \
    " FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'v')"         \
    " AND relname NOT IN ('schema_migration', 'schema_text')"
    struct migrate_report report;
    char sql[512], name[256], wanted[300];

    migrated();
    for (long i = pg_number(&pg, DATABASE, "SELECT count(*)" OUR_RELATIONS); i-- > 0;) {
        (void)snprintf(sql, sizeof(sql), "SELECT relname" OUR_RELATIONS " ORDER BY 1 OFFSET %ld",
                       i);
        pg_exec(&pg, DATABASE, sql, name);
        (void)snprintf(sql, sizeof(sql), "ALTER TABLE %s RENAME TO aside", name);
        pg_exec(&pg, DATABASE, sql, nullptr);
        ck_assert_msg(db_migrate(conninfo, nullptr, nullptr, &report) == APM_OK, "%s",
                      report.detail);
        (void)snprintf(wanted, sizeof(wanted), " %s was dropped", name);
        ck_assert_msg(strstr(report.dropped.text, wanted) != nullptr, "%s: %s", name,
                      report.dropped.text);
        (void)snprintf(sql, sizeof(sql), "ALTER TABLE aside RENAME TO %s", name);
        pg_exec(&pg, DATABASE, sql, nullptr);
    }
    ck_assert_int_eq(db_migrate(conninfo, nullptr, nullptr, &report), APM_OK);
    ck_assert_str_eq(report.dropped.text, "");
}
END_TEST

START_TEST(a_lost_record_of_the_migrations_is_named)
{
    struct migrate_report report;

    migrated();
    pg_exec(&pg, DATABASE, _i == 0 ? "TRUNCATE schema_migration" : "DROP TABLE schema_migration",
            nullptr);
    ck_assert_int_eq(db_migrate(conninfo, nullptr, nullptr, &report), APM_ERR_DB_FAILED);
    ck_assert_str_eq(report.detail, DB_MIGRATIONS_LOST ": " DB_NEW_DATABASE);
}
END_TEST

START_TEST(a_changed_migration_is_refused)
{
    struct migrate_report report;
    ck_assert_int_eq(db_migrate(conninfo, nullptr, nullptr, &report), APM_OK);
    pg_exec(&pg, DATABASE, "UPDATE schema_migration SET digest = 'x'::bytea", nullptr);
    ck_assert_int_eq(db_migrate(conninfo, nullptr, nullptr, &report), APM_ERR_SCHEMA_VERSION);
    ck_assert_ptr_nonnull(strstr(report.detail, migrations[0].name));
}
END_TEST

START_TEST(an_earlier_program_bears_newer_tables)
{
    struct migrate_report report;
    migrated();
    pg_exec(&pg, DATABASE, "INSERT INTO schema_migration VALUES (99, 'later', 'x', now())",
            nullptr);
    ck_assert_int_eq(db_migrate(conninfo, nullptr, nullptr, &report), APM_OK);
}
END_TEST

START_TEST(a_failed_migration_leaves_nothing)
{
    struct migrate_report report;
    pg_exec(&pg, DATABASE, "CREATE TABLE bundle_index (n int)", nullptr);
    ck_assert_int_eq(db_migrate(conninfo, nullptr, nullptr, &report), APM_ERR_DB_FAILED);
    ck_assert_ptr_nonnull(strstr(report.detail, "bundle_index"));
    char n[256];
    pg_exec(&pg, DATABASE, "SELECT count(*) FROM pg_tables WHERE tablename = 'fence'", n);
    ck_assert_str_eq(n, "0");
}
END_TEST

START_TEST(readers_see_views_alone)
{
    struct migrate_report report;
    ck_assert_int_eq(db_migrate(conninfo, nullptr, nullptr, &report), APM_OK);
    char may[256];
    pg_exec(&pg, DATABASE, "SELECT has_table_privilege('apm2_read', 'block_v1', 'SELECT')", may);
    ck_assert_str_eq(may, "t");
    pg_exec(&pg, DATABASE, "SELECT has_table_privilege('apm2_read', 'safety', 'SELECT')", may);
    ck_assert_str_eq(may, "f");
    /* Consensus prunes committed rows, and nobody else deletes any. */
    pg_exec(&pg, DATABASE,
            "SELECT string_agg(rolname, ' ') FROM pg_roles WHERE rolname LIKE 'apm2\\_%'"
            " AND has_table_privilege(oid, 'committed', 'DELETE, TRUNCATE')",
            may);
    ck_assert_str_eq(may, "apm2_consensus");
}
END_TEST

START_TEST(an_absent_server_is_named)
{
    struct migrate_report report;
    ck_assert_int_eq(db_migrate("host=/nonexistent", nullptr, nullptr, &report),
                     APM_ERR_DB_UNREACHABLE);
    ck_assert_ptr_nonnull(strstr(report.detail, "/nonexistent"));
}
END_TEST

/* ---- what a session insists on ---- */

START_TEST(an_unmigrated_database_is_refused)
{
    char detail[DB_DETAIL_MAX];
    struct db_setup setup = setup_of();
    ck_assert_int_eq(refused(&setup, detail), APM_ERR_SCHEMA_VERSION);
    ck_assert_ptr_nonnull(strstr(detail, "apm2 db migrate"));
}
END_TEST

START_TEST(a_newer_database_is_refused)
{
    migrated();
    pg_exec(&pg, DATABASE, "UPDATE schema_migration SET version = 99 WHERE version = 1", nullptr);
    char detail[DB_DETAIL_MAX];
    struct db_setup setup = setup_of();
    ck_assert_int_eq(refused(&setup, detail), APM_ERR_SCHEMA_VERSION);
    ck_assert_ptr_nonnull(strstr(detail, "99"));
}
END_TEST

START_TEST(a_server_that_forgets_is_refused)
{
    static const char *const settings[] = {"fsync", "full_page_writes"};
    char sql[128];
    char detail[DB_DETAIL_MAX];
    migrated();
    (void)snprintf(sql, sizeof(sql), "ALTER SYSTEM SET %s = off", settings[_i]);
    pg_exec(&pg, "postgres", sql, nullptr);
    pg_reload(&pg);
    struct db_setup setup = setup_of();
    enum apm_err err = refused(&setup, detail);
    pg_exec(&pg, "postgres", "ALTER SYSTEM RESET ALL", nullptr);
    pg_reload(&pg);
    ck_assert_int_eq(err, APM_ERR_CONFIG);
    ck_assert_ptr_nonnull(strstr(detail, settings[_i]));
}
END_TEST

START_TEST(a_role_cannot_weaken_the_session)
{
    migrated();
    pg_exec(&pg, DATABASE, "ALTER DATABASE " DATABASE " SET synchronous_commit = off", nullptr);
    struct db *db = connected();
    db_destroy(&db);
}
END_TEST

/* ---- statements ---- */

static void on_same(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct answer *answer = context;
    ck_assert_int_eq(err, APM_OK);
    ck_assert_uint_eq(db_rows_columns(rows), 7);
    ck_assert_uint_eq(db_get_u64(rows, 0, 0), UINT64_MAX - 1);
    ck_assert(span_eq(db_get_bytes(rows, 0, 1), span_of("a\0b", 3)));
    ck_assert(span_eq(db_get_bytes(rows, 0, 2), span_of("text", 4)));
    ck_assert_uint_eq(db_get_u64(rows, 0, 3), 1);
    ck_assert_uint_eq(db_get_u64(rows, 0, 4), 8);
    ck_assert_uint_eq(db_get_u64(rows, 0, 5), 1);
    ck_assert_uint_eq(db_get_u64(rows, 0, 6), 3);
    answer->is_there = true;
}

START_TEST(values_come_back_as_sent)
{
    migrated();
    struct db *db = connected();
    struct db_array numbers, strings;
    db_array_init(&numbers, DB_OF_U64);
    db_array_init(&strings, DB_OF_BYTES);
    db_array_add_u64(&numbers, 7);
    db_array_add_u64(&numbers, 8);
    db_array_add(&strings, span_of("x", 1));
    db_array_add(&strings, span_of(nullptr, 0));
    db_array_add(&strings, span_of("z", 1));
    const struct db_param params[] = {
        db_u64(UINT64_MAX - 1),      db_bytes(span_of("a\0b", 3)),
        db_text(span_of("text", 4)), db_bytes_or_null(span_of(nullptr, 0)),
        db_array_param(&numbers),    db_array_param(&strings),
    };
    struct answer answer = {.is_there = false};
    db_run(db, &(struct db_call){SAME, N_ELEMENTS(params), params, on_same, &answer});
    db_flush(db);
    await(db, &answer);
    db_array_release(&numbers);
    db_array_release(&strings);
    db_destroy(&db);
}
END_TEST

static void on_size(void *context, enum apm_err err, const struct db_rows *rows)
{
    ck_assert_int_eq(err, APM_OK);
    *(uint64_t *)context = db_get_u64(rows, 0, 0);
}

/* The first of them makes the connection send a statement of its own. */
START_TEST(large_values_get_their_own_answers)
{
    static const uint8_t large[3 * 1024 * 1024];
    const struct db_param param = db_bytes(span_of(large, sizeof(large)));
    uint64_t sizes[2] = {0, 0};
    struct answer answer = {.is_there = false};

    migrated();
    struct db *db = connected();
    db_begin(db);
    for (size_t i = 0; i < N_ELEMENTS(sizes); i++)
        db_run(db, &(struct db_call){SIZE, 1, &param, on_size, &sizes[i]});
    db_commit(db, on_answer, &answer);
    await(db, &answer);
    ck_assert_int_eq(answer.err, APM_OK);
    for (size_t i = 0; i < N_ELEMENTS(sizes); i++)
        ck_assert_uint_eq(sizes[i], sizeof(large));
    db_destroy(&db);
}
END_TEST

START_TEST(a_commit_is_what_the_server_says)
{
    static const struct row {
        uint32_t statement;
        enum apm_err want;
    } rows[] = {
        {ONE, APM_OK},
        {ROLLBACK, APM_ERR_DB_FAILED}, /* COMMIT succeeds, with a warning: nothing to commit */
        {DIVIDE_BY_ZERO, APM_ERR_DB_UNREACHABLE}, /* dropped before it was answered */
    };
    migrated();
    struct db *db = connected();
    struct answer answer = {.is_there = false};
    db_begin(db);
    run(db, PUT, nullptr);
    run(db, rows[_i].statement, nullptr);
    db_commit(db, on_answer, &answer);
    await(db, &answer);
    ck_assert_int_eq(answer.err, rows[_i].want);
    char n[256];
    pg_exec(&pg, DATABASE, "SELECT count(*) FROM fence WHERE service = 'test'", n);
    ck_assert_str_eq(n, rows[_i].want == APM_OK ? "1" : "0");
    db_destroy(&db);
}
END_TEST

START_TEST(a_silent_server_is_dropped_and_tried_again)
{
    migrated();
    struct db *db = connected();
    struct answer answer = {.is_there = false}, after = {.is_there = false};
    run(db, SLEEP, &answer);
    db_flush(db);
    test_clock_stop();
    turn(db); /* the silence begins */
    test_clock_advance_ms(setup_of().timeout_ms);
    await(db, &answer);
    ck_assert_int_eq(answer.err, APM_ERR_DB_UNREACHABLE);

    test_clock_run();
    while (!db_is_up(db))
        turn(db);
    run(db, ONE, &after);
    db_flush(db);
    await(db, &after);
    ck_assert_int_eq(after.err, APM_OK);
    db_destroy(&db);
}
END_TEST

START_TEST(idle_time_is_not_silence)
{
    migrated();
    struct db *db = connected();
    turn(db);
    test_clock_advance_ms(2 * setup_of().timeout_ms);
    struct answer answer = {.is_there = false};
    run(db, ONE, &answer);
    db_flush(db);
    await(db, &answer);
    ck_assert_int_eq(answer.err, APM_OK);
    db_destroy(&db);
}
END_TEST

static bool has_answered_slowly;

/* Takes a while, as loading a large state does, and then asks again. */
static void on_answer_slowly(void *db, enum apm_err err, const struct db_rows *)
{
    ck_assert_int_eq(err, APM_OK);
    test_clock_advance_ms(300);
    run(db, SLEEP, nullptr);
    db_flush(db);
    has_answered_slowly = true;
}

START_TEST(a_slow_callback_is_not_the_servers_silence)
{
    migrated();
    struct db *db = connected();
    const uint64_t due_ms = clock_mono_ms() + 300 + setup_of().timeout_ms;

    db_run(db, &(struct db_call){ONE, 0, nullptr, on_answer_slowly, db});
    db_flush(db);
    while (!has_answered_slowly)
        turn(db);
    ck_assert_uint_ge(db_deadline_ms(db), due_ms);
    db_destroy(&db);
}
END_TEST

static Suite *suite(void)
{
    Suite *db = suite_create("db");
    TCase *tc = patient_case(db, "db", fresh, nullptr);
    tcase_add_test(tc, migrating_twice_is_migrating_once);
    tcase_add_test(tc, a_dropped_table_of_schemas_is_made_anew);
    tcase_add_test(tc, a_changed_migration_is_refused);
    tcase_add_test(tc, an_earlier_program_bears_newer_tables);
    tcase_add_test(tc, a_failed_migration_leaves_nothing);
    tcase_add_test(tc, all_rows_of_the_migrations_are_put_back);
    tcase_add_test(tc, every_table_or_view_that_is_gone_is_named);
    tcase_add_loop_test(tc, a_lost_record_of_the_migrations_is_named, 0, 2);
    tcase_add_test(tc, readers_see_views_alone);
    tcase_add_test(tc, an_absent_server_is_named);
    tcase_add_test(tc, an_unmigrated_database_is_refused);
    tcase_add_test(tc, a_newer_database_is_refused);
    tcase_add_loop_test(tc, a_server_that_forgets_is_refused, 0, 2);
    tcase_add_test(tc, a_role_cannot_weaken_the_session);
    tcase_add_test(tc, values_come_back_as_sent);
    tcase_add_test(tc, large_values_get_their_own_answers);
    tcase_add_loop_test(tc, a_commit_is_what_the_server_says, 0, 3);
    tcase_add_test(tc, a_silent_server_is_dropped_and_tried_again);
    tcase_add_test(tc, idle_time_is_not_silence);
    tcase_add_test(tc, a_slow_callback_is_not_the_servers_silence);
    return db;
}

int main(void)
{
    return pg_run_suite(&pg, suite());
}
