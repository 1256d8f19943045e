#include "services/cli/dev/genesis_report.h"

#include "common/platform/json/json_field.h"
#include "common/platform/keys/genesis.h"
#include "common/pure/base/hash.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

struct report {
    const char *path;
    const json_t *json;
    const struct genesis *genesis;
    uint32_t missing;
};

/* The values that the cluster starts with, whichever form the file has. */
static json_t *parameters_json(const struct genesis *genesis)
{
    json_t *json = json_pack("{s:I}", "rules_version", (json_int_t)genesis->rules_version);

#define ADD(name, max, fallback, min)                                                              \
    (void)json_object_set_new(json, #name, json_integer((json_int_t)genesis->parameters.name));
    GENESIS_PARAMETERS(ADD)
#undef ADD
    return json;
}

static void print_json(const struct report *report)
{
    const struct genesis *genesis = report->genesis;
    json_t *t0 = json_array();
    for (uint32_t i = 0; i < genesis->n_t0; i++) {
        const struct key *key = &genesis->t0[i];
        (void)json_array_append_new(t0, json_pack("{s:o, s:b}", "key",
                                                  json_of_hex(key->b, sizeof(key->b)), "signed",
                                                  genesis_is_signed_by(report->json, key)));
    }
    json_t *json =
        json_pack("{s:s, s:s, s:s, s:I, s:I, s:I, s:o}", "genesis", report->path, "name",
                  genesis->name, "chain_id", hash_to_text(&genesis->chain).text, "validators",
                  (json_int_t)genesis->n_validators, "threshold", (json_int_t)genesis->t0_threshold,
                  "signatures_missing", (json_int_t)report->missing, "t0", t0);
    (void)json_object_set_new(json, "parameters", parameters_json(genesis));
    output_json(json);
    json_decref(json);
}

static void print_people(const struct report *report)
{
    const struct genesis *genesis = report->genesis;

    for (uint32_t i = 0; i < genesis->n_validators; i++) {
        const struct card *card = &genesis->cards[i];
        print_field("validator", "%s at %s", card->id, card->address);
    }
    for (uint32_t i = 0; i < genesis->n_actors; i++) {
        char key[65];
        hex_encode(genesis->actors[i].key.b, sizeof(struct key), key);
        print_field("operator", "%s", key);
    }
    for (uint32_t i = 0; i < genesis->n_t0; i++) {
        char key[65];
        hex_encode(genesis->t0[i].b, sizeof(struct key), key);
        print_field("T0 key", "%s %s", key,
                    genesis_is_signed_by(report->json, &genesis->t0[i]) ? "signed" : "-");
    }
}

static void print_text(const struct report *report)
{
    const struct genesis *genesis = report->genesis;

    print_field("genesis", "%s", report->path);
    print_field("name", "%s", genesis->name);
    print_field("chain id", "%s", hash_to_text(&genesis->chain).text);
    print_field("rules", "%llu", (unsigned long long)genesis->rules_version);
    print_people(report);
    if (report->missing == 0) {
        print_field("signatures", "complete: %u were needed", genesis->t0_threshold);
        return;
    }
    print_field("signatures", "%u of %u are missing", report->missing, genesis->t0_threshold);
    (void)printf("next: take the file to the holder of another T0 key, and type there\n"
                 "    apm2 consensus genesis sign %s --t0-key PEM\n",
                 report->path);
}

enum apm_err genesis_report(const struct invocation *invocation, const char *path,
                            struct command_error *ret_error)
{
    struct error_detail detail = {""};
    json_t *json = NULL;
    struct genesis *genesis = NULL;
    enum apm_err err = genesis_read_unsigned(path, &json, &genesis, &detail);
    if (err != APM_OK)
        return command_fail(ret_error, err, "%s", detail.text);

    const struct report report = {path, json, genesis, genesis_signatures_missing(json)};
    if (say_is_json(invocation))
        print_json(&report);
    else
        print_text(&report);
    genesis_destroy(&genesis);
    json_decref(json);
    return APM_OK;
}
