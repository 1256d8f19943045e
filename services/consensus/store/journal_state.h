/* journal_state - what the journal's files share; nobody else includes it. */
#ifndef APM2_JOURNAL_STATE_H
#define APM2_JOURNAL_STATE_H

#include <limits.h>

#include "common/platform/os/thread.h"
#include "services/consensus/store/journal.h"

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

size_t journal_whole_pages(size_t size);
struct hash journal_checksum(const struct journal *journal, const uint8_t *entry, size_t size);

/* Finds the entries of the open file. */
void journal_scan(struct journal *journal);

#endif
