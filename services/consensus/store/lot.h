/*
 * lot - writes that the database lacks, merged: the newest record and all blocks.
 *
 * Each write also goes to the journal as an entry of its own, from which a start makes lots again.
 * A lot owns its bytes. No I/O.
 */
#ifndef APM2_LOT_H
#define APM2_LOT_H

#include "common/platform/os/buf.h"
#include "services/consensus/store/journal.h"
#include "services/consensus/store/store.h"

/* Above this, a lot takes no further write until the database has it. */
#define LOT_BYTES_FULL (2u * MIB)

struct kept_block {
    struct hash id;
    struct rank rank;
    uint64_t height;
    struct hash parent;
    uint32_t n_bundles;
    size_t proposal_at; /* offsets into the lot's bytes */
    size_t bundles_at;
    size_t end;
};

struct lot {
    uint64_t newest; /* the number of the last write in it; 0: it is empty */
    uint64_t counter;
    struct hash instance;
    struct buf record;
    struct buf bytes; /* of each block the proposal, then its bundles */
    uint32_t n_blocks;
    struct kept_block blocks[2 * RANGE_BLOCKS_MAX];
};

void lot_init(struct lot *lot);
void lot_release(struct lot *lot);
void lot_clear(struct lot *lot);
bool lot_is_full(const struct lot *lot);
void lot_add(struct lot *lot, uint64_t number, const struct store_write *write);
/* Empty: it has no such block. */
struct span lot_proposal(const struct lot *lot, const struct hash *id);
/* The last `n_blocks` blocks and the record as an entry of the journal. False: no room there. */
bool lot_to_journal(const struct lot *lot, uint32_t n_blocks, bool has_record,
                    struct journal *journal);
/* An entry of the journal. False: it does not decode. */
bool lot_add_entry(struct lot *lot, uint64_t number, struct span entry);

#endif
