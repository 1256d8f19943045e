/* The step of a plan that warns where one member could still harm the others, and of likely
 * mistakes in the file. It also notes which members are new, and what remains to be done after
 * an expulsion or a theft. Only the file says which member has which validators and T0 keys; the
 * cluster does not know. */
#include "services/cli/ops/consortium/plan_steps.h"

#include "common/pure/base/edit_distance.h"

/* ---- validators and T0 keys ---- */

/* A set of validators and T0 keys. Bit i stands for position i in the lists of struct electors,
 * which has the cluster's validators and T0 keys. */
struct member_part {
    uint64_t validators, t0_keys;
};

/* Returns those of the member's validators and T0 keys that the cluster really has. */
static struct member_part part_of(const struct electors *electors, const struct file_member *member)
{
    struct member_part part = {0, 0};

    for (uint32_t i = 0; i < electors->n_validators; i++)
        for (uint32_t k = 0; k < member->n_validators; k++)
            part.validators |= (uint64_t)text_eq(electors->ids[i], member->validators[k]) << i;
    for (uint32_t i = 0; i < electors->t0.n; i++)
        for (uint32_t k = 0; k < member->n_t0_keys; k++)
            part.t0_keys |= (uint64_t)key_eq(&electors->t0.keys[i], &member->t0_keys[k]) << i;
    return part;
}

/* Warns if `who`, with so many validators and T0 keys, has more validators than may be faulty, can
 * reach T0's threshold alone, or leaves the others too few keys to reach it. */
static void warn_of_power(struct plan *plan, const char *who, uint32_t n_validators,
                          uint32_t n_keys)
{
    const struct electors *electors = &plan->snapshot->electors;
    const struct t0_set *t0 = &electors->t0;
    const uint32_t f = (electors->n_validators - 1) / 3;

    if (n_validators > f)
        plan_add_text(
            plan->warnings,
            "%s has %u of %u validators, but the cluster tolerates only %u faulty, so it can "
            "mislead or stop the others",
            who, n_validators, electors->n_validators, f);
    if (n_keys >= t0->threshold)
        plan_add_text(
            plan->warnings,
            "%s has %u of %u T0 keys and reaches the threshold of %u, so it can decide alone", who,
            n_keys, t0->n, t0->threshold);
    else if (n_keys > t0->n - t0->threshold)
        plan_add_text(
            plan->warnings,
            "%s has %u of %u T0 keys and can block the threshold of %u, even for its own expulsion",
            who, n_keys, t0->n, t0->threshold);
}

/* Warns of validators and T0 keys that the file lists under no member; `listed` has all the others.
 * It then assumes that the members divide them equally, and checks the largest share, rounded
 * up. */
static void warn_of_unlisted(struct plan *plan, struct member_part listed)
{
    const struct electors *electors = &plan->snapshot->electors;
    const uint32_t n = plan->file->n_members > 0 ? plan->file->n_members : 1;
    const uint32_t n_validators = electors->n_validators - count_bits(listed.validators);
    const uint32_t n_keys = electors->t0.n - count_bits(listed.t0_keys);

    if (n_validators + n_keys == 0)
        return;
    if (n_validators > 0)
        plan_add_text(
            plan->warnings,
            "the file names no member for %u of the validators; with `validators`, the plan "
            "checks that nobody has too many",
            n_validators);
    if (n_keys > 0)
        plan_add_text(
            plan->warnings,
            "the file names no member for %u of the T0 keys; with `t0_keys`, the plan checks "
            "that nobody has too many",
            n_keys);
    warn_of_power(plan, "if the members divide those equally, one", (n_validators + n - 1) / n,
                  (n_keys + n - 1) / n);
}

/* Lists what to do after an expulsion. A validator or T0 key that is not in `listed` may be the
 * expelled member's. */
