/*
 * entry - the keys and values of the merged state of observations, which is an ordered map.
 *
 * Pure. The merge builds its keys with these functions. The first byte of a key is its *range*,
 * which acts like a table, and each name in a key ends with a zero byte. All values are of the type
 * wire_state_entry. For an observation, the main fields are:
 *
 *   space, id, kind   the *object* that it is about
 *   actor, carrier    the key that signed it, if any, and the node whose feed brought it
 *   stamp, carried    when it was written, and when that node stored it
 *   source            a hash that identifies the node's record, or the report's item
 *   anchor            the anchor with which it entered the anchored state; 0: none yet
 *   count             how many records of nodes it stands for
 *   seen              what its writer knew: the record that it replaces, or for a report the `seen`
 *                     of carried_report
 *
 * The other ranges reuse these fields, as the list below says. Keys and entries are hashed into
 * anchors, so changing their form needs a new version of the rules.
 */
#ifndef APM2_OBSERVE_ENTRY_H
#define APM2_OBSERVE_ENTRY_H

#include "common/pure/feed/feed.h"
#include "common/pure/fold/fold.h"

#define ENTRY_KEY_BYTES_MAX 768u
#define ENTRY_BUCKETS 1024u

/* Each comment gives the rest of the key, and then what the row holds. The ranges b, c, d, e, i, j,
 * n, q, r and w exist only under rules 5. */
enum entry_range {
    RANGE_KEPT = 'a',    /* object, source or rank: an amount (sum.h), a runner-up (register.h) */
    RANGE_REPORT = 'b',  /* stamp, id: the nodes that have carried a report (witness.h) */
    RANGE_CLAIM = 'c',   /* namespace, hash64: a claim, its witnesses and usage (authors.h) */
    RANGE_PENDING = 'd', /* carrier, stamp, id: a copy that lacks witnesses (pending.h) */
    RANGE_UNCONFIRMED = 'e', /* as in RANGE_CLAIM: exists while the claim lacks witnesses */
    RANGE_FILE = 'f',        /* hash: the file as `value`, with `count` references */
    RANGE_HELD = 'h',        /* due time, source: a write whose stamp is in the future */
    RANGE_ORIGIN = 'i',      /* namespace, key: its origin as `value`, by `count` claims */
    RANGE_JOINT = 'j',    /* nothing: the joint namespaces as `value`; with former ones as `seen` */
    RANGE_LATE = 'l',     /* object, source: a write that has had no effect */
    RANGE_SIZE = 'n',     /* object: a set's or counter's `count` of rows; only anchored */
    RANGE_POSITION = 'p', /* feed: how far it has been merged; never anchored */
    RANGE_ACCOUNT = 'q',  /* namespace, capability: `total` bytes of quota, `count` others */
    RANGE_RULES = 'r',    /* nothing: exists once the state is converted to rules 5 */
    RANGE_SURVIVOR = 's', /* target, source: set aside during a removal under rules 4 */
    RANGE_TOMBSTONE = 't', /* a prefix of values: these are removed up to the stamp `total` */
    RANGE_USAGE = 'u',     /* node or key: `total` bytes in use, and `count` late entries */
    RANGE_VALUE = 'v',     /* object, part, and for PART_SLOT a hash: a current value */
    RANGE_WAITING = 'w',   /* namespace, key, source: a write that waits for the key's origin */
};

/* The byte after the object in a key of RANGE_VALUE. It tells the rows of one object apart. */
enum entry_part {
    PART_WINNER = 1, /* the last value, the first value of once:, or a counter's increases */
    PART_SLOT,       /* a set's member, a loser of once:, one author's total, or the decreases */
    PART_UNUSABLE,   /* counts records with an unknown schema, or with no number for a counter */
};

struct entry_key {
    size_t size;
    uint8_t bytes[ENTRY_KEY_BYTES_MAX];
};

static inline struct span entry_key_span(const struct entry_key *key)
{
    return span_of(key->bytes, key->size);
}

/* This is span_cmp under its own name, because tests/whole counts its calls to measure the
 * merge. */
int entry_key_cmp(struct span a, struct span b);
/* The first two begin a key, and the next four append to it. */
void entry_key_set(struct entry_key *key, struct span bytes);
void entry_key_start(struct entry_key *key, enum entry_range range);
void entry_key_add(struct entry_key *key, struct span bytes);
void entry_key_byte(struct entry_key *key, uint8_t byte);
void entry_key_number(struct entry_key *key, uint64_t number);
void entry_key_name(struct entry_key *key, struct span name);
/* Builds the key of the entry's object: its namespace, its id, and its kind unless that is
 * empty. */
