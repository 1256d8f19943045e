#include "services/consensus/pruning/history_server.h"

#include <stdlib.h>

#include "common/platform/ledger/refill/history_source.h"
#include "common/platform/ledger/query/ledger_read.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/fetch/history.h"

constexpr unsigned RETRY_MS = 10;
#define ANSWER_BYTES_MAX (1u * MIB)

static void answer(void *context, enum apm_err err)
{
    struct history_server *history = context;
    struct peers *peers = history->server->peers;
    const struct span all = buf_span(&history->bytes);
    const uint64_t at = history->request.offset;
    struct wire_history message = {.request = history->request.request,
                                   .first = err == APM_OK ? history->first : 0,
                                   .size = all.size};

    if (err == APM_OK && at < all.size)
        message.bytes = span_of(all.data + at, all.size - at < ANSWER_BYTES_MAX ? all.size - at
                                                                                : ANSWER_BYTES_MAX);
    serve_charge(history->server, history->to,
                 (struct serve_cost){.n_reads = 1, .bytes = all.size});
    (void)peers_send_bulk(peers, bit_u64(history->to), WIRE_history, &message);
    buf_release(&history->bytes);
    history->is_reading = false;
}

/* The floor serves where no usable anchor is stored above it. */
static void on_anchor(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct history_server *history = context;
    const struct anchor *anchor = store_floor(history->server->store);
    struct anchor *stored = mem_new(1, sizeof(*stored));

    if (err == APM_OK && db_rows_n(rows) == 1 && anchor_decode(db_get_bytes(rows, 0, 0), stored) &&
        stored->height > anchor->height)
        anchor = stored;
    if (anchor->height > 0)
        buf_grow(&history->bytes,
                 anchor_encode(anchor, buf_reserve(&history->bytes, ANCHOR_BYTES_MAX)));
    history->first = anchor->height + 1;
    free(stored);
    answer(history, history->first <= history->request.last ? err : APM_ERR_PRUNED);
}

static bool add_stamp(struct history_server *history, const struct hash *root, uint64_t time_ms)
{
    const struct history_stamp stamp = history_stamp_of(root, time_ms);

    return buf_append(&history->bytes, &stamp, sizeof(stamp));
}

static void on_row(void *context, const struct store_committed *row)
{
    struct history_server *history = context;
    const struct wire_backup_block block = {
        .height = row->block.height,
        .proposal = row->block.proposal,
        .bundles = row->block.bundles,
        .proof = row->proof,
        .outcomes = row->outcomes,
        .authority_root = row->authority_root,
        .ledger_root = row->ledger_root,
    };

    serve_charge(history->server, history->to,
                 (struct serve_cost){.n_blocks = 1, .bytes = block.proposal.size});
    if (block.height == history->next)
        history->next += history->request.kind == HISTORY_BLOCKS
                             ? history_page_add(&history->bytes, &block)
                             : add_stamp(history, &row->authority_root, row->time_ms);
}

/* After APM_OK, `answer` is called or has been. */
static enum apm_err read_blocks(struct history_server *history)
{
    const struct wire_history_request *request = &history->request;
    const struct anchor *floor = store_floor(history->server->store);
    const bool is_outline = request->kind == HISTORY_STAMPS;

    history->first = history->next = request->first;
    if (is_outline && request->first <= floor->height) {
        history->first = floor->height;
        history->next = floor->height + add_stamp(history, &floor->authority_root, floor->time_ms);
    }
    if (history->next > request->last) {
        answer(history, APM_OK);
        return APM_OK;
    }
    const uint64_t n_after = request->last - history->next;
    const struct store_range range = {
        .from_height = history->next,
        .max_blocks = n_after < RANGE_BLOCKS_MAX ? (uint32_t)n_after + 1 : RANGE_BLOCKS_MAX,
        .max_bytes = is_outline ? RANGE_ANSWER_READ_MAX : HISTORY_PAGE_BYTES,
        .is_outline = is_outline,
    };
    return store_read_range(history->server->store, &range,
                            &(struct store_reader){history, on_row, answer});
}

static void serve(struct history_server *history, uint32_t to)
{
    const struct wire_history_request *request = &history->requests[to];
    enum apm_err err;

    history->waiting &= ~(UINT64_C(1) << to);
    history->is_reading = true;
    history->to = to;
    history->request = *request;
    buf_init(&history->bytes, HISTORY_PAGE_BYTES_MAX);
    if (request->first == 0 || request->first > request->last || request->kind > HISTORY_STAMPS)
        err = APM_ERR_BAD_INPUT;
    else if (request->kind == HISTORY_ANCHOR)
        err = store_ask(history->server->store, ledger_read_anchor(0, request->last - 1), on_anchor,
                        history);
    else
        err = read_blocks(history);
    if (err != APM_OK)
        answer(history, err);
}

void history_server_request(struct history_server *history, uint32_t from,
                            const struct wire_history_request *request)
{
    history->requests[from] = *request;
    history->waiting |= UINT64_C(1) << from;
}

void history_server_turn(struct history_server *history, uint64_t now_ms)
{
    const struct peers *peers = history->server->peers;

    for (uint32_t i = 1; i <= VALIDATORS_MAX && history->waiting != 0 && !history->is_reading;
         i++) {
        const uint32_t to = (history->to + i) % VALIDATORS_MAX;
        if ((history->waiting >> to & 1) != 0 &&
            serve_budget_allows_history(&peers->served, to, now_ms))
            serve(history, to);
    }
}

uint64_t history_server_deadline(const struct history_server *history)
{
    return history->waiting != 0 && !history->is_reading ? clock_mono_ms() + RETRY_MS : CLOCK_NEVER;
}

void history_server_stop(struct history_server *history)
{
    buf_release(&history->bytes);
}
