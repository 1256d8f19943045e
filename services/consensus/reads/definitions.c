/* The registered versions of types, as executed here. */
#include "services/consensus/reads/reads.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/consensus/authority/type_query.h"
#include "services/consensus/query/query.h"

static json_t *hex_json(struct span bytes)
{
    char *text = mem_new(2 * bytes.size + 1, 1);

    hex_encode(bytes.data, bytes.size, text);
    json_t *json = json_stringn_nocheck(text, 2 * bytes.size);
    free(text);
    return json;
}

static json_t *version_json(const struct version_view *version)
{
    return json_pack("{s:s%,s:s%,s:I,s:o,s:o,s:I,s:I,s:I,s:I,s:b}", "prefix", version->prefix.data,
                     version->prefix.size, "name", version->name.data, version->name.size,
                     "version", (json_int_t)version->number, "digest",
                     hex_json(hash_span(&version->digest)), "registered_by",
                     hex_json(span_of(version->registrant.b, sizeof(version->registrant.b))),
                     "registered_ms", (json_int_t)version->time_ms, "height",
                     (json_int_t)version->height, "seq", (json_int_t)version->seq, "size",
                     (json_int_t)version->bytes.size, "newest", version->is_newest);
}

static json_t *list_all(const struct authority *authority, struct span space)
{
    json_t *list = json_array();

    for (uint32_t i = 0, n = authority_count_versions(authority, space); i < n; i++) {
        const struct version_view version = authority_version_at(authority, space, i);
        json_array_append_new(list, version_json(&version));
    }
    return list;
}

static json_t *list_one(const struct authority *authority, const struct version_choice *choice)
{
    struct version_view version;

    if (!authority_find_version(authority, choice, &version))
        return json_array();
    json_t *json = version_json(&version);
    json_object_set_new(json, "definition", hex_json(version.bytes));
    return json_pack("[o]", json);
}

static enum apm_err answer(const struct reads *reads, struct span args, json_t *body,
                           struct buf *ret_body)
{
    json_object_set_new(body, "height", json_integer((json_int_t)replica_height(reads->replica)));
    if (query_flag(args, "stale"))
        json_object_set_new(body, "age_ms", json_integer((json_int_t)reads_age_ms(reads)));
    return admin_body(body, ret_body);
}

enum apm_err query_definitions(const struct reads *reads, struct span args, struct buf *ret_body)
{
    const struct authority *authority = replica_authority(reads->replica);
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
    json_t *list =
        has_name || has_digest ? list_one(authority, &choice) : list_all(authority, choice.space);
    return answer(reads, args, json_pack("{s:o}", "definitions", list), ret_body);
}

enum apm_err query_definition_summary(const struct reads *reads, struct span args,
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
