/* object_write, object_range: compares, branches and deleted ranges of an ObjectsTransacted. */
#include "common/pure/event/cost.h"
#include "tests/support/lease_rig.h"
#include "tests/support/object_mirror.h"
#include "tests/support/object_rig.h"

static enum outcome transact(struct world *world, unsigned actor, const struct object_edit *list,
                             size_t n)
{
    static struct object_edits edits;

    edits.n = (uint32_t)n;
    memcpy(edits.list, list, n * sizeof(*list));
    (void)world_bundle(world, actor);
    add_edits_as(world, EVENT_ObjectsTransacted, &edits, 0);
    return (enum outcome)world_apply(world)->codes.data[0];
}

#define TRANSACT(world, actor, ...)                                                                \
    transact(world, actor, (const struct object_edit[]){__VA_ARGS__},                              \
             sizeof((const struct object_edit[]){__VA_ARGS__}) / sizeof(struct object_edit))

static struct object_edit range_of(const char *from, const char *to, uint64_t count)
{
    return (struct object_edit){
        .action = OBJECT_DELETE_RANGE, .name = text(from), .to = text(to), .count = count};
}

static bool has(const struct world *world, const char *name)
{
    return object_of(world, text(name)).revision != 0;
}

/* PREFIX0000 and so on. */
static void fill(struct world *world, const char *prefix, uint32_t n, const char *lease)
{
    static struct object_edits edits = {.n = 1};
    char name[32];

    (void)world_bundle(world, 0);
    for (uint32_t i = 0; i < n; i++) {
        (void)snprintf(name, sizeof(name), "%s%04u", prefix, i);
        edits.list[0] = on_lease(put_of(name, 1), lease);
        add_edits(world, &edits, 0);
    }
    ck_assert_uint_eq(world_apply(world)->n_applied, n);
}

/* a was created at 1 and changed at 2, to 300 bytes. b was created at 2. */
static const struct {
    const char *name, *to;
    enum object_property property;
    enum object_relation relation;
    uint32_t operand;
    bool holds;
} compares[] = {
    {"a", "", OBJECT_REVISION, OBJECT_EQUAL, 2, true},
    {"a", "", OBJECT_CREATED, OBJECT_LESS, 2, true},
    {"a", "", OBJECT_CHANGES, OBJECT_GREATER, 2, false},
    {"a", "", OBJECT_VALUE, OBJECT_EQUAL, 300, true},
    {"a", "", OBJECT_VALUE, OBJECT_GREATER, 299, true},
    {"a", "", OBJECT_VALUE, OBJECT_LESS, 301, true},
    {"a", "", OBJECT_LEASE, OBJECT_NOT_EQUAL, 0, false},
    {"z", "", OBJECT_CREATED, OBJECT_EQUAL, 0, true},
    {"z", "", OBJECT_VALUE, OBJECT_NOT_EQUAL, 1, false},
    {"a", "c", OBJECT_REVISION, OBJECT_EQUAL, 2, true},
    {"a", "c", OBJECT_CREATED, OBJECT_EQUAL, 1, false},
    {"x", "y", OBJECT_CHANGES, OBJECT_GREATER, 0, false},
};

START_TEST(a_compare_chooses_the_branch_and_watchers_see_only_that)
{
    struct world *world = world_new();
    struct object_edit compare = {.action = OBJECT_COMPARE,
                                  .name = text(compares[_i].name),
                                  .to = text(compares[_i].to),
                                  .count = compares[_i].to[0] != 0 ? 2 : 0,
                                  .property = compares[_i].property,
                                  .relation = compares[_i].relation};

    mirror_begin();
    ck_assert_int_eq(EDIT(world, 0, put_of("a", 1)), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 0, put_of("a", 300), put_of("b", 1)), OUTCOME_APPLIED);
    if (compare.property == OBJECT_VALUE)
        compare.value = value_of(0, compares[_i].operand);
    else
        compare.number = compares[_i].operand;
    ck_assert_int_eq(TRANSACT(world, 0, compare),
                     compares[_i].holds ? OUTCOME_APPLIED : OUTCOME_REVISION_MISMATCH);
    compare.skip = 2;
    ck_assert_int_eq(TRANSACT(world, 0, delete_of("a"), compare, put_of("yes", 1),
                              {.action = OBJECT_SKIP, .skip = 1}, put_of("no", 1),
                              range_of("b", "c", 1)),
                     OUTCOME_APPLIED);
    ck_assert(has(world, "yes") == compares[_i].holds && has(world, "no") != compares[_i].holds &&
              !has(world, "a") && !has(world, "b"));
    world_watcher.block = nullptr;
}
END_TEST

