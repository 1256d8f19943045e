/* Several of etcd's watches on one stream. The client pauses, cancels some, asks for progress, and
 * resumes the others on a new stream, as etcd's own client does. */
#include "tests/whole/etcd/allowances.h"
#include "tests/whole/etcd/guest.h"
#include "tests/whole/etcd/requests.h"

constexpr unsigned FEW_WATCHES = 4;
/* So many make a gateway queue them for the ledger, or replay it once for all. */
constexpr unsigned WATCHES_MAX = 200;
constexpr int ALL_WATCHES = -1;
#define PROMISE "complete and ordered watches"

struct watch {
    Etcd__WatchCreate asked;
    enum { UNUSED, ASKED, OPEN, CLOSING } state;
    int64_t asked_at; /* the present revision when it was last asked for */
    int64_t next;     /* it has had all events before this revision; 0: it begins at its creation */
};

struct stream {
    struct etcd_client *client;
    struct etcd_call call;
    struct watch watches[WATCHES_MAX];
    uint32_t n_watches;
    int64_t last_id;
    bool awaits_progress;
    int64_t progress_asked_at;
};

/* ---- what a watch has to get ---- */

static bool wants(const Etcd__WatchCreate *asked, const Etcd__Event *event)
{
    const Etcd__WatchCreate__Filter filter = event->type == ETCD__EVENT__TYPE__PUT
                                                 ? ETCD__WATCH_CREATE__FILTER__NOPUT
                                                 : ETCD__WATCH_CREATE__FILTER__NODELETE;

    return key_is_in(event->kv->key, asked->key, asked->range_end) &&
           (asked->n_filters == 0 || asked->filters[0] != filter);
}

/* The next revision that has an event for the watch, or nullptr. */
static const struct revision *find_news(struct keyspace *space, const struct watch *watch)
{
    for (const struct revision *revision = keyspace_after(space, watch->next - 1);
         revision != nullptr; revision = keyspace_after(space, revision->number))
        for (size_t i = 0; i < revision->n_events; i++)
            if (wants(&watch->asked, revision->events[i]))
                return revision;
    return nullptr;
}

static bool has_all_up_to(struct keyspace *space, const struct watch *watch, int64_t revision)
{
    const struct revision *news = find_news(space, watch);

    return news == nullptr || news->number > revision;
}

[[noreturn]] static void reject(const struct stream *stream, const struct watch *watch,
                                const void *got, const char *flaw)
{
    violation(PROMISE, "#%u: %s on %s, next at revision %" PRId64 ", gets %s, %s",
              stream->client->worker->number, message_text(&watch->asked).text,
              stream->call.gateway->host->name, watch->next, message_text(got).text, flaw);
}

/* A message has all events of its revisions. */
static void take_events(struct stream *stream, struct watch *watch,
                        const Etcd__WatchResponse *response)
{
    struct keyspace *space = stream->client->space;

    if (watch->next < keyspace_at(space, watch->asked_at)->compacted)
        reject(stream, watch, response, "although that was compacted");
    for (size_t n_taken = 0; n_taken < response->n_events;) {
        const struct revision *news = find_news(space, watch);
        if (news == nullptr || news->number > message_revision(response))
            reject(stream, watch, response, "which has an event too many");
        for (size_t i = 0; i < news->n_events; i++) {
            Etcd__Event due = *news->events[i];
            if (!wants(&watch->asked, &due))
                continue;
            const Etcd__Event *got =
                n_taken < response->n_events ? response->events[n_taken] : nullptr;
            due.prev_kv = watch->asked.prev_kv ? due.prev_kv : nullptr;
            if (!message_eq(got, &due))
                reject(stream, watch, got, phrase("not %.900s", message_text(&due).text).text);
            n_taken++;
        }
        trace_count("etcd checked", "revisions in watches");
        watch->next = news->number + 1;
    }
}

/* A client resumes behind this revision, so it must neither skip an event nor repeat one. */
static void take_progress(struct stream *stream, struct watch *watch,
                          const Etcd__WatchResponse *response)
{
    const int64_t revision = message_revision(response);
    struct watch resumed = *watch;

    trace_count("etcd checked", "progress of watches");
    if (revision > present_revision() || !has_all_up_to(stream->client->space, watch, revision))
        reject(stream, watch, response, "before it has all events");
    resumed.next = (int64_t)most((uint64_t)revision + 1, (uint64_t)watch->asked.start_revision);
    if (!has_all_up_to(stream->client->space, &resumed, watch->next - 1))
        reject(stream, watch, response, "after a later event");
    watch->next = resumed.next;
}

