/* When the reserve (ledger_reserve.h) is filled, and when a loading node gives it up. */
#include "services/consensus/pruning/pruner.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"

constexpr unsigned REST_MS = 10000;
constexpr unsigned AFTER_FAILURE_MS = 60000;
/* The room that pruning has freed lies inside the tables, so a disk that cannot be seen may still
 * be full. */
constexpr unsigned PAUSE_MS = 3600000;

void reserve_pause(struct pruner *pruner, uint64_t now_ms)
{
    pruner->reserved_height = 0;
    pruner->reserve_due_ms = now_ms + (pruner_free_bytes(pruner) == UINT64_MAX ? PAUSE_MS : 0);
}

static void end(struct pruner *pruner, uint64_t now_ms)
{
    const struct prune_job *job = pruner->job;
    const bool has_failed = job->err != APM_OK && job->err != APM_ERR_BUSY;

    if (has_failed)
        LOG_WARN("reserve_unchanged", F_STR("why", job->error.message));
    if (job->kind == JOB_RESERVE && job->err != APM_OK) {
        /* An idle cluster certifies no further state, so the next attempt cannot wait for one. */
        pruner->reserved_height = 0;
        pruner->reserve_due_ms = now_ms + (has_failed ? AFTER_FAILURE_MS : REST_MS);
    } else if (job->kind == JOB_RELEASE && job->err != APM_OK) {
        /* The operator gets the cause, and can try again. */
        pruner->asked = (struct pass){.number = ++pruner->pass.number, .error = job->error};
        pruner->is_asked = false;
    } else if (job->kind == JOB_RELEASE) {
        pruner->is_released = true;
        store_forget_full(pruner->store);
        reserve_pause(pruner, now_ms);
    }
    pruner_end_job(pruner);
    pruner->stage = PASS_NONE;
}

/* Without a certified state nothing could be pruned, so no room is held either. */
uint64_t reserve_deadline(const struct pruner *pruner)
{
    const uint64_t height = pruner_certified_height(pruner);

    if (pruner->driver->phase != NODE_RUNNING || height == 0 || height == pruner->reserved_height ||
        !pruner_has_rules(pruner) || !store_is_up(pruner->store) || store_is_full(pruner->store))
        return CLOCK_NEVER;
    return pruner->reserve_due_ms;
}

static void fill_if_due(struct pruner *pruner, uint64_t now_ms)
{
    /* The server may have crashed, which empties the reserve's unlogged table. */
    if (!store_is_up(pruner->store) && !store_is_full(pruner->store))
        pruner->reserved_height = 0;
    if (now_ms < reserve_deadline(pruner))
        return;
    const struct saved_state *state = state_book_certified(&pruner->states->book, 0);
    struct prune_job *job = pruner_new_job(pruner, JOB_RESERVE);
    job->state_bytes = state->manifest.size;
    job->free_bytes = pruner_free_bytes(pruner);
    pruner->reserved_height = state->manifest.height;
    pruner->reserve_due_ms = now_ms + REST_MS;
    (void)pruner_start_job(pruner, job, PASS_RESERVING);
}

/* A node cannot load until the database has what its journal holds. */
void reserve_turn(struct pruner *pruner, uint64_t now_ms)
{
    if (pruner->stage == PASS_RESERVING) {
        if (blocking_call_is_done(pruner->call))
            end(pruner, now_ms);
    } else if (pruner->driver->phase == NODE_RUNNING) {
        fill_if_due(pruner, now_ms);
    } else if (pruner->driver->phase == NODE_LOADING && pruner->is_asked && !pruner->is_released) {
        (void)pruner_start_job(pruner, pruner_new_job(pruner, JOB_RELEASE), PASS_RESERVING);
    }
}
