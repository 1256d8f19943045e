/* Turns the batches of one watch's cursor into etcd's watch responses, as far as the stream has
 * room. */
#include "services/gateway/etcd/steps/etcd_watcher.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

/* A watcher sends this many messages, and then yields to the event loop. */
constexpr unsigned TURN_MESSAGES = 64;

struct etcd_watcher *etcd_watcher_new(struct etcd_request *request, const Etcd__WatchCreate *asked)
{
    struct etcd_watcher *watcher = mem_new(1, sizeof(*watcher));
    struct etcd_parser parser = {.arena = &watcher->arena, .space = request->parser.space};
    /* As in etcd, an empty key stands for the smallest key, which is one zero byte. */
    const struct span key = asked->key.len > 0 ? etcd_span(asked->key) : span_of("", 1);

    watcher->form = key_space_form_of_key(parser.space, key);
    watcher->request = request;
    watcher->id = asked->watch_id;
    watcher->start_revision = asked->start_revision;
    watcher->wants_progress = asked->progress_notify;
    watcher->takes_fragments = asked->fragment && exchange_is_grpc(request->exchange);
    for (size_t i = 0; i < asked->n_filters; i++) {
        watcher->drops_puts |= asked->filters[i] == ETCD__WATCH_CREATE__FILTER__NOPUT;
        watcher->drops_deletes |= asked->filters[i] == ETCD__WATCH_CREATE__FILTER__NODELETE;
    }
    watcher->cursor =
        (struct etcd_cursor){.memory = request->memory,
                             .range = etcd_parse_range(&parser, key, etcd_span(asked->range_end)),
                             .wants_previous = asked->prev_kv,
                             .state = watcher};
    return watcher;
}

void etcd_watcher_free(struct etcd_watcher *watcher)
{
    if (watcher == nullptr)
        return;
    etcd_cursor_stop(&watcher->cursor);
    etcd_arena_release(&watcher->arena);
    list_remove(&watcher->link);
    list_remove(&watcher->in_blocked);
    free(watcher);
}

struct event {
    Etcd__Event message;
    Etcd__KeyValue kv, previous;
};

/* Fills in etcd's event for one change, with the previous value if the client wants it. */
static void describe(const struct etcd_watcher *watcher, struct etcd_arena *arena,
                     const struct etcd_version *change, struct event *event)
{
    etcd__event__init(&event->message);
    event->message.type = change->is_delete ? ETCD__EVENT__TYPE__DELETE : ETCD__EVENT__TYPE__PUT;
    event->kv = etcd_message_kv(arena, &watcher->form, &change->object);
    event->message.kv = &event->kv;
    if (!watcher->cursor.wants_previous || change->older == nullptr || change->older->is_delete)
        return;
    event->previous = etcd_message_kv(arena, &watcher->form, &change->older->object);
    event->message.prev_kv = &event->previous;
}

/* Sends the changes of one revision as one message, so that a client never resumes in the middle of
 * a revision. A client that accepts fragments may get several messages, and joins them itself; all
 * but the last have `fragment` set. Returns false if the client uses JSON and the message is too
 * large for that. */
static bool send_batch(struct etcd_watcher *watcher, const struct etcd_batch *batch)
{
    Etcd__WatchResponse response = ETCD__WATCH_RESPONSE__INIT;
    struct etcd_arena arena = {.blocks = nullptr};
    struct event *events = etcd_arena_new(&arena, batch->n, sizeof(*events));
    size_t size = 0;

    response.watch_id = watcher->id;
    response.events = etcd_arena_new(&arena, batch->n, sizeof(Etcd__Event *));
    response.fragment = true;
    for (size_t i = 0; i < batch->n; i++) {
        const struct etcd_version *change = batch->changes[i];
        if ((change->is_delete ? watcher->drops_deletes : watcher->drops_puts) ||
            !etcd_range_has(&watcher->cursor.range, change->object.name))
            continue;
        describe(watcher, &arena, change, &events[i]);
        size_t more =
            watcher->takes_fragments ? etcd__event__get_packed_size(&events[i].message) : 0;
        if (size > 0 && size + more > ETCD_REQUEST_BYTES_MAX) {
            etcd_request_send(watcher->request, &response, watcher->cursor.revision);
            response.n_events = size = 0;
        }
        size += more;
        response.events[response.n_events++] = &events[i].message;
    }
    response.fragment = false;
    const bool fits = response.n_events == 0 ||
                      etcd_request_try_send(watcher->request, &response, watcher->cursor.revision);
    if (response.n_events > 0 && fits) {
        watcher->has_sent = true;
        watcher->sent_up_to = batch->whole_at;
    }
    etcd_arena_release(&arena);
    return fits;
}

/* Estimates the size of the batch's message. It stops counting above EXCHANGE_BULK_BYTES, because
 * all larger messages need the same thing, namely bulk room. */
static size_t measure(const struct etcd_watcher *watcher, const struct etcd_batch *batch)
{
    size_t size = 0;

    for (size_t i = 0; i < batch->n && size <= EXCHANGE_BULK_BYTES; i++) {
        const struct etcd_version *change = batch->changes[i];
        if (etcd_range_has(&watcher->cursor.range, change->object.name))
            size += change->n_bytes + (watcher->cursor.wants_previous && change->older != nullptr
                                           ? change->older->n_bytes
                                           : 0);
    }
    return size;
}

enum etcd_cursor_status etcd_watcher_send(struct etcd_watcher *watcher,
                                          struct etcd_batch *ret_batch)
{
    const struct exchange *exchange = watcher->request->exchange;

    for (uint32_t n = 0; n < TURN_MESSAGES; n++) {
        if (!exchange_has_room(exchange))
            return ETCD_CURSOR_CHANGES;
        watcher->cursor.lacks_bulk_room = !exchange_has_bulk_room(exchange);
        enum etcd_cursor_status status = etcd_cursor_next(&watcher->cursor, ret_batch);
        if (status != ETCD_CURSOR_CHANGES)
            return status;
        if (!exchange_can_afford(exchange, measure(watcher, ret_batch))) {
            watcher->cursor.revision--; /* the cursor returns this batch again */
            etcd_cursor_wake_in(&watcher->cursor, EXCHANGE_BULK_PAUSE_MS);
            return status;
        }
        /* A revision that is too large to send ends the watch as compacted. The client then lists
         * the keys again, and watches from a later revision. */
        if (!send_batch(watcher, ret_batch)) {
            ret_batch->oldest_revision = watcher->cursor.revision + 1;
            watcher->cursor.revision--;
            return ETCD_CURSOR_COMPACTED;
        }
        etcd_cursor_forget(&watcher->cursor);
    }
    etcd_cursor_wake_in(&watcher->cursor, 0);
    return ETCD_CURSOR_CHANGES;
}
