/*
 * report - a batch of observations that an actor has signed, and that any node may carry in its
 * feed.
 *
 * Pure. Clients, nodes that accept reports, and the merge all check them with these functions. A
 * report's id is the hash of its bytes without the signature. Merging a report twice changes
 * nothing, so a client gives the same bytes to several nodes.
 *
 * A report's items have the stamps `stamp`, `stamp` + 1 and so on. An odd `writer` is a random
 * number that identifies the client process. An even one stands for a *request id*: the amounts
 * sent under that id count once, even if the client repeats them in a newly signed report. A report
 * whose `actor` is zero is unsigned, and its carrier is its author.
 */
#ifndef APM2_OBSERVE_REPORT_H
#define APM2_OBSERVE_REPORT_H

#include "common/pure/feed/feed.h"

/* How far a report's stamp may be ahead of, or behind, the clock of the node that accepts it. */
#define REPORT_AHEAD_MAX_MS 10000u
#define REPORT_AGE_MAX_MS 300000u

/* The `route` of an observe_relay message whose report is to be endorsed: it comes from another
 * validator's feed and not from a client. */
#define REPORT_ROUTE_OF_ENDORSEMENT span_of("endorse", 7)

#define REPORT_TAG "apm2/report/1"
#define REPORT_STATEMENT_BYTES (sizeof(REPORT_TAG) + 2 * sizeof(struct hash))

/* A removal without a kind covers all kinds of its id. One with a value covers that member of a
 * set. */
enum report_op { REPORT_PUT, REPORT_ADD, REPORT_REMOVE, REPORT_SUBTRACT, REPORT_OPS };

/* An *amount* is an item that increases or decreases a counter. */
static inline bool report_op_is_amount(uint64_t op)
{
    return op == REPORT_ADD || op == REPORT_SUBTRACT;
}

static inline bool report_has_request_id(const struct wire_signed_report *report)
{
    return report->writer % 2 == 0;
}

/* Returns the name of the right that the operation needs. */
const char *report_right(uint64_t op);
/* report_item_flaw and report_decode return a message that says what is wrong, or nullptr.
 * report_decode checks all items, but not the signature. */
const char *report_item_flaw(const struct wire_reported *item);
const char *report_decode(struct span bytes, struct wire_signed_report *ret_report);
/* Decodes the next item, or returns false at the end. Start with *cursor = 0. */
bool report_next(const struct wire_signed_report *report, size_t *cursor,
                 struct wire_reported *ret_item);

/* The bytes must have passed report_decode. */
struct hash report_id(struct span bytes);
/* Writes the bytes that the actor signs: a tag, the cluster's chain id and the report's id. */
void report_statement(const struct hash *chain, const struct hash *id,
                      uint8_t ret_bytes[REPORT_STATEMENT_BYTES]);
/* Checks the signature. An unsigned report passes, because its carrier has signed the feed. */
bool report_verify(const struct hash *chain, const struct hash *id,
                   const struct wire_signed_report *report);

/* What the items of a report do. */
struct report_summary {
    bool removes, subtracts, has_once, has_amounts;
    bool writes;      /* it has items other than removals */
    bool accumulates; /* some item is a removal, an amount, a set's member or a first value */
    struct span first_id, last_id; /* the lowest and the highest id */
};
/* Works like report_decode, and also fills in the summary. */
const char *report_summarise(struct span bytes, struct wire_signed_report *ret_report,
                             struct report_summary *ret_summary);

/* A report as decoded from a feed's record. It has no items if the record only endorses claims. */
struct carried {
    struct wire_signed_report report;
    struct report_summary summary;
    struct hash id;
    struct span bytes; /* of the report */
    struct span seen;  /* for each validator, the stamp of its newest record that the carrier had */
    struct blobs claims; /* author_claim records; none before rules 5 */
    bool is_from_state;  /* rebuilt from a pending copy (pending.h), so it adds no witness */
};

/* True if the record uses features of rules 5. A merge under rules 4 ignores such a record, as the
 * releases that know only rules 4 do. */
static inline bool carried_needs_rules_5(const struct carried *carried)
{
    return carried->claims.n > 0 || carried->summary.subtracts;
}

/* Returns false for a record that no honest node would write. It does not check the signature. */
bool carried_decode(const struct wire_feed_record *record, struct carried *ret_carried);

#endif
