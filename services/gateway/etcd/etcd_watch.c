/*
 * A stream of watches. Its messages take effect in their order, each after a sync.
 *
 * Once the client can send no more, as over JSON, the stream ends with its last watcher. etcd keeps
 * it open, but Patroni ignores a cancellation, and would then go on believing what it has cached.
 */
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/gateway/etcd/etcd_handlers.h"
#include "services/gateway/etcd/etcd_watcher.h"

#define NO_WATCH_ID (-1)
#define WISHES_MAX 128u
#define WISH_BYTES 2048u /* counted for each that waits */
#define PROGRESS_EVERY_MS 5000u
/* For a client that has asked to be told of a lost quorum. */
#define SILENCE_MAX_MS 7000u

enum wish_kind { WISH_CREATE, WISH_CANCEL, WISH_PROGRESS, WISH_COMPACTED };

/* What is done after the next sync. */
struct wish {
    struct list_link link;
    enum wish_kind kind;
    int64_t id;
    struct etcd_watcher *watcher; /* to be created */
    uint64_t revision;            /* its first, or for WISH_COMPACTED the oldest; 0: by the sync */
    bool is_backwards;            /* an empty range that is not merely too long to exist */
};

struct job {
    struct etcd_request request;
    struct list watchers;
    uint32_t n_watchers;
    int64_t next_id;
    struct list unasked, asked; /* wishes */
    struct etcd_wait sync;
    uint64_t n_progress_owed, progress_revision;
    bool needs_leader, is_ticking;
    struct timer tick;
    struct etcd_wait tick_sync;
};

static struct etcd_watcher *watcher_of(struct list_link *link)
{
    return OWNER_OF(link, struct etcd_watcher, link);
}

static void free_wishes(struct job *job, struct list *wishes)
{
    for (struct list_link *link = wishes->first, *next; link != NULL; link = next) {
        struct wish *wish = OWNER_OF(link, struct wish, link);
        next = link->next;
        etcd_watcher_free(wish->watcher);
        exchange_refund(job->request.exchange, WISH_BYTES);
        free(wish);
    }
    *wishes = (struct list){NULL, NULL};
}

static void release(void *state)
{
    struct job *job = state;

    while (job->watchers.first != NULL)
        etcd_watcher_free(watcher_of(job->watchers.first));
    free_wishes(job, &job->unasked);
    free_wishes(job, &job->asked);
    etcd_wait_cancel(&job->sync);
    etcd_wait_cancel(&job->tick_sync);
    timer_cancel(&job->tick);
    etcd_request_release(&job->request);
}

static void add_wish(struct job *job, struct wish wish)
{
    struct wish *kept = mem_new(1, sizeof(*kept));

    *kept = wish;
    exchange_charge(job->request.exchange, WISH_BYTES);
    list_append(&job->unasked, &kept->link);
}

static Etcd__WatchResponse response_for(int64_t id)
{
    Etcd__WatchResponse response = ETCD__WATCH_RESPONSE__INIT;

    response.watch_id = id;
    return response;
}

/* ---- progress ---- */

/* A client resumes all its watches behind this revision. So each has sent all changes up to it, and
 * none a later one. */
static void tell_progress(struct job *job)
{
    Etcd__WatchResponse response = response_for(NO_WATCH_ID);
    bool has_all = true;

    if (job->n_progress_owed == 0)
        return;
    for (struct list_link *link = job->watchers.first; link != NULL; link = link->next)
        if (watcher_of(link)->sent_up_to > job->progress_revision)
            job->progress_revision = watcher_of(link)->sent_up_to;
    for (struct list_link *link = job->watchers.first; link != NULL; link = link->next)
        has_all &= etcd_feed_reach(&watcher_of(link)->feed, job->progress_revision);
    for (; has_all && job->n_progress_owed > 0 && exchange_has_room(job->request.exchange);
         job->n_progress_owed--)
        etcd_request_send(&job->request, &response, job->progress_revision);
}

static void on_tick(void *state)
{
    struct job *job = state;

    etcd_request_extend(&job->request);
    etcd_mirror_sync(&job->request.memory->mirror, &job->tick_sync,
                     SILENCE_MAX_MS + etcd_request_wait_ms(&job->request) -
                         etcd_request_left_ms(&job->request));
}

/* Ticks fall on whole seconds, so that many streams share a sync. */
static void await_tick(struct job *job)
{
    job->is_ticking = true;
    timer_start(&job->tick, job->request.caller, PROGRESS_EVERY_MS - clock_mono_ms() % 1000,
                on_tick, job);
}

