#include "services/gateway/server/renewal.h"

#include <stdio.h>
#include <sys/stat.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/quantity.h"
#include "services/gateway/server/listeners.h"
#include "services/gateway/server/server_state.h"
#include "services/gateway/server/timers.h"

constexpr unsigned POLL_MS = 1000;

static struct renewal_stamp stamp_now(const struct conf *conf)
{
    const enum setting paths[] = {SETTING_gateway_tls_certificate, SETTING_gateway_tls_key};
    struct renewal_stamp stamp = {0};
    struct stat status;

    for (size_t i = 0; i < N_ELEMENTS(paths); i++) {
        if (stat(conf_str(conf, paths[i]), &status) != 0)
            continue;
        stamp.files[i].inode = status.st_ino;
        stamp.files[i].size = (uint64_t)status.st_size;
        stamp.files[i].changed_ns =
            (uint64_t)status.st_ctim.tv_sec * 1000000000u + (uint64_t)status.st_ctim.tv_nsec;
    }
    return stamp;
}

static struct duration_text span_text(int64_t span_s)
{
    return duration_roughly(1000 * (uint64_t)span_s);
}

static bool is_in_date(const struct tls *tls, struct error_detail *ret_state)
{
    int64_t now_s = (int64_t)(clock_wall_ms() / 1000);
    int64_t early_s = tls_start_s(tls) - now_s, left_s = tls_expiry_s(tls) - now_s;
    char *text = ret_state->text;

    if (left_s < 0)
        (void)snprintf(text, sizeof(ret_state->text),
                       "it expired %s ago, so callers refuse it: replace its files",
                       span_text(-left_s).text);
    else if (early_s > 0)
        (void)snprintf(text, sizeof(ret_state->text),
                       "it is not valid for another %s, so callers refuse it: check the clock",
                       span_text(early_s).text);
    else
        (void)snprintf(text, sizeof(ret_state->text), "valid for another %s",
                       span_text(left_s).text);
    return left_s >= 0 && early_s <= 0;
}

static void warn_if_out_of_date(struct server *server)
{
    struct error_detail state;

    if (server->tls == nullptr || server->renewal.has_warned || is_in_date(server->tls, &state))
        return;
    server->renewal.has_warned = true;
    LOG_WARN("certificate_out_of_date",
             F_STR("path", conf_str(server->env->conf, SETTING_gateway_tls_certificate)),
             F_STR("hint", state.text));
}

void renewal_report(const struct server *server, struct health *health)
{
    struct error_detail state;

    if (server->tls == nullptr)
        return;
    bool is_ok = is_in_date(server->tls, &state) || !listeners_use_only_tls(&server->listeners);
    health_add(health, "certificate", is_ok, "%s", state.text);
}

/* The files must rest for one poll, or a chain could be read while it is half written. */
static void poll_files(void *state)
{
    struct server *server = state;
    struct renewal *renewal = &server->renewal;
    const struct renewal_stamp now = stamp_now(server->env->conf);
    bool is_at_rest = memcmp(&now, &renewal->seen, sizeof(now)) == 0;
    struct error_detail detail = {""};

    warn_if_out_of_date(server);
    renewal->seen = now;
    if (!is_at_rest || memcmp(&now, &renewal->tried, sizeof(now)) == 0)
        timer_set(&renewal->timer, server, POLL_MS, poll_files, server);
    else if (renewal_load(server, &detail) == APM_OK)
        LOG_INFO("certificate_renewed");
    else
        LOG_ERROR("certificate_refused", F_STR("detail", detail.text),
                  F_STR("hint", "the old certificate stays in use until the files are corrected"));
}

enum apm_err renewal_load(struct server *server, struct error_detail *ret_detail)
{
    const struct conf *conf = server->env->conf;
    struct tls *tls = nullptr;

    server->renewal.tried = stamp_now(conf);
    timer_set(&server->renewal.timer, server, POLL_MS, poll_files, server);
    enum apm_err err = tls_read(conf_str(conf, SETTING_gateway_tls_certificate),
                                conf_str(conf, SETTING_gateway_tls_key), &tls, ret_detail);
    if (err != APM_OK)
        return err;
    tls_unref(&server->tls);
    server->tls = tls;
    server->renewal.has_warned = false;
    warn_if_out_of_date(server);
    metric_set(server->env->metrics, METRIC_gateway_certificate_expiry, (double)tls_expiry_s(tls));
    return APM_OK;
}
