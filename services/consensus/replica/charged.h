/*
 * charged - the newest bundles that their signers were charged for.
 *
 * Execution calls two things a repeat: a bundle that a false leader lists again, for which its
 * signer is not to blame, and another bundle with a used nonce, which only the signer can make.
 * This tells them apart. Where it has forgotten too much to know, the signer is not charged.
 */
#ifndef APM2_CHARGED_H
#define APM2_CHARGED_H

#include "common/pure/base/limits.h"
#include "common/pure/base/slot_index.h"
#include "common/pure/event/bundle.h"

/* Honest leaders order a repeat only if it waited already when its nonce was used, and no more
 * than this can wait. It is no setting, because all validators have to charge alike. */
#define CHARGED_MAX MEMPOOL_BUNDLES_MAX

struct charged_nonce {
    struct key actor;
    uint64_t nonce;
};

struct charged_bundle {
    struct hash id;
    struct charged_nonce nonce;
};

/* A ring: the newest push out the oldest. */
struct charged {
    struct charged_bundle *ring;
    uint64_t n_noted;
    struct slot_index ids;
    struct slot_index nonces; /* of the bundles that were the first with theirs */
};

/* `memory` has charged_size() bytes, all zero and aligned like malloc's, and stays the caller's. */
size_t charged_size(void);
void charged_init(struct charged *charged, void *memory, const struct slot_seed *seed);

/* A block holds the bundle. True: its signer has to pay for it, and that is noted. */
bool charged_note(struct charged *charged, const struct bundle_view *bundle, bool is_repeat);

#endif
