/* What a consortium's plan needs beyond the list of capabilities: who governs the cluster, and the
 * keys to which T0 gave the capabilities in the argument `ids`. No member can keep changing this
 * answer, so none can keep the validators from agreeing on it. */
#include "services/consensus/reads/answer/answers.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "services/consensus/replica/voids_json.h"

static json_t *key_json(const struct key *key)
{
    return json_of_hex(key->b, sizeof(key->b));
}

static json_t *validators_json(const struct membership *validators)
{
    json_t *rows = json_array();

    for (uint32_t i = 0; i < validators->n; i++)
        json_array_append_new(rows, json_pack("{s:s,s:o}", "id", validators->cards[i].id, "key",
                                              key_json(&validators->cards[i].key)));
    return rows;
}

static json_t *grants_json(const struct reads *reads, struct span space, const json_t *ids)
{
    const struct authority *authority = replica_authority(reads->replica);
    json_t *grants = json_object();
    struct capability_view view;

    for (size_t i = 0; i < json_array_size(ids); i++) {
        const char *id = json_string_value(json_array_get(ids, i));
        if (id != nullptr && strlen(id) <= ID_BYTES_MAX &&
            read_right_allows(&reads->scope,
                              &(struct read_item){SUBJECT_CAPABILITY, .name = log_text(id)}) &&
            authority_find_capability(authority, space, log_text(id), &view))
            json_object_set_new(grants, id, key_json(&view.approved_key));
    }
    return grants;
}

/* Which capabilities the asker finds in their list: all, also T0's grants, or only its own chain.
 */
static const char *sight_of(const struct read_scope *scope)
{
    if (read_right_allows(scope, &(struct read_item){.subject = SUBJECT_EVERYTHING}))
        return "all";
    return read_right_allows(scope, &(struct read_item){.subject = SUBJECT_CONSORTIUM}) ? "grants"
                                                                                        : "own";
}

enum apm_err query_members(const struct reads *reads, struct query_args *args, struct buf *ret_body)
{
    const struct authority *authority = replica_authority(reads->replica);
    char name[ID_BYTES_MAX + 1] = NAMESPACE_KERNEL;

    (void)query_text(args, "namespace", name);
    if (objects_check_space(reads, name, ret_body) != APM_OK)
        return APM_ERR_NOT_FOUND;
    const struct span space = log_text(name);
    json_t *body = json_pack(
        "{s:b,s:I,s:o,s:o,s:o,s:I,s:I}", "joint", authority_is_joint(authority, space),
        "root_changes", (json_int_t)authority_root_changes(authority, space), "t0",
        t0_to_json(authority_t0(authority)), "validators", validators_json(reads->roster->members),
        "approved_keys", grants_json(reads, space, json_object_get(query_json(args), "ids")),
        "time_ms", (json_int_t)authority_time_ms(authority), "height",
        (json_int_t)replica_height(reads->replica));
    if (authority_reads_by_prefix(authority, space)) /* older nodes have to give the same answer */
        json_object_update_new(body, json_pack("{s:s, s:s}", "reads", READS_BY_PREFIX, "sight",
                                               sight_of(&reads->scope)));
    voids_json_add(authority, body);
    return admin_body(body, ret_body);
}
