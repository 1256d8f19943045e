#include <stdio.h>

#include "common/platform/conf/conf_value.h"
#include "common/platform/keys/keygen.h"
#include "common/platform/service/port_plan.h"
#include "common/pure/base/hash.h"
#include "services/cli/line/key_options.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/governance/card_signer.h"

/* "dir/n1.pem" -> "n1" */
static void name_of(const char *path, char out[ID_BYTES_MAX + 1])
{
    const char *slash = strrchr(path, '/');
    const char *base = slash != nullptr ? slash + 1 : path;
    size_t n = strcspn(base, ".");
    (void)snprintf(out, ID_BYTES_MAX + 1, "%.*s", (int)n, base);
}

/* The flags come first, then the settings that --config names. `conf` may be nullptr. */
static struct keygen_options describe(const struct invocation *invocation, const struct conf *conf,
                                      const char *name)
{
    struct keygen_options options = {.id = name, .address = "127.0.0.1"};

    if (conf != nullptr)
        options = (struct keygen_options){.id = conf_str(conf, SETTING_node),
                                          .address = conf_str(conf, SETTING_address),
                                          .ports = port_plan_advertised(conf)};
    if (has_option(invocation, OPTION_id))
        options.id = invocation->option[OPTION_id];
    if (has_option(invocation, OPTION_address))
        options.address = invocation->option[OPTION_address];
    return options;
}

static enum apm_err make_keys(const struct invocation *invocation, const struct conf *conf,
                              struct card *ret_card, struct command_error *error)
{
    const char *output = invocation->option[OPTION_output];
    const struct card_signer signer =
        card_signer_new(invocation->option[OPTION_signer], output, error);
    char name[ID_BYTES_MAX + 1];
    struct error_detail detail = {""};
    struct passphrase room;

    name_of(output, name);
    struct keygen_options options = describe(invocation, conf, name);
    options.signer = has_option(invocation, OPTION_signer) ? &signer.for_keygen : nullptr;
    enum apm_err err =
        new_passphrase_choose(key_options_protection(invocation), KEY_DEFAULT_GIVEN_PASSPHRASE,
                              &room, &options.passphrase, error);
    if (err != APM_OK)
        return err;
    err = keygen_write(output, &options, ret_card, &detail);
    passphrase_wipe(&room);
    if (err != APM_OK && error->err == APM_OK)
        (void)command_fail(error, err, "%s", detail.text);
    if (err == APM_ERR_BUSY)
        command_hint(error, "nothing was changed; keys that a node uses must stay where they are");
    return err;
}

int cmd_consensus_keygen(const struct invocation *invocation)
{
    const bool has_settings = invocation->target.config != nullptr;
    struct command_error error = {0};
    struct conf *conf = nullptr;
    struct card card;

    enum apm_err err = has_settings ? node_conf_read(&invocation->target, &conf, &error) : APM_OK;
    if (err == APM_OK)
        err = make_keys(invocation, conf, &card, &error);
    conf_destroy(&conf);
    if (err != APM_OK)
        return say_error(invocation, &error);
    char key[65];
    hex_encode(card.key.b, sizeof(card.key.b), key);
    if (say_is_json(invocation))
        (void)printf("{\"id\": \"%s\", \"public_key\": \"%s\", \"address\": \"%s\"}\n", card.id,
                     key, card.address);
    else if (!has_settings && !has_option(invocation, OPTION_id) &&
             !has_option(invocation, OPTION_address))
        (void)printf("public key %s\n\n`apm2 consensus rotate-key --key-file` gives these keys the "
                     "id and address of its node.\nFor a new validator, make keys with --id and "
                     "--address instead.\n",
                     key);
    else
        (void)printf("id         %s\npublic key %s\naddress    %s\n", card.id, key, card.address);
    return 0;
}
