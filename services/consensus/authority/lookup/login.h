/*
 * login - short capabilities that say to which outside identity their key belongs.
 *
 * Pure; private to the authority. The name of a login is a part of its capability, and takes no
 * other room. So it lasts while the capability is live or has leases, and after that until the
 * table needs the entry. The rights stay with the named key: a login has no children, and no
 * rotation moves it.
 */
#ifndef APM2_AUTHORITY_LOGIN_H
#define APM2_AUTHORITY_LOGIN_H

#include "common/pure/event/login.h"
#include "services/consensus/authority/state/state.h"

/* The first part of the key's login, which may have ended. nullptr: the table has none. */
const struct capability *login_find(const struct authority *authority, uint32_t space,
                                    const struct key *key);
/* Likewise for any part, of which 0 is the first. */
const struct capability *login_find_part(const struct authority *authority, uint32_t space,
                                         const struct key *key, uint32_t part);
/* Another part can outlast the first. All have the same name and voucher. */
const struct capability *login_find_any_part(const struct authority *authority, uint32_t space,
                                             const struct key *key);
/* The outside identity with which its name begins. */
struct span login_subject(const struct authority *authority, const struct capability *login);
/* Was it made for this identity? Never for a capability that is no login. */
bool login_has_identity(const struct authority *authority, const struct capability *login,
                        struct span identity);
/* Does the actor hold one, in any namespace? */
bool login_is_held_by(const struct authority *authority, uint32_t actor);
/* Is this the id of a part of the signer's login? */
bool login_is_own(const struct act *act, struct span id);
/* A voucher's key signs for everybody who may log in, so it gets no power over their leases. */
bool login_is_vouched_by_signer(const struct act *act, uint32_t capability);

#endif
