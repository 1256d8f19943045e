/*
 * channel - the two queues of messages between the event loop and the worker thread.
 *
 * Sending copies the message and never waits. This file and worker/thread.c are all that a
 * simulation has to replace to run the service without threads.
 */
#ifndef APM2_ANTI_ENTROPY_CHANNEL_H
#define APM2_ANTI_ENTROPY_CHANNEL_H

#include "services/anti-entropy/channel/message.h"

struct channel;

/* Returns nullptr if the process has no descriptor left. */
struct channel *channel_new(void);
void channel_destroy(struct channel **channel);

/* ---- the event loop's end ---- */

/* Becomes readable when messages wait for the loop. */
int channel_fd(const struct channel *channel);
/* Drops a peer's message if too many of that peer wait. */
void channel_to_worker(struct channel *channel, const struct to_worker *message);
/* Appends all waiting messages to the list, the oldest first. The caller frees each. */
void channel_take_for_loop(struct channel *channel, struct list *messages);
/* Tells the worker to end. */
void channel_close(struct channel *channel);

/* ---- the worker's end ---- */

void channel_to_loop(struct channel *channel, const struct to_loop *message);
/* Appends all waiting messages to the list. The caller passes each to channel_done. */
void channel_take_for_worker(struct channel *channel, struct list *messages);
void channel_done(struct channel *channel, struct to_worker *message);
/* Waits at most so long for a message. Returns false once the channel is closed. */
bool channel_wait(struct channel *channel, uint64_t ms);

#endif
