/* feed_sign - a feed's head as its author signs it. */
#ifndef APM2_TESTS_FEED_SIGN_H
#define APM2_TESTS_FEED_SIGN_H

#include <sodium.h>

#include "common/pure/base/must.h"
#include "common/pure/feed/feed.h"

/* Returns the length of the record. */
static inline size_t feed_sign(const struct wire_feed_head *head, const struct hash *chain,
                               const uint8_t secret[64], uint8_t out[FEED_HEAD_BYTES_MAX])
{
    uint8_t statement[FEED_STATEMENT_BYTES];
    struct sig sig;
    size_t n = feed_head_encode(head, out);
    size_t size = feed_head_statement(chain, span_of(out, n), statement);

    MUST(crypto_sign_detached(sig.b, nullptr, statement, size, secret) == 0);
    feed_head_seal(out, n, &sig);
    return n;
}

#endif
