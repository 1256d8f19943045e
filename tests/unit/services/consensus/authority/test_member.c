/* Joint namespaces: T0 acts as the root, and no member gains power over another's keys. */
#include "common/pure/event/login.h"
#include "services/consensus/authority/submission/permit.h"
#include "tests/support/joint_rig.h"

static void expect_member(const struct world *world, unsigned int actor, const char *name)
{
    const struct key key = actor_key(actor);
    const struct joint_name found = authority_member_of_key(world->authority, text("kernel"), &key);

    ck_assert_str_eq(found.text, name);
}

START_TEST(acts_run_only_as_they_were_approved)
{
    static const enum outcome faults[] = {OUTCOME_NOT_APPROVED, OUTCOME_ROOT_CHANGED,
                                          OUTCOME_ACTS_ALTERED};
    static struct permit permit;
    struct world *world = consortium();
    const uint64_t number = next_number(world);

    begin_acts(world);
    world->bundles[0].body.actor = actor_key(BOLT);
    world_event(world, EVENT(CapabilityRevoked, .capability_id = text("@acme:all")));
    approve_acts(world, number - (_i == 1), _i == 0 ? 1 : 2);
    if (_i == 2)
        world_event(world, GRANT("@bolt:more", BOLT));
    authority_permit(world->authority, world->bundles, world->time_ms, &permit);
    ck_assert_int_eq(permit.verdict, PERMIT_NONE);
    const struct span codes = world_apply(world)->codes;
    ck_assert_int_eq(codes.data[0], faults[_i]);
    EXPECT(codes.data[codes.size - 1], NOT_APPROVED);
    ck_assert_mem_eq(permit.codes, codes.data, codes.size);
    ck_assert_uint_eq(next_number(world), number);
    expect_member(world, ACME, "acme");
}
END_TEST

START_TEST(the_root_takes_no_lease)
{
    struct world *world = consortium();

    begin_acts(world);
    world_event(world, GRANT("@core:all", OTHER));
    approve_acts(world, next_number(world), 2);
    EXPECT(authority_admit(world->authority, world->bundles, world->height + 1).code, APPLIED);
    world_event(world, EVENT(LeaseIssued, text("r"), text("h"), .ttl_ms = 1));
    EXPECT(authority_admit(world->authority, world->bundles, world->height + 1).code, NO_RIGHT);
    (void)world_apply(world);
    EXPECT(root_does(world, EVENT(LeaseIssued, text("r"), text("h"), .ttl_ms = 1)), NO_RIGHT);

    /* A malformed act is refused as that, and not for its type. */
    begin_acts(world);
    world_raw(world, text("no event"));
    approve_acts(world, next_number(world), 2);
    EXPECT(authority_admit(world->authority, world->bundles, world->height + 1).code, BAD_PAYLOAD);
}
END_TEST

START_TEST(a_member_cannot_block_its_expulsion)
{
    struct world *world = consortium();

    EXPECT(root_does(world, GRANT("@bolt:spare", BOLT)), APPLIED);
    EXPECT(do_issue(world, BOLT, "crane", LONG_MS), APPLIED);
    EXPECT(do_revoke(world, BOLT, "@bolt:spare"), APPLIED);
    EXPECT(do_revoke(world, BOLT, "@bolt:all"), APPLIED);
    begin_acts(world);
    world_event(world, EVENT(CapabilityRevoked, text("@bolt:spare"), 1));
    world_event(world, EVENT(CapabilityRevoked, text("@bolt:all"), 1));
    approve_acts(world, next_number(world), 2);
    EXPECT(world_apply(world)->codes.data[1], CAPABILITY_REVOKED);
    EXPECT(do_issue(world, ACME, "crane", LONG_MS), APPLIED);
}
END_TEST

START_TEST(a_gift_that_comes_first_is_refused)
{
    struct world *world = consortium();

    EXPECT(world_do(world, BOLT, GRANT("gift", WORKER)), KEY_NO_CONSENT);
    EXPECT(world_do(world, BOLT, ENROL("gift", WORKER, "acme")), KEY_NO_CONSENT);
    EXPECT(world_do(world, BOLT, GRANT("@acme/w", BOLT)), CAPABILITY_ID_RESERVED);
    EXPECT(world_do(world, BOLT, GRANT("@bolt:w", BOLT)), CAPABILITY_ID_RESERVED);
    EXPECT(world_do_in(world, "payments", BOLT, GRANT("gift", WORKER)), APPLIED);
    EXPECT(world_do(world, ACME, ENROL("@acme/w", WORKER, "acme")), APPLIED);
    EXPECT(world_do(world, ACME, GRANT("second", WORKER)), APPLIED);
    EXPECT(world_do(world, BOLT, ENROL("gift", WORKER, "bolt")), KEY_OF_OTHER_MEMBER);

    /* The older gift does not make the worker share its turns with the giver. */
    const struct key worker = actor_key(WORKER), acme = actor_key(ACME);
    ck_assert_uint_eq(authority_branch_of(world->authority, &worker),
                      authority_branch_of(world->authority, &acme));
}
END_TEST

