/*
 * A client adds to a counter, and puts jobs of which it removes every other one. The first node
 * forks or withholds, and replays the client's reports until long after the horizon has passed
 * them. The last node misses several anchors.
 */
#include "tests/exchange/anchors.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#define TICK_MS 100u
#define JOBS 20u
#define JOB_EVERY_MS 8000u
#define AWAY_MS 90000u
#define BACK_MS 220000u
#define REPLAYS_END_MS 750000u
#define END_MS 900000u

struct sent_report {
    uint8_t bytes[256];
    size_t size;
    uint32_t owed; /* a bit for each node that has yet to store it */
};

struct scene {
    struct anchor_copy ledger;
    struct hosting hostings[NODES_MAX];
    uint32_t n_jobs, n_reports;
    struct sent_report reports[3 * JOBS];
    struct writing {
        struct sent_report *report;
        uint32_t life;
    } writing[NODES_MAX];
};

static struct span job_name(uint32_t job)
{
    static char name[16];

    (void)snprintf(name, sizeof(name), "job%u", job);
    return world_text(name);
}

static void report(struct world *world, struct scene *scene, enum report_op op, uint32_t job)
{
    const struct node *client = &world->nodes[1]; /* any key will do */
    const struct wire_reported item = {.op = op,
                                       .kind =
                                           world_text(op == REPORT_ADD ? "counter:jobs" : "Job"),
                                       .id = job_name(job),
                                       .value = span_of("\1", op != REPORT_REMOVE)};
    struct sent_report *sent = &scene->reports[scene->n_reports++];
    uint8_t bytes[64], statement[REPORT_STATEMENT_BYTES];

    const struct span encoded =
        span_of(bytes, wire_encode(WIRE_reported, &item, bytes, sizeof(bytes)));
    struct wire_signed_report made = {.space = world_text("kernel"),
                                      .actor = client->key,
                                      .writer = 1,
                                      .stamp = feed_hlc(world->epoch_ms + world->now_ms, 0) + op,
                                      .items = {.n = 1, .items = &encoded}};
    sent->size = wire_encode(WIRE_signed_report, &made, sent->bytes, sizeof(sent->bytes));
    const struct hash id = report_id(span_of(sent->bytes, sent->size));
    report_statement(&world->chain, &id, statement);
    (void)crypto_sign_detached(made.signature.b, NULL, statement, sizeof(statement),
                               client->secret);
    MUST(wire_encode(WIRE_signed_report, &made, sent->bytes, sizeof(sent->bytes)) == sent->size);
    sent->owed = op == REPORT_REMOVE ? UINT32_MAX
                                     : 1u << rng_below(&world->rng, world->n) |
                                           1u << (world->n - 1 - rng_below(&world->rng, 3));
}

static void carry(struct world *world, struct scene *scene, struct node *node)
{
    struct writing *writing = &scene->writing[node->index];

    if (node->n_writing > 0)
        return;
    if (writing->report != NULL && writing->life == node->life)
        writing->report->owed &= ~(1u << node->index);
    *writing = (struct writing){NULL, node->life};
    for (uint32_t i = 0; i < scene->n_reports && writing->report == NULL; i++) {
        struct sent_report *sent = &scene->reports[i];
        if ((sent->owed >> node->index & 1u) != 0 &&
            node_carry(world, node, span_of(sent->bytes, sent->size)))
            writing->report = sent;
    }
}

static void tick(struct world *world, struct scene *scene)
{
    const uint32_t last = world->n - 1;

    if (world->now_ms % JOB_EVERY_MS == 0 && scene->n_jobs < JOBS) {
        report(world, scene, REPORT_PUT, scene->n_jobs);
        report(world, scene, REPORT_ADD, JOBS);
        if (++scene->n_jobs % 2 == 0)
            report(world, scene, REPORT_REMOVE, scene->n_jobs - 2);
    }
    if (scene->n_reports > 0 && world->now_ms < REPLAYS_END_MS && rng_chance(&world->rng, 10))
        scene->reports[rng_below(&world->rng, scene->n_reports)].owed |= 1u;
    if (world->now_ms == AWAY_MS) {
        node_stop(&world->nodes[last]);
        (void)world_add(world, EVENT_START, BACK_MS, last);
        for (uint32_t i = 0; i < world->n; i++)
            world_note_trouble(world, last, i, BACK_MS);
    }
    for (uint32_t i = 0; i < world->n; i++) {
        if (world->nodes[i].exchange == NULL)
            continue;
        carry(world, scene, &world->nodes[i]);
        mergers_turn(&world->nodes[i]);
    }
}

