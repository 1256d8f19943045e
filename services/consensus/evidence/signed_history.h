/*
 * signed_history - what each validator signed recently. It finds the first statement when a
 * second, different one of the same rank comes, and it recognises old messages that are sent
 * again.
 *
 * Memory only, all of it allocated at the start: a direct-mapped table for each validator and
 * type, where a newer rank replaces an older one. Takes messages whose signature was checked
 * (signed_message.h describes them), and votes that came too late to matter, which are checked once
 * another contradicts them; it judges, and the caller reports. A known message is
 * not refused: otherwise an equivocation could hide behind a replay.
 */
#ifndef APM2_SIGNED_HISTORY_H
#define APM2_SIGNED_HISTORY_H

#include "common/pure/evidence/signed_message.h"

/* A message is old once its validator has signed at a higher rank for this long. Honest
 * validators only send their newest again, and links keep the order. */
#define SIGNED_HISTORY_OLD_MS 5000u

enum signed_history_verdict {
    SIGNED_HISTORY_NEW,
    SIGNED_HISTORY_AGAIN,    /* the same bytes: a resend */
    SIGNED_HISTORY_REPLAYED, /* the same bytes, long overtaken */
    SIGNED_HISTORY_DIFFERS,  /* other bytes at this rank: compare whether they contradict */
};

struct signed_history;

struct signed_history *signed_history_new(uint32_t n_validators);
void signed_history_destroy(struct signed_history **history);

/* No honest validator signs at a higher rank yet. What is signed there is kept apart: else a
 * validator could fill the table with such ranks, and contradict itself at those that count. */
void signed_history_reach(struct signed_history *history, struct rank highest);

/* What is said, by whom, and its bytes as evidence keeps them. */
struct signed_statement {
    enum wire_id what;
    uint64_t validator;
    struct rank rank;
    struct span bytes;
};

/* DIFFERS: ret_earlier is what stands at that rank, good until the next call; it stays. */
enum signed_history_verdict signed_history_add(struct signed_history *history,
                                               const struct signed_statement *seen, uint64_t now_ms,
                                               struct span *ret_earlier);

/* After DIFFERS: what stands at that rank was not signed after all, and gives way to this. */
void signed_history_replace(struct signed_history *history, const struct signed_statement *seen);

/* What this validator signed at this rank; empty when not known (any more). */
struct span signed_history_find(const struct signed_history *history, enum wire_id what,
                                uint64_t validator, struct rank rank);

/* Messages remembered. */
uint64_t signed_history_n(const struct signed_history *history);

#endif
