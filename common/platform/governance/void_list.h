/*
 * void_list - what a node says about the signatures that T0 has taken back.
 *
 * The list is the member `voids` of the answers to `validators` and `members`:
 * {"proposals": [ID...], "former_t0": [{"digest", "at_ms"}...]}. Under older rules there is none,
 * and nullptr stands for that.
 */
#ifndef APM2_VOID_LIST_H
#define APM2_VOID_LIST_H

#include <jansson.h>

#include "common/pure/base/ids.h"

bool void_list_has(const json_t *voids, const struct hash *proposal);
/* Is a proposal with this expiry bound to a T0 set that has been replaced? */
bool void_list_has_binding(const json_t *voids, uint64_t expires_at_ms);

#endif
