#include "services/cli/ops/governance/card_signer.h"

#include "services/cli/ops/cluster/node_conf.h"

static enum apm_err sign_for_keygen(const struct keygen_signer *for_keygen, struct card *card,
                                    struct error_detail *ret_detail)
{
    const struct card_signer *signer = (const struct card_signer *)for_keygen;
    const enum apm_err err = card_signer_sign(signer, card);

    return err == APM_OK ? err : explain(ret_detail, err, "%.255s", signer->error->message);
}

struct card_signer card_signer_new(const char *program, const char *key_file,
                                   struct command_error *error)
{
    return (struct card_signer){
        {sign_for_keygen}, {.program = program, .key_file = key_file}, error};
}

struct card_signer card_signer_of_node(const struct conf *conf, const char *key_file,
                                       struct command_error *error)
{
    struct card_signer signer = card_signer_new(conf_str(conf, SETTING_signer), key_file, error);
    struct command_error ignored = {0};
    struct genesis *genesis = nullptr;

    signer.command.home = conf_str(conf, SETTING_data_dir);
    if (node_conf_genesis(conf, &genesis, &ignored) == APM_OK)
        signer.command.chain = genesis->chain;
    genesis_destroy(&genesis);
    return signer;
}

/* After a change to a key in the signer, the file may still hold the earlier key. */
bool card_signer_is_needed(const struct conf *conf, const char *key_file)
{
    struct sign_pair pair;
    struct card card;
    char path[PATH_MAX];

    if (conf == nullptr || conf_str(conf, SETTING_signer)[0] == 0 ||
        !keygen_sibling(key_file, "card.json", path, sizeof(path)) ||
        card_read(path, &card, nullptr) != APM_OK)
        return false;
    if (keyfile_read_sign(key_file, &pair, nullptr) != APM_OK)
        return keyfile_protection_of(key_file) == KEYFILE_UNKNOWN;
    const bool is_in_file = key_eq(&pair.public_key, &card.key);
    sign_pair_wipe(&pair);
    return !is_in_file;
}

static enum apm_err fail(const struct card_signer *signer, enum apm_err err, const char *why)
{
    (void)command_fail(signer->error, err, "the signer %s: %s", signer->command.program, why);
    return err;
}

/* A card without a key takes any. */
static enum apm_err start(const struct card_signer *signer, const struct card *card,
                          struct signer_run *ret_run)
{
    static const struct key none;
    struct error_detail detail = {""};
    struct signer_command command = signer->command;

    command.key = card->key;
    const enum apm_err err = signer_run_start(&command, ret_run, &detail);
    if (err != APM_OK) {
        (void)fail(signer, err, detail.text);
        command_hint(signer->error,
                     "it runs with this command's environment, as the node's user. If only one "
                     "process may use its module, stop consensus first. It may also be a version "
                     "that signs no cards");
        return err;
    }
    if (key_eq(&card->key, &none) || key_eq(&card->key, &ret_run->key))
        return APM_OK;
    signer_run_end(ret_run);
    (void)command_fail(signer->error, APM_ERR_KEY_FILE,
                       "the signer %s has another key than the card beside %s",
                       signer->command.program, signer->command.key_file);
    command_hint(signer->error, "give it that key, or change the node's setting `signer`; remove "
                                "the setting for a key that is in its file. Then repeat this");
    return APM_ERR_KEY_FILE;
}

enum apm_err card_signer_check(const struct card_signer *signer, const struct card *card)
{
    struct signer_run run;
    const enum apm_err err = start(signer, card, &run);

    if (err == APM_OK)
        signer_run_end(&run);
    return err;
}

enum apm_err card_signer_sign(const struct card_signer *signer, struct card *card)
{
    struct error_detail detail = {""};
    struct signer_run run;
    enum apm_err err = start(signer, card, &run);

    if (err != APM_OK)
        return err;
    if (run.signs_cards) {
        card->key = run.key;
        err = signer_run_sign(&run, card, &detail);
    } else {
        err = explain(&detail, APM_ERR_CONFIG,
                      "it does not announce that it signs cards, so nothing was changed");
    }
    signer_run_end(&run);
    if (err == APM_OK)
        return err;
    (void)fail(signer, err, detail.text);
    if (!run.signs_cards)
        command_hint(signer->error,
                     "install a version of it that signs cards, and repeat this. Or give the "
                     "validator a new key with `apm2 consensus rotate-key`");
    return err;
}

bool card_signer_can_replace_record(const struct card_signer *signer, const struct card *card)
{
    struct signer_command command = signer->command;
    struct signer_run run;
    char path[PATH_MAX];

    command.safety_file = path;
    if (!keygen_sibling(command.key_file, "safety", path, sizeof(path)) ||
        signer_run_start(&command, &run, nullptr) != APM_OK)
        return false;
    signer_run_end(&run);
    if (hash_eq(&run.instance, &card->instance))
        return false;
    command.safety_file = nullptr;
    command.key = card->key;
    if (signer_run_start(&command, &run, nullptr) != APM_OK)
        return false;
    signer_run_end(&run);
    return run.signs_cards;
}

enum apm_err card_signer_renew(const struct conf *conf, struct card *ret_card,
                               struct command_error *ret_error)
{
    const char *key_file = conf_str(conf, SETTING_key_file);
    struct command_error own = {0};
    const struct card_signer signer = card_signer_of_node(conf, key_file, &own);
    struct error_detail detail = {""};
    char next[PATH_MAX];
    enum apm_err err = keygen_next_card(key_file, ret_card, &detail);

    if (err == APM_ERR_NOT_FOUND && !keygen_sibling(key_file, "next.pem", next, sizeof(next)))
        err = explain(&detail, APM_ERR_BAD_INPUT, "%s: the name is too long", key_file);
    else if (err == APM_ERR_NOT_FOUND)
        err = keygen_renew(key_file, next,
                           card_signer_is_needed(conf, key_file) ? &signer.for_keygen : nullptr,
                           ret_card, &detail);
    if (own.err != APM_OK)
        *ret_error = own;
    else if (err != APM_OK)
        (void)command_fail(ret_error, err, "%s", detail.text);
    return err;
}
