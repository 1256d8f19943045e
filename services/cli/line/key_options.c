#include "services/cli/line/key_options.h"

#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "common/pure/event/joint.h"
#include "services/cli/ops/keys/key_source.h"

static bool names_stdin(const char *name)
{
    return name != nullptr && private_file_descriptor(name) == STDIN_FILENO;
}

static bool is_stdin_data(const char *name)
{
    return name != nullptr && (strcmp(name, "-") == 0 || names_stdin(name));
}

/* `object put NAME - --key /dev/stdin <key.pem` would publish the key. */
enum apm_err key_options_check_stdin(const struct invocation *invocation,
                                     struct command_error *ret_error)
{
    const char *key = invocation->option[OPTION_key];
    bool has_data = is_stdin_data(invocation->option[OPTION_file]);

    for (uint32_t i = 0; i < invocation->n_args; i++)
        has_data |= is_stdin_data(invocation->args[i]);
    if (!has_data || !names_stdin(key != nullptr ? key : getenv("APM2_KEY")))
        return APM_OK;
    return command_fail(ret_error, APM_ERR_USAGE,
                        "standard input cannot hold both the key and the data; give the "
                        "key as --key <(COMMAND) or in " KEY_SOURCE_VARIABLE);
}

enum apm_err key_options_check_root(const struct invocation *invocation, enum option option,
                                    struct command_error *ret_error)
{
    bool has_t0 = false, has_key = false;
    char name[OPTION_NAME_BYTES];

    for (uint32_t i = 0; i < invocation->n_repeats; i++)
        if (invocation->repeats[i].option == option)
            *(strcasecmp(invocation->repeats[i].value, JOINT_ROOT_TEXT) == 0 ? &has_t0 : &has_key) =
                true;
    if (!has_t0 || !has_key)
        return APM_OK;
    option_spell(option, name);
    return command_fail(ret_error, APM_ERR_USAGE,
                        "--%s: give either t0 or a key; a consortium's members come later, with "
                        "`apm2 namespace plan`",
                        name);
}

struct key_protection key_options_protection(const struct invocation *invocation)
{
    return (struct key_protection){has_option(invocation, OPTION_encrypt),
                                   has_option(invocation, OPTION_plain)};
}
