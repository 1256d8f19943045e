#include "services/cli/ops/governance/raise_limit.h"

#include <stdio.h>

#include "common/platform/os/log.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/room.h"
#include "services/cli/ops/base/phrases.h"

static unsigned long long in_force(const json_t *body, const char *name)
{
    return json_u64(json_object_get(body, "parameters"), name);
}

enum apm_err raise_limit_parse(const char *assignment, struct limit_choice *ret_choice,
                               struct command_error *ret_error)
{
    const enum limit limit = limit_named(log_text(assignment));
    struct limit_choice choice;

    MUST(limit != LIMITS);
    if (limit_parse(log_text(assignment), &choice) && choice.value <= limit_info(limit)->highest) {
        *ret_choice = choice;
        return APM_OK;
    }
    (void)command_fail(ret_error, APM_ERR_USAGE,
                       "%s: the value must be written in plain digits, and be at most %u",
                       assignment, limit_info(limit)->highest);
    command_hint(ret_error, "apm2 governance parameters");
    return APM_ERR_USAGE;
}

enum apm_err raise_limit_check(const json_t *body, const struct limit_choice *choice,
                               struct command_error *ret_error)
{
    const char *name = limit_info(choice->limit)->name;

    if (choice->value < in_force(body, name)) {
        (void)command_reject(ret_error, OUTCOME_LIMIT_LOWERED,
                             "%s is %llu, and can only be raised; room that is not "
                             "used takes no memory",
                             name, in_force(body, name));
        command_hint(ret_error, "to restrict an actor, grant it a capability with --leases-max or "
                                "--actors-max");
        return APM_ERR_REJECTED;
    }
    return APM_OK;
}

/* Ended capabilities need room as well, so it is usual to allow more capabilities than actors. */
bool raise_limit_note(const json_t *body, const struct limit_choice *choice,
                      char ret_note[RAISE_NOTE_BYTES])
{
    const unsigned long long actors = in_force(body, "actors_max"), value = choice->value;
    const unsigned long long capabilities = in_force(body, "capabilities_max");

    if (choice->limit == LIMIT_actors_max && value > capabilities)
        (void)snprintf(ret_note, RAISE_NOTE_BYTES,
                       "each actor needs a capability, and capabilities_max is %llu; raise it too: "
                       "apm2 governance set-parameter capabilities_max=%llu",
                       capabilities, value);
    else if (choice->limit == LIMIT_capabilities_max && value > actors && actors <= capabilities)
        (void)snprintf(ret_note, RAISE_NOTE_BYTES,
                       "each live capability counts as an actor, and actors_max is %llu; for more, "
                       "raise it too: apm2 governance set-parameter actors_max=%llu",
                       actors, value);
    else
        return false;
    return true;
}

uint32_t raise_limit_room(const json_t *body)
{
    uint32_t mib = ROOM_MIB_MAX;

    for (enum limit limit = 0; limit < LIMITS; limit++)
        while (room_limit(mib, limit) > in_force(body, limit_info(limit)->name))
            mib--;
    return mib;
}

const char *raise_limit_keep_default(const json_t *body, const char *assignment,
                                     char ret_text[RAISE_ASSIGNMENT_BYTES])
{
    const struct span text = log_text(assignment);
    const uint32_t mib = room_parse(text);
    struct limit_choice choice;

    if (mib != 0 && mib < ROOM_MIB_DEFAULT && raise_limit_room(body) == ROOM_MIB_DEFAULT) {
        (void)snprintf(ret_text, RAISE_ASSIGNMENT_BYTES, ROOM_PREFIX "%u" ROOM_UNIT,
                       ROOM_MIB_DEFAULT);
    } else if (limit_parse(text, &choice) && choice.value >= limit_info(choice.limit)->fallback &&
               choice.value < room_limit(ROOM_MIB_DEFAULT, choice.limit) &&
               in_force(body, limit_info(choice.limit)->name) ==
                   room_limit(ROOM_MIB_DEFAULT, choice.limit)) {
        (void)snprintf(ret_text, RAISE_ASSIGNMENT_BYTES, "%s=%u", limit_info(choice.limit)->name,
                       room_limit(ROOM_MIB_DEFAULT, choice.limit));
    } else {
        return assignment;
    }
    tell_warning("note: the cluster has more than %s already, and keeps %s", assignment, ret_text);
    return ret_text;
}
