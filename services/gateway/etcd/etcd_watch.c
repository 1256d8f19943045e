/*
 * /v3/watch: one stream with a watcher for each create_request in the body.
 *
 * A stream ends when its last watcher is cancelled. etcd keeps it open, but Patroni ignores a
 * cancellation, and would then go on believing what it has cached.
 *
 * The ledger's changes carry no earlier values. For "prev_kv", a watcher therefore lists its keys
 * before it is created, and keeps that mirror up to date. If it starts in the past, it may meet a
 * change whose earlier value the list no longer had. It then replays the history before that change
 * into the mirror.
 */
#include <inttypes.h>

#include "services/gateway/etcd/etcd_handlers.h"
#include "services/gateway/etcd/etcd_mirror.h"

#define MESSAGES_MAX 128u
#define NO_WATCH_ID (-1)
/* One watcher sends so many messages, and then lets others have their turn. */
#define TURN_MESSAGES 64u
#define PROGRESS_EVERY_MS 5000u
/* For a client that has asked to be told of a lost quorum. */
#define SILENCE_MAX_MS 10000u

enum wish { WISH_NOTHING, WISH_CREATE, WISH_CANCEL, WISH_PROGRESS };

enum replay { REPLAY_NONE, REPLAY_ASKED, REPLAY_BEGUN };

/* One message of the request. Only WISH_CREATE uses more than `id`. */
struct watcher {
    struct job *job;
    enum wish wish;
    int64_t id, first_revision;
    struct etcd_range range;
    bool is_backwards; /* an empty range that is not merely too long to exist */
    bool drops_puts, drops_deletes, wants_progress, wants_previous;

    struct etcd_mirror mirror;
    uint64_t listed_revision;
    enum replay replay;

    bool is_live;
    bool has_sent; /* since the last look for progress */
    struct apm2_watch *watch;
    uint64_t from_revision; /* of `watch`; changes before `first_revision` only fill the mirror */
    struct pending pending;
    struct timer turn;
};

struct job {
    struct etcd_request request;
    struct watcher *watchers;
    size_t n, n_listed, n_created, first_turn;
    bool needs_leader;
    uint64_t revision; /* when the stream began */
    int64_t next_id;
    struct pending read;
    struct timer progress;
};

static void stop(struct watcher *watcher)
{
    pending_cancel(&watcher->pending);
    timer_cancel(&watcher->turn);
    if (watcher->watch != NULL)
        apm2_watch_close(&watcher->watch);
}

static void release(void *state)
{
    struct job *job = state;

    for (size_t i = 0; i < job->n; i++) {
        stop(&job->watchers[i]);
        etcd_mirror_clear(&job->watchers[i].mirror);
    }
    pending_cancel(&job->read);
    timer_cancel(&job->progress);
    etcd_request_release(&job->request);
}

/* ---- messages ---- */

static struct etcd_json *begin_result(struct job *job, uint64_t revision, int64_t id)
{
    struct etcd_json *json = &job->request.json;

    etcd_json_open(json, NULL, '{');
    etcd_json_open(json, "result", '{');
    etcd_json_header(json, revision);
    etcd_json_number(json, "watch_id", id);
    return json;
}

/* An idle stream keeps no buffer. */
static void send_result(struct job *job)
{
    struct buf *text = &job->request.json.text;

    buf_text(text, "}}\n");
    (void)exchange_send(job->request.exchange, buf_span(text));
    buf_release(text);
    buf_init(text, EXCHANGE_ANSWER_BYTES_MAX);
}

static void end_if_idle(struct job *job)
{
    for (size_t i = 0; i < job->n; i++)
        if (job->watchers[i].is_live)
            return;
    exchange_end_stream(job->request.exchange);
}

static void refuse_mirror(struct job *job)
{
    struct etcd_error error;

    (void)etcd_error_explain(&error, ETCD_UNIMPLEMENTED,
                             "one caller's watches with \"prev_kv\" can cover at most %u MiB; "
                             "watch fewer keys, or keep the earlier values in the client",
                             ETCD_MIRROR_MIB_MAX);
    etcd_request_fail(&job->request, &error);
}

/* ---- following ---- */

static void follow(void *state);

