#include <inttypes.h>
#include <stdarg.h>

#include "tests/support/fake_sig.h"
#include "tests/whole/system/job.h"
#include "tests/whole/system/trace.h"

struct rng run_rng;
enum trace_level trace_level;

static uint64_t run_seed;
static struct totals *run_totals;

uint32_t draw_scale(uint32_t low, uint32_t high)
{
    uint32_t bottom = low << draw(0, 31u - (uint32_t)__builtin_clz(high / low));

    return draw(bottom, bottom < high / 2 ? 2 * bottom : high);
}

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

void trace_begin(uint64_t seed, struct totals *totals)
{
    run_seed = seed;
    run_rng.state = fake_mix(seed, 1);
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
    uint64_t first = fake_digest(0, span_of(key.name, sizeof(key.name)));
    for (uint32_t i = 0; i < COUNTS_MAX; i++) {
        struct count *count = &counts[(first + i) % COUNTS_MAX];
        if (count->n == 0)
            *count = key;
        if (strcmp(count->name, key.name) == 0)
            return ++count->n;
    }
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
    va_list args;

    printf("FAILED seed %" PRIu64 " at %" PRIu64 " ms on %s: %s: ", run_seed, true_us / MS,
           host_name(), promise);
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    printf("\n");
    end_run(EXIT_FAILURE);
}

/* Every switch between jobs draws a number, so the last one depends on the whole run. */
void trace_pass(void)
{
    trace("passed; the next random number is %016" PRIx64, rng_next(&run_rng));
    end_run(EXIT_SUCCESS);
}
