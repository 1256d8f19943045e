#include "services/cli/ops/schema/schema_choice.h"

#include <strings.h>

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/quantity.h"

constexpr unsigned DIGITS_MIN = 8;

bool schema_is_in_scope(const char *space, const char *prefix, const struct schema_row *row)
{
    /* The built-in schemas are listed under `kernel`, and hold in every namespace. */
    if (!row->is_registered)
        return prefix == nullptr;
    return (space == nullptr || strcmp(space, row->space) == 0) &&
           (prefix == nullptr || strncmp(row->prefix, prefix, strlen(prefix)) == 0);
}

static bool is_its_digest(const struct schema_row *row, struct span name)
{
    const struct hash_text digest = hash_to_text(&row->digest);

    return name.size >= DIGITS_MIN && name.size <= strlen(digest.text) &&
           strncasecmp(digest.text, (const char *)name.data, name.size) == 0;
}

static bool is_its_name(const struct listed_schema *listed, struct span name)
{
    for (size_t i = 0; i < json_array_size(listed->events); i++)
        if (span_eq(name, log_text(json_string_value(json_array_get(listed->events, i)))))
            return true;
    return span_eq(name, log_text(listed->row.type)) ||
           (listed->row.is_registered && span_eq(name, log_text(listed->row.prefix)));
}

/* Does the name mean this very version, and not just its type? */
static bool is_pinned(const struct listed_schema *listed, const char *name)
{
    const char *at = strrchr(name, '@');
    uint64_t version = 0;

    return is_its_digest(&listed->row, log_text(name)) ||
           (at != nullptr && quantity_read(at + 1, no_units, &version) &&
            version == listed->row.version &&
            is_its_name(listed, span_of(name, (size_t)(at - name))));
}

bool schema_is_named(const struct listed_schema *listed, const char *name)
{
    return is_its_name(listed, log_text(name)) || is_pinned(listed, name);
}

static enum apm_err fail_ambiguous(const char *name, const struct schema_row *first,
                                   const struct schema_row *second, struct command_error *error)
{
    (void)command_fail(error, APM_ERR_USAGE,
                       "%s fits several types, such as those of %s in %s and of %s in %s", name,
                       first->prefix, first->space, second->prefix, second->space);
    command_hint(error, "add --prefix or --namespace; `apm2 schema list` shows them all");
    return error->err;
}

enum apm_err schema_choose(const struct schema_source *source, const char *name, const char *prefix,
                           const struct listed_schema **ret_listed, struct command_error *ret_error)
{
    const struct listed_schema *chosen = nullptr;

    for (size_t i = 0; i < source->n; i++) {
        const struct listed_schema *listed = &source->list[i];
        bool is_meant =
            is_pinned(listed, name) || (listed->is_newest && is_its_name(listed, log_text(name)));
        if (!is_meant || !schema_is_in_scope(source->target->space, prefix, &listed->row))
            continue;
        if (chosen != nullptr && chosen->row.is_retired != listed->row.is_retired) {
            chosen = chosen->row.is_retired ? listed : chosen;
            continue;
        }
        if (chosen != nullptr && !hash_eq(&chosen->row.digest, &listed->row.digest))
            return fail_ambiguous(name, &chosen->row, &listed->row, ret_error);
        if (chosen == nullptr)
            chosen = listed;
    }
    if (chosen == nullptr) {
        (void)command_fail(ret_error, APM_ERR_NOT_FOUND,
                           "%s: no schema has this type, prefix, version or digest", name);
        command_hint(ret_error, "apm2 schema list --all");
        return APM_ERR_NOT_FOUND;
    }
    *ret_listed = chosen;
    return APM_OK;
}
