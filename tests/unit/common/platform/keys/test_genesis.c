/* genesis: one document has one chain id, and an incomplete one is refused. */
#include "tests/support/unit.h"

#include <sodium.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/canonical_json.h"
#include "common/platform/json/json_input.h"
#include "common/platform/keys/genesis.h"
#include "common/platform/os/text_file.h"
#include "common/pure/base/hash.h"

constexpr unsigned VALIDATORS = 4;
constexpr unsigned T0 = 5;

static struct genesis *plan;
static struct sign_pair t0[T0];
static struct sign_pair keys[MEMBERS_MAX];
static struct error_detail detail;

/* From a seed: equal runs, equal documents. */
static void seeded_pair(unsigned n, struct sign_pair *ret_pair)
{
    uint8_t seed[32] = {(uint8_t)n};
    crypto_sign_seed_keypair(ret_pair->public_key.b, ret_pair->secret, seed);
}

static void add_validator(uint32_t i)
{
    struct card *card = &plan->cards[i];
    seeded_pair(100 + i, &keys[i]);
    card->key = keys[i].public_key;
    /* Written down in another order than that of the ids. */
    snprintf(card->id, sizeof(card->id), "n%u", plan->n_validators - i);
    snprintf(card->address, sizeof(card->address), "127.0.11.%u", i + 1);
    card->instance.b[0] = (uint8_t)(i + 1);
    card->feed.b[0] = (uint8_t)(i + 1);
    card->client_port = CARD_CLIENT_PORT;
    for (unsigned s = 0; s < CARD_SERVICES_N; s++) {
        card->services[s].port = card_service_port((enum card_service)s);
        card->services[s].curve.b[0] = (uint8_t)(i * CARD_SERVICES_N + s + 1);
        card->services[s].curve.b[1] = (uint8_t)(i / 32);
    }
    card_sign(card, &keys[i]);
}

static void fixture(void)
{
    plan = genesis_new();
    snprintf(plan->name, sizeof(plan->name), "test");
    plan->created_ms = 1700000000000;
    plan->n_t0 = T0;
    plan->t0_threshold = 3;
    for (unsigned i = 0; i < T0; i++) {
        seeded_pair(200 + i, &t0[i]);
        plan->t0[i] = t0[i].public_key;
    }
    plan->n_validators = VALIDATORS;
    for (uint32_t i = 0; i < VALIDATORS; i++)
        add_validator(i);
    struct genesis_actor *actor = &plan->actors[plan->n_actors++];
    *actor = (struct genesis_actor){.capability = "root/kernel",
                                    .space = "kernel",
                                    .key = t0[0].public_key,
                                    .rights = {{"lease", "*"}, {"capability", "grant"}},
                                    .n_rights = 2};
    plan->n_schemas = 1;
    snprintf(plan->schemas[0].type, sizeof(plan->schemas[0].type), "LeaseIssued");
}

static void cleanup(void)
{
    genesis_destroy(&plan);
}

static json_t *created(void)
{
    json_t *json = nullptr;
    ck_assert_msg(genesis_create(plan, &json, &detail) == APM_OK, "%s", detail.text);
    return json;
}

static void sign(json_t *json, unsigned n)
{
    for (unsigned i = 0; i < n; i++)
        ck_assert_int_eq(genesis_sign(json, &t0[i], &detail), APM_OK);
}

/* From one machine to the next, each with one key. */
START_TEST(signatures_are_collected_one_after_the_other)
{
    char path[] = "/tmp/apm2-genesis-XXXXXX";
    struct genesis *genesis = nullptr;
    json_t *json = created();
    int fd = mkstemp(path);
    ck_assert_int_ge(fd, 0);
    close(fd);

    for (unsigned i = 0; i < 3; i++) {
        ck_assert_int_eq(json_replace_file(path, json, 0644, &detail), APM_OK);
        json_decref(json);
        ck_assert_int_eq(genesis_read(path, &genesis, &detail), APM_ERR_GENESIS);
        ck_assert_int_eq(genesis_read_unsigned(path, &json, &genesis, &detail), APM_OK);
        ck_assert_uint_eq(genesis_signatures_missing(json), 3 - i);
        ck_assert(!genesis_is_signed_by(json, &t0[i].public_key));
        ck_assert_int_eq(genesis_sign(json, &t0[i], &detail), APM_OK);
        ck_assert(genesis_is_signed_by(json, &t0[i].public_key));
        genesis_destroy(&genesis);
    }
    ck_assert_int_eq(json_replace_file(path, json, 0644, &detail), APM_OK);
    json_decref(json);
    ck_assert_int_eq(genesis_read(path, &genesis, &detail), APM_OK);
    genesis_destroy(&genesis);
    unlink(path);
}
END_TEST

