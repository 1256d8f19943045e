#include "services/anti-entropy/requests/proofs.h"

#include "common/platform/json/json_field.h"
#include "common/pure/governance/rules.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/anti-entropy/requests/entry_paths.h"

constexpr unsigned ANCHOR_WAIT_MS = 20000;
constexpr unsigned PROOF_WAIT_MS = 8000;
/* Clients that want proofs cause an anchor at most this often. */
constexpr unsigned PROOF_GAP_MS = 4000;
/* A proof is made in slices, between which other requests are served. A slice reads about so many
 * leaves and so many rows. */
constexpr unsigned SLICE_LEAVES = 2048;
constexpr unsigned SLICE_ROWS = 512;
constexpr unsigned FIRST_BATCH = 4;
constexpr unsigned PAGE_SLICES = 8;
#define PAGE_BYTES (512u * KIB)
/* No file has room for so many entries, so the search for unanchored ones ends there. */
constexpr unsigned LOOKED_ROWS_MAX = 32768;

struct proof_progress {
    enum { PHASE_LOOK, PHASE_AWAIT_ANCHOR, PHASE_PROVE } phase;
    struct entry_key next; /* empty: the phase has reached the end of the keys */
    uint64_t n_looked;
    bool has_news, has_new_value;

    uint64_t anchor;
    uint32_t n_slices, batch_max;
    size_t n_bytes;
};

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
    reading->waits |= state->is_adopting && now_ms < request->came_ms + patience_ms;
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

/* A caller whose "wait_ms" is longer than one request may wait gets the number of the "awaited"
 * anchor, and asks again with it. */
enum apm_err lookup_anchor(struct reading *reading)
{
    const uint64_t wait_ms = json_u64(reading->args, "wait_ms");
    const struct merged_state *state = reading->state;

    if (reading->request->relay.tenant != 0)
        return explain(&reading->detail, APM_ERR_DENIED,
                       "only a node's operators may call for an anchor");
    if (!state->config.has_anchors)
        return explain(&reading->detail, APM_ERR_REJECTED, RULES_MOVE_TEXT);
    name_anchor(reading);
    if (reading->request->seen == 0)
        reading->request->seen = json_u64(reading->args, "awaited");
    if (awaits_anchor(reading, wait_ms > 0 && wait_ms < ANCHOR_WAIT_MS ? wait_ms : ANCHOR_WAIT_MS,
                      0) ||
        state->base.is.number >= reading->request->seen)
        return APM_OK;
    if (wait_ms > ANCHOR_WAIT_MS) {
        json_object_set_new(reading->answer, "awaited",
                            json_integer((json_int_t)reading->request->seen));
        return APM_OK;
    }
    return explain(&reading->detail, APM_ERR_TIMED_OUT,
                   "no anchor was made in time: it needs consensus and anti-entropy on a quorum of "
                   "the validators");
}

/* ---- proofs ---- */

static enum apm_err continue_later(struct reading *reading)
{
    reading->waits = reading->has_more_work = true;
    return APM_OK;
}

static bool is_in_ledger(const struct reading *reading)
{
    return hash_eq(&reading->state->base.id, &reading->follower->ledger.is.manifest);
}

/* Reads one page. A row of the live layer, also a deletion, is a change since the last anchor. */
static void look_for_news(struct reading *reading, struct proof_progress *progress)
{
    cache_flush(&reading->state->live);
    struct table_rows rows =
        tables_scan(reading->state->tables, LAYER_LIVE, entry_key_span(&progress->next),
                    entry_key_span(&reading->end));

    for (uint32_t i = 0; i < rows.n; i++) {
        progress->has_news |= rows.at[i].number == LAYER_LIVE;
        progress->has_new_value |= rows.at[i].number == LAYER_LIVE && rows.at[i].bytes.size > 0;
    }
    progress->n_looked += rows.n;
    if (rows.n == 0 || progress->has_news || progress->n_looked > LOOKED_ROWS_MAX ||
        rows.at[rows.n - 1].key.size >= ENTRY_KEY_BYTES_MAX) {
        progress->phase = PHASE_AWAIT_ANCHOR;
    } else {
        entry_key_set(&progress->next, rows.at[rows.n - 1].key);
        entry_key_byte(&progress->next, 0);
    }
    table_rows_release(&rows);
}

static bool needs_anchor(const struct reading *reading, const struct proof_progress *progress)
{
    return progress->has_news || reading->request->seen != 0 ||
           follower_is_unfit_for_proofs(reading->follower) ||
           (!is_in_ledger(reading) && reading->state->base.is.number > 0);
}

struct slice {
    struct request *request;
    struct entry_paths batch;
    uint32_t n_rows;
    size_t n_bytes;
};

static bool add_value(void *context, const struct table_row *row,
                      const struct wire_state_entry *entry)
{
    struct slice *slice = context;
    struct proof_progress *progress = slice->request->proof;
    struct entry_key own;

    if (slice->batch.n == progress->batch_max || slice->n_rows++ == SLICE_ROWS ||
        slice->n_bytes >= READING_PAGE_BYTES) {
        entry_key_set(&progress->next, row->key);
        return false;
    }
    slice->n_bytes += row->key.size + row->bytes.size;
    entry_key_value(&own, entry);
    if (span_eq(row->key, entry_key_span(&own))) {
        json_array_append_new(slice->request->proven, entry_paths_add(&slice->batch, row));
    } else if (fold_rule_of(entry->kind) == FOLD_ONCE) { /* only defects follow */
        entry_key_object(&progress->next, RANGE_VALUE, entry);
        entry_key_successor(&progress->next);
        return false;
    }
    return true;
}

