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

enum apm_err key_options_choose(const struct invocation *invocation, enum key_default otherwise,
                                struct passphrase *room, const struct passphrase **ret_passphrase,
                                struct command_error *ret_error)
{
    const bool encrypts = has_option(invocation, OPTION_encrypt);
    const bool is_plain = has_option(invocation, OPTION_plain);
    struct error_detail detail = {""};
    enum apm_err err = APM_OK;

    if (encrypts && is_plain)
        return command_fail(ret_error, APM_ERR_USAGE, "give --encrypt or --plain, not both");
    if (!encrypts && (is_plain || otherwise == KEY_DEFAULT_PLAIN || !passphrase_is_given())) {
        *ret_passphrase = nullptr;
        return APM_OK;
    }
    if (passphrase_is_given() || listener_get()->passphrase == nullptr)
        err = passphrase_read(room, &detail);
    else if (!listener_get()->passphrase("New passphrase: ", true, room))
        err = explain(&detail, APM_ERR_BAD_INPUT, "no passphrase, or two that differ: no key made");
    if (err != APM_OK)
        return command_fail(ret_error, err, "cannot encrypt the new key: %s", detail.text);
    *ret_passphrase = room;
    return APM_OK;
}
