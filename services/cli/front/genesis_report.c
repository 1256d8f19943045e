#include "services/cli/front/genesis_report.h"

#include <stdio.h>

#include "common/platform/governance/change.h"
#include "common/platform/json/json_field.h"
#include "common/platform/keys/genesis.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/joint.h"
#include "common/pure/governance/rules.h"
#include "services/cli/line/say.h"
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
    if (genesis->rules_version >= RULES_CLOSED_READS) /* they ignore what the file says */
        (void)json_object_set_new(json, "reads_open", json_integer(0));
    return json;
}

static void add_keys(const struct genesis *genesis, json_t *json)
{
    json_t *cards = json_array(), *roots = json_array();

    for (uint32_t i = 0; i < genesis->n_validators; i++)
        (void)json_array_append_new(cards, card_to_json(&genesis->cards[i]));
    for (uint32_t i = 0; i < genesis->n_actors; i++) {
        const struct genesis_actor *actor = &genesis->actors[i];
        (void)json_array_append_new(roots,
                                    json_pack("{s:s, s:o, s:b}", "namespace", actor->space, "key",
                                              json_of_hex(actor->key.b, sizeof(actor->key.b)),
                                              "joint", key_eq(&actor->key, &joint_root_key)));
    }
    (void)json_object_set_new(json, "cards", cards);
    (void)json_object_set_new(json, "roots", roots);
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
    add_keys(genesis, json);
    output_json(json);
    json_decref(json);
}

static void print_people(const struct report *report)
{
    const struct genesis *genesis = report->genesis;
    char key[65];

    for (uint32_t i = 0; i < genesis->n_validators; i++) {
        const struct card *card = &genesis->cards[i];
        print_field("validator", "%s at %s", card->id, card->address);
        hex_encode(card->key.b, sizeof(struct key), key);
        print_field("", "key %s", key);
    }
    for (uint32_t i = 0; i < genesis->n_actors; i++) {
        const struct genesis_actor *actor = &genesis->actors[i];
        change_owner_text(&actor->key, key);
        print_field("operator", "%s", key);
        print_field("", "has %.*s in %s, and %s", (int)actor->allowed.size, actor->allowed.text,
                    actor->space,
                    key_eq(&actor->key, &joint_root_key) ? "acts only with the T0 keys' approval"
                                                         : "can act alone there");
    }
    for (uint32_t i = 0; i < genesis->n_t0; i++) {
        hex_encode(genesis->t0[i].b, sizeof(struct key), key);
        print_field("T0 key", "%s %s", key,
                    genesis_is_signed_by(report->json, &genesis->t0[i]) ? "signed" : "-");
    }
}

static void print_parameter(const char *name, unsigned long long value, unsigned long long fallback)
{
    if (value == fallback)
        print_field("parameter", "%s=%llu", name, value);
    else
        print_field("parameter", "%s=%llu (the default is %llu)", name, value, fallback);
}

/* Without CapabilityRevoked, for example, no member could ever be expelled. */
static void print_missing_types(const struct genesis *genesis)
{
    for (enum event_type type = 0; type < EVENT_NONE; type++)
        if (event_info(type)->status == EVENT_IMPLEMENTED && hash_is_zero(&genesis->digests[type]))
            print_field("caution", "the file lacks the event type %s, so nobody can ever send it",
                        event_info(type)->name);
}

static const char *power_of_one(const struct genesis *genesis)
{
    if (!genesis_is_joint(genesis))
        return "";
    if (genesis->t0_threshold == 1)
        return ", so one holder can decide for all members";
    return genesis->t0_threshold == genesis->n_t0
               ? ", so one holder can block every change, even its own expulsion"
               : "";
}

static void print_text(const struct report *report)
{
    const struct genesis *genesis = report->genesis;

    print_field("genesis", "%s", report->path);
    print_field("name", "%s", genesis->name);
    print_field("chain id", "%s", hash_to_text(&genesis->chain).text);
    print_field("rules", "%llu", (unsigned long long)genesis->rules_version);
#define PRINT(name, max, fallback, min) print_parameter(#name, genesis->parameters.name, fallback);
    GENESIS_PARAMETERS(PRINT)
#undef PRINT
    print_missing_types(genesis);
    print_people(report);
    print_field("threshold", "%u of %u T0 keys%s", genesis->t0_threshold, genesis->n_t0,
                power_of_one(genesis));
    const uint32_t needed = genesis_is_joint(genesis) ? genesis->n_t0 : genesis->t0_threshold;
    if (report->missing == 0) {
        print_field("signatures", "complete: %u were needed", needed);
        return;
    }
    print_field("signatures", "%u of %u are missing", report->missing, needed);
    (void)fputs(advice("next: take the file to the holder of another T0 key, and type there\n"
                       "    apm2 consensus genesis sign %s --t0-key PEM%-s\n",
                       report->path,
                       genesis_is_joint(genesis) ? " --card FILE  # one for each founder" : "")
                    .text,
                stdout);
}

enum apm_err genesis_report(const struct invocation *invocation, const char *path,
                            struct command_error *ret_error)
{
    struct error_detail detail = {""};
    json_t *json = nullptr;
    struct genesis *genesis = nullptr;
    enum apm_err err = genesis_read_unsigned(path, &json, &genesis, &detail);
    if (err != APM_OK)
        return command_fail(ret_error, err, "%s", detail.text);

    const struct report report = {path, json, genesis,
                                  genesis_is_joint(genesis)
                                      ? genesis_founders_missing(json, genesis)
                                      : genesis_signatures_missing(json)};
    if (say_is_json(invocation))
        print_json(&report);
    else
        print_text(&report);
    genesis_destroy(&genesis);
    json_decref(json);
    return APM_OK;
}
