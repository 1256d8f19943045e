/* Compares versions of types, their approvers, the votes on requests, and the names of keys. */
#include "services/consensus/authority/query/type_query.h"
#include "tests/oracle/compare.h"
#include "tests/oracle/model/attempt.h"

static const char *compare_approvers(const struct model *model, const struct model_version *version,
                                     const struct standing_view *standing, bool is_newest)
{
    const struct span name = version->prefix;
    const struct model_version *newest = model_version(model, version->space, name, 0);
    const struct hash proposed = newest == model_type(model, version->space, name)
                                     ? newest->proposal.digest
                                     : (struct hash){{0}};

    EXPECT_EQUAL(name, standing->n, definition_approvers(version->definition).n_keys);
    EXPECT_EQUAL(name, standing->votes_since, version->votes_since);
    EXPECT_EQUAL(name, hash_eq(&standing->proposed, &proposed), true);
    for (uint32_t i = 0; i < standing->n; i++) {
        const struct approver_view *approver = &standing->approvers[i];
        const struct model_seat *seat = model_seat(model, version, i);
        const bool has_vote = model_has_vote(model, version, i);
        const struct span capability = has_vote && seat->kind >= RESTS_ON_CAPABILITY
                                           ? model->capabilities.at[seat->capability].id
                                           : NO_NAME;
        struct hash consent = version->consents[i].digest;
        if (!is_newest || !model_consents(model, version, i, &consent))
            consent = (struct hash){{0}};
        EXPECT_EQUAL(name, approver->is_revoked, !has_vote);
        if (model->rules >= 5)
            EXPECT_EQUAL(name, key_eq(&approver->current, &version->holders[i]), true);
        EXPECT_EQUAL(name, approver->since, seat->since);
        EXPECT_EQUAL(name, span_eq(approver->capability, capability), true);
        EXPECT_EQUAL(name, hash_eq(&approver->consent, &consent), true);
    }
    return nullptr;
}

static const char *compare_version(const struct model *model, const struct authority *authority,
                                   const struct model_version *version, uint32_t place)
{
    const struct span space = model->spaces.at[version->space].name, name = version->prefix;
    const struct version_view shown = authority_version_at(authority, space, place);
    struct standing_view standing;

    EXPECT_EQUAL(name, span_eq(shown.prefix, name) && hash_eq(&shown.digest, &version->digest),
                 true);
    EXPECT_EQUAL(name, key_eq(&shown.registrant, &version->registrant), true);
    EXPECT_EQUAL(name, shown.number, version->number);
    EXPECT_EQUAL(name, shown.is_newest, version == model_type(model, version->space, name));
    EXPECT_EQUAL(name, shown.time_ms, version->time_ms);
    EXPECT_EQUAL(name, shown.height, version->height);
    EXPECT_EQUAL(name, shown.seq, version->seq);
    const bool has_standing = authority_standing(authority, space, place, &standing);
    EXPECT_EQUAL(name, has_standing,
                 model->parameters.rules_version >= 4 &&
                     definition_approvers(version->definition).need > 0);
    return has_standing ? compare_approvers(model, version, &standing, shown.is_newest) : nullptr;
}

static bool lists(const struct claim_keys *shown, struct definition_approvers approvers,
                  uint64_t bits)
{
    return bits == 0 ? shown->n == 0
                     : span_eq(span_of(shown->all, shown->n * sizeof(struct key)),
                               model_list_voters(approvers, bits));
}

static const char *compare_votes(const struct model *model, const struct authority *authority,
                                 const struct model_object *object)
{
    const struct span name = object->fact.name;
    struct claim_object claim = {.need = 0};

    (void)span_to_text(name, claim.name, sizeof(claim.name));
    authority_claim_votes(authority, model->spaces.at[object->space].name, &claim);
    if (object->type_prefix.size == 0 || model->parameters.rules_version < 4)
        return compare_numbers(name, "need", claim.need, 0);
    const struct model_request request = model_request(model, object);
    EXPECT_EQUAL(name, span_eq(span_of_text(claim.state), request.state), true);
    EXPECT_EQUAL(name, key_eq(&claim.requester, &object->fact.typed.creator), true);
    const struct key creator = model_creator(model, object);
    struct creator_view shown = {.key = {{0}}};
    (void)authority_find_creator(authority, model->spaces.at[object->space].name, name, &shown);
    EXPECT_EQUAL(name, key_eq(&shown.key, &creator), true);
    EXPECT_EQUAL(name, span_eq(joint_name_span(&shown.member), object->member), true);
    EXPECT_EQUAL(name, claim.need, request.approvers.need);
    EXPECT_EQUAL(name, lists(&claim.yes, request.approvers, request.yes), true);
    EXPECT_EQUAL(name, lists(&claim.no, request.approvers, request.no), true);
    return nullptr;
}

const char *compare_requests(const struct model *model, const struct authority *authority)
{
    EACH (object, model->objects)
        EXPECT_SAME(compare_votes(model, authority, object));
    return nullptr;
}

static const char *compare_logins(const struct model *model, const struct authority *authority,
                                  uint32_t space)
{
    struct key_name_view shown;

    EACH (held, model->capabilities) {
        const struct model_capability *login = model_login(model, space, &held->subject);
        const bool is_found =
            authority_login_name(authority, model->spaces.at[space].name, &held->subject, &shown);
        EXPECT_EQUAL(held->id, is_found, login != nullptr);
        if (is_found && login != nullptr)
            EXPECT_EQUAL(held->id,
                         span_eq(shown.name, login->login_name) &&
                             key_eq(&shown.named_by, &login->granter),
                         true);
    }
    return nullptr;
}

const char *compare_types(const struct model *model, const struct authority *authority,
                          uint32_t space)
{
    const struct span name = model->spaces.at[space].name;
    uint32_t n_versions = 0, n_names = 0, n_shown = 0, n_same = 0;
    struct key_name_view shown;

    EACH (version, model->versions)
        if (version->space == space)
            EXPECT_SAME(compare_version(model, authority, version, n_versions++));
    EXPECT_EQUAL(name, authority_count_versions(authority, name), n_versions);
    EACH (named, model->names)
        n_names += named->space == space;
    for (; authority_key_name_at(authority, name, n_shown, &shown); n_shown++)
        EACH (named, model->names)
            n_same += named->space == space && key_eq(&named->key, &shown.key) &&
                      key_eq(&named->key_now, &shown.current) &&
                      key_eq(&named->named_by, &shown.named_by) && span_eq(named->name, shown.name);
    EXPECT_EQUAL(name, n_shown, n_names);
    EXPECT_EQUAL(name, n_same, n_names);
    return compare_logins(model, authority, space);
}
