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

static void install(PGconn *session)
{
    struct buf sql;

    ck_assert_int_eq(file_read(FENCE_SQL, 65536, &sql), APM_OK);
    for (int i = 0; i < 2; i++) /* again, as after an upgrade */
        ck_assert_msg(run(session, buf_str(&sql))[0] == 0, "%s", PQerrorMessage(session));
    buf_release(&sql);
}

static void setup(void)
{
    pg_fresh_database(&pg, DATABASE);
    PGconn *session = open_session(nullptr);
    install(session);
    PQfinish(session);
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

START_TEST(a_token_of_another_namespace_or_cluster_is_refused)
{
    PGconn *session = open_session("9");

    ck_assert_str_eq(run(session, "SELECT apm2_fence.enter('r', 7)"), "");
    ck_assert_str_eq(run(session, "SELECT apm2_fence.enter('r', 6, 'other', 'c2')"), "APM75");
    ck_assert_str_eq(run(session, "SELECT apm2_fence.enter('r', 8, 'shop', 'c1')"), "");
    ck_assert_str_eq(run(session, "SELECT apm2_fence.enter('r', 9, '', '')"), "");
    ck_assert_str_eq(run(session, "SELECT apm2_fence.enter('r', 90, 'other')"), "APM75");
    ck_assert_str_eq(run(session, "SELECT apm2_fence.enter('r', 90, 'shop', 'c2')"), "APM75");
    ck_assert_str_eq(run(session, "INSERT INTO t VALUES (1)"), "");
    PQfinish(session);
}
END_TEST

/* Each adds a table `later` below t or `base`. */
static const char *const additions[] = {
    "CREATE TABLE later PARTITION OF t FOR VALUES FROM (100) TO (200)",
    ("CREATE TABLE later (LIKE t);"
     "ALTER TABLE t ATTACH PARTITION later FOR VALUES FROM (100) TO (200)"),
    ("CREATE TABLE middle (LIKE t) PARTITION BY RANGE (v);"
     "CREATE TABLE later PARTITION OF middle DEFAULT;"
     "ALTER TABLE t ATTACH PARTITION middle FOR VALUES FROM (100) TO (200)"),
    "CREATE TABLE later () INHERITS (base)",
    "CREATE TABLE later (v int); ALTER TABLE later INHERIT base",
};
static const char *const later_writes[] = {"INSERT INTO later VALUES (150)",
                                           "UPDATE later SET v = 151", "DELETE FROM later",
                                           "TRUNCATE later"};

START_TEST(a_later_part_is_guarded)
{
    PGconn *old = open_session("7"), *new = open_session("12");

    ck_assert_str_eq(run(new, "CREATE TABLE base (v int)"), "");
    ck_assert_str_eq(run(new, "SELECT apm2_fence.guard_table('base', 'r')"), "");
    ck_assert_str_eq(run(new, "SELECT apm2_fence.enter('r', 12)"), "");
    ck_assert_str_eq(run(new, additions[_i]), "");
    for (size_t i = 0; i < N_ELEMENTS(later_writes); i++) {
        ck_assert_str_eq(run(old, later_writes[i]), "APM75");
        ck_assert_str_eq(run(new, later_writes[i]), "");
    }
    PQfinish(old);
    PQfinish(new);
}
END_TEST

START_TEST(a_guarded_table_does_not_become_a_part_of_another_fence_or_of_none)
{
    PGconn *session = open_session(nullptr);

    ck_assert_str_eq(run(session, "CREATE TABLE u (LIKE t) PARTITION BY LIST (v);"
                                  "CREATE TABLE own (LIKE t);"
                                  "SELECT apm2_fence.guard_table('own', 'other')"),
                     "");
    ck_assert_str_eq(run(session, "ALTER TABLE u ATTACH PARTITION own DEFAULT"), "P0001");
    ck_assert_str_eq(run(session, "ALTER TABLE t ATTACH PARTITION own DEFAULT"), "P0001");
    PQfinish(session);
}
END_TEST

/* Only a superuser can create an event trigger. */
START_TEST(a_later_partition_is_guarded_without_a_superuser)
{
    PGconn *session = open_session("7");

    ck_assert_str_eq(run(session, "DROP SCHEMA apm2_fence CASCADE; DROP ROLE IF EXISTS plain;"
                                  "CREATE ROLE plain; GRANT ALL ON DATABASE " DATABASE " TO plain;"
                                  "GRANT ALL ON SCHEMA public TO plain; SET ROLE plain"),
                     "");
    install(session);
    ck_assert_str_eq(run(session, "CREATE TABLE u (v int) PARTITION BY LIST (v);"
                                  "SELECT apm2_fence.guard_table('u', 'r');"
                                  "SELECT apm2_fence.enter('r', 7);"
                                  "CREATE TABLE later PARTITION OF u DEFAULT;"
                                  "INSERT INTO later VALUES (1), (2); UPDATE later SET v = 2 * v;"
                                  "DELETE FROM later WHERE v = 2; SET apm2.token = 6"),
                     "");
    ck_assert_int_eq(pg_number(&pg, DATABASE, "SELECT sum(v) FROM u"), 4);
    for (size_t i = 0; i + 1 < N_ELEMENTS(later_writes); i++)
        ck_assert_str_eq(run(session, later_writes[i]), "APM75");
    ck_assert_str_eq(run(session, "SELECT apm2_fence.enter('r', 12)"), "");
    ck_assert_str_eq(run(session, "TRUNCATE later"), "APM75");
    ck_assert_str_eq(run(session, "RESET ROLE; DROP OWNED BY plain CASCADE; DROP ROLE plain"), "");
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
    tcase_add_test(tc, a_token_of_another_namespace_or_cluster_is_refused);
    tcase_add_loop_test(tc, a_later_part_is_guarded, 0, N_ELEMENTS(additions));
    tcase_add_test(tc, a_guarded_table_does_not_become_a_part_of_another_fence_or_of_none);
    tcase_add_test(tc, a_later_partition_is_guarded_without_a_superuser);
    return fence;
}

int main(void)
{
    return pg_run_suite(&pg, suite());
}
