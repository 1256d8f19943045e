/* The step of a plan that compares the namespace's branches with the file's grants. A branch
 * that equals a grant is kept, and one that resembles a grant is kept and amended; the branch
 * then *serves* that grant. The other branches are revoked, and each grant that no branch serves
 * gets a new one.
 *
 * The revocations are the first acts, because they free keys and room for the rest. Revocations
 * and amendments name capabilities by id and not by key, because a member can rotate its key
 * while the plan is being signed. */
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/consortium/plan_steps.h"

/* At most this many bytes of the prefix go into a new capability's id. */
constexpr int ID_LABEL_MAX = 18;

struct matching {
    struct plan *plan;
    /* For each grant of the file, the branch that serves it, or nullptr. */
    const struct snapshot_capability **served_by;
    json_t *listed;      /* maps a key in hex to the member under which the file lists it */
    json_t *delegations; /* maps a key in hex to the id of its first remaining delegation */
    /* Two sets: the ids of the new branches, and the keys in hex whose names the plan has
     * settled. */
    json_t *new_ids, *named;
};

/* How well a branch's terms match a grant of the file, from worst to best. Every level above UNLIKE
 * needs a right in common. A seat is either SAME or UNLIKE. */
enum likeness { UNLIKE, OVERLAPPING_PREFIX, SAME_PREFIX, SAME_PREFIX_AND_RIGHTS, SAME };

static enum likeness compare_terms(const struct snapshot_capability *branch,
                                   const struct terms *wanted)
{
    if (branch->expires_ms == 0 && terms_eq(&branch->terms, wanted))
        return SAME;
    if (terms_are_seat(&branch->terms) || terms_are_seat(wanted) ||
        !prefixes_overlap(branch->terms.prefix, wanted->prefix))
        return UNLIKE;
    struct capability_terms common = forecast_terms(&branch->terms, 0);
    const struct capability_terms limit = forecast_terms(wanted, 0);
    if (capability_terms_narrow(&common, &limit) == TERMS_EMPTY)
        return UNLIKE;
    if (!text_eq(branch->terms.prefix, wanted->prefix))
        return OVERLAPPING_PREFIX;
    return text_eq(branch->terms.rights, wanted->rights) ? SAME_PREFIX_AND_RIGHTS : SAME_PREFIX;
}

/* True if the branch is live, is not yet kept, and has the right owner for the file's grant `i`.
 * That means the grant's key and no other member. With --lost, the member's branches qualify
 * although they have the old key, and grant_or_assign moves them to the new one. With --stolen they
 * do not, so they are revoked. */
static bool may_serve(const struct plan *plan, const struct snapshot_capability *branch, uint32_t i)
{
    const struct file_grant *grant = &plan->file->grants[i];

    if (!branch->is_live || plan_fate(plan, branch)->is_wanted)
        return false;
    if (key_eq(&branch->subject, &plan->holders[i]))
        return branch->member[0] == 0 || text_eq(branch->member, grant->member);
    return grant->kind != GRANT_SEAT && text_eq(branch->member, grant->member) &&
           plan_list_has(&plan->options->lost, grant->member);
}

/* Keeps a branch of exactly this likeness for the file's grant `i`, if there is one, and prefers
 * the one with the most descendants. A branch without a member, such as one from before the
 * hand-over, is kept only if it is SAME. */
static void match(const struct matching *matching, uint32_t i, enum likeness likeness)
{
    const struct plan *plan = matching->plan;
    const struct file_grant *grant = &plan->file->grants[i];
    const struct snapshot_capability *best = nullptr;

    for (size_t k = 0; k < plan->snapshot->n_branches; k++) {
        const struct snapshot_capability *branch = &plan->snapshot->branches[k];
        if (may_serve(plan, branch, i) && (likeness == SAME || branch->member[0] != 0) &&
            compare_terms(branch, &grant->terms) == likeness &&
            (best == nullptr || branch->n_below > best->n_below))
            best = branch;
    }
    matching->served_by[i] = best;
    if (best != nullptr)
        *plan_fate(plan, best) = (struct fate){.member = grant->member, .is_wanted = true};
}

