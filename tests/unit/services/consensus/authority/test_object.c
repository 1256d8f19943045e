/* object, object_write, object_lease, object_share: what an ObjectsChanged does, case by case. */
#include "services/consensus/authority/query/fill.h"
#include "services/consensus/authority/object/object_lease.h"
#include "services/consensus/authority/query/queue_query.h"
#include "common/pure/stream/stream_objects.h"
#include "tests/support/crowd_world.h"
#include "tests/support/object_rig.h"

constexpr unsigned TTL_MS = 1000;

static uint64_t revision_of(const struct world *world, const char *name)
{
    return object_of(world, text(name)).revision;
}

static struct object_edit expect(const char *name, uint64_t revision)
{
    return if_revision((struct object_edit){.action = OBJECT_EXPECT, .name = text(name)}, revision);
}

static void grant(struct world *world, unsigned int actor, const char *id, unsigned int subject,
                  struct payload_CapabilityGranted terms)
{
    union event_payload payload = {.CapabilityGranted = terms};

    payload.CapabilityGranted.capability_id = text(id);
    payload.CapabilityGranted.subject = actor_key(subject);
    add_rights(&payload.CapabilityGranted.rights, "*/*");
    ck_assert_int_eq(world_do(world, actor, EVENT_CapabilityGranted, &payload), OUTCOME_APPLIED);
}

/* Tries `n` objects of the shape's size and lease, whose names begin with the shape's. Returns how
 * many were put. */
static uint32_t put_many(struct world *world, unsigned int actor, struct object_edit shape,
                         uint32_t n)
{
    struct object_edits edits = {1, {shape}};
    uint32_t n_put = 0;
    char name[32];

    for (uint32_t i = 0; i < n; i++) {
        edits.list[0].name =
            span_of(name, (size_t)snprintf(name, sizeof(name), "%.*s%u", (int)shape.name.size,
                                           shape.name.data, i));
        if (i % BUNDLE_EVENTS_MAX == 0)
            (void)world_bundle(world, actor);
        add_edits(world, &edits, 0);
        if (i + 1 == n || world->n_events == WORLD_EVENTS_MAX - 192)
            n_put += world_apply(world)->n_applied;
    }
    return n_put;
}

START_TEST(a_revision_is_the_records_number_plus_one)
{
    struct world *world = world_new();

    ck_assert_int_eq(EDIT(world, 0, put_of("a", 0)), OUTCOME_APPLIED);
    ck_assert_uint_eq(revision_of(world, "a"), 1);
    ck_assert_uint_eq(world->executed.n_derived, 0);
    ck_assert_int_eq(EDIT(world, 1, put_of("a", SMALL_VALUE_MAX), put_of("b", 257)),
                     OUTCOME_APPLIED);
    ck_assert_uint_eq(world->executed.revisions[0], 2);

    const struct object_fact fact = object_of(world, text("a"));
    ck_assert(fact.revision == 2 && fact.created == 1 && fact.n_changes == 2);
    ck_assert(span_eq(fact.value, value_of(0, SMALL_VALUE_MAX)));
    ck_assert_int_eq(EDIT(world, 0, delete_of("a"), delete_of("never")), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, if_revision(put_of("a", 1), 0)), OUTCOME_APPLIED);
    ck_assert_uint_eq(object_of(world, text("a")).n_changes, 1);
    ck_assert_uint_eq(revision_of(world, "a"), 6); /* two ObjectsReplaced lie in between */
}
END_TEST

