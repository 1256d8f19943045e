/* Serving others: committed ranges and single blocks, from the store. */
#include "services/consensus/peers/serve.h"

#include <stdlib.h>

#include "common/platform/ledger/query/range_answer.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/governance/rules.h"

/* Reads of the store on one validator's behalf at a time. */
constexpr unsigned SERVING_MAX = 2;
/* A node is idle when no bundle waits and nothing was committed for this long. */
constexpr unsigned IDLE_MS = 1000;

/* Only as fast as the peer takes the answers: while its queue is full, nothing is read for it. */
static bool may_serve(const struct server *server, uint32_t to)
{
    return server->n_serving[to] < SERVING_MAX &&
           bus_bulk_room(server->peers->bus, to) >= BUS_BULK_BYTES_MAX / 2;
}

void serve_charge(struct server *server, uint32_t to, struct serve_cost cost)
{
    uint64_t now_ms = clock_mono_ms();

    cost.is_idle = mempool_size(server->mempool).bundles == 0 &&
                   now_ms >= server->driver->committed_ms + IDLE_MS;
    serve_budget_charge(&server->peers->served, to, &cost, now_ms);
}

/* All that was read counts, whether it is sent or not. */
static void charge_row(struct server *server, uint32_t to, const struct store_committed *row)
{
    size_t bytes = row->block.proposal.size + row->block.bundles.raw.size + row->proof.size +
                   row->outcomes.size;

    serve_charge(server, to, (struct serve_cost){.n_blocks = 1, .bytes = bytes});
}

static void end_read(struct server *server, uint32_t to)
{
    serve_charge(server, to, (struct serve_cost){.n_reads = 1});
    server->n_serving[to]--;
}

struct serving {
    struct server *server;
    uint32_t to;
    struct range_answer answer;
};

static void add_row(void *context, const struct store_committed *row)
{
    struct serving *serving = context;
    const struct wire_sync_block block = {row->block.proposal, row->block.bundles};

    charge_row(serving->server, serving->to, row);
    range_answer_add(&serving->answer, &block, row->proof);
}

/* A program that knows no floor would take the message for a malformed one. */
static void tell_floor(struct server *server, uint32_t to, uint64_t request)
{
    const struct wire_pruned pruned = {request, store_floor(server->store)->height, 0};
    const uint64_t rules = server->peers->watch.peers[to].rules;

    if (request != 0 && (rules == 0 || rules >= RULES_PRUNING))
        peers_send(server->peers, to, WIRE_pruned, &pruned);
}

static void send_range(void *context, enum apm_err err)
{
    struct serving *serving = context;
    struct server *server = serving->server;
    struct wire_range range =
        range_answer_message(&serving->answer, server->driver->view.executed_height);

    if (err == APM_OK || err == APM_ERR_NOT_FOUND)
        (void)peers_send_bulk(server->peers, bit_u64(serving->to), WIRE_range, &range);
    else if (err == APM_ERR_PRUNED)
        tell_floor(server, serving->to, range.request);
    end_read(server, serving->to);
    range_answer_release(&serving->answer);
    free(serving);
}

void serve_range(struct server *server, uint32_t to, const struct wire_range_request *request,
                 bool is_outline)
{
    if (!may_serve(server, to) ||
        !serve_budget_allows_range(&server->peers->served, to, clock_mono_ms()))
        return; /* the asker turns to another */
    struct serving *serving = mem_new(1, sizeof(*serving));
    struct store_reader reader = {.context = serving, .row = add_row, .done = send_range};
    struct store_range range = {
        .from_height = request->from_height,
        .max_blocks = range_answer_begin(request, &serving->answer),
        .max_bytes = RANGE_ANSWER_READ_MAX,
        .is_outline = is_outline,
    };

    serving->server = server;
    serving->to = to;
    serving->answer.is_outline = is_outline;
    enum apm_err err = request->max_blocks == 0 || range.from_height == 0
                           ? APM_ERR_BAD_INPUT
                           : store_read_range(server->store, &range, &reader);
    if (err == APM_OK) {
        server->n_serving[to]++;
        return;
    }
    if (err == APM_ERR_PRUNED)
        tell_floor(server, to, request->request);
    free(serving);
}

struct one_block {
    struct server *server;
    uint32_t to;
};

static void send_row(void *context, const struct store_committed *row)
{
    struct one_block *one = context;

    charge_row(one->server, one->to, row);
    (void)bus_send(one->server->peers->bus, one->to, row->block.proposal);
}

static void send_done(void *context, enum apm_err)
{
    struct one_block *one = context;

    end_read(one->server, one->to);
    free(one);
}

void serve_block(struct server *server, uint32_t to, const struct hash *id)
{
    if (!serve_budget_allows_block(&server->peers->served, to, clock_mono_ms()))
        return;
    const struct pooled_block *block = block_pool_find(server->pool, id);
    struct span proposal = block != nullptr ? span_of(block->proposal, block->proposal_size)
                                            : store_new_proposal(server->store, id);

    if (proposal.size > 0) {
        serve_charge(server, to, (struct serve_cost){.n_blocks = 1, .bytes = proposal.size});
        (void)bus_send(server->peers->bus, to, proposal);
        return;
    }
    if (!may_serve(server, to))
        return;
    struct one_block *one = mem_new(1, sizeof(*one));
    struct store_reader reader = {.context = one, .row = send_row, .done = send_done};
    *one = (struct one_block){server, to};
    if (store_read_block(server->store, id, &reader) != APM_OK)
        free(one);
    else
        server->n_serving[to]++;
}
