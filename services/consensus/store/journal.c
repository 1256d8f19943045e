#include "services/consensus/store/journal.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/platform/os/new_file.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

#define HALVES 2u
#define FILE_BYTES ((size_t)HALVES * JOURNAL_HALF_BYTES)
#define PAGE_BYTES 4096u

#define ENTRY_MAGIC "apm2jrnl"

/* Numbers are big-endian. */
struct entry_head {
    uint8_t magic[8];
    uint64_t number;
    uint64_t settled; /* when it was written, the database had all entries up to this one */
    uint64_t size;    /* of what follows the head */
    struct hash previous;
    struct hash checksum; /* of the chain, all of the above and what follows */
};

struct half {
    uint64_t newest; /* 0: it holds no entry */
    size_t end;      /* where the next entry begins */
};

struct journal {
    char path[PATH_MAX];
    int fd;
    int event;
    struct hash owner;
    struct hash previous; /* checksum of the newest entry */
    off_t previous_at;    /* where that entry begins; -1: there is none */
    uint64_t newest;
    uint64_t settled;
    struct half halves[HALVES];
    uint32_t current; /* the half that is being written */
    /* At the start. */
    uint8_t *copy;   /* of the file; NULL once something was written */
    uint32_t n_read; /* halves */
    size_t read_at;
    bool is_damaged;
    bool has_unread_part;

    uint8_t *image; /* of the entry under way; the thread's while it writes */
    size_t image_size;
    off_t image_at;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    /* Under the lock. */
    enum journal_state state;
    bool is_stopping;
};

/* ---- what the file holds when it is opened ---- */

#define PIECE_BYTES ((size_t)64u * KIB)

