/*
 * ledger_refill - brings back blocks that the retention keeps, and those that the archive lacks.
 *
 * The work goes downwards from an anchor that the node trusts: its floor, or the beginning of a
 * file in its archive. A chunk is stored only if it ends exactly there, and its beginning is then
 * trusted in turn. So nothing unverified is ever stored, and an interruption loses one chunk.
 * Blocks can only be verified upwards, so a source with few anchors is read twice.
 *
 * It blocks. Consensus runs it on a thread, and a command may run it beside consensus.
 */
#ifndef APM2_LEDGER_REFILL_H
#define APM2_LEDGER_REFILL_H

#include "common/platform/ledger/refill/history_source.h"
#include "common/platform/ledger/prune/ledger_prune.h"

struct ledger_refill {
    const struct ledger_prune *plan; /* a command leaves its fence 0 */
    const struct prune_rule *rule;
    struct ledger_raised
        *raised; /* its floor, `kept` and what it says of the archive are updated */
    void (*show)(const struct ledger_refill *refill); /* after each chunk; may be nullptr */

    bool is_floor_unwanted;        /* the rule keeps the block at the floor */
    uint64_t n_stored, n_archived; /* blocks, so far */
};

/* Finds out what is missing. An archive that cannot be used counts as complete. */
[[nodiscard]] enum apm_err ledger_refill_look(struct ledger_refill *refill,
                                              struct ledger_error *ret_error);

static inline bool ledger_refill_is_needed(const struct ledger_refill *refill)
{
    return refill->is_floor_unwanted || refill->raised->hole.last > 0;
}

/* After a look that found it needed: takes blocks down to the source's next anchor, and looks
 * again. NOT_FOUND: the source has none of use. CORRUPT, GENESIS: it is refused. */
[[nodiscard]] enum apm_err ledger_refill_from(struct ledger_refill *refill,
                                              const struct history_source *source,
                                              struct ledger_error *ret_error);

#endif