START_TEST(what_was_planned_is_read)
{
    json_t *json = created();
    sign(json, 3);
    char path[] = "/tmp/apm2-genesis-XXXXXX";
    close(mkstemp(path));
    ck_assert_int_eq(genesis_write(path, json, &detail), APM_ERR_BUSY);
    unlink(path);
    ck_assert_int_eq(genesis_write(path, json, &detail), APM_OK);
    struct genesis *read = nullptr;
    ck_assert_msg(genesis_read(path, &read, &detail) == APM_OK, "%s", detail.text);
    unlink(path);

    struct hash chain;
    ck_assert_int_eq(genesis_chain(json, &chain), APM_OK);
    ck_assert(hash_eq(&read->chain, &chain));
    ck_assert_str_eq(read->name, "test");
    ck_assert_uint_eq(read->parameters.block_bytes_max, BLOCK_BYTES_MAX);
    ck_assert_uint_eq(read->t0_threshold, 3);
    ck_assert_str_eq(read->actors[0].capability, "root/kernel");
    ck_assert(!rights_cover(&read->actors[0].allowed, &RIGHTS_ALL));
    ck_assert(event_set_count(&read->actors[0].allowed.types) != 0);

    ck_assert_uint_eq(read->set.n, VALIDATORS);
    ck_assert_uint_eq(read->set.epoch, 1);
    ck_assert(hash_eq(&read->set.root, &chain));
    ck_assert_uint_lt(read->set.offset, VALIDATORS);
    for (uint32_t i = 0; i < VALIDATORS; i++) {
        char id[8];
        snprintf(id, sizeof(id), "n%u", i + 1);
        ck_assert_str_eq(read->cards[i].id, id);
        ck_assert(key_eq(&read->set.keys[i], &keys[VALIDATORS - 1 - i].public_key));
        ck_assert_uint_eq(genesis_index_of(read, &read->set.keys[i]), i);
    }
    ck_assert_uint_eq(genesis_index_of(read, &t0[0].public_key), VALIDATORS);
    genesis_destroy(&read);
    json_decref(json);
}
END_TEST

static json_t *created_with_all_validators(void)
{
    plan->n_validators = MEMBERS_MAX;
    for (uint32_t i = 0; i < MEMBERS_MAX; i++)
        add_validator(i);
    json_t *json = created();
    sign(json, 3);
    return json;
}

START_TEST(the_largest_cluster_is_read_without_white_space)
{
    char path[] = "/tmp/apm2-genesis-XXXXXX";
    json_t *json = created_with_all_validators();
    struct genesis *read = nullptr;

    close(mkstemp(path));
    ck_assert_int_eq(json_dump_file(json, path, JSON_COMPACT), 0);
    ck_assert_msg(genesis_read(path, &read, &detail) == APM_OK, "%s", detail.text);
    ck_assert_uint_eq(read->set.n, MEMBERS_MAX);
    unlink(path);
    genesis_destroy(&read);
    json_decref(json);
}
END_TEST

START_TEST(the_chain_id_covers_all_but_the_signatures)
{
    struct hash before;
    struct hash after;
    json_t *json = created();
    ck_assert_int_eq(genesis_chain(json, &before), APM_OK);
    sign(json, 2);
    ck_assert_int_eq(genesis_chain(json, &after), APM_OK);
    ck_assert(hash_eq(&before, &after));
    json_object_set_new(json, "name", json_string("other"));
    ck_assert_int_eq(genesis_chain(json, &after), APM_OK);
    ck_assert(!hash_eq(&before, &after));
    json_decref(json);
}
END_TEST

