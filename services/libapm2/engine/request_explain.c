/* What a caller is told of a request that has failed, or is not done in time. */
#include <stdio.h>

#include "services/libapm2/engine/height.h"

void outcome_explain(uint8_t code, const struct apm2_lease *lease,
                     struct apm2_error_detail *ret_detail)
{
    if (code == OUTCOME_NO_RIGHT)
        lease = nullptr;
    (void)snprintf(ret_detail->error, sizeof(ret_detail->error), "%s", outcome_name(code));
    (void)snprintf(ret_detail->text, sizeof(ret_detail->text), "%s%s%s", outcome_text(code),
                   lease != nullptr ? ", to " : "", lease != nullptr ? lease->holder : "");
}

/* A node that says BUSY may pass the bundle on all the same, so its outcome stays open. */
static void explain_undecided(const struct peer_table *peers, const struct apm2_error_detail *last,
                              struct apm2_error_detail *ret_detail)
{
    char text[sizeof(last->text) + 128];

    (void)snprintf(text, sizeof(text), "%s%s%s", apm_err_text(APM_ERR_UNDECIDED),
                   last->error[0] != 0 ? "; a node said: " : "", last->text);
    if (refusal_in(last).kind == REFUSAL_PRUNED)
        (void)apm2_fail(ret_detail, APM_ERR_UNDECIDED, last->text);
    else
        peer_table_fail(peers, APM_ERR_UNDECIDED, text, ret_detail);
}

static void explain_open(struct request *request, struct apm2_error_detail *ret_detail)
{
    const struct engine *engine = request->task.engine;
    const struct peer_table *peers = engine_peers(engine);
    const struct apm2_receipt *receipt = request_receipt(request);
    bool is_held_back = request->state == REQUEST_GATHERED && engine->requests.is_backlogged;

    if (request->state == REQUEST_DELEGATED)
        request->delegate->explain(request->delegate, ret_detail);
    else if (request->state == REQUEST_UNSIGNED && engine->height.poll != nullptr)
        account_poll_explain(engine->height.poll, ret_detail);
    else if (request_is_done(request) && apm_err_named(receipt->detail.error) == APM_ERR_UNDECIDED)
        *ret_detail = receipt->detail;
    else if (receipt->n_told > 0)
        peer_table_fail(peers, APM_ERR_UNDECIDED, TOO_FEW_TEXT, ret_detail);
    else if (request->verb == nullptr && request_was_sent(request))
        explain_undecided(peers, &receipt->detail, ret_detail);
    else if (receipt->detail.error[0] != 0)
        *ret_detail = receipt->detail;
    else if (is_held_back && peer_table_where(peers, link_is_up) != 0)
        (void)apm2_fail(ret_detail,
                        engine->requests.window.news_ms >= request->began_ms ? APM_ERR_BUSY
                                                                             : APM_ERR_TIMED_OUT,
                        BACKLOG_TEXT);
    else if (request_was_sent(request) || (request->state <= REQUEST_GATHERED && !is_held_back))
        peer_table_fail(peers, APM_ERR_TIMED_OUT, NO_ANSWER_TEXT, ret_detail);
    else
        peer_table_explain_unsent(peers, ret_detail);
}

void request_explain(struct request *request, struct apm2_error_detail *ret_detail)
{
    const struct apm2_receipt *receipt = &request->receipt;

    switch (receipt->fate) {
    case APM2_FATE_OPEN:
        explain_open(request, ret_detail);
        return;
    case APM2_FATE_FINAL:
        outcome_explain(receipt->code, receipt->has_lease ? &receipt->lease : nullptr, ret_detail);
        if (receipt->note[0] != 0)
            (void)snprintf(ret_detail->text, sizeof(ret_detail->text), "%s", receipt->note);
        return;
    case APM2_FATE_EXPIRED:
        (void)apm2_fail(ret_detail, APM_ERR_TIMED_OUT, "expired before it was ordered");
        return;
    case APM2_FATE_REFUSED:
        if ((request->confirms_refusal || request->is_actor_doubted) &&
            refusal_in(&receipt->detail).outcome == OUTCOME_UNKNOWN_ACTOR)
            (void)apm2_fail(ret_detail, APM_ERR_DENIED, NO_ACTOR_TEXT);
        else
            *ret_detail = receipt->detail;
        return;
    }
}

void request_explain_as_outcome(struct request *request, struct apm2_error_detail *ret_detail)
{
    request_explain(request, ret_detail);
    const struct refusal refusal = refusal_in(ret_detail);
    if (request->receipt.fate != APM2_FATE_REFUSED || refusal.kind != REFUSAL_OUTCOME)
        return;
    (void)snprintf(ret_detail->error, sizeof(ret_detail->error), "%s",
                   outcome_name((uint8_t)refusal.outcome));
    memmove(ret_detail->text, refusal.reason, strlen(refusal.reason) + 1);
}
