/* What operators and other nodes ask. An answer includes what was committed before its question,
 * unless consensus or the database is too slow to tell. */
#include "services/schema-registry/registry.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/admin_json.h"
#include "common/pure/base/hash.h"

constexpr unsigned FOLLOWER_PATIENCE_MS = 1000;
constexpr unsigned KEEPER_PATIENCE_MS = 500;
constexpr unsigned CHECK_PATIENCE_MS = 30000;
/* A row has at most 3 KiB, and an answer may have a MiB. */
constexpr unsigned PAGE_ROWS = 256;

static enum apm_err refuse(enum apm_err err, const char *message, const char *hint,
                           struct buf *ret_body)
{
    admin_error_body(ret_body, message, hint);
    return err;
}

/* ---- answers ---- */

/* The cursor names the last row of the page before. All built-in schemas are on the first. */
static size_t page_start(const struct catalogue *catalogue, const json_t *cursor)
{
    struct schema_row last = {.is_registered = true};
    size_t i = 0;

    if (json_field_text(cursor, "namespace", last.space, sizeof(last.space)) &&
        json_field_u64(cursor, "seq", INT64_MAX, &last.seq))
        while (i < catalogue->n && schema_row_order(&catalogue->entries[i]->row, &last) <= 0)
            i++;
    return i;
}

static enum apm_err answer_schemas(struct registry *registry, const json_t *args,
                                   struct buf *ret_body)
{
    const struct catalogue *catalogue = &registry->catalogue;
    json_t *list = json_array();
    size_t i = page_start(catalogue, json_object_get(args, "cursor"));

    while (i < catalogue->n && json_array_size(list) < PAGE_ROWS)
        (void)json_array_append_new(list, catalogue_row_json(catalogue, i++));
    json_t *body = json_pack("{s:o, s:b, s:I, s:o}", "schemas", list, "stored",
                             keeper_is_complete(&registry->keeper), "n_stored",
                             (json_int_t)registry->keeper.n_stored, "chain",
                             json_of_hex(catalogue->chain.b, sizeof(catalogue->chain.b)));
    (void)json_object_set_new(body, "has_loss", json_boolean(registry->keeper.has_loss));
    if (i < catalogue->n) {
        const struct schema_row *last = &catalogue->entries[i - 1]->row;
        (void)json_object_set_new(
            body, "next",
            json_pack("{s:s, s:I}", "namespace", last->space, "seq", (json_int_t)last->seq));
    }
    return admin_body(body, ret_body);
}

/* By its digest or id in hex, or by its type, which means the newest version. `n`: there is none.
 */
static size_t find(const struct catalogue *catalogue, const char *name)
{
    struct hash digest;
    bool is_digest = hex_decode(name, sizeof(digest.b), digest.b);

    for (size_t i = catalogue->n; i-- > 0;) {
        const struct schema_row *row = &catalogue->entries[i]->row;
        if (is_digest ? hash_eq(&digest, &row->digest) || hash_eq(&digest, &row->id)
                      : strcmp(name, row->type) == 0)
            return i;
    }
    return catalogue->n;
}

static enum apm_err answer_schema(struct registry *registry, const json_t *args,
                                  struct buf *ret_body)
{
    const struct catalogue *catalogue = &registry->catalogue;
    const char *name = json_string_value(json_object_get(args, "schema"));

    if (name == nullptr)
        return refuse(APM_ERR_BAD_INPUT, "schema: a type or a digest of 64 hex digits is needed",
                      nullptr, ret_body);
    size_t i = find(catalogue, name);
    if (i == catalogue->n)
        return refuse(APM_ERR_NOT_FOUND, "no schema with this type or digest is in force",
                      "apm2 schema list", ret_body);
    const struct catalogue_entry *entry = catalogue->entries[i];
    json_t *body = catalogue_row_json(catalogue, i);
    (void)json_object_set_new(body, "schema", catalogue_schema_json(entry));
    if (entry->bytes != nullptr)
        schema_row_put_definition(body, span_of(entry->bytes, entry->row.size));
    return admin_body(body, ret_body);
}

static enum apm_err answer_renewed(struct registry *registry, const json_t *, struct buf *ret_body)
{
    const struct keeper *keeper = &registry->keeper;

    if (!store_is_up(keeper->store) || keeper->is_checking || keeper->wants_check)
        return refuse(APM_ERR_BUSY, "the registry's database is away, or being checked",
                      "apm2 doctor", ret_body);
    return admin_body(json_pack("{s:I, s:I, s:I}", "in_force", (json_int_t)registry->catalogue.n,
                                "stored", (json_int_t)keeper->n_stored, "new",
                                (json_int_t)keeper->n_new),
                      ret_body);
}

/* The caller has had the row confirmed by f + 1 validators. */
static enum apm_err query_adopt(void *state, struct span args, struct buf *ret_body)
{
    struct registry *registry = state;
    json_t *json = admin_args(args);
    struct schema_row row;
    bool is_added = schema_row_read(json, &row);

