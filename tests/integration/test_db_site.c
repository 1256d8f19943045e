/*
 * A PostgreSQL that somebody else has set up: a schema for each user, a list of hosts, and
 * time-outs for the database.
 */
#include <check.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/platform/db/db_inspect.h"
#include "common/platform/db/migrate.h"
#include "common/platform/ledger/scan/ledger_pages.h"
#include "common/platform/ledger/restore/ledger_restore.h"
#include "common/platform/ledger/query/ledger_withhold.h"
#include "common/platform/os/clock.h"
#include "tests/support/pg.h"

#define DATABASE "site"

static struct pg pg;

static void sql(const char *text)
{
    pg_exec(&pg, DATABASE, text, nullptr);
}

static void fresh(void)
{
    pg_fresh_database(&pg, DATABASE);
    sql("DROP ROLE IF EXISTS \"Ann\", bob, reader;"
        " CREATE ROLE \"Ann\" LOGIN CREATEROLE; CREATE ROLE bob LOGIN");
}

struct login {
    char conninfo[256];
    struct db_console_setup setup;
};

/* `first_host` comes before the server's in the list; it ends with a comma. */
static void log_in(const char *first_host, const char *user, struct login *ret_login)
{
    (void)snprintf(ret_login->conninfo, sizeof(ret_login->conninfo),
                   "host=%s%s user=%s dbname=" DATABASE, first_host, pg.dir, user);
    ret_login->setup =
        (struct db_console_setup){.conninfo = ret_login->conninfo, .program = "test"};
}

static uint32_t migrate(const struct login *login)
{
    struct migrate_report report;
    ck_assert_msg(db_migrate(login->conninfo, nullptr, nullptr, &report) == APM_OK, "%s",
                  report.detail);
    return report.n_applied;
}

static void run_as(const struct login *login, const char *text)
{
    struct db_console *console = nullptr;
    struct error_detail why;
    ck_assert_msg(db_console_open(&login->setup, &console, &why) == APM_OK, "%s", why.text);
    ck_assert_msg(db_console_do(console, text, &why) == APM_OK, "%s", why.text);
    db_console_close(&console);
}

static void turn(struct db *db)
{
    struct pollfd fd = {.fd = db_fd(db), .events = db_events(db)};
    (void)poll(&fd, 1, 20);
    db_ready(db, clock_mono_ms());
}

static struct db *start_service(const struct login *login)
{
    static const struct db_statement sleep = {"sleep", "SELECT pg_sleep(0.5)"};
    const struct db_setup setup = {.conninfo = login->conninfo,
                                   .service = "apm2-consensus",
                                   .fence = "apm2-consensus",
                                   .node = "n1",
                                   .statements = &sleep,
                                   .n_statements = 1,
                                   .schema_max = DB_SCHEMA_MAX};
    struct db *db = db_new(&setup);
    uint64_t end_ms = clock_mono_ms() + PATIENCE_MS;
    while (!db_is_up(db) && !db_is_final(db_last_error(db)) && clock_mono_ms() < end_ms)
        turn(db);
    ck_assert_msg(db_is_up(db), "%s", db_detail(db));
    return db;
}

/* ---- schemas ---- */

START_TEST(a_user_without_a_schema_is_told_what_to_do)
{
    struct login bob;
    struct migrate_report report;
    log_in("", "bob", &bob);
    ck_assert_int_eq(db_migrate(bob.conninfo, nullptr, nullptr, &report), APM_ERR_DENIED);
    ck_assert_msg(strstr(report.detail, "CREATE SCHEMA AUTHORIZATION") != nullptr, "%s",
                  report.detail);
}
END_TEST

/* A trial that wrote to the real table would hold a lock on it. */
START_TEST(a_backup_is_tried_beside_the_tables_of_an_own_schema)
{
    struct login ann;
    struct ledger_restore *trial = nullptr;
    struct ledger_error error = {0};
    sql("CREATE SCHEMA AUTHORIZATION \"Ann\"");
    if (_i == 1)
        sql("ALTER ROLE \"Ann\" SET search_path = \"Ann\", pg_temp");
    log_in("", "Ann", &ann);
    migrate(&ann);
    ck_assert_msg(ledger_pages_check(&ann.setup, &error) == APM_OK, "%s", error.message);
    ck_assert_msg(ledger_restore_try(&ann.setup, &trial, &error) == APM_OK, "%s", error.message);
    ck_assert_msg(ledger_restore_clear(trial, &error) == APM_OK, "%s", error.message);
    run_as(&ann, "BEGIN; LOCK block IN EXCLUSIVE MODE NOWAIT");
    ledger_restore_close(&trial);
}
END_TEST

