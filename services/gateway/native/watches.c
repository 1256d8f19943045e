/* Watches: streams of changes or records, with one JSON object on each line. */
#include "common/platform/os/clock.h"
#include "common/pure/base/limits.h"
#include "common/pure/event/event.h"
#include "services/gateway/native/confine.h"
#include "services/gateway/native/failure.h"
#include "services/gateway/native/native_caller.h"
#include "services/gateway/native/operations.h"

#define TAG "Watches"
constexpr unsigned PROGRESS_EVERY_MS = 3000;
/* The library tells of items and failures, but not that a watch without items has begun. */
constexpr unsigned BEGIN_POLL_MS = 10;
constexpr unsigned REOPEN_PAUSE_MS = 200;
constexpr unsigned ITEMS_PER_TURN = 256;
#define LINE_BYTES_MAX (8u * MIB)
#define PRESENT_FREE_BYTES (64u * KIB)

struct feed {
    struct apm2_watch *watch;
    struct timer timer;
    bool is_streaming;
    uint64_t progress_ms; /* when the next line of progress is due; all by clock_mono_ms */
    uint64_t end_ms;
    uint64_t present_bytes; /* its part of its caller's */
};

/* ---- the list with which a watch begins ---- */

/* The library holds the whole list until the client has read it. These lists have a count of their
 * own, so that a long one does not keep its caller from renewing. False: the job was refused. */
static bool admit_present(struct job *job)
{
    struct feed *feed = job->state;
    struct native_caller *caller = native_caller_of(job);
    uint64_t n_bytes = apm2_watch_progress(feed->watch).present_bytes;
    uint64_t max = conf_bytes(exchange_conf(job->exchange), SETTING_gateway_caller_memory);

    if (n_bytes <= PRESENT_FREE_BYTES)
        return true;
    if (caller->present_bytes > 0 && caller->present_bytes + n_bytes > max) {
        exchange_refuse(job->exchange, REFUSAL_TOO_MANY,
                        "the lists with which this caller's watches begin fill "
                        "gateway_caller_memory: read them, or give a cursor as `from`");
        return false;
    }
    feed->present_bytes = n_bytes;
    caller->present_bytes += n_bytes;
    return true;
}

static void forget_present(struct job *job)
{
    struct feed *feed = job->state;

    native_caller_of(job)->present_bytes -= feed->present_bytes;
    feed->present_bytes = 0;
}

/* ---- lines ---- */

/* A transaction's record is selected by any one of its names, and may hold those of others. */
static void send_own_part(struct job *job, const struct apm2_item *item)
{
    json_t *record = json_loads(item->json, JSON_ALLOW_NUL, nullptr);

    confine_record(job->grants, record);
    if (record != nullptr)
        (void)exchange_send_json(job->exchange, record);
}

static void send_item(struct job *job, const struct apm2_item *item)
{
    struct buf line;

    if (item->kind == APM2_ITEM_RECORD && !caller_grants_cover(job->grants, "")) {
        send_own_part(job, item);
        return;
    }
    buf_init(&line, LINE_BYTES_MAX);
    buf_text(&line, item->json);
    buf_char(&line, '\n');
    (void)exchange_send(job->exchange, buf_span(&line));
    buf_release(&line);
}

/* `notice` is "progress", "end" or "error". */
static json_t *notice_of(struct feed *feed, const char *notice)
{
    const struct apm2_watch_progress progress = apm2_watch_progress(feed->watch);

    return json_pack("{s:s, s:s, s:I, s:I, s:I, s:o*}", "notice", notice, "cursor",
                     apm2_watch_cursor(feed->watch), "next_seq", (json_int_t)progress.next,
                     "records", (json_int_t)progress.n_records, "silent_ms",
                     (json_int_t)apm2_watch_silence_ms(feed->watch), "pruned_before",
                     progress.has_skipped ? json_integer((json_int_t)progress.first) : nullptr);
}

static void end_feed(struct job *job, json_t *notice)
{
    (void)exchange_send_json(job->exchange, notice);
    exchange_end_stream(job->exchange);
}

static void fail(struct job *job)
{
    struct feed *feed = job->state;

    if (!feed->is_streaming) {
        job_fail(job, &job->why);
        return;
    }
    json_t *notice = notice_of(feed, "error");
    (void)json_object_set_new(notice, "error", failure_json(job->why.error, job->why.text));
    end_feed(job, notice);
}

