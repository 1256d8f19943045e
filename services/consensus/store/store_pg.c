/* The statements about the safety record and the fence, the three connections, and polling them. */
#include "services/consensus/store/store_state.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/ledger/query/ledger_names.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/loop.h"
#include "common/platform/os/mem.h"

#define FENCE LEDGER_FENCE
constexpr unsigned SCHEMA_MIN = 17;
/* Longer than a connection waits before it tries again. */
constexpr unsigned FULL_MEMORY_MS = 15000;

static const struct db_statement statements[STORE_STATEMENTS] = {
    [STORE_GET_SAFETY] = {"get_safety",
                          "SELECT counter, instance, record FROM safety WHERE id = 1"},

    [STORE_HOLD_FENCE] = {"hold_fence", DB_HOLD_FENCE(FENCE)},
    [STORE_SEE_FENCE] = {"see_fence", "SELECT epoch FROM fence WHERE service = '" FENCE
                                      "' AND epoch = $1::bigint"},
    [STORE_WAIT_OUT] = {"wait_out", "SELECT pg_sleep(CASE WHEN journal = $1::bytea THEN 0"
                                    " ELSE $2::bigint / 1000.0 END) FROM fence"
                                    " WHERE service = '" FENCE "' AND journal IS NOT NULL"},
    [STORE_CLAIM] = {"claim", "UPDATE fence SET journal = $2::bytea WHERE service = '" FENCE
                              "' AND epoch = $1::bigint"},
    [STORE_SET_SAFETY] = {"set_safety",
                          "UPDATE safety SET counter = $2::bigint, instance = $3::bytea,"
                          " record = $4::bytea WHERE id = 1"
                          " AND (counter < $2::bigint OR instance <> $3::bytea) AND " DB_IF_FENCED(
                              FENCE)},
    [STORE_MEASURE] = {"get_size", "SELECT pg_database_size(current_database())"},
};

/* ---- connections ---- */

static void on_writer_up(void *context)
{
    struct store *store = context;
    store->is_lot_held = false;
    persist_resume(store);
    if (store->load.phase <= LOAD_SAFETY)
        load_resume(store);
    commit_resume(store); /* it may have waited for the epoch */
    epoch_resume(store);
}

static void on_projector_up(void *context)
{
    struct store *store = context;
    store->commit.is_sent = false;
    store->commit.is_index_calm = false;
    commit_resume(store);
}

static void on_reader_up(void *context)
{
    struct store *store = context;
    if (store->load.phase > LOAD_SAFETY)
        load_resume(store);
}

static void on_writing_down(void *context, enum apm_err err)
{
    struct store *store = context;

    if (err == APM_ERR_NO_SPACE)
        store->full_until_ms = clock_mono_ms() + FULL_MEMORY_MS;
}

/* From now on the loop does not watch the store. */
static void detach(struct store *store)
{
    db_group_detach(&store->group);
    if (store->loop != nullptr)
        loop_remove_fd(store->loop, journal_fd(store->persist.journal));
    store->loop = nullptr;
}

static void on_failed(void *context, enum apm_err err, const char *detail)
{
    struct store *store = context;
    detach(store);
    if (store->events.failed != nullptr)
        store->events.failed(store->events.context, err, detail);
}

struct store *store_new(const struct store_config *config, const struct store_events *events)
{
    struct store *store = mem_new(1, sizeof(*store));
    store->config = *config;
    store->events = *events;
    persist_init(store);
    ledger_batch_init(&store->commit.batch);
    buf_init(&store->epoch.proof, EPOCH_PROOF_BYTES_MAX);

