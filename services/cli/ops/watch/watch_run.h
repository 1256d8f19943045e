/*
 * watch_run - follows leases, objects or records, and hands each item over as a line.
 */
#ifndef APM2_CLI_WATCH_RUN_H
#define APM2_CLI_WATCH_RUN_H

#include "services/cli/ops/base/target.h"
#include "services/libapm2/apm2.h"

enum watch_subject { WATCH_LEASES, WATCH_RECORDS, WATCH_OBJECTS };

struct watch_request {
    enum watch_subject subject;
    const char *resource, *prefix;
    struct word_list types; /* of records; none: all */
    const char *from;       /* a cursor; nullptr: now */
    uint64_t n_last; /* from now: so many earlier records of those that are selected come first */
    bool ends_at_newest;
    const char *absence; /* a note for when it ends without a line; nullptr: none */

    /* Names take another read, which would delay a program that only follows the ledger. */
    bool names_signers;  /* of the changes of objects */
    bool names_party;    /* on whose behalf each key has acted */
    bool names_subjects; /* the keys that events are about */
};

struct watch_sink {
    void *context;
    char *(*format)(void *context, const struct apm2_item *item); /* the watch frees the line */
    /* These two return false if nobody reads any more, which ends the watch. */
    bool (*take)(void *context, const char *line);
    bool (*flush)(void *context); /* before a pause or a note */
};

[[nodiscard]] enum apm_err watch_run(const struct target *target,
                                     const struct watch_request *request,
                                     const struct watch_sink *sink,
                                     struct command_error *ret_error);

#endif
