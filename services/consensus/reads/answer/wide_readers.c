/* The notes of wide_reads.h that still matter: the key is an actor, and still lacks the grant. */
#include "services/consensus/reads/answer/answers.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "services/consensus/query/query.h"

static bool lacks_grant(const struct reads *reads, const struct wide_read *note)
{
    struct read_scope scope = read_scope_of(replica_authority(reads->replica), &note->key,
                                            log_text(note->space), reads_now_ms(reads));

    if (scope.extent == scope.granted)
        return false;
    scope.extent = scope.granted;
    return !read_right_allows_name(&scope, log_text(note->prefix));
}

enum apm_err query_wide_reads(const struct reads *reads, struct query_args *, struct buf *ret_body)
{
    if (query_finds_it_loading(reads->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    json_t *list = json_array();
    bool is_incomplete = reads->wide->is_incomplete;

    for (uint32_t i = 0; i < reads->wide->n; i++) {
        const struct wide_read *note = &reads->wide->list[i];
        if (!lacks_grant(reads, note))
            continue;
        if (read_scope_in(&reads->scope, log_text(note->space)).extent != EXTENT_EVERYTHING)
            is_incomplete = true;
        else
            json_array_append_new(list,
                                  json_pack("{s:o, s:s, s:s}", "key",
                                            json_of_hex(note->key.b, sizeof(note->key)),
                                            "namespace", note->space, "prefix", note->prefix));
    }
    return admin_body(json_pack("{s:o, s:b}", "wide_reads", list, "incomplete", is_incomplete),
                      ret_body);
}
