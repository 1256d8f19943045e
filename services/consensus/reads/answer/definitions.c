/* The registered versions of types and the names of keys, as executed here. */
#include "common/platform/json/json_field.h"
#include "common/pure/event/login.h"
#include "common/pure/schema/namespace_room.h"
#include "services/consensus/reads/answer/answers.h"

#include "common/platform/os/log.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/query/object_query.h"
#include "services/consensus/authority/query/type_query.h"
#include "services/consensus/query/query.h"
#include "services/consensus/authority/query/party_query.h"
#include "common/platform/json/party_json.h"

static json_t *version_json(const struct version_view *version)
{
    return json_pack(
        "{s:s%,s:s%,s:I,s:o,s:o,s:I,s:I,s:I,s:I,s:b,s:o*}", "prefix", version->prefix.data,
        version->prefix.size, "name", version->name.data, version->name.size, "version",
        (json_int_t)version->number, "digest", json_of_span_hex(hash_span(&version->digest)),
        "registered_by",
        json_of_span_hex(span_of(version->registrant.b, sizeof(version->registrant.b))),
        "registered_ms", (json_int_t)version->time_ms, "height", (json_int_t)version->height, "seq",
        (json_int_t)version->seq, "size", (json_int_t)version->bytes.size, "newest",
        version->is_newest, "retired", version->is_retired ? json_true() : nullptr);
}

static json_t *key_json(const struct key *key)
{
    return json_of_span_hex(span_of(key->b, sizeof(key->b)));
}

static json_t *approver_json(const struct approver_view *approver)
{
    json_t *json = json_pack("{s:o,s:b,s:I}", "key", key_json(&approver->key), "revoked",
                             approver->is_revoked, "since", (json_int_t)approver->since);

    if (!key_is_zero(&approver->current))
        json_object_set_new(json, "current_key", key_json(&approver->current));
    if (approver->has_rotated)
        json_object_set_new(json, "rotated", json_true());
    if (approver->capability.size > 0)
        json_object_set_new(
            json, "capability",
            json_stringn((const char *)approver->capability.data, approver->capability.size));
    if (!hash_is_zero(&approver->consent))
        json_object_set_new(json, "consent",
                            json_pack("{s:o,s:I}", "digest",
                                      json_of_span_hex(hash_span(&approver->consent)), "expires_ms",
                                      (json_int_t)approver->consent_ends_ms));
    return json;
}

static json_t *standing_json(const struct authority *authority,
                             const struct standing_view *standing)
{
    const bool bars_veto = authority_parameters(authority)->rules_version >= RULES_VETOES_ENDED;
    json_t *approvers = json_array(), *proposal = nullptr;

    for (uint32_t i = 0; i < standing->n; i++)
        json_array_append_new(approvers, approver_json(&standing->approvers[i]));
    if (!hash_is_zero(&standing->proposed))
        proposal = json_pack(
            "{s:o,s:o,s:I,s:I}", "digest", json_of_span_hex(hash_span(&standing->proposed)),
            "proposer", key_json(&standing->proposer), "seq", (json_int_t)standing->proposal_seq,
            "expires_ms", (json_int_t)standing->proposal_ends_ms);
    return json_pack("{s:o,s:I,s:o*,s:o*}", "approvers", approvers, "votes_since",
                     (json_int_t)standing->votes_since, "proposal", proposal, "veto",
                     bars_veto ? json_false() : nullptr);
}

static bool shows_version(const struct reads *reads, const struct version_view *version)
{
    return read_right_allows(
        &reads->scope,
        &(struct read_item){SUBJECT_TYPE, .name = version->prefix,
                            .is_of_t0 = key_eq(&version->registrant, &joint_root_key)});
}

static json_t *list_all(const struct reads *reads, struct span space)
{
    const struct authority *authority = replica_authority(reads->replica);
    json_t *list = json_array();

    for (uint32_t i = 0, n = authority_count_versions(authority, space); i < n; i++) {
        struct version_view version = authority_version_at(authority, space, i);
        if (shows_version(reads, &version))
            json_array_append_new(list, version_json(&version));
    }
    return list;
}

/* nullptr: the asker may not know whether the name has a type. */
static json_t *list_one(const struct reads *reads, const struct version_choice *choice,
                        bool wants_standing)
{
    const struct authority *authority = replica_authority(reads->replica);
    const struct read_item asked = {SUBJECT_TYPE, .name = choice->name};
    struct standing_view standing;
    struct version_view version;

    if (!authority_find_version(authority, choice, &version) || !shows_version(reads, &version))
        return read_right_allows(&reads->scope, &asked) ? json_array() : nullptr;
    json_t *json = version_json(&version);
    json_object_set_new(json, "definition", json_of_span_hex(version.bytes));
    if (wants_standing && authority_standing(authority, choice->space, version.place, &standing))
        json_object_set_new(json, "standing", standing_json(authority, &standing));
    return json_pack("[o]", json);
}

