/*
 * key_names - keys as people see them.
 */
#ifndef APM2_KEY_NAMES_H
#define APM2_KEY_NAMES_H

#include <jansson.h>

#include "common/pure/event/login.h"
#include "services/cli/ops/base/target.h"

/* The names in --namespace by key in hex, as a new reference. Empty if they cannot be read. */
json_t *key_names_read(const struct target *target);

/* Looks up the names of the keys that a command prints. It reads a namespace's names when they are
 * first needed. The caller sets the first two members, and zeroes the rest. */
struct key_namer {
    const struct target *target;
    bool takes_one_node; /* for output that is one node's word itself, and may lack a quorum */
    json_t *by_space;
    json_t *tenures; /* answers to `key_member`, by namespace and key */
    bool has_failed; /* so no more logins and tenures are looked up */
};

/* Logins are looked up by key. This asks for those of many objects at once, in --namespace. */
void key_namer_prepare(struct key_namer *namer, const json_t *objects, const char *field);
/* Adds "FIELD_name" to the object if its member `field` is a key with a name, and returns that.
 * "FIELD_name_member" is the member that has chosen the name. */
json_t *key_namer_add(struct key_namer *namer, json_t *object, const char *field);
/* Adds "actor_name" to a record or bundle, and "subject_name" for the key that a record is about.
 */
void key_namer_add_to_record(struct key_namer *namer, json_t *record);
/* Adds "party" to a record or a bundle whose block names none: its "actor", with the member and the
 * login that this key is known to have had at its "height". */
void key_namer_add_party(struct key_namer *namer, json_t *record);
/* Forgets the names. They are read again if the namer is used later. */
void key_namer_release(struct key_namer *namer);

struct key_label {
    char text[6 * LOGIN_NAME_BYTES + 128];
};
/* A party in short: "bolt: Ann Lee (3fa94c0e71b2)". Without a name the key is whole, or has
 * `n_digits` if that is not 0. `field` is the key's member in the object, with the names of
 * key_namer_add beside it. `party` may be nullptr. */
struct key_label key_label(const json_t *object, const char *field, const json_t *party,
                           int n_digits);
/* Of {"key", "name", "name_member", "party"}. */
struct key_label key_label_of(const json_t *person);
/* `, named "Ann Lee" by member bolt`, or nothing. It follows a key that is shown whole. The member
 * is left out if it is the party's, which may be nullptr. */
struct key_label key_label_suffix(const json_t *object, const char *field, const json_t *party);
/* The same for {"name", "name_member"}, or nullptr. */
struct key_label key_label_given(const json_t *named);

#endif