START_TEST(a_gift_to_the_new_key_blocks_no_rotation)
{
    struct world *world = consortium();
    const struct key next = actor_key(NEXT);

    EXPECT(world_do_in(world, "payments", BOLT, GRANT("gift", _i == 0 ? NEXT : ACME)), APPLIED);
    if (_i == 1)
        EXPECT(world_do_in(world, "payments", BOLT, IMPOSE(ACME, NEXT)), APPLIED);
    EXPECT(world_do(world, ACME, ROTATE(NEXT)), APPLIED);
    expect_member(world, NEXT, "acme");
    ck_assert(!authority_holds_in(world->authority, &next, text("payments"), world->time_ms));
}
END_TEST

START_TEST(other_rotations_to_an_actor_still_fail)
{
    struct world *world = consortium();

    EXPECT(world_do_in(world, "payments", BOLT, GRANT("a", NEXT)), APPLIED);
    EXPECT(world_do_in(world, "payments", BOLT, GRANT("b", OTHER)), APPLIED);
    EXPECT(world_do_in(world, "payments", OTHER, ROTATE(NEXT)), KEY_IN_USE);
    EXPECT(world_do(world, ACME, ROTATE(OTHER)), KEY_IN_USE); /* which has just signed */
    EXPECT(world_do(world, ACME, ENROL("w", WORKER, "acme")), APPLIED);
    EXPECT(world_do(world, ACME, ROTATE(WORKER)), KEY_IN_USE);
}
END_TEST

/* In the block of a revocation, its descendants still belong to their keys. */
START_TEST(an_imposed_rotation_takes_no_ended_capability)
{
    struct world *world = consortium();

    EXPECT(world_do(world, ACME, ENROL("lead", OTHER, "acme")), APPLIED);
    EXPECT(world_do(world, OTHER, ENROL("w", WORKER, "acme")), APPLIED);
    EXPECT(do_issue(world, WORKER, "crane", 1000), APPLIED);
    EXPECT(world_do_in(world, "payments", BOLT, GRANT("gift", WORKER)), APPLIED);
    const struct hash lease = grant_of(world, "crane");
    (void)world_bundle(world, ACME);
    world_event(world, EVENT(CapabilityRevoked, .capability_id = text("lead")));
    (void)world_bundle(world, BOLT);
    world_event(world, IMPOSE(WORKER, NEXT));
    world_event(world, ENROL("thief", NEXT, "bolt"));
    (void)world_bundle(world, NEXT);
    world_event(world, EVENT(LeaseRenewed, text("crane"), lease, LONG_MS));
    EXPECT(world_apply(world)->codes.data[3], LEASE_NOT_HOLDER);
    ck_assert_uint_eq(world->executed.n_applied, 3);
}
END_TEST

START_TEST(leases_outlast_a_hand_over_and_a_lost_key)
{
    n_validators = 4;
    struct world *world = world_new();

    EXPECT(world_do(world, OLD_ROOT, GRANT("team", ACME)), APPLIED);
    EXPECT(world_do(world, ACME, GRANT("w", WORKER)), APPLIED);
    EXPECT(do_issue(world, WORKER, "crane", LONG_MS), APPLIED);
    hand_over(world, "root-a");
    hand_over(world, "root-b");
    EXPECT(world_do(world, ACME, GRANT("more", WORKER)), NOT_A_MEMBER);
    EXPECT(world_do(world, ACME, EVENT(MemberAssigned, text("team"), .member = text("acme"))),
           NO_RIGHT);
    EXPECT(root_does(world, EVENT(MemberAssigned, text("team"), text("acme"), actor_key(NEXT))),
           APPLIED);
    expect_member(world, WORKER, "acme");
    EXPECT(do_renew(world, WORKER, "crane", LONG_MS), APPLIED);
    EXPECT(do_release(world, ACME, "crane"), UNKNOWN_ACTOR);
    EXPECT(do_release(world, NEXT, "crane"), APPLIED);
}
END_TEST

