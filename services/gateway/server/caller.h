/*
 * caller - a program that may use the gateway, with the session that signs for it.
 *
 * A caller outlives its exchanges. When it is revoked or its file changes, they end first.
 */
#ifndef APM2_GATEWAY_CALLER_H
#define APM2_GATEWAY_CALLER_H

#include "common/platform/service/service.h"
#include "services/gateway/server/api.h"
#include "services/libapm2/apm2.h"
#include "common/pure/etcd/key_rights.h"

struct caller;

const char *caller_name(const struct caller *caller);
const char *caller_namespace(const struct caller *caller);
/* All names that it may use begin with this; "": any. The cluster enforces that for writes. It
 * grants reads by namespace, so an API has to keep reads and watches below the prefix itself. */
const char *caller_prefix(const struct caller *caller);
bool caller_covers(const struct caller *caller, const char *name);
/* With blanks between them, and without the one that the gateway needs for logins. */
const char *caller_rights(const struct caller *caller);
const char *caller_capability(const struct caller *caller); /* its id */
bool caller_allows_login(const struct caller *caller);
/* Only the gateway enforces these. */
const struct key_rights *caller_key_rights(const struct caller *caller);

/* Its namespace is the caller's, and its reads are APM2_READS_CONFIRMED. Start calls on it and give
 * each to pending_start. Never call a function that waits. */
struct apm2_session *caller_session(const struct caller *caller);

/* The gateway's settings and metrics. */
const struct service_env *caller_env(const struct caller *caller);
/* As exchange_lacks_quorum. */
bool caller_lacks_quorum(const struct caller *caller);

/* The API's own state for this caller: caller_state_size bytes, zeroed at first. */
void *caller_state(struct caller *caller, const struct api *api);

#endif
