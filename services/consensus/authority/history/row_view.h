/*
 * row_view - turns the view of a lease, a capability or an actor into a row of a list.
 *
 * Pure. It is apart from rows.h because code outside the authority uses it too.
 */
#ifndef APM2_AUTHORITY_ROW_VIEW_H
#define APM2_AUTHORITY_ROW_VIEW_H

#include "common/pure/read/row.h"
#include "services/consensus/authority/authority.h"

union row_view {
    struct lease_view lease;
    struct capability_view capability;
    struct actor_view actor;
};

/* These borrow from the view. */
struct row row_of_lease(const struct lease_view *lease);
struct row row_of_capability(const struct capability_view *capability);
struct row row_of_actor(const struct actor_view *actor);

#endif
