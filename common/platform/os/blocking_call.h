/*
 * blocking_call - a call that may block for long, on a thread of its own.
 *
 * For what a library offers only as a blocking call: looking a name up, opening a
 * database session. The loop polls blocking_call_fd or asks blocking_call_is_done.
 * Nobody waits for a call that is not wanted any more: its thread ends in its own
 * time and releases the work. The callers bound how many they start.
 */
#ifndef APM2_BLOCKING_CALL_H
#define APM2_BLOCKING_CALL_H

struct blocking_call;

/* `run` happens on the thread and alone touches `work` until the call is done; `release`
 * frees `work`, on whichever side lets go last. nullptr: no thread or descriptor is to be
 * had, and `work` stays the caller's. */
struct blocking_call *blocking_call_start(void (*run)(void *work), void (*release)(void *work),
                                          void *work);
/* Readable when the call is done. */
int blocking_call_fd(const struct blocking_call *call);
bool blocking_call_is_done(const struct blocking_call *call);
/* At any time. nullptr is fine. */
void blocking_call_end(struct blocking_call **call);

#endif
