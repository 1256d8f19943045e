/*
 * etcd's checks of health over HTTP and gRPC, and its metrics.
 *
 * An alarm belongs to one caller, and shows only to that caller. Unlike in etcd it fails no check:
 * a load balancer would take away every gateway, although reads, leases and deletes still work.
 */
#include "services/gateway/etcd/calls/etcd_handlers.h"
#include "services/gateway/etcd/request/etcd_request.h"

constexpr unsigned WATCH_MS = 500;
constexpr unsigned REPORT_BYTES_MAX = 1024;
constexpr unsigned GRPC_NOT_FOUND = 5;

/* ---- HTTP ---- */

static const char *parameter(const struct exchange *exchange, const char *name)
{
    const char *value = json_string_value(json_object_get(exchange_query(exchange), name));

    return value != nullptr ? value : "";
}

static bool is_excluded(const struct exchange *exchange, const char *check)
{
    return strstr(parameter(exchange, "exclude"), check) != nullptr;
}

static void answer_health(struct exchange *exchange)
{
    const struct etcd_memory *memory = exchange_caller_state(exchange);
    const bool has_alarm =
        memory != nullptr && etcd_memory_has_alarm(memory) && !is_excluded(exchange, "NOSPACE");
    const bool is_healthy =
        exchange_is_ready(exchange) || strcmp(parameter(exchange, "serializable"), "true") == 0;

    exchange_answer(exchange, is_healthy ? 200 : 503,
                    json_pack("{s:s, s:s*, s:s*}", "health", is_healthy ? "true" : "false",
                              "reason", is_healthy ? nullptr : "RAFT NO LEADER", "alarm",
                              has_alarm ? "NOSPACE" : nullptr));
}

struct health_job {
    struct etcd_request request;
    struct etcd_wait survey;
};

static void release_health(void *state)
{
    struct health_job *job = state;

    etcd_wait_cancel(&job->survey);
    etcd_request_release(&job->request);
}

static void on_surveyed(void *exchange, const struct etcd_error *)
{
    answer_health(exchange);
}

void etcd_health(struct exchange *exchange)
{
    if (exchange_caller_state(exchange) == nullptr || is_excluded(exchange, "NOSPACE")) {
        answer_health(exchange);
        return;
    }
    struct health_job *job = exchange_keep(exchange, sizeof(*job), release_health);
    etcd_request_begin(&job->request, exchange);
    job->survey = (struct etcd_wait){.done = on_surveyed, .state = exchange};
    etcd_request_survey(&job->request, &job->survey, false);
}

struct check {
    const char *name;
    const char *failure; /* nullptr: it passes */
};

/* A route with data names one check in its path. */
static void report(struct exchange *exchange, const struct check *checks, size_t n)
{
    const char *only =
        exchange_route(exchange)->data != nullptr ? exchange_argument(exchange, 0) : nullptr;
    unsigned status = 200;
    struct buf text;

    buf_init(&text, REPORT_BYTES_MAX);
    for (const struct check *check = checks; check < checks + n; check++) {
        if (only != nullptr ? strcmp(only, check->name) != 0 : is_excluded(exchange, check->name))
            continue;
        if (check->failure != nullptr) {
            status = 503;
            buf_printf(&text, "[-]%s failed: %s\n", check->name, check->failure);
        } else {
            buf_printf(&text, "[+]%s ok\n", check->name);
        }
    }
    if (only != nullptr && text.size == 0) {
        status = 404;
        buf_text(&text, "there is no such check\n");
    } else if (status == 200) {
        if (json_object_get(exchange_query(exchange), "verbose") == nullptr)
            buf_clear(&text);
        buf_text(&text, "ok\n");
    }
    exchange_answer_bytes(exchange, status, "text/plain; charset=utf-8", buf_span(&text));
    buf_release(&text);
}

/* The loop that serves reads has just served this request. */
void etcd_health_live(struct exchange *exchange)
{
    report(exchange, &(struct check){"serializable_read", nullptr}, 1);
}

void etcd_health_ready(struct exchange *exchange)
{
    const struct check checks[] = {
        {"serializable_read",
         exchange_has_loaded(exchange) ? nullptr : "the mirrors are not loaded yet"},
        {"linearizable_read", exchange_is_ready(exchange) ? nullptr : "too few validators answer"},
    };

    report(exchange, checks, N_ELEMENTS(checks));
}

void etcd_health_metrics(struct exchange *exchange)
{
    const char *accept = exchange_header(exchange, "Accept");
    const enum metric_format format = metric_format_wanted(accept != nullptr ? accept : "");
    struct buf text;

    buf_init(&text, METRIC_TEXT_BYTES_MAX);
    metrics_print(caller_env(exchange_caller(exchange))->metrics, format, &text);
    exchange_answer_bytes(exchange, 200, metric_content_type(format), buf_span(&text));
    buf_release(&text);
}

/* ---- gRPC ---- */

struct job {
    struct etcd_request request;
    bool is_known; /* only the server as a whole has a status */
    Etcd__HealthResponse told;
    struct timer look;
};

static void release(void *state)
{
    struct job *job = state;

    timer_cancel(&job->look);
    etcd_request_release(&job->request);
}

static struct job *begin(struct exchange *exchange)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    etcd_request_begin(&job->request, exchange);
    const Etcd__HealthRequest *asked =
        etcd_request_read(&job->request, &etcd__health_request__descriptor);
    if (asked == nullptr)
        return nullptr;
    job->is_known = asked->service[0] == 0;
    etcd__health_response__init(&job->told);
    return job;
}

/* As on etcd, an outage does not count: a client that checks would stop its serializable reads. */
static void tell_if_new(struct job *job)
{
    struct exchange *exchange = job->request.exchange;
    const Etcd__HealthResponse__Status status =
        !job->is_known                  ? ETCD__HEALTH_RESPONSE__STATUS__SERVICE_UNKNOWN
        : exchange_has_loaded(exchange) ? ETCD__HEALTH_RESPONSE__STATUS__SERVING
                                        : ETCD__HEALTH_RESPONSE__STATUS__NOT_SERVING;

    if (status == job->told.status)
        return;
    job->told.status = status;
    uint8_t *out =
        exchange_add_message(exchange, etcd__health_response__get_packed_size(&job->told));
    if (out != nullptr)
        (void)etcd__health_response__pack(&job->told, out);
}

void etcd_health_check(struct exchange *exchange)
{
    struct job *job = begin(exchange);

    if (job != nullptr && job->is_known) {
        tell_if_new(job);
        etcd_request_end_stream(&job->request);
    } else if (job != nullptr) {
        exchange_end_call(exchange, GRPC_NOT_FOUND, "unknown service");
    }
}

static void look(void *state)
{
    struct job *job = state;

    tell_if_new(job);
    if (!exchange_has_loaded(job->request.exchange))
        timer_start_for(&job->look, job->request.exchange, WATCH_MS, look, job);
}

void etcd_health_watch(struct exchange *exchange)
{
    struct job *job = begin(exchange);

    if (job != nullptr &&
        exchange_begin_stream(exchange, &(struct stream_options){
                                            .is_not_watch = exchange_caller(exchange) == nullptr}))
        look(job);
}
