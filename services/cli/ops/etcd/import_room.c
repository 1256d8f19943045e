#include "services/cli/ops/etcd/import_room.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/limits.h"
#include "common/pure/governance/room.h"

/* docs/storage.md and docs/etcd.md explain the memory. */
constexpr unsigned VALIDATOR_BASE_MIB = 256;
#define VALIDATOR_CELL_BYTES (OBJECT_CELL_BYTES + 4u)
constexpr unsigned VALIDATOR_ENTRY_BYTES = 350;
constexpr unsigned MIRROR_KEY_BYTES = 450;
constexpr unsigned MIRROR_HISTORY_MIB = 256;

static uint64_t number_in(const json_t *answer, const char *part, enum limit limit)
{
    return json_u64(json_object_get(answer, part), limit_info(limit)->name);
}

static uint64_t whole_mib(uint64_t bytes)
{
    return (bytes + (uint64_t)MIB - 1) / (uint64_t)MIB;
}

/* One further object holds the compacted revision. */
static uint64_t needed(const struct move_snapshot *snapshot, enum limit limit)
{
    const uint64_t values[LIMITS] = {[LIMIT_leases_max] = snapshot->n_leases,
                                     [LIMIT_objects_max] = snapshot->n_keys + 1,
                                     [LIMIT_object_cells_max] = snapshot->n_cells + 2};

    return values[limit];
}

/* The value of the limit that suffices whoever holds what is used. */
static uint64_t sufficient(const struct move_snapshot *snapshot, const json_t *parameters,
                           enum limit limit)
{
    return ROOM_SHARES * (needed(snapshot, limit) + number_in(parameters, "used", limit));
}

struct import_room import_room_of(const struct move_snapshot *snapshot, const json_t *parameters)
{
    const uint64_t mirror_mib = whole_mib(snapshot->n_bytes + MIRROR_KEY_BYTES * snapshot->n_keys);
    struct import_room room = {
        .room_mib = 1,
        .validator_mib = VALIDATOR_BASE_MIB +
                         whole_mib(VALIDATOR_CELL_BYTES * snapshot->n_cells +
                                   VALIDATOR_ENTRY_BYTES * (snapshot->n_keys + snapshot->n_leases)),
        .gateway_mib = (mirror_mib + mirror_mib / 4 + MIRROR_HISTORY_MIB) * 4 / 3,
    };

    while (room.room_mib < whole_mib(snapshot->n_bytes) && room.room_mib < ROOM_MIB_MAX)
        room.room_mib++;
    for (enum limit limit = 0; limit < LIMITS; limit++) {
        const uint64_t value = sufficient(snapshot, parameters, limit);
        while (value > limit_info(limit)->fallback && room_limit(room.room_mib, limit) < value &&
               room_limit(room.room_mib, limit) < room_limit(ROOM_MIB_MAX, limit))
            room.room_mib++;
    }
    (void)snprintf(room.text, sizeof(room.text),
                   "a room of %u MiB, and about %llu MiB of memory on each validator (twice that "
                   "while it saves) and %llu MiB on each gateway",
                   room.room_mib, (unsigned long long)room.validator_mib,
                   (unsigned long long)room.gateway_mib);
    return room;
}

static uint64_t free_of(const json_t *parameters, enum limit limit)
{
    return number_in(parameters, "parameters", limit) - number_in(parameters, "used", limit);
}

/* Without the validators' word, a caller is taken to get half of what is free. */
static uint64_t left_of(const json_t *parameters, const json_t *left, enum limit limit)
{
    const json_t *told = json_object_get(left, limit_info(limit)->name);

    return told != nullptr ? json_u64(told, "left") : free_of(parameters, limit) / 2;
}

static void hint_to_raise(const struct move_snapshot *snapshot, const json_t *parameters,
                          enum limit limit, struct command_error *error)
{
    const uint64_t rules = json_u64(json_object_get(parameters, "parameters"), "rules_version");
    const uint64_t now = number_in(parameters, "parameters", limit);
    const uint64_t highest = limit_highest(limit, rules),
                   value = sufficient(snapshot, parameters, limit);
    const uint32_t room_mib = import_room_of(snapshot, parameters).room_mib;

    if (now >= highest || needed(snapshot, limit) > highest)
        command_hint(error, "the limit cannot go high enough; delete keys in etcd, or import into "
                            "a caller whose --leases-max allows more than half of the room");
    else if (room_limit(room_mib, limit) > now)
        command_hint(error, "apm2 governance set-parameter " ROOM_PREFIX "%u" ROOM_UNIT, room_mib);
    else
        command_hint(error, "apm2 governance set-parameter %s=%llu", limit_info(limit)->name,
                     (unsigned long long)(value < highest ? value : highest));
}

static bool is_bound_by_quota(const json_t *left, enum limit limit)
{
    return json_is_true(json_object_get(json_object_get(left, limit_info(limit)->name), "quota"));
}

static enum apm_err check_quotas(const struct move_snapshot *snapshot, const json_t *parameters,
                                 const json_t *left, struct command_error *error)
{
    for (enum limit limit = 0; limit < LIMITS; limit++) {
        const unsigned long long n = needed(snapshot, limit),
                                 n_left = left_of(parameters, left, limit);
        if (n <= n_left)
            continue;
        (void)command_fail(
            error, APM_ERR_REJECTED,
            "the import needs %llu %s, and a quota of the caller or of its grantor leaves %llu", n,
            limit_info(limit)->what, n_left);
        command_hint(error, "apm2 capability list shows the quotas");
        return error->err;
    }
    return APM_OK;
}

enum apm_err import_room_check(const struct move_snapshot *snapshot, const json_t *parameters,
                               const json_t *left, struct command_error *ret_error)
{
    for (enum limit limit = 0; limit < LIMITS; limit++) {
        if (needed(snapshot, limit) <= (is_bound_by_quota(left, limit)
                                            ? free_of(parameters, limit)
                                            : left_of(parameters, left, limit)))
            continue;
        (void)command_fail(ret_error, APM_ERR_REJECTED,
                           "the cluster has too little room (%s): the import needs %s",
                           limit_info(limit)->name, import_room_of(snapshot, parameters).text);
        hint_to_raise(snapshot, parameters, limit, ret_error);
        return ret_error->err;
    }
    return check_quotas(snapshot, parameters, left, ret_error);
}
