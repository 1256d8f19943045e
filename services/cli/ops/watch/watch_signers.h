/*
 * watch_signers - the names of the keys in a watch, and who made each change of an object.
 *
 * A change does not tell its signer, so a second watch reads the object's records alongside.
 */
#ifndef APM2_WATCH_SIGNERS_H
#define APM2_WATCH_SIGNERS_H

#include <jansson.h>

#include "services/cli/ops/cluster/key_names.h"
#include "services/libapm2/apm2.h"

/* The caller sets the members up to `timeout_ms`, and zeroes the rest. */
struct watch_signers {
    const struct target *target;
    const char *prefix; /* of the watch; nullptr: it is of one object */
    bool names_party;
    struct apm2_session *session;
    uint64_t timeout_ms;

    struct apm2_watch *records;
    json_t *record; /* the last that was needed */
    struct key_namer namer;
    uint64_t named_ms; /* the wall time at which the namer last forgot its names */
    bool has_failed;
};

/* The item's JSON with "step", "signer", "signer_name" and "party" where it has them. Free the
 * text. */
char *watch_signers_add(struct watch_signers *signers, const struct apm2_item *change);
/* The JSON of a record or a lease's change with the names of its keys, or nullptr if they have
 * none. Free the text. */
char *watch_signers_name(struct watch_signers *signers, const struct apm2_item *item);
void watch_signers_release(struct watch_signers *signers);

#endif
