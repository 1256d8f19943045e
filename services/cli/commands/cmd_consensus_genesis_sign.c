#include <stdio.h>

#include "common/platform/json/canonical_json.h"
#include "common/platform/keys/genesis.h"
#include "services/cli/front/genesis_report.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/option_values.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/dev/genesis_plan.h"
#include "services/cli/ops/keys/key_file.h"

static enum apm_err sign(json_t *json, const char *file, struct command_error *error)
{
    struct error_detail detail = {""};
    struct sign_pair pair;

    enum apm_err err = key_file_read(file, &pair, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    bool is_known = genesis_is_signed_by(json, &pair.public_key);
    err = genesis_sign(json, &pair, &detail);
    sign_pair_wipe(&pair);
    if (err != APM_OK) {
        (void)command_fail(error, err, "%s: %s", file, detail.text);
        if (err != APM_ERR_KEY_FILE)
            command_hint(error,
                         "`apm2 consensus genesis verify FILE` shows whose signatures it needs");
        return err;
    }
    if (is_known)
        (void)fprintf(stderr, "%s has signed this file before: nothing changes\n", file);
    return APM_OK;
}

static enum apm_err sign_all(const struct invocation *invocation, json_t *json,
                             struct command_error *error)
{
    enum apm_err err = APM_OK;

    for (uint32_t i = 0; i < invocation->n_repeats && err == APM_OK; i++) {
        if (invocation->repeats[i].option == OPTION_t0_key)
            err = sign(json, invocation->repeats[i].value, error);
    }
    return err;
}

/* A signer who names a card does not trust the file's maker, and reads the file before signing. */
static enum apm_err review(const struct invocation *invocation, const struct genesis *genesis,
                           struct command_error *error)
{
    const struct option_values cards = option_values(invocation, OPTION_card);

    if (genesis_check_cards(option_words(&cards), genesis, error) != APM_OK)
        return error->err;
    if (!has_option(invocation, OPTION_card) || has_option(invocation, OPTION_yes) ||
        say_is_json(invocation) || !confirm_has_person(invocation))
        return APM_OK;
    if (genesis_report(invocation, invocation->args[0], error) != APM_OK)
        return error->err;
    (void)fflush(stdout);
    return confirm(invocation,
                   "your cards are in the file, and your signature vouches for all of the above",
                   error);
}

int cmd_consensus_genesis_sign(const struct invocation *invocation)
{
    const char *path = invocation->args[0];
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;
    json_t *json = nullptr;

    enum apm_err err = genesis_read_unsigned(path, &json, &genesis, &detail);
    if (err != APM_OK)
        (void)command_fail(&error, err, "%s", detail.text);
    if (err == APM_OK)
        err = review(invocation, genesis, &error);
    if (err == APM_OK)
        err = sign_all(invocation, json, &error);
    if (err == APM_OK && json_replace_file(path, json, 0644, &detail) != APM_OK)
        err = command_fail(&error, APM_ERR_IO, "%s", detail.text);
    genesis_destroy(&genesis);
    json_decref(json);
    if (err == APM_OK)
        err = genesis_report(invocation, path, &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
