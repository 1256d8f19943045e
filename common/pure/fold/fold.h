/*
 * fold - the rule of each kind of observation, and the names by which records refer to each other.
 *
 * Pure. An observation is about an object: an id of a kind in a namespace. The kind says by which
 * rule its observations become the object's value (schemas/observations.def). The merge in
 * common/pure/observe applies those rules.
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

/* A counter is a whole number from 0 to INT64_MAX; other kinds take everything. */
bool fold_takes(struct span kind, struct span payload);

/* What a record states as its place, so that it comes after the one that it replaces. 0: its stamp
 * is enough. Otherwise the other one was stamped by a clock that was ahead, and would win as soon
 * as its time has come, although the author of this one knew it. */
uint64_t fold_place_after(uint64_t replaced, uint64_t hlc);

/* What the record is about. */
struct hash fold_object_of(const struct wire_feed_record *record);
/* A hash as a database's signed integer: 63 bits, never 0. */
uint64_t fold_hash64(const struct hash *hash);
/* The hash64 by which later records of this object name the one with this id. */
uint64_t fold_name_of(const struct hash *object, const struct hash *id);

#endif
