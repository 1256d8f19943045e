#include "services/cli/line/key_file.h"

#include <openssl/err.h>
#include <openssl/ui.h>
#include <stdio.h>
#include <unistd.h>

#include "common/pure/base/text.h"

/* Without an echo. False for an empty answer, an interrupt, or two that differ. */
static bool type(const char *prompt, bool is_twice, struct passphrase *ret_passphrase)
{
    bool is_typed = UI_UTIL_read_pw_string(ret_passphrase->text, sizeof(ret_passphrase->text),
                                           prompt, is_twice) == 0;
    ERR_clear_error();
    return is_typed && ret_passphrase->text[0] != 0;
}

static bool has_person(void)
{
    return isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1;
}

const struct passphrase *key_file_ask(const char *path, struct passphrase *room)
{
    char prompt[256];

    if (passphrase_is_given() || !has_person() || !keyfile_is_encrypted(path))
        return NULL;
    (void)snprintf(prompt, sizeof(prompt), "Passphrase of %s: ", path);
    return type(prompt, false, room) ? room : NULL;
}

enum apm_err key_file_read(const char *path, struct sign_pair *ret_pair,
                           struct error_detail *ret_detail)
{
    struct passphrase room = {""};
    enum apm_err err = keyfile_open_sign(path, key_file_ask(path, &room), ret_pair, ret_detail);

    passphrase_wipe(&room);
    return err;
}

enum apm_err key_file_read_any(const char *text, struct sign_pair *ret_pair,
                               struct error_detail *ret_detail)
{
    struct key key = {{0}};
    char digits[4 * sizeof(key.b) + 1];
    bool is_private = false;
    enum apm_err err = APM_OK;

    if (!text_hex_read(text, sizeof(key.b), key.b))
        err = keyfile_read_public(text, &key, &is_private, ret_detail);
    size_t n_digits = text_hex_digits(text, digits, sizeof(digits));
    if (err == APM_ERR_NOT_FOUND && n_digits > 0)
        return explain(
            ret_detail, err,
            "a public key has 64 hex digits, but this has %zu, and no file has this name",
            n_digits);
    if (err == APM_OK && is_private)
        return key_file_read(text, ret_pair, ret_detail);
    if (err == APM_OK)
        *ret_pair = (struct sign_pair){.public_key = key};
    return err;
}

enum apm_err key_file_choose(const struct invocation *invocation, struct passphrase *room,
                             const struct passphrase **ret_passphrase,
                             struct command_error *ret_error)
{
    struct error_detail detail = {""};
    enum apm_err err = APM_OK;

    if (!has_option(invocation, OPTION_encrypt)) {
        *ret_passphrase = NULL;
        return APM_OK;
    }
    if (passphrase_is_given() || !has_person())
        err = passphrase_read(room, &detail);
    else if (!type("New passphrase: ", true, room))
        err = explain(&detail, APM_ERR_BAD_INPUT, "no passphrase, or two that differ: no key made");
    if (err != APM_OK)
        return command_fail(ret_error, err, "--encrypt: %s", detail.text);
    *ret_passphrase = room;
    return APM_OK;
}
