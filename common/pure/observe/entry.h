/*
 * entry - the merged state of observations: an ordered map from keys to state_entry records.
 *
 * Pure. The first byte of a key is its range, and a zero byte ends each name in it. An entry of a
 * value says who reported it (`actor`, or else the node `carrier`) and when (`stamp`), which record
 * or item it is (`source`), and with which `anchor` it entered the anchored state, if any. `count`
 * is the number of nodes' records that it stands for. `seen` tells what its writer knew: the
 * replaced record of a node's record, and the list of carried_report for a report.
 *
 * Keys and entries are hashed into anchors, so their form belongs to the rules.
 */
#ifndef APM2_OBSERVE_ENTRY_H
#define APM2_OBSERVE_ENTRY_H

#include "common/pure/feed/feed.h"
#include "common/pure/fold/fold.h"

#define ENTRY_KEY_BYTES_MAX 768u
#define ENTRY_BUCKETS 1024u

enum entry_range {
    RANGE_ADDITION = 'a',  /* object, source: counted already; kept until the horizon */
    RANGE_FILE = 'f',      /* hash: `value` is the file, which `count` entries refer to */
    RANGE_HELD = 'h',      /* due time, source: stamped in the future */
    RANGE_LATE = 'l',      /* object, source: came too late */
    RANGE_SIZE = 'n',      /* object: a set or a counter has `count` rows; only anchored */
    RANGE_POSITION = 'p',  /* feed: merged up to record `total`; never anchored */
    RANGE_SURVIVOR = 's',  /* source: exists only while a removal is applied */
    RANGE_TOMBSTONE = 't', /* a prefix of values: removed up to the stamp `total` */
    RANGE_USAGE = 'u',     /* account: uses `total` bytes, and has `count` late entries */
    RANGE_VALUE = 'v', /* object, part, and for PART_SLOT a hash; then 1 for a slot's runner-up */
};

enum entry_part {
    PART_WINNER = 1, /* the last value, the first of once:, or the sum of a counter's additions */
    PART_SLOT,       /* a set's member, a defect of once:, or one author's total */
    PART_UNUSABLE,   /* counts records with an unknown schema, or without the number of a counter */
};

struct entry_key {
    size_t size;
    uint8_t bytes[ENTRY_KEY_BYTES_MAX];
};

static inline struct span entry_key_span(const struct entry_key *key)
{
    return span_of(key->bytes, key->size);
}

static inline bool entry_key_begins(struct span key, struct span prefix)
{
    return key.size >= prefix.size && span_eq(span_of(key.data, prefix.size), prefix);
}

int entry_key_cmp(struct span a, struct span b);
void entry_key_set(struct entry_key *key, struct span bytes);
void entry_key_start(struct entry_key *key, enum entry_range range);
void entry_key_add(struct entry_key *key, struct span bytes);
void entry_key_byte(struct entry_key *key, uint8_t byte);
void entry_key_name(struct entry_key *key, struct span name);
/* Namespace and id, and the kind unless that is empty. */
void entry_key_object(struct entry_key *key, enum entry_range range,
                      const struct wire_state_entry *entry);
/* The first key that a put or an addition competes for. */
void entry_key_value(struct entry_key *key, const struct wire_state_entry *entry);
/* Of an actor in a namespace, or with an empty `actor` of a carrier. */
void entry_key_usage(struct entry_key *key, struct span name, struct span actor);
/* The lowest key above all that begin with this one. */
void entry_key_successor(struct entry_key *key);
/* Sets the three names from a key. Returns the size of the object's key, or 0 if it has none. */
size_t entry_key_names(struct span key, struct wire_state_entry *ret_names);

/* As in struct fold_version; a counter of an actor has a slot for each instance. */
struct hash entry_slot(const struct wire_state_entry *entry);
/* Of two entries that compete, true if the first one stays. */
bool entry_beats(const struct wire_state_entry *a, const struct wire_state_entry *b);
/* What it takes of quotas and shares. */
uint64_t entry_room(const struct wire_state_entry *entry);

uint32_t entry_bucket(struct span key);
struct hash entry_leaf(struct span key, struct span bytes);

/* Lists of big-endian u64, and the one that stands for a node's name in them. */
uint64_t mark_at(struct span list, size_t index);
void mark_put(uint8_t *list, size_t index, uint64_t value);
uint64_t mark_of(struct span name);

static inline uint64_t entry_sum(uint64_t a, uint64_t b)
{
    return b > INT64_MAX - a ? INT64_MAX : a + b;
}

#endif
