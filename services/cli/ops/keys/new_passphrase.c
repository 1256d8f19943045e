#include "services/cli/ops/keys/new_passphrase.h"

#include "services/cli/ops/base/listener.h"

enum apm_err new_passphrase_choose(struct key_protection wanted, enum key_default otherwise,
                                   struct passphrase *room,
                                   const struct passphrase **ret_passphrase,
                                   struct command_error *ret_error)
{

    struct error_detail detail = {""};
    enum apm_err err = APM_OK;

    if (wanted.encrypts && wanted.is_plain)
        return command_fail(ret_error, APM_ERR_USAGE, "give --encrypt or --plain, not both");
    if (!wanted.encrypts &&
        (wanted.is_plain || otherwise == KEY_DEFAULT_PLAIN || !passphrase_is_given())) {
        *ret_passphrase = nullptr;
        return APM_OK;
    }
    if (passphrase_is_given() || listener_get()->passphrase == nullptr)
        err = passphrase_read(room, &detail);
    else if (!listener_get()->passphrase("New passphrase: ", true, room))
        err = explain(&detail, APM_ERR_BAD_INPUT, "no passphrase, or two that differ: no key made");
    if (err != APM_OK)
        return command_fail(ret_error, err, "cannot encrypt the new key: %s", detail.text);
    *ret_passphrase = room;
    return APM_OK;
}