START_TEST(granted_roles_reach_an_own_schema)
{
    struct login ann, reader;
    sql("CREATE SCHEMA AUTHORIZATION \"Ann\"");
    log_in("", "Ann", &ann);
    migrate(&ann);
    sql("CREATE ROLE reader LOGIN IN ROLE apm2_read");
    log_in("", "reader", &reader);
    run_as(&reader, "SELECT FROM \"Ann\".block_v1");
}
END_TEST

START_TEST(a_missing_role_is_named)
{
    struct login ann, bob;
    struct migrate_report report;
    sql("CREATE SCHEMA AUTHORIZATION \"Ann\"; CREATE SCHEMA AUTHORIZATION bob");
    log_in("", "Ann", &ann);
    log_in("", "bob", &bob);
    migrate(&ann);
    sql("ALTER ROLE apm2_read RENAME TO apm2_away");
    const enum apm_err err = db_migrate(bob.conninfo, nullptr, nullptr, &report);
    sql("ALTER ROLE apm2_away RENAME TO apm2_read");
    ck_assert_int_eq(err, APM_OK);
    ck_assert_str_eq(report.missing_roles, "apm2_read");
    ck_assert_int_eq(db_migrate(bob.conninfo, nullptr, nullptr, &report), APM_OK);
    ck_assert_str_eq(report.missing_roles, "");
}
END_TEST

START_TEST(a_schema_made_later_does_not_hide_the_ledger)
{
    struct login bob;
    sql("GRANT CREATE ON SCHEMA public TO bob");
    log_in("", "bob", &bob);
    migrate(&bob);
    sql("CREATE SCHEMA AUTHORIZATION bob");
    ck_assert_uint_eq(migrate(&bob), 0);
}
END_TEST

START_TEST(nodes_share_a_database)
{
    static const char *const users[] = {"apm2", "Ann", "bob"}; /* the first one is in public */
    struct login logins[N_ELEMENTS(users)];
    struct db *services[N_ELEMENTS(users)];
    struct db_console *repairs[N_ELEMENTS(users)];
    struct ledger_restore *restore = nullptr;
    struct ledger_error error = {0};
    const struct hash chain = {{0}};

    sql("CREATE SCHEMA AUTHORIZATION \"Ann\"; CREATE SCHEMA AUTHORIZATION bob");
    for (size_t i = 0; i < N_ELEMENTS(users); i++) {
        log_in("", users[i], &logins[i]);
        ck_assert_uint_eq(migrate(&logins[i]), n_migrations);
        services[i] = start_service(&logins[i]);
        ck_assert_int_eq(ledger_withhold_open(&logins[i].setup, &repairs[i], &error), APM_OK);
        ck_assert_int_eq(ledger_restore_open(&logins[i].setup, &chain, &restore, &error),
                         APM_ERR_BUSY);
        ledger_restore_close(&restore);
    }
    /* In public, the key is the one that released programs take. */
    char released[64];
    (void)snprintf(released, sizeof(released), "SELECT pg_try_advisory_lock(%lld)::int",
                   (long long)db_fence_lock("apm2-consensus"));
    ck_assert_int_eq(pg_number(&pg, DATABASE, released), 0);
    for (size_t i = 0; i < N_ELEMENTS(users); i++) {
        db_destroy(&services[i]);
        db_console_close(&repairs[i]);
    }
}
END_TEST

/* ---- lists of hosts ---- */

START_TEST(a_list_leads_past_a_read_only_server)
{
    struct pg standby;
    struct login login;
    struct migrate_report report;
    char first[80];

    ck_assert(pg_create(&standby)); /* under the name of this test's process */
    pg_fresh_database(&standby, DATABASE);
    pg_exec(&standby, "postgres", "ALTER ROLE apm2 SET default_transaction_read_only = on",
            nullptr);
    (void)snprintf(first, sizeof(first), "%s,", standby.dir);
    log_in(first, "apm2", &login);
    enum apm_err migrated = db_migrate(login.conninfo, nullptr, nullptr, &report);
    struct db_console *console = nullptr;
    enum apm_err read = db_console_open(&login.setup, &console, nullptr);
    read = read == APM_OK ? db_console_do(console, "SELECT FROM block", nullptr) : read;
    db_console_close(&console);
    pg_destroy(&standby);
    ck_assert_msg(migrated == APM_OK, "%s", report.detail);
    ck_assert_int_eq(read, APM_OK);
}
END_TEST

