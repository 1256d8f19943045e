#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "common/platform/proof/proof.h"
#include "common/pure/base/quantity.h"
#include "common/pure/base/text.h"
#include "services/cli/front/observe_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/observe/observe_history.h"
#include "services/cli/ops/observe/observer.h"
#include "services/cli/output/value_text.h"

static enum apm_err parse(const struct invocation *invocation, struct wire_observe_get *ret_get,
                          struct command_error *error)
{
    if (!text_hex_read(invocation->args[0], sizeof(ret_get->feed), &ret_get->feed))
        return command_fail(error, APM_ERR_USAGE,
                            "FEED: 64 hex digits expected, as from apm2 observe put");
    if (!quantity_read(invocation->args[1], no_units, &ret_get->seq) || ret_get->seq == 0 ||
        ret_get->seq > INT64_MAX)
        return command_fail(error, APM_ERR_USAGE, "SEQ: a whole number from 1 on");
    return APM_OK;
}

static int get_record(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct wire_observe_get get = {.request = 1};
    json_t *record = nullptr;

    if (parse(invocation, &get, &error) != APM_OK ||
        observe_history_get(&invocation->target, &get, &record, &error) != APM_OK)
        return say_error(invocation, &error);
    observer_print_json(record);
    json_decref(record);
    return 0;
}

static void save_file(const struct invocation *invocation, struct observer *observer,
                      const char *path)
{
    struct apm2_error_detail why;
    void *bytes = nullptr;
    size_t size = 0;

    if (!apm2_observe_file(observer->session->library, &observer->query, &bytes, &size, &why)) {
        (void)command_fail_detail(&observer->error, &why);
        return;
    }
    if (strcmp(path, "-") == 0) {
        json_t *json = json_pack("{s:o*, s:o}", "value", json_stringn(size > 0 ? bytes : "", size),
                                 "value_base64", proof_base64_json(span_of(bytes, size)));
        value_print(span_of(bytes, size), json);
        json_decref(json);
        free(bytes);
        return;
    }
    const enum apm_err err = new_file_write(path, span_of(bytes, size), new_file_usual_mode());
    if (err == APM_ERR_BUSY || err == APM_ERR_BAD_INPUT)
        (void)command_fail(&observer->error, APM_ERR_BAD_INPUT,
                           "%s: exists already, and was left as it is", file_name_shown(path));
    else if (err != APM_OK)
        (void)command_fail(&observer->error, err, "%s: %s", file_name_shown(path),
                           file_write_err_text(err));
    else if (say_is_json(invocation))
        (void)printf("{\n  \"size\": %zu\n}\n", size);
    else
        (void)printf("wrote %zu bytes to %s\n", size, file_name_shown(path));
    free(bytes);
}

static void print_values(const struct invocation *invocation, struct observer *observer)
{
    json_t *answer = observer_read_id(observer);

    if (answer != nullptr && say_is_json(invocation)) {
        observer_print_json(answer);
    } else if (answer != nullptr) {
        observer_print_values(observer, &(struct table){.n_columns = 0},
                              json_object_get(answer, "values"));
        observer_print_nodes(json_u64(answer, "nodes"));
    }
    json_decref(answer);
}

int cmd_observe_get(const struct invocation *invocation)
{
    const char *path = invocation->option[OPTION_output];
    struct observer observer;

    if (invocation->n_args == 2)
        return path == nullptr ? get_record(invocation)
                               : say_usage(invocation, "--output goes with an ID");
    if (observer_start(invocation, APM2_OBSERVE_GET, OBSERVE_AS_CLIENT, &observer) != APM_OK)
        return observer_finish(invocation, &observer);
    if (path != nullptr)
        save_file(invocation, &observer, path);
    else
        print_values(invocation, &observer);
    return observer_finish(invocation, &observer);
}
