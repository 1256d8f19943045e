/*
 * relay - what consensus does for the observations, which anti-entropy keeps.
 *
 * relay.c checks the rights of clients by the last executed state, so it needs no quorum, and
 * passes their reports and queries on. It keeps nothing: the way back travels with each request,
 * and so does what a query reads, for a second check when the answer comes.
 * anchoring.c signs and submits anchors for anti-entropy, and tells it the newest one.
 */
#ifndef APM2_RELAY_RELAY_H
#define APM2_RELAY_RELAY_H

#include "common/platform/service/sibling.h"
#include "services/consensus/reads/reads.h"

struct relay {
    /* Borrowed. */
    struct reads *reads;

    struct sibling_client *anti_entropy;
    struct client_ref anchorer;          /* that last asked for a signature */
    struct hash signing[STATEMENTS_MAX]; /* contents of anchors, by ticket */
    uint64_t n_signed;
    struct client_ref follower;      /* that last asked for the newest anchor */
    uint64_t told_epoch;             /* in which it last heard of the joint namespaces */
    struct anchor_bundle *submitted; /* waits for the signer; nullptr: none does */
};

[[nodiscard]] enum apm_err relay_start(struct relay *relay);
void relay_stop(struct relay *relay);
void relay_report(struct relay *relay, const struct client_ref *client,
                  const struct key *connection, const struct wire_observe_report *message);
void relay_query(struct relay *relay, const struct client_ref *client, const struct key *connection,
                 struct read_request *request);
/* Anti-entropy asks what the ledger says about another validator's claim. */
void relay_check_claim(struct relay *relay, const struct client_ref *client,
                       const struct wire_claim_query *query);
/* The same for reports that lack witnesses. */
void relay_check_reports(struct relay *relay, const struct client_ref *client,
                         const struct wire_report_query *query);

/* Tells anti-entropy at once when a namespace may have become joint. */
void anchoring_turn(struct relay *relay);
/* For messages of the local socket. Returns false if the message is not about anchors. */
bool anchoring_take(struct relay *relay, const struct client_ref *client,
                    const struct wire_message *message);

#endif