static bool start_at(struct watcher *watcher, uint64_t revision)
{
    struct etcd_request *request = &watcher->job->request;
    bool is_one = watcher->range.kind == ETCD_RANGE_ONE;
    const struct etcd_name stem = is_one ? watcher->range.from : etcd_range_stem(&watcher->range);
    char from[24];
    const struct apm2_watch_options options = {
        .size = sizeof(options),
        .resource = is_one ? stem.text : NULL,
        .prefix = is_one ? NULL : stem.text,
        .from = from,
        .lag_max_ms = APM2_FOREVER,
    };
    struct apm2_error_detail why;

    stop(watcher);
    watcher->from_revision = revision;
    (void)snprintf(from, sizeof(from), "%" PRIu64, revision);
    if (!apm2_watch_objects(caller_session(request->caller), &options, &watcher->watch, &why)) {
        etcd_request_fail_for(request, &why);
        return false;
    }
    timer_start(&watcher->turn, request->caller, 0, follow, watcher);
    return true;
}

/* As after a compaction in etcd: the client reads the keys again, and watches from there. */
static void cancel_as_compacted(struct watcher *watcher, uint64_t oldest_revision)
{
    struct etcd_json *json = begin_result(watcher->job, ETCD_NO_REVISION, watcher->id);

    etcd_json_flag(json, "canceled", true);
    etcd_json_number(json, "compact_revision", (int64_t)oldest_revision);
    send_result(watcher->job);
    watcher->is_live = false;
    stop(watcher);
    etcd_mirror_clear(&watcher->mirror);
    end_if_idle(watcher->job);
}

static void on_present_revision(void *state, struct apm2_call *call)
{
    struct watcher *watcher = state;

    if (etcd_request_check(&watcher->job->request, call))
        cancel_as_compacted(watcher, apm2_call_objects(call)->revision);
}

static void fail(struct watcher *watcher, const struct apm2_error_detail *why)
{
    struct etcd_request *request = &watcher->job->request;
    bool is_pruned = strcmp(why->error, "PRUNED") == 0;
    uint64_t oldest_revision = is_pruned ? apm2_watch_oldest_revision(watcher->watch) : 0;

    stop(watcher);
    if (watcher->replay == REPLAY_ASKED && oldest_revision > watcher->from_revision &&
        oldest_revision <= (uint64_t)watcher->first_revision) {
        (void)start_at(watcher, oldest_revision);
    } else if (oldest_revision != 0) {
        cancel_as_compacted(watcher, oldest_revision);
    } else if (is_pruned || strcmp(why->error, "HISTORY_CUT") == 0) {
        etcd_request_extend(request);
        etcd_request_probe(request,
                           (struct etcd_sequel){&watcher->pending, on_present_revision, watcher});
    } else {
        etcd_request_fail_for(request, why);
    }
}

/* If a replay has not found the earlier value either, it is pruned. */
static void look_back(struct watcher *watcher, uint64_t revision)
{
    if (watcher->replay != REPLAY_NONE) {
        cancel_as_compacted(watcher, watcher->listed_revision + 1);
        return;
    }
    watcher->replay = REPLAY_ASKED;
    watcher->first_revision = (int64_t)revision;
    (void)start_at(watcher, 1);
}

static void add_event(struct watcher *watcher, const struct apm2_item *item,
                      const struct apm2_object *previous, size_t *n_events)
{
    struct etcd_json *json = &watcher->job->request.json;
    bool is_put = item->kind == APM2_ITEM_PUT;

    if ((*n_events)++ == 0)
        etcd_json_open(begin_result(watcher->job, item->revision, watcher->id), "events", '[');
    const struct apm2_object gone = {.name = item->object->name, .revision = item->revision};
    etcd_json_open(json, NULL, '{');
    if (!is_put)
        etcd_json_text(json, "type", "DELETE");
    etcd_json_object(json, "kv", is_put ? item->object : &gone, true);
    if (previous != NULL)
        etcd_json_object(json, "prev_kv", previous, true);
    etcd_json_close(json, '}');
}

/* STEP_LEFT: the watcher has ended, or starts again. */
enum step { STEP_DONE, STEP_NOTHING, STEP_FAILED, STEP_LEFT };

