/*
 * The store names the faults of a real PostgreSQL, and resumes when they end.
 */
#include <check.h>
#include <inttypes.h>
#include <libpq-fe.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/platform/db/db_inspect.h"
#include "common/platform/db/migrate.h"
#include "tests/support/store_rig.h"

#define DATABASE "faults"
constexpr unsigned BLOCK_BYTES = 100;
constexpr uint64_t NO_ANSWER_MS = 2500; /* for a server that never answers */

static struct pg pg;
static struct rig rig;
static enum db_cause awaited;

static void on_server(const char *sql)
{
    pg_exec(&pg, "postgres", sql, nullptr);
}

static void reload(const char *sql)
{
    on_server(sql);
    pg_reload(&pg);
}

/* Limits and rights do not apply to a superuser. */
static void loaded(void)
{
    on_server("DROP ROLE IF EXISTS service");
    on_server("DROP DATABASE IF EXISTS other");
    rig_migrate(&pg, DATABASE);
    on_server("CREATE ROLE service LOGIN IN ROLE apm2_consensus");
    rig_open_as(&rig, &pg, DATABASE, "service");
    rig_load(&rig);
    ck_assert_msg(rig_turn_until(&rig, rig_is_loaded), "%s", rig.detail);
    rig_persist(&rig, 1, BLOCK_BYTES);
}

static bool is_found(const struct rig *seen)
{
    return store_finding(seen->store)->cause == awaited;
}

static void expect(enum db_cause cause, const char *part)
{
    const struct db_finding *finding = store_finding(rig.store);

    awaited = cause;
    ck_assert_msg(rig_turn_until(&rig, is_found), "%d, %s", finding->cause, finding->detail);
    ck_assert_msg(strstr(finding->detail, part) != nullptr, "%s", finding->detail);
}

static void expect_cure(uint64_t counter)
{
    ck_assert_msg(rig_wait_persisted(&rig, counter), "%s", store_detail(rig.store));
    expect(DB_CAUSE_NONE, "");
}

/* As `apm2 doctor` asks. */
static enum db_cause inspected(uint64_t timeout_ms)
{
    const struct db_console_setup setup = {
        .conninfo = rig.conninfo, .program = "apm2-doctor", .timeout_ms = timeout_ms};
    struct db_symptoms symptoms = {.known = DB_CAUSE_NONE};
    struct db_finding finding = {.cause = DB_CAUSE_NONE};
    struct db_sight sight;
    struct db_console *console = db_inspect(&setup, "nobody", &sight);

    if (console != nullptr)
        symptoms = db_inspect_write(console, "apm2-schema-registry", &sight);
    db_diagnose(&symptoms, &sight, &finding);
    db_console_close(&console);
    return finding.cause;
}

static const struct refusal {
    const char *fault, *cure;
    enum db_cause cause;
    const char *part;
} refusals[] = {
    {"ALTER ROLE service NOLOGIN", "ALTER ROLE service LOGIN", DB_CAUSE_DENIES, "log in"},
    {"REVOKE apm2_consensus FROM service", "GRANT apm2_consensus TO service", DB_CAUSE_DENIES,
     "permission denied"},
    {"ALTER ROLE service CONNECTION LIMIT 0", "ALTER ROLE service CONNECTION LIMIT -1",
     DB_CAUSE_CONNECTIONS, "for role"},
    {"ALTER ROLE service SET default_transaction_read_only = on", "ALTER ROLE service RESET ALL",
     DB_CAUSE_READ_ONLY, "default_transaction_read_only"},
    {"ALTER DATABASE " DATABASE " ALLOW_CONNECTIONS off",
     "ALTER DATABASE " DATABASE " ALLOW_CONNECTIONS on", DB_CAUSE_REFUSES, "not currently"},
};

static void end_sessions(void)
{
    on_server("SELECT pg_terminate_backend(pid, 3600000) FROM pg_stat_activity"
              " WHERE usename = 'service'");
}

START_TEST(a_refusal_is_named_and_outlasted)
{
    on_server(refusals[_i].fault);
    end_sessions();
    rig_persist_start(&rig, 2, BLOCK_BYTES);
    expect(refusals[_i].cause, refusals[_i].part);
    ck_assert_int_eq(inspected(PATIENCE_MS), refusals[_i].cause);
    on_server(refusals[_i].cure);
    expect_cure(2);
    ck_assert_int_eq(inspected(PATIENCE_MS), DB_CAUSE_NONE);
}
END_TEST

