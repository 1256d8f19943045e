/*
 * namespace_room - how many types and names of keys a namespace can have.
 *
 * Pure. Execution enforces these limits, and a plan checks them before anybody signs.
 */
#ifndef APM2_NAMESPACE_ROOM_H
#define APM2_NAMESPACE_ROOM_H

#include "common/pure/base/limits.h"

/* The versions in force, and the weights of their definitions. Before RULES_ENDLESS_VERSIONS, all
 * versions that were ever registered count. */
#define TYPE_VERSIONS_MAX 256u
#define TYPE_BYTES_MAX (1u * MIB)
/* A retirement needs no room if it outweighs the version that it retires by at most this. */
#define TYPE_RETIREMENT_BYTES 64u

#define KEY_NAMES_MAX 1024u

/* The objects whose members one query may ask for. */
#define CREATOR_LOOKUPS_MAX 256u

#endif
