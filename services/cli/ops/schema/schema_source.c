#include "services/cli/ops/schema/schema_source.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/kernel_schema.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/cluster/known_namespace.h"
#include "services/cli/ops/cluster/reading.h"

/* More than a chain can hold, so that a peer's list ends. */
constexpr unsigned ROWS_MAX = 65536;

static const char *name_of(const struct schema_source *source)
{
    return source->peer != nullptr ? source->peer : source->is_registry ? "the registry" : "a node";
}

static enum apm_err fail_malformed(const struct schema_source *source, struct command_error *error)
{
    return command_fail(error, APM_ERR_CORRUPT, "%s sent a list of schemas that cannot be read",
                        name_of(source));
}

/* False: it is out of order, or one too many. Built-in schemas may come in any order. */
static bool add(struct schema_source *source, const struct schema_row *row, json_t *events)
{
    size_t at = source->n;

    while (!row->is_registered && at > 0 && schema_row_order(&source->list[at - 1].row, row) > 0)
        at--;
    if (source->n >= (row->is_registered ? ROWS_MAX : GENESIS_SCHEMAS_MAX) ||
        (at > 0 && schema_row_order(&source->list[at - 1].row, row) >= 0))
        return false;
    if ((source->n & (source->n - 1)) == 0)
        source->list = mem_resize(source->list, (2 * source->n + 1) * sizeof(*source->list));
    for (size_t i = source->n; row->is_registered && i-- > 0;) {
        struct listed_schema *earlier = &source->list[i];
        if (!earlier->row.is_registered || strcmp(earlier->row.space, row->space) != 0)
            break;
        earlier->is_newest &= strcmp(earlier->row.prefix, row->prefix) != 0;
    }
    memmove(&source->list[at + 1], &source->list[at], (source->n++ - at) * sizeof(*source->list));
    source->list[at] = (struct listed_schema){*row, true, json_incref(events)};
    return true;
}

/* ---- from a registry ---- */

/* Consumes the arguments. */
static enum apm_err ask_registry(struct schema_source *source, const char *verb, json_t *args,
                                 json_t **ret_body, struct command_error *error)
{
    if (source->peer != nullptr)
        args = json_pack("{s:s, s:o}", "peer", source->peer, "args", args);
    const struct request request = source->peer != nullptr
                                       ? (struct request){"anti-entropy", "registry", args}
                                       : (struct request){"schema-registry", verb, args};
    json_t *body = nullptr;
    enum apm_err err = ask_page(source->target, &request, &source->at, &body, error);

    json_decref(args);
    if (err == APM_OK && json_object_get(body, "unreachable") != nullptr)
        err = command_fail(error, APM_ERR_UNREACHABLE, "%s is unreachable: %s", name_of(source),
                           json_text(body, "unreachable"));
    if (err == APM_OK)
        *ret_body = body;
    else
        json_decref(body);
    return err;
}

static bool take_page(struct schema_source *source, const json_t *page)
{
    const json_t *rows = json_object_get(page, "schemas");
    struct schema_row row;

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *json = json_array_get(rows, i);
        if (!schema_row_read(json, &row) || !add(source, &row, json_object_get(json, "events")))
            return false;
    }
    source->is_stored = json_flag(page, "stored");
    source->has_loss = json_flag(page, "has_loss");
    source->n_stored = json_u64(page, "n_stored");
    (void)json_field_hex(page, "chain", sizeof(source->chain.b), source->chain.b);
    return json_is_array(rows) &&
           (json_array_size(rows) > 0 || json_object_get(page, "next") == nullptr);
}

enum apm_err schema_source_read_registry(const struct target *target, const char *peer,
                                         struct schema_source *ret_source,
                                         struct command_error *ret_error)
{
    json_t *page = nullptr;
    enum apm_err err;

