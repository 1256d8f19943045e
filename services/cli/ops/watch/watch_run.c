#include "services/cli/ops/watch/watch_run.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/cluster/outage_note.h"
#include "services/cli/ops/cluster/session.h"
#include "services/cli/ops/watch/watch_signers.h"

constexpr unsigned TIMEOUT_DEFAULT_MS = 10000;
constexpr unsigned LOOK_MS = 500;
constexpr unsigned PROGRESS_MS = 2000;
constexpr unsigned SILENCE_NOTE_MS = 6000;
/* Each search for the last records of a type goes back this many times as far. */
constexpr unsigned SEARCH_GROWTH = 16;

static const struct {
    bool (*open)(struct apm2_session *session, const struct apm2_watch_options *options,
                 struct apm2_watch **ret_watch, struct apm2_error_detail *ret_detail);
    const char *outage_hint, *anew_hint;
} subjects[] = {
    [WATCH_LEASES] = {apm2_watch_leases,
                      "wait longer with --timeout, or see what one node knows: apm2 lease list "
                      "--stale",
                      "begin anew with the present holders: omit --from"},
    [WATCH_RECORDS] = {apm2_watch_records,
                       "wait longer with --timeout, or see what one node has with --stale",
                       "begin anew, as with --from oldest"},
    [WATCH_OBJECTS] = {apm2_watch_objects,
                       "wait longer with --timeout, or see what one node has: apm2 object list "
                       "--stale",
                       "begin anew: omit --from"},
};

/* The newest lines, of which the oldest are dropped. */
struct last_lines {
    char **lines;
    uint64_t max, n;
};

struct run {
    const struct target *target;
    const struct watch_request *request;
    const struct watch_sink *sink;
    struct apm2_session *session;
    struct watch_signers signers;
    struct command_error error;
    struct outage_note outage;
    struct last_lines *held; /* nullptr: lines are handed over at once */
    struct apm2_watch_progress progress;
    char cursor[96];
    uint64_t n_lines;

    uint64_t look_ms, progress_ms;
    bool shows_progress, is_silent, has_told_pruned, has_told_beyond;
    bool is_unheard; /* the sink takes no more */
};

/* ---- lines ---- */

static void end_progress(struct run *run)
{
    if (run->shows_progress)
        tell_progress_end();
    run->shows_progress = false;
}

static bool flush(const struct run *run)
{
    return run->sink->flush(run->sink->context);
}

static void hand_over(struct run *run, const char *line)
{
    end_progress(run);
    run->is_unheard |= !run->sink->take(run->sink->context, line);
    run->n_lines++;
}

static char *line_of(struct run *run, struct apm2_item item)
{
    const struct watch_request *request = run->request;
    char *signed_json = nullptr;

    if (request->names_signers)
        signed_json = watch_signers_add(&run->signers, &item);
    else if (request->names_party ||
             (request->names_subjects && strstr(item.json, "\"subject\"") != nullptr))
        signed_json = watch_signers_name(&run->signers, &item);
    if (signed_json != nullptr)
        item.json = signed_json;
    char *line = run->sink->format(run->sink->context, &item);
    free(signed_json);
    return line;
}

static void take_item(struct run *run, const struct apm2_item *item)
{
    char *line = line_of(run, *item);
    struct last_lines *held = run->held;

    if (held == nullptr) {
        hand_over(run, line);
        free(line);
        return;
    }
    char **place = &held->lines[held->n++ % held->max];
    free(*place);
    *place = line;
}

/* ---- notes ---- */

static void note(struct run *run, const char *text)
{
    (void)flush(run);
    end_progress(run);
    tell_warning("%s", text);
}

static void note_absence(struct run *run)
{
    char text[160];

    (void)snprintf(text, sizeof(text), "%s%s", run->request->absence,
                   run->progress.has_skipped
                       ? " among those that are left; if one node keeps more, name it with --node"
                       : "");
    note(run, text);
}

