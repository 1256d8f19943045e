/* Vetoes, which a policy can rule out under rules 6 and none has under rules 7; and the votes of
 * the requester's own member. */
#include "tests/support/joint_rig.h"

#define NO_VETO "'veto':false,"
#define NO_OWN "'own_member':false,"
#define VOTE(actor, how, outcome) EXPECT(vote(world, actor, STEP_VOTE_##how), outcome)
#define STATE(state) ck_assert_str_eq(state_of(world, "r/1"), state)

/* Ann and Al work for acme, Bob for bolt, Cy for core and Dan for dyn. */
enum { ANN = 10, AL, BOB, CY, DAN };

static const char *policy(const char *bars, bool has_groups)
{
    static char definition[2048];
    char keys[5][65], approvers[512];

    for (unsigned int i = 0; i < 5; i++)
        hex_encode(actor_key(ANN + i).b, sizeof(struct key), keys[i]);
    (void)snprintf(approvers, sizeof(approvers),
                   has_groups ? "'groups':{'a':['%s','%s'],'b':['%s'],'c':['%s'],'d':['%s']}"
                              : "'keys':['%s','%s','%s','%s','%s']",
                   keys[0], keys[1], keys[2], keys[3], keys[4]);
    (void)snprintf(definition, sizeof(definition),
                   "{'type':'a','approvers':{%s'need':2,%s},'states':{"
                   "'pending':{'lapse':{'after_ms':9000,'to':'none'}},'used':{},'denied':{},"
                   "'approved':{'lapse':{'after_ms':5000,'to':'none'}}},'steps':{"
                   "'a.Asked':{'to':'pending'},'a.Used':{'from':'approved','to':'used'},"
                   "'a.Edited':{'from':'pending','to':'pending','store':true},"
                   "'a.Vote':{'from':'pending','to':'approved','approval':{'denied':'denied'}}}}",
                   bars, approvers);
    return definition;
}

static struct world *world_with_policy(const char *bars, bool has_groups)
{
    n_validators = 4;
    struct world *world = world_new();

    world->rules = RULES_NO_VETO;
    EXPECT(do_register(world, OLD_ROOT, "r/", policy(bars, has_groups)), APPLIED);
    return world;
}

/* acme has asked for r/1. */
static struct world *four_companies(const char *bars, bool has_groups)
{
    static const char *const seats[] = {"@acme:ann", "@acme:al", "@bolt:bob", "@core:cy",
                                        "@dyn:dan"};
    struct world *world = world_with_policy(bars, has_groups);

    hand_over(world, "root-a");
    hand_over(world, "root-b");
    EXPECT(root_does(world, GRANT("@acme:all", ACME)), APPLIED);
    EXPECT(root_does(world, GRANT("@bolt:all", BOLT)), APPLIED);
    for (unsigned int i = 0; i < 5; i++)
        EXPECT(root_does(world, EVENT(CapabilityGranted, text(seats[i]), actor_key(ANN + i),
                                      .rights = {1, {text("adjudication/vote")}})),
               APPLIED);
    EXPECT(STEP(world, ACME, "a.Asked", "r/1"), APPLIED);
    return world;
}

static enum outcome vote(struct world *world, unsigned int actor, enum step_vote how)
{
    const uint64_t request = object_of(world, text("r/1")).typed.request_revision;

    return STEP(world, actor, "a.Vote", "r/1", .with = {.vote = how, .request = request});
}

START_TEST(under_rules_6_one_approver_can_veto)
{
    struct world *world = four_companies(_i == 0 ? "" : "'veto':true,", true);

    VOTE(DAN, YES, APPLIED);
    VOTE(BOB, YES, APPLIED);
    VOTE(CY, YES, VOTE_TOO_LATE);
    VOTE(DAN, CANCEL, APPLIED);
    STATE("denied");
}
END_TEST

START_TEST(rules_7_end_the_veto_even_for_an_open_request)
{
    struct world *world = four_companies(_i == 0 ? "" : "'veto':true,", true);

    VOTE(DAN, YES, APPLIED);
    VOTE(BOB, YES, APPLIED);
    world->rules = RULES_VETOES_ENDED;
    VOTE(CY, YES, APPLIED);
    VOTE(DAN, CANCEL, APPLIED);
    STATE("approved");
    EXPECT(STEP(world, ACME, "a.Used", "r/1"), APPLIED);
}
END_TEST

START_TEST(a_cancel_is_a_no_and_the_others_approve_again)
{
    struct world *world = four_companies(NO_VETO, true);

    VOTE(DAN, YES, APPLIED);
    VOTE(BOB, YES, APPLIED);
    VOTE(CY, CANCEL, VOTE_TOO_LATE);
    VOTE(DAN, CANCEL, APPLIED);
    STATE("pending");
    VOTE(DAN, YES, VOTE_REPEATED);
    VOTE(CY, YES, APPLIED);
    EXPECT(STEP(world, ACME, "a.Used", "r/1"), APPLIED);
    VOTE(ANN, YES, VOTE_TOO_LATE);
}
END_TEST

START_TEST(enough_cancels_deny_a_request)
{
    struct world *world = four_companies(NO_VETO, true);

    VOTE(DAN, CANCEL, APPLIED);
    VOTE(CY, CANCEL, APPLIED);
    STATE("pending");
    VOTE(BOB, CANCEL, APPLIED);
    STATE("denied");
}
END_TEST

