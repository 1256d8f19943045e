/*
 * A stream of watches. Its messages take effect in their order, each after a sync.
 *
 * Once the client can send no more, as over JSON, the stream ends with its last watcher. etcd keeps
 * it open, but Patroni ignores a cancellation, and would then go on believing what it has cached.
 */
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/gateway/etcd/calls/etcd_handlers.h"
#include "services/gateway/etcd/request/etcd_redirect.h"
#include "services/gateway/etcd/steps/etcd_watcher.h"

constexpr int NO_WATCH_ID = -1;
constexpr unsigned WISHES_MAX = 128;
constexpr unsigned WISH_BYTES = 2048; /* counted for each that waits */
constexpr unsigned PROGRESS_EVERY_MS = 5000;
constexpr unsigned LOAD_PAUSE_MS = 50;

enum wish_kind { WISH_CREATE, WISH_CANCEL, WISH_PROGRESS, WISH_COMPACTED };

/* What is done after the next sync. */
struct wish {
    struct list_link link;
    enum wish_kind kind;
    int64_t id;
    struct etcd_watcher *watcher; /* to be created */
    uint64_t revision;            /* its first, or for WISH_COMPACTED the oldest; 0: by the sync */
    const char *flaw;             /* why it cannot be created; nullptr: it can */
};

struct job {
    struct etcd_request request;
    struct list watchers;
    void *by_id;         /* the same, as a tree of tsearch */
    struct list blocked; /* those that wait for room */
    uint32_t n_watchers;
    int64_t next_id;
    struct list unasked, asked; /* wishes */
    struct etcd_wait sync;
    uint64_t n_progress_owed, progress_revision;
    bool is_ticking;
    struct timer tick, progress;
    bool is_progress_due;
    bool has_progress; /* at the last look, every watcher had reached `progress_revision` */
    struct etcd_wait tick_sync;
    struct etcd_redirect redirect; /* while a watcher waits for the mirror */
    struct timer look, hold;
};

static struct etcd_watcher *watcher_of(struct list_link *link)
{
    return OWNER_OF(link, struct etcd_watcher, link);
}

static void free_wishes(struct job *job, struct list *wishes)
{
    for (struct list_link *link = wishes->first, *next; link != nullptr; link = next) {
        struct wish *wish = OWNER_OF(link, struct wish, link);
        next = link->next;
        etcd_watcher_free(wish->watcher);
        exchange_refund(job->request.exchange, WISH_BYTES);
        free(wish);
    }
    *wishes = (struct list){nullptr, nullptr};
}

static void free_watcher(struct job *job, struct etcd_watcher *watcher)
{
    (void)tdelete(watcher, &job->by_id, etcd_id_order);
    etcd_watcher_free(watcher);
}

static void release(void *state)
{
    struct job *job = state;

    while (job->watchers.first != nullptr)
        free_watcher(job, watcher_of(job->watchers.first));
    free_wishes(job, &job->unasked);
    free_wishes(job, &job->asked);
    etcd_wait_cancel(&job->sync);
    etcd_wait_cancel(&job->tick_sync);
    timer_cancel(&job->tick);
    timer_cancel(&job->progress);
    timer_cancel(&job->look);
    timer_cancel(&job->hold);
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
    for (struct list_link *link = job->watchers.first; link != nullptr; link = link->next)
        if (watcher_of(link)->sent_up_to > job->progress_revision)
            job->progress_revision = watcher_of(link)->sent_up_to;
    for (struct list_link *link = job->watchers.first; link != nullptr; link = link->next)
        has_all &= etcd_cursor_reach(&watcher_of(link)->cursor, job->progress_revision);
    job->has_progress = has_all;
    for (; has_all && job->n_progress_owed > 0 && exchange_has_room(job->request.exchange);
         job->n_progress_owed--)
        etcd_request_send(&job->request, &response, job->progress_revision);
}

static void on_progress_due(void *state)
{
    struct job *job = state;

    job->is_progress_due = false;
    tell_progress(job);
}

/* It looks at every watcher, so it waits until those that are due have had their turn. */
static void tell_progress_soon(struct job *job)
{
    if (job->n_progress_owed == 0 || job->is_progress_due)
        return;
    job->is_progress_due = true;
    timer_start(&job->progress, job->request.caller, job->n_watchers / 1000, on_progress_due, job);
}

