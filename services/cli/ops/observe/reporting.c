#include "services/cli/ops/observe/reporting.h"

#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/pure/observe/report.h"
#include "services/cli/ops/cluster/observation.h"
#include "services/cli/ops/observe/node_write.h"
#include "services/libapm2/apm2_command.h"

#define KEY_HINT "name a key with the right %s, with --key or APM2_KEY"

enum apm_err reporting_open(struct observer *observer, const char *right,
                            struct session **ret_session)
{
    struct command_error *error = &observer->error;
    struct cluster cluster;

    if (cluster_open(observer->target, &cluster, error) != APM_OK)
        return error->err;
    if (cluster.actor_key[0] == 0) {
        (void)command_fail(error, APM_ERR_DENIED, "this report needs an actor's signature");
        command_hint(error, KEY_HINT, right);
        return error->err;
    }
    return session_open(observer->target, nullptr, ret_session, error);
}

static json_t *send_signed(struct observer *observer, const struct apm2_report *report)
{
    struct command_error *error = &observer->error;
    struct session *session = nullptr;
    struct apm2_error_detail why;
    json_t *result = nullptr;
    char *text = nullptr;

    if (reporting_open(observer, report_right(report->items->op), &session) != APM_OK)
        return nullptr;
    if (apm2_observe_report(session->library, report, &text, &why))
        result = json_loads(text, 0, nullptr);
    else
        (void)command_fail_detail(error, &why);
    if (error->err == APM_ERR_DENIED)
        command_hint(error, KEY_HINT, report_right(report->items->op));
    if (error->err == APM_ERR_QUOTA)
        command_hint(
            error, "apm2 observe usage shows who takes the room, and apm2 observe remove frees it");
    if (error->err == APM_ERR_UNDECIDED)
        command_hint(error,
                     "a put or a removal can be repeated; so can an addition with --request-id. "
                     "--copies N accepts fewer nodes");
    free(text);
    return result;
}

static json_t *send_as_node(struct observer *observer, const struct apm2_report *report)
{
    struct apm2_error_detail why;
    struct buf bytes = {0};
    json_t *result = nullptr;

    node_write_await_removals(observer);
    if (apm2_report_for_node(report, &bytes, &why)) {
        const struct wire_observe_relay relay = {.report = buf_span(&bytes)};
        result = observation_ask_json(observer->target,
                                      &(struct observation_question){WIRE_observe_relay, &relay,
                                                                     WIRE_observe_answer,
                                                                     observer->node},
                                      &observer->error);
        json_object_del(result, "least_stamp");
        json_object_del(result, "clock_ms");
    } else {
        (void)command_fail_detail(&observer->error, &why);
    }
    if (observer->error.err == APM_ERR_TIMED_OUT || observer->error.err == APM_ERR_CLOSED)
        (void)command_fail(&observer->error, APM_ERR_UNDECIDED,
                           "apm2-anti-entropy has not confirmed the report, which may still count");
    buf_release(&bytes);
    if (result == nullptr || node_write_await_copies(observer, result) == APM_OK)
        return result;
    json_decref(result);
    return nullptr;
}

json_t *reporting_send(struct observer *observer, const struct apm2_observation *item)
{
    const struct apm2_report report = {.size = sizeof(report),
                                       .items = item,
                                       .n_items = 1,
                                       .instance = observer->instance,
                                       .request_id = observer->target->request_id,
                                       .copies = observer->query.copies,
                                       .space = observer->query.space,
                                       .timeout_ms = observer->query.timeout_ms};
    return (item->op == APM2_OBSERVE_REMOVE || !node_write_is_asked(observer)
                ? send_signed
                : send_as_node)(observer, &report);
}
