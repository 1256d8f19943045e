#include "services/gateway/native/failure.h"

#include "common/platform/os/buf.h"
#include "common/platform/os/log.h"
#include "common/pure/base/limits.h"
#include "common/pure/event/outcome.h"

#define REPEAT_HINT                                                                                \
    "repeat the request, here or at another gateway; with the same Idempotency-Key it takes "      \
    "effect once"
#define RIGHTS_HINT "`apm2 capability list` shows the rights of the key that GET /v1/caller names"

struct rule {
    const char *code;
    unsigned status;
    const char *hint;
};

/* Outcomes that are not listed are 409. */
static const struct rule rules[] = {
    {"BAD_INPUT", 400, NULL},
    {"USAGE", 400, NULL},
    {"DENIED", 403, NULL},
    {"NO_RIGHT", 403, RIGHTS_HINT},
    {"UNKNOWN_ACTOR", 403, RIGHTS_HINT},
    {"KEY_ROTATED_AWAY", 403, NULL},
    {"LEASE_NOT_HOLDER", 403, NULL},
    {"CAPABILITY_NOT_OWNER", 403, NULL},
    {"CAPABILITY_NOT_SUBSET", 403, RIGHTS_HINT},
    {"KEY_NO_CONSENT", 403, "send the key's consent in `enrol`"},
    {"KEY_OF_OTHER_MEMBER", 403, NULL},
    {"NOT_A_MEMBER", 403, NULL},
    {"SCHEMA_NOT_OWNER", 403, NULL},
    {"STEP_NOT_CREATOR", 403, NULL},
    {"VOTE_NOT_APPROVER", 403, NULL},
    {"VOTE_OWN_REQUEST", 403, NULL},
    {"VOTE_REVOKED", 403, NULL},
    {"NOT_FOUND", 404, NULL},
    {"CAPABILITY_NOT_FOUND", 404, NULL},
    {"UNKNOWN_NAMESPACE", 404, NULL},
    {"REJECTED", 409, NULL},
    {"ALREADY_SET", 409, NULL},
    {"QUOTA", 409, NULL},
    {"REPLAYED", 409, "this Idempotency-Key was used for another request; give each its own"},
    {"LEASE_LOST", 409, "stop the work, and acquire the lease again with a new request"},
    {"PRUNED", 410, "begin anew, without `from`"},
    {"HISTORY_CUT", 410, "discard what was concluded from the last items, and begin anew"},
    {"TOO_LARGE", 413, NULL},
    {"UNDECIDED", STATUS_NO_ANSWER, REPEAT_HINT},
    {"CLOSED", STATUS_NO_ANSWER, REPEAT_HINT},
    /* These outcomes say nothing about the request itself. */
    {"EXPIRED", STATUS_NO_ANSWER, NULL},
    {"SCHEMA_BUSY", STATUS_NO_ANSWER, NULL},
};

static const struct rule *find_rule(const char *code)
{
    for (size_t i = 0; i < N_ELEMENTS(rules); i++)
        if (strcmp(rules[i].code, code) == 0)
            return &rules[i];
    return NULL;
}

unsigned failure_status(const char *code)
{
    const struct rule *rule = find_rule(code);
    uint8_t outcome = OUTCOME_APPLIED;

    if (rule != NULL)
        return rule->status;
    return outcome_named(log_text(code), &outcome) && outcome != OUTCOME_APPLIED ? 409
                                                                                 : STATUS_NO_ANSWER;
}

/* A message that was cut may end within a character. */
static json_t *string_of_bytes(const char *bytes)
{
    struct buf quoted;

    buf_init(&quoted, 64u * KIB);
    (void)buf_json_string(&quoted, log_text(bytes));
    json_t *string = json_loads(buf_str(&quoted), JSON_DECODE_ANY, NULL);
    buf_release(&quoted);
    return string != NULL ? string : json_string("");
}

json_t *failure_json(const char *code, const char *message)
{
    const struct rule *rule = find_rule(code);

    return json_pack("{s:o, s:o, s:s*}", "code", string_of_bytes(code), "message",
                     string_of_bytes(message), "hint", rule != NULL ? rule->hint : NULL);
}
