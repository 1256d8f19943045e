/* A client holds leases while it moves large values. Each transfer has to go at the speed of the
 * client's line. Only scripts without other faults than narrow lines ask for these workloads. */
#include "common/platform/os/mem.h"
#include "common/pure/cert/cert.h"
#include "tests/whole/database/server.h"
#include "tests/whole/net/net.h"
#include "tests/whole/workloads/reports.h"

#define PROMISE "the line's speed"
#define PREFIX PLAIN_PREFIX "heavy/"

constexpr uint32_t N_VALUES = 3;
constexpr uint32_t VALUE_BYTES = 1000 * KIB;
/* For round trips through a full queue, and to leave nodes that are much slower than others. */
constexpr uint64_t SPARE_US = 4 * SECOND;
constexpr uint64_t LEAVING_US = 6 * SECOND;
constexpr uint64_t SPARE_BYTES = UINT64_C(128) * KIB;

struct meter {
    enum direction direction;
    uint64_t began_us, carried_bytes;
};

static uint64_t carried_bytes(enum direction direction)
{
    return net_lines[this_host()->index][direction].carried_bytes;
}

static struct meter meter_start(enum direction direction)
{
    return (struct meter){direction, true_us, carried_bytes(direction)};
}

static uint64_t rate_between(const struct host *from, const struct host *to)
{
    const uint64_t bytes_per_s = lines_bytes_per_s(from, to);

    return bytes_per_s > 0 ? bytes_per_s : NEVER;
}

static uint64_t rate_with(enum direction direction, const struct site *site)
{
    return direction == OUTWARD ? rate_between(this_host(), site->host)
                                : rate_between(site->host, this_host());
}

/* The time of the fastest way, of leaving slower nodes, and of passing a write on to the others. */
static uint64_t allowed_us(enum direction direction, uint64_t n_bytes)
{
    const struct site *const end = run.sites + run.n_sites;
    const uint64_t between_nodes = rate_between(run.sites[0].host, run.sites[1].host);
    uint64_t fastest = 0, spare_us = SPARE_US;

    for (const struct site *site = run.sites; site < end; site++)
        fastest = most(fastest, rate_with(direction, site));
    for (const struct site *site = run.sites; site < end; site++)
        spare_us += rate_with(direction, site) < fastest ? LEAVING_US : 0;
    const uint64_t passing_us = (run.n_sites - 1) * n_bytes * SECOND / between_nodes;
    return spare_us + (n_bytes * SECOND / fastest + (direction == OUTWARD) * passing_us) * 3 / 2;
}

static void meter_check(const struct meter *meter, struct worker *worker, const char *what,
                        uint64_t n_bytes)
{
    const uint64_t took_us = true_us - meter->began_us;
    const uint64_t n_carried = carried_bytes(meter->direction) - meter->carried_bytes;
    /* A line test takes a second's worth. */
    const uint64_t tested_bytes = took_us > SECOND ? n_bytes * SECOND / took_us : 0;

    trace("%s of %" PRIu64 " bytes takes %.1f s and %" PRIu64 " bytes", what, n_bytes,
          (double)took_us / 1e6, n_carried);
    if (worker->has_failed)
        violation(PROMISE, "%s fails: %s", what, worker->detail.text);
    if (took_us > allowed_us(meter->direction, n_bytes) ||
        n_carried > n_bytes * 3 / 2 + SPARE_BYTES + tested_bytes)
        violation(PROMISE, "%s of %" PRIu64 " bytes takes %.1f s and %" PRIu64 " bytes", what,
                  n_bytes, (double)took_us / 1e6, n_carried);
    trace_count("timed", what);
}

static uint64_t put(struct worker *worker, const char *name)
{
    char *value = mem_printf("%-*s", (int)VALUE_BYTES, unique_name().text);
    const struct apm2_change change = {.name = name, .value = value, .value_size = VALUE_BYTES};
    const struct meter meter = meter_start(OUTWARD);
    uint64_t revision = 0;
    const bool is_ok = worker_note(
        worker, "put",
        apm2_object_put(worker->session, &change, APM2_ANY_REVISION, &revision, &worker->detail),
        "");

    meter_check(&meter, worker, "a put", VALUE_BYTES);
    check_write(worker, value, is_ok, revision);
    free(value);
    return revision;
}

static void get(struct worker *worker, const char *name)
{
    const struct meter meter = meter_start(INWARD);

    (void)read_object(worker, name);
    meter_check(&meter, worker, "a get", VALUE_BYTES);
}

static void list(struct worker *worker)
{
    const struct apm2_selection selection = {.size = sizeof(selection), .prefix = PREFIX};
    const struct meter meter = meter_start(INWARD);
    struct apm2_objects *objects = nullptr;

    if (worker_note(worker, "list",
                    apm2_objects_list(worker->session, &selection, &objects, &worker->detail), ""))
        MUST(objects->n == N_VALUES);
    meter_check(&meter, worker, "a list", (uint64_t)N_VALUES * VALUE_BYTES);
    apm2_objects_free(&objects);
}

