#include "services/consensus/commit/committer.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "services/consensus/replica/replica_host.h"
#include "services/consensus/commit/kept_outcomes.h"

/* ---- blocks and their bodies ---- */

/* Takes a reference to every body before the mempool lets go of it. */
static void keep_bodies(struct committer *committer, struct commit_entry *entry)
{
    entry->bodies = mem_new(entry->n_bundles + 1, sizeof(struct body *));
    for (uint32_t i = 0; i < entry->n_bundles; i++) {
        struct hash id = hashes_at(entry->ids, i);
        struct body *body = mempool_body(committer->mempool, &id);
        if (body != nullptr)
            entry->bodies[i] = body_ref(body);
        else
            entry->n_missing++;
    }
}

static void keep_proof(struct commit_entry *entry, const struct commit_proof *proof)
{
    UNCLEARED uint8_t bytes[QC_BYTES_MAX];

    if (proof == nullptr)
        return;
    entry->proof_size = commit_proof_encode(proof, bytes, sizeof(bytes));
    MUST(entry->proof_size > 0);
    entry->proof = mem_new(1, entry->proof_size);
    memcpy(entry->proof, bytes, entry->proof_size);
}

static struct commit_entry entry_of_pooled(struct committer *committer, struct pooled_block *block)
{
    struct commit_entry entry = {
        .id = block->id,
        .header = block->header,
        .height = block->header.height,
        .proposal = block->proposal,
        .proposal_size = block->proposal_size,
        .ids = block->ids,
        .n_bundles = block->n_bundles,
        .is_stored = block->is_stored,
    };

    block->proposal = nullptr; /* moved, ids with it */
    keep_bodies(committer, &entry);
    pooled_block_release(block);
    return entry;
}

/* A block of a peer's range: copied out of the message with its bodies, if it has them. */
static struct commit_entry entry_of_staged(struct committer *committer,
                                           const struct staged_block *staged)
{
    struct commit_entry entry = {
        .id = staged->id,
        .header = staged->header,
        .height = staged->header.height,
        .proposal = mem_new(1, staged->proposal.size),
        .proposal_size = staged->proposal.size,
        .n_bundles = staged->n_bundles,
    };
    size_t cursor = 0;
    struct span bytes;

    memcpy(entry.proposal, staged->proposal.data, staged->proposal.size);
    entry.ids =
        span_of(entry.proposal + (staged->ids.data - staged->proposal.data), staged->ids.size);
    if (staged->bundles.n < staged->n_bundles) {
        keep_bodies(committer, &entry);
        return entry;
    }
    entry.bodies = mem_new(staged->n_bundles + 1, sizeof(struct body *));
    for (uint32_t i = 0; blobs_next(&staged->bundles, &cursor, &bytes); i++)
        entry.bodies[i] = body_new(bytes);
    return entry;
}

/* The core commits only blocks it was given: pooled, or staged for a range. The log has
 * room, because a node this far behind takes no more (commit_log_is_busy). */
const struct commit_entry *commit_append(struct committer *committer, const struct action *action,
                                         const struct staged_block *staged)
{
    struct pooled_block *pooled = block_pool_find(committer->pool, &action->commit.block);

    MUST((pooled != nullptr || staged != nullptr) && committer->log->n < COMMIT_LOG_MAX);
    uint64_t proposed_us = pooled != nullptr && staged == nullptr ? pooled->seen_us : 0;
    struct commit_entry *entry = commit_log_at(committer->log, committer->log->n++);
    if (staged != nullptr) {
        *entry = entry_of_staged(committer, staged);
        if (pooled != nullptr) {
            entry->is_stored = pooled->is_stored;
            pooled_block_release(pooled);
        }
    } else {
        *entry = entry_of_pooled(committer, pooled);
    }
    entry->committed_ms = clock_mono_ms();
    committer->log->bytes += commit_entry_bytes(entry);
    keep_proof(entry, action->commit.proof);
    mempool_commit(committer->mempool, &entry->id, (const struct hash *)entry->ids.data,
                   entry->n_bundles);
    metric_add(committer->metrics, METRIC_proposals_total, LABEL_committed, 1);
    if (proposed_us != 0)
        metric_observe(committer->metrics, METRIC_finalization_latency,
                       (double)(clock_mono_us() - proposed_us) / 1e6);
    return entry;
}

static void put_body(struct committer *committer, struct commit_entry *entry, uint32_t i,
                     struct span bytes)
{
    entry->bodies[i] = body_new(bytes);
    entry->n_missing--;
    committer->log->bytes += bytes.size;
}

