/*
 * acts - the encoded events that a RootActsApproved names by their hash.
 *
 * A proposal carries them, so that its signers can read what they approve.
 */
#ifndef APM2_GOVERNANCE_ACTS_H
#define APM2_GOVERNANCE_ACTS_H

#include <jansson.h>

#include "common/platform/os/explain.h"
#include "common/pure/event/event.h"

/* The approval itself is the bundle's first event. */
#define ACTS_MAX (BUNDLE_EVENTS_MAX - 1)

/* An empty list is all zero. The list owns its event records. */
struct acts {
    struct span *events;
    uint32_t n;
};

struct root_act {
    enum event_type type;
    union event_payload payload; /* borrows from the list */
};

void acts_release(struct acts *acts);
struct acts acts_copy(const struct acts *acts);

/* The record has no timestamp, so equal plans have equal hashes. */
void acts_add(struct acts *acts, enum event_type type, const union event_payload *payload);
struct root_act acts_at(const struct acts *acts, uint32_t i);

/* An array with each record in hex, as a new reference. */
json_t *acts_to_json(const struct acts *acts);
/* Refuses every record that validators would reject for its form. Otherwise a planner could show
 * the signers a revocation that never takes effect. */
[[nodiscard]] enum apm_err acts_from_json(const json_t *json, const struct hash *expected,
                                          struct acts *ret_acts, struct error_detail *ret_detail);

#endif
