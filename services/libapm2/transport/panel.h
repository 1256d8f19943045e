/*
 * panel - a connection to the whole cluster, which believes a reply only if f + 1 validators give
 * it.
 *
 * apm2.h has the public functions. This header adds what the engine needs: queries, and a change of
 * the first peer. A query goes to one peer, and its caller compares the answers. A bundle has a
 * struct pending, which goes through these states:
 *
 *   sent      The first peer has the bundle. Usually f others are asked for its outcome by its id.
 *   spread    2f other peers get the bundle, because an outcome or a refusal needs confirming, or
 *             because the first peer is silent.
 *   rounds    All peers are asked again and again, with growing pauses.
 *   settled   f + 1 peers agree, and the caller gets that reply.
 *
 * For example, with four validators the bundle goes to n1 and its id to n2. Both send the same
 * outcome, which settles it. If n2 is silent, the bundle is spread a few milliseconds after n1's
 * outcome, and n3 confirms it.
 *
 * Three optimisations change the state `sent`:
 *
 *   shortcut  Asking by id, as above. It goes to peers that have confirmed the previous outcome.
 *   quiet     While outcomes come quickly, the first peer is not asked for an acceptance.
 *   distant   Far from the nodes, a small bundle goes whole to 2f other peers almost at once,
 *             because a second attempt would take long.
 *
 * A peer that is asked in the state `sent`, other than the first, is said to be asked *early*.
 *
 * Only apm2_panel_forget and apm2_panel_told may be called outside the engine's thread.
 */
#ifndef APM2_PANEL_H
#define APM2_PANEL_H

#include "services/libapm2/transport/pending.h"

struct apm2_panel {
    struct peer_table peers;
    struct pending_table pending;
    uint32_t reading_link;     /* the index of the link that is being read */
    uint64_t reading_until_ms; /* when the next link is read instead */
    /* The time of the first peer's latest outcome, and the age_rank of that bundle. */
    uint64_t progress_ms, progress_rank;
    uint64_t copying_ms; /* when a large bundle was last seen in transit */
    bool is_prompt;      /* the last outcome came quickly, and no bundle has been sent since */
    /* The other peers have settled a bundle that the first peer had refused, or for which its
     * outcome was overdue, as happens after its removal from the validators. The engine then
     * chooses another first peer. */
    bool is_first_useless;
};

/* A bundle for the first peer, or a query for any peer. */
struct panel_request {
    uint64_t number;
    const struct apm2_bundle *bundle; /* nullptr: a query */
    const char *verb;
    const char *args;              /* nullptr: none */
    struct span report;            /* a signed report, which is sent in place of the query */
    const struct typed_read *read; /* also sent in place of the query; nullptr: none */
    uint32_t peer;
    enum refusal_rule refusal_rule;
    uint64_t signed_ms; /* when the bundle was first signed, or 0; see reply_resolve_pruned */
    bool is_urgent;     /* a lease depends on it */
    /* The caller ignores acceptances and has signed in, so the panel may use the optimisations
     * "shortcut" and "quiet". */
    bool may_take_shortcut;
    /* If the peer is still working on an earlier copy, the panel may send this one later. */
    bool may_defer;
};

/* Works like apm2_panel_new. The caller sets the first three members of `peers`. */
bool panel_new(const struct peer_table *peers, uint32_t first, struct apm2_panel **ret_panel,
               struct apm2_error_detail *ret_detail);
/* Returns false if nothing was sent, because the node is not connected or its queue is full. */
bool panel_send(struct apm2_panel *panel, const struct panel_request *request,
                struct apm2_error_detail *ret_detail);
/* Makes another node the first peer. The connections stay. So do the pending requests, unless the
 * peers have to be renumbered. */
void panel_set_first(struct apm2_panel *panel, uint32_t first);
/* Works like apm2_panel_next, for a caller that calls peer_table_maintain itself. */
bool panel_next(struct apm2_panel *panel, struct apm2_reply *ret_reply);
/* True if the request is a large bundle that is still in transit (large_copy.h). */
bool panel_awaits_copy(struct apm2_panel *panel, uint64_t request);
/* Returns the next time at which the panel has to ask a node or check a link. */
uint64_t panel_due_ms(const struct apm2_panel *panel);

#endif
