#include "common/platform/keys/keyfile.h"

#include <limits.h>
#include <sodium.h>

#include "common/platform/keys/encrypted_key.h"
#include "common/platform/keys/key_content.h"
#include "common/platform/keys/key_text.h"
#include "common/platform/keys/private_file.h"
#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "common/pure/base/must.h"
#include "common/platform/keys/consent.h"

/* Both derive the public half. */
static void sign_pair_of_seed(const uint8_t seed[32], struct sign_pair *ret_pair)
{
    MUST(crypto_sign_seed_keypair(ret_pair->public_key.b, ret_pair->secret, seed) == 0);
}

static void curve_pair_of_secret(const uint8_t secret[32], struct curve_pair *ret_pair)
{
    memcpy(ret_pair->secret, secret, 32);
    MUST(crypto_scalarmult_base(ret_pair->public_key.b, secret) == 0);
}

void sign_pair_new(struct sign_pair *ret_pair)
{
    MUST(sodium_init() >= 0);
    MUST(crypto_sign_keypair(ret_pair->public_key.b, ret_pair->secret) == 0);
}

void curve_pair_new(struct curve_pair *ret_pair)
{
    MUST(sodium_init() >= 0);
    MUST(crypto_box_keypair(ret_pair->public_key.b, ret_pair->secret) == 0);
}

void sign_pair_wipe(struct sign_pair *pair)
{
    sodium_memzero(pair->secret, sizeof(pair->secret));
}

void curve_pair_wipe(struct curve_pair *pair)
{
    sodium_memzero(pair->secret, sizeof(pair->secret));
}

/* Returns the length of the text. */
static size_t encode(const struct pkcs8_key *key, const struct passphrase *passphrase,
                     char out[ENCRYPTED_PEM_BYTES_MAX])
{
    return passphrase == nullptr ? pkcs8_encode(key, out)
                                 : encrypted_key_write(key, passphrase_span(passphrase), out);
}

static enum apm_err write_pem(const char *path, struct pkcs8_key *key,
                              const struct passphrase *passphrase, struct error_detail *ret_detail)
{
    char pem[ENCRYPTED_PEM_BYTES_MAX];
    size_t size = encode(key, passphrase, pem);
    sodium_memzero(key, sizeof(*key));
    if (size == 0)
        return explain(ret_detail, APM_ERR_FAILED, "%s: libcrypto can't encrypt the key", path);
    enum apm_err err = new_file_write(path, span_of(pem, size), 0600);
    sodium_memzero(pem, sizeof(pem));
    if (err == APM_ERR_BUSY)
        return explain(ret_detail, err, "%s: exists already; keys are never overwritten", path);
    if (err != APM_OK)
        return explain(ret_detail, err, "%s: cannot write the key: %s", path,
                       file_write_err_text(err));
    return APM_OK;
}

enum apm_err keyfile_write_sign(const char *path, const struct sign_pair *pair,
                                const struct passphrase *passphrase,
                                struct error_detail *ret_detail)
{
    struct pkcs8_key key = {.kind = PKCS8_ED25519};
    memcpy(key.secret, pair->secret, sizeof(key.secret));
    return write_pem(path, &key, passphrase, ret_detail);
}

enum apm_err keyfile_write_curve(const char *path, const struct curve_pair *pair,
                                 const struct passphrase *passphrase,
                                 struct error_detail *ret_detail)
{
    struct pkcs8_key key = {.kind = PKCS8_X25519};
    memcpy(key.secret, pair->secret, sizeof(key.secret));
    return write_pem(path, &key, passphrase, ret_detail);
}

static enum apm_err content_read(const char *path, enum private_file_guard guard,
                                 struct key_content *content, struct error_detail *ret_detail)
{
    enum apm_err err = private_file_read(path, guard, &content->file, ret_detail);

    content->text = private_file_text(&content->file);
    return err;
}

enum apm_err key_content_read(const char *path, enum private_file_guard guard,
                              struct key_content *ret_content, struct error_detail *ret_detail)
{
    const enum apm_err err = content_read(path, guard, ret_content, ret_detail);

    /* Advice to change the mode or owner would not help with a file that holds no private key. */
    if (err == APM_ERR_KEY_FILE &&
        content_read(path, PRIVATE_FILE_GUARDED, ret_content, nullptr) == APM_OK &&
        !key_text_has_secret(ret_content->text))
        return APM_OK;
    return err;
}

enum keyfile_protection key_content_protection(const struct key_content *content)
{
    if (!key_text_has_secret(content->text))
        return KEYFILE_UNKNOWN;
    return encrypted_key_is(content->text) ? KEYFILE_ENCRYPTED : KEYFILE_PLAIN;
}

