#include <inttypes.h>
#include <stdarg.h>

#include "tests/support/fake_sig.h"
#include "tests/whole/system/job.h"
#include "tests/whole/system/trace.h"

enum trace_level trace_level;

static struct totals *run_totals;

struct phrase phrase(const char *format, ...)
{
    struct phrase result;
    va_list args;

    va_start(args, format);
    int size = vsnprintf(result.text, sizeof(result.text), format, args);
    va_end(args);
    MUST(size >= 0 && (size_t)size < sizeof(result.text));
    for (char *at = strchr(result.text, '\''); at != nullptr; at = strchr(at, '\''))
        *at = '"';
    return result;
}

void trace_begin(struct totals *totals)
{
    run_totals = totals;
}

static const char *host_name(void)
{
    return this_job != nullptr ? this_job->process->host->name : "-";
}

void trace(const char *format, ...)
{
    va_list args;

    if (trace_level == TRACE_NOTHING)
        return;
    printf("%4" PRIu64 ".%06" PRIu64 " %-5s ", true_us / SECOND, true_us % SECOND, host_name());
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    printf("\n");
}

uint64_t trace_count(const char *kind, const char *name)
{
    struct count key = {.n = 0}, *counts = run_totals->counts;

    (void)snprintf(key.name, sizeof(key.name), "%s: %s", kind, name);
    uint64_t first = fake_digest(0, span_of(key.name, strlen(key.name)));
    for (uint32_t i = 0; i < COUNTS_MAX; i++) {
        struct count *count = &counts[(first + i) % COUNTS_MAX];
        if (count->n == 0)
            *count = key;
        if (strcmp(count->name, key.name) == 0)
            return ++count->n;
    }
    return 0;
}

void situation(const char *name, bool is_now)
{
    if (!is_now)
        return;
    trace("situation: %s", name);
    (void)trace_count("situation", name);
}

uint64_t totals_count(const struct totals *totals, const char *name)
{
    for (uint32_t i = 0; i < COUNTS_MAX; i++)
        if (strcmp(totals->counts[i].name, name) == 0)
            return totals->counts[i].n;
    return 0;
}

[[noreturn]] static void end_run(int code)
{
    run_totals->simulated_us += true_us;
    this_job = nullptr; /* a coverage build now writes real files */
    exit(code);
}

void violation(const char *promise, const char *format, ...)
{
    struct failure *failure = &run_totals->failure;
    va_list args;

    (void)snprintf(failure->place, sizeof(failure->place), " at %" PRIu64 " ms on %s", true_us / MS,
                   host_name());
    (void)snprintf(failure->promise, sizeof(failure->promise), "%s", promise);
    va_start(args, format);
    (void)vsnprintf(failure->text, sizeof(failure->text), format, args);
    va_end(args);
    end_run(EXIT_FAILURE);
}

void trace_pass(void)
{
    trace("passed");
    end_run(EXIT_SUCCESS);
}
