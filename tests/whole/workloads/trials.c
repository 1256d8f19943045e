/* What a healthy cluster promises its tenants: rights, quotas, no silent loss, and no stall. */
#include <inttypes.h>

#include "common/platform/os/mem.h"
#include "tests/whole/checkers/audits.h"
#include "tests/whole/faults/faults.h"
#include "tests/whole/net/net.h"
#include "tests/whole/workloads/reports.h"

#define PATIENCE_US (150 * SECOND)
/* A call beside a greedy tenant may take this long, and some trips over the network. */
#define CALL_MAX_US (1 * SECOND)
constexpr unsigned CALL_TRIPS_MAX = 10;
constexpr unsigned FLOOD_REPORTS = 2;

static struct worker tester = {.number = 100}, greedy = {.number = 101};
static bool has_flood, has_cleanup, has_slow_clock, has_slow_nodes;

static void settle(void)
{
    audits_await_agreement(true_us + PATIENCE_US);
}

/* False: the ledger has no room for another tenant. */
static bool begin_tenant(struct author *author, const char *fields)
{
    if (run.observing.has_hand_overs)
        governance_hand_over(false);
    const bool has_begun = author_begin(&tester, author, fields);
    if (run.observing.has_hand_overs) {
        governance_hand_over(true);
        settle();
    }
    job_sleep(SECOND); /* until all nodes know it */
    return has_begun;
}

static bool write_one(const struct author *author, struct apm2_observation item,
                      const char *refusals)
{
    tester.has_failed = false;
    const bool is_stored = author_report(
        &tester, author, (struct apm2_report){.items = &item, .n_items = 1}, refusals);

    if (tester.has_failed)
        violation("progress", "a write fails in a healthy cluster: %s", tester.detail.text);
    return is_stored;
}

/* ---- rights and slow clocks ---- */

/* `expected` is negative if the id must have no value. */
static void expect_last_value(const struct author *author, json_int_t expected, const char *what)
{
    settle();
    json_t *answer =
        read_observed(&tester, author->session,
                      (struct apm2_observe_query){.what = APM2_OBSERVE_GET, .id = "s/0"}, "");
    const json_t *value = json_array_get(json_object_get(answer, "values"), 0);
    if (answer == nullptr ||
        (value != nullptr ? json_integer_value(json_object_get(value, "value")) : -1) != expected)
        violation("no silent loss", "%s has no effect", what);
    json_decref(answer);
}

static bool write_slowly(const struct author *author, struct apm2_observation item)
{
    this_job->wall_error_us = -60 * (int64_t)SECOND;
    return write_one(author, item, "TOO_LATE");
}

/* A node's own record passes no admission, so a removal from a fast clock can still cover it. */
static void try_fast_removal(const struct author *remover)
{
    const struct wire_observe_put put = {.request = 1,
                                         .space = span_of_text(run.observing.space),
                                         .kind = span_of_text("Last"),
                                         .key = span_of_text("s/1"),
                                         .payload = span_of("\1", 1)};
    uint8_t frame[256];
    size_t n_found = 0;

    this_job->wall_error_us = 5 * (int64_t)SECOND;
    (void)write_one(remover, (struct apm2_observation){APM2_OBSERVE_REMOVE, .id = "s/1"},
                    "CLOCK_AHEAD");
    job_sleep(SECOND);
    if (!site_send_anti_entropy(
            site_draw(), span_of(frame, wire_encode(WIRE_observe_put, &put, frame, sizeof(frame))),
            WIRE_observe_put_reply))
        return;
    settle();
    for (int i = 0; i < 2; i++) {
        const struct apm2_observe_query query = {
            .what = i == 0 ? APM2_OBSERVE_GET : APM2_OBSERVE_LATE, .id = "s/1"};
        json_t *answer = read_observed(&tester, remover->session, query, "");
        n_found += json_array_size(json_object_get(answer, i == 0 ? "values" : "late"));
        json_decref(answer);
    }
    if (n_found == 0)
        violation("no silent loss", "a record behind a removal is neither shown nor listed");
}

static void try_slow_clock(const struct author *remover)
{
    const struct apm2_observation removal = {APM2_OBSERVE_REMOVE, .id = "s/0"};
    struct apm2_observation put = {.id = "s/0", .kind = "Last", .json = "1"};
    struct author slow = {.depth = 0};

    (void)write_one(remover, removal, "");
    if (!begin_tenant(&slow, ",'resource_prefix':'s/'"))
        return;
    if (write_slowly(&slow, put)) {
        trace_count("trial", "a write after a removal");
        expect_last_value(&slow, 1, "a write from a slow clock after a removal");
    }
    put.json = "2";
    if (write_one(remover, put, "") && write_slowly(&slow, removal))
        expect_last_value(&slow, -1, "a removal from a slow clock");
    put.id = "t/0";
    if (write_one(&slow, put, "DENIED"))
        violation("rights", "a tenant observes outside its prefix");
    apm2_session_close(&slow.session);
    if (!run.observing.has_hand_overs)
        try_fast_removal(remover);
}

