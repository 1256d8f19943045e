#include <stdio.h>
#include <stdlib.h>

#include "common/platform/keys/kernel_schema.h"
#include "services/cli/front/list_objects.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/schema/schema_choice.h"
#include "services/cli/output/output_json.h"

static const char *const columns[] = {"type",  "namespace", "version", "state",
                                      "bytes", "digest",    "prefix"};

/* Built-in schemas keep their places from release to release: those of later rules follow them, and
 * then those that only the registry knows. */
static uint64_t rank_of(const struct listed_schema *listed)
{
    const struct kernel_schema *schema = kernel_schema_of(listed->row.type);

    if (listed->row.is_registered || schema == nullptr)
        return UINT64_MAX;
    return kernel_schema_rules(schema) * n_kernel_schemas + (uint64_t)(schema - kernel_schemas);
}

static int compare(const void *first, const void *second)
{
    const struct listed_schema *a = first, *b = second;
    int order = u64_cmp(rank_of(a), rank_of(b));

    return order != 0 ? order : schema_row_order(&a->row, &b->row);
}

static void print(const struct invocation *invocation, struct schema_source *source)
{
    json_t *list = json_array();
    bool has_prefix = false;

    if (source->n > 0)
        qsort(source->list, source->n, sizeof(*source->list), compare);
    for (size_t i = 0; i < source->n; i++) {
        const struct listed_schema *listed = &source->list[i];
        if (!schema_is_in_scope(invocation->target.space, invocation->option[OPTION_prefix],
                                &listed->row) ||
            (!listed->is_newest && !has_option(invocation, OPTION_all)))
            continue;
        (void)json_array_append_new(list, listed_schema_json(listed));
        has_prefix |= listed->row.is_registered;
    }
    json_t *body = json_pack("{s:o}", "schemas", list);
    if (source->is_registry)
        (void)json_object_set_new(body, "stored", json_boolean(source->is_stored));
    if (say_is_json(invocation))
        output_json(body);
    else
        list_objects_table(
            &(struct object_list){.columns = columns,
                                  .n_columns = (uint32_t)N_ELEMENTS(columns) - !has_prefix},
            list);
    json_decref(body);
}

int cmd_schema_list(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct schema_source source;

    if (schema_source_read(&invocation->target, &source, &error) == APM_OK)
        print(invocation, &source);
    (void)fflush(stdout);
    if (error.err == APM_OK && source.has_loss && !say_is_json(invocation))
        (void)fprintf(stderr,
                      "apm2: note: the node's database holds %llu of these %zu schemas; see `%s`\n",
                      (unsigned long long)source.n_stored, source.n,
                      say_next(invocation, "apm2 consensus status").text);
    schema_source_release(&source);
    return say_error(invocation, &error);
}
