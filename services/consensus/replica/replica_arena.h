/*
 * replica_arena - address space for a replica whose limits may be raised while it runs.
 *
 * The tables are reserved for the highest limits, without access. The kernel does not count such
 * pages, even with strict overcommit, and they become writable only as the tables grow. Under a
 * limit on address space the tables take at most a quarter of it, unless genesis needs more. If the
 * state outgrows its arena or the host's memory, the process logs why and exits.
 */
#ifndef APM2_REPLICA_ARENA_H
#define APM2_REPLICA_ARENA_H

#include "common/platform/os/explain.h"
#include "services/consensus/replica/replica.h"

/* Sets the genesis's reserved slots and its arena_host. The caller unmaps the arena, which has
 * replica_size(&genesis->limits) bytes. FAILED: there is too little address space. */
[[nodiscard]] enum apm_err replica_arena_map(struct authority_genesis *genesis, void **ret_arena,
                                             struct error_detail *ret_detail);

#endif
