#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask_elsewhere.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/supervisor.h"
#include "common/platform/service/admin.h"
#include "common/platform/service/crash_count.h"
#include "common/pure/health/verdict.h"
#include "services/cli/ops/cluster/watcher_client.h"

constexpr unsigned ASK_TIMEOUT_MS = 5000;
/* Where several may answer, the next is asked after this long. A node needs 2 s to find that it
 * reaches no quorum, and has to be heard saying so. */
constexpr unsigned NEXT_AFTER_MS = 2500;
/* A service that begins anew is there again after this long. */
constexpr unsigned ANEW_MS = 5000;
/* Each node is tried, even if a silent one has used up the time. */
constexpr unsigned LAST_TRY_MS = 250;
constexpr unsigned PAUSE_MS = 100;
/* One that loads many blocks is waited for so long. */
constexpr unsigned LOADING_MS = 10000;

static const char *service_of(const struct question *question)
{
    return question->service != nullptr ? question->service : "consensus";
}

/* What its apm2d knows of it: a new reference. nullptr if that is silent, too. */
static json_t *watched(const struct cluster_node *node, const char *service)
{
    char dir[CLUSTER_PATH_MAX];
    struct command_error ignored = {0};
    json_t *state = nullptr, *args = json_object(), *entry = nullptr;

    (void)snprintf(dir, sizeof(dir), "%s", node->dir[0] != 0 ? node->dir : node->run_dir);
    if (node->dir[0] != 0 && strrchr(dir, '/') != nullptr)
        *strrchr(dir, '/') = 0; /* the node's directory is in the cluster's */
    if (watcher_request(dir, "status", args, &state, &ignored) == APM_OK)
        entry = json_deep_copy(watcher_service(state, node->name, service));
    json_decref(state);
    json_decref(args);
    return entry;
}

/* " (failed, exit 1: no space left on device)" */
static void why_down(const struct cluster_node *node, const char *service, char ret_why[256])
{
    json_t *entry = watched(node, service);
    const char *last = json_text(entry, "last_exit");

    ret_why[0] = 0;
    if (entry != nullptr)
        (void)snprintf(ret_why, 256, " (%s%s%s)", json_text(entry, "state"),
                       last[0] != 0 ? ", " : "", last);
    json_decref(entry);
}

bool ask_is_beginning_anew(const struct cluster_node *node, const char *service, enum apm_err err)
{
    if (err != APM_ERR_UNREACHABLE && err != APM_ERR_DB_UNREACHABLE)
        return false;
    json_t *entry = watched(node, service);
    const char *state = json_text(entry, "state");
    bool is_new = strcmp(state, "up") == 0 && json_u64(entry, "up_ms") < ANEW_MS;
    bool has_ended_well = strcmp(json_text(entry, "last_exit"), "exit 0") == 0;
    bool is_so = (has_ended_well || err == APM_ERR_DB_UNREACHABLE) &&
                 (is_new || strcmp(state, "waiting") == 0 || strcmp(state, "starting") == 0);

    json_decref(entry);
    return is_so;
}

/* The question went to a process that ended before it had answered. */
static bool was_lost(const struct cluster_node *node, const char *service, uint64_t asked_ms)
{
    json_t *entry = watched(node, service);
    bool is_new = strcmp(json_text(entry, "state"), "up") == 0 &&
                  json_u64(entry, "up_ms") < clock_mono_ms() - asked_ms;

    json_decref(entry);
    return is_new;
}

/* A service that hangs is as unreachable as one that does not run. */
static enum apm_err explain_silence(const struct cluster_node *node, const char *service,
                                    uint64_t timeout_ms, struct command_error *error)
{
    json_t *entry = watched(node, service);
    const char *status = json_text(entry, "status");
    bool is_busy = strncmp(status, SUPERVISOR_BUSY, strlen(SUPERVISOR_BUSY)) == 0;

    (void)command_fail(error, APM_ERR_UNREACHABLE,
                       "%s: apm2-%s runs, and has not answered for %llu.%llu s: %s", node->name,
                       service, (unsigned long long)(timeout_ms / 1000),
                       (unsigned long long)(timeout_ms % 1000 / 100),
                       is_busy ? status : "it hangs, or has too much to do");
    json_decref(entry);
    command_hint(error, "%-s", remedy_log_of(cluster_host_of(node), service, node->name).text);
    return error->err;
}

/* A service may have left the reason for its end behind. */
static void add_end(const struct cluster_node *node, const char *service,
                    struct command_error *error)
{
    const struct command_error absence = *error;
    struct crash_facts runs[SERVICES_MAX];

    crash_count_read(node->run_dir, runs);
    for (const struct crash_facts *run = runs; run < runs + SERVICES_MAX; run++) {
        if (run->end.id[0] == 0 || strcmp(run->service, service) != 0)
            continue;
        const struct reason reason =
            verdict_reason_of(cluster_host_of(node), node->name, &run->end);
        (void)command_fail(error, absence.err, "%s; %s", absence.message, reason.text);
        command_hint(error, "%-s", reason.command);
    }
}

