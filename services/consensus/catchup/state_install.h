/*
 * state_install - makes a fetched state the beginning of this node's ledger.
 *
 * One thread writes base, floor and tip in one transaction (ledger_begin.h). Another loads the
 * state into a replica of its own meanwhile. The transaction waits for that before it replaces
 * anything, so no ledger gives way to a state that this program cannot start from. The draft then
 * becomes a state file. The safety record is not touched.
 */
#ifndef APM2_STATE_INSTALL_H
#define APM2_STATE_INSTALL_H

#include "common/platform/keys/genesis.h"
#include "common/platform/os/buf.h"
#include "common/platform/state/state_file.h"

/* The texts are copied, `debts` is taken, and the rest is borrowed until state_install_stop. */
struct state_install_config {
    const struct genesis *genesis;
    const char *conninfo;
    const char *data_dir;
    uint64_t fence;
    const struct state_draft *draft; /* with all pieces */
    const struct state_manifest *manifest;
    struct span certificate;
    struct buf debts;
};

struct state_install;

[[nodiscard]] enum apm_err state_install_begin(const struct state_install_config *config,
                                               struct state_install **ret_install,
                                               struct error_detail *ret_detail);
/* True: it has ended with this result. */
bool state_install_is_over(const struct state_install *install, enum apm_err *ret_err,
                           struct error_detail *ret_detail);
/* Breaks it off at the next piece, and waits for the thread. nullptr is fine. */
void state_install_stop(struct state_install **install);

#endif
