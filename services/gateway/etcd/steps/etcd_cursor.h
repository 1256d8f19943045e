/*
 * etcd_cursor - reads the changes of a key range from some revision on, one whole revision at a
 * time. Watches, and requests that wait for a lock, each have one.
 *
 * The owner starts the cursor, and calls etcd_cursor_next whenever `wake` runs. Each call chooses a
 * source, so the cursor is in one of these states:
 *
 *   on the mirror   It reads the mirror's log. At the log's end it sleeps in the hub (etcd_hub.h).
 *   on the ledger   It is behind the mirror's floor, or there is no mirror, so it follows the
 *                   ledger with a follower of its own.
 *   on the replay   It shares one pass over the ledger with many others (etcd_replay.h).
 *   queued          It waits, because too many of the caller's cursors are on the ledger.
 *   postponed       It needs previous values, and waits until the mirror has loaded them.
 *
 * For example, a watch resumes at revision 100 while the mirror begins at 500. The cursor follows
 * the ledger up to 500, then reads the mirror, and sleeps until its range changes.
 *
 * The ledger's changes carry no previous values. If a cursor on the ledger needs one that it has
 * not seen, it reads the range's history again from the beginning.
 */
#ifndef APM2_ETCD_CURSOR_H
#define APM2_ETCD_CURSOR_H

#include "services/gateway/etcd/request/etcd_memory.h"

/* The limit on the memory of all of a caller's cursors that are on the ledger. */
#define ETCD_REPLAY_MIB_MAX 64u

/* A zeroed cursor is idle. The owner sets the first five members before starting it. */
struct etcd_cursor {
    struct etcd_memory *memory;
    struct etcd_range range;
    bool wants_previous;
    void (*wake)(void *state); /* etcd_cursor_next may have something new */
    void *state;

    bool lacks_bulk_room; /* the owner sets it while it has no bulk room */
    /* All changes up to this revision were returned. While the cursor sleeps, the hub's revision
     * applies instead. */
    uint64_t revision;
    uint64_t wanted; /* the highest revision that etcd_cursor_reach is waiting for */

    struct etcd_sleeper sleeper; /* its entry in a hub; `hub` is nullptr while it is awake */
    struct list_link link;       /* in one of the lists of struct etcd_cursors */
    struct etcd_follower *own;   /* nullptr unless it follows the ledger by itself */
    size_t n_counted; /* the bytes of `own` that the caller's `n_replayed_bytes` includes */
    bool is_started, is_paused;
    bool has_replayed; /* `own` has already gone back for previous values, or began at 0 */
    bool needs_own;    /* the replay lacks a previous value, so the cursor must not use it */
    struct timer wake_timer, pause;
};

/* Starts the cursor with the changes after this revision. */
void etcd_cursor_start(struct etcd_cursor *cursor, uint64_t revision);
void etcd_cursor_stop(struct etcd_cursor *cursor);
/* Tells the cursor that its owner cannot send now, and will call etcd_cursor_next later. After a
 * long pause the cursor frees its follower, and keeps only its revision. */
void etcd_cursor_pause(struct etcd_cursor *cursor);
/* Frees what a caller's cursors share. All of them must have stopped. */
void etcd_cursors_close(struct etcd_cursors *cursors);
/* Schedules a call of the cursor's `wake`. */
void etcd_cursor_wake_in(struct etcd_cursor *cursor, uint64_t delay_ms);
/* True if the cursor has returned all changes up to this revision. Otherwise the cursor asks its
 * source to catch up, and wakes its owner later. The ledger can deliver one revision in several
 * parts, and `revision` must not lie among them, so take it from a sync or from a batch's
 * `whole_at`. */
bool etcd_cursor_reach(struct etcd_cursor *cursor, uint64_t revision);

/* Says how the mirror's load would affect a cursor that starts after this revision. UNAFFECTED: not
 * at all. ON_LEDGER: the cursor would follow the ledger by itself. SILENT: it would be postponed or
 * queued, and return nothing for now. */
enum etcd_cursor_outlook { ETCD_CURSOR_UNAFFECTED, ETCD_CURSOR_ON_LEDGER, ETCD_CURSOR_SILENT };
enum etcd_cursor_outlook etcd_cursor_outlook(const struct etcd_cursor *cursor, uint64_t revision);
/* True if the cursor returns nothing until the mirror's load has gone further. */
bool etcd_cursor_awaits_load(const struct etcd_cursor *cursor);

enum etcd_cursor_status {
    ETCD_CURSOR_CHANGES,
    ETCD_CURSOR_NOTHING,   /* wait for `wake` */
    ETCD_CURSOR_COMPACTED, /* the next changes or their previous values are not available */
    ETCD_CURSOR_FAILED
};

struct etcd_batch {
    /* The changes of one revision, valid until the next call. Some may lie outside the range. */
    struct etcd_version *const *changes;
    size_t n;
    /* The source had all changes up to this revision, which is not below that of the batch. */
    uint64_t whole_at;
    uint64_t oldest_revision; /* for ETCD_CURSOR_COMPACTED: where a watch can begin; 0: not known */
    struct etcd_error error;  /* for ETCD_CURSOR_FAILED */
};

/* After ETCD_CURSOR_CHANGES, call it again without waiting for `wake`. */
enum etcd_cursor_status etcd_cursor_next(struct etcd_cursor *cursor, struct etcd_batch *ret_batch);
/* Frees the changes that were returned, if they come from the cursor's own follower. */
void etcd_cursor_forget(struct etcd_cursor *cursor);

#endif
