#include "services/gateway/native/failure.h"

#include "common/platform/os/buf.h"
#include "common/platform/os/log.h"
#include "common/pure/base/limits.h"
#include "common/pure/event/error_code.h"

#define REPEAT_HINT                                                                                \
    "repeat the request, here or at another gateway; with the same Idempotency-Key it takes "      \
    "effect once"
#define RIGHTS_HINT "`apm2 capability list` shows the rights of the key that GET /v1/caller names"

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
    [APM_ERR_LEASE_LOST] = {409, "stop the work, and acquire the lease again with a new request"},
    [APM_ERR_PRUNED] = {410, "begin anew, without `from`"},
    [APM_ERR_HISTORY_CUT] = {410, "discard what was concluded from the last items, and begin anew"},
    [APM_ERR_TOO_LARGE] = {413, nullptr},
    [APM_ERR_UNDECIDED] = {STATUS_NO_ANSWER, REPEAT_HINT},
    [APM_ERR_CLOSED] = {STATUS_NO_ANSWER, REPEAT_HINT},
};

/* Outcomes that are not listed are 409. */
static const struct rule outcome_rules[UINT8_MAX + 1] = {
    [OUTCOME_NO_RIGHT] = {403, RIGHTS_HINT "; if they have expired, run `apm2 gateway renew`"},
    [OUTCOME_UNKNOWN_ACTOR] = {403, RIGHTS_HINT},
    [OUTCOME_KEY_ROTATED_AWAY] = {403, nullptr},
    [OUTCOME_LEASE_NOT_HOLDER] = {403, nullptr},
    [OUTCOME_LEASE_TTL_TOO_LONG] = {403, "ask for a ttl within the capability's lease_ttl_max_ms"},
    [OUTCOME_CAPABILITY_NOT_OWNER] = {403, nullptr},
    [OUTCOME_CAPABILITY_NOT_SUBSET] = {403, RIGHTS_HINT},
    [OUTCOME_KEY_NO_CONSENT] = {403, "send the key's consent in `enrol`"},
    [OUTCOME_KEY_OF_OTHER_MEMBER] = {403, nullptr},
    [OUTCOME_NOT_A_MEMBER] = {403, nullptr},
    [OUTCOME_SCHEMA_NOT_OWNER] = {403, nullptr},
    [OUTCOME_STEP_NOT_CREATOR] = {403, nullptr},
    [OUTCOME_VOTE_NOT_APPROVER] = {403, nullptr},
    [OUTCOME_VOTE_OWN_REQUEST] = {403, nullptr},
    [OUTCOME_VOTE_REVOKED] = {403, nullptr},
    [OUTCOME_CAPABILITY_NOT_FOUND] = {404, nullptr},
    [OUTCOME_UNKNOWN_NAMESPACE] = {404, nullptr},
    [OUTCOME_REPLAYED] = {409,
                          "this Idempotency-Key was used for another request; give each its own"},
    /* This outcome says nothing about the request itself. */
    [OUTCOME_EXPIRED] = {STATUS_NO_ANSWER, nullptr},
};

static struct rule find_rule(const char *name)
{
    const struct error_code code = error_code_of(name);

    if (error_rules[code.err].status != 0)
        return error_rules[code.err];
    if (outcome_rules[code.outcome].status != 0)
        return outcome_rules[code.outcome];
    return (struct rule){code.outcome != OUTCOME_APPLIED ? 409 : STATUS_NO_ANSWER, nullptr};
}

unsigned failure_status(const char *code)
{
    return find_rule(code).status;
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

/* A message that was cut may end within a character. */
static json_t *string_of_bytes(const char *bytes)
{
    struct buf quoted;

    buf_init(&quoted, 64u * KIB);
    (void)buf_json_string(&quoted, log_text(bytes));
    json_t *string = json_loads(buf_str(&quoted), JSON_DECODE_ANY, nullptr);
    buf_release(&quoted);
    return string != nullptr ? string : json_string("");
}

json_t *failure_json(const char *code, const char *message)
{
    return json_pack("{s:o, s:o, s:s*}", "code", string_of_bytes(code), "message",
                     string_of_bytes(message), "hint", find_rule(code).hint);
}
