/* The timing and the limits of a connection's query for the validators. client.c applies them. */
#include "services/libapm2/transport/validator_poll.h"

bool validator_poll_is_due(const struct validator_poll *poll, uint64_t now_ms)
{
    return now_ms >= poll->next_ms;
}

void validator_poll_hurry(struct validator_poll *poll)
{
    poll->next_ms = min_u64(poll->next_ms, poll->asked_ms + VALIDATOR_POLL_PAUSE_MS);
}

void validator_poll_note_asked(struct validator_poll *poll, uint32_t n_validators, uint64_t now_ms)
{
    poll->asked_ms = now_ms;
    poll->next_ms = now_ms + VALIDATOR_POLL_EVERY_MS;
    poll->awaits_answer = poll->may_be_long = true;
    poll->n_updates_left =
        poll->wants_updates ? VALIDATOR_POLL_UPDATES_PER_VALIDATOR * n_validators : 0;
}

/* An update may arrive before the answer, and cannot be told apart from a short answer. So the
 * first message after a query counts as the answer and later ones as updates. The real answer may
 * be among the later ones, so each query allows one message that is too long for an update, in any
 * position. */
bool validator_poll_admit(struct validator_poll *poll, size_t size)
{
    const bool is_long = size > VALIDATOR_POLL_UPDATE_BYTES_MAX;

    if (!poll->awaits_answer) {
        if (poll->n_updates_left == 0 || (is_long && !poll->may_be_long))
            return false;
        poll->n_updates_left--;
    }
    poll->may_be_long &= !is_long;
    poll->awaits_answer = false;
    return true;
}

void validator_poll_note_heard(struct validator_poll *poll, enum hearing hearing)
{
    poll->hearing = hearing;
    if (hearing == HEARD_PART)
        poll->next_ms = 0;
    else if (hearing == HEARD_CLAIM && poll->wants_updates)
        validator_poll_hurry(poll);
}

bool validator_poll_is_open(const struct validator_poll *poll)
{
    return poll->next_ms == 0 || poll->awaits_answer;
}
