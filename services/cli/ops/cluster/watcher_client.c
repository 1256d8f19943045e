#include "services/cli/ops/cluster/watcher_client.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/supervisor.h"
#include "common/platform/service/admin.h"
#include "common/platform/service/program.h"
#include "common/pure/wire/wire.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/process.h"

#define ANSWER_BYTES_MAX (192u * KIB)
constexpr unsigned ANSWER_TIMEOUT_S = 5;
constexpr unsigned LAUNCH_TRIES = 50;
constexpr unsigned LAUNCH_PAUSE_MS = 100;

static int dial(const char *dir)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int n = snprintf(address.sun_path, sizeof(address.sun_path), "%s/apm2d.sock", dir);
    if (n >= (int)sizeof(address.sun_path))
        return -1;
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    struct timeval timeout = {.tv_sec = 1};
    if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) == 0)
        return fd;
    (void)close(fd);
    return -1;
}

bool watcher_is_running(const char *dir)
{
    int fd = dial(dir);
    if (fd >= 0)
        (void)close(fd);
    return fd >= 0;
}

static json_t *args_of(struct word_list names)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < names.n; i++)
        (void)json_array_append_new(list, json_string(names.list[i]));
    return json_pack("{s:o}", "nodes", list);
}

static bool send_query(int fd, const char *verb, const json_t *args)
{
    uint8_t bytes[8u * KIB];
    char *text = json_dumps(args, JSON_COMPACT);
    struct wire_query query = {
        .request = 1,
        .verb = span_of(verb, strlen(verb)),
        .args = span_of(text, text != nullptr ? strlen(text) : 0),
    };
    size_t size = wire_encode(WIRE_query, &query, bytes, sizeof(bytes));
    free(text);
    return size > 0 && send(fd, bytes, size, MSG_NOSIGNAL) == (ssize_t)size;
}

/* It waits a second at a time, so a machine that stands still uses up only one. A call that has a
 * time-out fails with EINTR when the process is continued, even without a signal handler. */
static ssize_t receive_in_time(int fd, uint8_t *bytes)
{
    for (unsigned waited_s = 0; waited_s < ANSWER_TIMEOUT_S; waited_s++) {
        const ssize_t n = recv(fd, bytes, ANSWER_BYTES_MAX, 0);
        if (n >= 0 || (errno != EAGAIN && errno != EINTR))
            return n;
    }
    return -1;
}

static enum apm_err receive_answer(int fd, uint8_t *bytes, json_t **ret_state,
                                   struct command_error *error)
{
    struct wire_answer answer;
    ssize_t n = receive_in_time(fd, bytes);
    if (n <= 0 || wire_decode_as(WIRE_answer, span_of(bytes, (size_t)n), &answer) != WIRE_OK)
        return command_fail(error, APM_ERR_TIMED_OUT, "apm2d does not answer");
    const enum apm_err err = admin_err_named(answer.error);
    if (err == APM_ERR_NOT_FOUND)
        return command_fail(error, APM_ERR_USAGE, "no such node in this cluster");
    if (err == APM_ERR_REJECTED)
        return command_fail(error, APM_ERR_REJECTED, "the node is stopped, or on its way there");
    if (err != APM_OK)
        return command_fail(error, APM_ERR_FAILED, "apm2d refused: %.*s", (int)answer.error.size,
                            (const char *)answer.error.data);
    if (ret_state != nullptr)
        *ret_state = json_loadb((const char *)answer.body.data, answer.body.size, 0, nullptr);
    return APM_OK;
}

static const json_t *find_by(const json_t *list, const char *key, const char *name)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        if (strcmp(json_text(entry, key), name) == 0)
            return entry;
    }
    return nullptr;
}

const json_t *watcher_service(const json_t *state, const char *node, const char *service)
{
    const json_t *entry = find_by(json_object_get(state, "nodes"), "name", node);
    return find_by(json_object_get(entry, "services"), "service", service);
}

/* Before anything is asked for: a name that is none, and which there are. */
static enum apm_err check_names(const char *dir, struct word_list names,
                                struct command_error *error)
{
    struct cluster cluster;
    struct command_error ignored = {0};
    if (names.n == 0 || cluster_read(dir, &cluster, &ignored) != APM_OK)
        return APM_OK;
    for (uint32_t i = 0; i < names.n; i++) {
        if (cluster_index_of(&cluster, names.list[i]) == cluster.n)
            return cluster_no_node(&cluster, names.list[i], error);
    }
    return APM_OK;
}

static enum apm_err request_one(const char *dir, const char *verb, const json_t *args,
                                json_t **ret_state, struct command_error *ret_error)
{
    int fd = dial(dir);
    if (fd < 0)
        return command_fail(ret_error, APM_ERR_UNREACHABLE, "apm2d is not running: no reply in %s",
                            dir);
    enum apm_err err = APM_OK;
    uint8_t *bytes = mem_new(1, ANSWER_BYTES_MAX);
    if (!send_query(fd, verb, args))
        err = command_fail(ret_error, APM_ERR_IO, "cannot ask apm2d: %m");
    else
        err = receive_answer(fd, bytes, ret_state, ret_error);
    free(bytes);
    (void)close(fd);
    return err;
}

/* ---- in containers, where each service has its own apm2d ---- */

