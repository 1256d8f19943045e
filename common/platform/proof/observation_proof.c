#include "common/platform/proof/observation_proof.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/platform/json/json_show.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/platform/proof/entry_json.h"

/* A longer member is left to the JSON. */
constexpr unsigned QUOTED_BYTES_MAX = 600;

/* Programs that know these rules issue no partial proofs, apart from that of one member. A later
 * one is therefore taken for a complete proof whose "size" was removed. */
constexpr unsigned WHOLE_PROOFS_RULES = 7;

enum { BLOB_KEY, BLOB_ENTRY, BLOB_PATH, BLOB_BUCKET_PATH, N_BLOBS };

char *observation_proof_text(const char *anchor, json_t *entries, json_t *size)
{
    const char *format =
        size != nullptr ? OBSERVATION_PROOF_COMPLETE_FORMAT : OBSERVATION_PROOF_FORMAT;
    json_t *file = json_pack("{s:s, s:O*, s:O?, s:o?}", "format", format, "size", size, "entries",
                             entries, "anchor", json_loads(anchor, 0, nullptr));
    char *body = json_show(file, JSON_INDENT(2)), *text = mem_printf("%s\n", body);

    json_decref(file);
    free(body);
    return text;
}

/* RFC 9162, 2.1.3.2. False: the path has another length than its place needs. */
static bool climb(struct hash *node, uint64_t index, uint64_t n, struct span path)
{
    const struct hash *beside = (const void *)path.data;
    size_t used = 0;

    for (uint64_t last = n - 1; index < n && last > 0; index /= 2, last /= 2) {
        if (index == last && index % 2 == 0)
            continue;
        if (++used * sizeof(*beside) > path.size)
            return false;
        *node = index % 2 == 1 ? merkle_node(&beside[used - 1], node)
                               : merkle_node(node, &beside[used - 1]);
    }
    return index < n && used * sizeof(*beside) == path.size;
}

/* Decodes an entry of the file, whose key must be above `last`, and follows its paths. Release the
 * blobs in any case. */
static enum proof_verdict open_entry(const struct observation_check *check, const json_t *json,
                                     struct buf ret_blobs[N_BLOBS],
                                     struct wire_state_entry *ret_entry)
{
    static const char *const names[N_BLOBS] = {"key", "entry", "path", "bucket_path"};
    static const size_t limits[N_BLOBS] = {ENTRY_KEY_BYTES_MAX, MIB, 2u * KIB, 2u * KIB};
    bool is_read = json_object_size(json) == N_BLOBS + 2;
    uint64_t index, n;

    for (size_t i = 0; i < N_BLOBS; i++) {
        buf_init(&ret_blobs[i], limits[i]);
        is_read &= proof_base64_read(json_object_get(json, names[i]), &ret_blobs[i]);
    }
    const struct span key = buf_span(&ret_blobs[BLOB_KEY]),
                      bytes = buf_span(&ret_blobs[BLOB_ENTRY]);
    if (!is_read || entry_key_cmp(entry_key_span(&check->last), key) >= 0 ||
        !json_field_u64(json, "index", PROOF_NUMBER_MAX, &index) ||
        !json_field_u64(json, "leaves", PROOF_NUMBER_MAX, &n))
        return PROOF_MALFORMED;
    struct hash node = entry_leaf(key, bytes);
    if (!climb(&node, index, n, buf_span(&ret_blobs[BLOB_PATH])) ||
        !climb(&node, entry_bucket(key), ENTRY_BUCKETS, buf_span(&ret_blobs[BLOB_BUCKET_PATH])) ||
        !hash_eq(&node, &check->state))
        return PROOF_NOT_INCLUDED;
    return wire_decode_as(WIRE_state_entry, bytes, ret_entry) == WIRE_OK ? PROOF_VALID
                                                                         : PROOF_OTHER_CONTENT;
}

static void release_blobs(struct buf blobs[N_BLOBS])
{
    for (size_t i = 0; i < N_BLOBS; i++)
        buf_release(&blobs[i]);
}

bool observation_check_begin(const json_t *of_anchor, struct observation_check *ret_check)
{
    const json_t *event =
        json_array_get(json_object_get(json_object_get(of_anchor, "content"), "events"), 0);
    const json_t *anchor = json_object_get(event, "payload"),
                 *record = json_object_get(of_anchor, "record");

    *ret_check = (struct observation_check){.anchor = json_u64(anchor, "number"),
                                            .time_ms = json_u64(anchor, "time_ms")};
    return strcmp(json_text(event, "type"), event_info(EVENT_ObservationsAnchored)->name) == 0 &&
           strcmp(json_text(record, "outcome"), "APPLIED") == 0 &&
           json_u64(record, "position") == 0 && ret_check->time_ms <= PROOF_TIME_MAX_MS &&
           json_field_hex(anchor, "state", sizeof(ret_check->state), &ret_check->state);
}

