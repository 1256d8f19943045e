/*
 * crash_count - how often a service has crashed in a row, why it ended last, and whether it is
 * restarting by its own plan, in <run_dir>/<name>.crashes.
 *
 * The service keeps the file itself, so the count is the same under every supervisor. It marks the
 * file when it starts, and the next start counts a crash if the mark is still there. The file only
 * informs: it is not synced, and a failure to write it is ignored.
 */
#ifndef APM2_CRASH_COUNT_H
#define APM2_CRASH_COUNT_H

#include "common/pure/health/facts.h"

/* A service that runs for this long has left its crash loop. */
#define CRASH_COUNT_CALM_MS (10u * 60u * 1000u)

/* After this long, the reason for its last end is over. */
#define CRASH_COUNT_SETTLED_MS 10000u

enum run_event {
    RUN_STARTED,
    RUN_SETTLED, /* it has run for CRASH_COUNT_SETTLED_MS */
    RUN_CALM,    /* it has run for CRASH_COUNT_CALM_MS: the count begins again */
    RUN_STOPPED, /* on request: the same */
    RUN_REFUSED, /* it ends with an error and was never ready, which is no crash */
    RUN_PLANNED, /* it is about to stop itself, so that its supervisor starts it again */
};

/* `service` is the short name, as in "consensus". The caller holds the service's lock. */
void crash_count_note(const char *run_dir, const char *service, enum run_event event);

/* The service is about to end for this reason, which it could not report otherwise. The reason
 * holds until a later run has settled; if it `lasts`, until one is calm or is stopped. */
void crash_count_note_end(const char *run_dir, const char *service,
                          const struct health_report *reason, bool lasts);

/* True from RUN_PLANNED until the next run has settled. Anything else that happens in between, such
 * as a crash, a refused start or a second stop, ends it. It does not end if no next run begins. */
bool crash_count_is_restarting(const char *run_dir, const char *service);

/* Of all services of the node. A count that is not known is 0. */
void crash_count_read(const char *run_dir, struct crash_facts ret_crashes[SERVICES_MAX]);
/* Sets `is_alive` after that. It tries each service's lock, so it is for when one is silent. */
void crash_count_find_alive(const char *run_dir, struct crash_facts crashes[SERVICES_MAX]);

#endif
