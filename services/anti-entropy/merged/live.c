#include "services/anti-entropy/merged/live.h"

#include <stddef.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/pure/governance/rules.h"
#include "common/pure/observe/claim.h"
#include "common/pure/observe/merge_upkeep.h"
#include "common/pure/observe/pending.h"
#include "services/anti-entropy/merged/conflicts.h"

/* Changes of the same rows within this time are written once. A read writes them at once. */
constexpr unsigned WRITE_DELAY_MS = 500;
/* A write cannot pause. While others may be waiting, it is therefore due after so many rows. */
constexpr unsigned SHARED_WRITE_ROWS = 512;
constexpr unsigned STUCK_MS = 1000;
constexpr unsigned FEED_JOBS_MAX = 65536;
#define SLICE_BYTES_MAX (256u * KIB)

/* ---- tenants ---- */

static size_t hint_place(const struct key *key)
{
    return u64_list_get(span_of(key->b, sizeof(key->b)), 0) % MERGED_TENANT_HINTS;
}

void live_note_tenant(struct merged_state *state, const struct key *key, uint64_t tenant)
{
    state->tenant_hints[hint_place(key)] = (struct tenant_hint){*key, tenant};
}

/* The oldest account is the highest one in the tree of capabilities. */
uint64_t live_tenant_of(const struct merged_state *state, const struct key *key, struct span claim)
{
    const struct tenant_hint *hint = &state->tenant_hints[hint_place(key)];
    uint64_t number = u64_list_get(span_of(key->b, sizeof(key->b)), 0);
    struct wire_author_claim decoded;

    if (claim_decode(claim, &decoded) && claim_n_accounts(&decoded) > 0)
        number = u64_list_get(decoded.accounts, 0);
    else if (key_eq(&hint->key, key))
        number = hint->tenant;
    return 2 * number + 1; /* never BACKLOG_OWN_RECORDS */
}

/* ---- stamps ---- */

/* No honest node accepts a stamp that is further ahead. */
static void raise_stamp(const struct merged_state *state, uint64_t *newest, uint64_t stamp)
{
    const uint64_t highest = feed_hlc(merged_wall_ms(state) + REPORT_AHEAD_MAX_MS + 1, 0);

    *newest = max_u64(*newest, min_u64(stamp, highest));
}

void live_note_stamps(struct merged_state *state, const struct carried *report)
{
    const uint64_t last = report->report.stamp + report->report.items.n - 1;

    if (report->summary.removes)
        raise_stamp(state, &state->newest_removal, last);
    if (report->summary.writes)
        raise_stamp(state, &state->newest_write, last);
}

/* ---- from the feeds into the backlog ---- */

static void key_of_position(struct entry_key *key, const struct merged_feed *feed)
{
    entry_key_start(key, RANGE_POSITION);
    entry_key_add(key, hash_span(&feed->id));
}

static void take_position(struct merged_feed *feed, const struct wire_state_entry *position)
{
    feed->merged = feed->read = position->total;
    feed->merged_room = position->count;
    feed->own_merged = position->place;
}

static void put_position(struct merged_state *state, struct merged_feed *feed)
{
    UNCLEARED struct entry_key key;

    feed->merged =
        feed->jobs.first_undone != nullptr ? feed->jobs.first_undone->seq - 1 : feed->read;
    key_of_position(&key, feed);
    cache_put(&state->live, entry_key_span(&key),
              &(struct wire_state_entry){
                  .total = feed->merged, .count = feed->merged_room, .place = feed->own_merged});
}

bool live_has_unread(const struct merged_state *state, const struct merged_feed *feed)
{
    return feed->read < feed->size && merged_has_news(feed) && feed->jobs.n_ahead < FEED_JOBS_MAX &&
           merged_now_ms(state) >= feed->stuck_until_ms;
}

