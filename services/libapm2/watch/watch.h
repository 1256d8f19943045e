/*
 * watch - a program's watch (apm2.h): where it begins, its present holders or objects, and who
 * waits for it.
 *
 * watch.c drives it in the engine's thread, and watch_read.c hands its items to the program. The
 * functions here need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_WATCH_H
#define APM2_LIBAPM2_WATCH_H

#include "services/libapm2/watch/watch_item.h"
#include "services/libapm2/watch/watch_options.h"
#include "services/libapm2/engine/session.h"

enum watch_phase {
    WATCH_LOCATING,  /* it asks where the present is */
    WATCH_BEGINNING, /* its subscription waits for the first confirmation */
    WATCH_FOLLOWING,
    WATCH_ENDED, /* with `error` */
};

/* A record's changes of objects are told one by one. */
struct record_in_hand {
    struct taken_item taken;
    struct stream_cursor before;
    struct stream_item item; /* with only the watched changes */
    uint32_t n_told;
};

struct watch_waiter {
    struct list_link link;
    uint64_t revision; /* the watch is hurried to it; 0: it waits until the watch is ready */
    /* Has to remove the link. `why` is nullptr for success. */
    void (*notify)(struct watch_waiter *waiter, const struct apm2_error_detail *why);
};

struct apm2_watch {
    struct task task;
    struct apm2_session *session;
    struct list_link link; /* in the session's `watches` */
    struct watch_plan plan;
    struct hash chain;
    enum watch_phase phase;
    bool has_begun; /* it is following, or was */
    uint64_t made_ms, begin_by_ms;

    struct listing *listing;
    struct task_link in_line;   /* for a turn to list */
    struct subscription *probe; /* beyond all records: it only keeps a question at the nodes */
    uint64_t list_ms, listed_ms;
    uint64_t n_pages;
    uint32_t n_listings;
    struct apm2_error_detail trouble; /* of the last listing */

    struct subscription *subscription;
    struct apm2_error_detail error;
    struct list waiters;
    pthread_cond_t ready;

    /* Once it is following, only the program's thread uses these. */
    struct holders holders;
    struct apm2_objects *objects;
    size_t n_present_told;
    uint64_t present_bytes;
    bool owes_present;             /* holders or objects, or the item that closes their list */
    struct record_in_hand *record; /* nullptr: none has changes that are still to be told */
    struct watch_item item;
    struct stream_cursor_text cursor;
};

/* apm2_watch_next would return an item or a failure. */
bool watch_is_ready(const struct apm2_watch *watch);
/* Notifies the waiters whose wait is over. Call it after adding one. */
void watch_serve_waiters(struct apm2_watch *watch);
uint64_t watch_silence_ms(const struct apm2_watch *watch, uint64_t now_ms);

/* With the error CLOSED. */
void watches_end_all(struct apm2_session *session);

#endif
