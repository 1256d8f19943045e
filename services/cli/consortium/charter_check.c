/* Finds the parts of a consortium's file that contradict each other: keys and validators that are
 * used twice, and prefixes that overlap. */
#include "services/cli/consortium/charter.h"

#include "common/pure/base/hash.h"

/* Validators let one key hold so many of a root's grants. */
constexpr unsigned GRANTS_OF_KEY_MAX = 64;

struct check {
    struct charter *charter;
    json_t *owners; /* by key in hex, or by validator: [owner, place] */
    struct command_error *error;
};

/* An owner may name the same thing again. nullptr stands for a use that allows no other. */
static bool claim(const struct check *check, const char *what, const char *owner, const char *place)
{
    const json_t *first = json_object_get(check->owners, what);
    const char *first_owner = json_string_value(json_array_get(first, 0));

    if (first == nullptr)
        (void)json_object_set_new(check->owners, what, json_pack("[s?, s]", owner, place));
    else if (owner == nullptr || first_owner == nullptr || !text_eq(owner, first_owner))
        return charter_refuse(check->charter, check->error, place,
                              "%s is used twice, here and in %s", what,
                              json_string_value(json_array_get(first, 1)));
    return true;
}

static bool claim_key(const struct check *check, const struct key *key, const char *owner,
                      const char *place)
{
    char what[80] = "the key ";

    hex_encode(key->b, sizeof(key->b), what + strlen(what));
    return claim(check, what, owner, place);
}

static bool check_member(const struct check *check, const struct charter_member *member)
{
    bool is_good =
        key_is_zero(&member->key) || claim_key(check, &member->key, member->name, member->place);
    char what[ID_BYTES_MAX + 16];

    for (uint32_t i = 0; is_good && i < member->n_t0_keys; i++)
        is_good = claim_key(check, &member->t0_keys[i], nullptr, member->place);
    for (uint32_t i = 0; is_good && i < member->n_validators; i++) {
        (void)snprintf(what, sizeof(what), "the validator %s", member->validators[i]);
        is_good = claim(check, what, nullptr, member->place);
    }
    return is_good;
}

/* An approver that is listed without a member belongs to the one that has its key elsewhere. */
static const char *owner_of(const struct charter *charter, const struct key *key)
{
    for (uint32_t i = 0; i < charter->n_members; i++)
        if (key_eq(&charter->members[i].key, key))
            return charter->members[i].name;
    for (uint32_t i = 0; i < charter->n_grants; i++)
        if (charter->grants[i].member[0] != 0 && key_eq(&charter->grants[i].key, key))
            return charter->grants[i].member;
    return "";
}

static bool check_pair(const struct check *check, const struct charter_grant *grant,
                       const struct charter_grant *other)
{
    const bool is_same_key = key_eq(&grant->key, &other->key);

    if (is_same_key && terms_eq(&grant->terms, &other->terms))
        return charter_refuse(check->charter, check->error, other->place,
                              "one key is used twice for the same rights, here and in %s",
                              grant->place);
    if (is_same_key && grant->renames && other->renames &&
        !text_eq(grant->key_name, other->key_name))
        return charter_refuse(check->charter, check->error, other->place,
                              "this key has another name in %s", grant->place);
    if (grant->kind != GRANT_PRIVATE || other->kind == GRANT_READER ||
        (other->kind == GRANT_PRIVATE && is_same_key) ||
        !prefixes_overlap(grant->terms.prefix, other->terms.prefix))
        return true;
    return charter_refuse(check->charter, check->error, grant->place,
                          "the private prefix \"%s\" of %s overlaps \"%s\" of %s in %s",
                          grant->terms.prefix, grant->member, other->terms.prefix,
                          other->kind == GRANT_PRIVATE ? other->member : "the members",
                          other->place);
}

static bool check_grant(const struct check *check, struct charter_grant *grant)
{
    const struct charter *charter = check->charter;
    uint32_t n_of_key = 0;

    /* A reader stays outside all members. If its key is a member's, plan_keys.c objects. */
    const char *owner = grant->member[0] != 0 ? grant->member : owner_of(charter, &grant->key);
    if (grant->kind != GRANT_READER)
        grant->member = owner;
    for (const struct charter_grant *other = charter->grants;
         other < charter->grants + charter->n_grants; other++) {
        if (other != grant && !check_pair(check, grant, other))
            return false;
        n_of_key += key_eq(&grant->key, &other->key);
        if (n_of_key > GRANTS_OF_KEY_MAX)
            return charter_refuse(
                charter, check->error, other->place,
                "a key can hold at most %u grants; use fewer and shorter prefixes",
                GRANTS_OF_KEY_MAX);
    }
    for (uint32_t i = 0; grant->kind == GRANT_PRIVATE && i < charter->n_types; i++)
        if (prefixes_overlap(grant->terms.prefix, charter->types[i].prefix))
            return charter_refuse(charter, check->error, grant->place,
                                  "the private prefix \"%s\" of %s overlaps %s",
                                  grant->terms.prefix, grant->member, charter->types[i].place);
    if (grant->kind == GRANT_PRIVATE && prefixes_overlap(grant->terms.prefix, CHARTER_NODES_PREFIX))
        return charter_refuse(
            charter, check->error, grant->place,
            "the private prefix \"%s\" of %s overlaps %s, where the validators write",
            grant->terms.prefix, grant->member, CHARTER_NODES_PREFIX);
    return claim_key(check, &grant->key, owner, grant->place);
}

static bool check_type(const struct check *check, const struct charter_type *type)
{
    for (const struct charter_type *other = check->charter->types; other < type; other++)
        if (prefixes_overlap(type->prefix, other->prefix))
            return charter_refuse(check->charter, check->error, type->place,
                                  "its prefix overlaps that of %s", other->place);
    return true;
}

bool charter_check(struct charter *charter, struct command_error *ret_error)
{
    const struct check check = {charter, json_object(), ret_error};
    bool is_good = true;

    for (uint32_t i = 0; is_good && i < charter->n_members; i++)
        is_good = check_member(&check, &charter->members[i]);
    for (uint32_t i = 0; is_good && i < charter->n_types; i++)
        is_good = check_type(&check, &charter->types[i]);
    for (uint32_t i = 0; is_good && i < charter->n_grants; i++)
        is_good = check_grant(&check, &charter->grants[i]);
    json_decref(check.owners);
    return is_good;
}
