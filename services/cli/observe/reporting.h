/*
 * reporting - a command's write as a report, and files as evidence.
 */
#ifndef APM2_OBSERVE_REPORTING_H
#define APM2_OBSERVE_REPORTING_H

#include "common/platform/os/buf.h"
#include "services/cli/line/say.h"
#include "services/cli/observe/observer.h"

/* Signed by the node on this host if node_write_is_asked, and otherwise or for a removal by the
 * actor. Prints the result, and returns the exit code. */
int reporting_send(const struct invocation *invocation, const struct apm2_observation *item);

/* A session that signs with the actor's key and reaches all nodes. */
[[nodiscard]] enum apm_err reporting_open(struct observer *observer, const char *right,
                                          struct session **ret_session);

struct measured_file {
    char sha256[65];
    uint64_t size;
    struct buf content; /* complete unless it has overflowed */
};
/* "-" is standard input. Release `content` also after an error. */
[[nodiscard]] enum apm_err reporting_measure(const char *path, struct measured_file *ret_file,
                                             struct command_error *ret_error);

#endif