void entry_key_object(struct entry_key *key, enum entry_range range,
                      const struct wire_state_entry *entry);
/* Builds the key in RANGE_VALUE that a put competes for first, or that an amount is added to. */
void entry_key_value(struct entry_key *key, const struct wire_state_entry *entry);
/* Builds the key of the entry's object, followed by its source. */
void entry_key_source(struct entry_key *key, enum entry_range range,
                      const struct wire_state_entry *entry);
void entry_key_file(struct entry_key *key, struct span digest);
/* Builds a key in RANGE_CLAIM, RANGE_UNCONFIRMED or RANGE_ACCOUNT. */
void entry_key_numbered(struct entry_key *key, enum entry_range range, struct span space,
                        uint64_t number);
/* Builds the key for an actor's usage in the namespace `name`, or without `actor` for the usage of
 * the node `name`. */
void entry_key_usage(struct entry_key *key, struct span name, struct span actor);
/* Changes the key to the lowest one that is above all keys with this prefix. */
void entry_key_successor(struct entry_key *key);
/* Parses namespace, id and kind from a key. Returns the size of that prefix, or 0 if it has
 * none. */
size_t entry_key_names(struct span key, struct wire_state_entry *ret_names);

/* The key must be in RANGE_VALUE. */
enum entry_part entry_key_part(struct span key);

static inline bool entry_is_report(const struct wire_state_entry *entry)
{
    return entry->writer != 0;
}

/* Returns the entry's *place*, by which last values are ordered. A report's place is always its
 * stamp. So under rules 5 the field is free to hold the hash64 of the claim that pays for the
 * entry; released verifiers would refuse a new field. */
static inline uint64_t entry_place(const struct wire_state_entry *entry)
{
    return entry_is_report(entry) ? entry->stamp : entry->place;
}

/* Returns 0 if the entry has no claim. */
static inline uint64_t entry_claim_hash64(const struct wire_state_entry *entry)
{
    return entry_is_report(entry) && entry->place > INT64_MAX ? entry->place : 0;
}

/* Returns the stamp of the latest write that has competed for this row. Under rules 5, a winner
 * other than a last value keeps that stamp in `seen` if it is not its own. */
uint64_t entry_newest_stamp(const struct wire_state_entry *entry);

/* Reasons for an entry in RANGE_LATE, stored as its `seen`. Any other one was behind the
 * horizon. */
#define ENTRY_LOST_TO_REMOVAL "removed"
#define ENTRY_UNCONFIRMED "unconfirmed" /* it can still get witnesses until the horizon */
#define ENTRY_REFUSED "refused"         /* by the rules of a joint namespace */

/* Turns a report's id into the source of the report's item with this index. */
static inline void entry_number_source(struct hash *source, uint64_t index)
{
    source->b[0] ^= (uint8_t)(index >> 8);
    source->b[1] ^= (uint8_t)index;
}

/* Compares by place, then by stamp, and then by source. */
int entry_age_cmp(const struct wire_state_entry *a, const struct wire_state_entry *b);
/* Returns the hash that ends a PART_SLOT key. It is of the value in a set or once:, and of the
 * author and instance in a counter. */
struct hash entry_slot(const struct wire_state_entry *entry);
/* True if `a` wins when the two entries compete for a row under rules 4. */
bool entry_beats(const struct wire_state_entry *a, const struct wire_state_entry *b);
/* Returns the bytes that the entry takes of quotas and shares. */
uint64_t entry_charged_bytes(const struct wire_state_entry *entry);

/* For an anchor, the rows are spread over buckets, and each row is a leaf of its bucket's tree. */
uint32_t entry_bucket(struct span key);
struct hash entry_leaf(struct span key, struct span bytes);

/* These two read and write one element of a packed list of big-endian 64-bit numbers. */
uint64_t u64_list_get(struct span list, size_t index);
void u64_list_set(uint8_t *list, size_t index, uint64_t value);
/* Returns the *hash64* of a name: a short hash, never 0, that stands for a node or a namespace. */
uint64_t hash64_of(struct span name);

static inline uint64_t entry_sum(uint64_t a, uint64_t b)
{
    return b > INT64_MAX - a ? INT64_MAX : a + b;
}

#endif
