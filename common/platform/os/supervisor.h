/*
 * supervisor - reports this process's state to its supervisor: an sd_notify that never waits.
 *
 * libsystemd's own function sends on a blocking socket. If the supervisor is stopped, or just
 * slow, its queue fills up, and all its services would stand still. Here the message is lost
 * instead; READY, WATCHDOG and STATUS are sent again anyway.
 */
#ifndef APM2_SUPERVISOR_H
#define APM2_SUPERVISOR_H

#include "common/pure/health/remedy.h"

/* "READY=1", "STATUS=...": as in sd_notify(3), SUPERVISOR_WORDS_MAX bytes at most. False:
 * not heard, or there is no supervisor ($NOTIFY_SOCKET). Only for the main thread. */
#define SUPERVISOR_WORDS_MAX 4096u
bool supervisor_tell(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* What a service says last of all, for apm2d to repeat: SUPERVISOR_FAILURE "out of memory". */
#define SUPERVISOR_FAILURE "APM2_FAILURE="
/* A STATUS begins so while long work keeps the service from answering queries. */
#define SUPERVISOR_BUSY "busy: "

/* apm2d sets it for the nodes of a development cluster. */
#define SUPERVISOR_DEVELOPMENT "APM2_DEVELOPMENT"

/* The files in deploy/ set it to "compose" or "kubernetes". */
#define SUPERVISOR_PLATFORM "APM2_PLATFORM"

/* Where an apm2d of one service has its sockets: a format for run_dir and the service's name. */
#define SUPERVISOR_SERVICE_DIR "%s/%s.d"

/* How this process is run, and so what to type about it. */
enum host_kind supervisor_host(void);

#endif
