/* What rules 4 add to types and approvals: revocation, retraction, retirement, passes and names. */
#include "common/pure/event/cost.h"
#include "tests/support/type_rig.h"
#include "tests/support/validators_world.h"

#define RETIRED "'retired':true,"
#define UNION                                                                                      \
    "{'type':'u','steps':{'u.Put':{'to':'none','payload':"                                         \
    "{'anyOf':[{'required':['a']},{'required':['b']}]}}}}"
#define VOTE(actor, how) vote(world, actor, STEP_VOTE_##how)
#define STATE(state) ck_assert_str_eq(state_of(world, "r/1"), state)

static const char *policy(unsigned int need, const char *more)
{
    static char definition[1024];
    char keys[3][65];

    for (unsigned int i = 0; i < 3; i++)
        hex_encode(actor_key(2 + i).b, sizeof(struct key), keys[i]);
    (void)snprintf(definition, sizeof(definition),
                   "{%s'type':'a','approvers':{'need':%u,'keys':['%s','%s','%s']},'states':{"
                   "'pending':{'lapse':{'after_ms':1000,'to':'none'}},'used':{},'denied':{},"
                   "'approved':{'lapse':{'after_ms':500,'to':'none'}}},'steps':{"
                   "'a.Asked':{'to':'pending'},'a.Used':{'from':'approved','to':'used'},"
                   "'a.Vote':{'from':'pending','to':'approved','approval':{'denied':'denied'}}}}",
                   more, need, keys[0], keys[1], keys[2]);
    return definition;
}

/* Two of the actors 2, 3 and 4 approve, and each also has an unrelated capability. The vote of 4
 * comes from the delegate 6. Actor 5 has asked for r/1. */
static struct world *world_of_team(uint64_t rules)
{
    struct world *world = world_of_validators(4);
    const union event_payload lead = {
        .CapabilityGranted = {
            .capability_id = text("lead"),
            .subject = actor_key(6),
            .rights = {.n = 3,
                       .items = {text("adjudication/*"), text("capability/*"), text("key/*")}}}};

    world->rules = rules;
    for (unsigned int actor = 2; actor <= 5; actor++)
        EXPECT(do_grant(world, 0, (char[]){(char)('0' + actor), 0}, actor, "object/write"),
               APPLIED);
    EXPECT(world_do(world, 0, EVENT_CapabilityGranted, &lead), APPLIED);
    EXPECT(do_grant(world, 0, "vote2", 2, "adjudication/vote"), APPLIED);
    EXPECT(do_register(world, 0, "r/", policy(2, "")), APPLIED);
    EXPECT(do_grant(world, 0, "vote3", 3, "adjudication/vote"), APPLIED);
    EXPECT(do_grant(world, 6, "vote4", 4, "adjudication/vote"), APPLIED);
    EXPECT(STEP(world, 5, "a.Asked", "r/1"), APPLIED);
    return world;
}

static enum outcome vote(struct world *world, unsigned int actor, enum step_vote how)
{
    return STEP(world, actor, "a.Vote", "r/1",
                .with = {.vote = how, .request = object_of(world, text("r/1")).created});
}

static enum outcome consent(struct world *world, unsigned int actor, const char *next)
{
    return world_do(world, actor, EVENT_SchemaApproved,
                    &(union event_payload){.SchemaApproved = {text("r/"), digest_of(next),
                                                              version_for(world, "r/").digest}});
}

static enum outcome name(struct world *world, unsigned int actor, unsigned int subject,
                         const char *given)
{
    return world_do(world, actor, EVENT_KeyNamed,
                    &(union event_payload){.KeyNamed = {actor_key(subject), text(given)}});
}

