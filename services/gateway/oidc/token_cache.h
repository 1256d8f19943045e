/*
 * token_cache - tokens that have passed all checks, so that a repeat costs one comparison.
 *
 * No I/O. It has a fixed number of places. Clear it whenever the callers or an issuer's keys
 * change.
 */
#ifndef APM2_GATEWAY_TOKEN_CACHE_H
#define APM2_GATEWAY_TOKEN_CACHE_H

#include "common/pure/base/ids.h"

#define TOKEN_CACHE_SETS 1024u
#define TOKEN_CACHE_WAYS 4u

struct token_meaning {
    struct caller *caller;
    const char *subject;
    uint64_t ends_ms;       /* Unix time */
    struct hash credential; /* of the caller's rule that it matches */
};

/* Zeroed, it is empty. Give it a random key. */
struct token_cache {
    uint8_t key[16];
    struct cached_token *sets[TOKEN_CACHE_SETS][TOKEN_CACHE_WAYS]; /* each with its newest first */
};

/* Both results are valid until the cache changes. nullptr: it is not there, or has expired. */
const struct token_meaning *token_cache_find(const struct token_cache *cache, struct span token,
                                             uint64_t now_ms);
const struct token_meaning *token_cache_add(struct token_cache *cache, struct span token,
                                            const struct token_meaning *meaning);
void token_cache_clear(struct token_cache *cache);

#endif
