#include "services/cli/ops/host/node_card.h"

#include <unistd.h>

#include "common/platform/keys/keygen.h"
#include "common/platform/service/port_plan.h"
#include "services/cli/ops/governance/card_signer.h"
#include "services/cli/ops/governance/new_card.h"

static enum apm_err make_keys(struct key_protection protection, const struct conf *conf,
                              const char *id, struct command_error *error)
{
    struct error_detail detail = {""};
    struct passphrase room;
    struct keygen_options options = {
        .id = id,
        .address = conf_str(conf, SETTING_address),
        .ports = port_plan_advertised(conf),
    };
    enum apm_err err = new_passphrase_choose(protection, KEY_DEFAULT_GIVEN_PASSPHRASE, &room,
                                             &options.passphrase, error);

    if (err != APM_OK)
        return err;
    err = keygen_write(conf_str(conf, SETTING_key_file), &options, nullptr, &detail);
    passphrase_wipe(&room);
    return err == APM_OK ? err : command_fail(error, err, "%s", detail.text);
}

/* Of another kind, mode or owner? Better now than after the approval. */
static enum apm_err check_key(const struct conf *conf, const struct card *card,
                              struct command_error *error)
{
    const char *key_file = conf_str(conf, SETTING_key_file);
    struct sign_pair pair;

    if (card_signer_is_needed(conf, key_file)) {
        const struct card_signer signer = card_signer_of_node(conf, key_file, error);
        return card_signer_check(&signer, card);
    }
    enum apm_err err = new_card_read_key(key_file, card, &pair, error);

    if (err == APM_OK)
        sign_pair_wipe(&pair);
    return err;
}

bool node_card_exists(const struct conf *conf)
{
    const char *key_file = conf_str(conf, SETTING_key_file);

    return access(key_file, F_OK) == 0 || card_signer_is_needed(conf, key_file);
}

enum apm_err node_card_have(struct key_protection protection, const struct conf *conf,
                            const char *id, struct card *ret_card, struct command_error *ret_error)
{
    const char *key_file = conf_str(conf, SETTING_key_file);
    const struct card_wish wish = {
        .id = id,
        .address = conf_str(conf, SETTING_address),
        .ports = port_plan_advertised(conf),
        .conf = conf,
    };
    enum apm_err err = APM_OK;

    bool is_new = !node_card_exists(conf);
    if (is_new)
        err = make_keys(protection, conf, id, ret_error);
    if (err == APM_OK)
        err = new_card_read(key_file, &wish, ret_card, ret_error);
    if (err == APM_OK && !is_new)
        err = check_key(conf, ret_card, ret_error);
    return err == APM_OK ? new_card_save(key_file, ret_card, ret_error) : err;
}
