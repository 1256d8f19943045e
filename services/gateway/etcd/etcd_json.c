#include "services/gateway/etcd/etcd_json.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/gateway/etcd/etcd_rows.h"

static void begin(struct etcd_json *json, const char *name)
{
    struct buf *text = &json->text;

    if (text->size > 0 && strchr("{[\n", text->data[text->size - 1]) == NULL)
        buf_char(text, ',');
    if (name == NULL)
        return;
    buf_char(text, '"');
    buf_text(text, name);
    buf_text(text, "\":");
}

void etcd_json_open(struct etcd_json *json, const char *name, char bracket)
{
    begin(json, name);
    buf_char(&json->text, bracket);
}

void etcd_json_close(struct etcd_json *json, char bracket)
{
    buf_char(&json->text, bracket);
}

void etcd_json_number(struct etcd_json *json, const char *name, int64_t number)
{
    if (number == 0)
        return;
    begin(json, name);
    buf_printf(&json->text, "\"%" PRId64 "\"", number);
}

void etcd_json_id(struct etcd_json *json, const char *name, uint64_t id)
{
    begin(json, name);
    buf_printf(&json->text, "\"%" PRIu64 "\"", id);
}

void etcd_json_flag(struct etcd_json *json, const char *name, bool flag)
{
    if (!flag)
        return;
    begin(json, name);
    buf_text(&json->text, "true");
}

void etcd_json_text(struct etcd_json *json, const char *name, const char *text)
{
    begin(json, name);
    buf_json_string(&json->text, log_text(text));
}

static void put_bytes(struct etcd_json *json, const char *name, struct span bytes)
{
    size_t size = sodium_base64_encoded_len(bytes.size, sodium_base64_VARIANT_ORIGINAL);

    if (bytes.size == 0)
        return;
    begin(json, name);
    buf_char(&json->text, '"');
    char *room = (char *)buf_reserve(&json->text, size);
    if (room == NULL) {
        json->text.overflow = true;
        return;
    }
    (void)sodium_bin2base64(room, size, bytes.data, bytes.size, sodium_base64_VARIANT_ORIGINAL);
    buf_grow(&json->text, size - 1);
    buf_char(&json->text, '"');
}

void etcd_json_key(struct etcd_json *json, const char *name, const char *object_name)
{
    uint8_t key[ETCD_NAME_MAX];

    put_bytes(json, name, span_of(key, etcd_name_to_key(json->prefix, object_name, key)));
}

void etcd_json_object(struct etcd_json *json, const char *name, const struct apm2_object *object,
                      bool has_value)
{
    etcd_json_open(json, name, '{');
    etcd_json_key(json, "key", object->name);
    etcd_json_number(json, "create_revision", (int64_t)object->created_revision);
    etcd_json_number(json, "mod_revision", (int64_t)object->revision);
    etcd_json_number(json, "version", (int64_t)object->n_changes);
    if (has_value)
        put_bytes(json, "value", span_of(object->value, object->value_size));
    etcd_json_number(json, "lease", etcd_name_to_lease(json->prefix, object->lease));
    etcd_json_close(json, '}');
}

void etcd_json_header(struct etcd_json *json, uint64_t revision)
{
    etcd_json_open(json, "header", '{');
    etcd_json_id(json, "cluster_id", json->cluster_id);
    etcd_json_id(json, "member_id", json->member_id);
    if (revision != ETCD_NO_REVISION)
        etcd_json_id(json, "revision", revision);
    etcd_json_id(json, "raft_term", ETCD_RAFT_TERM);
    etcd_json_close(json, '}');
}

/* ---- the key-value store ---- */

struct response {
    struct etcd_json *json;
    const struct etcd_plan *plan;
    uint64_t revision;
};

static void put_list(struct etcd_json *json, const char *name, const struct etcd_rows *rows,
                     bool has_values)
{
    if (rows->n == 0)
        return;
    etcd_json_open(json, name, '[');
    for (size_t i = 0; i < rows->n && !json->text.overflow; i++)
        etcd_json_object(json, NULL, rows->list[i], has_values);
    etcd_json_close(json, ']');
}