/* All that was committed before the request has been sent. */
static void complete(struct job *job)
{
    json_t *notice = notice_of(job->state, "end");

    (void)json_object_set_new(notice, "complete", json_true());
    end_feed(job, notice);
}

/* ---- the pump ---- */

static void pump(void *state);

static void on_news(void *state, struct apm2_call *)
{
    pump(state);
}

static void await_news(struct job *job, uint64_t delay_ms)
{
    struct feed *feed = job->state;
    struct apm2_call *call = nullptr;

    if (job->pending.call == nullptr && apm2_call_watch(feed->watch, &call, nullptr))
        pending_start(&job->pending, call, on_news, job);
    timer_start(&feed->timer, job->caller, delay_ms, pump, job);
}

/* The exchange's state is the job. */
static bool begin_stream(struct job *job)
{
    static const struct stream_options options = {.content_type = "application/x-ndjson",
                                                  .has_room = pump};
    struct feed *feed = job->state;

    if (feed->is_streaming)
        return true;
    if (!admit_present(job))
        return false;
    exchange_add_header(job->exchange, "X-Accel-Buffering", "no");
    feed->is_streaming = exchange_begin_stream(job->exchange, &options);
    feed->end_ms =
        job_has(job, "for_ms") ? clock_mono_ms() + job_number(job, "for_ms", 0) : CLOCK_NEVER;
    return feed->is_streaming;
}

/* No item is waiting, so the cursor stands behind all that was sent. */
static void rest(struct job *job)
{
    struct feed *feed = job->state;
    uint64_t now_ms = clock_mono_ms();

    if (now_ms >= feed->end_ms) {
        end_feed(job, notice_of(feed, "end"));
        return;
    }
    if (now_ms >= feed->progress_ms) {
        (void)exchange_send_json(job->exchange, notice_of(feed, "progress"));
        feed->progress_ms = now_ms + PROGRESS_EVERY_MS;
    }
    await_news(job, (feed->end_ms < feed->progress_ms ? feed->end_ms : feed->progress_ms) - now_ms);
}

static void reopen(void *state)
{
    struct job *job = state;

    job->operation->run(job);
}

/* The library has dropped what a paused client had not read. False: it has failed otherwise. */
static bool resume_from_cursor(struct job *job)
{
    struct feed *feed = job->state;
    const char *cursor = apm2_watch_cursor(feed->watch);

    if (apm_err_named(job->why.error) != APM_ERR_FELL_BEHIND || strcmp(cursor, "now") == 0)
        return false;
    (void)json_object_set_new(job->input, "from", json_string(cursor));
    pending_cancel(&job->pending);
    timer_start(&feed->timer, job->caller, REOPEN_PAUSE_MS, reopen, job);
    return true;
}

/* False: there is nothing more to do for now. */
static bool pass_item(struct job *job)
{
    struct feed *feed = job->state;
    const struct apm2_item *item = nullptr;

    if (!apm2_watch_next(feed->watch, 0, &item, &job->why)) {
        if (!resume_from_cursor(job))
            fail(job);
        return false;
    }
    if (item == nullptr && !feed->is_streaming && !apm2_watch_progress(feed->watch).has_begun) {
        await_news(job, BEGIN_POLL_MS);
        return false;
    }
    if (!begin_stream(job))
        return false;
    if (feed->present_bytes > 0 && apm2_watch_progress(feed->watch).present_bytes == 0)
        forget_present(job);
    if (item == nullptr)
        rest(job);
    else if (item->kind == APM2_ITEM_END)
        complete(job);
    else
        send_item(job, item);
    bool has_more = item != nullptr && item->kind != APM2_ITEM_END;
    apm2_watch_drop_item(feed->watch);
    return has_more;
}

static bool must_wait_for_room(const struct job *job)
{
    const struct feed *feed = job->state;

    return !exchange_has_bulk_room(job->exchange) && apm2_watch_next_is_large(feed->watch);
}

