#include "services/cli/ops/dev/genesis_plan.h"

#include <jansson.h>
#include <sodium.h>
#include <stdio.h>

#include "common/platform/keys/kernel_schema.h"
#include "common/platform/keys/ssh_agent.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"
#include "common/pure/base/quantity.h"
#include "common/pure/governance/parameter.h"
#include "common/pure/governance/room.h"
#include "services/cli/ops/base/room_text.h"
#include "services/cli/ops/keys/key_file.h"

struct range {
    uint64_t min, max;
};

/* What --parameter is named; nullptr: nothing is. */
static uint64_t *find_parameter(struct genesis_choices *choices, const char *text,
                                struct range *ret_bounds)
{
    size_t n = strcspn(text, "=");

#define FIND(name, highest, fallback, lowest)                                                      \
    if (n == strlen(#name) && memcmp(text, #name, n) == 0) {                                       \
        *ret_bounds = (struct range){lowest, highest};                                             \
        return &choices->parameters.name;                                                          \
    }
    GENESIS_PARAMETERS(FIND)
#undef FIND
    *ret_bounds = (struct range){1, GENESIS_RULES_VERSION};
    return span_eq(span_of(text, n), log_text("rules_version")) ? &choices->rules_version : nullptr;
}

static enum apm_err check_limits(const struct genesis_choices *choices, struct command_error *error)
{
    enum limit limit = genesis_excess_limit(&choices->parameters, choices->rules_version);
    if (limit == LIMITS)
        return APM_OK;

    (void)command_fail(
        error, APM_ERR_USAGE, "--parameter: below rules_version=%u, %s can be at most %u",
        limit_genesis_rules(limit), limit_info(limit)->name, limit_info(limit)->fallback);
    command_hint(error,
                 "leave it out; once version %u is in force, raise it with `apm2 governance "
                 "set-parameter`",
                 RULES_LIMITS);
    return APM_ERR_USAGE;
}

static enum apm_err set_parameter(struct genesis_choices *parameters, const char *text,
                                  struct command_error *error)
{
    struct range bounds;
    uint64_t *value = find_parameter(parameters, text, &bounds);
    const char *digits = text + strcspn(text, "=");
    uint64_t number = 0;

