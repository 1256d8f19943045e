/*
 * caller - a program that uses the library's calls, one scenario a run. Exits 0 if all was as the
 * manual says.
 *
 *   caller GENESIS KEY.pem SCENARIO [ARGUMENT]
 */
#include <dirent.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/pure/base/ids.h"
#include "services/libapm2/apm2_objects.h"
#include "services/libapm2/apm2_observe.h"

constexpr unsigned PATIENCE_MS = 60000;
/* Short, but it outlasts a stall of 5 s. */
constexpr unsigned BRIEF_TTL_MS = 8000;
constexpr unsigned N_WAITERS = 8;
constexpr unsigned N_MERGED = 200;
constexpr unsigned N_THREADS = 32;
constexpr unsigned N_PUTS = 10;
#define EXPECT(condition) expect(condition, #condition, __LINE__)

static const char *genesis, *key, *argument;
static struct apm2_error_detail why;

static void expect(bool condition, const char *text, int line)
{
    if (condition)
        return;
    (void)fprintf(stderr, "line %d: %s; last error %s: %s\n", line, text, why.error, why.text);
    _exit(1);
}

static bool is(const char *error)
{
    return strcmp(why.error, error) == 0;
}

static struct apm2_session *open_session(uint64_t ttl_ms)
{
    struct apm2_session *session = nullptr;

    EXPECT(apm2_session_open(genesis, key, &session, &why));
    apm2_session_set_ttl(session, ttl_ms);
    return session;
}

static struct apm2_call *start(struct apm2_session *session, struct apm2_lease_options options)
{
    struct apm2_call *call = nullptr;

    options.size = sizeof(options);
    EXPECT(apm2_call_take(session, &options, &call, &why));
    return call;
}

static bool succeeds(struct apm2_call *call)
{
    EXPECT(apm2_call_wait(call, PATIENCE_MS));
    return apm2_call_result(call, &why);
}

/* nullptr: see `why`. */
static struct apm2_held *collect(struct apm2_call *call)
{
    struct apm2_held *held = succeeds(call) ? apm2_call_held(call) : nullptr;

    EXPECT(apm2_call_held(call) == nullptr);
    apm2_call_close(&call);
    return held;
}

static struct apm2_held *take(struct apm2_session *session, const char *resource, uint64_t wait_ms)
{
    return collect(
        start(session, (struct apm2_lease_options){.resource = resource, .wait_ms = wait_ms}));
}

static bool leases_have(struct apm2_session *session, const char *args, const char *text)
{
    const struct apm2_question question = {"leases", args, PATIENCE_MS};
    char *answer = nullptr;

    EXPECT(apm2_session_ask(session, &question, &answer, &why));
    bool has_text = strstr(answer, text) != nullptr;
    free(answer);
    return has_text;
}

static void await_leases(struct apm2_session *session, const char *args, const char *text,
                         bool is_wanted)
{
    uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;

    while (leases_have(session, args, text) != is_wanted) {
        EXPECT(clock_mono_ms() < until_ms);
        (void)usleep(20000);
    }
}

static bool is_readable(struct apm2_session *session, int timeout_ms)
{
    return poll(&(struct pollfd){.fd = apm2_session_fd(session), .events = POLLIN}, 1, timeout_ms);
}

/* ---- scenarios ---- */

