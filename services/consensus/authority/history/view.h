/*
 * view - a lease, a capability or an actor as queries and lists show it.
 *
 * Pure. A view includes what follows from other entries, such as the end of a lease's session. It
 * borrows from the state. The slot is in use.
 */
#ifndef APM2_AUTHORITY_VIEW_H
#define APM2_AUTHORITY_VIEW_H

#include "services/consensus/authority/state/state.h"

struct lease_view view_lease(const struct authority *authority, uint32_t slot);
struct capability_view view_capability(const struct authority *authority, uint32_t slot);
struct actor_view view_actor(const struct authority *authority, uint32_t slot);

#endif