static void pump(void *state)
{
    struct job *job = state;
    struct feed *feed = job->state;
    bool waits = false;

    for (uint32_t i = 0; i < ITEMS_PER_TURN && !waits; i++) {
        if (feed->is_streaming && !exchange_has_room(job->exchange))
            return;
        waits = must_wait_for_room(job);
        if (!(waits ? begin_stream(job) : pass_item(job)))
            return;
    }
    /* Until the present state is told, there is no cursor from which to go on. */
    if (clock_mono_ms() >= feed->end_ms && strcmp(apm2_watch_cursor(feed->watch), "now") != 0)
        end_feed(job, notice_of(feed, "end"));
    else
        timer_start(&feed->timer, job->caller, waits ? EXCHANGE_BULK_PAUSE_MS : 0, pump, job);
}

static void release(struct job *job)
{
    struct feed *feed = job->state;

    forget_present(job);
    timer_cancel(&feed->timer);
    apm2_watch_close(&feed->watch);
}

/* ---- beginning ---- */

typedef bool watch_opener(struct apm2_session *session, const struct apm2_watch_options *options,
                          struct apm2_watch **ret_watch, struct apm2_error_detail *ret_detail);

static const char *name_of(const struct job *job)
{
    return job_has(job, "resource") ? job_text(job, "resource") : job_text(job, "name");
}

static void open_feed(struct job *job, watch_opener *opener, struct apm2_watch_options options)
{
    struct feed *feed = job->state;

    options.size = sizeof(options);
    options.timeout_ms = job->timeout_ms;
    options.resource = name_of(job);
    if (options.resource == nullptr && (options.prefix = job_prefix(job)) == nullptr)
        return;
    if (job_has(job, "from"))
        options.from = job_text(job, "from");
    struct apm2_watch *watch = nullptr;
    if (opener(job->session, &options, &watch, &job->why)) {
        apm2_watch_close(&feed->watch);
        feed->watch = watch;
        pump(job);
        return;
    }
    if (feed->is_streaming)
        fail(job);
    else if (job_has(job, "from") && apm_err_named(job->why.error) == APM_ERR_BAD_INPUT)
        job_refuse(job, APM_ERR_NOT_FOUND, "from: %s", job->why.text); /* its form is right */
    else
        job_fail(job, &job->why);
}

static void watch_leases(struct job *job)
{
    open_feed(job, apm2_watch_leases, (struct apm2_watch_options){.from = nullptr});
}

static void watch_objects(struct job *job)
{
    bool ends = job_has(job, "follow") && !job_flag(job, "follow");
    bool is_from_now = !job_has(job, "from") || strcmp(job_text(job, "from"), "now") == 0;

    if (ends && is_from_now) /* the present objects are all that it has to tell */
        (void)json_object_set_new(job->input, "for_ms", json_integer(0));
    open_feed(job, apm2_watch_objects,
              (struct apm2_watch_options){.ends_at_newest = ends && !is_from_now});
}

static void open_records(struct job *job, const char *from, bool follows)
{
    const json_t *types = json_object_get(job->input, "types");
    struct buf names;

    buf_init(&names, 8u * KIB);
    for (size_t i = 0; i < json_array_size(types); i++)
        buf_printf(&names, "%s%s", i > 0 ? "," : "", json_string_value(json_array_get(types, i)));
    open_feed(job, apm2_watch_records,
              (struct apm2_watch_options){
                  .from = from,
                  .types = types != nullptr ? buf_str(&names) : nullptr,
                  .ends_at_newest = !(job_has(job, "follow") ? job_flag(job, "follow") : follows)});
    buf_release(&names);
}

static void watch_records(struct job *job)
{
    open_records(job, "now", true);
}

static void history(struct job *job)
{
    open_records(job, "oldest", false);
}

/* ---- shapes ---- */

static bool is_position(const char *text)
{
    return strcmp(text, "now") == 0 || strcmp(text, "oldest") == 0 ||
           text[strspn(text, "0123456789abcdef-")] == 0;
}

static const struct text_form form_position = {"^(?:now|oldest|[0-9a-f-]+)$", is_position,
                                               "a cursor, a number, \"oldest\" or \"now\""};
static const struct shape shape_position = {
    .kind = SHAPE_TEXT, .min = 1, .max = 71, .form = &form_position};

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"

static bool is_step_name(const char *text)
{
    return strchr(text, '.') != nullptr && text[strspn(text, NAME_CHARACTERS)] == 0;
}

static const struct text_form form_step_name = {
    "^[A-Za-z0-9_-]*\\.[A-Za-z0-9_.-]*$", is_step_name,
    "a built-in event such as LeaseIssued, or a type's step such as shop.Placed"};

