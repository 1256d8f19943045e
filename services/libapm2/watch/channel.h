/*
 * channel - the subscriptions that share one stream.
 *
 * A channel's filter is the union of its subscriptions', and it goes on from the hindmost of them.
 * A subscription joins a channel that is near its position, so that a reader of old records delays
 * no reader of new ones. Channels that have caught up merge. A channel ends with its last
 * subscription. All functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_CHANNEL_H
#define APM2_LIBAPM2_CHANNEL_H

#include "services/libapm2/watch/subscription.h"

void channel_join(struct subscription *subscription);
/* Does nothing if it is in none. */
void channel_leave(struct subscription *subscription);

/* The nodes answer at once until it has reached the revision. 0: they may wait again. */
void channel_hurry(struct subscription *subscription, uint64_t revision);
/* Why the subscription, which is in a channel, hears nothing. */
void channel_explain(const struct subscription *subscription, struct apm2_error_detail *ret_detail);

#endif