/* Waiters get the lease in their order, through one descriptor. One that gives up is skipped. */
static void queue(void)
{
    static const char args[] = "{\"resource\":\"queue\",\"queue\":true}";
    struct apm2_session *session = open_session(0);
    struct apm2_held *held = take(session, "queue", 0);
    struct apm2_call *calls[N_WAITERS];
    char name[16];

    for (uint32_t i = 0; i < N_WAITERS; i++) {
        (void)snprintf(name, sizeof(name), "waiter-%u", i);
        calls[i] = start(session, (struct apm2_lease_options){.resource = "queue",
                                                              .holder = name,
                                                              .ttl_ms = i % 2 ? 3600000 : 0,
                                                              .wait_ms = APM2_FOREVER,
                                                              .is_standalone = i % 2});
        await_leases(session, args, name, true);
    }
    EXPECT(take(session, "queue", 100) == nullptr && is("LEASE_CONFLICT"));
    apm2_call_close(&calls[3]);
    await_leases(session, args, "waiter-3", false);
    for (uint32_t i = 0; i < N_WAITERS; i += i == 2 ? 2 : 1) {
        uint64_t token = apm2_held_token(held);
        EXPECT(!is_readable(session, 0) && apm2_lease_release(&held, &why));
        EXPECT(is_readable(session, PATIENCE_MS) && apm2_session_next(session) == calls[i]);
        EXPECT((held = collect(calls[i])) != nullptr && apm2_held_token(held) > token);
    }
    while (apm2_held_left_ms(held) < 60000) /* the last one has asked for an hour */
        EXPECT(apm2_held_left_ms(held) > 0 && usleep(10000) == 0);
    apm2_session_close(&session);
}

/* Under any rules. */
static void waiting(void)
{
    struct apm2_session *session = open_session(0);
    EXPECT(apm2_session_set_namespace(session, argument, &why));
    struct apm2_held *held = take(session, "waited", 0);
    struct apm2_call *call =
        start(session, (struct apm2_lease_options){.resource = "waited", .wait_ms = PATIENCE_MS});

    EXPECT(held != nullptr && leases_have(session, nullptr, "waited"));
    EXPECT(take(session, "waited", 300) == nullptr && is("LEASE_CONFLICT"));
    EXPECT(!apm2_call_is_done(call) && apm2_lease_release(&held, &why));
    EXPECT((held = collect(call)) != nullptr && apm2_lease_check(held, &why));
    apm2_session_close(&session);
}

/* A take that is closed at any moment leaves nothing behind, and nor does an idle session. */
static void cancel(void)
{
    struct apm2_session *session = open_session(3000);

    for (uint32_t i = 0; i < 24; i++) {
        struct apm2_call *call =
            start(session, (struct apm2_lease_options){.resource = "cancelled",
                                                       .ttl_ms = i % 3 == 0 ? 3600000 : 0,
                                                       .wait_ms = i % 2 ? APM2_FOREVER : 0,
                                                       .is_standalone = i % 3 == 0});
        (void)apm2_call_wait(call, i < 18 ? i : PATIENCE_MS);
        apm2_call_close(&call);
    }
    await_leases(session, nullptr, "cancelled", false);
    await_leases(session, nullptr, "\"session\"", false);
    EXPECT(take(session, "cancelled", PATIENCE_MS) != nullptr);
    apm2_session_close(&session);
}

/* Leases outlast the ttl of their session, whether they came through the queue or not. */
static void lasting(void)
{
    struct apm2_session *session = open_session(BRIEF_TTL_MS);
    struct apm2_held *leases[] = {take(session, "lasting/0", 0),
                                  take(session, "lasting/1", PATIENCE_MS)};
    uint64_t until_ms = clock_mono_ms() + BRIEF_TTL_MS + 500;

    EXPECT(leases[0] != nullptr && leases[1] != nullptr);
    while (clock_mono_ms() + apm2_held_left_ms(leases[0]) < until_ms ||
           clock_mono_ms() + apm2_held_left_ms(leases[1]) < until_ms)
        EXPECT(apm2_held_left_ms(leases[0]) > 0 && apm2_held_left_ms(leases[1]) > 0 &&
               usleep(20000) == 0);
    apm2_session_close(&session);
}

