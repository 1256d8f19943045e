#include "services/libapm2/observe/report_build.h"

#include <sodium.h>
#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_input.h"
#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/log.h"
#include "common/pure/observe/entry.h"
#include "services/libapm2/base/failure.h"

/* Leaves room for indentation and escapes. */
#define JSON_INPUT_BYTES_MAX (64u * (size_t)OBSERVATION_BYTES_MAX)
#define TOO_LARGE_TEXT "a report has at most 1 MiB, and with a file of that size 3 KiB beside it"

static_assert(APM2_REPORT_ITEMS_MAX == SIGNED_REPORT_ITEMS_MAX &&
                  APM2_FILE_BYTES_MAX == OBSERVATION_FILE_BYTES_MAX &&
                  (int)APM2_OBSERVE_REMOVE == REPORT_REMOVE &&
                  (int)APM2_OBSERVE_SUBTRACT == REPORT_SUBTRACT,
              "as apm2_observe.h says");

static enum apm_err describe_file(const struct apm2_observation *item, json_t *value,
                                  struct error_detail *detail)
{
    uint8_t digest[crypto_hash_sha256_BYTES];

    if (item->file_size > APM2_FILE_BYTES_MAX)
        return explain(detail, APM_ERR_TOO_LARGE,
                       "file: has more than 1 MiB; record its hash, size and location instead");
    if (!json_is_object(value))
        return explain(detail, APM_ERR_BAD_INPUT, "value: beside a file, it must be an object");
    (void)crypto_hash_sha256(digest, item->file, item->file_size);
    json_object_set_new(value, "sha256", json_of_hex(digest, sizeof(digest)));
    json_object_set_new(value, "size", json_integer((json_int_t)item->file_size));
    return APM_OK;
}

enum apm_err report_encode_value(const struct apm2_observation *item, struct buf *bytes,
                                 struct error_detail *detail)
{
    const struct span text =
        log_text(item->json == nullptr && item->file != nullptr ? "{}" : item->json);
    json_t *value =
        report_op_is_amount(item->op) ? json_integer((json_int_t)item->amount) : nullptr;
    struct error_detail cause = {"too long"};
    enum apm_err err = APM_OK;

    if (value == nullptr && item->json == nullptr && item->file == nullptr)
        return APM_OK;
    if (value == nullptr)
        err = text.size > JSON_INPUT_BYTES_MAX
                  ? APM_ERR_TOO_LARGE
                  : json_input_parse(text, JSON_INPUT_SCALAR | JSON_INPUT_DENSE | JSON_INPUT_NUL,
                                     &value, &cause);
    if (err != APM_OK)
        return explain(detail, err, "the value is %s", cause.text);
    if (item->file != nullptr)
        err = describe_file(item, value, detail);
    json_sort_members(value);
    if (err == APM_OK && msgpack_of_json(value, bytes) != APM_OK)
        err = explain(detail, APM_ERR_TOO_LARGE,
                      "the value has more than 64 KiB, or is too deep: report it as a file");
    json_decref(value);
    return err;
}

static enum apm_err add_item(const struct apm2_observation *item, struct buf scratch[2],
                             struct buf *items, struct error_detail *detail)
{
    buf_clear(&scratch[0]);
    const enum apm_err err = report_encode_value(item, &scratch[0], detail);
    const struct wire_reported reported = {
        item->op, log_text(item->kind), log_text(item->id), buf_span(&scratch[0]),
        span_of(item->file, item->file != nullptr ? item->file_size : 0)};

    if (err != APM_OK)
        return err;
    /* An empty kind, as from a variable that is not set, must not remove all kinds. */
    const char *flaw = item->kind != nullptr && item->kind[0] == 0 ? "kind: is empty"
                                                                   : report_item_flaw(&reported);
    if (flaw != nullptr)
        return explain(detail, APM_ERR_BAD_INPUT, "%s", flaw);
    const size_t max = wire_encoded_max(WIRE_reported, &reported);
    uint8_t *out = buf_reserve(&scratch[1], max);
    const struct span bytes = span_of(out, wire_encode(WIRE_reported, &reported, out, max));
    struct writer writer = writer_of(buf_reserve(items, max + 8), max + 8);
    writer_bin(&writer, bytes);
    buf_grow(items, writer.size);
    return items->size <= SIGNED_REPORT_BYTES_MAX
               ? APM_OK
               : explain(detail, APM_ERR_TOO_LARGE, TOO_LARGE_TEXT);
}

bool report_build(const struct apm2_report *report, struct built_report *ret_built,
                  struct apm2_error_detail *ret_detail)
{
    struct buf scratch[2] = {{.max = OBSERVATION_BYTES_MAX}, {.max = FRAME_BYTES_MAX}};
    struct error_detail detail, numbered;
    enum apm_err err = APM_OK;

    *ret_built = (struct built_report){.items.max = FRAME_BYTES_MAX};
    if (report->size < offsetof(struct apm2_report, before_ms))
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "size: set it to sizeof(struct apm2_report)");
    if (report->n_items == 0 || report->n_items > APM2_REPORT_ITEMS_MAX)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a report has 1 to 1000 items");
    for (; err == APM_OK && ret_built->n < report->n_items; ret_built->n++) {
        const struct apm2_observation *item = &report->items[ret_built->n];
        err = report->before_ms == 0 || item->op == APM2_OBSERVE_REMOVE
                  ? add_item(item, scratch, &ret_built->items, &detail)
                  : explain(&detail, APM_ERR_BAD_INPUT, "before_ms: is only for removals");
        ret_built->removes |= item->op == APM2_OBSERVE_REMOVE;
        ret_built->writes |= item->op != APM2_OBSERVE_REMOVE;
        ret_built->has_amounts |= report_op_is_amount(item->op);
    }
    buf_release(&scratch[0]);
    buf_release(&scratch[1]);
    if (err == APM_OK)
        return true;
    (void)explain(&numbered, err, "item %u: %s", ret_built->n, detail.text);
    return apm2_fail(ret_detail, err, report->n_items > 1 ? numbered.text : detail.text);
}

bool report_assemble(const struct apm2_report *report, const struct built_report *built,
                     struct wire_signed_report head, struct buf *ret_bytes,
                     struct apm2_error_detail *ret_detail)
{
    head.space = log_text(report->space);
    head.instance = log_text(report->instance);
    head.writer = report->request_id != nullptr ? hash64_of(log_text(report->request_id)) << 1
                                                : head.writer | 1;
    head.items = (struct blobs){.n = built->n, .raw = buf_span(&built->items)};
    buf_init(ret_bytes, FRAME_BYTES_MAX);
    if (!feed_text_is_valid(head.space, ID_BYTES_MAX, false))
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "namespace: is not the name of one");
    if (report->instance != nullptr &&
        (head.instance.size == 0 || head.instance.size > ID_BYTES_MAX ||
         !feed_id_is_valid(head.instance)))
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "instance: must be 1 to 64 printable ASCII characters, without spaces");
    if (report->request_id != nullptr && report->request_id[0] == 0)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "the request id is empty");
    const size_t max = wire_encoded_max(WIRE_signed_report, &head);
    buf_grow(ret_bytes, wire_encode(WIRE_signed_report, &head, buf_reserve(ret_bytes, max), max));
    return ret_bytes->size <= SIGNED_REPORT_BYTES_MAX ||
           apm2_fail(ret_detail, APM_ERR_TOO_LARGE, TOO_LARGE_TEXT);
}
