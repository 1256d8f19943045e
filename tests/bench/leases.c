/*
 * leases - what leases and reads cost a client, by way of libapm2's sessions.
 *
 *   leases GENESIS KEY [LEASES] [SECONDS]
 *
 * Prints five lines: a confirmed read beside one node's current read; that beside one from memory
 * and a plain round trip; taking a free lease beside a plain event; the descriptors and threads of
 * 1,000 leases in 100 sessions; and the CPU that LEASES (10,000) take which this process keeps
 * alive for SECONDS (30).
 */
#include <dirent.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "services/libapm2/apm2.h"
#include "tests/bench/quorum_round.h"
#include "tests/bench/sample.h"

constexpr unsigned ROUNDS = 300;
constexpr unsigned READS = 1000;
constexpr unsigned READ_PAUSE_US =
    2000; /* a node begins at most one round of reads in a millisecond */
constexpr unsigned THREADS = 64;
constexpr unsigned SESSIONS = 100;
constexpr unsigned SHARED_LEASES = 1000;
constexpr unsigned TIMEOUT_MS = 30000;
constexpr unsigned TTL_MS = 10000;
constexpr unsigned NAME_BYTES = 64;

struct taker {
    pthread_t thread;
    struct apm2_session *session;
    struct apm2_held **held;
    uint32_t first, end;
};

static void need(bool is_good, const struct apm2_error_detail *why)
{
    if (is_good)
        return;
    (void)fprintf(stderr, "leases: %s: %s\n", why->error, why->text);
    exit(1);
}

static uint64_t took_us(uint64_t since_us)
{
    return bench_now_us() - since_us;
}

/* ---- reads ---- */

static uint64_t read_us(struct apm2_session *session, const char *args)
{
    struct apm2_error_detail why;
    char *answer = nullptr;
    const struct apm2_question question = {"leases", args, TIMEOUT_MS};
    uint64_t began_us = bench_now_us();

    need(apm2_session_ask(session, &question, &answer, &why), &why);
    free(answer);
    return took_us(began_us);
}

static double median_ms(struct sample *sample)
{
    return (double)sample_percentile_us(sample, 50) / 1e3;
}

/* In turn, so that all suffer the same from what else the machine does. The parts are added
 * up round by round: on a busy machine the sum of two medians is far less than the median sum. */
static void measure_reads(struct apm2_session *session, const char *genesis, const char *key)
{
    struct sample confirmed = {0}, current = {0}, stale = {0}, plain = {0}, parts = {0};
    struct quorum_round *round = quorum_round_new(genesis, key);

    for (uint32_t i = 0; i < READS; i++) {
        sample_add(&confirmed,
                   read_us(session, "{\"resource\":\"bench/read\",\"confirmed\":true}"));
        (void)usleep(READ_PAUSE_US);
        sample_add(&current, read_us(session, "{\"resource\":\"bench/read\",\"trust_node\":true}"));
        uint64_t stale_us = read_us(session, "{\"resource\":\"bench/none\",\"stale\":true}");
        uint64_t plain_us = quorum_round_us(round);
        sample_add(&stale, stale_us);
        sample_add(&plain, plain_us);
        sample_add(&parts, stale_us + plain_us);
        (void)usleep(READ_PAUSE_US);
    }
    (void)printf("confirmed read %.2f ms, one node's current read %.2f ms: ratio %.2f\n",
                 median_ms(&confirmed), median_ms(&current),
                 median_ms(&confirmed) / median_ms(&current));
    (void)printf("current read %.2f ms; one from memory (%.2f) and a plain round trip to a quorum "
                 "(%.2f) take %.2f ms: %+.2f ms\n",
                 median_ms(&current), median_ms(&stale), median_ms(&plain), median_ms(&parts),
                 median_ms(&current) - median_ms(&parts));
    quorum_round_destroy(&round);
    sample_release(&confirmed);
    sample_release(&current);
    sample_release(&stale);
    sample_release(&plain);
    sample_release(&parts);
}

/* ---- taking ---- */

static struct apm2_held *take(struct apm2_session *session, const char *resource)
{
    struct apm2_error_detail why;
    struct apm2_held *held = nullptr;
    const struct apm2_wish wish = {.resource = resource, .holder = "bench"};

    need(apm2_lease_take(session, &wish, &held, &why), &why);
    return held;
}

static uint64_t event_us(struct apm2_session *session, const char *resource)
{
    struct apm2_error_detail why;
    char json[200];

    (void)snprintf(
        json, sizeof(json),
        "{\"type\":\"LeaseIssued\",\"payload\":{\"resource\":\"%s\",\"holder\":\"bench\","
        "\"ttl_ms\":1000}}",
        resource);
    uint64_t began_us = bench_now_us();
    need(apm2_session_apply(session, json, TIMEOUT_MS, &why), &why);
    return took_us(began_us);
}

