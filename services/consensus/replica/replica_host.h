/*
 * replica_host - what a process adds to run a replica: memory, a seed and its clocks.
 *
 * Makes a replica from a genesis file's content, and replays stored blocks into it.
 */
#ifndef APM2_REPLICA_HOST_H
#define APM2_REPLICA_HOST_H

#include "common/platform/keys/genesis.h"
#include "services/consensus/replica/replica_state.h"

/* All zero: closed. */
struct replica_host {
    struct replica *replica;
    struct hash chain;
    void *arena;
    size_t arena_size;
};

/* The state at height 0. Close the host after a failure, too. */
[[nodiscard]] enum apm_err replica_host_open(struct replica_host *host,
                                             const struct genesis *genesis,
                                             uint64_t ledger_per_actor,
                                             struct error_detail *ret_detail);
void replica_host_close(struct replica_host *host);

/* Replaces the open host's replica by a saved one with the same settings, at a new address.
 * CORRUPT: the bytes are no state of this chain. The host is unchanged after any failure. */
[[nodiscard]] enum apm_err replica_host_restore(struct replica_host *host,
                                                const struct genesis *genesis,
                                                const struct codec_source *source,
                                                struct error_detail *ret_detail);
/* Right after that. False: they are no debt items. */
bool replica_host_restore_debts(struct replica_host *host, struct span items);

/* A block with its time read on this host's monotonic clock. `now_ms` is the Unix time. */
struct replica_block replica_host_block(const struct wire_header *header,
                                        const struct bundle_view *bundles, uint32_t n_bundles,
                                        uint64_t now_ms);

/* Applies the next stored block. nullptr: a bundle is malformed, or the result is not the recorded
 * state root. The replica is of no use after that. */
const struct applied *replica_host_replay(struct replica_host *host,
                                          const struct wire_header *header,
                                          const struct blobs *bundles,
                                          const struct hash *state_root);

#endif
