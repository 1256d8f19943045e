/*
 * validator_set - the part of the state that says who the validators are.
 *
 * It is apart from state.h because few files need it. validator.h and recovered.h change it.
 */
#ifndef APM2_AUTHORITY_VALIDATOR_SET_H
#define APM2_AUTHORITY_VALIDATOR_SET_H

#include "services/consensus/authority/state/state.h"

/* A candidate has caught up if it names one of so many newest blocks. */
#define RECENT_BLOCKS 1000u

/* What may not come back: keys, and whatever a change has named as `replaces`, or its approvals
 * would be good a second time. The oldest is forgotten for a new one, but not while an approval may
 * still name it. */
#define FORMER_VALIDATORS_MAX 4096u

struct former {
    /* A validator's or a candidate's; zero: none went. From RULES_VOIDING on, a T0 set has
     * joint_root_key here. */
    struct key key;
    struct hash replaced; /* the instance of a card, or the digest of a T0 set */
    uint64_t retired_at_ms;
};

/* A card, and what of it counts for the protocol. A recovery's proof holds no cards, so the
 * validators that it adds are *bare*: they have no card, and an id only if a validator had it
 * before. */
struct validator {
    struct name id;
    struct member member;
    uint64_t expires_at_ms; /* a candidate's: it takes its place before, or never; else 0 */
    uint32_t card_size;
    uint8_t card[CARD_BYTES_MAX]; /* a card record */
};

/* The proposals that T0 has voided (governance/voids.h), in that order. */
#define VOIDS_MAX 1024u

struct voids {
    uint32_t n;
    struct voided {
        struct hash proposal;
        uint64_t at_ms;
    } list[VOIDS_MAX];
};

struct validators {
    uint64_t version; /* counts the changes */
    uint32_t n, n_candidates;
    uint64_t n_former; /* ever */
    struct validator
        list[VALIDATORS_MAX]; /* in the order of their ids, as far as these are known */
    struct validator candidates[CANDIDATES_MAX];
    struct former former[FORMER_VALIDATORS_MAX]; /* a ring */
    struct voids voids;
    struct t0_set t0;
    bool has_new_t0;                   /* by the last change of the set */
    uint32_t newcomer;                 /* likewise: as in struct members */
    uint64_t height, time_ms;          /* of the newest executed block */
    struct hash recent[RECENT_BLOCKS]; /* ids of the newest blocks, by height */
};

/* See recovered.h. */
struct recovered {
    bool is_open;       /* a recovery was taken up, and no block has begun since */
    bool raises_tokens; /* it names rules 3 or later */

    /* As the last block left them, while is_open. */
    struct hash root;
    struct changeable_parameters parameters;
    struct validators validators;
};

#endif