static enum proof_verdict take_size(struct observation_check *check, struct span key,
                                    uint64_t count)
{
    struct wire_state_entry names;
    struct entry_key values;

    entry_key_set(&values, key);
    values.bytes[0] = RANGE_VALUE;
    if (key.data[0] != RANGE_SIZE || entry_key_names(key, &names) != key.size ||
        !span_begins_with(entry_key_span(&values), entry_key_span(&check->prefix)))
        return PROOF_OTHER_CONTENT;
    check->prefix = values;
    check->n_expected = count;
    return PROOF_VALID;
}

enum proof_verdict observation_check_size(struct observation_check *check, const json_t *size)
{
    struct wire_state_entry entry;
    struct buf blobs[N_BLOBS];
    enum proof_verdict verdict = open_entry(check, size, blobs, &entry);

    if (verdict == PROOF_VALID)
        verdict = take_size(check, buf_span(&blobs[BLOB_KEY]), entry.count);
    release_blobs(blobs);
    return verdict;
}

static void add_amount(struct observation_check *check, const struct wire_state_entry *entry)
{
    json_t *value = entry_value_json(entry);
    const json_int_t amount = json_integer_value(value);

    if (amount >= 0)
        check->increases = entry_sum(check->increases, (uint64_t)amount);
    else
        check->decreases = entry_sum(check->decreases, -(uint64_t)amount);
    json_decref(value);
}

/* Only the key that an entry competes for holds a value, and no other range does. */
static enum proof_verdict take_value(struct observation_check *check, struct span key,
                                     const struct wire_state_entry *entry)
{
    const enum fold_rule rule = fold_rule_of(entry->kind);
    struct entry_key own;

    entry_key_value(&own, entry);
    if (!span_eq(key, entry_key_span(&own)) || entry->total > INT64_MAX)
        return PROOF_OTHER_CONTENT;
    if (!span_begins_with(key, entry_key_span(&check->prefix)))
        return PROOF_INCOMPLETE;
    struct entry_key object;
    entry_key_object(&object, RANGE_VALUE, entry);
    check->has_several_kinds |=
        check->n_entries > 0 &&
        !span_begins_with(entry_key_span(&check->last), entry_key_span(&object));
    check->last = own;
    check->n_entries++;
    check->has_parts |= rule == FOLD_SET || rule == FOLD_COUNTER;
    if (rule == FOLD_COUNTER)
        add_amount(check, entry);
    return PROOF_VALID;
}

enum proof_verdict observation_check_entries(struct observation_check *check, const json_t *entries,
                                             json_t *proven)
{
    enum proof_verdict verdict = PROOF_VALID;

    for (size_t i = 0; verdict == PROOF_VALID && i < json_array_size(entries); i++) {
        struct wire_state_entry entry;
        struct buf blobs[N_BLOBS];
        verdict = open_entry(check, json_array_get(entries, i), blobs, &entry);
        if (verdict == PROOF_VALID)
            verdict = take_value(check, buf_span(&blobs[BLOB_KEY]), &entry);
        if (verdict == PROOF_VALID && proven != nullptr)
            json_array_append_new(proven, entry_json(&entry));
        release_blobs(blobs);
    }
    return verdict;
}

/* ---- a whole file ---- */

static bool is_complete(const json_t *file)
{
    return strcmp(json_text(file, "format"), OBSERVATION_PROOF_COMPLETE_FORMAT) == 0;
}

bool observation_proof_has_format(const json_t *file)
{
    return is_complete(file) || strcmp(json_text(file, "format"), OBSERVATION_PROOF_FORMAT) == 0;
}

/* The keys rise and share the prefix, so the right number of entries can only be all of them. */
static enum proof_verdict check_file(const json_t *file, const json_t *of_anchor,
                                     struct observation_check *check, json_t *proven)
{
    const json_t *entries = json_object_get(file, "entries");
    enum proof_verdict verdict = PROOF_VALID;

