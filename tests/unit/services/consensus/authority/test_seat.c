/* What rules 5 add to approvals: groups, and seats that follow their holders' own rotations. */
#include "tests/support/type_rig.h"
#include "tests/support/validators_world.h"

#define VOTE(actor, how) vote(world, actor, STEP_VOTE_##how)
#define STATE(state) ck_assert_str_eq(state_of(world, "r/1"), state)
/* #N stands for the key of actor N. */
#define KEYS "'need':2,'keys':[#2,#3,#4]"
#define GROUPS "'need':2,'groups':{'a':[#2,#3],'b':[#4,#5]}"
constexpr unsigned ROBOT = 6;

static const char *policy(const char *approvers)
{
    static char definition[4096];
    char *out = stpcpy(
        definition, "{'type':'a','states':{'used':{},'denied':{},'approved':{},"
                    "'pending':{'lapse':{'after_ms':100000,'to':'none'}}},'steps':{"
                    "'a.Asked':{'to':'pending'},"
                    "'a.Used':{'from':'approved','to':'used','by':'creator'},"
                    "'a.Vote':{'from':'pending','to':'approved','approval':{'denied':'denied'}}},"
                    "'approvers':{");

    for (char *end; *approvers != 0;) {
        if (*approvers != '#') {
            *out++ = *approvers++;
            continue;
        }
        hex_encode(actor_key((unsigned int)strtoul(approvers + 1, &end, 10)).b, sizeof(struct key),
                   out + 1);
        out[0] = out[65] = '\'';
        out += 66;
        approvers = end;
    }
    memcpy(out, "}}", 3);
    return definition;
}

static enum outcome rotate(struct world *world, unsigned int from, unsigned int to)
{
    return world_do(world, from, EVENT_KeyRotated,
                    &(union event_payload){.KeyRotated = {actor_key(to), .possession = {{1}}}});
}

/* Returns the last of ten new keys. The key `from` is then forgotten. */
static unsigned int rotate_often(struct world *world, unsigned int from)
{
    struct actor_view found;
    const struct key key = actor_key(from);

    for (unsigned int i = 0; i < 10; i++)
        EXPECT(rotate(world, i == 0 ? from : 10 * from + i - 1, 10 * from + i), APPLIED);
    ck_assert(!authority_find_actor(world->authority, &key, &found));
    return 10 * from + 9;
}

/* The keys 2 to 6 have the capabilities "wN" and "vN", and none of them is its actor's first. */
static struct world *team_with(uint64_t rules, const char *approvers, unsigned int requester)
{
    struct world *world = world_of_validators(4);

    world->rules = rules;
    for (unsigned int actor = 2; actor <= ROBOT; actor++) {
        EXPECT(
            do_grant(world, 0, (char[]){'w', (char)('0' + actor), 0}, 10 + actor, "object/write"),
            APPLIED);
        EXPECT(rotate(world, 10 + actor, actor), APPLIED);
        EXPECT(
            do_grant(world, 0, (char[]){'v', (char)('0' + actor), 0}, actor, "adjudication/vote"),
            APPLIED);
    }
    EXPECT(do_register(world, 0, "r/", policy(approvers)), APPLIED);
    EXPECT(STEP(world, requester, "a.Asked", "r/1"), APPLIED);
    return world;
}

static enum outcome vote(struct world *world, unsigned int actor, enum step_vote how)
{
    return STEP(world, actor, "a.Vote", "r/1",
                .with = {.vote = how, .request = object_of(world, text("r/1")).created});
}

/* Both actors consent, and the owner registers. */
static enum outcome change_to(struct world *world, const char *approvers, unsigned int one,
                              unsigned int other)
{
    const union event_payload consent = {.SchemaApproved = {text("r/"),
                                                            digest_of(policy(approvers)),
                                                            version_for(world, "r/").digest}};

    EXPECT(world_do(world, one, EVENT_SchemaApproved, &consent), APPLIED);
    EXPECT(world_do(world, other, EVENT_SchemaApproved, &consent), APPLIED);
    return do_register(world, 0, "r/", policy(approvers));
}

START_TEST(a_group_has_one_yes)
{
    struct world *world = team_with(5, GROUPS, ROBOT);

    EXPECT(VOTE(2, YES), APPLIED);
    EXPECT(VOTE(3, YES), VOTE_REPEATED);
    EXPECT(VOTE(3, RETRACT), VOTE_NO_YES);
    EXPECT(VOTE(5, NO), APPLIED);
    STATE("pending");
    EXPECT(VOTE(4, YES), APPLIED);
    STATE("approved");
    EXPECT(do_revoke(world, 0, "v2"), APPLIED);
    EXPECT(STEP(world, ROBOT, "a.Used", "r/1"), STEP_WRONG_STATE);
    EXPECT(VOTE(3, YES), APPLIED);
    EXPECT(STEP(world, ROBOT, "a.Used", "r/1"), APPLIED);
}
END_TEST