START_TEST(one_failed_expectation_changes_nothing)
{
    struct world *world = world_new();

    ck_assert_int_eq(EDIT(world, 0, put_of("a", 1), put_of("b", 1)), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, delete_of("a"), put_of("c", 1), expect("b", 0)),
                     OUTCOME_REVISION_MISMATCH);
    ck_assert_int_eq(EDIT(world, 0, on_lease(put_of("c", 1), "none"), expect("d", 1)),
                     OUTCOME_REVISION_MISMATCH);
    ck_assert_int_eq(EDIT(world, 0, delete_of("a"), on_lease(put_of("c", 1), "none")),
                     OUTCOME_LEASE_LOST);
    ck_assert(revision_of(world, "a") == 1 && revision_of(world, "c") == 0);
    /* An expectation is about the state before the event. */
    ck_assert_int_eq(EDIT(world, 0, delete_of("a"), expect("a", 1)), OUTCOME_APPLIED);
}
END_TEST

static struct object_edit range_of(const char *from, const char *to, uint64_t count,
                                   uint64_t revision)
{
    return if_revision(
        (struct object_edit){OBJECT_EXPECT_RANGE, text(from), .to = text(to), .count = count},
        revision);
}

START_TEST(a_range_expectation_notices_every_change_in_it)
{
    struct world *world = world_new();

    ck_assert_int_eq(EDIT(world, 0, put_of("a/1", 1), put_of("a/2", 1), put_of("a0", 1)),
                     OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, range_of("a/", "a0", 2, 1)), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, range_of("a/2", "", 2, 1)), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, range_of("a/", "a0", 1, 1)), OUTCOME_REVISION_MISMATCH);
    ck_assert_int_eq(EDIT(world, 0, range_of("a/", "a0", 3, 1)), OUTCOME_REVISION_MISMATCH);
    ck_assert_int_eq(EDIT(world, 0, delete_of("a/1"), put_of("a/3", 1)), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, range_of("a/", "a0", 2, 1)), OUTCOME_REVISION_MISMATCH);
}
END_TEST

START_TEST(an_event_that_was_held_back_is_too_late)
{
    struct world *world = world_new();

    (void)world_bundle(world, 0);
    add_edits(world, &(struct object_edits){1, {put_of("a", 1)}}, world->time_ms);
    add_edits(world, &(struct object_edits){.n = 0}, world->time_ms + 1);
    (void)world_apply(world);
    ck_assert_int_eq(world->executed.codes.data[0], OUTCOME_OBJECT_TOO_LATE);
    ck_assert_int_eq(world->executed.codes.data[1], OUTCOME_APPLIED);
}
END_TEST

