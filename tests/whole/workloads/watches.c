/* Clients watch leases, objects or records. Each item has to be the next one of the history. */
#include "common/pure/governance/rules.h"
#include "tests/whole/checkers/nodes.h"
#include "tests/whole/net/net.h"
#include "tests/whole/workloads/worker.h"

#define PROMISE "complete and ordered watches"

/* Further values would only make a run slow. */
constexpr uint64_t BULKY_LEDGER_BYTES = UINT64_C(6) * MIB;

struct watcher {
    struct worker *worker;
    const struct past_space *past;
    struct apm2_watch *watch;
    struct apm2_watch_options options;
    bool is_of_records;
    struct view present; /* its selection is also that of the changes */
    bool is_from_now, has_begun, has_ended;
    bool may_skip;   /* until its first item, a watch from "oldest" skips what is pruned */
    uint64_t height; /* when it was opened */
    uint64_t next;   /* in the history's records or changes */
    uint64_t seq;    /* it has told everything before this record */
};

static void open_watch(struct watcher *watcher, const char *from)
{
    struct worker *worker = watcher->worker;

    watcher->may_skip = strcmp(from, "oldest") == 0;
    watcher->options.from = from;
    watcher->options.timeout_ms =
        run.phase == PHASE_TROUBLE && one_in(3) ? draw_scale(100, 1000) : draw_timeout_ms();
    const char *kind = watcher->is_of_records                    ? "records"
                       : watcher->present.of.subject == OF_LEASE ? "leases"
                                                                 : "objects";
    const bool is_open = (watcher->is_of_records                    ? apm2_watch_records
                          : watcher->present.of.subject == OF_LEASE ? apm2_watch_leases
                                                                    : apm2_watch_objects)(
        worker->session, &watcher->options, &watcher->watch, &worker->detail);
    MUST(worker_note(worker,
                     phrase("watch %s %s from %s", kind, watcher->present.of.name, from).text,
                     is_open, ""));
    watcher->options.from = nullptr;
}

static void begin_at(struct watcher *watcher, uint64_t seq)
{
    watcher->has_begun = true;
    watcher->seq = seq;
    watcher->next = watcher->is_of_records ? seq : 0;
    while (!watcher->is_of_records && watcher->next < watcher->past->n_changes &&
           watcher->past->changes[watcher->next].is->seq < seq)
        watcher->next++;
}

/* A watch without present items tells only in its progress where it has begun. */
static void find_beginning(struct watcher *watcher)
{
    const struct apm2_watch_progress progress = apm2_watch_progress(watcher->watch);

    if (!progress.has_begun || (watcher->is_from_now && !watcher->is_of_records))
        return;
    if (watcher->is_from_now &&
        (progress.first < history_count_records(watcher->worker->space, watcher->height) ||
         progress.first > watcher->past->n_records))
        violation(PROMISE, "a watch from now begins at record %" PRIu64, progress.first);
    if (!watcher->is_from_now && progress.first > 0)
        check_pruned(watcher->worker->space, progress.first - 1);
    begin_at(watcher, progress.first);
}

/* The number of the record that has to come next. NEVER: the history has none yet. */
static uint64_t due_seq(struct watcher *watcher)
{
    if (watcher->is_of_records)
        return watcher->next < watcher->past->n_records ? watcher->next : NEVER;
    for (; watcher->next < watcher->past->n_changes; watcher->next++) {
        const struct past_change *change = &watcher->past->changes[watcher->next];
        if ((change->is->kind < OBJECT_IS_PUT) == (watcher->present.of.subject == OF_LEASE) &&
            selection_has(&watcher->present.of, span_of_text(change->name)))
            return change->is->seq;
    }
    return NEVER;
}