static enum apm_err refuse(const char *path, const struct key_content *content,
                           struct error_detail *ret_detail)
{
    if (content->file.size == 0 && private_file_descriptor(path) >= 0)
        return explain(ret_detail, APM_ERR_KEY_FILE,
                       "%s: is empty; check the command that prints the key, and that nothing else "
                       "has read the pipe",
                       path);
    if (content->file.size == PRIVATE_FILE_BYTES_MAX)
        return explain(ret_detail, APM_ERR_KEY_FILE,
                       "%s: too large for a key file: no usable key is in its first %u bytes", path,
                       PRIVATE_FILE_BYTES_MAX);
    return explain(ret_detail, APM_ERR_KEY_FILE, "%s: %s", path, key_text_flaw(content->text));
}

enum keyfile_protection keyfile_protection_of(const char *path)
{
    struct key_content content;
    enum keyfile_protection protection = KEYFILE_UNKNOWN;

    if (content_read(path, PRIVATE_FILE_GUARDED, &content, nullptr) == APM_OK)
        protection = key_content_protection(&content);
    sodium_memzero(&content, sizeof(content));
    return protection;
}

static enum apm_err replace_encrypted(const char *path, const struct pkcs8_key *key,
                                      const struct passphrase *passphrase,
                                      struct error_detail *ret_detail)
{
    char pem[ENCRYPTED_PEM_BYTES_MAX], target[PATH_MAX];
    size_t size = encode(key, passphrase, pem);

    if (size == 0)
        return explain(ret_detail, APM_ERR_FAILED, "%s: libcrypto can't encrypt the key", path);
    enum apm_err err = new_file_target(path, target);
    if (err == APM_OK)
        err = new_file_replace(target, span_of(pem, size), 0600);
    if (err != APM_OK)
        return explain(ret_detail, err, "%s: cannot write the encrypted key: %s", path,
                       file_write_err_text(err));
    return APM_OK;
}

enum apm_err keyfile_encrypt(const char *path, const struct passphrase *passphrase,
                             struct error_detail *ret_detail)
{
    struct key_content content;
    struct pkcs8_key key;
    enum apm_err err = content_read(path, PRIVATE_FILE_CHECKED, &content, ret_detail);

    if (err == APM_OK && !encrypted_key_is(content.text))
        err = pkcs8_decode(content.text, &key)
                  ? replace_encrypted(path, &key, passphrase, ret_detail)
                  : refuse(path, &content, ret_detail);
    sodium_memzero(&content, sizeof(content));
    sodium_memzero(&key, sizeof(key));
    return err;
}

static bool has_outer_blank(const char *line)
{
    return strchr(" \t", line[0]) != nullptr || strchr(" \t", line[strlen(line) - 1]) != nullptr;
}

/* Tries the passphrase file as text, then byte for byte. False: *ret_reason says what is wrong with
 * that file. */
static bool decrypt_with_own(struct span text, enum encrypted_key_verdict *ret_verdict,
                             struct pkcs8_key *ret_key, struct error_detail *ret_reason)
{
    struct passphrase own = {""}, verbatim = {""};
    bool is_sound = passphrase_read(&own, ret_reason) == APM_OK;

    *ret_verdict = is_sound ? encrypted_key_read(text, passphrase_span(&own), ret_key)
                            : ENCRYPTED_KEY_WRONG_PASSPHRASE;
    if (*ret_verdict == ENCRYPTED_KEY_WRONG_PASSPHRASE && passphrase_read_verbatim(&verbatim) &&
        strcmp(verbatim.text, own.text) != 0)
        *ret_verdict = encrypted_key_read(text, passphrase_span(&verbatim), ret_key);
    if (is_sound && has_outer_blank(own.text)) {
        is_sound = false;
        (void)explain(ret_reason, APM_ERR_KEY_FILE,
                      "the passphrase is wrong; its line begins or ends with a blank, which counts "
                      "as a part of it");
    }
    passphrase_wipe(&own);
    passphrase_wipe(&verbatim);
    return is_sound || *ret_verdict != ENCRYPTED_KEY_WRONG_PASSPHRASE;
}

/* `given`: nullptr for the program's own. */
static enum apm_err decrypt(const char *path, struct span text, const struct passphrase *given,
                            struct pkcs8_key *ret_key, struct error_detail *ret_detail)
{
    struct error_detail reason = {""};
    enum encrypted_key_verdict verdict;

