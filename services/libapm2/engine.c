#include "services/libapm2/engine.h"

#include <errno.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/must.h"
#include "services/libapm2/agreement.h"
#include "services/libapm2/latch.h"
#include "services/libapm2/release.h"
#include "services/libapm2/request.h"

/* poll does not count the time for which the machine is suspended, and names are looked up only
 * while the connections are used. */
#define SLEEP_MAX_MS 250u
#define BLOCKED_SLEEP_MS 20u
#define YIELDS_MAX 100u
#define WAKER_PAUSE_US 100u

/* ---- tasks ---- */

void task_at(struct task *task, uint64_t at_ms)
{
    agenda_advance(&task->engine->agenda, &task->alarm, at_ms);
}

void task_soon(struct task *task)
{
    task_at(task, clock_boot_ms());
}

void task_cancel(struct task *task)
{
    agenda_set(&task->engine->agenda, &task->alarm, CLOCK_NEVER);
}

void tasks_soon(const struct list *tasks)
{
    for (struct list_link *link = tasks->first; link != NULL; link = link->next)
        task_soon(OWNER_OF(link, struct task_link, link)->task);
}

bool engine_confirms(const struct engine *engine)
{
    return panel_shape(engine->panel).n_needed >=
           agreement_needed(engine->cluster->newest->members.n);
}

void engine_disown(struct engine *engine, const uint8_t id[APM2_HASH_BYTES])
{
    memcpy(engine->disowned[engine->n_disowned++ % ENGINE_DISOWNED_MAX], id, APM2_HASH_BYTES);
}

bool engine_take_disowned(struct engine *engine, const uint8_t id[APM2_HASH_BYTES])
{
    bool is_found = false;

    for (uint64_t i = 0; i < ENGINE_DISOWNED_MAX && i < engine->n_disowned; i++) {
        if (memcmp(engine->disowned[i], id, APM2_HASH_BYTES) == 0) {
            memset(engine->disowned[i], 0, APM2_HASH_BYTES);
            is_found = true;
        }
    }
    return is_found;
}

/* ---- other threads ---- */

void engine_lock(struct engine *engine)
{
    atomic_fetch_add(&engine->n_references, 1); /* the last session may be freed under the lock */
    atomic_fetch_add(&engine->n_at_mutex, 1);
    MUST(pthread_mutex_lock(&engine->mutex) == 0);
    atomic_fetch_sub(&engine->n_at_mutex, 1);
}

/* True: the caller has to wake the thread. */
static bool claim_waking(struct engine *engine)
{
    bool is_needed = agenda_next_ms(&engine->agenda) < engine->asleep_until_ms ||
                     engine->is_stopping || engine->preferred > 0;

    if (engine->asleep_until_ms == 0 || !is_needed)
        return false;
    engine->asleep_until_ms = 0;
    atomic_fetch_add(&engine->n_waking, 1);
    return true;
}

/* Needs no lock. */
static void wake(struct engine *engine)
{
    (void)eventfd_write(engine->wake_fd, 1);
    atomic_fetch_sub(&engine->n_waking, 1);
}

void engine_unlock(struct engine *engine)
{
    bool must_wake = claim_waking(engine);

    latches_open_and_unlock(&engine->latches, &engine->mutex);
    if (must_wake) /* only now, or it would wake up to a locked mutex */
        wake(engine);
    engine_unref(engine);
}

bool engine_wait(struct engine *engine, pthread_cond_t *condition, uint64_t until_ms)
{
    uint64_t bounded_ms = earlier_ms(until_ms, INT64_MAX);
    const struct timespec until = {(time_t)(bounded_ms / 1000),
                                   (long)(bounded_ms % 1000) * 1000000};

    if (claim_waking(engine))
        wake(engine);
    latches_open(&engine->latches);
    int error = pthread_cond_clockwait(condition, &engine->mutex, CLOCK_MONOTONIC, &until);
    MUST(error == 0 || error == ETIMEDOUT);
    return error == 0;
}

/* ---- the thread ---- */

static void turn_to(struct engine *engine, uint32_t node)
{
    engine->node = node % apm2_cluster_n_nodes(engine->cluster);
    engine->epoch = engine->cluster->epoch;
    engine->n_turns++;
    engine->witnesses = 0;
    failover_turned(&engine->failover, clock_boot_ms());
    requests_send_again(engine);
    panel_turn_to(engine->panel, engine->node);
}