static enum db_cause cause_for(const struct login *login)
{
    struct db_sight sight;
    struct db_finding finding = {.cause = DB_CAUSE_NONE};
    struct db_console *console = db_inspect(&login->setup, "n1", &sight);

    db_diagnose(&(struct db_symptoms){.known = DB_CAUSE_NONE}, &sight, &finding);
    db_console_close(&console);
    return finding.cause;
}

/* The second list has an empty port, and the third is in a service file. */
static void list_after(const struct pg *first, unsigned form, struct login *ret_login)
{
    char path[80], hosts[80];

    (void)snprintf(hosts, sizeof(hosts), "%s,", first->dir);
    log_in(hosts, "bob", ret_login);
    if (form == 1)
        (void)snprintf(ret_login->conninfo, sizeof(ret_login->conninfo),
                       "postgresql:///" DATABASE "?user=bob&host=%s,%s&port=5432,", first->dir,
                       pg.dir);
    if (form != 2)
        return;
    (void)snprintf(path, sizeof(path), "%s/services", first->dir);
    FILE *file = fopen(path, "we");
    ck_assert(file != nullptr && fprintf(file, "[site]\nhost=%s,%s\n", first->dir, pg.dir) > 0);
    ck_assert(fclose(file) == 0 && setenv("PGSERVICEFILE", path, 1) == 0);
    (void)snprintf(ret_login->conninfo, sizeof(ret_login->conninfo),
                   "service=site user=bob dbname=" DATABASE);
}

/* The other server lacks the role, then the database, and then a free connection. */
START_TEST(a_list_leads_past_a_server_that_answers_with_an_error)
{
    static const char *const steps[] = {"SELECT", "CREATE ROLE bob LOGIN",
                                        "CREATE DATABASE " DATABASE " CONNECTION LIMIT 0"};
    struct pg other;
    struct login login;
    struct migrate_report report;
    enum apm_err err = APM_OK;

    sql("CREATE SCHEMA AUTHORIZATION bob");
    ck_assert(pg_create(&other));
    for (unsigned i = 0; i < N_ELEMENTS(steps) && err == APM_OK; i++) {
        pg_exec(&other, "postgres", steps[i], nullptr);
        list_after(&other, i, &login);
        err = db_migrate(login.conninfo, nullptr, nullptr, &report);
    }
    const enum db_cause with_primary = cause_for(&login);
    /* Now the full server may be the primary. The other one must not hide that. */
    sql("ALTER ROLE bob SET default_transaction_read_only = on");
    const enum db_cause with_standby = cause_for(&login);
    struct db_console *console = nullptr;
    const enum apm_err read = db_console_open(&login.setup, &console, nullptr);
    db_console_close(&console);
    pg_destroy(&other);
    ck_assert_msg(err == APM_OK, "%s", report.detail);
    ck_assert_int_eq(with_primary, DB_CAUSE_NONE);
    ck_assert_int_eq(with_standby, DB_CAUSE_CONNECTIONS);
    ck_assert_int_eq(read, APM_OK);
}
END_TEST

START_TEST(a_read_only_server_can_still_be_read)
{
    struct login login;
    struct migrate_report report;
    log_in("", "apm2", &login);
    migrate(&login);
    sql("ALTER DATABASE " DATABASE " SET default_transaction_read_only = on");
    run_as(&login, "SELECT FROM block");
    ck_assert_int_eq(db_migrate(login.conninfo, nullptr, nullptr, &report), APM_ERR_DB_UNREACHABLE);
    ck_assert_msg(strstr(report.detail, "read-only") != nullptr, "%s", report.detail);
}
END_TEST

