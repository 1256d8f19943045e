/* whole: runs seeds of the whole-node simulation, each in a process of its own. */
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

/* A seed that needs so much processor time has a loop without an end. */
constexpr unsigned SEED_SECONDS_MAX = 300;

static const char usage[] =
    "usage: whole [OPTION ...]\n"
    "  --seed N        the first seed (1)\n"
    "  --seeds N       how many to run (1)\n"
    "  --seconds N     begins no further seed after this time\n"
    "  --keep-going    goes on after a seed has failed\n"
    "  --trace         prints faults, calls, blocks and the nodes' logs\n"
    "  --messages      also prints every message\n"
    "  --counts        prints how often each fault, result and log event occurred\n"
    "  --only A,B      uses just these workloads, faults, changes and features\n"
    "  --with A        gives every seed this feature, such as observations or gateways\n"
    "  --record FILE   appends the SQL statements of some nodes, for `contract`\n";

struct options {
    uint64_t seed, n_seeds, seconds;
    bool keeps_going, shows_counts;
    const char *recording;
};

static bool read_number(const char *text, uint64_t *ret_number)
{
    char *end = nullptr;

    if (text == nullptr || text[0] < '0' || text[0] > '9')
        return false;
    *ret_number = strtoull(text, &end, 10);
    return *end == 0;
}

static bool read_options(char **word, struct options *options)
{
    bool is_good = true;

    for (; is_good && *word != nullptr; word++) {
        if (strcmp(*word, "--seed") == 0)
            is_good = read_number(*++word, &options->seed);
        else if (strcmp(*word, "--seeds") == 0)
            is_good = read_number(*++word, &options->n_seeds);
        else if (strcmp(*word, "--seconds") == 0)
            is_good = read_number(*++word, &options->seconds);
        else if (strcmp(*word, "--record") == 0)
            is_good = (options->recording = *++word) != nullptr;
        else if (strcmp(*word, "--keep-going") == 0)
            options->keeps_going = true;
        else if (strcmp(*word, "--counts") == 0)
            options->shows_counts = true;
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
    return is_good;
}

[[noreturn]] static void simulate(uint64_t seed, struct totals *totals)
{
    static char *no_variables[] = {nullptr};

    (void)prlimit(0, RLIMIT_CPU, &(struct rlimit){SEED_SECONDS_MAX, SEED_SECONDS_MAX + 1}, nullptr);
    environ = no_variables;
    crypto_use_run_rng();
    run.seed = seed;
    trace_begin(seed, totals);
    (void)job_start(process_new(host_new("admin")), run_main, nullptr);
    jobs_run();
}

static bool passes(uint64_t seed, struct totals *totals)
{
    int status = 0;
    pid_t child = fork();

    if (child == 0)
        simulate(seed, totals);
    MUST(child > 0 && waitpid(child, &status, 0) == child);
    if (WIFSIGNALED(status))
        printf("FAILED seed %" PRIu64 ": no abort: %s\n", seed, strsignal(WTERMSIG(status)));
    return status == 0;
}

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
    printf("%.0f s simulated in %.1f s of processor time: %.0f times real time\n", simulated_s,
           real_s, simulated_s / real_s);
}

/* The original is the main function of apm2-consensus. */
WRAP(int, main, int argc, char **argv)
{
    struct options options = {.seed = 1, .n_seeds = 1, .seconds = UINT32_MAX};
    struct totals *totals =
        mmap(nullptr, sizeof(*totals), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    uint64_t n_run = 0, n_failed = 0;

    if (!read_options(argv + 1, &options) ||
        (options.recording != nullptr &&
         (run.recording = fopen(options.recording, "ae")) == nullptr)) {
        (void)fputs(usage, stderr);
        return 64;
    }
    MUST(totals != MAP_FAILED && setvbuf(stdout, nullptr, _IOLBF, 0) == 0);
    /* Most of the nodes' large tables are never touched, and calloc need not clear fresh pages. */
    (void)mallopt(M_MMAP_THRESHOLD, 256 * KIB);
    run.node_main = real_main;
    const uint64_t until_ms = clock_mono_ms() + options.seconds * 1000;
    while (n_run < options.n_seeds && clock_mono_ms() < until_ms &&
           (n_failed == 0 || options.keeps_going))
        n_failed += !passes(options.seed + n_run++, totals);
    if (options.shows_counts)
        print_counts(totals);
    if (trace_level == TRACE_NOTHING)
        print_speed(totals);
    printf("%" PRIu64 " passed, %" PRIu64 " failed\n", n_run - n_failed, n_failed);
    return n_failed > 0;
}
