/*
 * merge_rules - which requests of one key share a bundle.
 *
 * Pure. merge_line.h in common/ decides how long they wait for one another.
 */
#ifndef APM2_LIBAPM2_MERGE_RULES_H
#define APM2_LIBAPM2_MERGE_RULES_H

#include "common/pure/base/merge_line.h"
#include "common/pure/event/event.h"

#define MERGE_BYTES_MAX (64u * KIB)

struct merge_size {
    uint64_t n_events, bytes, cost;
};

/* Only events of one type share a bundle. A release and a grant in one bundle would pass the queue,
 * and a renewal must not wait until the validators agree on a contended lease beside it. */
bool merge_takes_type(enum event_type type);

/* What a merged bundle may hold, given what genesis allows any bundle. */
struct merge_size merge_room(struct merge_size allowed);
/* Takes an event from the room. False: it does not fit. */
bool merge_room_take(struct merge_size *room, enum event_type type, size_t bytes);

/* Whom a confirmed refusal concerns: a position in the bundle, or one of these. */
#define MERGE_ALL UINT32_MAX
uint32_t merge_refused_position(const char *text);

#endif
