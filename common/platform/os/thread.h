/*
 * thread - starts a thread that takes no signals: those are the loop's.
 */
#ifndef APM2_THREAD_H
#define APM2_THREAD_H

#include <pthread.h>

/* False: none is to be had. */
bool thread_start(pthread_t *ret_thread, void *(*run)(void *argument), void *argument);

#endif