static void watch(struct worker *worker, uint64_t first_revision)
{
    const struct phrase from = phrase("%" PRIu64, first_revision);
    const struct apm2_watch_options options = {
        .size = sizeof(options), .prefix = PREFIX, .from = from.text};
    const struct meter meter = meter_start(INWARD);
    const struct apm2_item *item = nullptr;
    struct apm2_watch *watch = nullptr;

    MUST(apm2_watch_objects(worker->session, &options, &watch, nullptr));
    for (uint32_t n = 0; n < N_VALUES && !worker->has_failed; n += item != nullptr)
        if (!apm2_watch_next(watch, 500, &item, &worker->detail))
            (void)worker_note(worker, "watch", false, "");
    meter_check(&meter, worker, "a watch", (uint64_t)N_VALUES * VALUE_BYTES);
    apm2_watch_close(&watch);
}

static void move_values(struct worker *worker)
{
    const uint64_t first_revision = put(worker, PREFIX "0");

    for (uint32_t i = 1; i < N_VALUES; i++)
        (void)put(worker, phrase(PREFIX "%u", i).text);
    get(worker, PREFIX "0");
    list(worker);
    watch(worker, first_revision);
}

static uint32_t count_files(const struct site *site)
{
    const struct tables *tables = server_observations(server_of(site->host));
    uint32_t n = 0;

    if (tables == nullptr)
        return 0;
    EACH_ROW (row, tables->of[T_RECORD])
        n += (*row)->at[R_RECORD].size >= VALUE_BYTES;
    return n;
}

/* The slowest node has to get all copies, or to send its own to all others, on its fastest way. */
static uint64_t spreading_us(uint32_t n_copies)
{
    const struct site *const end = run.sites + run.n_sites;
    uint64_t longest_us = 0;

    for (const struct site *site = run.sites; site < end; site++) {
        uint64_t in = 0, out = 0;
        for (const struct site *other = run.sites; other < end; other++) {
            in = most(in, other != site ? rate_between(other->host, site->host) : 0);
            out = most(out, other != site ? rate_between(site->host, other->host) : 0);
        }
        longest_us = most(longest_us, most(SECOND * n_copies * VALUE_BYTES / in,
                                           SECOND * (run.n_sites - 1) * VALUE_BYTES / out));
    }
    return SPARE_US + LEAVING_US + longest_us * 3 / 2;
}

static void await_spreading(uint32_t n_copies)
{
    const uint64_t began_us = true_us;

    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++) {
        while (count_files(site) < n_copies && true_us < began_us + spreading_us(n_copies))
            job_sleep(100 * MS);
        if (count_files(site) < n_copies)
            violation(PROMISE, "%s does not get the records in time", site->host->name);
    }
    trace("spreading %u records takes %.1f s", n_copies, (double)(true_us - began_us) / 1e6);
}

/* The report has to reach f + 1 nodes, and the file comes back in base64. */
static void move_file(struct worker *worker)
{
    const struct phrase id = phrase("file/%s", unique_name().text);
    char *bytes = mem_printf("%-*s", (int)VALUE_BYTES, id.text);
    const struct apm2_observation item = {
        .id = id.text, .kind = "Last", .file = bytes, .file_size = VALUE_BYTES};
    const struct apm2_report report = {
        .size = sizeof(report), .items = &item, .n_items = 1, .space = run.observing.space};
    const struct apm2_observe_query query = {
        .size = sizeof(query), .id = id.text, .space = run.observing.space};
    const uint32_t n_copies = faulty_max(run.genesis->n_validators) + 1;
    struct meter meter = meter_start(OUTWARD);
    void *file = nullptr;
    size_t size = 0;

    (void)worker_await(
        worker, "report of a file",
        apm2_call_report(worker->session, &report, worker_next_call(worker), &worker->detail), "");
    meter_check(&meter, worker, "a report", (uint64_t)n_copies * VALUE_BYTES);
    await_spreading(n_copies);
    meter = meter_start(INWARD);
    if (worker_note(worker, "observed-file",
                    apm2_observe_file(worker->session, &query, &file, &size, &worker->detail), ""))
        MUST(size == VALUE_BYTES && memcmp(file, bytes, size) == 0);
    meter_check(&meter, worker, "a file", VALUE_BYTES * 4 / 3);
    free(file);
    free(bytes);
}

/* One lease has its own renewals, and the other those of its session. Both have the default ttl. */
static void move_while_holding(struct worker *worker, void (*move)(struct worker *worker))
{
    struct apm2_held *helds[2] = {};

    if (run.phase != PHASE_TROUBLE || worker->n_steps > 1)
        return;
    job_sleep(3 * SECOND);
    apm2_session_prefer(worker->session, 0);
    for (size_t i = 0; i < N_ELEMENTS(helds); i++) {
        const struct phrase resource = phrase("own/%s", unique_name().text);
        const struct apm2_lease_options options = {.size = sizeof(options),
                                                   .resource = resource.text,
                                                   .holder = "mover",
                                                   .is_standalone = i == 0};
        MUST(worker_await(
            worker, "take",
            apm2_call_take(worker->session, &options, worker_next_call(worker), &worker->detail),
            ""));
        helds[i] = apm2_call_held(worker->call);
    }
    move(worker);
    for (size_t i = 0; i < N_ELEMENTS(helds); i++) {
        if (apm2_held_left_ms(helds[i]) == 0)
            violation(PROMISE, "a lease is lost behind its holder's own transfers");
        (void)worker_note(worker, "release", apm2_lease_release(&helds[i], &worker->detail), "");
    }
}

void step_timed_values(struct worker *worker)
{
    move_while_holding(worker, move_values);
}

void step_timed_file(struct worker *worker)
{
    move_while_holding(worker, move_file);
}
