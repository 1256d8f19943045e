#include "common/pure/stream/stream_filter.h"

#include "common/pure/base/must.h"
#include "common/pure/step/step.h"

/* A key is FNV-1a, which gives the hashes of all prefixes on its way, with its class in the lowest
 * two bits. */
constexpr unsigned FNV_BASIS = 2166136261;
constexpr unsigned FNV_PRIME = 16777619;
constexpr unsigned CLASS_BITS = 2;
constexpr unsigned CLASS_MASK = (1u << CLASS_BITS) - 1;

enum key_class { KEY_RESOURCE, KEY_PREFIX, KEY_TYPE };

static uint32_t hash_byte(uint32_t hash, uint8_t byte)
{
    return (hash ^ byte) * FNV_PRIME;
}

static uint32_t key_of(uint32_t hash, enum key_class class)
{
    return (hash ^ hash >> 30) << CLASS_BITS | class;
}

static uint32_t key_of_text(struct span text, enum key_class class)
{
    uint32_t hash = FNV_BASIS;

    for (size_t i = 0; i < text.size; i++)
        hash = hash_byte(hash, text.data[i]);
    return key_of(hash, class);
}

uint32_t stream_key_of_resource(struct span resource)
{
    return key_of_text(resource, KEY_RESOURCE);
}

uint32_t stream_key_of_prefix(struct span prefix)
{
    return key_of_text(prefix, KEY_PREFIX);
}

uint32_t stream_key_of_type(enum event_type type)
{
    return key_of(type, KEY_TYPE);
}

bool stream_key_is_of_type(uint32_t key)
{
    return (key & CLASS_MASK) == KEY_TYPE;
}

static bool is_about_objects(enum event_type type)
{
    return event_has_edits(type) || type == EVENT_ObjectsRemoved || type == EVENT_ObjectExpired ||
           type == EVENT_ObjectStepped || type == EVENT_ObjectLapsed ||
           type == EVENT_AdjudicationResolved || type == EVENT_AdjudicationTimeout ||
           type == EVENT_ToolDecided;
}

static struct stream_topic topic_of_step(const struct wire_event *head, enum event_type type)
{
    struct stream_topic topic = {.type = type};
    struct step_envelope envelope;

    if (step_envelope_decode(head->payload, &envelope).verdict == PAYLOAD_OK)
        topic.objects = envelope.resource;
    return topic;
}

struct stream_topic stream_topic_of(struct span event)
{
    struct stream_topic topic = {.type = EVENT_NONE};
    UNCLEARED union event_payload payload;
    struct wire_event head;

    if (wire_decode_as(WIRE_event, event, &head) != WIRE_OK)
        return topic;
    topic.type = event_type_of(head.type);
    if (topic.type == EVENT_NONE || event_info(topic.type)->status == EVENT_LATER)
        return topic_of_step(&head, topic.type);
    const struct event_field *first = event_info(topic.type)->fields;
    bool is_of_objects = is_about_objects(topic.type);
    if (first == nullptr || (!is_of_objects && strcmp(first->name, "resource") != 0) ||
        event_payload_decode(topic.type, head.payload, &payload).verdict != PAYLOAD_OK)
        return topic;
    memcpy(is_of_objects ? &topic.objects : &topic.resource,
           (const uint8_t *)&payload + first->offset, sizeof(struct span));
    topic.key = stream_key_of_resource(topic.resource);
    return topic;
}

/* The objects that it writes, or would have written. Returns how many. */
static uint32_t list_objects(const struct stream_topic *topic,
                             struct span ret_names[OBJECT_EDITS_MAX])
{
    UNCLEARED struct object_edits edits;
    uint32_t n = 0;

    if (topic->type == EVENT_ObjectsRemoved)
        return object_names_split(topic->objects, ret_names);
    if (!event_has_edits(topic->type)) {
        ret_names[0] = topic->objects;
        return topic->objects.size > 0;
    }
    object_edits_reopen(topic->objects, &edits);
    for (uint32_t i = 0; i < edits.n; i++)
        if (object_edit_writes(&edits.list[i]))
            ret_names[n++] = edits.list[i].name;
    return n;
}

