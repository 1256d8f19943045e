#include "services/gateway/server/probe.h"

#include <stdio.h>
#include <jansson.h>

#include "services/gateway/server/server.h"
#include "services/gateway/server/timers.h"

#define PROBE_TIMEOUT_MS 5000u
#define PROBE_PAUSE_MS 5000u
#define PROBE_RETRY_MS 1000u

static void ask(void *state);

static void conclude(struct probe *probe, bool is_ok, const char *detail)
{
    probe->caller = NULL;
    probe->is_ok = is_ok;
    (void)snprintf(probe->detail, sizeof(probe->detail), "%.159s", detail);
    timer_set(&probe->timer, probe->server, is_ok ? PROBE_PAUSE_MS : PROBE_RETRY_MS, ask, probe);
}

static void note_rules(struct probe *probe, const char *answer)
{
    json_t *json = json_loads(answer, 0, NULL);

    probe->rules = (uint64_t)json_integer_value(
        json_object_get(json_object_get(json, "parameters"), "rules_version"));
    json_decref(json);
}

static void on_answer(void *probe, struct apm2_call *call)
{
    struct apm2_error_detail why;

    if (apm2_call_result(call, NULL))
        note_rules(probe, apm2_call_json(call));
    /* A key whose capability has ended is refused, which also takes f + 1 answers. */
    if (apm2_call_result(call, &why) || strcmp(why.error, apm_err_name(APM_ERR_DENIED)) == 0)
        conclude(probe, true, "f + 1 validators answer");
    else
        conclude(probe, false, why.text);
}

/* One that is connected anyway, if possible. */
static struct caller *choose(const struct callers *callers)
{
    struct caller *chosen = NULL;

    for (uint32_t i = 0; i < callers->n; i++)
        if (callers->list[i]->is_usable && (chosen == NULL || callers->list[i]->session != NULL))
            chosen = callers->list[i];
    return chosen;
}

static void ask(void *state)
{
    struct probe *probe = state;
    const struct apm2_question question = {"parameters", NULL, PROBE_TIMEOUT_MS};
    struct apm2_error_detail why;
    struct apm2_call *call = NULL;

    probe->caller = choose(&probe->server->callers);
    if (probe->caller == NULL)
        conclude(probe, false, "there is no caller: add one with `apm2 gateway add`");
    else if (caller_connect(probe->caller, &why) &&
             apm2_call_ask(probe->caller->session, &question, &call, &why))
        pending_start(&probe->pending, call, on_answer, probe);
    else
        conclude(probe, false, why.text);
}

void probe_start(struct probe *probe, struct server *server)
{
    *probe = (struct probe){.server = server, .detail = "no answer yet"};
    ask(probe);
}

void probe_stop(struct probe *probe)
{
    pending_cancel(&probe->pending);
    timer_cancel(&probe->timer);
    probe->caller = NULL;
}

void probe_forget(struct probe *probe, const struct caller *caller)
{
    if (probe->caller != caller)
        return;
    probe_stop(probe);
    timer_set(&probe->timer, probe->server, 0, ask, probe);
}

void probe_report(const struct probe *probe, struct health *health)
{
    health_add(health, "cluster", probe->is_ok, "%s", probe->detail);
}
