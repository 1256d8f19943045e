/*
 * reading - one attempt to answer a query: the keys that it selects, and the page that it fills.
 */
#ifndef APM2_ANTI_ENTROPY_READING_H
#define APM2_ANTI_ENTROPY_READING_H

#include "common/platform/os/explain.h"
#include "services/anti-entropy/anchor/anchorer.h"
#include "services/anti-entropy/requests/request.h"

/* An answer ends once it has about this size. */
#define READING_PAGE_BYTES (128u * KIB)

struct changes;

struct reading {
    /* Borrowed. */
    struct merged_state *state;
    const struct follower *follower;
    struct anchorer *anchorer;
    const struct changes *changes;
    struct request *request;

    const json_t *args;
    struct span space, kind;
    const json_t *prefixes; /* of the ids, in order and disjoint; nullptr: only `prefix` selects */
    struct entry_key prefix, end; /* of the keys in RANGE_VALUE */
    struct entry_key next;        /* where a page begins; afterwards the next page, or empty */
    json_t *answer, *list;
    size_t n_bytes;
    uint64_t limit;
    bool waits;
    bool has_more_work; /* it waits only for its next turn */
    struct error_detail detail;
};

/* Takes the reference. */
void reading_add(struct reading *reading, json_t *item);
bool reading_is_full(const struct reading *reading);
bool reading_wants(const struct reading *reading, struct span key);
/* False: the text is no key in hex. */
bool reading_resume(struct reading *reading, const char *text);
/* Calls `read` for the selected keys from `next` on, once for each of `prefixes`, until the page is
 * full. `next` never names a key outside of them. */
enum apm_err reading_each_prefix(struct reading *reading, enum apm_err (*read)(struct reading *));
/* Visits the entries from `next` to `end`, and empties `next` first. */
void reading_scan(struct reading *reading, struct cache *cache, cache_visit *visit);

#endif
