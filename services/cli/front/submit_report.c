#include "services/cli/front/submit_report.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"
#include "common/pure/event/refusal.h"
#include "services/cli/line/say.h"
#include "services/cli/output/output_json.h"

constexpr unsigned FAILURE_LINES_MAX = 20;

static int compare_u64(const void *a, const void *b)
{
    return u64_cmp(*(const uint64_t *)a, *(const uint64_t *)b);
}

struct latencies latencies_of(const struct batch *batches, uint32_t n)
{
    struct latencies result = {0};
    uint64_t *sorted = mem_new(n > 0 ? n : 1, sizeof(*sorted));
    for (uint32_t i = 0; i < n; i++) {
        if (batches[i].state == BATCH_FINAL)
            sorted[result.n++] = batches[i].latency_us;
    }
    qsort(sorted, result.n, sizeof(*sorted), compare_u64);
    if (result.n > 0) {
        /* Nearest rank: the smallest that so many per cent do not exceed. */
        result.p50_us = sorted[(result.n * 50 + 99) / 100 - 1];
        result.p99_us = sorted[(result.n * 99 + 99) / 100 - 1];
        result.max_us = sorted[result.n - 1];
    }
    free(sorted);
    return result;
}

void submit_progress(void *context, const struct batch *, uint32_t n_done)
{
    const uint32_t *n = context;
    if (tell_is_watched())
        tell_progress("%u of %u bundles final (%u %%)", n_done, *n,
                      *n > 0 ? (unsigned)((uint64_t)n_done * 100 / *n) : 100);
}

static const char *state_text(enum batch_state state)
{
    switch (state) {
    case BATCH_UNDECIDED:
        return "undecided";
    case BATCH_FINAL:
        return "final";
    case BATCH_EXPIRED:
        return "expired";
    case BATCH_REFUSED:
        return "refused";
    }
    return "";
}

/* ---- text ---- */

static bool is_first_rejected(const struct batch *batch, uint32_t i)
{
    while (i > 0 && batch->codes[i - 1] == OUTCOME_APPLIED)
        i--;
    return i == 0;
}

static void print_event_failure(const struct batch *batch, uint32_t i, uint8_t code)
{
    const struct batch_event *event = &batch->events[i];

    if (batch->note != nullptr && is_first_rejected(batch, i))
        (void)printf("  line %llu: %s\n", (unsigned long long)event->line, batch->note);
    else if (code == OUTCOME_UNKNOWN_NAMESPACE)
        (void)printf("  line %llu: UNKNOWN_NAMESPACE: no namespace \"%s\"\n",
                     (unsigned long long)event->line, apm2_event_namespace(event->event));
    else
        (void)printf("  line %llu: %s\n", (unsigned long long)event->line, apm2_outcome_text(code));
}

static void print_batch_failure(const struct batch *batch)
{
    if (batch_has_outcome(batch, OUTCOME_UNKNOWN_NAMESPACE))
        print_event_failure(batch, 0, OUTCOME_UNKNOWN_NAMESPACE);
    else if (batch->state == BATCH_REFUSED)
        (void)printf("  line %llu: %s: %s\n", (unsigned long long)batch->events[0].line,
                     batch_detail(batch)->error, batch_detail(batch)->text);
    else
        (void)printf("  line %llu: %s\n", (unsigned long long)batch->events[0].line,
                     batch->state == BATCH_EXPIRED
                         ? "expired before it was ordered"
                         : (batch_detail(batch)->text[0] != 0
                                ? batch_detail(batch)->text
                                : "no outcome in time; it may still be ordered"));
}

/* Which events of a batch did not become applied, one line each at most. */
static void submit_print_failures(const struct batch *batches, uint32_t n, uint32_t max_lines)
{
    uint64_t n_more = 0;
    for (uint32_t i = 0; i < n; i++) {
        const struct batch *batch = &batches[i];
        if (batch->state != BATCH_FINAL) {
            if (max_lines > 0)
                print_batch_failure(batch);
            n_more += max_lines == 0;
            max_lines -= max_lines > 0;
            continue;
        }
        for (uint32_t j = 0; j < batch->n_events; j++) {
            if (batch->codes[j] == 0)
                continue;
            if (max_lines > 0)
                print_event_failure(batch, j, batch->codes[j]);
            n_more += max_lines == 0;
            max_lines -= max_lines > 0;
        }
    }
    if (n_more > 0)
        (void)printf("  and %llu more (--json names all)\n", (unsigned long long)n_more);
}

static void print_codes(const struct batch *batches, uint32_t n)
{
    uint64_t counts[256] = {0};
    for (uint32_t i = 0; i < n; i++) {
        for (uint32_t j = 0; batches[i].codes != nullptr && j < batches[i].n_events; j++)
            counts[batches[i].codes[j]]++;
    }
    for (unsigned code = 1; code < 256; code++) {
        if (counts[code] > 0)
            (void)printf("  %-24s %8llu  %s\n", apm2_outcome_name((uint8_t)code),
                         (unsigned long long)counts[code], apm2_outcome_text((uint8_t)code));
    }
}

