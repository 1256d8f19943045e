#include "services/consensus/commit/commit_log.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/consensus/commit/kept_outcomes.h"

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
    return nullptr;
}

struct commit_entry *commit_log_find_id(const struct commit_log *log, const struct hash *id)
{
    for (uint32_t i = 0; i < log->n; i++)
        if (hash_eq(&commit_log_at(log, i)->id, id))
            return commit_log_at(log, i);
    return nullptr;
}

uint64_t commit_entry_bytes(const struct commit_entry *entry)
{
    uint64_t bytes = entry->proposal_size;

    for (uint32_t i = 0; i < entry->n_bundles; i++)
        bytes += entry->bodies[i] != nullptr ? entry->bodies[i]->size : 0;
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
    if (log->running.views != nullptr)
        commit_entry_release(&log->running.entry);
    kept_outcomes_release(log);
    free(log->running.views);
    free(log->entries);
    free(log->rows);
    *log = (struct commit_log){.n = 0};
}

bool commit_log_will_execute(const struct commit_log *log, const struct hash *bundle,
                             uint32_t n_blocks)
{
    size_t index;

    for (uint32_t i = 0; i < log->n && i < n_blocks; i++)
        if (block_ids_find(commit_log_at(log, i)->ids, bundle, &index))
            return true;
    return log->running.views != nullptr && block_ids_find(log->running.entry.ids, bundle, &index);
}

uint64_t commit_log_rows_bytes(const struct commit_log *log)
{
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < log->n_rows; i++)
        bytes += log->rows[i].row.outcomes.size;
    return bytes;
}

uint64_t commit_log_unwritten_bytes(const struct commit_log *log)
{
    return log->bytes + commit_log_rows_bytes(log);
}

/* DURABILITY 7: clients are told when a block is executed, so it is durable by then. */
bool commit_log_can_execute(const struct commit_log *log)
{
    const struct commit_entry *entry = commit_log_at(log, 0);

    if (log->running.views != nullptr)
        return true;
    return log->n > 0 && log->n_rows < COMMIT_LOG_MAX && entry->n_missing == 0 && entry->is_stored;
}
