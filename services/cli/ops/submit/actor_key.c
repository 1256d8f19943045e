#include "services/cli/ops/submit/actor_key.h"

#include <unistd.h>
#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/ssh_key.h"
#include "common/pure/base/utf8.h"
#include "common/pure/event/event.h"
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

const char *named_key_text(const char *value)
{
    const char *sign = strchr(value, '=');

    if (sign == nullptr || strchr("=\r\n", sign[1]) != nullptr || access(value, F_OK) == 0)
        return value;
    /* An OpenSSH key may have the sign in its comment, or in an option such as from="host". */
    const bool is_in_key = ssh_key_is_in(span_of(value, (size_t)(sign - value))) ||
                           (sign[1] == '"' && ssh_key_is_in(log_text(value)));
    return is_in_key ? value : sign + 1;
}

enum apm_err named_key_check(struct span name, struct command_error *ret_error)
{
    bool is_good = name.size <= EVENT_KEY_NAME_MAX && utf8_is_valid(name);

    while (is_good && name.size > 0) {
        const uint32_t character = utf8_take(&name);
        const bool is_joiner =
            character == 0x200c || character == 0x200d; /* some scripts need them */
        is_good = (is_joiner || !utf8_is_hidden(character)) && character != '(' && character != ')';
    }
    return is_good ? APM_OK
                   : command_fail(ret_error, APM_ERR_USAGE,
                                  "a key's name has at most %u bytes of UTF-8, without parentheses "
                                  "or invisible characters",
                                  EVENT_KEY_NAME_MAX);
}
