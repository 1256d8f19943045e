/*
 * watch_command - prints a watch's items, one a line, until it ends or fails.
 *
 * What `lease watch`, `lease history` and `ledger tail` share. Lines are written whole, so a reader
 * of the output finds a complete cursor however the command ends.
 */
#ifndef APM2_CLI_WATCH_COMMAND_H
#define APM2_CLI_WATCH_COMMAND_H

#include "services/cli/line/command.h"
#include "services/libapm2/apm2.h"

struct watch_command {
    bool is_of_records; /* else of changes of holder */
    const char *resource, *prefix;
    const char *from; /* unless --from is given; NULL: now */
    uint64_t n_last;  /* from now: so many earlier records of those that are selected come first */
    const char *absence; /* a note for when it ends without a line; NULL: none */
};

/* It reads --namespace, --from, --type, --follow, --stale and --timeout. Returns the exit code. */
int watch_command_run(const struct invocation *invocation, const struct watch_command *command);

#endif