#define TYPE_NAME(number, name, family, verb) #name,
static const struct shape shape_event_type = {.kind = SHAPE_TEXT,
                                              .title = "EventType",
                                              .min = 1,
                                              .max = ID_BYTES_MAX,
                                              .form = &form_step_name,
                                              .choices =
                                                  (const char *const[]){EVENTS(TYPE_NAME) nullptr}};
#undef TYPE_NAME
static const struct shape shape_event_types = ARRAY_OF(shape_event_type, 1, 64);

#define RESOURCE_MEMBER MUST_HAVE("resource", shape_name, "The resource's name.")
#define PREFIX_MEMBER MAY_HAVE("prefix", shape_prefix, "Only names that begin with this.")
#define TYPES_MEMBER MAY_HAVE("types", shape_event_types, "Only these events, or steps of types.")
#define FOLLOW_MEMBER                                                                              \
    MAY_HAVE("follow", shape_flag, "False ends the stream after what was committed before.")
#define STREAM_MEMBERS                                                                             \
    MAY_HAVE("from", shape_position,                                                               \
             "Where to begin: a line's `cursor`, `oldest`, `now`, or a number, which is a "        \
             "revision for objects and a record's number otherwise."),                             \
        MAY_HAVE("for_ms", shape_wait, "The stream ends after this time.")

static const struct shape shape_notice = ONE_OF("progress", "end", "error");

#define LINE_MEMBERS                                                                               \
    MUST_HAVE("cursor", shape_text, "As `from`, it continues behind this line."),                  \
        MAY_HAVE("notice", shape_notice,                                                           \
                 "The line is about the stream itself. `progress` comes when all is told, and "    \
                 "then every 3 s. `end` and `error` are last lines."),                             \
        MAY_HAVE("complete", shape_flag, "With the notice `end`: the newest record was reached."), \
        MAY_HAVE("error", shape_error, "With the notice `error`: why the stream has failed."),     \
        MAY_HAVE("silent_ms", shape_number,                                                        \
                 "With a notice: how long ago the validators confirmed that nothing is missing. "  \
                 "Up to 4 s are normal."),                                                         \
        MAY_HAVE("next_seq", shape_number, "With a notice: the first record not searched yet."),   \
        MAY_HAVE("records", shape_number, "With a notice: how many the namespace has."),           \
        MAY_HAVE("pruned_before", shape_number, "With a notice: earlier records were pruned."),    \
        MAY_HAVE("namespace", shape_text, "The caller's namespace."),                              \
        MAY_HAVE("seq", shape_number, "The number of the line's record."),                         \
        MAY_HAVE("height", shape_number, "That record's block."),                                  \
        MAY_HAVE("time_ms", shape_number, "That block's time."),                                   \
        MAY_HAVE("confirmed", shape_flag, "Always true: f + 1 validators agree on this.")

#define PARTY_MEMBERS                                                                              \
    MAY_HAVE("party", shape_party, "The party, if the ledger has it. Otherwise ask /v1/key."),     \
        MAY_HAVE("issuer", shape_hash, "Of a grant: the key that took the lease."),                \
        MAY_HAVE("member", shape_text, "That key's member, in a joint namespace."),                \
        MAY_HAVE("acts_for", shape_text,                                                           \
                 "`t0` for an act of T0, which its signer only delivered.")

static const struct shape lease_line = OBJECT_OF(
    "LeaseLine", LINE_MEMBERS, PARTY_MEMBERS,
    MAY_HAVE("change", shape_text,
             "`held`, `free` and `listed` tell the state at the beginning. Changes are `granted`, "
             "`released` and `expired`."),
    MAY_HAVE("resource", shape_text, "The resource's name."),
    MAY_HAVE("holder", shape_text_or_null, "Its holder after this line."),
    MAY_HAVE("former_holder", shape_text, "With `expired`: the holder until then."),
    MAY_HAVE("token", shape_number, "The holder's fencing token."),
    MAY_HAVE("lease_id", shape_hash, "The grant."),
    MAY_HAVE("provisional", shape_flag, "It was granted to a waiter."),
    MAY_HAVE("ending", shape_flag, "With `held`: it has run out."),
    MAY_HAVE("prefix", shape_text, "With `listed`: all holders below this prefix were told."),
    MAY_HAVE("leases", shape_number, "With `listed`: how many they were."));

