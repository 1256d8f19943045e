/* Questions to each service, one after the other, round by round. */
#include "services/metrics-exporter/exporter.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/platform/metric/metric_changes.h"
#include "common/platform/os/beat.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/crash_count.h"
#include "common/platform/service/health_report.h"
#include "common/platform/service/verdict_json.h"
#include "common/pure/base/must.h"

/* ---- what the answers do ---- */

static char *service_args(struct poll *poll)
{
    return mem_printf("{\"metrics_since\":%" PRIu64 "}", metrics_loaded_serial(poll->mirror));
}

/* Consensus judges its own gauges. Of a service that is gone, only lasting metrics count. */
static void collect_reports(struct exporter *exporter)
{
    struct health_reports *all = &exporter->snapshot.reports;

    all->n = 0;
    for (enum sibling i = SIBLING_CONSENSUS + 1; i < SIBLINGS_ASKED; i++)
        if (exporter->snapshot.services[i].is_up || sibling_lasting_set(i) != 0)
            health_report_limits(all, exporter->polls[i].mirror);
    health_report_limits(all, exporter->env->metrics);
    disks_report(exporter, all);
    for (enum sibling i = SIBLING_CONSENSUS + 1; i < SIBLINGS_ASKED; i++) {
        const struct health_reports *own = &exporter->polls[i].reports;
        for (uint32_t at = 0; at < own->n && all->n < REPORTS_MAX; at++)
            all->list[all->n++] = own->list[at];
    }
}

static void take_service(struct poll *poll, const json_t *body)
{
    struct exporter *exporter = poll->exporter;

    snapshot_read_service(&exporter->snapshot.services[poll->which], body);
    metrics_load(poll->mirror, json_object_get(body, "metrics"));
    metrics_show(poll->mirror, ~UINT32_C(0));
    metric_set_at(exporter->env->metrics, METRIC_service_up, poll->which, 1);
    poll->heard_ms = clock_mono_ms();
    poll->reports.n = 0;
    reports_add_json(&poll->reports, json_object_get(body, "reports"),
                     sibling_table[poll->which].name);
    collect_reports(exporter);
}

static void take_validators(struct poll *poll, const json_t *body)
{
    poll->exporter->asked_ms = poll->exporter->round_ms;
    snapshot_read_validators(&poll->exporter->snapshot.consensus, body);
}

static void take_status(struct poll *poll, const json_t *body)
{
    snapshot_read_status(&poll->exporter->snapshot.consensus, body);
}

static void take_votes(struct poll *poll, const json_t *body)
{
    snapshot_read_votes(&poll->exporter->snapshot.consensus, body);
}

static void take_why(struct poll *poll, const json_t *body)
{
    snapshot_read_why(&poll->exporter->snapshot.consensus, body);
}

static void take_evidence(struct poll *poll, const json_t *body)
{
    snapshot_read_evidence(&poll->exporter->snapshot.evidence, body);
}

/* The list comes from the monitor's database, so it is requested only when there is something to
 * show. */
static bool has_evidence(const struct poll *poll)
{
    return metric_value(poll->mirror, METRIC_evidence_unacknowledged) > 0;
}

/* A service that restarts by its own plan, as for a new epoch, may be silent for this long. */
constexpr uint64_t PLANNED_SILENCE_MS = 15000;

/* A short silence is no trouble yet, because it may be a start or a restart. During a planned
 * restart, the service also need not be ready. */
static bool is_judged(const struct exporter *exporter, enum sibling which)
{
    const struct service_view *view = &exporter->snapshot.services[which];
    const uint64_t heard_ms = exporter->polls[which].heard_ms;
    const uint64_t silent_ms = clock_mono_ms() - (heard_ms != 0 ? heard_ms : exporter->started_ms);

    if (view->is_ready)
        return true;
    if (!view->is_up && silent_ms <= STALE_MS)
        return false;
    return silent_ms > PLANNED_SILENCE_MS ||
           !crash_count_is_restarting(exporter->env->run_dir, sibling_table[which].name);
}