START_TEST(signatures_are_counted_once_per_key)
{
    json_t *json = created();
    struct genesis *read = nullptr;
    ck_assert_uint_eq(genesis_signatures_missing(json), 3);
    sign(json, 2);
    sign(json, 2);
    ck_assert_uint_eq(genesis_signatures_missing(json), 1);
    ck_assert_uint_eq(json_array_size(json_object_get(json, "signatures")), 2);
    /* The same entry again is no third voice. */
    json_t *signatures = json_object_get(json, "signatures");
    json_array_append(signatures, json_array_get(signatures, 0));
    ck_assert_uint_eq(genesis_signatures_missing(json), 1);
    ck_assert_int_eq(genesis_from_json(json, &read, &detail), APM_ERR_GENESIS);
    ck_assert_ptr_nonnull(strstr(detail.text, "1 of 3 T0 signatures"));
    ck_assert_int_eq(genesis_sign(json, &keys[0], &detail), APM_ERR_DENIED);
    sign(json, 3);
    ck_assert_uint_eq(genesis_signatures_missing(json), 0);
    ck_assert_int_eq(genesis_from_json(json, &read, &detail), APM_OK);
    genesis_destroy(&read);

    json_object_set_new(json, "created_ms", json_integer(5));
    ck_assert_uint_eq(genesis_signatures_missing(json), 3);
    json_decref(json);
}
END_TEST

/* Plans that must not become a document. */
static void three_validators(void)
{
    plan->n_validators = 3;
}
static void same_id(void)
{
    memcpy(plan->cards[0].id, plan->cards[1].id, 3);
    card_sign(&plan->cards[0], &keys[0]);
}
static void same_key(void)
{
    plan->cards[0].key = plan->cards[1].key;
    card_sign(&plan->cards[0], &keys[1]);
}
static void same_address(void)
{
    memcpy(plan->cards[0].address, plan->cards[1].address, sizeof(plan->cards[0].address));
    card_sign(&plan->cards[0], &keys[0]);
}
static void same_instance(void)
{
    plan->cards[0].instance = plan->cards[1].instance;
    card_sign(&plan->cards[0], &keys[0]);
}
static void same_feed(void)
{
    plan->cards[0].feed = plan->cards[1].feed;
    card_sign(&plan->cards[0], &keys[0]);
}
static void same_curve(void)
{
    plan->cards[0].services[2].curve = plan->cards[1].services[0].curve;
    card_sign(&plan->cards[0], &keys[0]);
}
static void own_curve_twice(void)
{
    plan->cards[0].services[2].curve = plan->cards[0].services[0].curve;
    card_sign(&plan->cards[0], &keys[0]);
}
static void unsigned_card(void)
{
    plan->cards[2].client_port++;
}
static void threshold_zero(void)
{
    plan->t0_threshold = 0;
}
static void threshold_over(void)
{
    plan->t0_threshold = T0 + 1;
}
static void no_t0(void)
{
    plan->n_t0 = 0;
}
static void same_t0(void)
{
    plan->t0[4] = plan->t0[0];
}
static void no_actor(void)
{
    plan->n_actors = 0;
}
static void malformed_right(void)
{
    plan->actors[0].rights[1] = (struct genesis_right){"lease", "Paint"};
}
static void same_capability(void)
{
    plan->actors[plan->n_actors++] = plan->actors[0];
}
static void parameter_above(void)
{
    plan->parameters.block_bytes_max = BLOCK_BYTES_MAX + 1;
}
static void parameter_below(void)
{
    plan->parameters.leases_max = 0;
}
static void limit_above_old_rules(void)
{
    plan->rules_version = RULES_PROMPT_CLEANUP;
    plan->parameters.actors_max = ACTORS_DEFAULT + 1;
}
static void same_schema(void)
{
    plan->schemas[plan->n_schemas++] = plan->schemas[0];
}
static void blank_name(void)
{
    plan->name[1] = ' ';
}
static void later_rules(void)
{
    plan->rules_version = GENESIS_RULES_VERSION + 1;
}

