/* Registering versions of types, and the consent of their approvers. Whether a definition is valid
 * or compatible is an input, which tests/schema checks. */
#include "tests/oracle/model/attempt.h"

struct model_version *model_version(const struct model *model, uint32_t space, struct span prefix,
                                    uint64_t number)
{
    struct model_version *found = nullptr;

    EACH (version, model->versions)
        if (version->space == space && span_eq(version->prefix, prefix) &&
            (number == 0 || version->number == number))
            found = version;
    return found;
}

struct model_version *model_version_named(const struct model *model,
                                          const struct model_version *type,
                                          const struct hash *digest)
{
    for (uint32_t number = type->number; number > 0; number--) {
        struct model_version *version = model_version(model, type->space, type->prefix, number);
        if (version != nullptr && hash_eq(&version->digest, digest))
            return version;
    }
    return nullptr;
}

static bool has_objects(const struct model *model, const struct model_version *type)
{
    EACH (object, model->objects)
        if (object->space == type->space && span_eq(object->type_prefix, type->prefix))
            return true;
    return false;
}

bool model_is_in_force(const struct model *model, const struct model_version *version)
{
    return version == model_version(model, version->space, version->prefix, 0) &&
           (!definition_is_retired(version->definition) || has_objects(model, version));
}

struct model_version *model_type(const struct model *model, uint32_t space, struct span name)
{
    EACH (version, model->versions)
        if (version->space == space && span_begins(name, version->prefix) &&
            model_is_in_force(model, version))
            return version;
    return nullptr;
}

/* ---- consent ---- */

bool model_consents(const struct model *model, const struct model_version *version, uint32_t i,
                    const struct hash *digest)
{
    const struct model_consent *consent = &version->consents[i];

    return hash_eq(&consent->digest, digest) && model_has_vote(model, version, i) &&
           model->time_ms < consent->time_ms + 7 * DAY_MS &&
           consent->time_ms <= model->time_ms + AFTER_REWIND_MS;
}

/* `among` has a bit for each approver. */
static uint32_t count_consents(const struct model *model, const struct model_version *type,
                               const struct hash *digest, uint64_t among)
{
    for (uint32_t i = 0; i < definition_approvers(type->definition).n_keys; i++)
        if (!model_consents(model, type, i, digest))
            among &= ~(UINT64_C(1) << i);
    return model_count_groups(type->definition, among);
}

enum outcome model_consent(struct attempt *attempt)
{
    const struct payload_SchemaApproved *asked = &attempt->payload.SchemaApproved;
    struct model_version *type = model_type(attempt->model, attempt->space, asked->resource);

    if (type == nullptr || !span_eq(type->prefix, asked->resource) ||
        !hash_eq(&type->digest, &asked->replaces))
        return OUTCOME_SCHEMA_CHANGED;
    REQUIRE(model_check_approver(attempt, type));
    const uint32_t i = model_voter(attempt->model, type, &attempt->signer);
    const uint64_t former_keys = model_own_votes(attempt, type) & ~(UINT64_C(1) << i);
    if (count_consents(attempt->model, type, &asked->digest, former_keys) > 0)
        return OUTCOME_VOTE_REPEATED;
    model_find_seat(attempt, type, i);
    type->consents[i] = (struct model_consent){asked->digest, attempt->model->time_ms};
    return OUTCOME_APPLIED;
}

/* ---- new versions ---- */

static bool has_same_approvers(const struct definition *a, const struct definition *b)
{
    const struct definition_approvers x = definition_approvers(a), y = definition_approvers(b);

    for (uint32_t i = 1; i < x.n_keys && i < y.n_keys; i++)
        if (model_share_group(a, i - 1, i) != model_share_group(b, i - 1, i))
            return false;
    return x.need == y.need && x.bars_veto == y.bars_veto &&
           x.bars_own_member == y.bars_own_member &&
           span_eq(span_of(x.keys, x.n_keys * sizeof(struct key)),
                   span_of(y.keys, y.n_keys * sizeof(struct key)));
}

/* An approver keeps the seat that it has under the same key, or else under another of its keys. */
static void give_seat(struct attempt *attempt, const struct model_version *type,
                      struct model_version *next, uint32_t i)
{
    const struct model *model = attempt->model;
    const struct key *listed = &definition_approvers(next->definition).keys[i];
    uint32_t before = type != nullptr ? model_approver(type, listed) : MODEL_NONE;

    next->holders[i] = model->rules >= 5 ? model_newest_key(model, listed) : *listed;
    if (type != nullptr && before == MODEL_NONE && model_seats_of(type, &next->holders[i]) != 0)
        before = (uint32_t)__builtin_ctzll(model_seats_of(type, &next->holders[i]));
    if (before != MODEL_NONE) {
        next->seats[i] = type->seats[before];
        next->holders[i] = type->holders[before];
    } else if (model->rules >= 4) {
        next->seats[i].since = model_revision(model, attempt->seq);
        model_find_seat(attempt, next, i);
    }
}

