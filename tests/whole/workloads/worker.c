#include <signal.h>

#include "common/platform/os/mem.h"
#include "tests/whole/workloads/lab.h"
#include "tests/whole/workloads/reports.h"

constexpr unsigned WORKERS_OF_USER = 4;
/* A worker may fail so often after all nodes have caught up: its connections may still be stale. */
constexpr unsigned CALM_FAILURES_MAX = 2;

/* What faults may cause in any call. */
static const char passing_errors[] =
    "TIMED_OUT UNDECIDED UNREACHABLE NOT_CURRENT BUSY DB_UNREACHABLE";
/* This has no error name of its own. */
static const char late_grant[] = "the lease had expired before the answer arrived";

#define WORKLOAD_ROW(name, rules, weight) {#name, rules, weight, step_##name},
static const struct workload {
    const char *name;
    uint64_t rules;
    uint32_t weight;
    void (*step)(struct worker *worker);
} workloads[] = {WORKLOADS(WORKLOAD_ROW)};
static const struct workload etcd_workloads[] = {ETCD_WORKLOADS(WORKLOAD_ROW)};

/* These come with a feature or from a script, and are not drawn by weight. */
static const struct workload special_workloads[] = {
    {"random_events", 1, 0, step_random_events},
    {"member", 5, 0, step_member},
    {"greedy_neighbour", 4, 0, step_greedy_neighbour},
    {"bulky_values", 4, 0, step_bulky_values},
    {"frozen_release", 1, 0, step_frozen_release},
    {"shared_lock", 7, 0, step_shared_lock},
    {"etcd_shared_lock", 7, 0, step_etcd_shared_lock},
    {"timed_values", 7, 0, step_timed_values},
    {"timed_file", 7, 0, step_timed_file},
};
static const struct workload observers[] = {
    {"observe_as_node", 1, 0, step_observe_as_node},
    {"read_observations", 4, 0, step_read_observations},
    {"report", 4, 0, step_report},
};
static const struct workload rivals = {"etcd_rivals", 6, 0, step_etcd_rivals};

static struct worker workers[USERS_MAX * WORKERS_OF_USER + 4];
static uint32_t n_workers;
static struct process *programs[USERS_MAX];

/* ---- for the steps ---- */

struct apm2_session *worker_open_session(const char *key_path)
{
    struct apm2_session *session = nullptr;
    struct apm2_error_detail detail;

    if (!apm2_session_open(GENESIS_PATH, key_path, &session, &detail))
        violation("true answers", "no session: %s", detail.text);
    if (!run.has_liars && one_in(2))
        apm2_session_set_reads(session, APM2_READS_CONFIRMED); /* it spells out the default */
    if (one_in(2))
        apm2_session_prefer(session, draw(0, run.genesis->n_validators - 1));
    return session;
}

uint64_t draw_timeout_ms(void)
{
    return run.phase == PHASE_TROUBLE ? draw_scale(500, 30000) : 30000 + 30 * run.far_us / MS;
}

struct phrase unique_name(void)
{
    static uint32_t n;

    return phrase("%s-%05u", this_host()->name, ++n);
}

void worker_draw_space(struct worker *worker)
{
    if (!run.has_lab || one_in(2))
        return;
    worker->space = LAB;
    MUST(apm2_session_set_namespace(worker->session, LAB_NAME, nullptr));
}

struct phrase draw_known_name(const struct worker *worker, enum subject subject)
{
    const struct past_space *space = &history.of[worker->space];

    for (uint32_t n = worker->space == KERNEL ? draw(0, 1) : 8; n > 0 && space->n_changes > 0;
         n--) {
        const struct past_change *change =
            &space->changes[space->n_changes - draw_scale(1, (uint32_t)space->n_changes)];
        if ((change->is->kind < OBJECT_IS_PUT) == (subject == OF_LEASE))
            return phrase("%.600s", change->name);
    }
    return subject == OF_LEASE ? draw_resource() : draw_object();
}

uint64_t draw_seq(const struct worker *worker)
{
    const uint64_t n_records = history.of[worker->space].n_records;

    return n_records - draw_scale(1, (uint32_t)n_records);
}

bool worker_note(struct worker *worker, const char *what, bool is_ok, const char *refusals)
{
    struct apm2_error_detail *detail = &worker->detail;

    if (is_ok)
        *detail = (struct apm2_error_detail){.error = "OK"};
    trace("#%u %s: %s %s", worker->number, what, detail->error, detail->text);
    trace_count(phrase("call %.*s", (int)strcspn(what, " "), what).text, detail->error);
    if (is_ok || is_among(detail->error, refusals))
        return is_ok;
    worker->has_failed = true;
    if (!is_among(detail->error, passing_errors) && !has_prefix(detail->text, late_grant))
        violation("true answers", "%s fails with %s: %s", what, detail->error, detail->text);
    return false;
}

