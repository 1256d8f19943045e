#include "services/libapm2/engine/engine.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/transport/agreement.h"
#include "services/libapm2/base/latch.h"
#include "services/libapm2/engine/request.h"
#include "services/libapm2/engine/height.h"
#include "services/libapm2/engine/session.h"

/* poll does not count the time for which the machine is suspended, and names are looked up only
 * while the connections are used. */
constexpr unsigned SLEEP_MAX_MS = 250;
constexpr unsigned BLOCKED_SLEEP_MS = 20;

/* ---- tasks ---- */

void task_at(struct task *task, uint64_t at_ms)
{
    timer_heap_advance(&task->engine->timers, &task->timer, at_ms);
}

void task_soon(struct task *task)
{
    task_at(task, io_now_ms());
}

void task_cancel(struct task *task)
{
    timer_heap_set(&task->engine->timers, &task->timer, CLOCK_NEVER);
}

void tasks_soon(const struct list *tasks)
{
    for (struct list_link *link = tasks->first; link != nullptr; link = link->next)
        task_soon(OWNER_OF(link, struct task_link, link)->task);
}

bool engine_confirms(const struct engine *engine)
{
    return engine_peers(engine)->n_needed >= agreement_needed(engine->cluster->newest->members.n);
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

void *engine_part(struct engine *engine, const struct engine_part *part)
{
    uint32_t i = 0;

    while (engine->parts[i].part != nullptr && engine->parts[i].part != part) {
        i++;
        MUST(i < ENGINE_PARTS_MAX);
    }
    if (engine->parts[i].part == nullptr) {
        engine->parts[i].part = part;
        engine->parts[i].state = mem_new(1, part->size);
    }
    return engine->parts[i].state;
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
    bool is_needed = timer_heap_next_ms(&engine->timers) < engine->asleep_until_ms ||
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
    engine_thread_wake(engine);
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

void engine_hand_over(struct engine *engine)
{
    if (claim_waking(engine))
        wake(engine);
    latches_open(&engine->latches);
}

/* ---- a turn ---- */

static void turn_to(struct engine *engine, uint32_t node)
{
    engine->node = node % apm2_cluster_n_nodes(engine->cluster);
    failover_turned(&engine->failover, io_now_ms());
    requests_send_again(engine);
    panel_set_first(engine->panel, engine->node);
}

static struct failover_nodes survey(const struct engine *engine)
{
    const struct apm2_cluster *cluster = engine->cluster;
    const struct peer_table *peers = engine_peers(engine);
    struct failover_nodes nodes = {
        cluster->members.n, engine->node, cluster->is_doubted, cluster->has_confirmed_last, 0,
        peers->allowance_ms};
    bool is_any_up = false;

    for (uint32_t i = 0; i < peers->n_links; i++) {
        const struct link *link = peers->links[i];
        uint32_t node = link_is_up(link) || (link->client == nullptr && !link->is_over_limit)
                            ? nodes.n
                            : member_index(&cluster->members, link->node);
        nodes.down |= node < nodes.n ? peer_bit(node) : 0;
        is_any_up |= link_is_up(link);
    }
    nodes.down = (is_any_up ? nodes.down : 0) | cluster->departed;
    return nodes;
}

/* Watches and reads ask each peer by itself, so no node owes them an answer. With a single peer,
 * only another node can help them. */
static void judge_first(struct engine *engine, const struct failover_nodes *nodes, uint64_t now_ms)
{
    const struct peer_table *peers = engine_peers(engine);
    const struct link *first = peers->by_peer[peers->first];
    struct failover *failover = &engine->failover;
    bool is_gone = link_is_refused(first) || first->is_over_limit ||
                   (engine->requests.has_unsent_renewal && link_is_failing(first));

    failover->owes = engine->requests.n_owed > 0;
    if (peers->n > 1 && peer_table_where(peers, link_is_up) == 0)
        failover->heard_ms = now_ms; /* nobody can have been silent yet */
    if (link_is_delivering(first))
        failover->heard_ms = now_ms;
    failover->heard_ms = max_u64(failover->heard_ms, engine->panel->copying_ms);
    failover->is_failing |=
        engine->panel->is_first_useless ||
        (failover->owes && is_gone && peer_set_has(nodes->down, nodes->present) &&
         now_ms >= failover->turned_ms + BLOCKED_SLEEP_MS) ||
        (peers->n == 1 && link_is_out_of_reach(first) &&
         now_ms >= failover->turned_ms + RETRY_SILENCE_MS);
    failover->is_failing |= link_is_failing(first) && link_has_departed(first);
    if (failover->is_failing || now_ms >= failover_silent_ms(failover, nodes))
        peer_table_probe(peers);
    if (engine->is_only_node)
        failover->is_failing = failover->has_refused = false;
}

/* True: turn to `ret_node`, which is much nearer than the present one. */
static bool seek_near(struct engine *engine, uint32_t *ret_node)
{
    const struct peer_table *peers = engine_peers(engine);
    const struct link *near = peers->by_peer[peer_table_near(peers)];

    engine->seeks_near = !link_is_up(near) || link_is_distant(near);
    if (near->peer == peers->first || link_has_departed(near))
        return false;
    *ret_node = member_index(&engine->cluster->members, near->node);
    return true;
}

static void choose_node(struct engine *engine)
{
    struct peer_table *peers = &engine->panel->peers;
    const struct failover_nodes nodes = survey(engine);
    uint32_t node = engine->preferred > 0 ? engine->preferred - 1 : engine->node;
    const bool is_preferred = engine->preferred > 0;
    bool must_turn = is_preferred || peers->epoch != engine->cluster->epoch;
    uint64_t now_ms = io_now_ms();

    engine->preferred = 0;
    height_follow_recovery(engine);
    if (engine->signed_in != engine->key.n_changes) {
        engine->signed_in = engine->key.n_changes;
        peer_table_sign_in(peers, &engine->key.key);
        must_turn = true;
    }
    judge_first(engine, &nodes, now_ms);
    if (engine->is_only_node)
        must_turn |= now_ms >= failover_silent_ms(&engine->failover, &nodes);
    else if (!must_turn)
        must_turn = failover_judge(&engine->failover, &nodes, now_ms, &node);
    if (is_preferred || node != engine->node)
        engine->seeks_near = false;
    if (must_turn || (engine->seeks_near && seek_near(engine, &node)))
        turn_to(engine, node);
    if (is_preferred)
        peers->by_peer[peers->first]->demotion = 0;
    if (engine->peers_version != peers->generation + peers->n_connects) {
        engine->peers_version = peers->generation + peers->n_connects;
        tasks_soon(&engine->on_peers);
    }
}

static void tell_of_outage(struct engine *engine)
{
    if (engine->is_outage != engine_peers(engine)->is_outage && engine->outage_listener != nullptr)
        session_tell_news(engine->outage_listener);
    engine->is_outage = engine_peers(engine)->is_outage;
}

/* These two return false if their time was over before their work. */
static bool receive(struct engine *engine)
{
    uint64_t until_ms = io_now_ms() + CLIENT_TURN_MS;
    struct apm2_reply reply;

    while (panel_next(engine->panel, &reply)) {
        requests_hear(engine, &reply);
        if (io_now_ms() >= until_ms)
            return false;
    }
    return true;
}

static bool run_tasks(struct engine *engine)
{
    uint64_t now_ms = io_now_ms(), until_ms = now_ms + CLIENT_TURN_MS;

    for (struct heap_timer *timer; (timer = timer_heap_take(&engine->timers, now_ms)) != nullptr;) {
        struct task *task = OWNER_OF(timer, struct task, timer);
        task->step(task, now_ms);
        now_ms = io_now_ms();
        if (now_ms >= until_ms)
            return false;
    }
    return true;
}

static uint64_t idle_ms(struct engine *engine, uint64_t now_ms)
{
    const struct failover_nodes nodes = survey(engine);
    uint64_t due_ms = min_u64(timer_heap_next_ms(&engine->timers), panel_due_ms(engine->panel));

    engine->failover.owes = engine->requests.n_owed > 0;
    due_ms = min_u64(due_ms, failover_silent_ms(&engine->failover, &nodes));
    if (engine->requests.unsent.first != nullptr)
        due_ms = min_u64(due_ms, now_ms + BLOCKED_SLEEP_MS);
    return due_ms <= now_ms ? 0 : min_u64(due_ms - now_ms, SLEEP_MAX_MS);
}

static void work(struct engine *engine, struct engine_sleep *ret_sleep)
{
    UNCLEARED struct apm2_client *clients[IO_WAIT_MAX];
    bool has_work = !receive(engine);

    peer_table_maintain(&engine->panel->peers);
    if (engine_peers(engine)->by_peer[engine_peers(engine)->first]->was_replaced)
        turn_to(engine, engine->node); /* sends again what the old connection has lost */
    tell_of_outage(engine);
    choose_node(engine); /* so that no step asks a node that has just refused */
    has_work |= !run_tasks(engine);
    choose_node(engine);
    requests_flush(engine);

    uint64_t now_ms = io_now_ms();
    ret_sleep->ms = has_work ? 0 : idle_ms(engine, now_ms);
    engine->asleep_until_ms = ret_sleep->ms > 0 ? now_ms + ret_sleep->ms : 0;
    ret_sleep->n_sockets = peer_table_clients(engine_peers(engine), clients);
    for (uint32_t i = 0; i < ret_sleep->n_sockets; i++)
        ret_sleep->sockets[i] = client_socket(clients[i]);
}

bool engine_turn(struct engine *engine, struct engine_sleep *ret_sleep)
{
    MUST(pthread_mutex_lock(&engine->mutex) == 0);
    bool is_running = !engine->is_stopping;
    engine->asleep_until_ms = 0;
    if (is_running)
        work(engine, ret_sleep);
    latches_open_and_unlock(&engine->latches, &engine->mutex);
    return is_running;
}

/* ---- life ---- */

static struct engine *new_engine(const struct apm2_setup *setup)
{
    struct engine *engine = mem_new(1, sizeof(*engine));

    engine->process = getpid();
    engine->fork_count = engine_pool_fork_count();
    engine->cluster = setup->cluster;
    engine->stretch_max_ms = setup->stretch_max_ms;
    engine->node = setup->first_node;
    engine->seeks_near = setup->seeks_near;
    engine->is_only_node = setup->is_only_node;
    engine->is_for_renewal = setup->is_for_renewal;
    engine->has_fixed_expiry = setup->expiry_heights != 0;
    engine->expiry_heights = engine->has_fixed_expiry
                                 ? setup->expiry_heights
                                 : apm2_cluster_limits(setup->cluster).expiry_heights;
    setup->cluster->local_socket = setup->local_socket;
    if (setup->key != nullptr)
        engine->key.key = *setup->key;
    engine->key.path = setup->key_path != nullptr ? mem_strdup(setup->key_path) : nullptr;
    requests_init(engine);
    height_init(engine);
    atomic_init(&engine->n_references, 1);
    MUST(pthread_mutex_init(&engine->mutex, nullptr) == 0);
    return engine;
}

static void disconnect(struct engine *engine)
{
    apm2_panel_close(&engine->panel);
    key_wipe(&engine->key.key);
}

bool engine_start(const struct apm2_setup *setup, struct engine **ret_engine,
                  struct apm2_error_detail *ret_detail)
{
    struct engine *engine = new_engine(setup);
    const struct peer_table peers = {
        .cluster = engine->cluster,
        .key = setup->key != nullptr || setup->local_socket != nullptr ? &engine->key.key : nullptr,
        .trusts_first = setup->trusts_node};

    if (!panel_new(&peers, engine->node, &engine->panel, ret_detail) ||
        !engine_thread_start(engine, ret_detail)) {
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
    engine_thread_join(engine);
    engine_lock(engine);
    for (uint32_t i = 0; i < ENGINE_PARTS_MAX && engine->parts[i].part != nullptr; i++)
        if (engine->parts[i].part->stop != nullptr)
            engine->parts[i].part->stop(engine->parts[i].state);
    account_poll_free(&engine->height.poll);
    disconnect(engine);
    engine_unlock(engine);
}

void engine_unref(struct engine *engine)
{
    if (atomic_fetch_sub(&engine->n_references, 1) > 1)
        return;
    (void)pthread_mutex_destroy(&engine->mutex);
    timer_heap_release(&engine->timers);
    hash_table_release(&engine->requests.by_number, nullptr);
    for (uint32_t i = 0; i < ENGINE_PARTS_MAX; i++)
        free(engine->parts[i].state);
    free(engine->key.path);
    free(engine->genesis_path);
    free(engine);
}
