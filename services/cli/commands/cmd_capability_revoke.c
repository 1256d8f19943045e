#include "common/platform/json/json_field.h"
#include "services/cli/cluster/capability_row.h"
#include "services/cli/submit/submit_session.h"
#include "services/cli/approval/policy_warning.h"

/* Whoever revokes to get room back would otherwise look for it in vain. */
static void say_leases_left(const struct invocation *invocation)
{
    json_t *row = capability_row(invocation, invocation->option[OPTION_namespace],
                                 invocation->args[0], &(struct command_error){0});

    if (json_u64(row, "leases") > 0)
        (void)printf("leases that go on until they expire: %llu; to end them, repeat this with "
                     "--release-leases\n",
                     (unsigned long long)json_u64(row, "leases"));
    json_decref(row);
}

int cmd_capability_revoke(const struct invocation *invocation)
{
    struct command_error error = {0};

    if (policy_warn_of_revocation(invocation, invocation->args[0], &error) != APM_OK)
        return say_error(invocation, &error);
    json_t *payload = json_pack("{s:s}", "capability_id", invocation->args[0]);
    bool is_releasing = has_option(invocation, OPTION_release_leases);

    if (is_releasing)
        (void)json_object_set_new(payload, "release_leases", json_integer(1));
    int code = submit_one_event(invocation, "CapabilityRevoked", payload);
    if (code == 0 && !is_releasing && !say_is_json(invocation))
        say_leases_left(invocation);
    return code;
}