/* ---- slow nodes ---- */

/* nullptr: it has failed. */
static char *read_copies(const struct author *author, uint32_t copies, uint64_t timeout_ms)
{
    const struct apm2_observe_query query = {.size = sizeof(query),
                                             .what = APM2_OBSERVE_GET,
                                             .space = run.observing.space,
                                             .id = "w/0",
                                             .copies = copies,
                                             .timeout_ms = timeout_ms};
    char *text = nullptr;

    return apm2_observe_read(author->session, &query, &text, &tester.detail) ? text : nullptr;
}

static void expect_copies(const struct author *author, uint32_t copies)
{
    char *text = read_copies(author, copies, 30000);

    if (text == nullptr)
        violation("patient reads", "a read of %u copies fails: %s", copies, tester.detail.text);
    json_t *answer = json_loads(text, 0, nullptr);
    if (number_at(answer, "nodes") < copies ||
        number_at(json_array_get(json_object_get(answer, "values"), 0), "value") != 7)
        violation("patient reads", "a read of %u copies gives %.400s", copies, text);
    json_decref(answer);
    free(text);
}

static void delay_answers(const struct site *site, uint32_t delay_ms)
{
    struct net_path *path = &net_paths[site->host->index][this_host()->index];

    path->slow_us = (uint32_t)(delay_ms * MS);
    path->slow_until_us = NEVER;
}

/* Two nodes answer later than a client usually waits, each at its own pace. */
static void try_slow_nodes(const struct author *author)
{
    const struct phrase cause = phrase("%u of the %u nodes", run.n_sites - 1, run.n_sites);

    (void)write_one(author, (struct apm2_observation){.id = "w/0", .kind = "Last", .json = "7"},
                    "");
    settle();
    delay_answers(&run.sites[0], 4000);
    const char *early = read_copies(author, run.n_sites, 3500);
    if (early != nullptr || strcmp(tester.detail.error, "NOT_CURRENT") != 0 ||
        strstr(tester.detail.text, cause.text) == nullptr)
        violation("patient reads", "a read with too little time ends with %.400s",
                  early != nullptr ? early : tester.detail.text);
    expect_copies(author, run.n_sites);
    delay_answers(&run.sites[1], 5500);
    expect_copies(author, run.n_sites - 1);
    expect_copies(author, run.n_sites);
    trace_count("trial", "slow answers");
    delay_answers(&run.sites[0], 0);
    delay_answers(&run.sites[1], 0);
}

/* ---- clean-up ---- */

static void try_cleanup(const struct author *author)
{
    const struct apm2_cleanup cleanup = {
        .size = sizeof(cleanup), .prefix = "c/", .older_than_ms = 3000};

    (void)write_one(author, (struct apm2_observation){.id = "c/idle", .kind = "set:s", .json = "1"},
                    "");
    (void)write_one(author, (struct apm2_observation){.id = "c/used", .kind = "set:s", .json = "1"},
                    "");
    job_sleep(3 * SECOND);
    (void)write_one(author, (struct apm2_observation){.id = "c/used", .kind = "set:s", .json = "2"},
                    "");
    (void)worker_note(&tester, "cleanup",
                      apm2_observe_cleanup(author->session, &cleanup, nullptr, &tester.detail), "");
    settle();
    json_t *answer =
        read_observed(&tester, author->session, (struct apm2_observe_query){.prefix = "c/"}, "");
    const json_t *values = json_object_get(answer, "values");
    trace_count("trial", "a clean-up");
    if (json_array_size(values) != 1 ||
        json_array_size(json_object_get(json_array_get(values, 0), "value")) != 2)
        violation("right values", "a clean-up by age leaves %.400s",
                  json_dumps(values, JSON_COMPACT));
    json_decref(answer);
}

/* ---- quotas ---- */

/* Each value takes a little more than an eighth of the quota. */
static bool hoard(const struct author *author, uint32_t number, const char *refusals)
{
    char *json = mem_printf("\"%*s\"", (int)run.observing.quota / 8, "");
    const bool is_stored = write_one(
        author,
        (struct apm2_observation){.id = "q/0", .kind = phrase("Part%u", number).text, .json = json},
        refusals);

    free(json);
    return is_stored;
}

static void try_quota(const struct author *other)
{
    struct author author = {.depth = 0};
    uint32_t n = 0;

    if (!begin_tenant(&author, ""))
        return;
    while (n < 7)
        (void)hoard(&author, n++, "");
    settle();
    const uint32_t n_kinds = AUTHOR_DELEGATES + 1, first = draw(0, n_kinds - 1);
    for (uint32_t n_changes = 0; n_changes <= n_kinds; n_changes++) {
        if (n_changes > 0 &&
            author_change(&tester, &author, (enum author_change)((first + n_changes) % n_kinds)))
            job_sleep(SECOND);
        if (hoard(&author, n, "QUOTA"))
            violation("quotas", "a tenant exceeds its quota after %u changes of its key",
                      n_changes);
    }
    trace_count("trial", "a full quota");
    (void)hoard(other, n, "");
    (void)write_one(&author, (struct apm2_observation){APM2_OBSERVE_REMOVE, .id = "q/0"}, "");
    settle();
    (void)hoard(&author, n, "");
    apm2_session_close(&author.session);
}

