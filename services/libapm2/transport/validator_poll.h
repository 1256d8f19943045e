/*
 * validator_poll - when a connection asks its node who the validators are, and which answers it
 * reads.
 *
 * A node gives one answer to each question. Until the next question it may also send *news*, which
 * are short answers with one new card each. The limits keep a faulty node from causing work.
 *
 * Pure. Times are milliseconds of one monotonic clock.
 */
#ifndef APM2_VALIDATOR_POLL_H
#define APM2_VALIDATOR_POLL_H

#include "services/libapm2/cluster/cluster.h"

#define VALIDATOR_POLL_EVERY_MS 10000u
/* The shortest time between two questions, unless the answer to the first has proved an epoch. */
#define VALIDATOR_POLL_PAUSE_MS 500u
#define VALIDATOR_POLL_UPDATES_PER_VALIDATOR 2u
#define VALIDATOR_POLL_UPDATE_BYTES_MAX (2u * CARD_BYTES_MAX + 128u)

/* Zeroed: it has never asked, and wants no news. */
struct validator_poll {
    bool wants_updates;
    uint64_t asked_ms, next_ms;
    bool awaits_answer;
    bool may_be_long; /* one answer to each question may be longer than news */
    uint32_t n_updates_left;
    enum hearing hearing; /* of the last answer */
};

bool validator_poll_is_due(const struct validator_poll *poll, uint64_t now_ms);
/* Makes the next question due as early as the pause allows. */
void validator_poll_hurry(struct validator_poll *poll);
void validator_poll_note_asked(struct validator_poll *poll, uint32_t n_validators, uint64_t now_ms);
/* Counts an answer of this size. False: it was not owed, and must not be read. */
bool validator_poll_admit(struct validator_poll *poll, size_t size);
void validator_poll_note_heard(struct validator_poll *poll, enum hearing hearing);
/* The node has yet to be asked, or to give the last part of its answer. */
bool validator_poll_is_open(const struct validator_poll *poll);

#endif
