#include "common/platform/service/probe.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/wire/wire.h"

static void take(void *arg, struct span frame);

enum apm_err probe_init(struct probe *probe, const struct probe_config *config)
{
    char path[ADMIN_PATH_MAX + 1];
    enum apm_err err = admin_path(config->run_dir, config->service, path);

    if (err != APM_OK)
        return err;
    *probe = (struct probe){.config = *config};
    if (config->budget_ms == 0)
        probe->config.budget_ms = PROBE_BUDGET_MS;
    (void)snprintf(probe->path, sizeof(probe->path), "%s", path);
    return APM_OK;
}

void probe_release(struct probe *probe)
{
    sibling_close(&probe->sibling);
}

/* One connection serves many questions: a new one each time would cost the service more. A
 * stopped service shows as a missing answer, and then as a closed socket. */
static bool call_up(struct probe *probe)
{
    const struct sibling_config config = {
        .zmq = probe->config.zmq,
        .loop = probe->config.loop,
        .path = probe->path,
        .queues_unconnected = true,
        .reconnect_ms = 100,
        .received = take,
        .arg = probe,
    };

    return probe->sibling != nullptr || (sibling_probe(probe->path) == APM_OK &&
                                         sibling_open(&config, &probe->sibling) == APM_OK);
}

bool probe_is_asking(const struct probe *probe)
{
    return probe->deadline_ms != 0;
}

/* The question is over before its answer is told: the answered may ask the next. */
static void finish(struct probe *probe, enum apm_err err, const json_t *body)
{
    probe->deadline_ms = 0;
    probe->config.answered(probe->config.arg, err, body);
}

static enum apm_err send_question(struct probe *probe, const struct wire_query *query)
{
    size_t max = wire_encoded_max(WIRE_query, query);
    uint8_t *frame = mem_new(max, 1);
    size_t size = wire_encode(WIRE_query, query, frame, max);

    MUST(size > 0);
    bool is_sent = sibling_send(probe->sibling, span_of(frame, size));
    free(frame);
    return is_sent ? APM_OK : APM_ERR_UNREACHABLE;
}

void probe_query(struct probe *probe, const char *verb, const char *args_json, uint64_t now_ms)
{
    MUST(!probe_is_asking(probe));
    probe->request++;
    probe->deadline_ms = now_ms + probe->config.budget_ms;
    const struct wire_query query = {
        .request = probe->request, .verb = log_text(verb), .args = log_text(args_json)};
    if (!call_up(probe) || send_question(probe, &query) != APM_OK) {
        sibling_close(&probe->sibling);
        finish(probe, APM_ERR_UNREACHABLE, nullptr);
    }
}

static void take(void *arg, struct span frame)
{
    struct probe *probe = arg;
    struct wire_answer answer;

    if (wire_decode_as(WIRE_answer, frame, &answer) != WIRE_OK ||
        answer.request != probe->request || !probe_is_asking(probe))
        return;
    json_t *body =
        json_loadb((const char *)answer.body.data, answer.body.size, JSON_DECODE_ANY, nullptr);
    enum apm_err err = admin_err_named(answer.error);
    finish(probe, err == APM_OK && body == nullptr ? APM_ERR_FAILED : err, body);
    json_decref(body);
}

void probe_turn(struct probe *probe, uint64_t now_ms)
{
    if (!probe_is_asking(probe) || now_ms < probe->deadline_ms)
        return;
    sibling_close(&probe->sibling);
    finish(probe, APM_ERR_TIMED_OUT, nullptr);
}

uint64_t probe_deadline_ms(const struct probe *probe)
{
    return probe_is_asking(probe) ? probe->deadline_ms : CLOCK_NEVER;
}
