#include "services/gateway/server/server.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/gateway/server/answer.h"
#include "services/gateway/server/callers.h"
#include "services/gateway/server/connections.h"
#include "services/gateway/server/exchange_life.h"
#include "services/gateway/server/listeners.h"
#include "services/gateway/server/probe.h"
#include "services/gateway/server/renewal.h"
#include "services/gateway/server/request.h"
#include "services/gateway/server/timers.h"
#include "services/gateway/server/caller_session.h"
#include "services/gateway/server/token_check.h"

constexpr unsigned TIMERS_SLICE_US = 1000;
constexpr unsigned TEND_MS = 250;
/* Enough for a call. A wait for a lease may take hours, and goes on at another gateway. */
constexpr unsigned DRAIN_PATIENCE_MS = 2000;
constexpr unsigned TRIM_AFTER_CONNECTIONS = 256;

/* ---- settings ---- */

static enum apm_err read_urls(const struct conf *conf, struct urls *ret_urls,
                              struct error_detail *ret_detail)
{
    struct error_detail detail = {""};

    if (urls_read(conf_str(conf, SETTING_gateway_urls), ret_urls, &detail) != APM_OK)
        return explain(ret_detail, APM_ERR_CONFIG, "gateway_urls: %s", detail.text);
    return APM_OK;
}

/* Changes nothing unless all is sound. */
static enum apm_err apply_settings(struct server *server, struct error_detail *ret_detail)
{
    const struct conf *conf = server->env->conf;
    struct urls urls = {0};

    enum apm_err err = read_urls(conf, &urls, ret_detail);
    if (err == APM_OK && listeners_use_tls(&server->listeners))
        err = renewal_load(server, ret_detail);
    if (err != APM_OK)
        return err;
    server->urls = urls;
    for (uint32_t i = 0; i < urls.n; i++) {
        url_print(&urls.list[i], server->url_texts[i]);
        server->url_list[i] = server->url_texts[i];
    }
    server->url_list[urls.n] = nullptr;
    server->limits = (struct server_limits){
        .timeout_ms = conf_ms(conf, SETTING_gateway_timeout),
        .is_timeout_default = strcmp(conf_origin(conf, SETTING_gateway_timeout), "default") == 0,
        .flow.n_requests = conf_u64(conf, SETTING_gateway_caller_requests),
        .n_watches = conf_u64(conf, SETTING_gateway_caller_watches),
        .flow.rate = conf_u64(conf, SETTING_gateway_caller_rate),
        .flow.n_bytes = conf_bytes(conf, SETTING_gateway_caller_memory),
    };
    return APM_OK;
}

void server_reload(void *state)
{
    struct error_detail detail = {""};

    if (apply_settings(state, &detail) != APM_OK)
        LOG_ERROR("reload_refused", F_STR("detail", detail.text),
                  F_STR("hint", "the gateway's old settings and certificate stay in force"));
}

/* ---- turns ---- */

static void trim_after_crowd(struct server *server)
{
    uint64_t n = connections_count(&server->connections);

    if (n + TRIM_AFTER_CONNECTIONS <= server->n_connections_peak)
        heap_trim_begin(&server->trim);
    else if (n <= server->n_connections_peak)
        return;
    server->n_connections_peak = n;
}

static void set_gauges(struct server *server)
{
    struct metrics *metrics = server->env->metrics;
    uint64_t n_callers = 0, n_requests = 0, n_watches = 0;

    for (uint32_t i = 0; i < server->callers.n; i++) {
        n_callers += server->callers.list[i]->is_usable;
        n_requests += server->callers.list[i]->flow.n_requests;
        n_watches += server->callers.list[i]->n_watches;
    }
    metric_set(metrics, METRIC_gateway_ready, server->probe.is_ok);
    metric_set(metrics, METRIC_etcd_has_leader, !server->probe.lacks_quorum);
    metric_set(metrics, METRIC_gateway_callers, (double)n_callers);
    metric_set(metrics, METRIC_gateway_requests, (double)n_requests);
    metric_set(metrics, METRIC_gateway_watches, (double)n_watches);
    metric_set(metrics, METRIC_gateway_connections,
               (double)connections_count(&server->connections));
}

/* A mirror has to be there before its caller's first request. After a failure, that request tries
 * again. */
static void preconnect(struct server *server)
{
    struct apm2_error_detail why;

    if (conf_bytes(server->env->conf, SETTING_gateway_mirror_memory) == 0)
        return;
    for (uint32_t i = 0; i < server->callers.n; i++) {
        struct caller *caller = server->callers.list[i];
        if (caller->is_usable && !caller->was_preconnected)
            (void)caller_connect(caller, &why);
        caller->was_preconnected = true;
    }
}

static void tend(void *state)
{
    struct server *server = state;

    preconnect(server);
    tokens_turn(server);
    probe_tend(&server->probe);
    server->has_loaded = true;
    for (size_t i = 0; server->apis[i] != nullptr; i++)
        if (server->apis[i]->tend != nullptr)
            server->has_loaded &= server->apis[i]->tend(server->api_states[i], server->env);
    set_gauges(server);
    trim_after_crowd(server);
    timer_set(&server->tending, server, TEND_MS, tend, server);
}

