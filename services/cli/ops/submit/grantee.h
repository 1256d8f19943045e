/*
 * grantee - submits a grant, with the consent that a key has to give in a joint namespace.
 *
 * A public key brings its consent in its file. A private key signs one here, but only once the
 * cluster has asked for it, so grants in other namespaces cost no further request.
 */
#ifndef APM2_SUBMIT_GRANTEE_H
#define APM2_SUBMIT_GRANTEE_H

#include "services/cli/ops/submit/actor_key.h"
#include "services/cli/ops/submit/submit_event.h"

/* All is borrowed. */
struct grantor {
    const struct submitter *submitter;
    const char *space;
    json_t *amendment; /* the payload of one that follows the grant in its bundle; may be nullptr */
};

/* The member for which a key works, as f + 1 validators confirm it. `key` is in hex, or nullptr for
 * the grantor's own. The name is empty if there is no member, or no confirmed answer. */
struct joint_name grantor_find_member(const struct grantor *grantor, const char *key);

/* Has a private key sign for the grantor's member. False if it is public, or there is no member. */
bool grantee_sign_consent(struct grantee *grantee, const struct grantor *grantor);

/* Adds the grantee's consent to a grant's payload, if it is for this namespace. Returns the type of
 * the event that has this payload. */
const char *grantee_add_consent(const struct grantee *grantee, const struct grantor *grantor,
                                json_t *payload);

/* Does all that, and submits the grant. `batches` is all zero before, and has one batch afterwards.
 */
[[nodiscard]] enum apm_err grantee_submit(struct grantee *grantee, const struct grantor *grantor,
                                          json_t *payload, struct batches *batches,
                                          struct command_error *ret_error);

#endif
