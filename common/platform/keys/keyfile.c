#include "common/platform/keys/keyfile.h"

#include <limits.h>
#include <sodium.h>

#include "common/platform/keys/encrypted_key.h"
#include "common/platform/keys/key_text.h"
#include "common/platform/keys/private_file.h"
#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "common/pure/base/must.h"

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
    return passphrase == NULL ? pkcs8_encode(key, out)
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

/* A key file in memory, which its owner wipes. */
struct content {
    struct private_file file;
    struct private_text room;
    struct span text;
};

static enum apm_err content_read(const char *path, enum private_file_guard guard,
                                 struct content *content, struct error_detail *ret_detail)
{
    enum apm_err err = private_file_read(path, guard, &content->file, ret_detail);

    content->text = private_file_text(&content->file, &content->room);
    return err;
}

static enum apm_err refuse(const char *path, const struct content *content,
                           struct error_detail *ret_detail)
{
    if (content->file.size == PRIVATE_FILE_BYTES_MAX)
        return explain(ret_detail, APM_ERR_KEY_FILE,
                       "%s: too large for a key file: no usable key is in its first %u bytes", path,
                       PRIVATE_FILE_BYTES_MAX);
    return explain(ret_detail, APM_ERR_KEY_FILE, "%s: %s", path, key_text_flaw(content->text));
}

enum keyfile_protection keyfile_protection_of(const char *path)
{
    struct content content;
    enum keyfile_protection protection = KEYFILE_UNKNOWN;

    if (content_read(path, PRIVATE_FILE_GUARDED, &content, NULL) == APM_OK &&
        key_text_has_secret(content.text))
        protection = encrypted_key_is(content.text) ? KEYFILE_ENCRYPTED : KEYFILE_PLAIN;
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
    struct content content;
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
    return strchr(" \t", line[0]) != NULL || strchr(" \t", line[strlen(line) - 1]) != NULL;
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

/* `given`: NULL for the program's own. */
static enum apm_err decrypt(const char *path, struct span text, const struct passphrase *given,
                            struct pkcs8_key *ret_key, struct error_detail *ret_detail)
{
    struct error_detail reason = {""};
    enum encrypted_key_verdict verdict;

    if (given != NULL)
        verdict = encrypted_key_read(text, passphrase_span(given), ret_key);
    else if (!decrypt_with_own(text, &verdict, ret_key, &reason))
        return explain(ret_detail, APM_ERR_KEY_FILE, "%s is encrypted: %s", path, reason.text);
    switch (verdict) {
    case ENCRYPTED_KEY_OK:
        return APM_OK;
    case ENCRYPTED_KEY_DAMAGED:
        return explain(ret_detail, APM_ERR_KEY_FILE, "%s: damaged; restore it from a backup", path);
    case ENCRYPTED_KEY_CIPHER_UNKNOWN:
        return explain(ret_detail, APM_ERR_KEY_FILE,
                       "%s: its cipher is not known here; where it is, type: openssl pkcs8 -topk8 "
                       "-v2 aes-256-cbc -in %s -out NEW",
                       path, path);
    case ENCRYPTED_KEY_WRONG_PASSPHRASE:
        return explain(ret_detail, APM_ERR_KEY_FILE,
                       "%s: the passphrase is wrong; to try one, type: openssl pkey -noout -in %s",
                       path, path);
    case ENCRYPTED_KEY_OTHER:
        return explain(ret_detail, APM_ERR_KEY_FILE, "%s: neither an ed25519 nor an X25519 key",
                       path);
    }
    return APM_ERR_KEY_FILE;
}

static enum apm_err decode(const char *path, const struct content *content,
                           const struct passphrase *passphrase, struct pkcs8_key *ret_key,
                           struct error_detail *ret_detail)
{
    if (encrypted_key_is(content->text))
        return decrypt(path, content->text, passphrase, ret_key, ret_detail);
    return pkcs8_decode(content->text, ret_key) ? APM_OK : refuse(path, content, ret_detail);
}

static enum apm_err read_secret(const char *path, const struct passphrase *passphrase,
                                struct pkcs8_key *key, struct error_detail *ret_detail)
{
    const enum pkcs8_kind want = key->kind;
    struct content content;
    enum apm_err err = content_read(path, PRIVATE_FILE_CHECKED, &content, ret_detail);

    /* Advice to change the mode or owner would not help with a file that holds no private key. */
    if (err == APM_OK)
        err = decode(path, &content, passphrase, key, ret_detail);
    else if (err == APM_ERR_KEY_FILE &&
             content_read(path, PRIVATE_FILE_GUARDED, &content, NULL) == APM_OK &&
             !key_text_has_secret(content.text))
        err = refuse(path, &content, ret_detail);
    sodium_memzero(&content, sizeof(content));
    if (err == APM_OK && key->kind != want)
        err = explain(ret_detail, APM_ERR_KEY_FILE, "%s: holds an %s key where an %s key belongs",
                      path, pkcs8_kind_name(key->kind), pkcs8_kind_name(want));
    return err;
}

enum apm_err keyfile_open_sign(const char *path, const struct passphrase *passphrase,
                               struct sign_pair *ret_pair, struct error_detail *ret_detail)
{
    struct pkcs8_key key = {.kind = PKCS8_ED25519};
    enum apm_err err = read_secret(path, passphrase, &key, ret_detail);
    if (err == APM_OK)
        sign_pair_of_seed(key.secret, ret_pair);
    sodium_memzero(&key, sizeof(key));
    return err;
}

enum apm_err keyfile_read_sign(const char *path, struct sign_pair *ret_pair,
                               struct error_detail *ret_detail)
{
    return keyfile_open_sign(path, NULL, ret_pair, ret_detail);
}

enum apm_err keyfile_read_public(const char *path, struct key *ret_key, bool *ret_is_private,
                                 struct error_detail *ret_detail)
{
    struct content content;
    enum apm_err err = content_read(path, PRIVATE_FILE_UNCHECKED, &content, ret_detail);
    bool is_private = key_text_has_secret(content.text);

    if (err == APM_OK && !is_private && !key_text_read_public(content.text, ret_key))
        err = refuse(path, &content, ret_detail);
    sodium_memzero(&content, sizeof(content));
    if (err == APM_OK)
        *ret_is_private = is_private;
    return err;
}

enum apm_err keyfile_read_curve(const char *path, struct curve_pair *ret_pair,
                                struct error_detail *ret_detail)
{
    return keyfile_open_curve(path, NULL, ret_pair, ret_detail);
}

enum apm_err keyfile_open_curve(const char *path, const struct passphrase *passphrase,
                                struct curve_pair *ret_pair, struct error_detail *ret_detail)
{
    struct pkcs8_key key = {.kind = PKCS8_X25519};
    enum apm_err err = read_secret(path, passphrase, &key, ret_detail);
    if (err == APM_OK)
        curve_pair_of_secret(key.secret, ret_pair);
    sodium_memzero(&key, sizeof(key));
    return err;
}
