/*
 * permit - whether a submission's signer may store its events in the ledger.
 *
 * Pure. The ledger keeps rejected events too, so a key without a right could fill it with any
 * content. The node that a client submits to therefore looks at the rights first. They can change,
 * so this decides nothing about a bundle that another validator passes on or proposes.
 *
 * The work is at most that of executing the bundle.
 */
#ifndef APM2_AUTHORITY_PERMIT_H
#define APM2_AUTHORITY_PERMIT_H

#include "services/consensus/authority/authority.h"

enum permit_verdict {
    /* A key with the right for some events may also send lease, capability and key events without.
     * They hold no more than its others do, and are recorded as rejected. */
    PERMIT_ORDER,
    PERMIT_NONE, /* no event is allowed */
    PERMIT_SOME, /* others are allowed, but not the one at `position` */
};

struct permit {
    enum permit_verdict verdict;
    uint32_t position;
    uint8_t codes[BUNDLE_EVENTS_MAX]; /* by event: why it is not allowed, or APPLIED */
};

/* Leaves to authority_admit a bundle whose signer is no actor or whose namespace is unknown, and
 * events that are malformed. A signer that may not read the namespace gets only NO_RIGHT. The acts
 * of a joint root are judged by their RootActsApproved alone, and a void by its approvals, whoever
 * has signed them. */
void authority_permit(const struct authority *authority, const struct bundle_view *bundle,
                      uint64_t time_ms, struct permit *ret_permit);

#endif
