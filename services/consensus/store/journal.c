#include "services/consensus/store/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

/* The largest piece in which Linux caches a file. */
#define FOLIO_BYTES_MAX ((off_t)2 * MIB)

struct half {
    uint64_t newest; /* 0: it holds no entry */
    size_t end;      /* where the next entry begins */
};

struct journal {
    char path[PATH_MAX];
    struct journal_file file; /* its image is kept until the first write */
    uint32_t next_pending;    /* in that image */
    int event;
    struct journal_label label;
    struct hash previous; /* checksum of the newest entry */
    off_t previous_at;    /* where that entry begins; -1: there is none */
    uint64_t newest;
    uint64_t settled;
    struct half halves[JOURNAL_HALVES];
    uint32_t current; /* the half that is being written */

    uint8_t *image; /* of the entry under way; the thread's while it writes */
    size_t image_size;
    off_t image_at;
    off_t dropped_at;         /* the thread's: the piece last dropped from the cache; -1: none */
    struct error_detail loss; /* the thread's, until the journal is dead */
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    /* Under the lock. */
    enum journal_state state;
    bool is_stopping;
};

/* ---- what the file holds when it is opened ---- */

static void continue_from(struct journal *journal, const struct journal_image *image)
{
    journal->label = image->label;
    journal->next_pending = journal_image_first_pending(image);
    journal->previous_at = journal->dropped_at = -1;
    for (uint32_t i = 0; i < image->n_entries; i++) {
        const struct journal_entry *entry = &image->entries[i];
        journal->newest = entry->head.number;
        journal->settled = entry->head.settled;
        journal->previous = entry->head.checksum;
        journal->previous_at = (off_t)entry->at;
        journal->current = (uint32_t)(entry->at / JOURNAL_HALF_BYTES);
        journal->halves[journal->current] = (struct half){
            .newest = entry->head.number,
            .end = entry->at % JOURNAL_HALF_BYTES + journal_entry_room(entry->head.size),
        };
    }
}

bool journal_next(struct journal *journal, uint64_t *ret_number, struct span *ret_entry)
{
    const struct journal_image *image = journal->file.image;

    if (image == nullptr || journal->next_pending == image->n_entries)
        return false;
    *ret_number = image->entries[journal->next_pending].head.number;
    *ret_entry = journal_image_payload(image, journal->next_pending++);
    return true;
}

const struct journal_report *journal_report(const struct journal *journal)
{
    return &journal->file.report;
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
    MUST(fstat(journal->file.fd, &status) == 0);
    const struct span parts[] = {
        span_of(boot, sizeof(boot)),
        span_of(&status.st_dev, sizeof(status.st_dev)),
        span_of(&status.st_ino, sizeof(status.st_ino)),
    };
    return hash_tagged("apm2/journal-identity/1", parts, N_ELEMENTS(parts));
}

/* ---- the thread ---- */

static bool lose(struct journal *journal, const char *what, int error_number)
{
    (void)explain(&journal->loss, APM_ERR_IO, "%s%s%s", what, error_number != 0 ? ": " : "",
                  error_number != 0 ? strerror(error_number) : "");
    return false;
}

/* A copy written over the file keeps its inode and size. But an older copy lacks the entry before,
 * and another journal has another label. */
static bool holds_previous(struct journal *journal)
{
    uint8_t page[JOURNAL_PAGE_BYTES];
    struct journal_head head;
    struct journal_label label;
    bool is_first = journal->previous_at < 0;
    off_t at = is_first ? (off_t)JOURNAL_LABELS_AT : journal->previous_at;

    ssize_t n = pread(journal->file.fd, page, sizeof(page), at);
    if (n != (ssize_t)sizeof(page))
        return n < 0 ? lose(journal, "a read failed", errno) : lose(journal, "it was cut short", 0);
    bool is_there =
        is_first ? journal_label_read(page, &label) && hash_eq(&label.key, &journal->label.key)
                 : journal_head_read(page, 0, &head) && hash_eq(&head.checksum, &journal->previous);
    return is_there || lose(journal, "it was overwritten", 0);
}

/* A file that was read or written in large pieces is cached in large pieces, and Linux goes through
 * a whole piece at each write and sync of one page. That doubles their cost. So each piece is
 * dropped before the first write to it. Entries fill their pages, so nothing is read back. */
static void drop_cached_piece(struct journal *journal)
{
    off_t at = journal->image_at - journal->image_at % FOLIO_BYTES_MAX;

    if (at != journal->dropped_at)
        (void)posix_fadvise(journal->file.fd, at, FOLIO_BYTES_MAX, POSIX_FADV_DONTNEED);
    journal->dropped_at = at;
}

static bool write_image(struct journal *journal)
{
    size_t done = 0;

    /* The file may now be a copy that an operator put back, and a write would damage it. */
    if (!holds_previous(journal))
        return false;
    drop_cached_piece(journal);
    while (done < journal->image_size) {
        ssize_t n = pwrite(journal->file.fd, journal->image + done, journal->image_size - done,
                           journal->image_at + (off_t)done);
        if (n < 0 && errno != EINTR)
            return lose(journal, "a write failed", errno);
        done += n > 0 ? (size_t)n : 0;
    }
    if (fdatasync(journal->file.fd) != 0)
        return lose(journal, "a sync failed", errno);
    if (!journal_file_is_in_place(journal->file.fd, journal->path, JOURNAL_FILE_BYTES))
        return lose(journal, "it was deleted, moved or resized", 0);
    return holds_previous(journal);
}