static void note_findings(struct run *run, const struct apm2_watch_progress *now)
{
    char text[320];

    if (strcmp(now->doubted, run->progress.doubted) != 0 && now->doubted[0] != 0) {
        (void)snprintf(text, sizeof(text), "the other validators contradict %s", now->doubted);
        note(run, text);
    }
    if (now->has_skipped && run->held == nullptr && !run->has_told_pruned) {
        (void)snprintf(text, sizeof(text), "the records below %llu are pruned",
                       (unsigned long long)now->first);
        note(run, text);
        run->has_told_pruned = true;
    }
    if (now->first > now->n_records && run->request->from != nullptr && !run->has_told_beyond) {
        (void)snprintf(text, sizeof(text),
                       "--from names record %llu, and the namespace has only %llu so far",
                       (unsigned long long)now->first, (unsigned long long)now->n_records);
        note(run, text);
        run->has_told_beyond = true;
    }
}

static void show_progress(struct run *run, uint64_t now_ms)
{
    const struct apm2_watch_progress *progress = &run->progress;
    bool is_catching_up = progress->next + 1000 < progress->n_records;

    if (now_ms < run->progress_ms || !is_catching_up)
        return;
    (void)flush(run);
    tell_progress("at record %llu of %llu", (unsigned long long)progress->next,
                  (unsigned long long)progress->n_records);
    run->shows_progress = true;
    run->progress_ms = now_ms + (tell_is_watched() ? LOOK_MS : 5 * PROGRESS_MS);
}

static void look(struct run *run, struct apm2_watch *watch)
{
    const struct apm2_watch_progress progress = apm2_watch_progress(watch);
    bool is_silent = progress.has_begun && apm2_watch_silence_ms(watch) >= SILENCE_NOTE_MS;
    uint64_t now_ms = clock_mono_ms();

    note_findings(run, &progress);
    if (progress.has_begun && outage_note_is_due(&run->outage, run->session)) {
        (void)flush(run);
        end_progress(run);
        outage_note_print(&run->outage);
    }
    if (is_silent != run->is_silent)
        note(run, is_silent ? "too few validators confirm the watch, so changes may be late; "
                              "still trying"
                            : "the validators confirm the watch again; nothing was missed");
    run->is_silent = is_silent;
    run->progress = progress;
    run->look_ms = now_ms + LOOK_MS;
    show_progress(run, now_ms);
}

/* ---- one watch ---- */

/* Suggests only what has not been tried, and what works without a quorum. */
static const char *outage_hint(const struct run *run, enum apm_err err)
{
    if (err == APM_ERR_UNREACHABLE && run->target->node != nullptr)
        return "name another node, or leave --node out";
    if (run->target->is_stale)
        return "apm2 consensus status";
    return subjects[run->request->subject].outage_hint;
}

static enum apm_err explain_failure(struct run *run, const struct apm2_error_detail *why)
{
    enum apm_err err = command_fail_detail(&run->error, why);

    if (err == APM_ERR_PRUNED || err == APM_ERR_HISTORY_CUT)
        command_hint(&run->error, "%-s", subjects[run->request->subject].anew_hint);
    else if (run->progress.has_begun && run->held == nullptr && err == APM_ERR_DENIED)
        command_hint(&run->error,
                     "the key was revoked, has expired or may no longer read this; with a key that "
                     "may, repeat the command with --from %s",
                     run->cursor);
    else if (run->progress.has_begun && run->held == nullptr)
        command_hint(&run->error, "to go on, repeat the command with --from %s", run->cursor);
    else if (err == APM_ERR_UNREACHABLE || err == APM_ERR_NOT_CURRENT)
        command_hint(&run->error, "%-s", outage_hint(run, err));
    else if (err == APM_ERR_DENIED)
        command_note_denied_read(&run->error);
    return err;
}

/* False: the watch has failed. */
static bool take_items(struct run *run, struct apm2_watch *watch, struct apm2_error_detail *ret_why)
{
    const struct apm2_item *item = nullptr;
    uint64_t wait_ms = 0;

    while (!run->is_unheard) {
        if (!apm2_watch_next(watch, wait_ms, &item, ret_why))
            return false;
        if (item != nullptr ? item->kind == APM2_ITEM_END : !flush(run))
            break;
        if (item != nullptr)
            take_item(run, item);
        wait_ms = item != nullptr ? 0 : LOOK_MS;
        if (clock_mono_ms() >= run->look_ms || (item != nullptr && !run->progress.has_begun))
            look(run, watch);
    }
    return true;
}