/* Watches and lists ask each seat by itself, so no node owes them an answer. With a single seat,
 * only another node can help them. */
static bool has_lost_only_seat(const struct engine *engine)
{
    return !engine->is_only_node && engine->cluster->members.n > 1 &&
           panel_shape(engine->panel).n_seats == 1 && panel_is_out_of_reach(engine->panel, 0);
}

static void choose_node(struct engine *engine)
{
    const struct apm2_cluster *cluster = engine->cluster;
    const struct failover_nodes nodes = {cluster->members.n, engine->node, cluster->is_doubted,
                                         cluster->is_witness};
    struct failover *failover = &engine->failover;
    uint32_t node = engine->preferred > 0 ? engine->preferred - 1 : engine->node;
    bool must_turn = engine->preferred > 0 || engine->epoch != cluster->epoch;

    engine->preferred = 0;
    if (engine->signed_in != engine->key.n_changes) {
        engine->signed_in = engine->key.n_changes;
        panel_disconnect(engine->panel); /* new connections sign in with the new key */
        must_turn = true;
    }
    failover->owes = engine->requests.n_owed > 0;
    failover->is_failing |= panel_is_first_useless(engine->panel) || has_lost_only_seat(engine);
    if (engine->is_only_node) {
        /* A new connection mends nothing but silence. */
        must_turn |= failover->owes && clock_boot_ms() >= failover->heard_ms + RETRY_SILENCE_MS;
    } else if (!must_turn) {
        must_turn = failover_judge(failover, &nodes, clock_boot_ms(), &node);
    }
    if (must_turn)
        turn_to(engine, node);
}

/* These two return false if their time was over before their work. */
static bool receive(struct engine *engine)
{
    uint64_t until_ms = clock_boot_ms() + CLIENT_TURN_MS;
    struct apm2_reply reply;

    while (apm2_panel_next(engine->panel, &reply)) {
        requests_hear(engine, &reply);
        if (clock_boot_ms() >= until_ms)
            return false;
    }
    return true;
}

static bool run_tasks(struct engine *engine)
{
    uint64_t now_ms = clock_boot_ms(), until_ms = now_ms + CLIENT_TURN_MS;

    for (struct alarm *alarm; (alarm = agenda_take(&engine->agenda, now_ms)) != NULL;) {
        struct task *task = OWNER_OF(alarm, struct task, alarm);
        task->step(task, now_ms);
        now_ms = clock_boot_ms();
        if (now_ms >= until_ms)
            return false;
    }
    return true;
}

static uint64_t idle_ms(const struct engine *engine, uint64_t now_ms)
{
    uint64_t due_ms = agenda_next_ms(&engine->agenda);

    if (engine->requests.n_owed > 0)
        due_ms = earlier_ms(due_ms, engine->failover.heard_ms + RETRY_SILENCE_MS);
    if (engine->requests.unsent.first != NULL)
        due_ms = earlier_ms(due_ms, now_ms + BLOCKED_SLEEP_MS);
    if (due_ms <= now_ms)
        return 0;
    return panel_idle_ms(engine->panel, earlier_ms(due_ms - now_ms, SLEEP_MAX_MS));
}

/* Unlocks meanwhile. The mutex is not fair, so a busy engine yields until others have had it. */
static void rest(struct engine *engine, bool has_work)
{
    zmq_pollitem_t items[VALIDATORS_MAX + 1] = {{.fd = engine->wake_fd, .events = ZMQ_POLLIN}};
    uint32_t n = panel_poll_items(engine->panel, items + 1);
    uint64_t now_ms = clock_boot_ms(), sleep_ms = has_work ? 0 : idle_ms(engine, now_ms);
    eventfd_t count;

    engine->asleep_until_ms = sleep_ms > 0 ? now_ms + sleep_ms : 0;
    latches_open_and_unlock(&engine->latches, &engine->mutex);
    if (zmq_poll(items, (int)n + 1, (long)sleep_ms) > 0 && items[0].revents != 0)
        (void)eventfd_read(engine->wake_fd, &count);
    for (uint32_t i = 0; i < YIELDS_MAX && atomic_load(&engine->n_at_mutex) > 0; i++)
        (void)sched_yield();
    MUST(pthread_mutex_lock(&engine->mutex) == 0);
    engine->asleep_until_ms = 0;
    panel_polled(engine->panel, items + 1);
}