static void on_tick(void *state)
{
    struct job *job = state;

    etcd_request_extend(&job->request);
    etcd_mirror_sync(&job->request.memory->mirror, &job->tick_sync,
                     etcd_request_wait_ms(&job->request));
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

    for (struct list_link *link = job->watchers.first; link != nullptr && error == nullptr;
         link = link->next) {
        struct etcd_watcher *watcher = watcher_of(link);
        Etcd__WatchResponse response = response_for(watcher->id);
        if (!watcher->wants_progress)
            continue;
        (void)etcd_cursor_reach(&watcher->cursor, present);
        if (!watcher->has_sent && watcher->cursor.revision > 0 &&
            watcher->cursor.revision <= present && exchange_has_room(job->request.exchange))
            etcd_request_send(&job->request, &response, watcher->cursor.revision);
        watcher->has_sent = false;
    }
    await_tick(job);
}

/* ---- while the mirror loads ---- */

static void read_wishes(void *state);

static struct etcd_redirect begin_redirect(const struct etcd_watcher *watcher)
{
    const struct etcd_range *range = &watcher->cursor.range;
    const struct span parts[] = {span_of(&watcher->start_revision, sizeof(watcher->start_revision)),
                                 span_of_text(range->kind != ETCD_RANGE_EMPTY ? range->from : "")};
    const struct hash identity = hash_tagged("apm2/etcd-watch/1", parts, N_ELEMENTS(parts));

    return etcd_redirect_begin(watcher->request, ETCD_REDIRECT_WATCH,
                               span_of(identity.b, sizeof(identity.b)));
}

/* Even a watch that the ledger can serve catches up faster from another gateway's mirror. */
static bool is_better_elsewhere(const struct job *job, const struct wish *wish)
{
    if (wish->kind != WISH_CREATE || wish->flaw != nullptr)
        return false;
    const uint64_t after = wish->revision != 0 ? wish->revision - 1 : job->sync.revision;
    const enum etcd_cursor_outlook outlook = etcd_cursor_outlook(&wish->watcher->cursor, after);

    return outlook == ETCD_CURSOR_SILENT ||
           (outlook == ETCD_CURSOR_ON_LEDGER && after < job->sync.revision &&
            etcd_redirect_is_invisible(&job->request));
}

/* This comes before the watch is confirmed: JSON can still give a status then, and jetcd would
 * resume a confirmed watch at the present revision. False: the stream has ended, or its wishes wait
 * for a short load. */
static bool may_fulfil(struct job *job)
{
    for (struct list_link *link = job->asked.first; link != nullptr; link = link->next) {
        const struct wish *wish = OWNER_OF(link, struct wish, link);
        if (!etcd_redirect_is_possible(&job->request) || !is_better_elsewhere(job, wish))
            continue;
        const struct etcd_redirect redirect = begin_redirect(wish->watcher);
        if (exchange_client_is_stuck(job->request.exchange))
            continue;
        if (etcd_redirect_is_due(&job->request, &redirect))
            etcd_redirect_send(&job->request, &redirect);
        else
            timer_start(&job->hold, job->request.caller, LOAD_PAUSE_MS, read_wishes, job);
        return false;
    }
    return true;
}

static bool wants_to_leave(const struct etcd_watcher *watcher)
{
    return etcd_cursor_awaits_load(&watcher->cursor) &&
           (watcher->has_run || etcd_redirect_is_invisible(watcher->request));
}

static void look_at_load(void *state)
{
    struct job *job = state;
    struct list_link *link = job->watchers.first;

    while (link != nullptr && !wants_to_leave(watcher_of(link)))
        link = link->next;
    if (link == nullptr)
        job->redirect.since_ms = 0;
    else if (etcd_redirect_is_due(&job->request, &job->redirect))
        etcd_redirect_send(&job->request, &job->redirect);
    else
        timer_start(&job->look, job->request.caller, LOAD_PAUSE_MS, look_at_load, job);
}

static void note_load(struct job *job, struct etcd_watcher *watcher)
{
    watcher->has_run |= !etcd_cursor_awaits_load(&watcher->cursor);
    if (job->redirect.since_ms != 0 || !wants_to_leave(watcher) ||
        !etcd_redirect_is_possible(&job->request))
        return;
    job->redirect = begin_redirect(watcher);
    timer_start(&job->look, job->request.caller, LOAD_PAUSE_MS, look_at_load, job);
}

/* ---- watchers ---- */