/* Consensus reaches the verdict on the whole node, so it has to know of the other services. */
static char *siblings_json(const struct exporter *exporter)
{
    json_t *services = json_array();

    for (enum sibling i = 0; i < SIBLINGS_ASKED; i++) {
        const struct service_view *view = &exporter->snapshot.services[i];
        if (i == SIBLING_CONSENSUS || !is_judged(exporter, i))
            continue;
        json_array_append_new(services, json_pack("{s:s,s:b,s:b,s:s}", "name",
                                                  sibling_table[i].name, "up", view->is_up, "ready",
                                                  view->is_ready, "detail", view->detail));
    }
    json_t *report = json_pack("{s:o,s:o}", "services", services, "reports",
                               reports_to_json(&exporter->snapshot.reports));
    char *text = json_dumps(report, JSON_COMPACT);
    json_decref(report);
    return text;
}

/* An unchanged report is repeated this often, to show that the exporter is still there. */
constexpr unsigned REPORT_AGAIN_MS = 3000;

static bool is_report_due(const struct poll *poll)
{
    const struct exporter *exporter = poll->exporter;
    bool may_have_restarted =
        exporter->snapshot.services[SIBLING_CONSENSUS].uptime_ms <= REPORT_AGAIN_MS;

    if (exporter->reported_ms == 0 || may_have_restarted ||
        exporter->round_ms >= exporter->reported_ms + REPORT_AGAIN_MS)
        return true;
    char *report = siblings_json(exporter);
    bool has_changed =
        report == nullptr || exporter->report == nullptr || strcmp(report, exporter->report) != 0;
    free(report);
    return has_changed;
}

static char *report_args(struct poll *poll)
{
    struct exporter *exporter = poll->exporter;

    free(exporter->report);
    exporter->report = siblings_json(exporter);
    exporter->reported_ms = 0;
    return exporter->report != nullptr ? mem_strdup(exporter->report) : nullptr;
}

static void take_receipt(struct poll *poll, const json_t *body)
{
    verdict_from_json(body, &poll->exporter->snapshot.consensus.verdict);
    poll->exporter->reported_ms = poll->exporter->round_ms;
}

/* What only the snapshot shows: in each round while somebody looks at it. */
constexpr unsigned LOOKING_MS = 10000;
constexpr unsigned UNSEEN_MS = 30000;
/* The first look after a pause waits this long for fresh answers. */
constexpr unsigned FIRST_LOOK_MS = 500;

static bool is_looked_at(const struct exporter *exporter)
{
    return exporter->looked_ms != 0 && exporter->round_ms < exporter->looked_ms + LOOKING_MS;
}

static bool is_shown(const struct poll *poll)
{
    const struct exporter *exporter = poll->exporter;

    return is_looked_at(exporter) || !exporter->snapshot.consensus.is_known ||
           exporter->asked_ms == exporter->round_ms ||
           exporter->round_ms >= exporter->asked_ms + UNSEEN_MS;
}

/* Each service is first asked for its state. Services without further questions have one row. */
static const struct question {
    enum sibling which; /* SIBLINGS_N: everybody */
    const char *verb;
    const char *args_json;
    char *(*make_args)(struct poll *poll); /* instead; to be freed */
    void (*take)(struct poll *poll, const json_t *body);
    bool (*is_due)(const struct poll *poll); /* nullptr: in each round */
} questions[] = {
    {.which = SIBLINGS_N, .verb = "service", .make_args = service_args, .take = take_service},
    {.which = SIBLING_CONSENSUS,
     .verb = "siblings",
     .make_args = report_args,
     .take = take_receipt,
     .is_due = is_report_due},
    {.which = SIBLING_CONSENSUS, .verb = "validators", .take = take_validators, .is_due = is_shown},
    {.which = SIBLING_CONSENSUS,
     .verb = "status",
     .args_json = "{\"verbose\":true}",
     .take = take_status,
     .is_due = is_shown},
    {.which = SIBLING_CONSENSUS, .verb = "votes", .take = take_votes, .is_due = is_shown},
    {.which = SIBLING_CONSENSUS, .verb = "why", .take = take_why, .is_due = is_shown},
    {.which = SIBLING_BYZANTINE_MONITOR,
     .verb = "evidence_list",
     .args_json = "{\"limit\":32}",
     .take = take_evidence,
     .is_due = has_evidence},
};

