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

/* The ranges b, c, d, e, i, j, n, q, r and w exist only under the rules 5. */
enum entry_range {
    RANGE_KEPT = 'a',        /* object, then an addition's source or a reserve's key (register.h) */
    RANGE_REPORT = 'b',      /* stamp, id: who has carried a report (witness.h) */
    RANGE_CLAIM = 'c',       /* namespace, mark: a claim, its witnesses and its usage (authors.h) */
    RANGE_PENDING = 'd',     /* carrier, stamp, id: a copy that lacks witnesses (pending.h) */
    RANGE_UNCONFIRMED = 'e', /* the same key, while the claim lacks witnesses */
    RANGE_FILE = 'f',        /* hash: `value` is the file, which `count` entries refer to */
    RANGE_HELD = 'h',        /* due time, source: stamped in the future */
    RANGE_ORIGIN = 'i',      /* namespace, key: `value` is its origin, say `count` claims */
    RANGE_JOINT = 'j',     /* alone: `value` marks the joint namespaces, `seen` also former ones */
    RANGE_LATE = 'l',      /* object, source: has had no effect */
    RANGE_SIZE = 'n',      /* object: a set or a counter has `count` rows; only anchored */
    RANGE_POSITION = 'p',  /* feed: how far it is merged; never anchored */
    RANGE_ACCOUNT = 'q',   /* namespace, capability: `total` bytes of quota, and `count` others */
    RANGE_RULES = 'r',     /* alone: the state has been converted to the rules 5 */
    RANGE_SURVIVOR = 's',  /* target, source: only while a removal is applied under the rules 4 */
    RANGE_TOMBSTONE = 't', /* a prefix of values: removed up to the stamp `total` */
    RANGE_USAGE = 'u',     /* node or key: uses `total` bytes, and has `count` late entries */
    RANGE_VALUE = 'v',     /* object, part, and for PART_SLOT a hash */
    RANGE_WAITING = 'w',   /* namespace, key, source: waits for the key's origin */
};

enum entry_part {
    PART_WINNER = 1, /* the last value, the first of once:, or the sum of a counter's additions */
    PART_SLOT,       /* a set's member, a defect of once:, one author's total, or the decreases */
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

/* It is span_cmp. tests/whole counts these calls as a measure of the work of merging. */
int entry_key_cmp(struct span a, struct span b);
void entry_key_set(struct entry_key *key, struct span bytes);
void entry_key_start(struct entry_key *key, enum entry_range range);
void entry_key_add(struct entry_key *key, struct span bytes);
void entry_key_byte(struct entry_key *key, uint8_t byte);
void entry_key_number(struct entry_key *key, uint64_t number);
void entry_key_name(struct entry_key *key, struct span name);
/* Namespace and id, and the kind unless that is empty. */
void entry_key_object(struct entry_key *key, enum entry_range range,
                      const struct wire_state_entry *entry);
/* The first key that a put or an addition competes for. */
void entry_key_value(struct entry_key *key, const struct wire_state_entry *entry);
void entry_key_source(struct entry_key *key, enum entry_range range,
                      const struct wire_state_entry *entry);
void entry_key_file(struct entry_key *key, struct span digest);
/* In RANGE_CLAIM, RANGE_UNCONFIRMED or RANGE_ACCOUNT. */
void entry_key_numbered(struct entry_key *key, enum entry_range range, struct span space,
                        uint64_t number);
/* Of an actor in a namespace, or with an empty `actor` of a carrier. */
void entry_key_usage(struct entry_key *key, struct span name, struct span actor);
/* The lowest key above all that begin with this one. */
void entry_key_successor(struct entry_key *key);
/* Sets the three names from a key. Returns the size of the object's key, or 0 if it has none. */
size_t entry_key_names(struct span key, struct wire_state_entry *ret_names);

/* Of a key in RANGE_VALUE. */
enum entry_part entry_key_part(struct span key);

static inline bool entry_is_report(const struct wire_state_entry *entry)
{
    return entry->writer != 0;
}

/* Released verifiers fix the fields of an entry. A report's place is always its stamp, so under the
 * rules 5 that field holds the mark of the claim that pays for the entry. */
static inline uint64_t entry_place(const struct wire_state_entry *entry)
{
    return entry_is_report(entry) ? entry->stamp : entry->place;
}

/* 0: the entry has no claim. */
static inline uint64_t entry_claim_mark(const struct wire_state_entry *entry)
{
    return entry_is_report(entry) && entry->place > INT64_MAX ? entry->place : 0;
}

/* Of the latest write that has competed for this row. Under the rules 5, a winner that is not a
 * last value has that stamp as its `seen` if it is not its own. */
uint64_t entry_newest_stamp(const struct wire_state_entry *entry);

/* The `seen` of an entry in RANGE_LATE that did not lose to the horizon. */
#define ENTRY_LOST_TO_REMOVAL "removed"
#define ENTRY_UNCONFIRMED "unconfirmed" /* it may still get its witnesses until the horizon */
#define ENTRY_REFUSED "refused"         /* by the rules of a joint namespace */

/* Turns a report's id into the source of its item at this index. */
static inline void entry_number_source(struct hash *source, uint64_t index)
{
    source->b[0] ^= (uint8_t)(index >> 8);
    source->b[1] ^= (uint8_t)index;
}

/* Orders by place, stamp and source. */
int entry_age_cmp(const struct wire_state_entry *a, const struct wire_state_entry *b);
/* Stands for the value in a set or once:, and for the author and instance in a counter. */
struct hash entry_slot(const struct wire_state_entry *entry);
/* Of two entries that compete under the rules 4, true if the first one stays. */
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