static void measure_taking(struct apm2_session *session)
{
    struct sample leases = {0}, events = {0};
    char name[NAME_BYTES];

    struct apm2_held *first = take(session, "bench/first"); /* with the session's own lease */
    for (uint32_t i = 0; i < ROUNDS; i++) {
        (void)snprintf(name, sizeof(name), "bench/event/%d/%u", (int)getpid(), i);
        sample_add(&events, event_us(session, name));
        (void)snprintf(name, sizeof(name), "bench/lease/%d/%u", (int)getpid(), i);
        uint64_t began_us = bench_now_us();
        struct apm2_held *held = take(session, name);
        sample_add(&leases, took_us(began_us));
        (void)apm2_lease_release(&held, nullptr);
    }
    double lease_ms = (double)sample_percentile_us(&leases, 50) / 1e3;
    double event_ms = (double)sample_percentile_us(&events, 50) / 1e3;
    (void)printf("taking a free lease %.2f ms, a plain event %.2f ms: ratio %.2f\n", lease_ms,
                 event_ms, lease_ms / event_ms);
    (void)apm2_lease_release(&first, nullptr);
    sample_release(&leases);
    sample_release(&events);
}

/* ---- sharing ---- */

static uint32_t count_entries(const char *path)
{
    DIR *dir = opendir(path);
    uint32_t n = 0;

    if (dir == nullptr)
        exit(1);
    for (const struct dirent *entry = readdir(dir); entry != nullptr; entry = readdir(dir))
        n += entry->d_name[0] != '.';
    (void)closedir(dir);
    return n;
}

static void measure_sharing(const char *genesis, const char *key)
{
    static struct apm2_session *sessions[SESSIONS];
    struct apm2_error_detail why;
    char name[NAME_BYTES];

    for (uint32_t i = 0; i < SESSIONS; i++)
        need(apm2_session_open(genesis, key, &sessions[i], &why), &why);
    for (uint32_t i = 0; i < SHARED_LEASES; i++) {
        (void)snprintf(name, sizeof(name), "bench/shared/%d/%u", (int)getpid(), i);
        (void)take(sessions[i % SESSIONS], name); /* the session's end releases it */
    }
    /* Listing the descriptors takes one. */
    (void)printf("%u leases in %u sessions: the process has %u descriptors and %u threads\n",
                 SHARED_LEASES, SESSIONS, count_entries("/proc/self/fd") - 1,
                 count_entries("/proc/self/task"));
    for (uint32_t i = 0; i < SESSIONS; i++)
        apm2_session_close(&sessions[i]);
}

/* ---- keeping ---- */

static void *take_some(void *arg)
{
    struct taker *taker = arg;
    char name[NAME_BYTES];

    for (uint32_t i = taker->first; i < taker->end; i++) {
        (void)snprintf(name, sizeof(name), "bench/kept/%d/%u", (int)getpid(), i);
        taker->held[i] = take(taker->session, name);
    }
    return nullptr;
}

static void take_all(struct apm2_session *session, struct apm2_held **held, uint32_t n)
{
    struct taker takers[THREADS];

    for (uint32_t i = 0; i < THREADS; i++) {
        takers[i] = (struct taker){.session = session,
                                   .held = held,
                                   .first = (uint32_t)((uint64_t)n * i / THREADS),
                                   .end = (uint32_t)((uint64_t)n * (i + 1) / THREADS)};
        if (pthread_create(&takers[i].thread, nullptr, take_some, &takers[i]) != 0)
            exit(1);
    }
    for (uint32_t i = 0; i < THREADS; i++)
        (void)pthread_join(takers[i].thread, nullptr);
}

static uint64_t cpu_us(void)
{
    struct rusage usage;

    (void)getrusage(RUSAGE_SELF, &usage);
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000u +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

static bool measure_keeping(struct apm2_session *session, uint32_t n, uint32_t seconds)
{
    struct apm2_held **held = calloc(n, sizeof(struct apm2_held *));
    uint32_t n_kept = 0;

    if (held == nullptr)
        return false;
    take_all(session, held, n);
    uint64_t began_us = bench_now_us(), before_us = cpu_us();
    (void)sleep(seconds);
    double percent = 100.0 * (double)(cpu_us() - before_us) / (double)took_us(began_us);
    for (uint32_t i = 0; i < n; i++)
        n_kept += apm2_held_left_ms(held[i]) > 0;
    (void)printf("%u of %u leases kept for %u s (ttl %u s) with %.2f %% of one core\n", n_kept, n,
                 seconds, TTL_MS / 1000, percent);
    free(held); /* the session's end drops the leases */
    return n_kept == n;
}

int main(int argc, char **argv)
{
    struct apm2_error_detail why;
    struct apm2_session *session = nullptr;

    if (argc < 3) {
        (void)fprintf(stderr, "usage: leases GENESIS KEY [LEASES] [SECONDS]\n");
        return 64;
    }
    (void)setvbuf(stdout, nullptr, _IOLBF, 0);
    need(apm2_session_open(argv[1], argv[2], &session, &why), &why);
    apm2_session_set_ttl(session, TTL_MS);
    struct apm2_held *read = take(session, "bench/read");
    measure_reads(session, argv[1], argv[2]);
    (void)apm2_lease_release(&read, nullptr);
    measure_taking(session);
    measure_sharing(argv[1], argv[2]);
    uint32_t n = argc > 3 ? (uint32_t)strtoul(argv[3], nullptr, 10) : 10000;
    uint32_t seconds = argc > 4 ? (uint32_t)strtoul(argv[4], nullptr, 10) : 30;
    bool is_kept = measure_keeping(session, n, seconds);
    apm2_session_close(&session);
    return is_kept ? 0 : 1;
}
