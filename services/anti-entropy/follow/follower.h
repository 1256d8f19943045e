/*
 * follower - gets the state of the ledger's newest anchor: by computing it if the records are here,
 * and otherwise from a peer. It also serves that state to peers.
 */
#ifndef APM2_ANTI_ENTROPY_FOLLOWER_H
#define APM2_ANTI_ENTROPY_FOLLOWER_H

#include "services/anti-entropy/agreement/start_check.h"
#include "services/anti-entropy/merged/merged.h"

struct follower_peer {
    uint64_t offered_ms, offered_number, offer_ms;
    struct hash offered;
    struct buf request; /* for entries */
    uint64_t serve_ms;
};

struct fetch {
    struct manifest target;          /* without bytes: nothing is being fetched */
    struct hash have[ENTRY_BUCKETS]; /* the roots in DRAFT */
    uint32_t bucket;                 /* that is arriving */
    struct merkle_frontier tree;
    uint64_t size;
    struct entry_key last;
    uint32_t peer;
    uint64_t request, requested_ms, deadline_ms, ask_ms;
};

struct follower {
    /* Borrowed. */
    struct merged_state *state;

    struct anchor_copy ledger; /* the newest there */
    uint64_t ledger_seq, heard_ms, query_ms;
    uint64_t probe_ms; /* the next probe is not before then */
    struct start_check start;
    bool is_pruned;     /* this node's ledger no longer has the record of that anchor */
    bool lacks_records; /* of that anchor's cut */
    bool is_irreproducible, is_importing;
    struct fetch fetch;
    struct follower_peer peers[VALIDATORS_MAX];
};

/* The state has been loaded again, so a fetch has to begin anew. */
void follower_reset(struct follower *follower);
void follower_release(struct follower *follower);
/* Returns why clients must not read the merged state now, or nullptr. */
const char *follower_hindrance(const struct follower *follower);
/* True if its next turn should come soon. */
bool follower_is_busy(const struct follower *follower);
void follower_turn(struct follower *follower, bool is_anchor_near);
void follower_take(struct follower *follower, uint32_t peer, const struct wire_message *message,
                   struct span bytes);
void follower_news(struct follower *follower, const struct wire_anchor_news *news);
void follower_pruned(struct follower *follower, const struct wire_anchor_pruned *pruned);
/* Asks the peers for their manifests, in order to fetch a later state. */
void follower_survey(struct follower *follower);
/* Asks the peers only for the numbers of their anchors, which shows who is there. */
void follower_probe(struct follower *follower);
bool follower_hears_all(const struct follower *follower);
/* True if proofs should wait for another anchor: the newest one is pruned here, or its cut names
 * namespaces although the rules seal them. */
bool follower_is_unfit_for_proofs(const struct follower *follower);
bool follower_is_behind(const struct follower *follower);
/* True if the next anchor may build on this node's anchored state. */
bool follower_is_current(const struct follower *follower);
/* For a backup. False: the ledger does not vouch for the manifest, or the rows are wrong. */
bool follower_import_manifest(struct follower *follower, struct span bytes);
bool follower_take_rows(struct follower *follower, struct span rows);

#endif
