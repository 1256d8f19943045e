/*
 * watch_command - prints a watch's items, one a line, until it ends or fails.
 *
 * What `ledger tail` and the commands `watch` and `history` of leases and objects share. Lines are
 * written whole, so a reader of the output finds a complete cursor however the command ends.
 */
#ifndef APM2_CLI_WATCH_COMMAND_H
#define APM2_CLI_WATCH_COMMAND_H

#include "services/cli/line/command.h"
#include "services/libapm2/apm2.h"

enum watch_subject { WATCH_LEASES, WATCH_RECORDS, WATCH_OBJECTS };

struct watch_command {
    enum watch_subject subject;
    const char *resource, *prefix;
    bool names_signers; /* of the changes of objects */
    const char *from;   /* unless --from is given; nullptr: now */
    uint64_t n_last; /* from now: so many earlier records of those that are selected come first */
    const char *absence; /* a note for when it ends without a line; nullptr: none */
};

/* It reads --namespace, --from, --type, --follow, --stale and --timeout. A command that takes
 * --follow ends at the newest record without it. Returns the exit code. */
int watch_command_run(const struct invocation *invocation, const struct watch_command *command);

#endif