    const struct db_setup setup = {
        .conninfo = config->conninfo,
        .service = FENCE,
        .node = config->node,
        .statements = statements,
        .n_statements = STORE_STATEMENTS,
        .shared = {&ledger_chain_statements, &ledger_read_statements, &ledger_write_statements,
                   &ledger_state_statements, &ledger_view_heads_statements,
                   &ledger_floor_statements, &ledger_names_statements},
        .schema_min = SCHEMA_MIN,
        .timeout_ms = config->timeout_ms,
        .seed = config->seed,
        .marks = {{statements[STORE_GET_SAFETY].sql, &store->least_counter},
                  {"SELECT greatest((SELECT max(height) FROM committed),"
                   " (SELECT max(height) FROM floor_v1))",
                   &store->least_height}},
        .tries_connecting = true,
        .context = store,
        .on_failed = on_failed,
    };
    db_group_init(&store->group, &setup);
    /* Writes find their rows by index. Reads are planned anew each time, because the server has to
     * see the ranges. */
    struct db_role role = {
        .plans_once = true, .context = store, .on_up = on_writer_up, .on_down = on_writing_down};
    store->writer = db_group_add(&store->group, &role);
    role.on_up = on_projector_up;
    store->projector = db_group_add(&store->group, &role);
    role = (struct db_role){.plans_once = false, .context = store, .on_up = on_reader_up};
    store->reader = db_group_add(&store->group, &role);
    return store;
}

void store_destroy(struct store **store)
{
    if (*store == nullptr)
        return;
    detach(*store);
    db_group_release(&(*store)->group);
    persist_release(*store);
    ledger_batch_release(&(*store)->commit.batch);
    buf_release(&(*store)->epoch.proof);
    free(*store);
    *store = nullptr;
}

bool store_is_up(const struct store *store)
{
    return db_group_is_up(&store->group);
}

bool store_is_full(const struct store *store)
{
    return store->full_until_ms != 0 && clock_mono_ms() < store->full_until_ms;
}

void store_forget_full(struct store *store)
{
    store->full_until_ms = 0;
}

void store_hold(struct store *store, bool is_held)
{
    const bool is_released = store->is_held && !is_held;

    store->is_held = is_held;
    if (!is_released)
        return;
    if (store->is_lot_held && db_is_up(store->writer)) {
        store->is_lot_held = false;
        persist_resume(store);
    }
    commit_resume(store);
}

uint64_t store_fence(const struct store *store)
{
    return db_fence_epoch(store->writer);
}

const char *store_detail(const struct store *store)
{
    return db_group_detail(&store->group);
}

const struct db_finding *store_finding(const struct store *store)
{
    return db_group_finding(&store->group);
}

static void on_size(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;

    if (err == APM_OK && db_rows_n(rows) == 1)
        store->size = (struct store_size){store->size.n_answers + 1, db_get_u64(rows, 0, 0)};
}

bool store_measure(struct store *store)
{
    if (store->group.failure != APM_OK || !db_is_up(store->reader))
        return false;
    db_send(store->reader, (struct db_query){.statement = &statements[STORE_MEASURE]}, on_size,
            store);
    db_flush(store->reader);
    return true;
}

struct store_size store_size(const struct store *store)
{
    return store->size;
}

/* ---- polling ---- */

size_t store_poll(const struct store *store, struct pollfd fds[STORE_FDS_MAX])
{
    size_t n = db_group_poll(&store->group, fds);
    if (store->persist.journal != nullptr && store->group.failure == APM_OK)
        fds[n++] = (struct pollfd){.fd = journal_fd(store->persist.journal), .events = POLLIN};
    return n;
}

void store_ready(struct store *store, uint64_t now_ms)
{
    db_group_ready(&store->group, now_ms);
    if (store->persist.journal != nullptr && store->group.failure == APM_OK)
        persist_on_journal(store);
}

uint64_t store_deadline_ms(const struct store *store)
{
    return db_group_deadline_ms(&store->group);
}

static bool on_journal(void *arg, short)
{
    persist_on_journal(arg);
    return false;
}

void store_attach(struct store *store, struct loop *loop)
{
    db_group_attach(&store->group, loop);
    if (store->persist.journal == nullptr)
        return;
    store->loop = loop;
    loop_add_fd(loop, journal_fd(store->persist.journal), POLLIN,
                (struct loop_fn){on_journal, store});
}
