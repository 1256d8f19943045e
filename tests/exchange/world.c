/* Time, the network, and what goes wrong. */
#include "tests/exchange/world.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>

#include "common/pure/base/must.h"

/* Until then, what a node had sent has arrived or is lost. */
constexpr unsigned RESTART_MS = 200;
/* For so long, others may ask a restored node for records that it once had. */
constexpr unsigned FORGOTTEN_MS = 30000;
/* As many steps within one millisecond are an endless loop. */
constexpr unsigned STEPS_PER_MS_MAX = 20000;

void world_fail(struct world *world, const char *format, ...)
{
    va_list arguments;

    if (world->failure[0] != '\0')
        return;
    va_start(arguments, format);
    (void)vsnprintf(world->failure, sizeof(world->failure), format, arguments);
    va_end(arguments);
}

struct span world_text(const char *text)
{
    return span_of(text, strlen(text));
}

void world_note_trouble(struct world *world, uint32_t a, uint32_t b, uint64_t until_ms)
{
    if (world->trouble_ms[a][b] < until_ms)
        world->trouble_ms[a][b] = world->trouble_ms[b][a] = until_ms;
}

/* ---- events ---- */

static bool is_before(const struct event *a, const struct event *b)
{
    return a->at_ms != b->at_ms ? a->at_ms < b->at_ms : a->order < b->order;
}

static void swap(struct event **a, struct event **b)
{
    struct event *kept = *a;

    *a = *b;
    *b = kept;
}

struct event *world_add(struct world *world, enum happening kind, uint64_t at_ms, uint32_t node)
{
    struct event *event = calloc(1, sizeof(*event));

    if (world->n_events == world->n_events_max) {
        world->n_events_max = world->n_events_max * 2 + 256;
        world->events = realloc(world->events, world->n_events_max * sizeof(struct event *));
    }
    MUST(event != nullptr && world->events != nullptr);
    event->kind = kind;
    event->at_ms = at_ms;
    event->order = world->n_order++;
    event->node = node;
    event->life = world->nodes[node].life;
    uint32_t at = world->n_events++;
    world->events[at] = event;
    for (; at > 0 && is_before(world->events[at], world->events[(at - 1) / 2]); at = (at - 1) / 2)
        swap(&world->events[at], &world->events[(at - 1) / 2]);
    return event;
}

static struct event *take_event(struct world *world)
{
    struct event *first = world->events[0];
    uint32_t at = 0;

    world->events[0] = world->events[--world->n_events];
    for (;;) {
        uint32_t least = at;
        for (uint32_t child = 2 * at + 1; child <= 2 * at + 2 && child < world->n_events; child++)
            if (is_before(world->events[child], world->events[least]))
                least = child;
        if (least == at)
            return first;
        swap(&world->events[at], &world->events[least]);
        at = least;
    }
}

static void destroy_event(struct event *event)
{
    free(event->bytes);
    free(event);
}

/* ---- the network ---- */

void world_send(struct world *world, struct node *from, uint32_t to, struct span frame,
                uint64_t delay_ms)
{
    uint64_t *arrives_ms = &world->arrives_ms[from->index][to];
    uint64_t at_ms = world->now_ms + delay_ms + rng_between(&world->rng, 1, 40);

    *arrives_ms = at_ms > *arrives_ms ? at_ms : *arrives_ms;
    struct event *event = world_add(world, EVENT_MESSAGE, *arrives_ms, to);
    event->from = from->index;
    event->bytes = malloc(frame.size);
    MUST(event->bytes != nullptr);
    memcpy(event->bytes, frame.data, frame.size);
    event->size = frame.size;
    from->n_sent++;
    from->bytes_sent += frame.size;
}

/* ---- what goes wrong ---- */

static void trouble_around(struct world *world, uint32_t node, uint64_t until_ms)
{
    for (uint32_t i = 0; i < world->n; i++)
        world_note_trouble(world, node, i, until_ms);
}

/* A liar could hide what others have of the node's feeds: then nothing helps. */
static void restore_a_backup(struct world *world, struct node *node)
{
    if (world->n_liars > 0 || !rng_chance(&world->rng, 300))
        return;
    for (uint32_t i = 0; i < node->shelf.n; i++)
        shelf_go_back(&node->shelf.feeds[i], rng_below(&world->rng, 4));
    node->was_restored = true;
    trouble_around(world, node->index, world->now_ms + FORGOTTEN_MS);
}

static void fault(struct world *world)
{
    struct node *node = &world->nodes[rng_below(&world->rng, world->n)];
    uint32_t other = rng_below(&world->rng, world->n);
    uint64_t until_ms = world->now_ms + rng_between(&world->rng, 50, 15000);

    switch (rng_below(&world->rng, 3)) {
    case 0:
        if (node->exchange == nullptr)
            return;
        node_stop(node);
        restore_a_backup(world, node);
        until_ms += RESTART_MS;
        (void)world_add(world, EVENT_START, until_ms, node->index);
        trouble_around(world, node->index, until_ms);
        return;
    case 1:
        node->store_away_until_ms = until_ms;
        return;
    default:
        world->cut_until_ms[node->index][other] = world->cut_until_ms[other][node->index] =
            until_ms;
        world_note_trouble(world, node->index, other, until_ms);
    }
}

