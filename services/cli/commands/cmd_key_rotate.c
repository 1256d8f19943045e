#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/keys/ssh_agent.h"
#include "common/pure/event/rotation.h"
#include "services/cli/front/event_command.h"
#include "services/cli/line/say.h"
#include "services/cli/line/successor_key.h"
#include "services/cli/ops/approval/policy_warning.h"
#include "services/cli/ops/submit/actor_key.h"

/* What is rotated to what. */
struct change {
    struct cluster cluster;
    const char *signer; /* the PEM file that signs the event */
    bool is_own;        /* the signer's own key is replaced */
    struct rotation rotation;
    struct sig possession; /* by the new key */
};

static enum apm_err read_chain(struct change *change, struct command_error *error)
{
    struct apm2_cluster *chain = nullptr;
    struct apm2_error_detail detail;
    if (!apm2_cluster_open(change->cluster.genesis, &chain, &detail))
        return command_fail_detail(error, &detail);
    memcpy(change->rotation.chain.b, apm2_cluster_chain(chain), sizeof(change->rotation.chain.b));
    apm2_cluster_close(&chain);
    return APM_OK;
}

/* --actor names another's key; without it the signer's own is meant. */
static enum apm_err read_old(const struct invocation *invocation, struct change *change,
                             struct command_error *error)
{
    const char *actor = invocation->option[OPTION_actor];
    const char *key = invocation->target.key;

    change->signer = key != nullptr ? key : change->cluster.actor_key;
    change->is_own = actor == nullptr;
    if (change->signer[0] == 0)
        return command_fail(
            error, APM_ERR_USAGE,
            "no key given, and this cluster has no default operator: use --key PEM");
    return actor_key_read(actor != nullptr ? actor : change->signer,
                          actor != nullptr ? "--actor" : "--key", &change->rotation.old_key, error);
}

static enum apm_err warn_of_votes(const struct submitter *submitter, const struct change *change,
                                  struct command_error *error)
{
    char old[ACTOR_KEY_TEXT];

    actor_key_text(&change->rotation.old_key, old);
    return change->is_own ? APM_OK : policy_warn_of_rotation(submitter, old, error);
}

/* A file that is there already is the new key of an earlier try. */
static enum apm_err read_new(const struct invocation *invocation, const char *output,
                             struct change *change, struct command_error *error)
{
    const char *old = change->is_own ? change->signer : invocation->option[OPTION_actor];
    struct error_detail detail = {""};
    uint8_t statement[ROTATION_BYTES];
    struct sign_pair new;

    if (successor_key_of_actor(invocation, old, output, &new, error) != APM_OK)
        return error->err;
    change->rotation.new_key = new.public_key;
    rotation_statement(&change->rotation, statement);
    const enum apm_err err =
        sign_pair_sign(&new, span_of(statement, sizeof(statement)), &change->possession, &detail);
    sign_pair_wipe(&new);
    return err == APM_OK ? err : command_fail(error, err, "%s: %s", output, detail.text);
}

static json_t *payload_of(const struct change *change)
{
    char new[ACTOR_KEY_TEXT], old[ACTOR_KEY_TEXT], proof[2 * sizeof(struct sig) + 1];

    actor_key_text(&change->rotation.new_key, new);
    actor_key_text(&change->rotation.old_key, old);
    (void)sodium_bin2hex(proof, sizeof(proof), change->possession.b, sizeof(struct sig));
    json_t *payload = json_pack("{s:s, s:s}", "new_key", new, "possession", proof);
    if (!change->is_own)
        (void)json_object_set_new(payload, "old_key", json_string(old));
    return payload;
}

/* If it was the key of a development cluster's operator, the operator signs with the new one from
 * now on. What the cluster's file says counts: --key names any actor's. */
static bool adopt(const struct change *change, const char *output)
{
    struct command_error ignored = {0};
    struct cluster stored;

    if (!change->is_own || change->cluster.dir[0] == 0 ||
        cluster_read(change->cluster.dir, &stored, &ignored) != APM_OK ||
        strcmp(change->signer, stored.actor_key) != 0)
        return false;

    char *absolute = realpath(output, nullptr);
    bool fits = absolute != nullptr && strlen(absolute) < sizeof(stored.actor_key);
    if (fits)
        (void)snprintf(stored.actor_key, sizeof(stored.actor_key), "%s", absolute);
    free(absolute);
    return fits && cluster_write(&stored, &ignored) == APM_OK;
}

int cmd_key_rotate(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct change change = {0};
    struct submitter submitter;
    const char *output = invocation->option[OPTION_output];
    if (output == nullptr)
        return say_usage(invocation, "--output FILE.pem is needed: where the new key is, or will "
                                     "be made");

    bool was_there = access(output, F_OK) == 0;
    enum apm_err err = cluster_open(&invocation->target, &change.cluster, &error);
    if (err == APM_OK)
        err = read_chain(&change, &error);
    if (err == APM_OK)
        err = read_old(invocation, &change, &error);
    if (err == APM_OK)
        err = submitter_open(&invocation->target, &submitter, &error);
    if (err == APM_OK)
        err = warn_of_votes(&submitter, &change, &error);
    if (err == APM_OK)
        err = read_new(invocation, output, &change, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);

    json_t *payload = payload_of(&change);
    int code = submit_one_event(invocation, "KeyRotated", payload);
    if (code == 0 && adopt(&change, output))
        (void)fprintf(stderr, "the cluster's operator signs with %s from now on\n", output);
    else if (code == 0)
        (void)fputs(advice("from now on: --key %s\n", output).text, stderr);
    else if (was_there)
        (void)fputs(
            advice("if an earlier run has replaced the key by %s, the rotation is done: use "
                   "--key %s. Otherwise repeat the command to continue\n",
                   output, output)
                .text,
            stderr);
    else
        (void)fprintf(stderr, "the new key is saved in %s: repeat the command to continue\n",
                      output);
    return code;
}