static const struct row {
    const char *label;
    void (*spoil)(void);
    const char *says;
} rows[] = {
    {"three validators", three_validators, "3 validators"},
    {"one id twice", same_id, "same id"},
    {"one key twice", same_key, "same key"},
    {"one address twice", same_address, "same address"},
    {"one instance twice", same_instance, "same instance"},
    {"one feed key twice", same_feed, "same feed key"},
    {"one CURVE key twice", same_curve, "same CURVE key"},
    {"one CURVE key twice in a card", own_curve_twice, "same CURVE key"},
    {"a card changed after signing", unsigned_card, "bad signature"},
    {"threshold 0", threshold_zero, "t0"},
    {"threshold above the set", threshold_over, "t0"},
    {"no T0", no_t0, "t0"},
    {"one T0 key twice", same_t0, "same key"},
    {"no actor", no_actor, "0 actors"},
    {"a right that is no name", malformed_right, "actors[0]"},
    {"one capability twice", same_capability, "same id"},
    {"a parameter above its limit", parameter_above, "block_bytes_max"},
    {"a parameter below its least", parameter_below, "leases_max"},
    {"a limit that released programs refuse", limit_above_old_rules, "actors_max"},
    {"one schema twice", same_schema, "same type"},
    {"a name with a blank", blank_name, "name"},
    {"rules of a later program", later_rules, "rules_version"},
};

START_TEST(spoiled_plans_are_refused)
{
    const struct row *row = &rows[_i];
    row->spoil();
    json_t *json = nullptr;
    enum apm_err err = genesis_create(plan, &json, &detail);
    ck_assert_msg(err == APM_ERR_GENESIS, "%s: got %d", row->label, err);
    ck_assert_msg(strstr(detail.text, row->says) != nullptr, "%s: says %s", row->label,
                  detail.text);
}
END_TEST

/* Documents of another shape than ours, however well signed. */
static const struct edit {
    const char *label;
    const char *field;
    const char *value; /* nullptr: removed */
} edits[] = {
    {"one member more", "extra", "1"},
    {"no actors", "actors", nullptr},
    {"schemas not a list", "schemas", "{}"},
    {"schemas missing", "schemas", nullptr},
    {"a real", "created_ms", "1.5"},
    {"a negative time", "created_ms", "-1"},
    {"validators not a list", "validators", "7"},
    {"an actor that is no object", "actors", "[1]"},
    {"parameters missing", "parameters", "{}"},
    {"t0 missing", "t0", "null"},
};

START_TEST(edited_documents_are_refused)
{
    const struct edit *row = &edits[_i];
    json_t *json = created();
    if (row->value == nullptr)
        json_object_del(json, row->field);
    else
        json_object_set_new(json, row->field, json_loads(row->value, JSON_DECODE_ANY, nullptr));
    for (unsigned i = 0; i < T0; i++)
        (void)!genesis_sign(json, &t0[i], &detail);
    struct genesis *read = nullptr;
    enum apm_err err = genesis_from_json(json, &read, &detail);
    ck_assert_msg(err == APM_ERR_GENESIS, "%s: got %d", row->label, err);
    ck_assert_msg(strstr(detail.text, "signatures") == nullptr, "%s: says %s", row->label,
                  detail.text);
    json_decref(json);
}
END_TEST

START_TEST(an_order_other_than_the_ids_is_refused)
{
    json_t *json = created();
    json_t *validators = json_object_get(json, "validators");
    json_t *first = json_incref(json_array_get(validators, 0));
    json_array_remove(validators, 0);
    json_array_append_new(validators, first);
    sign(json, 3);
    struct genesis *read = nullptr;
    ck_assert_int_eq(genesis_from_json(json, &read, &detail), APM_ERR_GENESIS);
    ck_assert_ptr_nonnull(strstr(detail.text, "order"));
    json_decref(json);
}
END_TEST

static json_int_t stated(const json_t *json, const char *name)
{
    return json_integer_value(json_object_get(json_object_get(json, "parameters"), name));
}

