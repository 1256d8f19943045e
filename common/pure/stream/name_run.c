#include "common/pure/stream/name_run.h"

/* The lowest two bits of a key are its class. */
static uint32_t bucket_of(uint32_t key)
{
    return stream_key_is_of_type(key) ? NAME_BUCKET_OF_TYPES : (key >> 2) % NAME_BUCKET_OF_TYPES;
}

static uint32_t key_in(const struct name_posting *posting)
{
    const uint8_t *key = posting->key;

    return key[0] | (uint32_t)key[1] << 8 | (uint32_t)key[2] << 16 | (uint32_t)key[3] << 24;
}

uint32_t name_posting_bucket(const struct name_posting *posting)
{
    return bucket_of(key_in(posting));
}

bool name_walk_next(struct name_walk *walk, uint32_t distance,
                    struct name_posting ret_postings[STREAM_TOPIC_KEYS_MAX], uint32_t *ret_n)
{
    UNCLEARED uint32_t keys[STREAM_TOPIC_KEYS_MAX];
    struct record record;

    if (!records_next(&walk->records, &record))
        return false;
    if (record.space.data != walk->space.data || record.space.size != walk->space.size) {
        walk->space = record.space;
        walk->salt = stream_key_of_resource(record.space);
    }
    *ret_n = 0;
    for (uint32_t i = stream_event_keys(record.event, keys); i > 0; i--) {
        const uint32_t key = keys[i - 1] ^ walk->salt;
        uint32_t *recent = &walk->recent[(key >> 2) % N_ELEMENTS(walk->recent)];
        if (*recent == key && key != 0)
            continue;
        *recent = key;
        ret_postings[(*ret_n)++] = (struct name_posting){
            {(uint8_t)key, (uint8_t)(key >> 8), (uint8_t)(key >> 16), (uint8_t)(key >> 24)},
            {(uint8_t)distance, (uint8_t)(distance >> 8)}};
    }
    return true;
}

/* ---- searching ---- */

void name_search_begin(struct name_search *search, struct span space,
                       const struct stream_filter *filter, uint64_t first, uint64_t last)
{
    *search = (struct name_search){
        .filter = filter, .salt = stream_key_of_resource(space), .next = first, .last = last};
}

uint32_t name_search_buckets(const struct name_search *search, uint32_t ret_buckets[NAME_BUCKETS])
{
    bool is_listed[NAME_BUCKETS] = {false};
    uint32_t n = 0;

    for (uint32_t i = 0; i < search->filter->n; i++) {
        const uint32_t bucket = bucket_of(search->filter->keys[i] ^ search->salt);
        if (!is_listed[bucket])
            ret_buckets[n++] = bucket;
        is_listed[bucket] = true;
    }
    return n;
}

void name_search_mark(struct name_search *search, struct span postings)
{
    struct name_posting posting;

    for (size_t at = 0; at + sizeof(posting) <= postings.size; at += sizeof(posting)) {
        memcpy(&posting, postings.data + at, sizeof(posting));
        const uint32_t distance = posting.distance[0] | (uint32_t)posting.distance[1] << 8;
        if (stream_filter_has(search->filter, key_in(&posting) ^ search->salt) &&
            distance < NAME_RUN_BLOCKS)
            search->marks[distance / 64] |= UINT64_C(1) << distance % 64;
    }
}

void name_search_take(struct name_search *search, uint64_t first, uint64_t last)
{
    const uint64_t end = last < search->last ? last : search->last;

    while (first <= search->next && search->next <= end && search->next - first < NAME_RUN_BLOCKS &&
           search->n < N_ELEMENTS(search->hits)) {
        const uint64_t distance = search->next - first;
        const uint64_t marks = search->marks[distance / 64] >> distance % 64;
        if ((marks & 1) != 0)
            search->hits[search->n++] = search->next;
        const uint64_t next = search->next + (marks != 0 ? 1 : 64 - distance % 64);
        search->next = next <= end ? next : end + 1;
    }
    memset(search->marks, 0, sizeof(search->marks));
}