static bool find(struct merger *merger, uint32_t job, const char *kind,
                 struct wire_state_entry *ret_entry)
{
    const struct wire_state_entry names = {
        .space = world_text("kernel"), .id = job_name(job), .kind = world_text(kind)};
    struct entry_key key;

    entry_key_object(&key, RANGE_VALUE, &names);
    entry_key_byte(&key, PART_WINNER);
    return cache_get(&merger->state.live, entry_key_span(&key), ret_entry);
}

static void check(struct world *world, const struct scene *scene, const struct node *node)
{
    struct merger *merger = node->hosting->merger;
    struct wire_state_entry entry = {.total = 0};

    if (!find(merger, JOBS, "counter:jobs", &entry) || entry.total != JOBS)
        world_fail(world, "%s counts %" PRIu64 " of %u additions", node->name, entry.total, JOBS);
    for (uint32_t job = 0; job < JOBS; job++) {
        const bool is_there = find(merger, job, "Job", &entry);
        if (job % 2 == 0 && is_there)
            world_fail(world, "the removed job %u is back on %s", job, node->name);
        if (job % 2 == 1 && (!is_there || entry.anchor == 0))
            world_fail(world, "job %u is not anchored on %s", job, node->name);
    }
    if (!hash_eq(&merger->state.base.id, &scene->ledger.is.manifest))
        world_fail(world, "%s lacks the state of the newest anchor", node->name);
    for (uint32_t i = 0; i < merger->state.n_feeds; i++)
        if (merger->state.feeds[i]->fork_at != 0)
            world_fail(world, "a fork is not settled on %s", node->name);
}

static void set_up(struct world *world, struct scene *scene)
{
    const bool prunes = rng_chance(&world->rng, 500);
    struct node *liar = &world->nodes[0];

    world->epoch_ms = UINT64_C(1700000000000);
    world->n_liars += world->n_liars == 0;
    for (uint32_t i = 0; i < world->n; i++) {
        node_stop(&world->nodes[i]);
        shelf_release(&world->nodes[i].shelf);
        scene->hostings[i] =
            (struct hosting){.world = world,
                             .tables = {.node = &world->nodes[i], .prunes = prunes},
                             .ledger = &scene->ledger};
        buf_init(&scene->hostings[i].tables.manifest, MIB);
        world->nodes[i].hosting = &scene->hostings[i];
    }
    liar->lies = 1u << (rng_chance(&world->rng, 300) ? LIE_WITHHOLDS : LIE_FORKS);
    if (liar->lies == 1u << LIE_FORKS)
        node_fork(world, liar);
    for (uint32_t i = 0; i < world->n; i++)
        node_start(world, &world->nodes[i]);
}

void anchors_run(struct world *world)
{
    struct scene *scene = mem_new(1, sizeof(*scene));

    set_up(world, scene);
    for (uint64_t at_ms = TICK_MS; at_ms <= END_MS && world->failure[0] == '\0'; at_ms += TICK_MS) {
        world_run(world, at_ms);
        world->now_ms = at_ms;
        tick(world, scene);
    }
    for (uint32_t i = 0; i < world->n; i++) {
        if (world->nodes[i].lies == 0 && world->failure[0] == '\0')
            check(world, scene, &world->nodes[i]);
        mergers_stop(&world->nodes[i]);
        tables_release(&scene->hostings[i].tables);
        world->nodes[i].hosting = NULL;
    }
    buf_release(&scene->ledger.bytes);
    free(scene);
}
