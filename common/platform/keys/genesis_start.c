/* Writes the starting rules and parameters, and reads them from both forms of genesis. */
#include "common/platform/keys/genesis_start.h"

#include <inttypes.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/must.h"
#include "common/pure/base/quantity.h"

#define ENTRY_PREFIX "start:"
#define PADDING_NAME "padding"
#define RULES_NAME "rules_version"

/* The compatible form states this capabilities_max, and is padded to have more actors. */
constexpr unsigned STATED_CAPABILITIES_MAX = 16;

/* The highest value that the compatible form states. These are the bounds of 0.1.0, and never
 * change. A parameter that is missing here came later, and is not stated at all. */
static const struct genesis_parameters stated_max = {
    .event_bytes_max = 65536,
    .bundle_bytes_max = 1048576,
    .bundle_events_max = 1000,
    .bundle_expiry_heights_max = 10000,
    .block_bytes_max = 4194304,
    .block_bundles_max = 1024,
    .block_cost_max = 60000,
    .time_ahead_max_ms = 5000,
    .time_behind_max_ms = 30000,
    .actors_max = 4096,
    .capabilities_max = STATED_CAPABILITIES_MAX,
    .leases_max = 65536,
    .reads_open = 1,
};

struct parameter {
    const char *name;
    size_t offset;
    uint64_t max, fallback, min;
};