START_TEST(every_name_needs_the_right)
{
    struct world *world = world_new();

    grant(world, 0, "a", 2, (struct payload_CapabilityGranted){.resource_prefix = text("a/")});
    ck_assert_int_eq(do_grant(world, 0, "leases", 3, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 3, put_of("a/1", 1)), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(EDIT(world, 2, put_of("a/1", 1), put_of("b/1", 1)), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(EDIT(world, 2, put_of("a/1", 1), delete_of("b/1")), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(EDIT(world, 2, put_of("a/1", 1), expect("b/1", 0)), OUTCOME_NO_RIGHT);
    ck_assert_uint_eq(revision_of(world, "a/1"), 0);
    grant(world, 1, "b", 2, (struct payload_CapabilityGranted){.resource_prefix = text("b/")});
    ck_assert_int_eq(EDIT(world, 2, put_of("a/1", 1), put_of("b/1", 1)), OUTCOME_APPLIED);
}
END_TEST

static const struct {
    struct object_edit edit;
    uint32_t n; /* times; all but a put or delete of one name may be repeated */
    const char *flaw;
} flawed[] = {
#define NAME(literal) {(const uint8_t *)(literal), sizeof(literal) - 1}
    {{OBJECT_PUT, NAME("a b"), .count = 0}, 1, "printable"},
    {{OBJECT_PUT, NAME(""), .count = 0}, 1, "1 to 512"},
    {{OBJECT_DELETE, NAME("a"), .count = 0}, 2, "only once"},
    {{OBJECT_EXPECT, NAME("a"), .has_if_revision = true}, 17, "16 expectations"},
    {{OBJECT_PUT, NAME("a"), .lease_id = {{1}}}, 1, "lease's resource"},
    {{OBJECT_EXPECT_RANGE, NAME("a"), .count = 129}, 1, "at most 128"},
    {{OBJECT_EXPECT, NAME("a"), .if_revision = UINT64_MAX}, 1, "2^53"},
#undef NAME
};

START_TEST(the_door_and_execution_refuse_a_malformed_list_alike)
{
    struct world *world = world_new();
    struct object_edits edits = {.n = flawed[_i].n};

    (void)world_apply(world);
    for (uint32_t i = 0; i < edits.n; i++)
        edits.list[i] = flawed[_i].edit;
    const struct bundle_view *bundle = world_bundle(world, 0);
    add_edits(world, &edits, 0);
    const struct authority_refusal refusal =
        authority_admit(world->authority, bundle, world->height + 1);
    ck_assert_int_eq(refusal.code, OUTCOME_BAD_PAYLOAD);
    ck_assert_str_eq(refusal.field, "changes");
    ck_assert_msg(strstr(refusal.reason, flawed[_i].flaw) != nullptr, "%s", refusal.reason);
    ck_assert_int_eq(world_apply(world)->codes.data[0], OUTCOME_BAD_PAYLOAD);
}
END_TEST

START_TEST(older_rules_know_neither_the_type_nor_its_cost)
{
    struct world *world = world_new();
    struct wire_event event;

    world->rules = RULES_PROMPT_CLEANUP;
    ck_assert_int_eq(EDIT(world, 0, put_of("a", 1), expect("b", 0)), OUTCOME_UNKNOWN_TYPE);
    ck_assert_int_eq(wire_decode_as(WIRE_event, world->events[0], &event), WIRE_OK);
    ck_assert_uint_eq(cost_of_event(EVENT_ObjectsChanged, 300), cost_of_event(EVENT_NONE, 300));
    ck_assert_uint_eq(cost_surcharge(EVENT_ObjectsChanged, event.payload, RULES_OBJECTS), 20);
    world->rules = RULES_OBJECTS;
    ck_assert_int_eq(EDIT(world, 0, put_of("a", 1)), OUTCOME_APPLIED);
}
END_TEST

START_TEST(the_value_and_the_lease_stand_in_the_root)
{
    const struct object_edit edits[] = {put_of("a", 300), put_of("a", 301),
                                        on_lease(put_of("a", 300), "r"), put_of("b", 300)};
    struct hash roots[N_ELEMENTS(edits)];

    for (size_t i = 0; i < N_ELEMENTS(edits); i++) {
        struct world *world = world_new();
        ck_assert_int_eq(do_issue(world, 0, "r", TTL_MS), OUTCOME_APPLIED);
        ck_assert_int_eq(EDIT(world, 0, edits[i]), OUTCOME_APPLIED);
        roots[i] = world->executed.authority_root;
        ck_assert(i == 0 || !hash_eq(&roots[0], &roots[i]));
    }
}
END_TEST

/* ---- leases ---- */

START_TEST(only_an_actor_that_may_release_a_lease_changes_its_objects)
{
    struct world *world = world_new();
    struct object_edit stale = on_lease(put_of("b", 1), "r");

    grant(world, 0, "c", 2, (struct payload_CapabilityGranted){.ttl_ms = 0});
    ck_assert_int_eq(do_issue(world, 2, "r", TTL_MS), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 1, on_lease(put_of("a", 1), "r")), OUTCOME_LEASE_NOT_HOLDER);
    ck_assert_int_eq(EDIT(world, 2, on_lease(put_of("a", 1), "r")), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 1, put_of("a", 1)), OUTCOME_LEASE_NOT_HOLDER);
    ck_assert_int_eq(EDIT(world, 1, delete_of("a")), OUTCOME_LEASE_NOT_HOLDER);
    stale.lease_id = (struct hash){{1}};
    ck_assert_int_eq(EDIT(world, 2, stale), OUTCOME_LEASE_LOST);

    /* The actor above may, and its put takes the object off the lease. */
    ck_assert_int_eq(EDIT(world, 0, put_of("a", 1)), OUTCOME_APPLIED);
    ck_assert_int_eq(do_release(world, 2, "r"), OUTCOME_APPLIED);
    ck_assert_uint_ne(revision_of(world, "a"), 0);
}
END_TEST

static void end_by_release(struct world *world)
{
    ck_assert_int_eq(do_release(world, 2, "r"), OUTCOME_APPLIED);
}

static void end_by_time(struct world *world)
{
    world->time_ms += TTL_MS;
    (void)world_apply(world);
}

static void end_by_revocation(struct world *world)
{
    const union event_payload payload = {.CapabilityRevoked = {text("c"), 1}};

    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityRevoked, &payload), OUTCOME_APPLIED);
}

