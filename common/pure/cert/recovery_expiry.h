/*
 * recovery_expiry - until when a recovery may begin its epoch (EPOCH 7).
 *
 * Pure. The proof's format is frozen, so the time stands at the start of the reason, which T0 signs
 * too: "expires=1798567000 fire in Frankfurt", in Unix seconds.
 */
#ifndef APM2_RECOVERY_EXPIRY_H
#define APM2_RECOVERY_EXPIRY_H

#include "common/pure/cert/epoch_proof.h"

/* What the time leaves of the reason for people. */
#define RECOVERY_TEXT_MAX (RECOVERY_REASON_MAX - 20u)

/* The time is rounded down to a second. MUST: it is before the year 5138, and the text has at most
 * RECOVERY_TEXT_MAX bytes. */
void recovery_set_reason(struct recovery *recovery, uint64_t expires_at_ms, struct span text);

/* 0: the reason names no time, which counts as one that has passed. */
uint64_t recovery_expires_at_ms(const struct recovery *recovery);
/* The reason without the time. It borrows from the recovery. */
struct span recovery_text(const struct recovery *recovery);

#endif
