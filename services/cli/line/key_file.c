#include "services/cli/line/key_file.h"

#include <sodium.h>
#include <strings.h>
#include <sys/stat.h>
#include <openssl/err.h>
#include <openssl/ui.h>
#include <stdio.h>
#include <unistd.h>

#include "common/platform/keys/key_text.h"
#include "common/pure/base/text.h"
#include "common/pure/event/joint.h"
#include "services/cli/line/key_source.h"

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

    if (passphrase_is_given() || !has_person() || key_file_protection(path) != KEYFILE_ENCRYPTED)
        return nullptr;
    (void)snprintf(prompt, sizeof(prompt), "Passphrase of %s: ", path);
    return type(prompt, false, room) ? room : nullptr;
}

enum keyfile_protection key_file_protection(const char *path)
{
    enum keyfile_protection protection = KEYFILE_UNKNOWN;
    struct key_content content;

    if (key_source_read(path, PRIVATE_FILE_GUARDED, &content, nullptr) == APM_OK)
        protection = key_content_protection(&content);
    sodium_memzero(&content, sizeof(content));
    return protection;
}

bool key_file_is_ssh(const char *path)
{
    struct key_content content;
    const bool is_ssh = key_source_read(path, PRIVATE_FILE_GUARDED, &content, nullptr) == APM_OK &&
                        key_text_is_ssh(content.text);

    sodium_memzero(&content, sizeof(content));
    return is_ssh;
}

struct key_use {
    enum private_file_guard guard;
    bool signs;
    struct consent *ret_consent; /* may be nullptr */
};

static enum apm_err decode(const char *name, const struct key_content *content, struct key_use use,
                           struct sign_pair *ret_pair, struct error_detail *detail)
{
    const bool takes_public = !use.signs || key_text_is_ssh(content->text);
    const char *label = key_source_label(name);
    struct passphrase room = {""};
    struct key key = {{0}};
    enum apm_err err =
        takes_public ? key_content_public(label, content, &key, use.ret_consent, detail) : APM_OK;

    if (err != APM_OK)
        return err;
    if (takes_public && !key_text_has_secret(content->text))
        *ret_pair = (struct sign_pair){.public_key = key};
    else
        err = key_content_open(label, content, key_file_ask(name, &room), ret_pair, detail);
    passphrase_wipe(&room);
    return err;
}

static enum apm_err read_key(const char *name, struct key_use use, struct sign_pair *ret_pair,
                             struct error_detail *detail)
{
    struct key_content content;
    struct key key;
    char digits[4 * sizeof(key.b) + 1];

    if (!use.signs && text_hex_read(name, sizeof(key.b), key.b)) {
        *ret_pair = (struct sign_pair){.public_key = key};
        return APM_OK;
    }
    enum apm_err err = key_source_read(name, use.guard, &content, detail);
    if (err == APM_OK)
        err = decode(name, &content, use, ret_pair, detail);
    sodium_memzero(&content, sizeof(content));
    const size_t n_digits = text_hex_digits(name, digits, sizeof(digits));
    if (err == APM_ERR_NOT_FOUND && !use.signs && n_digits > 0)
        return explain(
            detail, err,
            "a public key has 64 hex digits, but this has %zu, and no file has this name",
            n_digits);
    return err;
}

enum apm_err key_file_read(const char *path, struct sign_pair *ret_pair,
                           struct error_detail *ret_detail)
{
    return read_key(path, (struct key_use){.guard = PRIVATE_FILE_CHECKED, .signs = true}, ret_pair,
                    ret_detail);
}

enum apm_err key_file_read_actor(const char *path, struct sign_pair *ret_pair,
                                 struct error_detail *ret_detail)
{
    return read_key(path, (struct key_use){.guard = PRIVATE_FILE_PROVIDED, .signs = true}, ret_pair,
                    ret_detail);
}

enum apm_err key_file_read_any(const char *text, struct sign_pair *ret_pair,
                               struct error_detail *ret_detail)
{
    return key_file_read_grantee(text, ret_pair, nullptr, ret_detail);
}

enum apm_err key_file_read_any_t0(const char *text, struct sign_pair *ret_pair,
                                  struct error_detail *ret_detail)
{
    return read_key(text, (struct key_use){.guard = PRIVATE_FILE_CHECKED}, ret_pair, ret_detail);
}

enum apm_err key_file_read_grantee(const char *text, struct sign_pair *ret_pair,
                                   struct consent *ret_consent, struct error_detail *ret_detail)
{
    const struct key_use use = {.guard = PRIVATE_FILE_PROVIDED, .ret_consent = ret_consent};

    return read_key(text, use, ret_pair, ret_detail);
}

enum apm_err key_file_means_t0(const char *text, bool *ret_is_t0, struct error_detail *ret_detail)
{
    struct stat status;

    *ret_is_t0 = strcasecmp(text, JOINT_ROOT_TEXT) == 0;
    if (!*ret_is_t0 || stat(text, &status) != 0 || S_ISDIR(status.st_mode))
        return APM_OK;
    return explain(
        ret_detail, APM_ERR_USAGE,
        "%s means a joint root, but is also a file here; write ./%s for that file's key, "
        "or run this in another directory",
        text, text);
}

enum apm_err key_file_check_root(const struct invocation *invocation, enum option option,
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

enum apm_err key_file_choose(const struct invocation *invocation, enum key_default otherwise,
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
    if (passphrase_is_given() || !has_person())
        err = passphrase_read(room, &detail);
    else if (!type("New passphrase: ", true, room))
        err = explain(&detail, APM_ERR_BAD_INPUT, "no passphrase, or two that differ: no key made");
    if (err != APM_OK)
        return command_fail(ret_error, err, "cannot encrypt the new key: %s", detail.text);
    *ret_passphrase = room;
    return APM_OK;
}
