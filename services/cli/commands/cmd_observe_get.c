#include <stdio.h>
#include <stdlib.h>

#include "common/pure/base/quantity.h"
#include "common/pure/base/text.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/observation.h"
#include "services/cli/observe/observer.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "common/platform/proof/proof.h"
#include "services/cli/output/value_text.h"
#include "services/cli/ops/submit/submitter.h"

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

static enum apm_err print(struct span frame, struct command_error *error)
{
    struct wire_observe_page page;
    struct observation_record observed;
    struct span item;
    size_t cursor = 0;

    if (wire_decode_as(WIRE_observe_page, frame, &page) != WIRE_OK)
        return command_fail(error, APM_ERR_FAILED, "anti-entropy sent an unreadable reply");
    enum apm_err err = observation_error(page.error, page.detail, error);
    if (err != APM_OK)
        return err;
    if (!blobs_next(&page.records, &cursor, &item) || !observation_record_decode(item, &observed))
        return command_fail(error, APM_ERR_CORRUPT, "the stored record is unreadable");
    json_t *json = observation_to_json(&observed);
    observer_print_json(json);
    json_decref(json);
    return APM_OK;
}

static int get_record(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct wire_observe_get get = {.request = 1};
    const struct observation_question question = {WIRE_observe_get, &get, WIRE_observe_page,
                                                  nullptr};
    struct buf frame;

    buf_init(&frame, FRAME_BYTES_MAX);
    enum apm_err err = parse(invocation, &get, &error);
    if (err == APM_OK)
        err = observation_ask(&invocation->target, &question, &frame, &error);
    if (err == APM_OK)
        err = print(buf_span(&frame), &error);
    buf_release(&frame);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}

static void save_file(struct observer *observer, const char *path)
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
    else if (say_is_json(observer->invocation))
        (void)printf("{\n  \"size\": %zu\n}\n", size);
    else
        (void)printf("wrote %zu bytes to %s\n", size, file_name_shown(path));
    free(bytes);
}

static void print_values(struct observer *observer)
{
    json_t *answer = observer_read_id(observer);

    if (answer != nullptr && say_is_json(observer->invocation)) {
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
    if (observer_open(invocation, APM2_OBSERVE_GET, true, &observer) != APM_OK)
        return observer_close(&observer);
    if (path != nullptr)
        save_file(&observer, path);
    else
        print_values(&observer);
    return observer_close(&observer);
}
