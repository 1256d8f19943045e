/*
 * object_rig - ObjectsChanged events for a world, and the objects that result.
 */
#ifndef APM2_TESTS_OBJECT_RIG_H
#define APM2_TESTS_OBJECT_RIG_H

#include "services/consensus/authority/query/object_query.h"
#include "tests/support/authority_blocks.h"

/* Values are parts of these bytes, so two that begin at different places differ. */
static inline struct span value_of(size_t from, size_t size)
{
    static uint8_t bytes[OBJECT_VALUE_MAX + 256];

    for (size_t i = bytes[1] == 0 ? 0 : sizeof(bytes); i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(i + i / 251);
    return span_of(bytes + from % 256, size);
}

static inline struct object_edit put_of(const char *name, size_t size)
{
    return (struct object_edit){
        .action = OBJECT_PUT, .name = text(name), .value = value_of(0, size)};
}

static inline struct object_edit delete_of(const char *name)
{
    return (struct object_edit){.action = OBJECT_DELETE, .name = text(name)};
}

static inline struct object_edit if_revision(struct object_edit edit, uint64_t revision)
{
    edit.has_if_revision = true;
    edit.if_revision = revision;
    return edit;
}

static inline struct object_edit on_lease(struct object_edit edit, const char *resource)
{
    edit.lease = text(resource);
    return edit;
}

/* To the newest bundle. */
static inline void add_edits_as(struct world *world, enum event_type type,
                                const struct object_edits *edits, uint64_t before_ms)
{
    static uint8_t changes[LARGE_EVENT_BYTES_MAX], bytes[LARGE_EVENT_BYTES_MAX];
    const struct event_head head = {type, schema_digest(type), world->time_ms, 0};
    struct writer writer = writer_of(changes, sizeof(changes));

    object_edits_write(edits, &writer);
    const union event_payload payload = {
        .ObjectsChanged = {span_of(changes, writer.size), before_ms}};
    size_t size = event_encode(&head, &payload, bytes, sizeof(bytes));
    ck_assert(!writer.overflow && size > 0);
    world_raw(world, span_of(bytes, size));
}

static inline void add_edits(struct world *world, const struct object_edits *edits,
                             uint64_t before_ms)
{
    add_edits_as(world, EVENT_ObjectsChanged, edits, before_ms);
}

static inline enum outcome do_edits(struct world *world, unsigned int actor,
                                    const struct object_edit *list, size_t n)
{
    struct object_edits edits = {.n = (uint32_t)n};

    memcpy(edits.list, list, n * sizeof(*list));
    (void)world_bundle(world, actor);
    add_edits(world, &edits, 0);
    return (enum outcome)world_apply(world)->codes.data[0];
}

/* One event of these edits, alone in its block. */
#define EDIT(world, actor, ...)                                                                    \
    do_edits(world, actor, (const struct object_edit[]){__VA_ARGS__},                              \
             sizeof((const struct object_edit[]){__VA_ARGS__}) / sizeof(struct object_edit))

/* All zero if there is none. Valid until the next call. */
static inline struct object_fact object_of(const struct world *world, struct span name)
{
    static uint8_t value[OBJECT_VALUE_MAX];
    struct object_fact fact = {.revision = 0};

    (void)authority_find_object(world->authority, text("kernel"), name, value, &fact);
    return fact;
}

#define RANDOM_OBJECTS 24u

/* In their order. Some are prefixes of others. */
static inline struct span random_object_name(uint32_t i)
{
    static const char *const names[RANDOM_OBJECTS] = {
        "!",   "a",   "a!",  "a/", "a/0", "a/1", "a/10", "a/2", "a0",  "b/0", "b/1", "b/2",
        "b/3", "b/4", "b/~", "b0", "c",   "cc",  "ccc",  "d/x", "d/y", "d/z", "~",   "~~"};

    return text(names[i]);
}

static inline struct object_edit random_edit(struct world *world, uint32_t i)
{
    static const uint32_t sizes[] = {1, 30, 30, 30, 260, 700};
    static const char *const leases[] = {"r/0", "r/1", "r/2", "r/3"};
    static const enum object_action actions[] = {OBJECT_PUT,   OBJECT_PUT,    OBJECT_PUT,
                                                 OBJECT_PUT,   OBJECT_DELETE, OBJECT_DELETE,
                                                 OBJECT_EXPECT};
    struct object_edit edit = {.name = random_object_name(i)};

    edit.action = actions[roll(world, N_ELEMENTS(actions))];
    if (edit.action == OBJECT_PUT) {
        uint32_t size = roll(world, sizes[roll(world, N_ELEMENTS(sizes))]);
        edit.value = value_of(roll(world, 256), size);
    }
    if (edit.action == OBJECT_PUT && roll(world, 4) == 0)
        edit = on_lease(edit, leases[roll(world, N_ELEMENTS(leases))]);
    if (edit.action == OBJECT_EXPECT || roll(world, 3) == 0)
        edit = if_revision(edit, object_of(world, edit.name).revision + (roll(world, 8) == 0));
    return edit;
}

/* Bundles of the actors of authority_blocks.h. Some take a lease that their objects may use. */
static inline void add_random_objects(struct world *world)
{
    for (uint32_t n = roll(world, 4); n > 0; n--) {
        const uint32_t ttl_ms = 1 + roll(world, 600);
        const union event_payload lease =
            issue_of(roll(world, 2) == 0 ? "r/2" : "r/3", "h", ttl_ms);
        struct object_edits edits = {.n = 1 + roll(world, 4)};
        uint32_t first = roll(world, RANDOM_OBJECTS);
        for (uint32_t i = 0; i < edits.n; i++)
            edits.list[i] = random_edit(world, (first + 5 * i) % RANDOM_OBJECTS);
        (void)world_bundle(world, roll(world, 4));
        if (roll(world, 3) == 0)
            world_event(world, EVENT_LeaseIssued, &lease);
        add_edits(world, &edits, 0);
    }
}

#endif
