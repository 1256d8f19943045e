#include "services/cli/submit/actor_key.h"

#include "common/pure/base/hash.h"
#include "services/cli/ops/keys/key_file.h"

enum apm_err actor_key_read_all(const char *text, const char *label, struct grantee *ret_grantee,
                                struct command_error *ret_error)
{
    struct error_detail detail = {""};

    *ret_grantee = (struct grantee){.consent.member = {""}};
    enum apm_err err =
        key_file_read_grantee(text, &ret_grantee->pair, &ret_grantee->consent, &detail);
    if (err != APM_OK) {
        (void)command_fail(ret_error, err, "%s%s%s", label != nullptr ? label : "",
                           label != nullptr ? ": " : "", detail.text);
        /* For an encrypted key, the text says what the passphrase lacks. */
        if (key_file_protection(text) != KEYFILE_ENCRYPTED)
            command_hint(ret_error,
                         "name the PEM file of a public or private key, or an ssh-ed25519 public "
                         "key, or type the public key's 64 hex digits");
    }
    return err;
}

enum apm_err actor_key_read(const char *text, const char *label, struct key *ret_key,
                            struct command_error *ret_error)
{
    struct grantee grantee;

    if (actor_key_read_all(text, label, &grantee, ret_error) != APM_OK)
        return ret_error->err;
    *ret_key = grantee.pair.public_key;
    sign_pair_wipe(&grantee.pair);
    return APM_OK;
}

void actor_key_text(const struct key *key, char ret_text[ACTOR_KEY_TEXT])
{
    hex_encode(key->b, sizeof(key->b), ret_text);
}
