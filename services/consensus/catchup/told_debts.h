/*
 * told_debts - the debts (replica/debts.h) that peers tell a node which takes a state from them.
 *
 * No certificate covers debts, because they depend on each node's settings. The node takes the
 * (f + 1)-th highest figure for each signer: an honest peer has told at least that much.
 */
#ifndef APM2_TOLD_DEBTS_H
#define APM2_TOLD_DEBTS_H

#include "common/platform/os/buf.h"
#include "services/consensus/replica/debts.h"

/* One peer tells at most so many: its largest. */
#define TOLD_DEBTS_MAX (STATE_PIECE_BYTES / DEBT_ITEM_BYTES)

/* All zero: none. */
struct told_debts {
    struct told_debt *list;
    size_t n;
};

/* Copies the items to be told into `ret_items`, which has room for TOLD_DEBTS_MAX. Returns their
 * size. */
size_t told_debts_pick(struct span items, uint8_t *ret_items);

/* False: they are no list of items, or too many. */
bool told_debts_add(struct told_debts *debts, uint32_t peer, struct span items);
/* `ret_items` is a new buf for the caller to release. */
void told_debts_settle(struct told_debts *debts, uint32_t n_faulty, struct buf *ret_items);
void told_debts_release(struct told_debts *debts);

#endif