START_TEST(a_group_is_out_of_reach_with_its_last_key)
{
    struct world *world = team_with(5, GROUPS, _i == 0 ? 5 : ROBOT);

    if (_i > 0)
        EXPECT(_i == 1 ? VOTE(5, NO) : do_revoke(world, 0, "v5"), APPLIED);
    STATE("pending");
    EXPECT(VOTE(4, NO), APPLIED);
    STATE("denied");
}
END_TEST

START_TEST(a_change_needs_groups_and_new_groups_void_the_votes)
{
    static const char next[] = "'need':2,'groups':{'a':[#2],'b':[#3,#4,#5]}";
    struct world *world = team_with(5, GROUPS, ROBOT);

    EXPECT(VOTE(2, YES), APPLIED);
    EXPECT(change_to(world, next, 2, 3), SCHEMA_NOT_APPROVED);
    EXPECT(change_to(world, next, 2, 4), APPLIED);
    EXPECT(VOTE(3, YES), APPLIED);
    STATE("pending");
}
END_TEST

START_TEST(groups_are_disjoint_named_and_bounded)
{
    static const char *const refused[][2] = {
        {"'need':1,'groups':{'a':[#2],'b':[#3,#2]}", "groups.b[1] is listed twice"},
        {"'need':3,'groups':{'a':[#2],'b':[#3,#4]}", "need must be an integer from 1 to 2"},
        {"'need':1,'groups':{'a':[#2],'b':[]}", "groups.b must be a list"},
        {"'need':1,'groups':{'A':[#2]}", "groups.A a group's name"},
        {"'need':1,'groups':[[#2]]", "groups must be an object"},
        {"'need':1,'groups':{'a':[#2]},'keys':[#3]", "either"},
        {"'need':1,'groups':{'a':[#1,#2,#3,#4,#5,#6,#7,#8,#9],'b':[#10,#11,#12,#13,#14,#15,#16,#17]"
         "}",
         "at most 16"}};
    struct world *world = team_with(
        5,
        "'need':2,'groups':{'a':[#7,#8,#9,#10,#11,#17,#18,#19,#2],'b':[#20,#21,#22,#23,#24,#3,#4]}",
        ROBOT);

    for (size_t i = 0; i < N_ELEMENTS(refused); i++) {
        EXPECT(do_register(world, 0, "s/", policy(refused[i][0])), SCHEMA_INVALID);
        ck_assert_msg(strstr(door.text, refused[i][1]) != nullptr, "%s", door.text);
    }
    EXPECT(VOTE(4, YES), APPLIED);
    EXPECT(VOTE(3, YES), VOTE_REPEATED);
    EXPECT(VOTE(2, YES), APPLIED);
    STATE("approved");
}
END_TEST

START_TEST(rules_4_stay_as_they_were_until_the_move)
{
    struct world *world = team_with(4, KEYS, ROBOT);

    EXPECT(do_register(world, 0, "s/", policy(GROUPS)), SCHEMA_INVALID);
    EXPECT(do_register(world, 0, "p/", "{'type':'PartyNamed','steps':{'p.Put':{'to':'none'}}}"),
           APPLIED);
    EXPECT(do_register(world, 0, "r/below/", policy(GROUPS)), SCHEMA_INVALID);
    EXPECT(DEFINE(world, "r/", policy(GROUPS), .proposal = 1), SCHEMA_INVALID);
    EXPECT(VOTE(2, YES), APPLIED);
    EXPECT(rotate(world, 2, 7), APPLIED);
    EXPECT(VOTE(7, RETRACT), VOTE_NOT_APPROVER);
    EXPECT(change_to(world, "'need':2,'keys':[#2,#3,#4,#8,#9]", 3, 4), APPLIED);
    EXPECT(VOTE(3, YES), APPLIED);
    EXPECT(rotate(world, 3, 8), APPLIED);
    EXPECT(VOTE(8, YES), VOTE_REPEATED);
    EXPECT(rotate(world, ROBOT, 9), APPLIED);
    EXPECT(VOTE(9, YES), VOTE_OWN_REQUEST);
    world->rules = 5;
    pass_time(world, 1);
    EXPECT(VOTE(7, YES), APPLIED);
    STATE("approved");
}
END_TEST

