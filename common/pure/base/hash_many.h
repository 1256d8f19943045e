/*
 * hash_many - the digests of hash.h for several inputs at once.
 *
 * Pure. With AVX2, each of four vector lanes hashes an input of its own, at less than half the
 * cost. No library in Debian does that. On other processors libsodium hashes them one by one.
 */
#ifndef APM2_HASH_MANY_H
#define APM2_HASH_MANY_H

#include "common/pure/base/hash.h"

#define HASH_MANY_PREFIX_MAX 128u

/* ret_hashes[i] is hash_bytes of the prefix followed by inputs[i]. A tag with its zero byte as the
 * prefix gives hash_tagged. The outputs must not overlap the inputs. */
void hash_many(struct span prefix, const struct span *inputs, size_t n, struct hash *ret_hashes);

#endif
