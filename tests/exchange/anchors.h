/*
 * anchors - the world with the shipped mergers, a ledger of one anchor, and clients that report.
 */
#ifndef APM2_TESTS_EXCHANGE_ANCHORS_H
#define APM2_TESTS_EXCHANGE_ANCHORS_H

#include "services/anti-entropy/worker/merger.h"
#include "tests/exchange/world.h"

#define ROWS_MAX 4096u
/* Within this time all nodes learn of new rules. */
#define UPGRADE_SPREAD_MS 5000u

/* tables.c: a merger's database. It survives crashes, which come only between turns. */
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

struct hosting {
    struct world *world;
    struct tables tables;
    struct merger *merger; /* nullptr: down */
    struct anchor_copy *ledger;
    uint64_t due_ms;
    uint64_t upgrade_ms; /* when the node learns of the rules 5 */
    bool has_old_rules_again;
    uint64_t ledger_from_ms; /* until then its consensus knows no anchor */
    uint64_t pruned;         /* the number of the last anchor that its consensus has pruned */
    uint64_t joint_from_ms, joint_until_ms; /* by its ledger; from 0: kernel is founded as joint */
    struct scene *scene;
};

/* mergers.c: what link/worker_link.c and consensus do. Without `node->hosting`, nothing. */
void mergers_start(struct node *node);
void mergers_stop(struct node *node);
void mergers_tell(struct node *node, const struct to_worker *message);
void mergers_feed(struct node *node, const struct feed *feed);
void mergers_on_message(struct node *node, const struct event *event);
void mergers_turn(struct node *node);

/* anchors.c: the whole run, with its checks. */
void anchors_run(struct world *world);
/* The node carries this report too, if it is the client's. */
void anchors_endorse(struct node *node, struct span report);

#endif