struct apm2_call **worker_next_call(struct worker *worker)
{
    apm2_call_close(&worker->call);
    return &worker->call;
}

/* The program then finds the call's answer and its deadline at the same moment. */
static void freeze_within_call(void)
{
    job_sleep(draw_scale(100, 20000));
    this_host()->frozen_until_us =
        least(true_us + draw_scale(500, 16000) * MS, run.trouble_until_us);
}

bool worker_await(struct worker *worker, const char *what, bool has_started, const char *refusals)
{
    trace("#%u %s ...", worker->number, what);
    if (true_us < run.pauses_calls_until_us && one_in(3))
        freeze_within_call();
    return worker_note(worker, what,
                       has_started && apm2_call_wait(worker->call, APM2_FOREVER) &&
                           apm2_call_result(worker->call, &worker->detail),
                       refusals);
}

bool worker_apply(struct worker *worker, const char *type, const char *fields, const char *refusals)
{
    char *json = mem_printf("{\"type\":\"%s\",\"payload\":{%s}}", type, fields);
    const bool is_ok =
        apm2_session_apply(worker->session, json, draw_timeout_ms(), &worker->detail);

    free(json);
    return worker_note(worker, phrase("%s %.60s", type, fields).text, is_ok, refusals);
}

json_t *worker_ask(struct worker *worker, const char *verb, const char *args, const char *refusals)
{
    const struct apm2_question question = {verb, args, draw_timeout_ms()};
    char *text = nullptr;

    if (!worker_note(worker, phrase("%s %s", verb, args).text,
                     apm2_session_ask(worker->session, &question, &text, &worker->detail),
                     refusals))
        return nullptr;
    json_t *answer = json_loads(text, 0, nullptr);
    if (answer == nullptr || strstr(text, "impostor") != nullptr ||
        strstr(text, "sundial") != nullptr)
        violation("true answers", "%s gives %.300s", verb, text);
    free(text);
    return answer;
}

/* ---- the workers ---- */

/* How much a step draws depends on its answers, so each part of it has a new stream. */
static void take_step(struct worker *worker)
{
    chance_use("step %u of %s", ++worker->n_steps, worker->stream.text);
    worker->has_failed = false;
    if (has_prefix(worker->workload->name, "etcd_")) { /* it needs no session */
        worker->workload->step(worker);
        chance_use("pause %u of %s", worker->n_steps, worker->stream.text);
        return;
    }
    if (worker->session == nullptr)
        worker->session = worker_open_session(KEY_PATH);
    chance_use("calls %u of %s", worker->n_steps, worker->stream.text);
    worker->space = KERNEL;
    MUST(apm2_session_set_namespace(worker->session, NAMESPACE_KERNEL, nullptr));
    if (run.rules >= worker->workload->rules)
        worker->workload->step(worker);
    apm2_call_close(&worker->call);
    chance_use("pause %u of %s", worker->n_steps, worker->stream.text);
    if (one_in(20))
        apm2_session_close(&worker->session);
}

static void *work(void *argument)
{
    struct worker *worker = argument;

    while (run.phase != PHASE_CALM) {
        take_step(worker);
        job_sleep(draw(1, run.phase == PHASE_TROUBLE ? worker->pause_ms : 3000) * MS);
        job_wait(nullptr, run.idle_until_us);
    }
    for (uint32_t n_failures = 0; n_failures == 0 || worker->has_failed; n_failures++) {
        if (n_failures > CALM_FAILURES_MAX)
            violation("progress", "#%u %s keeps failing in a healthy cluster: %s", worker->number,
                      worker->workload->name, worker->detail.text);
        job_sleep(n_failures * 5 * SECOND);
        take_step(worker);
    }
    apm2_session_close(&worker->session);
    return nullptr;
}

static const struct workload *find_workload(const struct workload *list, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp(list[i].name, name) == 0)
            return &list[i];
    return nullptr;
}

/* The threads that use libapm2 on one host share a process, apart from the observers. */
static const struct workload *workload_of(const struct line *line, bool *ret_has_own_process)
{
    const struct workload *found =
        strcmp(line->name, rivals.name) == 0
            ? &rivals
            : find_workload(etcd_workloads, N_ELEMENTS(etcd_workloads), line->name);

    *ret_has_own_process = true;
    if (found != nullptr) {
        run_require(found == &rivals ? run.has_rival_gateways : run.has_gateways, line, "gateways");
        return found;
    }
    found = find_workload(observers, N_ELEMENTS(observers), line->name);
    if (found != nullptr) {
        run_require(run.has_observations, line, "observations");
        return found;
    }
    *ret_has_own_process = false;
    found = find_workload(workloads, N_ELEMENTS(workloads), line->name);
    if (found == nullptr)
        found = find_workload(special_workloads, N_ELEMENTS(special_workloads), line->name);
    run_require(found != nullptr, line, "the name of a workload");
    run_require(found->step != step_random_events || run.has_lab, line, "that feature");
    run_require(found->step != step_etcd_shared_lock || run.has_gateways, line, "gateways");
    run_require(found->step != step_timed_file || run.has_observations, line, "observations");
    run_require(found->step != step_member || (run.has_lab && run.joint_space != KERNEL), line,
                "rivals");
    return found;
}

