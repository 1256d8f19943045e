/*
 * watch_signers - who made each change of an object, and by which step.
 *
 * A change does not tell that, so a second watch reads the object's records alongside.
 */
#ifndef APM2_WATCH_SIGNERS_H
#define APM2_WATCH_SIGNERS_H

#include <jansson.h>

#include "services/cli/line/command.h"
#include "services/libapm2/apm2.h"

/* The caller sets the first three members, and zeroes the rest. */
struct watch_signers {
    const struct invocation *invocation;
    struct apm2_session *session;
    uint64_t timeout_ms;

    struct apm2_watch *records;
    json_t *names;
    bool has_failed;
};

/* The item's JSON with "step", "signer" and "signer_name" where it has them. Free the text. */
char *watch_signers_add(struct watch_signers *signers, const struct apm2_item *change);
void watch_signers_release(struct watch_signers *signers);

#endif
