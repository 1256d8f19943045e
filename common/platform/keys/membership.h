/*
 * membership - the validators of one epoch: their set, and the cards that say who and where
 * they are.
 *
 * With them go the namespaces that were made since genesis: each begins with an epoch.
 *
 * Plain data. Genesis has those of epoch 1. A validator's index is its place among the cards,
 * which are in the order of their ids, and holds for this epoch only (EPOCH 3).
 *
 * Consensus writes those in force into its node's run directory, and the node's other services read
 * them there, again when they change. A service that keeps things by the validators' numbers may
 * start anew instead where these have moved.
 */
#ifndef APM2_MEMBERSHIP_H
#define APM2_MEMBERSHIP_H

#include "common/platform/keys/genesis.h"
#include "common/pure/feed/feed.h"
#include "common/pure/ledger/ledger.h"

#define MEMBERSHIP_FILE "validators.json"

struct made_space {
    char name[ID_BYTES_MAX + 1];
    uint64_t height; /* of the block that made it */
};

struct membership {
    uint32_t n; /* validators */
    struct card cards[VALIDATORS_MAX];
    struct validator_set set;
    uint64_t recovered_height; /* T0 last recovered the cluster there (EPOCH 7); 0: never */
    uint32_t n_spaces;
    struct made_space spaces[NAMESPACES_MAX]; /* without those of genesis */
    uint32_t n_wall_clocks;
    char wall_clocks[NAMESPACES_MAX][ID_BYTES_MAX + 1]; /* namespaces that go by them */
    struct feed_keys ever;                              /* of all validators since genesis */
    bool has_unlisted_key; /* one of these is neither in the ledger nor on a present card */
};

/* Of epoch 1. */
void membership_of_genesis(const struct genesis *genesis, struct membership *ret_membership);

/* Who has this key now: a validator, or a guest in a place above `n`. VALIDATORS_MAX: nobody. What
 * began in another epoch has to ask for the key, because numbers pass to others (EPOCH 3). */
uint32_t membership_index_of(const struct membership *membership, const struct key *key);

/* Whether both have the same cards, guests included: a card's signature covers all of it, and one
 * that is not known yet has none. */
bool membership_is_alike(const struct membership *a, const struct membership *b);

/* Leaves an equal file alone. */
[[nodiscard]] enum apm_err membership_write(const char *run_dir,
                                            const struct membership *membership);

/* What a service works with, and how it notices that this is no longer true. */
struct membership_view {
    struct membership members;
    const struct genesis *genesis; /* the caller's */
    char path[256];
    struct file_stamp {
        int64_t written_ns;
        uint64_t inode; /* each write makes a new file: the clock may not have moved between two */
    } stamp;            /* zero: there is none */
    uint64_t looked_ms;
};

/* From the file, or from genesis while there is none. */
void membership_follow(const char *run_dir, const struct genesis *genesis,
                       struct membership_view *ret_view);
/* Looks about once a second. True: another epoch is in force, another namespace or key is known, or
 * a validator is at another address: follow them anew. */
bool membership_has_changed(struct membership_view *view, uint64_t now_ms);

/* {"keys": [...], "threshold": N}, as files and answers have it. */
json_t *t0_to_json(const struct t0_set *t0);
#endif
