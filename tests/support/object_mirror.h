/*
 * object_mirror - a watcher of one world's objects. It knows only the records, and after each block
 * it has to have exactly the facts of the executed state.
 */
#ifndef APM2_TESTS_OBJECT_MIRROR_H
#define APM2_TESTS_OBJECT_MIRROR_H

#include "common/pure/stream/stream_objects.h"
#include "tests/support/object_rig.h"

#define MIRROR_OBJECTS_MAX 16u
#define MIRROR_RECORDS_MAX 128u

static struct {
    uint32_t n, n_changes;
    struct mirrored {
        char name[32];
        struct hash value;
        uint8_t rest[OBJECT_FACT_HEAD_MAX];
        size_t size; /* 0: it does not exist */
    } objects[MIRROR_OBJECTS_MAX];
} mirror;

static inline size_t mirror_encode(struct object_fact fact, uint8_t out[OBJECT_FACT_HEAD_MAX])
{
    struct writer writer = writer_of(out, OBJECT_FACT_HEAD_MAX);

    fact.omits_value = true;
    object_fact_write(&fact, &writer);
    return writer.size;
}

static inline void mirror_apply(const struct object_change *change)
{
    struct mirrored *at = mirror.objects;

    while (at < mirror.objects + mirror.n && !span_eq(text(at->name), change->fact.name))
        at++;
    if (at == mirror.objects + mirror.n)
        ck_assert(mirror.n++ < MIRROR_OBJECTS_MAX &&
                  span_to_text(change->fact.name, at->name, sizeof(at->name)));
    ck_assert((at->size == 0) == (change->fact.n_changes == 1));
    at->size = change->kind == OBJECT_WAS_PUT ? mirror_encode(change->fact, at->rest) : 0;
    if (!change->fact.omits_value)
        at->value = hash_bytes(change->fact.value);
    mirror.n_changes++;
}

static inline void mirror_compare(const struct world *world)
{
    uint8_t rest[OBJECT_FACT_HEAD_MAX];
    uint32_t n_present = 0;

    for (const struct mirrored *at = mirror.objects; at < mirror.objects + mirror.n; at++) {
        if (at->size == 0)
            continue;
        const struct object_fact fact = object_of(world, text(at->name));
        const struct hash value = hash_bytes(fact.value);
        ck_assert_msg(
            span_eq(span_of(at->rest, at->size), span_of(rest, mirror_encode(fact, rest))) &&
                hash_eq(&value, &at->value),
            "a watcher has another %s at height %llu", at->name,
            (unsigned long long)world->height + 1);
        n_present++;
    }
    ck_assert_uint_eq(n_present, authority_count(world->authority).objects);
}

static inline void mirror_read_block(const struct world *world, const struct wire_header *header)
{
    static struct stream_entry entries[MIRROR_RECORDS_MAX];
    static struct object_changes changes;
    const struct ledger *ledger = execution_ledger(world->execution);
    const struct ledger_block block = {header->height, world->bundles, world->n_bundles};
    struct stream_segment segment = {.entries = entries};
    struct records records;

    ck_assert_int_eq(records_begin(&records, ledger, &block, world->executed.outcomes), RECORDS_OK);
    segment.n = stream_entries_read(&records, text("kernel"), entries, MIRROR_RECORDS_MAX);
    ck_assert_uint_le(segment.n, MIRROR_RECORDS_MAX);
    segment.first_seq = ledger_find(ledger, text("kernel"))->n_records - segment.n;
    for (uint64_t at = segment.first_seq; at < segment.first_seq + segment.n; at++) {
        const struct stream_entry *entry = stream_entry_at(&segment, STREAM_OBJECTS, at);
        changes.n = 0;
        if (entry != nullptr)
            stream_object_changes(&segment, at, at + 1, &changes);
        for (uint32_t i = 0; i < changes.n; i++) {
            ck_assert(stream_topic_has_object(&entry->topic, changes.list[i].fact.name, false));
            mirror_apply(&changes.list[i]);
        }
    }
    mirror_compare(world);
}

/* Watches the only world, which has no objects yet. Setting world_watcher.block to nullptr ends it.
 */
static inline void mirror_begin(void)
{
    memset(&mirror, 0, sizeof(mirror));
    world_watcher.block = mirror_read_block;
}

#endif
