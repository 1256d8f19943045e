/*
 * grant_memory - the leases that commands of this user were granted, for those that follow.
 *
 * A command that names no grant means that of its own run, never a successor's. Each grant is
 * therefore stored with the processes above the command that got it, and is remembered beyond its
 * end. The files are in $XDG_STATE_HOME/apm2/grants, readable by the user alone: one for each
 * cluster, namespace, resource and key, and one for the last grants that are known to have ended.
 * A file that is missing or broken only means that the grant has to be named.
 */
#ifndef APM2_CLI_GRANT_MEMORY_H
#define APM2_CLI_GRANT_MEMORY_H

#include "services/cli/ops/lease/lease_call.h"

struct grant_place {
    struct hash name; /* of the file: a digest of what it is about */
    const char *space;
    const char *resource;
};

struct grant_place grant_place_of(const struct submitter *submitter, const char *space,
                                  const char *resource);

enum grant_match {
    GRANT_UNKNOWN,
    GRANT_FOUND,   /* it may have ended */
    GRANT_UNCLEAR, /* more than one could be meant */
};

/* The grant of the `lease hold` that runs this command. Else the grant whose command was nearest to
 * this one: in the same script, or else the same login session, or else any. Unless `holder` is
 * nullptr, only grants to that holder count. */
enum grant_match grant_find(const struct grant_place *place, const char *holder,
                            char ret_id[GRANT_ID_BYTES]);
/* Fills in the error for GRANT_UNCLEAR. `options` are those that name a grant. */
enum apm_err grant_fail_unclear(const struct grant_place *place, const char *options,
                                struct command_error *ret_error);

/* It was remembered, and is not known to have ended. */
bool grant_is_known(const struct grant_place *place, const char id[GRANT_ID_BYTES]);

/* A grant is tentative if nobody was told to work under it. False: it could not be written; the id
 * has to be given to the commands that follow. */
bool grant_remember(const struct grant_place *place, const char id[GRANT_ID_BYTES],
                    const char *holder, bool is_tentative);
void grant_note_end(const struct grant_place *place, const char id[GRANT_ID_BYTES]);

#endif
