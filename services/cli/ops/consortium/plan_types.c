/* The step of a plan that compares the registered types with the file's policies and types, and
 * registers new versions. To *retire* a type is to register a last version that is marked as
 * retired. A type that T0 has registered is retired when it leaves the file. A member's own type
 * is retired only by --retire, or by --release-objects after the member's expulsion. */
#include "services/cli/ops/consortium/plan_steps.h"

#include "common/platform/schema/definition_retire.h"
#include "common/pure/governance/rules.h"

/* One retirement takes a tenth of what a proposal may cost, so --release-objects retires at most
 * this many types in one plan. */
constexpr unsigned TYPES_RELEASED_MAX = 6;

/* Adds the act that registers `wanted`. The act names the digest of the version that it replaces
 * (zero: none), so it is rejected if the type changes in the meantime. Only SchemaDefined can carry
 * a breaking version, or one in the extended definition language. */
static void add_version(struct plan *plan, const char *prefix, const struct definition *wanted,
                        bool is_breaking)
{
    const struct snapshot_type *present = snapshot_find_type(plan->snapshot, prefix);
    const struct hash replaces = present != nullptr
                                     ? definition_digest(definition_bytes(present->definition))
                                     : (struct hash){{0}};

    if (is_breaking || definition_is_extended(wanted))
        acts_add(
            &plan->acts, EVENT_SchemaDefined,
            &(union event_payload){.SchemaDefined = {log_text(prefix), definition_bytes(wanted),
                                                     replaces, is_breaking, 0}});
    else
        acts_add(&plan->acts, EVENT_SchemaRegistered,
                 &(union event_payload){
                     .SchemaRegistered = {log_text(prefix), definition_bytes(wanted), replaces}});
}

static bool is_to_retire(const struct plan *plan, const struct snapshot_type *type)
{
    return !definition_is_retired(type->definition) &&
           file_find_type(plan->file, type->prefix) == nullptr &&
           (type->is_of_t0 || plan_list_has(&plan->options->types, type->prefix));
}

/* True with --release-objects if the type lies below an expelled member's prefix, is not in the
 * file, and overlaps no grant of a remaining member. */
static bool is_left_behind(const struct plan *plan, const struct snapshot_type *type)
{
    bool is_found = false;

    if (!plan->options->releases_objects || definition_is_retired(type->definition) ||
        file_find_type(plan->file, type->prefix) != nullptr)
        return false;
    for (uint32_t i = 0; i < plan->file->n_grants; i++)
        if (plan->file->grants[i].member[0] != 0 &&
            prefixes_overlap(plan->file->grants[i].terms.prefix, type->prefix))
            return false;
    for (size_t i = 0; i < plan->snapshot->n_branches; i++)
        is_found |= plan_expels(plan, plan->snapshot->branches[i].member) &&
                    prefix_covers(plan->snapshot->branches[i].terms.prefix, type->prefix);
    return is_found;
}

static bool retire(struct plan *plan, const struct snapshot_type *type)
{
    struct error_detail detail = {""};
    struct retirement retirement;

    if (definition_retire(type->definition, &retirement, &detail) != APM_OK)
        return plan_refuse_option(plan, "--retire", type->prefix, detail.text);
    if (retirement.is_looser && !plan->options->allows_breaking) {
        definition_free(retirement.definition);
        return plan_refuse_option(plan, "--retire", type->prefix, RETIREMENT_LOOSENS);
    }
    add_version(plan, type->prefix, retirement.definition, false);
    definition_free(retirement.definition);
    return true;
}

/* Warns of a type that stays although the file does not list it. Below a member's private prefix
 * that is normal, so there it warns only if the member's key was stolen. */
static void warn_if_left_over(struct plan *plan, const struct snapshot_type *type)
{
    if (definition_is_retired(type->definition) ||
        file_find_type(plan->file, type->prefix) != nullptr)
        return;
    for (uint32_t i = 0; i < plan->file->n_grants; i++) {
        const struct file_grant *grant = &plan->file->grants[i];
        if (grant->kind != GRANT_PRIVATE || !prefix_covers(grant->terms.prefix, type->prefix))
            continue;
        if (plan_distrusts(plan, grant->member))
            plan_add_text(
                plan->warnings, "%s",
                advice("the thief may have registered or changed the type at %s; if so, add "
                       "--retire %s",
                       type->prefix, type->prefix)
                    .text);
        return;
    }
    plan_add_text(
        plan->warnings, "%s",
        advice("the type at %s is neither in the file nor below a private prefix; if it is left "
               "over, add --retire %s",
               type->prefix, type->prefix)
            .text);
}

/* Returns the key under which a policy's new version lists the approver that the file gives as
 * `key`. That is normally the approver's current key. But if `key` is a former key, and the version
 * in force (`present`, or nullptr) lists any key of that approver, the listed key stays. A seat
 * follows rotations anyway, so a rotation alone then causes no new version. */
