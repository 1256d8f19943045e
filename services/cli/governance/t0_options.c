#include "services/cli/governance/t0_options.h"

enum apm_err t0_options_read(const struct invocation *invocation, struct t0_options *ret_options,
                             struct command_error *ret_error)
{
    const uint32_t first = invocation->command->min;
    uint32_t n = 0;

    if (invocation->n_args > first && !has_option(invocation, OPTION_approve_with))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "%s: unexpected; T0 keys follow --approve-with",
                            invocation->args[first]);
    for (uint32_t i = 0; i < invocation->n_repeats; i++)
        if (invocation->repeats[i].option == OPTION_approve_with)
            ret_options->room[n++] = invocation->repeats[i].value;
    for (uint32_t i = first; i < invocation->n_args; i++)
        ret_options->room[n++] = invocation->args[i];
    ret_options->key_files = (struct word_list){ret_options->room, n};
    return APM_OK;
}
