/* The root capabilities of a namespace, for an operator who may have no actor's key. */
#include "services/consensus/status/status.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "services/consensus/query/query.h"

enum apm_err query_roots(const struct status *status, struct query_args *args, struct buf *ret_body)
{
    const struct authority *authority = replica_authority(status->replica);
    char space[ID_BYTES_MAX + 1];
    struct capability_view view;
    uint32_t cursor = 0;

    if (query_finds_it_loading(status->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    if (!query_text(args, "namespace", space)) {
        admin_error_body(ret_body, "namespace: a name expected", nullptr);
        return APM_ERR_BAD_INPUT;
    }
    json_t *roots = json_array();
    while (authority_next_root(authority, log_text(space), &cursor, &view))
        json_array_insert_new(
            roots, 0,
            json_pack("{s:s%, s:o, s:I, s:I}", "id", (const char *)view.id.data, view.id.size,
                      "owner", json_of_hex(view.subject.b, sizeof(view.subject)), "delegations",
                      (json_int_t)view.n_actors, "leases", (json_int_t)view.n_leases));
    return admin_body(json_pack("{s:o}", "roots", roots), ret_body);
}