/* Keeps a branch that serves no grant, if it has descendants and one of its member's grants allows
 * all that it does. Such a branch is left over when two entries of the file are merged, and
 * revoking it would only stop workers. A grant with a quota does not count, because the extra
 * branch would let the member exceed that quota. */
static void keep_if_covered(const struct matching *matching,
                            const struct snapshot_capability *branch)
{
    struct plan *plan = matching->plan;
    const struct capability_terms terms = forecast_terms(&branch->terms, 0);

    if (branch->n_below == 0 || branch->member[0] == 0 || terms_are_seat(&branch->terms))
        return;
    for (uint32_t i = 0; i < plan->file->n_grants; i++) {
        const struct file_grant *grant = &plan->file->grants[i];
        if (!may_serve(plan, branch, i) || !key_eq(&branch->subject, &plan->holders[i]) ||
            grant->terms.leases_max != 0 || grant->terms.actors_max != 0)
            continue;
        const struct capability_terms limit = forecast_terms(&grant->terms, 0);
        if (!capability_terms_cover(&limit, &terms))
            continue;
        *plan_fate(plan, branch) = (struct fate){.member = grant->member, .is_wanted = true};
        plan_add_text(
            plan->warnings,
            "%s is not in the file, but stays while it has descendants, because %s allows all "
            "that it does",
            branch->id, grant->place);
    }
}

/* Decides which branches are kept. All grants get their chance at one likeness before the next
 * lower one is tried, so that a loose match cannot take a branch from an exact one. */
static void match_all(const struct matching *matching)
{
    const struct plan *plan = matching->plan;

    for (uint32_t i = 0; i < plan->file->n_grants; i++)
        if (plan->file->grants[i].member[0] != 0)
            (void)json_object_set_new(matching->listed, key_hex(&plan->holders[i]).text,
                                      json_string(plan->file->grants[i].member));
    for (enum likeness likeness = SAME; likeness >= OVERLAPPING_PREFIX; likeness--)
        for (uint32_t i = 0; i < plan->file->n_grants; i++)
            if (matching->served_by[i] == nullptr)
                match(matching, i, likeness);
    for (size_t k = 0; k < plan->snapshot->n_branches; k++)
        keep_if_covered(matching, &plan->snapshot->branches[k]);
}

/* ---- revoking ---- */

static void add_revocation(struct plan *plan, const struct snapshot_capability *capability,
                           bool releases_leases)
{
    acts_add(
        &plan->acts, EVENT_CapabilityRevoked,
        &(union event_payload){.CapabilityRevoked = {log_text(capability->id), releases_leases}});
    plan_fate(plan, capability)->is_revoked = true;
    plan_fate(plan, capability)->loses_leases = releases_leases;
}

/* Adds an act that makes the branch belong to `member`, and moves it to `holder` if another key has
 * it now. */
static void assign(struct plan *plan, const struct snapshot_capability *branch, const char *member,
                   const struct key *holder)
{
    union event_payload payload = {
        .MemberAssigned = {.capability_id = log_text(branch->id), .member = log_text(member)}};

    if (!key_eq(holder, &branch->subject))
        payload.MemberAssigned.subject = *holder;
    acts_add(&plan->acts, EVENT_MemberAssigned, &payload);
}

static void inherit_fate(const struct plan *plan, const struct snapshot_capability *capability)
{
    const struct snapshot_capability *parent = snapshot_find(plan->snapshot, capability->parent);

    if (parent != nullptr)
        *plan_fate(plan, capability) = *plan_fate(plan, parent);
}

/* Decides on a delegated capability below a kept branch. It is revoked if --end-capability names
 * it. From before the hand-over, one key may hold capabilities of two members, which gives each
 * member power over that key. If the file lists the key under one member, the other member's
 * capability is revoked. Otherwise the plan can only warn. */
