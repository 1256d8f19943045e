#include "common/platform/json/json_field.h"
#include "services/cli/front/list_objects.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/schema/schema_choice.h"
#include "services/cli/output/output_json.h"

static const char *const columns[] = {"registered_ms", "namespace", "prefix",        "type",
                                      "version",       "seq",       "registered_by", "digest"};

/* The numbers of a type's versions have no gaps unless some were dropped. */
static uint64_t count_dropped(const json_t *versions)
{
    json_t *last = json_object();
    uint64_t n = 0;

    for (size_t i = 0; i < json_array_size(versions); i++) {
        json_t *version = json_array_get(versions, i);
        char type[ID_BYTES_MAX + EVENT_RESOURCE_MAX + 2];
        (void)snprintf(type, sizeof(type), "%s %s", json_text(version, "namespace"),
                       json_text(version, "prefix"));
        n += minus_u64(json_u64(version, "version"),
                       json_u64(json_object_get(last, type), "version") + 1);
        (void)json_object_set(last, type, version);
    }
    json_decref(last);
    return n;
}

static void print(const struct invocation *invocation, json_t *versions)
{
    json_t *body = json_pack("{s:O}", "versions", versions);
    struct key_namer namer = {.target = &invocation->target,
                              .takes_one_node = !invocation->target.needs_confirmation};

    for (size_t i = 0; i < json_array_size(versions); i++)
        (void)key_namer_add(&namer, json_array_get(versions, i), "registered_by");
    key_namer_release(&namer);
    if (say_is_json(invocation))
        output_json(body);
    else
        list_objects_table(&(struct object_list){.columns = columns,
                                                 .named = "registered_by",
                                                 .n_columns = N_ELEMENTS(columns)},
                           versions);
    const unsigned long long n_dropped = count_dropped(versions);
    (void)fflush(stdout);
    if (n_dropped > 0 && !say_is_json(invocation))
        (void)fprintf(stderr,
                      "apm2: note: %llu older versions were dropped to make room; only the ledger "
                      "has their registrations\n",
                      n_dropped);
    json_decref(body);
}

/* A step that a later version added still names the whole type. */
static bool is_meant(const struct schema_source *source, const struct schema_row *row,
                     const char *name)
{
    for (size_t i = 0; i < source->n; i++) {
        const struct schema_row *other = &source->list[i].row;
        if (other->is_registered && strcmp(other->prefix, row->prefix) == 0 &&
            strcmp(other->space, row->space) == 0 && schema_is_named(&source->list[i], name))
            return true;
    }
    return false;
}

int cmd_schema_history(const struct invocation *invocation)
{
    const char *name = invocation->n_args > 0 ? invocation->args[0] : nullptr;
    struct command_error error = {0};
    const struct listed_schema *listed = nullptr;
    struct schema_source source;
    json_t *versions = json_array();
    enum apm_err err = schema_source_read(&invocation->target, &source, &error);

    for (size_t i = 0; err == APM_OK && i < source.n; i++) {
        const struct schema_row *row = &source.list[i].row;
        if (row->is_registered &&
            schema_is_in_scope(invocation->target.space, invocation->option[OPTION_prefix], row) &&
            (name == nullptr || is_meant(&source, row, name)))
            (void)json_array_append_new(versions, listed_schema_json(&source.list[i]));
    }
    if (err == APM_OK && (name == nullptr || json_array_size(versions) > 0)) {
        print(invocation, versions);
    } else if (err == APM_OK && schema_choose(&source, name, invocation->option[OPTION_prefix],
                                              &listed, &error) == APM_OK) {
        (void)command_fail(&error, APM_ERR_NOT_FOUND, "%s is built in, so nobody has registered it",
                           listed->row.type);
        command_hint(&error, "apm2 schema show %s", listed->row.type);
    }
    json_decref(versions);
    schema_source_release(&source);
    return say_error(invocation, &error);
}
