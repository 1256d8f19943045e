#include "services/cli/ops/governance/validator_rows.h"

#include "common/pure/base/hash.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"

static enum apm_err read_list(const struct target *target, const char *name, json_t **ret_rows,
                              struct command_error *error)
{
    json_t *body = nullptr;
    enum apm_err err = ask_when_loaded(target, "validators", &body, error);
    if (err != APM_OK)
        return err;
    *ret_rows = json_incref(json_object_get(body, name));
    json_decref(body);
    return APM_OK;
}

enum apm_err validator_rows_read(const struct target *target, json_t **ret_rows,
                                 struct command_error *ret_error)
{
    return read_list(target, "validators", ret_rows, ret_error);
}

enum apm_err validator_rows_read_candidates(const struct target *target, json_t **ret_rows,
                                            struct command_error *ret_error)
{
    return read_list(target, "candidates", ret_rows, ret_error);
}

const json_t *validator_rows_with_id(const json_t *rows, const char *id)
{
    for (size_t i = 0; i < json_array_size(rows); i++)
        if (strcmp(json_text(json_array_get(rows, i), "id"), id) == 0)
            return json_array_get(rows, i);
    return nullptr;
}

const json_t *validator_rows_with_instance(const json_t *rows, const struct hash *instance)
{
    const struct hash_text wanted = hash_to_text(instance);

    for (size_t i = 0; i < json_array_size(rows); i++)
        if (strcmp(json_text(json_array_get(rows, i), "instance"), wanted.text) == 0)
            return json_array_get(rows, i);
    return nullptr;
}

static void name_all(const json_t *rows, char out[256])
{
    size_t size = 0;
    out[0] = 0;
    for (size_t i = 0; i < json_array_size(rows) && size < 256; i++) {
        int n = snprintf(out + size, 256 - size, "%s%s", i > 0 ? ", " : "",
                         json_text(json_array_get(rows, i), "id"));
        size += n > 0 ? (size_t)n : 0;
    }
}

enum apm_err validator_rows_find(const json_t *rows, const char *id, const json_t **ret_row,
                                 struct command_error *ret_error)
{
    char names[256];

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        bool is_meant =
            id != nullptr ? strcmp(json_text(row, "id"), id) == 0 : json_flag(row, "self");
        if (is_meant) {
            *ret_row = row;
            return APM_OK;
        }
    }
    name_all(rows, names);
    return command_fail(ret_error, APM_ERR_NOT_FOUND, "%s is no validator; there are %s",
                        id != nullptr ? id : "the node that was asked", names);
}

struct card_ports validator_rows_ports(const json_t *row)
{
    return (struct card_ports){.consensus = (uint16_t)json_u64(row, "port"),
                               .anti_entropy = (uint16_t)json_u64(row, "anti_entropy_port"),
                               .clients = (uint16_t)json_u64(row, "client_port")};
}

enum apm_err validator_rows_refuse_known(const json_t *rows, const struct card *card,
                                         const json_t *except, struct command_error *ret_error)
{
    char key[65];
    hex_encode(card->key.b, sizeof(card->key.b), key);

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *id = json_text(row, "id");
        if (strcmp(json_text(row, "public_key"), key) == 0)
            return command_fail(ret_error, APM_ERR_USAGE,
                                "%s has this key already: make another with `apm2 consensus "
                                "keygen --output FILE.pem`",
                                id);
        if (row == except)
            continue;
        if (strcmp(id, card->id) == 0)
            return command_fail(
                ret_error, APM_ERR_USAGE, "%s",
                advice("%s is a validator already: choose another --id, or remove it "
                       "first with `apm2 consensus remove-validator --id %s`",
                       id, id)
                    .text);
        if (card_address_eq(json_text(row, "address"), card->address) &&
            card_ports_overlap(card_ports_of(card), validator_rows_ports(row)))
            return command_fail(ret_error, APM_ERR_USAGE,
                                "%s has the address %s already: give the new one's with --address, "
                                "or let it advertise other ports",
                                id, card->address);
    }
    return APM_OK;
}
