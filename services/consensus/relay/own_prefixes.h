/*
 * own_prefixes - narrows a list or a watch of observations that names no prefix to what the key may
 * read. Anti-entropy knows no rights, so the query gets the prefixes as an argument.
 */
#ifndef APM2_RELAY_OWN_PREFIXES_H
#define APM2_RELAY_OWN_PREFIXES_H

#include <jansson.h>

#include "services/consensus/authority/lookup/read_right.h"

/* Is it such a query? */
bool own_prefixes_apply(const json_t *args);
/* The arguments for anti-entropy, to be freed; nullptr: they stay as they are. If the query has
 * "prefixes" of its own, as a gateway's has, it reads only what lies below both. */
char *own_prefixes_narrow(const struct read_scope *scope, const json_t *args);
/* Changes whenever the names that the key may read do. */
struct hash own_prefixes_digest(const struct read_scope *scope);

#endif
