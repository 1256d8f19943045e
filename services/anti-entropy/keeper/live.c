/* Merges stored records into the live state. */
#include "common/platform/os/log.h"
#include "services/anti-entropy/keeper/keeper.h"

#define STUCK_MS 1000u

/* The entry of this key counts the other rows of the layer, so that a lost one is noticed. */
static const uint8_t census_key[] = {RANGE_POSITION};

static struct hash *recent_slot(struct hash recent[KEEPER_RECENT], const struct hash *id)
{
    return &recent[mark_at(hash_span(id), 0) % KEEPER_RECENT];
}

/* The id does not cover the signature, and every node has to judge a record alike. */
bool live_verify(struct keeper *keeper, const struct hash *id,
                 const struct wire_signed_report *report)
{
    const struct hash both =
        entry_leaf(hash_span(id), span_of(report->signature.b, sizeof(report->signature.b)));
    struct hash *known = recent_slot(keeper->verified, &both);

    if (!hash_eq(known, &both) && !report_verify(&keeper->config.chain, id, report))
        return false;
    *known = both;
    return true;
}

struct table_rows live_records(struct keeper *keeper, const struct hash *feed, uint64_t after,
                               uint64_t last)
{
    struct table_rows rows = tables_records(keeper->tables, feed, after, last);

    for (uint32_t i = 0; i < rows.n; i++) {
        const struct hash leaf = merkle_leaf(rows.at[i].bytes);
        if (rows.at[i].number != after + 1 + i || !hash_eq(&leaf, &rows.at[i].leaf))
            rows.n = i;
    }
    return rows;
}

static bool knows_schema(const struct keeper_config *config, const struct hash *schema)
{
    for (uint32_t i = 0; i < config->n_schemas && !hash_is_zero(schema); i++)
        if (hash_eq(&config->schemas[i], schema))
            return true;
    return hash_is_zero(schema);
}

/* A second copy changes nothing, except that its carrier is one more witness of a removal. */
static void merge_carried(struct keeper *keeper, struct merge *merge,
                          const struct wire_feed_record *record, struct hash recent[KEEPER_RECENT])
{
    struct carried carried;
    const bool is_report = carried_decode(record, &carried);

    if (is_report && hash_eq(recent_slot(recent, &carried.id), &carried.id))
        return;
    if (is_report && (merge->is_planning || live_verify(keeper, &carried.id, &carried.report))) {
        const bool removes = merge_report(merge, record, &carried);
        if (!merge->is_planning && !removes)
            *recent_slot(recent, &carried.id) = carried.id;
        return;
    }
    for (uint32_t i = 0; !merge->is_planning && merge->displaced != NULL && i < keeper->config.n;
         i++)
        if (mark_at(keeper_validators(keeper), i) == mark_of(record->author))
            keeper_strike(keeper, i, "a forged report in its feed");
}

struct page {
    struct keeper *keeper;
    struct merge *merge;
    const struct table_rows *rows;
    struct hash *recent;
};

