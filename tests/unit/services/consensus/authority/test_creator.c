/* Rules 6: the typed objects of a joint namespace belong to members, and T0 can delete them. */
#include "tests/support/joint_rig.h"
#include "tests/support/object_mirror.h"

#define SLOTS                                                                                      \
    "{'type':'s','states':{'booked':{}},'steps':{'s.Booked':{'to':'booked','right':'slot/book'},"  \
    "'s.Kept':{'from':'booked','right':'slot/keep','by':'creator'}}}"
#define BOOK(actor, name) EXPECT(STEP(world, actor, "s.Booked", name), APPLIED)
#define KEEP(actor, name, outcome) EXPECT(STEP(world, actor, "s.Kept", name), outcome)
#define LOSE(id, key)                                                                              \
    EXPECT(root_does(world, EVENT(MemberAssigned, text(id), text("acme"), actor_key(key))), APPLIED)
#define REVOKE(id) EXPECT(root_does(world, EVENT(CapabilityRevoked, text(id), 1)), APPLIED)

static struct world *port(uint64_t rules)
{
    n_validators = 4;
    struct world *world = world_new();

    world->rules = rules;
    EXPECT(do_register(world, OLD_ROOT, "s/", SLOTS), APPLIED);
    hand_over(world, "root-a");
    hand_over(world, "root-b");
    EXPECT(root_does(world, GRANT("@acme:all", ACME)), APPLIED);
    EXPECT(root_does(world, GRANT("@bolt:all", BOLT)), APPLIED);
    return world;
}

static void expect_member(const struct world *world, const char *name, const char *member)
{
    struct creator_view creator;

    ck_assert(authority_find_creator(world->authority, text("kernel"), text(name), &creator));
    ck_assert_str_eq(creator.member.text, member);
}

START_TEST(the_key_that_replaces_a_lost_one_controls_its_objects)
{
    struct world *world = port((uint64_t)_i);

    EXPECT(world_do(world, ACME, ENROL("w", WORKER, "acme")), APPLIED);
    BOOK(ACME, "s/1");
    EXPECT(world_do(world, ACME, ROTATE(OTHER)), APPLIED);
    LOSE("@acme:all", NEXT);
    KEEP(BOLT, "s/1", STEP_NOT_CREATOR);
    KEEP(WORKER, "s/1", STEP_NOT_CREATOR);
    if (_i == 5) {
        KEEP(NEXT, "s/1", STEP_NOT_CREATOR);
        return;
    }
    KEEP(NEXT, "s/1", APPLIED);
    LOSE("@acme:all", 20);
    EXPECT(world_do(world, 20, ROTATE(21)), APPLIED);
    KEEP(21, "s/1", APPLIED);
}
END_TEST

START_TEST(a_rival_gains_nothing_from_a_stolen_key)
{
    struct world *world = port(RULES_MEMBER_OBJECTS);

    BOOK(ACME, "s/1");
    REVOKE("@acme:all");
    EXPECT(world_do(world, BOLT, ENROL("thief", ACME, "bolt")), APPLIED);
    KEEP(ACME, "s/1", STEP_NOT_CREATOR);
    EXPECT(root_does(world, GRANT("outsider", OTHER)), APPLIED);
    KEEP(OTHER, "s/1", STEP_NOT_CREATOR);
    EXPECT(root_does(world, GRANT("@acme:new", NEXT)), APPLIED);
    KEEP(NEXT, "s/1", APPLIED);
}
END_TEST

START_TEST(a_worker_keeps_its_objects_while_it_can_take_their_steps)
{
    struct world *world = port(RULES_MEMBER_OBJECTS);

    EXPECT(world_do(world, ACME, ENROL("w", WORKER, "acme")), APPLIED);
    EXPECT(world_do(world, ACME, ENROL("colleague", OTHER, "acme")), APPLIED);
    BOOK(WORKER, "s/1");
    KEEP(ACME, "s/1", STEP_NOT_CREATOR);
    KEEP(WORKER, "s/1", APPLIED);
    if (_i == 0)
        EXPECT(world_do(world, ACME, IMPOSE(WORKER, NEXT)), APPLIED);
    if (_i == 1)
        EXPECT(do_grant(world, ACME, "less", WORKER, "slot/book"), APPLIED);
    if (_i > 0)
        EXPECT(do_revoke(world, ACME, "w"), APPLIED);
    if (_i == 0)
        KEEP(NEXT, "s/1", STEP_NOT_CREATOR);
    /* A grant of the root, such as an approver's, has to give the step's right itself. */
    EXPECT(root_does(world, EVENT(CapabilityGranted, text("@acme:vote"), actor_key(OTHER),
                                  .rights = {1, {text("adjudication/vote")}})),
           APPLIED);
    KEEP(OTHER, "s/1", STEP_NOT_CREATOR);
    KEEP(ACME, "s/1", APPLIED);
}
END_TEST