START_TEST(a_revoked_approver_neither_votes_nor_consents)
{
    struct world *world = world_of_team(RULES_TEAMS);

    EXPECT(VOTE(3, YES), APPLIED);
    EXPECT(consent(world, 3, policy(1, "")), APPLIED);
    EXPECT(do_revoke(world, 0, "vote3"), APPLIED);
    EXPECT(VOTE(3, NO), VOTE_REVOKED);
    EXPECT(consent(world, 3, policy(1, "")), VOTE_REVOKED);
    EXPECT(consent(world, 2, policy(1, "")), APPLIED);
    EXPECT(do_register(world, 0, "r/", policy(1, "")), SCHEMA_NOT_APPROVED);
    EXPECT(VOTE(2, YES), APPLIED);
    STATE("pending");
    EXPECT(VOTE(4, NO), APPLIED);
    STATE("denied");
    EXPECT(do_revoke(world, 0, "vote4"), APPLIED);
    EXPECT(VOTE(2, RETRACT), VOTE_TOO_LATE);
    STATE("denied");
}
END_TEST

START_TEST(an_unused_approval_loses_the_yes_however_the_capability_ends)
{
    struct world *world = world_of_team(RULES_TEAMS);
    const union event_payload forced = {.KeyRotated = {actor_key(9), {{1}}, actor_key(4)}};
    struct claim_object claim = {.name = "r/1"};

    EXPECT(VOTE(2, YES), APPLIED);
    EXPECT(VOTE(4, YES), APPLIED);
    if (_i == 0)
        EXPECT(world_do(world, 6, EVENT_KeyRotated, &forced), APPLIED);
    else
        EXPECT(do_revoke(world, 0, _i == 1 ? "lead" : "vote4"), APPLIED);
    if (_i == 3) /* the seat comes back, but not its yes */
        EXPECT(do_grant(world, 0, "vote4", 4, "adjudication/vote"), APPLIED);
    authority_claim_votes(world->authority, text("kernel"), &claim);
    ck_assert(claim.yes.n == 1 && claim.need == 2 && strcmp(claim.state, "pending") == 0);
    EXPECT(STEP(world, 5, "a.Used", "r/1"), STEP_WRONG_STATE);
    ck_assert_str_eq(derived_types(world), "ObjectLapsed ");
    STATE("pending");
    EXPECT(VOTE(_i == 3 ? 4 : 3, YES), APPLIED);
    EXPECT(STEP(world, 5, "a.Used", "r/1"), APPLIED);
    EXPECT(do_revoke(world, 0, "vote2"), APPLIED);
    EXPECT(STEP(world, 5, "a.Used", "r/1"), STEP_WRONG_STATE);
    ck_assert_int_eq(__builtin_popcountll(object_of(world, text("r/1")).typed.yes), 2);
}
END_TEST

START_TEST(only_an_owner_gives_a_vote_back)
{
    struct world *world = world_of_team(RULES_TEAMS);

    EXPECT(do_revoke(world, 0, "vote3"), APPLIED);
    EXPECT(do_grant(world, 6, "again", 3, "adjudication/vote"), APPLIED);
    EXPECT(do_grant(world, 0, "wide", 3, "adjudication/*"), APPLIED);
    EXPECT(consent(world, 2, policy(1, "")), APPLIED);
    EXPECT(consent(world, 4, policy(1, "")), APPLIED);
    EXPECT(do_register(world, 0, "r/", policy(1, "")), APPLIED);
    EXPECT(VOTE(3, YES), VOTE_REVOKED);
    /* Nor can a delegate take one away by granting and revoking. */
    EXPECT(do_grant(world, 6, "bait", 2, "adjudication/vote"), APPLIED);
    EXPECT(do_revoke(world, 6, "bait"), APPLIED);
    EXPECT(VOTE(2, YES), APPLIED);
}
END_TEST

