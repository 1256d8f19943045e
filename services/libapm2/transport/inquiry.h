/*
 * inquiry - when a connection asks its node who the validators are, and which answers it reads.
 *
 * A node gives one answer to each question. Until the next question it may also send *news*, which
 * are short answers with one new card each. The limits keep a faulty node from causing work.
 *
 * Pure. Times are milliseconds of one monotonic clock.
 */
#ifndef APM2_INQUIRY_H
#define APM2_INQUIRY_H

#include "services/libapm2/cluster/cluster.h"

#define INQUIRY_EVERY_MS 10000u
/* The shortest time between two questions, unless the answer to the first has proved an epoch. */
#define INQUIRY_PAUSE_MS 500u
#define INQUIRY_NEWS_PER_VALIDATOR 2u
#define INQUIRY_NEWS_BYTES_MAX (2u * CARD_BYTES_MAX + 128u)

/* Zeroed: it has never asked, and wants no news. */
struct inquiry {
    bool wants_news;
    uint64_t asked_ms, next_ms;
    bool awaits_answer;
    bool may_be_long; /* one answer to each question may be longer than news */
    uint32_t n_news_left;
    enum hearing hearing; /* of the last answer */
};

bool inquiry_is_due(const struct inquiry *inquiry, uint64_t now_ms);
/* Makes the next question due as early as the pause allows. */
void inquiry_hurry(struct inquiry *inquiry);
void inquiry_note_asked(struct inquiry *inquiry, uint32_t n_validators, uint64_t now_ms);
/* Counts an answer of this size. False: it was not owed, and must not be read. */
bool inquiry_admit(struct inquiry *inquiry, size_t size);
void inquiry_note_heard(struct inquiry *inquiry, enum hearing hearing);
/* The node has yet to be asked, or to give the last part of its answer. */
bool inquiry_is_open(const struct inquiry *inquiry);

#endif