/* ---- a greedy tenant ---- */

enum flood_form { MANY_IDS, ONE_SET, MANY_COUNTERS };

static void flood_once(const struct author *author, enum flood_form form, uint32_t first,
                       bool removes)
{
    static const char *const kinds[] = {"Last", "set:s", "counter:sum"};
    static struct apm2_observation items[APM2_REPORT_ITEMS_MAX];
    static char ids[APM2_REPORT_ITEMS_MAX][16];

    for (uint32_t i = 0; i < N_ELEMENTS(items); i++) {
        (void)snprintf(ids[i], sizeof(ids[i]), "g/%u", first + i);
        items[i] = (struct apm2_observation){.op = removes                 ? APM2_OBSERVE_REMOVE
                                                   : form == MANY_COUNTERS ? APM2_OBSERVE_ADD
                                                                           : APM2_OBSERVE_PUT,
                                             .id = form == ONE_SET ? "g/set" : ids[i],
                                             .kind = kinds[form]};
        if (form == ONE_SET || items[i].op == APM2_OBSERVE_PUT)
            items[i].json = ids[i] + strlen("g/");
    }
    if (!author_report(&greedy, author,
                       (struct apm2_report){.items = items, .n_items = N_ELEMENTS(items)},
                       "TOO_LATE") &&
        greedy.has_failed)
        violation("progress", "a large report fails in a healthy cluster: %s", greedy.detail.text);
}

static void *flood(void *author)
{
    const enum flood_form form = (enum flood_form)draw(MANY_IDS, MANY_COUNTERS);

    for (uint32_t i = 0; i < 2 * FLOOD_REPORTS; i++)
        flood_once(author, form, i % FLOOD_REPORTS * APM2_REPORT_ITEMS_MAX, i >= FLOOD_REPORTS);
    job_sleep(4 * SECOND);
    return nullptr;
}

static void expect_in_time(const char *what, uint64_t began_us)
{
    uint64_t trip_us = 0;

    for (uint32_t i = 0; i < run.n_sites; i++)
        trip_us = most(trip_us, net_paths[this_host()->index][run.sites[i].host->index].delay_us);
    trace_count(
        "call beside a flood",
        phrase("up to %4" PRIu64 " ms", (true_us - began_us) / (200 * MS) * 200 + 200).text);
    if (tester.has_failed || true_us > began_us + CALL_MAX_US + CALL_TRIPS_MAX * trip_us)
        violation("no stall", "beside a greedy tenant, %s ends with %s after %" PRIu64 " ms", what,
                  tester.detail.error, (true_us - began_us) / MS);
}

static void try_flood(const struct author *victim)
{
    struct author author = {.depth = 0};

    if (!begin_tenant(&author, ""))
        return;
    for (const struct job *job = job_start(this_job->process, flood, &author); !job->is_over;
         job_sleep(200 * MS)) {
        uint64_t began_us = true_us;
        (void)write_one(victim, (struct apm2_observation){.id = "v/0", .kind = "Last", .json = "1"},
                        "");
        expect_in_time("a write", began_us);
        began_us = true_us;
        json_decref(
            read_observed(&tester, victim->session,
                          (struct apm2_observe_query){.what = APM2_OBSERVE_GET, .id = "v/0"}, ""));
        expect_in_time("a read", began_us);
    }
    trace_count("trial", "a greedy tenant");
    apm2_session_close(&author.session);
}

/* ---- all of them ---- */

/* A liar or a dead node may delay a call, and a liar may accept anything. */
static void *run_trials(void *unused)
{
    struct author author = {.depth = 0};

    tester.session = worker_open_session(KEY_PATH);
    check_last_reads(&tester);
    if (!run.has_liars && !run.has_lasting_faults && begin_tenant(&author, "")) {
        if (has_cleanup)
            try_cleanup(&author);
        if (run.rules >= 5 && has_slow_clock)
            try_slow_clock(&author);
        if (run.rules >= 5 && run.observing.quota > 0)
            try_quota(&author);
        if (has_flood && run.observing.quota == 0)
            try_flood(&author);
        if (has_slow_nodes)
            try_slow_nodes(&author);
    }
    apm2_session_close(&author.session);
    apm2_session_close(&tester.session);
    return nullptr;
}

void try_tenants(void)
{
    has_cleanup = run_has("clean-up", 6);
    has_slow_clock = run_has("write after a removal", 4);
    has_flood = run_has("greedy tenant", 6);
    has_slow_nodes = run_has("slow answers", 0);
    if (run.rules >= 4)
        job_join(job_start(process_new(run.admin.host), run_trials, nullptr));
}