static void check_delegation(const struct matching *matching,
                             const struct snapshot_capability *capability)
{
    struct plan *plan = matching->plan;
    const struct fate *fate = plan_fate(plan, capability);
    const struct hash_text key = key_hex(&capability->subject);
    const char *listed = json_text(matching->listed, key.text);
    const struct snapshot_capability *other =
        snapshot_find(plan->snapshot, json_text(matching->delegations, key.text));

    inherit_fate(plan, capability);
    if (fate->is_revoked || !capability->is_live)
        return;
    if (plan_list_has(&plan->options->capabilities, capability->id)) {
        add_revocation(plan, capability, plan->options->releases_leases);
    } else if (listed[0] != 0 && !text_eq(listed, fate->member)) {
        plan_add_text(plan->warnings, "%s is revoked, because it gives %s power over a key of %s",
                      capability->id, fate->member, listed);
        add_revocation(plan, capability, plan->options->releases_leases);
    } else if (other == nullptr) {
        (void)json_object_set_new(matching->delegations, key.text, json_string(capability->id));
    } else if (!text_eq(plan_fate(plan, other)->member, fate->member)) {
        plan_add_text(
            plan->warnings,
            "the key %s is shared by %s (capability %s) and %s (capability %s), so each has "
            "power over it; --end-capability ID ends one of them",
            key.text, plan_fate(plan, other)->member, other->id, fate->member, capability->id);
    }
}

/* Returns the member that the key works for after the plan, by a delegation or else by the file, or
 * "". */
static const char *member_of_key(const struct matching *matching, const struct key *key)
{
    const struct snapshot_capability *delegation = snapshot_find(
        matching->plan->snapshot, json_text(matching->delegations, key_hex(key).text));

    return delegation != nullptr ? plan_fate(matching->plan, delegation)->member
                                 : json_text(matching->listed, key_hex(key).text);
}

/* Revokes a branch that the plan does not keep. A branch that has already ended is revoked again
 * only to release its leases. */
static void end_branch(const struct matching *matching, const struct snapshot_capability *branch)
{
    struct plan *plan = matching->plan;
    const bool releases_leases =
        plan->options->releases_leases || plan_distrusts(plan, branch->member);
    const char *member = member_of_key(matching, &branch->subject);

    if (!branch->is_live && !(releases_leases && branch->n_leases > 0))
        return;
    if (plan_expels(plan, branch->member))
        plan_add_text(plan->expelled, "%s", branch->member);
    /* The leases of this branch from before the hand-over go on. The branch is first assigned to
     * its key's member, so that a later expulsion of that member ends them. */
    if (!releases_leases && branch->member[0] == 0 && member[0] != 0)
        assign(plan, branch, member, &branch->subject);
    add_revocation(plan, branch, releases_leases);
}

static bool is_below_wanted(const struct plan *plan, const struct snapshot_capability *capability)
{
    return capability->branch != nullptr && plan_fate(plan, capability->branch)->is_wanted;
}

/* The first loop decides on the delegations below kept branches, and fills `delegations`, which
 * end_branch needs. The second revokes the other branches. Parents precede their children in the
 * snapshot, so a child can inherit its parent's fate. */
static void end_unwanted(const struct matching *matching)
{
    const struct plan *plan = matching->plan;
    const struct snapshot_capability *all = plan->snapshot->capabilities;

    for (size_t i = 0; i < plan->snapshot->n_capabilities; i++)
        if (all[i].depth > 1 && is_below_wanted(plan, &all[i]))
            check_delegation(matching, &all[i]);
    for (size_t i = 0; i < plan->snapshot->n_capabilities; i++) {
        if (is_below_wanted(plan, &all[i]))
            continue;
        if (all[i].depth == 1)
            end_branch(matching, &all[i]);
        else
            inherit_fate(plan, &all[i]);
    }
}

