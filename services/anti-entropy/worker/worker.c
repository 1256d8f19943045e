#include "services/anti-entropy/worker/worker.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/anti-entropy/merged/live.h"

constexpr unsigned RECONNECT_MS = 300;

/* ---- messages ---- */

static void take(struct worker *worker, struct to_worker *message)
{
    merger_take(&worker->merger, message);
    switch (message->kind) {
    case TO_WORKER_CONFIG:
        worker->pruner.due_ms = worker->summary.sent_ms = 0;
        break;
    case TO_WORKER_FORK:
        worker->summary.sent_ms = 0;
        break;
    case TO_WORKER_REQUEST:
        requests_add(&worker->requests, &message->request);
        break;
    case TO_WORKER_WRITTEN:
        admit_written(&worker->admitter, &message->written);
        break;
    case TO_WORKER_IMPORTED:
        importer_settle(&worker->importer, message->is_imported);
        break;
    case TO_WORKER_FEED:
    case TO_WORKER_RETIRED:
    case TO_WORKER_PEER:
    case TO_WORKER_CONSENSUS:
        break;
    }
    channel_done(worker->channel, message);
}

/* News of feeds counts at once, so a read sees every write that was answered before it came. */
static bool is_urgent(enum to_worker_kind kind)
{
    return kind == TO_WORKER_REQUEST || kind == TO_WORKER_WRITTEN || kind == TO_WORKER_FEED ||
           kind == TO_WORKER_RETIRED;
}

static struct to_worker *next_message(struct list *messages)
{
    return OWNER_OF(list_take(messages), struct to_worker, link);
}

static void take_urgent(struct worker *worker)
{
    struct list messages = {nullptr, nullptr};

    channel_take_for_worker(worker->channel, &messages);
    for (struct to_worker *at; (at = next_message(&messages)) != nullptr;) {
        if (is_urgent(at->kind))
            take(worker, at);
        else
            list_append(&worker->deferred, &at->link);
    }
}

/* What is deferred meanwhile waits for the next turn. */
static void take_deferred(struct worker *worker)
{
    struct list messages = {nullptr, nullptr};

    list_append_all(&messages, &worker->deferred);
    while (messages.first != nullptr)
        take(worker, next_message(&messages));
}

/* ---- the host of the merged state ---- */

static void emit(void *worker, const struct to_loop *message)
{
    channel_to_loop(((struct worker *)worker)->channel, message);
}

static uint64_t now_ms(void *)
{
    return clock_mono_ms();
}

static uint64_t wall_ms(void *)
{
    return clock_wall_ms();
}

static void serve_clients(void *context)
{
    struct worker *worker = context;

    if (!channel_wait(worker->channel, 0))
        tables_fail(worker->merger.state.tables, "the service is stopping");
    summary_beat(&worker->summary);
    take_urgent(worker);
    requests_serve(&worker->requests);
}

/* The live state keeps up during long work, too. */
static void pause_work(void *context)
{
    struct worker *worker = context;

    serve_clients(worker);
    if (worker->merger.state.is_loaded && live_step(&worker->merger.state))
        serve_clients(worker);
}

static void on_changed(void *worker, struct span key)
{
    watch_changed(&((struct worker *)worker)->queries.changes, key);
}

/* ---- turns ---- */

static void reconnect(struct worker *worker)
{
    struct merged_state *state = &worker->merger.state;

    if (state->is_loaded)
        LOG_WARN("observed_state_unavailable", F_STR("detail", tables_detail(state->tables)));
    state->is_loaded = false;
    if (clock_mono_ms() < worker->connect_ms)
        return;
    tables_close(&state->tables);
    state->tables = tables_open(worker->conninfo, worker->program, &state->config.fence);
    worker->connect_ms = clock_mono_ms() + RECONNECT_MS;
}

/* `wait_ms` is what the merger can wait. */
static uint64_t next_turn_ms(const struct worker *worker, uint64_t wait_ms)
{
    const struct merged_state *state = &worker->merger.state;
    const bool is_pruning = worker->pruner.due_ms < clock_mono_ms() + wait_ms &&
                            worker->pruner.pruned_ms + 1000 > clock_mono_ms();

    if (worker->requests.has_ready || worker->deferred.first != nullptr ||
        (state->is_loaded && state->merge_ms == 1))
        return 0;
    if (wait_ms <= REQUESTS_PARKED_MS)
        return wait_ms;
    if (worker->requests.has_parked)
        return state->merge_ms != 0 || state->live.dirty != nullptr ? REQUESTS_PARKED_MS
                                                                    : 4 * REQUESTS_PARKED_MS;
    return state->is_loaded && (worker->merger.follower.is_importing || is_pruning)
               ? REQUESTS_PARKED_MS
               : wait_ms;
}

uint64_t worker_turn(struct worker *worker)
{
    struct merged_state *state = &worker->merger.state;
    uint64_t wait_ms = RECONNECT_MS;

    if (state->tables == nullptr || !tables_are_good(state->tables))
        reconnect(worker);
    take_urgent(worker);
    take_deferred(worker);
    if (!state->is_loaded && state->config.n > 0 && tables_are_good(state->tables))
        merger_load(&worker->merger);
    if (state->is_loaded) {
        wait_ms = merger_turn(&worker->merger);
        summary_turn(&worker->summary);
        feed_pruner_turn(&worker->pruner);
        importer_turn(&worker->importer);
    }
    serve_clients(worker);
    if (state->is_loaded && wait_ms > 0 && live_step(state))
        wait_ms = 0; /* the requests have left work behind */
    tables_commit(state->tables);
    return next_turn_ms(worker, wait_ms);
}

/* ---- life ---- */

struct worker *worker_new(struct channel *channel, const char *conninfo, const char *node)
{
    struct worker *worker = mem_new(1, sizeof(*worker));
    struct merged_state *state = &worker->merger.state;
    struct follower *follower = &worker->merger.follower;
    struct anchorer *anchorer = &worker->merger.anchorer;

    worker->channel = channel;
    worker->conninfo = mem_strdup(conninfo);
    worker->program = mem_printf("apm2-anti-entropy/%s", node);
    merger_init(&worker->merger,
                (struct merged_host){worker, emit, now_ms, wall_ms, pause_work, on_changed});
    worker->importer = (struct importer){.state = state, .follower = follower};
    worker->pruner = (struct feed_pruner){.state = state};
    worker->summary = (struct summary){
        .state = state, .follower = follower, .anchorer = anchorer, .pruner = &worker->pruner};
    worker->admitter.state = state;
    worker->admitter.anchorer = anchorer;
    worker->queries.state = state;
    worker->queries.follower = follower;
    worker->queries.anchorer = anchorer;
    worker->requests =
        (struct requests){.admitter = &worker->admitter, .queries = &worker->queries};
    return worker;
}

void worker_destroy(struct worker **worker)
{
    struct worker *self = *worker;

    while (self->deferred.first != nullptr)
        channel_done(self->channel, next_message(&self->deferred));
    requests_release(&self->requests);
    watch_release(&self->queries.changes);
    merger_release(&self->merger);
    tables_close(&self->merger.state.tables);
    free(self->conninfo);
    free(self->program);
    free(self);
    *worker = nullptr;
}