START_TEST(a_range_is_deleted_whole_or_not_at_all)
{
    struct world *world = world_new();

    fill(world, "k/", 40, "");
    ck_assert_int_eq(do_issue(world, 1, "theirs", 60000), OUTCOME_APPLIED);
    ck_assert_int_eq(EDIT(world, 1, on_lease(put_of("l", 1), "theirs")), OUTCOME_APPLIED);
    ck_assert_int_eq(TRANSACT(world, 0, range_of("k/", "k0", 39)), OUTCOME_OBJECT_RANGE_EXCEEDED);
    ck_assert_int_eq(TRANSACT(world, 0, range_of("k/", "", 99)), OUTCOME_LEASE_NOT_HOLDER);
    ck_assert_int_eq(TRANSACT(world, 0, range_of("k/", "k0", 40), put_of("k/new", 1)),
                     OUTCOME_OBJECT_WRITES_CLASH);
    ck_assert_int_eq(TRANSACT(world, 0, put_of("a", 1), delete_of("a")),
                     OUTCOME_OBJECT_WRITES_CLASH);
    ck_assert_int_eq(
        TRANSACT(world, 0, range_of("k/", "k0", OBJECT_RANGE_MAX), range_of("a", "b", 1)),
        OUTCOME_BAD_PAYLOAD);
    ck_assert_int_eq(EDIT(world, 0, range_of("k/", "k0", 40)), OUTCOME_BAD_PAYLOAD);
    ck_assert_uint_eq(authority_count(world->authority).objects, 41);
    ck_assert_int_eq(TRANSACT(world, 0, range_of("k/0010", "k0", 30), delete_of("k/0000"),
                              range_of("k/", "k/0018", 18)),
                     OUTCOME_APPLIED);
    ck_assert_uint_eq(authority_count(world->authority).objects, 1);
    ck_assert_uint_eq(count_derived(world, "ObjectsRemoved"), 4); /* 17 and 22 names */
}
END_TEST

START_TEST(a_range_needs_the_right_for_all_its_names)
{
    struct world *world = world_new();
    union event_payload grant = {.CapabilityGranted = {.capability_id = text("k"),
                                                       .subject = actor_key(5),
                                                       .resource_prefix = text("k/")}};

    add_rights(&grant.CapabilityGranted.rights, "object/write");
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &grant), OUTCOME_APPLIED);
    ck_assert_int_eq(TRANSACT(world, 5, range_of("k/", "k1", 9)), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(TRANSACT(world, 5, {.action = OBJECT_COMPARE, .name = text("k/"), .count = 9}),
                     OUTCOME_NO_RIGHT);
    ck_assert_int_eq(TRANSACT(world, 5, range_of("k/", "k0", 9)), OUTCOME_APPLIED);
}
END_TEST

START_TEST(a_bundle_runs_no_more_ranges_than_a_block_pays_for)
{
    const struct object_edits edits = {1, {range_of("a", "b", OBJECT_RANGE_MAX)}};
    struct world *world = world_new();

    (void)world_bundle(world, 0);
    add_edits_as(world, EVENT_ObjectsTransacted, &edits, 0);
    add_edits_as(world, EVENT_ObjectsTransacted, &edits, 0);
    ck_assert_uint_eq(world_apply(world)->n_applied, 1);
    for (enum event_type type = 0; type < EVENT_NONE; type++)
        if (event_rules(type) > RULES_OBJECTS)
            ck_assert_uint_eq(cost_surcharge(type, value_of(0, 999), RULES_OBJECTS),
                              cost_surcharge(EVENT_NONE, value_of(0, 999), RULES_OBJECTS));
}
END_TEST

START_TEST(the_objects_of_a_lease_end_in_one_block)
{
    struct world *world = world_new();
    char name[OBJECT_NAME_MAX + 1] = "";

    ck_assert_int_eq(do_issue(world, 0, "one", 5000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "two", 6000), OUTCOME_APPLIED);
    memset(name, 'n', OBJECT_NAME_MAX);
    ck_assert_int_eq(TRANSACT(world, 0, on_lease(put_of(name, OBJECT_VALUE_MAX), "two")),
                     OUTCOME_APPLIED);
    ck_assert(span_eq(object_of(world, text(name)).value, value_of(0, OBJECT_VALUE_MAX)));
    fill(world, "a", 2, "one");
    fill(world, "b", BLOCK_OBJECT_ENDS_MAX - 1, "two");
    world->time_ms += 60000;
    (void)world_apply(world);
    ck_assert_uint_eq(authority_count(world->authority).objects, BLOCK_OBJECT_ENDS_MAX);
    (void)world_apply(world);
    ck_assert_uint_eq(authority_count(world->authority).objects, 0);
    ck_assert(count_derived(world, "ObjectsSettled") == 1 &&
              count_derived(world, "ObjectsRemoved") == 1);
}
END_TEST

UNIT_MAIN("object_range", nullptr, worlds_end, {
    tcase_add_loop_test(tc, a_compare_chooses_the_branch_and_watchers_see_only_that, 0,
                        N_ELEMENTS(compares));
    tcase_add_test(tc, a_range_is_deleted_whole_or_not_at_all);
    tcase_add_test(tc, a_range_needs_the_right_for_all_its_names);
    tcase_add_test(tc, a_bundle_runs_no_more_ranges_than_a_block_pays_for);
    tcase_add_test(tc, the_objects_of_a_lease_end_in_one_block);
})
