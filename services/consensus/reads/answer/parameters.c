/* The parameters of genesis, as they are in force. */
#include "services/consensus/reads/answer/answers.h"
#include "services/consensus/query/query.h"
#include "services/consensus/authority/query/fill.h"

/* What may change has the bounds that genesis has. */
#define GENESIS_BOUNDS(name, highest, fallback, lowest)                                            \
    HIGHEST_##name = (highest), LOWEST_##name = (lowest),
enum { GENESIS_PARAMETERS(GENESIS_BOUNDS) };
#undef GENESIS_BOUNDS
#define SAME_BOUNDS(name, lowest, highest)                                                         \
    static_assert(LOWEST_##name == (lowest) && HIGHEST_##name == (highest), #name);
CHANGEABLE_PARAMETERS(SAME_BOUNDS)
#undef SAME_BOUNDS

/* How much of each limit is taken, by the limit's name. */
static json_t *used_json(const struct authority *authority)
{
    struct authority_counts counts = authority_count(authority);

    return json_pack("{s:I, s:I, s:I, s:I, s:I}", "leases_max", (json_int_t)counts.leases,
                     "capabilities_max", (json_int_t)counts.capabilities, "actors_max",
                     (json_int_t)counts.actor_places, "objects_max", (json_int_t)counts.objects,
                     "object_cells_max", (json_int_t)counts.object_cells);
}

/* What the quotas of joint namespaces promise of each limit, and how much of that is unused. */
static json_t *promised_json(const struct authority *authority)
{
    json_t *json = json_object();

    for (enum limit limit = 0; limit < LIMITS; limit++) {
        const struct fill_promises promises = authority_promises(authority, limit);
        if (promises.n > 0)
            json_object_set_new(json, limit_info(limit)->name,
                                json_pack("{s:I, s:I}", "quotas", (json_int_t)promises.n, "unused",
                                          (json_int_t)promises.n_unused));
    }
    return json;
}

/* Clients compare the parameters of several nodes, and those of older rules may have no objects. */
static bool is_unknown_yet(const struct authority *authority, enum limit limit)
{
    return (limit == LIMIT_objects_max || limit == LIMIT_object_cells_max) &&
           authority_parameters(authority)->rules_version < RULES_OBJECTS;
}

static void add_limits(const struct authority *authority, json_t *values, json_t *changeable)
{
    for (enum limit limit = 0; limit < LIMITS; limit++) {
        const char *name = limit_info(limit)->name;
        if (is_unknown_yet(authority, limit)) {
            (void)json_object_del(values, name);
            continue;
        }
        json_object_set_new(values, name, json_integer(authority_limit(authority, limit)));
        if (authority_parameters(authority)->rules_version >= RULES_LIMITS)
            json_array_append_new(changeable, json_string(name));
    }
}

enum apm_err query_parameters(const struct reads *reads, struct query_args *, struct buf *ret_body)
{
    const struct authority *authority = replica_authority(reads->replica);
    const struct changeable_parameters *now = authority_parameters(authority);

    if (query_finds_it_loading(reads->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    json_t *values = json_object(), *changeable = json_array();
#define ADD(name, highest, fallback, lowest)                                                       \
    json_object_set_new(values, #name,                                                             \
                        json_integer((json_int_t)reads->roster->genesis->parameters.name));
    GENESIS_PARAMETERS(ADD)
#undef ADD
#define REPLACE(name, lowest, highest)                                                             \
    json_object_set_new(values, #name, json_integer((json_int_t)now->name));                       \
    json_array_append_new(changeable, json_string(#name));
    CHANGEABLE_PARAMETERS(REPLACE)
    RULES_PARAMETER(REPLACE)
#undef REPLACE
    if (now->rules_version >= RULES_CLOSED_READS)
        json_object_set_new(values, "reads_open", json_integer(0));
    add_limits(authority, values, changeable);
    return admin_body(json_pack("{s:o, s:o, s:o, s:o, s:I, s:I}", "parameters", values, "used",
                                used_json(authority), "promised", promised_json(authority),
                                "changeable", changeable, "changes",
                                (json_int_t)authority_parameter_changes(authority), "token_offset",
                                (json_int_t)authority_token_offset(authority)),
                      ret_body);
}
