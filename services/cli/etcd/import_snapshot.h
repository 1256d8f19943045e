/*
 * import_snapshot - an etcd's keys at one revision, and its leases, under the names that they get
 * here.
 */
#ifndef APM2_IMPORT_SNAPSHOT_H
#define APM2_IMPORT_SNAPSHOT_H

#include "services/cli/etcd/import_progress.h"
#include "services/cli/etcd/import_source.h"
#include "services/cli/etcd/import_spool.h"
#include "services/libapm2/apm2_objects.h"

struct import_key {
    char *name;
    struct spooled_value value;
    int64_t created, modified, lease;
    uint64_t copy_created; /* our revision, once the copy has been read back */
};

struct import_lease {
    int64_t id, ttl_s;
    uint8_t grant[APM2_HASH_BYTES]; /* of our copy; zero: none yet */
};

/* Zeroed, it is empty. */
struct import_snapshot {
    uint64_t revision, n_bytes, n_cells;
    struct import_key *keys; /* by name */
    size_t n_keys;
    struct import_lease *leases; /* by id; every key's is among them */
    size_t n_leases;
    struct import_spool spool;
};

/* How much of each key is read. */
enum import_depth { IMPORT_NAMES, IMPORT_SIZES, IMPORT_VALUES };

struct import_reading {
    struct import_source *source;
    const char *prefix;
    enum import_depth depth;
    struct import_progress *progress;
    /* Runs after each request to etcd, unless it is NULL. */
    void (*between)(void *context, struct command_error *error);
    void *context;
};

/* TOO_LARGE for a key, a value or a TTL that cannot be stored. Release it in any case. */
WARN_UNUSED enum apm_err import_snapshot_read(const struct import_reading *reading,
                                              struct import_snapshot *snapshot,
                                              struct command_error *ret_error);
void import_snapshot_release(struct import_snapshot *snapshot);

/* Whether etcd is still at the snapshot's revision. */
bool import_snapshot_is_current(const struct import_snapshot *snapshot,
                                struct import_source *source, struct command_error *ret_error);

/* The name of a key that a client has changed between the two. NULL: only leases have run out. */
const char *import_snapshot_find_change(const struct import_snapshot *before,
                                        const struct import_snapshot *after);

#endif
