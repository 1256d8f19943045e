#include "common/platform/service/service_health.h"
#include "common/platform/metric/metric_changes.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/supervisor.h"
#include "common/platform/service/admin_json.h"
#include "common/platform/service/health_report.h"
#include "common/pure/base/must.h"
#include "common/platform/service/confinement.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

constexpr unsigned STATUS_UNAVAILABLE = 503;
constexpr int PERIOD_DEFAULT_S = 60;

void health_add(struct health *health, const char *name, bool is_ok, const char *format, ...)
{
    MUST(health->n < HEALTH_CHECKS_MAX);
    struct health_check *check = &health->check[health->n];
    health->n++;
    check->is_ok = is_ok;
    (void)snprintf(check->name, sizeof(check->name), "%s", name);

    va_list args;
    va_start(args, format);
    (void)vsnprintf(check->detail, sizeof(check->detail), format, args);
    va_end(args);
}

static bool health_is_ok(const struct health *health)
{
    for (size_t i = 0; i < health->n; i++) {
        if (!health->check[i].is_ok) {
            return false;
        }
    }
    return true;
}

static void answer_livez(void *arg, const struct http_request *, struct http_answer *answer)
{
    const struct service_health *health = arg;
    bool is_live = health->busy_with[0] != 0 ||
                   clock_mono_ms() - loop_turned_ms(health->env->loop) < LIVE_WITHIN_MS;
    answer->status = is_live ? answer->status : STATUS_UNAVAILABLE;
    buf_text(&answer->body, is_live ? "ok\n" : "the event loop is stuck\n");
}

/* Whether `name` stands in the comma-separated list. */
static bool is_listed(const char *list, const char *name)
{
    size_t length = strlen(name);
    while (*list != 0) {
        size_t size = strcspn(list, ",");
        if (size == length && memcmp(list, name, size) == 0) {
            return true;
        }
        list += size + (list[size] == ',' ? 1 : 0);
    }
    return false;
}

static void collect(const struct service_health *health, struct health *ret_checks)
{
    *ret_checks = (struct health){0};
    if (health->is_draining) {
        health_add(ret_checks, "serving", false, "draining: a stop was requested");
    }
    if (health->busy_with[0] != 0) {
        health_add(ret_checks, "responsive", false, "%s", health->busy_with);
    } else if (health->service->health != nullptr) {
        health->service->health(health->state, ret_checks);
    }
}

static const struct health_check *first_failing(const struct health *checks)
{
    size_t i = 0;
    while (i < checks->n && checks->check[i].is_ok) {
        i++;
    }
    return i < checks->n ? &checks->check[i] : nullptr;
}

void service_health_say(struct service_health *health, uint64_t now_ms)
{
    struct health checks;
    collect(health, &checks);
    const struct health_check *failing = first_failing(&checks);
    if (failing == nullptr) {
        if (health->has_said_unready) {
            LOG_INFO("ready_again", F_U64("after_ms", now_ms - health->unready_ms));
            service_status("ready again");
        }
        health->was_ready = true;
        health->has_said_unready = false;
        health->unready_ms = 0;
    } else if (health->unready_ms == 0) {
        health->unready_ms = now_ms;
    } else if (!health->is_draining && now_ms - health->unready_ms >= UNREADY_SAID_MS) {
        if (!health->has_said_unready)
            LOG_WARN("not_ready", F_STR("check", failing->name), F_STR("detail", failing->detail));
        health->has_said_unready = true;
        /* Each time: what is wrong may have changed. */
        (void)supervisor_tell("STATUS=not ready: %s: %s", failing->name, failing->detail);
    }
}

bool service_health_has_run_dir(const struct service_health *health)
{
    if (!lock_is_gone(&health->env->lock)) {
        return true;
    }
    LOG_ERROR("run_dir_gone", F_STR("run_dir", health->env->run_dir),
              F_STR("hint", "somebody deleted it: this service has to start again"));
    return false;
}

static void answer_readyz(void *arg, const struct http_request *request, struct http_answer *answer)
{
    struct health checks;
    collect(arg, &checks);
    bool is_ready = true;
    for (size_t i = 0; i < checks.n; i++) {
        const struct health_check *check = &checks.check[i];
        bool is_excluded = is_listed(request->exclude, check->name);
        is_ready = is_ready && (check->is_ok || is_excluded);
        if (request->verbose || (!check->is_ok && !is_excluded)) {
            buf_printf(&answer->body, "[%c] %s: %s%s\n", check->is_ok ? '+' : '-', check->name,
                       check->detail, is_excluded ? " (excluded)" : "");
        }
    }
    buf_text(&answer->body, is_ready ? "ready\n" : "not ready\n");
    answer->status = is_ready ? answer->status : STATUS_UNAVAILABLE;
}

