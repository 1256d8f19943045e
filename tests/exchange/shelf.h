/*
 * shelf - a node's database of observations, in memory: feeds with their records and heads.
 *
 * What is put here survives a crash of its node. Owns its bytes.
 */
#ifndef APM2_TESTS_EXCHANGE_SHELF_H
#define APM2_TESTS_EXCHANGE_SHELF_H

#include "common/pure/feed/feed.h"

#define SHELF_FEEDS_MAX 64u

struct shelf_feed {
    struct hash id;
    char space[ID_BYTES_MAX + 1], author[ID_BYTES_MAX + 1];
    uint64_t incarnation;
    struct feed_edge edge;
    struct feed_edge floor; /* the records up to here were skipped */
    uint64_t fork_at;
    uint32_t n_heads;
    struct shelf_head {
        uint64_t size;
        size_t end; /* of the records up to it */
        uint8_t bytes[FEED_HEAD_BYTES_MAX];
        size_t n_bytes;
    } *heads;
    uint8_t *records;
    size_t n_bytes;
};

struct shelf {
    uint32_t n;
    struct shelf_feed feeds[SHELF_FEEDS_MAX];
};

void shelf_release(struct shelf *shelf);
struct shelf_feed *shelf_find(struct shelf *shelf, const struct hash *feed);
struct shelf_feed *shelf_add(struct shelf *shelf, const struct hash *feed,
                             const struct feed_name *name);
/* Records behind those that are here, and the head that they reach. */
void shelf_put(struct shelf_feed *feed, const struct feed_edge *edge, struct span records,
               struct span head);

/* Drops what is beyond this edge, which is at or above the floor. */
void shelf_end_at(struct shelf_feed *feed, const struct feed_edge *edge, struct span head);

/* As it was before its last `n_heads` heads; the first stays. */
void shelf_go_back(struct shelf_feed *feed, uint32_t n_heads);

/* Records from `from_seq` on to a head at least `n_heads` further, if there are so many. */
struct shelf_chunk {
    uint64_t to_seq;
    struct span records, head;
};
bool shelf_read(const struct shelf_feed *feed, uint64_t from_seq, uint32_t n_heads,
                struct shelf_chunk *ret_chunk);

#endif