START_TEST(rules_3_stay_as_they_were)
{
    struct world *world = world_of_team(RULES_TYPES);

    EXPECT(do_revoke(world, 0, "vote3"), APPLIED);
    EXPECT(VOTE(3, YES), APPLIED);
    EXPECT(VOTE(3, NO), VOTE_REPEATED);
    EXPECT(VOTE(3, RETRACT), BAD_PAYLOAD);
    EXPECT(STEP(world, 5, "a.Asked", "r/2", .with.passes = 2), UNKNOWN_TYPE);
    EXPECT(do_register(world, 0, "u/", UNION), SCHEMA_INVALID);
    EXPECT(DEFINE(world, "u/", UNION), UNKNOWN_TYPE);
    EXPECT(name(world, 0, 2, "Ann"), UNKNOWN_TYPE);
    ck_assert_uint_eq(cost_surcharge(EVENT_SchemaDefined, canonical(UNION), RULES_TYPES),
                      cost_surcharge(EVENT_NONE, canonical(UNION), RULES_TYPES));

    world->rules = RULES_TEAMS;
    EXPECT(do_revoke(world, 0, "vote4"), APPLIED);
    EXPECT(VOTE(4, YES), VOTE_REVOKED);
    EXPECT(VOTE(2, YES), APPLIED);
    STATE("approved");
}
END_TEST

START_TEST(a_yes_is_taken_back_until_the_use)
{
    struct world *world = world_of_team(RULES_TEAMS);

    EXPECT(VOTE(2, RETRACT), VOTE_NO_YES);
    EXPECT(VOTE(2, YES), APPLIED);
    EXPECT(VOTE(2, CANCEL), STEP_WRONG_STATE);
    EXPECT(VOTE(3, YES), APPLIED);
    const uint64_t lapses_ms = object_of(world, text("r/1")).typed.lapses_ms;
    EXPECT(VOTE(4, CANCEL), VOTE_NO_YES);
    EXPECT(VOTE(3, RETRACT), APPLIED);
    STATE("pending");
    ck_assert_uint_eq(object_of(world, text("r/1")).typed.lapses_ms, lapses_ms);
    EXPECT(VOTE(3, YES), APPLIED);
    EXPECT(VOTE(2, NO), APPLIED);
    EXPECT(VOTE(2, YES), VOTE_REPEATED);
    EXPECT(STEP(world, 5, "a.Used", "r/1"), STEP_WRONG_STATE);
    EXPECT(VOTE(4, YES), APPLIED);
    EXPECT(VOTE(6, CANCEL), VOTE_NOT_APPROVER);
    EXPECT(VOTE(_i % 2 == 0 ? 0 : 4, CANCEL), APPLIED);
    ck_assert(span_eq(last_derived(world).AdjudicationResolved.decision, text("cancelled")));
    STATE("denied");
}
END_TEST

START_TEST(a_retirement_needs_consent_and_frees_the_prefix)
{
    struct world *world = world_of_team(RULES_TEAMS);
    const struct object_edit put = put_of("r/1", 1), removal = delete_of("r/1");
    struct standing_view standing;

    EXPECT(DEFINE(world, "r/", policy(2, RETIRED), .breaking = 1), SCHEMA_NOT_APPROVED);
    EXPECT(DEFINE(world, "r/", policy(2, RETIRED), .proposal = 1), APPLIED);
    ck_assert(authority_standing(world->authority, text("kernel"), 0, &standing) &&
              !hash_is_zero(&standing.proposed));
    EXPECT(do_edits(world, 0, &removal, 1), OBJECT_TYPED);
    EXPECT(consent(world, 2, policy(2, RETIRED)), APPLIED);
    EXPECT(consent(world, 3, policy(2, RETIRED)), APPLIED);
    EXPECT(DEFINE(world, "r/", policy(2, RETIRED)), APPLIED);
    EXPECT(STEP(world, 5, "a.Asked", "r/2"), TYPE_RETIRED);
    EXPECT(VOTE(2, YES), APPLIED);
    EXPECT(do_edits(world, 0, &put, 1), OBJECT_TYPED);
    EXPECT(do_register(world, 0, "r", ORDER), SCHEMA_OVERLAPS);
    if (_i % 2 == 0)
        EXPECT(do_edits(world, 0, &removal, 1), APPLIED);
    else
        pass_time(world, 1000);
    EXPECT(do_edits(world, 0, &put, 1), APPLIED);
    EXPECT(do_edits(world, 0, &removal, 1), APPLIED);
    EXPECT(do_register(world, 0, _i < 2 ? "r" : "r/", ORDER), APPLIED);
    EXPECT(STEP(world, 0, "shop.Placed", "r/1", CENTS(1)), APPLIED);
    ck_assert_uint_eq(version_for(world, "r/1").number, _i < 2 ? 1 : 3);
    ck_assert(authority_version_at(world->authority, text("kernel"), 1).is_retired);
}
END_TEST