static void (*const ends[])(struct world *) = {end_by_release, end_by_time, end_by_revocation};

START_TEST(objects_end_with_their_lease_a_thousand_in_a_block)
{
    struct world *world = world_new();

    grant(world, 0, "c", 2, (struct payload_CapabilityGranted){.ttl_ms = 0});
    ck_assert_int_eq(do_issue(world, 2, "r", TTL_MS), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 2, put_of("stays", 1)), OUTCOME_APPLIED);
    ck_assert_uint_eq(put_many(world, 2, on_lease(put_of("o", 1), "r"), 1003), 1003);
    ends[_i](world);
    ck_assert_uint_eq(authority_count(world->authority).objects, 4);
    ck_assert_uint_eq(authority_due_ms(world->authority), world->time_ms + 1);
    ck_assert(revision_of(world, "o999") == 0 && revision_of(world, "o1000") != 0);

    ck_assert_uint_eq(world_apply(world)->n_derived, 1 + 3); /* after an ObjectsSettled */
    ck_assert_uint_eq(authority_count(world->authority).objects, 1);
    ck_assert_uint_eq(authority_due_ms(world->authority), 0);
}
END_TEST

START_TEST(a_lease_has_a_bounded_number_of_objects)
{
    const uint64_t rules = RULES_ROOM - (uint64_t)_i;
    struct world *world = crowd_world(rules, (struct authority_limits){.objects = 200000});

    ck_assert_int_eq(do_issue(world, 0, "r", TTL_MS), OUTCOME_APPLIED);
    ck_assert_uint_eq(put_many(world, 0, on_lease(put_of("o", 0), "r"), OBJECTS_OF_LEASE_MAX + 1),
                      OBJECTS_OF_LEASE_MAX);
    ck_assert_int_eq(EDIT(world, 0, on_lease(put_of("x", 1), "r")), OUTCOME_OBJECT_LEASE_FULL);
    ck_assert_int_eq(EDIT(world, 0, on_lease(put_of("o7", 1), "r")), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, on_lease(put_of("x", 1), "r"), delete_of("o7")),
                     rules < RULES_ROOM ? OUTCOME_OBJECT_LEASE_FULL : OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, on_lease(put_of("y", 1), "r"), delete_of("none")),
                     OUTCOME_OBJECT_LEASE_FULL);
}
END_TEST

/* ---- room ---- */

static struct world *small_world(unsigned int roots)
{
    n_roots = roots;
    struct world *world =
        crowd_world(RULES_OBJECTS, (struct authority_limits){.objects = 60,
                                                             .object_cells = 120,
                                                             .objects_reserved = 600,
                                                             .object_cells_reserved = 1200});
    n_roots = 3;
    return world;
}

