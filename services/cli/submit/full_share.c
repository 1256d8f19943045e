#include "services/cli/submit/full_share.h"

#include "services/cli/cluster/ask.h"

/* No limit was set, so the capability may take up as much as it leaves free. */
static void explain_unlimited(struct command_error *error, const char *id, json_int_t n,
                              bool is_lease)
{
    (void)command_fail(error, error->err,
                       "%s: capability %s takes up %lld %s, and what is still free is kept for "
                       "others; end some of them, or have it granted with --%s",
                       is_lease ? "LEASE_SHARE_FULL" : "ACTOR_SHARE_FULL", id, (long long)n,
                       is_lease ? "leases" : "places for capabilities",
                       is_lease ? "leases-max" : "actors-max");
}

static void explain(struct command_error *error, const json_t *share, bool is_lease)
{
    const char *id = json_string_value(json_object_get(share, "id"));
    json_int_t n = json_integer_value(json_object_get(share, is_lease ? "leases" : "actors"));
    json_int_t max =
        json_integer_value(json_object_get(share, is_lease ? "leases_max" : "actors_max"));

    if (id == NULL)
        return;
    if (max == 0)
        explain_unlimited(error, id, n, is_lease);
    else if (is_lease)
        (void)command_fail(error, error->err,
                           "LEASE_SHARE_FULL: capability %s allows %lld leases, %lld are held; "
                           "release one, or revoke a capability below it with --release-leases",
                           id, (long long)max, (long long)n);
    else if (n < max)
        (void)command_fail(error, error->err,
                           "ACTOR_SHARE_FULL: capability %s allows %lld capabilities below it, and "
                           "ended ones count while they hold leases; release these leases",
                           id, (long long)max);
    else
        (void)command_fail(
            error, error->err,
            "ACTOR_SHARE_FULL: capability %s allows %lld capabilities below it, "
            "there are %lld; revoke one first, with --release-leases if it holds any",
            id, (long long)max, (long long)n);
    command_hint(error, is_lease ? "apm2 lease list" : "apm2 capability list");
}

void full_share_explain(const struct invocation *invocation, const char *actor,
                        const char *resource, struct command_error *error)
{
    struct command_error ignored = {0};
    const char *space = invocation->option[OPTION_namespace];
    json_t *args = json_pack("{s:s, s:s, s:s*}", "namespace", space != NULL ? space : "kernel",
                             "actor", actor, "resource", resource);
    json_t *body = NULL;

    if (ask(invocation, "full_share", args, &body, &ignored) == APM_OK)
        explain(error, json_array_get(json_object_get(body, "full_share"), 0), resource != NULL);
    json_decref(args);
    json_decref(body);
}
