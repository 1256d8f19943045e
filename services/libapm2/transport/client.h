/*
 * client - what the library knows of one connection and its replies beyond apm2.h.
 */
#ifndef APM2_CLIENT_H
#define APM2_CLIENT_H

#include "common/pure/read/typed_read.h"
#include "services/libapm2/transport/validator_poll.h"
#include "services/libapm2/transport/traffic.h"

/* What a reply holds beyond its public fields. */
struct apm2_leases {
    struct blobs list;
    const struct typed_reply *typed; /* of an answer; nullptr: it is JSON */
    uint32_t first; /* the event whose blob is at `cursor`; those before it are out of reach */
    size_t cursor;
};

/* Moves on by one event, so that reading all of them in order does not begin anew each time. */
void leases_skip(struct apm2_leases *leases);

/* A node that has pruned cannot tell whether an old bundle was applied. If the bundle was first
 * signed at `signed_ms` (io_now_ms; 0: not known), after the pruned blocks were made, it was
 * not: then the reply becomes the refusal that a node with all blocks would give. */
void reply_resolve_pruned(struct apm2_reply *reply, uint64_t signed_ms);

/* Of an OUTCOME's event (from 0): the revision that it wrote or granted. 0: none. */
uint64_t reply_revision(const struct apm2_reply *reply, uint32_t event);
/* Likewise: why it was rejected, in words. Empty: the outcome says it all. */
void reply_note(const struct apm2_reply *reply, uint32_t event, char *ret_text, size_t capacity);

/* For so long one connection is read, at most, before others have their turn. */
#define CLIENT_TURN_MS 2u

struct client_options {
    bool is_observed; /* as in struct client_target; the node then also sends new cards unasked */
    const struct apm2_key *key; /* the client signs in with it, unless it is nullptr */
};

/* As apm2_client_new. */
bool client_open(struct apm2_cluster *cluster, uint32_t node, struct client_options options,
                 struct apm2_client **ret_client, struct apm2_error_detail *ret_detail);
/* The same for any card, of which it takes the address, the client port and the transport key. */
bool client_open_at(struct apm2_cluster *cluster, const struct card *card,
                    struct client_options options, struct apm2_client **ret_client,
                    struct apm2_error_detail *ret_detail);
/* Asks the node who the validators are, if its validator_poll is due. */
void client_follow(struct apm2_client *client);
struct validator_poll *client_validator_poll(struct apm2_client *client);
/* The messages submit_quietly and await_outcome. False: nothing was sent. */
bool client_submit_quietly(struct apm2_client *client, uint64_t request,
                           const struct apm2_bundle *bundle, struct apm2_error_detail *ret_detail);
bool client_await_outcome(struct apm2_client *client, uint64_t request,
                          const struct apm2_bundle *bundle);
struct io_socket *client_socket(const struct apm2_client *client);

struct client_traffic *client_traffic(struct apm2_client *client);
/* Sends padding, and asks for some. The answer shows in the traffic. */
void client_test_line(struct apm2_client *client, uint64_t request, size_t n_sent, size_t n_asked);

/* Like apm2_client_query. The read goes as a typed message if the node is known to take those. */
bool client_read(struct apm2_client *client, uint64_t request, const struct typed_read *read,
                 struct apm2_error_detail *ret_detail);
/* Like apm2_client_query, for a signed report. The client has signed in. */
bool client_report(struct apm2_client *client, uint64_t request, struct span report,
                   struct apm2_error_detail *ret_detail);

#endif
