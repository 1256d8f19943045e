/* journal: what was acknowledged comes back, and nothing that was overwritten does. */
#include "tests/support/damage.h"
#include "tests/support/unit.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "services/consensus/store/journal.h"

#define BIG (3u * MIB) /* two of them fit into a half */
#define PAGE ((off_t)JOURNAL_PAGE_BYTES)
#define HALF ((off_t)JOURNAL_HALF_BYTES)
constexpr unsigned RELEASED_HEAD = 96;

static char directory[64];
static char path[96], aside[128];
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

static enum apm_err open_as_node(const char *chain_name, const char *node)
{
    struct error_detail detail;
    const struct hash chain = chain_of(chain_name);
    const struct journal_owner owner = journal_owner(&chain, node);
    return journal_open(path, &owner, &journal, &detail);
}

static enum apm_err open_as(const char *chain_name)
{
    return open_as_node(chain_name, "n1");
}

static enum journal_finding finding(void)
{
    return journal_report(journal)->finding;
}

static struct hash digest_of(const char *file)
{
    size_t capacity = 2 * JOURNAL_FILE_BYTES;
    uint8_t *content = mem_new(1, capacity);
    int fd = open(file, O_RDONLY);
    ssize_t size = read(fd, content, capacity);
    ck_assert_int_ge(size, 0);
    close(fd);
    struct hash digest = hash_bytes(span_of(content, (size_t)size));
    free(content);
    return digest;
}

static void expect_aside(const struct hash *digest)
{
    struct hash kept = digest_of(journal_report(journal)->aside);
    ck_assert(hash_eq(&kept, digest));
}

static void overwrite(off_t at, const void *with, size_t size)
{
    int fd = open(path, O_WRONLY);
    ck_assert_int_eq(pwrite(fd, with, size, at), (ssize_t)size);
    close(fd);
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
    for (int n = 1; n <= 4; n++) {
        snprintf(aside, sizeof(aside), "%s.aside-%d", path, n);
        unlink(aside);
    }
    rmdir(directory);
}

static void reopen(void)
{
    journal_close(&journal);
    ck_assert_int_eq(open_as("A"), APM_OK);
}

static bool put_bytes(uint64_t number, size_t size)
{
    const struct span parts[] = {span_of(bytes, size / 2),
                                 span_of(bytes + size / 2, size - size / 2)};
    if (!journal_write(journal, number, parts, N_ELEMENTS(parts)))
        return false;
    struct pollfd written = {.fd = journal_fd(journal), .events = POLLIN};
    ck_assert_int_eq(poll(&written, 1, PATIENCE_MS), 1);
    ck_assert_int_eq(journal_look(journal), JOURNAL_WRITTEN);
    ck_assert_int_eq(journal_look(journal), JOURNAL_IDLE);
    return true;
}

/* Entry `number`: its number as a byte, `size` times, in two parts. */
static bool put(uint64_t number, size_t size)
{
    memset(bytes, (int)number, size);
    return put_bytes(number, size);
}

