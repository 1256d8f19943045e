/*
 * past_line - questions for old outcomes, which wait for the store or are being read.
 *
 * Pure. Each costs the store a whole block, so few are read at a time, and connections take turns:
 * whoever asks much waits long. No connection takes more room than it leaves to the others.
 */
#ifndef APM2_PAST_LINE_H
#define APM2_PAST_LINE_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

/* Half of it holds all that a client with the usual window sends again after a reconnect. */
#define PAST_LINE_MAX 1024u
/* Of the bundles that are asked about. */
#define PAST_BYTES_MAX (3u * BUNDLE_BYTES_MAX)
/* Few of the store's reads: the others are for readers of events and validators that catch up. */
#define PAST_READS_MAX 8u

struct past_outcome;

struct past_line {
    uint64_t turn; /* that of the last one started */
    uint64_t bytes;
    uint32_t n;
    uint32_t n_started;
    struct past_place {
        uint64_t connection;
        uint64_t turn;
        uint64_t bytes;
        bool is_started;
        struct past_outcome *past;
    } places[PAST_LINE_MAX]; /* by arrival */
};

/* False: the connection has its share. */
bool past_line_put(struct past_line *line, uint64_t connection, uint64_t bytes,
                   struct past_outcome *past);

/* The next to be read, which keeps its place. NULL: none waits, or enough are being read. */
struct past_outcome *past_line_start(struct past_line *line);

/* It must be in the line, started or not. */
void past_line_remove(struct past_line *line, const struct past_outcome *past);

#endif
