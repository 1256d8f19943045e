#include "common/pure/feed/feed_share.h"

#include "common/pure/base/limits.h"

/* The governance share is this fraction of author_share, and has room for some hundred approvals
 * at least. */
constexpr unsigned GOVERNANCE_DIVISOR = 16;
#define GOVERNANCE_BYTES_MIN MIB

enum feed_share feed_share_of(struct span space)
{
    if (span_is_text(space, FEEDS_EVIDENCE))
        return SHARE_EVIDENCE;
    return span_is_text(space, FEEDS_GOVERNANCE) ? SHARE_GOVERNANCE : SHARE_TELEMETRY;
}

const char *feed_share_name(enum feed_share share)
{
    static const char *const names[SHARE_END] = {
        [SHARE_TELEMETRY] = "telemetry",
        [SHARE_EVIDENCE] = "evidence",
        [SHARE_GOVERNANCE] = "governance",
    };

    return names[share];
}

uint64_t feed_share_bytes(enum feed_share share, uint64_t author_share)
{
    uint64_t fraction = author_share / GOVERNANCE_DIVISOR;

    if (share != SHARE_GOVERNANCE)
        return author_share;
    return fraction > GOVERNANCE_BYTES_MIN ? fraction : GOVERNANCE_BYTES_MIN;
}
