/*
 * A client adds to a counter, and puts jobs of which it removes every other one. The first node
 * forks or withholds, and replays the client's reports until long after the horizon has passed
 * them. The last node misses several anchors. The rules are 4, or 5, or change on the way.
 *
 * Under the rules 5, the namespace may be joint from the start or for a while. In the first case,
 * the first node also carries additions that it has signed without a right, and the last node
 * brings a report back from an absence that is longer than a unanimous horizon.
 *
 * Then the first node stops. The others must fall idle, replace a pruned anchor, and bring back a
 * node whose database is new without any wrong answer from it.
 */
#include "tests/exchange/anchors.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

constexpr unsigned TICK_MS = 100;
constexpr unsigned JOBS = 20;
constexpr unsigned JOB_EVERY_MS = 8000;
constexpr unsigned AWAY_MS = 90000;
constexpr unsigned BACK_MS = 220000;
constexpr unsigned LATE_BACK_MS = 600000;
constexpr unsigned STRANDED_JOB = JOBS + 1;
constexpr unsigned REPLAYS_END_MS = 750000;
constexpr unsigned END_MS = 800000;
constexpr unsigned SETTLE_MS = 60000;
constexpr unsigned NEVER_MS = 10u * END_MS;

struct sent_report {
    uint8_t bytes[256];
    size_t size;
    uint32_t owed; /* a bit for each node that has yet to store it */
    bool is_forged;
};

struct scene {
    struct anchor_copy ledger;
    struct hosting hostings[NODES_MAX];
    uint32_t n_jobs, n_reports;
    struct sent_report reports[4 * JOBS];
    bool is_always_joint;
    struct sent_report *stranded;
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

static void report(struct world *world, struct scene *scene, enum report_op op, uint32_t job,
                   bool is_forged)
{
    const struct node *client = &world->nodes[!is_forged]; /* any two keys will do */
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
                                      .writer = is_forged ? 3 : 1,
                                      .stamp = feed_hlc(world->epoch_ms + world->now_ms, 0) + op,
                                      .items = {.n = 1, .items = &encoded}};
    sent->size = wire_encode(WIRE_signed_report, &made, sent->bytes, sizeof(sent->bytes));
    const struct hash id = report_id(span_of(sent->bytes, sent->size));
    report_statement(&world->chain, &id, statement);
    (void)crypto_sign_detached(made.signature.b, nullptr, statement, sizeof(statement),
                               client->secret);
    MUST(wire_encode(WIRE_signed_report, &made, sent->bytes, sizeof(sent->bytes)) == sent->size);
    sent->owed = op == REPORT_REMOVE ? UINT32_MAX
                                     : 1u << rng_below(&world->rng, world->n) |
                                           1u << (world->n - 1 - rng_below(&world->rng, 3));
    if (scene->is_always_joint && op != REPORT_REMOVE)
        sent->owed = 1u << (world->n - 2);
    sent->is_forged = is_forged;
    if (is_forged)
        sent->owed = 1;
}

void anchors_endorse(struct node *node, struct span report)
{
    struct scene *scene = node->hosting->scene;
    const uint64_t now_ms = node->hosting->world->now_ms;

    if (now_ms >= LATE_BACK_MS && now_ms < LATE_BACK_MS + SETTLE_MS)
        return; /* an anchor gets ahead of the stranded report's endorsement */
    for (struct sent_report *sent = scene->reports; sent < scene->reports + scene->n_reports;
         sent++)
        if (!sent->is_forged && node->lies == 0 &&
            span_eq(report, span_of(sent->bytes, sent->size)))
            sent->owed |= 1u << node->index;
}

static void carry(struct world *world, struct scene *scene, struct node *node)
{
    struct writing *writing = &scene->writing[node->index];

    if (node->n_writing > 0)
        return;
    if (writing->report != nullptr && writing->life == node->life)
        writing->report->owed &= ~(1u << node->index);
    *writing = (struct writing){nullptr, node->life};
    for (uint32_t i = 0; i < scene->n_reports && writing->report == nullptr; i++) {
        struct sent_report *sent = &scene->reports[i];
        if ((sent->owed >> node->index & 1u) != 0 &&
            node_carry(world, node, span_of(sent->bytes, sent->size)))
            writing->report = sent;
    }
}

/* Only the last node gets it, and is cut off until it goes down. */
static void strand_report(struct world *world, struct scene *scene)
{
    const uint32_t last = world->n - 1;

    for (uint32_t i = 0; i < last; i++) {
        world->cut_until_ms[last][i] = world->cut_until_ms[i][last] = BACK_MS;
        world_note_trouble(world, last, i, BACK_MS);
    }
    report(world, scene, REPORT_PUT, STRANDED_JOB, false);
    scene->stranded = &scene->reports[scene->n_reports - 1];
    scene->stranded->owed = 1u << last;
}

