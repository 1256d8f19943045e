#include "services/consensus/store/journal_state.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/platform/os/new_file.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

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
