/* Executes the oldest committed block in parts, and reports its outcomes. */
#include "services/consensus/node.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"

/* Of a part: a millisecond's work or two. */
#define EXECUTE_EVENTS 100u

/* DURABILITY 7: clients are told when a block is executed, so it is durable by then. */
bool commit_can_execute(const struct commit_log *log)
{
    const struct commit_entry *entry = commit_log_at(log, 0);

    if (log->running.views != NULL)
        return true;
    return log->n > 0 && log->n_rows < COMMIT_LOG_MAX && entry->n_missing == 0 && entry->is_stored;
}

static void tell_clients(struct node *node, const struct commit_entry *entry,
                         const struct bundle_view *bundles, const struct executed *executed)
{
    size_t code = 0;

    for (uint32_t i = 0; i < entry->n_bundles; i++) {
        struct wire_outcome outcome = {
            .bundle = bundles[i].id,
            .height = entry->height,
            .index = i,
            .block = entry->id,
            .codes = span_of(executed->codes.data + code, bundles[i].events.n),
        };
        clients_outcome(node, &outcome, &bundles[i]);
        code += bundles[i].events.n;
    }
}

/* All of them were parsed when they arrived. */
static uint64_t reopen_bodies(const struct commit_entry *entry, struct bundle_view *views)
{
    const struct hash *ids = (const struct hash *)entry->ids.data;
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < entry->n_bundles; i++) {
        views[i] = bundle_reopen(body_span(entry->bodies[i]), &ids[i]);
        bytes += entry->bodies[i]->size;
    }
    return bytes;
}

static void begin_first(struct node *node)
{
    struct commit_log *log = &node->log;
    struct commit_entry *entry = &log->running.entry;

    *entry = *commit_log_at(log, 0);
    log->first = (log->first + 1) % COMMIT_LOG_MAX;
    log->n--;
    log->bytes -= commit_entry_bytes(entry);
    log->running.views = mem_new(entry->n_bundles + 1, sizeof(*log->running.views));
    log->running.bytes = reopen_bodies(entry, log->running.views);
    log->running.spent_us = 0;
    const struct replica_block block =
        replica_host_block(&entry->header, log->running.views, entry->n_bundles);
    replica_begin(node->replica, &block);
}

static void note_executed(struct node *node, const struct executed *executed)
{
    const struct commit_log *log = &node->log;
    struct metrics *metrics = node->env->metrics;

    metric_observe(metrics, METRIC_execute, (double)log->running.spent_us / 1e6);
    metric_observe(metrics, METRIC_block_bytes, (double)log->running.bytes);
    metric_observe(metrics, METRIC_block_bundles, log->running.entry.n_bundles);
    metric_add(metrics, METRIC_events_total, LABEL_applied, executed->n_applied);
    metric_add(metrics, METRIC_events_total, LABEL_rejected, executed->n_rejected);
}

/* A bundle is waste only if this node refused it on arrival and execution confirms that. A node
 * that lags refuses good bundles, and execution may reject a bundle that every node took. */
static bool is_waste(const struct node *node, const struct body *body, const struct key *signer,
                     uint8_t code)
{
    struct actor_view actor;

    if (!body->was_refused)
        return false;
    /* The code does not tell: with a used nonce it is REPLAYED, also for an unknown key. */
    bool is_actor =
        authority_find_actor(replica_authority(node->replica), signer, &actor) && !actor.is_rotated;
    return (!is_actor && code != OUTCOME_APPLIED) ||
           debts_exceed(replica_debts(node->replica), signer, DEBT_LIMIT_PEER, clock_mono_ms());
}

static struct wasted find_waste(struct node *node, const struct commit_entry *entry,
                                const struct applied *applied)
{
    const struct bundle_view *bundles = node->log.running.views;
    struct wasted wasted = {applied->repeats.bundles, applied->repeats.bytes};
    const uint8_t *code = applied->executed->codes.data;

    for (uint32_t i = 0; i < entry->n_bundles; code += bundles[i++].events.n) {
        if (!is_waste(node, entry->bodies[i], &bundles[i].body.actor, *code))
            continue;
        wasted.n_bundles++;
        wasted.bytes += entry->bodies[i]->size;
    }
    return wasted;
}

static void charge_leader(struct node *node, const struct wire_header *header,
                          const struct wasted *wasted)
{
    uint32_t author = (uint32_t)header->author;

    if (header->rank.epoch != core_set(node->core)->epoch ||
        !waste_charge(&node->waste, author, wasted, header->time_ms))
        return;
    LOG_WARN("leader_wastes_ledger", F_STR("leader", node_name_of(node, author)),
             F_U64("height", header->height), F_U64("bytes", wasted->bytes));
    peer_forged(node, author);
}

static void end_first(struct node *node, const struct applied *applied)
{
    const struct executed *executed = applied->executed;
    struct commit_log *log = &node->log;
    struct commit_entry entry = log->running.entry;
    const struct wire_header header = entry.header;

    recovery_take_up(node);
    roster_refresh(node);
    note_executed(node, executed);
    struct wasted wasted = find_waste(node, &entry, applied);
    tell_clients(node, &entry, log->running.views, executed);
    MUST(log->n_rows < COMMIT_LOG_MAX);
    executed_row_init(&log->rows[log->n_rows++], &entry, log->running.views, executed);
    free(log->running.views);
    log->running.views = NULL;

    struct input input = {.kind = INPUT_EXECUTED, .from = VALIDATOR_NONE};
    input.executed.height = entry.height;
    input.executed.root = executed->state_root;
    commit_entry_release(&entry);
    act_input(node, &input);
    charge_leader(node, &header, &wasted);
}

void commit_execute_some(struct node *node)
{
    struct commit_log *log = &node->log;
    uint64_t start_us = clock_mono_us();

    if (log->running.views == NULL)
        begin_first(node);
    const struct applied *applied = replica_go_on(node->replica, EXECUTE_EVENTS);
    log->running.spent_us += clock_mono_us() - start_us;
    if (applied != NULL)
        end_first(node, applied);
}
