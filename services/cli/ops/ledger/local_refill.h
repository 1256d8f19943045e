/*
 * local_refill - what a node on this host lacks of its history, and files that bring it back.
 *
 * The command reads the files itself, because consensus may not be allowed to.
 */
#ifndef APM2_CLI_LOCAL_REFILL_H
#define APM2_CLI_LOCAL_REFILL_H

#include "common/platform/conf/conf_value.h"
#include "common/platform/db/db_console.h"
#include "common/platform/keys/genesis.h"
#include "common/platform/ledger/file/archive_list.h"
#include "services/cli/ops/base/error.h"
#include "services/cli/ops/base/target.h"

struct local_refill {
    const struct conf *conf;
    const struct genesis *genesis;
    const struct db_console_setup *database;

    /* Results, also after a failure. */
    uint64_t floor_before, floor;
    bool is_floor_unwanted;
    struct archive_file hole;
    uint64_t n_blocks; /* that came back */
};

/* Takes all that is missing from the backup or the archive at `path`, and tells a running consensus
 * of the new floor. With nullptr it only looks. Fails as ledger_refill_from. */
[[nodiscard]] enum apm_err local_refill_run(struct local_refill *job, const char *path,
                                            struct ledger_error *ret_error);

/* The same, but it fails unless nothing is missing afterwards. With nullptr for `path`, the
 * target's node fetches the blocks from its peers. */
[[nodiscard]] enum apm_err local_refill_complete(const struct target *target,
                                                 struct local_refill *job, const char *path,
                                                 struct command_error *ret_error);

#endif