START_TEST(an_incompatible_version_also_binds_older_programs)
{
    struct world *world = world_of_team(RULES_TEAMS);

    EXPECT(do_register(world, 0, "o/", ORDER_WITH(100, "'x':{},", "'a.Gone':{'to':'x'},")),
           APPLIED);
    const struct hash old = version_for(world, "o/").digest;
    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(99)), APPLIED);
    EXPECT(DEFINE(world, "o/", ORDER_WITH(10, "'x':{},", "")), SCHEMA_INCOMPATIBLE);
    EXPECT(DEFINE(world, "o/", ORDER, .breaking = 1), SCHEMA_PREFIX_IN_USE);
    EXPECT(DEFINE(world, "o/", ORDER_WITH(10, "'x':{},", ""), .breaking = 1), APPLIED);
    EXPECT(STEP(world, 0, "shop.Placed", "o/2", CENTS(99), .digest = old), BAD_PAYLOAD);
    EXPECT(STEP(world, 0, "a.Gone", "o/2", .digest = old), UNKNOWN_TYPE);
    EXPECT(STEP(world, 0, "shop.Cancelled", "o/1", .digest = old), APPLIED);
    EXPECT(DEFINE(world, "o/", UNION, .breaking = 1), APPLIED);
    pass_time(world, 1000);
    EXPECT(DEFINE(world, "r/", UNION, .breaking = 1), SCHEMA_NOT_APPROVED);
}
END_TEST

START_TEST(a_step_pays_for_its_passes)
{
    struct world *world = world_of_team(RULES_TEAMS);
    struct step_envelope envelope = {.resource = text("u/1"), .data = value_of(0, 800)};
    uint8_t bytes[1024];

    EXPECT(do_register(world, 0, "u/", UNION), SCHEMA_INVALID);
    EXPECT(DEFINE(world, "u/", UNION), APPLIED);
    EXPECT(STEP(world, 0, "u.Put", "u/1", "{'a':1}", .with.passes = 2), BAD_PAYLOAD);
    EXPECT(STEP(world, 0, "u.Put", "u/1", "{'c':1}", .with.passes = 3), BAD_PAYLOAD);
    EXPECT(STEP(world, 0, "u.Put", "u/1", "{'a':1}", .with.passes = 3), APPLIED);
    struct span payload = span_of(bytes, step_envelope_encode(&envelope, bytes, sizeof(bytes)));
    ck_assert_uint_eq(cost_surcharge(EVENT_NONE, payload, RULES_TEAMS), 10 + payload.size / 8);
    envelope.passes = 3;
    payload.size = step_envelope_encode(&envelope, bytes, sizeof(bytes));
    ck_assert_uint_eq(cost_surcharge(EVENT_NONE, payload, RULES_TYPES), 10 + payload.size / 8);
    ck_assert_uint_eq(cost_surcharge(EVENT_NONE, payload, RULES_TEAMS), 10 + payload.size / 8 * 3);
}
END_TEST

