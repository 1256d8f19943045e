/*
 * etcd_mirror - a confirmed copy of one caller's keys with their recent history, and waits for it.
 *
 * Confirmed lists fill it, and one confirmed watch updates it. It is only a cache: while it loads,
 * or if the keys do not fit (etcd_mirrors.h), the caller is served from the validators.
 *
 * A read is linearizable if it first waits in etcd_mirror_sync. That asks the validators for their
 * revision after the read has arrived. All reads that wait share one question.
 */
#ifndef APM2_ETCD_MIRROR_H
#define APM2_ETCD_MIRROR_H

#include "common/pure/base/list.h"
#include "common/pure/base/merge_line.h"
#include "services/gateway/etcd/message/etcd_error.h"
#include "services/gateway/etcd/mirror/etcd_budget.h"
#include "services/gateway/etcd/mirror/etcd_load.h"
#include "services/gateway/etcd/mirror/etcd_past.h"

/* Zeroed, it is idle. Set the first two members. `done` never runs inside the functions below. */
struct etcd_wait {
    void (*done)(void *state, const struct etcd_error *error); /* nullptr: no error */
    void *state;
    bool needs_leader; /* it ends with ETCD_NO_LEADER once there is none */
    uint64_t revision; /* after a sync: no write that ended before it has a higher one */
    struct list_link link;
    struct timer deadline;
    const struct etcd_error *error;
};

/* Is told whenever the mirror has changed or gone. `notify` must not end any listener. */
struct etcd_listener {
    struct list_link link;
    void (*notify)(struct etcd_listener *listener);
};

/* Keeps the mirror and its history for a write that will take its answer from them. */
struct etcd_pin {
    struct list_link link;
    uint64_t revision;
};

/* A caller that is added while the gateway runs gets longer, because all gateways load it at once.
 */
#define ETCD_SHORT_LOAD_MS 500u
#define ETCD_NEW_CALLER_LOAD_MS 2000u

/* Zeroed, it is off. */
struct etcd_mirror {
    bool is_ready;
    bool is_outgrown;        /* it stays ready only until its last pin is gone */
    uint64_t n_needed_bytes; /* about what its keys took when they last did not fit */
    bool is_refused;         /* by the validators, as for a caller that has expired */
    struct etcd_follower follower;
    struct list listeners, pins;
    uint64_t probed_compaction; /* as the last sync has read it */
    uint64_t kept_compaction;   /* the highest that this gateway has answered for, stored or not */
    uint64_t expected_ms;       /* a short load is over by then, and is worth waiting for */

    /* Set by etcd_mirrors.c. */
    struct list_link link;
    uint64_t bytes_max;
    bool has_loaded;
    void (*has_grown)(void *state);
    void *state;

    struct etcd_load load;
    struct etcd_past past;
    uint64_t dropped_ms, pause_ms; /* before the next load */
    bool was_loading;              /* when the listeners were last told */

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
    struct timer turn, hurry, gather;
};

/* A few times a second. Begins a load that is due, and forgets old history. */
void etcd_mirror_tend(struct etcd_mirror *mirror);
/* For each request. A mirror that was refused tries again sooner. */
void etcd_mirror_use(struct etcd_mirror *mirror);
/* Its keys or their recent history will come, so what needs them should wait. */
bool etcd_mirror_is_loading(const struct etcd_mirror *mirror);
/* Neither the gateway's probe nor the mirror's watch has heard of a quorum for some time. */
bool etcd_mirror_lacks_leader(const struct etcd_mirror *mirror);

struct etcd_usage etcd_mirror_usage(const struct etcd_mirror *mirror);
/* Forgets its oldest revision. Its usage has `can_trim`. */
void etcd_mirror_trim(struct etcd_mirror *mirror);
/* Its keys do not fit. False: pins keep it for the moment. */
bool etcd_mirror_evict(struct etcd_mirror *mirror);
/* An outgrown mirror loads again as if it were new. */
void etcd_mirror_readmit(struct etcd_mirror *mirror);
/* Remove the pin's link to end it. */
void etcd_mirror_pin(struct etcd_mirror *mirror, struct etcd_pin *pin);

/* No wait and no listener is left. */
void etcd_mirror_close(struct etcd_mirror *mirror);

/* Both also end if there is no mirror, so look at `is_ready` afterwards. */
void etcd_mirror_sync(struct etcd_mirror *mirror, struct etcd_wait *wait, uint64_t timeout_ms);
/* `revision` is as for etcd_follower_has. */
void etcd_mirror_await(struct etcd_mirror *mirror, struct etcd_wait *wait, uint64_t revision,
                       uint64_t timeout_ms);
void etcd_wait_cancel(struct etcd_wait *wait);

static inline bool etcd_wait_is_idle(const struct etcd_wait *wait)
{
    return wait->link.list == nullptr;
}

/* The object ETCD_COMPACTED_NAME. Both are 0 if there is none. */
struct etcd_compaction {
    uint64_t revision; /* reads and watches below it are refused */
    uint64_t written_at;
};

/* `object` may be nullptr. Both functions take `kept_compaction` into account. */
struct etcd_compaction etcd_mirror_read_compaction(const struct etcd_mirror *mirror,
                                                   const struct apm2_object *object);
struct etcd_compaction etcd_mirror_compaction(const struct etcd_mirror *mirror);
void etcd_mirror_forget_compacted(struct etcd_mirror *mirror);

#endif
