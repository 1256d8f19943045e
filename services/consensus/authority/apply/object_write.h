/*
 * object_write - what an ObjectsChanged or an ObjectsTransacted does.
 *
 * Pure. Its checks, in order: the right to every name, `before_ms`, the expectations, the leases of
 * the objects that it changes and of its puts, and the room. The first that fails gives the
 * outcome, and nothing changes.
 */
#ifndef APM2_AUTHORITY_OBJECT_WRITE_H
#define APM2_AUTHORITY_OBJECT_WRITE_H

#include "services/consensus/authority/object/object.h"

enum outcome object_write(const struct act *act);
enum outcome object_transact(const struct act *act);

/* Has the signer the right for every name that the event writes or expects, by the newest rules? */
bool object_write_is_allowed(const struct act *act);

#endif