    if (is_added) {
        uint8_t *bytes = row.is_registered ? schema_row_take_definition(&row, json) : nullptr;
        is_added = (bytes != nullptr || !row.is_registered) &&
                   catalogue_add(&registry->catalogue, &row, span_of(bytes, row.size));
        free(bytes);
    }
    json_decref(json);
    if (!is_added)
        return refuse(APM_ERR_REJECTED,
                      "the schema does not match its digest, or this program cannot read it",
                      nullptr, ret_body);
    LOG_INFO("schema_copied", F_STR("namespace", row.space), F_STR("type", row.type),
             F_U64("version", row.version));
    return admin_body(json_object(), ret_body);
}

/* ---- waiting ---- */

static void finish(struct registry *registry, struct waiting_query *query)
{
    struct buf body;

    buf_init(&body, JSON_BYTES_MAX);
    enum apm_err err = query->answer(registry, query->args, &body);
    admin_answer(registry->env->admin, query->ticket, err, buf_span(&body));
    buf_release(&body);
    json_decref(query->args);
    *query = (struct waiting_query){.answer = nullptr};
}

/* Further pages, and what a list has just named, need no news. */
static bool is_follow_up(const json_t *args)
{
    return json_object_get(args, "cursor") != nullptr ||
           json_is_true(json_object_get(args, "listed"));
}

static void begin(struct registry *registry, struct waiting_query query)
{
    struct waiting_query *place = nullptr;

    for (size_t i = 0; i < N_ELEMENTS(registry->waiting); i++)
        if (registry->waiting[i].answer == nullptr)
            place = &registry->waiting[i];
    if (place == nullptr || is_follow_up(query.args)) {
        finish(registry, &query);
        return;
    }
    query.pass = follower_hurry(&registry->follower);
    query.until_ms = clock_mono_ms() + FOLLOWER_PATIENCE_MS;
    *place = query;
}

static void advance(struct registry *registry, struct waiting_query *query, uint64_t now_ms)
{
    if (query->round == 0) {
        if (registry->follower.n_ended < query->pass && now_ms < query->until_ms)
            return;
        query->round = keeper_hurry(&registry->keeper, query->wants_check);
        query->until_ms = now_ms + (query->wants_check ? CHECK_PATIENCE_MS : KEEPER_PATIENCE_MS);
    }
    if (registry->keeper.n_ended >= query->round || now_ms >= query->until_ms ||
        !store_is_up(registry->keeper.store))
        finish(registry, query);
}

void queries_turn(struct registry *registry, uint64_t now_ms)
{
    for (size_t i = 0; i < N_ELEMENTS(registry->waiting); i++)
        if (registry->waiting[i].answer != nullptr)
            advance(registry, &registry->waiting[i], now_ms);
}

uint64_t queries_deadline_ms(const struct registry *registry)
{
    uint64_t first_ms = CLOCK_NEVER;

    for (size_t i = 0; i < N_ELEMENTS(registry->waiting); i++) {
        const struct waiting_query *query = &registry->waiting[i];
        bool is_ready = query->round != 0 && registry->keeper.n_ended >= query->round;
        uint64_t due_ms = is_ready ? 0 : query->until_ms;
        if (query->answer != nullptr && due_ms < first_ms)
            first_ms = due_ms;
    }
    return first_ms;
}

void queries_stop(struct registry *registry)
{
    for (size_t i = 0; i < N_ELEMENTS(registry->waiting); i++)
        json_decref(registry->waiting[i].args);
}

/* ---- the table ---- */

static void query_schemas(void *state, uint64_t ticket, struct span args)
{
    begin(state, (struct waiting_query){
                     .answer = answer_schemas, .ticket = ticket, .args = admin_args(args)});
}

static void query_schema(void *state, uint64_t ticket, struct span args)
{
    begin(state, (struct waiting_query){
                     .answer = answer_schema, .ticket = ticket, .args = admin_args(args)});
}

static void query_offer(void *state, uint64_t ticket, struct span args)
{
    json_t *json = admin_args(args);
    bool is_one = json_object_get(json, "schema") != nullptr;

    begin(state, (struct waiting_query){.answer = is_one ? answer_schema : answer_schemas,
                                        .ticket = ticket,
                                        .args = json});
}

static void query_renew(void *state, uint64_t ticket, struct span)
{
    begin(state,
          (struct waiting_query){.answer = answer_renewed, .ticket = ticket, .wants_check = true});
}

const struct admin_query registry_queries[] = {
    {"schemas", "all versions of all schemas, in pages", nullptr, query_schemas},
    {"schema", "one schema, in full", nullptr, query_schema},
    {"offer", "either of the two, for another node", nullptr, query_offer},
    {"renew", "checks the table of schemas, and writes again what it lacks", nullptr, query_renew},
    {"adopt", "takes a schema that was copied from a peer", query_adopt, nullptr},
    {nullptr, nullptr, nullptr, nullptr},
};
