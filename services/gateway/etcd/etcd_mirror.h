/*
 * etcd_mirror - a confirmed copy of one caller's keys with their recent history, and waits for it.
 *
 * One confirmed list fills it, and one confirmed watch feeds it. It is only a cache: a caller whose
 * keys exceed gateway_mirror_memory has none, and is served from the validators.
 *
 * A read is linearizable if it first waits in etcd_mirror_sync. That asks the validators for their
 * revision after the read has arrived. All reads that wait share one question.
 */
#ifndef APM2_ETCD_MIRROR_H
#define APM2_ETCD_MIRROR_H

#include "services/libapm2/base/list.h"
#include "services/libapm2/engine/merge_rules.h"
#include "services/gateway/etcd/etcd_error.h"
#include "services/gateway/etcd/etcd_follower.h"

/* Zeroed, it is idle. Set the first two members. `done` never runs inside the functions below. */
struct etcd_wait {
    void (*done)(void *state, const struct etcd_error *error); /* NULL: no error */
    void *state;
    uint64_t revision; /* after a sync: no write that ended before it has a higher one */
    struct list_link link;
    struct timer deadline;
    bool is_refused;
};

/* Is told whenever the mirror has changed or gone. `notify` must not end any listener. */
struct etcd_listener {
    struct list_link link;
    void (*notify)(struct etcd_listener *listener);
};

/* Zeroed, it is off. */
struct etcd_mirror {
    bool is_ready;
    struct etcd_follower follower;
    struct list listeners;
    uint64_t bytes_max;

    struct pending fill;
    uint64_t patient_until_ms; /* waits are held back so long for the fill */
    uint64_t retry_ms;

    struct etcd_follower replay; /* see etcd_mirror_deepen */
    uint64_t listed_at, replay_until_ms;
    /* A wait passes through these lists. */
    struct list unasked, asked, behind, due;
    struct pending probe;
    struct merge_line crowd; /* a probe waits briefly for the readers of the last one */
    uint64_t unasked_ms;     /* since when the first of `unasked` waits */
    uint64_t probed_at;      /* the mirror's revision when the probe began */
    struct etcd_error refusal;
    uint64_t told_revision; /* to the listeners */
    uint64_t lacking;       /* the revision for which `hurry` is set */
    bool has_news, has_waited;
    struct timer turn, hurry, tidy, gather;
};

/* For each request. Begins to fill the mirror, unless it is there or has failed lately. */
void etcd_mirror_use(struct etcd_mirror *mirror, struct caller *caller, uint64_t bytes_max);
/* For a read below the floor. Once after a fill, the mirror tries for a short time to get the
 * earlier history from the ledger. True: that is under way, so look again later. */
bool etcd_mirror_deepen(struct etcd_mirror *mirror);
/* No wait and no listener is left. */
void etcd_mirror_close(struct etcd_mirror *mirror);

/* Both also end if there is no mirror, so look at `is_ready` afterwards. */
void etcd_mirror_sync(struct etcd_mirror *mirror, struct etcd_wait *wait, uint64_t timeout_ms);
/* `revision` is as for etcd_follower_has. With 0 it waits only for a fill. */
void etcd_mirror_await(struct etcd_mirror *mirror, struct etcd_wait *wait, uint64_t revision,
                       uint64_t timeout_ms);
void etcd_wait_cancel(struct etcd_wait *wait);

static inline bool etcd_wait_is_idle(const struct etcd_wait *wait)
{
    return wait->link.list == NULL;
}

/* The object ETCD_COMPACTED_NAME. Both are 0 if there is none, or no mirror. */
struct etcd_compaction {
    uint64_t revision; /* reads and watches below it are refused */
    uint64_t written_at;
};

struct etcd_compaction etcd_mirror_compaction(const struct etcd_mirror *mirror);

#endif
