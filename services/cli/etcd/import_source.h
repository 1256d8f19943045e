/*
 * import_source - the etcd that is imported, read through its JSON API.
 */
#ifndef APM2_IMPORT_SOURCE_H
#define APM2_IMPORT_SOURCE_H

#include <jansson.h>
#include <openssl/bio.h>

#include "common/platform/net/http_client.h"
#include "services/cli/line/say.h"

/* Zeroed, it is closed. */
struct import_source {
    char *host, *port;
    bool is_tls;
    BIO *authority, *certificate, *key; /* the texts of the options --etcd-*; NULL: not given */
    char *token;                        /* NULL: no user has signed in */
    struct http_peer peer;
};

/* With the options --etcd-*, and ETCDCTL_USER. Close it in any case. */
WARN_UNUSED enum apm_err import_source_open(const struct invocation *invocation, const char *url,
                                            struct import_source *source,
                                            struct command_error *ret_error);
void import_source_close(struct import_source *source);

/* Posts to /v3/PATH, and consumes the request. NULL: it has failed, with TOO_LARGE if the answer
 * exceeds the 4 MiB that etcd 3.4 sends as JSON, or 64 MiB. */
json_t *import_source_call(struct import_source *source, const char *path, json_t *request,
                           struct command_error *ret_error);

#endif
