/*
 * The promises about what a company has (promises.h): no event of one company changes what another
 * has in their joint namespace, or makes a request of another company or of T0 fail.
 */
#include "common/pure/base/hash.h"
#include "tests/oracle/model/promises.h"

struct possession {
    enum promise promise;
    const char *kind;
    struct span name;
    struct hash terms;
};

/* What the companies other than the signer's have. */
struct possessions {
    const struct model *model;
    uint32_t space;
    struct span signer; /* its company */
    uint32_t n;
    struct possession at[MODEL_ENTRIES_MAX];
};

static struct possessions before, after;

static bool is_foreign(const struct possessions *all, const struct key *key)
{
    return !span_eq(all->model->parameters.companies->of_key(key), all->signer);
}

#define BYTES_OF(value) span_of(&(value), sizeof(value))
#define ADD(all, promise, kind, name, ...)                                                         \
    (*APPEND(*(all)) =                                                                             \
         (struct possession){PROMISE_##promise, kind, name,                                        \
                             hash_tagged(kind, (struct span[]){name, __VA_ARGS__},                 \
                                         1 + N_ELEMENTS(((struct span[]){__VA_ARGS__})))})

/* An issuer shares its lease with a key that it names as the holder. */
static bool names_a_key(struct span holder)
{
    return holder.size == 2 * sizeof(struct key);
}

/* A lease is no safer than the session that its issuer has chosen. */
static bool is_protected(const struct possessions *all, const struct model_lease *lease)
{
    for (; lease != nullptr; lease = model_lease_by_id(all->model, &lease->session)) {
        if (lease->space != all->space || !is_foreign(all, &lease->issuer) ||
            names_a_key(lease->holder) || model_is_unsettled(all->model, lease))
            return false;
        if (hash_is_zero(&lease->session))
            return true;
    }
    return false;
}

static void list_leases(struct possessions *all)
{
    EACH (lease, all->model->leases)
        if (is_protected(all, lease))
            ADD(all, lease, "lease", lease->resource, BYTES_OF(lease->id),
                BYTES_OF(lease->expires_ms), BYTES_OF(lease->n_renewals), BYTES_OF(lease->payer));
    EACH (waiter, all->model->waiters)
        if (waiter->space == all->space && is_foreign(all, &waiter->issuer) &&
            !names_a_key(waiter->asked.holder))
            ADD(all, lease, "place", waiter->asked.resource, BYTES_OF(waiter->id),
                BYTES_OF(waiter->expires_ms));
}

static void list_keys(struct possessions *all)
{
    EACH (capability, all->model->capabilities)
        if (capability->space == all->space && is_foreign(all, &capability->subject))
            ADD(all, key, "capability", capability->id, BYTES_OF(capability->subject),
                BYTES_OF(capability->state), BYTES_OF(capability->releaser), capability->rights,
                capability->prefix, BYTES_OF(capability->expires_ms),
                BYTES_OF(capability->leases_max), BYTES_OF(capability->actors_max));
    EACH (name, all->model->names)
        if (name->space == all->space && is_foreign(all, &name->key))
            ADD(all, key, "name", name->name, BYTES_OF(name->key));
}

static void list_values(struct possessions *all)
{
    EACH (object, all->model->objects) {
        const struct object_fact *fact = &object->fact;
        const struct span owner = all->model->parameters.companies->of_private_name(fact->name);
        if (object->space != all->space)
            continue;
        if (owner.size > 0 && !span_eq(owner, all->signer))
            ADD(all, private_object, "private value", fact->name, fact->value);
        if (is_protected(all, model_lease_by_id(all->model, &fact->lease_id)) &&
            (object->type_prefix.size == 0 || fact->typed.votes_version == 0))
            ADD(all, leased_object, "leased value", fact->name, BYTES_OF(fact->revision));
    }
}

/* Those who vote under another member's type have accepted that member's rules. */
static void list_votes(struct possessions *all)
{
    EACH (type, all->model->versions) {
        if (type->space != all->space || !is_foreign(all, &type->registrant) ||
            definition_is_retired(type->definition) ||
            type != model_type(all->model, all->space, type->prefix))
            continue;
        const struct definition_approvers approvers = definition_approvers(type->definition);
        ADD(all, type, "type", type->prefix, BYTES_OF(type->digest));
        for (uint32_t i = 0; i < approvers.n_keys; i++)
            if (is_foreign(all, &type->holders[i]) && model_has_vote(all->model, type, i))
                ADD(all, vote, "vote", type->prefix, BYTES_OF(type->holders[i]),
                    BYTES_OF(type->consents[i]), BYTES_OF(type->seats[i].since));
    }
}

static void list_possessions(const struct attempt *attempt, struct possessions *all)
{
    const struct model_companies *companies = attempt->model->parameters.companies;

    all->model = attempt->model;
    all->space = model_space(attempt->model, span_of_text(companies->space));
    all->signer = companies->of_key(&attempt->signer);
    all->n = 0;
    list_leases(all);
    list_keys(all);
    list_values(all);
    list_votes(all);
}

static bool contains(const struct possessions *all, const struct possession *wanted)
{
    EACH (possession, *all)
        if (hash_eq(&possession->terms, &wanted->terms))
            return true;
    return false;
}

/* Has the key's own company or T0 done anything with it? */
static bool is_in_use(const struct model *model, const struct key *key)
{
    EACH (capability, model->capabilities)
        if (key_eq(&capability->subject, key) &&
            (capability->depth == 0 || model_is_joint(model, capability->space)))
            return true;
    return model_has_signed(model, key) || !key_eq(&model_actor(model, key)->origin, key);
}

