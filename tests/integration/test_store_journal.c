/*
 * The store with a journal: what the journal holds is durable, and the database gets it later.
 */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "tests/support/store_rig.h"

#define DATABASE "store_journal_test"
constexpr unsigned BLOCK_BYTES = 5000;

static struct pg pg;
static struct rig rig;
static char directory[] = "/tmp/apm2-journal-XXXXXX";
static char path[64], other_path[64];

static void loaded(void)
{
    unlink(path);
    rig_migrate(&pg, DATABASE);
    rig_open_journaled(&rig, &pg, DATABASE, path);
}

static long value(const char *sql)
{
    return pg_number(&pg, DATABASE, sql);
}

/* The database may confirm a write before the journal does, which takes no other until then. */
static void write_and_crash(size_t block_bytes)
{
    rig_persist(&rig, 1, block_bytes);
    rig_turn_ms(&rig, 300);
    pg_crash(&pg);
}

START_TEST(a_write_does_not_wait_for_the_database)
{
    write_and_crash(BLOCK_BYTES);
    for (uint64_t i = 2; i <= 20; i++)
        rig_persist(&rig, i, BLOCK_BYTES);
    rig_close(&rig);
    pg_start(&pg);
    ck_assert_int_lt(value("SELECT counter FROM safety"), 20);

    rig_open_journaled(&rig, &pg, DATABASE, path);
    ck_assert_uint_eq(rig.counter, 20);
    ck_assert_uint_eq(rig.n_uncommitted, 20);
    ck_assert_int_eq(value("SELECT count(*) FROM block"), 20);
}
END_TEST

START_TEST(what_is_committed_is_in_the_database)
{
    for (uint64_t i = 1; i <= 9; i++)
        rig_persist(&rig, i, BLOCK_BYTES);
    rig_commit(&rig, 1, 8);
    ck_assert_uint_eq(rig.committed, 8);
    ck_assert_int_eq(value("SELECT count(*) FROM committed JOIN block ON id = block"), 8);
    rig_close(&rig);
    rig_open_journaled(&rig, &pg, DATABASE, path);
    ck_assert_uint_eq(rig.counter, 9);
    ck_assert_uint_eq(rig.n_committed, 8);
    ck_assert_uint_eq(rig.n_uncommitted, 1);
}
END_TEST

/* More than the journal and a lot hold. */
START_TEST(much_goes_through)
{
    for (uint64_t i = 1; i <= 60; i++)
        rig_persist(&rig, i, MIB);
    rig_close(&rig);
    rig_open_journaled(&rig, &pg, DATABASE, path);
    ck_assert_uint_eq(rig.counter, 60);
    ck_assert_int_eq(value("SELECT count(*) FROM block"), 60);
}
END_TEST

/* Without the database nobody knows whose it is. */
START_TEST(a_writer_without_database_stops_soon)
{
    uint64_t counter = 1;
    write_and_crash(0);
    uint64_t end_ms = clock_mono_ms() + 4000;
    while (clock_mono_ms() < end_ms && rig.persisted == counter) {
        rig_persist_start(&rig, ++counter, 0);
        /* A busy disk may take longer than one turn. */
        for (int i = 0; i < 10 && rig.persisted < counter; i++)
            rig_turn_ms(&rig, 100);
    }
    ck_assert_uint_gt(counter, 5);
    ck_assert_uint_eq(rig.persisted, counter - 1);
    pg_start(&pg);
    ck_assert(rig_wait_persisted(&rig, counter));
}
END_TEST

/* The store learns of the journal's sync only after the fence's lease has run out. */
START_TEST(a_write_that_outlasts_the_fence_goes_to_the_database)
{
    rig_turn_ms(&rig, 500); /* until the fence is known to be ours */
    rig_persist_start(&rig, 1, BLOCK_BYTES);
    usleep(3000 * 1000);
    ck_assert(rig_wait_persisted(&rig, 1));
    ck_assert_int_eq(value("SELECT counter FROM safety"), 1);
}
END_TEST

START_TEST(a_write_that_hangs_goes_to_the_database)
{
    rig_turn_ms(&rig, 500); /* until the fence is known to be ours */
    rig_persist_start(&rig, 1, BLOCK_BYTES);
    store_watch_journal(rig.store, clock_mono_ms() + 2000);
    ck_assert(!store_has_journal(rig.store));
    ck_assert(rig_wait_persisted(&rig, 1));
    for (int i = 0; i < 200; i++) {
        if (store_has_journal(rig.store) && value("SELECT counter FROM safety") == 1)
            return;
        rig_turn_ms(&rig, 100);
    }
    ck_abort_msg("the database lacks the write, or the journal did not come back");
}
END_TEST

START_TEST(an_overtaken_writer_stops_when_it_hears_of_it)
{
    rig_turn_ms(&rig, 500); /* until the fence is known to be ours */
    rig_persist(&rig, 1, 0);
    pg_exec(&pg, DATABASE, "UPDATE fence SET epoch = epoch + 1", nullptr);
    rig_persist(&rig, 2, BLOCK_BYTES);
    rig_commit(&rig, 2, 2);
    ck_assert_int_eq(rig.failure, APM_ERR_FENCED);
    ck_assert_int_eq(value("SELECT counter + (SELECT count(*) FROM block) FROM safety"), 0);
}
END_TEST

static uint64_t open_ms(const char *journal)
{
    uint64_t start_ms = clock_mono_ms();
    rig_close(&rig);
    rig_open_journaled(&rig, &pg, DATABASE, journal);
    return clock_mono_ms() - start_ms;
}

static void copy_file(const char *from, const char *to)
{
    int in = open(from, O_RDONLY), out = open(to, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    while (copy_file_range(in, nullptr, out, nullptr, MIB, 0) > 0)
        continue;
    close(in);
    close(out);
}

/* Another journal, even a copy, says nothing of the last owner, which may still sign. */
START_TEST(who_comes_from_elsewhere_waits)
{
    rig_persist(&rig, 1, 0);
    ck_assert_uint_lt(open_ms(path), 3000);
    pg_exec(&pg, DATABASE, "UPDATE fence SET epoch = epoch + 1", nullptr); /* as a restore does */
    ck_assert_uint_lt(open_ms(path), 3000);
    copy_file(path, other_path);
    ck_assert_uint_ge(open_ms(other_path), 3000);
    ck_assert_uint_ge(open_ms(path), 3000);
    ck_assert_uint_eq(rig.counter, 1);
}
END_TEST

static Suite *suite(void)
{
    Suite *store = suite_create("store_journal");
    TCase *tc = tcase_create("store_journal");
    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, loaded, nullptr);
    tcase_add_test(tc, a_write_does_not_wait_for_the_database);
    tcase_add_test(tc, what_is_committed_is_in_the_database);
    tcase_add_test(tc, much_goes_through);
    tcase_add_test(tc, a_writer_without_database_stops_soon);
    tcase_add_test(tc, a_write_that_outlasts_the_fence_goes_to_the_database);
    tcase_add_test(tc, a_write_that_hangs_goes_to_the_database);
    tcase_add_test(tc, an_overtaken_writer_stops_when_it_hears_of_it);
    tcase_add_test(tc, who_comes_from_elsewhere_waits);
    suite_add_tcase(store, tc);
    return store;
}

int main(void)
{
    if (mkdtemp(directory) == nullptr)
        return EXIT_FAILURE;
    snprintf(path, sizeof(path), "%s/a", directory);
    snprintf(other_path, sizeof(other_path), "%s/b", directory);
    int result = pg_run_suite(&pg, suite());
    unlink(path);
    unlink(other_path);
    rmdir(directory);
    return result;
}