START_TEST(the_holder_of_a_lock_is_named)
{
    PGconn *holder = PQconnectdb(rig.conninfo);

    PQclear(PQexec(holder, "SET application_name = 'forgotten'; BEGIN; LOCK safety"));
    rig_persist_start(&rig, 2, BLOCK_BYTES);
    expect(DB_CAUSE_LOCK, "(forgotten, user service");
    ck_assert_uint_eq(store_finding(rig.store)->pid, (uint64_t)PQbackendPID(holder));
    PQfinish(holder);
    expect_cure(2);
}
END_TEST

/* Nobody writes, so only the probe can find it. The earlier session then outlives its process. */
START_TEST(an_idle_store_finds_a_lost_standby_and_so_does_the_next_start)
{
    reload("ALTER SYSTEM SET synchronous_standby_names = 'gone'");
    ck_assert_int_eq(inspected(NO_ANSWER_MS), DB_CAUSE_STANDBY);
    expect(DB_CAUSE_STANDBY, "synchronous standby");
    rig_close(&rig);
    rig_open_as(&rig, &pg, DATABASE, "service");
    rig_load(&rig);
    expect(DB_CAUSE_STANDBY, "synchronous standby");
    rig_turn_ms(&rig, 8000);
    const enum apm_err failure = rig.failure;
    reload("ALTER SYSTEM RESET synchronous_standby_names");
    ck_assert_int_eq(failure, APM_OK);
    ck_assert(rig_turn_until(&rig, rig_is_loaded));
    expect(DB_CAUSE_NONE, "");
}
END_TEST

/* The store may be connecting just now, and that session would keep the database in use. */
static void vacate(void)
{
    on_server("ALTER DATABASE " DATABASE " ALLOW_CONNECTIONS false");
    end_sessions();
}

static void copy_to_other(void)
{
    vacate();
    on_server("CREATE DATABASE other TEMPLATE " DATABASE);
    on_server("ALTER DATABASE " DATABASE " ALLOW_CONNECTIONS true");
}

static void swap_with_other(void)
{
    vacate();
    on_server("ALTER DATABASE " DATABASE " RENAME TO aside");
    on_server("ALTER DATABASE other RENAME TO " DATABASE);
    on_server("ALTER DATABASE aside RENAME TO other");
    on_server("ALTER DATABASE other ALLOW_CONNECTIONS true");
}

/* It lacks either a safety record or a committed block. */
START_TEST(an_older_copy_gets_no_write)
{
    copy_to_other();
    if (_i == 0)
        rig_persist(&rig, 2, BLOCK_BYTES);
    else
        rig_commit(&rig, 1, 1);
    swap_with_other();
    rig_persist_start(&rig, 3, BLOCK_BYTES);
    ck_assert(rig_turn_until(&rig, rig_has_failed));
    expect(DB_CAUSE_REPLACED, "older copy");
    ck_assert_int_eq(pg_number(&pg, DATABASE, "SELECT counter FROM safety"), 1);
}
END_TEST

/* It has no tables, or has just got them. */
START_TEST(an_empty_database_is_not_taken_for_another_process)
{
    if (_i == 0)
        pg_fresh_database(&pg, "other");
    else
        rig_migrate(&pg, "other");
    swap_with_other();
    ck_assert(rig_turn_until(&rig, rig_has_failed));
    ck_assert_int_eq(rig.failure, APM_ERR_SCHEMA_VERSION);
    expect(DB_CAUSE_REPLACED, "empty database");
}
END_TEST

static const struct removal {
    const char *fault, *cure, *part;
} removals[] = {
    {"ALTER TABLE block RENAME TO aside", "ALTER TABLE aside RENAME TO block", "\"block\""},
    {"ALTER TABLE fence RENAME TO aside", "ALTER TABLE aside RENAME TO fence", "\"fence\""},
    {"ALTER TABLE safety RENAME record TO aside", "ALTER TABLE safety RENAME aside TO record",
     "\"record\""},
    {"ALTER TABLE schema_migration RENAME TO aside", "ALTER TABLE aside RENAME TO schema_migration",
     "schema_migration was emptied or dropped"},
    {"CREATE TABLE aside AS TABLE schema_migration; TRUNCATE schema_migration",
     "INSERT INTO schema_migration TABLE aside", "schema_migration was emptied or dropped"},
};

START_TEST(what_was_dropped_is_named_and_waited_for)
{
    pg_exec(&pg, DATABASE, removals[_i].fault, nullptr);
    end_sessions();
    rig_persist_start(&rig, 2, BLOCK_BYTES);
    expect(DB_CAUSE_INCOMPLETE, removals[_i].part);
    ck_assert_int_eq(rig.failure, APM_OK);
    pg_exec(&pg, DATABASE, removals[_i].cure, nullptr);
    expect_cure(2);
}
END_TEST

