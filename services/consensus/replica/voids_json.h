/*
 * voids_json - the signatures that T0 has taken back, as nodes tell them to whoever proposes.
 *
 * common/platform/governance/void_list.h has the form, and reads it.
 */
#ifndef APM2_REPLICA_VOIDS_JSON_H
#define APM2_REPLICA_VOIDS_JSON_H

#include <jansson.h>

#include "services/consensus/authority/authority.h"

/* Adds the member `voids` to an answer, if the rules have voids. */
void voids_json_add(const struct authority *authority, json_t *body);

#endif
