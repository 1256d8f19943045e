/* The namespaces, who holds their roots, and how many records each has. */
#include "common/platform/json/json_field.h"
#include "services/consensus/reads/answer/answers.h"

#include "common/platform/os/log.h"
#include "services/consensus/query/query.h"

static json_t *root_keys_json(const struct authority *authority, struct span space)
{
    json_t *keys = json_array();
    struct capability_view root;

    for (uint32_t cursor = 0; authority_next_root(authority, space, &cursor, &root);)
        if (!key_eq(&root.subject, &joint_root_key))
            json_array_append_new(keys, json_of_hex(root.subject.b, sizeof(root.subject)));
    return keys;
}

static json_t *namespace_json(const struct authority *authority, const struct ledger_head *head)
{
    const struct span space = log_text(head->space);

    return json_pack("{s:s,s:I,s:I,s:I,s:s,s:b,s:o,s:s}", "name", head->space, "root_changes",
                     (json_int_t)authority_root_changes(authority, space), "records",
                     (json_int_t)head->n_records, "made_at", (json_int_t)head->made_at, "clock",
                     authority_has_wall_clock(authority, space) ? "wall" : "hlc", "joint",
                     authority_is_joint(authority, space), "root_keys",
                     root_keys_json(authority, space), "reads",
                     authority_reads_by_prefix(authority, space) ? READS_BY_PREFIX : READS_OF_ALL);
}

enum apm_err query_namespaces(const struct reads *reads, struct query_args *, struct buf *ret_body)
{
    const struct ledger *ledger = replica_ledger(reads->replica);
    const struct authority *authority = replica_authority(reads->replica);

    if (query_finds_it_loading(reads->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    json_t *list = json_array();
    for (uint32_t i = 0; i < ledger->n; i++) {
        const struct ledger_head *head = &ledger->heads[i];
        if (read_scope_in(&reads->scope, log_text(head->space)).knows_cluster)
            json_array_append_new(list, namespace_json(authority, head));
    }
    const struct t0_set *t0 = authority_t0(authority);
    return admin_body(json_pack("{s:o,s:I,s:I}", "namespaces", list, "t0_keys", (json_int_t)t0->n,
                                "t0_threshold", (json_int_t)t0->threshold),
                      ret_body);
}
