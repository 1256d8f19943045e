#include "tests/sim/world/clients.h"

#include "common/pure/base/must.h"
#include "common/pure/event/approval.h"
#include "common/pure/event/lease_id.h"
#include "common/pure/governance/parameter.h"
#include "common/pure/object/object_edit.h"
#include "tests/sim/world/world.h"
#include "tests/support/fake_sig.h"

/* Few, so that liars repeat bundles both before and after they have expired. */
constexpr unsigned EXPIRY_HEIGHTS = 8;

struct key client_key(uint32_t client)
{
    return fake_key(800 + client);
}

struct span client_name(uint32_t client)
{
    static const char *const names[N_CLIENTS] = {"client-0", "client-1", "client-2"};

    return span_of(names[client], strlen(names[client]));
}

struct span resource_name(uint32_t resource)
{
    static const char *const names[N_RESOURCES] = {"lock-0", "lock-1"};

    return span_of(names[resource], strlen(names[resource]));
}

struct span object_name_of(uint32_t object)
{
    static const char *const names[N_OBJECTS] = {"config", "leader", "member"};

    return span_of(names[object], strlen(names[object]));
}

constexpr unsigned VALUE_BYTES_MAX = 300; /* two cells */

struct span object_value(const struct object_wish *wish)
{
    static const uint8_t bytes[VALUE_BYTES_MAX + 8] = {1, 2, 3, 4, 5, 6, 7, 8, [260] = 9};

    return span_of(bytes + wish->from, wish->size);
}

struct span clients_namespace(void)
{
    return span_of(NAMESPACE_KERNEL, strlen(NAMESPACE_KERNEL));
}

struct hash clients_schema(const struct clients *clients, enum event_type type)
{
    struct hash digest = {{1, (uint8_t)type}};

    memcpy(digest.b + 2, &clients->salt, sizeof(clients->salt));
    return digest;
}

void clients_reset(struct clients *clients, uint64_t seed, bool has_queues)
{
    clients->has_queues = has_queues;
    clients->rng.state = seed ^ UINT64_C(0xc11e);
    clients->object_rng.state = seed ^ UINT64_C(0x0b1ec7);
    clients->grace_ms = rng_chance(&clients->rng, 500) ? 0 : rng_between(&clients->rng, 1, 100);
    clients->salt = rng_next(&clients->rng);
    clients->drawn = 0;
}

/* Blocks are milliseconds apart in some runs, and seconds in others. */
static uint64_t draw_ttl(struct rng *rng)
{
    static const uint32_t longest_ms[] = {20, 300, 5000};

    return rng_between(rng, 1, longest_ms[rng_below(rng, N_ELEMENTS(longest_ms))]);
}

/* A new waiter, or one that claims or gives up its place or its grant. */
static struct lease_call draw_waiting(struct world *world, struct request *request,
                                      struct lease_call call)
{
    struct rng *rng = &world->clients.rng;
    const struct checked_lease *lease = &world->checkers.leases.resources[call.resource];
    const struct checked_queue *queue = &lease->queue;
    uint32_t at = rng_below(rng, queue->n + 1);

    call.type = EVENT_LeaseAwaited;
    if (hash_is_zero(&lease->grant) || rng_chance(rng, 600))
        return call;
    call.type = rng_chance(rng, 650) ? EVENT_LeaseClaimed : EVENT_LeaseAbandoned;
    call.grant = at < queue->n ? queue->places[at].call.grant : lease->grant;
    if (request->n_calls == 0 && rng_chance(rng, 900))
        request->client = at < queue->n ? queue->places[at].client : lease->client;
    return call;
}

/* Most renewals and releases come from the holder and name its grant. The others come from a rival,
 * or name the grant before. */
static struct lease_call draw_call(struct world *world, struct request *request)
{
    struct rng *rng = &world->clients.rng;
    struct lease_call call = {.type = EVENT_LeaseIssued, .resource = rng_below(rng, N_RESOURCES)};
    const struct checked_lease *lease = &world->checkers.leases.resources[call.resource];

