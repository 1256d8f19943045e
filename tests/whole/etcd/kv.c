/* A response names its revision, so the model knows what it has to be. A refusal has to fit one of
 * the revisions between the call and its end. */
#include "tests/whole/etcd/kv.h"

#include "common/pure/governance/rules.h"
#include "tests/whole/etcd/allowances.h"
#include "tests/whole/etcd/guest.h"
#include "tests/whole/etcd/semantics.h"
#include "tests/whole/etcd/writes.h"

/* So long after gateway_timeout, a write may still take effect. */
constexpr unsigned LATE_WRITE_MS = 2000;

static const struct method {
    const char *path;
    const ProtobufCMessageDescriptor *request, *response;
} methods[] = {
    {"/etcdserverpb.KV/Range", TYPE_OF(range_request), TYPE_OF(range_response)},
    {"/etcdserverpb.KV/Put", TYPE_OF(put_request), TYPE_OF(put_response)},
    {"/etcdserverpb.KV/DeleteRange", TYPE_OF(delete_request), TYPE_OF(delete_response)},
    {"/etcdserverpb.KV/Txn", TYPE_OF(txn_request), TYPE_OF(txn_response)},
    {"/etcdserverpb.KV/Compact", TYPE_OF(compaction_request), TYPE_OF(header_response)},
};

static const struct method *method_of(const ProtobufCMessage *request)
{
    size_t i = 0;

    while (methods[i].request != request->descriptor)
        MUST(++i < N_ELEMENTS(methods));
    return &methods[i];
}

static bool are_serializable(Etcd__RequestOp *const *operations, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (operations[i]->request_range == nullptr || !operations[i]->request_range->serializable)
            return false;
    return true;
}

static bool is_serializable(const void *request)
{
    const Etcd__TxnRequest *txn = request;

    if (method_of(request)->request == TYPE_OF(range_request))
        return ((const Etcd__RangeRequest *)request)->serializable;
    return method_of(request)->request == TYPE_OF(txn_request) &&
           are_serializable(txn->success, txn->n_success) &&
           are_serializable(txn->failure, txn->n_failure);
}

static bool is_forbidden(const struct etcd_call *call)
{
    return call->client->caller->is_guest && !guest_may_ask(call->request);
}

/* ---- responses ---- */

[[noreturn]] static void reject(const struct etcd_call *call, const char *promise, const char *flaw,
                                const void *response, const void *due)
{
    violation(promise,
              "#%u: %s on %s, from revision %" PRId64
              " on, %s\n  asked: %s\n  got:   %s\n  model: %s",
              call->client->worker->number, call->name, call->gateway->host->name,
              call->first_revision, flaw, message_text(call->request).text,
              message_text(response).text, message_text(due).text);
}

static void check_effect(const struct etcd_call *call, const struct evaluation *due, int64_t number)
{
    struct revision *written = keyspace_at(call->client->space, number);

    if (written->number != number || !evaluation_makes(due, written))
        reject(call, "faithful writes", "differs from the ledger", due->response, nullptr);
    if (written->is_explained || number <= call->first_revision)
        reject(call, "faithful writes", "claims the revision of another", due->response, nullptr);
    written->is_explained = true;
    if (written->n_events > 128)
        trace_count("etcd checked", "changes of over 128 keys");
}

static void check_response(const struct etcd_call *call, const void *response)
{
    struct keyspace *space = call->client->space;
    const int64_t number = message_revision(response);
    struct evaluation due = evaluate_request(space, call->request, number);
    const bool is_stale = number < call->first_revision;

    if (is_forbidden(call))
        reject(call, "rights", "exceeds the rights of its caller", response, nullptr);
    if (!is_serializable(call->request))
        note_quorum(call);
    else if (is_stale)
        check_outage(call, "a stale answer");
    if ((is_stale && !is_serializable(call->request)) || number > present_revision())
        reject(call, "linearizable", "names a revision outside the call", response, nullptr);
    if (evaluation_writes(&due) || !message_eq(response, due.response)) {
        const struct evaluation write = evaluate_request(space, call->request, number - 1);
        due = evaluation_writes(&write) ? write : due;
    }
    if (!message_eq(response, due.response))
        reject(call, "etcd's answers", "has a wrong answer", response, due.response);
    if (evaluation_fails(&due) ||
        due.oldest_read < keyspace_at(space, is_stale ? number : call->first_revision)->compacted)
        reject(call, "etcd's answers", "should have failed", response, nullptr);
    if (evaluation_writes(&due))
        check_effect(call, &due, number);
    if (due.oldest_read < number)
        trace_count("etcd checked", "reads of old revisions");
}

