#include "common/platform/keys/genesis.h"
#include "common/platform/keys/kernel_schema.h"
#include "services/cli/front/genesis_report.h"
#include "services/cli/line/option_values.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/dev/genesis_plan.h"

/* Whatever rules the file names, because its maker chooses them. */
static enum apm_err check_founders(const char *path, struct error_detail *detail)
{
    struct genesis *genesis = nullptr;
    json_t *json = nullptr;
    enum apm_err err = genesis_read_unsigned(path, &json, &genesis, detail);

    if (err == APM_OK)
        err = genesis_check_founders(json, genesis, detail);
    genesis_destroy(&genesis);
    json_decref(json);
    return err;
}

/* What a node checks at its start, and the cards that the user expects. */
static enum apm_err check(const struct invocation *invocation, const char *path,
                          struct command_error *error)
{
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;
    const struct option_values cards = option_values(invocation, OPTION_card);

    enum apm_err err = check_founders(path, &detail);
    if (err == APM_OK)
        err = genesis_read(path, &genesis, &detail);
    if (err == APM_OK)
        err = kernel_schema_check(genesis, &detail);
    err = err == APM_OK ? genesis_check_cards(option_words(&cards), genesis, error)
                        : command_fail(error, err, "%s", detail.text);
    genesis_destroy(&genesis);
    return err;
}

int cmd_consensus_genesis_verify(const struct invocation *invocation)
{
    const char *path = invocation->args[0];
    struct command_error error = {0};

    enum apm_err err = genesis_report(invocation, path, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);
    err = check(invocation, path, &error);
    if (err == APM_ERR_GENESIS)
        command_hint(&error, "apm2 help consensus genesis sign");
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
