/*
 * name_run - an index of the names in a run of consecutive blocks, and a search through such runs.
 *
 * Pure. A *posting* says that a block has a record about a name or a folder, or of an event type.
 * It is their key (stream_filter.h) mixed with the namespace, and the block's distance from the
 * run's first one.
 * A stored run is divided into buckets by key, so that a search reads little of it. A row for each
 * name would cost the database more than storing the record does.
 */
#ifndef APM2_NAME_RUN_H
#define APM2_NAME_RUN_H

#include "common/pure/ledger/records.h"
#include "common/pure/stream/stream_filter.h"

/* The runs of 0.5.0 lack this last bucket, so a search for a type does not count them. */
#define NAME_BUCKET_OF_TYPES 128u
#define NAME_BUCKETS (NAME_BUCKET_OF_TYPES + 1u)
/* A start reads the blocks of the last run again, which these limits keep short. */
#define NAME_RUN_BLOCKS 8192u
#define NAME_RUN_BYTES (32u * MIB)
#define NAME_RUN_POSTINGS 65536u

struct name_posting {
    uint8_t key[4], distance[2]; /* little endian */
};

/* Walks a block's records and gives their postings, mostly without repetitions. */
struct name_walk {
    struct records records; /* the caller begins it, and zeroes the rest */
    struct span space;
    uint32_t salt;
    uint32_t recent[64];
};

/* Those of the next record. False after the last one. */
bool name_walk_next(struct name_walk *walk, uint32_t distance,
                    struct name_posting ret_postings[STREAM_TOPIC_KEYS_MAX], uint32_t *ret_n);
uint32_t name_posting_bucket(const struct name_posting *posting);

/* Finds the blocks that may have a record for a filter, in ascending order. */
struct name_search {
    const struct stream_filter *filter; /* borrowed */
    uint32_t salt;
    uint64_t next, last; /* all hits below `next` are listed; none above `last` is wanted */
    uint32_t n;
    uint64_t hits[RANGE_BLOCKS_MAX];
    uint64_t marks[NAME_RUN_BLOCKS / 64]; /* of the run at hand */
};

void name_search_begin(struct name_search *search, struct span space,
                       const struct stream_filter *filter, uint64_t first, uint64_t last);
/* The buckets that it needs of each run. Returns how many. */
uint32_t name_search_buckets(const struct name_search *search, uint32_t ret_buckets[NAME_BUCKETS]);
/* For each of these buckets of a run, or once with all of its postings. Any bytes are fine. */
void name_search_mark(struct name_search *search, struct span postings);
/* Ends that run. It counts only if it covers block `next`. */
void name_search_take(struct name_search *search, uint64_t first, uint64_t last);

#endif
