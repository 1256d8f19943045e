#include "services/gateway/server/request.h"

#include "common/platform/keys/jwt.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/limits.h"
#include "services/gateway/server/budget.h"
#include "services/gateway/server/exchange.h"
#include "services/gateway/server/exchange_life.h"

/* A larger body takes up to milliseconds to parse, and hundreds may be complete at one moment. */
#define PARSED_AT_ONCE_BYTES_MAX (4u * KIB)
constexpr unsigned PROBE_BYTES_MAX = 256;
constexpr unsigned SLICE_US = 1000;

static void spend(struct exchange *exchange, uint64_t n)
{
    flow_spend(&exchange->caller->flow, &exchange->server->limits.flow, n, clock_mono_us());
}

static uint64_t due_us(const struct exchange *exchange, enum flow_queue queue)
{
    return flow_due_us(&exchange->caller->flow, &exchange->server->limits.flow, queue,
                       exchange->n_expected);
}

static struct exchange *first_of(const struct caller *caller, enum flow_queue queue)
{
    struct list_link *link = caller->queues[queue].first;

    return OWNER_OF(link, struct exchange, in_queue);
}

/* A probe of the gateway's health must not fail because its caller is busy. */
static bool is_exempt(const struct exchange *exchange)
{
    return exchange->caller == nullptr ||
           ((exchange->route->flags & ROUTE_OPEN) != 0 && exchange->n_expected <= PROBE_BYTES_MAX);
}

/* ---- before the body ---- */

static bool is_sign_in(const struct exchange *exchange)
{
    return exchange->route != nullptr && (exchange->route->flags & ROUTE_SIGN_IN) != 0;
}

unsigned request_stranger_bytes_max(const struct exchange *exchange)
{
    static_assert(REQUEST_SIGN_IN_BYTES_MAX > JWT_BYTES_MAX + KIB, "a token and a name fit");
    return is_sign_in(exchange) ? REQUEST_SIGN_IN_BYTES_MAX : REQUEST_STRANGER_BYTES_MAX;
}

bool request_refuse_large_sign_in(struct exchange *exchange)
{
    if (!is_sign_in(exchange) || exchange->is_over)
        return false;
    LOG_WARN("token_refused", F_STR("cause", jwt_verdict_text(JWT_TOO_LARGE)));
    exchange_refuse(exchange, exchange_is_grpc(exchange) ? REFUSAL_LARGE_TOKEN : REFUSAL_TOO_LARGE,
                    "%s", jwt_verdict_text(JWT_TOO_LARGE));
    return true;
}

static void refuse_crowd(struct exchange *exchange, const char *setting)
{
    exchange_refuse(
        exchange, REFUSAL_TOO_MANY,
        "too many requests of this caller wait for their turn: send fewer at once, or raise %s",
        setting);
}

bool request_hold_input(struct exchange *exchange, uint64_t n_bytes)
{
    const bool is_large = n_bytes > FLOW_SMALL_BYTES / 4;
    const bool has_grown = n_bytes > exchange->charges[CHARGE_INPUT].n_bytes;

    budget_set(exchange, CHARGE_INPUT, n_bytes);
    /* Large requests leave some room, so that they cannot have a keep-alive refused. */
    if (has_grown && !budget_fits(exchange, ACCOUNT_WAITING, is_large ? 4u * MIB : 0))
        refuse_crowd(exchange, "gateway_caller_memory");
    return !exchange->is_over;
}

static void give_turn(struct exchange *exchange, enum flow_queue queue)
{
    struct flow *flow = &exchange->caller->flow;

    exchange->has_turn = exchange->is_request = true;
    flow->n_requests++;
    if (queue == FLOW_LARGE)
        flow->large_turn_us = clock_mono_us();
    spend(exchange, 1 + exchange->n_paid_kib);
    budget_set(exchange, CHARGE_INPUT, 0);
    budget_move(exchange, CHARGE_BODY,
                queue == FLOW_LARGE ? ACCOUNT_LARGE_BODIES : ACCOUNT_SMALL_BODIES);
    budget_set(exchange, CHARGE_BODY, exchange->n_expected);
}

bool request_line_up(struct exchange *exchange, uint64_t size, bool is_exact)
{
    const enum flow_queue queue = size > FLOW_SMALL_BYTES ? FLOW_LARGE : FLOW_SMALL;
    const struct caller *caller = exchange->caller;

    exchange->n_expected = size;
    exchange->n_paid_kib = is_exact ? size / KIB : 0;
    if (is_exempt(exchange))
        exchange->has_turn = true;
    else if (caller->n_queued == 0 && due_us(exchange, queue) <= clock_mono_us())
        give_turn(exchange, queue);
    else if (!exchange_is_grpc(exchange) &&
             caller->n_queued_connections >= exchange->server->connections.max / 4)
        refuse_crowd(exchange, "gateway_connections"); /* other callers need connections too */
    else
        budget_enqueue(exchange, queue);
    return exchange->has_turn;
}