static void put_leaf(const struct response *response, const struct etcd_op *op)
{
    struct etcd_json *json = response->json;

    if (op->taken.read == NULL)
        return;
    struct etcd_rows rows = {.list =
                                 mem_new(op->taken.read->n + APM2_CHANGES_MAX, sizeof(*rows.list))};
    etcd_rows_select(response->plan, op, response->revision, &rows);
    if (op->kind == ETCD_OP_GET) {
        put_list(json, "kvs", &rows, !op->get.is_keys_only);
        etcd_json_flag(json, "more", rows.has_more);
        etcd_json_number(json, "count", (int64_t)rows.count);
    } else if (op->kind == ETCD_OP_DELETE) {
        etcd_json_number(json, "deleted", (int64_t)rows.n);
        if (op->wants_previous)
            put_list(json, "prev_kvs", &rows, true);
    } else if (op->wants_previous && rows.n > 0) {
        etcd_json_object(json, "prev_kv", rows.list[0], true);
    }
    free(rows.list);
}

static void put_members(const struct response *response, const struct etcd_op *op);

/* Operations before the request's first change stand at the revision before its write. */
static void put_nested(const struct response *response, const struct etcd_op *op)
{
    static const char *const names[] = {
        [ETCD_OP_GET] = "response_range",
        [ETCD_OP_PUT] = "response_put",
        [ETCD_OP_DELETE] = "response_delete_range",
        [ETCD_OP_TXN] = "response_txn",
    };
    struct etcd_json *json = response->json;
    bool is_before = response->plan->n_changes > 0 && op->taken.n_after == 0;

    etcd_json_open(json, NULL, '{');
    etcd_json_open(json, names[op->kind], '{');
    etcd_json_open(json, "header", '{');
    if (op->kind != ETCD_OP_TXN)
        etcd_json_id(json, "revision", response->revision - is_before);
    etcd_json_close(json, '}');
    put_members(response, op);
    etcd_json_close(json, '}');
    etcd_json_close(json, '}');
}

static void put_members(const struct response *response, const struct etcd_op *op)
{
    const struct etcd_branch *branch =
        op->taken.has_succeeded ? &op->txn.success : &op->txn.failure;
    struct etcd_json *json = response->json;

    if (op->kind != ETCD_OP_TXN) {
        put_leaf(response, op);
        return;
    }
    etcd_json_flag(json, "succeeded", op->taken.has_succeeded);
    if (branch->n == 0)
        return;
    etcd_json_open(json, "responses", '[');
    for (size_t i = 0; i < branch->n && !json->text.overflow; i++)
        put_nested(response, &branch->ops[i]);
    etcd_json_close(json, ']');
}

void etcd_json_response(struct etcd_json *json, const struct etcd_plan *plan,
                        const struct etcd_op *request, uint64_t revision)
{
    etcd_json_open(json, NULL, '{');
    etcd_json_header(json, revision);
    put_members(&(struct response){json, plan, revision}, request);
    etcd_json_close(json, '}');
}

/* ---- errors ---- */

void etcd_json_error(struct etcd_json *json, const struct etcd_error *error, bool is_in_stream)
{
    const struct etcd_error_row *row = etcd_error_row(error->kind);
    bool takes_detail = row->text[0] != 0 && row->text[strlen(row->text) - 1] == ' ';
    char *message = mem_printf("%s%s", row->text, takes_detail ? error->detail : "");

    etcd_json_open(json, NULL, '{');
    if (is_in_stream)
        etcd_json_open(json, "error", '{');
    else
        etcd_json_text(json, "error", message);
    etcd_json_text(json, "message", message);
    if (is_in_stream)
        buf_printf(&json->text, ",\"grpc_code\":%u,\"http_code\":%u", row->code, row->status);
    else
        buf_printf(&json->text, ",\"code\":%u", row->code);
    if (!takes_detail && error->detail[0] != 0)
        etcd_json_text(json, "hint", error->detail);
    buf_text(&json->text, is_in_stream ? "}}" : "}");
    free(message);
}
