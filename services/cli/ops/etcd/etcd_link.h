/*
 * etcd_link - the connection to the JSON API of the etcd that keys move from or to.
 *
 * It signs in again when its token ends, and repeats a request while etcd restarts or elects a
 * leader. Every request must therefore be safe to repeat.
 */
#ifndef APM2_ETCD_LINK_H
#define APM2_ETCD_LINK_H

#include <jansson.h>
#include <openssl/bio.h>

#include "common/platform/net/http_client.h"
#include "services/cli/ops/base/error.h"

enum etcd_refusal {
    ETCD_REFUSAL_NONE, /* or one that needs no special treatment */
    ETCD_REFUSAL_FOR_NOW,
    ETCD_REFUSAL_TOKEN,
    ETCD_REFUSAL_NO_USERS,
    ETCD_REFUSAL_SIGN_IN,
    ETCD_REFUSAL_PERMISSION,
    ETCD_REFUSAL_LARGE_ANSWER, /* etcd 3.4 sends 4 MiB as JSON, and we take 64 MiB */
    ETCD_REFUSAL_LARGE_REQUEST,
    ETCD_REFUSAL_OPERATIONS,
    ETCD_REFUSAL_NO_SPACE,
    ETCD_REFUSAL_COMPACTED,
    ETCD_REFUSAL_FUTURE,
    ETCD_REFUSAL_LEASE_EXISTS,
};

/* Zeroed, it is closed. */
struct etcd_link {
    char *host, *port;
    bool is_tls;
    bool is_another;                    /* it borrows the address and the certificates */
    BIO *authority, *certificate, *key; /* the texts of those files; nullptr: not given */
    const char *user;                   /* as in ETCDCTL_USER; nullptr: none signs in */
    char *token;
    struct http_peer peer;
    char cluster_id[24];       /* empty until etcd has answered */
    enum etcd_refusal refusal; /* of the last request */
};

/* Files, of which each may be nullptr. */
struct etcd_tls {
    const char *authority, *certificate, *key;
};

/* It signs in as ETCDCTL_USER. Close it in any case. */
[[nodiscard]] enum apm_err etcd_link_open(const struct etcd_tls *tls, const char *url,
                                          struct etcd_link *link, struct command_error *ret_error);
/* A further connection to the same etcd, for another thread. Close it before the original. */
struct etcd_link etcd_link_another(const struct etcd_link *original);
void etcd_link_close(struct etcd_link *link);

/* Posts to /v3/PATH, and consumes the request. nullptr: it has failed, or *ret_error was set
 * before.
 */
json_t *etcd_link_call(struct etcd_link *link, const char *path, json_t *request,
                       struct command_error *ret_error);
/* Did the last request fail for this reason? If so, the error is cleared. */
bool etcd_link_excuse(const struct etcd_link *link, enum etcd_refusal refusal,
                      struct command_error *error);

/* How many more bytes etcd's quota allows. UINT64_MAX: its metrics do not tell. */
uint64_t etcd_link_free_bytes(struct etcd_link *link);

/* ---- etcd's forms of values in JSON ---- */

int64_t etcd_link_number(const json_t *object, const char *name);
uint64_t etcd_link_revision(const json_t *answer);
json_t *etcd_link_of_number(int64_t number);
json_t *etcd_link_of_bytes(struct span bytes);
/* Replaces the buffer's content with the member's bytes, and returns them. */
struct span etcd_link_bytes(const json_t *object, const char *name, struct buf *room,
                            struct command_error *ret_error);

#endif
