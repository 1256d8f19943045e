/*
 * consortium_file - a consortium's file in parsed form: its keys are read, and each of its entries
 * is expanded into one grant for each member.
 *
 * docs/consortium.md describes the file. `apm2 namespace plan` reads it with consortium_file_read,
 * and gives it to plan.h. Each part remembers its `place` in the file, such as "shared[2]", for
 * messages. All texts live as long as the struct.
 */
#ifndef APM2_CLI_CONSORTIUM_FILE_H
#define APM2_CLI_CONSORTIUM_FILE_H

#include "services/cli/ops/approval/policy_form.h"
#include "services/cli/ops/consortium/terms.h"
#include "services/cli/ops/base/error.h"

#define CONSORTIUM_MEMBERS_MAX 1024u
#define CONSORTIUM_GRANTS_MAX 4096u
#define CONSORTIUM_TYPES_MAX 256u
#define MEMBER_PLACEHOLDER "{member}"
/* If an export finds no name for a member, it uses this prefix and the first digits of the key. */
#define INVENTED_NAME_PREFIX "member-"
/* Validators write observations below this prefix without a key, so it cannot be private. */
#define CONSORTIUM_NODES_PREFIX "node/"

struct file_member {
    const char *name, *place;
    struct key key; /* zero: it gets no grants, but may have approvers or validators */
    uint32_t n_validators, n_t0_keys;
    const char *validators[VALIDATORS_MAX];
    struct key t0_keys[T0_KEYS_MAX];
};

/* The part of the file that a grant comes from. GRANT_SEAT is an approver's right to vote. */
enum grant_kind { GRANT_PRIVATE, GRANT_SHARED, GRANT_REQUESTER, GRANT_SEAT, GRANT_READER };

struct file_grant {
    enum grant_kind kind;
    const char *place;
    const char *member; /* "": an approver or a reader that belongs to no member */
    struct key key;
    const char *key_name; /* "": none */
    bool renames;         /* the file states this name, so it replaces an existing one */
    struct terms terms;
};

struct file_type {
    const char *place, *prefix;
    struct definition *definition; /* nullptr: the type is a policy, which `policy` describes */
    struct policy_form policy;
};

struct consortium_file {
    const char *path, *space;
    const char *private_key_place; /* a place that names a private key's file; nullptr: none */
    uint32_t n_members, n_grants, n_types;
    struct file_member members[CONSORTIUM_MEMBERS_MAX];
    struct file_grant grants[CONSORTIUM_GRANTS_MAX];
    struct file_type types[CONSORTIUM_TYPES_MAX];
    json_t *texts; /* owns the texts */
};

[[nodiscard]] enum apm_err consortium_file_read(const char *path, struct consortium_file **ret_file,
                                                struct command_error *ret_error);
/* Parses a text that is already in memory. It borrows `path`, to find other files relative to
 * it. */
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

/* The last step of reading, which refuses parts of the file that contradict each other. */
bool consortium_file_check(struct consortium_file *file, struct command_error *ret_error);

#endif
