/* The step of a plan that refuses it if the namespace has no room for its types or its names of
 * keys. The validators would reject only those acts and apply the rest, which could leave a policy
 * whose approvers are revoked.
 *
 * Where the snapshot lacks a figure, the check assumes the best case, so it refuses no plan that
 * fits. */
#include "common/pure/base/must.h"
#include "common/pure/schema/namespace_room.h"
#include "services/cli/ops/consortium/plan_steps.h"

struct usage {
    uint64_t n_versions, n_bytes;
};

static struct usage present_usage(const struct plan *plan)
{
    const struct snapshot *snapshot = plan->snapshot;
    struct usage usage = {snapshot->n_types, 0};

    for (size_t i = 0; i < snapshot->n_types; i++)
        usage.n_bytes += definition_weight(snapshot->types[i].definition);
    return usage;
}

/* Adds the new version to the usage, and returns false if it does not fit. `present` is the version
 * that it replaces, or nullptr. */
static bool add_version(const struct definition *present, const struct definition *next,
                        struct usage *usage)
{
    const bool retires = definition_is_retired(next);
    const bool is_no_heavier = present != nullptr && !definition_is_retired(present) &&
                               definition_weight(next) <= definition_weight(present) +
                                                              (retires ? TYPE_RETIREMENT_BYTES : 0);

    if (present != nullptr) {
        usage->n_versions--;
        usage->n_bytes -= definition_weight(present);
    }
    if (retires && is_no_heavier) /* a retired type without objects is dropped at once */
        return true;
    usage->n_versions++;
    usage->n_bytes += definition_weight(next);
    return is_no_heavier ||
           (usage->n_versions <= TYPE_VERSIONS_MAX && usage->n_bytes <= TYPE_BYTES_MAX);
}

static bool refuse_version(struct plan *plan, const char *prefix, const struct usage *usage)
{
    if (usage->n_versions > TYPE_VERSIONS_MAX)
        (void)command_reject(&plan->error, OUTCOME_SCHEMA_FULL,
                             "there is no room for the version at %s, because a "
                             "namespace holds at most %u types",
                             prefix, TYPE_VERSIONS_MAX);
    else
        (void)command_reject(&plan->error, OUTCOME_SCHEMA_FULL,
                             "there is no room for the version at %s, because a "
                             "namespace holds at most %u KiB of types",
                             prefix, TYPE_BYTES_MAX / KIB);
    command_hint(&plan->error, "remove a type from the file, or add --retire PREFIX; `apm2 "
                               "schema list` shows them");
    return false;
}

/* It also takes a SchemaDefined, whose payload begins with the same fields. */
static bool check_version(struct plan *plan, const struct payload_SchemaRegistered *asked,
                          struct usage *usage)
{
    char prefix[EVENT_RESOURCE_MAX + 1];
    struct definition *next = nullptr;

    MUST(span_to_text(asked->resource, prefix, sizeof(prefix)) &&
         definition_of_bytes(asked->definition, &next, nullptr) == APM_OK);
    const struct snapshot_type *present = snapshot_find_type(plan->snapshot, prefix);
    const bool has_room =
        add_version(present != nullptr ? present->definition : nullptr, next, usage);
    definition_free(next);
    return has_room || refuse_version(plan, prefix, usage);
}

static bool check_names(struct plan *plan)
{
    const struct snapshot *snapshot = plan->snapshot;
    size_t n = snapshot->n_names_in_use;

    for (uint32_t i = 0; i < plan->acts.n; i++) {
        const struct root_act act = acts_at(&plan->acts, i);
        n += act.type == EVENT_KeyNamed && act.payload.KeyNamed.name.size > 0 &&
             snapshot_name(snapshot, &act.payload.KeyNamed.subject)[0] == 0;
    }
    if (n <= KEY_NAMES_MAX)
        return true;
    (void)command_reject(&plan->error, OUTCOME_NAMES_FULL,
                         "the plan needs names for %zu keys in use, but a namespace holds at "
                         "most %u",
                         n, KEY_NAMES_MAX);
    command_hint(&plan->error, "have the members remove names of their workers' keys with "
                               "`apm2 key name KEY \"\"`");
    return false;
}

bool plan_type_room(struct plan *plan)
{
    struct usage usage = present_usage(plan);

    for (uint32_t i = 0; i < plan->acts.n; i++) {
        const struct root_act act = acts_at(&plan->acts, i);
        if (event_right(act.type) == EVENT_SchemaRegistered &&
            !check_version(plan, &act.payload.SchemaRegistered, &usage))
            return false;
    }
    return check_names(plan);
}
