#include "services/anti-entropy/merged/merged.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/observe/merge_upkeep.h"

/* Records that wait so long share their writes. A read does not wait. */
constexpr unsigned MERGE_DELAY_MS = 500;

uint64_t merged_now_ms(const struct merged_state *state)
{
    return state->host.now_ms(state->host.context);
}

uint64_t merged_wall_ms(const struct merged_state *state)
{
    return state->host.wall_ms(state->host.context);
}

struct span merged_validators(const struct merged_state *state)
{
    return span_of(state->config.validators, state->config.n * sizeof(uint64_t));
}

uint64_t merged_own_hash64(const struct merged_state *state)
{
    return state->config.self < state->config.n
               ? u64_list_get(merged_validators(state), state->config.self)
               : 0;
}

struct cache merged_cache(const struct merged_state *state, enum layer layer)
{
    return (struct cache){.tables = state->tables,
                          .layer = layer,
                          .pause = state->host.pause,
                          .pauser = state->host.context};
}

void merged_clear(struct merged_state *state, enum layer layer)
{
    struct entry_key after = {.size = 0};

    while (tables_clear_page(state->tables, layer, &after))
        state->host.pause(state->host.context);
}

void merged_begin_slicer(struct merged_state *state, struct cache *cache, struct slicer *ret_slicer)
{
    ret_slicer->config = &state->config;
    ret_slicer->verified = &state->verified;
    ret_slicer->merge = (struct merge){.map = cache_map(cache),
                                       .horizon_ms = state->base.is.horizon_ms,
                                       .node_horizon_ms = state->base.is.node_horizon_ms,
                                       .validators = {state->base.is.validators}};
    cache->uses_rules_5 = ret_slicer->merge.uses_rules_5 = merge_is_converted(&ret_slicer->merge);
    merge_load_joint(&ret_slicer->merge);
    memset(ret_slicer->recent, 0, sizeof(ret_slicer->recent));
}

uint64_t merged_history_max(const struct merged_state *state)
{
    const uint64_t chosen = state->config.keep_bytes, half = state->config.share / 2;

    return chosen > 0 && chosen < half ? chosen : half;
}

void merged_emit(struct merged_state *state, struct to_loop message)
{
    if (tables_are_good(state->tables))
        state->host.emit(state->host.context, &message);
}

void merged_send(struct merged_state *state, uint32_t to, enum wire_id id, const void *message)
{
    struct buf frame;

    buf_init(&frame, FRAME_BYTES_MAX);
    buf_wire(&frame, id, message);
    if (to == MERGED_TO_CONSENSUS)
        merged_emit(state,
                    (struct to_loop){.kind = TO_LOOP_CONSENSUS, .consensus = buf_span(&frame)});
    else
        merged_emit(state, (struct to_loop){.kind = TO_LOOP_PEER, .peer = {to, buf_span(&frame)}});
    buf_release(&frame);
}

void merged_strike(struct merged_state *state, uint32_t peer, const char *what)
{
    merged_emit(state, (struct to_loop){.kind = TO_LOOP_STRIKE, .strike = {peer, what}});
}

/* ---- feeds ---- */