static void loss(void)
{
    struct apm2_session *session = open_session(BRIEF_TTL_MS), *other = open_session(0);
    struct apm2_held *lost = take(session, "lost", 0), *kept = take(session, "kept", 0);
    struct apm2_held *others = take(other, "others", 0);
    struct apm2_call *on_lost = nullptr, *on_kept = nullptr, *on_others = nullptr;
    const struct apm2_question question = {"leases", "{\"resource\":\"lost\"}", PATIENCE_MS};
    char *answer = nullptr, event[256];

    EXPECT(apm2_call_loss(lost, &on_lost, &why) && apm2_call_loss(kept, &on_kept, &why));
    EXPECT(apm2_session_ask(other, &question, &answer, &why));
    (void)snprintf(event, sizeof(event),
                   "{\"type\":\"LeaseReleased\",\"payload\":{\"resource\":\"lost\",\"lease_id\":"
                   "\"%.64s\"}}",
                   strchr(strstr(answer, "\"id\":") + strlen("\"id\":"), '"') + 1);
    free(answer);
    EXPECT(apm2_session_apply(other, event, PATIENCE_MS, &why));
    EXPECT(!succeeds(on_lost) && is("LEASE_LOST") && apm2_held_left_ms(lost) == 0);
    EXPECT(!apm2_call_is_done(on_kept) && apm2_lease_release(&kept, &why) && succeeds(on_kept));

    /* Closing a session ends only what is its own. */
    EXPECT((kept = take(session, "kept", 0)) != nullptr &&
           apm2_call_loss(others, &on_others, &why));
    apm2_session_close(&other);
    EXPECT(!succeeds(on_others) && is("CLOSED") && apm2_held_left_ms(others) == 0);
    EXPECT(!apm2_lease_release(&others, &why) && is("CLOSED"));
    EXPECT(apm2_lease_check(kept, &why) && take(session, "others", 0) != nullptr);
    apm2_session_close(&session);
    apm2_call_close(&on_lost);
    apm2_call_close(&on_kept);
    apm2_call_close(&on_others);
}

static uint32_t count_entries(const char *path)
{
    DIR *directory = opendir(path);
    uint32_t n = 0;

    EXPECT(directory != nullptr);
    for (const struct dirent *entry; (entry = readdir(directory)) != nullptr;)
        n += entry->d_name[0] != '.';
    (void)closedir(directory);
    return n;
}

/* Each lease has a session of its own. */
static void many(void)
{
    size_t n = strtoul(argument, nullptr, 10);
    struct apm2_call **calls = calloc(n, sizeof(struct apm2_call *));
    char name[32];

    for (size_t i = 0; i < n; i++) {
        (void)snprintf(name, sizeof(name), "many/%zu", i);
        calls[i] = start(open_session(60000),
                         (struct apm2_lease_options){.resource = name, .wait_ms = PATIENCE_MS});
    }
    for (size_t i = 0; i < n; i++)
        EXPECT(succeeds(calls[i]));
    uint32_t n_fds = count_entries("/proc/self/fd"), n_threads = count_entries("/proc/self/task");
    (void)printf("descriptors=%u threads=%u\n", n_fds, n_threads);
    EXPECT(n_fds <= 32 && n_threads <= 4);
    free((void *)calls);
}

static void await_child(pid_t child)
{
    int status = 0;

    EXPECT(child > 0 && waitpid(child, &status, 0) == child && status == 0);
}

static void forked(void)
{
    struct apm2_session *session = open_session(0);
    struct apm2_held *held = take(session, "parent", 0);
    struct apm2_call *call = nullptr;

    EXPECT(held != nullptr && apm2_call_loss(held, &call, &why));
    pid_t child = fork();
    if (child == 0) {
        EXPECT(!succeeds(call) && is("FORKED") && apm2_held_left_ms(held) == 0);
        EXPECT(!apm2_session_apply(session, "{}", 1, &why) && is("FORKED"));
        EXPECT(!apm2_lease_release(&held, &why) && is("FORKED"));
        apm2_call_close(&call);
        apm2_session_close(&session);
        session = open_session(0);
        EXPECT(take(session, "child", 0) != nullptr);
        apm2_session_close(&session);
        _exit(0);
    }
    await_child(child);
    EXPECT(apm2_lease_check(held, &why));
    apm2_session_close(&session);
}