/* With the default, the lowest and the highest parameters. The bounds are those of 0.1.0. */
static void add_entry(json_t *json, const char *name, json_int_t value)
{
    json_array_append_new(json_object_get(json, "actors"),
                          json_pack("{s:o, s:o, s:s, s:[s]}", "capability",
                                    json_sprintf("start:%s=%lld", name, value), "key",
                                    json_of_hex(&(struct key){}, sizeof(struct key)), "namespace",
                                    "kernel", "rights", "genesis/start"));
}

/* The plan as versions 0.4.0 and 0.5.0 wrote it. */
static json_t *created_compatible(void)
{
    static const struct {
        const char *name;
        json_int_t most; /* 0: it is not stated */
    } capped[] = {{"block_cost_max", 60000}, {"actors_max", 4096}, {"capabilities_max", 16},
                  {"leases_max", 65536},     {"objects_max", 0},   {"object_cells_max", 0}};
    json_t *json = created(), *parameters = json_object_get(json, "parameters");

    add_entry(json, "rules_version", (json_int_t)plan->rules_version);
    json_object_set_new(json, "rules_version", json_integer(1));
    for (size_t i = 0; i < N_ELEMENTS(capped); i++) {
        if (stated(json, capped[i].name) <= capped[i].most)
            continue;
        add_entry(json, capped[i].name, stated(json, capped[i].name));
        json_object_del(parameters, capped[i].name);
        if (capped[i].most > 0)
            json_object_set_new(parameters, capped[i].name, json_integer(capped[i].most));
    }
    for (json_int_t i = 1; json_array_size(json_object_get(json, "actors")) <= 16; i++)
        add_entry(json, "padding", i);
    return json;
}

START_TEST(the_compatible_form_starts_as_planned)
{
#define LOWEST(name, max, fallback, min) .name = (min),
#define HIGHEST(name, max, fallback, min) .name = (max),
    const struct genesis_parameters choices[] = {
        plan->parameters, {GENESIS_PARAMETERS(LOWEST)}, {GENESIS_PARAMETERS(HIGHEST)}};
    struct genesis *read = nullptr;

    plan->parameters = choices[_i];
    json_t *json = created_compatible();
    sign(json, 3);
    ck_assert_msg(genesis_from_json(json, &read, &detail) == APM_OK, "%s", detail.text);
    ck_assert(read->is_compatible_form);
    ck_assert_uint_eq(read->set.rules, rules_known);
    ck_assert_mem_eq(&read->parameters, &choices[_i], sizeof(read->parameters));
    ck_assert_uint_eq(read->n_actors, 1);
    genesis_destroy(&read);
    json_decref(json);
}
END_TEST

START_TEST(a_bundle_has_to_fit_a_block)
{
    plan->parameters.block_bytes_max = 8192;
    ck_assert_uint_eq(genesis_bundle_limits(plan).bundle_bytes_max, 8192);
}
END_TEST

/* Signs the document and releases it. A node has to refuse it with these words. */
static bool is_read_by_clients_only(json_t *json, const char *says)
{
    char path[] = "/tmp/apm2-genesis-XXXXXX";
    struct genesis *read = nullptr;
    const int fd = mkstemp(path);

    ck_assert_int_ge(fd, 0);
    close(fd);
    sign(json, 3);
    ck_assert_int_eq(json_replace_file(path, json, 0644, &detail), APM_OK);
    ck_assert_int_eq(genesis_read(path, &read, &detail), APM_ERR_GENESIS);
    ck_assert_msg(strstr(detail.text, says) != nullptr, "says %s", detail.text);
    const bool is_read = genesis_read_as_client(path, &read, &detail) == APM_OK;
    ck_assert(!is_read || read->parameters.bundle_events_max <= BUNDLE_EVENTS_MAX);
    unlink(path);
    genesis_destroy(&read);
    json_decref(json);
    return is_read;
}

