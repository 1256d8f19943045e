/*
 * trace - when the last blocks reached each stage on this node, so that operators and we see what
 * waits for whom.
 *
 * Pure; times are the caller's, in microseconds. Limit: TRACE_BLOCKS, the oldest are forgotten.
 */
#ifndef APM2_TRACE_H
#define APM2_TRACE_H

#include "common/pure/base/ids.h"

#define TRACE_BLOCKS 256u

/* X(name), in the order of a block's way. */
#define TRACE_STAGES_ALL(X)                                                                        \
    X(proposed)  /* made here, or its proposal arrived */                                          \
    X(whole)     /* its bundles are here and checked */                                            \
    X(voted)     /* our vote is on disk, and leaves */                                             \
    X(certified) /* a quorum voted */                                                              \
    X(promised)  /* our commit vote is on disk, and leaves */                                      \
    X(committed) /* a quorum promised */                                                           \
    X(executed)  /* clients are told */

enum trace_stage {
#define X(name) TRACE_##name,
    TRACE_STAGES_ALL(X)
#undef X
        TRACE_STAGES
};

struct traced_block {
    struct hash id;
    uint64_t height;              /* 0: not committed */
    uint64_t at_us[TRACE_STAGES]; /* 0: not reached */
};

struct trace {
    struct traced_block blocks[TRACE_BLOCKS]; /* ring */
    uint32_t next;
};

/* Only the first time counts. */
void trace_note(struct trace *trace, const struct hash *block, enum trace_stage stage,
                uint64_t now_us);
void trace_committed(struct trace *trace, const struct hash *block, uint64_t height,
                     uint64_t now_us);
void trace_executed(struct trace *trace, uint64_t height, uint64_t now_us);

/* The committed block of this height, or for 0 the newest that was executed. nullptr: not known. */
const struct traced_block *trace_find(const struct trace *trace, uint64_t height);

#endif
