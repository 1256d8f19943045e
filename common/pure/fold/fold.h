/*
 * fold - from observations to state: any order and any repetition give the same.
 *
 * Pure. An observation is about an *object*: a key of a kind in a namespace. The kind says by which
 * rule its observations become the object's value (schemas/observations.def). Each is reduced to a
 * version, and each version has a slot: of all versions in one slot one survives. The survivors are
 * the state, so two states are merged by settling both together.
 */
#ifndef APM2_FOLD_H
#define APM2_FOLD_H

#include "common/pure/wire/wire.h"
#include "schemas/observations.def"

#define FOLD_RULE_ENUM(name, resolution, prefix) FOLD_##name,
enum fold_rule { FOLD_RULES(FOLD_RULE_ENUM) FOLD_RULES_N };
#undef FOLD_RULE_ENUM

enum fold_rule fold_rule_of(struct span kind);
/* "lww", "set_union", "g_counter", "manual". */
const char *fold_rule_name(enum fold_rule rule);

struct fold_version {
    enum fold_rule rule;
    struct hash object;
    struct hash slot; /* LWW: one for all; COUNTER: the author's; SET, ONCE: that of its content */
    uint64_t place;   /* LWW, COUNTER: the highest is the last (fold_place_after) */
    uint64_t hlc;     /* decides between equal places */
    struct hash id;   /* of the record: decides between equal stamps */
    uint64_t total;   /* COUNTER: what its author counted */
    void *record;     /* the caller's */
    /* Of claims only. */
    struct hash replaces; /* the name of the record that it replaces (fold_name_of) */
    bool is_held;         /* set by the caller: it is no part of the state yet */
    bool is_lost;         /* set by fold_conflict_of */
};

/* A counter is a whole number from 0 to INT64_MAX; other kinds take everything. */
bool fold_takes(struct span kind, struct span payload);

/* `bytes`: the record as received. False: a counter without a number, which takes no part. */
bool fold_version_of(const struct wire_feed_record *record, struct span bytes,
                     struct fold_version *ret_version);

/* The record as a claim to replace an earlier one, or to be an object's first. Its slot is that of
 * its content. False: it cannot conflict, because its rule keeps everything or because it has no
 * key. */
bool fold_claim_of(const struct wire_feed_record *record, struct span bytes,
                   struct fold_version *ret_claim);
/* What `replaces` holds in the claims that replace this one. */
struct hash fold_name_of(const struct fold_version *claim);

/* What a record states as its place, so that it comes after the one that it replaces. 0: its stamp
 * is enough. Otherwise the other one was stamped by a clock that was ahead, and would win as soon
 * as its time has come, although the author of this one knew it. */
uint64_t fold_place_after(uint64_t replaced, uint64_t hlc);

/* Which is the later one? The same on every node. */
int fold_age_cmp(const struct fold_version *a, const struct fold_version *b);

/* What the record is about. */
struct hash fold_object_of(const struct wire_feed_record *record);
/* A hash as a database's signed integer: 63 bits, never 0. */
uint64_t fold_mark(const struct hash *hash);

/* By object. Nothing gives way. */
void fold_sort(struct fold_version *versions, uint32_t n);

/* Sorts the survivors to the front, by object, and returns how many there are. Those that gave way
 * stand behind them. */
uint32_t fold_settle(struct fold_version *versions, uint32_t n);

/* Equal for equal states, whatever they were made from. Of settled versions. */
struct hash fold_digest(const struct fold_version *settled, uint32_t n);

/* The object that the first of these settled versions is about. */
struct fold_value {
    uint32_t n;         /* its versions */
    uint32_t winner;    /* LWW, ONCE: which of them is the value */
    uint64_t total;     /* COUNTER; INT64_MAX: or more */
    uint32_t n_defects; /* ONCE: how many others claim to be the value */
};
struct fold_value fold_value_of(const struct fold_version *settled, uint32_t n);

/* The claims about one object are a tree: each hangs from the one that it replaces. Where two hang
 * from the same, their authors did not know of each other, and a branch begins. Each branch but one
 * is a conflict, and the value at its end is lost.
 *
 * Claims that replace the same one by the same content are twins. Who knows both replaces the later
 * one, so the earlier one is no branch unless somebody has replaced it. */
struct fold_conflict {
    uint32_t n;           /* the object's claims */
    uint32_t winner;      /* which of them is its value in the state; n: all are held */
    uint32_t n_conflicts; /* never falls when a claim is added */
};
/* Of the object that the first of these sorted claims is about, each of which is there once. Marks
 * those that are lost. */
struct fold_conflict fold_conflict_of(struct fold_version *sorted, uint32_t n);

#endif
