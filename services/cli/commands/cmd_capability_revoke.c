#include "services/cli/cluster/reading.h"
#include "services/cli/submit/submit_session.h"
#include "services/cli/approval/policy_warning.h"

/* Whoever revokes to get room back would otherwise look for it in vain. */
static void say_leases_left(const struct invocation *invocation)
{
    struct command_error ignored = {0};
    const char *space = invocation->option[OPTION_namespace];
    json_t *args = json_pack("{s:s, s:s}", "namespace", space != NULL ? space : "kernel", "id",
                             invocation->args[0]);
    const struct reading reading = {.invocation = invocation,
                                    .request = {NULL, "capabilities", args}};
    json_t *body = NULL;

    if (read_quietly(reading, &body, &ignored) == APM_OK) {
        const json_t *capability = json_array_get(json_object_get(body, "capabilities"), 0);
        long long n = json_integer_value(json_object_get(capability, "leases"));
        if (n > 0)
            (void)printf("leases that go on until they expire: %lld; to end them, repeat this with "
                         "--release-leases\n",
                         n);
    }
    json_decref(args);
    json_decref(body);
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
