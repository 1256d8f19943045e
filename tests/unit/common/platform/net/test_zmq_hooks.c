/* Check runs each test in a new process, so each begins with the hooks set and not yet proved. */
#include "tests/support/unit.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <pthread.h>
#include <sodium.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>
#include <zmq.h>

#include "common/platform/net/zmq_hooks.h"
#include "common/platform/net/zmq_probe.h"
#include "common/platform/os/descriptors.h"
#include "common/platform/os/import_table.h"
#include "common/pure/base/ids.h"

static struct error_detail detail;

static void replace(const char *name, void *function)
{
    ck_assert_int_eq(import_table_replace(zmq_strerror(ETERM), name, function), IMPORT_REPLACED);
}

static unsigned count_descriptors(void)
{
    DIR *dir = opendir("/proc/self/fd");
    unsigned n = 0;

    ck_assert_ptr_nonnull(dir);
    while (readdir(dir) != nullptr)
        n++;
    closedir(dir);
    return n;
}

START_TEST(the_proof_leaves_no_descriptor_behind)
{
    unsigned before = count_descriptors();

    ck_assert_msg(zmq_hooks_check(&detail) == APM_OK, "%s", detail.text);
    ck_assert_uint_eq(count_descriptors(), before);
}
END_TEST

START_TEST(a_context_of_the_program_is_not_filtered)
{
    void *ours = nullptr, *theirs = zmq_ctx_new();

    ck_assert_int_eq(zmq_hooks_context_new(2, &ours, &detail), APM_OK);
    ck_assert_int_eq(zmq_probe(theirs), ZMQ_PROBE_ACCEPTED);
    ck_assert_int_eq(zmq_probe(ours), ZMQ_PROBE_REFUSED);
    ck_assert(zmq_hooks_hold_for(ours) && !zmq_hooks_hold_for(theirs));
    zmq_ctx_term(ours);
    zmq_ctx_term(theirs);
}
END_TEST

static int name_nothing(void)
{
    return -1;
}

START_TEST(threads_without_names_are_filtered)
{
    void *context = nullptr;

    replace("pthread_setname_np", (void *)name_nothing);
    ck_assert_int_eq(zmq_hooks_context_new(1, &context, &detail), APM_OK);
    ck_assert_int_eq(zmq_probe(context), ZMQ_PROBE_REFUSED);
    zmq_ctx_term(context);
}
END_TEST

static const struct {
    const char *name;
    void *function;
} originals[] = {
    {"pthread_create", (void *)pthread_create},
    {"recv", (void *)recv},
    {"crypto_box_beforenm", (void *)crypto_box_beforenm},
    {"crypto_box_open", (void *)crypto_box_open},
    {"crypto_box_open_easy_afternm", (void *)crypto_box_open_easy_afternm},
};

START_TEST(a_hook_that_libzmq_bypasses_is_named)
{
    char cause[64];
    void *context = nullptr;

    replace(originals[_i].name, originals[_i].function);
    ck_assert_int_eq(zmq_hooks_context_new(1, &context, &detail), APM_ERR_ZMQ_UNSUPPORTED);
    (void)snprintf(cause, sizeof(cause), "bypasses our hook for %s;", originals[_i].name);
    ck_assert_msg(strstr(detail.text, cause) && strstr(detail.text, "libzmq.so"), "%s",
                  detail.text);
    ck_assert_ptr_null(context);
}
END_TEST

START_TEST(any_limit_on_descriptors_gives_an_error_or_a_context)
{
    struct rlimit before, limit;
    void *context = nullptr;
    enum apm_err err = APM_ERR_NO_DESCRIPTORS;

    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
    limit = (struct rlimit){.rlim_cur = 3, .rlim_max = before.rlim_max};
    for (; err == APM_ERR_NO_DESCRIPTORS && limit.rlim_cur < 100; limit.rlim_cur++) {
        (void)setrlimit(RLIMIT_NOFILE, &limit);
        err = zmq_hooks_context_new(2, &context, &detail);
    }
    (void)setrlimit(RLIMIT_NOFILE, &before);
    ck_assert_int_eq(err, APM_OK);
    ck_assert_ptr_nonnull(strstr(detail.text, "ulimit -n"));
    zmq_ctx_term(context);
}
END_TEST

START_TEST(a_thread_that_cannot_be_started_is_an_error)
{
    pthread_attr_t huge;

    ck_assert_int_eq(pthread_attr_init(&huge), 0);
    ck_assert_int_eq(pthread_attr_setstacksize(&huge, (size_t)1 << 60), 0);
    ck_assert_int_eq(pthread_setattr_default_np(&huge), 0);
    ck_assert_int_eq(zmq_hooks_check(&detail), APM_ERR_NO_DESCRIPTORS);
    ck_assert_ptr_nonnull(strstr(detail.text, "no thread"));
    ck_assert_int_eq(pthread_attr_setstacksize(&huge, (size_t)1 << 23), 0);
    ck_assert_int_eq(pthread_setattr_default_np(&huge), 0);
    ck_assert_int_eq(zmq_hooks_check(&detail), APM_OK);
}
END_TEST