/* Actor 1 names the rules, and actor 16 is padding. */
static const struct entry_edit {
    size_t actor;
    const char *id; /* nullptr: removed */
    const char *says;
    bool suits_clients;
} entry_edits[] = {
    {1, "start:rules_version=999", "starts with rules_version=999", true},
    {16, "start:new_room=7", "starts with new_room=7", true},
    {16, "start:bundle_events_max=999999", "starts with bundle_events_max=999999", true},
    {1, "start:rules_version=0", "rules_version", false},
    {1, "start:padding=99", "rules_version", false},
    {16, "start:rules_version=3", "repeated", false},
    {16, "start:leases_max=100", "leases_max does not match", false},
    {16, "start:leases_max", "NAME=N", false},
    {16, "start:leases_max=many", "NAME=N", false},
    {16, "start:=1", "NAME=N", false},
    {16, nullptr, "number of actors", false}, /* a released node would start */
    {0, nullptr, "not a start entry", false},
};

START_TEST(nodes_refuse_start_entries_that_they_cannot_follow)
{
    const struct entry_edit *row = &entry_edits[_i];

    json_t *json = created_compatible(), *actors = json_object_get(json, "actors");
    if (row->id == nullptr)
        json_array_remove(actors, row->actor);
    else
        json_object_set_new(json_array_get(actors, row->actor), "capability", json_string(row->id));
    ck_assert(is_read_by_clients_only(json, row->says) == row->suits_clients);
}
END_TEST

START_TEST(an_edit_is_not_overridden_by_a_start_entry)
{
    json_t *json = created_compatible();
    json_object_set_new(json, "rules_version", json_integer(3));
    ck_assert(!is_read_by_clients_only(json, "rules_version does not match"));

    json = created_compatible();
    json_object_set_new(json_object_get(json, "parameters"), "capabilities_max", json_integer(99));
    ck_assert(!is_read_by_clients_only(json, "capabilities_max does not match"));
}
END_TEST

START_TEST(clients_read_the_plain_form_of_newer_rules)
{
    json_t *json = created(), *parameters = json_object_get(json, "parameters");

    json_object_set_new(parameters, "new_room", json_integer(7));
    ck_assert(!is_read_by_clients_only(json_deep_copy(json), "parameters"));
    json_object_set_new(parameters, "bundle_events_max", json_integer(999999));
    json_object_set_new(json, "new_member", json_true());
    json_object_set_new(json, "rules_version", json_integer(999));
    ck_assert(is_read_by_clients_only(json, "starts with rules_version=999"));
}
END_TEST

START_TEST(a_clone_has_all_but_the_unused_actors)
{
    memset(plan, 0x5a, sizeof(*plan));
    plan->n_actors = _i == 0 ? 1 : GENESIS_ACTORS_MAX;
    struct genesis *copy = genesis_clone(plan);

    memset(plan->actors + plan->n_actors, 0,
           (GENESIS_ACTORS_MAX - plan->n_actors) * sizeof(*plan->actors));
    ck_assert(span_eq((struct span){(const uint8_t *)copy, sizeof(*copy)},
                      (struct span){(const uint8_t *)plan, sizeof(*plan)}));
    genesis_destroy(&copy);
}
END_TEST

UNIT_MAIN("genesis", fixture, cleanup, {
    tcase_add_test(tc, a_bundle_has_to_fit_a_block);
    tcase_add_test(tc, signatures_are_collected_one_after_the_other);
    tcase_add_test(tc, what_was_planned_is_read);
    tcase_add_test(tc, the_largest_cluster_is_read_without_white_space);
    tcase_add_test(tc, the_chain_id_covers_all_but_the_signatures);
    tcase_add_test(tc, signatures_are_counted_once_per_key);
    tcase_add_loop_test(tc, spoiled_plans_are_refused, 0, (int)N_ELEMENTS(rows));
    tcase_add_loop_test(tc, edited_documents_are_refused, 0, (int)N_ELEMENTS(edits));
    tcase_add_test(tc, an_order_other_than_the_ids_is_refused);
    tcase_add_loop_test(tc, the_compatible_form_starts_as_planned, 0, 3);
    tcase_add_loop_test(tc, nodes_refuse_start_entries_that_they_cannot_follow, 0,
                        (int)N_ELEMENTS(entry_edits));
    tcase_add_test(tc, an_edit_is_not_overridden_by_a_start_entry);
    tcase_add_test(tc, clients_read_the_plain_form_of_newer_rules);
    tcase_add_loop_test(tc, a_clone_has_all_but_the_unused_actors, 0, 2);
})