static bool is_forbidden(const struct stream *stream, const struct watch *watch)
{
    return stream->client->caller->is_guest &&
           !guest_may_read(watch->asked.key, watch->asked.range_end);
}

/* A refusal names no watch, and so concerns the oldest that has no answer yet. */
static void take_refusal(struct stream *stream, const Etcd__WatchResponse *response)
{
    struct watch *oldest = nullptr;

    for (struct watch *watch = stream->watches; watch < stream->watches + stream->n_watches;
         watch++)
        if (watch->state == ASKED &&
            (oldest == nullptr || watch->asked.watch_id < oldest->asked.watch_id))
            oldest = watch;
    if (oldest == nullptr || !is_forbidden(stream, oldest) ||
        strstr(response->cancel_reason, ERROR_DENIED) == nullptr)
        violation(PROMISE, "a watch is refused: %s", response->cancel_reason);
    trace_count("etcd watch ends", "denied");
    oldest->state = UNUSED;
}

static void take_creation(struct stream *stream, struct watch *watch,
                          const Etcd__WatchResponse *response)
{
    const int64_t revision = message_revision(response);

    if (revision < watch->asked_at || revision > present_revision())
        reject(stream, watch, response, "whose revision is not the present one");
    if (is_forbidden(stream, watch))
        violation("rights", "the guest may open %s", message_text(&watch->asked).text);
    watch->state = OPEN;
    if (watch->next == 0)
        watch->next = revision + 1;
}

static void take_end(struct stream *stream, struct watch *watch,
                     const Etcd__WatchResponse *response)
{
    const int64_t compacted = keyspace_at(stream->client->space, present_revision())->compacted;
    const bool is_compacted = response->compact_revision != 0;
    const bool may_be_compacted =
        watch->next < compacted ||
        may_be_pruned(stream->client->space, watch->next - 1, watch->asked.prev_kv);

    trace_count("etcd watch ends", is_compacted ? "compacted" : "cancelled");
    situation("a gateway without a mirror refuses a watch of compacted revisions",
              is_compacted && stream->call.gateway->mirror_bytes == 0 &&
                  watch->next < keyspace_at(stream->client->space, watch->asked_at)->compacted);
    if (is_compacted ? !may_be_compacted : watch->state != CLOSING)
        reject(stream, watch, response, "for no reason");
    watch->state = UNUSED;
}

static void take_progress_of_all(struct stream *stream, const Etcd__WatchResponse *response)
{
    if (!stream->awaits_progress || response->canceled ||
        message_revision(response) < stream->progress_asked_at)
        violation(PROMISE, "a stream gets %s", message_text(response).text);
    stream->awaits_progress = false;
    for (struct watch *watch = stream->watches; watch < stream->watches + stream->n_watches;
         watch++)
        if (watch->state == OPEN)
            take_progress(stream, watch, response);
}

static struct watch *addressee_of(struct stream *stream, const Etcd__WatchResponse *response)
{
    for (struct watch *watch = stream->watches; watch < stream->watches + stream->n_watches;
         watch++)
        if (watch->state != UNUSED && watch->asked.watch_id == response->watch_id &&
            (watch->state == ASKED) == (response->created != 0))
            return watch;
    violation(PROMISE, "no watch expects %s", message_text(response).text);
}

static void take(struct stream *stream, const Etcd__WatchResponse *response)
{
    if (response->watch_id == ALL_WATCHES) {
        (response->created ? take_refusal : take_progress_of_all)(stream, response);
        return;
    }
    struct watch *watch = addressee_of(stream, response);
    if (response->canceled)
        take_end(stream, watch, response);
    else if (response->created)
        take_creation(stream, watch, response);
    else if (response->n_events > 0)
        take_events(stream, watch, response);
    else if (watch->asked.progress_notify)
        take_progress(stream, watch, response);
    else
        reject(stream, watch, response, "without having asked for progress");
}

/* ---- what the client does ---- */

static void ask_for(struct stream *stream, struct watch *watch)
{
    Etcd__WatchRequest request = ETCD__WATCH_REQUEST__INIT;

    watch->state = ASKED;
    watch->asked_at = present_revision();
    watch->asked.start_revision = watch->next;
    watch->asked.watch_id = ++stream->last_id;
    request.create_request = &watch->asked;
    call_send(&stream->call, &request);
}

