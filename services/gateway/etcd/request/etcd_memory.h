/*
 * etcd_memory - what the etcd API remembers of one caller between requests.
 *
 * A handler gets it from exchange_caller_state. All of it may be lost or out of date, so another
 * gateway can take over at any time.
 */
#ifndef APM2_GATEWAY_ETCD_MEMORY_H
#define APM2_GATEWAY_ETCD_MEMORY_H

#include "common/pure/base/list.h"
#include "common/pure/governance/limit.h"
#include "services/gateway/etcd/plan/etcd_large_writes.h"
#include "services/gateway/etcd/mirror/etcd_survey.h"
#include "services/gateway/etcd/hub/etcd_replay.h"
#include "services/gateway/server/caller.h"

/* What a caller's cursors share. See etcd_cursor.c. */
struct etcd_cursors {
    struct etcd_listener listener;
    struct etcd_hub hub; /* of the mirror */
    struct etcd_replay replay;
    struct list on_ledger; /* cursors that follow the ledger by themselves */
    struct list queued;    /* for a place among those */
    struct list postponed; /* until the mirror has loaded */
    uint32_t n_on_ledger;
    size_t n_replayed_bytes; /* in their stores */
    uint64_t synced;         /* the revision of a recent sync */
    bool was_ready, was_loading;
    struct timer turn;
};

struct etcd_memory {
    /* The newest that was seen. Answers about leases carry it, as etcd's carry their member's. */
    uint64_t revision;
    uint32_t n_large; /* requests under way that may read much */
    uint32_t n_old_ranges;
    uint64_t failed_old_range,
        failed_old_range_ms; /* the revision of the last one that gave up, and when */
    struct etcd_cursors cursors;
    void *renewals;         /* a tree of tsearch; see etcd_keep_alive.c */
    size_t n_refused_bytes; /* of the write that has raised NOSPACE; 0: none has */
    uint32_t n_refused_keys;
    struct etcd_large_writes large_writes;
    struct etcd_mirror mirror;
    struct etcd_survey survey;
    struct etcd_lease *leases; /* see etcd_grant.c */
    struct list withdrawals;   /* of waiters for a lock that have hung up */
};

/* For tsearch, on structs that begin with an ID that a client has chosen. */
static inline int etcd_id_order(const void *a, const void *b)
{
    return (*(const int64_t *)a > *(const int64_t *)b) -
           (*(const int64_t *)a < *(const int64_t *)b);
}

static inline void etcd_memory_see(struct etcd_memory *memory, uint64_t revision)
{
    memory->revision = revision > memory->revision ? revision : memory->revision;
}

/* A refused write no longer counts once there is room for it. etcd has no alarm for a lack
 * of memory, so an outgrown mirror raises NOSPACE too. */
static inline bool etcd_memory_has_alarm(const struct etcd_memory *memory)
{
    const struct etcd_survey *survey = &memory->survey;
    const bool has_room =
        survey->knows_left && survey->left.n_keys >= memory->n_refused_keys &&
        survey->left.n_bytes >=
            memory->n_refused_bytes + (uint64_t)memory->n_refused_keys * OBJECT_CELL_BYTES;

    return (memory->n_refused_bytes != 0 && !has_room) || etcd_survey_finds_full(survey) ||
           memory->mirror.is_outgrown;
}

#endif