/* ---- granting ---- */

/* Chooses an id such as "@acme:locks", or "@acme:locks.2" if the snapshot or this plan already has
 * that id. The validators take the new branch's member from its id. */
static void choose_id(const struct matching *matching, const struct file_grant *grant,
                      char id[ID_BYTES_MAX + 1])
{
    const char *label = grant->terms.prefix[0] != 0 ? grant->terms.prefix : "all";
    const int n_label = (int)strlen(label) - (label[strlen(label) - 1] == '/');
    const int size =
        snprintf(id, ID_BYTES_MAX + 1, "%c%s%c%.*s%s", JOINT_ID_MARK, grant->member,
                 JOINT_ID_OF_ROOT, n_label < ID_LABEL_MAX ? n_label : ID_LABEL_MAX, label,
                 grant->kind == GRANT_SEAT     ? ".vote"
                 : grant->kind == GRANT_READER ? ".read"
                                               : "");

    for (uint32_t n = 2;
         snapshot_find(matching->plan->snapshot, id) != nullptr || json_flag(matching->new_ids, id);
         n++)
        (void)snprintf(id + size, ID_BYTES_MAX + 1 - (size_t)size, ".%u", n);
    plan_add_text(matching->new_ids, "%s", id);
}

static void make_grant(const struct matching *matching, const struct file_grant *grant,
                       const struct key *holder)
{
    const struct snapshot_type *policy =
        snapshot_find_type(matching->plan->snapshot, grant->terms.prefix);
    char id[ID_BYTES_MAX + 1];
    /* The member may rotate its key before the act is executed. The validators then give the grant
     * to the new key, provided that they still remember the key in the act. They never forget an
     * actor's first key, so the act uses that one if the file has it. */
    const bool names_first = snapshot_is_first_key(matching->plan->snapshot, &grant->key);

    choose_id(matching, grant, id);
    const union event_payload payload = {
        .CapabilityGranted = {.capability_id = log_text(id),
                              .subject = names_first ? grant->key : *holder,
                              .rights = terms_list_rights(&grant->terms),
                              .resource_prefix = log_text(grant->terms.prefix),
                              .leases_max = grant->terms.leases_max,
                              .actors_max = grant->terms.actors_max}};
    acts_add(&matching->plan->acts, EVENT_CapabilityGranted, &payload);
    if (grant->terms.lease_ttl_max_ms != 0) /* CapabilityGranted has no field for it */
        acts_add(&matching->plan->acts, EVENT_CapabilityAmended,
                 &(union event_payload){
                     .CapabilityAmended = {log_text(id),
                                           .lease_ttl_max_ms = grant->terms.lease_ttl_max_ms}});
    forecast_grant(&matching->plan->forecast, holder, &grant->terms);
    if (grant->kind == GRANT_SEAT && policy != nullptr &&
        definition_find_approver(policy->definition, &grant->key) != DEFINITION_UNKNOWN)
        plan_add_text(
            matching->plan->warnings,
            "%s: this approver gets a new capability, so it votes again even if it was revoked",
            grant->place);
}

/* Adds an act that names the key, unless the key has this name already. Only the first call for
 * each key counts. */
static void name_key(const struct matching *matching, const struct key *key, const char *name)
{
    struct plan *plan = matching->plan;

    if (!json_flag(matching->named, key_hex(key).text) &&
        !text_eq(name, snapshot_name(plan->snapshot, key)))
        acts_add(&plan->acts, EVENT_KeyNamed,
                 &(union event_payload){.KeyNamed = {*key, log_text(name)}});
    plan_add_text(matching->named, "%s", key_hex(key).text);
}

/* Makes a new branch for the file's grant `i`, or gives the kept branch the grant's member and key
 * if it has others. In both cases a key without a name gets the grant's `key_name`. */
