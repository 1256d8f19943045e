/*
 * anchors - the world with the shipped keepers, a ledger of one anchor, and clients that report.
 */
#ifndef APM2_TESTS_EXCHANGE_ANCHORS_H
#define APM2_TESTS_EXCHANGE_ANCHORS_H

#include "services/anti-entropy/keeper/keeper.h"
#include "tests/exchange/world.h"

#define ROWS_MAX 4096u

/* tables.c: a keeper's database. It survives crashes, which come only between turns. */
struct tables {
    struct node *node;
    bool prunes; /* anchored records are no longer served */
    uint32_t n;
    struct stored_entry {
        struct entry_key key;
        uint32_t bucket;
        struct version {
            bool is_there;
            struct buf bytes;
            struct hash leaf;
        } layers[LAYER_BASE + 1];
    } *entries[ROWS_MAX]; /* by key */
    struct buf manifest;
};
void tables_release(struct tables *tables);

struct keeping {
    struct world *world;
    struct tables tables;
    struct keeper *keeper; /* NULL: down */
    struct anchor_copy *ledger;
    uint64_t due_ms;
};

/* keepers.c: what keeper_link.c and consensus do. Without `node->keeping`, nothing. */
void keepers_start(struct node *node);
void keepers_stop(struct node *node);
void keepers_tell(struct node *node, const struct note *note);
void keepers_feed(struct node *node, const struct feed *feed);
void keepers_on_note(struct node *node, const struct event *event);
void keepers_turn(struct node *node);

/* anchors.c: the whole run, with its checks. */
void anchors_run(struct world *world);

#endif