    if (given != nullptr)
        verdict = encrypted_key_read(text, passphrase_span(given), ret_key);
    else if (!decrypt_with_own(text, &verdict, ret_key, &reason))
        return explain(ret_detail, APM_ERR_KEY_FILE, "%s is encrypted: %s", path, reason.text);
    switch (verdict) {
    case ENCRYPTED_KEY_OK:
        return APM_OK;
    case ENCRYPTED_KEY_DAMAGED:
        return explain(ret_detail, APM_ERR_KEY_FILE, "%s: damaged; restore it from a backup", path);
    case ENCRYPTED_KEY_CIPHER_UNKNOWN:
        return explain_advice(
            ret_detail, APM_ERR_KEY_FILE,
            "%-s: its cipher is not known here; where it is, type: openssl pkcs8 -topk8 "
            "-v2 aes-256-cbc -in %s -out NEW",
            path, path);
    case ENCRYPTED_KEY_WRONG_PASSPHRASE:
        return explain_advice(
            ret_detail, APM_ERR_KEY_FILE,
            "%-s: the passphrase is wrong; to try one, type: openssl pkey -noout -in %s", path,
            path);
    case ENCRYPTED_KEY_OTHER:
        return explain(ret_detail, APM_ERR_KEY_FILE, "%s: neither an ed25519 nor an X25519 key",
                       path);
    }
    return APM_ERR_KEY_FILE;
}

/* The caller sets the kind of key that it expects. */
static enum apm_err decode(const char *path, const struct key_content *content,
                           const struct passphrase *passphrase, struct pkcs8_key *key,
                           struct error_detail *ret_detail)
{
    const enum pkcs8_kind want = key->kind;
    enum apm_err err = APM_OK;

    if (encrypted_key_is(content->text))
        err = decrypt(path, content->text, passphrase, key, ret_detail);
    else if (!pkcs8_decode(content->text, key))
        err = refuse(path, content, ret_detail);
    if (err == APM_OK && key->kind != want)
        err = explain(ret_detail, APM_ERR_KEY_FILE, "%s: holds an %s key where an %s key belongs",
                      path, pkcs8_kind_name(key->kind), pkcs8_kind_name(want));
    return err;
}

enum apm_err key_content_open(const char *name, const struct key_content *content,
                              const struct passphrase *passphrase, struct sign_pair *ret_pair,
                              struct error_detail *ret_detail)
{
    struct pkcs8_key key = {.kind = PKCS8_ED25519};
    enum apm_err err = decode(name, content, passphrase, &key, ret_detail);
    if (err == APM_OK)
        sign_pair_of_seed(key.secret, ret_pair);
    sodium_memzero(&key, sizeof(key));
    return err;
}

enum apm_err keyfile_open_sign(const char *path, const struct passphrase *passphrase,
                               struct sign_pair *ret_pair, struct error_detail *ret_detail)
{
    struct key_content content;
    enum apm_err err = key_content_read(path, PRIVATE_FILE_CHECKED, &content, ret_detail);

    if (err == APM_OK)
        err = key_content_open(path, &content, passphrase, ret_pair, ret_detail);
    sodium_memzero(&content, sizeof(content));
    return err;
}

enum apm_err keyfile_read_sign(const char *path, struct sign_pair *ret_pair,
                               struct error_detail *ret_detail)
{
    return keyfile_open_sign(path, nullptr, ret_pair, ret_detail);
}

enum apm_err key_content_public(const char *name, const struct key_content *content,
                                struct key *ret_key, struct consent *ret_consent,
                                struct error_detail *ret_detail)
{
    /* The part of a list that was not read may hold another key. */
    if (content->file.size == PRIVATE_FILE_BYTES_MAX && key_text_is_ssh(content->text))
        return explain(
            ret_detail, APM_ERR_KEY_FILE,
            "%s: too large for a list of keys; give only the line of the key that is meant", name);
    if (!key_text_has_secret(content->text) && !key_text_read_public(content->text, ret_key))
        return refuse(name, content, ret_detail);
    if (ret_consent != nullptr && !consent_read(content->text, ret_consent))
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "%s: the consent is cut off or damaged; the key's owner prints it again "
                       "with: apm2 key public FILE --member NAME",
                       name);
    return APM_OK;
}

enum apm_err keyfile_read_curve(const char *path, struct curve_pair *ret_pair,
                                struct error_detail *ret_detail)
{
    return keyfile_open_curve(path, nullptr, ret_pair, ret_detail);
}

enum apm_err keyfile_open_curve(const char *path, const struct passphrase *passphrase,
                                struct curve_pair *ret_pair, struct error_detail *ret_detail)
{
    struct pkcs8_key key = {.kind = PKCS8_X25519};
    struct key_content content;
    enum apm_err err = key_content_read(path, PRIVATE_FILE_CHECKED, &content, ret_detail);

    if (err == APM_OK)
        err = decode(path, &content, passphrase, &key, ret_detail);
    sodium_memzero(&content, sizeof(content));
    if (err == APM_OK)
        curve_pair_of_secret(key.secret, ret_pair);
    sodium_memzero(&key, sizeof(key));
    return err;
}
