/* The step of a plan that checks whether the namespace has room for the type versions and key
 * names that the plan's acts add, and refuses the plan if not. The validators would reject only
 * those acts and apply the rest. That could revoke a policy's old approvers without registering
 * the version that lists the new ones.
 *
 * Where the snapshot lacks a figure, the check assumes the best case, so it refuses no plan that
 * fits. */
#include "common/pure/base/must.h"
#include "common/pure/schema/namespace_room.h"
#include "services/cli/ops/consortium/plan_steps.h"

/* What the types in force take of the namespace's room: one version each, and the bytes that
 * definition_weight charges for it. */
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

/* Updates `usage` for the registration of `next`, and returns false if that does not fit. `present`
 * is the version that it replaces, or nullptr.
 *
 * A type is *retired* by registering a last version, under which no objects can be created. If
 * `present` is not retired, `next` always fits if it weighs no more, or if it retires the type and
 * weighs at most TYPE_RETIREMENT_BYTES more. */
static bool add_version(const struct definition *present, const struct definition *next,
                        struct usage *usage)
{
    const bool retires = definition_is_retired(next);
    const bool needs_no_room = present != nullptr && !definition_is_retired(present) &&
                               definition_weight(next) <= definition_weight(present) +
                                                              (retires ? TYPE_RETIREMENT_BYTES : 0);

    if (present != nullptr) {
        usage->n_versions--;
        usage->n_bytes -= definition_weight(present);
    }
    /* Assume the best case: the retired type has no objects, so the validators drop it at once. */
    if (retires && needs_no_room)
        return true;
    usage->n_versions++;
    usage->n_bytes += definition_weight(next);
    return needs_no_room ||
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

/* Checks one act that registers a version. The payload may also be that of a SchemaDefined, which
 * begins with the same fields. */
static bool check_version(struct plan *plan, const struct payload_SchemaRegistered *registration,
                          struct usage *usage)
{
    char prefix[EVENT_RESOURCE_MAX + 1];
    struct definition *next = nullptr;

    MUST(span_to_text(registration->resource, prefix, sizeof(prefix)) &&
         definition_of_bytes(registration->definition, &next, nullptr) == APM_OK);
    const struct snapshot_type *present = snapshot_find_type(plan->snapshot, prefix);
    const bool has_room =
        add_version(present != nullptr ? present->definition : nullptr, next, usage);
    definition_free(next);
    return has_room || refuse_version(plan, prefix, usage);
}

/* Checks the limit on the number of keys that have a name. An act adds to that number only if its
 * key has had no name so far; renaming adds nothing. */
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
        /* This matches SchemaRegistered and SchemaDefined, which need the same right. */
        if (event_right(act.type) == EVENT_SchemaRegistered &&
            !check_version(plan, &act.payload.SchemaRegistered, &usage))
            return false;
    }
    return check_names(plan);
}