static bool is_blocked(const struct attempt *attempt, enum outcome outcome)
{
    const struct model *model = attempt->model;
    const union event_payload *asked = &attempt->payload;

    if (outcome == OUTCOME_KEY_IN_USE && attempt->type == EVENT_KeyRotated &&
        key_is_zero(&asked->KeyRotated.old_key))
        return model_may(model, (struct model_need){attempt->signer, .space = before.space}) &&
               !is_in_use(model, &asked->KeyRotated.new_key);
    if (attempt->type != EVENT_KeyEnrolled || attempt->space != before.space ||
        is_foreign(&before, &asked->KeyEnrolled.subject))
        return false;
    const struct span id = asked->KeyEnrolled.capability_id;
    if (outcome == OUTCOME_CAPABILITY_EXISTS && id.data[0] == '@') {
        const struct key *granter = &model_capability(model, before.space, id)->granter;
        return !model_is_t0(granter) && is_foreign(&before, granter);
    }
    return outcome == OUTCOME_KEY_OF_OTHER_MEMBER || outcome == OUTCOME_KEY_NO_CONSENT;
}

/* The owner of a type can always replace it by a version that is no larger. */
static bool is_crowded_out(const struct attempt *attempt, enum outcome outcome)
{
    static struct definition_room room;
    const struct payload_SchemaDefined *asked = &attempt->payload.SchemaDefined;

    if (outcome != OUTCOME_SCHEMA_FULL)
        return false;
    const struct model_version *type = model_type(attempt->model, attempt->space, asked->resource);
    return type != nullptr && !definition_is_retired(type->definition) &&
           definition_weight(definition_read(asked->definition, &room, nullptr)) <=
               definition_weight(type->definition);
}

/* T0 expels a company by revoking the children of the root that its keys hold. */
static void expect_expulsion_works(struct attempt *attempt, enum outcome outcome)
{
    const struct model *model = attempt->model;
    const struct model_companies *companies = model->parameters.companies;

    if (attempt->type == EVENT_CapabilityRevoked && model_is_t0(&attempt->signer)) {
        const struct model_capability *revoked = model_capability(
            model, attempt->space, attempt->payload.CapabilityRevoked.capability_id);
        if (revoked != nullptr && revoked->depth > 0 && revoked->state == ROW_LIVE)
            promise_break(attempt, PROMISE_expulsion, "cannot revoke %s: %s",
                          model_shorten(revoked->id), outcome_name((uint8_t)outcome));
    }
    EACH (held, model->capabilities) {
        if (held->space != attempt->space || held->depth < 2 || held->state != ROW_LIVE)
            continue;
        const struct model_capability *parent = &model->capabilities.at[held->parent];
        if (parent->state != ROW_LIVE ||
            !span_eq(companies->of_key(&held->subject), companies->of_key(&parent->subject)))
            promise_break(attempt, PROMISE_expulsion, "leaves %s outside its company's grants",
                          model_shorten(held->id));
    }
}

static bool is_of_a_company(const struct attempt *attempt)
{
    return attempt->model->parameters.companies != nullptr && !model_is_t0(&attempt->signer) &&
           attempt->type != EVENT_NamespaceRootReplaced;
}

static bool has_at_end(struct span name, const char *text, size_t n_behind)
{
    const size_t size = strlen(text);

    return name.size >= size + n_behind &&
           span_eq(span_of(name.data + name.size - n_behind - size, size), span_of_text(text));
}

/* What the validators contribute to etcd's locks: a client's key is never on a lease that another
 * company can end. tests/whole/workloads/etcd_rivals.c checks the gateway's part. */
static void expect_etcd_names_kept(struct attempt *attempt)
{
    const struct model *model = attempt->model;

    EACH (object, model->objects) {
        const struct object_fact *fact = &object->fact;
        if (object->space != attempt->space || object->type_prefix.size > 0 ||
            fact->revision != model_revision(model, attempt->seq))
            continue;
        const struct model_lease *lease = model_lease_by_id(model, &fact->lease_id);
        if (lease != nullptr && has_at_end(lease->resource, "#etcd/", 16) &&
            promise_is_foreign(attempt, &lease->issuer))
            promise_break(attempt, PROMISE_etcd_lock, "puts %s on another's etcd lease",
                          model_shorten(fact->name));
        if (has_at_end(fact->name, "!!compacted", 0) && (lease != nullptr || fact->value.size > 20))
            promise_break(attempt, PROMISE_compaction, "binds or inflates %s",
                          model_shorten(fact->name));
    }
}

void model_note_possessions(const struct attempt *attempt)
{
    if (is_of_a_company(attempt))
        list_possessions(attempt, &before);
}

void model_expect_no_interference(struct attempt *attempt, enum outcome outcome)
{
    if (promises_apply(attempt)) {
        expect_expulsion_works(attempt, outcome);
        if (is_crowded_out(attempt, outcome))
            promise_break(attempt, PROMISE_replacement, "finds no room to replace its type");
    }
    if (!is_of_a_company(attempt))
        return;
    if (promises_apply(attempt) && attempt->model->rules >= 6)
        expect_etcd_names_kept(attempt);
    list_possessions(attempt, &after);
    EACH (lost, before)
        if (!contains(&after, lost))
            promise_break(attempt, lost->promise, "changes another's %s %s", lost->kind,
                          model_shorten(lost->name));
    /* A new lease may move others' leases to their heirs, with which they are protected again. */
    EACH (gained, after)
        if (!span_begins(span_of_text(gained->kind), span_of_text("lease")) &&
            !contains(&before, gained))
            promise_break(attempt, gained->promise, "gives another the %s %s", gained->kind,
                          model_shorten(gained->name));
    if (is_blocked(attempt, outcome))
        promise_break(attempt, PROMISE_enrolment, "is blocked with %s",
                      outcome_name((uint8_t)outcome));
}
