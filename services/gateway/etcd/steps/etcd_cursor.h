/*
 * etcd_cursor - reads the changes of a key range from some revision on, one whole revision at a
 * time. Watches, and requests that wait for a lock, each have one.
 *
 * The owner starts the cursor, and calls etcd_cursor_next whenever `wake` runs. Each call chooses a
 * source, so the cursor is in one of these states:
 *
 *   on the mirror   It reads the mirror's log. At the log's end it sleeps in the hub (etcd_hub.h).
 *   on the ledger   It is behind the mirror's oldest revision, or there is no mirror, so it follows
 *                   the ledger with a follower of its own.
 *   on the replay   It shares one pass over the ledger with many others (etcd_replay.h).
 *   queued          It waits, because too many of the caller's cursors are on the ledger.
 *   postponed       It needs previous values, and waits until the mirror has loaded them.
 *
 * For example, a watch resumes at revision 100 while the mirror begins at 500. The cursor follows
 * the ledger up to 500, then reads the mirror, and sleeps until its range changes.
 *
 * The ledger's changes carry no previous values. If a cursor on the ledger needs one that it has
 * not seen, it replays the range's whole history.
 */
#ifndef APM2_ETCD_CURSOR_H
#define APM2_ETCD_CURSOR_H

#include "services/gateway/etcd/request/etcd_memory.h"

/* The memory for all of a caller's cursors that follow the ledger. */
#define ETCD_REPLAY_MIB_MAX 64u

/* A zeroed cursor is idle. The owner sets the first five members before starting it. */
struct etcd_cursor {
    struct etcd_memory *memory;
    struct etcd_range range;
    bool wants_previous;
    void (*wake)(void *state); /* etcd_cursor_next may have something new */
    void *state;

    bool lacks_bulk_room; /* the owner could not send a large change now */
    uint64_t revision;    /* all changes up to it were returned; not updated during sleep */
    uint64_t wanted;      /* see etcd_cursor_reach */

    struct etcd_sleeper sleeper;
    struct list_link link;     /* in one of the lists of struct etcd_cursors */
    struct etcd_follower *own; /* nullptr unless it follows the ledger by itself */
    size_t n_counted;
    bool is_started, is_paused, has_replayed;
    bool needs_own; /* the shared replay lacks a previous value */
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
void etcd_cursor_wake_in(struct etcd_cursor *cursor, uint64_t delay_ms);
/* True if the cursor has returned all changes up to this revision, which comes from a sync.
 * Otherwise it hurries to get there, and then wakes its owner. */
bool etcd_cursor_reach(struct etcd_cursor *cursor, uint64_t revision);

/* Says how the mirror's load would affect a cursor that starts after this revision: not at all, it
 * would follow the ledger, or it would return nothing for now. */
enum etcd_cursor_outlook { ETCD_CURSOR_UNAFFECTED, ETCD_CURSOR_ON_LEDGER, ETCD_CURSOR_SILENT };
enum etcd_cursor_outlook etcd_cursor_outlook(const struct etcd_cursor *cursor, uint64_t revision);
/* True if the cursor returns nothing until the mirror's load has gone further. */
bool etcd_cursor_awaits_load(const struct etcd_cursor *cursor);

enum etcd_cursor_status {
    ETCD_CURSOR_CHANGES,
    ETCD_CURSOR_NOTHING,
    ETCD_CURSOR_COMPACTED,
    ETCD_CURSOR_FAILED
};

struct etcd_batch {
    /* The changes of one revision, valid until the next call. Some may lie outside the range. */
    struct etcd_version *const *changes;
    size_t n;
    uint64_t whole_at;        /* not below their revision; valid for etcd_cursor_reach */
    uint64_t oldest_revision; /* for ETCD_CURSOR_COMPACTED; 0: not known */
    struct etcd_error error;  /* for ETCD_CURSOR_FAILED */
};

/* After ETCD_CURSOR_CHANGES, call it again without waiting for `wake`. */
enum etcd_cursor_status etcd_cursor_next(struct etcd_cursor *cursor, struct etcd_batch *ret_batch);
/* Frees the batches that were returned, unless the mirror owns them. */
void etcd_cursor_forget(struct etcd_cursor *cursor);

#endif