/* Both sides wake each other after they have unlocked. Otherwise the other side would wake up only
 * to wait for the lock. */
static void finish(struct journal *journal, bool is_written)
{
    const uint64_t one = 1;

    MUST(pthread_mutex_lock(&journal->lock) == 0);
    journal->state = is_written ? JOURNAL_WRITTEN : JOURNAL_DEAD;
    MUST(pthread_mutex_unlock(&journal->lock) == 0);
    MUST(write(journal->event, &one, sizeof(one)) == sizeof(one));
}

/* False: the journal is being closed. */
static bool await_entry(struct journal *journal)
{
    MUST(pthread_mutex_lock(&journal->lock) == 0);
    while (!journal->is_stopping && journal->state != JOURNAL_WRITING)
        MUST(pthread_cond_wait(&journal->changed, &journal->lock) == 0);
    bool has_entry = !journal->is_stopping;
    MUST(pthread_mutex_unlock(&journal->lock) == 0);
    return has_entry;
}

static void *thread_main(void *argument)
{
    struct journal *journal = argument;

    while (await_entry(journal)) {
        struct hash checksum =
            journal_entry_finish(&journal->label, (size_t)journal->image_at, journal->image);
        bool is_written = write_image(journal);
        journal->previous = checksum;
        journal->previous_at = journal->image_at;
        finish(journal, is_written);
    }
    return nullptr;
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

const char *journal_loss(const struct journal *journal)
{
    return journal->loss.text;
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

bool journal_write(struct journal *journal, uint64_t number, const struct span parts[],
                   uint32_t n_parts)
{
    size_t size = 0;

    MUST(number > journal->newest);
    for (uint32_t i = 0; i < n_parts; i++)
        size += parts[i].size;
    size_t whole = journal_entry_room(size + JOURNAL_SEAL_BYTES);
    MUST(pthread_mutex_lock(&journal->lock) == 0);
    bool is_free = journal->state == JOURNAL_IDLE;
    MUST(pthread_mutex_unlock(&journal->lock) == 0);
    if (!is_free || !find_place(journal, whole))
        return false;

    struct half *half = &journal->halves[journal->current];
    const struct journal_head head = {
        .kind = JOURNAL_POLY1305,
        .number = number,
        .settled = journal->settled,
        .previous = journal->previous,
    };
    free(journal->file.image);
    journal->file.image = nullptr;
    journal->newest = number;
    size_t used = journal_entry_begin(&head, parts, n_parts, journal->image);
    memset(journal->image + used, 0, whole - used);
    journal->image_size = whole;
    journal->image_at = (off_t)((size_t)journal->current * JOURNAL_HALF_BYTES + half->end);
    half->newest = journal->newest;
    half->end += whole;
    MUST(pthread_mutex_lock(&journal->lock) == 0);
    journal->state = JOURNAL_WRITING;
    MUST(pthread_mutex_unlock(&journal->lock) == 0);
    MUST(pthread_cond_signal(&journal->changed) == 0);
    return true;
}

/* ---- open and close ---- */

static void release(struct journal *journal)
{
    journal_file_close(&journal->file);
    if (journal->event >= 0)
        (void)close(journal->event);
    free(journal->image);
    free(journal);
}

enum apm_err journal_open(const char *path, const struct journal_owner *owner,
                          struct journal **ret_journal, struct error_detail *ret_detail)
{
    struct journal *journal = mem_new(1, sizeof(*journal));
    enum apm_err err = journal_file_open(path, owner, &journal->file, ret_detail);

    if (err != APM_OK) {
        free(journal);
        return err;
    }
    (void)snprintf(journal->path, sizeof(journal->path), "%s", path);
    continue_from(journal, journal->file.image);
    journal->image = mem_new(1, JOURNAL_HALF_BYTES);
    MUST(pthread_mutex_init(&journal->lock, nullptr) == 0 &&
         pthread_cond_init(&journal->changed, nullptr) == 0);
    journal->event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (journal->event < 0 || !thread_start(&journal->thread, thread_main, journal)) {
        release(journal);
        return explain(ret_detail, APM_ERR_NO_DESCRIPTORS, "%s: %s", path,
                       apm_err_text(APM_ERR_NO_DESCRIPTORS));
    }
    if (journal->file.report.barrier.text[0] != 0) {
        journal->loss = journal->file.report.barrier;
        finish(journal, false);
    }
    *ret_journal = journal;
    return APM_OK;
}

void journal_close(struct journal **journal)
{
    struct journal *it = *journal;

    if (it == nullptr)
        return;
    *journal = nullptr;
    MUST(pthread_mutex_lock(&it->lock) == 0);
    it->is_stopping = true;
    MUST(pthread_cond_signal(&it->changed) == 0);
    MUST(pthread_mutex_unlock(&it->lock) == 0);
    MUST(pthread_join(it->thread, nullptr) == 0);
    release(it);
}