bool stream_topic_has_object(const struct stream_topic *topic, struct span name, bool is_prefix)
{
    UNCLEARED struct span names[OBJECT_EDITS_MAX];

    for (uint32_t n = list_objects(topic, names); n > 0; n--) {
        const struct span at = names[n - 1];
        if (span_eq(is_prefix && at.size > name.size ? span_of(at.data, name.size) : at, name))
            return true;
    }
    return false;
}

static uint32_t keys_of_name(struct span name, uint32_t *ret_keys)
{
    uint32_t hash = FNV_BASIS, n = 0;

    for (size_t i = 0; i < name.size; i++) {
        hash = hash_byte(hash, name.data[i]);
        if (name.data[i] == '/' && n < STREAM_FOLDERS_MAX)
            ret_keys[n++] = key_of(hash, KEY_PREFIX);
    }
    ret_keys[n] = key_of(hash, KEY_RESOURCE);
    return n + 1;
}

uint32_t stream_topic_keys(const struct stream_topic *topic,
                           uint32_t ret_keys[STREAM_TOPIC_KEYS_MAX])
{
    UNCLEARED struct span names[OBJECT_EDITS_MAX];
    uint32_t n = topic->resource.size > 0 ? keys_of_name(topic->resource, ret_keys) : 0;

    for (uint32_t i = topic->objects.size > 0 ? list_objects(topic, names) : 0; i > 0; i--)
        n += keys_of_name(names[i - 1], &ret_keys[n]);
    return n;
}

/* Most events are about a lease and begin with its resource, so the rest need not be decoded. */
static uint32_t keys_of_names(struct span event, const struct wire_event *head, uint32_t *ret_keys)
{
    static const char family[] = "Lease", field[] = "resource";

    if (head->type.size >= sizeof(family) &&
        memcmp(head->type.data, family, sizeof(family) - 1) == 0) {
        struct reader reader = reader_of(head->payload);
        bool is_first =
            reader_map(&reader, UINT16_MAX) > 0 &&
            span_eq(reader_str(&reader, sizeof(field)), span_of(field, sizeof(field) - 1));
        const struct span resource = reader_str(&reader, EVENT_RESOURCE_MAX);
        if (is_first && resource.size > 0)
            return keys_of_name(resource, ret_keys);
    }
    const struct stream_topic topic = stream_topic_of(event);
    return stream_topic_keys(&topic, ret_keys);
}

uint32_t stream_event_keys(struct span event, uint32_t ret_keys[STREAM_TOPIC_KEYS_MAX])
{
    struct wire_event head;

    if (wire_decode_as(WIRE_event, event, &head) != WIRE_OK)
        return 0;
    const enum event_type type = event_type_of(head.type);
    uint32_t n = keys_of_names(event, &head, ret_keys);
    if (type != EVENT_NONE)
        ret_keys[n++] = stream_key_of_type(type);
    return n;
}

/* ---- sets of keys ---- */

static uint32_t sieve_bit(const struct stream_filter *filter, uint32_t key)
{
    return (key >> CLASS_BITS) % (64 * N_ELEMENTS(filter->sieve));
}