static void take_present(struct watcher *watcher, const struct apm2_item *item)
{
    if (item->kind == APM2_ITEM_HELD)
        view_add(&watcher->present, item->resource,
                 json_pack("{s:I, s:s}", "token", (json_int_t)item->token, "holder", item->holder));
    else if (item->kind == APM2_ITEM_OBJECT)
        view_add_object(&watcher->present, item->object);
    else if (item->kind != APM2_ITEM_LISTED && item->kind != APM2_ITEM_FREE)
        violation(PROMISE, "a change comes before the present state: %.300s", item->json);
    if (item->kind != APM2_ITEM_LISTED && watcher->options.resource == nullptr)
        return;
    begin_at(watcher, apm2_watch_progress(watcher->watch).first);
    check_view_at(&watcher->present, watcher->height, watcher->seq);
}

static void take_change(struct watcher *watcher, const struct apm2_item *item)
{
    const uint64_t due = due_seq(watcher);

    watcher->has_ended = item->kind == APM2_ITEM_END;
    if (watcher->has_ended && due < history_count_records(watcher->worker->space, watcher->height))
        violation(PROMISE, "a watch ends before record %" PRIu64, due);
    if (watcher->has_ended)
        return;
    trace_count("checked", "items of watches");
    if (item->seq != due ||
        (!watcher->is_of_records && !is_same_change(&watcher->past->changes[watcher->next], item)))
        violation(PROMISE, "record %" PRId64 " is due, but this comes: %.300s", (int64_t)due,
                  item->json);
    if (watcher->is_of_records)
        check_record(watcher->worker->space, due, item->json);
    watcher->seq = due;
    watcher->next++;
}

/* Takes one transaction, if it comes soon. False: the watch has failed or ended. */
static bool read_on(struct watcher *watcher)
{
    struct worker *worker = watcher->worker;
    const struct apm2_item *item = nullptr;

    if (one_in(8) && apm2_call_watch(watcher->watch, worker_next_call(worker), nullptr))
        (void)apm2_call_wait(worker->call, 500);
    do {
        if (!apm2_watch_next(watcher->watch, 500, &item, &worker->detail)) {
            if (worker_got(worker, "PRUNED"))
                check_pruned(watcher->worker->space, watcher->seq);
            return worker_note(worker, "watch", false, "PRUNED");
        }
        if (!watcher->has_begun || watcher->may_skip)
            find_beginning(watcher);
        watcher->may_skip &= item == nullptr;
        if (item != nullptr)
            (watcher->has_begun ? take_change : take_present)(watcher, item);
    } while (item != nullptr && item->n_following > 0);
    return !watcher->has_ended;
}

/* For some time, and then until it has told all that had happened by then. */
static bool follow(struct watcher *watcher)
{
    const uint64_t until_us =
        true_us + draw_scale(200, run.phase == PHASE_TROUBLE ? 20000 : 1000) * MS;

    while (true_us < until_us || !watcher->has_begun)
        if (!read_on(watcher))
            return false;
    const uint64_t n_records = watcher->past->n_records;
    if (!watcher->is_of_records && watcher->present.of.subject == OF_OBJECT && one_in(2))
        (void)apm2_call_watch_reach(watcher->watch,
                                    history_revision_at(watcher->worker->space, history.height), 0,
                                    worker_next_call(watcher->worker), nullptr);
    while (due_seq(watcher) < n_records)
        if (!read_on(watcher))
            return false;
    return true;
}

