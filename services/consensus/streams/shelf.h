/*
 * shelf - executed blocks in memory, from which streams are answered.
 *
 * Keeping a block costs a reference to each bundle and a copy of its outcomes. Its records are
 * decoded when a stream first needs them, once for all streams. The oldest blocks leave when there
 * are more than SHELF_BLOCKS_MAX or SHELF_BYTES_MAX; the newest stays whatever its size. A zeroed
 * shelf is empty.
 */
#ifndef APM2_SHELF_H
#define APM2_SHELF_H

#include "common/pure/stream/stream_entry.h"
#include "services/consensus/mempool/body.h"

#define SHELF_BLOCKS_MAX 1024u
#define SHELF_BYTES_MAX (8u * MIB)

struct shelf_block;

struct shelf {
    struct shelf_block *blocks[SHELF_BLOCKS_MAX]; /* a ring */
    uint32_t first, n;
    size_t bytes;
};

/* The records that a block added to a namespace. */
struct shelf_range {
    const char *space;
    uint64_t first_seq;
    uint32_t n;
};

struct shelf_delivery {
    uint64_t epoch, time_ms;
    struct hash id;
    struct ledger_block block;  /* its views point into `bodies` */
    struct body *const *bodies; /* one for each bundle */
    struct span outcomes;       /* which fit the block (MUST) */
    const struct shelf_range *ranges;
    uint32_t n_ranges;
    uint64_t rules;
};

/* Blocks come in the order of their heights. */
void shelf_put(struct shelf *shelf, const struct shelf_delivery *delivery, uint64_t now_ms);
/* Drops the blocks up to `height` that were put before `before_ms`. */
void shelf_trim(struct shelf *shelf, uint64_t height, uint64_t before_ms);
void shelf_clear(struct shelf *shelf);

/* The records around this one, valid until the shelf changes. nullptr: its block is not here. Of
 * the ledger only the names matter. */
const struct stream_segment *shelf_find(struct shelf *shelf, const struct ledger *ledger,
                                        const char *space, uint64_t seq);

#endif
