/*
 * ledger - records of one namespace: dense numbers, a hash chain, a Merkle tree.
 *
 * Pure. Every event of a committed block becomes one record, in order; derived
 * facts (a lease that expired, a conflict) become records without a signer. A
 * record names its bundle, whose id covers all bytes of the event, and binds the
 * event's place and outcome:
 *
 *   record = subject, index (u32), position (u16), code (one byte)
 *   leaf   = H(0x00, "apm2/records/1", namespace, first number, height, records)
 *   chain  = H("apm2/chain/1", previous chain, leaf)         starts at 32 zero bytes
 *   tree   = RFC 9162 with these leaves, BLAKE2b-256
 *   root   = RFC 9162 over H("apm2/head/1", namespace, n_records, chain, tree root)
 *
 * where subject = the bundle's id, or for a derived fact H("apm2/derived/1", its event
 * bytes). `index` counts a block's records of all namespaces, `position` the events
 * of the bundle. A leaf holds records that are neighbours in their block, up to
 * LEDGER_LEAF_RECORDS of them, so that a record costs no hash of its own.
 *
 * Numbers are big-endian, and u64 where nothing else is said; a namespace is its
 * length in one byte and its bytes. ledger_root binds all namespaces' heads and goes
 * into the state root, so that a quorum vouches for it.
 */
#ifndef APM2_LEDGER_H
#define APM2_LEDGER_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"
#include "common/pure/merkle/merkle.h"

#define NAMESPACES_MAX 64u

struct ledger_head {
    char space[ID_BYTES_MAX + 1]; /* namespace */
    uint64_t n_records;           /* the next seq */
    struct hash chain;
    struct merkle_frontier tree; /* right edge: enough to append and to get the root */
    uint64_t made_at;            /* height of the block that made the namespace; 0: genesis */
};

/* Heads of all namespaces, sorted by name bytewise. */
struct ledger {
    uint32_t n;
    struct ledger_head heads[NAMESPACES_MAX];
};

struct ledger_record {
    struct hash subject;
    uint64_t index;
    uint64_t position; /* 0 for a derived fact */
    uint8_t code;      /* schemas/outcomes.def */
};

#define LEDGER_LEAF_RECORDS 64u

void ledger_record_encode(const struct ledger_record *record,
                          uint8_t ret_bytes[LEDGER_RECORD_BYTES]);
struct ledger_record ledger_record_decode(const uint8_t bytes[LEDGER_RECORD_BYTES]);

/* How many bytes of these encoded records, at least one, make the first leaf. */
size_t ledger_leaf_size(struct span records);
struct hash ledger_leaf(struct span space, uint64_t first_seq, uint64_t height,
                        struct span records);
struct hash ledger_chain_next(const struct hash *chain, const struct hash *leaf);

void ledger_init(struct ledger *ledger);

/* The namespace's head, made if new, which moves others: good until the next call.
 * nullptr when NAMESPACES_MAX are in use, or the name is empty, longer than
 * ID_BYTES_MAX or holds a zero byte. */
struct ledger_head *ledger_head_of(struct ledger *ledger, struct span space);
bool ledger_has_room_for(const struct ledger *ledger, struct span space);
const struct ledger_head *ledger_find(const struct ledger *ledger, struct span space);

/* Encoded records of the block at this height. In parts, each part but the last has to end where a
 * leaf does. */
void ledger_append(struct ledger_head *head, uint64_t height, struct span records);

struct hash ledger_derived_subject(struct span event);
void ledger_derived_subjects(const struct span *events, size_t n, struct hash *ret_subjects);

/* A head as it is hashed into ledger_root: without the edge of its tree. */
struct ledger_position {
    struct span space; /* 1..ID_BYTES_MAX bytes */
    uint64_t n_records;
    struct hash chain;
    struct hash tree_root;
};
struct hash ledger_position_hash(const struct ledger_position *position);

struct hash ledger_root(const struct ledger *ledger);

/* state_root = H("apm2/state/1", authority root, ledger root). */
struct hash state_root_of(const struct hash *authority_root, const struct hash *ledgers_root);

#endif
