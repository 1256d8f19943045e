/*
 * thread - starts and stops the worker thread. The event loop sees nothing else of the worker.
 */
#ifndef APM2_ANTI_ENTROPY_THREAD_H
#define APM2_ANTI_ENTROPY_THREAD_H

#include "services/anti-entropy/channel/channel.h"

struct worker_thread;

/* Returns nullptr if the system has no thread to give. */
struct worker_thread *worker_thread_start(struct channel *channel, const char *conninfo,
                                          const char *node);
/* Returns false if the thread still waits for a stuck database. It then ends with the process, and
 * keeps using the channel until then. */
bool worker_thread_stop(struct worker_thread **thread);

#endif
