/*
 * journal_format - the bytes of a journal: two halves of entries, then two copies of a label.
 *
 *     entry   head (number, size, checksum of the entry before, own checksum), payload, seal
 *     label   chain, node, and a random key that never leaves the file
 *
 * An entry begins at a page boundary. A payload holds bytes that clients chose, and those may
 * look like an entry at any such boundary. The seal tells them apart: it is a keyed hash of the
 * head and its position. The checksum covers the whole entry, and finds damage.
 *
 * The journals of 0.1.0 and 0.1.1 have neither label nor seal. No I/O.
 */
#ifndef APM2_JOURNAL_FORMAT_H
#define APM2_JOURNAL_FORMAT_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

#define JOURNAL_PAGE_BYTES ((size_t)4096)
#define JOURNAL_HALF_BYTES ((size_t)8 * MIB)
#define JOURNAL_HALVES 2u
#define JOURNAL_LABELS 2u
#define JOURNAL_LABELS_AT (JOURNAL_HALVES * JOURNAL_HALF_BYTES)
#define JOURNAL_FILE_BYTES (JOURNAL_LABELS_AT + JOURNAL_LABELS * JOURNAL_PAGE_BYTES)
#define JOURNAL_SEAL_BYTES 16u

struct journal_owner {
    struct hash chain;
    char node[ID_BYTES_MAX + 1];
};

struct journal_label {
    struct journal_owner owner;
    struct hash key;
};

enum journal_checksum {
    JOURNAL_BLAKE2B,  /* only read: releases wrote it under rules 1 and 2 */
    JOURNAL_POLY1305, /* several times cheaper */
};

struct journal_head {
    enum journal_checksum kind;
    uint64_t number;
    uint64_t settled;     /* when it was written, the database had all entries up to this one */
    uint64_t size;        /* of payload and seal */
    struct hash previous; /* the checksum of the entry before */
    struct hash checksum;
};

struct journal_owner journal_owner(const struct hash *chain, const char *node);
bool journal_owner_eq(const struct journal_owner *a, const struct journal_owner *b);

void journal_label_write(const struct journal_label *label, uint8_t *page);
/* False: the page holds no intact label. */
bool journal_label_read(const uint8_t *page, struct journal_label *ret_label);

/* The whole pages that an entry of this head.size takes. */
size_t journal_entry_room(uint64_t size);

/* Writes an entry in two steps, so that another thread can do the costly second one. The first
 * returns the entry's length, and ignores head->size and head->checksum. The second adds seal and
 * checksum for the position `at` in the file, and returns the checksum. */
size_t journal_entry_begin(const struct journal_head *head, const struct span parts[],
                           uint32_t n_parts, uint8_t *entry);
struct hash journal_entry_finish(const struct journal_label *label, size_t at, uint8_t *entry);

/* The functions below take the whole file, and a page boundary within its halves. */

/* False: no entry begins there. True says nothing yet of whether the head can be trusted. */
bool journal_head_read(const uint8_t *file, size_t at, struct journal_head *ret_head);
bool journal_entry_is_sealed(const struct journal_label *label, const uint8_t *file, size_t at);
bool journal_entry_is_intact(const struct journal_owner *owner, const uint8_t *file, size_t at);
/* Of an intact entry: its payload, followed by its seal if it has one. */
struct span journal_entry_body(const uint8_t *file, size_t at);

#endif
