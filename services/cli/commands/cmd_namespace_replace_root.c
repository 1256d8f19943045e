#include "common/platform/governance/change.h"
#include "common/platform/os/log.h"
#include "services/cli/governance/decide.h"
#include "services/cli/governance/new_root.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/submit/actor_key.h"

static enum apm_err read_number(const struct target *target, const char *name, uint64_t *ret_number,
                                struct command_error *error)
{
    struct board *board = nullptr;
    enum apm_err err = board_open(target, &board, error);

    if (err == APM_OK && !board_has_space(board, log_text(name))) {
        err = command_fail(error, APM_ERR_NOT_FOUND, "no namespace \"%s\"", name);
        command_hint(error, "apm2 namespace list");
    }
    if (err == APM_OK)
        *ret_number = board_root_changes(board, log_text(name)) + 1;
    board_destroy(&board);
    return err;
}

/* Shows what the change does as things stand, and asks if it ends anything. */
static enum apm_err show_effect(const struct invocation *invocation,
                                const struct root_summary *root, struct command_error *error)
{
    const bool keeps = has_option(invocation, OPTION_keep_delegations);
    const bool releases = has_option(invocation, OPTION_release_leases);
    char owner[ACTOR_KEY_TEXT];

    change_owner_text(&root->owner, owner);
    if (!say_is_json(invocation))
        (void)fprintf(stderr,
                      "root         %s, held by %s\n"
                      "delegations  %llu, which %s\n"
                      "leases       %llu, which %s\n",
                      root->id, owner, (unsigned long long)root->n_delegations,
                      keeps ? "stay in force, including any that a thief has made"
                            : "are revoked (--keep-delegations keeps them)",
                      (unsigned long long)root->n_leases,
                      releases ? "end at once, even if their holders are still working"
                               : "continue until they expire (--release-leases ends them)");
    if (!keeps && root->n_delegations > 0)
        return confirm(invocation, "this revokes every capability below the root", error);
    if (releases && root->n_leases > 0)
        return confirm(invocation, "this ends every lease below the root", error);
    return APM_OK;
}

int cmd_namespace_replace_root(const struct invocation *invocation)
{
    struct command_error error = {0};
    const char *name = invocation->args[0];
    char owner[ACTOR_KEY_TEXT];
    struct root_summary root;
    struct key key;
    uint64_t number = 0;
    bool is_made;

    enum apm_err err = new_root_read_grantee(invocation, &key, &error);
    if (err == APM_OK)
        err = read_number(&invocation->target, name, &number, &error);
    if (err == APM_OK)
        err = new_root_check_rules(&invocation->target, &error);
    if (err == APM_OK)
        err =
            new_root_find(&invocation->target, name, invocation->option[OPTION_id], &root, &error);
    if (err == APM_OK)
        err = show_effect(invocation, &root, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);
    actor_key_text(&key, owner);
    json_t *payload = json_pack("{s:s, s:s, s:s, s:I}", "name", name, "capability_id", root.id,
                                "owner", owner, "number", (json_int_t)number);
    if (has_option(invocation, OPTION_keep_delegations))
        (void)json_object_set_new(payload, "keep_delegations", json_integer(1));
    if (has_option(invocation, OPTION_release_leases))
        (void)json_object_set_new(payload, "release_leases", json_integer(1));
    return decide_propose(invocation, "NamespaceRootReplaced", payload, &is_made);
}
