#include "common/pure/event/refusal.h"

#include <stdio.h>
#include <string.h>

#include "common/pure/base/limits.h"

#define PRUNED_TEXT "PRUNED: the bundle may have taken effect over "
#define EARLY_STAMP_TEXT "the report needs a stamp of at least "
#define EVENT_TEXT " (event "
constexpr unsigned DIGITS_MAX = 18;

struct refusal_text refusal_of_bundle(enum outcome outcome, const char *reason)
{
    struct refusal_text out;

    (void)snprintf(out.text, sizeof(out.text), "%s: %s", outcome_name((uint8_t)outcome),
                   reason != nullptr ? reason : outcome_text((uint8_t)outcome));
    return out;
}

struct refusal_text refusal_of_event(enum outcome outcome, uint32_t event, const char *field,
                                     const char *reason)
{
    struct refusal_text out = refusal_of_bundle(outcome, nullptr);
    size_t size = strlen(out.text);

    (void)snprintf(out.text + size, sizeof(out.text) - size, EVENT_TEXT "%u%s%s%s%s)", event + 1,
                   field[0] != 0 ? ", payload." : "", field, reason[0] != 0 ? " " : "", reason);
    return out;
}

struct refusal_text refusal_of_pruned(uint64_t floor, uint64_t age_ms)
{
    struct refusal_text out;

    (void)snprintf(out.text, sizeof(out.text),
                   PRUNED_TEXT "%llu ms ago, in a block up to %llu, which this node has pruned",
                   (unsigned long long)age_ms, (unsigned long long)floor);
    return out;
}

struct refusal_text refusal_of_early_stamp(uint64_t stamp)
{
    struct refusal_text out;

    (void)snprintf(out.text, sizeof(out.text),
                   EARLY_STAMP_TEXT "%llu, because a removal or a value that came before it has a "
                                    "later one: check the clocks, and report it again",
                   (unsigned long long)stamp);
    return out;
}

/* Moves the cursor past the prefix, if the text begins with it. */
static bool skip(const char **cursor, const char *prefix)
{
    if (strncmp(*cursor, prefix, strlen(prefix)) != 0)
        return false;
    *cursor += strlen(prefix);
    return true;
}

static bool read_number(const char **cursor, uint64_t *ret_number)
{
    uint64_t number = 0;
    size_t n = 0;

    for (; **cursor >= '0' && **cursor <= '9'; (*cursor)++, n++)
        number = 10 * number + (uint64_t)(**cursor - '0');
    if (n == 0 || n > DIGITS_MAX)
        return false;
    *ret_number = number;
    return true;
}

static bool needs_execution(const char *name)
{
    return skip(&name, "REVISION_") || skip(&name, "LEASE_") || skip(&name, "STEP_") ||
           skip(&name, "VOTE_") || skip(&name, "APPLIED");
}

static void read_outcome(const char *text, struct refusal *refusal)
{
    const char *end = memchr(text, ':', strlen(text));
    uint8_t code = 0;

    if (end == nullptr || needs_execution(text) ||
        !outcome_named(span_of(text, (size_t)(end - text)), &code) || !skip(&end, ": "))
        return;
    refusal->kind = REFUSAL_OUTCOME;
    refusal->outcome = (enum outcome)code;
    refusal->reason = end;
}

/* A malformed number becomes a position that no event has. */
static void read_event(const char *text, struct refusal *refusal)
{
    uint64_t number = 0;

    while (!skip(&text, EVENT_TEXT))
        if (*text++ == 0)
            return;
    bool is_valid = read_number(&text, &number) && number > 0 && number <= BUNDLE_EVENTS_MAX;
    refusal->event = is_valid ? (uint32_t)number - 1 : BUNDLE_EVENTS_MAX;
    refusal->needs_newer_rules = skip(&text, " " REFUSAL_NEWER_RULES_TEXT);
}

struct refusal refusal_decode(const char *error, const char *text)
{
    struct refusal refusal = {
        .err = apm_err_named(error), .event = REFUSAL_NO_EVENT, .reason = text};

    refusal.is_transient = refusal.err == APM_ERR_BUSY || refusal.err == APM_ERR_NOT_CURRENT;
    read_outcome(text, &refusal);
    read_event(text, &refusal);
    if (skip(&text, REFUSAL_EXPIRY_TEXT))
        refusal.outcome = OUTCOME_EXPIRED;
    else if (refusal.err == APM_ERR_BUSY && skip(&text, REFUSAL_CONNECTIONS_TEXT))
        refusal.kind = REFUSAL_CONNECTIONS;
    else if (refusal.err == APM_ERR_DENIED && skip(&text, REFUSAL_BY_PREFIX_TEXT))
        refusal.kind = REFUSAL_BY_PREFIX;
    else if (refusal.err == APM_ERR_DENIED && skip(&text, REFUSAL_NAMESPACE_TEXT))
        refusal.kind = REFUSAL_NAMESPACE;
    else if (skip(&text, PRUNED_TEXT) && read_number(&text, &refusal.pruned_age_ms))
        refusal.kind = REFUSAL_PRUNED;
    else if (refusal.err == APM_ERR_TOO_LATE && skip(&text, EARLY_STAMP_TEXT) &&
             read_number(&text, &refusal.least_stamp))
        refusal.kind = REFUSAL_EARLY_STAMP;
    return refusal;
}
