/*
 * root - T0 gives a namespace's root capability to another key.
 *
 * Pure. The capability keeps its slot and id and only changes hands. The change therefore needs no
 * room in the table of capabilities, and does not depend on which key holds the root by then. The
 * new owner becomes an actor even beyond the limit of actors, which roots exceed by one each at
 * most.
 *
 * To end a root's leases, T0 begins a new era of that root. Leases of an earlier era are over at
 * once, and the following blocks remove them.
 *
 * The event stands alone in a config block. It revokes all direct children of the root at once, but
 * marks only a bounded number of them; the following blocks mark the rest.
 */
#ifndef APM2_AUTHORITY_ROOT_H
#define APM2_AUTHORITY_ROOT_H

#include "services/consensus/authority/governance/validator.h"

/* Would the event be applied, in a config block of this time, if its bundle is about this
 * namespace? MUST: it is a NamespaceRootReplaced. */
enum outcome root_judge(const struct authority *authority, const struct validator_change *change,
                        struct span space_name);

/* Changes nothing unless it is APPLIED. */
enum outcome namespace_replace_root(const struct act *act);

#endif
