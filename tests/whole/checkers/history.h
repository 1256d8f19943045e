/*
 * history - the one true ledger, and a model of leases and objects that follows from its records.
 *
 * The first node that executes a block adds it, and every later execution has to agree. The model
 * shares no code with authority/, the streams or the client. It covers the namespace `kernel`.
 */
#ifndef APM2_WHOLE_HISTORY_H
#define APM2_WHOLE_HISTORY_H

#include "common/pure/event/event.h"
#include "services/libapm2/apm2.h"
#include "tests/whole/system/job.h"

#define HISTORY_MAX 400000u
/* The model has only the objects whose names begin with this. */
#define PLAIN_PREFIX "o/"

struct past_block {
    struct hash id, root;
    uint64_t n_records; /* up to its end */
    uint64_t time_ms;
};

struct past_record {
    uint64_t height;
    enum event_type type;
    uint8_t code;
    struct hash bundle; /* zero for a derived one */
};

enum subject { OF_LEASE, OF_OBJECT };

/* In the order in which a watch has to tell them. */
struct past_change {
    enum subject subject;
    enum apm2_item_kind kind;
    uint64_t seq, height, executed_us;
    char *name;
    char *text;              /* the holder, or the value; NULL: it has ended */
    struct hash grant;       /* zero for a grant to a waiter */
    uint64_t sure_until_ms;  /* wall clock: no read may call it over before, unless a record does */
    uint64_t renewed_height; /* the block that has moved sure_until_ms, or 0 */
    uint64_t promised_until_us; /* its holder was told that nobody else gets it before */
    const char *capability;     /* that the grant counts for; NULL: one of genesis */
    uint64_t revoked_height;    /* the block that has released this capability's leases, or 0 */
};

extern struct history {
    uint64_t height, n_records, n_changes;
    uint64_t lead_ms; /* the most that the time of a block was ahead of the true time */
    uint64_t n_applied[EVENT_NONE + 1]; /* in all namespaces; steps count as EVENT_NONE */
    struct past_block blocks[HISTORY_MAX];
    struct past_record records[HISTORY_MAX];
    struct past_change changes[HISTORY_MAX];
} history;

/* The grant or the put that is in force after this block. NULL: there is none. */
struct past_change *history_at(enum subject subject, const char *name, uint64_t height);

/* Each write stores a value that no other write has. Returns the revision at which this one took
 * effect, or 0. */
uint64_t history_revision_of(const char *value);
/* Its writer was told that it has not taken effect, and never will. */
void history_forbid(const char *value);

static inline bool has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

#endif
