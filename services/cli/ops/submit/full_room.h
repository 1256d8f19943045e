/*
 * full_room - says which limit has refused an event, and how to raise it: that of a table, the
 * share of a root or of a delegate, or a capability's own quota.
 */
#ifndef APM2_CLI_FULL_ROOM_H
#define APM2_CLI_FULL_ROOM_H

#include <jansson.h>

#include "common/pure/event/event.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/base/target.h"

struct room_refusal {
    enum outcome code;
    enum event_type type;
    const uint8_t *actor; /* the signer's public key */
    const char *space;    /* nullptr: kernel */
    const char *resource; /* of a lease, or the name of an object; nullptr: unknown */
};

bool full_room_is_cause(enum outcome code);

/* Replaces the error's message and hint from a node's answer to the question `room`. They stay if
 * the answer is nullptr or does not tell, as when there is room again. */
void full_room_name(const json_t *room, const struct room_refusal *refusal,
                    struct command_error *error);
/* The same; it asks a node. */
void full_room_explain(const struct target *target, const struct room_refusal *refusal,
                       struct command_error *error);

#endif