static void add_job(struct merged_state *state, struct merged_feed *feed,
                    const struct table_row *row)
{
    struct decoded_record *decoded = slice_decode(row);
    const bool is_own = decoded->kind == DECODED_OWN;
    struct span claim = {nullptr, 0};
    size_t cursor = 0;

    if (is_own)
        raise_stamp(state, &state->newest_write, decoded->record.hlc);
    else
        live_note_stamps(state, &decoded->carried);
    (void)blobs_next(&decoded->carried.claims, &cursor, &claim);
    const struct merge_job job = {
        .seq = row->number,
        .tenant = is_own ? BACKLOG_OWN_RECORDS
                         : live_tenant_of(state, &decoded->carried.report.actor, claim),
        .came_ms = merged_now_ms(state),
        .serial = row->number <= feed->shown ? 0 : ++state->backlog.serial,
        .is_done = is_own && row->number <= feed->own_merged,
        .is_told = row->number <= feed->told,
    };
    backlog_add(&state->backlog, &feed->jobs, &job, decoded);
}

void live_read_page(struct merged_state *state, struct merged_feed *feed)
{
    struct wire_state_entry position;
    struct entry_key key;

    key_of_position(&key, feed);
    if (feed->jobs.all.first == nullptr &&
        cache_get(&state->live, entry_key_span(&key), &position) && position.total >= feed->read)
        take_position(feed, &position); /* its head may have been unreadable at the start */
    struct table_rows rows = merged_records(state, &feed->id, feed->read, feed->size);
    if (rows.n == 0 && feed->read < feed->size)
        feed->stuck_until_ms = merged_now_ms(state) + STUCK_MS;
    for (uint32_t i = 0; i < rows.n; i++, feed->read++)
        add_job(state, feed, &rows.at[i]);
    table_rows_release(&rows);
    if (feed->jobs.first_undone == nullptr && feed->merged < feed->read)
        put_position(state, feed);
}

/* The feeds take turns, a page each. */
static void read_next_feed(struct merged_state *state, uint64_t now_ms)
{
    bool is_held_up = false;

    for (uint32_t n = 0; n < state->n_feeds; n++) {
        struct merged_feed *feed = state->feeds[state->next_feed++ % state->n_feeds];
        if (live_has_unread(state, feed)) {
            live_read_page(state, feed);
            return;
        }
        is_held_up |= merged_has_news(feed) && feed->read < feed->size;
    }
    state->merge_ms = is_held_up ? now_ms + STUCK_MS : 0;
}

/* ---- slices ---- */

static void commit(struct merged_state *state)
{
    state->written_ms = merged_now_ms(state);
    cache_flush(&state->live);
    cache_trim(&state->live);
    tables_commit(state->tables);
}

static struct merge *begin_slice(struct merged_state *state, bool is_told)
{
    struct merge *merge = &state->slicer.merge;

    merge->now_ms = merged_wall_ms(state);
    merge->validators[1] = merged_validators(state);
    merge->self = merged_own_hash64(state);
    merge->displaced = is_told ? nullptr : conflicts_displaced;
    merge->n_late = 0;
    state->live.is_quiet = is_told && !state->has_shown_too_little;
    return merge;
}

static void end_slice(struct merged_state *state)
{
    if (state->slicer.merge.n_late > 0 && state->live.is_quiet)
        state->host.changed(state->host.context, span_of(nullptr, 0));
    conflicts_flush(state);
    if (state->live.n_dirty >= SHARED_WRITE_ROWS && merged_now_ms(state) < state->shared_until_ms)
        cache_flush(&state->live);
    cache_trim(&state->live);
    tables_commit(state->tables);
}

/* Reads the job's record again, and those of the jobs that follow it directly. */
static void reload(struct merged_state *state, const struct merged_feed *feed,
                   struct merge_job *job)
{
    const struct merge_job *last = job;

    for (const struct merge_job *next; (next = backlog_next(last)) != nullptr &&
                                       next->seq == last->seq + 1 &&
                                       last->seq - job->seq < SLICE_WORK;)
        last = next;
    struct table_rows rows = merged_records(state, &feed->id, job->seq - 1, last->seq);
    for (uint32_t i = 0; i < rows.n && job != nullptr; i++, job = backlog_next(job))
        backlog_hold(&state->backlog, job, slice_decode(&rows.at[i]));
    table_rows_release(&rows);
}

