#include "common/platform/keys/card.h"
#include "common/platform/os/log.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/cluster.h"
#include "services/cli/governance/decide.h"
#include "services/cli/governance/new_root.h"
#include "services/cli/ops/submit/actor_key.h"

/* --grantee, or who signs the event. */
static enum apm_err read_owner(const struct invocation *invocation, struct key *ret_owner,
                               struct command_error *error)
{
    const char *text = invocation->option[OPTION_grantee];
    struct cluster cluster;

    if (text != nullptr)
        return new_root_read_grantee(invocation, ret_owner, error);
    enum apm_err err = cluster_open(&invocation->target, &cluster, error);
    if (err != APM_OK)
        return err;
    text = invocation->target.key != nullptr ? invocation->target.key : cluster.actor_key;
    if (text[0] == 0)
        return command_fail(error, APM_ERR_USAGE,
                            "say with --grantee KEY who is to decide in the namespace");
    return actor_key_read(text, "--key", ret_owner, error);
}

static enum apm_err check_name(const struct target *target, const char *name,
                               struct command_error *error)
{
    struct board *board = nullptr;

    if (!card_id_is_valid(name))
        return command_fail(error, APM_ERR_USAGE,
                            "%s: a namespace has 1 to %u letters, digits, dots, dashes and "
                            "underscores",
                            name, ID_BYTES_MAX);
    enum apm_err err = board_open(target, &board, error);
    if (err == APM_OK && board_has_space(board, log_text(name))) {
        err = command_fail(error, APM_ERR_USAGE, "there is a namespace %s already", name);
        command_hint(error, "apm2 namespace list");
    }
    board_destroy(&board);
    return err;
}

int cmd_namespace_create(const struct invocation *invocation)
{
    struct command_error error = {0};
    const char *name = invocation->args[0];
    char owner[ACTOR_KEY_TEXT];
    struct key key;
    bool is_made;

    enum apm_err err = check_name(&invocation->target, name, &error);
    if (err == APM_OK)
        err = read_owner(invocation, &key, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);
    actor_key_text(&key, owner);
    return decide_propose(invocation, "NamespaceCreated",
                          json_pack("{s:s, s:s}", "name", name, "owner", owner), &is_made);
}
