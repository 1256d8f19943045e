#include "services/consensus/authority/submission/permit.h"

#include "tests/support/type_rig.h"
#include "tests/support/unit.h"

constexpr unsigned TENANT = 2;

/* The tenant may write objects and issue leases below "a/". */
static struct world *tenant_world(uint64_t rules)
{
    struct world *world = world_new();
    const union event_payload grant = {
        .CapabilityGranted = {.capability_id = text("a"),
                              .subject = actor_key(TENANT),
                              .rights = {.n = 2, .items = {text("lease/*"), text("object/*")}},
                              .resource_prefix = text("a/"),
                              .ttl_ms = 1000}};

    world->rules = rules;
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &grant), OUTCOME_APPLIED);
    ck_assert_int_eq(do_register(world, 0, "t/",
                                 "{'type':'t.t','states':{'s':{}},'steps':{'t.New':{'to':'s'}}}"),
                     OUTCOME_APPLIED);
    return world;
}

/* l, p: a lease or a put below its prefix; L, P: outside; S: a step outside; u: one of an unknown
 * type; r: a rotation of its key. */
static void add_event(struct world *world, char kind)
{
    const char *name = kind >= 'a' ? "a/1" : "t/1";
    const union event_payload issue = issue_of(name, "h", 1000);

    if (kind == 'l' || kind == 'L')
        world_event(world, EVENT_LeaseIssued, &issue);
    else if (kind == 'p' || kind == 'P')
        add_edits(world, &(struct object_edits){1, {put_of(name, 10)}}, 0);
    else if (kind == 'r')
        world_event(
            world, EVENT_KeyRotated,
            &(union event_payload){.KeyRotated = {.new_key = actor_key(9), .possession = {{1}}}});
    else
        add_step(world, (struct step_wish){.name = "t.New", .object = name});
}

static const struct {
    const char *events;
    enum permit_verdict verdict;
    uint32_t position;
} bundles[] = {
    {"lp", PERMIT_ORDER, 0}, {"r", PERMIT_ORDER, 0},   {"lL", PERMIT_ORDER, 0},
    {"L", PERMIT_NONE, 0},   {"PSLu", PERMIT_NONE, 0}, {"lLP", PERMIT_SOME, 2},
    {"pS", PERMIT_SOME, 1},  {"pu", PERMIT_SOME, 1},   {"Lr", PERMIT_SOME, 0},
    {"lPL", PERMIT_SOME, 1}, {"lPS", PERMIT_SOME, 1},  {"LLr", PERMIT_SOME, 0},
};

START_TEST(only_a_right_lets_content_in)
{
    struct world *world = tenant_world(rules_known);
    const struct bundle_view *bundle = world_bundle(world, TENANT);
    struct permit permit = {.position = UINT32_MAX};

    for (const char *kind = bundles[_i].events; *kind != 0; kind++)
        add_event(world, *kind);
    authority_permit(world->authority, bundle, world->time_ms, &permit);
    ck_assert_int_eq(permit.verdict, bundles[_i].verdict);
    ck_assert(permit.verdict != PERMIT_SOME || permit.position == bundles[_i].position);
    const struct span codes = world_apply(world)->codes;
    ck_assert_mem_eq(permit.codes, codes.data, codes.size);
}
END_TEST

START_TEST(a_right_ends_by_the_clock_and_then_nothing_is_told)
{
    struct world *world = tenant_world(rules_known);
    const struct bundle_view *bundle = world_bundle(world, TENANT);
    struct permit permit;

    add_event(world, 'p');
    add_event(world, 'u');
    authority_permit(world->authority, bundle, world->time_ms + 1000, &permit);
    ck_assert_int_eq(permit.verdict, PERMIT_NONE);
    ck_assert(permit.codes[0] == OUTCOME_NO_RIGHT && permit.codes[1] == OUTCOME_NO_RIGHT);
}
END_TEST