static size_t journal_whole_pages(size_t size)
{
    return (size + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
}

static struct hash journal_checksum(const struct journal *journal, const uint8_t *entry,
                                    size_t size)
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

static void journal_scan(struct journal *journal)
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

/* ---- the thread ---- */

/* A file that was deleted, moved or cut short still takes writes, but no start would find them. */
static bool is_in_place(const struct journal *journal)
{
    struct stat opened, named;

    return fstat(journal->fd, &opened) == 0 && stat(journal->path, &named) == 0 &&
           opened.st_dev == named.st_dev && opened.st_ino == named.st_ino &&
           opened.st_size == (off_t)FILE_BYTES;
}

/* An older copy written over the file keeps its inode and size, but lacks the entry before. */
static bool holds_previous(const struct journal *journal)
{
    struct entry_head head;

    return journal->previous_at < 0 ||
           (pread(journal->fd, &head, sizeof(head), journal->previous_at) == sizeof(head) &&
            hash_eq(&head.checksum, &journal->previous));
}

static bool write_image(const struct journal *journal)
{
    size_t done = 0;

    /* The file may now be a copy that an operator put back, and a write would damage it. */
    if (!holds_previous(journal))
        return false;
    while (done < journal->image_size) {
        ssize_t n = pwrite(journal->fd, journal->image + done, journal->image_size - done,
                           journal->image_at + (off_t)done);
        if (n < 0 && errno != EINTR)
            return false;
        done += n > 0 ? (size_t)n : 0;
    }
    return fdatasync(journal->fd) == 0 && is_in_place(journal) && holds_previous(journal);
}

static void finish(struct journal *journal, bool is_written)
{
    const uint64_t one = 1;

    journal->state = is_written ? JOURNAL_WRITTEN : JOURNAL_DEAD;
    MUST(write(journal->event, &one, sizeof(one)) == sizeof(one));
}

static void *thread_main(void *argument)
{
    struct journal *journal = argument;

    MUST(pthread_mutex_lock(&journal->lock) == 0);
    while (!journal->is_stopping) {
        if (journal->state != JOURNAL_WRITING) {
            MUST(pthread_cond_wait(&journal->changed, &journal->lock) == 0);
            continue;
        }
        MUST(pthread_mutex_unlock(&journal->lock) == 0);
        struct entry_head *head = (struct entry_head *)(void *)journal->image;
        head->checksum = journal_checksum(journal, journal->image, be64toh(head->size));
        bool is_written = write_image(journal);
        MUST(pthread_mutex_lock(&journal->lock) == 0);
        journal->previous = head->checksum;
        journal->previous_at = journal->image_at;
        finish(journal, is_written);
    }
    MUST(pthread_mutex_unlock(&journal->lock) == 0);
    return NULL;
}

/* ---- the loop's side ---- */

int journal_fd(const struct journal *journal)
{
    return journal->event;
}

uint64_t journal_newest(const struct journal *journal)
{
    return journal->newest;
}

void journal_settle(struct journal *journal, uint64_t number)
{
    journal->settled = number;
}

enum journal_state journal_look(struct journal *journal)
{
    uint64_t rung;

    /* First, so that a write that ends after this look still wakes the loop. */
    (void)!read(journal->event, &rung, sizeof(rung));
    MUST(pthread_mutex_lock(&journal->lock) == 0);
    enum journal_state state = journal->state;
    if (state == JOURNAL_WRITTEN)
        journal->state = JOURNAL_IDLE;
    MUST(pthread_mutex_unlock(&journal->lock) == 0);
    return state;
}

/* A place for an entry of that size, in the other half if need be. */
static bool find_place(struct journal *journal, size_t size)
{
    struct half *other = &journal->halves[1 - journal->current];

    if (journal->halves[journal->current].end + size <= JOURNAL_HALF_BYTES)
        return true;
    if (size > JOURNAL_HALF_BYTES || other->newest > journal->settled)
        return false;
    *other = (struct half){0};
    journal->current = 1 - journal->current;
    return true;
}

static void make_image(struct journal *journal, const struct span parts[], uint32_t n_parts,
                       size_t size)
{
    struct entry_head head = {
        .number = htobe64(journal->newest),
        .settled = htobe64(journal->settled),
        .size = htobe64(size),
        .previous = journal->previous,
    };
    size_t at = sizeof(head);

    memcpy(head.magic, ENTRY_MAGIC, sizeof(head.magic));
    memcpy(journal->image, &head, sizeof(head));
    for (uint32_t i = 0; i < n_parts; i++) {
        if (parts[i].size > 0)
            memcpy(journal->image + at, parts[i].data, parts[i].size);
        at += parts[i].size;
    }
    journal->image_size = at;
}

bool journal_write(struct journal *journal, uint64_t number, const struct span parts[],
                   uint32_t n_parts)
{
    size_t size = 0;

    MUST(number > journal->newest);
    for (uint32_t i = 0; i < n_parts; i++)
        size += parts[i].size;
    size_t whole = journal_whole_pages(sizeof(struct entry_head) + size);
    MUST(pthread_mutex_lock(&journal->lock) == 0);
    bool is_free = journal->state == JOURNAL_IDLE;
    MUST(pthread_mutex_unlock(&journal->lock) == 0);
    if (!is_free || !find_place(journal, whole))
        return false;

    struct half *half = &journal->halves[journal->current];
    free(journal->copy);
    journal->copy = NULL;
    journal->newest = number;
    make_image(journal, parts, n_parts, size);
    journal->image_at = (off_t)((size_t)journal->current * JOURNAL_HALF_BYTES + half->end);
    half->newest = journal->newest;
    half->end += whole;
    MUST(pthread_mutex_lock(&journal->lock) == 0);
    journal->state = JOURNAL_WRITING;
    MUST(pthread_cond_signal(&journal->changed) == 0);
    MUST(pthread_mutex_unlock(&journal->lock) == 0);
    return true;
}

/* ---- open and close ---- */

static enum apm_err make_file(const char *path)
{
    uint8_t *zeros = mem_new(1, FILE_BYTES);
    enum apm_err err = new_file_replace(path, span_of(zeros, FILE_BYTES), 0600);

    free(zeros);
    return err;
}

/* What is whole in it may be the only copy of a block. */
static enum apm_err mend_size(struct journal *journal)
{
    journal->is_damaged = true;
    if (ftruncate(journal->fd, (off_t)FILE_BYTES) != 0)
        return err_of_errno(errno);
    int failure = posix_fallocate(journal->fd, 0, (off_t)FILE_BYTES);
    return failure == 0 ? APM_OK : err_of_errno(failure);
}

/* The content is synced before it is read, so that nobody acts on an entry that a power cut could
 * take back. */
static enum apm_err open_file(struct journal *journal, const char *path)
{
    struct stat status;

    journal->fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (journal->fd < 0)
        return err_of_errno(errno);
    if (flock(journal->fd, LOCK_EX | LOCK_NB) != 0)
        return errno == EWOULDBLOCK ? APM_ERR_FENCED : err_of_errno(errno);
    if (fstat(journal->fd, &status) != 0 || fdatasync(journal->fd) != 0)
        return err_of_errno(errno);
    return status.st_size == (off_t)FILE_BYTES ? APM_OK : mend_size(journal);
}

static void release(struct journal *journal)
{
    free(journal->copy);
    if (journal->fd >= 0)
        (void)close(journal->fd);
    if (journal->event >= 0)
        (void)close(journal->event);
    free(journal->image);
    free(journal);
}

struct hash journal_owner(const struct hash *chain, const char *node)
{
    const struct span parts[] = {hash_span(chain), span_of(node, strlen(node))};

    return hash_tagged("apm2/journal-owner/1", parts, N_ELEMENTS(parts));
}

enum apm_err journal_open(const char *path, const struct hash *owner, struct journal **ret_journal,
                          struct error_detail *ret_detail)
{
    struct stat status;

    if (lstat(path, &status) == 0 && !S_ISREG(status.st_mode))
        return explain(ret_detail, APM_ERR_IO,
                       "%s is no regular file: remove it; data_dir chooses the journal's disk",
                       path);
    struct journal *journal = mem_new(1, sizeof(*journal));
    (void)snprintf(journal->path, sizeof(journal->path), "%s", path);
    journal->owner = *owner;
    journal->event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    enum apm_err err = open_file(journal, path);
    if (err == APM_ERR_NOT_FOUND) {
        err = make_file(path);
        err = err == APM_OK ? open_file(journal, path) : err;
    }
    if (err == APM_OK)
        journal_scan(journal);
    journal->image = mem_new(1, JOURNAL_HALF_BYTES);
    MUST(pthread_mutex_init(&journal->lock, NULL) == 0 &&
         pthread_cond_init(&journal->changed, NULL) == 0);
    if (err == APM_OK &&
        (journal->event < 0 || !thread_start(&journal->thread, thread_main, journal)))
        err = APM_ERR_FAILED;
    if (err != APM_OK) {
        release(journal);
        return explain(ret_detail, err, "%s: %s", path,
                       err == APM_ERR_FENCED ? "another process has it open" : apm_err_text(err));
    }
    /* What could not be read may be the only copy of a block, and readable at the next start. */
    if (journal->has_unread_part) {
        MUST(pthread_mutex_lock(&journal->lock) == 0);
        finish(journal, false);
        MUST(pthread_mutex_unlock(&journal->lock) == 0);
    }
    *ret_journal = journal;
    return APM_OK;
}

void journal_close(struct journal **journal)
{
    struct journal *it = *journal;

    if (it == NULL)
        return;
    *journal = NULL;
    MUST(pthread_mutex_lock(&it->lock) == 0);
    it->is_stopping = true;
    MUST(pthread_cond_signal(&it->changed) == 0);
    MUST(pthread_mutex_unlock(&it->lock) == 0);
    MUST(pthread_join(it->thread, NULL) == 0);
    release(it);
}
