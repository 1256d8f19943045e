#include "services/cli/submit/full_table.h"

#include <stdio.h>

#include "services/cli/cluster/ask.h"
#include "services/cli/line/parse_value.h"

/* 0: the answer does not say. */
static unsigned long long number(const json_t *limits, const char *part, const char *name)
{
    return (unsigned long long)json_integer_value(
        json_object_get(json_object_get(limits, part), name));
}

static bool is_full(const json_t *limits, const char *name)
{
    return number(limits, "used", name) >= number(limits, "parameters", name);
}

static void name_limit(const json_t *limits, const char *name, const char *what,
                       struct command_error *error)
{
    (void)command_fail(error, error->err, "STATE_FULL: genesis allows %llu %s (%s)",
                       number(limits, "parameters", name), what, name);
    command_hint(error, "see who takes up most with `apm2 capability list`, in each namespace");
}

/* Ended capabilities give way unless they hold leases, so their table may be full without being
 * the reason. */
static void name_grant_limit(const json_t *limits, struct command_error *error)
{
    (void)command_fail(
        error, error->err,
        "STATE_FULL: the grantee has as many capabilities as one giver may give it%s",
        is_full(limits, "capabilities_max")
            ? ", or the cluster has as many as genesis allows (capabilities_max)"
            : "; revoke one first");
}

void full_table_name(const json_t *limits, enum event_type type, struct command_error *error)
{
    bool is_grant = type == EVENT_CapabilityGranted || type == EVENT_CapabilityDelegated;

    if (json_object_get(limits, "used") == NULL)
        return;
    if (type == EVENT_LeaseIssued)
        name_limit(limits, "leases_max", "leases", error);
    else if (type == EVENT_KeyRotated || (is_grant && is_full(limits, "actors_max")))
        name_limit(limits, "actors_max", "actors, and each live capability counts as one", error);
    else if (is_grant)
        name_grant_limit(limits, error);
}

static json_t *ask_limits(const struct invocation *invocation)
{
    struct command_error ignored = {0};
    json_t *limits = NULL;

    return ask(invocation, "parameters", NULL, &limits, &ignored) == APM_OK ? limits : NULL;
}

void full_table_explain(const struct invocation *invocation, enum event_type type,
                        struct command_error *error)
{
    json_t *limits = ask_limits(invocation);

    full_table_name(limits, type, error);
    json_decref(limits);
}

uint64_t full_table_exceeded(const json_t *limits, const char *name, uint64_t share)
{
    uint64_t max = number(limits, "parameters", name);

    return share > max ? max : 0;
}

static void warn(const json_t *limits, const char *name, uint64_t share)
{
    unsigned long long max = full_table_exceeded(limits, name, share);

    if (max != 0)
        (void)fprintf(stderr,
                      "apm2: note: %s is %llu, but genesis allows %llu in the whole cluster: this "
                      "share keeps no room for others\n",
                      name, (unsigned long long)share, max);
}

void full_table_warn(const struct invocation *invocation)
{
    const struct bounds bounds = {1, EVENT_ROOM_MAX};
    struct command_error ignored = {0};
    uint64_t leases = 0, actors = 0;

    if (parse_u64(invocation, OPTION_leases_max, bounds, &leases, &ignored) != APM_OK ||
        parse_u64(invocation, OPTION_actors_max, bounds, &actors, &ignored) != APM_OK ||
        leases + actors == 0)
        return;
    json_t *limits = ask_limits(invocation);
    warn(limits, "leases_max", leases);
    warn(limits, "actors_max", actors);
    json_decref(limits);
}
