/*
 * joint - the names and statements of joint namespaces, which validators and clients share.
 *
 * Pure. A namespace is joint if all its root capabilities belong to joint_root_key. Each child of
 * such a root, with all its descendants, can belong to a member of the consortium.
 */
#ifndef APM2_EVENT_JOINT_H
#define APM2_EVENT_JOINT_H

#include <string.h>

#include "common/pure/base/ids.h"

/* No signature is valid under this key (MESSAGE 4). Users write it as JOINT_ROOT_TEXT. */
extern const struct key joint_root_key;
#define JOINT_ROOT_TEXT "t0"

#define JOINT_NAME_MAX 32u
#define JOINT_NAME_RULE "1 to 32 lower-case letters, digits, '.', '-' and '_', and not \"t0\""

/* A member's name, padded with zero bytes. It is empty where there is no member. */
struct joint_name {
    char text[JOINT_NAME_MAX + 1];
};

/* The result is empty if the text is no valid name. */
struct joint_name joint_name_of(struct span text);

static inline bool joint_name_is_set(const struct joint_name *name)
{
    return name->text[0] != 0;
}

static inline bool joint_name_eq(const struct joint_name *a, const struct joint_name *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

static inline struct span joint_name_span(const struct joint_name *name)
{
    return span_of(name->text, strlen(name->text));
}

/* Capability ids that begin with this mark are reserved. "@acme:locks" is a grant of the root to
 * the member acme, and "@acme/worker" is one that only acme can make. */
#define JOINT_ID_MARK '@'
#define JOINT_ID_OF_ROOT ':'
#define JOINT_ID_OF_MEMBER '/'

/* The name between the mark and the separator. It is empty if the id has another form. */
struct joint_name joint_name_in_id(struct span id, char separator);

/* What a key signs to say that it works for a member. */
struct joint_consent {
    struct hash chain;
    struct span space, member;
};

#define JOINT_CONSENT_TAG "apm2/member-consent/1"
#define JOINT_CONSENT_BYTES (sizeof(JOINT_CONSENT_TAG) + 3 * sizeof(struct hash))

void joint_consent_statement(const struct joint_consent *consent,
                             uint8_t ret_bytes[JOINT_CONSENT_BYTES]);
bool joint_consent_verify(const struct joint_consent *consent, const struct key *key,
                          const struct sig *signature);

#endif
