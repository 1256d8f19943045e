#include "services/anti-entropy/requests/proofs.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/proof/proof.h"
#include "common/pure/base/hash.h"

#define ANCHOR_WAIT_MS 20000u
#define PROOF_WAIT_MS 8000u
/* Clients that want proofs cause an anchor at most this often. */
#define PROOF_GAP_MS 4000u

/* True while the request waits for an anchor that was proposed after it came. */
static bool awaits_anchor(struct reading *reading, uint64_t patience_ms, uint64_t gap_ms)
{
    struct merged_state *state = reading->state;
    struct request *request = reading->request;
    const uint64_t now_ms = clock_mono_ms();

    if (request->seen == 0)
        request->seen =
            state->base.is.number + 1 +
            (anchorer_is_agreeing(reading->anchorer) || follower_is_behind(reading->follower));
    reading->waits =
        state->base.is.number < request->seen && now_ms < request->came_ms + patience_ms;
    if (reading->waits && now_ms >= state->adopted_ms + gap_ms)
        anchorer_want(reading->anchorer, request->came_ms + patience_ms);
    return reading->waits;
}

static void name_anchor(struct reading *reading)
{
    const struct merged_state *state = reading->state;

    json_object_update_new(reading->answer,
                           json_pack("{s:I, s:I}", "anchor", (json_int_t)state->base.is.number,
                                     "seq", (json_int_t)reading->follower->ledger_seq));
    reading->next.size = 0;
}

enum apm_err lookup_anchor(struct reading *reading)
{
    const struct merged_state *state = reading->state;

    if (reading->request->relay.tenant != 0)
        return explain(&reading->detail, APM_ERR_DENIED,
                       "only a node's operators may call for an anchor");
    if (!state->config.has_anchors)
        return explain(&reading->detail, APM_ERR_REJECTED, REPORT_RULES_TEXT);
    name_anchor(reading);
    if (awaits_anchor(reading, ANCHOR_WAIT_MS, 0) ||
        state->base.is.number >= reading->request->seen)
        return APM_OK;
    return explain(&reading->detail, APM_ERR_TIMED_OUT,
                   "no anchor was made in time: it needs consensus and anti-entropy on a quorum of "
                   "the validators");
}

static json_t *path_json(const struct hash *leaves, size_t n, size_t index)
{
    struct merkle_path path;

    merkle_path(leaves, n, index, &path);
    return proof_base64_json(span_of(path.hashes, path.n_hashes * sizeof(struct hash)));
}

static bool add_proven(void *context, const struct table_row *row,
                       const struct wire_state_entry *entry)
{
    struct reading *reading = context;
    const struct merged_state *state = reading->state;
    const uint32_t bucket = entry_bucket(row->key);
    struct entry_key own;

    entry_key_value(&own, entry);
    if (!span_eq(row->key, entry_key_span(&own)))
        return true; /* a defect or a runner-up */
    struct table_rows rows = tables_leaves(state->tables, LAYER_BASE, &bucket, 1);
    struct hash *leaves = mem_new(rows.n + 1, sizeof(*leaves));
    uint32_t index = 0;
    for (uint32_t i = 0; i < rows.n; i++) {
        leaves[i] = rows.at[i].leaf;
        index = span_eq(rows.at[i].key, row->key) ? i : index;
    }
    if (rows.n > 0)
        reading_add(
            reading,
            json_pack("{s:o, s:o, s:i, s:i, s:o, s:o}", "key", proof_base64_json(row->key), "entry",
                      proof_base64_json(row->bytes), "index", index, "leaves", rows.n, "path",
                      path_json(leaves, rows.n, index), "bucket_path",
                      path_json((const void *)state->base.is.roots.data, ENTRY_BUCKETS, bucket)));
    free(leaves);
    table_rows_release(&rows);
    return reading->n_bytes <= JSON_BYTES_MAX;
}

static bool note_unanchored(void *context, const struct table_row *row,
                            const struct wire_state_entry *entry)
{
    struct reading *reading = context;

    (void)entry;
    reading->waits = row->number == LAYER_LIVE;
    return !reading->waits;
}

enum apm_err lookup_proof(struct reading *reading)
{
    struct merged_state *state = reading->state;
    struct cache base = {.tables = state->tables, .layer = LAYER_BASE};
    const bool is_in_ledger = hash_eq(&state->base.id, &reading->follower->ledger.is.manifest);

    if (!state->config.has_anchors)
        return explain(&reading->detail, APM_ERR_REJECTED, REPORT_RULES_TEXT);
    if (json_text(reading->args, "id")[0] == 0)
        return explain(&reading->detail, APM_ERR_BAD_INPUT, "id: is missing");
    if (reading->request->seen == 0)
        reading_scan(reading, &state->live, note_unanchored);
    if ((reading->waits || reading->request->seen != 0 ||
         follower_is_unfit_for_proofs(reading->follower) ||
         (!is_in_ledger && state->base.is.number > 0)) &&
        awaits_anchor(reading, PROOF_WAIT_MS, PROOF_GAP_MS))
        return APM_OK;
    reading->next = reading->prefix;
    if (is_in_ledger)
        reading_scan(reading, &base, add_proven);
    name_anchor(reading);
    if (json_array_size(reading->list) > 0)
        return APM_OK;
    if (reading->request->seen != 0)
        return explain(&reading->detail, APM_ERR_NOT_CURRENT,
                       "no anchor holds this observation yet: that needs a quorum");
    return explain(&reading->detail, APM_ERR_NOT_FOUND, "nobody has observed %s",
                   json_text(reading->args, "id"));
}
