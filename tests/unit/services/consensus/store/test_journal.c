/* journal: what was acknowledged comes back, and nothing that was overwritten does. */
#include "tests/support/damage.h"
#include "tests/support/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/pure/base/hash.h"
#include "services/consensus/store/journal.h"

#define BIG (3u * MIB) /* two of them fit into a half */

static char directory[64];
static char path[96];
static struct journal *journal;
static uint8_t bytes[JOURNAL_HALF_BYTES];

/* So many more reads of the file's second page fail. */
static uint32_t n_bad_reads;

ssize_t failing_pread(int fd, void *into, size_t size, off_t at) __asm__("pread64");
ssize_t failing_pread(int fd, void *into, size_t size, off_t at)
{
    if (n_bad_reads > 0 && at <= 4096 && at + (off_t)size > 4096) {
        n_bad_reads--;
        errno = EIO;
        return -1;
    }
    return preadv(fd, &(struct iovec){into, size}, 1, at);
}

static struct hash chain_of(const char *name)
{
    return hash_bytes(span_of(name, strlen(name)));
}

static enum apm_err open_as(const char *name)
{
    struct error_detail detail;
    struct hash chain = chain_of(name);
    return journal_open(path, &chain, &journal, &detail);
}

static void fixture(void)
{
    snprintf(directory, sizeof(directory), "/tmp/apm2-journal-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(path, sizeof(path), "%s/journal", directory);
    ck_assert_int_eq(open_as("A"), APM_OK);
}

static void cleanup(void)
{
    journal_close(&journal);
    unlink(path);
    rmdir(directory);
}

static void reopen(void)
{
    journal_close(&journal);
    ck_assert_int_eq(open_as("A"), APM_OK);
}

/* Entry `number`: its number as a byte, `size` times, in two parts. */
static bool put(uint64_t number, size_t size)
{
    memset(bytes, (int)number, size);
    const struct span parts[] = {span_of(bytes, size / 2),
                                 span_of(bytes + size / 2, size - size / 2)};
    if (!journal_write(journal, number, parts, N_ELEMENTS(parts)))
        return false;
    struct pollfd written = {.fd = journal_fd(journal), .events = POLLIN};
    ck_assert_int_eq(poll(&written, 1, 20000), 1);
    ck_assert_int_eq(journal_look(journal), JOURNAL_WRITTEN);
    ck_assert_int_eq(journal_look(journal), JOURNAL_IDLE);
    return true;
}

/* The entries that come back are from..to, whole. */
static void expect(uint64_t from, uint64_t to)
{
    uint64_t number;
    struct span entry;
    for (uint64_t wanted = from; wanted <= to; wanted++) {
        ck_assert(journal_next(journal, &number, &entry));
        ck_assert_uint_eq(number, wanted);
        ck_assert_uint_gt(entry.size, 0);
        ck_assert_uint_eq(entry.data[0], (uint8_t)number);
        ck_assert_mem_eq(entry.data, entry.data + 1, entry.size - 1);
    }
    ck_assert(!journal_next(journal, &number, &entry));
}

START_TEST(what_the_database_lacks_comes_back)
{
    expect(1, 0);
    for (uint64_t number = 1; number <= 9; number++)
        ck_assert(put(number, 100 * number));
    reopen();
    ck_assert(!journal_is_damaged(journal));
    ck_assert_uint_eq(journal_newest(journal), 9);
    expect(1, 9);

    journal_settle(journal, 7);
    ck_assert(put(10, 5000));
    reopen();
    expect(8, 10);
    journal_settle(journal, 10);
    ck_assert(put(11, 1));
    journal_settle(journal, 11);
    reopen();
    expect(11, 11);
}
END_TEST

START_TEST(a_half_is_kept_until_the_database_has_it)
{
    for (uint64_t number = 1; number <= 4; number++)
        ck_assert(put(number, BIG));
    ck_assert(!put(5, BIG));
    ck_assert(put(5, 100)); /* the second half has room for it */
    journal_settle(journal, 1);
    ck_assert(!put(6, BIG));
    journal_settle(journal, 2);
    ck_assert(put(6, BIG));
    reopen();
    expect(3, 6);
    ck_assert(!put(7, JOURNAL_HALF_BYTES));
}
END_TEST

/* Entries of the same size, one in each page. A new entry takes the damaged one's place, and the
 * old ones that stand behind it are no newer. */
START_TEST(what_stands_behind_a_damaged_entry_does_not_count)
{
    for (uint64_t number = 1; number <= 5; number++)
        ck_assert(put(number, 100));
    damage_byte(path, 2 * 4096 + 150);
    reopen();
    ck_assert(journal_is_damaged(journal));
    ck_assert_uint_eq(journal_newest(journal), 2);
    expect(1, 2);
    ck_assert(put(3, 99));
    reopen();
    expect(1, 3);
}
END_TEST

START_TEST(what_cannot_be_read_is_not_written_over)
{
    ck_assert(put(1, 100) && put(2, 100) && put(3, 100));
    n_bad_reads = 1;
    reopen();
    ck_assert_uint_eq(n_bad_reads, 0);
    ck_assert(!journal_is_damaged(journal));
    expect(1, 3);

    n_bad_reads = 2;
    reopen();
    ck_assert(journal_is_damaged(journal));
    expect(1, 1);
    ck_assert(!put(2, 99));
    ck_assert_int_eq(journal_look(journal), JOURNAL_DEAD);
    reopen();
    expect(1, 3);
}
END_TEST

START_TEST(a_copy_that_is_put_back_under_a_running_node_stays_whole)
{
    static uint8_t copy[3 * 4096];
    const struct span part = span_of("new", 3);
    int fd = open(path, O_RDWR);

    ck_assert(put(1, 100) && put(2, 100) && put(3, 100));
    ck_assert_int_eq(pread(fd, copy, sizeof(copy), 0), sizeof(copy));
    ck_assert_int_eq(ftruncate(fd, 0), 0);
    reopen();
    ck_assert(put(1, 99));

    ck_assert_int_eq(pwrite(fd, copy, sizeof(copy), 0), sizeof(copy));
    close(fd);
    struct pollfd written = {.fd = journal_fd(journal), .events = POLLIN};
    ck_assert(journal_write(journal, 2, &part, 1));
    ck_assert_int_eq(poll(&written, 1, 20000), 1);
    ck_assert_int_eq(journal_look(journal), JOURNAL_DEAD);
    reopen();
    ck_assert(!journal_is_damaged(journal));
    expect(1, 3);
}
END_TEST

START_TEST(entries_of_another_chain_do_not_count)
{
    ck_assert(put(1, 100));
    journal_close(&journal);
    ck_assert_int_eq(open_as("B"), APM_OK);
    ck_assert(journal_is_damaged(journal));
    expect(1, 0);
}
END_TEST

START_TEST(it_is_opened_once)
{
    struct journal *first = journal;
    ck_assert_int_eq(open_as("A"), APM_ERR_FENCED);
    journal = first;
}
END_TEST

START_TEST(a_file_of_another_size_keeps_what_is_whole)
{
    ck_assert(put(1, 100) && put(2, 100));
    ck_assert_int_eq(truncate(path, 2 * (off_t)JOURNAL_HALF_BYTES + 1), 0);
    reopen();
    ck_assert(journal_is_damaged(journal));
    expect(1, 2);

    ck_assert_int_eq(truncate(path, 4096), 0);
    reopen();
    ck_assert(journal_is_damaged(journal));
    expect(1, 1);

    ck_assert(put(2, BIG));
    reopen();
    ck_assert(!journal_is_damaged(journal));
    expect(1, 2);
    struct stat status;
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_int_eq(status.st_mode & 0777, 0600);
}
END_TEST

START_TEST(a_write_that_no_start_would_find_does_not_count)
{
    char aside[128];
    const struct span part = span_of(bytes, 100);
    struct pollfd written = {.fd = journal_fd(journal), .events = POLLIN};

    snprintf(aside, sizeof(aside), "%s.aside", path);
    ck_assert(put(1, 100));
    if (_i == 0)
        ck_assert_int_eq(unlink(path), 0);
    else if (_i == 1)
        ck_assert_int_eq(rename(path, aside), 0);
    else if (_i == 2)
        ck_assert_int_eq(truncate(path, 0), 0);
    else /* as `cp` of a copy from before the first entry does */
        ck_assert(truncate(path, 0) == 0 && truncate(path, 2 * (off_t)JOURNAL_HALF_BYTES) == 0);
    ck_assert(journal_write(journal, 2, &part, 1));
    ck_assert_int_eq(poll(&written, 1, 20000), 1);
    unlink(aside);
    ck_assert_int_eq(journal_look(journal), JOURNAL_DEAD);
}
END_TEST

START_TEST(a_link_in_its_place_is_named)
{
    struct error_detail detail;
    const struct hash chain = chain_of("A");

    journal_close(&journal);
    ck_assert(unlink(path) == 0 && symlink("elsewhere", path) == 0);
    ck_assert_int_eq(journal_open(path, &chain, &journal, &detail), APM_ERR_IO);
    ck_assert_ptr_nonnull(strstr(detail.text, "no regular file"));
}
END_TEST

UNIT_MAIN("journal", fixture, cleanup, {
    tcase_add_test(tc, what_the_database_lacks_comes_back);
    tcase_add_test(tc, a_half_is_kept_until_the_database_has_it);
    tcase_add_test(tc, what_stands_behind_a_damaged_entry_does_not_count);
    tcase_add_test(tc, what_cannot_be_read_is_not_written_over);
    tcase_add_test(tc, a_copy_that_is_put_back_under_a_running_node_stays_whole);
    tcase_add_test(tc, entries_of_another_chain_do_not_count);
    tcase_add_test(tc, it_is_opened_once);
    tcase_add_test(tc, a_file_of_another_size_keeps_what_is_whole);
    tcase_add_loop_test(tc, a_write_that_no_start_would_find_does_not_count, 0, 4);
    tcase_add_test(tc, a_link_in_its_place_is_named);
})