/* The next entry is this one, and begins with `size` bytes as `put` wrote them. */
static size_t expect_next(uint64_t wanted, size_t size)
{
    uint64_t number;
    struct span entry;
    ck_assert(journal_next(journal, &number, &entry));
    ck_assert_uint_eq(number, wanted);
    ck_assert_uint_ge(entry.size, size);
    ck_assert_uint_eq(entry.data[0], (uint8_t)number);
    ck_assert_mem_eq(entry.data, entry.data + 1, size - 1);
    return entry.size;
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

/* ---- the format of 0.1.0 and 0.1.1, written down a second time ---- */

static struct hash released_checksum(const uint8_t *entry, size_t size)
{
    const struct hash chain = chain_of("A");
    const struct span names[] = {hash_span(&chain), span_of("n1", 2)};
    const struct hash owner = hash_tagged("apm2/journal-owner/1", names, 2);
    const struct span parts[] = {hash_span(&owner), span_of(entry, 64),
                                 span_of(entry + RELEASED_HEAD, size)};
    return hash_tagged("apm2/journal/1", parts, 3);
}

/* With a payload of 100 bytes, as `put` makes it. Updates `link`, the checksum before. */
static void released_entry(uint64_t number, struct hash *link, uint8_t *entry)
{
    const uint64_t numbers[] = {htobe64(number), 0, htobe64(100)};
    static const uint8_t magic[] = {'a', 'p', 'm', '2', 'j', 'r', 'n', 'l'};
    memcpy(entry, magic, sizeof(magic));
    memcpy(entry + 8, numbers, sizeof(numbers));
    memcpy(entry + 32, link, 32);
    memset(entry + RELEASED_HEAD, (int)number, 100);
    *link = released_checksum(entry, 100);
    memcpy(entry + 64, link, 32);
}

static void make_released(uint64_t n_entries)
{
    struct hash link = {{0}};
    journal_close(&journal);
    ck_assert(truncate(path, 0) == 0 && truncate(path, 2 * HALF) == 0);
    for (uint64_t i = 0; i < n_entries; i++) {
        released_entry(i + 1, &link, bytes);
        overwrite((off_t)i * PAGE, bytes, RELEASED_HEAD + 100);
    }
}

/* ---- tests ---- */

START_TEST(what_the_database_lacks_comes_back)
{
    expect(1, 0);
    for (uint64_t number = 1; number <= 9; number++)
        ck_assert(put(number, 100 * number));
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_INTACT);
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

/* In magic, number, settled, size, previous, checksum, payload and seal. */
static const off_t places[] = {3, 15, 23, 31, 40, 90, 150, RELEASED_HEAD + 105};

/* The first entry is damaged too. */
START_TEST(a_damaged_entry_hides_no_other)
{
    for (uint64_t number = 1; number <= 5; number++)
        ck_assert(put(number, 100));
    damage_byte(path, places[_i]);
    damage_byte(path, 2 * PAGE + places[_i]);
    const struct hash damaged = digest_of(path);
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_DAMAGED);
    expect_aside(&damaged);
    ck_assert_uint_eq(expect_next(2, 100), 100);
    expect(4, 5);

    ck_assert(put(6, 99));
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_INTACT);
    expect_next(2, 100);
    expect(4, 6);
}
END_TEST

START_TEST(damage_at_the_end_of_the_older_half_is_found)
{
    ck_assert(put(1, BIG) && put(2, BIG) && put(3, BIG));
    damage_byte(path, BIG + MIB);
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_DAMAGED);
    expect_next(1, BIG);
    expect(3, 3);
}
END_TEST

START_TEST(a_write_that_was_cut_off_is_no_damage)
{
    ck_assert(put(1, 100) && put(2, 100) && put(3, 5000));
    damage_byte(path, 3 * PAGE + 10);
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_INTACT);
    expect(1, 2);
}
END_TEST

START_TEST(one_label_is_enough)
{
    ck_assert(put(1, 100) && put(2, 100));
    damage_byte(path, 3);
    damage_byte(path, 2 * HALF + _i * PAGE + 120);
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_DAMAGED);
    expect(2, 2);
}
END_TEST

/* The client knows all but the key. Its entry stands at a page boundary, once inside an entry that
 * is damaged later, and once in the very place of the next entry, with the right link. */
START_TEST(bytes_of_a_client_are_no_entry)
{
    const struct hash chain = chain_of("A");
    const struct journal_label guess = {.owner = journal_owner(&chain, "n1")};
    struct journal_head head = {.kind = (enum journal_checksum)_i, .number = 7};
    const struct span payload = span_of("forged", 6);
    uint8_t forged[256] = {0};

    ck_assert(put(1, 100));
    int fd = open(path, O_RDONLY);
    ck_assert_int_eq(pread(fd, &head.previous, 32, 64), 32);
    close(fd);
    size_t size = journal_entry_begin(&head, &payload, 1, forged);
    (void)journal_entry_finish(&guess, PAGE, forged);
    overwrite(PAGE, forged, size);
    reopen();
    expect(1, 1);

    (void)journal_entry_finish(&guess, 2 * PAGE, forged);
    memcpy(bytes + PAGE - RELEASED_HEAD, forged, size);
    ck_assert(put_bytes(2, 2 * PAGE) && put(3, 100));
    damage_byte(path, PAGE + 150);
    reopen();
    expect_next(1, 100);
    expect(3, 3);
}
END_TEST