static void on_ticked(void *state, const struct etcd_error *error)
{
    struct job *job = state;
    uint64_t present = job->tick_sync.revision;

    if (error != NULL && job->needs_leader)
        etcd_request_refuse(&job->request,
                            error->kind == ETCD_UNAVAILABLE ? ETCD_NO_LEADER : error->kind);
    for (struct list_link *link = job->watchers.first; link != NULL && error == NULL;
         link = link->next) {
        struct etcd_watcher *watcher = watcher_of(link);
        Etcd__WatchResponse response = response_for(watcher->id);
        if (!watcher->wants_progress)
            continue;
        (void)etcd_feed_reach(&watcher->feed, present);
        if (!watcher->has_sent && watcher->feed.revision > 0 && watcher->feed.revision <= present &&
            exchange_has_room(job->request.exchange))
            etcd_request_send(&job->request, &response, watcher->feed.revision);
        watcher->has_sent = false;
    }
    await_tick(job);
}

/* ---- watchers ---- */

static void read_wishes(void *state);

static struct etcd_watcher *find(const struct job *job, int64_t id)
{
    for (struct list_link *link = job->watchers.first; link != NULL; link = link->next)
        if (watcher_of(link)->id == id)
            return watcher_of(link);
    return NULL;
}

/* The stream itself counts as its first watch. */
static void remove_watcher(struct job *job, struct etcd_watcher *watcher)
{
    if (--job->n_watchers > 0)
        exchange_uncount_watch(job->request.exchange);
    etcd_watcher_free(watcher);
}

static void on_news(void *state)
{
    struct etcd_watcher *watcher = state;
    struct job *job = OWNER_OF(watcher->request, struct job, request);
    UNCLEARED struct etcd_batch batch;

    if (watcher->is_compacted)
        return;
    enum etcd_feed_news news = etcd_watcher_send(watcher, &batch);
    if (news == ETCD_FEED_FAILED) {
        etcd_request_fail(&job->request, &batch.error);
    } else if (news == ETCD_FEED_COMPACTED) {
        watcher->is_compacted = true;
        etcd_feed_stop(&watcher->feed);
        add_wish(job, (struct wish){.kind = WISH_COMPACTED,
                                    .id = watcher->id,
                                    .revision = batch.oldest_revision});
        read_wishes(job);
    } else {
        tell_progress(job);
    }
}

/* The watchers take turns at being first, or a busy one would use up all room. */
static void on_room(void *state)
{
    struct job *job = state;

    read_wishes(job);
    tell_progress(job);
    for (uint32_t n = job->n_watchers; n > 0 && exchange_has_room(job->request.exchange); n--) {
        list_append(&job->watchers, job->watchers.first);
        on_news(watcher_of(job->watchers.last));
    }
}

/* With `oldest_revision`, the client reads the keys again, and watches from there. */
static void cancel(struct job *job, struct etcd_watcher *watcher, uint64_t oldest_revision)
{
    Etcd__WatchResponse response = response_for(watcher->id);

    response.canceled = true;
    response.compact_revision = (int64_t)oldest_revision;
    etcd_request_send(&job->request, &response,
                      oldest_revision != 0 ? ETCD_NO_REVISION : job->sync.revision);
    remove_watcher(job, watcher);
}

/* NULL: the watcher may be created, and is counted. */
static const char *admit(struct job *job, const struct wish *wish)
{
    if (wish->is_backwards)
        return "mvcc: watcher range is empty";
    if (wish->watcher->id != 0 && find(job, wish->watcher->id) != NULL)
        return "mvcc: duplicate watch ID provided on the WatchStream";
    if (job->n_watchers > 0 && !exchange_count_watch(job->request.exchange))
        return etcd_error_row(ETCD_TOO_MANY_REQUESTS)->text;
    return NULL;
}

static void create(struct job *job, struct wish *wish)
{
    struct etcd_watcher *watcher = wish->watcher;
    const char *refusal = admit(job, wish);
    uint64_t compacted = etcd_mirror_compaction(&job->request.memory->mirror).revision;

    if (refusal == NULL && watcher->id == 0) {
        while (find(job, job->next_id) != NULL)
            job->next_id++;
        watcher->id = job->next_id++;
    }
    Etcd__WatchResponse response = response_for(refusal == NULL ? watcher->id : NO_WATCH_ID);
    response.created = true;
    response.canceled = refusal != NULL;
    if (refusal != NULL)
        response.cancel_reason = (char *)(uintptr_t)refusal;
    etcd_request_send(&job->request, &response, job->sync.revision);
    if (refusal != NULL)
        return;
    wish->watcher = NULL;
    list_append(&job->watchers, &watcher->link);
    job->n_watchers++;
    watcher->feed.wake = on_news;
    etcd_feed_start(&watcher->feed, wish->revision != 0 ? wish->revision - 1 : job->sync.revision);
    if (!job->is_ticking && (job->needs_leader || watcher->wants_progress))
        await_tick(job);
    if (wish->revision != 0 && wish->revision < compacted)
        cancel(job, watcher, compacted);
}

