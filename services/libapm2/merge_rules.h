/*
 * merge_rules - which requests of one key share a bundle, and how long they wait for one another.
 *
 * Pure. Times are milliseconds of one monotonic clock.
 */
#ifndef APM2_LIBAPM2_MERGE_RULES_H
#define APM2_LIBAPM2_MERGE_RULES_H

#include "common/pure/event/event.h"

/* While fewer bundles are under way, a request leaves at once: a quiet caller never waits. */
#define MERGE_UNDER_WAY 3u
#define MERGE_WAIT_MS 2u
#define MERGE_EVENTS_MAX 100u
#define MERGE_BYTES_MAX (64u * KIB)

struct merge_size {
    uint64_t n_events, bytes, cost;
};

/* Only events of one type share a bundle. A release and a grant in one bundle would pass the queue,
 * and a renewal must not wait until the validators agree on a contended lease beside it. */
bool merge_takes_type(enum event_type type);

bool merge_is_due(uint32_t n_under_way, uint64_t oldest_ms, uint64_t now_ms);

/* What a merged bundle may hold, given what genesis allows any bundle. */
struct merge_size merge_room(struct merge_size allowed);
/* Takes an event from the room. False: it does not fit. */
bool merge_room_take(struct merge_size *room, enum event_type type, size_t bytes);

/* Whom a confirmed refusal concerns: a position in the bundle, or one of these. */
#define MERGE_ALL UINT32_MAX
uint32_t merge_refused_position(const char *text);

#endif