static uint32_t gather(struct merged_state *state, const struct merged_feed *feed,
                       const struct merge_queue *queue, struct decoded_record **ret_records)
{
    uint32_t n = 0;
    size_t n_bytes = 0;

    for (struct merge_job *job = backlog_first(queue);
         job != nullptr && n < SLICE_WORK && n_bytes < SLICE_BYTES_MAX &&
         job->is_told == backlog_first(queue)->is_told;
         job = backlog_next(job)) {
        if (job->decoded == nullptr) {
            reload(state, feed, job);
            n_bytes += SLICE_BYTES_MAX / 16;
        }
        if (job->decoded == nullptr)
            break;
        ret_records[n++] = job->decoded;
        n_bytes += job->size;
    }
    return n;
}

static void finish_job(struct merged_state *state, struct merged_feed *feed,
                       const struct merge_job *job)
{
    feed->merged_room += feed_room(job->size, 1);
    if (job->decoded->kind == DECODED_OWN)
        feed->own_merged = job->seq;
    if (job->is_told)
        return;
    if (job->decoded->kind == DECODED_OWN)
        conflicts_continue(state, &job->decoded->record);
    for (uint32_t i = 0; job->decoded->kind == DECODED_FORGED && i < state->config.n; i++)
        if (u64_list_get(merged_validators(state), i) == feed->author)
            merged_strike(state, i, "a forged report in its feed");
}

uint32_t live_merge_queue(struct merged_state *state, struct merge_queue *queue)
{
    struct merged_feed *feed = OWNER_OF(queue->feed, struct merged_feed, jobs);
    UNCLEARED struct decoded_record *records[SLICE_WORK];
    const struct merge_job *job = backlog_first(queue);
    const uint64_t began_ms = merged_now_ms(state);
    const uint32_t n = gather(state, feed, queue, records);
    const struct merge *merge = begin_slice(state, job->is_told);

    if (n == 0)
        queue->stuck_until_ms = began_ms + STUCK_MS;
    if (queue->began_ms == 0)
        queue->began_ms = began_ms;
    const uint32_t n_done = slice_merge(&state->slicer, records, n, &queue->progress);
    for (uint32_t i = 0; i < n_done; i++, job = backlog_next(job))
        finish_job(state, feed, job);
    backlog_end_turn(&state->backlog, queue, n_done);
    put_position(state, feed);
    end_slice(state);
    const uint32_t work = (uint32_t)(SLICE_WORK - merge->budget);
    state->unanchored_work += work;
    state->unanchored_ms += merged_now_ms(state) - began_ms;
    return n_done < n ? SLICE_WORK : work;
}

static void restore(struct merged_state *state)
{
    struct merge *merge = begin_slice(state, true);

    merge->budget = SLICE_WORK;
    state->is_restoring = !pending_show_own(merge, &state->restored);
    end_slice(state);
}

void live_release(struct merged_state *state)
{
    if (state->is_restoring) {
        restore(state);
        return;
    }
    if (state->released.size == 0 && merged_wall_ms(state) < state->slicer.merge.due_ms)
        return;
    struct merge *merge = begin_slice(state, false);
    if (state->released.size == 0)
        merge->due_ms = UINT64_MAX;
    merge->budget = SLICE_WORK;
    (void)merge_release_waiting(merge, &state->released);
    end_slice(state);
}

bool live_step(struct merged_state *state)
{
    const uint64_t now_ms = merged_now_ms(state);
    struct merge_queue *next = nullptr;

    if (state->is_changing || !tables_are_good(state->tables))
        return false;
    live_release(state);
    if (state->merge_ms != 0 && now_ms >= state->merge_ms)
        read_next_feed(state, now_ms);
    state->lag_ms = 0;
    for (struct list_link *at = state->backlog.queues.first; at != nullptr; at = at->next) {
        struct merge_queue *queue = OWNER_OF(at, struct merge_queue, in_turn);
        const struct merge_job *first = backlog_first(queue);
        if (now_ms > first->came_ms + state->lag_ms && !first->is_told)
            state->lag_ms = now_ms - first->came_ms;
        if (next == nullptr && now_ms >= queue->stuck_until_ms)
            next = queue;
    }
    if (next != nullptr)
        (void)live_merge_queue(state, next);
    if (next != nullptr || state->released.size > 0 || state->is_restoring ||
        (state->merge_ms != 0 && now_ms >= state->merge_ms))
        return true;
    if (now_ms >= state->written_ms + WRITE_DELAY_MS)
        commit(state);
    return false;
}