static void grant_or_assign(const struct matching *matching, uint32_t i)
{
    struct plan *plan = matching->plan;
    const struct file_grant *grant = &plan->file->grants[i];
    const struct snapshot_capability *branch = matching->served_by[i];
    const struct key *holder = &plan->holders[i];

    if (plan_keeps_revoked(plan, grant, holder)) {
        plan_add_text(
            plan->warnings, "%s",
            advice(
                "%-s: this approver stays revoked; remove it from the file, or add --reinstate %s",
                grant->place, key_hex(&grant->key).text)
                .text);
        return;
    }
    if (branch == nullptr)
        make_grant(matching, grant, holder);
    else if (!text_eq(branch->member, grant->member) || !key_eq(&branch->subject, holder))
        assign(plan, branch, grant->member, holder);
    else
        return;
    if (snapshot_name(plan->snapshot, holder)[0] == 0)
        name_key(matching, holder, grant->key_name);
}

/* Refuses the plan if the cluster has no room for the new branches. Revocations and amendments are
 * executed first, so the room of the capabilities that they end counts as free. */
static bool check_room(const struct matching *matching)
{
    struct plan *plan = matching->plan;
    uint64_t n_free = plan->snapshot->n_free_slots;

    for (size_t i = 0; i < plan->snapshot->n_capabilities; i++)
        n_free += plan->snapshot->capabilities[i].is_live &&
                  (plan->fates[i].is_revoked || plan->forecast.predictions[i].fit == TERMS_EMPTY);
    if (json_object_size(matching->new_ids) <= n_free)
        return true;
    (void)command_reject(&plan->error, OUTCOME_STATE_FULL,
                         "the plan makes %zu grants, but the cluster has room for %llu",
                         json_object_size(matching->new_ids), (unsigned long long)n_free);
    command_hint(&plan->error, "first raise actors_max and capabilities_max, which `apm2 "
                               "governance parameters` shows, or revoke unused capabilities");
    return false;
}

/* Checks that each --end-capability names a live, delegated capability. */
static bool check_named_capabilities(struct plan *plan)
{
    const struct plan_list *ids = &plan->options->capabilities;

    for (uint32_t i = 0; i < ids->n; i++) {
        const struct snapshot_capability *capability = snapshot_find(plan->snapshot, ids->items[i]);
        if (capability == nullptr || !capability->is_live)
            return plan_refuse_option(plan, "--end-capability", ids->items[i],
                                      "no live capability has this id");
        if (capability->depth < 2)
            return plan_refuse_option(
                plan, "--end-capability", ids->items[i],
                "no member has delegated this; to end a grant of the root, change the file");
    }
    return true;
}

bool plan_grants(struct plan *plan)
{
    const struct consortium_file *file = plan->file;

    if (!check_named_capabilities(plan))
        return false;
    const struct matching matching = {plan,
                                      (const struct snapshot_capability **)mem_new(
                                          file->n_grants + 1, sizeof(struct snapshot_capability *)),
                                      json_object(),
                                      json_object(),
                                      json_object(),
                                      json_object()};
    for (size_t i = 0; i < plan->snapshot->n_capabilities; i++)
        plan->fates[i].member = plan->snapshot->capabilities[i].member;
    match_all(&matching);
    end_unwanted(&matching);
    plan_amendments(plan, matching.served_by);
    for (uint32_t i = 0; i < file->n_grants; i++)
        if (file->grants[i].renames)
            name_key(&matching, &file->grants[i].key, file->grants[i].key_name);
    for (uint32_t i = 0; i < file->n_grants; i++)
        grant_or_assign(&matching, i);
    for (size_t i = 0; i < plan->snapshot->n_capabilities; i++)
        plan->forecast.predictions[i].is_revoked = plan->fates[i].is_revoked;
    forecast_finish(&plan->forecast);
    const bool has_room = check_room(&matching);
    free((void *)matching.served_by);
    json_decref(matching.listed);
    json_decref(matching.delegations);
    json_decref(matching.new_ids);
    json_decref(matching.named);
    return has_room;
}
