/* Rules 6: a member cannot turn the names that gateways and policies use against another member. */
#include "common/pure/schema/policy_capability.h"
#include "tests/support/joint_rig.h"

#define ETCD_LEASE "l/#etcd/000000000000002a"
#define MARK "l/!!compacted"

/* The first protects those names. The others have older rules, or are not joint. */
enum { PROTECTED, OF_RULES_5, ORDINARY, N_WORLDS };

static struct world *world_in(int kind)
{
    n_validators = 4;
    struct world *world = world_new();

    world->rules = kind == OF_RULES_5 ? 5 : RULES_SHARED_NAMES;
    if (kind == ORDINARY) {
        EXPECT(world_do(world, BOLT, GRANT("acme", ACME)), APPLIED);
        return world;
    }
    hand_over(world, "root-a");
    hand_over(world, "root-b");
    EXPECT(root_does(world, GRANT("@acme:all", ACME)), APPLIED);
    EXPECT(root_does(world, GRANT("@bolt:all", BOLT)), APPLIED);
    return world;
}

static void issue_to_acme(struct world *world, const char *resource)
{
    const struct key acme = actor_key(ACME);
    char hex[2 * sizeof(acme) + 1];

    hex_encode(acme.b, sizeof(acme.b), hex);
    EXPECT(world_do(world, BOLT, EVENT(LeaseIssued, text(resource), text(hex), .ttl_ms = LONG_MS)),
           APPLIED);
}

START_TEST(no_member_gives_an_etcd_lease_to_another)
{
    static const char *const others[] = {"l/#etcd/00000000000002a", "l/#etcd/000000000000002a0",
                                         "l/#etcd-000000000000002a", "l"};
    const enum outcome expected = _i == PROTECTED ? OUTCOME_LEASE_NOT_HOLDER : OUTCOME_APPLIED;
    struct world *world = world_in(_i);

    issue_to_acme(world, ETCD_LEASE);
    ck_assert_int_eq(EDIT(world, ACME, on_lease(put_of("l/db/2a", 0), ETCD_LEASE)), expected);
    ck_assert_int_eq(do_renew(world, ACME, ETCD_LEASE, LONG_MS), expected);
    EXPECT(do_renew(world, BOLT, ETCD_LEASE, LONG_MS), APPLIED);
    ck_assert_int_eq(do_release(world, ACME, ETCD_LEASE), expected);
    issue_to_acme(world, &ETCD_LEASE[2]); /* of a caller without a prefix */
    ck_assert_int_eq(do_release(world, ACME, &ETCD_LEASE[2]), expected);
    for (size_t i = 0; i < N_ELEMENTS(others); i++) {
        issue_to_acme(world, others[i]);
        EXPECT(do_release(world, ACME, others[i]), APPLIED);
    }
}
END_TEST

START_TEST(no_member_keeps_the_compacted_revision_for_itself)
{
    const enum outcome expected = _i == PROTECTED ? OUTCOME_BAD_PAYLOAD : OUTCOME_APPLIED;
    struct world *world = world_in(_i);

    EXPECT(do_issue(world, BOLT, "l/own", LONG_MS), APPLIED);
    EXPECT(EDIT(world, ACME, put_of(MARK, 20)), APPLIED);
    ck_assert_int_eq(EDIT(world, BOLT, put_of(MARK, 21)), expected);
    ck_assert_int_eq(EDIT(world, BOLT, put_of("!!compacted", 21)), expected);
    ck_assert_int_eq(EDIT(world, BOLT, put_of("l/x", 1), on_lease(put_of(MARK, 1), "l/own")),
                     expected);
    EXPECT(EDIT(world, BOLT, on_lease(put_of(MARK "/", 21), "l/own")), APPLIED);
    EXPECT(EDIT(world, BOLT, on_lease(put_of("l/!compacted", 21), "l/own")), APPLIED);
    if (_i == PROTECTED)
        EXPECT(EDIT(world, ACME, put_of(MARK, 2)), APPLIED);
    EXPECT(EDIT(world, BOLT, delete_of(MARK)), APPLIED);
}
END_TEST

/* A vote that rests on the policy's own capability does not move to a wider one. */
START_TEST(a_reserved_id_marks_the_capability_of_a_policy)
{
    struct world *world = world_in(_i);
    const struct key approver = actor_key(WORKER);
    const struct policy_capability_id plain =
        policy_capability_id(POLICY_APPROVER_ROLE, &approver, text("pay/out/"));
    const struct policy_capability_id own =
        policy_capability_reserved(&plain, &(struct joint_name){"acme"});
    const struct event_list vote = {1, {text(POLICY_APPROVER_RIGHT)}};
    struct standing_view standing;
    char definition[512], hex[2 * sizeof(approver) + 1];

    hex_encode(approver.b, sizeof(approver.b), hex);
    (void)snprintf(
        definition, sizeof(definition),
        "{'type':'a','approvers':{'need':1,'keys':['%s']},'states':{'yes':{},"
        "'open':{'lapse':{'after_ms':1000,'to':'none'}}},'steps':{'a.Asked':{'to':'open'},"
        "'a.Vote':{'from':'open','to':'yes','approval':{'denied':'none'}}}}",
        hex);
    EXPECT(do_register(world, ACME, "pay/out/", definition), APPLIED);
    EXPECT(world_do(world, ACME,
                    EVENT(KeyEnrolled, text(own.text), approver, vote,
                          .resource_prefix = text("pay/out/"), .member = text("acme"),
                          .consent = {{1}})),
           APPLIED);
    EXPECT(world_do(world, ACME,
                    EVENT(CapabilityGranted, text("wide"), approver, vote,
                          .resource_prefix = text("pay/"))),
           APPLIED);
    EXPECT(do_revoke(world, ACME, own.text), APPLIED);
    EXPECT(world_do(world, ACME,
                    EVENT(CapabilityGranted, text("again"), approver, vote,
                          .resource_prefix = text("pay/"))),
           APPLIED);
    ck_assert(authority_standing(world->authority, text("kernel"), 0, &standing));
    ck_assert_int_eq(standing.approvers[0].is_revoked, _i == PROTECTED);
}
END_TEST

UNIT_MAIN("shared_names", nullptr, worlds_end, {
    tcase_add_loop_test(tc, no_member_gives_an_etcd_lease_to_another, 0, N_WORLDS);
    tcase_add_loop_test(tc, no_member_keeps_the_compacted_revision_for_itself, 0, N_WORLDS);
    tcase_add_loop_test(tc, a_reserved_id_marks_the_capability_of_a_policy, 0, ORDINARY);
})
