#include "services/cli/ops/governance/namespace_change.h"

#include "common/platform/governance/change.h"
#include "common/platform/os/log.h"
#include "services/cli/ops/cluster/cluster.h"
#include "services/cli/ops/governance/new_root.h"
#include "services/cli/ops/governance/parameter_change.h"
#include "services/cli/ops/submit/actor_key.h"

static enum apm_err read_owner(const struct target *target, const char *text, struct key *ret_owner,
                               struct command_error *error)
{
    struct cluster cluster;

    if (text != nullptr)
        return new_root_read_grantee(target, text, ret_owner, error);
    enum apm_err err = cluster_open(target, &cluster, error);
    if (err != APM_OK)
        return err;
    text = target->key != nullptr ? target->key : cluster.actor_key;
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

enum apm_err namespace_change_create(const struct target *target, const struct decide_terms *terms,
                                     const char *name, const char *grantee,
                                     struct command_error *ret_error)
{
    char owner[ACTOR_KEY_TEXT];
    struct key key;

    if (check_name(target, name, ret_error) != APM_OK ||
        read_owner(target, grantee, &key, ret_error) != APM_OK)
        return ret_error->err;
    actor_key_text(&key, owner);
    return decide_propose(target, terms, "NamespaceCreated",
                          json_pack("{s:s, s:s}", "name", name, "owner", owner), ret_error);
}

/* Of its next change of a root. NOT_FOUND: there is no such namespace. */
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

enum apm_err namespace_change_set(const struct target *target, const struct decide_terms *terms,
                                  const char *name, const char *assignment,
                                  struct command_error *ret_error)
{
    return read_number(target, name, &(uint64_t){0}, ret_error) == APM_OK
               ? parameter_change_propose(target, terms, assignment, ret_error)
               : ret_error->err;
}

/* Tells what the change does as things stand, and asks if it ends anything. */
static enum apm_err confirm_effect(const struct root_request *request,
                                   const struct root_summary *root, struct command_error *error)
{
    const bool keeps = request->keeps_delegations, releases = request->releases_leases;
    char owner[ACTOR_KEY_TEXT];

    change_owner_text(&root->owner, owner);
    tell_note("as things stand:\n"
              "root         %s, held by %s\n"
              "delegations  %llu, which %s\n"
              "leases       %llu, which %s",
              root->id, owner, (unsigned long long)root->n_delegations,
              keeps ? "stay in force, including any that a thief has made"
                    : "are revoked (--keep-delegations keeps them)",
              (unsigned long long)root->n_leases,
              releases ? "end at once, even if their holders are still working"
                       : "continue until they expire (--release-leases ends them)");
    if (!keeps && root->n_delegations > 0)
        return tell_and_confirm("this revokes every capability below the root", error);
    if (releases && root->n_leases > 0)
        return tell_and_confirm("this ends every lease below the root", error);
    return APM_OK;
}

enum apm_err namespace_change_root(const struct target *target, const struct decide_terms *terms,
                                   const struct root_request *request,
                                   struct command_error *ret_error)
{
    char owner[ACTOR_KEY_TEXT];
    struct root_summary root;
    struct key key;
    uint64_t number = 0;

    if (new_root_read_grantee(target, request->grantee, &key, ret_error) != APM_OK ||
        read_number(target, request->name, &number, ret_error) != APM_OK ||
        new_root_check_rules(target, ret_error) != APM_OK ||
        new_root_find(target, request->name, request->id, &root, ret_error) != APM_OK ||
        confirm_effect(request, &root, ret_error) != APM_OK)
        return ret_error->err;
    actor_key_text(&key, owner);
    json_t *payload = json_pack("{s:s, s:s, s:s, s:I}", "name", request->name, "capability_id",
                                root.id, "owner", owner, "number", (json_int_t)number);
    if (request->keeps_delegations)
        (void)json_object_set_new(payload, "keep_delegations", json_integer(1));
    if (request->releases_leases)
        (void)json_object_set_new(payload, "release_leases", json_integer(1));
    return decide_propose(target, terms, "NamespaceRootReplaced", payload, ret_error);
}
