/*
 * client - the library's internal functions for one connection to one node (struct apm2_client).
 *
 * apm2.h has the public ones. A link (link.h) opens a client, sends requests with these functions,
 * and reads the replies with apm2_client_next. Nothing here blocks or retries.
 */
#ifndef APM2_CLIENT_H
#define APM2_CLIENT_H

#include "common/pure/read/typed_read.h"
#include "services/libapm2/transport/validator_poll.h"
#include "services/libapm2/transport/traffic.h"

/* The private part of a struct apm2_reply. Despite its name, it carries more than leases. An
 * outcome uses `list`, and the answer to a typed read uses `typed`. */
struct apm2_leases {
    struct blobs list; /* for each event, an encoded lease, revision or note, or nothing */
    const struct typed_reply *typed; /* the answer to a typed read; nullptr: the answer is JSON */
    uint32_t first; /* the event whose entry is at `cursor`; earlier ones cannot be read */
    size_t cursor;  /* a byte offset in `list` */
};

/* Advances `first` by one event, so that reading all events in order takes linear time. */
void leases_skip(struct apm2_leases *leases);

/* A node that has pruned its ledger cannot tell whether an old bundle was applied. But a bundle
 * that was first signed after the pruned blocks were made cannot be in them. In that case this
 * function turns the reply into EXPIRED, which a node with all blocks would have sent. `signed_ms`
 * is by io_now_ms, or 0 if it is not known. */
void reply_resolve_pruned(struct apm2_reply *reply, uint64_t signed_ms);

/* Returns the revision that an event of an APM2_OUTCOME wrote or granted, or 0. Events count from
 * 0. */
uint64_t reply_revision(const struct apm2_reply *reply, uint32_t event);
/* Copies the node's explanation of why the event was rejected. It is empty if there is none. */
void reply_note(const struct apm2_reply *reply, uint32_t event, char *ret_text, size_t capacity);

/* One connection is read for at most this long before the others are read. */
#define CLIENT_TURN_MS 2u

struct client_options {
    /* Makes io_status report the connection's state, and asks the node to send a validator's new
     * card (address and keys) as soon as it has one. */
    bool is_observed;
    const struct apm2_key *key; /* the client signs in with it, unless it is nullptr */
};

/* Works like apm2_client_new, with options. */
bool client_open(struct apm2_cluster *cluster, uint32_t node, struct client_options options,
                 struct apm2_client **ret_client, struct apm2_error_detail *ret_detail);
/* Connects to the node of any card, using its address, client port and transport key. */
bool client_open_at(struct apm2_cluster *cluster, const struct card *card,
                    struct client_options options, struct apm2_client **ret_client,
                    struct apm2_error_detail *ret_detail);
/* Sends the validator poll, which asks the node who the validators are, if that poll is due.
 * apm2_client_next passes the answer to the cluster handle, and not to the caller. */
void client_follow(struct apm2_client *client);
struct validator_poll *client_validator_poll(struct apm2_client *client);
/* client_submit_quietly sends a bundle without asking for an acceptance: the node replies only with
 * the outcome or a refusal. client_await_outcome asks for the outcome, and sends only the bundle's
 * id. Both return false if nothing was sent. */
bool client_submit_quietly(struct apm2_client *client, uint64_t request,
                           const struct apm2_bundle *bundle, struct apm2_error_detail *ret_detail);
bool client_await_outcome(struct apm2_client *client, uint64_t request,
                          const struct apm2_bundle *bundle);
struct io_socket *client_socket(const struct apm2_client *client);

struct client_traffic *client_traffic(struct apm2_client *client);
/* Starts a line test (line.h): sends `n_sent` bytes of padding, and asks the node for `n_asked`
 * bytes. The node's padding is recorded in client_traffic(client)->filler. */
void client_test_line(struct apm2_client *client, uint64_t request, size_t n_sent, size_t n_asked);

/* Like apm2_client_query. The read goes as a typed message if the client has signed in and the read
 * has no `within` prefix, which only JSON can express. Otherwise it goes as a JSON query. */
bool client_read(struct apm2_client *client, uint64_t request, const struct typed_read *read,
                 struct apm2_error_detail *ret_detail);
/* Like apm2_client_query, but sends a signed report. The client must have signed in. */
bool client_report(struct apm2_client *client, uint64_t request, struct span report,
                   struct apm2_error_detail *ret_detail);

#endif
