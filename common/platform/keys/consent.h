/*
 * consent - a key's consent to work for a member of a joint namespace, as a PEM block.
 *
 * The block follows the public key in its file, where older programs and OpenSSL ignore it. It
 * holds the signature of common/pure/event/joint.h, and then the member's name.
 */
#ifndef APM2_KEYS_CONSENT_H
#define APM2_KEYS_CONSENT_H

#include "common/platform/keys/keyfile.h"
#include "common/pure/event/joint.h"

struct consent {
    struct joint_name member; /* empty: there is no consent */
    struct sig signature;
};

/* Signs for the member that `consent` names. Only a key in ssh-agent can fail (ssh_agent.h). */
[[nodiscard]] enum apm_err consent_give(const struct sign_pair *pair, const struct hash *chain,
                                        const char *space, struct consent *consent,
                                        struct error_detail *ret_detail);
/* The same for a pair that has its secret. */
struct consent consent_sign(const struct sign_pair *pair, const struct hash *chain,
                            const char *space, const struct joint_name *member);
bool consent_is_for(const struct consent *consent, const struct key *key, const struct hash *chain,
                    const char *space);

/* False if the text has a damaged block, or several. A text without one gives an empty consent. */
bool consent_read(struct span text, struct consent *ret_consent);

#define CONSENT_TEXT_BYTES 256u
void consent_write(const struct consent *consent, char out[CONSENT_TEXT_BYTES]);

#endif
