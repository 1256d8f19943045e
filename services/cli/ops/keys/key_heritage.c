#include "services/cli/ops/keys/key_heritage.h"

#include <sodium.h>

#include "common/platform/keys/keygen.h"
#include "services/cli/ops/base/listener.h"
#include "services/cli/ops/keys/key_source.h"

/* The file holds a signing key or a transport key. */
static enum apm_err try_passphrase(const char *path, const struct passphrase *typed,
                                   struct error_detail *ret_detail)
{
    struct sign_pair sign;
    struct curve_pair curve;
    struct key_content content;
    enum apm_err err = key_source_read(path, PRIVATE_FILE_PROVIDED, &content, ret_detail);

    if (err == APM_OK)
        err = key_content_open(path, &content, typed, &sign, ret_detail);
    sodium_memzero(&content, sizeof(content));
    if (err != APM_OK && keyfile_open_curve(path, typed, &curve, nullptr) == APM_OK)
        err = APM_OK;
    sign_pair_wipe(&sign);
    curve_pair_wipe(&curve);
    return err;
}

enum apm_err key_heritage_passphrase(const char *old, struct passphrase *room,
                                     struct command_error *error)
{
    struct error_detail detail = {""};
    const struct passphrase *typed = key_file_ask(old, room);
    enum apm_err err = try_passphrase(old, typed, &detail);

    if (err == APM_OK && typed == nullptr)
        err = passphrase_read(room, &detail);
    if (err == APM_OK)
        return APM_OK;
    (void)command_fail(error, err, "the new key must be encrypted like the old one: %s",
                       detail.text);
    command_hint(error, "supply the old key's passphrase, or create the new key with --encrypt, or "
                        "add --plain to leave it unencrypted");
    return err;
}

void key_heritage_tell(const char *path)
{
    tell_warning("%s is now encrypted, with the passphrase of the key that it replaces", path);
}

/* ---- a validator's keys ---- */

static enum apm_err encrypt_like(const char *old, const char *from, struct passphrase *room,
                                 struct command_error *error)
{
    struct error_detail detail = {""};
    enum apm_err err = key_heritage_passphrase(old, room, error);

    if (err != APM_OK)
        return err;
    err = keygen_encrypt(from, room, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    key_heritage_tell(from);
    return APM_OK;
}

/* The node opens all its keys with the one passphrase that its service is given. */
static void warn_of_other_passphrase(const char *old, const struct passphrase *typed)
{
    if (try_passphrase(old, typed, nullptr) != APM_OK)
        tell_warning("warning: the passphrase of the new keys does not open %s. Give the node's "
                     "services the new passphrase when the change takes effect",
                     old);
}

enum apm_err key_heritage_stage(const char *from, const char *own, bool has_signer,
                                bool stays_plain, struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct passphrase room = {""};
    char old[PATH_MAX], plain[PATH_MAX];
    const bool was_encrypted = keygen_find(own, KEYFILE_ENCRYPTED, old);
    const bool has_plain = keygen_find(from, KEYFILE_PLAIN, plain);
    const bool inherits = was_encrypted && has_plain && !stays_plain;
    const struct passphrase *typed = inherits ? &room : key_file_ask(from, &room);

    enum apm_err err = inherits ? encrypt_like(old, from, &room, ret_error) : APM_OK;
    if (err == APM_OK) {
        err = keygen_stage(from, typed, own, has_signer, &detail);
        if (err != APM_OK)
            (void)command_fail(ret_error, err, "%s", detail.text);
    }
    if (err == APM_OK && was_encrypted && !has_plain)
        warn_of_other_passphrase(old, typed);
    passphrase_wipe(&room);
    return err;
}