/* ---- the client's messages ---- */

static void fulfil(struct job *job, struct wish *wish)
{
    struct etcd_watcher *watcher = find(job, wish->id);

    switch (wish->kind) {
    case WISH_CREATE:
        create(job, wish);
        break;
    case WISH_CANCEL:
        if (watcher != NULL)
            cancel(job, watcher, 0);
        break;
    case WISH_COMPACTED:
        if (watcher != NULL && watcher->is_compacted)
            cancel(job, watcher, wish->revision != 0 ? wish->revision : job->sync.revision);
        break;
    case WISH_PROGRESS:
        job->n_progress_owed++;
        job->progress_revision = job->sync.revision;
        break;
    }
}

static void on_synced(void *state, const struct etcd_error *error)
{
    struct job *job = state;

    if (error != NULL)
        etcd_request_fail(&job->request, error);
    if (error != NULL || !etcd_request_begin_stream(&job->request, on_room))
        return;
    for (struct list_link *link = job->asked.first; link != NULL; link = link->next)
        fulfil(job, OWNER_OF(link, struct wish, link));
    free_wishes(job, &job->asked);
    tell_progress(job);
    read_wishes(job);
}

static void wish_to_create(struct job *job, const Etcd__WatchCreate *asked)
{
    const struct span end = etcd_span(asked->range_end);
    struct wish wish = {.kind = WISH_CREATE,
                        .watcher = etcd_watcher_new(&job->request, asked),
                        .revision = (uint64_t)asked->start_revision};

    wish.is_backwards = end.size > 0 && !span_eq(end, span_of("", 1)) &&
                        etcd_value_cmp(etcd_span(asked->key), end) >= 0;
    if (wish.watcher != NULL)
        add_wish(job, wish);
}

/* False: no message waits. An empty one cancels nothing. */
static bool read_wish(struct job *job)
{
    struct etcd_arena arena = {.blocks = NULL};
    const Etcd__WatchRequest *asked =
        etcd_request_next(&job->request, &etcd__watch_request__descriptor, &arena);

    if (asked != NULL && asked->create_request != NULL)
        wish_to_create(job, asked->create_request);
    else if (asked != NULL && asked->cancel_request != NULL)
        add_wish(job, (struct wish){.kind = WISH_CANCEL, .id = asked->cancel_request->watch_id});
    else if (asked != NULL)
        add_wish(job, (struct wish){.kind = asked->progress_request != NULL ? WISH_PROGRESS
                                                                            : WISH_CANCEL,
                                    .id = NO_WATCH_ID});
    etcd_arena_release(&arena);
    return asked != NULL;
}

static void read_wishes(void *state)
{
    struct job *job = state;
    struct etcd_request *request = &job->request;

    if (!etcd_wait_is_idle(&job->sync))
        return;
    for (uint32_t n = 0; n < WISHES_MAX && exchange_has_room(request->exchange); n++)
        if (!read_wish(job) || !exchange_fits(request->exchange, 0))
            break;
    while (job->unasked.first != NULL)
        list_append(&job->asked, job->unasked.first);
    etcd_request_extend(request);
    if (job->asked.first != NULL)
        etcd_mirror_sync(&request->memory->mirror, &job->sync, etcd_request_wait_ms(request));
    else if (job->n_watchers == 0 && etcd_request_has_read_all(request))
        etcd_request_end_stream(request);
}

void etcd_watch(struct exchange *exchange)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);
    const char *needs_leader = exchange_header(exchange, "Grpc-Metadata-Hasleader");

    etcd_request_begin(&job->request, exchange);
    job->needs_leader = needs_leader != NULL && strcmp(needs_leader, "true") == 0;
    job->sync = (struct etcd_wait){.done = on_synced, .state = job};
    job->tick_sync = (struct etcd_wait){.done = on_ticked, .state = job};
    if (etcd_request_listen(&job->request, &etcd__watch_request__descriptor, read_wishes, on_room))
        read_wishes(job);
}