/* It matters which step meets the limit. */
static void try_limits(void)
{
    for (rlim_t limit = 3; limit <= 24; limit++) {
        const struct apm2_question question = {"leases", nullptr, limit < 24 ? 100 : PATIENCE_MS};
        struct apm2_session *session = nullptr;
        char *answer = nullptr;
        pid_t child = fork();
        if (child != 0) {
            await_child(child);
            continue;
        }
        EXPECT(setrlimit(RLIMIT_NOFILE, &(struct rlimit){limit, limit}) == 0);
        if (!apm2_session_open(genesis, key, &session, &why))
            EXPECT(limit < 24 && is("NO_DESCRIPTORS"));
        else
            EXPECT(apm2_session_ask(session, &question, &answer, &why) || limit < 24);
        _exit(0);
    }
}

/* The first session of a process also tests libzmq. */
static void descriptors(void)
{
    try_limits();
    struct apm2_session *session = open_session(0);
    apm2_session_close(&session);
    try_limits();
}

/* Calls that are under way together share bundles, and each gets its own outcome and lease. Of
 * every ten, one meets a lease that is held, and one is given up. */
static void merged(void)
{
    struct apm2_session *session = open_session(0);
    struct apm2_held *held[N_MERGED] = {nullptr};
    struct apm2_call *calls[N_MERGED];
    char name[32], args[64], token[64];

    EXPECT(take(session, "merged-busy", 0) != nullptr);
    for (uint32_t i = 0; i < N_MERGED; i++) {
        (void)snprintf(name, sizeof(name), "merged/%u", i);
        calls[i] =
            start(session, (struct apm2_lease_options){.resource = i % 10 ? name : "merged-busy",
                                                       .ttl_ms = 3600000,
                                                       .is_standalone = true});
    }
    for (uint32_t i = 5; i < N_MERGED; i += 10)
        apm2_call_close(&calls[i]);
    for (uint32_t i = 0; i < N_MERGED; i++) {
        if (calls[i] == nullptr)
            continue;
        held[i] = collect(calls[i]);
        EXPECT(i % 10 ? held[i] != nullptr : held[i] == nullptr && is("LEASE_CONFLICT"));
    }
    for (uint32_t i = 0; i < N_MERGED; i++) {
        if (held[i] == nullptr)
            continue;
        (void)snprintf(args, sizeof(args), "{\"resource\":\"merged/%u\"}", i);
        (void)snprintf(token, sizeof(token), "\"token\":%llu,",
                       (unsigned long long)apm2_held_token(held[i]));
        EXPECT(leases_have(session, args, token));
    }
    apm2_session_close(&session);
    session = open_session(0);
    await_leases(session, "{\"prefix\":\"merged/\"}", "\"resource\"", false);
    apm2_session_close(&session);
}

/* Each put expects the revision that the one before has returned. */
static void *put_in_turn(void *name)
{
    struct apm2_session *session = nullptr;
    const struct apm2_change put = {.name = name, .value = "x", .value_size = 1};
    struct apm2_error_detail detail;
    uint64_t revision = 0;

    EXPECT(apm2_session_open(genesis, key, &session, nullptr));
    for (uint32_t i = 0; i < N_PUTS; i++) {
        EXPECT(!apm2_object_put(session, &put, revision + 1000000, nullptr, &detail) &&
               strcmp(detail.error, "REVISION_MISMATCH") == 0);
        EXPECT(apm2_object_put(session, &put, revision, &revision, nullptr));
    }
    apm2_session_close(&session);
    return nullptr;
}

/* Blocking calls of many threads share bundles, and each gets its own outcome. */
static void crowd(void)
{
    pthread_t threads[N_THREADS];
    char names[N_THREADS][32];

    for (uint32_t i = 0; i < N_THREADS; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "crowd/%u", i);
        EXPECT(pthread_create(&threads[i], nullptr, put_in_turn, names[i]) == 0);
    }
    for (uint32_t i = 0; i < N_THREADS; i++)
        EXPECT(pthread_join(threads[i], nullptr) == 0);
}

