#include "services/consensus/streams/name_index.h"

#include <stdlib.h>

#include "common/platform/ledger/query/ledger_names.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

#define READ_BYTES (1u * MIB)
constexpr unsigned START_MS = 1000;
constexpr unsigned RETRY_MS = 1000;
constexpr unsigned FAILED_MS = 60000;
/* While bundles wait, old blocks get one part in so many of the time, and otherwise half of it. */
constexpr unsigned BUSY_SHARE = 25;

/* ---- runs in memory ---- */

static void begin_run(struct name_run *run, uint64_t first)
{
    *run = (struct name_run){.first = first, .last = first - 1};
    buf_init(&run->postings, STORE_WRITE_BYTES_MAX);
}

static void drop_run(struct name_run *run)
{
    buf_release(&run->postings);
    *run = (struct name_run){.first = 0};
}

static bool is_full(const struct name_run *run)
{
    return run->last + 1 - run->first >= NAME_RUN_BLOCKS || run->block_bytes >= NAME_RUN_BYTES ||
           run->postings.size >= NAME_RUN_POSTINGS * sizeof(struct name_posting);
}

/* False: the outcomes are not this block's. */
static bool add_block(const struct name_index *index, struct name_run *run,
                      const struct ledger_block *block, const struct hash *id, struct span outcomes)
{
    UNCLEARED struct name_posting postings[2 * STREAM_TOPIC_KEYS_MAX];
    struct name_walk walk = {.salt = 0};
    uint32_t n = 0, n_new = 0;

    if (block->height != run->last + 1 ||
        records_begin(&walk.records, replica_ledger(index->reads->replica), block, outcomes) !=
            RECORDS_OK)
        return false;
    while (name_walk_next(&walk, (uint32_t)(block->height - run->first), &postings[n], &n_new)) {
        n += n_new;
        if (n <= STREAM_TOPIC_KEYS_MAX)
            continue;
        (void)buf_append(&run->postings, postings, n * sizeof(postings[0]));
        n = 0;
    }
    (void)buf_append(&run->postings, postings, n * sizeof(postings[0]));
    if (run->postings.overflow)
        return false;
    for (uint32_t i = 0; i < block->n_bundles; i++)
        run->block_bytes += block->bundles[i].bytes.size;
    run->last = block->height;
    run->block = *id;
    return true;
}

/* If the store has not taken the run before, this one becomes a gap. */
void name_index_on_block(struct name_index *index, const struct ledger_block *block,
                         const struct hash *id, struct span outcomes)
{
    struct name_run *run = &index->newest;

    if (run->first == 0)
        begin_run(run, block->height);
    const bool is_added = add_block(index, run, block, id, outcomes);
    if (is_added && !is_full(run))
        return;
    if (is_added && index->sealed.first == 0)
        index->sealed = *run;
    else
        drop_run(run);
    begin_run(run, block->height + 1);
}

/* ---- storing ---- */

static void note_failure(struct name_index *index, enum apm_err err)
{
    const bool is_passing = err == APM_ERR_DB_UNREACHABLE || err == APM_ERR_BUSY;

    if (!is_passing)
        LOG_WARN("name_index_failed", F_ERR(err),
                 F_STR("meaning", "reading the history of a name takes longer"));
    index->failed_until_ms = clock_mono_ms() + (is_passing ? RETRY_MS : FAILED_MS);
}

static void on_written(void *context, enum apm_err err, uint64_t)
{
    struct name_index *index = context;
    struct name_run *run = index->written;

    index->written = nullptr;
    if (err != APM_OK) {
        note_failure(index, err);
        return;
    }
    if (run->first == index->checked + 1)
        index->checked = run->last;
    drop_run(run);
}

static void write_run(struct name_index *index, struct name_run *run)
{
    const struct name_posting *all = (const struct name_posting *)run->postings.data;
    const size_t n = run->postings.size / sizeof(*all);
    struct name_posting *sorted = mem_new(n + 1, sizeof(*sorted));
    size_t ends[NAME_BUCKETS + 1] = {0};
    struct store *store = index->reads->store;
    struct db_array buckets;

    for (size_t i = 0; i < n; i++)
        ends[name_posting_bucket(&all[i]) + 1]++;
    for (size_t i = 0; i < NAME_BUCKETS; i++)
        ends[i + 1] += ends[i];
    for (size_t i = 0; i < n; i++)
        sorted[ends[name_posting_bucket(&all[i])]++] = all[i];
    db_array_init(&buckets, DB_OF_BYTES);
    for (size_t i = 0, at = 0; i < NAME_BUCKETS; at = ends[i++])
        db_array_add(&buckets, span_of(&sorted[at], (ends[i] - at) * sizeof(*sorted)));
    index->written = run;
    store_run(store,
              ledger_names_put(store_fence(store), run->first, run->last, &run->block, &buckets),
              on_written, index);
    db_array_release(&buckets);
    free(sorted);
}