START_TEST(a_name_comes_from_above)
{
    struct world *world = world_of_team(RULES_TEAMS);
    struct key_name_view named;

    EXPECT(name(world, 0, 0, "Boss"), NAME_NOT_ALLOWED);
    EXPECT(name(world, 6, 4, "Not only mine"), NAME_NOT_ALLOWED);
    EXPECT(do_grant(world, 6, "second", 7, "capability/grant"), APPLIED);
    EXPECT(do_grant(world, 7, "back", 6, "capability/grant"), APPLIED);
    EXPECT(name(world, 7, 6, "Boss"), NAME_NOT_ALLOWED);
    EXPECT(name(world, 6, 7, "Ann (0123)"), BAD_PAYLOAD);
    EXPECT(name(world, 6, 7, "Ann"), APPLIED);
    EXPECT(name(world, 0, 7, "Zo\xc3\xab"), APPLIED);
    EXPECT(name(world, 6, 7, "Ann"), NAME_NOT_ALLOWED);
    EXPECT(do_revoke(world, 0, "second"), APPLIED);
    ck_assert(authority_key_name_at(world->authority, text("kernel"), 0, &named) &&
              span_eq(named.name, text("Zo\xc3\xab")));
    EXPECT(name(world, 0, 7, ""), APPLIED);
    ck_assert(!authority_key_name_at(world->authority, text("kernel"), 0, &named));
}
END_TEST

START_TEST(consents_and_proposals_end_with_a_retired_type)
{
    struct world *world = world_of_team(RULES_TEAMS);
    struct standing_view standing;

    EXPECT(consent(world, 2, policy(2, RETIRED)), APPLIED);
    EXPECT(consent(world, 3, policy(2, RETIRED)), APPLIED);
    EXPECT(DEFINE(world, "r/", policy(2, RETIRED), .proposal = 0), APPLIED);
    EXPECT(DEFINE(world, "r/", policy(1, ""), .proposal = 1), APPLIED);
    EXPECT(consent(world, 2, policy(1, "")), APPLIED);
    pass_time(world, 1000); /* its last request lapses */
    ck_assert(authority_standing(world->authority, text("kernel"), 1, &standing));
    ck_assert(hash_is_zero(&standing.proposed) && hash_is_zero(&standing.approvers[0].consent));
}
END_TEST

START_TEST(a_delegate_leaves_as_many_names_as_it_has)
{
    struct world *world = world_of_team(RULES_TEAMS);
    union event_payload payload = {.KeyNamed = {actor_key(99), text("n")}};

    (void)world_bundle(world, 0);
    for (uint16_t i = 0; i < 1024 - 5; i++) {
        memcpy(&payload.KeyNamed.subject.b[1], &i, sizeof(i));
        world_event(world, EVENT_KeyNamed, &payload);
    }
    ck_assert_uint_eq(world_apply(world)->n_applied, 1024 - 5);
    for (unsigned int i = 0; i < 3; i++) {
        EXPECT(do_grant(world, 6, (char[]){(char)('a' + i), 0}, 10 + i, "key/*"), APPLIED);
        ck_assert_int_eq(name(world, 6, 10 + i, "n"), i < 2 ? OUTCOME_APPLIED : OUTCOME_NAMES_FULL);
    }
    for (unsigned int i = 0; i < 4; i++)
        ck_assert_int_eq(name(world, 0, 20 + i, "n"), i < 3 ? OUTCOME_APPLIED : OUTCOME_NAMES_FULL);
    EXPECT(name(world, 6, 10, "another"), APPLIED);
    EXPECT(name(world, 6, 12, ""), APPLIED);
}
END_TEST

UNIT_MAIN("team", nullptr, worlds_end, {
    tcase_add_test(tc, a_revoked_approver_neither_votes_nor_consents);
    tcase_add_loop_test(tc, an_unused_approval_loses_the_yes_however_the_capability_ends, 0, 4);
    tcase_add_test(tc, only_an_owner_gives_a_vote_back);
    tcase_add_test(tc, rules_3_stay_as_they_were);
    tcase_add_loop_test(tc, a_yes_is_taken_back_until_the_use, 0, 4);
    tcase_add_loop_test(tc, a_retirement_needs_consent_and_frees_the_prefix, 0, 4);
    tcase_add_test(tc, an_incompatible_version_also_binds_older_programs);
    tcase_add_test(tc, a_step_pays_for_its_passes);
    tcase_add_test(tc, a_name_comes_from_above);
    tcase_add_test(tc, consents_and_proposals_end_with_a_retired_type);
    tcase_add_test(tc, a_delegate_leaves_as_many_names_as_it_has);
})
