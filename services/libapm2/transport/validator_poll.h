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
/* The shortest time between two queries, unless the first answer has proved a new epoch. */
#define VALIDATOR_POLL_PAUSE_MS 500u
#define VALIDATOR_POLL_UPDATES_PER_VALIDATOR 2u
#define VALIDATOR_POLL_UPDATE_BYTES_MAX (2u * CARD_BYTES_MAX + 128u)

/* A zeroed poll has never asked, and wants no updates. */
struct validator_poll {
    bool wants_updates;
    uint64_t asked_ms, next_ms;
    bool awaits_answer;
    bool may_be_long; /* one answer to each query may be longer than an update */
    uint32_t n_updates_left;
    enum hearing hearing; /* what the last answer has proved */
};

bool validator_poll_is_due(const struct validator_poll *poll, uint64_t now_ms);
/* Makes the next query due as early as VALIDATOR_POLL_PAUSE_MS allows. */
void validator_poll_hurry(struct validator_poll *poll);
void validator_poll_note_asked(struct validator_poll *poll, uint32_t n_validators, uint64_t now_ms);
/* Counts an answer of this size. Returns false if it exceeds the limits and must not be read. */
bool validator_poll_admit(struct validator_poll *poll, size_t size);
void validator_poll_note_heard(struct validator_poll *poll, enum hearing hearing);
/* True if the node has not been asked yet, or has not sent the last part of its answer. */
bool validator_poll_is_open(const struct validator_poll *poll);

#endif
