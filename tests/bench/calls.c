/*
 * calls - blocking puts of many threads through libapm2, with one key, confirmed as usual.
 *
 * Each thread has a session of its own, and puts its next object when the last put has returned.
 * Prints one line of JSON. A call that fails ends the program, and there is no figure.
 */
#include <getopt.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/apm2_objects.h"
#include "tests/bench/pace.h"

constexpr unsigned THREADS_MAX = 1024;
constexpr unsigned OBJECTS_PER_THREAD = 16;
constexpr unsigned VALUE_BYTES = 344; /* as in the single puts of etcd.c */

struct options {
    const char *genesis, *key;
    uint32_t n_threads, seconds;
    uint32_t node; /* + 1; 0: the library's choice */
};

struct caller {
    pthread_t thread;
    uint32_t index;
    struct apm2_session *session;
    struct pace *pace;
    pthread_mutex_t *pace_mutex;
};

static void check(bool holds, const struct apm2_error_detail *why)
{
    if (holds)
        return;
    (void)fprintf(stderr, "calls: %s: %s\n", why->error, why->text);
    _Exit(1); /* other threads are still in the library */
}

static void *call_until_end(void *argument)
{
    static const uint8_t value[VALUE_BYTES] = {1};
    const struct caller *caller = argument;
    struct apm2_error_detail why;
    char name[32];
    const struct apm2_change put = {.name = name, .value = value, .value_size = sizeof(value)};
    uint64_t began_us = bench_now_us();

    for (uint32_t i = 0; began_us < caller->pace->end_us; i++) {
        (void)snprintf(name, sizeof(name), "calls/%u/%u", caller->index, i % OBJECTS_PER_THREAD);
        check(apm2_object_put(caller->session, &put, APM2_ANY_REVISION, nullptr, &why), &why);
        MUST(pthread_mutex_lock(caller->pace_mutex) == 0);
        uint64_t now_us = bench_now_us();
        caller->pace->n_sent++;
        pace_take(caller->pace, began_us, now_us);
        MUST(pthread_mutex_unlock(caller->pace_mutex) == 0);
        began_us = now_us;
    }
    return nullptr;
}

[[noreturn]] static void usage(void)
{
    (void)fprintf(stderr, "usage: calls --genesis FILE --key FILE [--threads N] [--seconds S] "
                          "[--node I]\n");
    exit(2);
}

static struct options read_options(int argc, char **argv)
{
    static const struct option names[] = {
        {"genesis", required_argument, nullptr, 'g'}, {"key", required_argument, nullptr, 'k'},
        {"threads", required_argument, nullptr, 't'}, {"seconds", required_argument, nullptr, 's'},
        {"node", required_argument, nullptr, 'n'},    {nullptr, 0, nullptr, 0},
    };
    struct options options = {.n_threads = 64, .seconds = 10};
    int option;

    while ((option = getopt_long(argc, argv, "", names, nullptr)) != -1) {
        uint32_t value = optarg != nullptr ? (uint32_t)strtoul(optarg, nullptr, 10) : 0;
        if (option == 'g')
            options.genesis = optarg;
        else if (option == 'k')
            options.key = optarg;
        else if (option == 't')
            options.n_threads = value;
        else if (option == 's')
            options.seconds = value;
        else if (option == 'n')
            options.node = value + 1;
        else
            usage();
    }
    if (optind != argc || options.genesis == nullptr || options.key == nullptr ||
        options.seconds < 2 || options.n_threads == 0 || options.n_threads > THREADS_MAX)
        usage();
    return options;
}

int main(int argc, char **argv)
{
    const struct options options = read_options(argc, argv);
    struct caller *callers = mem_new(options.n_threads, sizeof(*callers));
    struct pace pace = {.seconds = options.seconds, .warmup_ms = 1000};
    pthread_mutex_t pace_mutex = PTHREAD_MUTEX_INITIALIZER;
    struct apm2_error_detail why;

    for (uint32_t i = 0; i < options.n_threads; i++) {
        callers[i] = (struct caller){.index = i, .pace = &pace, .pace_mutex = &pace_mutex};
        check(apm2_session_open(options.genesis, options.key, &callers[i].session, &why), &why);
    }
    if (options.node > 0)
        apm2_session_prefer(callers[0].session, options.node - 1);
    pace_begin(&pace);
    for (uint32_t i = 0; i < options.n_threads; i++)
        MUST(pthread_create(&callers[i].thread, nullptr, call_until_end, &callers[i]) == 0);
    for (uint32_t i = 0; i < options.n_threads; i++) {
        MUST(pthread_join(callers[i].thread, nullptr) == 0);
        apm2_session_close(&callers[i].session);
    }
    pace_report(&pace, 0);
    sample_release(&pace.took);
    free(callers);
    return 0;
}