/* ---- after the body ---- */

static void handle(struct exchange *exchange)
{
    exchange->transport->decode(exchange);
    if (exchange->caller != nullptr && (!exchange_is_grpc(exchange) || exchange->n_expected > 0)) {
        /* Chunks and compression have hidden the size until now. */
        const uint64_t size = exchange->body.size;
        if (size / KIB > exchange->n_paid_kib)
            spend(exchange, size / KIB - exchange->n_paid_kib);
        if (size > exchange->n_expected)
            exchange_charge(exchange, size - exchange->n_expected);
        else
            budget_set(exchange, CHARGE_BODY, size);
    }
    if (exchange->is_over)
        return;
    exchange->arrived_us = clock_mono_us();
    exchange->route->handle(exchange);
}

void request_handle(struct exchange *exchange)
{
    if (exchange->is_whole)
        return;
    exchange->is_whole = true;
    if (is_exempt(exchange) ||
        (exchange->body.size <= PARSED_AT_ONCE_BYTES_MAX && due_us(exchange, FLOW_READY) == 0))
        handle(exchange);
    else
        budget_enqueue(exchange, FLOW_READY);
}

bool request_may_take_message(struct exchange *exchange)
{
    if (due_us(exchange, FLOW_INPUT) <= clock_mono_us())
        return true;
    budget_enqueue(exchange, FLOW_INPUT);
    return false;
}

void request_count_message(struct exchange *exchange, size_t size)
{
    spend(exchange, 1 + size / KIB);
}

/* ---- turns ---- */

/* During an outage, each request would otherwise wait for the timeouts of all before it. */
static bool waits_in_vain(const struct exchange *exchange)
{
    return !exchange->is_stream && !exchange->server->probe.is_ok &&
           clock_mono_ms() >= exchange->queued_ms + exchange_timeout_ms(exchange);
}

/* False: the first of this queue has to wait, or there is none. */
static bool serve_queue(struct caller *caller, enum flow_queue queue)
{
    struct exchange *exchange = first_of(caller, queue);

    if (exchange == nullptr ||
        (!waits_in_vain(exchange) && due_us(exchange, queue) > clock_mono_us()))
        return false;
    budget_dequeue(exchange);
    if (waits_in_vain(exchange)) {
        exchange_refuse(
            exchange, REFUSAL_UNAVAILABLE,
            "too few validators answer the requests before this one; see `apm2 consensus status`");
    } else if (queue == FLOW_READY) {
        handle(exchange);
    } else if (queue == FLOW_INPUT) {
        exchange->has_input(exchange->state);
    } else {
        give_turn(exchange, queue);
        exchange->transport->on_turn(exchange);
    }
    exchanges_release(caller->server);
    return true;
}

static bool serve_caller(struct caller *caller)
{
    for (uint32_t n = 0; n < FLOW_QUEUES; n++)
        if (serve_queue(caller, (enum flow_queue)(caller->next_queue++ % FLOW_QUEUES)))
            return true;
    return false;
}

void requests_turn(struct server *server)
{
    const uint64_t until_us = clock_mono_us() + SLICE_US;
    const struct list_link *first_idle = nullptr;

    while (server->crowded.first != nullptr && server->crowded.first != first_idle &&
           clock_mono_us() < until_us) {
        struct list_link *link = server->crowded.first;
        list_append(&server->crowded, link);
        if (serve_caller(OWNER_OF(link, struct caller, in_crowded)))
            first_idle = nullptr;
        else if (first_idle == nullptr)
            first_idle = link;
    }
}

uint64_t requests_deadline_ms(const struct server *server)
{
    uint64_t first_us = FLOW_NEVER;

    for (struct list_link *link = server->crowded.first; link != nullptr; link = link->next) {
        for (enum flow_queue queue = 0; queue < FLOW_QUEUES; queue++) {
            const struct exchange *first =
                first_of(OWNER_OF(link, struct caller, in_crowded), queue);
            if (first != nullptr && due_us(first, queue) < first_us)
                first_us = due_us(first, queue);
        }
    }
    return first_us == FLOW_NEVER ? CLOCK_NEVER : (first_us + 999) / 1000;
}
