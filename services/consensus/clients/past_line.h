/*
 * past_line - questions for old outcomes, which wait for the store or are being read.
 *
 * Pure. Each costs the store a whole block, so few are read at a time, and connections take turns:
 * whoever asks much waits long. No connection takes more room than it leaves to the others.
 */
#ifndef APM2_PAST_LINE_H
#define APM2_PAST_LINE_H

#include "common/pure/base/fair_line.h"
#include "common/pure/base/limits.h"

/* Half of it holds all that a client with the usual window sends again after a reconnect. */
#define PAST_LINE_MAX FAIR_LINE_MAX
/* Of the bundles that are asked about. */
#define PAST_BYTES_MAX (3u * BUNDLE_BYTES_MAX)
/* Few of the store's reads: the others are for readers of events and validators that catch up. */
#define PAST_READS_MAX 8u

/* A member of the caller's struct. */
struct past_question {
    uint64_t connection;
    uint64_t bytes;
};

struct past_line {
    struct fair_line waiting; /* each connection is a group */
    struct past_question *started[PAST_READS_MAX];
    uint32_t n_started;
};

/* False: the connection has its share. */
bool past_line_put(struct past_line *line, struct past_question *question);

/* The next to be read, which counts towards its connection's share until it is removed. nullptr:
 * none waits, or enough are being read. */
struct past_question *past_line_start(struct past_line *line);

/* The started questions come first. nullptr: the line has no more than `i`. */
struct past_question *past_line_at(const struct past_line *line, uint32_t i);

/* The question must be in the line, started or not. */
void past_line_remove(struct past_line *line, const struct past_question *question);

#endif