static void answer_metrics(void *arg, const struct http_request *request,
                           struct http_answer *answer)
{
    const struct service_health *health = arg;
    enum metric_format format = metric_format_wanted(request->accept);
    answer->content_type = metric_content_type(format);
    metrics_print(health->env->metrics, format, &answer->body);
}

const struct http_route *service_health_routes(void)
{
    static const struct http_route routes[] = {{"/livez", answer_livez},
                                               {"/readyz", answer_readyz},
                                               {"/metrics", answer_metrics},
                                               {nullptr, nullptr}};
    return routes;
}

static void put_text(struct buf *json, const char *name, const char *text)
{
    buf_printf(json, "\"%s\":", name);
    buf_json_string(json, log_text(text));
}

static void put_checks(struct buf *json, const struct health *checks)
{
    buf_text(json, "\"checks\":[");
    for (size_t i = 0; i < checks->n; i++) {
        const struct health_check *check = &checks->check[i];
        buf_text(json, i > 0 ? ",{" : "{");
        put_text(json, "name", check->name);
        buf_printf(json, ",\"ok\":%s,", check->is_ok ? "true" : "false");
        put_text(json, "detail", check->detail);
        buf_char(json, '}');
    }
    buf_char(json, ']');
}

static void put_metrics(struct buf *json, struct metrics *metrics, struct span args_json)
{
    json_t *args = admin_args(args_json);
    const json_t *since = json_object_get(args, "metrics_since");

    buf_text(json, "\"metrics\":");
    if (json_is_integer(since))
        metrics_dump_changes(metrics, (uint64_t)json_integer_value(since), json);
    else
        metrics_dump(metrics, json);
    json_decref(args);
}

static void put_reports(struct buf *json, const struct service_health *health)
{
    struct health_reports reports;

    reports.n = 0;
    if (health->service->report != nullptr)
        health->service->report(health->state, &reports);
    if (reports.n == 0)
        return;
    json_t *list = reports_to_json(&reports);
    char *text = json_dumps(list, JSON_COMPACT);
    if (text != nullptr)
        buf_printf(json, ",\"reports\":%s", text);
    free(text);
    json_decref(list);
}

static enum apm_err query_service(void *state, struct span args_json, struct buf *ret_body)
{
    const struct service_health *health = state;
    struct health checks;
    collect(health, &checks);
    buf_char(ret_body, '{');
    put_text(ret_body, "service", service_short_name(health->service));
    buf_char(ret_body, ',');
    put_text(ret_body, "node", health->env->node);
    buf_char(ret_body, ',');
    put_text(ret_body, "version", APM2_VERSION);
    buf_printf(ret_body, ",\"pid\":%d,\"uptime_ms\":%" PRIu64 ",\"draining\":%s,\"ready\":%s,",
               (int)getpid(), clock_mono_ms() - health->started_ms,
               health->is_draining ? "true" : "false", health_is_ok(&checks) ? "true" : "false");
    put_checks(ret_body, &checks);
    put_reports(ret_body, health);
    buf_char(ret_body, ',');
    put_metrics(ret_body, health->env->metrics, args_json);
    buf_char(ret_body, '}');
    return APM_OK;
}

static enum apm_err query_metrics(void *state, struct span args_json, struct buf *ret_body)
{
    const struct service_health *health = state;
    json_t *args = admin_args(args_json);
    json_int_t period_s = json_integer_value(json_object_get(args, "period_s"));

    json_decref(args);
    if (period_s < 1 || period_s > METRIC_WINDOW_S) {
        period_s = period_s < 1 ? PERIOD_DEFAULT_S : METRIC_WINDOW_S;
    }
    metrics_json(health->env->metrics, (uint32_t)period_s, ret_body);
    return APM_OK;
}

static enum apm_err query_confinement(void *state, struct span, struct buf *ret_body)
{
    const struct service_health *health = state;

    confinement_describe(health->env->conf, ret_body);
    return APM_OK;
}

const struct admin_query *service_health_queries(void)
{
    static const struct admin_query queries[] = {
        {"service", "readiness and all counters", query_service, nullptr},
        {"metrics", "counts and latencies of the last minutes", query_metrics, nullptr},
        {"confinement", "access to the signing key, and the memory limit", query_confinement,
         nullptr},
        {nullptr, nullptr, nullptr, nullptr}};
    return queries;
}
