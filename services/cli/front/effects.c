/* Builds and prints the lists of capabilities, leases and objects that a change would affect. */
#include "services/cli/front/effects.h"

#include "common/platform/json/json_field.h"
#include "services/cli/output/output_text.h"

constexpr unsigned ROWS_SHOWN_MAX = 20;
constexpr unsigned COLUMNS_MAX = 4;

#define OF_LEASES                                                                                  \
    {"resource", "member", "holder", "capability"}, {"RESOURCE", "MEMBER", "HOLDER", "CAPABILITY"}

static const struct list {
    const char *name, *title;
    const char *fields[COLUMNS_MAX], *headers[COLUMNS_MAX];
} lists[] = {
    {"ending_capabilities",
     "capabilities that end",
     {"id", "member", "subject"},
     {"ID", "MEMBER", "SUBJECT"}},
    {"narrowed_capabilities",
     "descendants that keep only a part",
     {"id", "rights", "resource_prefix", "loses"},
     {"ID", "RIGHTS", "PREFIX", "LOSES"}},
    {"ending_leases", "leases that end", OF_LEASES},
    {"unrenewable_leases", "leases that can no longer be renewed", OF_LEASES},
    {"left_over_leases",
     "leases of a former root or grant that stay for now (--release-leases ends them)", OF_LEASES},
    {"exceeded_quotas",
     "quotas that are used up, so that nothing can be added",
     {"id", "quota", "used", "limit"},
     {"ID", "QUOTA", "USED", "LIMIT"}},
    {"ending_objects",
     "objects that are deleted",
     {"name", "member", "creator"},
     {"NAME", "MEMBER", "CREATOR"}},
    {"stranded_objects",
     "objects whose creator's steps nobody can take (--release-objects deletes them)",
     {"name", "member", "creator"},
     {"NAME", "MEMBER", "CREATOR"}},
};

json_t *effects_capability_row(const struct snapshot_capability *capability, const char *member)
{
    return json_pack("{s:s, s:s, s:s}", "id", capability->id, "member", member, "subject",
                     key_hex(&capability->subject).text);
}

json_t *effects_lease_row(const struct snapshot_lease *lease)
{
    return json_pack("{s:s, s:s, s:s, s:s}", "resource", lease->resource, "member",
                     lease->payer != nullptr ? lease->payer->member : "", "holder", lease->holder,
                     "capability", lease->payer != nullptr ? lease->payer->id : "");
}

static void add_row(json_t *report, const char *list, json_t *row)
{
    (void)json_array_append_new(json_object_get(report, list), row);
}

static json_t *narrowed_row(const struct snapshot_capability *capability,
                            const struct capability_terms *terms)
{
    const struct span rights = rights_text(&terms->rights);
    json_t *row = effects_capability_row(capability, capability->member);
    char losses[32];

    (void)snprintf(losses, sizeof(losses), "%s%s%s%s",
                   span_is_text(rights, capability->terms.rights) ? "" : " rights",
                   span_is_text(terms->prefix, capability->terms.prefix) ? "" : " names",
                   terms->expires_at_ms == capability->expires_ms ? "" : " time",
                   terms->lease_ttl_max_ms == capability->terms.lease_ttl_max_ms ? ""
                                                                                 : " lease-ttl");
    json_set(row, "rights", json_stringn((const char *)rights.data, rights.size));
    json_set(row, "resource_prefix",
             json_stringn((const char *)terms->prefix.data, terms->prefix.size));
    json_set_u64(row, "expires_ms", terms->expires_at_ms);
    json_set(row, "loses", json_string(losses + (losses[0] == ' ')));
    return row;
}

struct quota {
    const char *name;
    uint64_t used, before, limit;
};

static void add_if_exceeded(json_t *report, const struct snapshot_capability *capability,
                            struct quota quota)
{
    if (quota.limit != 0 && quota.limit != quota.before && quota.used >= quota.limit)
        add_row(report, "exceeded_quotas",
                json_pack("{s:s, s:s, s:I, s:I}", "id", capability->id, "quota", quota.name, "used",
                          (json_int_t)quota.used, "limit", (json_int_t)quota.limit));
}

void effects_add(json_t *report, const struct forecast *forecast, const bool *lease_ends)
{
    const struct snapshot *snapshot = forecast->snapshot;

    for (size_t i = 0; i < N_ELEMENTS(lists); i++)
        if (json_object_get(report, lists[i].name) == nullptr)
            json_set(report, lists[i].name, json_array());
    for (const struct snapshot_capability *capability = snapshot->capabilities;
         capability < snapshot->capabilities + snapshot->n_capabilities; capability++) {
        const struct prediction *prediction = forecast_of(forecast, capability);
        if (prediction->fit == TERMS_EMPTY)
            add_row(report, "ending_capabilities",
                    effects_capability_row(capability, capability->member));
        else if (prediction->fit == TERMS_NARROWED && !prediction->is_amended)
            add_row(report, "narrowed_capabilities", narrowed_row(capability, &prediction->terms));
        add_if_exceeded(report, capability,
                        (struct quota){"leases_max", capability->n_leases,
                                       capability->terms.leases_max, prediction->terms.leases_max});
        add_if_exceeded(report, capability,
                        (struct quota){"actors_max", capability->n_below,
                                       capability->terms.actors_max, prediction->terms.actors_max});
    }
    for (size_t i = 0; i < snapshot->n_leases; i++)
        if (forecast->lease_runs_out[i] && (lease_ends == nullptr || !lease_ends[i]))
            add_row(report, "unrenewable_leases", effects_lease_row(&snapshot->leases[i]));
}

static void print_list(const struct list *list, const json_t *rows)
{
    const uint32_t n_columns = list->fields[COLUMNS_MAX - 1] != nullptr ? COLUMNS_MAX : 3;
    const size_t n = json_array_size(rows);
    struct table table;

    table_init(&table, list->headers, n_columns);
    table.is_whole = true;
    for (size_t i = 0; i < n && i < ROWS_SHOWN_MAX; i++) {
        char numbers[COLUMNS_MAX][SCALAR_BYTES];
        const char *cells[COLUMNS_MAX];
        for (uint32_t k = 0; k < n_columns; k++) {
            const json_t *value = json_object_get(json_array_get(rows, i), list->fields[k]);
            scalar_text(value, numbers[k]);
            cells[k] = json_is_string(value) ? json_string_value(value) : numbers[k];
        }
        table_add(&table, cells);
    }
    (void)printf("\n%s: %zu\n", list->title, n);
    table_print(&table);
    if (n > ROWS_SHOWN_MAX)
        (void)printf("and %zu more, which --json lists\n", n - ROWS_SHOWN_MAX);
}

size_t effects_print(const json_t *report)
{
    size_t n = 0;

    for (size_t i = 0; i < N_ELEMENTS(lists); i++) {
        const json_t *rows = json_object_get(report, lists[i].name);
        n += json_array_size(rows);
        if (json_array_size(rows) > 0)
            print_list(&lists[i], rows);
    }
    return n;
}