static void start_again(void)
{
    rig_close(&rig);
    end_sessions();
    rig_open_as(&rig, &pg, DATABASE, "service");
    rig_load(&rig);
}

/* No later owner may get an epoch that an earlier one still holds. */
START_TEST(migrating_puts_a_deleted_row_back)
{
    const uint64_t epoch = store_fence(rig.store);
    struct migrate_report report;
    char owner[256];

    pg_exec(&pg, DATABASE, _i == 0 ? "DELETE FROM fence" : "DELETE FROM safety", nullptr);
    start_again();
    ck_assert(rig_turn_until(&rig, rig_has_failed));
    ck_assert_int_eq(rig.failure, APM_ERR_SCHEMA_VERSION);
    ck_assert_msg(strstr(rig.detail, "was deleted: `apm2 db migrate`") != nullptr, "%s",
                  rig.detail);
    pg_conninfo(&pg, DATABASE, owner, sizeof(owner));
    ck_assert_msg(db_migrate(owner, nullptr, nullptr, &report) == APM_OK, "%s", report.detail);
    start_again();
    ck_assert_msg(rig_turn_until(&rig, rig_is_loaded), "%s", rig.detail);
    ck_assert_uint_gt(store_fence(rig.store), epoch);
    rig_persist(&rig, 2, BLOCK_BYTES);
}
END_TEST

/* Even if its fence has the same epoch. */
START_TEST(another_nodes_database_gets_no_write)
{
    struct rig neighbour;
    char sql[64];

    rig_migrate(&pg, "other");
    rig_open_loaded(&neighbour, &pg, "other");
    ck_assert_uint_ne(store_fence(neighbour.store), store_fence(rig.store));
    rig_close(&neighbour);
    (void)snprintf(sql, sizeof(sql), "UPDATE fence SET epoch = %" PRIu64, store_fence(rig.store));
    pg_exec(&pg, "other", sql, nullptr);
    swap_with_other();
    rig_persist_start(&rig, 2, BLOCK_BYTES);
    expect(DB_CAUSE_FOREIGN, "another node");
    ck_assert_int_eq(pg_number(&pg, DATABASE, "SELECT count(*) FROM block"), 0);
    swap_with_other();
    expect_cure(2);
}
END_TEST

/* A server that stands still accepts nothing, so its socket's queue fills up. */
START_TEST(a_full_queue_of_connections_is_silence)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const int size = snprintf(address.sun_path + 1, sizeof(address.sun_path) - 1,
                              "apm2-test-%d/.s.PGSQL.5432", (int)getpid());
    const socklen_t length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)size);
    const int server = socket(AF_UNIX, SOCK_STREAM, 0), waiting = socket(AF_UNIX, SOCK_STREAM, 0);

    ck_assert(bind(server, (struct sockaddr *)&address, length) == 0 && listen(server, 0) == 0);
    ck_assert_int_eq(connect(waiting, (struct sockaddr *)&address, length), 0);
    (void)snprintf(rig.conninfo, sizeof(rig.conninfo), "host=@apm2-test-%d port=5432",
                   (int)getpid());
    ck_assert_int_eq(inspected(NO_ANSWER_MS), DB_CAUSE_SILENT);
}
END_TEST

static Suite *suite(void)
{
    Suite *faults = suite_create("store_faults");
    TCase *tc = patient_case(faults, "store_faults", loaded, nullptr);

    tcase_add_loop_test(tc, a_refusal_is_named_and_outlasted, 0, N_ELEMENTS(refusals));
    tcase_add_test(tc, the_holder_of_a_lock_is_named);
    tcase_add_loop_test(tc, an_older_copy_gets_no_write, 0, 2);
    tcase_add_loop_test(tc, an_empty_database_is_not_taken_for_another_process, 0, 2);
    tcase_add_loop_test(tc, what_was_dropped_is_named_and_waited_for, 0, N_ELEMENTS(removals));
    tcase_add_loop_test(tc, migrating_puts_a_deleted_row_back, 0, 2);
    tcase_add_test(tc, another_nodes_database_gets_no_write);
    tcase_add_test(tc, an_idle_store_finds_a_lost_standby_and_so_does_the_next_start);
    tcase_add_test(tc, a_full_queue_of_connections_is_silence);
    return faults;
}

int main(void)
{
    return pg_run_suite(&pg, suite());
}