START_TEST(the_state_root_covers_the_member)
{
    struct hash roots[2];

    for (size_t i = 0; i < 2; i++) {
        struct world *world = consortium();
        EXPECT(root_does(world, GRANT("guest", OTHER)), APPLIED);
        EXPECT(root_does(world,
                         EVENT(MemberAssigned, text("guest"), .member = text(i == 0 ? "a" : "b"))),
               APPLIED);
        roots[i] = world->executed.authority_root;
    }
    ck_assert(!hash_eq(&roots[0], &roots[1]));
}
END_TEST

START_TEST(a_shared_type_gives_no_power_over_others)
{
    static const char job[] =
        "{'type':'a.job','states':{'running':{'lapse':{'lease':true,'to':'none'}}},'steps':{"
        "'a.Started':{'to':'running'},'a.Ended':{'from':'running','to':'none'}}}";
    struct world *world = consortium();

    EXPECT(world_do(world, ACME, ENROL("w", WORKER, "acme")), APPLIED);
    EXPECT(do_register(world, ACME, "o/", ORDER), APPLIED);
    EXPECT(do_register(world, BOLT, "o/", ORDER_WITH(200, "", "")), SCHEMA_NOT_OWNER);
    EXPECT(do_register(world, WORKER, "o/", ORDER_WITH(200, "", "")), APPLIED);

    EXPECT(do_register(world, BOLT, "j/", job), APPLIED);
    EXPECT(do_issue(world, ACME, "l", LONG_MS), APPLIED);
    EXPECT(STEP(world, ACME, "a.Started", "j/1", .with.lease = text("l")), APPLIED);
    EXPECT(STEP(world, BOLT, "a.Ended", "j/1"), LEASE_NOT_HOLDER);
    EXPECT(STEP(world, WORKER, "a.Ended", "j/1"), APPLIED);
}
END_TEST

START_TEST(a_member_dismisses_only_its_own_approvers)
{
    struct world *world = consortium();

    EXPECT(root_does(world, EVENT(CapabilityGranted, text("@acme:vote"), actor_key(OTHER),
                                  .rights = {1, {text("adjudication/vote")}})),
           APPLIED);
    EXPECT(world_do(world, ACME, GRANT("work", OTHER)), APPLIED);
    EXPECT(do_revoke(world, OTHER, "@acme:all"), CAPABILITY_NOT_OWNER);
    EXPECT(do_revoke(world, BOLT, "@acme:vote"), CAPABILITY_NOT_OWNER);
    EXPECT(do_revoke(world, ACME, "@acme:vote"), APPLIED);
}
END_TEST

START_TEST(the_root_moves_no_login_to_another_key)
{
    n_validators = 4;
    struct world *world = world_new();
    const struct key key = actor_key(WORKER);
    const struct login_id id = login_id_of(&key);

    EXPECT(world_do(world, BOLT,
                    EVENT(KeyEnrolled, text(id.text), key, ALL_RIGHTS, .ttl_ms = LONG_MS,
                          .from = text("root-a"), .consent = {{1}}, .login = text("job"))),
           APPLIED);
    hand_over(world, "root-a");
    hand_over(world, "root-b");
    EXPECT(root_does(world, EVENT(MemberAssigned, text(id.text), text("acme"), actor_key(OTHER))),
           KEY_NOT_OWNER);
}
END_TEST

UNIT_MAIN("member", nullptr, worlds_end, {
    tcase_add_loop_test(tc, acts_run_only_as_they_were_approved, 0, 3);
    tcase_add_test(tc, the_root_takes_no_lease);
    tcase_add_test(tc, the_root_moves_no_login_to_another_key);
    tcase_add_test(tc, a_member_cannot_block_its_expulsion);
    tcase_add_test(tc, a_gift_that_comes_first_is_refused);
    tcase_add_loop_test(tc, a_gift_to_the_new_key_blocks_no_rotation, 0, 2);
    tcase_add_test(tc, other_rotations_to_an_actor_still_fail);
    tcase_add_test(tc, an_imposed_rotation_takes_no_ended_capability);
    tcase_add_test(tc, leases_outlast_a_hand_over_and_a_lost_key);
    tcase_add_test(tc, the_state_root_covers_the_member);
    tcase_add_test(tc, a_shared_type_gives_no_power_over_others);
    tcase_add_test(tc, a_member_dismisses_only_its_own_approvers);
})
