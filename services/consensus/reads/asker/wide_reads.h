/*
 * wide_reads - the keys that have read more at this node than they were granted.
 *
 * Older rules allow such reads, and RULES_CLOSED_READS refuses them. The command shows these notes
 * to those who approve the move, so that each key can get its grant first. They are kept in the
 * data directory, because the move may come several restarts after a rare read.
 */
#ifndef APM2_READS_WIDE_READS_H
#define APM2_READS_WIDE_READS_H

#include "services/consensus/authority/lookup/read_right.h"

constexpr unsigned WIDE_READS_MAX = 1024;
/* Of one key in one namespace. A further one merges them all. */
constexpr unsigned WIDE_READS_OF_KEY_MAX = 8;

struct wide_read {
    struct key key;
    char space[ID_BYTES_MAX + 1];
    char prefix[EVENT_RESOURCE_MAX + 1]; /* covers the names that it has read there */
};

struct wide_reads {
    struct wide_read *list; /* nullptr while there are none */
    uint32_t n;
    bool is_incomplete; /* the list was full */
    bool is_changed;    /* since it was saved */
};

void wide_reads_load(struct wide_reads *notes, const char *data_dir);
/* Does nothing unless they have changed. */
void wide_reads_save(struct wide_reads *notes, const char *data_dir);
void wide_reads_release(struct wide_reads *notes);

/* Names in one top folder share a note, which has the longest folder that they all lie in. */
void wide_reads_note(struct wide_reads *notes, const struct key *key, struct span space,
                     struct span name);

#endif
