#include "services/consensus/relay/own_prefixes.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

#define WITHIN "-within"

/* The operation without its suffix, or nullptr if it is neither a list nor a watch. */
static const char *list_op_of(const json_t *args)
{
    static const char *const ops[] = {"list", "watch", "conflicts", "late"};
    const char *op = json_text(args, "op");

    for (size_t i = 0; i < N_ELEMENTS(ops); i++) {
        const size_t size = strlen(ops[i]);
        if (strncmp(op, ops[i], size) == 0 && (op[size] == 0 || strcmp(op + size, WITHIN) == 0))
            return ops[i];
    }
    return nullptr;
}

bool own_prefixes_apply(const json_t *args)
{
    return list_op_of(args) != nullptr && json_text(args, "id")[0] == 0 &&
           json_text(args, "prefix")[0] == 0;
}

/* Appends the parts of `own` that the query has asked for. */
static void add_asked(json_t *prefixes, struct span own, const json_t *asked)
{
    bool is_whole = asked == nullptr;

    for (size_t i = 0; i < json_array_size(asked); i++)
        is_whole |= span_begins_with(own, log_text(json_string_value(json_array_get(asked, i))));
    if (is_whole)
        json_array_append_new(prefixes, json_stringn((const char *)own.data, own.size));
    for (size_t i = 0; i < json_array_size(asked) && !is_whole; i++)
        if (span_begins_with(log_text(json_string_value(json_array_get(asked, i))), own))
            json_array_append(prefixes, json_array_get(asked, i));
}

char *own_prefixes_narrow(const struct read_scope *scope, const json_t *args)
{
    if (scope->extent == EXTENT_EVERYTHING)
        return nullptr;
    json_t *narrowed = json_deep_copy(args), *prefixes = json_array();

    for (struct span own = {nullptr, 0}; read_scope_next_prefix(scope, &own);)
        add_asked(prefixes, own, json_object_get(args, "prefixes"));
    MUST(json_object_set_new(narrowed, "op", json_sprintf("%s" WITHIN, list_op_of(args))) == 0 &&
         json_object_set_new(narrowed, "prefixes", prefixes) == 0);
    char *text = json_dumps(narrowed, JSON_COMPACT);
    MUST(text != nullptr);
    json_decref(narrowed);
    return text;
}

struct hash own_prefixes_digest(const struct read_scope *scope)
{
    struct hash digest = {{0}};

    for (struct span own = {nullptr, 0};
         scope->extent == EXTENT_PREFIXES && read_scope_next_prefix(scope, &own);) {
        const struct span parts[] = {hash_span(&digest), own};
        digest = hash_tagged("apm2/own-prefixes/1", parts, N_ELEMENTS(parts));
    }
    return digest;
}
