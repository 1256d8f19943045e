/*
 * panel - what apm2.h does not tell of a panel: questions, a change of the first node, and waiting
 * beside other things.
 *
 * For the engine, whose thread alone calls this. Only apm2_panel_forget, apm2_panel_told and
 * panel_shape may come from other threads, under the engine's mutex.
 */
#ifndef APM2_LIBAPM2_PANEL_H
#define APM2_LIBAPM2_PANEL_H

#include "services/libapm2/apm2_internal.h"

/* When a lasting refusal of a bundle counts. */
enum refusal_rule {
    REFUSAL_CONFIRMED_IF_POSSIBLE, /* the first node's word will do if too few are within reach */
    REFUSAL_CONFIRMED,             /* f + 1 validators have refused */
    REFUSAL_OF_FIRST,
};

/* A bundle, or a question to one seat. */
struct panel_request {
    uint64_t number;
    const struct apm2_bundle *bundle; /* NULL: a question */
    const char *verb;
    const char *args; /* NULL: none */
    enum refusal_rule refusal_rule;
    uint64_t signed_ms; /* for reply_resolve_pruned */
    uint32_t seat;      /* of a question; 0 is the first node */
    /* Many callers wait for the bundle, so the other nodes get it before it has an outcome. */
    bool is_shown_early;
};

/* False: nothing was sent, because the node is not connected or its queue is full. */
bool panel_send(struct apm2_panel *panel, const struct panel_request *request,
                struct apm2_error_detail *ret_detail);

/* Borrows the key. */
void panel_sign_in(struct apm2_panel *panel, const struct apm2_key *key);

/* Makes another node the first, or the same one anew, and forgets all requests. The connection to
 * the former first is closed. The others stay, unless the validators or their keys have changed. */
void panel_turn_to(struct apm2_panel *panel, uint32_t first);
/* Closes all connections. Each is opened again when it is needed. */
void panel_disconnect(struct apm2_panel *panel);

struct panel_shape {
    uint32_t n_seats;
    uint32_t n_needed;      /* to agree: f + 1 */
    uint32_t n_first_asked; /* 2f + 1 */
};
struct panel_shape panel_shape(const struct apm2_panel *panel);

/* "n1" */
const char *panel_seat_node(const struct apm2_panel *panel, uint32_t seat);
/* The seat's node has contradicted the others: see apm2_cluster_doubts. */
void panel_doubt(struct apm2_panel *panel, uint32_t seat);
/* One bit for each such seat. */
uint64_t panel_doubted(const struct apm2_panel *panel);
/* All attempts to send it something have failed, for longer than connecting takes. */
bool panel_is_out_of_reach(const struct apm2_panel *panel, uint32_t seat);
/* Since its last reply. */
uint64_t panel_silence_ms(const struct apm2_panel *panel, uint32_t seat);

/* The first one takes bundles and does not tell what becomes of them, as when it was removed from
 * the validators: each would cost a long wait before the others are asked. Or it has refused what
 * the others took. */
bool panel_is_first_useless(const struct apm2_panel *panel);
/* Asks now and then who the validators are. If the cluster's epoch has changed, turn anew. */
void panel_follow(struct apm2_panel *panel);

/* What to poll; at most VALIDATORS_MAX. Pass the polled items to panel_polled. */
uint32_t panel_poll_items(const struct apm2_panel *panel, zmq_pollitem_t *ret_items);
void panel_polled(struct apm2_panel *panel, const zmq_pollitem_t *items);
/* Until a node has to be asked, or `max_ms` if that is less. */
uint64_t panel_idle_ms(const struct apm2_panel *panel, uint64_t max_ms);

#endif
