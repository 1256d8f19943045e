/*
 * own_grant - the grant that a write means if it names a lease only by its resource.
 *
 * It is never simply the lease in force, which may be a successor's by then.
 */
#ifndef APM2_LIBAPM2_OWN_GRANT_H
#define APM2_LIBAPM2_OWN_GRANT_H

#include "services/libapm2/engine/session.h"

/* The one handle for the resource that the program has from this session, or else the grant of the
 * `lease hold` that runs the program. It fails with LEASE_LOST. Needs the engine's mutex. */
bool own_grant_find(const struct apm2_session *session, const char *space, const char *resource,
                    uint8_t ret_id[APM2_HASH_BYTES], struct apm2_error_detail *ret_detail);

#endif