START_TEST(each_root_keeps_its_part_and_t0_raises_both_limits)
{
    struct world *world = small_world(3);

    ck_assert_uint_eq(put_many(world, 0, put_of("a", 1), 100), 40);
    ck_assert_int_eq(EDIT(world, 0, put_of("x", 1)), OUTCOME_OBJECT_SHARE_FULL);
    const struct fill fill = authority_fill(world->authority, LIMIT_objects_max);
    ck_assert(fill.bound == FILL_OF_ROOT && fill_ratio(&fill) >= 1);
    ck_assert_int_eq(crowd_set(world, "objects_max=600"), OUTCOME_APPLIED);
    ck_assert_uint_eq(put_many(world, 0, put_of("b", 1), 100), 80 - 40);
    ck_assert_uint_eq(put_many(world, 1, put_of("c", 300), 100), 20 / 2);
    ck_assert_int_eq(crowd_set(world, "object_cells_max=119"), OUTCOME_LIMIT_LOWERED);
    ck_assert_int_eq(crowd_set(world, "object_cells_max=1200"), OUTCOME_APPLIED);
    ck_assert_uint_eq(put_many(world, 0, put_of("d", 1), 500), 400 - 80);
}
END_TEST

START_TEST(a_full_table_still_takes_writes_that_do_not_grow)
{
    struct world *world = small_world(1);

    ck_assert_uint_eq(put_many(world, 0, put_of("a", 300), 100), 60);
    ck_assert_int_eq(EDIT(world, 0, put_of("x", 1)), OUTCOME_STATE_FULL);
    ck_assert_int_eq(EDIT(world, 0, put_of("a1", 511)), OUTCOME_STATE_FULL);
    ck_assert_int_eq(EDIT(world, 0, put_of("a1", 510)), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, put_of("x", 300), delete_of("a1")), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, put_of("a2", 600), put_of("a3", 1)), OUTCOME_APPLIED);

    /* The room that a refused event had freed is taken again. */
    ck_assert_int_eq(EDIT(world, 0, delete_of("a4"), put_of("y", 600)), OUTCOME_STATE_FULL);
    ck_assert_uint_eq(authority_free(world->authority, LIMIT_object_cells_max), 0);
    ck_assert_uint_ne(revision_of(world, "a4"), 0);
}
END_TEST

START_TEST(a_delegate_leaves_as_much_as_it_takes_also_after_a_new_grant)
{
    struct world *world = small_world(1);

    grant(world, 0, "c", 2, (struct payload_CapabilityGranted){.ttl_ms = 0});
    grant(world, 2, "below", 3, (struct payload_CapabilityGranted){.ttl_ms = 0});
    ck_assert_uint_eq(put_many(world, 3, put_of("a", 1), 100), 30);
    ck_assert_int_eq(do_revoke(world, 2, "below"), OUTCOME_APPLIED);
    grant(world, 2, "below", 3, (struct payload_CapabilityGranted){.ttl_ms = 0});
    ck_assert_int_eq(EDIT(world, 3, put_of("x", 1)), OUTCOME_OBJECT_SHARE_FULL);

    /* Others have taken more since, and it can still change what it has. */
    ck_assert_uint_eq(put_many(world, 0, put_of("b", 1), 20), 20);
    ck_assert_int_eq(EDIT(world, 3, put_of("a1", 2)), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 3, put_of("b1", 2)), OUTCOME_OBJECT_SHARE_FULL);
}
END_TEST

START_TEST(a_quota_allows_sixteen_cells_for_each_lease_and_the_last_writer_pays)
{
    struct world *world = small_world(1);
    const struct authority_question question = {text("kernel"), actor_key(3), EVENT_ObjectsChanged,
                                                text("x"), 0};
    struct object_share_view share;

    grant(world, 0, "c", 2, (struct payload_CapabilityGranted){.leases_max = 1});
    grant(world, 2, "below", 3, (struct payload_CapabilityGranted){.ttl_ms = 0});
    ck_assert_uint_eq(put_many(world, 3, put_of("a", 1000), 9), 4);
    ck_assert(authority_find_full_object_share(world->authority, &question, &share));
    ck_assert(span_eq(share.id, text("c")) && share.used == 16 && share.quota == 16);
    ck_assert_int_eq(EDIT(world, 0, put_of("a0", 1000)), OUTCOME_APPLIED);
    ck_assert_uint_eq(put_many(world, 3, put_of("b", 1), 9), 4);
}
END_TEST

