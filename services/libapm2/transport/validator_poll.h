/*
 * validator_poll - decides when a connection asks its node who the validators are, and which
 * answers the client reads.
 *
 * A node sends one answer to each query. Until the next query it may also push *updates*, which are
 * short answers with one new card each. The client limits their number and size, so that a faulty
 * node cannot keep it busy.
 *
 * Pure. Times are milliseconds of one monotonic clock.
 */
#ifndef APM2_VALIDATOR_POLL_H
#define APM2_VALIDATOR_POLL_H

#include "services/libapm2/cluster/cluster.h"

#define VALIDATOR_POLL_EVERY_MS 10000u
/* The shortest time between two queries, unless an answer was only partial (HEARD_PART). */
#define VALIDATOR_POLL_PAUSE_MS 500u
#define VALIDATOR_POLL_UPDATES_PER_VALIDATOR 2u
#define VALIDATOR_POLL_UPDATE_BYTES_MAX (2u * CARD_BYTES_MAX + 128u)

/* A zeroed poll has never asked, and wants no updates. */
struct validator_poll {
    bool wants_updates;
    uint64_t asked_ms, next_ms; /* when the last query was sent, and the next is due (0: at once) */
    bool awaits_answer;
    bool may_be_long; /* no answer since the last query was longer than an update; one may be */
    uint32_t n_updates_left; /* how many more the client reads until its next query */
    enum hearing hearing;    /* what the last answer has proved */
};

bool validator_poll_is_due(const struct validator_poll *poll, uint64_t now_ms);
/* Makes the next query due as early as VALIDATOR_POLL_PAUSE_MS allows. */
void validator_poll_hurry(struct validator_poll *poll);
void validator_poll_note_asked(struct validator_poll *poll, uint32_t n_validators, uint64_t now_ms);
/* Counts an answer of this size. Returns false if it exceeds the limits and must not be read. */
bool validator_poll_admit(struct validator_poll *poll, size_t size);
/* Records what cluster_hear has made of an answer. After a partial answer the next query is due at
 * once. If the node only claims a newer epoch, a poll that wants updates soon asks for the
 * proof. */
void validator_poll_note_heard(struct validator_poll *poll, enum hearing hearing);
/* True if the node has not been asked yet, or has not sent the last part of its answer. */
bool validator_poll_is_open(const struct validator_poll *poll);

#endif