/* ---- gaps ---- */

/* The last block that only a stored run can cover, as far as the database has the blocks. */
static uint64_t stored_end(const struct name_index *index)
{
    const uint64_t end = (index->sealed.first != 0 ? index->sealed.first : index->newest.first) - 1;

    return end <= index->reads->log->recorded_height ? end : index->checked;
}

static void end_read(struct name_index *index)
{
    const uint64_t now_ms = clock_mono_ms();
    const bool is_busy = mempool_size(index->reads->mempool).bundles > 0;
    const uint64_t rest_ms = (now_ms - index->asked_ms + 1) * (is_busy ? BUSY_SHARE : 1);

    index->is_reading = false;
    index->rest_until_ms = now_ms + (rest_ms < RETRY_MS ? rest_ms : RETRY_MS);
}

/* The first run that the store has from `checked` on either covers the next block or ends a gap. */
static void on_runs(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct name_index *index = context;
    const uint64_t before = index->checked;

    end_read(index);
    if (err != APM_OK) {
        note_failure(index, err);
        return;
    }
    index->gap_last = stored_end(index);
    for (uint32_t i = 0; i < db_rows_n(rows); i++) {
        const struct ledger_names_row row = ledger_names_row_of(rows, i);
        if (row.first <= index->checked + 1)
            index->checked = row.last;
        else if (row.first <= index->gap_last)
            index->gap_last = row.first - 1;
    }
    if (index->checked == before && index->gap_last > before)
        begin_run(&index->older, before + 1);
}

static void on_block(void *context, const struct store_committed *row)
{
    struct name_index *index = context;
    const struct blobs *bundles = &row->block.bundles;
    struct span bytes;
    size_t cursor = 0;
    uint32_t n = 0;

    if (bundles->n > BLOCK_BUNDLES_MAX || is_full(&index->older))
        return;
    struct bundle_view *views = mem_new(bundles->n + 1, sizeof(*views));
    while (n < bundles->n && blobs_next(bundles, &cursor, &bytes) &&
           bundle_parse(bytes, &index->reads->roster->genesis->chain, &views[n]) == BUNDLE_OK)
        n++;
    (void)add_block(index, &index->older, &(struct ledger_block){row->block.height, views, n},
                    &row->block.id, row->outcomes);
    free(views);
}

/* A damaged block stays a gap, so that its readers meet the damage. */
static void on_blocks_done(void *context, enum apm_err err)
{
    struct name_index *index = context;
    struct name_run *run = &index->older;

    end_read(index);
    if (err != APM_OK && err != APM_ERR_NOT_FOUND && err != APM_ERR_PRUNED)
        note_failure(index, err);
    else if (run->last < index->asked_height)
        index->gap_last = run->last;
    if (index->gap_last < run->first) {
        index->checked = run->first;
        drop_run(run);
    }
}

static enum apm_err read_gap(struct name_index *index)
{
    const uint64_t n_left = index->gap_last - index->older.last;
    const struct store_range range = {.from_height = index->older.last + 1,
                                      .max_blocks = n_left < RANGE_BLOCKS_MAX ? (uint32_t)n_left
                                                                              : RANGE_BLOCKS_MAX,
                                      .max_bytes = READ_BYTES};

    index->asked_height = range.from_height;
    return store_read_range(index->reads->store, &range,
                            &(struct store_reader){index, on_block, on_blocks_done});
}

static enum apm_err find_gap(struct name_index *index)
{
    struct db_array buckets;

    db_array_init(&buckets, DB_OF_U64);
    db_array_add_u64(&buckets, NAME_BUCKET_OF_TYPES); /* a run without it is indexed again */
    enum apm_err err = store_ask(index->reads->store,
                                 ledger_names_get(index->checked + 1, &buckets), on_runs, index);
    db_array_release(&buckets);
    return err;
}

