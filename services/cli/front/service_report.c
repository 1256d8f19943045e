#include "services/cli/front/service_report.h"

#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/service_advice.h"
#include "services/cli/output/output_json.h"

static_assert(NODE_SERVICES_MAX == NODE_SERVICE_END, "commands.def knows how many there are");

static void report_json(const struct service_task *task)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < task->n; i++)
        (void)json_array_append_new(
            list, json_pack("{s:s, s:I, s:I, s:I}", "service", task->services[i].name, "pid",
                            task->services[i].pid, "old_pid", task->services[i].old_pid,
                            "elapsed_ms", (json_int_t)task->services[i].elapsed_ms));
    json_t *report = json_pack("{s:s, s:s, s:o}", "node", task->node, "done",
                               service_verb_done(task->verb), "services", list);
    output_json(report);
    json_decref(report);
}

static void report_text(const struct service_task *task)
{
    for (uint32_t i = 0; i < task->n; i++) {
        char pid[48] = "";
        if (task->services[i].pid != 0)
            (void)snprintf(pid, sizeof(pid), ", pid %lld", (long long)task->services[i].pid);
        (void)printf("%s %s %s after %llu ms%s\n", task->node, task->services[i].name,
                     service_verb_done(task->verb),
                     (unsigned long long)task->services[i].elapsed_ms, pid);
    }
}

int service_verb_run(const struct invocation *invocation, enum service_verb verb)
{
    struct command_error error = {0};
    struct service_task task;

    if (service_verb_do(&invocation->target, verb, positionals(invocation), &task, &error) !=
        APM_OK)
        return say_error(invocation, &error);
    (say_is_json(invocation) ? report_json : report_text)(&task);
    return 0;
}

void service_advise(const struct invocation *invocation, const struct cluster *cluster,
                    const json_t *state, const char *only)
{
    const struct service_advice advice = service_advice(cluster, state, only);

    (void)fflush(stdout);
    for (uint32_t i = 0; i < advice.n; i++)
        (void)fprintf(stderr, "next: %s\n", say_next(invocation, advice.commands[i].text).text);
}