/* The key's place, or where it would be inserted. */
static uint32_t place_of(const struct stream_filter *filter, uint32_t key)
{
    uint32_t low = 0, high = filter->n;

    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (filter->keys[middle] < key)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool stream_filter_has(const struct stream_filter *filter, uint32_t key)
{
    uint32_t bit = sieve_bit(filter, key);

    if ((filter->sieve[bit / 64] >> bit % 64 & 1) == 0)
        return false;
    uint32_t place = place_of(filter, key);
    return place < filter->n && filter->keys[place] == key;
}

void stream_filter_add(struct stream_filter *filter, uint32_t key)
{
    filter->has_other_prefixes |= (key & CLASS_MASK) == KEY_PREFIX;
    if (stream_filter_has(filter, key))
        return;
    uint32_t place = place_of(filter, key), bit = sieve_bit(filter, key);

    MUST(filter->n < STREAM_KEYS_MAX);
    memmove(&filter->keys[place + 1], &filter->keys[place], (filter->n++ - place) * sizeof(key));
    filter->keys[place] = key;
    filter->sieve[bit / 64] |= UINT64_C(1) << bit % 64;
    filter->has_prefixes |= (key & CLASS_MASK) == KEY_PREFIX;
    filter->has_types |= stream_key_is_of_type(key);
}

void stream_filter_add_prefix(struct stream_filter *filter, struct span prefix)
{
    const bool had_others = filter->has_other_prefixes;
    uint32_t n_slashes = 0;

    for (size_t i = 0; i < prefix.size; i++)
        n_slashes += prefix.data[i] == '/';
    stream_filter_add(filter, stream_key_of_prefix(prefix));
    if (n_slashes > 0 && n_slashes <= STREAM_FOLDERS_MAX && prefix.data[prefix.size - 1] == '/')
        filter->has_other_prefixes = had_others;
}

bool stream_filter_is_indexed(const struct stream_filter *filter)
{
    return filter->n > 0 && !filter->has_other_prefixes &&
           !stream_filter_has(filter, stream_key_of_type(EVENT_NONE));
}

/* A filter of folders must not select another prefix with the same key: a node that uses the index
 * would then contradict one that does not. */
static bool has_prefix_of(const struct stream_filter *filter, struct span resource)
{
    uint32_t hash = FNV_BASIS, n_slashes = 0;

    for (size_t i = 0; i < resource.size; i++) {
        hash = hash_byte(hash, resource.data[i]);
        const bool is_folder = resource.data[i] == '/' && n_slashes++ < STREAM_FOLDERS_MAX;
        if ((is_folder || filter->has_other_prefixes) &&
            stream_filter_has(filter, key_of(hash, KEY_PREFIX)))
            return true;
    }
    return false;
}

static bool selects_object(const struct stream_filter *filter, const struct stream_topic *topic)
{
    UNCLEARED struct span names[OBJECT_EDITS_MAX];

    for (uint32_t n = list_objects(topic, names); n > 0; n--)
        if (stream_filter_has(filter, stream_key_of_resource(names[n - 1])) ||
            (filter->has_prefixes && has_prefix_of(filter, names[n - 1])))
            return true;
    return false;
}

bool stream_filter_selects(const struct stream_filter *filter, const struct stream_topic *topic)
{
    return filter->n == 0 || (topic->resource.size > 0 && stream_filter_has(filter, topic->key)) ||
           (filter->has_types && stream_filter_has(filter, stream_key_of_type(topic->type))) ||
           (filter->has_prefixes && has_prefix_of(filter, topic->resource)) ||
           (topic->objects.size > 0 && selects_object(filter, topic));
}

bool stream_filter_eq(const struct stream_filter *a, const struct stream_filter *b)
{
    return a->n == b->n && a->has_other_prefixes == b->has_other_prefixes &&
           memcmp(a->keys, b->keys, a->n * sizeof(a->keys[0])) == 0;
}

size_t stream_filter_encode(const struct stream_filter *filter,
                            uint8_t out[STREAM_KEYS_MAX * STREAM_KEY_BYTES])
{
    size_t size = 0;

    for (uint32_t i = 0; i < filter->n; i++)
        for (uint32_t byte = STREAM_KEY_BYTES; byte > 0; byte--)
            out[size++] = (uint8_t)(filter->keys[i] >> 8 * (byte - 1));
    return size;
}

bool stream_filter_decode(struct span bytes, struct stream_filter *ret_filter)
{
    uint32_t key = 0;

    if (bytes.size % STREAM_KEY_BYTES != 0 || bytes.size > STREAM_KEYS_MAX * STREAM_KEY_BYTES)
        return false;
    *ret_filter = (struct stream_filter){.n = 0};
    for (size_t i = 0; i < bytes.size; i++) {
        key = key << 8 | bytes.data[i];
        if ((i + 1) % STREAM_KEY_BYTES == 0)
            stream_filter_add(ret_filter, key);
    }
    return true;
}