static void start_worker(const struct line *line)
{
    struct worker *worker = &workers[n_workers];
    bool has_own_process;
    uint32_t i = 0;

    while (i < run.n_users && strcmp(run.users[i].host->name, line->host) != 0)
        i++;
    run_require(i < run.n_users && n_workers < N_ELEMENTS(workers), line, "room on c1 to c4");
    struct host *host = run.users[i].host;
    *worker = (struct worker){.workload = workload_of(line, &has_own_process),
                              .user = &run.users[i],
                              .stream = script_stream_of(run.script, line),
                              .number = n_workers++,
                              .n_steps = worker->n_steps}; /* a restart repeats no nonce */
    if (programs[i] == nullptr)
        programs[i] = process_new(host);
    chance_use("client %s", worker->stream.text);
    worker->pause_ms = draw_scale(200, 3000);
    worker->job = job_start(has_own_process ? process_new(host) : programs[i], work, worker);
    trace("#%u on %s: %s, with pauses up to %u ms", worker->number, host->name, line->name,
          worker->pause_ms);
}

void workers_start(void)
{
    EACH_LINE (line, run.script)
        if (line->kind == LINE_CLIENT)
            start_worker(line);
}

void workers_kill(void)
{
    for (; n_workers > 0; n_workers--)
        process_end(workers[n_workers - 1].job->process, SIGKILL);
    memset(programs, 0, sizeof(programs));
}

void workers_start_again(void)
{
    if (n_workers == 0)
        workers_start();
}

void workers_finish(uint64_t until_us)
{
    for (uint32_t i = 0; i < n_workers; i++) {
        if (!workers[i].job->is_over)
            job_wait(workers[i].job, until_us);
        if (!workers[i].job->is_over)
            violation("progress", "#%u %s does not finish in a healthy cluster", i,
                      workers[i].workload->name);
    }
}

/* ---- the clients of a seed ---- */

static const char *draw_workload(const struct workload *list, size_t n)
{
    const char *chosen = nullptr;
    uint32_t total = 0;

    for (size_t i = 0; i < n; i++) {
        if (!run_allows(list[i].name))
            continue;
        total += list[i].weight;
        if (draw(1, total) <= list[i].weight)
            chosen = list[i].name;
    }
    if (chosen == nullptr)
        violation("the simulator", "--only names no workload");
    return chosen;
}

static void add_client(const char *workload, uint32_t user)
{
    script_add(run.script,
               line_of(LINE_CLIENT, workload, run.users[user % run.n_users].host->name, 0));
}

/* The first one always writes. A client of libapm2 leaves gaps between their revisions. */
static void draw_etcd_clients(void)
{
    const uint32_t last = run.n_users - 1;

    add_client(etcd_workloads[0].name, 0);
    for (uint32_t i = 1, n = draw(4, 7); i < n; i++)
        add_client(draw_workload(etcd_workloads, N_ELEMENTS(etcd_workloads)), i);
    for (uint32_t n = run.has_rival_gateways ? 2 : 0; n > 0; n--)
        add_client(rivals.name, last);
    if (run.only == nullptr && !run.raises_revisions && one_in(2))
        add_client(draw_workload(workloads, N_ELEMENTS(workloads)), last);
    for (uint32_t i = 0; run.has_shared_lock && i < 4; i++)
        add_client(i < 2 ? "shared_lock" : "etcd_shared_lock", i);
}

static void draw_library_clients(void)
{
    const uint32_t last = run.n_users - 1;

    for (uint32_t user = 0; user <= last; user++)
        for (uint32_t n = draw(1, run.has_observations ? 1 : WORKERS_OF_USER); n > 0; n--)
            add_client(draw_workload(workloads, N_ELEMENTS(workloads)), user);
    if (run.has_lab)
        add_client("random_events", last);
    if (run.has_lab && run.joint_space != KERNEL)
        add_client("member", last);
    if (run_draws("greedy_neighbour", run.has_observations ? 0 : 8))
        add_client("greedy_neighbour", last);
    if (run_draws("bulky_values", run.has_small_limits ? 0 : 8))
        add_client("bulky_values", last);
}

void workers_draw(void)
{
    chance_use("clients");
    if (run.has_gateways)
        draw_etcd_clients();
    else
        draw_library_clients();
    /* The last kind of observer comes two to four times. */
    for (uint32_t i = 0, n = run.has_observations ? draw(4, 6) : 0; i < n; i++)
        add_client(observers[least(i, N_ELEMENTS(observers) - 1)].name, i);
}
