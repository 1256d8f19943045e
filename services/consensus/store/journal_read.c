/* What a journal holds when it is opened. */
#include "services/consensus/store/journal_state.h"

#include <endian.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

#define PIECE_BYTES ((size_t)64u * KIB)

size_t journal_whole_pages(size_t size)
{
    return (size + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
}

struct hash journal_checksum(const struct journal *journal, const uint8_t *entry, size_t size)
{
    size_t payload = sizeof(struct entry_head);
    const struct span parts[] = {
        hash_span(&journal->owner),
        span_of(entry, offsetof(struct entry_head, checksum)),
        span_of(entry + payload, size),
    };
    return hash_tagged("apm2/journal/1", parts, N_ELEMENTS(parts));
}

/* The entry at that place, with its numbers as the machine has them. False: none is there. */
static bool read_head(const struct journal *journal, uint32_t half, size_t at,
                      struct entry_head *ret_head)
{
    const uint8_t *bytes = journal->copy + (size_t)half * JOURNAL_HALF_BYTES + at;
    struct entry_head head;

    if (at + sizeof(head) > JOURNAL_HALF_BYTES)
        return false;
    memcpy(&head, bytes, sizeof(head));
    head.number = be64toh(head.number);
    head.settled = be64toh(head.settled);
    head.size = be64toh(head.size);
    if (memcmp(head.magic, ENTRY_MAGIC, sizeof(head.magic)) != 0 || head.number == 0 ||
        head.size > JOURNAL_HALF_BYTES - at - sizeof(head))
        return false;
    struct hash wanted = journal_checksum(journal, bytes, head.size);
    *ret_head = head;
    return hash_eq(&wanted, &head.checksum);
}

static void scan_half(struct journal *journal, uint32_t half)
{
    struct half *found = &journal->halves[half];
    struct entry_head head;
    struct hash previous = {{0}};

    while (read_head(journal, half, found->end, &head) &&
           (found->newest == 0 ||
            (head.number > found->newest && hash_eq(&head.previous, &previous)))) {
        previous = head.checksum;
        found->newest = head.number;
        if (head.number > journal->newest) {
            journal->newest = head.number;
            journal->settled = head.settled;
            journal->previous = head.checksum;
            journal->previous_at = (off_t)((size_t)half * JOURNAL_HALF_BYTES + found->end);
            journal->current = half;
        }
        found->end += journal_whole_pages(sizeof(head) + head.size);
    }
}

/* The older half first. */
bool journal_next(struct journal *journal, uint64_t *ret_number, struct span *ret_entry)
{
    struct entry_head head;

    while (journal->copy != NULL && journal->n_read < HALVES) {
        uint32_t half = (journal->current + 1 + journal->n_read) % HALVES;
        if (journal->read_at >= journal->halves[half].end ||
            !read_head(journal, half, journal->read_at, &head)) {
            journal->n_read++;
            journal->read_at = 0;
            continue;
        }
        size_t at = (size_t)half * JOURNAL_HALF_BYTES + journal->read_at + sizeof(head);
        journal->read_at += journal_whole_pages(sizeof(head) + head.size);
        if (head.number <= journal->settled)
            continue;
        *ret_number = head.number;
        *ret_entry = span_of(journal->copy + at, head.size);
        return true;
    }
    return false;
}

/* ---- which one is it? ---- */

struct hash journal_identity(const struct journal *journal)
{
    char boot[36];
    struct stat status;
    int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);

    /* Unknown: it is taken for none that was there before. */
    if (fd < 0 || read(fd, boot, sizeof(boot)) != (ssize_t)sizeof(boot))
        randombytes_buf(boot, sizeof(boot));
    if (fd >= 0)
        (void)close(fd);
    MUST(fstat(journal->fd, &status) == 0);
    const struct span parts[] = {
        span_of(boot, sizeof(boot)),
        span_of(&status.st_dev, sizeof(status.st_dev)),
        span_of(&status.st_ino, sizeof(status.st_ino)),
    };
    return hash_tagged("apm2/journal-identity/1", parts, N_ELEMENTS(parts));
}

/* ---- is it as it was written? ---- */

/* Not through a mapping: there, a sector that cannot be read ends the process. */
static bool read_part(struct journal *journal, size_t at, size_t size)
{
    return pread(journal->fd, journal->copy + at, size, (off_t)at) == (ssize_t)size;
}

/* A piece that fails is read again page by page: the error may pass, or concern one sector only. */
static void read_file(struct journal *journal)
{
    for (size_t at = 0; at < FILE_BYTES; at += PIECE_BYTES) {
        if (read_part(journal, at, PIECE_BYTES))
            continue;
        for (size_t page = at; page < at + PIECE_BYTES; page += PAGE_BYTES)
            if (!read_part(journal, page, PAGE_BYTES))
                journal->has_unread_part = true;
    }
}

/* A write that was cut off leaves nothing newer behind it. What is found here is not replayed: no
 * chain of checksums leads to it, so it may be a client's bytes inside an older entry. */
static bool has_newer_behind(const struct journal *journal, uint32_t half)
{
    struct entry_head head;

    for (size_t at = journal->halves[half].end; at < JOURNAL_HALF_BYTES; at += PAGE_BYTES)
        if (read_head(journal, half, at, &head) && head.number > journal->newest)
            return true;
    return false;
}

static bool has_bytes(const struct journal *journal, uint32_t half)
{
    const uint8_t *page = journal->copy + (size_t)half * JOURNAL_HALF_BYTES;

    for (size_t i = 0; i < PAGE_BYTES; i++)
        if (page[i] != 0)
            return true;
    return false;
}

void journal_scan(struct journal *journal)
{
    journal->copy = mem_new(1, FILE_BYTES);
    journal->previous_at = -1;
    read_file(journal);
    for (uint32_t half = 0; half < HALVES; half++)
        scan_half(journal, half);
    for (uint32_t half = 0; half < HALVES; half++)
        if (has_newer_behind(journal, half) || (journal->newest == 0 && has_bytes(journal, half)))
            journal->is_damaged = true;
}

bool journal_is_damaged(const struct journal *journal)
{
    return journal->is_damaged || journal->has_unread_part;
}