void commit_fill(struct committer *committer, const struct staged_block *staged)
{
    struct commit_entry *entry = commit_log_find(committer->log, staged->header.height);
    const struct blobs *bundles = &staged->bundles;
    size_t cursor = 0;
    struct span bytes;

    if (entry == nullptr || !hash_eq(&entry->id, &staged->id) || bundles->n != entry->n_bundles)
        return;
    for (uint32_t i = 0; i < entry->n_bundles && blobs_next(bundles, &cursor, &bytes); i++) {
        struct bundle_view view;
        struct hash id = hashes_at(entry->ids, i);
        if (entry->bodies[i] != nullptr ||
            bundle_parse(bytes, &committer->roster->genesis->chain, &view) != BUNDLE_OK ||
            !hash_eq(&view.id, &id))
            continue;
        put_body(committer, entry, i, bytes);
    }
}

void commit_take(struct committer *committer, const struct hash *bundle, struct span bytes)
{
    for (uint32_t i = 0; i < committer->log->n; i++) {
        struct commit_entry *entry = commit_log_at(committer->log, i);
        for (uint32_t j = 0; j < entry->n_bundles && entry->n_missing > 0; j++) {
            struct hash id = hashes_at(entry->ids, j);
            if (entry->bodies[j] == nullptr && hash_eq(&id, bundle))
                put_body(committer, entry, j, bytes);
        }
    }
}

void commit_store_blocks(struct committer *committer)
{
    for (uint32_t i = 0; i < committer->log->n; i++) {
        struct commit_entry *entry = commit_log_at(committer->log, i);
        if (entry->is_stored || entry->n_missing > 0 || entry->is_storing)
            continue;
        if (committer->persister->n_queued >= PERSIST_JOBS_MAX / 2)
            return;
        entry->is_storing = true;
        persist_block(committer->persister, &entry->id);
    }
}

/* ---- execution ---- */

/* Of a part: a millisecond's work or two. */
constexpr unsigned EXECUTE_EVENTS = 100;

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

static void begin_first(struct committer *committer)
{
    struct commit_log *log = committer->log;
    struct commit_entry *entry = &log->running.entry;

    *entry = *commit_log_at(log, 0);
    log->first = (log->first + 1) % COMMIT_LOG_MAX;
    log->n--;
    log->bytes -= commit_entry_bytes(entry);
    log->running.views = mem_new(entry->n_bundles + 1, sizeof(*log->running.views));
    log->running.bytes = reopen_bodies(entry, log->running.views);
    log->running.spent_us = 0;
    const struct replica_block block = replica_host_block(
        &entry->header, log->running.views, entry->n_bundles, driver_now_ms(committer->driver));
    replica_begin(committer->replica, &block);
}

static void note_executed(struct committer *committer, const struct executed *executed)
{
    const struct commit_log *log = committer->log;
    struct metrics *metrics = committer->metrics;

    committer->log->executed_bytes += log->running.entry.proposal_size + log->running.bytes;
    metric_observe(metrics, METRIC_execute, (double)log->running.spent_us / 1e6);
    /* An empty block only carries the time or a certificate, and would hide the payloads' sizes. */
    if (log->running.entry.n_bundles > 0) {
        metric_observe(metrics, METRIC_block_bytes, (double)log->running.bytes);
        metric_observe(metrics, METRIC_block_bundles, log->running.entry.n_bundles);
    }
    metric_add(metrics, METRIC_events_total, LABEL_applied, executed->n_applied);
    metric_add(metrics, METRIC_events_total, LABEL_rejected, executed->n_rejected);
}

/* A bundle is waste only if this node refused it on arrival and execution confirms that. A node
 * that lags refuses good bundles, and execution may reject a bundle that every node took. */
static bool is_waste(const struct committer *committer, const struct body *body,
                     const struct key *signer, uint8_t code)
{
    struct actor_view actor;

    if (!body->was_refused)
        return false;
    /* The code does not tell: with a used nonce it is REPLAYED, also for an unknown key. */
    bool is_actor = authority_find_actor(replica_authority(committer->replica), signer, &actor) &&
                    !actor.is_rotated;
    return (!is_actor && code != OUTCOME_APPLIED) ||
           debts_exceed(replica_debts(committer->replica), signer, DEBT_LIMIT_PEER,
                        clock_mono_ms());
}

static struct wasted find_waste(struct committer *committer, const struct commit_entry *entry,
                                const struct applied *applied)
{
    const struct bundle_view *bundles = committer->log->running.views;
    struct wasted wasted = {applied->repeats.bundles, applied->repeats.bytes};
    const uint8_t *code = applied->executed->codes.data;

    for (uint32_t i = 0; i < entry->n_bundles; code += bundles[i++].events.n) {
        if (!is_waste(committer, entry->bodies[i], &bundles[i].body.actor, *code))
            continue;
        wasted.n_bundles++;
        wasted.bytes += entry->bodies[i]->size;
    }
    return wasted;
}

