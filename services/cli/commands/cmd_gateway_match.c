#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "services/cli/line/caller_options.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/gateway/token_trial.h"
#include "services/cli/ops/login/id_token.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static void print_claim(const json_t *report, const char *name)
{
    if (json_object_get(report, name) == nullptr)
        return;
    char *shown = json_show(json_object_get(report, name), 0);
    print_field(name, "%s", shown);
    free(shown);
}

static void print_report(const json_t *report)
{
    const json_t *sentences = json_object_get(report, "explanation");

    print_claim(report, "subject");
    print_claim(report, "issuer");
    print_field("acts as", "%s",
                json_is_string(json_object_get(report, "caller")) ? json_text(report, "caller")
                                                                  : "-");
    for (size_t i = 0; i < json_array_size(sentences); i++)
        (void)printf("%s\n", json_string_value(json_array_get(sentences, i)));
    (void)fflush(stdout);
}

int cmd_gateway_match(const struct invocation *invocation)
{
    const struct id_token_need need = {.file = invocation->option[OPTION_token_file]};
    struct command_error error = {0};
    struct caller_folder folder;
    const char *named = nullptr;
    json_t *report = nullptr;
    char *token = nullptr;

    if (id_token_caller(invocation->option[OPTION_caller], &named, &error) == APM_OK &&
        id_token_find(&need, &token, &(bool){false}, &error) == APM_OK &&
        caller_options_folder(invocation, &folder, &error) == APM_OK)
        error.err = token_trial(&folder, token, named, &report, &error);
    if (report != nullptr)
        (say_is_json(invocation) ? output_json : print_report)(report);
    json_decref(report);
    free(token);
    return say_error(invocation, &error);
}
