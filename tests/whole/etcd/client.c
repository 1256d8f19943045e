/* Starts and traces calls, and tells refusals from failures that faults explain. */
#include "tests/whole/etcd/client.h"

#include "tests/whole/etcd/allowances.h"

struct etcd_client *client_new(struct worker *worker, const struct gateway_caller *caller)
{
    struct etcd_client *client = mem_new(1, sizeof(*client));

    *client = (struct etcd_client){worker, caller, caller->space, .demands_leader_one_in = 4};
    for (uint32_t i = 0; i < GATEWAYS; i++)
        client->channels[i] =
            (struct rpc_channel){.host = gateways[i].host, .token = caller->token};
    return client;
}

static void offer_caller(struct worker *worker, const struct gateway_caller *caller,
                         uint32_t rarity)
{
    if (worker->memory == nullptr && caller->exists && one_in(rarity))
        worker->memory = client_new(worker, caller);
}

struct etcd_client *client_of(struct worker *worker)
{
    offer_caller(worker, &gateway_callers[OTHER_CALLER], 4);
    offer_caller(worker, &gateway_callers[MAIN_CALLER], 1);
    return worker->memory;
}

struct etcd_client *client_or_guest_of(struct worker *worker)
{
    offer_caller(worker, &gateway_callers[GUEST_CALLER], 2);
    return client_of(worker);
}

static void trace_message(const struct etcd_call *call, const char *way, const void *message)
{
    if (trace_level != TRACE_NOTHING && message != nullptr)
        trace("#%u %s %s %s/%d: %s", call->client->worker->number, call->client->caller->name, way,
              call->gateway->host->name, call->rpc->id, message_text(message).text);
}

struct etcd_call call_start(struct etcd_client *client, const char *method, const void *request)
{
    if (!client->is_pinned)
        client->gateway = draw(0, GATEWAYS - 1);
    struct etcd_call call = {.client = client,
                             .gateway = &gateways[client->gateway],
                             .name = strrchr(method, '/') + 1,
                             .request = request,
                             .first_revision = present_revision(),
                             .began_us = true_us,
                             .began_wall_ms = true_wall_ms(),
                             .until_us = true_us + draw_timeout_ms() * MS};

    call.needs_leader = one_in(client->demands_leader_one_in);
    call.rpc = rpc_start(&client->channels[client->gateway], method, call.needs_leader);
    trace_message(&call, "to", request);
    if (request != nullptr)
        rpc_send(call.rpc, request, true);
    return call;
}

void call_send(const struct etcd_call *call, const void *message)
{
    trace_message(call, "to", message);
    rpc_send(call->rpc, message, false);
}

void *call_receive(const struct etcd_call *call, const ProtobufCMessageDescriptor *type,
                   uint64_t until_us)
{
    void *message = rpc_receive(call->rpc, type, until_us);

    trace_message(call, "from", message);
    return message;
}

static void note_failure(const struct etcd_call *call)
{
    struct worker *worker = call->client->worker;

    trace("#%u %s on %s/%d fails with code %u: %s", worker->number, call->name,
          call->gateway->host->name, call->rpc->id, call->rpc->code, call->rpc->message);
    if (call_got(call, ERROR_NO_LEADER))
        check_outage(call, "no leader");
    if (!call_is_undecided(call))
        return;
    worker->has_failed = true;
    (void)snprintf(worker->detail.text, sizeof(worker->detail.text), "%.20s: %.200s", call->name,
                   call->rpc->message);
}

void *call_await(const struct etcd_call *call, const ProtobufCMessageDescriptor *type)
{
    void *message = call_receive(call, type, call->until_us);

    if (message == nullptr) {
        if (!call->rpc->is_over && one_in(2))
            rpc_disconnect(call->rpc->channel);
        rpc_cancel(call->rpc);
        note_failure(call);
    }
    trace_count(phrase("etcd %s", call->name).text, message != nullptr        ? "OK"
                                                    : call_is_undecided(call) ? "no decision"
                                                                              : call->rpc->message);
    return message;
}

bool call_is_undecided(const struct etcd_call *call)
{
    return call->rpc->code == RPC_UNAVAILABLE || call->rpc->code >= RPC_DISCONNECTED;
}

bool call_got(const struct etcd_call *call, const char *error)
{
    return strcmp(call->rpc->message, error) == 0;
}

bool call_lacks_room(const struct etcd_call *call)
{
    return run.has_small_limits && call_got(call, ERROR_NO_SPACE);
}

void call_check_failure(const struct etcd_call *call, bool may_be_refused)
{
    if (!may_be_refused && !call_is_undecided(call))
        violation("true answers",
                  "#%u: %s on %s, from revision %" PRId64 " to %" PRId64
                  ", fails with code %u: %s; it asked for %s",
                  call->client->worker->number, call->name, call->gateway->host->name,
                  call->first_revision, present_revision(), call->rpc->code, call->rpc->message,
                  message_text(call->request).text);
}