/* ---- the run ---- */

static void happen(struct world *world, const struct event *event)
{
    struct node *node = &world->nodes[event->node];

    switch (event->kind) {
    case EVENT_FAULT:
        if (world->now_ms < TROUBLE_MS)
            (void)world_add(world, EVENT_FAULT, world->now_ms + rng_between(&world->rng, 100, 8000),
                            0);
        fault(world);
        return;
    case EVENT_START:
        node_start(world, node);
        if (node->was_restored)
            node_observe(world, node); /* before it can know of the others */
        return;
    case EVENT_OBSERVE:
        if (world->now_ms < TROUBLE_MS + 10000)
            (void)world_add(world, EVENT_OBSERVE, world->now_ms + rng_between(&world->rng, 1, 8000),
                            event->node);
        if (node->exchange != nullptr)
            node_observe(world, node);
        return;
    case EVENT_MESSAGE:
    case EVENT_WRITTEN:
    case EVENT_READ:
    case EVENT_TO_LOOP:
        if (node->exchange != nullptr && event->life == node->life)
            node_on_event(world, node, event);
    }
}

/* The node whose time is next, and when; n: none. */
static uint32_t next_tick(const struct world *world, uint64_t *ret_at_ms)
{
    uint32_t next = world->n;

    *ret_at_ms = UINT64_MAX;
    for (uint32_t i = 0; i < world->n; i++) {
        const struct node *node = &world->nodes[i];
        if (node->exchange == nullptr)
            continue;
        bool is_up = world->now_ms >= node->store_away_until_ms;
        uint64_t at_ms = exchange_deadline_ms(node->exchange, is_up);
        if (!is_up && node->store_away_until_ms < at_ms)
            at_ms = node->store_away_until_ms;
        if (at_ms < *ret_at_ms) {
            *ret_at_ms = at_ms;
            next = i;
        }
    }
    return next;
}

void world_run(struct world *world, uint64_t until_ms)
{
    uint32_t n_steps = 0;

    while (world->failure[0] == '\0') {
        uint64_t tick_ms;
        uint32_t who = next_tick(world, &tick_ms);
        uint64_t event_ms = world->n_events > 0 ? world->events[0]->at_ms : UINT64_MAX;
        uint64_t at_ms = tick_ms < event_ms ? tick_ms : event_ms;
        if (at_ms > until_ms)
            break;
        n_steps = at_ms > world->now_ms ? 0 : n_steps + 1;
        if (n_steps > STEPS_PER_MS_MAX)
            world_fail(world, "no end of steps in one moment");
        world->now_ms = at_ms > world->now_ms ? at_ms : world->now_ms;
        if (tick_ms < event_ms) {
            node_step(world, &world->nodes[who], &(struct exchange_input){.kind = EXCHANGE_TICK});
        } else {
            struct event *event = take_event(world);
            happen(world, event);
            destroy_event(event);
        }
    }
}

/* ---- the beginning and the end ---- */

static void draw_node(struct world *world, uint32_t i, bool is_liar)
{
    struct node *node = &world->nodes[i];
    uint8_t seed[32] = {(uint8_t)i, 77};

    node->index = i;
    (void)snprintf(node->name, sizeof(node->name), "n%u", i);
    MUST(crypto_sign_seed_keypair(node->key.b, node->secret, seed) == 0);
    if (is_liar)
        node->lies = 1u << rng_below(&world->rng, LIES_N) | 1u << rng_below(&world->rng, LIES_N);
}

void world_init(struct world *world, uint64_t seed, bool is_tracing)
{
    *world = (struct world){
        .seed = seed, .rng = {seed}, .is_tracing = is_tracing, .now_ms = 1, .chain = {{9}}};
    world->n = 4 + 3 * rng_below(&world->rng, 2);
    uint32_t n_liars = rng_below(&world->rng, (world->n - 1) / 3 + 1);
    world->n_liars = n_liars;
    for (uint32_t i = 0; i < world->n; i++)
        draw_node(world, i, i < n_liars);
    for (uint32_t i = 0; i < n_liars; i++)
        if ((world->nodes[i].lies & (1u << LIE_FORKS)) != 0)
            node_fork(world, &world->nodes[i]);
    for (uint32_t i = 0; i < world->n; i++) {
        node_start(world, &world->nodes[i]);
        (void)world_add(world, EVENT_OBSERVE, rng_between(&world->rng, 1, 3000), i);
    }
    (void)world_add(world, EVENT_FAULT, rng_between(&world->rng, 1, 8000), 0);
}

void world_release(struct world *world)
{
    while (world->n_events > 0)
        destroy_event(take_event(world));
    free(world->events);
    for (uint32_t i = 0; i < world->n; i++) {
        node_stop(&world->nodes[i]);
        shelf_release(&world->nodes[i].shelf);
    }
}
