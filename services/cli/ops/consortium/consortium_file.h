/*
 * consortium_file - a consortium's file in parsed form. The keys that it names are loaded, and
 * each entry is expanded into one grant for each member or key that the entry applies to.
 *
 * docs/reference/consortium.md describes the format. `apm2 namespace plan` reads the file with
 * consortium_file_read, and passes it to plan_make (plan.h). Each member, grant and type keeps
 * its `place` in the file, such as "shared[2]", for messages. All strings live as long as the
 * struct.
 */
#ifndef APM2_CLI_CONSORTIUM_FILE_H
#define APM2_CLI_CONSORTIUM_FILE_H

#include "services/cli/ops/approval/policy_form.h"
#include "services/cli/ops/consortium/terms.h"
#include "services/cli/ops/base/error.h"

#define CONSORTIUM_MEMBERS_MAX 1024u
#define CONSORTIUM_GRANTS_MAX 4096u
#define CONSORTIUM_TYPES_MAX 256u
/* In an entry's prefix, this stands for the name of each member that gets the grant. */
#define MEMBER_PLACEHOLDER "{member}"
/* If the export finds no name for a member, it uses this text and the first hex digits of the
 * member's key. */
#define INVENTED_NAME_PREFIX "member-"
/* Validators write observations below this prefix without a key, so it cannot be private. */
#define CONSORTIUM_NODES_PREFIX "node/"

struct file_member {
    const char *name, *place;
    /* Zero if the file says `none`. Such a member gets no grants, but may have approvers or
     * validators. */
    struct key key;
    uint32_t n_validators, n_t0_keys;
    const char *validators[VALIDATORS_MAX];
    struct key t0_keys[T0_KEYS_MAX];
};

/* The part of the file that a grant comes from: `private`, `shared`, a policy's requesters, a
 * policy's approvers (GRANT_SEAT), or `readers`. */
enum grant_kind { GRANT_PRIVATE, GRANT_SHARED, GRANT_REQUESTER, GRANT_SEAT, GRANT_READER };

struct file_grant {
    enum grant_kind kind;
    const char *place;
    const char *member; /* "": an approver or a reader that belongs to no member */
    struct key key;
    const char *key_name; /* the name to give the key if it has none; may be "" */
    bool renames;         /* the file says NAME=KEY, so key_name replaces an existing name */
    struct terms terms;
};

/* One of the file's `types` or `policies`. */
struct file_type {
    const char *place, *prefix;
    struct definition *definition; /* nullptr: the type is a policy, which `policy` describes */
    struct policy_form policy;
};

struct consortium_file {
    const char *path, *space;      /* `space` is the namespace's name */
    const char *private_key_place; /* a place that names a private key's file; nullptr: none */
    uint32_t n_members, n_grants, n_types;
    struct file_member members[CONSORTIUM_MEMBERS_MAX];
    struct file_grant grants[CONSORTIUM_GRANTS_MAX];
    struct file_type types[CONSORTIUM_TYPES_MAX];
    json_t *texts; /* owns the strings */
};

[[nodiscard]] enum apm_err consortium_file_read(const char *path, struct consortium_file **ret_file,
                                                struct command_error *ret_error);
/* Like consortium_file_read, for a text that is already in memory. The result borrows `path`. Key
 * files and definitions that the text names are looked up relative to that path. */
[[nodiscard]] enum apm_err consortium_file_parse(const char *path, struct span text,
                                                 struct consortium_file **ret_file,
                                                 struct command_error *ret_error);
void consortium_file_destroy(struct consortium_file **file);

/* These return nullptr if the file has no such member or type. */
const struct file_member *file_find_member(const struct consortium_file *file, const char *name);
const struct file_type *file_find_type(const struct consortium_file *file, const char *prefix);

/* Fills in a BAD_INPUT error that names the file and the place, and returns false. */
bool file_refuse(const struct consortium_file *file, struct command_error *ret_error,
                 const char *place, const char *format, ...) __attribute__((format(printf, 4, 5)));

/* The last step of parsing. It refuses parts of the file that contradict each other. It also fills
 * in the member of an approver whose key the file lists under a member elsewhere. */
bool consortium_file_check(struct consortium_file *file, struct command_error *ret_error);

#endif