/* ---- asking ---- */

static bool is_asked(const struct poll *poll, uint32_t i)
{
    const struct question *question = &questions[i];
    bool is_its_own = question->which == SIBLINGS_N || question->which == poll->which;

    return is_its_own && (question->is_due == nullptr || question->is_due(poll));
}

static void ask_from(struct poll *poll, uint32_t question)
{
    while (question < N_ELEMENTS(questions) && !is_asked(poll, question))
        question++;
    poll->question = question;
    if (question == N_ELEMENTS(questions))
        return;
    const struct question *next = &questions[question];
    char *made = next->make_args != nullptr ? next->make_args(poll) : nullptr;
    probe_query(&poll->probe, next->verb, made != nullptr ? made : next->args_json,
                clock_mono_ms());
    free(made);
}

static void forget(struct poll *poll)
{
    struct exporter *exporter = poll->exporter;
    struct service_view *view = &exporter->snapshot.services[poll->which];

    if (view->is_up)
        LOG_WARN("service_gone", F_STR("name", sibling_table[poll->which].name));
    view->is_up = false;
    view->is_ready = false;
    metrics_show(poll->mirror, view->was_up ? sibling_lasting_set(poll->which) : 0);
    metric_set_at(exporter->env->metrics, METRIC_service_up, poll->which, 0);
    if (poll->which == SIBLING_CONSENSUS)
        exporter->snapshot.consensus.is_known = false;
    poll->reports.n = 0;
    collect_reports(exporter);
}

static void answered(void *arg, enum apm_err err, const json_t *body)
{
    struct poll *poll = arg;
    bool was_up = poll->exporter->snapshot.services[poll->which].is_up;
    bool is_stale = poll->heard_ms == 0 || clock_mono_ms() - poll->heard_ms > STALE_MS;

    if (err == APM_OK) {
        questions[poll->question].take(poll, body);
        if (!was_up)
            LOG_INFO("service_here", F_STR("name", sibling_table[poll->which].name));
    }
    /* One slow answer is no absence, but a closed socket is. */
    if (err == APM_ERR_UNREACHABLE || (err == APM_ERR_TIMED_OUT && is_stale))
        forget(poll);
    if (err != APM_ERR_UNREACHABLE && err != APM_ERR_TIMED_OUT)
        ask_from(poll, poll->question + 1);
}

static void ask_and_wait(struct poll *poll, const struct question *question, uint64_t timeout_ms)
{
    const struct admin_question asked = {poll->exporter->env->run_dir,
                                         sibling_table[poll->which].process, question->verb,
                                         question->args_json, timeout_ms};
    struct buf text;

    buf_init(&text, JSON_BYTES_MAX);
    json_t *body = admin_ask(&asked, &text) == APM_OK
                       ? json_loadb((const char *)text.data, text.size, 0, nullptr)
                       : nullptr;
    if (body != nullptr)
        question->take(poll, body);
    json_decref(body);
    buf_release(&text);
}

void polls_note_look(struct exporter *exporter)
{
    uint64_t now_ms = clock_mono_ms(), until_ms = now_ms + FIRST_LOOK_MS;
    bool is_old = !is_looked_at(exporter) && exporter->snapshot.services[SIBLING_CONSENSUS].is_up;

    for (size_t i = 0; is_old && i < N_ELEMENTS(questions) && now_ms < until_ms; i++) {
        if (questions[i].is_due == is_shown)
            ask_and_wait(&exporter->polls[questions[i].which], &questions[i], until_ms - now_ms);
        now_ms = clock_mono_ms();
    }
    exporter->looked_ms = now_ms;
}

/* ---- history ---- */

static uint64_t count(const struct metrics *metrics, enum metric metric, enum metric_label label)
{
    return metric_count(metrics, metric, label);
}

