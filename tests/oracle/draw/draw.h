/*
 * draw - random events that fit the model's present state often enough to be applied.
 *
 * An event follows from its own seed and from that state. It picks existing entries by a hash of
 * their names, so it mostly stays the same while a shrinker removes other events.
 */
#ifndef APM2_ORACLE_DRAW_H
#define APM2_ORACLE_DRAW_H

#include "tests/oracle/model/model.h"
#include "tests/sim/world/rng.h"

/* Times are mostly multiples of this, so that ends often fall exactly on a block. */
#define TICK_MS 500u
/* The numbers of keys for key_numbered. Actors have the lowest. */
#define FIRST_T0_KEY 200u
#define FIRST_VALIDATOR_KEY 210u
#define N_VALIDATORS 4u
/* Numbered keys belong to these companies in turn. All other keys belong to one more. */
#define N_COMPANIES 3u

/* What all events of a run have in common. Small numbers make them meet one another. */
struct flavour {
    uint64_t seed;
    uint32_t theme, n_keys, n_names, n_ids, n_types;
    uint32_t narrowness;       /* one in so many grants has few rights, and as many have a prefix */
    uint32_t quotas, sessions; /* likewise for grants with a quota, and leases with a session */
    uint32_t oddity;           /* one in so many choices is a careless one */
    bool fills_tables;         /* see greed.c */
    bool floods_versions;      /* with definitions so large that few of them fill a namespace */
    bool has_locks;            /* see locks.c */
    bool may_bar_votes;        /* with `veto` and `own_member`, which older rules refuse */
    enum { JOINT_NONE, JOINT_ANYHOW, JOINT_RIVALS } joint; /* see members.c */
};

/* Never draw twice in one expression: compilers differ in the order of evaluation. */
struct draw {
    struct rng rng;
    uint64_t seed;
    const struct flavour *flavour;
    const struct model *model; /* before the block */
    uint64_t time_ms;          /* of the block */
    uint32_t round;            /* of a crowd, from 1. Otherwise 0. */

    /* A kind of event may replace these by better ones. */
    struct span space_name;
    uint32_t space;
    struct key signer;

    /* Of the last event about a lease, which may be in this block. */
    struct span last_resource;
    struct hash last_lease;
    struct hash last_version; /* the digest of the one before in a crowd of versions */

    struct key seen_key; /* in a request that is not ordered yet; zero: none */
};

static inline uint32_t draw_below(struct draw *draw, uint32_t n)
{
    return rng_below(&draw->rng, n);
}

static inline bool draw_one_in(struct draw *draw, uint32_t n)
{
    return draw_below(draw, n) == 0;
}

static inline bool draw_oddity(struct draw *draw)
{
    return draw_one_in(draw, draw->flavour->oddity);
}

#define DRAW_TEXT(draw, ...)                                                                       \
    span_of_text((const char *[]){                                                                 \
        __VA_ARGS__}[draw_below(draw, N_ELEMENTS(((const char *[]){__VA_ARGS__})))])

/* Sets `picked` to a random entry of this namespace for which the condition holds, or to nullptr.
 * `name` and `condition` speak of the entry as `it`. */
#define PICK(picked, draw, table, name, condition)                                                 \
    do {                                                                                           \
        uint64_t best = 0;                                                                         \
        (picked) = nullptr;                                                                        \
        EACH (it, (draw)->model->table)                                                            \
            if (it->space == (draw)->space && (condition) && draw_beats(draw, name, &best))        \
                (picked) = it;                                                                     \
    } while (0)

bool draw_beats(const struct draw *draw, struct span name, uint64_t *best);
__attribute__((format(printf, 1, 2))) struct span text_of(const char *format, ...);
struct key key_numbered(uint32_t number);
struct key draw_key(struct draw *draw);
/* Mostly makes the key, or its successor, the signer. */
void draw_sign_as(struct draw *draw, const struct key *key);
uint64_t draw_duration(struct draw *draw);
struct span draw_name(struct draw *draw);
struct span draw_prefix(struct draw *draw);
struct span draw_type_prefix(struct draw *draw);
/* What a grant or an amendment may ask for. */
struct payload_CapabilityGranted draw_terms(struct draw *draw);
/* Mostly that lease, and then its issuer signs. */
void draw_lease(struct draw *draw, struct span *ret_resource, struct hash *ret_id);

