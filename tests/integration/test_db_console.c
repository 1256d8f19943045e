/*
 * The command line's connection on a real PostgreSQL: how long it waits, and for whom.
 */
#include <check.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/db/migrate.h"
#include "tests/support/pg.h"

#define DATABASE "db_console_test"

static struct pg pg;
static char conninfo[160];

static void fresh(void)
{
    pg_fresh_database(&pg, DATABASE);
    pg_conninfo(&pg, DATABASE, conninfo, sizeof(conninfo));
}

START_TEST(who_holds_the_lock_is_named)
{
    struct migrate_report report;
    ck_assert_int_eq(db_migrate(conninfo, nullptr, nullptr, &report), APM_OK);
    struct db_console_setup setup = {
        .conninfo = conninfo, .program = "vacuum-by-hand", .timeout_ms = PATIENCE_MS};
    struct db_console *holder = nullptr, *waiter = nullptr;
    struct error_detail why;
    ck_assert_int_eq(db_console_open(&setup, &holder, &why), APM_OK);
    PQclear(db_console_run(holder, "BEGIN; LOCK TABLE fence IN ACCESS EXCLUSIVE MODE"));

    setup.program = "reader";
    setup.timeout_ms = 200;
    setup.is_patient = _i == 1; /* with the server's work, but not with others' locks */
    ck_assert_int_eq(db_console_open(&setup, &waiter, &why), APM_OK);
    ck_assert_ptr_null(db_console_run(waiter, "SELECT * FROM fence"));
    ck_assert_int_eq(db_console_error(waiter, nullptr, &why), APM_ERR_TIMED_OUT);
    ck_assert_msg(strstr(why.text, "vacuum-by-hand") != nullptr, "%s", why.text);
    db_console_close(&waiter);
    db_console_close(&holder);
}
END_TEST

START_TEST(only_the_patient_wait_for_long_work)
{
    const struct db_console_setup setup = {
        .conninfo = conninfo, .program = "reader", .timeout_ms = 200, .is_patient = _i == 1};
    struct db_console *console = nullptr;
    struct error_detail why;
    ck_assert_int_eq(db_console_open(&setup, &console, &why), APM_OK);
    PGresult *result =
        db_console_run(console, setup.is_patient ? "SELECT pg_sleep(1)" : "SELECT pg_sleep(3600)");
    ck_assert_int_eq(PQresultStatus(result) == PGRES_TUPLES_OK, _i == 1);
    PQclear(result);
    db_console_close(&console);
}
END_TEST

/* Puts a socket on which nothing arrives in the place of this process's connection to the server.
 * Returns the true connection. */
static int silence_connection(void)
{
    struct stat file;
    int fd = 64, pair[2];

    while (fd > STDERR_FILENO && (fstat(fd, &file) != 0 || !S_ISSOCK(file.st_mode)))
        fd--;
    ck_assert_int_gt(fd, STDERR_FILENO);
    const int connection = dup(fd);
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
    ck_assert_int_eq(dup2(pair[0], fd), fd);
    return connection;
}

/* The server has lost the session, or it keeps the session and waits for a statement. */
START_TEST(the_patient_give_up_a_silent_connection_and_its_locks)
{
    const struct db_console_setup setup = {
        .conninfo = conninfo, .program = "merger", .timeout_ms = 200, .is_patient = true};
    struct db_console *console = nullptr, *next = nullptr;
    struct error_detail why;
    ck_assert_int_eq(db_console_open(&setup, &console, &why), APM_OK);
    ck_assert_int_eq(db_console_do(console, "SELECT pg_advisory_lock(1)", &why), APM_OK);
    const int connection = silence_connection();
    if (_i == 0)
        ck_assert_int_eq(close(connection), 0);

    ck_assert_int_eq(db_console_do(console, "SELECT 1", &why), APM_ERR_TIMED_OUT);
    ck_assert_msg(strstr(why.text, "has gone silent") != nullptr, "%s", why.text);
    ck_assert_int_eq(db_console_open(&(struct db_console_setup){.conninfo = conninfo,
                                                                .program = "next",
                                                                .timeout_ms = PATIENCE_MS},
                                     &next, &why),
                     APM_OK);
    ck_assert_msg(db_console_do(next, "SELECT pg_advisory_lock(1)", &why) == APM_OK, "%s",
                  why.text);
    db_console_close(&next);
    db_console_close(&console);
}
END_TEST

/* In an open transaction, and in one that has failed. */
START_TEST(a_reset_session_holds_no_lock_and_commits_durably)
{
    const struct db_console_setup setup = {.conninfo = conninfo, .program = "pruner"};
    struct db_console *console = nullptr;
    ck_assert_int_eq(db_console_open(&setup, &console, nullptr), APM_OK);
    PQclear(db_console_run(console, "SET synchronous_commit = off; SELECT pg_advisory_lock(1)"));
    PQclear(db_console_run(console, _i == 0 ? "BEGIN; SELECT pg_advisory_xact_lock(2)"
                                            : "BEGIN; SELECT 1 / 0"));
    db_console_reset(&console);
    ck_assert_ptr_nonnull(console);
    PGresult *found =
        db_console_run(console, "SELECT current_setting('synchronous_commit'),"
                                " count(*) FROM pg_locks WHERE locktype = 'advisory'");
    ck_assert_str_eq(PQgetvalue(found, 0, 0), "on");
    ck_assert_str_eq(PQgetvalue(found, 0, 1), "0");
    PQclear(found);

    PQclear(db_console_run(console, "SELECT pg_terminate_backend(pg_backend_pid())"));
    db_console_reset(&console);
    ck_assert_ptr_null(console);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("db_console");
    TCase *tc = patient_case(suite, "db_console", fresh, nullptr);
    tcase_add_loop_test(tc, who_holds_the_lock_is_named, 0, 2);
    tcase_add_loop_test(tc, only_the_patient_wait_for_long_work, 0, 2);
    tcase_add_loop_test(tc, the_patient_give_up_a_silent_connection_and_its_locks, 0, 2);
    tcase_add_loop_test(tc, a_reset_session_holds_no_lock_and_commits_durably, 0, 2);
    return pg_run_suite(&pg, suite);
}