static void list_next_steps(struct plan *plan, struct member_part listed)
{
    const struct electors *electors = &plan->snapshot->electors;

    if (count_bits(listed.t0_keys) < electors->t0.n)
        plan_add_text(plan->next_steps, "if an expelled member has a T0 key, list all others: apm2 "
                                        "governance replace-t0 --t0-key KEY... --threshold K");
    if (count_bits(listed.validators) < electors->n_validators)
        plan_add_text(
            plan->next_steps,
            "if an expelled member has a validator%s: apm2 consensus remove-validator --id ID",
            electors->n_validators <= 4 ? ", add another first, because three tolerate no fault"
                                        : "");
    plan_add_text(plan->next_steps, "expel it from other namespaces too: apm2 namespace list");
}

static void warn_of_cluster(struct plan *plan)
{
    struct member_part listed = {0, 0};

    for (uint32_t i = 0; i < plan->file->n_members; i++) {
        const struct file_member *member = &plan->file->members[i];
        const struct member_part part = part_of(&plan->snapshot->electors, member);
        if (count_bits(part.validators) < member->n_validators)
            plan_add_text(plan->warnings,
                          "%s.validators: not all of these are validators of the cluster",
                          member->place);
        if (count_bits(part.t0_keys) < member->n_t0_keys)
            plan_add_text(plan->warnings, "%s.t0_keys: not all of these are T0 keys of the cluster",
                          member->place);
        warn_of_power(plan, member->name, count_bits(part.validators), count_bits(part.t0_keys));
        listed.validators |= part.validators;
        listed.t0_keys |= part.t0_keys;
    }
    warn_of_unlisted(plan, listed);
    if (json_object_size(plan->expelled) > 0)
        list_next_steps(plan, listed);
}

/* ---- rights ---- */

/* The built-in rights. Those with a `harm` must come first, because warn_of_rights stops at the
 * first one without. */
static const struct {
    const char *right;
    const char *harm; /* what it allows below a shared prefix; nullptr: no harm */
} known_rights[] = {
    {"object/write", "overwrite and delete the others' values that have no lease or type"},
    {"schema/register", "claim names with a type or policy of its own"},
    {"observe/remove", "remove the others' observations"},
    {"observe/put", nullptr},
    {"observe/*", nullptr},
    {"object/*", nullptr},
    {"schema/*", nullptr},
    {"lease/issue", nullptr},
    {"lease/renew", nullptr},
    {"lease/release", nullptr},
    {"lease/*", nullptr},
    {"capability/grant", nullptr},
    {"capability/delegate", nullptr},
    {"capability/revoke", nullptr},
    {"capability/*", nullptr},
    {"key/rotate", nullptr},
    {"key/*", nullptr},
    {RIGHT_TO_READ, nullptr},
};

/* Warns of a right that looks like a mistake: its verb is "read", it is within two edits of a
 * built-in right, or it has the family (the part before the slash) of one. Other unknown rights
 * pass silently, because types define rights of their own. */
static void warn_of_spelling(struct plan *plan, const char *place, struct right right)
{
    const char *meant = nullptr;
    uint32_t least_distance = UINT32_MAX;
    char text[ID_BYTES_MAX + 1];

    (void)snprintf(text, sizeof(text), "%.*s", (int)(right.family.size + 1 + right.verb.size),
                   right.family.data);
    for (size_t i = 0; i < N_ELEMENTS(known_rights); i++) {
        if (text_eq(text, known_rights[i].right))
            return;
        const uint32_t distance = edit_distance(text, known_rights[i].right);
        const bool is_of_family = strncmp(text, known_rights[i].right, right.family.size + 1) == 0;
        if (distance < least_distance && (distance <= 2 || is_of_family)) {
            meant = known_rights[i].right;
            least_distance = distance;
        }
    }
    if (span_is_text(right.verb, "read"))
        plan_add_text(
            plan->warnings,
            "%s: %s is no built-in right; every grant lets its key read its prefix, and keys "
            "that only read are listed under `readers`",
            place, text);
    else if (meant != nullptr)
        plan_add_text(plan->warnings, "%s: %s is no built-in right; did you mean %s?", place, text,
                      meant);
}