    call.ttl_ms = draw_ttl(rng);
    if (world->clients.has_queues && rng_chance(rng, 550))
        return draw_waiting(world, request, call);
    if (hash_is_zero(&lease->grant) || !rng_chance(rng, lease->is_held ? 600 : 150))
        return call;
    call.type = rng_chance(rng, 600) ? EVENT_LeaseRenewed : EVENT_LeaseReleased;
    bool is_stale = !hash_is_zero(&lease->grant_before) && rng_chance(rng, 200);
    call.grant = is_stale ? lease->grant_before : lease->grant;
    if (request->n_calls == 0 && rng_chance(rng, 800))
        request->client = lease->client;
    return call;
}

/* Most expectations name the newest revision, and most leases are the client's own. */
static struct object_wish draw_wish(struct world *world, const struct request *request,
                                    uint32_t object)
{
    struct rng *rng = &world->clients.object_rng;
    const struct checked_leases *known = &world->checkers.leases;
    struct object_wish wish = {.object = object, .is_delete = rng_chance(rng, 200)};

    wish.has_if_revision = rng_chance(rng, 400);
    wish.if_revision = rng_chance(rng, 850) ? known->objects.all[object].revision : 0;
    wish.resource = rng_below(rng, N_RESOURCES);
    const struct checked_lease *lease = &known->resources[wish.resource];
    bool is_own = (lease->is_held && lease->client == request->client) ||
                  request->calls[0].resource == wish.resource;
    wish.has_lease = !wish.is_delete && rng_chance(rng, is_own ? 600 : 80);
    wish.from = rng_below(rng, 8);
    wish.size = rng_below(rng, rng_chance(rng, 800) ? 8 : VALUE_BYTES_MAX);
    return wish;
}

static void draw_objects(struct world *world, struct request *request)
{
    struct rng *rng = &world->clients.object_rng;
    uint32_t first = rng_below(rng, N_OBJECTS);

    if (!world->clients.has_queues || !rng_chance(rng, 500))
        return;
    request->objects.n = 1 + rng_below(rng, N_ELEMENTS(request->objects.list));
    for (uint32_t i = 0; i < request->objects.n; i++)
        request->objects.list[i] = draw_wish(world, request, (first + i) % N_OBJECTS);
    request->calls[request->n_calls++] = (struct lease_call){.type = EVENT_ObjectsChanged};
}

static struct span encode_wishes(const struct object_call *call, uint8_t out[REQUEST_BYTES_MAX])
{
    struct writer writer = writer_of(out, REQUEST_BYTES_MAX);
    UNCLEARED struct object_edits edits;

    for (edits.n = 0; edits.n < call->n; edits.n++) {
        const struct object_wish *wish = &call->list[edits.n];
        edits.list[edits.n] = (struct object_edit){
            .action = wish->is_delete ? OBJECT_DELETE : OBJECT_PUT,
            .name = object_name_of(wish->object),
            .has_if_revision = wish->has_if_revision,
            .if_revision = wish->if_revision,
            .value = object_value(wish),
            .lease = wish->has_lease ? resource_name(wish->resource) : span_of(nullptr, 0)};
    }
    object_edits_write(&edits, &writer);
    return span_of(out, writer.size);
}

/* Approved by two T0 keys; execution does not look at their signatures. */
static struct payload_ParameterChanged rewind_of(uint64_t expires_at_ms,
                                                 struct approvals *approvals)
{
    approvals->n = 0;
    for (uint32_t i = 0; i < 2; i++)
        MUST(approvals_add(approvals, &(struct approval){.key = t0_key(i)}));
    return (struct payload_ParameterChanged){
        .assignment = span_of(PARAMETER_REWIND, strlen(PARAMETER_REWIND)),
        .number = 1,
        .expires_at_ms = expires_at_ms,
        .approvals = approvals_bytes(approvals)};
}

