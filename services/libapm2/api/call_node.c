/* The command's calls about nodes: whether they know the key, and a query to one of them. */
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/engine/height.h"

/* For the first node, once a quorum has answered. */
constexpr unsigned FIRST_MS = 100;

/* ---- account ---- */

struct account_call {
    struct account_poll *poll;
    uint64_t busy_until_ms;
};

/* True: the first node has answered, or the session has left it for one that has. */
static bool settle_first(struct apm2_call *call, struct account_poll *poll, uint64_t now_ms)
{
    struct engine *engine = call->task.engine;
    const struct peer_table *peers = engine_peers(engine);
    uint64_t until_ms = poll->answered_ms + FIRST_MS + peers->allowance_ms / 2;

    if (peer_set_has(poll->answered, peers->first))
        return true;
    if (now_ms < until_ms && !peer_set_has(poll->fanout.failing, peers->first) &&
        !call_is_late(call, now_ms)) {
        fanout_send(&poll->fanout, now_ms);
        task_at(&call->task, until_ms);
        return false;
    }
    const char *node =
        peers->by_peer[peer_set_first(peer_table_fill(peers, 0, poll->answered, 1))]->node;
    engine->preferred = member_index(&engine->cluster->members, node) + 1;
    return true;
}

static void step_account(struct apm2_call *call, uint64_t now_ms)
{
    struct account_call *self = call->state;
    struct apm2_error_detail why;

    if (account_poll_step(self->poll, now_ms) && settle_first(call, self->poll, now_ms)) {
        (void)apm2_fail(&why, APM_ERR_DENIED, NO_ACTOR_TEXT);
        call_end(call, self->poll->is_known ? nullptr : &why);
    } else if (refusal_in(&self->poll->refusal).err == APM_ERR_NOT_CURRENT) {
        call->deadline_ms = max_u64(call->deadline_ms, self->busy_until_ms);
    }
}

static void explain_account(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    account_poll_explain(((struct account_call *)call->state)->poll, ret_detail);
}

static void stop_account(struct apm2_call *call)
{
    account_poll_free(&((struct account_call *)call->state)->poll);
}

static bool await(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    engine_unlock(call->task.engine);
    return apm2_call_wait(call, APM2_FOREVER) && apm2_call_result(call, ret_detail);
}

bool apm2_session_check_account(struct apm2_session *session, uint64_t timeout_ms,
                                uint64_t loading_ms, struct apm2_error_detail *ret_detail)
{
    static const struct call_kind kind = {.state_size = sizeof(struct account_call),
                                          .step = step_account,
                                          .explain = explain_account,
                                          .stop = stop_account};

    if (!session_enter(session, ret_detail))
        return false;
    struct apm2_call *call = call_new(session, CALL_BLOCKING, &kind, timeout_ms);
    *(struct account_call *)call->state =
        (struct account_call){account_poll_new(&call->task), after_ms(io_now_ms(), loading_ms)};
    bool is_known = await(call, ret_detail);
    apm2_call_close(&call);
    return is_known;
}

/* ---- one query ---- */

struct query_call {
    struct fanout fanout;
    const struct apm2_question *question;
    struct apm2_call *call;
};

static void reset(struct fanout *fanout, uint64_t now_ms)
{
    fanout_call(fanout, peer_bit(engine_peers(fanout->owner->engine)->first), now_ms);
}

static struct fanout_query query(struct fanout *fanout, uint32_t)
{
    const struct apm2_question *question = OWNER_OF(fanout, struct query_call, fanout)->question;

    return (struct fanout_query){question->verb,
                                 question->args != nullptr ? mem_strdup(question->args) : nullptr,
                                 0, nullptr};
}

static enum fanout_verdict hear(struct fanout *fanout, uint32_t peer, struct request **reply,
                                uint64_t now_ms)
{
    (void)peer, (void)now_ms;
    OWNER_OF(fanout, struct query_call, fanout)->call->request = *reply;
    *reply = nullptr;
    return FANOUT_HEARD;
}

static void step_query(struct apm2_call *call, uint64_t now_ms)
{
    struct query_call *self = call->state;

    fanout_collect(&self->fanout, now_ms);
    const struct request *reply = call->request;
    if (reply == nullptr) {
        fanout_send(&self->fanout, now_ms);
        return;
    }
    call->json = mem_strdup(reply->answer != nullptr ? reply->answer : reply->refusal);
    call_end(call, reply->answer != nullptr ? nullptr : &reply->receipt.detail);
}

static void explain_query(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    const char *trouble = link_trouble(engine_peers(call->task.engine)->by_peer[0]);

    peer_table_explain_unsent(engine_peers(call->task.engine), ret_detail);
    if (apm_err_named(ret_detail->error) == APM_ERR_UNREACHABLE)
        (void)apm2_fail(ret_detail, APM_ERR_UNREACHABLE,
                        trouble != nullptr ? trouble : "no reply in time");
}

static void stop_query(struct apm2_call *call)
{
    fanout_release(&((struct query_call *)call->state)->fanout);
}

bool apm2_session_query_node(struct apm2_session *session, const struct apm2_question *question,
                             char **ret_json, struct apm2_error_detail *ret_detail)
{
    static const struct fanout_rules rules = {RETRY_PATIENCE_MS, reset, query, hear};
    static const struct call_kind kind = {.state_size = sizeof(struct query_call),
                                          .step = step_query,
                                          .explain = explain_query,
                                          .stop = stop_query};

    if (!session_enter(session, ret_detail))
        return false;
    struct apm2_call *call = call_new(session, CALL_BLOCKING, &kind, question->timeout_ms);
    *(struct query_call *)call->state =
        (struct query_call){{.owner = &call->task, .rules = &rules}, question, call};
    bool is_answered = await(call, ret_detail);
    *ret_json = call->json;
    call->json = nullptr;
    apm2_call_close(&call);
    return is_answered;
}

bool apm2_query_node(struct apm2_setup setup, const struct apm2_question *question, char **ret_json,
                     struct apm2_error_detail *ret_detail)
{
    struct apm2_session *session = nullptr;

    setup.is_only_node = setup.trusts_node = true;
    const bool is_answered = apm2_session_adopt(&setup, &session, ret_detail) &&
                             apm2_session_query_node(session, question, ret_json, ret_detail);
    apm2_session_close(&session);
    return is_answered;
}

bool apm2_session_is_connected(struct apm2_session *session, const char *node)
{
    const struct membership *members = &session->engine->cluster->members;

    engine_lock(session->engine);
    uint32_t index = member_index(members, node);
    const struct link *link =
        index < members->n ? peer_table_link_of(engine_peers(session->engine), index) : nullptr;
    bool is_up = link != nullptr && link_is_up(link);
    engine_unlock(session->engine);
    return is_up;
}
