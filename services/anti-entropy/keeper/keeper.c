#include "services/anti-entropy/keeper/keeper.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* Records that wait so long share their writes. A read does not wait. */
#define MERGE_DELAY_MS 500u
#define MERGE_SLICE_MS 200u
#define BUSY_TURN_MS 50u
#define IDLE_TURN_MS 1000u

uint64_t keeper_now_ms(const struct keeper *keeper)
{
    return keeper->host.now_ms(keeper->host.context);
}

uint64_t keeper_wall_ms(const struct keeper *keeper)
{
    return keeper->host.wall_ms(keeper->host.context);
}

struct span keeper_validators(const struct keeper *keeper)
{
    return span_of(keeper->config.validators, keeper->config.n * sizeof(uint64_t));
}

uint64_t keeper_history_max(const struct keeper *keeper)
{
    const uint64_t chosen = keeper->config.keep_bytes, half = keeper->config.share / 2;

    return chosen > 0 && chosen < half ? chosen : half;
}

void keeper_emit(struct keeper *keeper, struct note note)
{
    if (tables_are_good(keeper->tables))
        keeper->host.emit(keeper->host.context, &note);
}

void keeper_send(struct keeper *keeper, uint32_t to, enum wire_id id, const void *message)
{
    struct buf frame;

    buf_init(&frame, FRAME_BYTES_MAX);
    buf_wire(&frame, id, message);
    keeper_emit(keeper,
                (struct note){.kind = to == KEEPER_TO_CONSENSUS ? NOTE_CONSENSUS : NOTE_PEER,
                              .number = to,
                              .bytes = buf_span(&frame)});
    buf_release(&frame);
}

void keeper_strike(struct keeper *keeper, uint32_t peer, const char *what)
{
    keeper_emit(keeper, (struct note){.kind = NOTE_STRIKE,
                                      .number = peer,
                                      .bytes = span_of(what, strlen(what) + 1)});
}

/* ---- copies ---- */

static void copy_bytes(struct buf *buf, struct span bytes)
{
    buf_release(buf);
    buf_init(buf, FRAME_BYTES_MAX);
    (void)buf_append_span(buf, bytes);
}

bool manifest_set(struct manifest *manifest, struct span bytes)
{
    copy_bytes(&manifest->bytes, bytes);
    manifest->id = manifest_id(bytes);
    if (manifest_decode(buf_span(&manifest->bytes), &manifest->is))
        return true;
    buf_release(&manifest->bytes);
    *manifest = (struct manifest){.is.number = 0};
    return false;
}

bool anchor_copy_set(struct anchor_copy *copy, struct span bytes)
{
    union event_payload payload;

    copy_bytes(&copy->bytes, bytes);
    if (bytes.size == 0 ||
        event_payload_decode(EVENT_ObservationsAnchored, buf_span(&copy->bytes), &payload)
                .verdict != PAYLOAD_OK ||
        !cut_decode(payload.ObservationsAnchored.cut, &copy->cut)) {
        buf_release(&copy->bytes);
        *copy = (struct anchor_copy){.came_ms = 0};
        return false;
    }
    copy->is = payload.ObservationsAnchored;
    copy->content = approval_content_of_anchor(&copy->is);
    return true;
}

void anchor_payload(const struct payload_ObservationsAnchored *anchor, struct buf *ret_bytes)
{
    const union event_payload payload = {.ObservationsAnchored = *anchor};

    buf_init(ret_bytes, EVENT_BYTES_MAX);
    buf_grow(ret_bytes,
             event_payload_encode(EVENT_ObservationsAnchored, &payload,
                                  buf_reserve(ret_bytes, EVENT_BYTES_MAX), EVENT_BYTES_MAX));
    MUST(ret_bytes->size > 0);
}

/* ---- feeds ---- */

