/* Ranges of committed blocks, served from consensus's database view. */
#include "services/anti-entropy/blocks/range.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/ledger/query/range_answer.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

/* How often a full queue is checked for room. */
constexpr unsigned ROOM_MS = 10;

struct serving_range {
    struct range_server *server;
    uint32_t to;
    struct range_answer answer;
};

/* All that was read counts, whether it is sent or not. A debt that a full bucket cannot pay would
 * stop the line for ever. */
static void charge(struct range_line *line, const struct ledger_view_block *row)
{
    line->owed_bytes +=
        RANGE_BLOCK_BYTES + row->proposal.size + row->bundles.size + row->proof.size;
    if (line->owed_bytes > RANGE_BYTES_PER_S)
        line->owed_bytes = RANGE_BYTES_PER_S;
}

static void add_block(void *context, const struct ledger_view_block *row)
{
    struct serving_range *serving = context;
    struct range_answer *answer = &serving->answer;
    const struct wire_sync_block block = {row->proposal,
                                          blobs_stored(row->bundles, row->n_bundles)};

    charge(&serving->server->ranges[serving->to], row);
    if (row->height == answer->from_height + answer->n_rows)
        range_answer_add(answer, &block, row->proof);
}

static void end_serving(struct serving_range *serving)
{
    range_answer_release(&serving->answer);
    serving->server->ranges[serving->to].is_reading = false;
    free(serving);
}

static void send_range(struct serving_range *serving)
{
    struct range_answer *answer = &serving->answer;
    const struct wire_range range =
        range_answer_message(answer, answer->from_height + answer->n - 1);

    (void)data_peers_send(serving->server->peers, serving->to, WIRE_range, &range);
    data_peers_count_out(serving->server->peers, answer->bytes);
}

static void on_floor(void *context, enum apm_err err, const uint64_t *floor)
{
    struct serving_range *serving = context;
    const struct range_answer *answer = &serving->answer;

    if (err == APM_OK && answer->from_height <= *floor)
        (void)data_peers_send(serving->server->peers, serving->to, WIRE_pruned,
                              &(struct wire_pruned){answer->request, *floor, 0});
    else if (err == APM_OK)
        send_range(serving);
    end_serving(serving);
}

/* Only an empty answer may be due to the floor. */
static void on_blocks_done(void *context, enum apm_err err)
{
    struct serving_range *serving = context;
    const struct store_ledger_reader reader = {.context = serving, .floor = on_floor};

    if (err == APM_OK && serving->answer.n_rows > 0)
        send_range(serving);
    else if (err == APM_OK && feed_store_read_floor(serving->server->store, &reader) == APM_OK)
        return;
    end_serving(serving);
}

/* If the store cannot read, the peer asks another node. */
static void begin_read(struct range_server *server, uint32_t to,
                       const struct wire_range_request *request)
{
    struct serving_range *serving = mem_new(1, sizeof(*serving));
    const struct store_range range = {
        .from_height = request->from_height,
        .max_blocks = range_answer_begin(request, &serving->answer),
        .max_bytes = RANGE_ANSWER_READ_MAX,
    };
    const struct store_block_reader reader = {serving, add_block, on_blocks_done};

    serving->server = server;
    serving->to = to;
    server->ranges[to].is_reading = true;
    if (feed_store_read_range(server->store, &range, &reader) == APM_OK)
        return;
    server->ranges[to].is_reading = false;
    free(serving);
}

static void serve_next(struct range_server *server, uint32_t to, uint64_t now_ms)
{
    struct range_line *line = &server->ranges[to];

    /* An answer that the peer's queue cannot take would be read in vain. */
    if (line->is_reading || line->n_waiting == 0 || !data_peers_has_room(server->peers, to))
        return;
    if (line->budget.per_s == 0)
        line->budget = bucket_full(RANGE_BYTES_PER_S, now_ms * 1000);
    if (!bucket_take(&line->budget, line->owed_bytes, now_ms * 1000))
        return;
    const struct wire_range_request request = line->waiting[0];
    line->n_waiting--;
    memmove(line->waiting, line->waiting + 1, line->n_waiting * sizeof(request));
    line->owed_bytes = RANGE_READ_BYTES;
    begin_read(server, to, &request);
}

void range_on_range_request(struct range_server *server, uint32_t from,
                            const struct wire_range_request *message)
{
    struct range_line *line = &server->ranges[from];

    if (!feed_store_is_loaded(server->store) || message->max_blocks == 0 ||
        message->from_height == 0 || message->from_height > INT64_MAX ||
        line->n_waiting == RANGE_WAITING_MAX)
        return;
    line->waiting[line->n_waiting++] = *message;
    serve_next(server, from, clock_mono_ms());
}

void range_turn(struct range_server *server, uint64_t now_ms)
{
    for (uint32_t to = 0; to < VALIDATORS_MAX; to++)
        serve_next(server, to, now_ms);
}

static uint64_t due_ms(const struct range_line *line)
{
    if (line->is_reading || line->n_waiting == 0)
        return CLOCK_NEVER;
    uint64_t tokens = line->budget.tokens;
    uint64_t missing = line->owed_bytes > tokens ? line->owed_bytes - tokens : 0;
    return line->budget.filled_us / 1000 +
           (missing * 1000 + RANGE_BYTES_PER_S - 1) / RANGE_BYTES_PER_S;
}

uint64_t range_deadline_ms(const struct range_server *server)
{
    uint64_t first = CLOCK_NEVER;

    for (uint32_t to = 0; to < VALIDATORS_MAX; to++) {
        uint64_t due = due_ms(&server->ranges[to]);
        if (due != CLOCK_NEVER && !data_peers_has_room(server->peers, to))
            due = clock_mono_ms() + ROOM_MS;
        first = due < first ? due : first;
    }
    return first;
}
