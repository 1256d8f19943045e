/*
 * search - looks for validators that a panel has lost, because they may have moved, taken new keys
 * or been replaced. The peer table calls search_turn in each maintenance. There are three sources:
 *
 *   - the nodes that still answer, which it asks more often than usual;
 *   - a node that answers at a validator's address with other keys, as after a recovery;
 *   - validators.json, which `apm2 consensus find` or a node on this host has written.
 *
 * The pauses grow with the time since the latest loss, so a validator that stays down costs
 * little.
 */
#ifndef APM2_SEARCH_H
#define APM2_SEARCH_H

#include "services/libapm2/transport/link.h"

/* A search starts zeroed. */
struct search {
    uint64_t asked_ms;          /* when it last polled a node that still answers */
    uint32_t n_asked;           /* counts up, to choose the next link for that */
    struct discovery discovery; /* asks the validators that validators.json names, in turn */
    uint32_t n_cards_tried;     /* counts up, to choose the next of those validators */
    /* The epoch that the file names although no node has proved it, and when the search noticed
     * it. */
    uint64_t unproven_epoch, unproven_ms;
};

/* The part of the peer table that the search works on. */
struct search_scope {
    struct apm2_cluster *cluster;
    struct link *const *links;
    uint32_t n_links;
    bool is_outage; /* too few validators answer, so the pauses stay short */
};

/* Does what is due. Returns the time for the next call if a discovery is running, and otherwise
 * CLOCK_NEVER. */
uint64_t search_turn(struct search *search, const struct search_scope *scope, uint64_t now_ms);
void search_release(struct search *search, const struct apm2_cluster *cluster);

#endif