static void prove_slice(struct reading *reading, struct proof_progress *progress)
{
    struct cache base = {.tables = reading->state->tables, .layer = LAYER_BASE};
    struct slice slice = {.request = reading->request};
    const struct entry_key from = progress->next;

    progress->next.size = 0;
    cache_scan(&base, entry_key_span(&from), entry_key_span(&reading->end), add_value, &slice);
    const uint32_t n_leaves = entry_paths_fill(&slice.batch, reading->state);
    const uint32_t n_affordable = 1 + SLICE_LEAVES * slice.batch.n / (n_leaves + 1);
    progress->batch_max = n_affordable < ENTRY_PATHS_MAX ? n_affordable : ENTRY_PATHS_MAX;
    progress->n_slices += slice.batch.n > 0;
    for (uint32_t i = 0; i < slice.batch.n; i++)
        progress->n_bytes += json_dumpb(slice.batch.entries[i], nullptr, 0, JSON_COMPACT);
    if (!tables_are_good(reading->state->tables))
        progress->anchor = 0; /* the slice is incomplete, so the next try begins again */
}

/* Anchors under the rules 5 count the entries of each set and counter. */
static void add_size(struct reading *reading)
{
    struct entry_paths batch = {.n = 0};
    struct entry_key key = reading->prefix;
    const struct span wanted = entry_key_span(&key);

    key.bytes[0] = RANGE_SIZE;
    struct table_rows rows = tables_get(reading->state->tables, LAYER_BASE, &wanted, 1);
    if (rows.n == 1)
        json_object_set_new(reading->answer, "size", entry_paths_add(&batch, &rows.at[0]));
    (void)entry_paths_fill(&batch, reading->state);
    table_rows_release(&rows);
}

static enum apm_err refuse_absent(struct reading *reading)
{
    if (reading->request->proof->has_new_value ||
        (!is_in_ledger(reading) && reading->state->base.is.number > 0))
        return explain(&reading->detail, APM_ERR_NOT_CURRENT,
                       "no anchor holds this observation yet: that needs a quorum");
    return explain(&reading->detail, APM_ERR_NOT_FOUND, "nobody has observed %s%s",
                   json_object_get(reading->args, "slot") != nullptr ? "this member of " : "",
                   json_text(reading->args, "id"));
}

static enum apm_err prove_page(struct reading *reading, struct proof_progress *progress)
{
    const bool is_first = json_text(reading->args, "after")[0] == 0;

    if (!is_in_ledger(reading))
        return refuse_absent(reading);
    if (progress->anchor != reading->state->base.is.number || progress->next.size == 0) {
        progress->anchor = reading->state->base.is.number;
        progress->next = reading->next;
        progress->n_bytes = progress->n_slices = 0;
        json_array_clear(reading->request->proven);
    }
    prove_slice(reading, progress);
    const bool is_full = progress->n_slices >= PAGE_SLICES || progress->n_bytes >= PAGE_BYTES;
    if (progress->next.size > 0 && !is_full)
        return continue_later(reading);
    if (is_first && json_array_size(reading->request->proven) == 0)
        return refuse_absent(reading);
    if (is_first)
        add_size(reading);
    if (progress->has_news && progress->anchor < reading->request->seen)
        json_object_set_new(reading->answer, "outdated", json_true());
    json_array_extend(reading->list, reading->request->proven);
    name_anchor(reading);
    reading->next = progress->next;
    return APM_OK;
}

/* False: the argument "slot" is there, but names no member. */
static bool select_member(struct reading *reading)
{
    struct hash slot;

    if (json_object_get(reading->args, "slot") == nullptr)
        return true;
    if (fold_rule_of(reading->kind) != FOLD_SET ||
        !json_field_hex(reading->args, "slot", sizeof(slot), &slot))
        return false;
    entry_key_byte(&reading->prefix, PART_SLOT);
    entry_key_add(&reading->prefix, hash_span(&slot));
    reading->next = reading->end = reading->prefix;
    entry_key_successor(&reading->end);
    return true;
}

enum apm_err lookup_proof(struct reading *reading)
{
    struct request *request = reading->request;

    if (!reading->state->config.has_anchors)
        return explain(&reading->detail, APM_ERR_REJECTED, RULES_MOVE_TEXT);
    if (json_text(reading->args, "id")[0] == 0)
        return explain(&reading->detail, APM_ERR_BAD_INPUT, "id: is missing");
    if (!select_member(reading))
        return explain(&reading->detail, APM_ERR_BAD_INPUT,
                       "slot: must be the hash of a set's member");
    /* Meanwhile the stored buckets are those of two anchors. */
    reading->waits = reading->state->is_adopting;
    if (reading->waits)
        return APM_OK;
    if (request->proof == nullptr) {
        request->proven = json_array();
        request->proof = mem_new(1, sizeof(*request->proof));
        *request->proof = (struct proof_progress){
            .phase = json_u64(reading->args, "anchor") > 0 ? PHASE_PROVE : PHASE_LOOK,
            .next = reading->next,
            .batch_max = FIRST_BATCH};
    }
    struct proof_progress *progress = request->proof;
    if (progress->phase == PHASE_LOOK)
        look_for_news(reading, progress);
    if (progress->phase == PHASE_LOOK)
        return continue_later(reading);
    if (progress->phase == PHASE_AWAIT_ANCHOR && needs_anchor(reading, progress) &&
        awaits_anchor(reading, PROOF_WAIT_MS, PROOF_GAP_MS))
        return APM_OK;
    progress->phase = PHASE_PROVE;
    return prove_page(reading, progress);
}
