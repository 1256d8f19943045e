/*
 * threaded - a program whose threads use the library all at once, in the ways that apm2.h allows.
 * It prints "working" after its first grant, and goes on until its standard input ends. It exits
 * with 0 if all was as the manual says.
 *
 *   threaded GENESIS KEY.pem COPY_OF_KEY.pem
 *
 * Most threads share one session. They use no lock of their own, and their counters are relaxed, so
 * that ThreadSanitizer sees only the order that the library gives them.
 */
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/pure/base/ids.h"
#include "services/libapm2/apm2_objects.h"
#include "services/libapm2/apm2_observe.h"

constexpr unsigned PATIENCE_MS = 60000;
#define RELAXED memory_order_relaxed
#define EXPECT(condition) expect(condition, #condition, __LINE__)

static const char *genesis, *key, *copy_of_key;
static struct apm2_session *shared;
static struct apm2_held *shared_lease;
static struct apm2_watch *watch;
static atomic_bool is_over;
static _Atomic uint64_t last_token, n_grants, n_grants_seen, n_writers;
static thread_local struct apm2_error_detail why;

static void expect(bool condition, const char *text, int line)
{
    if (condition)
        return;
    (void)fprintf(stderr, "line %d: %s; last error %s: %s\n", line, text, why.error, why.text);
    _exit(1);
}

static bool goes_on(void)
{
    return !atomic_load_explicit(&is_over, RELAXED);
}

/* ---- what the threads do ---- */

/* A later holder has a higher token, and a release ends the wait for a loss. */
static void *contend(void *holder)
{
    const struct apm2_wish wish = {"threads/lock", holder, PATIENCE_MS};

    do {
        struct apm2_held *held = nullptr;
        struct apm2_call *loss = nullptr;
        EXPECT(apm2_lease_take(shared, &wish, &held, &why));
        const uint64_t token = apm2_held_token(held);
        EXPECT(atomic_exchange_explicit(&last_token, token, RELAXED) < token);
        if (atomic_fetch_add_explicit(&n_grants, 1, RELAXED) == 0)
            EXPECT(puts("working") >= 0 && fflush(stdout) == 0);
        EXPECT(apm2_call_loss(held, &loss, &why));
        EXPECT(apm2_lease_release(&held, &why));
        EXPECT(apm2_call_wait(loss, PATIENCE_MS) && apm2_call_result(loss, &why));
        apm2_call_close(&loss);
    } while (goes_on());
    return nullptr;
}

/* False: no item has come in time. */
static bool follow_one(uint64_t wait_ms)
{
    const struct apm2_item *item = nullptr;

    EXPECT(apm2_watch_next(watch, wait_ms, &item, &why));
    if (item != nullptr && item->kind == APM2_ITEM_GRANTED)
        atomic_fetch_add_explicit(&n_grants_seen, 1, RELAXED);
    return item != nullptr;
}

static void *follow(void *unused)
{
    while (goes_on())
        (void)follow_one(100);
    return unused;
}

static void *check_shared_lease(void *unused)
{
    do {
        EXPECT(apm2_lease_check(shared_lease, &why));
        EXPECT(apm2_held_left_ms(shared_lease) > 0);
        (void)poll(nullptr, 0, 20);
    } while (goes_on());
    return unused;
}

/* Each put expects the revision that the one before has returned. */
static void *write_in_turn(void *unused)
{
    char name[32];
    const struct apm2_change put = {.name = name, .value = "x", .value_size = 1};
    uint64_t revision = 0;

    (void)snprintf(name, sizeof(name), "threads/%u",
                   (unsigned)atomic_fetch_add_explicit(&n_writers, 1, RELAXED));
    do {
        EXPECT(apm2_object_put(shared, &put, revision, &revision, &why));
        EXPECT(apm2_observe_put(shared, name, "Load", "1", &why) > 0);
    } while (goes_on());
    return unused;
}

/* Closes calls at any point of their way, while the library's thread works on them. */
static void *ask_and_cancel(void *unused)
{
    const struct apm2_question question = {"leases", "{\"prefix\":\"threads/\"}", PATIENCE_MS};

    for (uint32_t i = 0; goes_on(); i++) {
        struct apm2_call *call = nullptr;
        EXPECT(apm2_call_ask(shared, &question, &call, &why));
        if (apm2_call_wait(call, i % 16 == 0 ? PATIENCE_MS : i % 16))
            EXPECT(apm2_call_result(call, &why) &&
                   strstr(apm2_call_json(call), "threads/shared") != nullptr);
        apm2_call_close(&call);
    }
    return unused;
}

/* With the key of the shared session, these sessions join its thread. With the copy, they start and
 * end another thread again and again. */
static void *open_and_close(void *key_path)
{
    const struct apm2_question question = {"leases", nullptr, PATIENCE_MS};

    do {
        struct apm2_session *session = nullptr;
        char *answer = nullptr;
        EXPECT(apm2_session_open(genesis, key_path, &session, &why));
        EXPECT(apm2_session_ask(session, &question, &answer, &why));
        EXPECT(strstr(answer, "threads/shared") != nullptr);
        free(answer);
        apm2_session_close(&session);
        (void)poll(nullptr, 0, 50);
    } while (goes_on());
    return nullptr;
}

/* ---- the main thread ---- */

static void begin(void)
{
    const struct apm2_watch_options lock = {
        .size = sizeof(lock), .resource = "threads/lock", .from = "oldest"};
    const struct apm2_wish wish = {"threads/shared", nullptr, 0};

    EXPECT(apm2_session_open(genesis, key, &shared, &why));
    apm2_session_set_ttl(shared, 30000);
    EXPECT(apm2_lease_take(shared, &wish, &shared_lease, &why));
    EXPECT(apm2_watch_leases(shared, &lock, &watch, &why));
}

static void run_threads(void)
{
    const struct {
        void *(*run)(void *);
        const char *argument;
    } jobs[] = {
        {contend, "first"},       {contend, "second"},           {contend, "third"},
        {follow, nullptr},        {check_shared_lease, nullptr}, {check_shared_lease, nullptr},
        {write_in_turn, nullptr}, {write_in_turn, nullptr},      {ask_and_cancel, nullptr},
        {open_and_close, key},    {open_and_close, copy_of_key}, {open_and_close, copy_of_key}};
    pthread_t threads[N_ELEMENTS(jobs)];

    for (size_t i = 0; i < N_ELEMENTS(jobs); i++)
        EXPECT(pthread_create(&threads[i], nullptr, jobs[i].run,
                              (void *)(uintptr_t)jobs[i].argument) == 0);
    while (getchar() != EOF)
        continue;
    atomic_store_explicit(&is_over, true, RELAXED);
    for (size_t i = 0; i < N_ELEMENTS(jobs); i++)
        EXPECT(pthread_join(threads[i], nullptr) == 0);
}

int main(int argc, char **argv)
{
    EXPECT(argc == 4);
    genesis = argv[1];
    key = argv[2];
    copy_of_key = argv[3];
    begin();
    run_threads();
    while (n_grants_seen < n_grants)
        EXPECT(follow_one(PATIENCE_MS));
    EXPECT(n_grants_seen == n_grants);
    apm2_watch_close(&watch);
    EXPECT(apm2_lease_release(&shared_lease, &why));
    apm2_session_close(&shared);
    return printf("grants=%llu\n", (unsigned long long)n_grants) < 0;
}
