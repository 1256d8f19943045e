/*
 * prefix_rig - a consortium that limits reads by prefix.
 *
 * acme and bolt each have a private prefix, and share "locks/". WORKER is acme's, for "locks/a/".
 * OTHER is bolt's, for "bolt/jobs/".
 */
#ifndef APM2_TESTS_PREFIX_RIG_H
#define APM2_TESTS_PREFIX_RIG_H

#include "services/consensus/authority/lookup/read_right.h"
#include "tests/support/joint_rig.h"

enum { THIRD = OTHER + 1, STRANGER };

#define GRANT_BELOW(id, key, prefix)                                                               \
    EVENT(CapabilityGranted, text(id), actor_key(key), ALL_RIGHTS, .resource_prefix = text(prefix))
#define ENROL_BELOW(id, key, name, prefix)                                                         \
    EVENT(KeyEnrolled, text(id), actor_key(key), ALL_RIGHTS, .resource_prefix = text(prefix),      \
          .member = text(name), .consent = {{1}})

static inline struct world *world_of_prefixes_under(uint64_t rules)
{
    n_validators = 4;
    struct world *world = world_new();

    world->rules = rules;
    hand_over(world, "root-a");
    hand_over(world, "root-b");
    EXPECT(root_does(world, GRANT_BELOW("@acme:own", ACME, "acme/")), APPLIED);
    EXPECT(root_does(world, GRANT_BELOW("@acme:locks", ACME, "locks/")), APPLIED);
    EXPECT(root_does(world, GRANT_BELOW("@bolt:own", BOLT, "bolt/")), APPLIED);
    EXPECT(root_does(world, GRANT_BELOW("@bolt:locks", BOLT, "locks/")), APPLIED);
    EXPECT(world_do(world, ACME, ENROL_BELOW("@acme/w", WORKER, "acme", "locks/a/")), APPLIED);
    EXPECT(world_do(world, BOLT, ENROL_BELOW("@bolt/w", OTHER, "bolt", "bolt/jobs/")), APPLIED);
    EXPECT(root_does(world, EVENT(ReadsChosen, 1)), APPLIED);
    return world;
}

static inline struct world *world_of_prefixes(void)
{
    return world_of_prefixes_under(rules_known);
}

static inline struct read_scope scope_of(const struct world *world, unsigned int actor)
{
    const struct key key = actor_key(actor);

    return read_scope_of(world->authority, &key, text("kernel"), world->time_ms);
}

/* These give event records, of which the last eight stay valid. */
static inline struct span record_of(enum event_type type, const union event_payload *payload)
{
    static uint8_t room[8][4 * KIB];
    static unsigned int n;
    uint8_t *bytes = room[n++ % N_ELEMENTS(room)];
    const size_t size =
        event_encode(&(struct event_head){.type = type}, payload, bytes, sizeof(room[0]));

    ck_assert_uint_gt(size, 0);
    return span_of(bytes, size);
}

static inline struct span record_of_edits(const struct object_edit *list, size_t n)
{
    static struct object_edits edits;
    uint8_t bytes[2 * KIB];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    edits.n = (uint32_t)n;
    memcpy(edits.list, list, n * sizeof(*list));
    object_edits_write(&edits, &writer);
    return record_of(EVENT(ObjectsTransacted, .changes = span_of(bytes, writer.size)));
}

#define TRANSACTION(...)                                                                           \
    record_of_edits((const struct object_edit[]){__VA_ARGS__},                                     \
                    N_ELEMENTS(((const struct object_edit[]){__VA_ARGS__})))
#define REMOVAL(list) record_of(EVENT(ObjectsRemoved, .names = text(list)))
#define RELEASE(name) record_of(EVENT(LeaseReleased, .resource = text(name), .lease_id = {{1}}))
#define COMPARE(object) ((struct object_edit){OBJECT_COMPARE, .name = text(object)})

#endif
