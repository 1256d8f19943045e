/*
 * key_names - keys as people see them.
 */
#ifndef APM2_KEY_NAMES_H
#define APM2_KEY_NAMES_H

#include <jansson.h>

#include "common/pure/event/login.h"
#include "services/cli/line/command.h"

/* The names in --namespace by key in hex, as a new reference. Empty if they cannot be read. */
json_t *key_names_read(const struct invocation *invocation);

/* Looks up the names of the keys that a command prints. It reads a namespace's names when they are
 * first needed. The caller sets the first two members, and zeroes the rest. */
struct key_namer {
    const struct invocation *invocation;
    bool takes_one_node; /* for output that is one node's word itself, and may lack a quorum */
    json_t *by_space;
    bool has_failed; /* so no more logins are looked up */
};

/* The borrowed name of a key in hex, or NULL. Without `space`, --namespace counts. */
json_t *key_namer_find(struct key_namer *namer, const char *space, const char *key);
/* Logins are looked up by key. This asks for those of many objects at once, in --namespace. */
void key_namer_prepare(struct key_namer *namer, const json_t *objects, const char *field);
/* Adds "FIELD_name" to the object if its member `field` is a key with a name, and returns that. */
json_t *key_namer_add(struct key_namer *namer, json_t *object, const char *field);
/* Adds "actor_name" to a record or bundle, and "subject_name" for the key that a record is about.
 */
void key_namer_add_to_record(struct key_namer *namer, json_t *record);
/* Forgets the names. They are read again if the namer is used later. */
void key_namer_release(struct key_namer *namer);

/* "Ann Lee (3fa94c0e71b2)", or the whole key if `name` is NULL. */
struct key_label {
    char text[6 * LOGIN_NAME_BYTES + 24];
};
struct key_label key_label(const char *key, const json_t *name);
/* `, named "Ann Lee"`, or nothing if `name` is NULL. It follows a key that is shown whole. */
struct key_label key_label_suffix(const json_t *name);
/* Of {"key", "name"}. */
struct key_label key_label_of(const json_t *person);

#endif
