/*
 * ledger_begin - begins a node's ledger anew at a certified state, in one transaction.
 *
 * Afterwards the state is the base, its block is floor and tip, and no block is stored. The proofs
 * of epochs and the safety record stay as they are. A consensus that runs meanwhile has to stop
 * writing blocks first, and to load again afterwards. It blocks, so it is not for a service's loop.
 */
#ifndef APM2_LEDGER_BEGIN_H
#define APM2_LEDGER_BEGIN_H

#include "common/platform/db/db_console.h"
#include "common/platform/ledger/base/ledger_error.h"
#include "common/pure/ledger/anchor.h"
#include "common/pure/state/state_manifest.h"

struct ledger_begin {
    const struct db_console_setup *database;
    uint64_t fence; /* that the running consensus holds; 0: none runs, and the fence is taken */
    const struct state_manifest *manifest;
    struct span certificate; /* the caller has verified it */
    struct span debts;
    /* Asked for each piece in order, in each attempt. The bytes are valid until the next call. */
    enum apm_err (*piece)(void *context, uint32_t number, struct span *ret_piece);
    /* The anchor after the state's block. It is asked for only when all pieces are stored, so the
     * caller can look for it meanwhile. */
    enum apm_err (*anchor)(void *context, const struct anchor **ret_anchor,
                           struct ledger_error *ret_error);
    void *context;
};

/* CORRUPT: anchor or pieces are not the manifest's. FENCED; BUSY: a consensus runs, and `fence` is
 * 0. After any failure the ledger is as it was. On a full disk it gives up the reserve. */
[[nodiscard]] enum apm_err ledger_begin(const struct ledger_begin *plan,
                                        struct ledger_error *ret_error);

#endif