START_TEST(a_list_leads_past_a_silent_host)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct login login;
    char dir[] = "/tmp/apm2-test-silent-XXXXXX", first[80];
    int silent = socket(AF_UNIX, SOCK_STREAM, 0);

    ck_assert_ptr_nonnull(mkdtemp(dir));
    (void)snprintf(address.sun_path, sizeof(address.sun_path), "%s/.s.PGSQL.5432", dir);
    ck_assert_int_eq(bind(silent, (const struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(silent, 8), 0);
    (void)snprintf(first, sizeof(first), "%s,", dir);
    log_in(first, "apm2", &login);
    login.setup.timeout_ms = 2900; /* less than the silent host takes */
    run_as(&login, "SELECT 1");
    (void)close(silent);
    (void)unlink(address.sun_path);
    (void)rmdir(dir);
}
END_TEST

/* ---- other systems ---- */

/* Two functions in front of the catalog's answer as they do on Windows. */
START_TEST(a_server_on_windows_is_accepted)
{
    struct login bob;

    sql("CREATE SCHEMA AUTHORIZATION bob; ALTER ROLE bob SET search_path = bob, pg_catalog;"
        " CREATE FUNCTION bob.version() RETURNS text"
        " RETURN 'PostgreSQL 17.5 on x86_64-windows, compiled by msvc-19.44.35209, 64-bit';"
        " CREATE FUNCTION bob.set_config(name text, value text, is_local bool) RETURNS text"
        " RETURN pg_catalog.set_config(name, CASE name WHEN 'client_connection_check_interval'"
        " THEN 'refused' ELSE value END, is_local)");
    log_in("", "bob", &bob);
    migrate(&bob);
    struct db *db = start_service(&bob);
    db_destroy(&db);
}
END_TEST

/* ---- time-outs ---- */

static void on_answer(void *context, enum apm_err err, const struct db_rows *)
{
    ck_assert_int_eq(err, APM_OK);
    *(bool *)context = true;
}

START_TEST(the_settings_of_a_role_do_not_reach_our_sessions)
{
    struct login bob;
    bool is_answered = false;
    sql("CREATE SCHEMA AUTHORIZATION bob;"
        " ALTER ROLE bob SET synchronous_commit = off;"
        " ALTER ROLE bob SET default_transaction_isolation = serializable;"
        " DO $$ DECLARE n text; BEGIN FOR n IN SELECT name FROM pg_settings"
        " WHERE name LIKE '%timeout' AND context = 'user' AND name !~ '^(tcp|wal)' LOOP"
        " EXECUTE format('ALTER ROLE bob SET %s = 400', n); END LOOP; END $$");
    log_in("", "bob", &bob);
    migrate(&bob);
    run_as(&bob, "DO $$ BEGIN"
                 " ASSERT NOT EXISTS (SELECT FROM pg_settings WHERE source = 'user');"
                 " ASSERT current_setting('synchronous_commit') = 'on'; END $$");
    struct db *db = start_service(&bob);
    db_run(db, &(struct db_call){.done = on_answer, .context = &is_answered});
    db_flush(db);
    while (!is_answered)
        turn(db);
    db_destroy(&db);
}
END_TEST

/* A row policy makes the server fail in the middle of the check, with the state of our choice. */
START_TEST(a_check_that_did_not_finish_has_not_passed)
{
    static const struct {
        const char *state;
        enum apm_err err;
    } ends[] = {{"57014", APM_ERR_TIMED_OUT},
                {"57P01", APM_ERR_DB_UNREACHABLE},
                {"53200", APM_ERR_DB_FAILED}};
    struct login bob;
    struct ledger_error error = {0};
    char text[512];

    sql("GRANT CREATE ON SCHEMA public TO bob");
    log_in("", "bob", &bob);
    migrate(&bob);
    (void)snprintf(text, sizeof(text),
                   "CREATE SCHEMA AUTHORIZATION bob;" /* first in the path, and empty */
                   " CREATE FUNCTION fail() RETURNS bool LANGUAGE plpgsql AS"
                   " $$ BEGIN RAISE SQLSTATE '%s'; END $$;"
                   " ALTER TABLE fence ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;"
                   " CREATE POLICY fails ON fence USING (fail())",
                   ends[_i].state);
    sql(text);
    ck_assert_int_eq(ledger_pages_check(&bob.setup, &error), ends[_i].err);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("db_site");
    TCase *tc = patient_case(suite, "db_site", fresh, nullptr);
    TCase *timed = timed_case(suite, fresh, nullptr);
    tcase_add_test(tc, a_user_without_a_schema_is_told_what_to_do);
    tcase_add_loop_test(tc, a_backup_is_tried_beside_the_tables_of_an_own_schema, 0, 2);
    tcase_add_test(tc, granted_roles_reach_an_own_schema);
    tcase_add_test(tc, a_missing_role_is_named);
    tcase_add_test(tc, a_schema_made_later_does_not_hide_the_ledger);
    tcase_add_test(tc, nodes_share_a_database);
    tcase_add_test(tc, a_list_leads_past_a_read_only_server);
    tcase_add_test(tc, a_list_leads_past_a_server_that_answers_with_an_error);
    tcase_add_test(tc, a_server_on_windows_is_accepted);
    tcase_add_test(tc, a_read_only_server_can_still_be_read);
    tcase_add_test(timed, a_list_leads_past_a_silent_host);
    tcase_add_test(tc, the_settings_of_a_role_do_not_reach_our_sessions);
    tcase_add_loop_test(tc, a_check_that_did_not_finish_has_not_passed, 0, 3);
    return pg_run_suite(&pg, suite);
}
