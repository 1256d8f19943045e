/*
 * history - the one true ledger, with the state of the model (tests/oracle) after each block.
 *
 * The first node that executes a block adds it, and the model has to agree with that node's
 * outcomes, records and state. Every later execution has to give the same root. The records and
 * changes here are the model's. Only the first block of a recovery may take the place of others.
 */
#ifndef APM2_WHOLE_HISTORY_H
#define APM2_WHOLE_HISTORY_H

#include "tests/oracle/model/model.h"
#include "tests/whole/system/job.h"

#define HISTORY_MAX 400000u
/* Each value below this prefix is written only once. */
#define PLAIN_PREFIX "o/"

/* Namespaces have the model's numbers. LAB is for random events, in runs that have them. */
enum { KERNEL, LAB, SPACES_MAX = 4 };

struct past_block {
    struct hash id, root;
    uint64_t time_ms;
    const struct model *model;
    uint64_t executed_us; /* for the first time */
};

struct past_record {
    uint64_t height;
    const struct model_record *is;
};

struct past_change {
    const struct model_change *is;
    const char *name;
    uint64_t executed_us;
    uint64_t promised_until_us; /* a grant's holder was told that nobody else gets it before */
};

struct past_space {
    uint64_t n_records, n_changes;
    struct past_record records[HISTORY_MAX];
    struct past_change changes[HISTORY_MAX]; /* in the order in which a watch has to tell them */
};

extern struct history {
    uint64_t height, epoch;
    uint64_t cut_revision; /* the highest of any block that a recovery has cut */
    uint64_t n_bytes;      /* of all bundles */
    uint64_t lead_ms;      /* the most that the time of a block was ahead of the true time */
    uint64_t n_applied[EVENT_NONE + 1]; /* in all namespaces; steps count as EVENT_NONE */
    struct past_block blocks[HISTORY_MAX];
    struct past_space of[SPACES_MAX];
} history;

/* From the run's genesis. */
void history_begin(void);

static inline const struct model *history_model(void)
{
    return history.blocks[history.height].model;
}

static inline uint64_t history_count_records(uint32_t space, uint64_t height)
{
    return history.blocks[height].model->spaces.at[space].n_records;
}

/* The revision of the namespace after this block. */
static inline uint64_t history_revision_at(uint32_t space, uint64_t height)
{
    return history.blocks[height].model->token_offset + history_count_records(space, height);
}

/* The revision of a change in this record. For the next record, as if tokens did not jump. */
uint64_t history_revision_of_record(uint32_t space, uint64_t seq);

/* nullptr: this record grants no lease. */
struct past_change *history_grant(uint32_t space, uint64_t token);
/* Writes the outcomes that the bundle got in its first block, and returns its first record there.
 * nullptr: no block has it. */
const struct past_record *history_bundle(uint32_t space, const struct hash *id,
                                         uint8_t ret_codes[BUNDLE_EVENTS_MAX], uint32_t *ret_n);

/* The revision at which this value was put below PLAIN_PREFIX, or 0. */
uint64_t history_revision_of(const char *value);
/* Its writer was told that it has not taken effect, and never will. */
void history_forbid(const char *value);

static inline bool has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

#endif