/* libzmq ignores its mailboxes in a process that has not made them. */
START_TEST(libzmq_notices_a_fork)
{
    void *context = zmq_ctx_new(), *socket = zmq_socket(context, ZMQ_PAIR);
    int status = 0;

    pid_t child = fork();
    if (child == 0)
        _exit(zmq_recv(socket, nullptr, 0, ZMQ_DONTWAIT) < 0 && zmq_errno() == EINTR ? 0 : 1);
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
    ck_assert(zmq_recv(socket, nullptr, 0, ZMQ_DONTWAIT) < 0 && zmq_errno() == EAGAIN);
    zmq_close(socket);
    zmq_ctx_term(context);
}
END_TEST

static void set_limit(rlim_t n)
{
    struct rlimit limit;

    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = n;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
}

/* libzmq greets every connection that it keeps. */
static bool is_greeted(int line)
{
    char byte;

    return recv(line, &byte, 1, 0) == 1;
}

START_TEST(a_local_caller_waits_until_a_descriptor_is_free)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    void *context = nullptr;
    char endpoint[64];

    ck_assert_int_eq(zmq_hooks_context_new(1, &context, &detail), APM_OK);
    void *router = zmq_socket(context, ZMQ_ROUTER);
    const int size = snprintf(address.sun_path + 1, 32, "apm2-test-%d", getpid());
    (void)snprintf(endpoint, sizeof(endpoint), "ipc://@%s", address.sun_path + 1);
    ck_assert_int_eq(zmq_bind(router, endpoint), 0);
    const int line = socket(AF_UNIX, SOCK_STREAM, 0);

    set_limit(3);
    const int failed =
        connect(line, (const struct sockaddr *)&address,
                (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)size));
    while (failed == 0 && zmq_hooks_take_unaccepted() == 0)
        (void)usleep(1000);
    set_limit(DESCRIPTORS_LIMIT_MIN);
    ck_assert(failed == 0 && is_greeted(line));
    zmq_close(router);
    zmq_ctx_term(context);
}
END_TEST

static uint16_t bind_any_port(void *router)
{
    char endpoint[64];
    size_t size = sizeof(endpoint);

    ck_assert_int_eq(zmq_bind(router, "tcp://127.0.0.1:*"), 0);
    ck_assert_int_eq(zmq_getsockopt(router, ZMQ_LAST_ENDPOINT, endpoint, &size), 0);
    return (uint16_t)strtoul(strrchr(endpoint, ':') + 1, nullptr, 10);
}

/* Connects until a connection is closed. Returns the descriptor of this end of that one. */
static int fill(uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int line = -1;

    do {
        line = socket(AF_INET, SOCK_STREAM, 0);
        ck_assert_int_eq(connect(line, (const struct sockaddr *)&address, sizeof(address)), 0);
    } while (is_greeted(line));
    return line;
}

START_TEST(clients_leave_descriptors_for_validators_and_those_for_files)
{
    void *context = nullptr;

    set_limit(256);
    ck_assert_int_eq(zmq_hooks_context_new(1, &context, &detail), APM_OK);
    void *router = zmq_socket(context, ZMQ_ROUTER);
    const uint16_t of_clients = bind_any_port(router), of_validators = bind_any_port(router);
    zmq_hooks_set_client_port(of_clients);
    ck_assert_int_le(abs(fill(of_clients) - 144), 1);
    ck_assert_int_le(abs(fill(of_validators) - 224), 1);
    ck_assert(descriptors_are_free(30));
    zmq_close(router);
    zmq_ctx_term(context);
}
END_TEST

UNIT_MAIN("zmq_hooks", nullptr, nullptr, {
    tcase_add_test(tc, libzmq_notices_a_fork);
    tcase_add_test(tc, a_local_caller_waits_until_a_descriptor_is_free);
    tcase_add_test(tc, clients_leave_descriptors_for_validators_and_those_for_files);
    tcase_add_test(tc, the_proof_leaves_no_descriptor_behind);
    tcase_add_test(tc, a_context_of_the_program_is_not_filtered);
    tcase_add_test(tc, threads_without_names_are_filtered);
    tcase_add_loop_test(tc, a_hook_that_libzmq_bypasses_is_named, 0, N_ELEMENTS(originals));
    tcase_add_test(tc, any_limit_on_descriptors_gives_an_error_or_a_context);
    tcase_add_test(tc, a_thread_that_cannot_be_started_is_an_error);
})