    if (json_object_size(file) != (is_complete(file) ? 4 : 3) || json_array_size(entries) == 0)
        return PROOF_MALFORMED;
    if (!observation_check_begin(of_anchor, check))
        return PROOF_OTHER_CONTENT;
    if (is_complete(file))
        verdict = observation_check_size(check, json_object_get(file, "size"));
    if (verdict == PROOF_VALID)
        verdict = observation_check_entries(check, entries, proven);
    return verdict == PROOF_VALID && is_complete(file) && check->n_entries != check->n_expected
               ? PROOF_INCOMPLETE
               : verdict;
}

/* Adds what a complete proof shows to the report, and to its sentence. */
static void describe_whole(const struct observation_check *check, bool is_counter, json_t *report,
                           struct buf *out)
{
    const json_int_t up = (json_int_t)check->increases, down = (json_int_t)check->decreases;

    if (is_counter) {
        buf_printf(out, " had the total %" JSON_INTEGER_FORMAT " at", up - down);
        json_object_update_new(report, json_pack("{s:I, s:I, s:I}", "total", up - down, "increases",
                                                 up, "decreases", down));
    } else {
        buf_printf(out, " had exactly %" PRIu64 " member%s at", check->n_entries,
                   check->n_entries == 1 ? "" : "s");
        json_object_set_new(report, "members", json_integer((json_int_t)check->n_entries));
    }
}

static void describe_member(const json_t *member, struct buf *out)
{
    char *text = json_show(member, JSON_COMPACT);

    if (text != nullptr && strlen(text) <= QUOTED_BYTES_MAX)
        buf_printf(out, ", with the member %s,", text);
    free(text);
}

static bool has_rule(const json_t *entry, enum fold_rule rule)
{
    return strcmp(json_text(entry, "rule"), fold_rule_name(rule)) == 0;
}

/* Entries of a set or a counter without their number. One member of a set is a claim of its own. */
static bool is_partial(const struct observation_check *check, const json_t *first)
{
    return check->has_parts && check->n_expected == 0 &&
           (check->n_entries > 1 || !has_rule(first, FOLD_SET));
}

static void describe(const struct observation_check *check, const json_t *first, json_t *report)
{
    const bool is_whole = check->n_expected > 0;
    struct buf out;

    buf_init(&out, 4u * KIB);
    buf_printf(&out, "%s: %s of %s in namespace %s",
               is_partial(check, first) ? "valid as a part, which proves no total and no whole set"
                                        : "valid",
               json_text(first, "kind"), json_text(first, "id"), json_text(first, "namespace"));
    if (is_whole)
        describe_whole(check, has_rule(first, FOLD_COUNTER), report, &out);
    else if (check->n_entries > 1)
        buf_printf(&out, ", with %" PRIu64 " more,", check->n_entries - 1);
    else if (has_rule(first, FOLD_SET))
        describe_member(json_object_get(first, "value"), &out);
    buf_printf(&out, "%s anchor %" PRIu64, is_whole ? "" : " was observed by", check->anchor);
    proof_say_time(&out, " of ", check->time_ms);
    buf_printf(&out, ", say the validators of epoch %" PRIu64 "; --json shows the values",
               json_u64(report, "epoch"));
    if (check->has_parts)
        json_object_set_new(report, "complete", json_boolean(is_whole));
    json_object_update_new(report, json_pack("{s:s, s:{s:I, s:I}}", "sentence", buf_str(&out),
                                             "anchor", "number", (json_int_t)check->anchor,
                                             "time_ms", (json_int_t)check->time_ms));
    buf_release(&out);
}

json_t *observation_proof_report(const json_t *file, json_t *of_anchor, uint64_t rules)
{
    struct observation_check check;

    if (!json_flag(of_anchor, "valid"))
        return of_anchor;
    json_t *proven = json_array();
    enum proof_verdict verdict = check_file(file, of_anchor, &check, proven);
    if (verdict == PROOF_VALID && rules >= WHOLE_PROOFS_RULES &&
        is_partial(&check, json_array_get(proven, 0)))
        verdict = PROOF_INCOMPLETE;
    if (verdict != PROOF_VALID) {
        json_decref(proven);
        json_decref(of_anchor);
        return proof_report_invalid(
            verdict, verdict == PROOF_MALFORMED
                         ? "a member or an entry is missing, unknown, repeated or out of order"
                         : "");
    }
    describe(&check, json_array_get(proven, 0), of_anchor);
    json_object_set_new(of_anchor, "observations", proven);
    json_object_del(of_anchor, "content");
    return of_anchor;
}