START_TEST(older_objects_get_their_members_with_rules_6)
{
    struct world *world = port(5);
    char name[16];

    EXPECT(world_do(world, ACME, ENROL("w", WORKER, "acme")), APPLIED);
    BOOK(WORKER, "s/left");
    EXPECT(do_revoke(world, ACME, "w"), APPLIED);
    for (unsigned int n = 0; n < 40; n++) {
        (void)snprintf(name, sizeof(name), "s/%u", n);
        BOOK(n % 2 == 0 ? ACME : BOLT, name);
    }
    EXPECT(world_do(world, ACME, ROTATE(OTHER)), APPLIED);
    EXPECT(root_does(world, GRANT("@core:all", NEXT)), APPLIED);
    (void)world_apply(world);
    expect_member(world, "s/0", "");

    /* The walk is cut into slices, and ends before the block's first bundle. */
    (void)world_bundle(world, OTHER);
    world_event(world, EVENT(CapabilityRevoked, .capability_id = text("@acme:all")));
    const struct wire_header header = {.rules_version = RULES_MEMBER_OBJECTS,
                                       .height = ++world->height,
                                       .time_ms = world->time_ms};
    execution_begin(world->execution, &header, world->bundles, 1);
    uint32_t n_slices = 1;
    while (execution_go_on(world->execution, 1) == nullptr)
        n_slices++;
    ck_assert_uint_ge(n_slices, 3);
    expect_member(world, "s/0", "acme");
    expect_member(world, "s/38", "acme");
    expect_member(world, "s/39", "bolt");
    expect_member(world, "s/left", "");
}
END_TEST

START_TEST(objects_from_before_a_hand_over_follow_their_creators)
{
    n_validators = 4;
    struct world *world = world_new();

    EXPECT(do_register(world, OLD_ROOT, "s/", SLOTS), APPLIED);
    EXPECT(world_do(world, OLD_ROOT, GRANT("team", ACME)), APPLIED);
    BOOK(ACME, "s/1");
    hand_over(world, "root-a");
    hand_over(world, "root-b");
    KEEP(ACME, "s/1", APPLIED);
    EXPECT(root_does(world, EVENT(MemberAssigned, text("team"), .member = text("acme"))), APPLIED);
    expect_member(world, "s/1", "");
    LOSE("team", NEXT);
    KEEP(NEXT, "s/1", APPLIED);

    /* Without members, only the creator counts. */
    world->next_set.b[0] = 1;
    EXPECT(
        world_do(world, NEXT,
                 EVENT(NamespaceRootReplaced, text("kernel"), text("root-a"), actor_key(ACME),
                       next_number(world), .keep_delegations = 1,
                       .expires_at_ms = world->time_ms + SOON_MS, .approvals = approved_by_t0(2))),
        APPLIED);
    KEEP(NEXT, "s/1", STEP_NOT_CREATOR);
    KEEP(ACME, "s/1", APPLIED);
}
END_TEST

static enum outcome root_edits(struct world *world, enum event_type type, struct object_edit edit)
{
    static struct object_edits edits;

    edits.n = 1;
    edits.list[0] = edit;
    begin_acts(world);
    add_edits_as(world, type, &edits, 0);
    approve_acts(world, next_number(world), 2);
    return world_apply(world)->codes.data[1];
}

START_TEST(the_root_deletes_objects_and_writes_none)
{
    struct world *world = port((uint64_t)_i);

    mirror_begin();
    BOOK(ACME, "s/1");
    REVOKE("@acme:all");
    EXPECT(root_edits(world, EVENT_ObjectsChanged, delete_of("s/1")), NO_RIGHT);
    EXPECT(root_edits(world, EVENT_ObjectsTransacted, put_of("plain", 1)), NO_RIGHT);
    ck_assert_int_eq(root_edits(world, EVENT_ObjectsTransacted, delete_of("s/1")),
                     _i == 5 ? OUTCOME_NO_RIGHT : OUTCOME_APPLIED);
    ck_assert_str_eq(state_of(world, "s/1"), _i == 5 ? "booked" : "none");
    world_watcher.block = nullptr;
}
END_TEST

/* Released validators take its name for a step's, which a root may not send. */
START_TEST(an_act_of_later_rules_has_the_outcome_that_released_programs_give_it)
{
    struct world *world = port(5);

    EXPECT(root_does(world, EVENT(CapabilityAmended, text("@acme:all"), .leases_max = 1)),
           NO_RIGHT);
}
END_TEST

UNIT_MAIN("creator", nullptr, worlds_end, {
    tcase_add_loop_test(tc, the_key_that_replaces_a_lost_one_controls_its_objects, 5, 7);
    tcase_add_test(tc, a_rival_gains_nothing_from_a_stolen_key);
    tcase_add_loop_test(tc, a_worker_keeps_its_objects_while_it_can_take_their_steps, 0, 3);
    tcase_add_test(tc, older_objects_get_their_members_with_rules_6);
    tcase_add_test(tc, objects_from_before_a_hand_over_follow_their_creators);
    tcase_add_loop_test(tc, the_root_deletes_objects_and_writes_none, 5, 7);
    tcase_add_test(tc, an_act_of_later_rules_has_the_outcome_that_released_programs_give_it);
})