static uint32_t place_of(const struct merged_state *state, const struct hash *id)
{
    uint32_t low = 0;

    for (uint32_t high = state->n_feeds; low < high;) {
        const uint32_t middle = (low + high) / 2;
        if (feed_id_cmp(&state->feeds[middle]->id, id) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct merged_feed *merged_find(const struct merged_state *state, const struct hash *id)
{
    const uint32_t at = place_of(state, id);

    return at < state->n_feeds && hash_eq(&state->feeds[at]->id, id) ? state->feeds[at] : nullptr;
}

/* Otherwise a liar could anchor values in a joint namespace before that is created. */
static void check_space(const struct worker_config *config, struct merged_feed *feed)
{
    feed->is_premature =
        feed->is_telemetry && config->spaces.size > 0 &&
        !space_set_has(&config->spaces, span_of(feed->space_name, strlen(feed->space_name)));
}

bool merged_may_still_come(const struct merged_state *state, uint64_t since_ms)
{
    const uint64_t now_ms = merged_now_ms(state);

    return now_ms < since_ms + SENDER_MAX_MS &&
           (state->config.senders.delivering != 0 ||
            now_ms < max_u64(since_ms, state->delivered_ms) + MERGED_LACK_MS);
}

void merged_take_config(struct merged_state *state, const struct worker_config *config)
{
    if (state->config.senders.delivering != 0)
        state->delivered_ms = merged_now_ms(state);
    state->config = *config;
    for (uint32_t i = 0; i < state->n_feeds; i++)
        check_space(config, state->feeds[i]);
}

struct merged_feed *merged_feed(struct merged_state *state, const struct wire_feed_head *head)
{
    const struct feed_name name = feed_head_name(head);
    const struct hash id = feed_id(&name);
    const uint32_t at = place_of(state, &id);
    struct merged_feed *feed = merged_find(state, &id);

    if (feed != nullptr || state->n_feeds == N_ELEMENTS(state->feeds))
        return feed;
    feed = mem_new(1, sizeof(*feed));
    *feed = (struct merged_feed){.id = id,
                                 .author = hash64_of(name.author),
                                 .space = hash64_of(name.space),
                                 .incarnation = name.incarnation,
                                 .is_telemetry = feed_share_of(name.space) == SHARE_TELEMETRY};
    MUST(span_to_text(name.space, feed->space_name, sizeof(feed->space_name)));
    check_space(&state->config, feed);
    for (uint32_t i = state->n_feeds++; i > at; i--)
        state->feeds[i] = state->feeds[i - 1];
    state->feeds[at] = feed;
    state->align_ms = 0;
    return feed;
}

void merged_take_feed(struct merged_state *state, const struct durable_feed *durable)
{
    const uint64_t now_ms = merged_now_ms(state);
    struct wire_feed_head head = {.size = 0};
    const bool has_head = feed_head_decode(durable->head, &head) == FEED_OK;
    struct merged_feed *feed =
        has_head ? merged_feed(state, &head) : merged_find(state, &durable->id);

    if (feed == nullptr)
        return;
    if (feed->size < feed->anchored_size && head.size > feed->size)
        state->progress_ms = now_ms;
    if (feed->is_matched && head.size < feed->anchored_size) { /* it is being repaired */
        feed->is_matched = feed->is_aligned = false;
        state->progress_ms = now_ms;
    }
    if (feed->fork_at == 0 && durable->fork_at != 0) {
        feed->forked_ms = now_ms;
        feed->is_aligned = false;
    }
    if (!feed->is_matched && head.size >= feed->anchored_size && !hash_eq(&head.root, &feed->root))
        state->align_ms = 0;
    feed->size = head.size;
    feed->root = head.root;
    feed->fork_at = durable->fork_at;
    feed->has_left = false;
    feed->head_size = has_head ? durable->head.size : 0;
    if (has_head)
        memcpy(feed->head, durable->head.data, feed->head_size);
    if (state->merge_ms == 0)
        state->merge_ms = now_ms + MERGE_DELAY_MS;
}

bool merged_has_news(const struct merged_feed *feed)
{
    return feed->is_matched && !feed->is_retired && !feed->is_premature &&
           (feed->flags & ANCHORED_CLOSED) == 0 && feed->size > feed->anchored_size;
}

struct table_rows merged_records(struct merged_state *state, const struct hash *feed,
                                 uint64_t after, uint64_t last)
{
    struct table_rows rows = tables_records(state->tables, feed, after, last);

    for (uint32_t i = 0; i < rows.n; i++) {
        const struct hash leaf = merkle_leaf(rows.at[i].bytes);
        if (rows.at[i].number != after + 1 + i || !hash_eq(&leaf, &rows.at[i].leaf))
            rows.n = i;
    }
    return rows;
}

void merged_release(struct merged_state *state)
{
    buf_release(&state->base.bytes);
    buf_release(&state->lost);
    buf_release(&state->continued);
    buf_release(&state->drafted.bytes);
    buf_release(&state->finals);
    while (state->n_feeds > 0) {
        backlog_drop_feed(&state->backlog, &state->feeds[--state->n_feeds]->jobs);
        free(state->feeds[state->n_feeds]);
    }
    cache_forget(&state->live);
    cache_forget(&state->draft);
}
