#include "services/anti-entropy/worker/summary.h"

#include <stdlib.h>

#include "common/platform/json/json_show.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/proof/entry_json.h"
#include "common/platform/proof/proof.h"

constexpr unsigned BEAT_MS = 1000;
constexpr unsigned BUSY_MS = 1000;

static void read_loads(struct merged_state *state, struct worker_status *status)
{
    struct table_rows rows = tables_authors(state->tables);

    for (uint32_t i = 0; i < rows.n; i++) {
        struct author_load *load = &status->loads[i];
        struct wire_state_entry usage = {.total = 0};
        struct entry_key key;
        if (!span_to_text(rows.at[i].key, load->author, sizeof(load->author)))
            continue;
        entry_key_usage(&key, rows.at[i].key, span_of(nullptr, 0));
        (void)cache_get(&state->live, entry_key_span(&key), &usage);
        load->retired_bytes = rows.at[i].number;
        load->state_bytes = state->config.has_anchors ? usage.total : 0;
        status->n_late += usage.count;
    }
    table_rows_release(&rows);
}

static json_t *read_forks(struct merged_state *state)
{
    struct table_rows rows = tables_forks(state->tables);
    json_t *forks = json_array();
    struct wire_feed_head head;

    for (uint32_t i = 0; i < rows.n; i++) {
        const struct table_row *row = &rows.at[i];
        const struct merged_feed *feed = merged_find(state, &row->leaf);
        if (feed_head_decode(row->bytes, &head) == FEED_OK)
            json_array_append_new(
                forks,
                json_pack("{s:o, s:o, s:I, s:b, s:[o, o]}", "author", json_of_span(head.author),
                          "namespace", json_of_span(head.space), "found_ms",
                          (json_int_t)row->number, "settled", feed == nullptr || feed->fork_at == 0,
                          "heads", proof_base64_json(row->key), proof_base64_json(row->bytes)));
    }
    table_rows_release(&rows);
    return forks;
}

static void tell_status(struct summary *summary, uint64_t n_unmerged)
{
    struct merged_state *state = summary->state;
    const struct wire_feed_manifest *base = &state->base.is;
    struct worker_status status = {.anchor = base->number,
                                   .news_ms = summary->anchorer->need.new_records_ms};

    read_loads(state, &status);
    json_t *json = json_pack(
        "{s:I, s:I, s:I, s:I, s:b, s:I, s:I, s:o}", "number", (json_int_t)base->number, "in_ledger",
        (json_int_t)summary->follower->ledger.is.number, "time_ms", (json_int_t)base->time_ms,
        "horizon_ms", (json_int_t)base->horizon_ms, "keeps_all",
        state->config.keep_ms == 0 && state->config.keep_bytes == 0, "unmerged",
        (json_int_t)n_unmerged, "late", (json_int_t)status.n_late, "forks", read_forks(state));
    char *text = json_show(json, JSON_COMPACT);
    merged_emit(state,
                (struct to_loop){.kind = TO_LOOP_STATUS, .status = {&status, log_text(text)}});
    free(text);
    json_decref(json);
}

/* A node without news leaves its database alone. */
void summary_turn(struct summary *summary)
{
    struct merged_state *state = summary->state;
    const uint64_t now_ms = clock_mono_ms();
    uint64_t news = summary->follower->ledger.is.number + summary->anchorer->need.new_records_ms +
                    summary->pruner->pruned_ms,
             n_unmerged = 0;

    for (uint32_t i = 0; i < state->n_feeds; i++) {
        const struct merged_feed *feed = state->feeds[i];
        news = news * 31 + feed->merged + 7 * feed->fork_at + feed->is_matched;
        n_unmerged +=
            merged_has_news(feed) && feed->size > feed->merged ? feed->size - feed->merged : 0;
    }
    if (summary->sent_ms <= state->adopted_ms ||
        (news != summary->sent_news && now_ms >= summary->sent_ms + BUSY_MS)) {
        summary->sent_ms = now_ms;
        summary->sent_news = news;
        feed_pruner_wake(summary->pruner);
        tell_status(summary, n_unmerged);
    }
}

void summary_beat(struct summary *summary)
{
    const struct merged_state *state = summary->state;
    const uint64_t now_ms = clock_mono_ms(), due_ms = summary->anchorer->due_ms;

    if (now_ms < summary->beat_ms)
        return;
    summary->beat_ms = now_ms + BEAT_MS;
    merged_emit(summary->state,
                (struct to_loop){.kind = TO_LOOP_HEARTBEAT,
                                 .heartbeat = {state->lag_ms, due_ms != 0 ? now_ms - due_ms : 0}});
}
