/*
 * The fence for PostgreSQL tables: deploy/fences/postgresql.sql in a database of its own.
 */
#include <check.h>
#include <libpq-fe.h>
#include <stdlib.h>

#include "common/platform/os/file.h"
#include "tests/support/pg.h"

#define DATABASE "fence_test"

static struct pg pg;

static PGconn *open_session(const char *token)
{
    char conninfo[160], set[64];
    pg_conninfo(&pg, DATABASE, conninfo, sizeof(conninfo));
    PGconn *session = PQconnectdb(conninfo);
    ck_assert_int_eq(PQstatus(session), CONNECTION_OK);
    if (token != nullptr) {
        (void)snprintf(set, sizeof(set), "SET apm2.token = '%s'", token);
        PQclear(PQexec(session, set));
    }
    return session;
}

/* "" when it succeeded, else the SQLSTATE. */
static const char *run(PGconn *session, const char *sql)
{
    static char state[6];
    PGresult *result = PQexec(session, sql);
    const char *field = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    (void)snprintf(state, sizeof(state), "%s", field != nullptr ? field : "");
    PQclear(result);
    return state;
}

static void setup(void)
{
    struct buf sql;
    pg_fresh_database(&pg, DATABASE);
    ck_assert_int_eq(file_read(FENCE_SQL, 65536, &sql), APM_OK);
    pg_exec(&pg, DATABASE, buf_str(&sql), nullptr);
    pg_exec(&pg, DATABASE, buf_str(&sql), nullptr); /* again, as after an upgrade */
    buf_release(&sql);
    pg_exec(&pg, DATABASE, "CREATE TABLE parent (id int PRIMARY KEY)", nullptr);
    pg_exec(&pg, DATABASE,
            "CREATE TABLE t (v int, id int REFERENCES parent) PARTITION BY RANGE (v)", nullptr);
    pg_exec(&pg, DATABASE, "CREATE TABLE t_low PARTITION OF t FOR VALUES FROM (0) TO (100)",
            nullptr);
    pg_exec(&pg, DATABASE, "SELECT apm2_fence.guard_table('t', 'r')", nullptr);
}

static const char *const writes[] = {
    "INSERT INTO t VALUES (1)",
    "UPDATE t SET v = 2",
    "DELETE FROM t",
    "TRUNCATE t",
    "INSERT INTO t_low VALUES (1)", /* a partition by its own name */
    "TRUNCATE t_low",
    "COPY t (v) FROM PROGRAM 'echo 1'",
    "MERGE INTO t USING (VALUES (1)) AS s(v) ON t.v = s.v WHEN NOT MATCHED THEN INSERT VALUES (1)",
    "TRUNCATE parent CASCADE", /* another table that t refers to */
};

START_TEST(an_old_token_is_refused_once_a_newer_one_has_entered)
{
    PGconn *old = open_session("7"), *new = open_session("12"), *none = open_session(nullptr);

    ck_assert_str_eq(run(old, writes[_i]), "APM75"); /* it has not entered */
    ck_assert_str_eq(run(old, "SELECT apm2_fence.enter('r', 7)"), "");
    ck_assert_str_eq(run(old, writes[_i]), "");
    ck_assert_str_eq(run(new, "SELECT apm2_fence.enter('r', 12)"), "");
    ck_assert_str_eq(run(old, writes[_i]), "APM75");
    ck_assert_str_eq(run(old, "SELECT apm2_fence.enter('r', 7)"), "APM75");
    ck_assert_str_eq(run(new, writes[_i]), "");
    ck_assert_str_eq(run(none, writes[_i]), "APM75");
    PQfinish(old);
    PQfinish(new);
    PQfinish(none);
}
END_TEST

