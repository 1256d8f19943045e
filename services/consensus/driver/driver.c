#include "services/consensus/driver/driver.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* The actions of a step cause at most a few more inputs (BUILT, PAYLOAD). */
constexpr unsigned QUEUE_MAX = 512;

/* In this order: a delay between the two then looks like a step back, which ends no lease. */
static struct clock_reading read_clocks(void)
{
    uint64_t wall_ms = clock_wall_ms();

    return (struct clock_reading){.boot_ms = clock_boot_ms(), .wall_ms = wall_ms};
}

static uint64_t read_time(struct driver *driver)
{
    int64_t was_ms = steady_clock_step_ms(&driver->clock);

    driver->clock.n_validators = driver->roster->members->n;
    driver->clock.block_ms = driver->view.committed.time_ms;
    uint64_t now_ms = steady_clock_read(&driver->clock, read_clocks());
    int64_t step_ms = steady_clock_step_ms(&driver->clock);
    if (was_ms == 0 && step_ms != 0)
        LOG_WARN("clock_distrusted", F_STR("direction", step_ms > 0 ? "ahead" : "behind"),
                 F_U64("step_ms", (uint64_t)llabs(step_ms)),
                 F_STR("next", "apm2 consensus status"));
    if (was_ms != 0 && step_ms == 0)
        LOG_INFO("clock_trusted", F_U64("time_ms", now_ms));
    return now_ms;
}

void driver_start(struct driver *driver, const struct driver_events *events)
{
    steady_clock_start(&driver->clock, read_clocks());
    driver->events = *events;
    driver->core = mem_new(1, core_size());
    driver->actions = mem_new(1, sizeof(*driver->actions));
    driver->queue = mem_new(QUEUE_MAX, sizeof(*driver->queue));
}

void driver_stop(struct driver *driver)
{
    free(driver->core);
    free(driver->actions);
    free(driver->queue);
    driver->core = nullptr;
}

void driver_configure(struct driver *driver, const struct core_config *config)
{
    driver->config = *config;
    if (driver->phase != NODE_LOADING)
        core_configure(driver->core, config);
}

void driver_run(struct driver *driver)
{
    steady_clock_start(&driver->clock, read_clocks()); /* nothing has relied on it so far */
    driver->phase = NODE_RUNNING;
}

void driver_drain(struct driver *driver)
{
    struct input input = {.kind = INPUT_DRAIN, .from = VALIDATOR_NONE};

    driver->phase = NODE_DRAINING;
    driver_input(driver, &input);
}

static void step(struct driver *driver, struct input *input)
{
    if (input->kind == INPUT_EXECUTED && input->executed.rewinds)
        steady_clock_rewind(&driver->clock);
    input->now_ms = clock_mono_ms();
    input->wall_ms = read_time(driver);
    driver->events.taking(driver->events.context, input);
    core_step(driver->core, input, driver->actions);
    for (uint32_t i = 0; i < driver->actions->n; i++)
        if (driver->actions->list[i].kind == ACTION_COMMIT)
            driver->committed_ms = input->now_ms;
    driver->events.decided(driver->events.context, driver->actions);
}

void driver_input(struct driver *driver, struct input *input)
{
    if (input->from >= driver->roster->members->n && input->from < VALIDATORS_MAX)
        input->from = OUTSIDER(input->from);
    if (driver->is_stepping) {
        /* Caused by an action of the running step: it is handled afterwards, in order. */
        MUST(driver->n_queue < QUEUE_MAX);
        driver->queue[driver->n_queue++] = *input;
        return;
    }
    driver->is_stepping = true;
    step(driver, input);
    for (uint32_t i = 0; i < driver->n_queue; i++) {
        struct input next = driver->queue[i];
        step(driver, &next);
    }
    driver->n_queue = 0;
    driver->is_stepping = false;
    core_snapshot(driver->core, &driver->view);
}

void driver_tick(struct driver *driver)
{
    struct input tick = {.kind = INPUT_TICK, .from = VALIDATOR_NONE};

    driver_input(driver, &tick);
}

uint64_t driver_now_ms(const struct driver *driver)
{
    return steady_clock_now(&driver->clock, clock_boot_ms());
}

static uint64_t not_before_next(const struct driver *driver, uint64_t time_ms)
{
    return time_ms > driver->view.least_time_ms ? time_ms : driver->view.least_time_ms;
}

uint64_t driver_next_block_ms(const struct driver *driver)
{
    return not_before_next(driver, driver_now_ms(driver));
}

uint64_t driver_agreed_ms(const struct driver *driver)
{
    return not_before_next(driver, steady_clock_agreed(&driver->clock, clock_boot_ms()));
}

static uint64_t not_after_own_clock(const struct driver *driver, uint64_t time_ms)
{
    const uint64_t wall_ms = clock_wall_ms(), now_ms = driver_now_ms(driver);
    const uint64_t own_ms = wall_ms < now_ms ? wall_ms : now_ms;

    return time_ms < own_ms ? time_ms : own_ms;
}

uint64_t driver_certain_ms(const struct driver *driver)
{
    const uint64_t known_ms = driver->committed_ms != 0
                                  ? clock_mono_ms() - driver->committed_ms
                                  : clock_boot_ms() - driver->clock.started_ms;

    return not_after_own_clock(driver, driver->view.committed.time_ms + known_ms);
}

uint64_t driver_confirmed_ms(const struct driver *driver)
{
    const uint64_t certain_ms = driver_certain_ms(driver);
    const uint64_t quorum_ms = steady_clock_confirmed(&driver->clock, clock_boot_ms());

    return quorum_ms > certain_ms ? not_after_own_clock(driver, quorum_ms) : certain_ms;
}

int64_t driver_accept_clock(struct driver *driver)
{
    (void)read_time(driver);
    int64_t step_ms = steady_clock_step_ms(&driver->clock);
    steady_clock_accept(&driver->clock);
    (void)read_time(driver);
    return step_ms;
}

bool driver_is_paused(const struct driver *driver)
{
    return driver->is_paused ||
           (driver->held_until_ms != 0 && clock_mono_ms() < driver->held_until_ms);
}

static bool is_same_due(const struct due_block *a, const struct due_block *b)
{
    return a->height == b->height && a->time_ms == b->time_ms && a->is_overdue == b->is_overdue;
}

void driver_tell_pending(struct driver *driver, const struct driver_pending *pending)
{
    const struct driver_pending *told = &driver->pending;
    bool waits = pending->any || pending->any_config;
    bool is_same = pending->any == told->any && pending->any_config == told->any_config &&
                   (!waits || pending->oldest_ms == told->oldest_ms) &&
                   is_same_due(&pending->due, &told->due);
    struct input input = {.kind = INPUT_PENDING, .from = VALIDATOR_NONE};

    if (is_same && !(waits && driver->view.is_leader))
        return;
    driver->pending = *pending;
    input.pending.any = pending->any;
    input.pending.any_config = pending->any_config;
    input.pending.oldest_ms = pending->oldest_ms;
    input.pending.n_full = pending->n_full;
    input.pending.due = pending->due;
    driver_input(driver, &input);
}
