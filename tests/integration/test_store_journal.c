/*
 * The store with a journal: what the journal holds is durable, and the database gets it later.
 */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "services/consensus/store/store_state.h"
#include "tests/support/store_rig.h"
#include "tests/support/test_clock.h"

#define DATABASE "store_journal_test"
constexpr unsigned BLOCK_BYTES = 5000;

static struct pg pg;
static struct rig rig;
static char directory[] = "/tmp/apm2-journal-XXXXXX";
static char path[64], other_path[64];

/* The fence is known to be ours, and the journal takes the next write. */
static bool is_journal_idle(const struct rig *seen)
{
    return seen->store->persist.fence_ms != 0 && seen->store->persist.journal_ms == 0;
}

/* The time stands still, so the fence's lease runs out only when a test says so. */
static void loaded(void)
{
    unlink(path);
    rig_migrate(&pg, DATABASE);
    test_clock_stop();
    rig_open_journaled(&rig, &pg, DATABASE, path);
    ck_assert(rig_turn_until(&rig, is_journal_idle));
}

/* The new session may have to try again until the server has ended the old one. */
static void reopen(const char *journal)
{
    rig_close(&rig);
    test_clock_run();
    rig_open_journaled(&rig, &pg, DATABASE, journal);
}

static long value(const char *sql)
{
    return pg_number(&pg, DATABASE, sql);
}

/* The database may confirm a write before the journal does, which takes no other until then. */
static void write_and_crash(size_t block_bytes)
{
    rig_persist(&rig, 1, block_bytes);
    ck_assert(rig_turn_until(&rig, is_journal_idle));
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

    test_clock_run();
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
    reopen(path);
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
    reopen(path);
    ck_assert_uint_eq(rig.counter, 60);
    ck_assert_int_eq(value("SELECT count(*) FROM block"), 60);
}
END_TEST

/* Without the database nobody knows whose it is. */
START_TEST(a_writer_without_database_stops_soon)
{
    write_and_crash(0);
    test_clock_advance_ms(FENCE_MS - 1);
    rig_persist(&rig, 2, 0);
    test_clock_advance_ms(1);
    rig_persist_start(&rig, 3, 0);
    ck_assert(rig_turn_until(&rig, is_journal_idle));
    ck_assert_uint_eq(rig.persisted, 2);
    pg_start(&pg);
    test_clock_run();
    ck_assert(rig_wait_persisted(&rig, 3));
}
END_TEST

/* The store learns of the journal's sync only after the fence's lease has run out. */
START_TEST(a_write_that_outlasts_the_fence_goes_to_the_database)
{
    rig_persist_start(&rig, 1, BLOCK_BYTES);
    test_clock_advance_ms(FENCE_MS);
    ck_assert(rig_wait_persisted(&rig, 1));
    ck_assert_int_eq(value("SELECT counter FROM safety"), 1);
}
END_TEST

START_TEST(a_write_that_hangs_goes_to_the_database)
{
    rig_persist_start(&rig, 1, BLOCK_BYTES);
    store_watch_journal(rig.store, clock_mono_ms() + 2000);
    ck_assert(!store_has_journal(rig.store));
    ck_assert(rig_wait_persisted(&rig, 1));
    test_clock_run();
    for (int i = 0; i < PATIENCE_MS / 100; i++) {
        if (store_has_journal(rig.store) && value("SELECT counter FROM safety") == 1)
            return;
        rig_turn_ms(&rig, 100);
    }
    ck_abort_msg("the database lacks the write, or the journal did not come back");
}
END_TEST

START_TEST(an_overtaken_writer_stops_when_it_hears_of_it)
{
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
    reopen(journal);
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

START_TEST(the_last_owner_does_not_wait)
{
    rig_persist(&rig, 1, 0);
    ck_assert_uint_lt(open_ms(path), 3000);
    pg_exec(&pg, DATABASE, "UPDATE fence SET epoch = epoch + 1", nullptr); /* as a restore does */
    ck_assert_uint_lt(open_ms(path), 3000);
}
END_TEST

/* Another journal, even a copy, says nothing of the last owner, which may still sign. */
START_TEST(who_comes_from_elsewhere_waits)
{
    rig_persist(&rig, 1, 0);
    copy_file(path, other_path);
    ck_assert_uint_ge(open_ms(other_path), 3000);
    ck_assert_uint_ge(open_ms(path), 3000);
    ck_assert_uint_eq(rig.counter, 1);
}
END_TEST

static Suite *suite(void)
{
    Suite *store = suite_create("store_journal");
    TCase *tc = patient_case(store, "store_journal", loaded, nullptr);
    TCase *timed = timed_case(store, loaded, nullptr);
    tcase_add_test(tc, a_write_does_not_wait_for_the_database);
    tcase_add_test(tc, what_is_committed_is_in_the_database);
    tcase_add_test(tc, much_goes_through);
    tcase_add_test(tc, a_writer_without_database_stops_soon);
    tcase_add_test(tc, a_write_that_outlasts_the_fence_goes_to_the_database);
    tcase_add_test(timed, a_write_that_hangs_goes_to_the_database);
    tcase_add_test(tc, an_overtaken_writer_stops_when_it_hears_of_it);
    tcase_add_test(timed, the_last_owner_does_not_wait);
    tcase_add_test(tc, who_comes_from_elsewhere_waits);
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
