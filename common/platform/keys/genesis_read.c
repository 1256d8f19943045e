/* Reads a genesis file and checks everything, signatures included. */
#include "common/platform/keys/genesis.h"

#include "common/platform/json/json_input.h"
#include "common/platform/keys/genesis_parse.h"
#include "common/pure/event/joint.h"

/* Clusters that were founded under earlier rules may run on a file that only a threshold signed. */
constexpr uint64_t RULES_OF_ALL_FOUNDERS = 7;

static enum apm_err check_signatures(const json_t *json, const struct genesis *genesis,
                                     struct error_detail *ret_detail)
{
    uint32_t missing = genesis_signatures_missing(json);
    if (missing == 0)
        return APM_OK;
    return explain(
        ret_detail, APM_ERR_GENESIS,
        "genesis: %u of %u T0 signatures are missing or do not match the document; any edit "
        "breaks them, even a change of case in hex digits",
        missing, genesis->t0_threshold);
}

bool genesis_is_joint(const struct genesis *genesis)
{
    return genesis->n_actors > 0 && key_eq(&genesis->actors[0].key, &joint_root_key);
}

uint32_t genesis_founders_missing(const json_t *json, const struct genesis *genesis)
{
    uint32_t missing = 0;

    for (uint32_t i = 0; genesis_is_joint(genesis) && i < genesis->n_t0; i++)
        missing += !genesis_is_signed_by(json, &genesis->t0[i]);
    return missing;
}

enum apm_err genesis_check_founders(const json_t *json, const struct genesis *genesis,
                                    struct error_detail *ret_detail)
{
    const uint32_t missing = genesis_founders_missing(json, genesis);

    if (missing == 0)
        return APM_OK;
    return explain(ret_detail, APM_ERR_GENESIS,
                   "genesis: %u of %u T0 keys have not signed, and a joint genesis needs all: each "
                   "founder vouches for its own keys",
                   missing, genesis->n_t0);
}

static enum apm_err from_json(const json_t *json, bool is_client, struct genesis **ret_genesis,
                              struct error_detail *ret_detail)
{
    struct genesis *genesis = genesis_new();
    enum apm_err err = is_client ? genesis_parse_as_client(json, genesis, ret_detail)
                                 : genesis_parse(json, genesis, ret_detail);
    if (err == APM_OK)
        err = check_signatures(json, genesis, ret_detail);
    if (err == APM_OK && !is_client && genesis->rules_version >= RULES_OF_ALL_FOUNDERS)
        err = genesis_check_founders(json, genesis, ret_detail);
    if (err != APM_OK) {
        genesis_destroy(&genesis);
        return err;
    }
    *ret_genesis = genesis;
    return APM_OK;
}

enum apm_err genesis_from_json(const json_t *json, struct genesis **ret_genesis,
                               struct error_detail *ret_detail)
{
    return from_json(json, false, ret_genesis, ret_detail);
}

static enum apm_err read_json(const char *path, json_t **ret_json, struct error_detail *ret_detail)
{
    enum apm_err err = json_input_file(path, GENESIS_BYTES_MAX, 0, ret_json, ret_detail);
    return err == APM_ERR_BAD_INPUT ? APM_ERR_GENESIS : err;
}

static enum apm_err read_signed(const char *path, bool is_client, struct genesis **ret_genesis,
                                struct error_detail *ret_detail)
{
    json_t *json = nullptr;
    enum apm_err err = read_json(path, &json, ret_detail);
    if (err != APM_OK)
        return err;
    struct error_detail detail = {""};
    err = from_json(json, is_client, ret_genesis, &detail);
    json_decref(json);
    return err == APM_OK ? APM_OK : explain(ret_detail, err, "%s: %s", path, detail.text);
}

enum apm_err genesis_read(const char *path, struct genesis **ret_genesis,
                          struct error_detail *ret_detail)
{
    return read_signed(path, false, ret_genesis, ret_detail);
}

enum apm_err genesis_read_as_client(const char *path, struct genesis **ret_genesis,
                                    struct error_detail *ret_detail)
{
    return read_signed(path, true, ret_genesis, ret_detail);
}

enum apm_err genesis_read_unsigned(const char *path, json_t **ret_json,
                                   struct genesis **ret_genesis, struct error_detail *ret_detail)
{
    json_t *json = nullptr;
    enum apm_err err = read_json(path, &json, ret_detail);
    if (err != APM_OK)
        return err;
    struct genesis *genesis = genesis_new();
    struct error_detail detail = {""};
    err = genesis_parse(json, genesis, &detail);
    if (err != APM_OK) {
        genesis_destroy(&genesis);
        json_decref(json);
        return explain(ret_detail, err, "%s: no usable genesis file: %s", path, detail.text);
    }
    *ret_json = json;
    *ret_genesis = genesis;
    return APM_OK;
}
