/* Why an actor gets no further lease, grant or object: the limits, and the share that is full. */
#include "services/consensus/reads/answer/answers.h"

#include "common/platform/os/log.h"
#include "services/consensus/authority/query/object_query.h"
#include "services/consensus/query/query.h"
#include "services/consensus/authority/query/party_query.h"
#include "common/platform/json/party_json.h"
#include "common/platform/json/json_field.h"

static json_t *limits_json(const struct authority *authority)
{
    json_t *limits = json_object();

    for (enum limit limit = 0; limit < LIMITS; limit++)
        json_object_set_new(limits, limit_info(limit)->name,
                            json_pack("{s:I, s:I}", "value",
                                      (json_int_t)authority_limit(authority, limit), "free",
                                      (json_int_t)authority_free(authority, limit)));
    return limits;
}

static json_t *share_json(const struct capability_view *share, bool is_lease)
{
    return json_pack("{s:s%, s:I, s:I, s:I}", "id", (const char *)share->id.data, share->id.size,
                     "depth", (json_int_t)share->depth, "used",
                     (json_int_t)(is_lease ? share->n_leases : share->n_actors), "quota",
                     (json_int_t)(is_lease ? share->leases_max : share->actors_max));
}

static void add_object_share(const struct authority *authority, struct authority_question question,
                             struct query_args *args, json_t *body)
{
    const json_t *json = query_json(args);
    const json_t *name = json_object_get(json, "name");
    struct object_share_view share;

    question.type = EVENT_ObjectsChanged;
    question.resource = span_of(json_string_value(name), json_string_length(name));
    if (authority_find_full_object_share(authority, &question, &share))
        json_object_set_new(body, "full_share",
                            json_pack("{s:s%, s:I, s:I, s:I, s:s}", "id",
                                      (const char *)share.id.data, share.id.size, "depth",
                                      (json_int_t)share.depth, "used", (json_int_t)share.used,
                                      "quota", (json_int_t)share.quota, "limit",
                                      limit_info(share.limit)->name));
}

static json_t *left_json(const struct authority *authority,
                         const struct authority_question *question)
{
    static const enum limit limits[] = {LIMIT_leases_max, LIMIT_objects_max,
                                        LIMIT_object_cells_max};
    json_t *json = json_object();

    for (size_t i = 0; i < N_ELEMENTS(limits); i++) {
        const struct fill_left left = authority_left_for(authority, question, limits[i]);
        json_object_set_new(
            json, limit_info(limits[i])->name,
            json_pack("{s:I, s:b}", "left", (json_int_t)left.n, "quota", left.is_quota));
    }
    return json;
}

/* With `leases` the question is about a lease, on `resource` or any. With `objects` it is about an
 * object, of `name` or any. Otherwise it is about a grant. With `left`, the answer is only how much
 * more the actor can take. */
enum apm_err query_room(const struct reads *reads, struct query_args *args, struct buf *ret_body)
{
    const struct authority *authority = replica_authority(reads->replica);
    const bool is_lease = query_flag(args, "leases");
    char space[ID_BYTES_MAX + 1], resource[EVENT_RESOURCE_MAX + 1];
    struct authority_question question = {
        .space = log_text(query_text(args, "namespace", space) ? space : NAMESPACE_KERNEL),
        .type = is_lease ? EVENT_LeaseIssued : EVENT_CapabilityGranted,
        .resource = log_text(query_resource(args, resource) ? resource : ""),
    };
    struct capability_view share;

    if (!query_key(args, "key", &question.actor)) {
        admin_error_body(ret_body, "key: must be 64 hex digits of an ed25519 key", nullptr);
        return APM_ERR_BAD_INPUT;
    }
    if (query_flag(args, "left"))
        return admin_body(left_json(authority, &question), ret_body);
    json_t *body = json_pack("{s:o, s:I}", "limits", limits_json(authority), "rules_version",
                             (json_int_t)authority_parameters(authority)->rules_version);
    /* Only a limit is told, because clients compare whole answers, also those of older nodes. */
    const uint64_t longest_ms = is_lease ? authority_longest_ttl_ms(authority, &question) : 0;
    if (longest_ms != 0 && longest_ms < EVENT_TTL_MAX_MS)
        json_object_set_new(body, "lease_ttl_max_ms", json_integer((json_int_t)longest_ms));
    if (query_flag(args, "objects"))
        add_object_share(authority, question, args, body);
    else if (authority_find_full_share(authority, &question, &share))
        json_object_set_new(body, "full_share", share_json(&share, is_lease));
    json_t *full = json_object_get(body, "full_share");
    if (json_u64(full, "depth") == 1 && authority_is_joint(authority, question.space))
        json_set(full, "is_of_t0", json_true());
    return admin_body(body, ret_body);
}

/* Every reader learns a key's member, though not its login. The key may have written a readable
 * name with a capability that it has lost since, and the state keeps no trace of that. */
enum apm_err query_key_member(const struct reads *reads, struct query_args *args,
                              struct buf *ret_body)
{
    char space[ID_BYTES_MAX + 1] = NAMESPACE_KERNEL;
    struct key key;

    (void)query_text(args, "namespace", space);
    if (!query_key(args, "key", &key)) {
        admin_error_body(ret_body, "key: must be 64 hex digits of an ed25519 key", nullptr);
        return APM_ERR_BAD_INPUT;
    }
    const struct authority *authority = replica_authority(reads->replica);
    const struct joint_name member = authority_member_of_key(authority, log_text(space), &key);
    json_t *body = json_pack("{s:s}", "member", member.text);
    if (query_flag(args, "tenure") && authority_tells_parties(authority)) {
        struct key_tenure tenure = authority_tenure(authority, log_text(space), &key);
        if (!read_right_allows(&reads->scope, &(struct read_item){SUBJECT_KEY, .key = key}))
            tenure = (struct key_tenure){tenure.member, .member_after = tenure.member_after};
        json_set(body, "tenure", tenure_json(&tenure));
        json_set_u64(body, "height", replica_height(reads->replica));
    }
    return admin_body(body, ret_body);
}