static void sample_consensus(const struct metrics *mirror, struct history_sample *sample)
{
    sample->commits = (uint64_t)metric_value(mirror, METRIC_height);
    sample->failed = count(mirror, METRIC_proposals_total, LABEL_rejected) +
                     count(mirror, METRIC_proposals_total, LABEL_timeout);
    sample->elections = count(mirror, METRIC_leader_elections_total, LABEL_timeout) +
                        count(mirror, METRIC_leader_elections_total, LABEL_crash);
    metric_buckets(mirror, METRIC_finalization_latency, sample->latency);
}

#define VALUE_OF_LABEL(value) LABEL_##value,
static uint64_t count_conflicts(const struct metrics *mirror)
{
    static const enum metric_label kinds[] = {VALUES_resolution(VALUE_OF_LABEL)};
    uint64_t n = 0;

    for (size_t i = 0; i < N_ELEMENTS(kinds); i++)
        n += count(mirror, METRIC_conflicts_total, kinds[i]);
    return n;
}

/* A service that is gone keeps its last counts, so that no count seems to grow. */
static void sample(struct exporter *exporter, uint64_t now_ms)
{
    struct history_sample sample = {.commits = 0};

    if (!exporter->snapshot.services[SIBLING_CONSENSUS].is_up)
        return;
    sample_consensus(exporter->polls[SIBLING_CONSENSUS].mirror, &sample);
    sample.conflicts = count_conflicts(exporter->polls[SIBLING_ANTI_ENTROPY].mirror);
    history_add(&exporter->history, &sample, now_ms);
}

/* ---- rounds ---- */

static uint64_t next_round_ms(const struct exporter *exporter)
{
    return beat_next_ms(exporter->env->node, exporter->round_ms,
                        conf_ms(exporter->env->conf, SETTING_poll_interval));
}

/* A service still busy with the last round sits this one out. */
void polls_turn(struct exporter *exporter, uint64_t now_ms)
{
    for (enum sibling i = 0; i < SIBLINGS_ASKED; i++)
        probe_turn(&exporter->polls[i].probe, now_ms);
    if (exporter->round_ms != 0 && now_ms < next_round_ms(exporter))
        return;
    sample(exporter, now_ms);
    exporter->round_ms = now_ms;
    for (enum sibling i = 0; i < SIBLINGS_ASKED; i++)
        if (!probe_is_asking(&exporter->polls[i].probe))
            ask_from(&exporter->polls[i], 0);
}

uint64_t polls_deadline_ms(const struct exporter *exporter)
{
    uint64_t first = next_round_ms(exporter);

    for (enum sibling i = 0; i < SIBLINGS_ASKED; i++) {
        uint64_t deadline = probe_deadline_ms(&exporter->polls[i].probe);
        first = deadline < first ? deadline : first;
    }
    return first;
}

static enum apm_err start_one(struct exporter *exporter, enum sibling which)
{
    struct poll *poll = &exporter->polls[which];
    const struct sibling_row *row = &sibling_table[which];
    const struct probe_config config = {.zmq = exporter->env->zmq,
                                        .loop = exporter->env->loop,
                                        .run_dir = exporter->env->run_dir,
                                        .service = row->process,
                                        .answered = answered,
                                        .arg = poll};

    poll->exporter = exporter;
    poll->which = which;
    poll->mirror = metrics_new(&(struct metric_owner){
        .sets = row->set, .node = exporter->env->node, .service = row->name});
    metrics_show(poll->mirror, 0); /* nothing was heard yet */
    return probe_init(&poll->probe, &config);
}

enum apm_err polls_start(struct exporter *exporter)
{
    enum apm_err err = APM_OK;

    for (enum sibling i = 0; i < SIBLINGS_ASKED && err == APM_OK; i++)
        err = start_one(exporter, i);
    return err;
}

void polls_stop(struct exporter *exporter)
{
    for (enum sibling i = 0; i < SIBLINGS_ASKED; i++) {
        probe_release(&exporter->polls[i].probe);
        metrics_destroy(&exporter->polls[i].mirror);
    }
    free(exporter->report);
    exporter->report = nullptr;
}
