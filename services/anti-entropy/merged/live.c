#include "services/anti-entropy/merged/live.h"

#include "common/platform/os/log.h"
#include "services/anti-entropy/merged/align.h"
#include "services/anti-entropy/merged/conflicts.h"

#define STUCK_MS 1000u

/* The entry of this key counts the other rows of the layer, so that a lost one is noticed. */
static const uint8_t census_key[] = {RANGE_POSITION};

static struct hash *recent_slot(struct hash recent[MERGED_RECENT], const struct hash *id)
{
    return &recent[mark_at(hash_span(id), 0) % MERGED_RECENT];
}

/* The id does not cover the signature, and every node has to judge a record alike. */
bool live_verify(struct merged_state *state, const struct hash *id,
                 const struct wire_signed_report *report)
{
    const struct hash both =
        entry_leaf(hash_span(id), span_of(report->signature.b, sizeof(report->signature.b)));
    struct hash *known = recent_slot(state->verified, &both);

    if (!hash_eq(known, &both) && !report_verify(&state->config.chain, id, report))
        return false;
    *known = both;
    return true;
}

static bool knows_schema(const struct worker_config *config, const struct hash *schema)
{
    for (uint32_t i = 0; i < config->n_schemas && !hash_is_zero(schema); i++)
        if (hash_eq(&config->schemas[i], schema))
            return true;
    return hash_is_zero(schema);
}

/* A second copy changes nothing, except that its carrier is one more witness of a removal. */
static void merge_carried(struct merged_state *state, struct merge *merge,
                          const struct wire_feed_record *record, struct hash recent[MERGED_RECENT])
{
    struct carried carried;
    const bool is_report = carried_decode(record, &carried);

    if (is_report && hash_eq(recent_slot(recent, &carried.id), &carried.id))
        return;
    if (is_report && (merge->is_planning || live_verify(state, &carried.id, &carried.report))) {
        const bool removes = merge_report(merge, record, &carried);
        if (!merge->is_planning && !removes)
            *recent_slot(recent, &carried.id) = carried.id;
        return;
    }
    for (uint32_t i = 0; !merge->is_planning && merge->displaced != NULL && i < state->config.n;
         i++)
        if (mark_at(merged_validators(state), i) == mark_of(record->author))
            merged_strike(state, i, "a forged report in its feed");
}

struct page {
    struct merged_state *state;
    struct merge *merge;
    const struct table_rows *rows;
    struct hash *recent;
};

static void merge_rows(const struct page *page, struct merge *merge)
{
    struct merged_state *state = page->state;

    for (uint32_t i = 0; i < page->rows->n; i++) {
        const struct table_row *row = &page->rows->at[i];
        struct wire_feed_record record;
        if (wire_decode_as(WIRE_feed_record, row->bytes, &record) != WIRE_OK)
            continue;
        if (feed_is_report(record.kind)) {
            merge_carried(state, merge, &record, page->recent);
            continue;
        }
        merge_record(merge, &record, &row->leaf, knows_schema(&state->config, &record.schema));
        if (!merge->is_planning && merge->displaced != NULL)
            conflicts_continue(state, &record);
    }
}

/* At the first cache miss, one query reads all the entries that the page needs. */
static void plan_rows(void *context)
{
    const struct page *page = context;
    struct merge plan = *page->merge;

    plan.is_planning = true;
    merge_rows(page, &plan);
}

void live_merge_rows(struct merged_state *state, struct merge *merge, const struct table_rows *rows,
                     struct hash recent[MERGED_RECENT])
{
    struct page page = {state, merge, rows, recent};
    struct cache *cache = merge->map.context;

    cache->read_ahead = plan_rows;
    cache->reader = &page;
    merge_rows(&page, merge);
    cache->read_ahead = NULL;
    cache->reader = NULL;
    cache_trim(cache);
}

struct merge live_settings(const struct merged_state *state, struct cache *cache)
{
    return (struct merge){
        .map = cache_map(cache),
        .now_ms = merged_wall_ms(state),
        .horizon_ms = state->base.is.horizon_ms,
        .node_horizon_ms = state->base.is.node_horizon_ms,
        .validators = {state->base.is.validators, merged_validators(state)},
        .due_ms = state->held_due_ms,
    };
}

static void key_of_position(struct entry_key *key, const struct merged_feed *feed)
{
    entry_key_start(key, RANGE_POSITION);
    entry_key_add(key, hash_span(&feed->id));
}