START_TEST(a_further_yes_keeps_the_approval_however_one_approver_leaves)
{
    struct world *world = four_companies(NO_VETO, true);
    struct claim_object claim = {.name = "r/1"};

    VOTE(DAN, YES, APPLIED);
    VOTE(ANN, YES, APPLIED);
    const uint64_t lapses_ms = object_of(world, text("r/1")).typed.lapses_ms;
    world->time_ms += 100;
    VOTE(AL, YES, VOTE_REPEATED);
    VOTE(CY, YES, APPLIED);
    ck_assert(strstr(derived_types(world), "AdjudicationResolved") != nullptr);
    if (_i == 0)
        EXPECT(root_does(world, EVENT(CapabilityRevoked, .capability_id = text("@dyn:dan"))),
               APPLIED);
    else
        EXPECT(vote(world, DAN, _i == 1 ? STEP_VOTE_CANCEL : STEP_VOTE_RETRACT), APPLIED);
    authority_claim_votes(world->authority, text("kernel"), &claim);
    ck_assert(claim.yes.n == 2 && strcmp(claim.state, "approved") == 0);
    ck_assert_uint_eq(object_of(world, text("r/1")).typed.lapses_ms, lapses_ms);
    EXPECT(STEP(world, ACME, "a.Used", "r/1"), APPLIED);
}
END_TEST

START_TEST(the_owner_still_cancels_and_an_older_approval_takes_no_further_yes)
{
    struct world *world = world_with_policy(NO_VETO, true);
    const char *next = policy(NO_VETO NO_OWN, true);

    for (unsigned int actor = ANN; actor <= DAN; actor++)
        EXPECT(
            do_grant(world, OLD_ROOT, (char[]){(char)('a' + actor), 0}, actor, "adjudication/vote"),
            APPLIED);
    EXPECT(STEP(world, OLD_ROOT, "a.Asked", "r/1"), APPLIED);
    for (unsigned int actor = BOB; actor <= CY; actor++) {
        VOTE(actor, YES, APPLIED);
        EXPECT(world_do(world, actor,
                        EVENT(SchemaApproved, text("r/"), digest_of(next),
                              version_for(world, "r/").digest)),
               APPLIED);
    }
    EXPECT(do_register(world, OLD_ROOT, "r/", next), APPLIED);
    VOTE(DAN, YES, VOTE_TOO_LATE);
    STATE("approved");
    VOTE(OLD_ROOT, CANCEL, APPLIED);
    STATE("denied");
}
END_TEST

START_TEST(the_requesters_member_has_no_vote)
{
    struct world *world = four_companies(NO_OWN, _i == 0);

    EXPECT(world_do(world, ACME, ROTATE(NEXT)), APPLIED);
    VOTE(ANN, YES, VOTE_OWN_REQUEST);
    VOTE(AL, NO, VOTE_OWN_REQUEST);
    VOTE(BOB, YES, APPLIED);
    VOTE(CY, NO, APPLIED);
    STATE("pending");
    VOTE(DAN, NO, APPLIED);
    STATE("denied");
}
END_TEST

START_TEST(a_member_that_changes_a_request_has_no_vote_either)
{
    struct world *world = four_companies(NO_OWN, true);

    EXPECT(STEP(world, BOLT, "a.Edited", "r/1"), APPLIED);
    VOTE(ANN, YES, VOTE_OWN_REQUEST);
    VOTE(BOB, YES, VOTE_OWN_REQUEST);
    VOTE(CY, YES, APPLIED);
    VOTE(DAN, YES, APPLIED);
    STATE("approved");
}
END_TEST

START_TEST(without_members_the_requesters_group_has_no_vote)
{
    struct world *world = world_with_policy(_i == 0 ? NO_OWN : "", true);

    for (unsigned int actor = ANN; actor <= BOB; actor++)
        EXPECT(do_grant(world, OLD_ROOT, (char[]){(char)('a' + actor), 0}, actor, "*/*"), APPLIED);
    EXPECT(STEP(world, ANN, "a.Asked", "r/1"), APPLIED);
    ck_assert_int_eq(vote(world, AL, STEP_VOTE_YES),
                     _i == 0 ? OUTCOME_VOTE_OWN_REQUEST : OUTCOME_APPLIED);
    VOTE(BOB, YES, APPLIED);
}
END_TEST

START_TEST(older_rules_refuse_both_members_with_any_value)
{
    static const char *const members[] = {NO_VETO, NO_OWN, "'veto':true,", "'own_member':true,"};

    n_validators = 4;
    struct world *world = world_new();
    world->rules = RULES_NO_VETO - 1;
    EXPECT(do_register(world, OLD_ROOT, "r/", policy(members[_i], true)), SCHEMA_INVALID);
    EXPECT(do_register(world, OLD_ROOT, "r/", policy("", true)), APPLIED);
}
END_TEST

UNIT_MAIN("veto", nullptr, worlds_end, {
    tcase_add_loop_test(tc, under_rules_6_one_approver_can_veto, 0, 2);
    tcase_add_loop_test(tc, rules_7_end_the_veto_even_for_an_open_request, 0, 2);
    tcase_add_test(tc, a_cancel_is_a_no_and_the_others_approve_again);
    tcase_add_test(tc, enough_cancels_deny_a_request);
    tcase_add_loop_test(tc, a_further_yes_keeps_the_approval_however_one_approver_leaves, 0, 3);
    tcase_add_test(tc, the_owner_still_cancels_and_an_older_approval_takes_no_further_yes);
    tcase_add_loop_test(tc, the_requesters_member_has_no_vote, 0, 2);
    tcase_add_test(tc, a_member_that_changes_a_request_has_no_vote_either);
    tcase_add_loop_test(tc, without_members_the_requesters_group_has_no_vote, 0, 2);
    tcase_add_loop_test(tc, older_rules_refuse_both_members_with_any_value, 0, 4);
})