/* Without a quorum. It ends with a request for an hour still undecided. */
static void outage(void)
{
    struct apm2_session *session = open_session(0);
    uint64_t began_ms = clock_mono_ms();

    EXPECT(take(session, "bounded", 200) == nullptr && clock_mono_ms() < began_ms + 15000);
    EXPECT(collect(start(session, (struct apm2_lease_options){.resource = "ghost",
                                                              .ttl_ms = 3600000,
                                                              .timeout_ms = 2000,
                                                              .is_standalone = true})) == nullptr);
    EXPECT(is("UNDECIDED"));
}

static ino_t key_inode(void)
{
    struct stat file;

    EXPECT(stat(key, &file) == 0);
    return file.st_ino;
}

/* Waits for the resource through whatever happens meanwhile, which includes a rotation of its key.
 * The queue can grant the lease before the new key file is there, but a release needs that file. */
static void standby(void)
{
    ino_t old_key = key_inode();
    struct apm2_session *session = open_session(3000);
    struct apm2_call *call =
        start(session, (struct apm2_lease_options){.resource = argument, .wait_ms = APM2_FOREVER});

    EXPECT(apm2_call_wait(call, 5 * (uint64_t)PATIENCE_MS));
    struct apm2_held *held = collect(call);
    for (uint64_t end_ms = clock_mono_ms() + PATIENCE_MS; key_inode() == old_key;) {
        EXPECT(clock_mono_ms() < end_ms);
        (void)poll(nullptr, 0, 20);
    }
    EXPECT(held != nullptr && apm2_lease_release(&held, &why));
    apm2_session_close(&session);
}

static void await_observed(struct apm2_session *session, const char *kind, const char *text)
{
    const uint64_t end_ms = clock_mono_ms() + PATIENCE_MS;

    for (bool is_there = false; !is_there; (void)poll(nullptr, 0, 20)) {
        char *json = nullptr;
        EXPECT(clock_mono_ms() < end_ms && apm2_observe_get(session, "c", kind, &json, &why));
        is_there = strstr(json, text) != nullptr;
        free(json);
    }
}

static void observed(void)
{
    struct apm2_session *session = open_session(BRIEF_TTL_MS);

    EXPECT(apm2_observe_put(session, "c", "Load", "{", &why) == 0 && is("BAD_INPUT"));
    EXPECT(apm2_observe_put(session, "c", "Load", "0.5", &why) > 0);
    EXPECT(apm2_observe_add(session, "c", "counter:n", 40, &why) > 0);
    EXPECT(apm2_observe_add(session, "c", "counter:n", 5, &why) > 0);
    EXPECT(apm2_observe_subtract(session, "c", "counter:n", 3, &why) > 0);
    await_observed(session, "Load", "\"value\":0.5");
    await_observed(session, "counter:n", "\"value\":42");
    EXPECT(apm2_observe_remove(session, "c", nullptr, &why) >= 2);
    await_observed(session, nullptr, "\"values\":[]");
    const struct apm2_cleanup cleanup = {.size = sizeof(cleanup), .prefix = "c"};
    EXPECT(apm2_observe_put(session, "c", "Load", "1", &why) > 0);
    await_observed(session, "Load", "\"value\":1");
    EXPECT(apm2_observe_cleanup(session, &cleanup, nullptr, &why));
    await_observed(session, nullptr, "\"values\":[]");
    apm2_session_close(&session);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } scenarios[] = {{"queue", queue},      {"waiting", waiting},
                     {"cancel", cancel},    {"loss", loss},
                     {"many", many},        {"forked", forked},
                     {"outage", outage},    {"descriptors", descriptors},
                     {"standby", standby},  {"lasting", lasting},
                     {"merged", merged},    {"crowd", crowd},
                     {"observed", observed}};

    EXPECT(argc >= 4);
    genesis = argv[1];
    key = argv[2];
    argument = argv[4];
    for (size_t i = 0; i < N_ELEMENTS(scenarios); i++) {
        if (strcmp(argv[3], scenarios[i].name) == 0) {
            scenarios[i].run();
            return 0;
        }
    }
    return 64;
}
