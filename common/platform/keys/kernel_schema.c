#include "common/platform/keys/kernel_schema.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/json/canonical_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

#define DIGEST_TAG "apm2/schema/1"

const struct kernel_schema *kernel_schema_of(const char *type)
{
    for (uint32_t i = 0; i < n_kernel_schemas; i++) {
        if (strcmp(kernel_schemas[i].type, type) == 0)
            return &kernel_schemas[i];
    }
    return nullptr;
}

enum apm_err kernel_schema_digest(const char *text, struct hash *ret_digest)
{
    json_t *schema = json_loads(text, JSON_REJECT_DUPLICATES, nullptr);
    char *canonical = nullptr;
    size_t size = 0;
    enum apm_err err =
        schema != nullptr ? canonical_json(schema, &canonical, &size) : APM_ERR_BAD_INPUT;

    json_decref(schema);
    if (err != APM_OK)
        return APM_ERR_BAD_INPUT;
    const struct span content = span_of(canonical, size);
    *ret_digest = hash_tagged(DIGEST_TAG, &content, 1);
    free(canonical);
    return APM_OK;
}

static enum event_type type_named(const char *name)
{
    return event_type_of(span_of(name, strlen(name)));
}

uint64_t kernel_schema_rules(const struct kernel_schema *schema)
{
    return event_rules(type_named(schema->type));
}

void kernel_schema_derive(struct genesis *genesis)
{
    for (uint32_t i = 0; i < genesis->n_schemas; i++) {
        enum event_type type = type_named(genesis->schemas[i].type);
        if (type != EVENT_NONE)
            genesis->digests[type] = genesis->schemas[i].digest;
    }
    for (uint32_t i = 0; i < n_kernel_schemas; i++) {
        enum event_type type = type_named(kernel_schemas[i].type);
        if (event_rules(type) > 1 && hash_is_zero(&genesis->digests[type]))
            MUST(kernel_schema_digest(kernel_schemas[i].text, &genesis->digests[type]) == APM_OK);
    }
}

enum apm_err kernel_schema_check(const struct genesis *genesis, struct error_detail *ret_detail)
{
    for (uint32_t i = 0; i < genesis->n_schemas; i++) {
        const struct genesis_schema *bound = &genesis->schemas[i];
        const struct kernel_schema *ours = kernel_schema_of(bound->type);
        struct hash digest;

        if (ours == nullptr && genesis->rules_version > rules_known)
            continue; /* only a client gets this far, and it never uses the type */
        if (ours == nullptr)
            return explain(ret_detail, APM_ERR_GENESIS,
                           "genesis has a schema for %s, an event type that this version does not "
                           "know: use the version that the other nodes run",
                           bound->type);
        if (kernel_schema_digest(ours->text, &digest) != APM_OK ||
            !hash_eq(&digest, &bound->digest))
            return explain(ret_detail, APM_ERR_GENESIS,
                           "this version's built-in schema for %s differs from the one in genesis: "
                           "use the version that the other nodes run",
                           bound->type);
    }
    return APM_OK;
}