static enum apm_err answer(const struct reads *reads, struct query_args *args, json_t *body,
                           struct buf *ret_body)
{
    json_object_set_new(body, "height", json_integer((json_int_t)replica_height(reads->replica)));
    if (query_flag(args, "stale"))
        json_object_set_new(body, "age_ms", json_integer((json_int_t)reads_age_ms(reads)));
    return admin_body(body, ret_body);
}

enum apm_err query_definitions(const struct reads *reads, struct query_args *args,
                               struct buf *ret_body)
{
    char space[ID_BYTES_MAX + 1] = NAMESPACE_KERNEL, name[EVENT_RESOURCE_MAX + 1] = "";
    struct version_choice choice = {.digest = {{0}}};

    (void)query_text(args, "namespace", space);
    if (objects_check_space(reads, space, ret_body) != APM_OK)
        return APM_ERR_NOT_FOUND;
    bool has_digest = query_has(args, "digest");
    if (has_digest &&
        (!query_hash(args, "digest", &choice.digest) || hash_is_zero(&choice.digest))) {
        admin_error_body(ret_body, "digest: must be the 64 hex digits of a definition's digest",
                         "apm2 schema list");
        return APM_ERR_BAD_INPUT;
    }
    bool has_name = query_resource(args, name);
    choice.space = log_text(space);
    choice.name = log_text(name);
    json_t *list = has_name || has_digest ? list_one(reads, &choice, query_flag(args, "standing"))
                                          : list_all(reads, choice.space);
    if (list == nullptr)
        return reads_explain_scope(reads, ret_body);
    return answer(reads, args, json_pack("{s:o}", "definitions", list), ret_body);
}

enum apm_err query_definition_summary(const struct reads *reads, struct query_args *args,
                                      struct buf *ret_body)
{
    const struct authority *authority = replica_authority(reads->replica);
    const struct ledger *ledger = replica_ledger(reads->replica);
    json_t *list = json_array();

    for (uint32_t i = 0; i < ledger->n; i++) {
        const struct span space = log_text(ledger->heads[i].space);
        uint32_t n = authority_count_versions(authority, space);
        if (n > 0)
            json_array_append_new(
                list, json_pack("{s:s,s:I,s:I}", "name", ledger->heads[i].space, "versions",
                                (json_int_t)n, "last_seq",
                                (json_int_t)authority_version_at(authority, space, n - 1).seq));
    }
    return answer(reads, args,
                  json_pack("{s:I,s:o}", "rules_version",
                            (json_int_t)authority_parameters(authority)->rules_version,
                            "namespaces", list),
                  ret_body);
}

/* By the names of those objects that belong to one. */
static json_t *members_json(const struct reads *reads, const char *space, const json_t *names)
{
    json_t *members = json_object();
    struct creator_view creator;

    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        if (read_right_allows_name(&reads->scope, log_text(name)) &&
            authority_find_creator(replica_authority(reads->replica), log_text(space),
                                   log_text(name), &creator) &&
            joint_name_is_set(&creator.member))
            json_object_set_new(members, name, json_string(creator.member.text));
    }
    return members;
}

/* By the names of the objects: {"revision", "created", "author", "voters", "barred", "orphaned"}. A
 * voter is null unless that approver's party is known. */
static json_t *parties_json(const struct reads *reads, const char *space, const json_t *names)
{
    const struct authority *authority = replica_authority(reads->replica);
    json_t *all = json_object();
    struct object_parties parties;

    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        if (!read_right_allows_name(&reads->scope, log_text(name)) ||
            !authority_object_parties(authority, log_text(space), log_text(name), &parties))
            continue;
        json_t *voters = json_array();
        for (size_t k = 0; k < N_ELEMENTS(parties.voters); k++)
            json_array_append_new(voters, party_is_set(&parties.voters[k])
                                              ? party_json(&parties.voters[k])
                                              : json_null());
        json_object_set_new(all, name,
                            json_pack("{s:i, s:b, s:I, s:I, s:o*, s:o}", "barred",
                                      (int)parties.barred, "orphaned", parties.is_orphaned,
                                      "revision", (json_int_t)parties.revision, "created",
                                      (json_int_t)parties.created, "author",
                                      party_json(&parties.author), "voters", voters));
    }
    return all;
}

