/*
 * heir_changes - since which block a lease has had an heir, or has had none.
 *
 * Pure, and not a part of the state. After a revocation has released a lease, several blocks may
 * pass until one of them removes it or charges it to its heir (payer.h). Meanwhile the lease counts
 * as held whenever it has an heir. That changes without any change to the lease: a capability ends,
 * is amended or moves to another key, or a share becomes full or gets room again.
 *
 * Each of these causes keeps the height of its last change. The present answer is also right for
 * all heights since then, and nothing is known about earlier ones.
 */
#ifndef APM2_AUTHORITY_HEIR_CHANGES_H
#define APM2_AUTHORITY_HEIR_CHANGES_H

#include "services/consensus/authority/state/state.h"

#define HEIR_KEY_BUCKETS 8192u

/* All zero, nothing has changed since the state was loaded. */
struct heir_changes {
    /* An actor is forgotten with its last capability, so these are found by key. Keys that share a
     * bucket see each other's changes, which can only make a list start again. */
    struct key_changes {
        uint64_t ended_height; /* one of its capabilities has ended */
        uint64_t moved_height; /* one has moved from or to another key */
    } of_keys[HEIR_KEY_BUCKETS];
    uint64_t unchecked_height; /* the last block after which there were too many shares to check */
};

/* A capability of this actor ends. */
void heir_changes_note_end(struct authority *authority, uint32_t actor);
/* A capability moves from or to this actor. */
void heir_changes_note_move(struct authority *authority, uint32_t actor);
/* Call it before the capability's number of leases becomes `n`. */
void heir_changes_note_count(const struct authority *authority, struct capability *capability,
                             uint32_t n);
/* The live capability gets other terms, so nothing is known of what it allowed before. */
void heir_changes_note_terms(struct authority *authority, struct capability *capability);
/* Notes which shares without a quota are full after the block of this height. */
void heir_changes_check_shares(struct authority *authority, uint64_t height);

struct heir_answer {
    bool has_heir;
    uint64_t since_height; /* it was the same after this block and after all later ones */
};

/* For a lease whose payer was released (MUST). */
struct heir_answer heir_changes_ask(const struct authority *authority, const struct lease *lease);

#endif
