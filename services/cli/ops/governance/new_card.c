#include "services/cli/ops/governance/new_card.h"

#include <limits.h>

#include "common/platform/json/canonical_json.h"
#include "common/platform/keys/keygen.h"
#include "common/platform/keys/ssh_agent.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/governance/board_client.h"
#include "services/cli/ops/governance/card_signer.h"
#include "services/cli/ops/keys/key_file.h"

bool new_card_has_key(const char *path)
{
    size_t size = strlen(path);
    return size > 4 && strcmp(path + size - 4, ".pem") == 0;
}

/* True if the card had to change. */
static bool grant(const struct card_wish *wish, struct card *card)
{
    const struct card before = *card;

    if (wish->id != nullptr)
        (void)snprintf(card->id, sizeof(card->id), "%s", wish->id);
    if (wish->address != nullptr)
        (void)snprintf(card->address, sizeof(card->address), "%s", wish->address);
    card_set_ports(card, wish->ports);
    return strcmp(card->id, before.id) != 0 || strcmp(card->address, before.address) != 0 ||
           !card_ports_eq(card_ports_of(card), card_ports_of(&before));
}

enum apm_err new_card_read_key(const char *key_file, const struct card *card,
                               struct sign_pair *ret_pair, struct command_error *ret_error)
{
    struct error_detail detail = {""};
    enum apm_err err = key_file_read(key_file, ret_pair, &detail);
    if (err != APM_OK)
        return command_fail(ret_error, err, "%s", detail.text);
    if (sign_pair_has_secret(ret_pair) && key_eq(&ret_pair->public_key, &card->key))
        return APM_OK;
    sign_pair_wipe(ret_pair);
    return command_fail(ret_error, APM_ERR_KEY_FILE, "%s is not the key of the card beside it",
                        key_file);
}

/* This host's clock may be behind the one by which the last card was signed. */
static uint64_t later_than(const struct card *card, const struct card *held)
{
    struct card next = {.moved_ms = clock_wall_ms()};

    if (!card_is_later(&next, card))
        next.moved_ms = card->moved_ms + 1;
    if (held != nullptr && !card_is_later(&next, held))
        next.moved_ms = held->moved_ms + 1;
    return next.moved_ms;
}

static enum apm_err sign_again(const char *key_file, const struct card_wish *wish,
                               struct card *card, struct command_error *error)
{
    struct sign_pair pair;

    card->moved_ms = later_than(card, wish->held);
    if (card_signer_is_needed(wish->conf, key_file)) {
        const struct card_signer signer = card_signer_of_node(wish->conf, key_file, error);
        return card_signer_sign(&signer, card);
    }
    enum apm_err err = new_card_read_key(key_file, card, &pair, error);
    if (err != APM_OK)
        return err;
    card_sign(card, &pair);
    sign_pair_wipe(&pair);
    return APM_OK;
}

static bool name_file(const char *path, char file[PATH_MAX])
{
    if (new_card_has_key(path))
        return keygen_sibling(path, "card.json", file, PATH_MAX);
    int size = snprintf(file, PATH_MAX, "%s", path);
    return size > 0 && size < PATH_MAX;
}

enum apm_err new_card_read(const char *path, const struct card_wish *wish, struct card *ret_card,
                           struct command_error *ret_error)
{
    bool has_key = new_card_has_key(path);
    struct error_detail detail = {""};
    char file[PATH_MAX];
    struct card card;

    if (wish->id != nullptr && !card_id_is_valid(wish->id))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "--id %s: use letters, digits, '.', '_' and '-'", wish->id);
    if (wish->address != nullptr && !card_address_is_valid(wish->address))
        return command_fail(ret_error, APM_ERR_USAGE, "--address %s: " CARD_ADDRESS_HINT,
                            wish->address);
    if (!name_file(path, file))
        return command_fail(ret_error, APM_ERR_USAGE, "--key-file %s: the name is too long", path);

    enum apm_err err = card_read(file, &card, &detail);
    if (err != APM_OK) {
        (void)command_fail(ret_error, err, "%s", detail.text);
        command_hint(ret_error, "`apm2 consensus keygen --output FILE.pem` makes a validator's key "
                                "with its card; an actor's key has none");
        return err;
    }
    if (grant(wish, &card) || wish->held != nullptr) {
        if (!has_key)
            return command_fail(ret_error, APM_ERR_USAGE,
                                "%s has another id or address, or other ports, and only the card's "
                                "own key can change them: give the PEM file",
                                file);
        err = sign_again(path, wish, &card, ret_error);
    }
    if (err == APM_OK)
        *ret_card = card;
    return err;
}

enum apm_err new_card_refuse_promised(const struct target *target, const struct card *card,
                                      struct command_error *ret_error)
{
    struct command_error ignored = {0};
    struct board *board = nullptr;
    struct card brought;
    enum apm_err err = APM_OK;

    if (board_read(target, &board, &ignored) != APM_OK)
        return APM_OK;
    const struct notice *notice = board_that_brings(board, card);
    if (notice != nullptr && proposal_card(notice->proposal, &brought) == APM_OK &&
        strcmp(brought.id, card->id) != 0) {
        err = command_fail(ret_error, APM_ERR_REJECTED, "%s waits for this key, in proposal %.12s",
                           brought.id, hash_to_text(&notice->proposal->content).text);
        command_hint(ret_error, "make another one: apm2 consensus keygen --output FILE.pem");
    }
    board_destroy(&board);
    return err;
}

enum apm_err new_card_save(const char *path, const struct card *card,
                           struct command_error *ret_error)
{
    struct error_detail detail = {""};
    char file[PATH_MAX];
    struct card there;

    if (!name_file(path, file))
        return command_fail(ret_error, APM_ERR_USAGE, "%s: the name is too long", path);
    if (card_read(file, &there, &detail) == APM_OK &&
        memcmp(&there.signature, &card->signature, sizeof(there.signature)) == 0)
        return APM_OK;
    json_t *json = card_to_json(card);
    enum apm_err err = json_replace_file(file, json, 0644, &detail);
    json_decref(json);
    return err == APM_OK ? err : command_fail(ret_error, err, "%s", detail.text);
}

json_t *new_card_json(const struct card *card)
{
    uint8_t record[CARD_BYTES_MAX];
    char hex[2 * CARD_BYTES_MAX + 1];
    size_t size = card_to_record(card, record);

    hex_encode(record, size, hex);
    return json_string(hex);
}
