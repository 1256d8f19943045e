#include "services/cli/ops/host/joiner.h"

#include <unistd.h>

#include "common/platform/keys/genesis.h"
#include "common/platform/keys/kernel_schema.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/governance/ask_inviter.h"
#include "services/cli/ops/host/host_start.h"
#include "services/cli/ops/host/node_card.h"

/* ---- what is given ---- */

static enum apm_err check_names(const struct joiner *joiner, struct command_error *error)
{
    const char *node = conf_str(joiner->conf, SETTING_node);

    if (strcmp(joiner->token.role, ROLE_VALIDATOR) != 0)
        return command_fail(error, APM_ERR_USAGE,
                            "the invitation is for a %s, which this version does not know",
                            joiner->token.role);
    if (strcmp(node, joiner->token.id) == 0)
        return APM_OK;
    (void)command_fail(error, APM_ERR_CONFIG, "the invitation is for %s, and %s says `node: %s`",
                       joiner->token.id, joiner->node.config, node);
    command_hint(error, "correct that line, or ask for an invitation for %s", node);
    return error->err;
}

/* ---- genesis ---- */

static enum apm_err check_genesis(const struct joiner *joiner, const struct genesis *genesis,
                                  const char *where, struct command_error *error)
{
    struct error_detail detail = {""};

    if (!hash_eq(&genesis->chain, &joiner->token.chain)) {
        (void)command_fail(error, APM_ERR_GENESIS,
                           "%s is the genesis of another cluster (%s) than the invitation's", where,
                           genesis->name);
        command_hint(error, "a node belongs to one cluster for ever: use a new host, or remove the "
                            "old node's genesis, keys and database");
        return error->err;
    }
    enum apm_err err = kernel_schema_check(genesis, &detail);
    if (err == APM_OK)
        return APM_OK;
    (void)command_fail(error, err, "%s", detail.text);
    command_hint(error, "install the version of apm2 that the cluster runs");
    return err;
}

static enum apm_err fetch_genesis(const struct joiner *joiner, const char *path,
                                  struct command_error *error)
{
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;
    json_t *body = nullptr;

    enum apm_err err = ask_inviter(&joiner->token, "invited", json_object(), &body, error);
    if (err != APM_OK)
        return err;
    const json_t *json = json_object_get(body, "genesis");
    err = genesis_from_json(json, &genesis, &detail);
    if (err != APM_OK)
        (void)command_fail(error, err, "the genesis that came is unusable: %s", detail.text);
    else
        err = check_genesis(joiner, genesis, "what came", error);
    if (err == APM_OK) {
        err = genesis_write(path, json, &detail);
        if (err != APM_OK)
            (void)command_fail(error, err, "%s", detail.text);
    }
    genesis_destroy(&genesis);
    json_decref(body);
    return err;
}

static enum apm_err have_genesis(const struct joiner *joiner, struct command_error *error)
{
    const char *path = conf_str(joiner->conf, SETTING_genesis);
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;

    if (path[0] == 0)
        return command_fail(error, APM_ERR_CONFIG,
                            "%s does not say where genesis is: add the line "
                            "`genesis: /etc/apm2/genesis.json`",
                            joiner->node.config);
    if (access(path, F_OK) != 0)
        return fetch_genesis(joiner, path, error);
    enum apm_err err = genesis_read(path, &genesis, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    err = check_genesis(joiner, genesis, path, error);
    genesis_destroy(&genesis);
    return err;
}

/* ---- all of it ---- */

enum apm_err joiner_run(const struct target *target, const struct token *token,
                        struct key_protection protection, struct command_error *ret_error)
{
    struct joiner joiner = {.token = *token};

    enum apm_err err = node_conf_open(target, &joiner.node, &joiner.conf, ret_error);
    if (err == APM_OK)
        err = check_names(&joiner, ret_error);
    if (err == APM_OK)
        err = have_genesis(&joiner, ret_error);
    if (err == APM_OK)
        err = node_card_have(protection, joiner.conf, token->id, &joiner.card, ret_error);
    if (err == APM_OK)
        err = host_start(&joiner.node, ret_error);
    if (err == APM_OK)
        err = joiner_follow(target, &joiner, ret_error);
    conf_destroy(&joiner.conf);
    return err;
}
