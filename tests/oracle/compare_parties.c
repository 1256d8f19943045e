/* Compares what the state tells about who acted. It may know less than the model, but never more.
 */
#include "services/consensus/authority/query/party_query.h"
#include "tests/oracle/compare.h"

/* Keeps the comparison of a block short. */
constexpr unsigned SIGNINGS_MAX = 200;

static bool is_same(const struct party *told, const struct model_party *party)
{
    return key_eq(&told->key, &party->key) &&
           span_eq(joint_name_span(&told->member), party->member);
}

static const char *compare_object(const struct model *model, const struct authority *authority,
                                  const struct model_object *object)
{
    const struct span name = object->fact.name;
    const uint64_t votes = object->fact.typed.yes | object->fact.typed.no;
    struct model_party author = object->author;
    struct object_parties told = {.created = 0};

    if (key_is_zero(&author.key))
        author.key = object->fact.typed.creator;
    (void)authority_object_parties(authority, model->spaces.at[object->space].name, name, &told);
    EXPECT_EQUAL(name, is_same(&told.author, &author), true);
    for (uint32_t i = 0; i < DEFINITION_APPROVERS_MAX; i++) {
        const struct model_party nobody = {.key = {{0}}};
        const bool has_voted = object->voters != nullptr && (votes >> i & 1) != 0;
        EXPECT_EQUAL(name, is_same(&told.voters[i], has_voted ? &object->voters[i] : &nobody),
                     true);
    }
    return nullptr;
}

/* A key from before the hand-over may work for two members, and then the model names neither. */
static const char *compare_signing(const struct model *model, const struct authority *authority,
                                   const struct model_signing *signing)
{
    const struct span space = model->spaces.at[signing->space].name;
    const struct key_tenure tenure = authority_tenure(authority, space, &signing->party.key);
    const struct party told = party_of_tenure(&signing->party.key, &tenure, signing->height);

    if (joint_name_is_set(&told.member) && signing->party.member.size > 0)
        EXPECT_EQUAL(space, is_same(&told, &signing->party), true);
    if (told.login.size > 0 && signing->party.login.size > 0)
        EXPECT_EQUAL(space, span_eq(told.login, signing->party.login), true);
    return nullptr;
}

const char *compare_parties(const struct model *model, const struct authority *authority)
{
    const struct model_signing *signing = model->signings;

    EACH (object, model->objects)
        EXPECT_SAME(compare_object(model, authority, object));
    for (uint32_t n = 0; signing != nullptr && n < SIGNINGS_MAX; signing = signing->earlier, n++)
        EXPECT_SAME(compare_signing(model, authority, signing));
    return nullptr;
}