static void charge_leader(struct committer *committer, const struct wire_header *header,
                          const struct wasted *wasted)
{
    uint32_t author = (uint32_t)header->author;

    if (header->rank.epoch != core_set(committer->driver->core)->epoch ||
        !waste_charge(&committer->waste, author, wasted, header->time_ms))
        return;
    LOG_WARN("leader_wastes_ledger", F_STR("leader", roster_name_of(committer->roster, author)),
             F_U64("height", header->height), F_U64("bytes", wasted->bytes));
    peers_forged(committer->peers, author);
}

const struct commit_running *commit_execute_some(struct committer *committer)
{
    struct commit_running *running = &committer->log->running;
    uint64_t start_us = clock_mono_us();

    if (running->views == nullptr)
        begin_first(committer);
    running->applied = replica_go_on(committer->replica, EXECUTE_EVENTS);
    running->spent_us += clock_mono_us() - start_us;
    return running->applied != nullptr ? running : nullptr;
}

/* Each point has an anchor, so that the floor can always move up to the base. */
static void add_anchor_if_due(struct committer *committer, struct executed_row *row)
{
    const uint64_t stretch = replica_work(committer->replica) / ANCHOR_WORK;

    if (committer->log->running.applied->is_point || stretch != committer->anchored_stretch)
        executed_row_add_anchor(row, replica_ledger(committer->replica));
    committer->anchored_stretch = stretch;
}

void commit_end_block(struct committer *committer)
{
    struct commit_log *log = committer->log;
    struct commit_entry entry = log->running.entry;
    const struct wire_header header = entry.header;
    const struct executed *executed = log->running.applied->executed;

    note_executed(committer, executed);
    struct wasted wasted = find_waste(committer, &entry, log->running.applied);
    MUST(log->n_rows < COMMIT_LOG_MAX);
    executed_row_init(&log->rows[log->n_rows++], &entry, log->running.views, executed);
    add_anchor_if_due(committer, &log->rows[log->n_rows - 1]);
    rows_pace_note_block(&committer->pace, clock_mono_ms());
    free(log->running.views);
    log->running.views = nullptr;

    struct input input = {.kind = INPUT_EXECUTED, .from = VALIDATOR_NONE};
    input.executed.height = entry.height;
    input.executed.root = executed->state_root;
    input.executed.rewinds = authority_rewinds(replica_authority(committer->replica));
    commit_entry_release(&entry);
    driver_input(committer->driver, &input);
    charge_leader(committer, &header, &wasted);
}

/* ---- rows ---- */

void commit_start(struct committer *committer, uint64_t recorded_height)
{
    committer->log->recorded_height = recorded_height;
}

static uint64_t rows_due_ms(const struct committer *committer)
{
    return rows_pace_due_ms(&committer->pace, committer->log->n_rows, UNRECORDED_BLOCKS_MAX);
}

uint64_t commit_rows_due(const struct committer *committer, bool is_awaited, uint64_t now_ms)
{
    const struct commit_log *log = committer->log;

    if (log->n_rows == 0 || log->n_rows_sent > 0 || !store_can_commit(committer->store))
        return 0;
    bool is_time = is_awaited || commit_log_rows_bytes(log) >= ROWS_BATCH_BYTES ||
                   now_ms >= rows_due_ms(committer);
    uint32_t n = is_time ? commit_log_rows_due(log) : 0;
    return n > 0 ? log->rows[n - 1].row.height : 0;
}

void commit_send_rows(struct committer *committer, uint64_t now_ms)
{
    UNCLEARED struct store_commit_row rows[ROWS_BATCH];
    uint32_t n = commit_log_rows_due(committer->log);

    for (uint32_t i = 0; i < n; i++)
        rows[i] = committer->log->rows[i].row;
    committer->pace.sent_ms = now_ms;
    committer->log->n_rows_sent = n;
    store_commit(committer->store, rows, n);
}

void commit_on_rows(struct committer *committer, uint64_t height)
{
    uint32_t n = committer->log->n_rows_sent;

    MUST(n > 0 && committer->log->rows[n - 1].row.height == height);
    for (uint32_t i = 0; i < n; i++) {
        struct span ids = committer->log->rows[i].row.bundles;
        mempool_forget(committer->mempool, (const struct hash *)ids.data,
                       (uint32_t)(ids.size / sizeof(struct hash)));
        kept_outcomes_add(committer->log, &committer->log->rows[i], clock_mono_ms());
    }
    committer->log->recorded_height = height;
    committer->log->n_rows -= n;
    committer->pace.n_meanwhile = committer->log->n_rows;
    committer->log->n_rows_sent = 0;
    memmove(committer->log->rows, committer->log->rows + n,
            committer->log->n_rows * sizeof(committer->log->rows[0]));
}

uint64_t commit_deadline(const struct committer *committer)
{
    bool waits = committer->log->n_rows_sent == 0 && commit_log_rows_due(committer->log) > 0;

    if (commit_log_can_execute(committer->log))
        return 0; /* at once: the last turn used up its time */
    return waits ? rows_due_ms(committer) : CLOCK_NEVER;
}