static void create(struct stream *stream, struct watch *watch)
{
    const struct key_range keys =
        stream->n_watches == FEW_WATCHES ? draw_key_range() : draw_busy_range();

    etcd__watch_create__init(&watch->asked);
    watch->asked.key = keys.key;
    watch->asked.range_end = keys.end;
    watch->asked.prev_kv = one_in(2);
    watch->asked.progress_notify = one_in(3);
    if (one_in(4))
        PUSH(&watch->asked, filters, draw(0, ETCD__WATCH_CREATE__FILTER__NODELETE));
    watch->next = one_in(2) ? draw_revision(stream->client) : 0;
    ask_for(stream, watch);
}

static void cancel(struct stream *stream, struct watch *watch)
{
    Etcd__WatchRequest request = ETCD__WATCH_REQUEST__INIT;

    request.cancel_request = NEW_MESSAGE(watch_cancel);
    request.cancel_request->watch_id = watch->asked.watch_id;
    watch->state = CLOSING;
    call_send(&stream->call, &request);
}

static void ask_for_progress(struct stream *stream)
{
    Etcd__WatchRequest request = ETCD__WATCH_REQUEST__INIT;

    request.progress_request = NEW_MESSAGE(empty);
    stream->awaits_progress = true;
    stream->progress_asked_at = present_revision();
    call_send(&stream->call, &request);
}

static void open_stream(struct stream *stream)
{
    stream->call = call_start(stream->client, "/etcdserverpb.Watch/Watch", nullptr);
    stream->awaits_progress = false;
    for (struct watch *watch = stream->watches; watch < stream->watches + stream->n_watches;
         watch++) {
        if (watch->state == CLOSING)
            watch->state = UNUSED;
        if (watch->state != UNUSED)
            ask_for(stream, watch);
        else if (watch == stream->watches || !one_in(stream->n_watches / 2))
            create(stream, watch);
    }
}

static void act(struct stream *stream)
{
    struct watch *watch = &stream->watches[draw(0, stream->n_watches - 1)];

    if (watch->state == UNUSED)
        create(stream, watch);
    else if (watch->state == OPEN && one_in(3))
        cancel(stream, watch);
    else if (one_in(3))
        job_wait(nullptr, least(true_us + draw_scale(500, 32000) * MS, run.trouble_until_us));
    job_wait(nullptr, run.idle_until_us);
    if (!stream->awaits_progress && one_in(3))
        ask_for_progress(stream);
}

static void read_until(struct stream *stream, uint64_t until_us)
{
    for (const void *response;
         (response = call_receive(&stream->call, TYPE_OF(watch_response), until_us)) != nullptr;)
        take(stream, response);
}

static bool is_behind(const struct stream *stream, int64_t revision)
{
    for (const struct watch *watch = stream->watches; watch < stream->watches + stream->n_watches;
         watch++)
        if (watch->state == OPEN ? !has_all_up_to(stream->client->space, watch, revision)
                                 : watch->state != UNUSED)
            return true;
    return stream->awaits_progress;
}

/* The step fails unless all events up to now arrive, and all requests are answered. */
static void catch_up(struct stream *stream)
{
    const int64_t revision = present_revision();

    stream->call.until_us = true_us + draw_timeout_ms() * MS;
    while (stream->call.rpc->is_over || is_behind(stream, revision)) {
        const void *response = call_await(&stream->call, TYPE_OF(watch_response));
        if (response == nullptr) {
            if (stream->call.rpc->code == RPC_RESET)
                violation(PROMISE, "a stream is reset with %s", stream->call.rpc->message);
            call_check_failure(&stream->call, false);
            return;
        }
        take(stream, response);
    }
}

void step_etcd_watch(struct worker *worker)
{
    struct stream stream = {.client = client_or_guest_of(worker), .n_watches = FEW_WATCHES};

    if (run.awaits_many_watches) {
        run.awaits_many_watches = false;
        stream.n_watches = WATCHES_MAX;
    }
    do {
        open_stream(&stream);
        for (uint32_t n = draw(1, 8); n > 0 && !stream.call.rpc->is_over; n--) {
            read_until(&stream, true_us + draw_scale(10, 4000) * MS);
            act(&stream);
        }
        catch_up(&stream);
        rpc_cancel(stream.call.rpc);
        job_sleep(draw_scale(10, 4000) * MS);
    } while (run.phase == PHASE_TROUBLE && !one_in(4));
}