/* ---- refusals ---- */

static bool may_be_unimplemented(const struct etcd_call *call, const struct evaluation *due)
{
    return due->oldest_read <= present_revision() && may_lack_memory(call);
}

/* The guest has no leases of its own. */
static bool changes_foreign_lease(const struct etcd_call *call, const struct evaluation *due)
{
    for (size_t i = 0; i < due->n_events && call->client->caller->is_guest; i++)
        if (due->events[i]->prev_kv != nullptr && due->events[i]->prev_kv->lease != 0)
            return true;
    return false;
}

static bool enters_lock(const struct evaluation *due)
{
    return due->n_events == 1 && due->events[0]->kv->lease != 0 &&
           span_begins(span_of_bytes(due->events[0]->kv->key), span_of_text("s/"));
}

static bool is_refusal_right(const struct etcd_call *call, int64_t revision)
{
    struct keyspace *space = call->client->space;
    const struct evaluation due = evaluate_request(space, call->request, revision);

    if (is_forbidden(call))
        return call_got(call, ERROR_DENIED);
    if (call_got(call, ERROR_DENIED))
        return changes_foreign_lease(call, &due);
    if (call_lacks_room(call))
        return enters_lock(&due);
    if (call_got(call, ERROR_COMPACTED))
        return due.repeats_compaction ||
               due.oldest_read < keyspace_at(space, present_revision())->compacted ||
               may_be_forgotten(call, due.oldest_read);
    return (call_got(call, ERROR_FUTURE) && due.is_in_future) ||
           (call_got(call, ERROR_NO_KEY) && due.lacks_key) ||
           (call_got(call, ERROR_NO_LEASE) && due.may_lack_lease) ||
           (call->rpc->code == RPC_UNIMPLEMENTED && may_be_unimplemented(call, &due));
}

static bool is_refusal_right_since(const struct etcd_call *call, int64_t revision)
{
    while (!is_refusal_right(call, revision)) {
        const struct revision *next = keyspace_after(call->client->space, revision);
        if (next == nullptr)
            return false;
        revision = next->number;
    }
    return true;
}

static void check_refusal(const struct etcd_call *call)
{
    if (is_refusal_right_since(call, call->first_revision))
        return;
    call_check_failure(call, is_serializable(call->request) && is_refusal_right_since(call, 0));
    check_outage(call, "a stale refusal");
}

/* ---- calls ---- */

struct etcd_call kv_start(struct etcd_client *client, const void *request)
{
    return call_start(client, method_of(request)->path, request);
}

/* Only a status shows that the gateway had read the request by now. */
static uint64_t latest_effect_ms(const struct etcd_call *call)
{
    if (call->rpc->code != RPC_UNAVAILABLE || call->gateway->timeout_ms == 0)
        return NEVER;
    return true_wall_ms() + call->gateway->timeout_ms + LATE_WRITE_MS;
}

void *kv_finish(const struct etcd_call *call)
{
    const struct method *method = method_of(call->request);
    void *response = call_await(call, method->response);

    if (response != nullptr)
        check_response(call, response);
    else if (!call_is_undecided(call))
        check_refusal(call);
    else if (method->request != TYPE_OF(range_request) && !is_forbidden(call))
        writes_allow(call, call->request, latest_effect_ms(call));
    return response;
}

void *kv_call(struct etcd_client *client, const void *request)
{
    const struct etcd_call call = kv_start(client, request);

    return kv_finish(&call);
}