static bool is_split(const char *dir)
{
    char *own = mem_printf(SUPERVISOR_SERVICE_DIR, dir, node_service_name(NODE_SERVICE_CONSENSUS));
    bool is_there = access(own, F_OK) == 0;

    free(own);
    return is_there && !watcher_is_running(dir);
}

static enum apm_err command_each(const char *dir, const char *verb, const json_t *args,
                                 struct command_error *error)
{
    const json_t *names = json_object_get(args, "services");
    enum apm_err err = APM_OK;

    for (size_t i = 0; i < json_array_size(names) && err == APM_OK; i++) {
        const char *name = json_string_value(json_array_get(names, i));
        char *own = mem_printf(SUPERVISOR_SERVICE_DIR, dir, name);
        json_t *one = json_pack("{s:[s]}", "services", name);
        err = request_one(own, verb, one, nullptr, error);
        if (err == APM_ERR_UNREACHABLE)
            (void)command_fail(error, err, "the container of %s does not run", name);
        json_decref(one);
        free(own);
    }
    return err;
}

static json_t *first_node(const json_t *state)
{
    return json_array_get(json_object_get(state, "nodes"), 0);
}

/* The state that one apm2d of the whole node would report. */
static enum apm_err gather(const char *dir, json_t **ret_state, struct command_error *error)
{
    json_t *whole = nullptr, *services = json_array();

    for (enum node_service i = 0; i < NODE_SERVICE_END; i++) {
        char *own = mem_printf(SUPERVISOR_SERVICE_DIR, dir, node_service_name(i));
        struct command_error ignored = {0};
        json_t *part = nullptr;
        if (request_one(own, "status", nullptr, &part, &ignored) == APM_OK) {
            (void)json_array_extend(services, json_object_get(first_node(part), "services"));
            json_decref(whole);
            whole = part;
        } else {
            (void)json_array_append_new(services,
                                        json_pack("{s:s, s:s, s:i, s:i, s:i, s:s, s:s}", "service",
                                                  node_service_name(i), "state", "stopped", "pid",
                                                  0, "restarts", 0, "up_ms", 0, "last_exit",
                                                  "its container does not run", "status", ""));
        }
        free(own);
    }
    if (json_object_set_new(first_node(whole), "services", services) != 0) {
        json_decref(whole);
        return command_fail(error, APM_ERR_UNREACHABLE,
                            "no container of this node's services runs");
    }
    *ret_state = whole;
    return APM_OK;
}

/* ---- requests ---- */

enum apm_err watcher_request(const char *dir, const char *verb, const json_t *args,
                             json_t **ret_state, struct command_error *ret_error)
{
    if (!is_split(dir))
        return request_one(dir, verb, args, ret_state, ret_error);
    enum apm_err err = command_each(dir, verb, args, ret_error);
    return err == APM_OK && ret_state != nullptr ? gather(dir, ret_state, ret_error) : err;
}

enum apm_err watcher_ask(const char *dir, const char *verb, struct word_list names,
                         json_t **ret_state, struct command_error *ret_error)
{
    enum apm_err err = check_names(dir, names, ret_error);
    if (err != APM_OK)
        return err;
    json_t *args = args_of(names);
    err = watcher_request(dir, verb, args, ret_state, ret_error);
    json_decref(args);
    if (err == APM_ERR_UNREACHABLE) {
        (void)command_fail(ret_error, err, "no cluster is running in %s", dir);
        command_hint(ret_error, "apm2 dev up");
    }
    return err;
}

/* Second fork: the watcher belongs to init, not to us. */
[[noreturn]] static void become_watcher(const struct cluster *cluster,
                                        const struct programs *programs, int log)
{
    int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (setsid() < 0 || null < 0 || dup2(null, STDIN_FILENO) < 0 || dup2(log, STDOUT_FILENO) < 0 ||
        dup2(log, STDERR_FILENO) < 0)
        _exit(126);
    pid_t pid = fork();
    if (pid != 0)
        _exit(pid < 0 ? 126 : 0);
    (void)umask(027);
    (void)!chdir("/");
    cluster_forget_host();
    (void)unsetenv("APM2_CLUSTER"); /* the command line's choice */
    (void)execl(programs->apm2d, programs->apm2d, "--dir", cluster->dir, "--postgres",
                programs->postgres, nullptr);
    _exit(127);
}

static bool await_watcher(const char *dir)
{
    for (uint32_t i = 0; i < LAUNCH_TRIES; i++) {
        if (watcher_is_running(dir))
            return true;
        clock_sleep_ms(LAUNCH_PAUSE_MS);
    }
    return false;
}

enum apm_err watcher_launch(const struct cluster *cluster, const struct programs *programs,
                            struct command_error *ret_error)
{
    char path[CLUSTER_PATH_MAX + 16], tail[512];
    (void)snprintf(path, sizeof(path), "%s/apm2d.log", cluster->dir);
    int log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
    if (log < 0)
        return command_fail(ret_error, APM_ERR_IO, "cannot write %s: %m", path);
    (void)fflush(nullptr);
    pid_t pid = fork();
    if (pid == 0)
        become_watcher(cluster, programs, log);
    (void)close(log);
    if (process_wait(pid) && await_watcher(cluster->dir))
        return APM_OK;
    process_log_tail(path, 2, tail, sizeof(tail));
    (void)command_fail(ret_error, APM_ERR_FAILED, "apm2d does not start: %s", tail);
    command_hint(ret_error, "see %s", path);
    return APM_ERR_FAILED;
}
