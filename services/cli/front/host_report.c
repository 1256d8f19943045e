#include "services/cli/front/host_report.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "services/cli/line/say.h"

void doctor_print(const struct invocation *invocation, const json_t *findings)
{
    const json_t *finding = nullptr;
    size_t i = 0;
    json_array_foreach(findings, i, finding)
    {
        const char *next = json_text(finding, "next");
        (void)printf("%-5s %-9s %s\n", json_text(finding, "level"), json_text(finding, "subject"),
                     json_text(finding, "text"));
        if (next[0] != 0)
            (void)printf("%-15s next: %s\n", "", say_next(invocation, next).text);
        if (json_text(finding, "runbook")[0] != 0)
            (void)printf("%-15s see:  runbook.md#%s\n", "", json_text(finding, "runbook"));
    }
}

void host_report_joined(const struct invocation *invocation, const char *id)
{
    if (say_is_json(invocation))
        (void)printf("{\"id\": \"%s\", \"state\": \"works\"}\n", id);
    else
        (void)printf("%s is a validator, and works\n", id);
}