    *ret_source = (struct schema_source){target, peer, .is_registry = true};
    do {
        json_t *args = json_pack("{s:O*}", "cursor", json_object_get(page, "next"));
        json_decref(page);
        page = nullptr;
        err = ask_registry(ret_source, "schemas", args, &page, ret_error);
        if (err == APM_OK && !take_page(ret_source, page))
            err = fail_malformed(ret_source, ret_error);
    } while (err == APM_OK && json_object_get(page, "next") != nullptr);
    json_decref(page);
    return err;
}

/* ---- from the validators ---- */

/* Consumes the arguments, which may be nullptr. */
static enum apm_err read_from_nodes(const struct schema_source *source, const char *verb,
                                    json_t *args, json_t **ret_body, struct command_error *error)
{
    *ret_body = read_answer(source->target, verb, args, error);
    return error->err;
}

static enum apm_err add_built_in(struct schema_source *source, const char *genesis_path,
                                 struct command_error *error)
{
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;
    json_t *body = nullptr;

    enum apm_err err = genesis_read_as_client(genesis_path, &genesis, &detail);
    if (err == APM_OK)
        err = kernel_schema_check(genesis, &detail);
    if (err != APM_OK)
        (void)command_fail(error, err, "%s", detail.text);
    else
        err = read_from_nodes(source, "parameters", nullptr, &body, error);
    const uint64_t rules = json_u64(json_object_get(body, "parameters"), "rules_version");
    for (uint32_t i = 0; err == APM_OK && i < n_kernel_schemas; i++) {
        const struct kernel_schema *schema = &kernel_schemas[i];
        const struct hash *digest = &genesis->digests[event_type_of(log_text(schema->type))];
        const struct schema_row row = schema_row_built_in(schema->type, schema->text, digest);
        if (!hash_is_zero(digest) && kernel_schema_rules(schema) <= rules)
            (void)add(source, &row, nullptr);
    }
    source->has_types = rules >= event_rules(EVENT_SchemaRegistered);
    json_decref(body);
    genesis_destroy(&genesis);
    return err;
}

static enum apm_err add_namespace(struct schema_source *source, const char *space,
                                  struct command_error *error)
{
    json_t *body = nullptr;
    enum apm_err err = read_from_nodes(source, "definitions",
                                       json_pack("{s:s}", "namespace", space), &body, error);
    const json_t *versions = json_object_get(body, "definitions");
    struct schema_row row;

    for (size_t i = 0; err == APM_OK && i < json_array_size(versions); i++)
        if (!schema_row_of_version(space, json_array_get(versions, i), &row) ||
            !add(source, &row, nullptr))
            err = fail_malformed(source, error);
    json_decref(body);
    return err;
}

/* Those that the key may read. */
static enum apm_err add_namespaces(struct schema_source *source, struct command_error *error)
{
    json_t *body = nullptr;
    enum apm_err err = read_from_nodes(source, "namespaces", nullptr, &body, error);
    const json_t *spaces = json_object_get(body, "namespaces");

    for (size_t i = 0; err == APM_OK && i < json_array_size(spaces); i++) {
        err = add_namespace(source, json_text(json_array_get(spaces, i), "name"), error);
        if (err == APM_ERR_DENIED)
            err = error->err = APM_OK;
    }
    json_decref(body);
    return err;
}

enum apm_err schema_source_read(const struct target *target, struct schema_source *ret_source,
                                struct command_error *ret_error)
{
    const char *node = target->node;
    const char *space = target->space;
    struct cluster cluster;

    *ret_source = (struct schema_source){.target = target};
    enum apm_err err = cluster_open(target, &cluster, ret_error);
    if (err != APM_OK)
        return err;
    uint32_t i = node != nullptr ? cluster_index_of(&cluster, node) : 0;
    if (i == cluster.n)
        return cluster_no_node(&cluster, node != nullptr ? node : "", ret_error);
    if (cluster.nodes[i].run_dir[0] != 0 && !target->needs_confirmation) {
        err = known_namespace_check(target, ret_error);
        return err == APM_OK ? schema_source_read_registry(target, nullptr, ret_source, ret_error)
                             : err;
    }

