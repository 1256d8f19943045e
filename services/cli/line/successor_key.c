#include "services/cli/line/successor_key.h"

#include <unistd.h>

#include "common/platform/keys/keygen.h"
#include "services/cli/line/key_options.h"
#include "services/cli/ops/keys/key_heritage.h"

/* `passphrase` protects the new key; nullptr: the file is created plain, or stays as it is. */
static enum apm_err have_key(const char *output, const struct passphrase *passphrase,
                             struct sign_pair *ret_pair, struct error_detail *ret_detail)
{
    enum apm_err err = APM_OK;

    if (access(output, F_OK) != 0 && key_file_protection(output) == KEYFILE_UNKNOWN &&
        !key_file_is_ssh(output))
        err = key_new(output, passphrase, nullptr, ret_detail);
    else if (passphrase != nullptr)
        err = keyfile_encrypt(output, passphrase, ret_detail);
    if (err != APM_OK)
        return err;
    return passphrase != nullptr ? keyfile_open_sign(output, passphrase, ret_pair, ret_detail)
                                 : key_file_read_actor(output, ret_pair, ret_detail);
}

enum apm_err successor_key_of_actor(const struct invocation *invocation, const char *old,
                                    const char *output, struct sign_pair *ret_pair,
                                    struct command_error *ret_error)
{
    const enum keyfile_protection before = key_file_protection(old);
    const enum keyfile_protection found = key_file_protection(output);
    const bool is_protected = found == KEYFILE_ENCRYPTED || key_file_is_ssh(output);
    const struct passphrase *passphrase = nullptr;
    struct error_detail detail = {""};
    struct passphrase room = {""};
    enum apm_err err = APM_OK;

    if (has_option(invocation, OPTION_encrypt) && has_option(invocation, OPTION_plain))
        return command_fail(ret_error, APM_ERR_USAGE, "give --encrypt or --plain, not both");
    const bool has_no_model = before == KEYFILE_UNKNOWN && found == KEYFILE_UNKNOWN;
    if (!is_protected)
        err = new_passphrase_choose(key_options_protection(invocation),
                                    has_no_model ? KEY_DEFAULT_GIVEN_PASSPHRASE : KEY_DEFAULT_PLAIN,
                                    &room, &passphrase, ret_error);
    bool inherits = before == KEYFILE_ENCRYPTED && !is_protected && passphrase == nullptr &&
                    !has_option(invocation, OPTION_plain);
    if (err == APM_OK && inherits) {
        err = key_heritage_passphrase(old, &room, ret_error);
        passphrase = &room;
    }
    if (err == APM_OK) {
        err = have_key(output, passphrase, ret_pair, &detail);
        if (err != APM_OK)
            (void)command_fail(ret_error, err, "%s", detail.text);
    }
    passphrase_wipe(&room);
    if (err == APM_OK && inherits && found == KEYFILE_PLAIN)
        key_heritage_tell(output);
    return err;
}