static void *run(void *argument)
{
    struct engine *engine = argument;

    MUST(pthread_mutex_lock(&engine->mutex) == 0);
    while (!engine->is_stopping) {
        bool has_work = !receive(engine);
        choose_node(engine); /* so that no step asks a node that has just refused */
        has_work |= !run_tasks(engine);
        choose_node(engine);
        panel_follow(engine->panel);
        requests_flush(engine);
        rest(engine, has_work);
    }
    MUST(pthread_mutex_unlock(&engine->mutex) == 0);
    return NULL;
}

/* ---- life ---- */

static struct engine *new_engine(const struct apm2_setup *setup)
{
    struct engine *engine = mem_new(1, sizeof(*engine));

    engine->process = getpid();
    engine->fork_count = engine_pool_fork_count();
    engine->cluster = setup->cluster;
    engine->epoch = setup->cluster->epoch;
    engine->node = setup->first_node;
    engine->is_only_node = setup->is_only_node;
    engine->has_fixed_expiry = setup->expiry_heights != 0;
    engine->expiry_heights = engine->has_fixed_expiry
                                 ? setup->expiry_heights
                                 : apm2_cluster_limits(setup->cluster).expiry_heights;
    setup->cluster->local_socket = setup->local_socket;
    if (setup->local_socket == NULL)
        engine->key.key = *setup->key;
    engine->key.path = setup->key_path != NULL ? mem_strdup(setup->key_path) : NULL;
    requests_init(engine, setup);
    atomic_init(&engine->n_references, 1);
    MUST(pthread_mutex_init(&engine->mutex, NULL) == 0);
    return engine;
}

static void disconnect(struct engine *engine)
{
    apm2_panel_close(&engine->panel);
    while (atomic_load(&engine->n_waking) > 0)
        (void)usleep(WAKER_PAUSE_US);
    if (engine->wake_fd >= 0)
        (void)close(engine->wake_fd);
    sign_pair_wipe(&engine->key.key.pair);
}

static bool connect_and_run(struct engine *engine, const struct apm2_setup *setup,
                            struct apm2_error_detail *ret_detail)
{
    engine->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (engine->wake_fd < 0)
        return apm2_fail(ret_detail, APM_ERR_NO_DESCRIPTORS, NO_DESCRIPTOR_TEXT);
    if (!apm2_panel_new(engine->cluster, engine->node, setup->trusts_node, &engine->panel,
                        ret_detail))
        return false;
    panel_sign_in(engine->panel, &engine->key.key);
    return thread_start(&engine->thread, run, engine) ||
           apm2_fail(ret_detail, APM_ERR_NO_DESCRIPTORS,
                     "no thread can be started; raise the limit on processes (ulimit -u, or the "
                     "container's) or on memory (ulimit -v)");
}

bool engine_start(const struct apm2_setup *setup, struct engine **ret_engine,
                  struct apm2_error_detail *ret_detail)
{
    struct engine *engine = new_engine(setup);

    if (!connect_and_run(engine, setup, ret_detail)) {
        disconnect(engine);
        engine_unref(engine);
        return false;
    }
    *ret_engine = engine;
    return true;
}

void engine_stop(struct engine *engine)
{
    engine_lock(engine);
    engine->is_stopping = true;
    engine_unlock(engine);
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the caller's reference keeps the engine. */
    MUST(pthread_join(engine->thread, NULL) == 0);
    engine_lock(engine);
    releases_drop(engine);
    request_free(&engine->height.question);
    disconnect(engine);
    engine_unlock(engine);
}

void engine_unref(struct engine *engine)
{
    if (atomic_fetch_sub(&engine->n_references, 1) > 1)
        return;
    (void)pthread_mutex_destroy(&engine->mutex);
    agenda_release(&engine->agenda);
    number_map_release(&engine->requests.by_number);
    free(engine->key.path);
    free(engine->genesis_path);
    free(engine);
}