struct wire_event draw_encode(const struct draw *draw, enum event_type type,
                              const union event_payload *payload);

struct wire_event draw_encode_edits(struct draw *draw, const struct object_edits *list,
                                    bool is_small);

bool key_is_numbered(const struct key *key);
struct span company_of_key(const struct key *key);
struct span company_of_private_name(struct span name);
const char *private_prefix_of_key(const struct key *key);
/* Fits a drawn grant or rotation to the run's members, and to the signer. */
struct wire_event draw_adapt_to_members(struct draw *draw, struct wire_event event);
/* T0 gives a member's capability to another key, or revokes a worker's. */
struct wire_event draw_loss_of(struct draw *draw, const struct model_capability *held);
/* For a bundle whose signer was drawn as T0. It is mostly right. */
struct wire_event draw_root_approval(struct draw *draw, struct payload_RootActsApproved asked);

/* X(name, the size of a crowd of this kind, weights). A run has one theme, and each theme has a
 * column of weights: everything, heirs, queues, transactions and approvals. */
#define N_THEMES 5u
#define THEME_APPROVALS 4u
#define DRAWN_KINDS(X)                                                                             \
    X(issue, 0, 10, 20, 4, 2, 2)                                                                   \
    X(await, 600, 6, 5, 14, 0, 0)                                                                  \
    X(renewal, 0, 6, 1, 8, 0, 0)                                                                   \
    X(release, 0, 4, 3, 3, 1, 1)                                                                   \
    X(claim, 0, 5, 1, 8, 0, 0)                                                                     \
    X(grant, 70, 10, 12, 2, 2, 1)                                                                  \
    X(revocation, 0, 3, 5, 1, 1, 2)                                                                \
    X(amendment, 0, 5, 6, 3, 1, 2)                                                                 \
    X(rotation, 10, 2, 1, 1, 0, 3)                                                                 \
    X(key_name, 0, 1, 1, 0, 0, 0)                                                                  \
    X(assignment_to_member, 0, 2, 2, 1, 1, 1)                                                      \
    X(choice_of_reads, 0, 2, 2, 1, 2, 1)                                                           \
    X(put, 40, 6, 2, 1, 10, 0)                                                                     \
    X(transaction, 0, 8, 0, 0, 14, 1)                                                              \
    X(definition, 0, 4, 0, 0, 1, 4)                                                                \
    X(versions, 90, 1, 0, 0, 0, 2)                                                                 \
    X(consent, 0, 3, 0, 0, 0, 6)                                                                   \
    X(seat, 0, 3, 0, 0, 0, 4)                                                                      \
    X(step, 0, 20, 0, 0, 3, 60)                                                                    \
    X(parameter, 0, 2, 0, 1, 0, 1)                                                                 \
    X(namespace, 0, 1, 1, 0, 0, 0)

struct drawn_kind {
    struct wire_event (*draw)(struct draw *draw);
    uint32_t crowd, weights[N_THEMES];
};

struct flavour flavour_draw(struct rng *rng);
const struct drawn_kind *flavour_draw_kind(const struct flavour *flavour, struct rng *rng);
/* Sets the namespace, and a signer that mostly holds a capability there. */
void draw_begin(struct draw *draw, uint32_t space);

#define DRAWN_KIND(name, ...) struct wire_event draw_##name(struct draw *draw);
DRAWN_KINDS(DRAWN_KIND)
#undef DRAWN_KIND
/* Only for runs whose tables are small enough to be filled. */
struct wire_event draw_greed(struct draw *draw);
/* Only for runs with locks. */
struct wire_event draw_contention(struct draw *draw);
struct wire_event draw_recall(struct draw *draw);

#endif
