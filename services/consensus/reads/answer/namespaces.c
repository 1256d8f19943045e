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

enum apm_err query_namespaces(const struct reads *reads, struct query_args *, struct buf *ret_body)
{
    const struct ledger *ledger = replica_ledger(reads->replica);
    const struct authority *authority = replica_authority(reads->replica);

    if (query_finds_it_loading(reads->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    json_t *list = json_array();
    for (uint32_t i = 0; i < ledger->n; i++) {
        const struct ledger_head *head = &ledger->heads[i];
        bool is_wall = authority_has_wall_clock(authority, log_text(head->space));
        json_array_append_new(
            list, json_pack("{s:s,s:I,s:I,s:I,s:s,s:b,s:o}", "name", head->space, "root_changes",
                            (json_int_t)authority_root_changes(authority, log_text(head->space)),
                            "records", (json_int_t)head->n_records, "made_at",
                            (json_int_t)head->made_at, "clock", is_wall ? "wall" : "hlc", "joint",
                            authority_is_joint(authority, log_text(head->space)), "root_keys",
                            root_keys_json(authority, log_text(head->space))));
        json_object_set_new(json_array_get(list, i), "reads",
                            json_string(authority_reads_by_prefix(authority, log_text(head->space))
                                            ? READS_BY_PREFIX
                                            : READS_OF_ALL));
    }
    const struct t0_set *t0 = authority_t0(authority);
    return admin_body(json_pack("{s:o,s:I,s:I}", "namespaces", list, "t0_keys", (json_int_t)t0->n,
                                "t0_threshold", (json_int_t)t0->threshold),
                      ret_body);
}
