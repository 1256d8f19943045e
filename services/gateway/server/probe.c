#include "services/gateway/server/probe.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "common/pure/base/advice.h"
#include "services/gateway/server/caller_session.h"
#include "services/gateway/server/timers.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "services/libapm2/apm2_command.h"

constexpr unsigned PROBE_TIMEOUT_MS = 5000;
constexpr unsigned PROBE_PAUSE_MS = 5000;
constexpr unsigned PROBE_RETRY_MS = 1000;
/* A longer path would not leave room for the rest of a hint in a health check. */
constexpr unsigned ADVICE_BYTES = 160;
constexpr unsigned OUTAGE_MS = 12000;
constexpr unsigned OUTAGE_MIN_MS = OUTAGE_MS - PROBE_PAUSE_MS;

static void ask(void *state);

static void conclude(struct probe *probe, bool is_ok, const char *detail)
{
    if (is_ok || probe->caller == nullptr) {
        probe->lacks_quorum = false;
        probe->patient_until_ms = clock_mono_ms() + OUTAGE_MS +
                                  (is_ok ? apm2_session_stretch_ms(probe->caller->session) : 0);
    }
    probe->caller = nullptr;
    probe->is_ok = is_ok;
    (void)snprintf(probe->detail, sizeof(probe->detail), "%.159s", detail);
    timer_set(&probe->timer, probe->server, is_ok ? PROBE_PAUSE_MS : PROBE_RETRY_MS, ask, probe);
}

static void note_rules(struct probe *probe, const char *answer)
{
    json_t *json = json_loads(answer, 0, nullptr);

    probe->rules = (uint64_t)json_integer_value(
        json_object_get(json_object_get(json, "parameters"), "rules_version"));
    json_decref(json);
}

/* The log has the cause and the next step once for each outage. */
static void note_contact(struct probe *probe, bool is_answered)
{
    struct apm2_error_detail why;
    const bool is_lost = !is_answered && !apm2_session_is_in_touch(probe->caller->session, &why);

    if (is_lost && !probe->has_lost_validators)
        LOG_WARN("validators_lost", F_STR("detail", why.text));
    else if (!is_lost && probe->has_lost_validators)
        LOG_INFO("validators_found", F_STR("detail", "enough validators answer again"));
    probe->has_lost_validators = is_lost;
}

static void on_answer(void *state, struct apm2_call *call)
{
    struct probe *probe = state;
    struct apm2_error_detail why;
    const bool is_answered = apm2_call_result(call, &why);
    /* A key whose capability has ended is refused, which also takes f + 1 answers. */
    const bool is_denied = !is_answered && apm_err_named(why.error) == APM_ERR_DENIED;

    if (is_answered)
        note_rules(probe, apm2_call_json(call));
    probe->n_denials += is_denied;
    note_contact(probe, is_answered || is_denied);
    if (is_answered || is_denied)
        conclude(probe, true, "f + 1 validators answer");
    else
        conclude(probe, false, why.text);
}

/* A denial tells neither the rules nor of a quorum, so the next caller asks after one. */
static struct caller *choose(const struct probe *probe)
{
    const struct callers *callers = &probe->server->callers;

    for (uint32_t i = 0; i < callers->n; i++) {
        struct caller *caller = callers->list[(probe->n_denials + i) % callers->n];
        if (caller->is_usable)
            return caller;
    }
    return nullptr;
}

static void ask(void *state)
{
    struct probe *probe = state;
    const struct apm2_question question = {"parameters", nullptr, PROBE_TIMEOUT_MS};
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    probe->caller = choose(probe);
    if (probe->caller == nullptr)
        conclude(probe, false, "there is no caller: add one with `apm2 gateway add`");
    else if (caller_connect(probe->caller, &why) &&
             apm2_call_ask(probe->caller->session, &question, &call, &why))
        pending_start(&probe->pending, call, on_answer, probe);
    else
        conclude(probe, false, why.text);
}

void probe_start(struct probe *probe, struct server *server)
{
    *probe = (struct probe){.server = server,
                            .patient_until_ms = clock_mono_ms() + OUTAGE_MS,
                            .detail = "no answer yet"};
    ask(probe);
}

void probe_stop(struct probe *probe)
{
    pending_cancel(&probe->pending);
    timer_cancel(&probe->timer);
    probe->caller = nullptr;
}

void probe_forget(struct probe *probe, const struct caller *caller)
{
    if (probe->caller != caller)
        return;
    probe_stop(probe);
    timer_set(&probe->timer, probe->server, 0, ask, probe);
}

void probe_tend(struct probe *probe)
{
    const uint64_t now_ms = clock_mono_ms();

    probe->lacks_quorum = !probe->is_ok && now_ms >= probe->patient_until_ms &&
                          now_ms > probe->confirmed_ms + OUTAGE_MIN_MS;
}

void probe_report(const struct probe *probe, struct health *health)
{
    char next[ADVICE_BYTES];

    health_add(health, "cluster", probe->is_ok, "%s", probe->detail);
    if (!probe->has_lost_validators)
        return;
    advice_write(next, sizeof(next),
                 "if they have moved or were replaced, run: apm2 --cluster %s consensus find HOST",
                 probe->server->genesis);
    health_add(health, "validators", false, "%s", next);
}
