#include "services/cli/ops/governance/t0_change.h"

#include "common/platform/json/json_field.h"
#include "common/pure/cert/epoch_proof.h"
#include "services/cli/ops/keys/key_file.h"
#include "services/cli/ops/submit/actor_key.h"

static enum apm_err read_keys(const struct t0_request *request, struct t0_set *t0,
                              struct command_error *error)
{
    enum apm_err err = APM_OK;

    if (request->keys.n > T0_KEYS_MAX)
        return command_fail(error, APM_ERR_USAGE, "at most %u T0 keys", T0_KEYS_MAX);
    for (; t0->n < request->keys.n && err == APM_OK; t0->n++)
        err = actor_key_read(request->keys.list[t0->n], "--t0-key", &t0->keys[t0->n], error);
    t0->threshold = request->threshold != 0 ? (uint32_t)request->threshold : t0->n / 2 + 1;
    return err;
}

/* One of the approving keys that is replaced, and encrypted. nullptr: there is none. */
static const char *find_encrypted(struct word_list approving, struct word_list next)
{
    for (uint32_t i = 0; i < approving.n; i++) {
        bool stays = false;
        for (uint32_t k = 0; k < next.n; k++)
            stays |= strcmp(next.list[k], approving.list[i]) == 0;
        if (!stays && key_file_protection(approving.list[i]) == KEYFILE_ENCRYPTED)
            return approving.list[i];
    }
    return nullptr;
}

/* Each T0 key has a holder and a passphrase of its own, so a new key cannot inherit one. */
static enum apm_err check_protection(struct word_list approving, struct word_list next,
                                     struct command_error *error)
{
    const char *old = find_encrypted(approving, next);

    for (uint32_t i = 0; i < next.n && old != nullptr; i++) {
        if (keyfile_protection_of(next.list[i]) != KEYFILE_PLAIN)
            continue;
        (void)command_fail(error, APM_ERR_USAGE,
                           "the old T0 key %s is encrypted, but the new key %s is not", old,
                           next.list[i]);
        command_hint(error, "create the new keys with `apm2 key new --encrypt`, or add "
                            "--plain to use unencrypted keys");
        return APM_ERR_USAGE;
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

enum apm_err t0_change_propose(const struct target *target, const struct decide_terms *terms,
                               const struct t0_request *request, struct command_error *ret_error)
{
    struct t0_set next = {.n = 0};
    struct board *board = nullptr;

    if (read_keys(request, &next, ret_error) != APM_OK ||
        (!request->may_be_plain &&
         check_protection(terms->t0_keys, request->keys, ret_error) != APM_OK) ||
        board_open(target, &board, ret_error) != APM_OK)
        return ret_error->err;
    json_t *payload = payload_of(&next, &board->electors.t0);
    board_destroy(&board);
    return decide_propose(target, terms, "RootSetChanged", payload, ret_error);
}
