/* The namespaces, and how many records each has. */
#include "services/consensus/reads/reads.h"

#include "common/platform/os/log.h"
#include "services/consensus/query/query.h"

enum apm_err query_namespaces(const struct reads *reads, struct query_args *args,
                              struct buf *ret_body)
{
    const struct ledger *ledger = replica_ledger(reads->replica);
    const struct authority *authority = replica_authority(reads->replica);

    (void)args;
    if (query_finds_it_loading(reads->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    json_t *list = json_array();
    for (uint32_t i = 0; i < ledger->n; i++) {
        const struct ledger_head *head = &ledger->heads[i];
        bool is_wall = authority_has_wall_clock(authority, log_text(head->space));
        json_array_append_new(
            list, json_pack("{s:s,s:I,s:I,s:I,s:s}", "name", head->space, "root_changes",
                            (json_int_t)authority_root_changes(authority, log_text(head->space)),
                            "records", (json_int_t)head->n_records, "made_at",
                            (json_int_t)head->made_at, "clock", is_wall ? "wall" : "hlc"));
    }
    return admin_body(json_pack("{s:o}", "namespaces", list), ret_body);
}
