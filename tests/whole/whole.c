/* whole: runs seeds or scripts of the whole-node simulation, each in a process of its own. */
#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/wrap.h"

/* A run that needs so much processor time has a loop without an end. */
constexpr rlim_t RUN_SECONDS_MAX = 300;

static const char usage[] =
    "usage: whole [OPTION ...] [SCRIPT ...]\n"
    "  --seed N        without a script, the first seed (1)\n"
    "  --seeds N       how many to run (1)\n"
    "  --seconds N     begins no further seed after this time\n"
    "  --only A,B      draws just these workloads, faults, changes and features\n"
    "  --with A        gives every seed this feature, such as observations or gateways\n"
    "  --schedule N    the first schedule of each seed or script (1)\n"
    "  --schedules N   runs so many, and does not ask whether a script's situation is reached\n"
    "  --keep-going    goes on after a failure\n"
    "  --script        prints the script of each seed\n"
    "  --shrink        prints a shorter script for a failure; with --schedules, one that fails\n"
    "                  in all of them\n"
    "  --trace         prints faults, calls, blocks and the nodes' logs\n"
    "  --messages      also prints every message\n"
    "  --counts        prints how often each fault, result and log event occurred\n"
    "  --record FILE   appends the SQL statements of some nodes, for `contract`\n";

static struct options {
    uint64_t seed, n_seeds, seconds, schedule, n_schedules;
    bool keeps_going, shows_counts, shows_script, shrinks;
    const char *recording;
    char **paths; /* of scripts */
} options = {.seed = 1, .n_seeds = 1, .seconds = UINT32_MAX, .schedule = 1};

/* The process of a run writes these. */
static struct shared {
    struct totals totals;
    struct script script;
} *shared;

static uint64_t n_passed, n_failed;

static bool read_number(const char *text, uint64_t *ret_number)
{
    char *end = nullptr;

    if (text == nullptr || text[0] < '0' || text[0] > '9')
        return false;
    *ret_number = strtoull(text, &end, 10);
    return *end == 0;
}

static bool read_options(char **word)
{
    bool is_good = true;

    for (; is_good && *word != nullptr && **word == '-'; word++) {
        if (strcmp(*word, "--seed") == 0)
            is_good = read_number(*++word, &options.seed);
        else if (strcmp(*word, "--seeds") == 0)
            is_good = read_number(*++word, &options.n_seeds);
        else if (strcmp(*word, "--seconds") == 0)
            is_good = read_number(*++word, &options.seconds);
        else if (strcmp(*word, "--schedule") == 0)
            is_good = read_number(*++word, &options.schedule);
        else if (strcmp(*word, "--schedules") == 0)
            is_good = read_number(*++word, &options.n_schedules);
        else if (strcmp(*word, "--record") == 0)
            is_good = (options.recording = *++word) != nullptr;
        else if (strcmp(*word, "--keep-going") == 0)
            options.keeps_going = true;
        else if (strcmp(*word, "--counts") == 0)
            options.shows_counts = true;
        else if (strcmp(*word, "--script") == 0)
            options.shows_script = true;
        else if (strcmp(*word, "--shrink") == 0)
            options.shrinks = true;
        else if (strcmp(*word, "--only") == 0)
            is_good = (run.only = *++word) != nullptr;
        else if (strcmp(*word, "--with") == 0)
            is_good = (run.with = *++word) != nullptr;
        else if (strcmp(*word, "--trace") == 0)
            trace_level = TRACE_EVENTS;
        else if (strcmp(*word, "--messages") == 0)
            trace_level = TRACE_MESSAGES;
        else
            is_good = false;
    }
    options.paths = word;
    return is_good;
}

/* ---- one run ---- */

[[noreturn]] static void simulate(uint64_t schedule)
{
    static char *no_variables[] = {nullptr};

    (void)prlimit(0, RLIMIT_CPU, &(struct rlimit){RUN_SECONDS_MAX, RUN_SECONDS_MAX + 1}, nullptr);
    environ = no_variables;
    run.script = &shared->script;
    crypto_use_chance();
    chance_begin(run.script->seed, schedule);
    trace_begin(&shared->totals);
    (void)job_start(process_new(host_new("admin")), run_main, nullptr);
    jobs_run();
}

/* Leaves the script that it has followed, and its failure, in the shared memory. */
static bool passes(const struct script *script, uint64_t schedule)
{
    struct failure *failure = &shared->totals.failure;
    int status = 0;

    shared->script = *script;
    *failure = (struct failure){.promise = "no abort"};
    const pid_t child = fork();
    if (child == 0)
        simulate(schedule);
    MUST(child > 0 && waitpid(child, &status, 0) == child);
    if (WIFSIGNALED(status))
        (void)snprintf(failure->text, sizeof(failure->text), "%s", strsignal(WTERMSIG(status)));
    return status == 0;
}

/* ---- shrinking ---- */

static struct failure shrunk_failure;
static uint64_t shrunk_schedule;

static bool breaks_same_promise(const struct script *script)
{
    const uint64_t first = options.n_schedules > 1 ? options.schedule : shrunk_schedule;

    for (uint64_t i = 0; i < most(options.n_schedules, 1); i++)
        if (passes(script, first + i) ||
            strcmp(shared->totals.failure.promise, shrunk_failure.promise) != 0)
            return false;
    return true;
}

