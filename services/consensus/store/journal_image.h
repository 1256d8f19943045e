/*
 * journal_image - a journal's file in memory: which entries it holds, and whether it is damaged.
 *
 * With a label, every sealed and intact entry counts, wherever it stands. Without one (a file of
 * 0.1, or one that was cut short), an entry counts if it begins a half, or names the checksum of
 * the head before it, which a client cannot know in advance. No I/O.
 */
#ifndef APM2_JOURNAL_IMAGE_H
#define APM2_JOURNAL_IMAGE_H

#include "services/consensus/store/journal_format.h"

enum journal_finding {
    JOURNAL_INTACT,     /* or only its last write was cut off */
    JOURNAL_DAMAGED,    /* in part */
    JOURNAL_UNREADABLE, /* it holds bytes, but no entry of this owner */
    JOURNAL_FOREIGN,    /* its label names another owner */
};

struct journal_entry {
    size_t at;
    struct journal_head head;
};

struct journal_image {
    uint8_t bytes[JOURNAL_FILE_BYTES]; /* zeros where the file is shorter, or cannot be read */
    size_t file_size;
    /* What journal_image_scan finds. */
    enum journal_finding finding;
    bool has_label;
    struct journal_label label;
    uint32_t n_entries;
    struct journal_entry entries[JOURNAL_LABELS_AT / JOURNAL_PAGE_BYTES]; /* oldest first */
};

void journal_image_scan(struct journal_image *image, const struct journal_owner *owner);

/* True if the file held nothing but zeros. */
bool journal_image_is_blank(const struct journal_image *image);

/* The index of the oldest entry that the database may lack. */
uint32_t journal_image_first_pending(const struct journal_image *image);

/* Without a label, it may be followed by the entry's seal. */
struct span journal_image_payload(const struct journal_image *image, uint32_t index);

/* A scanned image of an intact journal under this label, with the entries of `old` that the
 * database may lack. The caller frees it. nullptr: with their seals they do not fit. */
struct journal_image *journal_image_rebuild(const struct journal_image *old,
                                            const struct journal_label *label);

#endif