static enum apm_err run_watch(struct run *run, const struct apm2_watch_options *options)
{
    struct apm2_error_detail why;
    struct apm2_watch *watch = nullptr;

    run->progress.has_begun = false;
    run->progress_ms = clock_mono_ms() + PROGRESS_MS;
    if (!subjects[run->request->subject].open(run->session, options, &watch, &why))
        return command_fail_detail(&run->error, &why);
    bool is_good = take_items(run, watch, &why);
    run->progress_ms = CLOCK_NEVER;
    look(run, watch);
    end_progress(run);
    (void)snprintf(run->cursor, sizeof(run->cursor), "%s", apm2_watch_cursor(watch));
    apm2_watch_close(&watch);
    return is_good ? APM_OK : explain_failure(run, &why);
}

/* ---- the last records ---- */

static void drop_lines(struct last_lines *held)
{
    for (uint64_t i = 0; i < held->max; i++) {
        free(held->lines[i]);
        held->lines[i] = nullptr;
    }
    held->n = 0;
}

/* Nothing says how far back the last records of a type lie, so ever more are searched. */
static enum apm_err run_last(struct run *run, struct apm2_watch_options options)
{
    struct last_lines held = {.max = run->request->n_last};
    enum apm_err err;

    held.lines = mem_new(held.max, sizeof(char *));
    run->held = &held;
    options.ends_at_newest = true;
    for (options.n_before = held.max;; options.n_before *= SEARCH_GROWTH) {
        drop_lines(&held);
        err = run_watch(run, &options);
        if (err != APM_OK || held.n >= held.max || run->progress.first == 0 ||
            run->progress.has_skipped)
            break;
    }
    run->held = nullptr;
    for (uint64_t i = held.n > held.max ? held.n - held.max : 0; err == APM_OK && i < held.n; i++)
        hand_over(run, held.lines[i % held.max]);
    drop_lines(&held);
    free((void *)held.lines);
    return err;
}

static enum apm_err run_all(struct run *run, struct apm2_watch_options *options)
{
    char cursor[sizeof(run->cursor)];

    if (options->from != nullptr || run->request->n_last == 0)
        return run_watch(run, options);
    struct apm2_watch_options last = *options;
    last.silence_max_ms = options->timeout_ms;
    enum apm_err err = run_last(run, last);
    if (err != APM_OK || options->ends_at_newest)
        return err;
    options->from = memcpy(cursor, run->cursor, sizeof(cursor));
    err = run_watch(run, options);
    options->from = nullptr;
    return err;
}

/* With commas between them. nullptr: there is none. Free it with free(). */
static char *join(struct word_list words)
{
    char *all = words.n > 0 ? mem_strdup(words.list[0]) : nullptr;

    for (uint32_t i = 1; i < words.n; i++) {
        char *before = all;
        all = mem_printf("%s,%s", before, words.list[i]);
        free(before);
    }
    return all;
}

enum apm_err watch_run(const struct target *target, const struct watch_request *request,
                       const struct watch_sink *sink, struct command_error *ret_error)
{
    const uint64_t timeout_ms = target_timeout(target, TIMEOUT_DEFAULT_MS);
    struct session *reading = nullptr;

    if (session_open_as_asked(target, &reading, ret_error) != APM_OK)
        return ret_error->err;
    char *types = join(request->types);
    struct apm2_watch_options options = {
        .size = sizeof(options),
        .space = target->space,
        .resource = request->resource,
        .prefix = request->prefix,
        .types = types,
        .from = request->from,
        .ends_at_newest = request->ends_at_newest,
        .is_stale = target->is_stale,
        .timeout_ms = timeout_ms,
        .silence_max_ms = request->ends_at_newest || target->has_timeout ? timeout_ms : 0,
    };
    struct run run = {target, request, sink, reading->library,
                      .signers = {target, request->prefix, request->names_party, reading->library,
                                  .timeout_ms = timeout_ms}};

    if (run_all(&run, &options) == APM_OK && run.n_lines == 0 && request->absence != nullptr)
        note_absence(&run);
    watch_signers_release(&run.signers);
    free(types);
    *ret_error = run.error;
    return run.error.err;
}