START_TEST(a_seat_follows_its_holder_and_a_forgotten_key_gains_nothing)
{
    struct world *world = team_with(5, KEYS, ROBOT);

    EXPECT(VOTE(2, YES), APPLIED);
    const unsigned int ann = rotate_often(world, 2);
    EXPECT(do_grant(world, 0, "first", 12, "adjudication/vote"), KEY_ROTATED_AWAY);
    EXPECT(do_grant(world, 0, "gift", 2, "adjudication/vote"), APPLIED);
    EXPECT(VOTE(2, RETRACT), VOTE_NOT_APPROVER);
    EXPECT(rotate(world, 2, 7), APPLIED);
    EXPECT(VOTE(7, RETRACT), VOTE_NOT_APPROVER);
    EXPECT(VOTE(ann, YES), VOTE_REPEATED);
    EXPECT(VOTE(3, YES), APPLIED);
    STATE("approved");
    EXPECT(VOTE(ann, RETRACT), APPLIED);
    STATE("pending");
    EXPECT(change_to(world, "'need':1,'keys':[#2,#3]", ann, 3), APPLIED);
    EXPECT(VOTE(7, YES), VOTE_NOT_APPROVER);
    EXPECT(VOTE(ann, YES), APPLIED);
}
END_TEST

START_TEST(a_request_follows_its_requester)
{
    struct world *world = team_with(5, KEYS, ROBOT);
    const unsigned int robot = rotate_often(world, ROBOT);

    EXPECT(change_to(world, "'need':1,'keys':[#2,#69]", 2, 3), APPLIED);
    EXPECT(VOTE(robot, YES), VOTE_OWN_REQUEST);
    EXPECT(VOTE(2, YES), APPLIED);
    EXPECT(do_grant(world, 0, "gift", ROBOT, "object/write"), APPLIED);
    EXPECT(STEP(world, ROBOT, "a.Used", "r/1"), STEP_NOT_CREATOR);
    EXPECT(STEP(world, robot, "a.Used", "r/1"), APPLIED);
}
END_TEST

START_TEST(two_listed_keys_of_one_approver_have_one_vote)
{
    struct world *world = team_with(5, KEYS, ROBOT);
    const unsigned int ann = rotate_often(world, 2);

    EXPECT(change_to(world, "'need':2,'groups':{'a':[#2],'b':[#29],'c':[#3]}", 3, 4), APPLIED);
    EXPECT(change_to(world, KEYS, ann, ann), SCHEMA_NOT_APPROVED);
    EXPECT(VOTE(ann, YES), APPLIED);
    EXPECT(VOTE(ann, YES), VOTE_REPEATED);
    EXPECT(VOTE(3, NO), APPLIED);
    STATE("denied");
}
END_TEST

START_TEST(an_imposed_key_gains_no_vote)
{
    struct world *world = team_with(5, KEYS, ROBOT);
    const union event_payload imposed = {.KeyRotated = {actor_key(8), {{1}}, actor_key(7)}};

    EXPECT(rotate(world, 2, 7), APPLIED);
    EXPECT(VOTE(7, YES), APPLIED);
    EXPECT(world_do(world, 0, EVENT_KeyRotated, &imposed), APPLIED);
    EXPECT(VOTE(8, YES), VOTE_NOT_APPROVER);
    EXPECT(do_grant(world, 0, "listed", 2, "adjudication/vote"), APPLIED);
    EXPECT(VOTE(2, YES), VOTE_NOT_APPROVER);
    EXPECT(VOTE(3, YES), APPLIED);
    STATE("pending");
    EXPECT(do_grant(world, 0, "back", 7, "adjudication/vote"), APPLIED);
    EXPECT(VOTE(7, YES), APPLIED);
    STATE("approved");
}
END_TEST

UNIT_MAIN("seat", nullptr, worlds_end, {
    tcase_add_test(tc, a_group_has_one_yes);
    tcase_add_loop_test(tc, a_group_is_out_of_reach_with_its_last_key, 0, 3);
    tcase_add_test(tc, a_change_needs_groups_and_new_groups_void_the_votes);
    tcase_add_test(tc, groups_are_disjoint_named_and_bounded);
    tcase_add_test(tc, rules_4_stay_as_they_were_until_the_move);
    tcase_add_test(tc, a_seat_follows_its_holder_and_a_forgotten_key_gains_nothing);
    tcase_add_test(tc, a_request_follows_its_requester);
    tcase_add_test(tc, two_listed_keys_of_one_approver_have_one_vote);
    tcase_add_test(tc, an_imposed_key_gains_no_vote);
})
