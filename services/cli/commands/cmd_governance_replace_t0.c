#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "common/pure/cert/epoch_proof.h"
#include "services/cli/governance/decide.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/keys/key_file.h"
#include "services/cli/ops/submit/actor_key.h"

static enum apm_err read_keys(const struct invocation *invocation, struct t0_set *t0,
                              struct command_error *error)
{
    enum apm_err err = APM_OK;

    for (uint32_t i = 0; i < invocation->n_repeats && err == APM_OK; i++) {
        if (invocation->repeats[i].option != OPTION_t0_key)
            continue;
        if (t0->n == T0_KEYS_MAX)
            return command_fail(error, APM_ERR_USAGE, "at most %u T0 keys", T0_KEYS_MAX);
        err = actor_key_read(invocation->repeats[i].value, "--t0-key", &t0->keys[t0->n++], error);
    }
    uint64_t threshold = t0->n / 2 + 1;
    if (err == APM_OK)
        err = parse_u64(invocation, OPTION_threshold, (struct bounds){1, t0->n}, &threshold, error);
    t0->threshold = (uint32_t)threshold;
    return err;
}

static bool is_encrypted_old_key(const struct invocation *invocation, const char *file)
{
    return !has_value(invocation, OPTION_t0_key, file) &&
           key_file_protection(file) == KEYFILE_ENCRYPTED;
}

/* One of the approving keys that is replaced, and encrypted. nullptr: there is none. */
static const char *find_encrypted(const struct invocation *invocation)
{
    for (uint32_t i = 0; i < invocation->n_repeats; i++)
        if (invocation->repeats[i].option == OPTION_approve_with &&
            is_encrypted_old_key(invocation, invocation->repeats[i].value))
            return invocation->repeats[i].value;
    for (uint32_t i = 0; i < invocation->n_args; i++)
        if (is_encrypted_old_key(invocation, invocation->args[i]))
            return invocation->args[i];
    return nullptr;
}

/* Each T0 key has a holder and a passphrase of its own, so a new key cannot inherit one. */
static enum apm_err check_protection(const struct invocation *invocation,
                                     struct command_error *error)
{
    const char *old = has_option(invocation, OPTION_plain) ? nullptr : find_encrypted(invocation);

    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        const char *file = invocation->repeats[i].value;
        if (invocation->repeats[i].option != OPTION_t0_key)
            continue;
        if (old != nullptr && keyfile_protection_of(file) == KEYFILE_PLAIN) {
            (void)command_fail(error, APM_ERR_USAGE,
                               "the old T0 key %s is encrypted, but the new key %s is not", old,
                               file);
            command_hint(error, "create the new keys with `apm2 key new --encrypt`, or add "
                                "--plain to use unencrypted keys");
            return APM_ERR_USAGE;
        }
    }
    return APM_OK;
}

static json_t *payload_of(const struct t0_set *next, const struct t0_set *in_force)
{
    const struct hash replaces = t0_digest(in_force);
    char keys[2 * sizeof(next->keys) + 1];

    hex_encode(next->keys, next->n * sizeof(next->keys[0]), keys);
    return json_pack("{s:s, s:i, s:o}", "keys", keys, "threshold", (int)next->threshold, "replaces",
                     json_of_hex(replaces.b, sizeof(replaces.b)));
}

int cmd_governance_replace_t0(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct t0_set next = {.n = 0};
    struct board *board = nullptr;
    json_t *payload = nullptr;
    bool is_made;

    enum apm_err err = read_keys(invocation, &next, &error);
    if (err == APM_OK)
        err = check_protection(invocation, &error);
    if (err == APM_OK)
        err = board_open(&invocation->target, &board, &error);
    if (err == APM_OK)
        payload = payload_of(&next, &board->electors.t0);
    board_destroy(&board);
    return err == APM_OK ? decide_propose(invocation, "RootSetChanged", payload, &is_made)
                         : say_error(invocation, &error);
}