static struct etcd_watcher *find(const struct job *job, int64_t id)
{
    void **place = (void **)tfind(&id, &job->by_id, etcd_id_order);

    return place != nullptr ? *place : nullptr;
}

/* The stream itself counts as its first watch. */
static void remove_watcher(struct job *job, struct etcd_watcher *watcher)
{
    if (--job->n_watchers > 0)
        exchange_uncount_watch(job->request.exchange);
    free_watcher(job, watcher);
}

/* A failure ends the stream only if it concerns the caller, or if nothing else can use the stream.
 */
static void fail_watcher(struct job *job, struct etcd_watcher *watcher,
                         const struct etcd_error *error)
{
    Etcd__WatchResponse response = response_for(watcher->id);
    struct etcd_error_text reason = etcd_error_text(error);

    if (error->kind == ETCD_DENIED ||
        (job->n_watchers == 1 && etcd_request_has_read_all(&job->request))) {
        etcd_request_fail(&job->request, error);
        return;
    }
    response.canceled = true;
    response.cancel_reason = reason.text;
    etcd_request_send(&job->request, &response, ETCD_NO_REVISION);
    remove_watcher(job, watcher);
}

static void on_news(void *state)
{
    struct etcd_watcher *watcher = state;
    struct job *job = OWNER_OF(watcher->request, struct job, request);
    UNCLEARED struct etcd_batch batch;

    if (watcher->has_ended)
        return;
    enum etcd_cursor_status status = etcd_watcher_send(watcher, &batch);
    note_load(job, watcher);
    if (status == ETCD_CURSOR_FAILED) {
        fail_watcher(job, watcher, &batch.error);
    } else if (status == ETCD_CURSOR_COMPACTED) {
        watcher->has_ended = true;
        etcd_cursor_stop(&watcher->cursor);
        add_wish(job, (struct wish){.kind = WISH_COMPACTED,
                                    .id = watcher->id,
                                    .revision = batch.oldest_revision});
        read_wishes(job);
    } else if (!exchange_has_room(job->request.exchange)) {
        etcd_cursor_pause(&watcher->cursor);
        if (watcher->in_blocked.list == nullptr)
            list_append(&job->blocked, &watcher->in_blocked);
    }
    tell_progress_soon(job);
}

