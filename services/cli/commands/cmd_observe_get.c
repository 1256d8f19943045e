#include <stdio.h>

#include "common/pure/base/quantity.h"
#include "common/pure/base/text.h"
#include "services/cli/cluster/observation.h"
#include "services/cli/output/output_json.h"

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
    output_json(json);
    json_decref(json);
    return APM_OK;
}

int cmd_observe_get(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct wire_observe_get get = {.request = 1};
    const struct observation_question question = {WIRE_observe_get, &get, WIRE_observe_page, NULL};
    struct buf frame;

    buf_init(&frame, FRAME_BYTES_MAX);
    enum apm_err err = parse(invocation, &get, &error);
    if (err == APM_OK)
        err = observation_ask(invocation, &question, &frame, &error);
    if (err == APM_OK)
        err = print(buf_span(&frame), &error);
    buf_release(&frame);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