START_TEST(a_released_journal_is_read_and_sealed)
{
    make_released(4);
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_INTACT);
    ck_assert_str_eq(journal_report(journal)->aside, "");
    expect(1, 4);
    damage_byte(path, PAGE + 3);
    reopen();
    expect_next(1, 100);
    expect(3, 4);
}
END_TEST

/* Behind a damaged payload, the head still leads to the next entry. Behind a damaged head, an entry
 * may be a client's, and is only kept. */
START_TEST(a_damaged_released_journal_gives_what_is_proven)
{
    make_released(5);
    damage_byte(path, PAGE + 150);
    damage_byte(path, 3 * PAGE + 70);
    const struct hash damaged = digest_of(path);
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_DAMAGED);
    expect_aside(&damaged);
    expect_next(1, 100);
    expect(3, 3);
}
END_TEST

START_TEST(what_cannot_be_read_is_not_written_over)
{
    ck_assert(put(1, 100) && put(2, 100) && put(3, 100));
    n_bad_reads = 1;
    reopen();
    ck_assert_uint_eq(n_bad_reads, 0);
    ck_assert_int_eq(finding(), JOURNAL_INTACT);
    expect(1, 3);

    n_bad_reads = 2;
    reopen();
    ck_assert_ptr_nonnull(strstr(journal_report(journal)->barrier.text, "cannot be read"));
    expect_next(1, 100);
    expect(3, 3);
    ck_assert(!put(4, 99));
    ck_assert_int_eq(journal_look(journal), JOURNAL_DEAD);
    reopen();
    expect(1, 3);
}
END_TEST

START_TEST(a_copy_that_is_put_back_under_a_running_node_stays_whole)
{
    static uint8_t copy[JOURNAL_FILE_BYTES];
    const struct span part = span_of("new", 3);
    int fd = open(path, O_RDWR);

    ck_assert(put(1, 100) && put(2, 100) && put(3, 100));
    ck_assert_int_eq(pread(fd, copy, sizeof(copy), 0), sizeof(copy));
    ck_assert_int_eq(ftruncate(fd, 0), 0);
    reopen();
    close(fd);
    ck_assert(_i == 0 || put(1, 99));

    overwrite(0, copy, sizeof(copy));
    struct pollfd written = {.fd = journal_fd(journal), .events = POLLIN};
    ck_assert(journal_write(journal, 2, &part, 1));
    ck_assert_int_eq(poll(&written, 1, PATIENCE_MS), 1);
    ck_assert_int_eq(journal_look(journal), JOURNAL_DEAD);
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_INTACT);
    expect(1, 3);
}
END_TEST

START_TEST(a_foreign_journal_is_set_aside)
{
    ck_assert(put(1, 100));
    journal_close(&journal);
    const struct hash before = digest_of(path), chain = chain_of("A");
    ck_assert_int_eq(_i == 0 ? open_as("B") : open_as_node("A", "n2"), APM_OK);
    ck_assert_int_eq(finding(), JOURNAL_FOREIGN);
    ck_assert_str_eq(journal_report(journal)->other.node, "n1");
    ck_assert(hash_eq(&journal_report(journal)->other.chain, &chain));
    expect(1, 0);
    ck_assert(put(1, 99));
    expect_aside(&before);

    /* The second one does not take the place of the first. */
    snprintf(aside, sizeof(aside), "%s.aside-1", path);
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_FOREIGN);
    const struct hash kept = digest_of(aside);
    ck_assert(hash_eq(&kept, &before));
}
END_TEST

START_TEST(what_is_no_journal_of_ours_is_set_aside)
{
    make_released(_i == 0 ? 2 : 0);
    if (_i == 1)
        ck_assert_int_eq(truncate(path, 0), 0);
    if (_i > 0)
        overwrite(_i == 1 ? 0 : 3 * HALF, "something else", 14);
    const struct hash before = digest_of(path);
    ck_assert_int_eq(open_as_node("A", "n2"), APM_OK);
    ck_assert_int_ne(finding(), JOURNAL_INTACT);
    expect(1, 0);
    ck_assert(put(1, 100));
    expect_aside(&before);
}
END_TEST