static struct key key_to_list(const struct plan *plan, const struct snapshot_type *present,
                              const struct key *key)
{
    const struct key holder = snapshot_holder(plan->snapshot, key);

    if (present == nullptr || key_eq(&holder, key))
        return holder;
    const struct definition_approvers listed = definition_approvers(present->definition);
    for (uint32_t i = 0; i < listed.n_keys; i++) {
        const struct key listed_holder = snapshot_holder(plan->snapshot, &listed.keys[i]);
        if (key_eq(&listed_holder, &holder))
            return listed.keys[i];
    }
    return holder;
}

/* Adds an act that registers `wanted`, unless it is the version in force. A version is *breaking*
 * if it refuses something that the version in force accepts. */
static bool put_in_force(struct plan *plan, const struct file_type *type,
                         const struct definition *wanted)
{
    const struct snapshot_type *present = snapshot_find_type(plan->snapshot, type->prefix);
    struct schema_fault fault;

    if (present != nullptr &&
        span_eq(definition_bytes(present->definition), definition_bytes(wanted)))
        return true;
    for (size_t i = 0; i < plan->snapshot->n_types; i++) {
        const struct snapshot_type *other = &plan->snapshot->types[i];
        if (other != present && prefixes_overlap(other->prefix, type->prefix) &&
            !is_to_retire(plan, other))
            return PLAN_REFUSE(plan, type->place,
                               "its prefix overlaps the type at %s, which must be retired "
                               "(--retire) and have no objects",
                               other->prefix);
    }
    const bool is_breaking =
        present != nullptr &&
        !(plan->snapshot->rules >= RULES_NAME_PATTERNS
              ? definition_is_compatible(present->definition, wanted, &fault)
              : definition_is_compatible_in_rules_6(present->definition, wanted, &fault));
    if (is_breaking && !plan->options->allows_breaking)
        return PLAN_REFUSE(
            plan, type->place,
            "this does not accept all that the version in force does, so it needs --breaking: %s",
            schema_fault_text(&fault).text);
    add_version(plan, type->prefix, wanted, is_breaking);
    return true;
}

/* Builds the definition for one of the file's policies, and passes it to put_in_force. */
static bool put_policy_in_force(struct plan *plan, const struct file_type *type)
{
    struct policy_form form = type->policy;
    struct error_detail detail = {""};
    struct definition *wanted = nullptr;
    const struct snapshot_type *present = snapshot_find_type(plan->snapshot, type->prefix);

    /* `bars_veto` is set if the file says `veto: false`. A new version drops the votes on open
     * requests, so the flag keeps its registered value unless the file sets it and the cluster's
     * rules still have vetoes. */
    if (present != nullptr && (!form.bars_veto || plan->snapshot->rules >= RULES_VETOES_ENDED))
        form.bars_veto = definition_approvers(present->definition).bars_veto;
    for (uint32_t i = 0; i < form.n; i++)
        form.keys[i] = key_to_list(plan, present, &type->policy.keys[i]);
    if (policy_form_build(&form, &wanted, &detail) != APM_OK)
        return PLAN_REFUSE(plan, type->place, "%s", detail.text);
    const bool is_good = put_in_force(plan, type, wanted);
    definition_free(wanted);
    return is_good;
}

bool plan_types(struct plan *plan)
{
    const struct plan_list *named = &plan->options->types;
    uint32_t n_released = 0;
    bool is_good = true;

    for (uint32_t i = 0; i < named->n; i++) {
        if (snapshot_find_type(plan->snapshot, named->items[i]) == nullptr)
            return plan_refuse_option(
                plan, "--retire", named->items[i],
                "no type has exactly this prefix; `apm2 schema list` shows them");
        if (file_find_type(plan->file, named->items[i]) != nullptr)
            return plan_refuse_option(plan, "--retire", named->items[i],
                                      "remove it from the file too");
    }
    for (size_t i = 0; is_good && i < plan->snapshot->n_types; i++) {
        const struct snapshot_type *type = &plan->snapshot->types[i];
        if (is_to_retire(plan, type) ||
            (is_left_behind(plan, type) && n_released++ < TYPES_RELEASED_MAX))
            is_good = retire(plan, type);
        else if (is_left_behind(plan, type))
            plan_add_text(plan->next_steps, "plan again, because one plan releases only %u types",
                          TYPES_RELEASED_MAX);
        else
            warn_if_left_over(plan, type);
    }
    for (uint32_t i = 0; is_good && i < plan->file->n_types; i++) {
        const struct file_type *type = &plan->file->types[i];
        is_good = type->definition != nullptr ? put_in_force(plan, type, type->definition)
                                              : put_policy_in_force(plan, type);
    }
    return is_good;
}
