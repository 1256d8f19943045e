/*
 * panel - what the engine needs of a panel beyond apm2.h: queries, and a change of the first node.
 *
 * Only apm2_panel_forget and apm2_panel_told may be called outside the engine's thread.
 */
#ifndef APM2_PANEL_H
#define APM2_PANEL_H

#include "services/libapm2/transport/pending.h"

struct apm2_panel {
    struct peer_table peers;
    struct pending_table pending;
    uint32_t reading_link; /* the link that is being read */
    uint64_t reading_until_ms;
    uint64_t progress_ms, progress_rank; /* of the newest outcome that the first has told */
    uint64_t copying_ms;                 /* when a large bundle was last seen travelling */
    bool is_prompt; /* the last outcome came quickly, and no bundle has been sent since */
    /* The first node takes bundles and tells no outcome, as when it was removed from the
     * validators. Or it has refused what the others took. */
    bool is_first_useless;
};

/* A bundle for the first peer, or a query for any. */
struct panel_request {
    uint64_t number;
    const struct apm2_bundle *bundle; /* nullptr: a query */
    const char *verb;
    const char *args;              /* nullptr: none */
    struct span report;            /* a signed report, which is sent in place of the query */
    const struct typed_read *read; /* likewise; nullptr: none */
    uint32_t peer;
    enum refusal_rule refusal_rule;
    uint64_t signed_ms; /* for reply_resolve_pruned */
    bool is_urgent;     /* a lease depends on it */
    /* The caller does not look at acceptances, and its connections are signed in. */
    bool may_take_shortcut;
    /* If the peer is still working on an earlier copy, the panel chooses when to repeat it. */
    bool may_defer;
};

/* As apm2_panel_new. The caller sets the first three members of `peers`. */
bool panel_new(const struct peer_table *peers, uint32_t first, struct apm2_panel **ret_panel,
               struct apm2_error_detail *ret_detail);
/* False: nothing was sent, because the node is not connected or its queue is full. */
bool panel_send(struct apm2_panel *panel, const struct panel_request *request,
                struct apm2_error_detail *ret_detail);
/* Keeps the connections, and what the nodes have said so far unless the peers change. */
void panel_set_first(struct apm2_panel *panel, uint32_t first);
/* As apm2_panel_next, for a caller that calls peer_table_maintain itself. */
bool panel_next(struct apm2_panel *panel, struct apm2_reply *ret_reply);
/* True: the request is a large bundle that is still travelling (large_copy.h). */
bool panel_awaits_copy(struct apm2_panel *panel, uint64_t request);
/* When a node has to be asked or a link observed. */
uint64_t panel_due_ms(const struct apm2_panel *panel);

#endif