    if (value == nullptr)
        return command_fail(error, APM_ERR_USAGE,
                            "--parameter: genesis has no parameter \"%.*s\"; "
                            "docs/reference/settings.md lists them",
                            (int)(digits - text), text);
    if (*digits == 0 || !quantity_read(digits + 1, no_units, &number) || number < bounds.min ||
        number > bounds.max)
        return command_fail(error, APM_ERR_USAGE,
                            "--parameter: \"%s\" needs a number from %llu to %llu", text,
                            (unsigned long long)bounds.min, (unsigned long long)bounds.max);
    if (parameter_opens_reads(log_text(text)))
        return command_fail(error, APM_ERR_USAGE, "--parameter %s: " PARAMETER_CLOSED_TEXT, text);
    *value = number;
    return APM_OK;
}

static void make_room(struct genesis_parameters *parameters, uint32_t room_mib)
{
#define RAISE(name, fallback, highest, what)                                                       \
    if (parameters->name < room_limit(room_mib, LIMIT_##name))                                     \
        parameters->name = room_limit(room_mib, LIMIT_##name);
    RAISABLE_LIMITS(RAISE)
#undef RAISE
}

enum apm_err genesis_parameters_read(struct word_list assignments,
                                     struct genesis_choices *ret_parameters,
                                     struct command_error *ret_error)
{
#define DEFAULT(name, highest, fallback, lowest) .name = (fallback),
    struct genesis_choices parameters = {{GENESIS_PARAMETERS(DEFAULT)}, GENESIS_RULES_VERSION};
#undef DEFAULT
    enum apm_err err = APM_OK;
    uint32_t room_mib = 0;
    bool limits_objects = false;

    for (uint32_t i = 0; err == APM_OK && i < assignments.n; i++) {
        const char *text = assignments.list[i];
        const enum limit limit = limit_named(span_of(text, strlen(text)));
        limits_objects |= limit == LIMIT_objects_max || limit == LIMIT_object_cells_max;
        err = parse_names_room(text) ? parse_room(text, &room_mib, ret_error)
                                     : set_parameter(&parameters, text, ret_error);
    }
    if (err == APM_OK && room_mib != 0 && parameters.rules_version < RULES_ROOM)
        return command_fail(
            ret_error, APM_ERR_USAGE,
            "--parameter: room needs version %u of the rules; leave out rules_version", RULES_ROOM);
    if (room_mib == 0 && !limits_objects && parameters.rules_version >= RULES_ROOM)
        room_mib = ROOM_MIB_DEFAULT;
    make_room(&parameters.parameters, room_mib);
    if (err == APM_OK)
        err = check_limits(&parameters, ret_error);
    if (err == APM_OK)
        *ret_parameters = parameters;
    return err;
}

const char *genesis_parameters_differ(struct word_list assignments, struct genesis_choices wanted,
                                      const struct genesis *genesis)
{
    struct genesis_choices founded = {genesis->parameters, genesis->rules_version};
    struct range ignored;

    for (uint32_t i = 0; i < assignments.n; i++) {
        const char *text = assignments.list[i];
        const char *name = parse_names_room(text) ? "object_cells_max" : text;
        if (*find_parameter(&wanted, name, &ignored) != *find_parameter(&founded, name, &ignored))
            return text;
    }
    return nullptr;
}

/* Only those of its rules: an older program refuses a genesis that names a type it lacks. */
static enum apm_err add_schemas(struct genesis *plan, struct error_detail *detail)
{
    MUST(n_kernel_schemas <= GENESIS_SCHEMAS_MAX);
    for (uint32_t i = 0; i < n_kernel_schemas; i++) {
        if (kernel_schema_rules(&kernel_schemas[i]) > plan->rules_version)
            continue;
        struct genesis_schema *row = &plan->schemas[plan->n_schemas++];
        (void)snprintf(row->type, sizeof(row->type), "%s", kernel_schemas[i].type);
        enum apm_err err = kernel_schema_digest(kernel_schemas[i].text, &row->digest);
        if (err != APM_OK)
            return explain(detail, err, "schema %s: not canonical JSON", kernel_schemas[i].type);
    }
    return APM_OK;
}

static void add_operator(struct genesis *plan, const struct key *key)
{
    struct genesis_actor *actor = &plan->actors[plan->n_actors++];
    actor->key = *key;
    (void)snprintf(actor->capability, sizeof(actor->capability), "root/kernel");
    (void)snprintf(actor->space, sizeof(actor->space), "kernel");
    (void)snprintf(actor->rights[0].family, sizeof(actor->rights[0].family), "*");
    (void)snprintf(actor->rights[0].verb, sizeof(actor->rights[0].verb), "*");
    actor->n_rights = 1;
}

/* A key that was given by its public half has no secret. */
static enum apm_err fill(struct genesis *plan, const struct genesis_files *files,
                         struct sign_pair t0[GENESIS_T0_MAX], struct error_detail *detail)
{
    (void)snprintf(plan->name, sizeof(plan->name), "%s", files->name);
    plan->created_ms = clock_wall_ms();
    if (files->parameters != nullptr) {
        plan->parameters = files->parameters->parameters;
        plan->rules_version = files->parameters->rules_version;
    }
    plan->t0_threshold = files->threshold;
    for (uint32_t i = 0; i < files->n_cards; i++) {
        enum apm_err err = card_read(files->cards[i], &plan->cards[i], detail);
        if (err != APM_OK)
            return err;
    }
    plan->n_validators = files->n_cards;
    for (uint32_t i = 0; i < files->n_t0; i++) {
        enum apm_err err = key_file_read_any_t0(files->t0_keys[i], &t0[i], detail);
        if (err != APM_OK)
            return err;
        plan->t0[i] = t0[i].public_key;
    }
    plan->n_t0 = files->n_t0;

    struct sign_pair actor = {.public_key = joint_root_key};
    bool is_joint = files->actor_key == nullptr;
    if (!is_joint && key_file_means_t0(files->actor_key, &is_joint, detail) != APM_OK)
        return APM_ERR_USAGE;
    if (is_joint && plan->rules_version < RULES_JOINT)
        return explain(detail, APM_ERR_USAGE,
                       "a joint namespace needs version %u of the rules; leave out "
                       "--parameter rules_version",
                       RULES_JOINT);
    enum apm_err err = is_joint ? APM_OK : key_file_read_any(files->actor_key, &actor, detail);
    if (err != APM_OK)
        return err;
    add_operator(plan, &actor.public_key);
    sign_pair_wipe(&actor);
    return add_schemas(plan, detail);
}

static enum apm_err sign_and_write(const struct genesis *plan, const struct genesis_files *files,
                                   const struct sign_pair t0[GENESIS_T0_MAX],
                                   struct error_detail *detail)
{
    json_t *json = nullptr;
    enum apm_err err = genesis_create(plan, &json, detail);
    for (uint32_t i = 0; err == APM_OK && i < files->n_t0; i++) {
        if (sign_pair_has_secret(&t0[i]))
            err = genesis_sign(json, &t0[i], detail);
    }
    if (err == APM_OK)
        err = genesis_write(files->output, json, detail);
    json_decref(json);
    return err;
}

enum apm_err genesis_from_files(const struct genesis_files *files, struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct sign_pair t0[GENESIS_T0_MAX];
    struct genesis *plan = genesis_new();

    enum apm_err err = fill(plan, files, t0, &detail);
    if (err == APM_OK)
        err = sign_and_write(plan, files, t0, &detail);
    for (uint32_t i = 0; i < files->n_t0; i++)
        sign_pair_wipe(&t0[i]);
    genesis_destroy(&plan);
    if (err != APM_OK)
        return command_fail(ret_error, err, "%s",
                            detail.text[0] != 0 ? detail.text : apm_err_text(err));
    return APM_OK;
}

static enum apm_err check_card(const struct genesis *genesis, const char *path,
                               struct command_error *error)
{
    struct error_detail detail = {""};
    uint8_t own[CARD_BYTES_MAX], listed[CARD_BYTES_MAX];
    struct card card;
    const enum apm_err err = card_read(path, &card, &detail);
    const char *flaw = "no card";

    if (err != APM_OK)
        return command_fail(error, err, "--card: %s", detail.text);
    for (uint32_t i = 0; i < genesis->n_validators; i++) {
        if (span_eq(span_of(own, card_to_record(&card, own)),
                    span_of(listed, card_to_record(&genesis->cards[i], listed))))
            return APM_OK;
        if (strcmp(genesis->cards[i].id, card.id) == 0)
            flaw = "another card";
    }
    (void)command_fail(error, APM_ERR_REJECTED,
                       "%s: the genesis file has %s for the validator %s, so do not use it", path,
                       flaw, card.id);
    command_hint(error, "tell the other signers, and have the file made again with this card");
    return APM_ERR_REJECTED;
}

enum apm_err genesis_check_cards(struct word_list paths, const struct genesis *genesis,
                                 struct command_error *ret_error)
{
    for (uint32_t i = 0; i < paths.n; i++)
        if (check_card(genesis, paths.list[i], ret_error) != APM_OK)
            return ret_error->err;
    return APM_OK;
}
