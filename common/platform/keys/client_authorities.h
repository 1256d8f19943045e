/*
 * client_authorities - the certificate authorities that vouch for a gateway's caller, and the
 * name that its client certificates have. All certificates here are in DER.
 */
#ifndef APM2_CLIENT_AUTHORITIES_H
#define APM2_CLIENT_AUTHORITIES_H

#include "common/platform/keys/client_name.h"

#define CLIENT_AUTHORITIES_MAX 8u
#define CLIENT_AUTHORITIES_BYTES_MAX 12288u
#define CLIENT_CHAIN_MAX 8u

/* Zeroed, it has none. Set the name before adding any. */
struct client_authorities {
    struct client_name name;
    uint32_t n;
    struct hash ids[CLIENT_AUTHORITIES_MAX]; /* each stands for the name and one authority */
    size_t ends[CLIENT_AUTHORITIES_MAX];
    uint8_t bytes[CLIENT_AUTHORITIES_BYTES_MAX];
};

/* What a client has shown: its own certificate, and then any intermediates. */
struct client_chain {
    uint32_t n;
    struct span list[CLIENT_CHAIN_MAX];
};

struct client_verdict {
    const char *flaw; /* static; nullptr: it is accepted */
    bool is_issued;   /* the chain leads to one of the authorities, at least by its names */
    struct hash id;
    uint64_t ends_ms; /* when the first certificate on the path expires, in Unix time */
};

/* False: there is no room. */
bool client_authorities_add(struct client_authorities *authorities, struct span certificate);
struct span client_authorities_at(const struct client_authorities *authorities, uint32_t i);
bool client_authorities_have(const struct client_authorities *authorities, const struct hash *id);

/* Checks the signatures, dates, constraints and usages for a TLS client, but not the name. */
struct client_verdict client_authorities_verify(const struct client_authorities *authorities,
                                                const struct client_chain *chain, uint64_t now_ms);

#endif
