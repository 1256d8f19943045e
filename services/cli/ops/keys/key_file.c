#include "services/cli/ops/keys/key_file.h"

#include <sodium.h>
#include <strings.h>
#include <sys/stat.h>
#include <stdio.h>

#include "common/platform/keys/key_text.h"
#include "common/pure/base/text.h"
#include "common/pure/event/joint.h"
#include "services/cli/ops/keys/key_source.h"

const struct passphrase *key_file_ask(const char *path, struct passphrase *room)
{
    char prompt[256];

    if (passphrase_is_given() || listener_get()->passphrase == nullptr ||
        key_file_protection(path) != KEYFILE_ENCRYPTED)
        return nullptr;
    (void)snprintf(prompt, sizeof(prompt), "Passphrase of %s: ", path);
    return listener_get()->passphrase(prompt, false, room) ? room : nullptr;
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
