#include "common/platform/proof/observation_proof.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/platform/json/json_show.h"
#include "common/platform/json/json_field.h"
#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/mem.h"
#include "common/platform/proof/entry_json.h"

char *observation_proof_text(const char *anchor, json_t *entries)
{
    json_t *file = json_pack("{s:s, s:O?, s:o?}", "format", OBSERVATION_PROOF_FORMAT, "entries",
                             entries, "anchor", json_loads(anchor, 0, NULL));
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

/* Only the key that an entry competes for holds a value, and no other range does. */
static enum proof_verdict check_entry(const json_t *json, const struct hash *state,
                                      const struct buf blobs[4], json_t *proven)
{
    const struct span key = buf_span(&blobs[0]);
    struct hash node = entry_leaf(key, buf_span(&blobs[1]));
    struct wire_state_entry entry;
    struct entry_key own;
    uint64_t index, n;

    if (json_object_size(json) != 6 || !json_field_u64(json, "index", PROOF_NUMBER_MAX, &index) ||
        !json_field_u64(json, "leaves", PROOF_NUMBER_MAX, &n))
        return PROOF_MALFORMED;
    if (!climb(&node, index, n, buf_span(&blobs[2])) ||
        !climb(&node, entry_bucket(key), ENTRY_BUCKETS, buf_span(&blobs[3])) ||
        !hash_eq(&node, state))
        return PROOF_NOT_INCLUDED;
    if (wire_decode_as(WIRE_state_entry, buf_span(&blobs[1]), &entry) != WIRE_OK)
        return PROOF_OTHER_CONTENT;
    entry_key_value(&own, &entry);
    if (!span_eq(key, entry_key_span(&own)))
        return PROOF_OTHER_CONTENT;
    json_array_append_new(proven, entry_json(&entry));
    return PROOF_VALID;
}

static enum proof_verdict check_entries(const json_t *entries, const struct hash *state,
                                        json_t *proven)
{
    static const char *const names[] = {"key", "entry", "path", "bucket_path"};
    enum proof_verdict verdict = json_array_size(entries) > 0 ? PROOF_VALID : PROOF_MALFORMED;
    struct entry_key last = {.size = 0};

    for (size_t i = 0; verdict == PROOF_VALID && i < json_array_size(entries); i++) {
        const json_t *json = json_array_get(entries, i);
        struct buf blobs[] = {
            {.max = ENTRY_KEY_BYTES_MAX}, {.max = MIB}, {.max = 2u * KIB}, {.max = 2u * KIB}};
        for (size_t k = 0; k < N_ELEMENTS(names); k++)
            if (!proof_base64_read(json_object_get(json, names[k]), &blobs[k]))
                verdict = PROOF_MALFORMED;
        if (entry_key_cmp(entry_key_span(&last), buf_span(&blobs[0])) >= 0)
            verdict = PROOF_MALFORMED;
        entry_key_set(&last, buf_span(&blobs[0]));
        if (verdict == PROOF_VALID)
            verdict = check_entry(json, state, blobs, proven);
        for (size_t k = 0; k < N_ELEMENTS(names); k++)
            buf_release(&blobs[k]);
    }
    return verdict;
}

static json_t *sentence_of(const json_t *proven, const json_t *anchor, uint64_t epoch)
{
    const json_t *first = json_array_get(proven, 0);
    struct buf out;

    buf_init(&out, 4u * KIB);
    buf_printf(&out, "valid: %s of %s in namespace %s", json_text(first, "kind"),
               json_text(first, "id"), json_text(first, "namespace"));
    if (json_array_size(proven) > 1)
        buf_printf(&out, ", with %zu more,", json_array_size(proven) - 1);
    buf_printf(&out, " was observed by anchor %" PRIu64, json_u64(anchor, "number"));
    proof_say_time(&out, " of ", json_u64(anchor, "time_ms"));
    buf_printf(&out, ", say the validators of epoch %" PRIu64 "; --json shows the values", epoch);
    json_t *sentence = json_string(buf_str(&out));
    buf_release(&out);
    return sentence;
}

json_t *observation_proof_report(const json_t *file, json_t *of_anchor)
{
    const json_t *event =
        json_array_get(json_object_get(json_object_get(of_anchor, "content"), "events"), 0);
    const json_t *anchor = json_object_get(event, "payload"),
                 *record = json_object_get(of_anchor, "record");
    enum proof_verdict verdict = PROOF_OTHER_CONTENT;
    struct hash state;

    if (!json_flag(of_anchor, "valid"))
        return of_anchor;
    json_t *proven = json_array();
    if (json_object_size(file) != 3)
        verdict = PROOF_MALFORMED;
    else if (strcmp(json_text(event, "type"), event_info(EVENT_ObservationsAnchored)->name) == 0 &&
             strcmp(json_text(record, "outcome"), "APPLIED") == 0 &&
             json_u64(record, "position") == 0 &&
             json_u64(anchor, "time_ms") <= PROOF_TIME_MAX_MS &&
             json_field_hex(anchor, "state", sizeof(state), &state))
        verdict = check_entries(json_object_get(file, "entries"), &state, proven);
    if (verdict != PROOF_VALID) {
        json_decref(proven);
        json_decref(of_anchor);
        return proof_report_invalid(verdict, "");
    }
    json_object_update_new(
        of_anchor, json_pack("{s:o, s:{s:I, s:I}, s:o}", "sentence",
                             sentence_of(proven, anchor, json_u64(of_anchor, "epoch")), "anchor",
                             "number", (json_int_t)json_u64(anchor, "number"), "time_ms",
                             (json_int_t)json_u64(anchor, "time_ms"), "observations", proven));
    json_object_del(of_anchor, "content");
    return of_anchor;
}
