/*
 * import_copy - writes a snapshot as a caller's objects and leases, and checks the result.
 */
#ifndef APM2_IMPORT_COPY_H
#define APM2_IMPORT_COPY_H

#include "services/cli/etcd/import_snapshot.h"
#include "common/platform/keys/caller_file.h"
#include "services/cli/cluster/read_session.h"

struct import_copy {
    const struct caller_file *caller;
    struct read_session reading; /* with the caller's key and namespace */
    struct import_snapshot snapshot;
    uint64_t margin_ms; /* leases last so much longer than their TTL */
    uint64_t renewed_ms, renewal_took_ms;
    struct import_progress progress;
};

/* Grants the leases, or renews them. */
WARN_UNUSED enum apm_err import_copy_leases(struct import_copy *copy,
                                            struct command_error *ret_error);
/* Renews the leases if that is due. `context` is the copy. */
void import_copy_keep_leases(void *context, struct command_error *error);
/* Each key gets a revision of its own, in the order of creation. The leases are kept alive. */
WARN_UNUSED enum apm_err import_copy_keys(struct import_copy *copy,
                                          struct command_error *ret_error);
/* Reads all back and compares it. Then compacts, so that no revision of etcd is taken for ours. */
WARN_UNUSED enum apm_err import_copy_verify(struct import_copy *copy, uint64_t *ret_revision,
                                            struct command_error *ret_error);

#endif