static enum apm_err explain_absence(const struct cluster_node *node, const char *service,
                                    struct command_error *error)
{
    char why[256];

    why_down(node, service, why);
    (void)command_fail(error, APM_ERR_UNREACHABLE,
                       "%s: apm2-%s does not answer: nothing listens in %s%s", node->name, service,
                       node->run_dir, why);
    command_hint(error, "%-s", remedy_ask_here(cluster_host_of(node), "doctor", node->name).text);
    add_end(node, service, error);
    return APM_ERR_UNREACHABLE;
}

enum apm_err ask_take(const char *node, enum apm_err err, json_t *body, json_t **ret_body,
                      struct command_error *ret_error)
{
    if (err == APM_OK && body != nullptr) {
        *ret_body = body;
        return APM_OK;
    }
    const char *message = json_string_value(json_object_get(body, "message"));
    const char *hint = json_string_value(json_object_get(body, "hint"));
    if (err == APM_OK)
        (void)command_fail(ret_error, APM_ERR_FAILED, "%s: the reply is not JSON", node);
    else
        (void)command_fail(ret_error, err, "%s: %s", node,
                           message != nullptr ? message : apm_err_text(err));
    if (hint != nullptr)
        command_hint(ret_error, "%-s", hint);
    json_decref(body);
    return ret_error->err;
}

enum apm_err ask_one(const struct cluster_node *node, const struct question *question,
                     json_t **ret_body, struct command_error *ret_error)
{
    if (node->run_dir[0] == 0)
        return ask_elsewhere(node, question, CLOCK_NEVER, ret_body, ret_error);

    struct buf text;
    char service[ID_BYTES_MAX];
    char *args_text =
        question->args != nullptr ? json_dumps(question->args, JSON_COMPACT) : nullptr;
    struct admin_question on_wire = {
        .run_dir = node->run_dir,
        .service = service,
        .verb = question->verb,
        .args_json = args_text,
        .timeout_ms = question->timeout_ms,
    };
    (void)snprintf(service, sizeof(service), "apm2-%s", service_of(question));
    buf_init(&text, LARGE_JSON_BYTES_MAX + KIB);
    const uint64_t asked_ms = clock_mono_ms();
    enum apm_err err = admin_ask(&on_wire, &text);
    if (err == APM_ERR_TIMED_OUT && was_lost(node, service_of(question), asked_ms))
        err = admin_ask(&on_wire, &text);
    const uint64_t deadline_ms = clock_mono_ms() + max_u64(ANEW_MS, question->timeout_ms);
    while (clock_mono_ms() < deadline_ms &&
           ask_is_beginning_anew(node, service_of(question), err)) {
        clock_sleep_ms(PAUSE_MS);
        buf_clear(&text);
        err = admin_ask(&on_wire, &text);
    }
    json_t *body = json_loadb(buf_str(&text), text.size, JSON_DECODE_ANY | JSON_ALLOW_NUL, nullptr);
    free(args_text);
    buf_release(&text);
    if (err == APM_ERR_TIMED_OUT && body == nullptr)
        return explain_silence(node, service_of(question), question->timeout_ms, ret_error);
    if (err == APM_ERR_UNREACHABLE) {
        json_decref(body);
        return explain_absence(node, service_of(question), ret_error);
    }
    return ask_take(node->name, err, body, ret_body, ret_error);
}

enum apm_err ask(const struct target *target, const char *verb, const json_t *args,
                 json_t **ret_body, struct command_error *ret_error)
{
    return ask_service(target, &(struct request){nullptr, verb, args}, ret_body, ret_error);
}

enum apm_err ask_when_loaded(const struct target *target, const char *verb, json_t **ret_body,
                             struct command_error *ret_error)
{
    json_t *args = json_pack("{s:b}", "loaded", 1);
    const uint64_t end_ms = clock_mono_ms() + LOADING_MS;
    enum apm_err err = ask(target, verb, args, ret_body, ret_error);

    while (err == APM_ERR_NOT_CURRENT && clock_mono_ms() < end_ms) {
        clock_sleep_ms(PAUSE_MS);
        *ret_error = (struct command_error){0};
        err = ask(target, verb, args, ret_body, ret_error);
    }
    json_decref(args);
    return err;
}

static bool is_no_answer(enum apm_err err)
{
    return err == APM_ERR_UNREACHABLE || err == APM_ERR_TIMED_OUT || err == APM_ERR_NOT_CURRENT ||
           err == APM_ERR_PRUNED;
}

/* The last node's silence decides the exit code, but a node that runs knows more of the cause. */
static void add_cause(const struct command_error *of_running, struct command_error *error)
{
    const struct command_error last = *error;

    (void)command_fail(error, last.err, "%s; %s", of_running->message, last.message);
    if (last.hint[0] != 0)
        command_hint(error, "%-s", last.hint);
}

