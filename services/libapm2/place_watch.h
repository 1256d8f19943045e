/*
 * place_watch - learns at once when a place in a queue is granted, called or gone.
 *
 * It keeps a question parked at 2f + 1 validators, and at all of them if one of those fails. It is
 * a part of its owner's task, which it runs whenever there is something to do.
 */
#ifndef APM2_LIBAPM2_PLACE_WATCH_H
#define APM2_LIBAPM2_PLACE_WATCH_H

#include "services/libapm2/lease_event.h"
#include "services/libapm2/place_tally.h"

struct place_watch;

/* `height` is that of the newest outcome about the place. Borrows the name. */
struct place_watch *place_watch_new(struct task *owner, const struct lease_name *name,
                                    uint64_t height);
/* NULL is fine. */
void place_watch_free(struct place_watch **watch);

/* In each step of the owner. Returns what f + 1 validators say. */
struct place_report place_watch_step(struct place_watch *watch, uint64_t now_ms);

#endif
