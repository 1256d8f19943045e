/*
 * replay - from a block's bytes and its stored outcomes to the ledger after it.
 *
 * Pure. ledger_replay appends the block's records (records.h) to the ledger;
 * execution appends with it and so does every verifier, so the two cannot differ.
 */
#ifndef APM2_LEDGER_REPLAY_H
#define APM2_LEDGER_REPLAY_H

#include "common/pure/ledger/ledger.h"
#include "common/pure/ledger/records.h"

/* What one block added to one namespace. */
struct ledger_segment {
    const struct ledger_head *head; /* after the block */
    uint64_t first_seq;
    uint32_t n_records;
    struct hash tree_root; /* after the block */
};

struct ledger_segments {
    uint32_t n;
    struct ledger_segment list[NAMESPACES_MAX]; /* by namespace, bytewise */
};

/* An empty ledger with the namespaces of genesis, `kernel` always among them.
 * False: too many, or a name that is empty or too long. */
bool ledger_start(struct ledger *ledger, const struct span *spaces, uint32_t n_spaces);

/* The same in parts, for who has other things to do in between. Its fields are its own. */
struct replay {
    struct ledger *ledger;
    struct records records;
    uint64_t n_before[NAMESPACES_MAX];
    struct ledger_head *head; /* of the records that are not yet appended */
    uint32_t n_in_leaf;
    uint8_t leaf[LEDGER_LEAF_RECORDS * LEDGER_RECORD_BYTES];
    uint32_t n_derived; /* of them: their subjects are hashed together when the leaf ends */
    struct span derived[LEDGER_LEAF_RECORDS];
    uint8_t derived_at[LEDGER_LEAF_RECORDS];
};

/* Borrows the ledger, the block and its outcomes to the end. Nothing changes unless RECORDS_OK. */
enum records_verdict replay_begin(struct replay *replay, struct ledger *ledger,
                                  const struct ledger_block *block, struct span outcomes);
/* Appends up to so many records. False: there are no more. */
bool replay_go_on(struct replay *replay, uint32_t n_records);
void replay_end(const struct replay *replay, struct ledger_segments *ret_segments);

/* Appends the block's records. Neither ledger nor ret_segments change unless
 * RECORDS_OK. */
enum records_verdict ledger_replay(struct ledger *ledger, const struct ledger_block *block,
                                   struct span outcomes, struct ledger_segments *ret_segments);

#endif