/* `type` is the version in force, or nullptr. */
static enum outcome add_version(struct attempt *attempt, const struct model_version *type,
                                struct model_version next, bool is_breaking)
{
    struct model *model = attempt->model;
    const struct model_version *last = model_version(model, next.space, next.prefix, 0);
    const struct definition_approvers approvers = definition_approvers(next.definition);
    const bool continues = type != nullptr && !is_breaking;

    model_note_type_owner(attempt, &next);
    if (!model_has_room_for_version(model, type, &next))
        return OUTCOME_SCHEMA_FULL;
    next.definition =
        (const void *)model_copy(span_of(next.definition, definition_size(next.definition))).data;
    next.number = last != nullptr ? last->number + 1 : 1;
    next.compatible_since = continues ? type->compatible_since : next.number;
    next.votes_since = continues && has_same_approvers(type->definition, next.definition)
                           ? type->votes_since
                           : next.number;
    for (uint32_t i = 0; i < approvers.n_keys; i++)
        give_seat(attempt, type, &next, i);
    *APPEND(model->versions) = next;
    model_drop_versions(model, next.space);
    return OUTCOME_APPLIED;
}

static enum outcome replace_version(struct attempt *attempt, struct model_version *type,
                                    const struct payload_SchemaDefined *asked,
                                    const struct model_version *next)
{
    const struct model *model = attempt->model;
    const struct model_version *replaced = model_version_named(model, type, &asked->replaces);
    const bool is_breaking =
        replaced != nullptr && !(model->rules >= 7   ? definition_is_compatible
                                 : model->rules >= 5 ? definition_is_compatible_in_rules_6
                                                     : definition_is_compatible_in_rules_4)(
                                   replaced->definition, next->definition, nullptr);

    if (is_breaking && !asked->breaking)
        return OUTCOME_SCHEMA_INCOMPATIBLE;
    if (hash_eq(&next->digest, &type->digest))
        return OUTCOME_APPLIED;
    if (!model_may_govern(attempt, type))
        return OUTCOME_SCHEMA_NOT_OWNER;
    if (replaced != type)
        return OUTCOME_SCHEMA_CHANGED;
    if (has_objects(model, type) &&
        !definition_keeps_states(type->definition, next->definition, nullptr))
        return OUTCOME_SCHEMA_PREFIX_IN_USE;
    if (asked->proposal) {
        type->proposal = (struct model_consent){next->digest, model->time_ms};
        return OUTCOME_APPLIED;
    }
    if (!model_is_t0(&attempt->signer) &&
        count_consents(model, type, &next->digest, ~model_own_votes(attempt, type)) <
            definition_approvers(type->definition).need)
        return OUTCOME_SCHEMA_NOT_APPROVED;
    return add_version(attempt, type, *next, is_breaking);
}

enum outcome model_register(struct attempt *attempt)
{
    static struct definition_room room;
    const struct model *model = attempt->model;
    const bool is_basic = attempt->type == EVENT_SchemaRegistered;
    struct payload_SchemaDefined asked = attempt->payload.SchemaDefined;
    struct model_version *type = model_type(model, attempt->space, asked.resource);
    const struct model_version next = {
        .space = attempt->space,
        .prefix = asked.resource,
        .digest = definition_digest(asked.definition),
        .definition =
            (is_basic ? definition_read_basic : definition_read)(asked.definition, &room, nullptr),
        .registrant = attempt->signer,
        .time_ms = model->time_ms,
        .height = model->height,
        .seq = attempt->seq};

    if (is_basic)
        asked.breaking = asked.proposal = 0;
    if (next.definition == nullptr ||
        (model->rules < 5 && definition_approvers(next.definition).n_groups > 0) ||
        (model->rules < 6 && (definition_approvers(next.definition).bars_veto ||
                              definition_approvers(next.definition).bars_own_member)))
        return OUTCOME_SCHEMA_INVALID;
    EACH (other, model->versions)
        if (other->space == next.space &&
            span_begins(other->prefix, next.prefix) != span_begins(next.prefix, other->prefix) &&
            model_is_in_force(model, other))
            return OUTCOME_SCHEMA_OVERLAPS;
    if (type != nullptr)
        return replace_version(attempt, type, &asked, &next);
    if (!hash_is_zero(&asked.replaces) || asked.proposal)
        return OUTCOME_SCHEMA_CHANGED;
    EACH (object, model->objects)
        if (object->space == next.space && span_begins(object->fact.name, next.prefix))
            return OUTCOME_SCHEMA_PREFIX_IN_USE;
    return add_version(attempt, nullptr, next, false);
}