/* ---- loading ---- */

static bool load_position(void *context, const struct table_row *row,
                          const struct wire_state_entry *entry)
{
    struct merged_state *state = context;
    struct merged_feed *feed = row->key.size == 1 + sizeof(struct hash)
                                   ? merged_find(state, (const void *)(row->key.data + 1))
                                   : nullptr;

    if (row->key.size == 1)
        state->live.n_rows = entry->count; /* the census of cache.h */
    if (feed != nullptr) {
        take_position(feed, entry);
        feed->is_matched = feed->size >= feed->anchored_size;
    }
    return true;
}

static void open_layer(struct merged_state *state)
{
    cache_forget(&state->live);
    state->live = merged_cache(state, LAYER_LIVE);
    state->live.changed = state->host.changed;
    state->live.context = state->host.context;
    merged_begin_slicer(state, &state->live, &state->slicer);
    state->slicer.merge.context = state;
    state->released.size = state->restored.size = 0;
}

/* The next anchor converts the anchored state. The live state does not wait for that. */
static void convert(struct merged_state *state)
{
    if (state->base.is.number > 0)
        LOG_INFO("observations_converting", F_U64("rules", RULES_LAWFUL_MERGE),
                 F_STR("meaning", "reads and reports wait until this node has done it"));
    state->live.uses_rules_5 = true;
    merge_convert(begin_slice(state, true));
}

static void take_new_rules(struct merged_state *state)
{
    tables_hide_live(state->tables);
    merged_clear(state, LAYER_LIVE);
    open_layer(state);
    if (!state->slicer.merge.uses_rules_5)
        convert(state);
    merge_add_founded_joint(&state->slicer.merge, &state->joint.founded);
    commit(state);
}

void live_load(struct merged_state *state, bool keeps_backlog)
{
    static const uint8_t range[] = {RANGE_POSITION, RANGE_POSITION + 1};

    state->is_changing = true;
    state->has_shown_too_little = false;
    state->unanchored_work = state->unanchored_ms = 0;
    /* The stored state has reports that did not pass through the backlog. */
    const uint64_t ahead_ms = state->is_loaded ? 0 : REPORT_AHEAD_MAX_MS;
    raise_stamp(state, &state->newest_removal, feed_hlc(merged_wall_ms(state) + ahead_ms, 0));
    raise_stamp(state, &state->newest_write, feed_hlc(merged_wall_ms(state), 0));
    for (uint32_t i = 0; i < state->n_feeds; i++) {
        struct merged_feed *feed = state->feeds[i];
        feed->shown = state->is_loaded && feed->shown <= feed->read ? feed->read : feed->size;
        if (!keeps_backlog || !merged_has_news(feed))
            backlog_drop_feed(&state->backlog, &feed->jobs);
        if (!backlog_restart(&state->backlog, &feed->jobs, feed->anchored_size))
            feed->read = feed->anchored_size;
        feed->merged = feed->anchored_size;
        feed->merged_room = feed->own_merged = feed->stuck_until_ms = 0;
    }
    open_layer(state);
    if (live_has_old_rules(state))
        take_new_rules(state);
    state->is_restoring = state->slicer.merge.has_pending = state->slicer.merge.ever_joint.size > 0;
    cache_scan(&state->live, span_of(range, 1), span_of(range + 1, 1), load_position, state);
    state->merge_ms = 1;
    state->is_changing = false;
}

bool live_has_old_rules(const struct merged_state *state)
{
    struct space_set known = state->slicer.merge.ever_joint;

    return state->config.rules >= RULES_LAWFUL_MERGE &&
           (!state->slicer.merge.uses_rules_5 ||
            space_set_unite(&known, space_set_span(&state->joint.founded)));
}

void live_rebuild(struct merged_state *state)
{
    for (uint32_t i = 0; i < state->n_feeds; i++)
        state->feeds[i]->told = state->feeds[i]->merged;
    tables_hide_live(state->tables);
    live_load(state, false);
    state->host.changed(state->host.context, span_of(nullptr, 0));
    merged_clear(state, LAYER_LIVE);
    tables_commit(state->tables);
}
