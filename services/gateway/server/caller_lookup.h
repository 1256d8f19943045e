/*
 * caller_lookup - finds a caller by its name or its credentials.
 */
#ifndef APM2_GATEWAY_CALLER_LOOKUP_H
#define APM2_GATEWAY_CALLER_LOOKUP_H

#include "services/gateway/server/server_state.h"

/* nullptr: no usable caller has it. */
struct caller *callers_find_name(const struct callers *callers, const char *name);
struct caller *callers_find_credential(const struct callers *callers,
                                       const struct caller_credential *credential);
/* Accepts a chain for which exactly one caller has the authority and the name. The kinds of names
 * are tried in their order. */
struct client_verdict callers_judge_chain(const struct callers *callers,
                                          const struct client_chain *chain);
bool callers_use_certificates(const struct callers *callers);

#endif
