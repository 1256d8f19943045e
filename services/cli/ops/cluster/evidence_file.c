#include "services/cli/ops/cluster/evidence_file.h"

#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/lineage.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned EVIDENCE_FILE_VERSION = 1;

enum apm_err evidence_add_epochs(const struct target *target, uint64_t epoch, json_t *body,
                                 struct command_error *ret_error)
{
    json_t *all = json_array();
    enum apm_err err = APM_OK;

    for (size_t n = SUCCESSION_PROOFS_MAX; n == SUCCESSION_PROOFS_MAX;) {
        json_t *page = nullptr, *args = json_pack("{s:I, s:I}", "epoch", (json_int_t)epoch, "skip",
                                                  (json_int_t)json_array_size(all));
        const struct request request = {"byzantine-monitor", "evidence_epochs", args};
        err = ask_service(target, &request, &page, ret_error);
        n = json_array_size(json_object_get(page, "proofs"));
        (void)json_array_extend(all, json_object_get(page, "proofs"));
        json_decref(page);
        json_decref(args);
    }
    (void)json_object_set_new(body, "epochs", all);
    return err;
}

static void print(const struct evidence_file *file, const json_t *epochs, struct buf *text)
{
    const struct wire_evidence *evidence = &file->evidence;
    struct hash id = evidence_id(evidence);
    const char *kind = evidence_kind_text(evidence->kind);

    buf_printf(text, "{\"apm2_evidence\":%u,\"attributable\":%s,\"chain_id\":\"",
               EVIDENCE_FILE_VERSION, evidence_is_attributable(evidence->kind) ? "true" : "false");
    buf_hex(text, span_of(evidence->chain.b, sizeof(evidence->chain.b)));
    buf_printf(text, "\",\"epoch\":%" PRIu64 ",\"fault_type\":\"%s\",\"id\":\"", evidence->epoch,
               kind != nullptr ? kind : "unknown");
    buf_hex(text, span_of(id.b, sizeof(id.b)));
    buf_printf(text,
               "\",\"round\":%" PRIu64 ",\"seq\":%" PRIu64 ",\"validator_id\":", evidence->term,
               evidence->seq);
    buf_json_string(text, log_text(file->validator_id));
    buf_text(text, ",\"record\":\"");
    buf_hex(text, span_of(file->record.data, file->record.size));
    buf_text(text, "\",\"epochs\":[");
    for (size_t i = 0; i < json_array_size(epochs); i++)
        buf_printf(text, "%s\"%s\"", i > 0 ? "," : "",
                   json_string_value(json_array_get(epochs, i)));
    buf_text(text, "]}\n");
}

static bool read_row(const json_t *row, struct evidence_file *file)
{
    const json_t *hex = json_object_get(row, "record");
    size_t size = json_string_length(hex) / 2;

    file->record.size = size;
    return size <= sizeof(file->record.data) && json_hex(hex, size, file->record.data) &&
           json_field_text(row, "validator_id", file->validator_id, sizeof(file->validator_id)) &&
           wire_decode_as(WIRE_evidence, span_of(file->record.data, size), &file->evidence) ==
               WIRE_OK;
}

bool evidence_file_write(const json_t *row, struct buf *text)
{
    struct evidence_file *file = mem_new(1, sizeof(*file));
    bool is_read = read_row(row, file);

    if (is_read)
        print(file, json_object_get(row, "epochs"), text);
    free(file);
    return is_read && !text->overflow;
}

static enum evidence_verdict check_record(const json_t *row, const struct lineage *lineage,
                                          struct evidence_file *file)
{
    if (!read_row(row, file))
        return EVIDENCE_MALFORMED;
    const struct lineage_epoch *epoch = lineage_find(lineage, file->evidence.epoch);
    if (epoch == nullptr)
        epoch = &lineage->epochs[0]; /* genesis tells whether the chain or the epoch is wrong */
    if (!lineage_is_named(epoch, file->evidence.validator, file->validator_id))
        file->validator_id[0] = 0;
    return evidence_verify(&epoch->set, span_of(file->record.data, file->record.size),
                           &file->evidence);
}

/* Hex digits may be in either case. */
static bool is_same_hex(const json_t *given, const json_t *expected)
{
    return json_is_string(given) &&
           strcasecmp(json_string_value(given), json_string_value(expected)) == 0;
}