/* False: as STEP_LEFT, and the revision's message is dropped. */
static bool take_change(struct watcher *watcher, const struct apm2_item *item, size_t *n_events)
{
    const struct apm2_object *object = item->object;
    bool is_put = item->kind == APM2_ITEM_PUT;

    if (object == NULL || !etcd_range_has(&watcher->range, object->name))
        return true;
    if (watcher->replay == REPLAY_ASKED)
        watcher->replay = REPLAY_BEGUN;
    if (item->revision >= (uint64_t)watcher->first_revision &&
        !(is_put ? watcher->drops_puts : watcher->drops_deletes)) {
        bool needs_previous = watcher->wants_previous && (!is_put || object->n_changes > 1);
        const struct apm2_object *previous =
            needs_previous ? etcd_mirror_find(&watcher->mirror, object->name) : NULL;
        if (needs_previous && previous == NULL) {
            buf_clear(&watcher->job->request.json.text);
            look_back(watcher, item->revision);
            return false;
        }
        add_event(watcher, item, previous, n_events);
    }
    if (!is_put) {
        etcd_mirror_remove(&watcher->mirror, object->name);
    } else if (watcher->wants_previous && !etcd_mirror_put(&watcher->mirror, object)) {
        refuse_mirror(watcher->job);
        return false;
    }
    return true;
}

/* The changes of one revision are one message, so that a client never resumes between them. */
static enum step send_revision(struct watcher *watcher, struct apm2_error_detail *ret_why)
{
    struct buf *text = &watcher->job->request.json.text;
    const struct apm2_item *item = NULL;
    size_t n_events = 0;

    do {
        if (!apm2_watch_next(watcher->watch, 0, &item, ret_why)) {
            buf_clear(text);
            return STEP_FAILED;
        }
        if (item != NULL && !take_change(watcher, item, &n_events))
            return STEP_LEFT;
    } while (item != NULL && item->n_following > 0);
    if (n_events > 0) {
        buf_char(text, ']');
        send_result(watcher->job);
        watcher->has_sent = true;
    }
    return item != NULL ? STEP_DONE : STEP_NOTHING;
}

static void on_news(void *state, struct apm2_call *call);

static void follow(void *state)
{
    struct watcher *watcher = state;
    struct etcd_request *request = &watcher->job->request;
    enum step step = STEP_DONE;
    struct apm2_error_detail why;
    struct apm2_call *call;

    for (uint32_t n = 0; step == STEP_DONE; n++) {
        if (!exchange_has_room(request->exchange))
            return;
        if (n == TURN_MESSAGES) {
            timer_start(&watcher->turn, request->caller, 0, follow, watcher);
            return;
        }
        step = send_revision(watcher, &why);
    }
    if (step == STEP_LEFT)
        return;
    if (step == STEP_NOTHING && apm2_call_watch(watcher->watch, &call, &why))
        pending_start(&watcher->pending, call, on_news, watcher);
    else
        fail(watcher, &why);
}

static void on_news(void *state, struct apm2_call *call)
{
    (void)call;
    follow(state);
}

/* The watchers take turns at being first, or a busy one would use up all room. */
static void on_room(void *state)
{
    struct job *job = state;

    job->first_turn++;
    for (size_t i = 0; i < job->n; i++) {
        struct watcher *watcher = &job->watchers[(job->first_turn + i) % job->n];
        if (watcher->watch == NULL || watcher->pending.call != NULL)
            continue;
        timer_cancel(&watcher->turn);
        follow(watcher);
    }
}

static void on_progress(void *state)
{
    struct job *job = state;

    for (struct watcher *watcher = job->watchers; watcher < job->watchers + job->n; watcher++) {
        if (watcher->watch == NULL)
            continue;
        if (job->needs_leader && apm2_watch_silence_ms(watcher->watch) > SILENCE_MAX_MS) {
            etcd_request_refuse(&job->request, ETCD_NO_LEADER);
            return;
        }
        uint64_t revision = apm2_watch_revision(watcher->watch);
        bool is_replaying =
            watcher->replay != REPLAY_NONE && revision < (uint64_t)watcher->first_revision;
        if (watcher->wants_progress && !watcher->has_sent && revision != 0 && !is_replaying &&
            apm2_watch_silence_ms(watcher->watch) < PROGRESS_EVERY_MS &&
            exchange_has_room(job->request.exchange)) {
            (void)begin_result(job, revision, watcher->id);
            send_result(job);
        }
        watcher->has_sent = false;
    }
    timer_start(&job->progress, job->request.caller, PROGRESS_EVERY_MS, on_progress, job);
}

