/*
 * obs_model - observations as docs/observations.md describes them, under version 5 of the rules.
 *
 * The model keeps every item for ever, and computes a value from all of them whenever it is asked.
 * It shares no code with the product's merge. A test adds each copy of each item and each claim of
 * authorship, and then asks for an object's value after a list of stages:
 *
 *     struct obs_stage stages[] = {first_anchor, second_anchor, live_state};
 *     struct obs_value value = obs_model_value(&model, stages, 3, name);
 *
 * Stages are numbered from 1. With only one stage, the result is the law without any anchor.
 */
#ifndef APM2_ORACLE_OBS_MODEL_H
#define APM2_ORACLE_OBS_MODEL_H

#include "common/pure/base/ids.h"

/* An anchor, or as the last stage a node's live state. Nodes are numbered from 0 to 63. */
struct obs_stage {
    uint64_t validators; /* a bit for each */
    uint64_t time_ms;
    /* A report, or a node's record, is void if it arrives in this stage with an earlier stamp. */
    uint64_t horizon_ms, node_horizon_ms;
    bool is_live;
    uint32_t self; /* of a live state: the node whose own claims need no confirmation */
    bool is_joint; /* the namespace that is asked about is joint for the records of this stage */
};

/* In place of a stage's number: no anchor has it yet, so it belongs to the live state. */
#define OBS_UNANCHORED 0u

enum obs_op { OBS_PUT, OBS_ADD, OBS_REMOVE, OBS_SUBTRACT };
enum obs_rule { OBS_LAST, OBS_SET, OBS_ONCE, OBS_COUNTER };

struct obs_name {
    struct span space, id, kind;
};

/* One copy of an item. Copies have the same source, and differ only in carrier and anchor. */
struct obs_item {
    enum obs_op op;
    struct obs_name name; /* a removal of all kinds has an empty kind */
    struct span value;    /* a removal has one only for a set's member */
    uint64_t amount;      /* of a counter, in place of the value */
    bool has_file;
    bool is_record; /* a node's own record, and not part of a report */
    uint64_t stamp; /* 48 bits of milliseconds and 16 of a counter, with the index added */
    uint64_t place; /* 0: the stamp */
    struct hash source;
    struct key key;    /* zero: the carrier is the author */
    struct key origin; /* zero: the claims for `key` decide */
    struct span instance;
    bool has_request_id;
    uint64_t request_id;
    uint32_t index; /* in its report */
    uint32_t carrier;
    uint32_t anchor; /* the first one whose cut includes this copy */
    /* These matter only in a joint namespace. */
    bool is_below_node;   /* its id begins with node/CARRIER/ */
    struct key claimed;   /* the origin in the claim beside this copy */
    struct hash accounts; /* as in that claim */
    struct hash content;  /* of its report, without key and signature */
};

/* A node says who is behind a key. `accounts` is a digest of the rest of what it says. */
struct obs_claim {
    struct span space;
    struct key key, origin;
    struct hash accounts;
    uint32_t carrier, anchor;
};

/* A zeroed model is empty. Tests may change the anchors of its items and claims in place. */
struct obs_model {
    struct obs_item *items;
    struct obs_claim *claims;
    uint32_t n_items, n_claims;
    uint64_t founders; /* the validators before the first stage; 0: those of that stage */
};

/* These copy the bytes of all spans. */
void obs_model_add(struct obs_model *model, const struct obs_item *item);
void obs_model_claim(struct obs_model *model, const struct obs_claim *claim);
void obs_model_free(struct obs_model *model);

/* An item that counts. `item` is valid until the next obs_model_add. */
struct obs_live {
    const struct obs_item *item;
    uint32_t stage; /* the first in which it counted */
    struct key origin;
    bool is_witnessed; /* it counts by the rule of joint namespaces */
};

struct obs_value {
    enum obs_rule rule;
    bool exists;
    bool is_open; /* it depends on a claim that may be forgotten, or is disputed */
    /* The last value; or a set's members; or the `once:` value followed by its defects; or the
     * totals, additions and decreases that a counter consists of. */
    struct obs_live *parts;
    uint32_t n_parts;
    bool is_final;                         /* `once:` */
    uint64_t increases, totals, decreases; /* each at most INT64_MAX */
    int64_t count;
};

struct obs_value obs_model_value(const struct obs_model *model, const struct obs_stage *stages,
                                 uint32_t n_stages, struct obs_name name);
void obs_value_free(struct obs_value *value);

enum obs_rule obs_rule_of(struct span kind);
bool obs_name_eq(struct obs_name a, struct obs_name b);

#endif
