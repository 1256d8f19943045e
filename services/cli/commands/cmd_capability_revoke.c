#include "common/platform/json/json_field.h"
#include "common/pure/event/event.h"
#include "services/cli/front/event_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/approval/policy_warning.h"
#include "services/cli/ops/cluster/capability_row.h"
#include "services/cli/ops/submit/actor_key.h"
#include "services/cli/ops/submit/key_rights.h"
#include "services/cli/output/output_json.h"

/* Whoever revokes to get room back would otherwise look for it in vain. */
static void say_leases_left(const struct invocation *invocation)
{
    json_t *row = capability_row(&invocation->target, invocation->target.space, invocation->args[0],
                                 &(struct command_error){0});

    if (json_u64(row, "leases") > 0)
        (void)printf("leases that go on until they expire: %llu; to end them, repeat this with "
                     "--release-leases\n",
                     (unsigned long long)json_u64(row, "leases"));
    json_decref(row);
}

static int revoke_by_id(const struct invocation *invocation, const char *id)
{
    const bool is_releasing = has_option(invocation, OPTION_release_leases);
    struct command_error error = {0}, still_votes = {0};

    if (policy_warn_of_revocation(&invocation->target, id, &still_votes, &error) != APM_OK)
        return say_error(invocation, &error);
    json_t *payload = json_pack("{s:s}", "capability_id", id);
    if (is_releasing)
        (void)json_object_set_new(payload, "release_leases", json_integer(1));
    const int code = submit_one_event(invocation, "CapabilityRevoked", payload);
    if (code == 0 && !is_releasing && !say_is_json(invocation))
        say_leases_left(invocation);
    return code != 0 ? code : say_error(invocation, &still_votes);
}

static enum apm_err warn_of_votes(const struct target *target, const json_t *held,
                                  struct command_error *error)
{
    struct target there = *target;

    for (size_t i = 0; i < json_array_size(held) && error->err == APM_OK; i++) {
        there.space = json_text(json_array_get(held, i), "namespace");
        (void)policy_warn_of_revocation(&there, json_text(json_array_get(held, i), "id"),
                                        &(struct command_error){0}, error);
    }
    return error->err;
}

static void report_ended(const struct invocation *invocation, const struct key_holdings *holdings)
{
    char key[ACTOR_KEY_TEXT];

    actor_key_text(&holdings->key, key);
    if (say_is_json(invocation)) {
        json_t *json = json_pack("{s:s, s:O}", "key", key, "revoked", holdings->revocable);
        output_json(json);
        json_decref(json);
        return;
    }
    for (size_t i = 0; i < json_array_size(holdings->revocable); i++) {
        const json_t *ended = json_array_get(holdings->revocable, i);
        (void)printf("revoked %s in %s\n", json_text(ended, "id"), json_text(ended, "namespace"));
    }
    (void)printf("the key %s has no capability left\n", key);
}

static enum apm_err end_rights(const struct invocation *invocation,
                               const struct submitter *submitter, struct key_holdings *holdings,
                               struct command_error *error)
{
    if (key_rights_find(submitter, NAMESPACE_KERNEL, holdings, error) != APM_OK)
        return error->err;
    if (memcmp(holdings->key.b, apm2_key_public(submitter->key), sizeof(struct key)) == 0)
        return command_fail(error, APM_ERR_USAGE,
                            "--actor names the key that signs; sign with that of its grantor");
    if (warn_of_votes(&invocation->target, holdings->revocable, error) != APM_OK ||
        key_rights_end(submitter, holdings, error) != APM_OK)
        return error->err;
    if (json_array_size(holdings->revocable) > 0) {
        report_ended(invocation, holdings);
        return APM_OK;
    }
    (void)command_fail(error, APM_ERR_NOT_FOUND,
                       "this key holds no capability: it is revoked already, or is the wrong key");
    command_hint(error, "apm2 capability list");
    return error->err;
}

static int revoke_actor(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct key_holdings holdings = {.releases_leases =
                                        has_option(invocation, OPTION_release_leases)};
    struct submitter submitter;

    if (invocation->target.space != nullptr || invocation->target.request_id != nullptr)
        return say_usage(invocation,
                         "--actor revokes several capabilities, in all namespaces, so it "
                         "takes neither --namespace nor --request-id");
    if (actor_key_read(invocation->option[OPTION_actor], "--actor", &holdings.key, &error) !=
            APM_OK ||
        submitter_prepare(&invocation->target, (struct session_terms){}, &submitter, &error) !=
            APM_OK)
        return say_error(invocation, &error);
    (void)end_rights(invocation, &submitter, &holdings, &error);
    json_decref(holdings.revocable);
    return say_error(invocation, &error);
}

int cmd_capability_revoke(const struct invocation *invocation)
{
    if (has_option(invocation, OPTION_actor) == (invocation->n_args > 0))
        return say_usage(invocation, "give either a capability's ID or --actor KEY");
    return invocation->n_args > 0 ? revoke_by_id(invocation, invocation->args[0])
                                  : revoke_actor(invocation);
}
