#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/keys/key_text.h"
#include "common/platform/keys/keygen.h"
#include "common/platform/os/file.h"
#include "common/pure/base/hash.h"
#include "services/cli/line/key_options.h"
#include "services/cli/line/say.h"

static enum apm_err write_public(const char *path, const struct key *key,
                                 struct error_detail *detail)
{
    char pem[PEM_SHORT_BYTES_MAX];
    const enum apm_err err = file_create(path, span_of(pem, key_text_write_public(key, pem)));

    if (err != APM_OK)
        return explain(detail, err, "--public %s: %s; no key was made", path,
                       err == APM_ERR_BAD_INPUT ? "the file exists" : file_write_err_text(err));
    (void)chmod(path, 0644);
    return APM_OK;
}

int cmd_key_new(const struct invocation *invocation)
{
    const char *output = invocation->option[OPTION_output];
    struct error_detail detail = {""};
    struct command_error error = {0};
    struct passphrase room;
    const struct passphrase *passphrase;
    struct key public_key;

    enum apm_err err = new_passphrase_choose(key_options_protection(invocation), KEY_DEFAULT_PLAIN,
                                             &room, &passphrase, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);
    err = key_new(output, passphrase, &public_key, &detail);
    passphrase_wipe(&room);
    if (err == APM_OK && has_option(invocation, OPTION_public)) {
        err = write_public(invocation->option[OPTION_public], &public_key, &detail);
        if (err != APM_OK)
            (void)unlink(output);
    }
    if (err != APM_OK) {
        (void)command_fail(&error, err, "%s", detail.text);
        return say_error(invocation, &error);
    }
    char key[65];
    hex_encode(public_key.b, sizeof(public_key.b), key);
    if (say_is_json(invocation))
        (void)printf("{\"file\": \"%s\", \"public_key\": \"%s\"}\n", output, key);
    else
        (void)printf("file       %s\npublic key %s\n", output, key);
    return 0;
}
