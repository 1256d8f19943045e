/*
 * replica_state - a replica as bytes, and back.
 *
 * No I/O, clock, lock or allocation, so a forked child may save. Replicas that executed the same
 * blocks save the same bytes, whatever their seeds and settings are and whether they were restored
 * on the way. A restored replica gives the same results as the one that was saved.
 *
 * The bytes hold everything but the debts, which depend on a node's settings (debts.h). Their
 * values are those of authority/base/codec.h, in the order of the functions that are named *_codec.
 */
#ifndef APM2_REPLICA_STATE_H
#define APM2_REPLICA_STATE_H

#include "services/consensus/authority/base/codec.h"
#include "services/consensus/replica/replica.h"

/* Every piece but the last has sink->piece_size bytes. Call it between two blocks, after at least
 * one, and before replica_recover at that height. False: the sink refused a piece. */
bool replica_save(const struct replica *replica, const struct codec_sink *sink);

/* As replica_init, but at the saved height and with no debts. Pieces may have any size. Any bytes
 * are safe to give: every size and link is checked. Whether they are the cluster's state is for the
 * caller to check, by their hashes.
 * nullptr: restored. Otherwise what is wrong, and the arena has to be zeroed before another try. */
[[nodiscard]] const char *replica_restore(void *arena, const struct replica_config *config,
                                          const struct codec_source *source,
                                          struct replica **ret_replica);

/* The debts as of the last block: at most DEBTORS_MAX items of DEBT_ITEM_BYTES (debts.h). */
bool replica_save_debts(const struct replica *replica, const struct codec_sink *sink);
/* Adds whole items. `made_ms` is the time of the last block, as in struct replica_block.
 * False: `items` is no list of items, and nothing has changed. */
bool replica_restore_debts(struct replica *replica, struct span items, int64_t made_ms);

#endif