static bool start(struct watcher *watcher)
{
    uint64_t revision = (uint64_t)watcher->first_revision;

    if (watcher->wants_previous && watcher->listed_revision < revision)
        revision = watcher->listed_revision + 1;
    return start_at(watcher, revision);
}

/* ---- the request's messages ---- */

static struct watcher *find(struct job *job, int64_t id)
{
    for (size_t i = 0; i < job->n; i++)
        if (job->watchers[i].is_live && job->watchers[i].id == id)
            return &job->watchers[i];
    return NULL;
}

static void create(struct job *job, struct watcher *watcher)
{
    const char *refusal = NULL;

    if (watcher->is_backwards)
        refusal = "mvcc: watcher range is empty";
    else if (watcher->id != 0 && find(job, watcher->id) != NULL)
        refusal = "mvcc: duplicate watch ID provided on the WatchStream";
    else if (job->n_created > 0 && !exchange_count_watch(job->request.exchange))
        refusal = etcd_error_row(ETCD_TOO_MANY_REQUESTS)->text;
    if (refusal == NULL && watcher->id == 0) {
        while (find(job, job->next_id) != NULL)
            job->next_id++;
        watcher->id = job->next_id++;
    }
    struct etcd_json *json =
        begin_result(job, job->revision, refusal == NULL ? watcher->id : NO_WATCH_ID);
    etcd_json_flag(json, "created", true);
    etcd_json_flag(json, "canceled", refusal != NULL);
    if (refusal != NULL)
        etcd_json_text(json, "cancel_reason", refusal);
    send_result(job);
    watcher->is_live = refusal == NULL;
    job->n_created += watcher->is_live;
    if (watcher->first_revision == 0)
        watcher->first_revision = (int64_t)job->revision + 1;
}

static void cancel(struct job *job, int64_t id)
{
    struct watcher *watcher = find(job, id);

    if (watcher == NULL)
        return;
    watcher->is_live = false;
    etcd_json_flag(begin_result(job, job->revision, id), "canceled", true);
    send_result(job);
}

/* A client resumes behind this revision, so no watcher may still owe it an earlier change. */
static void tell_progress(struct job *job)
{
    uint64_t revision = job->revision;

    for (size_t i = 0; i < job->n; i++)
        if (job->watchers[i].is_live && (uint64_t)job->watchers[i].first_revision <= revision)
            revision = (uint64_t)job->watchers[i].first_revision - 1;
    (void)begin_result(job, revision, NO_WATCH_ID);
    send_result(job);
}

static void on_revision(void *state, struct apm2_call *call)
{
    const struct stream_options options = {.content_type = "application/json", .has_room = on_room};
    struct job *job = state;
    bool needs_clock = job->needs_leader;

    if (!etcd_request_check(&job->request, call) ||
        !exchange_begin_stream(job->request.exchange, &options))
        return;
    job->request.is_streaming = true;
    job->revision = apm2_call_objects(call)->revision;
    for (struct watcher *watcher = job->watchers; watcher < job->watchers + job->n; watcher++) {
        if (watcher->wish == WISH_CREATE)
            create(job, watcher);
        else if (watcher->wish == WISH_CANCEL)
            cancel(job, watcher->id);
        else if (watcher->wish == WISH_PROGRESS)
            tell_progress(job);
    }
    for (struct watcher *watcher = job->watchers; watcher < job->watchers + job->n; watcher++) {
        if (watcher->is_live && watcher->range.kind != ETCD_RANGE_EMPTY && !start(watcher))
            return;
        needs_clock |= watcher->wants_progress;
    }
    if (needs_clock)
        timer_start(&job->progress, job->request.caller, PROGRESS_EVERY_MS, on_progress, job);
    end_if_idle(job);
}

static void list_next(struct job *job);

static void on_listed(void *state, struct apm2_call *call)
{
    struct watcher *watcher = state;
    struct job *job = watcher->job;
    bool fits = !etcd_call_failed_with(call, "TOO_LARGE");

    if (fits && !etcd_request_check(&job->request, call))
        return;
    const struct apm2_objects *found = apm2_call_objects(call);
    watcher->mirror.n_bytes = &job->request.memory->n_mirrored_bytes;
    for (size_t i = 0; fits && i < found->n; i++)
        if (watcher->first_revision == 0 ||
            found->list[i]->revision < (uint64_t)watcher->first_revision)
            fits = etcd_mirror_put(&watcher->mirror, found->list[i]);
    if (!fits) {
        refuse_mirror(job);
        return;
    }
    watcher->listed_revision = found->revision;
    list_next(job);
}