/* The watchers take turns at being first, or a busy one would use up all room. */
static void on_room(void *state)
{
    struct job *job = state;

    read_wishes(job);
    if (job->has_progress)
        tell_progress(job); /* before a busy watcher takes the room */
    tell_progress_soon(job);
    while (job->blocked.first != nullptr && exchange_has_room(job->request.exchange)) {
        struct etcd_watcher *watcher =
            OWNER_OF(job->blocked.first, struct etcd_watcher, in_blocked);
        list_remove(&watcher->in_blocked);
        on_news(watcher);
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

/* nullptr: the watcher may be created, and is counted. */
static const char *admit(struct job *job, const struct wish *wish)
{
    if (wish->flaw != nullptr)
        return wish->flaw;
    if (!etcd_request_may(&job->request, &wish->watcher->cursor.range, false))
        return "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
    if (wish->watcher->id != 0 && find(job, wish->watcher->id) != nullptr)
        return "mvcc: duplicate watch ID provided on the WatchStream";
    if (job->n_watchers > 0 && !exchange_count_watch(job->request.exchange))
        return etcd_error_row(ETCD_TOO_MANY_REQUESTS)->text;
    return nullptr;
}

static void create(struct job *job, struct wish *wish)
{
    struct etcd_watcher *watcher = wish->watcher;
    const char *refusal = admit(job, wish);
    uint64_t compacted = etcd_mirror_compaction(&job->request.memory->mirror).revision;

    if (refusal == nullptr && watcher->id == 0) {
        while (find(job, job->next_id) != nullptr)
            job->next_id++;
        watcher->id = job->next_id++;
    }
    Etcd__WatchResponse response = response_for(refusal == nullptr ? watcher->id : NO_WATCH_ID);
    response.created = true;
    response.canceled = refusal != nullptr;
    if (refusal != nullptr)
        response.cancel_reason = (char *)(uintptr_t)refusal;
    etcd_request_send(&job->request, &response, job->sync.revision);
    if (refusal != nullptr)
        return;
    wish->watcher = nullptr;
    list_append(&job->watchers, &watcher->link);
    const void *place = tsearch(watcher, &job->by_id, etcd_id_order);
    MUST(place != nullptr);
    job->n_watchers++;
    watcher->cursor.wake = on_news;
    etcd_cursor_start(&watcher->cursor,
                      wish->revision != 0 ? wish->revision - 1 : job->sync.revision);
    if (!job->is_ticking && watcher->wants_progress)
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
        if (watcher != nullptr)
            cancel(job, watcher, 0);
        break;
    case WISH_COMPACTED:
        if (watcher != nullptr && watcher->has_ended)
            cancel(job, watcher, wish->revision != 0 ? wish->revision : job->sync.revision);
        break;
    case WISH_PROGRESS:
        job->n_progress_owed++;
        job->progress_revision = job->sync.revision;
        break;
    }
}

static void sync_wishes(struct job *job)
{
    etcd_request_extend(&job->request);
    etcd_mirror_sync(&job->request.memory->mirror, &job->sync, etcd_request_wait_ms(&job->request));
}

static void on_synced(void *state, const struct etcd_error *error)
{
    struct job *job = state;

    /* The wishes wait for the end of an outage, and the stream's watchers stay. */
    if (error != nullptr && error->kind == ETCD_UNAVAILABLE && job->request.is_streaming) {
        sync_wishes(job);
        return;
    }
    if (error != nullptr)
        etcd_request_fail(&job->request, error);
    if (error != nullptr || !may_fulfil(job) || !etcd_request_begin_stream(&job->request, on_room))
        return;
    for (struct list_link *link = job->asked.first; link != nullptr; link = link->next)
        fulfil(job, OWNER_OF(link, struct wish, link));
    job->request.memory->cursors.synced = job->sync.revision;
    free_wishes(job, &job->asked);
    tell_progress(job);
    read_wishes(job);
}

static void wish_to_create(struct job *job, const Etcd__WatchCreate *asked)
{
    static const struct etcd_error negative = {ETCD_MALFORMED,
                                               "\"start_revision\" must not be negative"};
    const struct span end = etcd_span(asked->range_end);
    struct wish wish = {.kind = WISH_CREATE,
                        .watcher = etcd_watcher_new(&job->request, asked),
                        .revision = (uint64_t)asked->start_revision};

    if (end.size > 0 && !span_eq(end, span_of("", 1)) && span_cmp(etcd_span(asked->key), end) >= 0)
        wish.flaw = "mvcc: watcher range is empty";
    const struct etcd_arena *parsed = &wish.watcher->arena;
    const struct etcd_error *error = asked->start_revision < 0    ? &negative
                                     : etcd_arena_is_good(parsed) ? nullptr
                                                                  : &parsed->error;
    if (error != nullptr)
        wish.flaw = error->detail;
    if (error != nullptr && job->request.n_messages == 1) /* JSON can still give a status */
        etcd_request_fail(&job->request, error);
    add_wish(job, wish);
}

/* False: no message waits. An empty one cancels nothing. */
static bool read_wish(struct job *job)
{
    struct etcd_arena arena = {.blocks = nullptr};
    const Etcd__WatchRequest *asked =
        etcd_request_next(&job->request, &etcd__watch_request__descriptor, &arena);

    if (asked != nullptr && asked->create_request != nullptr)
        wish_to_create(job, asked->create_request);
    else if (asked != nullptr && asked->cancel_request != nullptr)
        add_wish(job, (struct wish){.kind = WISH_CANCEL, .id = asked->cancel_request->watch_id});
    else if (asked != nullptr)
        add_wish(job, (struct wish){.kind = asked->progress_request != nullptr ? WISH_PROGRESS
                                                                               : WISH_CANCEL,
                                    .id = NO_WATCH_ID});
    etcd_arena_release(&arena);
    return asked != nullptr;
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
    list_append_all(&job->asked, &job->unasked);
    if (job->asked.first != nullptr)
        sync_wishes(job);
    else if (job->n_watchers == 0 && etcd_request_has_read_all(request))
        etcd_request_end_stream(request);
}

void etcd_watch(struct exchange *exchange)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    etcd_request_begin(&job->request, exchange);
    job->sync = (struct etcd_wait){.done = on_synced, .state = job};
    job->tick_sync = (struct etcd_wait){.done = on_ticked, .state = job};
    if (etcd_request_listen(&job->request, &etcd__watch_request__descriptor, read_wishes, on_room))
        read_wishes(job);
}
