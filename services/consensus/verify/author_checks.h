/*
 * author_checks - whether the authors of a range's blocks signed them, found out by a thread of its
 * own while the loop decodes the next blocks.
 *
 * Everything here is called from the loop's thread. It never waits for the other: what that has not
 * finished when the answer is wanted, it checks itself. So a busy machine makes it no slower than
 * without. Start it after the signer child is forked. Limit: RANGE_BLOCKS_MAX checks at a time.
 */
#ifndef APM2_AUTHOR_CHECKS_H
#define APM2_AUTHOR_CHECKS_H

#include "common/pure/base/err.h"
#include "common/pure/cert/cert.h"

struct author_checks;

struct author_check {
    sig_check_fn check;
    struct key key;
    struct sig signature;
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size;
};

/* FAILED: no thread can be started. */
[[nodiscard]] enum apm_err author_checks_start(struct author_checks **ret_checks);
/* nullptr is fine. */
void author_checks_stop(struct author_checks **checks);

void author_checks_add(struct author_checks *checks, const struct author_check *check);
/* Do all hold that were added since the last call? */
bool author_checks_finish(struct author_checks *checks);

#endif
