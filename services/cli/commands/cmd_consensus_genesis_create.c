#include "services/cli/front/genesis_report.h"
#include "services/cli/line/key_options.h"
#include "services/cli/line/option_values.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/dev/genesis_plan.h"

static bool add(const char **list, uint32_t *n, uint32_t max, const char *value)
{
    if (*n == max)
        return false;
    list[(*n)++] = value;
    return true;
}

static enum apm_err gather(const struct invocation *invocation, struct genesis_files *files,
                           struct command_error *error)
{
    bool fits = true;
    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        const char *value = invocation->repeats[i].value;
        if (invocation->repeats[i].option == OPTION_card)
            fits = fits && add(files->cards, &files->n_cards, VALIDATORS_MAX, value);
        else if (invocation->repeats[i].option == OPTION_t0_key)
            fits = fits && add(files->t0_keys, &files->n_t0, GENESIS_T0_MAX, value);
    }
    if (!fits)
        return command_fail(error, APM_ERR_USAGE, "at most %u cards and %u T0 keys", VALIDATORS_MAX,
                            GENESIS_T0_MAX);
    if (files->n_cards < GENESIS_VALIDATORS_MIN)
        return command_fail(error, APM_ERR_USAGE,
                            "%u cards given, at least %u needed: one --card for each validator",
                            files->n_cards, GENESIS_VALIDATORS_MIN);
    uint64_t threshold = files->n_t0 / 2 + 1;
    enum apm_err err =
        parse_u64(invocation, OPTION_threshold, (struct bounds){1, files->n_t0}, &threshold, error);
    files->threshold = (uint32_t)threshold;
    return err;
}

int cmd_consensus_genesis_create(const struct invocation *invocation)
{
    struct command_error error = {0};
    const char *name = invocation->option[OPTION_name];
    const struct option_values assignments = option_values(invocation, OPTION_parameter);
    struct genesis_choices parameters;
    struct genesis_files files = {
        .parameters = &parameters,
        .name = name != nullptr ? name : "apm2",
        .actor_key = invocation->option[OPTION_actor_key],
        .output = invocation->option[OPTION_output],
    };
    enum apm_err err = gather(invocation, &files, &error);
    if (err == APM_OK)
        err = key_options_check_root(invocation, OPTION_actor_key, &error);
    if (err == APM_OK)
        err = genesis_parameters_read(option_words(&assignments), &parameters, &error);
    if (err == APM_OK)
        err = genesis_from_files(&files, &error);
    if (err == APM_OK)
        err = genesis_report(invocation, files.output, &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
