/*
 * caller - a program that may use the gateway, with the session that signs for it.
 *
 * A caller outlives its exchanges. When it is revoked or its file changes, they end first.
 */
#ifndef APM2_GATEWAY_CALLER_H
#define APM2_GATEWAY_CALLER_H

#include "common/platform/keys/caller_grants.h"
#include "common/platform/service/service.h"
#include "services/gateway/server/api.h"
#include "services/libapm2/apm2.h"
#include "common/pure/etcd/key_rights.h"
#include "common/pure/etcd/key_space.h"

struct caller;

const char *caller_name(const struct caller *caller);
const char *caller_namespace(const struct caller *caller);
/* All names that it may use begin with one of their prefixes. The cluster enforces that for writes.
 * It may grant reads by namespace, so an API has to confine reads and watches itself. */
const struct caller_grants *caller_grants(const struct caller *caller);
const char *caller_prefix(const struct caller *caller); /* the first one */
/* Its prefixes as etcd's API uses them. They stay the same for as long as the caller does. */
const struct key_space *caller_key_space(const struct caller *caller);
bool caller_is_voter(const struct caller *caller);
bool caller_allows_login(const struct caller *caller);
/* How long a login may last with its extensions. 0: it gets none. */
uint64_t caller_login_max_ms(const struct caller *caller);
/* Only the gateway enforces these. */
const struct key_rights *caller_key_rights(const struct caller *caller);

/* Its namespace is the caller's, and its reads are confirmed. Start calls on it and give
 * each to pending_start. Never call a function that waits. */
struct apm2_session *caller_session(const struct caller *caller);

/* The gateway's settings and metrics. */
const struct service_env *caller_env(const struct caller *caller);
/* As exchange_lacks_quorum. */
bool caller_lacks_quorum(const struct caller *caller);

/* The API's own state for this caller: caller_state_size bytes, zeroed at first. */
void *caller_state(struct caller *caller, const struct api *api);

#endif
