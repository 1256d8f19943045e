#include "services/libapm2/transport/inquiry.h"

bool inquiry_is_due(const struct inquiry *inquiry, uint64_t now_ms)
{
    return now_ms >= inquiry->next_ms;
}

void inquiry_hurry(struct inquiry *inquiry)
{
    inquiry->next_ms = min_u64(inquiry->next_ms, inquiry->asked_ms + INQUIRY_PAUSE_MS);
}

void inquiry_note_asked(struct inquiry *inquiry, uint32_t n_validators, uint64_t now_ms)
{
    inquiry->asked_ms = now_ms;
    inquiry->next_ms = now_ms + INQUIRY_EVERY_MS;
    inquiry->awaits_answer = inquiry->may_be_long = true;
    inquiry->n_news_left = inquiry->wants_news ? INQUIRY_NEWS_PER_VALIDATOR * n_validators : 0;
}

/* News may overtake the answer, and look like a short one. */
bool inquiry_admit(struct inquiry *inquiry, size_t size)
{
    const bool is_long = size > INQUIRY_NEWS_BYTES_MAX;

    if (!inquiry->awaits_answer) {
        if (inquiry->n_news_left == 0 || (is_long && !inquiry->may_be_long))
            return false;
        inquiry->n_news_left--;
    }
    inquiry->may_be_long &= !is_long;
    inquiry->awaits_answer = false;
    return true;
}

void inquiry_note_heard(struct inquiry *inquiry, enum hearing hearing)
{
    inquiry->hearing = hearing;
    if (hearing == HEARD_PART)
        inquiry->next_ms = 0;
    else if (hearing == HEARD_CLAIM && inquiry->wants_news)
        inquiry_hurry(inquiry);
}

bool inquiry_is_open(const struct inquiry *inquiry)
{
    return inquiry->next_ms == 0 || inquiry->awaits_answer;
}
