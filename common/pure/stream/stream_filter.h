/*
 * stream_filter - which items a client wants: short hashes of resources, prefixes and event types.
 *
 * Pure. An item is selected if one key fits it. Different names may have the same key, so a filter
 * selects a little too much, and the client compares the names themselves. A zeroed filter selects
 * everything.
 */
#ifndef APM2_STREAM_FILTER_H
#define APM2_STREAM_FILTER_H

#include "common/pure/event/event.h"
#include "common/pure/object/object_edit.h"

/* As many as fit into the arguments of a question, in hex. */
#define STREAM_KEYS_MAX 400u
#define STREAM_KEY_BYTES 4u

/* What a record is about. */
struct stream_topic {
    enum event_type type; /* EVENT_NONE: unknown */
    struct span resource; /* empty: none, or the payload is malformed */
    uint32_t key;         /* of the resource */
    struct span objects;  /* its edits, or the names of its objects; empty: none */
};

/* Borrows from the event record. */
struct stream_topic stream_topic_of(struct span event);

/* Is it about the object of this name, or with `is_prefix` about one below it? */
bool stream_topic_has_object(const struct stream_topic *topic, struct span name, bool is_prefix);

/* The names of objects have the same keys as resources. */
uint32_t stream_key_of_resource(struct span resource);
uint32_t stream_key_of_prefix(struct span prefix);
uint32_t stream_key_of_type(enum event_type type);
bool stream_key_is_of_type(uint32_t key);

/* A *folder* is a prefix that ends with one of the first STREAM_FOLDERS_MAX slashes of a name. */
#define STREAM_FOLDERS_MAX 8u
#define STREAM_TOPIC_KEYS_MAX ((OBJECT_EDITS_MAX + 1u) * (STREAM_FOLDERS_MAX + 1u) + 1u)

/* The keys of the topic's names and of their folders. Returns how many. */
uint32_t stream_topic_keys(const struct stream_topic *topic,
                           uint32_t ret_keys[STREAM_TOPIC_KEYS_MAX]);
/* Those of the event record's topic, and that of its type. An unknown type has none, because the
 * number of EVENT_NONE changes with each new one. A malformed payload may get keys too. */
uint32_t stream_event_keys(struct span event, uint32_t ret_keys[STREAM_TOPIC_KEYS_MAX]);

struct stream_filter {
    uint32_t n;
    uint32_t keys[STREAM_KEYS_MAX]; /* ascending */
    bool has_prefixes, has_types;
    bool has_other_prefixes; /* than folders, or it is not known: a key does not tell */
    uint64_t sieve[128];     /* a bit for each key: most records need no search */
};

/* The filter has room (MUST), unless it has the key already. */
void stream_filter_add(struct stream_filter *filter, uint32_t key);
void stream_filter_add_prefix(struct stream_filter *filter, struct span prefix);
/* Does it select a topic only by the keys of stream_event_keys? */
bool stream_filter_is_indexed(const struct stream_filter *filter);
bool stream_filter_has(const struct stream_filter *filter, uint32_t key);
bool stream_filter_selects(const struct stream_filter *filter, const struct stream_topic *topic);
bool stream_filter_eq(const struct stream_filter *a, const struct stream_filter *b);

/* Returns the size. */
size_t stream_filter_encode(const struct stream_filter *filter,
                            uint8_t out[STREAM_KEYS_MAX * STREAM_KEY_BYTES]);
/* False: malformed, and `ret_filter` is unusable. */
bool stream_filter_decode(struct span bytes, struct stream_filter *ret_filter);

#endif