static void shrink_last_run(uint64_t schedule)
{
    static struct script script;

    script = shared->script;
    shrunk_failure = shared->totals.failure;
    shrunk_schedule = schedule;
    trace_level = TRACE_NOTHING;
    script_shrink(&script, breaks_same_promise);
    printf("# Breaks \"%s\" in schedule %" PRIu64 ".\n", shrunk_failure.promise, schedule);
    script_print(&script);
}

/* ---- tests ---- */

static bool goes_on(void)
{
    return n_failed == 0 || (options.keeps_going && !options.shrinks);
}

static void count_result(bool has_passed)
{
    n_passed += has_passed;
    n_failed += !has_passed;
}

static bool passes_or_reports(const char *name, const struct script *script, uint64_t schedule)
{
    const struct failure *failure = &shared->totals.failure;
    const bool has_passed = passes(script, schedule);

    if (options.shows_script)
        script_print(&shared->script);
    if (has_passed)
        return true;
    printf("FAILED %s in schedule %" PRIu64 "%s: %s: %s\n", name, schedule, failure->place,
           failure->promise, failure->text);
    if (options.shrinks)
        shrink_last_run(schedule);
    return false;
}

static void test_each_schedule(const char *name, const struct script *script)
{
    for (uint64_t i = 0; i < most(options.n_schedules, 1) && goes_on(); i++)
        count_result(passes_or_reports(name, script, options.schedule + i));
}

static uint64_t count_since(const struct totals *before, const struct line *line)
{
    return totals_count(&shared->totals, line->name) - totals_count(before, line->name);
}

static const struct line *find_unreached(const struct script *script, const struct totals *before)
{
    EACH_LINE (line, script)
        if (line->kind == LINE_REACH && count_since(before, line) < line->n_times)
            return line;
    return nullptr;
}

/* Runs one schedule after the other, until together they have reached the script's situation. */
static bool passes_as_scenario(const char *path, const struct script *script)
{
    static struct totals before;
    const struct line *unreached = nullptr;

    before = shared->totals;
    for (uint64_t i = 0; i < script->n_schedules; i++) {
        if (!passes_or_reports(path, script, options.schedule + i))
            return false;
        unreached = find_unreached(script, &before);
        if (unreached == nullptr)
            return true;
    }
    MUST(unreached != nullptr);
    printf("FAILED %s: it misses its situation: \"%s\" occurs %" PRIu64 " of %" PRIu64 " times\n",
           path, unreached->name, count_since(&before, unreached), unreached->n_times);
    return false;
}

static void test_scripts(void)
{
    static struct script script;

    for (char **path = options.paths; *path != nullptr && goes_on(); path++) {
        if (!script_read(*path, &script))
            count_result(false);
        else if (options.n_schedules > 0)
            test_each_schedule(*path, &script);
        else
            count_result(passes_as_scenario(*path, &script));
    }
}

static void test_seeds(void)
{
    static struct script script;
    const uint64_t until_ms = clock_mono_ms() + options.seconds * 1000;

    for (uint64_t i = 0; i < options.n_seeds && clock_mono_ms() < until_ms && goes_on(); i++) {
        script.seed = options.seed + i;
        test_each_schedule(phrase("seed %" PRIu64, script.seed).text, &script);
    }
}

/* ---- the summary ---- */

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct count *)a)->name, ((const struct count *)b)->name);
}

static void print_counts(struct totals *totals)
{
    qsort(totals->counts, COUNTS_MAX, sizeof(*totals->counts), by_name);
    for (uint32_t i = 0; i < COUNTS_MAX; i++)
        if (totals->counts[i].n > 0)
            printf("%9" PRIu64 " %s\n", totals->counts[i].n, totals->counts[i].name);
}

static void print_speed(const struct totals *totals)
{
    struct rusage used;

    MUST(getrusage(RUSAGE_CHILDREN, &used) == 0);
    const double real_s = (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
                          (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
    const double simulated_s = (double)totals->simulated_us / 1e6;
    if (simulated_s > 0)
        printf("%.0f s simulated in %.1f s of processor time: %.0f times real time\n", simulated_s,
               real_s, simulated_s / real_s);
}

/* The original is the main function of apm2-consensus. */
WRAP(int, main, int argc, char **argv)
{
    const bool are_good = read_options(argv + 1);

    if (are_good && options.recording != nullptr)
        run.recording = fopen(options.recording, "ae");
    if (!are_good || (options.recording != nullptr && run.recording == nullptr)) {
        (void)fputs(usage, stderr);
        return 64;
    }
    shared =
        mmap(nullptr, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    MUST(shared != MAP_FAILED && setvbuf(stdout, nullptr, _IOLBF, 0) == 0);
    /* Most of the nodes' large tables are never touched, and calloc need not clear fresh pages. */
    (void)mallopt(M_MMAP_THRESHOLD, 256 * KIB);
    run.node_main = real_main;
    if (*options.paths != nullptr)
        test_scripts();
    else
        test_seeds();
    if (options.shows_counts)
        print_counts(&shared->totals);
    if (trace_level == TRACE_NOTHING)
        print_speed(&shared->totals);
    printf("%" PRIu64 " passed, %" PRIu64 " failed\n", n_passed, n_failed);
    return n_failed > 0;
}