static struct span encode_call(const struct clients *clients, const struct lease_call *call,
                               const struct request *request, uint8_t out[REQUEST_BYTES_MAX])
{
    const uint32_t client = request->client;
    const struct event_head head = {call->type, clients_schema(clients, call->type), WALL_START_MS,
                                    0};
    struct span resource = resource_name(call->resource);
    union event_payload payload;
    UNCLEARED struct approvals approvals;
    UNCLEARED uint8_t edits[REQUEST_BYTES_MAX];

    if (call->type == EVENT_ParameterChanged)
        payload.ParameterChanged = rewind_of(call->ttl_ms, &approvals);
    else if (call->type == EVENT_ObjectsChanged)
        payload.ObjectsChanged =
            (struct payload_ObjectsChanged){.changes = encode_wishes(&request->objects, edits)};
    else if (call->type == EVENT_LeaseIssued)
        payload.LeaseIssued = (struct payload_LeaseIssued){
            .resource = resource, .holder = client_name(client), .ttl_ms = call->ttl_ms};
    else if (call->type == EVENT_LeaseAwaited)
        payload.LeaseAwaited = (struct payload_LeaseAwaited){
            .resource = resource, .holder = client_name(client), .ttl_ms = call->ttl_ms};
    else if (call->type == EVENT_LeaseClaimed)
        payload.LeaseClaimed = (struct payload_LeaseClaimed){resource, call->grant};
    else if (call->type == EVENT_LeaseAbandoned)
        payload.LeaseAbandoned = (struct payload_LeaseAbandoned){resource, call->grant};
    else if (call->type == EVENT_LeaseRenewed)
        payload.LeaseRenewed = (struct payload_LeaseRenewed){
            .resource = resource, .lease_id = call->grant, .ttl_ms = call->ttl_ms};
    else
        payload.LeaseReleased =
            (struct payload_LeaseReleased){.resource = resource, .lease_id = call->grant};
    size_t size = event_encode(&head, &payload, out, REQUEST_BYTES_MAX);
    MUST(size > 0);
    return span_of(out, size);
}

/* It has no valid signature: nodes check that on arrival, and execution does not. */
static void encode(const struct world *world, struct request *request, uint32_t number,
                   uint64_t height)
{
    uint8_t bytes[REQUEST_EVENTS_MAX][REQUEST_BYTES_MAX];
    struct span events[REQUEST_EVENTS_MAX];
    const struct bundle_draft draft = {.chain = world->set.chain,
                                       .space = clients_namespace(),
                                       .actor = client_key(request->client),
                                       .nonce = number,
                                       .expiry_height = height + EXPIRY_HEIGHTS,
                                       .events = events,
                                       .n_events = request->n_calls};

    for (uint32_t i = 0; i < request->n_calls; i++)
        events[i] = encode_call(&world->clients, &request->calls[i], request, bytes[i]);
    size_t size = bundle_assemble(&draft, &(struct sig){{0}}, request->bytes, REQUEST_BYTES_MAX);
    enum bundle_verdict verdict =
        bundle_parse(span_of(request->bytes, size), &draft.chain, &request->bundle);
    MUST(verdict == BUNDLE_OK);
    for (uint32_t i = 0; i < request->n_calls; i++)
        if (request->calls[i].type == EVENT_LeaseIssued ||
            request->calls[i].type == EVENT_LeaseAwaited)
            request->calls[i].grant = lease_id(&request->bundle.id, i);
}

/* The replica executes a rewind itself. Other changes of the configuration are only modelled. */
static void draw_change(struct world *world, struct request *request, uint32_t number,
                        const struct wire_header *header)
{
    if (change_in(world, UINT64_C(1) << number)->kind != CHANGE_REWIND)
        return;
    request->client = 0;
    request->calls[request->n_calls++] =
        (struct lease_call){.type = EVENT_ParameterChanged, .ttl_ms = header->time_ms + 1};
    encode(world, request, number, header->height);
}

const struct request *clients_request(struct world *world, uint32_t number,
                                      const struct wire_header *header)
{
    struct clients *clients = &world->clients;
    struct request *request = &clients->requests[number];

    if ((clients->drawn >> number & 1) != 0)
        return request;
    clients->drawn |= UINT64_C(1) << number;
    request->n_calls = 0;
    if ((world->roster->change_requests >> number & 1) != 0) {
        draw_change(world, request, number, header);
        return request;
    }
    request->client = rng_below(&clients->rng, N_CLIENTS);
    uint32_t n_calls = rng_chance(&clients->rng, 150) ? REQUEST_LEASE_EVENTS_MAX : 1;
    for (; request->n_calls < n_calls; request->n_calls++)
        request->calls[request->n_calls] = draw_call(world, request);
    draw_objects(world, request);
    encode(world, request, number, header->height);
    return request;
}
