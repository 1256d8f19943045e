/* What a client has yet to read of a stream or of a large answer. */
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/gateway/server/exchange_state.h"
#include "services/gateway/server/server.h"
#include "services/gateway/server/callers.h"

/* libmicrohttpd allocates a block for each response, but does not use it for chunks. */
#define STREAM_BLOCK_BYTES 1024u
#define ANSWER_BLOCK_BYTES (32u * 1024u)

struct piece {
    struct list_link link;
    size_t size, n_taken;
    uint8_t bytes[];
};

/* `sign` is 1 or -1. */
static void count(struct exchange *exchange, const struct piece *piece, int sign)
{
    uint64_t n_bytes = (uint64_t)sign * (sizeof(*piece) + piece->size);

    exchange->backlog_bytes += (size_t)sign * piece->size;
    if (piece->size <= EXCHANGE_BULK_BYTES || (exchange->grpc == NULL && !exchange->is_stream)) {
        exchange_charge(exchange, n_bytes);
        return;
    }
    exchange->n_bulk_bytes += n_bytes;
    if (exchange->caller != NULL)
        exchange->caller->n_bulk_bytes += n_bytes;
}

uint8_t *backlog_extend(struct exchange *exchange, size_t size)
{
    struct piece *piece = mem_resize(NULL, sizeof(*piece) + size);

    *piece = (struct piece){.size = size};
    list_append(&exchange->backlog, &piece->link);
    count(exchange, piece, 1);
    return piece->bytes;
}

void backlog_append(struct exchange *exchange, struct span bytes)
{
    memcpy(backlog_extend(exchange, bytes.size), bytes.data, bytes.size);
}

static void drop(struct exchange *exchange, struct piece *piece)
{
    count(exchange, piece, -1);
    list_remove(&piece->link);
    free(piece);
}

void backlog_drop(struct exchange *exchange)
{
    for (struct list_link *link = exchange->backlog.first, *next; link != NULL; link = next) {
        next = link->next;
        drop(exchange, OWNER_OF(link, struct piece, link));
    }
}

void backlog_refill(struct exchange *exchange)
{
    if (exchange->backlog.first != NULL || !exchange->is_full)
        return;
    exchange->is_full = false;
    if (exchange->is_over || exchange->has_room == NULL)
        return;
    exchange->has_room(exchange->state);
    exchanges_release(exchange->server);
}

size_t backlog_take(struct exchange *exchange, void *out, size_t capacity)
{
    struct piece *piece = OWNER_OF(exchange->backlog.first, struct piece, link);
    size_t left = piece->size - piece->n_taken, size = left < capacity ? left : capacity;
    memcpy(out, piece->bytes + piece->n_taken, size);
    piece->n_taken += size;
    if (size == left)
        drop(exchange, piece);
    return size;
}

/* One call makes one chunk, so it never takes from two pieces. */
static ssize_t on_writable(void *state, uint64_t position, char *out, size_t capacity)
{
    struct exchange *exchange = state;

    (void)position;
    backlog_refill(exchange);
    if (exchange->connection->rank == RANK_CUT)
        return MHD_CONTENT_READER_END_WITH_ERROR;
    if (exchange->backlog.first == NULL && exchange->is_over)
        return MHD_CONTENT_READER_END_OF_STREAM;
    if (exchange->backlog.first == NULL) {
        connection_suspend(exchange->connection);
        exchanges_release(exchange->server);
        return 0;
    }
    connection_enter(exchange->connection, PHASE_WRITING);
    return (ssize_t)backlog_take(exchange, out, capacity);
}

struct MHD_Response *backlog_response(struct exchange *exchange, uint64_t size)
{
    return MHD_create_response_from_callback(
        size, size == MHD_SIZE_UNKNOWN ? STREAM_BLOCK_BYTES : ANSWER_BLOCK_BYTES, on_writable,
        exchange, NULL);
}
