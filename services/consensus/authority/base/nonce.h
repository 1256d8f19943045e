/*
 * nonce - which (actor, nonce) pairs are used: each lets one bundle take effect.
 *
 * Pure. A nonce is any 64-bit number. A pair is used from the block that holds its
 * bundle until the bundle's expiry height has passed: from then on no block can hold
 * the bundle again, so there is nothing left to remember. A repeat that expires later
 * keeps the pair used for as long.
 *
 * From RULES_LASTING_REQUESTS on, a pair whose expiry height is a multiple of bundle_request_stride
 * *lasts*: it stays used for another hour of block time, because a busy cluster passes an expiry
 * within a minute. Clients give such an expiry to bundles with a request id. If more than
 * nonces_lasting_max pairs would last, the oldest end early.
 *
 * Never full: a block uses BLOCK_BUNDLES_MAX pairs at most, and expiry heights are at
 * most heights_max ahead, so there is room for every pair that can be in use. Nobody
 * can take room from others. However many pairs expire at one height, each block frees
 * a bounded number of them.
 */
#ifndef APM2_AUTHORITY_NONCE_H
#define APM2_AUTHORITY_NONCE_H

#include "common/pure/base/limits.h"
#include "common/pure/event/bundle.h"
#include "services/consensus/authority/base/codec.h"

/* A number that an actor has chosen. The actor stands here by the first bytes of its key, so that
 * its uses outlive it: a bundle takes effect once, even if its actor is gone and comes again.
 * Nobody finds a second key that begins with the same 8 bytes as another's. */
struct nonce_pair {
    uint64_t nonce;
    uint64_t actor;
};

static inline struct nonce_pair nonce_pair_of(const struct key *actor, uint64_t nonce)
{
    struct nonce_pair pair = {.nonce = nonce};

    memcpy(&pair.actor, actor->b, sizeof(pair.actor));
    return pair;
}

struct nonce_use {
    uint64_t nonce; /* as in nonce_pair: the index compares the two */
    uint64_t actor;
    uint32_t next;          /* in its list */
    uint32_t expiry_height; /* its last 32 bits: all that are here are near one another */
    uint64_t first_height;  /* of the first block with a bundle of the pair */
};
#define NONCE_PAIR_BYTES offsetof(struct nonce_use, next)

struct nonce_list {
    uint32_t n;
    uint32_t first, last; /* meaningless when n is 0 */
    uint32_t weight;      /* the lasting uses that it has ever got; a saved state may hold fewer */
};

constexpr unsigned NONCE_MINUTE_MS = 60000;
constexpr unsigned NONCE_LASTING_MINUTES = 60;

/* The lasting uses that have expired within one minute of block time. */
struct nonce_minute {
    struct nonce_list list;
    uint64_t number;
    uint64_t last_height;
};

struct nonces {
    struct nonce_use *uses; /* nonces_capacity() of them */
    struct slot_index index;
    struct nonce_list *heights; /* heights_max + 1, by expiry height modulo that */
    uint32_t heights_max;
    uint64_t height;           /* of the newest block */
    struct nonce_list expired; /* to be freed */
    struct nonce_list free;
    uint32_t n_touched; /* uses beyond were never needed */

    uint64_t lasting_from; /* pairs with a lower expiry height do not last, or no longer; 0: none */
    struct nonce_minute minutes[NONCE_LASTING_MINUTES + 1]; /* the oldest first */
    uint32_t n_minutes;
};

static inline uint32_t nonces_lasting_max(uint32_t heights_max)
{
    return heights_max * (BLOCK_BUNDLES_MAX / 8);
}

static inline uint32_t nonces_capacity(uint32_t heights_max)
{
    return (heights_max + 1) * BLOCK_BUNDLES_MAX + nonces_lasting_max(heights_max);
}

/* Would a bundle in the block at `height`, the newest one or a later one, be a repeat? */
bool nonce_is_used(const struct nonces *nonces, struct nonce_pair pair, uint64_t height);

/* The block whose bundle took effect, the first with this pair; 0: it may be used again. */
uint64_t nonce_first_height(const struct nonces *nonces, struct nonce_pair pair);

/* The next block begins: what expired with the last one goes. */
void nonces_advance(struct nonces *nonces, uint64_t time_ms);
/* Before the first block of RULES_LASTING_REQUESTS. */
void nonces_begin_lasting(struct nonces *nonces);

struct nonce_bundle {
    struct key actor;
    uint64_t nonce;
    uint64_t expiry_height; /* within heights_max of the newest block's (MUST) */
};

/* The newest block holds this bundle, the first with its pair or a repeat. */
void nonce_use(struct nonces *nonces, const struct nonce_bundle *bundle);

/* The pairs in use, by expiry height and then by arrival. Their slots decide nothing. */
void nonces_codec(struct codec *codec, struct nonces *nonces, bool has_lasting);

#endif
