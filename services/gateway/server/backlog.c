#include "services/gateway/server/backlog.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/gateway/server/budget.h"
#include "services/gateway/server/exchange.h"
#include "services/gateway/server/timers.h"

constexpr unsigned PARK_AFTER_MS = 1000;

struct piece {
    struct list_link link;
    size_t size, n_taken;
    uint8_t *adopted; /* if not nullptr, it takes the place of `bytes` */
    uint8_t bytes[];
};

/* `sign` is 1 or -1. An unread answer also keeps its exchange. */
static void count(struct exchange *exchange, const struct piece *piece, int sign)
{
    const enum charge_kind kind = piece->size > EXCHANGE_BULK_BYTES ? CHARGE_BULK : CHARGE_UNREAD;
    const size_t size = piece->size + (exchange->is_stream ? sizeof(*piece) : sizeof(*exchange));

    exchange->backlog_bytes += (size_t)sign * piece->size;
    budget_set(exchange, kind, exchange->charges[kind].n_bytes + (uint64_t)sign * size);
}

/* ---- clients that pause ---- */

static bool holds_up_others(const struct exchange *exchange, enum charge_kind kind)
{
    const struct charge *charge = &exchange->charges[kind];

    return charge->n_bytes > 0 && charge->account != ACCOUNT_PARKED &&
           !budget_fits(exchange, charge->account, 1);
}

/* A client with a stream may pause for any time. Its backlog moves to an account for which nobody
 * waits. It is cut off only if that account is full, and it holds up its caller's other clients. */
static void look_at_reader(void *state)
{
    struct exchange *exchange = state;
    const bool may_pause = exchange->caller != nullptr && exchange->connection->n_streams > 0 &&
                           !exchange->server->is_draining;

    if (may_pause && budget_fits(exchange, ACCOUNT_PARKED, exchange->backlog_bytes)) {
        budget_move(exchange, CHARGE_UNREAD, ACCOUNT_PARKED);
        budget_move(exchange, CHARGE_BULK, ACCOUNT_PARKED);
    }
    if (clock_mono_ms() < exchange->taken_ms + CONNECTION_STALL_MS ||
        (may_pause && !holds_up_others(exchange, CHARGE_UNREAD) &&
         !holds_up_others(exchange, CHARGE_BULK))) {
        timer_set(&exchange->stall, exchange->server, PARK_AFTER_MS, look_at_reader, exchange);
        return;
    }
    metric_add(exchange->server->env->metrics, METRIC_gateway_cut_total, LABEL_slow_reader, 1);
    exchange->transport->cut(exchange);
    backlog_drop(exchange);
}

static void count_as_unread(struct exchange *exchange)
{
    budget_move(exchange, CHARGE_UNREAD, exchange->is_stream ? ACCOUNT_MESSAGES : ACCOUNT_WORK);
    budget_move(exchange, CHARGE_BULK, ACCOUNT_BULK);
}

static void begin_backlog(struct exchange *exchange)
{
    exchange->taken_ms = clock_mono_ms();
    timer_set(&exchange->stall, exchange->server, PARK_AFTER_MS, look_at_reader, exchange);
}

/* ---- pieces ---- */

static void add_piece(struct exchange *exchange, struct piece *piece)
{
    if (exchange->backlog.first == nullptr)
        begin_backlog(exchange);
    list_append(&exchange->backlog, &piece->link);
    count_as_unread(exchange); /* a parked backlog that grows has to fit anew */
    count(exchange, piece, 1);
}

uint8_t *backlog_extend(struct exchange *exchange, size_t size)
{
    struct piece *piece = mem_resize(nullptr, sizeof(*piece) + size);

    *piece = (struct piece){.size = size};
    add_piece(exchange, piece);
    return piece->bytes;
}

void backlog_adopt(struct exchange *exchange, struct buf *bytes)
{
    struct piece *piece = mem_new(1, sizeof(*piece));

    piece->size = bytes->size;
    piece->adopted = mem_resize(bytes->data, bytes->size);
    buf_init(bytes, bytes->max);
    add_piece(exchange, piece);
}

void backlog_append(struct exchange *exchange, struct span bytes)
{
    memcpy(backlog_extend(exchange, bytes.size), bytes.data, bytes.size);
}

static void drop(struct exchange *exchange, struct piece *piece)
{
    count(exchange, piece, -1);
    list_remove(&piece->link);
    free(piece->adopted);
    free(piece);
    if (exchange->backlog.first == nullptr)
        timer_cancel(&exchange->stall);
}

void backlog_drop(struct exchange *exchange)
{
    for (struct list_link *link = exchange->backlog.first, *next; link != nullptr; link = next) {
        next = link->next;
        drop(exchange, OWNER_OF(link, struct piece, link));
    }
}

size_t backlog_take(struct exchange *exchange, void *out, size_t capacity)
{
    struct piece *piece = OWNER_OF(exchange->backlog.first, struct piece, link);
    size_t left = piece->size - piece->n_taken, size = left < capacity ? left : capacity;
    memcpy(out, (piece->adopted != nullptr ? piece->adopted : piece->bytes) + piece->n_taken, size);
    piece->n_taken += size;
    exchange->taken_ms = clock_mono_ms();
    if (size == left)
        drop(exchange, piece);
    return size;
}