static uint32_t place_of(const struct keeper *keeper, const struct hash *id)
{
    uint32_t low = 0;

    for (uint32_t high = keeper->n_feeds; low < high;) {
        const uint32_t middle = (low + high) / 2;
        if (feed_id_cmp(&keeper->feeds[middle]->id, id) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct kept_feed *keeper_find(const struct keeper *keeper, const struct hash *id)
{
    const uint32_t at = place_of(keeper, id);

    return at < keeper->n_feeds && hash_eq(&keeper->feeds[at]->id, id) ? keeper->feeds[at] : NULL;
}

struct kept_feed *keeper_feed(struct keeper *keeper, const struct wire_feed_head *head)
{
    const struct feed_name name = feed_head_name(head);
    const struct hash id = feed_id(&name);
    const uint32_t at = place_of(keeper, &id);
    struct kept_feed *feed = keeper_find(keeper, &id);

    if (feed != NULL || keeper->n_feeds == N_ELEMENTS(keeper->feeds))
        return feed;
    feed = mem_new(1, sizeof(*feed));
    *feed = (struct kept_feed){.id = id,
                               .author = mark_of(name.author),
                               .space = mark_of(name.space),
                               .incarnation = name.incarnation,
                               .is_telemetry = feed_share_of(name.space) == SHARE_TELEMETRY};
    for (uint32_t i = keeper->n_feeds++; i > at; i--)
        keeper->feeds[i] = keeper->feeds[i - 1];
    keeper->feeds[at] = feed;
    keeper->align_ms = 0;
    return feed;
}

static void take_feed(struct keeper *keeper, const struct note *note)
{
    const uint64_t now_ms = keeper_now_ms(keeper);
    struct wire_feed_head head = {.size = 0};
    const bool has_head = feed_head_decode(note->bytes, &head) == FEED_OK;
    struct kept_feed *feed = has_head ? keeper_feed(keeper, &head) : keeper_find(keeper, &note->id);

    if (feed == NULL)
        return;
    if (feed->size < feed->anchored_size && head.size > feed->size)
        keeper->progress_ms = now_ms;
    if (feed->is_matched && head.size < feed->anchored_size) { /* it is being repaired */
        feed->is_matched = feed->is_aligned = false;
        keeper->progress_ms = now_ms;
    }
    if (feed->fork_at == 0 && note->number != 0) {
        feed->forked_ms = now_ms;
        feed->is_aligned = false;
    }
    if (!feed->is_matched && head.size >= feed->anchored_size && !hash_eq(&head.root, &feed->root))
        keeper->align_ms = 0;
    feed->size = head.size;
    feed->root = head.root;
    feed->fork_at = note->number;
    feed->has_left = false;
    feed->head_size = has_head ? note->bytes.size : 0;
    if (has_head)
        memcpy(feed->head, note->bytes.data, feed->head_size);
    if (keeper->merge_ms == 0)
        keeper->merge_ms = now_ms + MERGE_DELAY_MS;
}

static void take_message(struct keeper *keeper, const struct note *note)
{
    struct wire_message message;

    if (!keeper->is_loaded || !keeper->config.has_anchors ||
        wire_decode(note->bytes, &message) != WIRE_OK)
        return;
    if (note->kind == NOTE_CONSENSUS && message.id == WIRE_anchor_news) {
        follow_news(keeper, &message.anchor_news);
    } else if (note->kind == NOTE_CONSENSUS && message.id == WIRE_anchor_vote) {
        round_signed(keeper, &message.anchor_vote);
    } else if (note->kind == NOTE_PEER && note->number < keeper->config.n) {
        follow_take(keeper, (uint32_t)note->number, &message, note->bytes);
        round_take(keeper, (uint32_t)note->number, &message);
    }
}

void keeper_take(struct keeper *keeper, const struct note *note)
{
    if (note->kind == NOTE_CONFIG) {
        memcpy(&keeper->config, note->bytes.data, sizeof(keeper->config));
    } else if (note->kind == NOTE_FEED) {
        take_feed(keeper, note);
    } else if (note->kind == NOTE_RETIRED) {
        struct kept_feed *feed = keeper_find(keeper, &note->id);
        if (feed != NULL)
            feed->has_left = true;
    } else if (note->kind == NOTE_FORK) {
        tables_put_fork(keeper->tables, &note->id, note->bytes, note->other,
                        keeper_wall_ms(keeper));
        tables_commit(keeper->tables);
    } else {
        take_message(keeper, note);
    }
}

/* ---- life ---- */

void keeper_load(struct keeper *keeper)
{
    buf_release(&keeper->fetch.target.bytes);
    keeper->drafted_content = (struct hash){{0}};
    keeper->is_irreproducible = false;
    base_load(keeper);
    live_load(keeper);
    keeper->host.changed(keeper->host.context, span_of(NULL, 0));
    keeper->is_loaded = tables_are_good(keeper->tables);
}

void keeper_release(struct keeper *keeper)
{
    struct buf *const bufs[] = {
        &keeper->base.bytes,         &keeper->lost,           &keeper->continued,
        &keeper->drafted.bytes,      &keeper->finals,         &keeper->ledger.bytes,
        &keeper->fetch.target.bytes, &keeper->round.own.bytes};

    for (size_t i = 0; i < N_ELEMENTS(bufs); i++)
        buf_release(bufs[i]);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        buf_release(&keeper->peers[i].proposal.bytes);
        buf_release(&keeper->peers[i].request);
    }
    while (keeper->n_feeds > 0)
        free(keeper->feeds[--keeper->n_feeds]);
    cache_forget(&keeper->live);
    cache_forget(&keeper->draft);
}

uint64_t keeper_turn(struct keeper *keeper)
{
    bool is_busy = false;

    base_align(keeper);
    const bool is_due = (keeper->merge_ms != 0 && keeper_now_ms(keeper) >= keeper->merge_ms) ||
                        keeper_wall_ms(keeper) >= keeper->held_due_ms;
    const bool is_merged = !is_due || live_merge(keeper, MERGE_SLICE_MS);
    base_scrub(keeper);
    if (keeper->config.has_anchors) {
        follow_turn(keeper);
        round_turn(keeper);
    }
    for (uint32_t i = 0; i < keeper->config.n; i++)
        is_busy |= keeper->peers[i].request.size > 0;
    if (!is_merged)
        return 0;
    return is_busy || keeper->merge_ms != 0 || keeper->round.quorum_ms != 0 ||
                   follow_is_behind(keeper)
               ? BUSY_TURN_MS
               : IDLE_TURN_MS;
}