static const struct shape object_line = OBJECT_OF(
    "ObjectLine", LINE_MEMBERS,
    MAY_HAVE("party", shape_party, "Of a step in a joint namespace, or by a login: who took it."),
    MAY_HAVE("change", shape_text,
             "`present`, `absent` and `listed` tell the state at the beginning. Changes are `put`, "
             "`deleted` and `expired`."),
    MAY_HAVE("name", shape_text, "The object's name."),
    MAY_HAVE("revision", shape_number, "The revision of the change."), OBJECT_DETAIL_MEMBERS,
    MAY_HAVE("following", shape_number, "How many changes of the same transaction follow."),
    MAY_HAVE("prefix", shape_text, "With `listed`: all objects below this prefix were told."),
    MAY_HAVE("objects", shape_number, "With `listed`: how many they were."));

static const struct shape record_line = OBJECT_OF(
    "RecordLine", LINE_MEMBERS, PARTY_MEMBERS, MAY_HAVE("type", shape_text, "The event's type."),
    MAY_HAVE("outcome", shape_text, "APPLIED, or why it was rejected."),
    MAY_HAVE("reason", shape_text, "A rejection in words."),
    MAY_HAVE("kind", shape_text, "`event` if it was submitted, and else `derived`."),
    MAY_HAVE("event", shape_any_object, "The event, with its `payload`."),
    MAY_HAVE("actor", shape_hash, "The key that signed it."),
    MAY_HAVE("bundle", shape_hash, "Its bundle."),
    MAY_HAVE("position", shape_number, "Its place in that bundle."),
    MAY_HAVE("index", shape_number, "Its place in the block."),
    MAY_HAVE("block", shape_hash, "The block's id."),
    MAY_HAVE("replaced", shape_flag, "A LeaseExpired that follows the next grant."));

static const struct shape lease_input = OBJECT_OF(nullptr, RESOURCE_MEMBER, STREAM_MEMBERS);
static const struct shape leases_input = OBJECT_OF(nullptr, PREFIX_MEMBER, STREAM_MEMBERS);
static const struct shape object_input =
    OBJECT_OF(nullptr, MUST_HAVE("name", shape_object_name, "The object's name."), STREAM_MEMBERS,
              FOLLOW_MEMBER);
static const struct shape objects_input =
    OBJECT_OF(nullptr, MAY_HAVE("prefix", shape_object_prefix, "Only names that begin with this."),
              STREAM_MEMBERS, FOLLOW_MEMBER);
static const struct shape records_input =
    OBJECT_OF(nullptr,
              MAY_HAVE("prefix", shape_prefix,
                       "Only records about resources and objects with this beginning."),
              TYPES_MEMBER, STREAM_MEMBERS, FOLLOW_MEMBER);
static const struct shape history_input =
    OBJECT_OF(nullptr, RESOURCE_MEMBER, TYPES_MEMBER, STREAM_MEMBERS, FOLLOW_MEMBER);

#define WATCH(name, what, takes, line, handler)                                                    \
    {.id = (name),                                                                                 \
     .tag = TAG,                                                                                   \
     .summary = (what),                                                                            \
     .input = &(takes),                                                                            \
     .output = &(line),                                                                            \
     .is_stream = true,                                                                            \
     .run = (handler),                                                                             \
     .state_size = sizeof(struct feed),                                                            \
     .release = release}

const struct operation op_watch_lease =
    WATCH("watchLease", "Tell a resource's holder, and each change", lease_input, lease_line,
          watch_leases);
const struct operation op_watch_leases =
    WATCH("watchLeases", "Tell the holders below a prefix, and each change", leases_input,
          lease_line, watch_leases);
const struct operation op_watch_object = WATCH("watchObject", "Tell an object, and each change",
                                               object_input, object_line, watch_objects);
const struct operation op_watch_objects =
    WATCH("watchObjects", "Tell the objects below a prefix, and each change", objects_input,
          object_line, watch_objects);
const struct operation op_watch_records =
    WATCH("watchRecords", "Follow the ledger's records from now on", records_input, record_line,
          watch_records);
const struct operation op_history =
    WATCH("getHistory", "Tell the records about one resource, from the oldest to the newest",
          history_input, record_line, history);