static void merge_rows(const struct page *page, struct merge *merge)
{
    struct keeper *keeper = page->keeper;

    for (uint32_t i = 0; i < page->rows->n; i++) {
        const struct table_row *row = &page->rows->at[i];
        struct wire_feed_record record;
        if (wire_decode_as(WIRE_feed_record, row->bytes, &record) != WIRE_OK)
            continue;
        if (feed_is_report(record.kind)) {
            merge_carried(keeper, merge, &record, page->recent);
            continue;
        }
        merge_record(merge, &record, &row->leaf, knows_schema(&keeper->config, &record.schema));
        if (!merge->is_planning && merge->displaced != NULL)
            conflicts_continue(keeper, &record);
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

void live_merge_rows(struct keeper *keeper, struct merge *merge, const struct table_rows *rows,
                     struct hash recent[KEEPER_RECENT])
{
    struct page page = {keeper, merge, rows, recent};
    struct cache *cache = merge->map.context;

    cache->read_ahead = plan_rows;
    cache->reader = &page;
    merge_rows(&page, merge);
    cache->read_ahead = NULL;
    cache->reader = NULL;
    cache_trim(cache);
}

struct merge live_settings(const struct keeper *keeper, struct cache *cache)
{
    return (struct merge){
        .map = cache_map(cache),
        .now_ms = keeper_wall_ms(keeper),
        .horizon_ms = keeper->base.is.horizon_ms,
        .node_horizon_ms = keeper->base.is.node_horizon_ms,
        .validators = {keeper->base.is.validators, keeper_validators(keeper)},
        .due_ms = keeper->held_due_ms,
    };
}

static void key_of_position(struct entry_key *key, const struct kept_feed *feed)
{
    entry_key_start(key, RANGE_POSITION);
    entry_key_add(key, hash_span(&feed->id));
}

/* The position is stored with the entries, so each record is merged once. */
static void merge_page(struct keeper *keeper, struct kept_feed *feed)
{
    struct merge merge = live_settings(keeper, &keeper->live);
    const bool is_quiet = feed->merged < feed->told;
    struct wire_state_entry position;
    struct entry_key key;

    key_of_position(&key, feed);
    if (cache_get(&keeper->live, entry_key_span(&key), &position) &&
        position.total > feed->merged) {
        feed->merged = position.total; /* its head was unreadable at the start */
        return;
    }
    struct table_rows rows =
        live_records(keeper, &feed->id, feed->merged,
                     is_quiet && feed->told < feed->size ? feed->told : feed->size);
    merge.displaced = is_quiet ? NULL : conflicts_displaced;
    merge.context = keeper;
    keeper->live.is_quiet = is_quiet;
    live_merge_rows(keeper, &merge, &rows, keeper->merged);
    keeper->live.is_quiet = false;
    keeper->held_due_ms = merge.due_ms;
    conflicts_flush(keeper);
    if (merge.n_late > 0 && is_quiet)
        keeper->host.changed(keeper->host.context, span_of(NULL, 0));
    if (rows.n == 0)
        feed->stuck_until_ms = keeper_now_ms(keeper) + STUCK_MS;
    for (uint32_t i = 0; i < rows.n; i++, feed->merged++)
        feed->merged_room += feed_room(rows.at[i].bytes.size, 1);
    cache_put(&keeper->live, entry_key_span(&key),
              &(struct wire_state_entry){.total = feed->merged, .count = feed->merged_room});
    table_rows_release(&rows);
}

static bool note_first_due(void *context, const struct table_row *row,
                           const struct wire_state_entry *entry)
{
    (void)entry;
    ((struct keeper *)context)->held_due_ms =
        mark_at(span_of(row->key.data + 1, row->key.size - 1), 0);
    return false;
}

static void release_held(struct keeper *keeper)
{
    static const uint8_t range[] = {RANGE_HELD, RANGE_HELD + 1};
    struct merge merge = live_settings(keeper, &keeper->live);

    merge.displaced = conflicts_displaced;
    merge.context = keeper;
    merge_release(&merge);
    conflicts_flush(keeper);
    keeper->held_due_ms = UINT64_MAX;
    cache_scan(&keeper->live, span_of(range, 1), span_of(range + 1, 1), note_first_due, keeper);
}

static void commit(struct keeper *keeper, uint64_t n_rows_before)
{
    struct cache *live = &keeper->live;

    cache_flush(live);
    const uint64_t n_rows = live->n_rows;
    if (n_rows != n_rows_before)
        cache_put(live, span_of(census_key, 1), &(struct wire_state_entry){.count = n_rows});
    cache_flush(live);
    live->n_rows = n_rows;
    cache_trim(live);
    tables_commit(keeper->tables);
}

bool live_merge(struct keeper *keeper, uint64_t budget_ms)
{
    const uint64_t now_ms = keeper_now_ms(keeper), n_rows = keeper->live.n_rows;

    base_align(keeper);
    bool has_more = keeper->merge_ms != 0, is_stuck = false;
    if (keeper_wall_ms(keeper) >= keeper->held_due_ms)
        release_held(keeper);
    while (has_more && keeper_now_ms(keeper) <= now_ms + budget_ms) {
        has_more = false;
        for (uint32_t i = 0; i < keeper->n_feeds; i++) {
            struct kept_feed *feed = keeper->feeds[i];
            if (!propose_has_news(feed) || feed->merged >= feed->size)
                continue;
            if (now_ms >= feed->stuck_until_ms)
                merge_page(keeper, feed);
            is_stuck |= now_ms < feed->stuck_until_ms;
            has_more |= now_ms >= feed->stuck_until_ms && feed->merged < feed->size;
        }
    }
    commit(keeper, n_rows);
    if (!has_more)
        keeper->merge_ms = is_stuck ? now_ms + STUCK_MS : 0;
    return !has_more && tables_are_good(keeper->tables);
}

static bool take_position(void *context, const struct table_row *row,
                          const struct wire_state_entry *entry)
{
    struct keeper *keeper = context;
    struct kept_feed *feed = row->key.size == 1 + sizeof(struct hash)
                                 ? keeper_find(keeper, (const void *)(row->key.data + 1))
                                 : NULL;

    if (row->key.size == sizeof(census_key))
        keeper->live.n_rows = entry->count;
    if (feed != NULL) {
        feed->merged = entry->total;
        feed->merged_room = entry->count;
        feed->is_matched = feed->size >= feed->anchored_size;
    }
    return true;
}

void live_load(struct keeper *keeper)
{
    static const uint8_t end[] = {RANGE_POSITION + 1};

    cache_forget(&keeper->live);
    keeper->live = (struct cache){.tables = keeper->tables,
                                  .layer = LAYER_LIVE,
                                  .changed = keeper->host.changed,
                                  .context = keeper->host.context};
    memset(keeper->merged, 0, sizeof(keeper->merged));
    for (uint32_t i = 0; i < keeper->n_feeds; i++) {
        keeper->feeds[i]->merged = keeper->feeds[i]->anchored_size;
        keeper->feeds[i]->merged_room = keeper->feeds[i]->stuck_until_ms = 0;
    }
    cache_scan(&keeper->live, span_of(census_key, 1), span_of(end, 1), take_position, keeper);
    keeper->held_due_ms = 0;
    keeper->merge_ms = 1;
}

void live_rebuild(struct keeper *keeper)
{
    LOG_WARN("observed_state_damaged", F_STR("meaning", "it is merged again from the records"));
    for (uint32_t i = 0; i < keeper->n_feeds; i++)
        keeper->feeds[i]->told = keeper->feeds[i]->merged;
    tables_clear(keeper->tables, LAYER_LIVE);
    tables_commit(keeper->tables);
    live_load(keeper);
    keeper->host.changed(keeper->host.context, span_of(NULL, 0));
}