/* The position is stored with the entries, so each record is merged once. */
static void merge_page(struct merged_state *state, struct merged_feed *feed)
{
    struct merge merge = live_settings(state, &state->live);
    const bool is_quiet = feed->merged < feed->told;
    struct wire_state_entry position;
    struct entry_key key;

    key_of_position(&key, feed);
    if (cache_get(&state->live, entry_key_span(&key), &position) && position.total > feed->merged) {
        feed->merged = position.total; /* its head was unreadable at the start */
        return;
    }
    struct table_rows rows =
        merged_records(state, &feed->id, feed->merged,
                       is_quiet && feed->told < feed->size ? feed->told : feed->size);
    merge.displaced = is_quiet ? NULL : conflicts_displaced;
    merge.context = state;
    state->live.is_quiet = is_quiet;
    live_merge_rows(state, &merge, &rows, state->merged);
    state->live.is_quiet = false;
    state->held_due_ms = merge.due_ms;
    conflicts_flush(state);
    if (merge.n_late > 0 && is_quiet)
        state->host.changed(state->host.context, span_of(NULL, 0));
    if (rows.n == 0)
        feed->stuck_until_ms = merged_now_ms(state) + STUCK_MS;
    for (uint32_t i = 0; i < rows.n; i++, feed->merged++)
        feed->merged_room += feed_room(rows.at[i].bytes.size, 1);
    cache_put(&state->live, entry_key_span(&key),
              &(struct wire_state_entry){.total = feed->merged, .count = feed->merged_room});
    table_rows_release(&rows);
}

static bool note_first_due(void *context, const struct table_row *row,
                           const struct wire_state_entry *entry)
{
    (void)entry;
    ((struct merged_state *)context)->held_due_ms =
        mark_at(span_of(row->key.data + 1, row->key.size - 1), 0);
    return false;
}

static void release_held(struct merged_state *state)
{
    static const uint8_t range[] = {RANGE_HELD, RANGE_HELD + 1};
    struct merge merge = live_settings(state, &state->live);

    merge.displaced = conflicts_displaced;
    merge.context = state;
    merge_release(&merge);
    conflicts_flush(state);
    state->held_due_ms = UINT64_MAX;
    cache_scan(&state->live, span_of(range, 1), span_of(range + 1, 1), note_first_due, state);
}

static void commit(struct merged_state *state, uint64_t n_rows_before)
{
    struct cache *live = &state->live;

    cache_flush(live);
    const uint64_t n_rows = live->n_rows;
    if (n_rows != n_rows_before)
        cache_put(live, span_of(census_key, 1), &(struct wire_state_entry){.count = n_rows});
    cache_flush(live);
    live->n_rows = n_rows;
    cache_trim(live);
    tables_commit(state->tables);
}

bool live_merge(struct merged_state *state, uint64_t budget_ms)
{
    const uint64_t now_ms = merged_now_ms(state), n_rows = state->live.n_rows;

    align_feeds(state);
    bool has_more = state->merge_ms != 0, is_stuck = false;
    if (merged_wall_ms(state) >= state->held_due_ms)
        release_held(state);
    while (has_more && merged_now_ms(state) <= now_ms + budget_ms) {
        has_more = false;
        for (uint32_t i = 0; i < state->n_feeds; i++) {
            struct merged_feed *feed = state->feeds[i];
            if (!merged_has_news(feed) || feed->merged >= feed->size)
                continue;
            if (now_ms >= feed->stuck_until_ms)
                merge_page(state, feed);
            is_stuck |= now_ms < feed->stuck_until_ms;
            has_more |= now_ms >= feed->stuck_until_ms && feed->merged < feed->size;
        }
    }
    commit(state, n_rows);
    if (!has_more)
        state->merge_ms = is_stuck ? now_ms + STUCK_MS : 0;
    return !has_more && tables_are_good(state->tables);
}

static bool take_position(void *context, const struct table_row *row,
                          const struct wire_state_entry *entry)
{
    struct merged_state *state = context;
    struct merged_feed *feed = row->key.size == 1 + sizeof(struct hash)
                                   ? merged_find(state, (const void *)(row->key.data + 1))
                                   : NULL;

    if (row->key.size == sizeof(census_key))
        state->live.n_rows = entry->count;
    if (feed != NULL) {
        feed->merged = entry->total;
        feed->merged_room = entry->count;
        feed->is_matched = feed->size >= feed->anchored_size;
    }
    return true;
}

void live_load(struct merged_state *state)
{
    static const uint8_t end[] = {RANGE_POSITION + 1};

    cache_forget(&state->live);
    state->live = (struct cache){.tables = state->tables,
                                 .layer = LAYER_LIVE,
                                 .changed = state->host.changed,
                                 .context = state->host.context};
    memset(state->merged, 0, sizeof(state->merged));
    for (uint32_t i = 0; i < state->n_feeds; i++) {
        state->feeds[i]->merged = state->feeds[i]->anchored_size;
        state->feeds[i]->merged_room = state->feeds[i]->stuck_until_ms = 0;
    }
    cache_scan(&state->live, span_of(census_key, 1), span_of(end, 1), take_position, state);
    state->held_due_ms = 0;
    state->merge_ms = 1;
}

void live_rebuild(struct merged_state *state)
{
    LOG_WARN("observed_state_damaged", F_STR("meaning", "it is merged again from the records"));
    for (uint32_t i = 0; i < state->n_feeds; i++)
        state->feeds[i]->told = state->feeds[i]->merged;
    tables_clear(state->tables, LAYER_LIVE);
    tables_commit(state->tables);
    live_load(state);
    state->host.changed(state->host.context, span_of(NULL, 0));
}
