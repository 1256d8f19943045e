/*
 * charter - a consortium's file, with its keys read and one grant for each member and prefix.
 *
 * docs/consortium.md describes the file. Each part remembers its `place` there, such as
 * "shared[2]", for messages. All texts live as long as the charter.
 */
#ifndef APM2_CLI_CHARTER_H
#define APM2_CLI_CHARTER_H

#include "services/cli/ops/approval/policy_form.h"
#include "services/cli/consortium/terms.h"
#include "services/cli/line/say.h"

#define CHARTER_MEMBERS_MAX 1024u
#define CHARTER_GRANTS_MAX 4096u
#define CHARTER_TYPES_MAX 256u
#define CHARTER_MEMBER_MARK "{member}"
/* An export names a member so, followed by the first digits of its key, if it finds no better name.
 */
#define CHARTER_PLACEHOLDER "member-"
/* Validators write observations there without a key, so it cannot be private. */
#define CHARTER_NODES_PREFIX "node/"

struct charter_member {
    const char *name, *place;
    struct key key; /* zero: it has no grants, but perhaps approvers or validators */
    uint32_t n_validators, n_t0_keys;
    const char *validators[VALIDATORS_MAX];
    struct key t0_keys[T0_KEYS_MAX];
};

enum grant_kind { GRANT_PRIVATE, GRANT_SHARED, GRANT_REQUESTER, GRANT_SEAT, GRANT_READER };

struct charter_grant {
    enum grant_kind kind;
    const char *place;
    const char *member; /* "": an approver or a reader outside all members */
    struct key key;
    const char *key_name; /* "": none */
    bool renames;         /* the file states that name; otherwise it is only for a nameless key */
    struct terms terms;
};

struct charter_type {
    const char *place, *prefix;
    struct definition *definition; /* nullptr: it is the policy */
    struct policy_form policy;
};

struct charter {
    const char *path, *space;
    const char *private_key_place; /* one that names a private key's file; nullptr: none does */
    uint32_t n_members, n_grants, n_types;
    struct charter_member members[CHARTER_MEMBERS_MAX];
    struct charter_grant grants[CHARTER_GRANTS_MAX];
    struct charter_type types[CHARTER_TYPES_MAX];
    json_t *kept; /* owns the texts */
};

[[nodiscard]] enum apm_err charter_read(const char *path, struct charter **ret_charter,
                                        struct command_error *ret_error);
/* The same for the file's text. Other files are found relative to `path`, which is borrowed. */
[[nodiscard]] enum apm_err charter_parse(const char *path, struct span text,
                                         struct charter **ret_charter,
                                         struct command_error *ret_error);
void charter_destroy(struct charter **charter);

/* nullptr: the file has none. */
const struct charter_member *charter_member(const struct charter *charter, const char *name);
const struct charter_type *charter_type(const struct charter *charter, const char *prefix);

/* Fills in a BAD_INPUT that names the file and the place, and returns false. */
bool charter_refuse(const struct charter *charter, struct command_error *ret_error,
                    const char *place, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* The last step of reading: refuses parts that contradict each other. */
bool charter_check(struct charter *charter, struct command_error *ret_error);

#endif