static void print_text(const struct batch *batches, uint32_t n, const struct submit_totals *totals)
{
    struct latencies late = latencies_of(batches, n);
    uint64_t n_final = totals->applied + totals->rejected;
    double seconds = (double)totals->elapsed_us / 1e6;
    (void)printf("%llu applied, %llu rejected, %llu refused, %llu expired, %llu undecided\n",
                 (unsigned long long)totals->applied, (unsigned long long)totals->rejected,
                 (unsigned long long)totals->refused, (unsigned long long)totals->expired,
                 (unsigned long long)totals->undecided);
    print_codes(batches, n);
    (void)printf("%.2f s, %.0f events/s; finality p50 %.1f ms, p99 %.1f ms, max %.1f ms\n", seconds,
                 seconds > 0 ? (double)n_final / seconds : 0.0, (double)late.p50_us / 1e3,
                 (double)late.p99_us / 1e3, (double)late.max_us / 1e3);
    if (totals->applied == n_final && totals->refused + totals->expired + totals->undecided == 0)
        return;
    (void)puts(totals->undecided > 0 ? "undecided or not applied:" : "not applied:");
    submit_print_failures(batches, n, FAILURE_LINES_MAX);
}

/* One line for each outcome that has occurred, unless it has the same advice as the last one. */
static void say_next_steps(const struct invocation *invocation, const struct batch *batches,
                           uint32_t n)
{
    bool has_occurred[UINT8_MAX + 1] = {};
    struct advice last = {""};

    for (const struct batch *batch = batches; batch < batches + n; batch++) {
        if (batch->state == BATCH_REFUSED)
            has_occurred[refusal_decode(batch_detail(batch)->error, batch_detail(batch)->text)
                             .outcome] = true;
        for (uint32_t i = 0; batch->codes != nullptr && i < batch->n_events; i++)
            has_occurred[batch->codes[i]] = true;
    }
    (void)fflush(stdout);
    for (unsigned code = 1; code <= UINT8_MAX; code++) {
        const struct advice next = rejection_advice((struct rejection){.code = (uint8_t)code});
        if (!has_occurred[code] || strcmp(next.text, last.text) == 0)
            continue;
        (void)fprintf(stderr, "next: %s\n", say_next(invocation, next.text).text);
        last = next;
    }
}

/* ---- JSON ---- */

static json_t *batch_json(const struct batch *batch)
{
    char id[2 * APM2_HASH_BYTES + 1] = "";
    if (batch->bundle != nullptr)
        hex_encode(batch->bundle->id, APM2_HASH_BYTES, id);
    json_t *codes = json_array();
    for (uint32_t i = 0; batch->codes != nullptr && i < batch->n_events; i++)
        (void)json_array_append_new(codes, json_string(apm2_outcome_name(batch->codes[i])));
    json_t *object =
        json_pack("{s:s, s:I, s:I, s:s, s:I, s:o, s:f}", "bundle", id, "line",
                  (json_int_t)batch->events[0].line, "events", (json_int_t)batch->n_events, "state",
                  state_text(batch->state), "height", (json_int_t)batch->height, "outcomes", codes,
                  "latency_ms", (double)batch->latency_us / 1e3);
    if (batch->note != nullptr && batch->state == BATCH_FINAL)
        (void)json_object_set_new(object, "detail", json_string(batch->note));
    if (batch_detail(batch)->error[0] != 0 && batch->state != BATCH_FINAL) {
        (void)json_object_set_new(object, "error", json_string(batch_detail(batch)->error));
        (void)json_object_set_new(object, "detail", json_string(batch_detail(batch)->text));
    }
    return object;
}

static void print_json(const struct batch *batches, uint32_t n, const struct submit_totals *totals)
{
    struct latencies late = latencies_of(batches, n);
    json_t *list = json_array();
    for (uint32_t i = 0; i < n; i++)
        (void)json_array_append_new(list, batch_json(&batches[i]));
    double seconds = (double)totals->elapsed_us / 1e6;
    json_t *object = json_pack(
        "{s:I, s:I, s:I, s:I, s:I, s:f, s:f, s:f, s:f, s:f, s:o}", "applied",
        (json_int_t)totals->applied, "rejected", (json_int_t)totals->rejected, "refused",
        (json_int_t)totals->refused, "expired", (json_int_t)totals->expired, "undecided",
        (json_int_t)totals->undecided, "seconds", seconds, "events_per_s",
        seconds > 0 ? (double)(totals->applied + totals->rejected) / seconds : 0.0,
        "latency_p50_ms", (double)late.p50_us / 1e3, "latency_p99_ms", (double)late.p99_us / 1e3,
        "latency_max_ms", (double)late.max_us / 1e3, "bundles", list);
    output_json(object);
    json_decref(object);
}

int submit_report(const struct invocation *invocation, const struct batch *batches, uint32_t n,
                  const struct submit_totals *totals)
{
    if (say_is_json(invocation)) {
        print_json(batches, n, totals);
    } else {
        print_text(batches, n, totals);
        say_next_steps(invocation, batches, n);
    }
    if (totals->undecided > 0)
        return apm_err_exit(APM_ERR_UNDECIDED);
    uint64_t n_failed = totals->rejected + totals->refused + totals->expired;
    return n_failed == 0 ? 0 : apm_err_exit(APM_ERR_REJECTED);
}
