/*
 * caller_file - what a gateway knows of one caller, in its folder of callers.
 *
 *   NAME.json  the caller is in force; written here
 *   NAME.pem   its actor's key
 *   NAME.off   like NAME.json, while it is being added or revoked: its capability may exist
 *
 * The folder is flat, so that a copy of it fits into a Kubernetes Secret.
 */
#ifndef APM2_CALLER_FILE_H
#define APM2_CALLER_FILE_H

#include <dirent.h>
#include <jansson.h>

#include "common/platform/keys/caller_grants.h"
#include "common/platform/keys/client_authorities.h"
#include "common/platform/os/explain.h"
#include "common/pure/etcd/key_rights.h"
#include "common/platform/keys/rule_risks.h"

#define CALLER_NAME_MAX 40u
/* Each has a thread and connections of its own while it is in use. */
#define CALLERS_MAX 100u

#define CALLER_IN_FORCE ".json"
#define CALLER_KEY ".pem"
#define CALLER_OFF ".off"

#define CALLER_FORMER_MAX 32u

struct caller_credential {
    bool is_certificate;
    struct hash hash; /* as `credential` below, or an id of struct client_authorities */
};

struct caller_file {
    char name[CALLER_NAME_MAX + 1];
    char space[ID_BYTES_MAX + 1];
    struct caller_grants grants;
    struct key_rights key_rights;
    struct oidc_rule oidc; /* if it has one, `credential` is oidc_rule_hash */
    uint64_t added_ms;     /* Unix time; 0: it is not known. See token_match.h. */
    uint64_t ends_ms;      /* when its capabilities were last known to expire; 0: never */
    bool is_voter;         /* it was added as one; files of 0.4.0 do not say */
    bool allows_login;
    uint64_t login_max_ms; /* how long a login may last with its extensions; 0: it gets none */
    bool has_certificate;
    struct hash credential; /* the certificate's SHA-256 fingerprint, or caller_token_hash */
    struct caller_credential previous; /* after a rotation with an overlap */
    uint64_t previous_until_ms;        /* Unix time; 0: there is none */
    struct oidc_rule previous_oidc;    /* if `previous` is a rule's hash */
    /* If there are any, they stand in place of the fingerprint, which is then zero. */
    struct client_authorities authorities, previous_authorities;
    /* Other capabilities of its key, from renewals. Leases may still count for them. */
    char former[CALLER_FORMER_MAX][ID_BYTES_MAX + 1];
    uint32_t n_former;
};

/* The Unix time from which the caller no longer takes the credential. 0: it never did. */
uint64_t caller_file_accepts_until(const struct caller_file *file,
                                   const struct caller_credential *credential);

/* Leaves what a gateway serves of the file. It drops an earlier rule that admits strangers, and
 * confines a voter that was added without a prefix. False: its present rule admits strangers. */
bool caller_file_screen(struct caller_file *file, struct rule_risk *ret_risk);

/* False: it is no UTF-8, is too long, or is one too many. */
bool caller_file_add_key_right(struct caller_file *file, const char *beginning, bool may_write);
/* Adds "etcd_read" and "etcd_write" to the object, if the caller has such rights. */
void caller_file_describe_key_rights(const struct caller_file *file, json_t *object);

/* Letters, digits, '-' and '_', beginning with a letter or digit. */
bool caller_name_is_valid(const char *name);

/* A token is 192 random bits, so a fast hash protects it. */
#define CALLER_TOKEN_BEGINNING "apm2_"
#define CALLER_TOKEN_BYTES 54u /* with its final 0 */
void caller_token_new(char ret_token[CALLER_TOKEN_BYTES]);
struct hash caller_token_hash(struct span token);

/* Free it with free(). */
char *caller_path(const char *dir, const char *name, const char *ending);

/* The next name in the open folder whose file has this ending. False: there is no more. */
bool caller_next_name(DIR *dir, const char *ending, char ret_name[CALLER_NAME_MAX + 1]);

/* The errors of json_input_file, or CONFIG. The detail begins with the path. */
[[nodiscard]] enum apm_err caller_file_read(const char *path, const char *name,
                                            struct caller_file *ret_file,
                                            struct error_detail *ret_detail);
/* The file's text. Free it with free(). */
char *caller_file_text(const struct caller_file *file);

#endif
