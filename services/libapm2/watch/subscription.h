/*
 * subscription - one reader's place in a namespace's stream, and the confirmed items that it has
 * not read yet.
 *
 * Subscriptions share streams (channel.h). One that has SUBSCRIPTION_BYTES_MAX unread leaves its
 * stream, so that it holds up no other, and asks for the rest when the reader has made room. Its
 * owner is run when it has begun, has an item, or has ended. All functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_SUBSCRIPTION_H
#define APM2_LIBAPM2_SUBSCRIPTION_H

#include "common/platform/os/buf.h"
#include "common/pure/stream/eras.h"
#include "common/pure/stream/stream_cursor.h"
#include "services/libapm2/engine/engine.h"
#include "services/libapm2/watch/large_item.h"
#include "services/libapm2/watch/stream_item.h"

#define SUBSCRIPTION_BYTES_MAX (1u * MIB)
/* Of one engine. Beyond it, a subscription has room for one item. */
#define SUBSCRIPTIONS_BYTES_MAX (64u * MIB)

#define SUBSCRIPTION_STEPS_MAX 64u

/* What a plan's `from` holds. */
enum subscription_start {
    START_AT_RECORD, /* `next` is a record's number, in whichever era */
    START_AT_CURSOR, /* `offset` names the era too */
    START_AT_TOKEN,  /* `next` is a token, which is a revision less one */
    START_AT_NUMBER, /* a user's number, which may be a token or a record's */
};

struct subscription_plan {
    char space[ID_BYTES_MAX + 1];
    enum stream_kind kind;
    char name[OBJECT_NAME_MAX + 1]; /* empty: any resource or object, or none */
    bool is_prefix;
    /* Only for objects: the names have to begin with one of these too, which all begin with `name`.
     * They are borrowed. */
    const char *const *prefixes;
    uint32_t n_prefixes;
    struct event_set types; /* empty: any */
    /* With EVENT_NONE in the set: the wanted steps of types, by subscription_step_key. */
    uint64_t steps[SUBSCRIPTION_STEPS_MAX];
    uint32_t n_steps;

    struct stream_cursor from;
    enum subscription_start start;
    bool is_from_now;  /* `from` is no later than the present, as the validators have shown it */
    bool skips_pruned; /* it begins later instead of failing */
    uint64_t end;      /* the first position that is not wanted; UINT64_MAX: none */
    uint64_t lag_max_ms;
    bool is_apart; /* it has a channel of its own */
};

/* A hash of the step's name. Every watch has a plan, and the names would take 4 KiB of it. */
uint64_t subscription_step_key(struct span name);

struct channel;

struct subscription {
    struct task *owner;
    struct subscription_plan plan;
    struct stream_cursor cursor; /* after all that is read or unread */
    struct stream_cursor read;   /* after all that is read, if something is unread */
    uint64_t first;              /* where it began */
    uint64_t next_offset;        /* of the next record, which may be the first of its era */
    bool has_begun;
    bool is_era_assumed;    /* no stream has heard of all records before `first` yet */
    uint64_t newest_offset; /* of the newest eras by which it has been judged */

    struct buf unread;
    size_t read_bytes;  /* at the front of `unread` */
    size_t large_bytes; /* of the large items that `unread` refers to */
    uint64_t behind_ms; /* since when it has not caught up again; 0: it has, or never had */
    bool was_at_tip;
    struct apm2_error_detail error; /* empty: none */
    uint64_t oldest_revision;       /* that the validators have, after PRUNED; 0: not known */

    /* channel.c's. */
    struct channel *channel; /* nullptr: it is full, or has ended */
    struct list_link link;
    bool is_covered;    /* the stream's filter and position are good for it */
    bool is_judged;     /* its cursor is valid in the stream's eras */
    bool shares_folder; /* it shares a stream only with names of the same first folder */
    bool awaits_start;  /* the stream has yet to hear of the records before its start */
    uint64_t heard_ms, n_records;
    uint64_t n_in_eras;      /* stream_n_records_in_eras when it was last judged */
    uint64_t hurry_revision; /* see channel_hurry; its owner is run when that is reached */
};

struct subscription *subscription_new(struct task *owner, const struct subscription_plan *plan);
/* nullptr is fine. */
void subscription_free(struct subscription **subscription);

struct taken_item {
    struct large_item *large; /* owns the bytes; nullptr: they are a copy */
    uint8_t *bytes;
    size_t size;
    struct stream_cursor cursor; /* after it */
};
/* False: nothing is unread. A failure counts only then. */
bool subscription_take(struct subscription *subscription, struct taken_item *ret_item);
/* Needs the mutex only for a large item. */
void taken_item_release(const struct taken_item *item);
bool subscription_next_is_large(const struct subscription *subscription);

/* Is this resource or object one of those that the plan names? */
bool subscription_plan_covers(const struct subscription_plan *plan, struct span name);

bool subscription_has_unread(const struct subscription *subscription);
bool subscription_has_failed(const struct subscription *subscription);
/* Everything below the plan's end has been read. */
bool subscription_is_complete(const struct subscription *subscription);
/* All changes up to this revision are read or unread. */
uint64_t subscription_revision(const struct subscription *subscription);
/* It is still at its start, and a leap may lie before that. Its cursor may name the wrong era. */
bool subscription_assumes_era(const struct subscription *subscription);
/* After what has been read. */
struct stream_cursor subscription_cursor(const struct subscription *subscription);

/* The owner calls it in each of its steps: a reader that stays behind is cut off. */
void subscription_check_lag(struct subscription *subscription, uint64_t now_ms);
/* Drops what is unread, unless `keeps_unread`. */
void subscription_fail(struct subscription *subscription, const struct apm2_error_detail *why,
                       bool keeps_unread);

/* ---- for channel.c ---- */

/* How many keys it adds to a filter; with 0, the filter has to select everything. */
uint32_t subscription_n_keys(const struct subscription *subscription);
void subscription_add_keys(const struct subscription *subscription, struct stream_filter *filter);
bool subscription_wants(const struct subscription *subscription, const struct stream_item *item);

/* Checks its cursor. False: it has failed, or has to wait for newer eras or validators. */
bool subscription_judge(struct subscription *subscription, const struct eras *eras);
/* `*large` is nullptr for an item's first subscription, and spares the others the search for it. */
void subscription_put(struct subscription *subscription, struct span item,
                      const struct stream_cursor *cursor, struct large_item **large);
/* It has every item below this position. */
void subscription_advance(struct subscription *subscription, uint64_t next,
                          const struct eras *eras);

#endif
