/* The way of a committed block: fetch bodies, store, execute (commit_execute.c), write rows. */
#include "services/consensus/node.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* The shortest time between two transactions of rows, unless somebody waits for them: many rows
 * cost as little as one. */
#define ROWS_PACE_MS 100u
/* So many go at once, however, so that they are written before votes have to wait for them. */
#define ROWS_PACE_BLOCKS (UNRECORDED_BLOCKS_MAX / 2)
/* Of executing in one turn, so that votes do not wait for a large block, nor answers for a node far
 * behind. */
#define EXECUTE_MS 2u
/* How long a committed block's bodies may be under way: over a long line that takes longer. */
#define FETCH_AFTER_MS 100u
#define FETCH_AFTER_ROUND_TRIPS 10u

void commit_log_init(struct commit_log *log)
{
    log->entries = mem_new(COMMIT_LOG_MAX, sizeof(*log->entries));
    log->rows = mem_new(COMMIT_LOG_MAX, sizeof(*log->rows));
}

struct commit_entry *commit_log_find(const struct commit_log *log, uint64_t height)
{
    for (uint32_t i = 0; i < log->n; i++)
        if (commit_log_at(log, i)->height == height)
            return commit_log_at(log, i);
    return NULL;
}

struct commit_entry *commit_log_find_id(const struct commit_log *log, const struct hash *id)
{
    for (uint32_t i = 0; i < log->n; i++)
        if (hash_eq(&commit_log_at(log, i)->id, id))
            return commit_log_at(log, i);
    return NULL;
}

uint64_t commit_entry_bytes(const struct commit_entry *entry)
{
    uint64_t bytes = entry->proposal_size;

    for (uint32_t i = 0; i < entry->n_bundles; i++)
        bytes += entry->bodies[i] != NULL ? entry->bodies[i]->size : 0;
    return bytes;
}

void commit_entry_release(struct commit_entry *entry)
{
    for (uint32_t i = 0; i < entry->n_bundles; i++)
        body_unref(&entry->bodies[i]);
    free(entry->bodies);
    free(entry->proposal);
    free(entry->proof);
    *entry = (struct commit_entry){.height = 0};
}

void commit_log_release(struct commit_log *log)
{
    for (uint32_t i = 0; i < log->n; i++)
        commit_entry_release(commit_log_at(log, i));
    for (uint32_t i = 0; i < log->n_rows; i++)
        executed_row_release(&log->rows[i]);
    if (log->running.views != NULL)
        commit_entry_release(&log->running.entry);
    free(log->running.views);
    free(log->entries);
    free(log->rows);
    *log = (struct commit_log){.n = 0};
}

static struct hash id_at(struct span ids, uint32_t i)
{
    struct hash id;

    memcpy(&id, ids.data + i * sizeof(id), sizeof(id));
    return id;
}

bool commit_log_will_execute(const struct commit_log *log, const struct hash *bundle,
                             uint32_t n_blocks)
{
    size_t index;

    for (uint32_t i = 0; i < log->n && i < n_blocks; i++)
        if (block_ids_find(commit_log_at(log, i)->ids, bundle, &index))
            return true;
    return log->running.views != NULL && block_ids_find(log->running.entry.ids, bundle, &index);
}

/* Takes a reference to every body before the mempool lets go of it. */
static void keep_bodies(struct node *node, struct commit_entry *entry)
{
    entry->bodies = mem_new(entry->n_bundles + 1, sizeof(struct body *));
    for (uint32_t i = 0; i < entry->n_bundles; i++) {
        struct hash id = id_at(entry->ids, i);
        struct body *body = mempool_body(node->mempool, &id);
        if (body != NULL)
            entry->bodies[i] = body_ref(body);
        else
            entry->n_missing++;
    }
}

