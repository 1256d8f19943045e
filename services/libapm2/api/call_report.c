/* Calls that write observations. */
#include "services/libapm2/api/call.h"
#include "services/libapm2/base/io.h"
#include "services/libapm2/observe/delivery.h"

static void stop(struct apm2_call *call)
{
    delivery_release(call->state);
}

static void explain_report(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    delivery_explain(call->state, ret_detail);
}

static void step(struct apm2_call *call, uint64_t now_ms)
{
    struct apm2_error_detail why;
    const enum delivery_state state =
        delivery_step(call->state, call_is_late(call, now_ms), now_ms, &why);

    if (state == DELIVERY_STORED) {
        json_t *result = delivery_result(call->state);
        call->json = json_dumps(result, JSON_COMPACT);
        json_decref(result);
    }
    if (state != DELIVERY_OPEN)
        call_end(call, state == DELIVERY_STORED ? nullptr : &why);
}

struct apm2_call *call_report(struct apm2_session *session, const struct apm2_report *report,
                              enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    static const struct call_kind kind = {.state_size = sizeof(struct delivery),
                                          .step = step,
                                          .explain = explain_report,
                                          .stop = stop};
    struct apm2_report whole;
    struct apm2_call *call = nullptr;
    struct built_report built;
    struct delivery delivery;

    call_copy_options(report, sizeof(whole), &whole);
    if (!report_build(&whole, &built, ret_detail) || !session_enter(session, ret_detail)) {
        buf_release(&built.items);
        return nullptr;
    }
    whole.space = whole.space != nullptr ? whole.space : session->space;
    if (delivery_prepare(session->engine, &whole, &built, &delivery, ret_detail)) {
        call = call_new(session, mode, &kind,
                        whole.timeout_ms != 0 ? whole.timeout_ms : OBSERVE_TIMEOUT_MS);
        call->has_default_timeout = whole.timeout_ms == 0;
        *(struct delivery *)call->state = delivery;
        delivery_begin(call->state, &call->task);
    }
    engine_unlock(session->engine);
    buf_release(&built.items);
    return call;
}

bool apm2_call_report(struct apm2_session *session, const struct apm2_report *report,
                      struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_report(session, report, CALL_PUBLIC, ret_detail), ret_call);
}

bool apm2_report_for_node(const struct apm2_report *report, struct buf *ret_bytes,
                          struct apm2_error_detail *ret_detail)
{
    struct wire_signed_report head = {.stamp = feed_hlc(io_wall_ms(), 0)};
    struct built_report built;

    io_random(&head.writer, sizeof(head.writer));
    const bool is_built = report_build(report, &built, ret_detail) &&
                          report_assemble(report, &built, head, ret_bytes, ret_detail);
    buf_release(&built.items);
    return is_built;
}
