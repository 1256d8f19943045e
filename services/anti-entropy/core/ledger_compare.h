/*
 * ledger_compare - where do two nodes' ledgers of one namespace part, and who is wrong?
 *
 * Pure. Each question goes to the peer first and then to this node itself, at the height that the
 * peer named; `take` gets both answers and sets the next question. The order:
 *
 *   HEADS    how both stand at the highest height that both have. Equal: done, after one question.
 *            Otherwise LEDGER_POINTS_MAX heights at a time, down to the first block that differs:
 *            hash chains that differ once differ for ever.
 *   RECORDS  the records in that block: the first that differs
 *   ENTRY    that record's content
 *   PROOF    what a quorum signed
 *   CLAIM    the ledger at the height that the peer's proof covers: does it show what it proves?
 *
 * A node that has pruned answers a question below its floor with that floor. The search then goes
 * on above it. Ledgers that differ at the floor itself differ at a place that cannot be named.
 *
 * A peer can answer what it likes. Each question narrows a range of its own, so there is an end.
 */
#ifndef APM2_ANTI_ENTROPY_LEDGER_COMPARE_H
#define APM2_ANTI_ENTROPY_LEDGER_COMPARE_H

#include "common/pure/ledger/ledger_proof.h"

enum compare_stage {
    COMPARE_HEADS,
    COMPARE_RECORDS,
    COMPARE_ENTRY,
    COMPARE_PROOF,
    COMPARE_CLAIM,
    COMPARE_DONE,
};

/* What is wrong with a node's answers. X(NAME, text) */
#define COMPARE_FAULTS(X)                                                                          \
    X(NONE, "")                                                                                    \
    X(OTHER_CLUSTER, "its genesis file is that of another cluster")                                \
    X(MALFORMED, "its answers do not fit the questions")                                           \
    X(UNREADABLE, "its database does not hold the records of this block")                          \
    X(BROKEN_CHAIN, "the records in its database do not give the hash chain stored beside them")   \
    X(NO_RECORD, "the content it shows is not that of its record")                                 \
    X(UNPROVEN, "a quorum signed another ledger than the one it has")                              \
    X(CONTRADICTS, "it proves another ledger than the one it shows")                               \
    X(NO_BLOCKS, "its database lacks blocks that it has committed, or has others in their place")

#define COMPARE_FAULT_ENUM(name, text) COMPARE_##name,
enum compare_fault { COMPARE_FAULTS(COMPARE_FAULT_ENUM) };
#undef COMPARE_FAULT_ENUM

const char *compare_fault_text(enum compare_fault fault);

/* One of the two nodes. */
struct compare_side {
    uint64_t top; /* the newest height that it has executed */
    uint64_t n_records;
    struct hash chain; /* after the first block that differs */
    enum compare_fault fault;
    bool has_record; /* one stands where the ledgers part: this one */
    uint8_t record[LEDGER_RECORD_BYTES];
    bool is_shown;  /* its content was sent, and fits */
    bool is_proven; /* a quorum signed what it had at or after that block */
};

struct ledger_compare {
    enum compare_stage stage;
    struct span space;               /* the caller's */
    const struct validator_set *set; /* likewise */
    uint64_t height;                 /* the highest that both have */
    bool is_equal;                   /* there */
    uint64_t low;                    /* equal up to here */
    uint64_t high;                   /* different from here on */
    struct hash low_chain;           /* after `low`, of both */
    uint64_t seq;                    /* of the first record that differs */
    uint64_t floor;                  /* the higher one that the nodes have named; 0: none */
    uint32_t n_floors;               /* how often one was named */
    bool is_unplaced;                /* they differ at `high`, and perhaps below */
    bool is_disjoint;                /* one has pruned the newest block of the other */
    bool is_forked;                  /* a quorum signed both ledgers */
    struct ledger_vouched claim;     /* what the peer proved */
    struct compare_side own;
    struct compare_side theirs;
};

/* own_top: this node's newest height. */
void ledger_compare_start(struct ledger_compare *compare, struct span space,
                          const struct validator_set *set, uint64_t own_top);

/* The question of the stage, without a request number: the first in HEADS, PROOF and CLAIM, the
 * second in RECORDS and ENTRY. */
struct wire_ledger_query ledger_compare_heads(const struct ledger_compare *compare);
struct wire_records_query ledger_compare_records(const struct ledger_compare *compare);

/* The answers to it. */
void ledger_compare_take_heads(struct ledger_compare *compare, const struct wire_ledger_heads *own,
                               const struct wire_ledger_heads *theirs);
void ledger_compare_take_records(struct ledger_compare *compare,
                                 const struct wire_block_records *own,
                                 const struct wire_block_records *theirs);

/* In place of either answer. */
void ledger_compare_take_floor(struct ledger_compare *compare, uint64_t floor);

/* The event record that the entry is about. False: its bundle has none there. */
bool ledger_entry_event(const struct wire_ledger_entry *entry, struct span *ret_event);

#endif