/* By the names of those objects that are charged to a member. */
static json_t *payers_json(const struct reads *reads, const char *space, const json_t *names)
{
    json_t *payers = json_object();

    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        const struct joint_name payer = authority_payer_of_object(replica_authority(reads->replica),
                                                                  log_text(space), log_text(name));
        if (joint_name_is_set(&payer) && read_right_allows_name(&reads->scope, log_text(name)))
            json_object_set_new(payers, name, json_string(payer.text));
    }
    return payers;
}

enum apm_err query_creator(const struct reads *reads, struct query_args *args, struct buf *ret_body)
{
    char space[ID_BYTES_MAX + 1] = NAMESPACE_KERNEL, name[EVENT_RESOURCE_MAX + 1];
    const json_t *names = json_object_get(query_json(args), "resources");
    struct creator_view creator;

    (void)query_text(args, "namespace", space);
    if (json_is_array(names) && json_array_size(names) <= PARTY_LOOKUPS_MAX &&
        query_flag(args, "parties") && authority_tells_parties(replica_authority(reads->replica)))
        return answer(reads, args, json_pack("{s:o}", "parties", parties_json(reads, space, names)),
                      ret_body);
    if (json_is_array(names) && json_array_size(names) <= CREATOR_LOOKUPS_MAX)
        return answer(
            reads, args,
            json_pack("{s:o,s:o*}", "members", members_json(reads, space, names), "payers",
                      query_flag(args, "payers") ? payers_json(reads, space, names) : nullptr),
            ret_body);
    if (!query_resource(args, name)) {
        admin_error_body(ret_body, "resource: must be the name of a typed object", nullptr);
        return APM_ERR_BAD_INPUT;
    }
    if (!read_right_allows_name(&reads->scope, log_text(name)))
        return reads_explain_scope(reads, ret_body);
    const bool is_found = authority_find_creator(replica_authority(reads->replica), log_text(space),
                                                 log_text(name), &creator);
    return answer(reads, args,
                  json_pack("{s:o?}", "creator", is_found ? key_json(&creator.key) : nullptr),
                  ret_body);
}

static json_t *name_json(const struct key_name_view *named)
{
    return json_pack("{s:o,s:s*,s:s%,s:o,s:o*}", "key", key_json(&named->key), "member",
                     joint_name_is_set(&named->member) ? named->member.text : nullptr, "name",
                     named->name.data, named->name.size, "named_by", key_json(&named->named_by),
                     "current_key",
                     key_eq(&named->current, &named->key) ? nullptr : key_json(&named->current));
}

static bool shows_name(const struct reads *reads, const struct key_name_view *named)
{
    return read_right_allows(
        &reads->scope, &(struct read_item){SUBJECT_KEY, .key = named->current,
                                           .is_of_t0 = key_eq(&named->named_by, &joint_root_key)});
}

static void add_login_name(const struct reads *reads, const char *space, const json_t *hex,
                           json_t *list)
{
    struct key_name_view named;
    struct key key;

    if (json_string_length(hex) == 2 * sizeof(key.b) &&
        hex_decode(json_string_value(hex), sizeof(key.b), key.b) &&
        authority_login_name(replica_authority(reads->replica), log_text(space), &key, &named) &&
        shows_name(reads, &named))
        json_array_insert_new(list, 0, name_json(&named));
}

/* Logins are too many for the whole list. They are found by "key", or by the array "logins". */
enum apm_err query_key_names(const struct reads *reads, struct query_args *args,
                             struct buf *ret_body)
{
    char space[ID_BYTES_MAX + 1] = NAMESPACE_KERNEL;
    struct key_name_view named;
    struct key wanted = {{0}};

    (void)query_text(args, "namespace", space);
    (void)query_key(args, "key", &wanted);
    if (objects_check_space(reads, space, ret_body) != APM_OK)
        return APM_ERR_NOT_FOUND;
    const json_t *logins = json_object_get(query_json(args), "logins");
    const bool wants_all = !query_has(args, "key") && logins == nullptr;
    json_t *list = json_array();
    for (uint32_t i = 0;
         authority_key_name_at(replica_authority(reads->replica), log_text(space), i, &named);
         i++) {
        const bool is_own = !wants_all && key_eq(&wanted, &named.key); /* before inherited names */
        if ((is_own || wants_all || key_eq(&wanted, &named.current)) && shows_name(reads, &named))
            json_array_insert_new(list, is_own ? 0 : json_array_size(list), name_json(&named));
    }
    add_login_name(reads, space, json_object_get(query_json(args), "key"), list);
    for (size_t i = 0; i < json_array_size(logins) && i < LOGIN_LOOKUPS_MAX; i++)
        add_login_name(reads, space, json_array_get(logins, i), list);
    return answer(reads, args, json_pack("{s:o}", "key_names", list), ret_body);
}