void step_follow_watch(struct worker *worker)
{
    worker_draw_space(worker);
    struct watcher watcher = {.worker = worker,
                              .past = &history.of[worker->space],
                              .options.size = sizeof(watcher.options),
                              .height = history.height,
                              .is_of_records = one_in(3)};
    const enum subject subject =
        !watcher.is_of_records && run.rules >= RULES_OBJECTS && one_in(2) ? OF_OBJECT : OF_LEASE;
    const bool is_single = !watcher.is_of_records && one_in(3);
    const struct phrase name = is_single ? draw_known_name(worker, subject)
                               : watcher.is_of_records || one_in(2)
                                   ? phrase("%s", "")
                                   : phrase("%.2s", draw_known_name(worker, subject).text);

    watcher.present = view_new((struct selection){subject, worker->space, name.text, !is_single});
    watcher.present.members = subject == OF_LEASE ? "holder token" : nullptr;
    *(is_single ? &watcher.options.resource : &watcher.options.prefix) = name.text;
    watcher.is_from_now = one_in(2);
    watcher.options.ends_at_newest = watcher.is_of_records && !watcher.is_from_now && one_in(2);
    /* It is never read, but pulls the stream that both share back to the beginning. */
    struct watcher companion = watcher;
    if (one_in(4))
        open_watch(&companion, "oldest");
    if (watcher.is_from_now || one_in(2)) {
        open_watch(&watcher, watcher.is_from_now ? "now" : "oldest");
    } else {
        begin_at(&watcher,
                 watcher.is_of_records
                     ? draw(0, (uint32_t)watcher.past->n_records)
                     : history_count_records(worker->space, draw(0, (uint32_t)history.height)));
        const uint64_t from = subject == OF_OBJECT
                                  ? history_revision_of_record(worker->space, watcher.seq)
                                  : watcher.seq;
        open_watch(&watcher, phrase("%" PRIu64, from).text);
    }
    while (follow(&watcher) && run.phase == PHASE_TROUBLE && one_in(2)) {
        const struct phrase cursor = phrase("%s", apm2_watch_cursor(watcher.watch));
        apm2_watch_close(&watcher.watch);
        job_sleep(draw_scale(10, 10000) * MS);
        open_watch(&watcher, cursor.text);
    }
    apm2_watch_close(&watcher.watch);
    apm2_watch_close(&companion.watch);
}

/* Writes, gets and watches values that only one validator sends. */
static void write_and_watch(struct worker *worker, struct phrase name,
                            void (*put)(struct worker *worker, const char *name))
{
    struct watcher watcher = {.worker = worker,
                              .past = &history.of[KERNEL],
                              .options = {.size = sizeof(watcher.options), .resource = name.text},
                              .present.of = {OF_OBJECT, KERNEL, name.text, false}};

    begin_at(&watcher, watcher.past->n_records);
    open_watch(&watcher, phrase("%" PRIu64, history_revision_of_record(KERNEL, watcher.seq)).text);
    for (uint32_t n = draw(1, 3); n > 0; n--) {
        put(worker, name.text);
        (void)read_object(worker, name.text);
    }
    (void)follow(&watcher);
    apm2_watch_close(&watcher.watch);
}

void step_large_values(struct worker *worker)
{
    write_and_watch(worker, draw_object(), put_large_value);
}

/* The values get small when the faults have ended, so that a narrow line can catch up. */
static void put_bulky_value(struct worker *worker, const char *name)
{
    const bool is_bulky = run.phase == PHASE_TROUBLE && history.n_bytes < BULKY_LEDGER_BYTES;

    put_value_of_size(worker, name, is_bulky ? draw_scale(128 * KIB, MIB) : 8 * KIB);
}

void step_bulky_values(struct worker *worker)
{
    write_and_watch(worker, phrase(PLAIN_PREFIX "bulky"), put_bulky_value);
}

/* With only two nodes in reach, a stream waits at pruned records, and so does a watch of new ones.
 */
void step_watch_old_and_new(struct worker *worker)
{
    struct watcher old = {.worker = worker,
                          .past = &history.of[KERNEL],
                          .options.size = sizeof(old.options),
                          .is_of_records = true,
                          .present.of.name = ""};
    struct watcher recent = old;

    for (uint32_t i = 2; i < run.n_sites && true_us < run.trouble_until_us; i++)
        net_paths[this_host()->index][run.sites[i].host->index].cut_until_us =
            least(true_us + 2 * SECOND, run.trouble_until_us);
    open_watch(&old, "oldest");
    begin_at(&recent, recent.past->n_records);
    open_watch(&recent, phrase("%" PRIu64, recent.seq).text);
    (void)follow(&recent);
    apm2_watch_close(&recent.watch);
    apm2_watch_close(&old.watch);
}