static void timers_turn(struct server *server, uint64_t now_ms)
{
    uint64_t until_us = clock_mono_us() + TIMERS_SLICE_US;
    struct heap_timer *alarm;

    while (clock_mono_us() < until_us &&
           (alarm = timer_heap_take(&server->agenda, now_ms)) != nullptr) {
        struct timer *timer = OWNER_OF(alarm, struct timer, alarm);
        timer->fire(timer->state);
        exchanges_release(server);
    }
}

/* The sockets come first, so that a request that has arrived is not taken for a slow one. */
void server_turn(void *state, uint64_t now_ms)
{
    struct server *server = state;

    connections_turn(&server->connections);
    requests_turn(server);
    timers_turn(server, now_ms);
    heap_trim_turn(&server->trim, now_ms);
}

uint64_t server_deadline_ms(void *state)
{
    const struct server *server = state;

    if (connections_are_due(&server->connections))
        return 0;
    const uint64_t timer_ms = timer_heap_next_ms(&server->agenda),
                   request_ms = requests_deadline_ms(server);
    return timer_ms < request_ms ? timer_ms : request_ms;
}

void server_health(void *state, struct health *health)
{
    const struct server *server = state;

    probe_report(&server->probe, health);
    renewal_report(server, health);
    health_add(health, "mirrors", server->has_loaded, "%s",
               server->has_loaded ? "loaded" : "not loaded yet; the log shows the progress");
}

/* ---- start and stop ---- */

static void warn_if_node_unknown(const struct server *server)
{
    for (uint32_t i = 0; i < apm2_cluster_n_nodes(server->cluster); i++)
        if (strcmp(apm2_cluster_node(server->cluster, i), server->env->node) == 0)
            return;
    LOG_WARN("node_unknown",
             F_STR("hint", "no known validator has this name, so another is asked first: "
                           "check the setting node"));
}

static enum apm_err open_cluster(struct server *server, struct error_detail *ret_detail)
{
    struct apm2_error_detail why;

    server->genesis = mem_strdup(conf_str(server->env->conf, SETTING_genesis));
    if (server->genesis[0] == 0)
        return explain(ret_detail, APM_ERR_CONFIG, "set genesis to the cluster's genesis file");
    if (!apm2_cluster_open(server->genesis, &server->cluster, &why))
        return explain(ret_detail, APM_ERR_GENESIS, "%.255s", why.text);
    warn_if_node_unknown(server);
    return APM_OK;
}

enum apm_err server_start(struct server *server, struct service_env *env,
                          const struct api *const *apis)
{
    struct error_detail detail = {""};

    server->env = env;
    server->apis = apis;
    for (size_t i = 0; apis[i] != nullptr; i++)
        server->api_states[i] = mem_new(1, apis[i]->state_size + 1);
    enum apm_err err =
        listeners_read(conf_str(env->conf, SETTING_gateway_listen), &server->listeners, &detail);
    if (err == APM_OK)
        err = apply_settings(server, &detail);
    if (err == APM_OK)
        err = open_cluster(server, &detail);
    if (err == APM_OK)
        err = callers_start(server, conf_str(env->conf, SETTING_gateway_callers), &detail);
    if (err == APM_OK)
        err = connections_start(server, &detail);
    if (err == APM_OK)
        err = listeners_open(server, &detail);
    if (err != APM_OK) {
        LOG_ERROR("cannot_start", F_ERR(err), F_STR("detail", detail.text));
        return err;
    }
    probe_start(&server->probe, server);
    tend(server);
    return APM_OK;
}

static void interrupt(struct server *server, bool only_streams)
{
    for (uint32_t i = 0; i < server->callers.n; i++) {
        const struct list *exchanges = &server->callers.list[i]->exchanges;
        for (struct list_link *link = exchanges->first; link != nullptr; link = link->next) {
            struct exchange *exchange = OWNER_OF(link, struct exchange, of_caller);
            if (exchange->is_stream ? !exchange->is_over
                                    : !only_streams || exchange->in_queue.list != nullptr)
                exchange_interrupt(exchange);
        }
    }
    exchanges_release(server);
}

static void lose_patience(void *server)
{
    interrupt(server, false);
}

bool server_drain(void *state)
{
    struct server *server = state;

    if (!server->is_draining) {
        server->is_draining = true;
        listeners_close(&server->listeners);
        connections_drain(&server->connections);
        interrupt(server, true);
        timer_set(&server->patience, server, DRAIN_PATIENCE_MS, lose_patience, server);
    }
    return server->connections.n[RANK_IN_USE] == 0;
}

void server_stop(void *state)
{
    struct server *server = state;

    server->is_draining = true;
    listeners_close(&server->listeners);
    probe_stop(&server->probe);
    connections_stop(server);
    callers_stop(server);
    for (size_t i = 0; i < APIS_MAX; i++)
        free(server->api_states[i]);
    timer_heap_release(&server->agenda);
    tls_unref(&server->tls);
    apm2_cluster_close(&server->cluster);
    free(server->genesis);
}
