#include "common/pure/event/rejection.h"

#define HTTP_RIGHTS "`apm2 capability list` shows the rights of the key that GET /v1/caller names"
#define ONLY_REQUESTER                                                                             \
    "only its requester withdraws a request; an approver has `apm2 approval retract` and `apm2 "   \
    "approval cancel`"

/* The advice is `before`. If there is an `after`, the rejection's name stands between the two. */
struct row {
    enum rejection_topic topic;
    enum outcome outcome;
    const char *before, *after;
};

#define ROW(topic, outcome, text) {ABOUT_##topic, OUTCOME_##outcome, text, nullptr}
#define NAMING(topic, outcome, before, after) {ABOUT_##topic, OUTCOME_##outcome, before, after}
static const struct row rows[] = {
    ROW(HTTP, NO_RIGHT, HTTP_RIGHTS "; if they have expired, run `apm2 gateway renew`"),
    ROW(HTTP, UNKNOWN_ACTOR, HTTP_RIGHTS),
    ROW(HTTP, CAPABILITY_NOT_SUBSET, HTTP_RIGHTS),
    ROW(HTTP, KEY_ROTATED_AWAY, "the gateway's operator has to give this caller its new key"),
    ROW(HTTP, REPLAYED, "this Idempotency-Key was used for another request; give each its own"),
    ROW(HTTP, LEASE_LOST, "stop the work, and acquire the lease again with a new request"),
    ROW(HTTP, LEASE_TTL_TOO_LONG, "ask for a ttl within the capability's lease_ttl_max_ms"),
    ROW(HTTP, ACTOR_SHARE_FULL,
        "wait until other logins have ended, revoke a capability, or have the quota raised"),
    ROW(HTTP, KEY_NO_CONSENT, "send the key's consent in `enrol`"),

    NAMING(LEASE, LEASE_CONFLICT, "apm2 lease get ", ""),
    NAMING(LEASE, LEASE_NOT_HOLDER, "apm2 lease get ", ""),
    NAMING(LEASE, LEASE_LOST, "apm2 lease issue ", " --holder NAME --ttl TIME"),
    NAMING(LEASED_OBJECT, LEASE_LOST, "apm2 lease get ", " --json"),

    NAMING(OBJECT, REVISION_MISMATCH, "apm2 object get ", " --verbose"),
    NAMING(OBJECT, STEP_WRONG_STATE, "apm2 object get ", " --verbose"),
    NAMING(OBJECT, STEP_NOT_CREATOR, "apm2 object get ", " --verbose"),
    ROW(OBJECT, STEP_WRONG_TARGET, "name a state that the step leads to with --state"),
    ROW(OBJECT, STEP_WRONG_LAPSE,
        "give --lease exactly if the new state lapses with a lease, and --ttl only if it lapses by "
        "time"),
    ROW(DELETION, REVISION_MISMATCH,
        "an object has changed since it was listed; repeat the command"),

    ROW(REVOCATION, NO_RIGHT,
        "see with `apm2 capability list` who may revoke; nobody may revoke a root, which has no "
        "parent"),
    ROW(LEASES_RELEASE, CAPABILITY_REVOKED,
        "nothing: the capability has ended, and has no leases left to release"),
    ROW(LEASES_RELEASE, CAPABILITY_EXPIRED,
        "nothing: the capability has ended, and has no leases left to release"),
    ROW(AMENDMENT, CAPABILITY_NOT_OWNER,
        "only the holder of an ancestor can amend a capability; a member's own grant changes with "
        "the consortium's file"),
    ROW(AMENDMENT, CAPABILITY_NOT_SUBSET,
        "have the parent amended first; `apm2 capability list` shows its terms"),
    ROW(NEW_CALLER, CAPABILITY_NOT_SUBSET,
        "one of your capabilities must cover --prefix, each --right and --ttl (by default NAME/, "
        "with lease/* and object/*): apm2 capability list"),
    NAMING(KEY_NAME, NAME_NOT_ALLOWED,
           "no key names itself; have its grantor or the namespace's owner run `apm2 key name ",
           " NAME`"),

    NAMING(TYPE, SCHEMA_CHANGED, "see the other change with `apm2 schema diff ",
           "`, and register again"),
    NAMING(TYPE, SCHEMA_PREFIX_IN_USE, "choose another prefix, or delete what `apm2 object list ",
           "` shows"),
    ROW(TYPE, VOTE_NOT_APPROVER, "add --key with the key of an approver"),

    ROW(POLICY_GRANT, NO_RIGHT,
        "unless its keys are actors already, repeat this with a --key that may grant capabilities"),
    ROW(POLICY_GRANT, KEY_OF_OTHER_MEMBER,
        "a policy among members belongs into the consortium's file: apm2 help namespace plan"),
    NAMING(POLICY, NO_RIGHT, "have this key named with: apm2 approval policy ", " --requester KEY"),
    NAMING(REQUEST, VOTE_NOT_APPROVER, "add --key with a key that `apm2 approval show ", "` lists"),
    NAMING(REQUEST, VOTE_OWN_REQUEST, "apm2 approval show ", ""),
    NAMING(REQUEST, VOTE_REPEATED, "apm2 approval show ", ""),
    NAMING(REQUEST, VOTE_TOO_LATE, "apm2 approval show ", ""),
    NAMING(REQUEST, VOTE_NO_YES, "apm2 approval show ", ""),
    NAMING(REQUEST, STEP_WRONG_STATE, "apm2 approval show ", ""),
    NAMING(REQUEST, REVISION_MISMATCH, "apm2 approval show ", ""),
    ROW(WITHDRAWAL, NO_RIGHT, ONLY_REQUESTER),
    ROW(WITHDRAWAL, STEP_NOT_CREATOR, ONLY_REQUESTER),
    ROW(CANCELLATION, STEP_WRONG_STATE,
        "only an approved request is cancelled; vote with `apm2 approval deny`"),
};

/* A topic that is a special case of another one also has that one's rows. */
static enum rejection_topic wider_topic(enum rejection_topic topic)
{
    if (topic == ABOUT_WITHDRAWAL || topic == ABOUT_CANCELLATION)
        return ABOUT_REQUEST;
    return topic == ABOUT_LEASES_RELEASE ? ABOUT_REVOCATION : topic;
}

static const struct row *find_row(struct rejection rejection, enum rejection_topic topic)
{
    for (size_t i = 0; i < N_ELEMENTS(rows); i++)
        if (rows[i].topic == topic && rows[i].outcome == rejection.code &&
            (rows[i].after == nullptr || rejection.name != nullptr))
            return &rows[i];
    return nullptr;
}

#define DEFAULT_ADVICE(code, name, class, text, advice) [code] = (advice),
static const char *const defaults[UINT8_MAX + 1] = {OUTCOMES(DEFAULT_ADVICE)};

struct advice rejection_advice(struct rejection rejection)
{
    const struct row *row = find_row(rejection, rejection.topic);

    if (row == nullptr)
        row = find_row(rejection, wider_topic(rejection.topic));
    if (row == nullptr)
        return advice("%-s", defaults[rejection.code] != nullptr ? defaults[rejection.code] : "");
    return row->after != nullptr ? advice("%-s%s%-s", row->before, rejection.name, row->after)
                                 : advice("%-s", row->before);
}
