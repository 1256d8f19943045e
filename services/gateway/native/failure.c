#include "services/gateway/native/failure.h"

#include "common/platform/json/json_show.h"
#include "common/pure/base/limits.h"
#include "common/pure/event/error_code.h"
#include "common/pure/event/rejection.h"

#define REPEAT_HINT                                                                                \
    "repeat the request, here or at another gateway; with the same Idempotency-Key it takes "      \
    "effect once"

struct rule {
    unsigned status; /* 0: the code is not listed */
    const char *hint;
};

static const struct rule error_rules[APM_ERR_END + 1] = {
    [APM_ERR_BAD_INPUT] = {400, nullptr},
    [APM_ERR_USAGE] = {400, nullptr},
    [APM_ERR_DENIED] = {403, nullptr},
    [APM_ERR_NOT_FOUND] = {404, nullptr},
    [APM_ERR_REJECTED] = {409, nullptr},
    [APM_ERR_ALREADY_SET] = {409, nullptr},
    [APM_ERR_QUOTA] = {409, nullptr},
    [APM_ERR_PRUNED] = {410, "begin anew, without `from`"},
    [APM_ERR_HISTORY_CUT] = {410, "discard what was concluded from the last items, and begin anew"},
    [APM_ERR_TOO_LARGE] = {413, nullptr},
    [APM_ERR_UNDECIDED] = {STATUS_NO_ANSWER, REPEAT_HINT},
    [APM_ERR_CLOSED] = {STATUS_NO_ANSWER, REPEAT_HINT},
};

unsigned failure_status(const char *code)
{
    const struct error_code known = error_code_of(code);

    if (known.outcome != OUTCOME_APPLIED)
        return outcome_http_status(known.outcome);
    return error_rules[known.err].status != 0 ? error_rules[known.err].status : STATUS_NO_ANSWER;
}

/* These refusals differ from other DENIED ones only in their text. */
bool failure_is_of_ended_key(const char *code, const char *message)
{
    static const char *const texts[] = {"only actors of this cluster", "belongs to no actor",
                                        "capabilities have all ended"};
    const struct error_code error = error_code_of(code);

    for (size_t i = 0; i < N_ELEMENTS(texts) && error.err == APM_ERR_DENIED; i++)
        if (strstr(message, texts[i]) != nullptr)
            return true;
    return error.outcome == OUTCOME_UNKNOWN_ACTOR;
}

json_t *failure_json(const char *code, const char *message)
{
    const struct error_code known = error_code_of(code);
    const struct advice next =
        rejection_advice((struct rejection){known.outcome, ABOUT_HTTP, nullptr});

    return json_pack("{s:o, s:o, s:s*}", "code", json_of_bytes(code), "message",
                     json_of_bytes(message), "hint",
                     next.text[0] != 0 ? next.text : error_rules[known.err].hint);
}