static void keep_proof(struct commit_entry *entry, const struct commit_proof *proof)
{
    uint8_t bytes[QC_BYTES_MAX];

    if (proof == NULL)
        return;
    entry->proof_size = commit_proof_encode(proof, bytes, sizeof(bytes));
    MUST(entry->proof_size > 0);
    entry->proof = mem_new(1, entry->proof_size);
    memcpy(entry->proof, bytes, entry->proof_size);
}

static struct commit_entry entry_of_pooled(struct node *node, struct pooled_block *block)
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

    block->proposal = NULL; /* moved, ids with it */
    keep_bodies(node, &entry);
    pooled_block_release(block);
    return entry;
}

/* A block of a peer's range: copied out of the message with its bodies, if it has them. */
static struct commit_entry entry_of_staged(struct node *node, const struct staged_block *staged)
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
        keep_bodies(node, &entry);
        return entry;
    }
    entry.bodies = mem_new(staged->n_bundles + 1, sizeof(struct body *));
    for (uint32_t i = 0; blobs_next(&staged->bundles, &cursor, &bytes); i++)
        entry.bodies[i] = body_new(bytes);
    return entry;
}

/* The core commits only blocks it was given: pooled, or staged for a range. The log has
 * room, because a node this far behind takes no more (peer.c, sync.c). */
void commit_append(struct node *node, const struct action *action)
{
    struct pooled_block *pooled = block_pool_find(&node->pool, &action->commit.block);
    const struct staged_block *staged = sync_staged(node, &action->commit.block);

    MUST((pooled != NULL || staged != NULL) && node->log.n < COMMIT_LOG_MAX);
    uint64_t proposed_us = pooled != NULL && staged == NULL ? pooled->seen_us : 0;
    struct commit_entry *entry = commit_log_at(&node->log, node->log.n++);
    if (staged != NULL) {
        *entry = entry_of_staged(node, staged);
        if (pooled != NULL) {
            entry->is_stored = pooled->is_stored;
            pooled_block_release(pooled);
        }
    } else {
        *entry = entry_of_pooled(node, pooled);
    }
    entry->committed_ms = clock_mono_ms();
    node->log.bytes += commit_entry_bytes(entry);
    keep_proof(entry, action->commit.proof);
    votes_committed(node, &entry->header, action->commit.proof);
    mempool_commit(node->mempool, &entry->id, (const struct hash *)entry->ids.data,
                   entry->n_bundles);
    metric_add(node->env->metrics, METRIC_proposals_total, LABEL_committed, 1);
    if (proposed_us != 0)
        metric_observe(node->env->metrics, METRIC_finalization_latency,
                       (double)(clock_mono_us() - proposed_us) / 1e6);
}

static void put_body(struct node *node, struct commit_entry *entry, uint32_t i, struct span bytes)
{
    entry->bodies[i] = body_new(bytes);
    entry->n_missing--;
    node->log.bytes += bytes.size;
}

void commit_fill(struct node *node, struct commit_entry *entry, const struct blobs *bundles)
{
    size_t cursor = 0;
    struct span bytes;

    if (bundles->n != entry->n_bundles)
        return;
    for (uint32_t i = 0; i < entry->n_bundles && blobs_next(bundles, &cursor, &bytes); i++) {
        struct bundle_view view;
        struct hash id = id_at(entry->ids, i);
        if (entry->bodies[i] != NULL ||
            bundle_parse(bytes, &node->genesis->chain, &view) != BUNDLE_OK ||
            !hash_eq(&view.id, &id))
            continue;
        put_body(node, entry, i, bytes);
    }
}

void commit_take(struct node *node, const struct hash *bundle, struct span bytes)
{
    for (uint32_t i = 0; i < node->log.n; i++) {
        struct commit_entry *entry = commit_log_at(&node->log, i);
        for (uint32_t j = 0; j < entry->n_bundles && entry->n_missing > 0; j++) {
            struct hash id = id_at(entry->ids, j);
            if (entry->bodies[j] == NULL && hash_eq(&id, bundle))
                put_body(node, entry, j, bytes);
        }
    }
}

