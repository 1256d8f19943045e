/*
 * watch - 1,000 watches in 10 processes: how soon a change arrives, and what they cost writers.
 *
 *   watch SECONDS ours GENESIS KEY
 *   watch SECONDS etcd ADDRESS
 *
 * A change's time counts from the call that writes until its last watcher has it. Under full load,
 * every write is to a watched resource; runs with and without watchers alternate.
 */
#include "tests/bench/watch.h"

#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/pure/base/must.h"
#include "tests/bench/sample.h"

constexpr unsigned ROUNDS = 200;
constexpr unsigned PAUSE_US = 20000;
constexpr unsigned FLOODS = 3;
constexpr unsigned PATIENCE_US = 60000000;

/* Shared with the watching processes. */
static struct {
    atomic_ullong n, last_us;
} *counted;

struct bench {
    const struct watched_system *system;
    char **where;
    void *connection;
    pid_t watchers[WATCH_PROCESSES];
};

void watch_count(uint64_t n)
{
    atomic_store(&counted->last_us, bench_now_us());
    atomic_fetch_add(&counted->n, n);
}

static void await_count(uint64_t n)
{
    for (uint64_t until_us = bench_now_us() + PATIENCE_US; atomic_load(&counted->n) < n;) {
        MUST(bench_now_us() < until_us);
        (void)usleep(1000);
    }
}

static void start_watchers(struct bench *bench, bool on_one_resource)
{
    atomic_store(&counted->n, 0);
    for (uint32_t i = 0; i < WATCH_PROCESSES; i++) {
        MUST((bench->watchers[i] = fork()) >= 0);
        if (bench->watchers[i] > 0)
            continue;
        MUST(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0);
        bench->system->watch(bench->where, on_one_resource ? 0 : i,
                             on_one_resource ? 0 : WATCH_PROCESSES);
    }
    await_count(WATCH_RESOURCES);
}

static void stop_watchers(const struct bench *bench)
{
    for (uint32_t i = 0; i < WATCH_PROCESSES; i++) {
        (void)kill(bench->watchers[i], SIGKILL);
        (void)waitpid(bench->watchers[i], nullptr, 0);
    }
}

/* The median. Without watchers, a round ends with the write. */
static double time_rounds_ms(const struct bench *bench, uint32_t n_watchers)
{
    struct sample sample = {0};

    for (uint32_t round = 0; round < ROUNDS; round++) {
        (void)usleep(PAUSE_US);
        uint64_t n = atomic_load(&counted->n) + n_watchers, began_us = bench_now_us();
        bench->system->write(bench->connection, n_watchers > 1 ? 0 : round * 7 % WATCH_RESOURCES);
        await_count(n);
        sample_add(&sample,
                   (n_watchers > 0 ? atomic_load(&counted->last_us) : bench_now_us()) - began_us);
    }
    double median_ms = (double)sample_percentile_us(&sample, 50) / 1e3;
    sample_release(&sample);
    return median_ms;
}

static void time_changes(struct bench *bench, const char *name)
{
    double lone_ms = time_rounds_ms(bench, 0);

    start_watchers(bench, false);
    double each_ms = time_rounds_ms(bench, 1);
    stop_watchers(bench);
    start_watchers(bench, true);
    double one_ms = time_rounds_ms(bench, WATCH_RESOURCES);
    stop_watchers(bench);
    (void)printf("%s, 1000 watches: a change arrives after %.2f ms, a lone write takes %.2f ms: "
                 "ratio %.2f; all on one resource %.2f ms\n",
                 name, each_ms, lone_ms, each_ms / lone_ms, one_ms);
}

static void time_floods(struct bench *bench, const char *name, uint64_t duration_us)
{
    double alone = 0, watched = 0;

    for (uint32_t i = 0; i < FLOODS; i++) {
        alone += bench->system->flood(bench->connection, duration_us / FLOODS) / FLOODS;
        start_watchers(bench, false);
        watched += bench->system->flood(bench->connection, duration_us / FLOODS) / FLOODS;
        stop_watchers(bench);
    }
    (void)printf("%s, 1000 watches: %.0f writes/s, without them %.0f: they cost %.0f %%\n", name,
                 watched, alone, 100 * (1 - watched / alone));
}

int main(int argc, char **argv)
{
    bool is_ours = argc == 5 && strcmp(argv[2], "ours") == 0;
    bool is_etcd = argc == 4 && strcmp(argv[2], "etcd") == 0;
    uint64_t seconds = is_ours || is_etcd ? strtoull(argv[1], nullptr, 10) : 0;

    if (seconds == 0) {
        (void)fprintf(stderr,
                      "usage: watch SECONDS ours GENESIS KEY | watch SECONDS etcd ADDRESS\n");
        return 64;
    }
    struct bench bench = {.system = is_ours ? &watch_ours : &watch_etcd, .where = argv + 3};
    counted =
        mmap(nullptr, sizeof(*counted), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    MUST(counted != MAP_FAILED);
    (void)setvbuf(stdout, nullptr, _IOLBF, 0);
    bench.connection = bench.system->connect(bench.where);
    time_changes(&bench, argv[2]);
    time_floods(&bench, argv[2], seconds * 1000000);
    return 0;
}