    err = add_built_in(ret_source, cluster.genesis, ret_error);
    if (err != APM_OK || !ret_source->has_types)
        return err;
    return space != nullptr ? add_namespace(ret_source, space, ret_error)
                            : add_namespaces(ret_source, ret_error);
}

void schema_source_release(struct schema_source *source)
{
    for (size_t i = 0; i < source->n; i++)
        json_decref(source->list[i].events);
    free(source->list);
    source->list = nullptr;
    source->n = 0;
}

/* ---- one of them ---- */

static int compare_with_row(const void *row, const void *listed)
{
    return schema_row_order(row, &((const struct listed_schema *)listed)->row);
}

const struct listed_schema *schema_source_find(const struct schema_source *source,
                                               const struct schema_row *row)
{
    const struct listed_schema *found =
        source->n > 0 ? bsearch(row, source->list, source->n, sizeof(*found), compare_with_row)
                      : nullptr;

    return found != nullptr && hash_eq(&found->row.id, &row->id) ? found : nullptr;
}

const struct listed_schema *schema_source_in_place_of(const struct schema_source *source,
                                                      const struct schema_row *row)
{
    for (size_t i = 0; i < source->n; i++)
        if (schema_row_has_same_place(&source->list[i].row, row))
            return &source->list[i];
    return nullptr;
}

static enum apm_err ask_registry_for(struct schema_source *source, const struct schema_row *row,
                                     json_t **ret_body, struct command_error *error)
{
    json_t *args = json_pack("{s:s, s:b}", "schema", hash_to_text(&row->id).text, "listed", 1);

    return ask_registry(source, "schema", args, ret_body, error);
}

enum apm_err schema_source_definition(struct schema_source *source, const struct schema_row *row,
                                      struct definition **ret_definition,
                                      struct command_error *ret_error)
{
    struct error_detail detail = {"it does not have the digest that it was listed with"};
    json_t *body = nullptr;
    enum apm_err err = source->is_registry
                           ? ask_registry_for(source, row, &body, ret_error)
                           : read_from_nodes(source, "definitions",
                                             json_pack("{s:s, s:s}", "namespace", row->space,
                                                       "digest", hash_to_text(&row->digest).text),
                                             &body, ret_error);
    if (err != APM_OK)
        return err;
    uint8_t *bytes = schema_row_take_definition(
        row, source->is_registry ? body : json_array_get(json_object_get(body, "definitions"), 0));
    if (bytes == nullptr ||
        definition_of_bytes(span_of(bytes, row->size), ret_definition, &detail) != APM_OK)
        err =
            command_fail(ret_error, APM_ERR_CORRUPT, "%s sent an unusable version %llu of %s: %s",
                         name_of(source), (unsigned long long)row->version, row->type, detail.text);
    free(bytes);
    json_decref(body);
    return err;
}

enum apm_err schema_source_json(struct schema_source *source, const struct schema_row *row,
                                json_t **ret_json, struct command_error *ret_error)
{
    struct definition *definition = nullptr;
    json_t *body = nullptr;
    enum apm_err err = APM_OK;

    if (row->is_registered) {
        err = schema_source_definition(source, row, &definition, ret_error);
        if (err == APM_OK)
            *ret_json = definition_json(definition);
    } else if (source->is_registry) {
        err = ask_registry_for(source, row, &body, ret_error);
        if (err == APM_OK)
            *ret_json = json_incref(json_object_get(body, "schema"));
    } else {
        *ret_json = json_loads(kernel_schema_of(row->type)->text, 0, nullptr);
    }
    definition_free(definition);
    json_decref(body);
    return err;
}

json_t *listed_schema_json(const struct listed_schema *listed)
{
    json_t *json = schema_row_json(&listed->row, listed->is_newest);

    if (listed->events != nullptr)
        (void)json_object_set(json, "events", listed->events);
    return json;
}
