/*
 * history_chunk - as many blocks of a source as one transaction stores, in memory and verified.
 *
 * Memory: about 24 MiB and one block, and their outcomes a second time.
 */
#ifndef APM2_HISTORY_CHUNK_H
#define APM2_HISTORY_CHUNK_H

#include "common/platform/ledger/refill/history_source.h"
#include "common/platform/ledger/prune/ledger_prune.h"
#include "common/platform/ledger/query/ledger_write.h"

/* More than consensus stores between two anchors. */
#define CHUNK_BLOCKS_MAX 2048u
#define CHUNK_BYTES (24u * MIB)

struct history_chunk {
    const struct ledger_prune *plan;
    struct anchor from; /* set by the caller */
    struct anchor to;
    uint32_t n, n_pages;
    struct dumped_block blocks[CHUNK_BLOCKS_MAX];
    struct buf pages[CHUNK_BLOCKS_MAX];
    struct ledger_batch batch; /* their rows, apart from the bodies */
    uint32_t next;             /* of a scan */
    uint32_t n_epoch_pages;
    struct db_rows **epoch_pages; /* the node's own proofs */
};

struct history_chunk *history_chunk_new(const struct ledger_prune *plan);
void history_chunk_destroy(struct history_chunk **chunk);

/* Reads and verifies the blocks above `from`, up to `last` or until the chunk is full. They are the
 * node's own history only if `to` is an anchor that it trusts. CORRUPT. */
[[nodiscard]] enum apm_err history_chunk_read(struct history_chunk *chunk,
                                              const struct history_source *source, uint64_t last,
                                              struct ledger_error *ret_error);
/* One at a time. The caller closes it. */
struct ledger_scan *history_chunk_scan(struct history_chunk *chunk);

/* ledger_lower.c: stores the blocks and moves the floor from `to` down to `from`, in one
 * transaction. BUSY: the floor is elsewhere by now. CORRUPT: stored blocks contradict them. */
[[nodiscard]] enum apm_err ledger_lower(struct history_chunk *chunk,
                                        struct ledger_error *ret_error);

#endif