/* Bodies that peers have dropped since can only come as part of the committed block. */
static void fetch_bodies(struct node *node, const struct commit_entry *entry, uint64_t now_ms)
{
    uint64_t nearest_ms = peer_watch_nearest_ms(&node->watch, node->members->n);

    if (now_ms >= entry->committed_ms + FETCH_AFTER_MS + FETCH_AFTER_ROUND_TRIPS * nearest_ms)
        sync_begin(node, VALIDATOR_NONE, 0);
}

static void store_blocks(struct node *node)
{
    for (uint32_t i = 0; i < node->log.n; i++) {
        struct commit_entry *entry = commit_log_at(&node->log, i);
        if (entry->is_stored || entry->n_missing > 0 || entry->is_storing)
            continue;
        if (node->persister.n_queued >= PERSIST_JOBS_MAX / 2)
            return;
        entry->is_storing = true;
        persist_block(node, &entry->id);
    }
}

static uint64_t rows_bytes(const struct commit_log *log)
{
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < log->n_rows; i++)
        bytes += log->rows[i].row.outcomes.size;
    return bytes;
}

uint64_t commit_log_unwritten_bytes(const struct commit_log *log)
{
    return log->bytes + rows_bytes(log);
}

static bool is_paced(const struct node *node, uint64_t now_ms)
{
    return node->log.n_rows >= ROWS_PACE_BLOCKS || rows_bytes(&node->log) >= ROWS_BATCH_BYTES ||
           node->reads.from_store.n > 0 || now_ms >= node->log.rows_sent_ms + ROWS_PACE_MS;
}

static void give_rows(struct node *node, uint64_t now_ms)
{
    struct store_commit_row rows[ROWS_BATCH];
    uint32_t n = commit_log_rows_due(&node->log);

    if (n == 0 || !epochs_may_store(node, node->log.rows[n - 1].row.height))
        return;
    for (uint32_t i = 0; i < n; i++)
        rows[i] = node->log.rows[i].row;
    node->log.rows_sent_ms = now_ms;
    node->log.n_rows_sent = n;
    store_commit(node->store, rows, n);
}

static void send_rows(struct node *node, uint64_t now_ms)
{
    if (node->log.n_rows > 0 && node->log.n_rows_sent == 0 && store_can_commit(node->store) &&
        is_paced(node, now_ms))
        give_rows(node, now_ms);
}

void commit_on_rows(struct node *node, uint64_t height)
{
    uint32_t n = node->log.n_rows_sent;

    MUST(n > 0 && node->log.rows[n - 1].row.height == height);
    for (uint32_t i = 0; i < n; i++) {
        struct span ids = node->log.rows[i].row.bundles;
        mempool_forget(node->mempool, (const struct hash *)ids.data,
                       (uint32_t)(ids.size / sizeof(struct hash)));
        executed_row_release(&node->log.rows[i]);
    }
    node->log.recorded_height = height;
    node->log.n_rows -= n;
    node->log.n_rows_sent = 0;
    memmove(node->log.rows, node->log.rows + n, node->log.n_rows * sizeof(node->log.rows[0]));
}

void commit_turn(struct node *node, uint64_t now_ms)
{
    const struct commit_log *log = &node->log;
    uint64_t until_ms = clock_mono_ms() + EXECUTE_MS;

    store_blocks(node);
    if (commit_log_lacks_bodies(log))
        fetch_bodies(node, commit_log_at(log, 0), now_ms);
    while (commit_can_execute(log) && clock_mono_ms() <= until_ms)
        commit_execute_some(node);
    send_rows(node, now_ms);
}

uint64_t commit_deadline(const struct node *node)
{
    bool waits = node->log.n_rows_sent == 0 && commit_log_rows_due(&node->log) > 0;

    if (commit_can_execute(&node->log))
        return 0; /* at once: the last turn used up its time */
    return waits ? node->log.rows_sent_ms + ROWS_PACE_MS : CLOCK_NEVER;
}