/* A directory stands where the new file would be drafted. */
START_TEST(what_cannot_be_replaced_is_still_read)
{
    ck_assert(put(1, 100) && put(2, 100));
    damage_byte(path, 150);
    const struct hash before = digest_of(path);
    snprintf(aside, sizeof(aside), "%s.new", path);
    ck_assert_int_eq(mkdir(aside, 0700), 0);
    reopen();
    rmdir(aside);
    expect(2, 2);
    ck_assert(!put(3, 100));
    const struct hash after = digest_of(path);
    ck_assert(hash_eq(&before, &after));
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
    ck_assert_int_eq(truncate(path, (off_t)JOURNAL_FILE_BYTES + 1), 0);
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_DAMAGED);
    expect(1, 2);

    ck_assert_int_eq(truncate(path, 4096), 0);
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_DAMAGED);
    expect_next(1, 100);
    expect(1, 0);

    ck_assert(put(2, BIG));
    reopen();
    ck_assert_int_eq(finding(), JOURNAL_INTACT);
    expect_next(1, 100);
    expect(2, 2);
    struct stat status;
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_int_eq(status.st_mode & 0777, 0600);
}
END_TEST

START_TEST(a_write_that_no_start_would_find_does_not_count)
{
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
        ck_assert(truncate(path, 0) == 0 && truncate(path, (off_t)JOURNAL_FILE_BYTES) == 0);
    ck_assert(journal_write(journal, 2, &part, 1));
    ck_assert_int_eq(poll(&written, 1, PATIENCE_MS), 1);
    unlink(aside);
    ck_assert_int_eq(journal_look(journal), JOURNAL_DEAD);
    static const char *const causes[] = {"deleted", "moved", "cut short", "overwritten"};
    ck_assert_ptr_nonnull(strstr(journal_loss(journal), causes[_i]));
}
END_TEST

START_TEST(a_link_in_its_place_is_named)
{
    struct error_detail detail;
    const struct journal_owner owner = {.node = "n1"};

    journal_close(&journal);
    ck_assert(unlink(path) == 0 && symlink("elsewhere", path) == 0);
    ck_assert_int_eq(journal_open(path, &owner, &journal, &detail), APM_ERR_IO);
    ck_assert_ptr_nonnull(strstr(detail.text, "no regular file"));
}
END_TEST

UNIT_MAIN("journal", fixture, cleanup, {
    tcase_add_test(tc, what_the_database_lacks_comes_back);
    tcase_add_test(tc, a_half_is_kept_until_the_database_has_it);
    tcase_add_loop_test(tc, a_damaged_entry_hides_no_other, 0, N_ELEMENTS(places));
    tcase_add_test(tc, damage_at_the_end_of_the_older_half_is_found);
    tcase_add_test(tc, a_write_that_was_cut_off_is_no_damage);
    tcase_add_loop_test(tc, one_label_is_enough, 0, JOURNAL_LABELS);
    tcase_add_loop_test(tc, bytes_of_a_client_are_no_entry, 0, 2);
    tcase_add_test(tc, a_released_journal_is_read_and_sealed);
    tcase_add_test(tc, a_damaged_released_journal_gives_what_is_proven);
    tcase_add_test(tc, what_cannot_be_read_is_not_written_over);
    tcase_add_loop_test(tc, a_copy_that_is_put_back_under_a_running_node_stays_whole, 0, 2);
    tcase_add_loop_test(tc, a_foreign_journal_is_set_aside, 0, 2);
    tcase_add_loop_test(tc, what_is_no_journal_of_ours_is_set_aside, 0, 3);
    tcase_add_test(tc, what_cannot_be_replaced_is_still_read);
    tcase_add_test(tc, it_is_opened_once);
    tcase_add_test(tc, a_file_of_another_size_keeps_what_is_whole);
    tcase_add_loop_test(tc, a_write_that_no_start_would_find_does_not_count, 0, 4);
    tcase_add_test(tc, a_link_in_its_place_is_named);
})
