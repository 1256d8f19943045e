#include "services/cli/line/successor_key.h"

#include "services/cli/line/key_options.h"

#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "common/platform/keys/keygen.h"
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

/* The passphrase of the encrypted file `old`, typed or given. The caller wipes it. */
static enum apm_err inherit(const char *old, struct passphrase *room, struct command_error *error)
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

static void say_encrypted(const char *path)
{
    (void)fprintf(stderr, "%s is now encrypted, with the passphrase of the key that it replaces\n",
                  path);
}

/* ---- an actor's key ---- */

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
        err = key_options_choose(invocation,
                                 has_no_model ? KEY_DEFAULT_GIVEN_PASSPHRASE : KEY_DEFAULT_PLAIN,
                                 &room, &passphrase, ret_error);
    bool inherits = before == KEYFILE_ENCRYPTED && !is_protected && passphrase == nullptr &&
                    !has_option(invocation, OPTION_plain);
    if (err == APM_OK && inherits) {
        err = inherit(old, &room, ret_error);
        passphrase = &room;
    }
    if (err == APM_OK) {
        err = have_key(output, passphrase, ret_pair, &detail);
        if (err != APM_OK)
            (void)command_fail(ret_error, err, "%s", detail.text);
    }
    passphrase_wipe(&room);
    if (err == APM_OK && inherits && found == KEYFILE_PLAIN)
        say_encrypted(output);
    return err;
}

/* ---- a validator's keys ---- */

static enum apm_err encrypt_like(const char *old, const char *from, struct passphrase *room,
                                 struct command_error *error)
{
    struct error_detail detail = {""};
    enum apm_err err = inherit(old, room, error);

    if (err != APM_OK)
        return err;
    err = keygen_encrypt(from, room, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    say_encrypted(from);
    return APM_OK;
}

/* The node opens all its keys with the one passphrase that its service is given. */
static void warn_of_other_passphrase(const char *old, const struct passphrase *typed)
{
    if (try_passphrase(old, typed, nullptr) != APM_OK)
        (void)fprintf(stderr,
                      "warning: the passphrase of the new keys does not open %s. Give the node's "
                      "services the new passphrase when the change takes effect\n",
                      old);
}

enum apm_err successor_key_stage(const struct invocation *invocation, const char *from,
                                 const char *own, bool has_signer, struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct passphrase room = {""};
    char old[PATH_MAX], plain[PATH_MAX];
    const bool was_encrypted = keygen_find(own, KEYFILE_ENCRYPTED, old);
    const bool has_plain = keygen_find(from, KEYFILE_PLAIN, plain);
    const bool inherits = was_encrypted && has_plain && !has_option(invocation, OPTION_plain);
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
