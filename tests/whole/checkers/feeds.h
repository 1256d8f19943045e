/*
 * feeds - all records that any node has stored, and the anchors of the ledger, as the input of the
 * model of observations (tests/oracle/observations).
 *
 * Records are noted when their author's database commits them, and stay here after the nodes have
 * dropped them. Items and claims are kept only of the tenants' namespace.
 */
#ifndef APM2_WHOLE_FEEDS_H
#define APM2_WHOLE_FEEDS_H

#include "tests/oracle/model/model.h"
#include "tests/oracle/observations/obs_model.h"
#include "tests/whole/database/tables.h"
#include "tests/whole/run/run.h"

#define ANCHORS_MAX 1000u
/* The `writer` of each report that a liar has signed with a key that has no right. */
#define FORGED_WRITER 1u

/* The records up to a signed head. The chunks of a forked feed form a tree. */
struct past_chunk {
    struct span root;
    struct past_chunk *parent, *older;
    const struct site *author;
    uint32_t n_wipes; /* of the author's database, before it stored the chunk */
    uint32_t anchor;  /* counted from 1, or OBS_UNANCHORED */
    uint64_t view;    /* the last one that had the chunk */
};

struct past_item {
    struct obs_item is;
    const struct past_chunk *chunk;
    bool is_beside_once; /* its report has a once: value, which a node may refuse */
};

struct past_claim {
    struct obs_claim is;
    const struct past_chunk *chunk;
};

struct past_id {
    const char *id;
    TABLE(struct past_item) items;
};

struct past_anchor {
    uint64_t number, validators, time_ms, horizon_ms, node_horizon_ms;
    bool is_sealed; /* it is under the rules 5 */
    bool is_joint;  /* the tenants' namespace, for the records after it */
};

/* A key that has held a capability which expires. */
struct expiring_key {
    struct key key;
    uint64_t end_ms;
};

extern struct past_feeds {
    struct past_chunk *newest;
    TABLE(struct past_id) ids;
    TABLE(struct past_claim) claims;
    TABLE(struct expiring_key) expiring;
    uint32_t n_anchors;
    struct past_anchor anchors[ANCHORS_MAX]; /* the first one is at 1 */
} past_feeds;

/* The running host's database has committed a change of its feeds. */
void note_stored_feeds(const struct tables *tables);
/* A new block has led to this state. */
void note_ledger(const struct model *model, const struct bundle_view *bundles, uint32_t n_bundles);

/* nullptr: there is none. */
struct past_chunk *past_chunk_at(struct span root);
const struct past_id *past_id_of(const char *id);
const struct expiring_key *past_expiring(const struct key *key);
/* The place in `anchors`. The ledger has to have an anchor of this number, unless that is 0. */
uint32_t past_anchor_of(uint64_t number);

#endif
