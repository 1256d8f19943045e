/*
 * entry - the keys and values of the merged state of observations, which is an ordered map.
 *
 * Pure. The merge builds its keys with these functions. The first byte of a key is its *range*,
 * which acts like a table, and each name in a key ends with a zero byte. Every value in the map is
 * a struct wire_state_entry. An entry that stores a write uses these fields:
 *
 *   op                put, add, subtract or remove (enum report_op)
 *   space, id, kind   the object that was written
 *   value, file       the value, and the SHA-256 of an attached file of `file_size` bytes
 *   total             a counter's running total or amount; 0 for all other kinds
 *   actor, instance   the signing key, if any, and the name that separates its running totals
 *   writer            the report's `writer` (report.h) with bit 0 set; 0: a node's own write
 *   carrier           the node whose feed brought the write
 *   stamp, carried    when it was written, and when the carrier stored it
 *   place             see entry_place and entry_claim_hash64
 *   source            a hash that identifies the node's record, or the report's item
 *   anchor            the number of the anchor that first included it; 0: none yet
 *   count             how many of the nodes' own writes have competed for this row
 *   seen              depends on the entry:
 *                     - a node's own write: the hash of the record that it replaces
 *                     - a last value from a report: for each validator, the stamp of its newest
 *                       record that the carrier had, from which conflicts are detected
 *                     - any other winner: possibly a stamp (see entry_newest_stamp)
 *                     - a counter's sum: a struct wire_sum_state (sum.h)
 *                     - in the late list: the reason
 *
 * Bookkeeping rows reuse these fields, as enum entry_range says. Keys and entries are hashed into
 * anchors, so changing their form needs a new version of the rules.
 */
#ifndef APM2_OBSERVE_ENTRY_H
#define APM2_OBSERVE_ENTRY_H

#include "common/pure/feed/feed.h"
#include "common/pure/fold/fold.h"

#define ENTRY_KEY_BYTES_MAX 768u
#define ENTRY_BUCKETS 1024u

/* Each comment gives the rest of the key before the colon, and the row's content after it. "Actor"
 * stands for a signing key, and a field's name before a noun for that number, as in "`count`
 * references". The ranges b, c, d, e, i, j, n, q, r and w exist only under rules 5. */
enum entry_range {
    RANGE_KEPT = 'a',    /* object, source or rank: an amount (sum.h), a runner-up (register.h) */
    RANGE_REPORT = 'b',  /* stamp, id: the nodes that have carried a report (witness.h) */
    RANGE_CLAIM = 'c',   /* namespace, hash64: a claim, its witnesses and usage (authors.h) */
    RANGE_PENDING = 'd', /* carrier, stamp, id: a copy that lacks witnesses (pending.h) */
    RANGE_UNCONFIRMED = 'e', /* as in RANGE_CLAIM: exists while the claim lacks witnesses */
    RANGE_FILE = 'f',        /* hash: the file as `value`, with `count` references */
    RANGE_HELD = 'h',        /* due time, source: a write whose stamp is in the future */
    RANGE_ORIGIN = 'i',      /* namespace, actor: its origin as `value`; `count` claims */
    RANGE_JOINT = 'j',       /* nothing: joint namespaces now (`value`) and ever (`seen`) */
    RANGE_LATE = 'l',        /* object, source: an entry of the late list */
    RANGE_SIZE = 'n',        /* object: `count` rows of a set or counter; anchored state only */
    RANGE_POSITION = 'p',    /* feed: how far it has been merged; never anchored */
    RANGE_ACCOUNT = 'q',     /* namespace, capability: `total` quota bytes, `count` other bytes */
    RANGE_RULES = 'r',       /* nothing: exists once the state is converted to rules 5 */
    RANGE_SURVIVOR = 's',    /* target, source: set aside during a removal under rules 4 */
    RANGE_TOMBSTONE = 't',   /* removal's target: removed up to the stamp `total` */
    RANGE_USAGE = 'u',       /* node, or namespace and actor: `total` bytes, `count` late entries */
    RANGE_VALUE = 'v',       /* object, part, and for PART_SLOT a hash: a current value */
    RANGE_WAITING = 'w',     /* namespace, actor, source: a write that awaits the origin */
};

/* The byte after the object in a key of RANGE_VALUE. It tells the rows of one object apart. An
 * object can have many rows of PART_SLOT, so their keys end with a hash, the *slot*. */
enum entry_part {
    PART_WINNER = 1, /* a last value, a first value, or the sum of a counter's increases */
    PART_SLOT,       /* a set's member, a losing first value, a total, or the sum of decreases */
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
/* entry_key_set and entry_key_start begin a key, and the next four functions append to it. */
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

/* Returns the entry's *place*, by which last values are ordered. It is normally the stamp. A node's
 * own write gets a higher place if it replaces a record whose stamp is ahead of its own. */
static inline uint64_t entry_place(const struct wire_state_entry *entry)
{
    return entry_is_report(entry) ? entry->stamp : entry->place;
}

/* Returns the hash64 of the claim that pays for the entry, or 0. A report's entry needs no `place`,
 * so rules 5 store this hash there; released verifiers would refuse a new field. The top bit tells
 * the hash from a stamp. */
static inline uint64_t entry_claim_hash64(const struct wire_state_entry *entry)
{
    return entry_is_report(entry) && entry->place > INT64_MAX ? entry->place : 0;
}

/* Returns the stamp of the latest write that has competed for this row. If a loser was later than
 * the winner, rules 5 store the loser's stamp as the 8 bytes of the winner's `seen`. A last value
 * needs `seen` for conflicts, so for it this is always its own stamp. */
uint64_t entry_newest_stamp(const struct wire_state_entry *entry);

/* Why an entry is in the late list, stored as its `seen`. Any other `seen` means that the write was
 * behind the horizon. */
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
/* Returns the slot for a key of PART_SLOT. It is the hash of the value for a set or a first value,
 * and of the author and instance for a running total. */
struct hash entry_slot(const struct wire_state_entry *entry);
/* True if `a` wins when the two entries compete for a row under rules 4. */
bool entry_beats(const struct wire_state_entry *a, const struct wire_state_entry *b);
/* Returns the bytes that the entry takes of quotas and shares. */
uint64_t entry_charged_bytes(const struct wire_state_entry *entry);

/* For an anchor, the rows are spread over buckets, and each row is a leaf of its bucket's tree. */
uint32_t entry_bucket(struct span key);
struct hash entry_leaf(struct span key, struct span bytes);

/* u64_list_get and u64_list_set access an element of a packed list of big-endian numbers. */
uint64_t u64_list_get(struct span list, size_t index);
void u64_list_set(uint8_t *list, size_t index, uint64_t value);
/* Returns the *hash64* of a name: a short hash, never 0, that stands for a node or a namespace. */
uint64_t hash64_of(struct span name);

/* Adds two numbers, saturating at INT64_MAX. `a` must not exceed that. */
static inline uint64_t entry_sum(uint64_t a, uint64_t b)
{
    return b > INT64_MAX - a ? INT64_MAX : a + b;
}

#endif
