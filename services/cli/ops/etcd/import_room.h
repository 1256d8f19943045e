/*
 * import_room - the room and the memory that a snapshot needs, and whether the cluster has that
 * room.
 *
 * It only computes, from the answers to the queries `parameters` and `room`.
 */
#ifndef APM2_IMPORT_ROOM_H
#define APM2_IMPORT_ROOM_H

#include <jansson.h>

#include "services/cli/ops/base/error.h"
#include "services/cli/ops/etcd/move_snapshot.h"

struct import_room {
    uint32_t room_mib;      /* for the snapshot beside what the cluster holds already */
    uint64_t validator_mib; /* of memory, apart from saving a state */
    uint64_t gateway_mib;   /* the memory limit under which the default budget holds the mirror */
    char text[200];         /* these three, for people */
};

struct import_room import_room_of(const struct move_snapshot *snapshot, const json_t *parameters);

/* REJECTED if the snapshot does not fit, with the command that makes room. `left` is nullptr under
 * rules whose validators may not tell it. */
[[nodiscard]] enum apm_err import_room_check(const struct move_snapshot *snapshot,
                                             const json_t *parameters, const json_t *left,
                                             struct command_error *ret_error);

#endif