START_TEST(a_newer_token_waits_for_the_transactions_of_older_ones)
{
    PGconn *old = open_session("7"), *beside = open_session("7"), *new = open_session("12");

    ck_assert_str_eq(run(old, "SELECT apm2_fence.enter('r', 7)"), "");
    ck_assert_str_eq(run(old, "BEGIN; INSERT INTO t VALUES (1)"), "");
    ck_assert_str_eq(run(beside, "INSERT INTO t VALUES (2)"), "");
    ck_assert_str_eq(run(new, "SET lock_timeout = '100ms'"), "");
    ck_assert_str_eq(run(new, "SELECT apm2_fence.enter('r', 12)"), "55P03"); /* not available */
    ck_assert_str_eq(run(old, "COMMIT"), "");
    ck_assert_str_eq(run(new, "RESET lock_timeout"), "");
    ck_assert_str_eq(run(new, "SELECT apm2_fence.enter('r', 12)"), "");
    ck_assert_str_eq(run(beside, "INSERT INTO t VALUES (4)"), "APM75");
    ck_assert_int_eq(pg_number(&pg, DATABASE, "SELECT sum(v) FROM t"), 1 + 2);
    PQfinish(old);
    PQfinish(beside);
    PQfinish(new);
}
END_TEST

/* A role that may use the schema enters and writes, and cannot change what the fence remembers. */
START_TEST(a_writer_cannot_change_what_the_fence_remembers)
{
    pg_exec(&pg, DATABASE, "DROP ROLE IF EXISTS writer", nullptr);
    pg_exec(&pg, DATABASE, "CREATE ROLE writer", nullptr);
    pg_exec(&pg, DATABASE, "GRANT USAGE ON SCHEMA public, apm2_fence TO writer", nullptr);
    pg_exec(&pg, DATABASE, "GRANT INSERT ON t TO writer", nullptr);
    PGconn *session = open_session("7");

    ck_assert_str_eq(run(session, "SET ROLE writer"), "");
    ck_assert_str_eq(run(session, "SELECT apm2_fence.enter('r', 7)"), "");
    ck_assert_str_eq(run(session, "INSERT INTO t VALUES (1)"), "");
    ck_assert_str_eq(run(session, "UPDATE apm2_fence.newest_token SET token = 0"), "42501");
    PQfinish(session);
    pg_exec(&pg, DATABASE, "DROP OWNED BY writer", nullptr);
    pg_exec(&pg, DATABASE, "DROP ROLE writer", nullptr);
}
END_TEST

/* A statement on the whole table fires no trigger of its parts. */
START_TEST(a_part_is_not_guarded_alone)
{
    PGconn *session = open_session(nullptr);

    ck_assert_str_eq(run(session, "CREATE TABLE u (v int) PARTITION BY LIST (v)"), "");
    ck_assert_str_eq(run(session, "CREATE TABLE u_1 PARTITION OF u FOR VALUES IN (1)"), "");
    ck_assert_str_eq(run(session, "SELECT apm2_fence.guard_table('u_1', 'r')"), "P0001");
    ck_assert_str_eq(run(session, "SELECT apm2_fence.guard_table('u', 'r')"), "");
    ck_assert_str_eq(run(session, "INSERT INTO u VALUES (1)"), "APM75");
    ck_assert_str_eq(run(session, "SELECT apm2_fence.guard_table('u_1', 'other')"), "P0001");
    ck_assert_str_eq(run(session, "SELECT apm2_fence.guard_table('u_1', 'r')"), "");
    PQfinish(session);
}
END_TEST

static Suite *suite(void)
{
    Suite *fence = suite_create("fence");
    TCase *tc = patient_case(fence, "fence", setup, nullptr);
    tcase_add_loop_test(tc, an_old_token_is_refused_once_a_newer_one_has_entered, 0,
                        sizeof(writes) / sizeof(writes[0]));
    tcase_add_test(tc, a_newer_token_waits_for_the_transactions_of_older_ones);
    tcase_add_test(tc, a_writer_cannot_change_what_the_fence_remembers);
    tcase_add_test(tc, a_part_is_not_guarded_alone);
    return fence;
}

int main(void)
{
    return pg_run_suite(&pg, suite());
}