/* With --timeout, all attempts at other hosts together end then. */
static uint64_t end_of(const struct target *target, const struct question *question)
{
    return target->has_timeout ? clock_mono_ms() + question->timeout_ms : CLOCK_NEVER;
}

static enum apm_err ask_until(const struct cluster_node *node, struct question question,
                              uint64_t end_ms, json_t **ret_body, struct command_error *error)
{
    uint64_t now_ms = clock_mono_ms(),
             left_ms = end_ms > now_ms + LAST_TRY_MS ? end_ms - now_ms : LAST_TRY_MS;

    if (node->run_dir[0] != 0)
        return ask_one(node, &question, ret_body, error);
    if (question.timeout_ms > left_ms)
        question.timeout_ms = left_ms;
    return ask_elsewhere(node, &question, end_ms, ret_body, error);
}

/* One node after the other from `at` on, until one can answer; `at` is left there. */
static enum apm_err ask_each(const struct target *target, const struct question *question,
                             uint32_t *at, json_t **ret_body, struct command_error *error)
{
    const struct cluster *cluster = question->cluster;
    const uint64_t end_ms = end_of(target, question);
    struct command_error not_current = {0};
    enum apm_err err = APM_ERR_UNREACHABLE;

    for (uint32_t i = *at; i < cluster->n; i++) {
        *at = i;
        /* One that stands still must not keep the others from being asked. */
        struct question next = *question;
        if (i + 1 < cluster->n && next.timeout_ms > NEXT_AFTER_MS)
            next.timeout_ms = NEXT_AFTER_MS;
        err = ask_until(&cluster->nodes[i], next, end_ms, ret_body, error);
        if (!is_no_answer(err))
            break;
        if (err == APM_ERR_NOT_CURRENT || err == APM_ERR_PRUNED)
            not_current = *error;
        if (i + 1 == cluster->n || target->is_quiet)
            continue;
        if (err == APM_ERR_NOT_CURRENT || err == APM_ERR_PRUNED ||
            (err == APM_ERR_UNREACHABLE && cluster->nodes[i].run_dir[0] == 0))
            tell_note("%s, asking %s", error->message, cluster->nodes[i + 1].name);
        else
            tell_note("%s does not answer, asking %s", cluster->nodes[i].name,
                      cluster->nodes[i + 1].name);
    }
    if (err == APM_ERR_UNREACHABLE && not_current.err != APM_OK)
        add_cause(&not_current, error);
    if (err == APM_OK)
        *error = (struct command_error){0}; /* of those that were asked in vain */
    return err;
}

/* The node on this host is behind, cut off or pruned: an actor may ask the others. */
static enum apm_err pass_on(const struct target *target, const struct question *question,
                            json_t **ret_body, struct command_error *error)
{
    struct cluster others;
    struct command_error theirs = {0};
    struct question same = *question;

    same.cluster = &others;
    if (question->cluster->actor_key[0] == 0 ||
        cluster_others(question->cluster, &others, &theirs) != APM_OK)
        return error->err;
    enum apm_err err = ask_each(target, &same, &(uint32_t){0}, ret_body, &theirs);
    /* Other hosts refuse many questions that this one will answer once it is current. */
    if (is_no_answer(err) || (err == APM_ERR_DENIED && error->err == APM_ERR_NOT_CURRENT))
        return error->err;
    *error = theirs;
    return err;
}

enum apm_err ask_service(const struct target *target, const struct request *request,
                         json_t **ret_body, struct command_error *ret_error)
{
    return ask_page(target, request, &(uint32_t){0}, ret_body, ret_error);
}

enum apm_err ask_page(const struct target *target, const struct request *request, uint32_t *at,
                      json_t **ret_body, struct command_error *ret_error)
{
    struct cluster cluster;
    uint64_t timeout_ms = target_timeout(target, ASK_TIMEOUT_MS);
    enum apm_err err = cluster_open(target, &cluster, ret_error);
    if (err != APM_OK)
        return err;

    if (target->asks_as_actor)
        cluster_leave_host(&cluster);
    struct question question = {request->verb, request->args, timeout_ms, request->service,
                                &cluster};
    const char *name = target->node;
    if (name != nullptr) {
        uint32_t i = cluster_index_of(&cluster, name);
        if (i == cluster.n)
            return cluster_no_node(&cluster, name, ret_error);
        return ask_until(&cluster.nodes[i], question, end_of(target, &question), ret_body,
                         ret_error);
    }
    err = ask_each(target, &question, at, ret_body, ret_error);
    return (err == APM_ERR_NOT_CURRENT || err == APM_ERR_PRUNED) && cluster.n == 1
               ? pass_on(target, &question, ret_body, ret_error)
               : err;
}

void ask_same_node(struct target *target, const json_t *status)
{
    const char *node = json_string_value(json_object_get(status, "node_id"));
    struct command_error ignored = {0};
    struct cluster cluster;

    if (node != nullptr && cluster_open(target, &cluster, &ignored) == APM_OK &&
        cluster_index_of(&cluster, node) < cluster.n)
        target->node = node;
}