static const struct {
    const char *from, *to;
    bool is_inside;
} ranges[] = {
    {"a/", "a0", true},  {"a/b", "a/c", true}, {"a/~", "a0", true}, {"a/", "a00", false},
    {"a/", "a1", false}, {"a/x", "b", false},  {"a/", "z", false},  {"a/", "", false},
};

START_TEST(a_range_needs_the_right_for_all_its_names)
{
    for (uint64_t rules = RULES_OBJECTS; rules <= RULES_TENANTS; rules++) {
        struct world *world = tenant_world(rules);
        const struct bundle_view *bundle = world_bundle(world, TENANT);
        const struct object_edit range = {.action = OBJECT_EXPECT_RANGE,
                                          .name = text(ranges[_i].from),
                                          .to = text(ranges[_i].to),
                                          .has_if_revision = true};
        struct permit permit;

        add_edits(world, &(struct object_edits){1, {range}}, 0);
        authority_permit(world->authority, bundle, world->time_ms, &permit);
        ck_assert_int_eq(permit.verdict, ranges[_i].is_inside ? PERMIT_ORDER : PERMIT_NONE);
        ck_assert_int_eq(world_apply(world)->codes.data[0],
                         ranges[_i].is_inside || rules < RULES_TENANTS ? OUTCOME_APPLIED
                                                                       : OUTCOME_NO_RIGHT);
    }
}
END_TEST

START_TEST(a_transaction_without_names_needs_the_right_too)
{
    struct world *world = world_new();
    struct permit permit;

    EXPECT(do_grant(world, 0, "reader", TENANT, "job/run"), APPLIED);
    const struct bundle_view *bundle = world_bundle(world, TENANT);
    add_edits(world, &(struct object_edits){.n = 0}, 0);
    add_event(world, 'L');
    authority_permit(world->authority, bundle, world->time_ms, &permit);
    ck_assert_int_eq(permit.verdict, PERMIT_NONE);
}
END_TEST

/* "~" is the highest character of a name, and a range without an end has all later names. */
static const struct {
    const char *prefix, *from, *to;
    bool is_allowed;
} edges[] = {
    {"a~", "a~", "b", true},  {"a~~", "a~~", "b", true}, {"a~", "a~", "b0", false},
    {"a~", "a~", "c", false}, {"a~", "a~", "", false},   {"a~", "a}", "b", false},
    {"~~", "~~", "", true},   {"~~", "~", "", false},    {"ab", "ab", "a", true},
};

START_TEST(a_range_may_end_just_behind_a_prefix_of_the_highest_characters)
{
    struct world *world = world_new();
    union event_payload grant = {.CapabilityGranted = {.capability_id = text("a"),
                                                       .subject = actor_key(TENANT),
                                                       .resource_prefix = text(edges[_i].prefix)}};
    const struct object_edit edit = {
        .action = OBJECT_DELETE_RANGE, .name = text(edges[_i].from), .to = text(edges[_i].to)};

    add_rights(&grant.CapabilityGranted.rights, "object/*");
    EXPECT(world_do(world, 0, EVENT_CapabilityGranted, &grant), APPLIED);
    (void)world_bundle(world, TENANT);
    add_edits_as(world, EVENT_ObjectsTransacted, &(struct object_edits){1, {edit}}, 0);
    ck_assert_int_eq(apply_judged(world),
                     edges[_i].is_allowed ? OUTCOME_APPLIED : OUTCOME_NO_RIGHT);
}
END_TEST

UNIT_MAIN("permit", nullptr, worlds_end, {
    tcase_add_loop_test(tc, only_a_right_lets_content_in, 0, N_ELEMENTS(bundles));
    tcase_add_test(tc, a_right_ends_by_the_clock_and_then_nothing_is_told);
    tcase_add_loop_test(tc, a_range_needs_the_right_for_all_its_names, 0, N_ELEMENTS(ranges));
    tcase_add_test(tc, a_transaction_without_names_needs_the_right_too);
    tcase_add_loop_test(tc, a_range_may_end_just_behind_a_prefix_of_the_highest_characters, 0,
                        N_ELEMENTS(edges));
})