/* The stream's revision is read last, so that a watcher from "now" never needs a replay. */
static void list_next(struct job *job)
{
    struct etcd_request *request = &job->request;

    while (job->n_listed < job->n) {
        struct watcher *watcher = &job->watchers[job->n_listed++];
        if (!watcher->wants_previous || watcher->range.kind == ETCD_RANGE_EMPTY)
            continue;
        struct apm2_selection selection = etcd_selection_of(&watcher->range);
        selection.bytes_max = ETCD_MIRROR_BYTES_MAX - request->memory->n_mirrored_bytes + 1;
        etcd_request_list(request, selection, (struct etcd_sequel){&job->read, on_listed, watcher});
        return;
    }
    etcd_request_probe(request, (struct etcd_sequel){&job->read, on_revision, job});
}

/* "fragment" only allows the server to split a revision, which is never necessary. */
static void read_create(struct etcd_parser *parser, const json_t *body, struct watcher *watcher)
{
    static const char *const filter_names[] = {"NOPUT", "NODELETE", NULL};
    struct etcd_fields *fields = parser->fields;
    struct span key = etcd_field_bytes(fields, body, "key");
    const struct span end = etcd_field_bytes(fields, body, "range_end");
    const json_t *filters = etcd_field_of_type(fields, body, "filters", JSON_ARRAY);

    key = key.size > 0 ? key : span_of("", 1);
    etcd_range_of(parser->prefix, key, end, &watcher->range);
    watcher->is_backwards =
        end.size > 0 && !span_eq(end, span_of("", 1)) && etcd_value_cmp(key, end) >= 0;
    watcher->first_revision = etcd_field_number(fields, body, "start_revision");
    watcher->wants_progress = etcd_field_flag(fields, body, "progress_notify");
    watcher->wants_previous = etcd_field_flag(fields, body, "prev_kv");
    for (size_t i = 0; i < json_array_size(filters); i++) {
        unsigned filter =
            etcd_item_choice(fields, json_array_get(filters, i), "filters", filter_names);
        *(filter == 0 ? &watcher->drops_puts : &watcher->drops_deletes) = true;
    }
    if (watcher->first_revision < 0)
        (void)etcd_error_explain(&fields->error, ETCD_MALFORMED,
                                 "\"start_revision\" must not be negative");
}

static void read_message(struct job *job, const json_t *message, struct watcher *watcher)
{
    static const char *const names[] = {[WISH_CREATE] = "create_request",
                                        [WISH_CANCEL] = "cancel_request",
                                        [WISH_PROGRESS] = "progress_request"};
    struct etcd_fields *fields = &job->request.fields;
    const json_t *body = NULL;

    watcher->job = job;
    for (size_t wish = WISH_CREATE; wish < N_ELEMENTS(names) && body == NULL; wish++) {
        body = etcd_field_of_type(fields, message, names[wish], JSON_OBJECT);
        watcher->wish = body != NULL ? (enum wish)wish : WISH_NOTHING;
    }
    watcher->id = etcd_field_number(fields, body, "watch_id");
    if (watcher->wish == WISH_CREATE)
        read_create(&job->request.parser, body, watcher);
}

void etcd_watch(struct exchange *exchange)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);
    struct etcd_fields *fields = &job->request.fields;
    const char *needs_leader = exchange_header(exchange, "Grpc-Metadata-Hasleader");

    etcd_request_begin(&job->request, exchange);
    job->needs_leader = needs_leader != NULL && strcmp(needs_leader, "true") == 0;
    json_t *messages = etcd_fields_split(fields, exchange_body(exchange), MESSAGES_MAX);
    job->n = json_array_size(messages);
    job->watchers = etcd_fields_new(fields, job->n, sizeof(*job->watchers));
    for (size_t i = 0; i < job->n; i++)
        read_message(job, json_array_get(messages, i), &job->watchers[i]);
    json_decref(messages);
    if (etcd_request_is_valid(&job->request))
        list_next(job);
}
