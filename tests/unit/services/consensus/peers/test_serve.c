/* serve: a validator that takes every answer at once gets no more than its budget. The clock, the
 * bus and the store are fakes; every block is as large as `proposal`. */
#include "tests/support/unit.h"

#include "common/platform/os/clock.h"
#include "services/consensus/peers/serve.h"

static const uint8_t proposal[256u * KIB];
static struct driver driver;
static struct peers connections;
static struct server server;
static struct store_reader reading; /* `done` is nullptr while nothing is read */
static uint64_t time_ms, served_bytes;
static uint32_t n_waiting;
static bool is_in_memory;

uint64_t clock_mono_ms(void)
{
    return time_ms;
}

struct mempool_size mempool_size(const struct mempool *)
{
    return (struct mempool_size){.bundles = n_waiting};
}

uint64_t bus_bulk_room(const struct bus *bus, uint32_t to)
{
    (void)bus, (void)to;
    return BUS_BULK_BYTES_MAX;
}

bool bus_send(struct bus *bus, uint32_t to, struct span body)
{
    (void)bus, (void)to, (void)body;
    return true;
}

uint64_t peers_send_bulk(struct peers *peers, uint64_t to, enum wire_id id, const void *message)
{
    (void)peers, (void)to, (void)id, (void)message;
    return 0;
}

struct pooled_block *block_pool_find(struct block_pool *pool, const struct hash *id)
{
    (void)pool, (void)id;
    return nullptr;
}

struct span store_new_proposal(const struct store *store, const struct hash *id)
{
    (void)store, (void)id;
    served_bytes += is_in_memory ? sizeof(proposal) : 0;
    return span_of(proposal, is_in_memory ? sizeof(proposal) : 0);
}

enum apm_err store_read_block(struct store *store, const struct hash *id,
                              const struct store_reader *reader)
{
    (void)store, (void)id;
    reading = *reader;
    return APM_OK;
}

enum apm_err store_read_range(struct store *store, const struct store_range *,
                              const struct store_reader *reader)
{
    return store_read_block(store, nullptr, reader);
}

const struct anchor *store_floor(const struct store *)
{
    static const struct anchor none;

    return &none;
}

void peers_send(struct peers *peers, uint32_t to, enum wire_id id, const void *message)
{
    (void)peers, (void)to, (void)id, (void)message;
    ck_abort_msg("nothing is pruned");
}

static void ask_range(void)
{
    serve_range(&server, 1, &(struct wire_range_request){.from_height = 1, .max_blocks = 1}, false);
}

static void ask_block(void)
{
    serve_block(&server, 1, &(struct hash){{1}});
}

static const struct row {
    const char *label;
    void (*ask)(void);
    bool is_in_memory;
    uint32_t n_waiting;
    uint64_t committed_ms;
    uint32_t bytes_per_s;
} rows[] = {
    {"ranges", ask_range, false, 1, 0, SERVE_BYTES_PER_S},
    {"ranges, just after a commit", ask_range, false, 0, 20000, SERVE_BYTES_PER_S},
    {"ranges of an idle node", ask_range, false, 0, 0, SERVE_IDLE_BYTES_PER_S},
    {"stored blocks", ask_block, false, 1, 0, SERVE_BYTES_PER_S},
    {"blocks in memory", ask_block, true, 1, 0, SERVE_BYTES_PER_S},
};

START_TEST(ten_seconds_of_requests)
{
    const struct row *row = &rows[_i];
    /* Outcomes are read but not sent. */
    const struct store_committed stored = {.block.proposal = {proposal, KIB},
                                           .outcomes = {proposal, sizeof(proposal) - KIB}};

    driver = (struct driver){.committed_ms = row->committed_ms};
    connections = (struct peers){.bus = nullptr};
    server = (struct server){.driver = &driver, .peers = &connections};
    is_in_memory = row->is_in_memory;
    n_waiting = row->n_waiting;
    served_bytes = 0;
    for (time_ms = 10000; time_ms < 20000; time_ms++) {
        reading.done = nullptr;
        row->ask();
        if (reading.done == nullptr)
            continue;
        served_bytes += sizeof(proposal);
        reading.row(reading.context, &stored);
        reading.done(reading.context, APM_OK);
    }
    uint64_t seconds = served_bytes / row->bytes_per_s;
    ck_assert_msg(seconds >= 10 && seconds <= 10 + SERVE_BLOCKS_AHEAD_S, "%s: %llu seconds' worth",
                  row->label, (unsigned long long)seconds);
}
END_TEST

UNIT_MAIN("serve", nullptr, nullptr,
          { tcase_add_loop_test(tc, ten_seconds_of_requests, 0, N_ELEMENTS(rows)); })