/* A run that is begun is finished before the blocks that a refill has brought. */
static void follow_floor(struct name_index *index)
{
    const uint64_t floor = store_floor(index->reads->store)->height;

    if (index->older.first != 0 && index->older.last < floor)
        drop_run(&index->older);
    if (index->older.first != 0)
        return;
    if (floor < index->floor || floor > index->checked)
        index->checked = floor;
    index->floor = floor;
}

/* ---- turns ---- */

static bool is_older_done(const struct name_index *index)
{
    return index->older.first != 0 &&
           (is_full(&index->older) || index->older.last >= index->gap_last);
}

/* A write waits for the store, whose answers cause a turn. */
uint64_t name_index_deadline(const struct name_index *index)
{
    if (index->is_reading || index->written != nullptr || index->newest.first == 0 ||
        is_older_done(index) || index->checked >= stored_end(index))
        return CLOCK_NEVER;
    return index->rest_until_ms > index->failed_until_ms ? index->rest_until_ms
                                                         : index->failed_until_ms;
}

void name_index_turn(struct name_index *index, uint64_t now_ms)
{
    const struct reads *reads = index->reads;

    if (index->newest.first == 0)
        begin_run(&index->newest, replica_height(reads->replica) + 1);
    if (index->rest_until_ms == 0)
        index->rest_until_ms = now_ms + START_MS;
    if (index->is_reading || index->written != nullptr || now_ms < index->failed_until_ms)
        return;
    follow_floor(index);
    const bool is_sealed =
        index->sealed.first != 0 && index->sealed.last <= reads->log->recorded_height;
    if ((is_sealed || is_older_done(index)) && store_can_run(reads->store) &&
        !store_is_full(reads->store)) {
        write_run(index, is_sealed ? &index->sealed : &index->older);
    } else if (now_ms >= name_index_deadline(index)) {
        index->asked_ms = now_ms;
        index->is_reading = (index->older.first != 0 ? read_gap(index) : find_gap(index)) == APM_OK;
        index->rest_until_ms = now_ms + RETRY_MS;
    }
    const uint64_t end = stored_end(index);
    metric_set(reads->env->metrics, METRIC_unindexed_blocks,
               end > index->checked ? (double)(end - index->checked) : 0);
}

void name_index_stop(struct name_index *index)
{
    drop_run(&index->newest);
    drop_run(&index->sealed);
    drop_run(&index->older);
}

/* ---- searching ---- */

enum apm_err name_index_ask(struct name_index *index, const struct name_search *search,
                            db_done *done, void *context)
{
    uint32_t list[NAME_BUCKETS];
    struct db_array buckets;

    if (clock_mono_ms() < index->failed_until_ms)
        return APM_ERR_BUSY;
    db_array_init(&buckets, DB_OF_U64);
    for (uint32_t i = name_search_buckets(search, list); i > 0; i--)
        db_array_add_u64(&buckets, list[i - 1]);
    enum apm_err err =
        store_ask(index->reads->store, ledger_names_get(search->next, &buckets), done, context);
    db_array_release(&buckets);
    return err;
}

/* A run counts only with all buckets that were asked for. */
static void search_rows(struct name_search *search, const struct db_rows *rows)
{
    uint32_t list[NAME_BUCKETS];
    const uint32_t n = name_search_buckets(search, list);

    for (uint32_t i = 0; i + n <= db_rows_n(rows) && search->n < N_ELEMENTS(search->hits); i += n) {
        const struct ledger_names_row run = ledger_names_row_of(rows, i);
        const struct ledger_names_row end = ledger_names_row_of(rows, i + n - 1);
        if (end.last != run.last || end.first != run.first)
            return;
        for (uint32_t j = 0; j < n; j++)
            name_search_mark(search, ledger_names_row_of(rows, i + j).postings);
        name_search_take(search, run.first, run.last);
    }
}

void name_index_search(struct name_index *index, struct name_search *search, enum apm_err err,
                       const struct db_rows *rows)
{
    const struct name_run *runs[] = {&index->older, &index->sealed, &index->newest};

    if (err == APM_OK)
        search_rows(search, rows);
    else
        note_failure(index, err);
    for (size_t i = 0; i < N_ELEMENTS(runs); i++) {
        if (search->next < runs[i]->first || search->next > runs[i]->last)
            continue;
        name_search_mark(search, buf_span(&runs[i]->postings));
        name_search_take(search, runs[i]->first, runs[i]->last);
    }
}