#define ROW(name, max, fallback, min)                                                              \
    {#name, offsetof(struct genesis_parameters, name), max, fallback, min},
static const struct parameter table[] = {GENESIS_PARAMETERS(ROW)};
#undef ROW

static uint64_t value_of(const struct genesis_parameters *parameters, const struct parameter *row)
{
    uint64_t value;

    memcpy(&value, (const char *)parameters + row->offset, sizeof(value));
    return value;
}

static void set_value(struct genesis_parameters *parameters, const struct parameter *row,
                      uint64_t value)
{
    memcpy((char *)parameters + row->offset, &value, sizeof(value));
}

/* A document may leave out a parameter that 0.1.0 lacks, which then has its default. */
static bool is_optional(const struct parameter *row)
{
    return value_of(&stated_max, row) == 0;
}

static uint64_t stated_value(const struct parameter *row, uint64_t value)
{
    const uint64_t max = value_of(&stated_max, row);

    if (is_optional(row))
        return row->fallback;
    return value < max ? value : max;
}

/* ---- writing ---- */

json_t *genesis_start_parameters_json(const struct genesis_parameters *parameters)
{
    json_t *json = json_object();

    for (const struct parameter *row = table; row < table + N_ELEMENTS(table); row++) {
        const uint64_t value = value_of(parameters, row);
        if (!is_optional(row) || value != row->fallback)
            MUST(json_object_set_new(json, row->name, json_integer((json_int_t)value)) == 0);
    }
    return json;
}

/* ---- reading ---- */

static enum apm_err refuse(struct error_detail *ret_detail, const char *parent, const char *name)
{
    return explain(ret_detail, APM_ERR_GENESIS,
                   "genesis: %s%s is missing, malformed or out of bounds", parent, name);
}

static enum apm_err refuse_edit(struct error_detail *ret_detail, const char *name)
{
    return explain(ret_detail, APM_ERR_GENESIS,
                   "genesis: %s does not match the start entries in `actors`; instead of editing "
                   "the file, create it again with --parameter NAME=N",
                   name);
}

static void note_too_new(struct genesis *genesis, const char *name, uint64_t value)
{
    if (genesis->too_new[0] == 0)
        (void)snprintf(genesis->too_new, sizeof(genesis->too_new), "%.64s=%" PRIu64, name, value);
}

static bool is_entry(const struct genesis_actor *actor)
{
    return key_is_zero(&actor->key) &&
           strncmp(actor->capability, ENTRY_PREFIX, strlen(ENTRY_PREFIX)) == 0;
}

/* Adds "NAME=N" to the object `entries`. Returns false if it is malformed or repeated. */
static bool read_entry(const char *text, json_t *entries)
{
    char name[ID_BYTES_MAX + 1] = "";
    const size_t size = strcspn(text, "=");
    uint64_t value = 0;

    memcpy(name, text, size);
    if (size == 0 || text[size] == 0 || !quantity_read(text + size + 1, no_units, &value) ||
        value > INT64_MAX || json_object_get(entries, name) != nullptr)
        return false;
    if (strcmp(name, PADDING_NAME) != 0)
        MUST(json_object_set_new(entries, name, json_integer((json_int_t)value)) == 0);
    return true;
}

static enum apm_err take_entries(struct genesis *genesis, json_t *entries,
                                 struct error_detail *ret_detail)
{
    uint32_t n_kept = 0;

    for (uint32_t i = 0; i < genesis->n_actors; i++) {
        const struct genesis_actor *actor = &genesis->actors[i];
        if (!is_entry(actor))
            genesis->actors[n_kept++] = *actor;
        else if (!read_entry(actor->capability + strlen(ENTRY_PREFIX), entries))
            return explain(ret_detail, APM_ERR_GENESIS,
                           "genesis: the entry %s is repeated, or is not like start:NAME=N",
                           actor->capability);
    }
    genesis->is_compatible_form = n_kept < genesis->n_actors;
    if (n_kept == 0)
        return refuse(ret_detail, "", "an actor that is not a start entry");
    if (genesis->is_compatible_form && genesis->n_actors <= STATED_CAPABILITIES_MAX)
        return refuse_edit(ret_detail, "the number of actors");
    genesis->n_actors = n_kept;
    return APM_OK;
}

static enum apm_err take_rules(const json_t *json, json_t *entries, struct genesis *genesis,
                               struct error_detail *ret_detail)
{
    uint64_t rules = 0;

    if (!json_field_u64(json, RULES_NAME, INT64_MAX, &rules) || rules == 0)
        return refuse(ret_detail, "", RULES_NAME);
    if (genesis->is_compatible_form &&
        (rules != 1 || !json_field_u64(entries, RULES_NAME, INT64_MAX, &rules) || rules == 0))
        return refuse_edit(ret_detail, RULES_NAME);
    (void)json_object_del(entries, RULES_NAME);
    genesis->rules_version = rules;
    if (rules > rules_known)
        note_too_new(genesis, RULES_NAME, rules);
    return APM_OK;
}

static enum apm_err take_parameter(const struct parameter *row, const json_t *members,
                                   json_t *entries, struct genesis *genesis,
                                   struct error_detail *ret_detail)
{
    const bool is_left_out = is_optional(row) && json_object_get(members, row->name) == nullptr;
    uint64_t stated = row->fallback;

    if (!is_left_out && !json_field_u64(members, row->name, INT64_MAX, &stated))
        return refuse(ret_detail, "parameters.", row->name);
    uint64_t value = stated;
    const bool has_entry = json_field_u64(entries, row->name, INT64_MAX, &value);
    (void)json_object_del(entries, row->name);
    if (genesis->is_compatible_form && stated != stated_value(row, value))
        return refuse_edit(ret_detail, row->name);
    if (value < row->min || value > row->max) {
        if (!has_entry && genesis->rules_version <= rules_known)
            return refuse(ret_detail, "parameters.", row->name);
        /* A later version has wider bounds. A client keeps to those that it was built for. */
        note_too_new(genesis, row->name, value);
        value = value < row->min ? row->min : row->max;
    }
    set_value(&genesis->parameters, row, value);
    return APM_OK;
}

static enum apm_err take_parameters(const json_t *members, json_t *entries, struct genesis *genesis,
                                    struct error_detail *ret_detail)
{
    size_t n_known = 0;

    for (const struct parameter *row = table; row < table + N_ELEMENTS(table); row++) {
        enum apm_err err = take_parameter(row, members, entries, genesis, ret_detail);
        if (err != APM_OK)
            return err;
        n_known += json_object_get(members, row->name) != nullptr;
    }
    if (json_object_size(members) != n_known && genesis->rules_version <= rules_known)
        return refuse(ret_detail, "", "parameters");
    const char *unknown = json_object_iter_key(json_object_iter(entries));
    if (unknown != nullptr)
        note_too_new(genesis, unknown, json_u64(entries, unknown));
    return APM_OK;
}

enum apm_err genesis_start_parse(const json_t *json, struct genesis *genesis,
                                 struct error_detail *ret_detail)
{
    json_t *entries = json_object();
    enum apm_err err = take_entries(genesis, entries, ret_detail);

    if (err == APM_OK)
        err = take_rules(json, entries, genesis, ret_detail);
    if (err == APM_OK)
        err = take_parameters(json_object_get(json, "parameters"), entries, genesis, ret_detail);
    json_decref(entries);
    if (err != APM_OK)
        return err;
    const enum limit limit = genesis_excess_limit(&genesis->parameters, genesis->rules_version);
    return limit == LIMITS ? APM_OK : refuse(ret_detail, "", limit_info(limit)->name);
}
