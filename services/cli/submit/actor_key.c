#include "services/cli/submit/actor_key.h"

#include "common/pure/base/hash.h"
#include "services/cli/line/key_file.h"

enum apm_err actor_key_read(const char *text, const char *label, struct key *ret_key,
                            struct command_error *ret_error)
{
    struct sign_pair pair;
    struct error_detail detail = {""};

    enum apm_err err = key_file_read_any(text, &pair, &detail);
    if (err != APM_OK) {
        (void)command_fail(ret_error, err, "%s%s%s", label != NULL ? label : "",
                           label != NULL ? ": " : "", detail.text);
        if (!keyfile_is_encrypted(text)) /* else the text says what the passphrase lacks */
            command_hint(ret_error, "name the PEM file of a public or private key, or type the "
                                    "public key's 64 hex digits");
        return err;
    }
    *ret_key = pair.public_key;
    sign_pair_wipe(&pair);
    return APM_OK;
}

void actor_key_text(const struct key *key, char ret_text[ACTOR_KEY_TEXT])
{
    hex_encode(key->b, sizeof(key->b), ret_text);
}