static bool is_same_member(const char *name, const json_t *given, const json_t *expected)
{
    if (strcmp(name, "chain_id") == 0 || strcmp(name, "id") == 0 || strcmp(name, "record") == 0)
        return is_same_hex(given, expected);
    if (strcmp(name, "epochs") != 0)
        return json_equal(given, expected);
    bool is_same = json_is_array(given) && json_array_size(given) == json_array_size(expected);
    for (size_t i = 0; is_same && i < json_array_size(expected); i++)
        is_same = is_same_hex(json_array_get(given, i), json_array_get(expected, i));
    return is_same;
}

static bool is_intact(const json_t *given, const struct lineage *lineage,
                      const struct evidence_file *file)
{
    json_t *epochs = lineage_proofs(lineage, file->evidence.epoch, 0), *member = nullptr;
    const char *name = nullptr;
    struct buf anew;

    buf_init(&anew, EVIDENCE_FILE_BYTES_MAX);
    print(file, epochs, &anew);
    json_t *expected = json_loadb(buf_str(&anew), anew.size, 0, nullptr);
    bool is_same = expected != nullptr && json_object_size(given) == json_object_size(expected);
    json_object_foreach(expected, name, member)
    {
        is_same = is_same && is_same_member(name, json_object_get(given, name), member);
    }
    json_decref(expected);
    buf_release(&anew);
    json_decref(epochs);
    return is_same;
}

enum evidence_verdict evidence_file_check(const json_t *json, const struct genesis *genesis,
                                          struct evidence_file *ret_file)
{
    struct lineage lineage;

    lineage_init(&lineage, genesis);
    lineage_read(&lineage, json_object_get(json, "epochs"));
    enum evidence_verdict verdict = check_record(json, &lineage, ret_file);
    ret_file->is_intact = verdict != EVIDENCE_MALFORMED && is_intact(json, &lineage, ret_file);
    lineage_release(&lineage);
    return verdict;
}

static bool says(const json_t *row, const char *name, const char *value)
{
    const char *said = json_string_value(json_object_get(row, name));

    return said != nullptr && value != nullptr && strcmp(said, value) == 0;
}

/* A row is as good as the file that `export` would make of its record. */
static enum evidence_verdict check_row(const json_t *row, const struct lineage *lineage,
                                       struct evidence_file *file, bool *ret_is_honest)
{
    enum evidence_verdict verdict = check_record(row, lineage, file);

    if (verdict == EVIDENCE_MALFORMED)
        return verdict;
    struct hash id = evidence_id(&file->evidence);
    struct hash_text id_text = hash_to_text(&id);
    const char *given_id = json_string_value(json_object_get(row, "id"));
    *ret_is_honest = given_id != nullptr && strcasecmp(given_id, id_text.text) == 0 &&
                     says(row, "fault_type", evidence_kind_text(file->evidence.kind)) &&
                     file->validator_id[0] != 0;
    return verdict;
}

bool evidence_list_check(const json_t *list, const struct genesis *genesis,
                         struct evidence_list *ret_list)
{
    const json_t *rows = json_object_get(list, "evidence"), *row = nullptr;
    struct evidence_list result = {.n = (uint32_t)json_array_size(rows)};
    struct evidence_file *file = nullptr;
    struct lineage lineage;
    size_t i = 0;

    if (!json_is_array(rows))
        return false;
    file = mem_new(1, sizeof(*file));
    lineage_init(&lineage, genesis);
    lineage_read(&lineage, json_object_get(list, "epochs"));
    json_array_foreach(rows, i, row)
    {
        bool is_honest = false;
        enum evidence_verdict verdict = check_row(row, &lineage, file, &is_honest);
        if (verdict == EVIDENCE_PROVEN && is_honest) {
            result.n_proven++;
        } else if (verdict == EVIDENCE_NOT_ATTRIBUTABLE && is_honest) {
            result.n_sighted++;
        } else if (result.bad_why == nullptr) {
            result.bad_id = json_string_value(json_object_get(row, "id"));
            result.bad_why = verdict == EVIDENCE_PROVEN ? "the row does not match its signed record"
                                                        : evidence_verdict_text(verdict);
        }
    }
    free(file);
    lineage_release(&lineage);
    *ret_list = result;
    return true;
}