static void warn_of_rights(struct plan *plan, const struct file_grant *grant)
{
    struct right right;

    for (size_t cursor = 0; rights_next(log_text(grant->terms.rights), &cursor, &right);)
        warn_of_spelling(plan, grant->place, right);
    if (grant->terms.prefix[0] == 0 && grant->kind != GRANT_READER)
        plan_add_text(
            plan->warnings,
            "%s: %s gets %s on ALL NAMES, so no member has a private prefix, and it can take "
            "every free name",
            grant->place, grant->member, grant->terms.rights);
    for (size_t i = 0; grant->kind == GRANT_SHARED && known_rights[i].harm != nullptr; i++)
        if (terms_allow(&grant->terms, known_rights[i].right))
            plan_add_text(plan->warnings, "%s: with %s, a member can %s", grant->place,
                          known_rights[i].right, known_rights[i].harm);
}

/* Warns if the seat belongs to no member, or if its member has enough seats to approve alone in a
 * policy that needs several votes. */
static void warn_of_seats(struct plan *plan, const struct file_grant *seat)
{
    const struct file_type *type = file_find_type(plan->file, seat->terms.prefix);
    uint32_t n_seats = 0;

    for (uint32_t i = 0; i < plan->file->n_grants; i++) {
        const struct file_grant *other = &plan->file->grants[i];
        n_seats += other->kind == GRANT_SEAT && text_eq(other->terms.prefix, type->prefix) &&
                   text_eq(other->member, seat->member);
    }
    if (seat->member[0] == 0)
        plan_add_text(
            plan->warnings,
            "%s: an approver that is listed under no member keeps its vote through every expulsion",
            type->place);
    else if (!policy_form_has_groups(&type->policy) && type->policy.need > 1 &&
             n_seats >= type->policy.need)
        plan_add_text(
            plan->warnings,
            "%s: the approvers of %s suffice alone; with `groups`, each member counts once",
            type->place, seat->member);
}

/* ---- members ---- */

/* Records the grant's member as admitted if it has no live branch yet. It warns if the member still
 * has the name that the export made from its key. */
static void note_admission(struct plan *plan, const struct file_grant *grant)
{
    for (size_t i = 0; i < plan->snapshot->n_branches; i++)
        if (plan->snapshot->branches[i].is_live &&
            text_eq(plan->snapshot->branches[i].member, grant->member))
            return;
    plan_add_text(plan->admitted, "%s", grant->member);
    if (prefix_covers(INVENTED_NAME_PREFIX, grant->member) &&
        prefix_covers(grant->member + strlen(INVENTED_NAME_PREFIX), key_hex(&grant->key).text))
        plan_add_text(
            plan->warnings,
            "%s is a name that the export made up; choose one now, because it can never change",
            grant->member);
}

static void warn_of_members(struct plan *plan)
{
    const struct consortium_file *file = plan->file;

    for (uint32_t i = 0; i < file->n_grants; i++)
        if (file->grants[i].member[0] != 0)
            note_admission(plan, &file->grants[i]);
    if (file->private_key_place != nullptr)
        plan_add_text(plan->warnings,
                      "%s names a private key, which only its owner should have; `apm2 key public` "
                      "prints the public half",
                      file->private_key_place);
    if (plan->options->stolen.n > 0)
        plan_add_text(plan->next_steps,
                      "a stolen key stays valid in other namespaces, so replace it "
                      "there too: apm2 namespace list");
}

void plan_warnings(struct plan *plan)
{
    warn_of_members(plan);
    warn_of_cluster(plan);
    plan_warn_of_vetoes(plan);
    for (uint32_t i = 0; i < plan->file->n_grants; i++)
        (plan->file->grants[i].kind == GRANT_SEAT ? warn_of_seats
                                                  : warn_of_rights)(plan, &plan->file->grants[i]);
}