/* ---- recoveries ---- */

static uint64_t namespace_revision(struct world *world)
{
    static struct object_walk walk;
    const struct object_search search = {
        .space = text("kernel"),
        .height = world->height,
        .n_records = ledger_find(execution_ledger(world->execution), text("kernel"))->n_records};

    object_walk_begin(&walk, world->authority, &search);
    return walk.revision;
}

/* The second world is a backup of the first one's first block. */
START_TEST(revisions_grow_across_a_recovery_that_cuts_history)
{
    struct world *lost = world_of_validators(4), *world = world_of_validators(4);
    struct members next;
    struct eras eras;

    ck_assert_int_eq(EDIT(lost, 0, put_of("a", 1)), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, put_of("a", 1)), OUTCOME_APPLIED);
    ck_assert_uint_eq(put_many(lost, 0, put_of("a", 1), 50), 50);
    const uint64_t highest = namespace_revision(lost);

    authority_members(world->authority, &next);
    next.rules = RULES_RECOVERY;
    execution_recover(world->execution, &next);
    (void)world_apply(world);
    const uint64_t resumed = namespace_revision(world);
    ck_assert_uint_gt(resumed, highest);
    ck_assert(!authority_remembers_objects(
        world->authority, &(struct object_search){.space = text("kernel"), .height = 1},
        world->height));
    ck_assert_int_eq(EDIT(world, 0, if_revision(put_of("a", 2), 1)), OUTCOME_APPLIED);
    ck_assert_uint_eq(revision_of(world, "a"), resumed + 1);
    ck_assert_uint_eq(object_of(world, text("a")).created, 1);

    authority_list_eras(world->authority, text("kernel"), &eras);
    ck_assert_uint_eq(stream_revision_of(&eras, 1), resumed + 1);
    ck_assert_uint_eq(stream_position_of_revision(&eras, 1), 0);
    ck_assert_uint_eq(stream_position_of_revision(&eras, highest), 1);
    ck_assert_uint_eq(stream_position_of_revision(&eras, resumed + 2), 2);
}
END_TEST

UNIT_MAIN("object", nullptr, worlds_end, {
    tcase_add_test(tc, a_revision_is_the_records_number_plus_one);
    tcase_add_test(tc, one_failed_expectation_changes_nothing);
    tcase_add_test(tc, a_range_expectation_notices_every_change_in_it);
    tcase_add_test(tc, an_event_that_was_held_back_is_too_late);
    tcase_add_test(tc, every_name_needs_the_right);
    tcase_add_loop_test(tc, the_door_and_execution_refuse_a_malformed_list_alike, 0,
                        N_ELEMENTS(flawed));
    tcase_add_test(tc, older_rules_know_neither_the_type_nor_its_cost);
    tcase_add_test(tc, the_value_and_the_lease_stand_in_the_root);
    tcase_add_test(tc, only_an_actor_that_may_release_a_lease_changes_its_objects);
    tcase_add_loop_test(tc, objects_end_with_their_lease_a_thousand_in_a_block, 0,
                        N_ELEMENTS(ends));
    tcase_add_loop_test(tc, a_lease_has_a_bounded_number_of_objects, 0, 2);
    tcase_add_test(tc, each_root_keeps_its_part_and_t0_raises_both_limits);
    tcase_add_test(tc, a_full_table_still_takes_writes_that_do_not_grow);
    tcase_add_test(tc, a_delegate_leaves_as_much_as_it_takes_also_after_a_new_grant);
    tcase_add_test(tc, a_quota_allows_sixteen_cells_for_each_lease_and_the_last_writer_pays);
    tcase_add_test(tc, revisions_grow_across_a_recovery_that_cuts_history);
})
