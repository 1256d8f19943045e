/* The last step of parsing a consortium's file. It refuses a key or validator that two members
 * claim, duplicate grants, too many grants for one key, and prefixes that must not overlap. A
 * function that returns false has filled in the error. */
#include "services/cli/ops/consortium/consortium_file.h"

#include "common/pure/base/hash.h"

/* The validators let one key hold at most this many grants of a root. */
constexpr unsigned GRANTS_OF_KEY_MAX = 64;

struct check {
    struct consortium_file *file;
    json_t *owners; /* maps the `what` of record_use to [owner, place] of its first use */
    struct command_error *error;
};

/* Records a use of the key or validator that the text `what` describes. `owner` is the member that
 * uses it, or "" for a key of no member; one owner may use it many times. An `owner` of nullptr
 * means that it may appear only once, as a T0 key or a validator must. */
static bool record_use(const struct check *check, const char *what, const char *owner,
                       const char *place)
{
    const json_t *first = json_object_get(check->owners, what);
    const char *first_owner = json_string_value(json_array_get(first, 0));

    if (first == nullptr)
        (void)json_object_set_new(check->owners, what, json_pack("[s?, s]", owner, place));
    else if (owner == nullptr || first_owner == nullptr || !text_eq(owner, first_owner))
        return file_refuse(check->file, check->error, place, "%s is used twice, here and in %s",
                           what, json_string_value(json_array_get(first, 1)));
    return true;
}

static bool record_key_use(const struct check *check, const struct key *key, const char *owner,
                           const char *place)
{
    char what[80] = "the key ";

    hex_encode(key->b, sizeof(key->b), what + strlen(what));
    return record_use(check, what, owner, place);
}

static bool check_member(const struct check *check, const struct file_member *member)
{
    bool is_good = key_is_zero(&member->key) ||
                   record_key_use(check, &member->key, member->name, member->place);
    char what[ID_BYTES_MAX + 16];

    for (uint32_t i = 0; is_good && i < member->n_t0_keys; i++)
        is_good = record_key_use(check, &member->t0_keys[i], nullptr, member->place);
    for (uint32_t i = 0; is_good && i < member->n_validators; i++) {
        (void)snprintf(what, sizeof(what), "the validator %s", member->validators[i]);
        is_good = record_use(check, what, nullptr, member->place);
    }
    return is_good;
}

/* Returns the member under which the file lists this key, as the member's own key or as an
 * approver, or else "". */
static const char *owner_of(const struct consortium_file *file, const struct key *key)
{
    for (uint32_t i = 0; i < file->n_members; i++)
        if (key_eq(&file->members[i].key, key))
            return file->members[i].name;
    for (uint32_t i = 0; i < file->n_grants; i++)
        if (file->grants[i].member[0] != 0 && key_eq(&file->grants[i].key, key))
            return file->grants[i].member;
    return "";
}

/* Checks two different grants against each other. Each pair is checked in both orders. */
static bool check_pair(const struct check *check, const struct file_grant *grant,
                       const struct file_grant *other)
{
    const bool is_same_key = key_eq(&grant->key, &other->key);

    if (is_same_key && terms_eq(&grant->terms, &other->terms))
        return file_refuse(check->file, check->error, other->place,
                           "one key is used twice for the same rights, here and in %s",
                           grant->place);
    if (is_same_key && grant->renames && other->renames &&
        !text_eq(grant->key_name, other->key_name))
        return file_refuse(check->file, check->error, other->place,
                           "this key has another name in %s", grant->place);
    /* A private prefix may overlap only readers' grants and other private grants of the same
     * key. */
    if (grant->kind != GRANT_PRIVATE || other->kind == GRANT_READER ||
        (other->kind == GRANT_PRIVATE && is_same_key) ||
        !prefixes_overlap(grant->terms.prefix, other->terms.prefix))
        return true;
    return file_refuse(check->file, check->error, grant->place,
                       "the private prefix \"%s\" of %s overlaps \"%s\" of %s in %s",
                       grant->terms.prefix, grant->member, other->terms.prefix,
                       other->kind == GRANT_PRIVATE ? other->member : "the members", other->place);
}

static bool check_grant(const struct check *check, struct file_grant *grant)
{
    const struct consortium_file *file = check->file;
    uint32_t n_of_key = 0;

    /* An approver that is listed without a member joins the member that has the same key elsewhere
     * in the file. A reader does not: plan_keys.c refuses a reader's key that belongs to a
     * member. */
    const char *owner = grant->member[0] != 0 ? grant->member : owner_of(file, &grant->key);
    if (grant->kind != GRANT_READER)
        grant->member = owner;
    for (const struct file_grant *other = file->grants; other < file->grants + file->n_grants;
         other++) {
        if (other != grant && !check_pair(check, grant, other))
            return false;
        n_of_key += key_eq(&grant->key, &other->key);
        if (n_of_key > GRANTS_OF_KEY_MAX)
            return file_refuse(file, check->error, other->place,
                               "a key can hold at most %u grants; use fewer and shorter prefixes",
                               GRANTS_OF_KEY_MAX);
    }
    for (uint32_t i = 0; grant->kind == GRANT_PRIVATE && i < file->n_types; i++)
        if (prefixes_overlap(grant->terms.prefix, file->types[i].prefix))
            return file_refuse(file, check->error, grant->place,
                               "the private prefix \"%s\" of %s overlaps %s", grant->terms.prefix,
                               grant->member, file->types[i].place);
    if (grant->kind == GRANT_PRIVATE &&
        prefixes_overlap(grant->terms.prefix, CONSORTIUM_NODES_PREFIX))
        return file_refuse(
            file, check->error, grant->place,
            "the private prefix \"%s\" of %s overlaps %s, where the validators write",
            grant->terms.prefix, grant->member, CONSORTIUM_NODES_PREFIX);
    return record_key_use(check, &grant->key, owner, grant->place);
}

static bool check_type(const struct check *check, const struct file_type *type)
{
    for (const struct file_type *other = check->file->types; other < type; other++)
        if (prefixes_overlap(type->prefix, other->prefix))
            return file_refuse(check->file, check->error, type->place,
                               "its prefix overlaps that of %s", other->place);
    return true;
}

bool consortium_file_check(struct consortium_file *file, struct command_error *ret_error)
{
    const struct check check = {file, json_object(), ret_error};
    bool is_good = true;

    for (uint32_t i = 0; is_good && i < file->n_members; i++)
        is_good = check_member(&check, &file->members[i]);
    for (uint32_t i = 0; is_good && i < file->n_types; i++)
        is_good = check_type(&check, &file->types[i]);
    for (uint32_t i = 0; is_good && i < file->n_grants; i++)
        is_good = check_grant(&check, &file->grants[i]);
    json_decref(check.owners);
    return is_good;
}