static void tick(struct world *world, struct scene *scene)
{
    const uint32_t last = world->n - 1;

    if (world->now_ms % JOB_EVERY_MS == 0 && scene->n_jobs < JOBS) {
        report(world, scene, REPORT_PUT, scene->n_jobs, false);
        report(world, scene, REPORT_ADD, JOBS, false);
        if (scene->is_always_joint)
            report(world, scene, REPORT_ADD, JOBS, true);
        if (++scene->n_jobs % 2 == 0)
            report(world, scene, REPORT_REMOVE, scene->n_jobs - 2, false);
    }
    if (scene->n_reports > 0 && world->now_ms < REPLAYS_END_MS && rng_chance(&world->rng, 10))
        scene->reports[rng_below(&world->rng, scene->n_reports)].owed |= 1u;
    if (scene->stranded != nullptr)
        scene->stranded->owed &= ~1u; /* the first node does not help */
    if (world->now_ms == AWAY_MS - 5000 && scene->is_always_joint)
        strand_report(world, scene);
    if (world->now_ms == AWAY_MS) {
        const uint64_t back_ms = scene->is_always_joint ? LATE_BACK_MS : BACK_MS;
        node_stop(&world->nodes[last]);
        (void)world_add(world, EVENT_START, back_ms, last);
        for (uint32_t i = 0; i < world->n; i++)
            world_note_trouble(world, last, i, back_ms);
    }
    for (uint32_t i = 0; i < world->n; i++) {
        if (world->nodes[i].exchange == nullptr)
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

static void check_values(struct world *world, const struct node *node)
{
    struct merger *merger = node->hosting->merger;
    struct wire_state_entry entry = {.total = 0};

    if (!find(merger, JOBS, "counter:jobs", &entry) || entry.total != JOBS)
        world_fail(world, "%s counts %" PRIu64 " of %u additions", node->name, entry.total, JOBS);
    if (node->hosting->scene->stranded != nullptr && !find(merger, STRANDED_JOB, "Job", &entry))
        world_fail(world, "the report from before the long absence is lost on %s", node->name);
    for (uint32_t job = 0; job < JOBS; job++) {
        const bool is_there = find(merger, job, "Job", &entry);
        if (job % 2 == 0 && is_there)
            world_fail(world, "the removed job %u is back on %s", job, node->name);
        if (job % 2 == 1 && (!is_there || entry.anchor == 0))
            world_fail(world, "job %u is not anchored on %s", job, node->name);
    }
}

static void check(struct world *world, const struct scene *scene, const struct node *node)
{
    const struct merger *merger = node->hosting->merger;

    check_values(world, node);
    if (follower_hindrance(&merger->follower) != nullptr)
        world_fail(world, "%s refuses reads", node->name);
    if (!hash_eq(&merger->state.base.id, &scene->ledger.is.manifest))
        world_fail(world, "%s lacks the state of the newest anchor", node->name);
    for (uint32_t i = 0; i < merger->state.n_feeds; i++)
        if (merger->state.feeds[i]->fork_at != 0)
            world_fail(world, "a fork is not settled on %s", node->name);
}

/* The nodes learn of each hand-over at different times. */
static void draw_hand_overs(struct world *world, struct scene *scene)
{
    const uint64_t from_ms = UPGRADE_SPREAD_MS + rng_below(&world->rng, AWAY_MS);
    const uint64_t until_ms = from_ms + rng_below(&world->rng, BACK_MS);

    for (struct hosting *hosting = scene->hostings; hosting < scene->hostings + world->n;
         hosting++) {
        const uint64_t lag_ms = rng_below(&world->rng, UPGRADE_SPREAD_MS);
        hosting->upgrade_ms = 0;
        hosting->joint_from_ms = scene->is_always_joint ? 0 : from_ms + lag_ms;
        hosting->joint_until_ms = scene->is_always_joint ? NEVER_MS : until_ms + lag_ms;
    }
}

static void set_up(struct world *world, struct scene *scene)
{
    const bool prunes = rng_chance(&world->rng, 500);
    const uint64_t upgrades_ms[] = {0, rng_below(&world->rng, BACK_MS), NEVER_MS};
    const uint64_t upgrade_ms = upgrades_ms[rng_below(&world->rng, N_ELEMENTS(upgrades_ms))];
    struct node *liar = &world->nodes[0];

    world->epoch_ms = UINT64_C(1700000000000);
    world->n_liars += world->n_liars == 0;
    for (uint32_t i = 0; i < world->n; i++) {
        node_stop(&world->nodes[i]);
        shelf_release(&world->nodes[i].shelf);
        scene->hostings[i] =
            (struct hosting){.world = world,
                             .tables = {.node = &world->nodes[i], .prunes = prunes},
                             .ledger = &scene->ledger,
                             .scene = scene,
                             .upgrade_ms = upgrade_ms + rng_below(&world->rng, UPGRADE_SPREAD_MS)};
        buf_init(&scene->hostings[i].tables.manifest, MIB);
        world->nodes[i].hosting = &scene->hostings[i];
    }
    scene->is_always_joint = world->seed % 4 == 3;
    if (scene->is_always_joint || (upgrade_ms == 0 && rng_chance(&world->rng, 600)))
        draw_hand_overs(world, scene);
    liar->lies = 1u << (rng_chance(&world->rng, 300) ? LIE_WITHHOLDS : LIE_FORKS);
    if (liar->lies == 1u << LIE_FORKS)
        node_fork(world, liar);
    for (uint32_t i = 0; i < world->n; i++)
        node_start(world, &world->nodes[i]);
}

static void run_for(struct world *world, struct scene *scene, uint64_t ms)
{
    const uint64_t end_ms = world->now_ms + ms;

    for (uint64_t at_ms = (world->now_ms / TICK_MS + 1) * TICK_MS;
         at_ms <= end_ms && world->failure[0] == '\0'; at_ms += TICK_MS) {
        world_run(world, at_ms);
        world->now_ms = at_ms;
        tick(world, scene);
    }
}

static bool have_newest(const struct world *world, const struct scene *scene)
{
    for (uint32_t i = 0; i < world->n; i++)
        if (world->nodes[i].lies == 0 &&
            !hash_eq(&scene->hostings[i].merger->state.base.id, &scene->ledger.is.manifest))
            return false;
    return true;
}

/* A liar may cause an anchor at any moment, and the nodes need a little time to adopt it. */
static void check_all(struct world *world, struct scene *scene)
{
    for (uint64_t ms = 0; ms < SETTLE_MS && world->failure[0] == '\0' && !have_newest(world, scene);
         ms += TICK_MS)
        run_for(world, scene, TICK_MS);
    for (uint32_t i = 0; i < world->n; i++)
        if (world->nodes[i].lies == 0 && world->failure[0] == '\0')
            check(world, scene, &world->nodes[i]);
}

static void stop_until(struct world *world, uint32_t index, uint64_t until_ms)
{
    node_stop(&world->nodes[index]);
    for (uint32_t i = 0; i < world->n; i++)
        world_note_trouble(world, index, i, until_ms);
}

static void check_idle(struct world *world, struct scene *scene)
{
    for (uint32_t i = 0; i < world->n; i++)
        if (world->nodes[i].lies != 0)
            stop_until(world, i, NEVER_MS);
    run_for(world, scene, SETTLE_MS);
    /* As after a recovery from before the upgrade. */
    for (uint32_t i = 0; scene->ledger.is.number % 2 == 0 && i < world->n; i++)
        scene->hostings[i].has_old_rules_again = true;
    const uint64_t last = scene->ledger.is.number;
    scene->hostings[world->n - 1].pruned = last;
    run_for(world, scene, 2 * SETTLE_MS);
    if (scene->ledger.is.number != last + 1)
        world_fail(world, "an idle cluster replaces a pruned anchor by %" PRIu64,
                   scene->ledger.is.number - last);
}

static void check_new_database(struct world *world, struct scene *scene)
{
    struct node *node = &world->nodes[world->n - 1];
    struct hosting *hosting = node->hosting;

    stop_until(world, node->index, NEVER_MS);
    shelf_release(&node->shelf);
    tables_release(&hosting->tables);
    hosting->tables = (struct tables){.node = node};
    buf_init(&hosting->tables.manifest, MIB);
    hosting->ledger_from_ms = world->now_ms + rng_below(&world->rng, 10000);
    node_start(world, node);
    for (uint64_t ms = 0; ms < SETTLE_MS / 3; ms += TICK_MS) {
        run_for(world, scene, TICK_MS);
        if (follower_hindrance(&hosting->merger->follower) == nullptr)
            check_values(world, node);
    }
    check_all(world, scene);
}

void anchors_run(struct world *world)
{
    struct scene *scene = mem_new(1, sizeof(*scene));

    set_up(world, scene);
    run_for(world, scene, END_MS);
    check_all(world, scene);
    check_idle(world, scene);
    check_new_database(world, scene);
    for (uint32_t i = 0; i < world->n; i++) {
        mergers_stop(&world->nodes[i]);
        tables_release(&scene->hostings[i].tables);
        world->nodes[i].hosting = nullptr;
    }
    buf_release(&scene->ledger.bytes);
    free(scene);
}
