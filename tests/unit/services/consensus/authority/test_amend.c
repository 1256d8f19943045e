/* Amendments of capabilities, as docs/execution.md#amendments describes them. The model covers the
 * common cases; these are the limits and the states that random events do not reach. */
#include "common/pure/event/cost.h"
#include "common/pure/event/lease_id.h"
#include "common/pure/schema/policy_capability.h"
#include "tests/support/joint_rig.h"

enum { OPERATOR = 0, LEAD = 10, HAND, FIRST_OF_CROWD = 20 };

#define SESSION "jobs/#0123456789abcdef"
#define AMEND(id, ...) EVENT(CapabilityAmended, .capability_id = text(id), __VA_ARGS__)
#define NARROW(id, prefix, paid)                                                                   \
    AMEND(id, .resource_prefix = text(prefix), .descendants_max = (paid))

static struct capability_view view_of(const struct world *world, const char *id)
{
    struct capability_view view;

    ck_assert(authority_find_capability(world->authority, text("kernel"), text(id), &view));
    return view;
}

/* The operator has granted "lead" below jobs/, and the lead has granted "hand". */
static struct world *team(void)
{
    struct world *world = world_new();

    EXPECT(world_do(world, OPERATOR,
                    EVENT(CapabilityGranted, text("lead"), actor_key(LEAD), ALL_RIGHTS,
                          .resource_prefix = text("jobs/"))),
           APPLIED);
    EXPECT(world_do(world, LEAD, GRANT("hand", HAND)), APPLIED);
    return world;
}

START_TEST(a_descendant_does_not_get_back_what_it_has_lost)
{
    struct world *world = team();

    EXPECT(world_do(world, OPERATOR, NARROW("lead", "jobs/a/", 0)), CAPABILITY_TOO_MANY);
    EXPECT(do_issue(world, HAND, "jobs/b/1", 1000), APPLIED);
    EXPECT(world_do(world, OPERATOR, NARROW("lead", "jobs/a/", 1)), APPLIED);
    EXPECT(do_issue(world, HAND, "jobs/a/1", 1000), APPLIED);
    EXPECT(do_renew(world, HAND, "jobs/b/1", 1000), NO_RIGHT);
    EXPECT(do_issue(world, OPERATOR, "jobs/b/1", 1000), LEASE_CONFLICT);
    EXPECT(world_do(world, OPERATOR, NARROW("lead", "jobs/", 0)), APPLIED);
    EXPECT(do_issue(world, LEAD, "jobs/b/2", 1000), APPLIED);
    EXPECT(do_issue(world, HAND, "jobs/b/3", 1000), NO_RIGHT);
}
END_TEST

START_TEST(the_state_root_covers_each_term)
{
    const struct payload_CapabilityAmended amendments[] = {
        {text("lead"), .rights = {1, {text("lease/*")}}, .descendants_max = 1},
        {text("hand"), .resource_prefix = text("jobs/a")},
        {text("hand"), .ttl_ms = LONG_MS},
        {text("hand"), .leases_max = 5},
        {text("hand"), .actors_max = 5}};
    struct world *amended = team(), *kept = team();

    EXPECT(world_do(amended, OPERATOR, EVENT_CapabilityAmended,
                    &(union event_payload){.CapabilityAmended = amendments[_i]}),
           APPLIED);
    EXPECT(world_do(kept, OPERATOR, AMEND("hand", .descendants_max = 1)), APPLIED);
    ck_assert(!hash_eq(&amended->executed.authority_root, &kept->executed.authority_root));
}
END_TEST

START_TEST(older_rules_do_not_know_it)
{
    struct world *world = world_new();

    world->rules = 5;
    EXPECT(world_do(world, OPERATOR, GRANT("lead", LEAD)), APPLIED);
    EXPECT(world_do(world, OPERATOR, AMEND("lead", .leases_max = 5)), UNKNOWN_TYPE);
}
END_TEST

START_TEST(it_pays_for_its_descendants_under_its_rules)
{
    const union event_payload payload = {
        .CapabilityAmended = {text("lead"), .descendants_max = 100}};
    uint8_t bytes[64];
    const struct span encoded = span_of(
        bytes, event_payload_encode(EVENT_CapabilityAmended, &payload, bytes, sizeof(bytes)));
    const uint32_t of_unknown = cost_surcharge(EVENT_NONE, encoded, 5);

    ck_assert_uint_eq(cost_surcharge(EVENT_CapabilityAmended, encoded, 5), of_unknown);
    ck_assert_uint_eq(cost_surcharge(EVENT_CapabilityAmended, encoded, 6),
                      of_unknown + 30 + 100 * 20);
    ck_assert_uint_eq(cost_surcharge(EVENT_CapabilityAmended, text("?"), 6),
                      cost_surcharge(EVENT_NONE, text("?"), 6));
}
END_TEST

/* ---- sessions ---- */

static void attach(struct world *world, const char *space, const char *resource)
{
    EXPECT(world_do_in(
               world, space, HAND,
               EVENT(LeaseIssued, text(resource), text("h"), LONG_MS, grant_of(world, SESSION))),
           APPLIED);
}

static struct world *team_with_session(uint32_t n_leases)
{
    struct world *world = team();
    char name[32];

    EXPECT(do_issue(world, HAND, SESSION, LONG_MS), APPLIED);
    for (uint32_t i = 0; i < n_leases; i++) {
        (void)snprintf(name, sizeof(name), "jobs/a/%u", i);
        attach(world, "kernel", name);
    }
    return world;
}

START_TEST(a_session_outlasts_its_prefix_with_up_to_128_leases)
{
    struct world *world = team_with_session(128);

    EXPECT(world_do(world, OPERATOR, NARROW("lead", "jobs/a/", 1)), APPLIED);
    EXPECT(do_renew(world, HAND, SESSION, LONG_MS), APPLIED);
    EXPECT(world_do(world, HAND,
                    EVENT(LeaseRenewedWithGrace, text(SESSION), grant_of(world, SESSION), LONG_MS)),
           APPLIED);
    EXPECT(do_renew(world, LEAD, SESSION, LONG_MS), NO_RIGHT);
    EXPECT(do_issue(world, HAND, SESSION, LONG_MS), NO_RIGHT);
    attach(world, "kernel", "jobs/a/last");
    EXPECT(do_renew(world, HAND, SESSION, LONG_MS), NO_RIGHT);
    EXPECT(do_release(world, HAND, "jobs/a/last"), APPLIED);
    EXPECT(do_release(world, HAND, SESSION), APPLIED);
    EXPECT(do_renew(world, HAND, SESSION, LONG_MS), NO_RIGHT);
}
END_TEST

START_TEST(a_session_keeps_no_lease_that_its_capability_has_lost)
{
    struct world *world = team_with_session(2);

    if (_i == 0) {
        attach(world, "kernel", "jobs/b/1");
    } else if (_i == 1) {
        EXPECT(world_do_in(world, "payments", OPERATOR, GRANT("elsewhere", HAND)), APPLIED);
        attach(world, "payments", "jobs/a/1");
    }
    EXPECT(world_do(world, OPERATOR, NARROW("lead", "jobs/a/", 1)), APPLIED);
    if (_i == 2)
        EXPECT(world_do(world, LEAD, AMEND("hand", .rights = {1, {text("lease/issue")}})), APPLIED);
    if (_i == 3) {
        EXPECT(world_do_in(world, "payments", OPERATOR, GRANT("elsewhere", HAND)), APPLIED);
        EXPECT(do_revoke(world, LEAD, "hand"), APPLIED);
    }
    EXPECT(do_renew(world, HAND, SESSION, LONG_MS), NO_RIGHT);
}
END_TEST

START_TEST(only_a_session_has_such_a_name)
{
    static const char *const others[] = {
        "0123456789abcdef",  "#123456789abcdef",  "#0123456789abcdeg", "#/123456789abcdef",
        "#:123456789abcdef", "#`123456789abcdef", "a0123456789abcdef", "#0123456789abcdef0"};

    ck_assert(lease_name_is_of_session(text("#0123456789abcdef")));
    for (size_t i = 0; i < N_ELEMENTS(others); i++)
        ck_assert_msg(!lease_name_is_of_session(text(others[i])), "%s", others[i]);
}
END_TEST

/* ---- T0 ---- */

static void add_crowd(struct world *world, uint32_t n)
{
    char id[16];

    for (uint32_t i = 0; i < n; i++) {
        struct key key = actor_key(FIRST_OF_CROWD);
        memcpy(key.b + 8, &i, sizeof(i));
        (void)snprintf(id, sizeof(id), "w%u", i);
        if (i % 100 == 0)
            (void)world_bundle(world, ACME);
        world_event(world, EVENT(KeyEnrolled, text(id), key, ALL_RIGHTS, .member = text("acme"),
                                 .consent = {{1}}));
        if (i % 100 == 99 || i == n - 1)
            EXPECT(world_apply(world)->codes.data[0], APPLIED);
    }
}

/* One block removes 1,000 of them, and every test also runs on a restored state. */
START_TEST(a_member_cannot_block_an_amendment_with_descendants)
{
    struct world *world = consortium();
    const bool is_expelled = _i == 1;

    EXPECT(root_does(world, AMEND("@acme:all", .actors_max = 2000)), APPLIED);
    add_crowd(world, 1005);
    begin_acts(world);
    world_event(world, NARROW("@acme:all", "acme/", 1004));
    if (is_expelled)
        world_event(world, EVENT(CapabilityRevoked, .capability_id = text("@acme:all")));
    approve_acts(world, next_number(world), 2);
    EXPECT(world_apply(world)->codes.data[1], APPLIED);
    ck_assert_int_eq(view_of(world, "w0").state, CAPABILITY_ENDED_REVOKED);
    ck_assert_int_eq(view_of(world, "w1004").state, CAPABILITY_ENDED_REVOKED);
    (void)world_apply(world);
    if (is_expelled) {
        EXPECT(root_does(world, GRANT("@acme:all", NEXT)), APPLIED);
        return;
    }
    ck_assert_uint_eq(view_of(world, "@acme:all").n_actors, 0);
    EXPECT(do_issue(world, ACME, "bolt/1", 1000), NO_RIGHT);
    EXPECT(world_do(world, ACME, ENROL("w0", WORKER, "acme")), APPLIED);
    (void)world_apply(world);
    EXPECT(do_issue(world, WORKER, "acme/1", 1000), APPLIED);
}
END_TEST

START_TEST(only_t0_amends_a_members_grant_and_nothing_below_it)
{
    struct world *world = consortium();

    EXPECT(world_do(world, ACME, ENROL("w", WORKER, "acme")), APPLIED);
    EXPECT(world_do(world, ACME, AMEND("@acme:all", .leases_max = 5)), CAPABILITY_NOT_OWNER);
    EXPECT(world_do(world, BOLT, AMEND("w", .leases_max = 5)), CAPABILITY_NOT_OWNER);
    EXPECT(root_does(world, AMEND("w", .leases_max = 5)), CAPABILITY_NOT_OWNER);
    EXPECT(world_do(world, ACME, AMEND("w", .leases_max = 5)), APPLIED);
    EXPECT(root_does(world, NARROW("@acme:all", "acme/", 1)), APPLIED);
    EXPECT(do_issue(world, WORKER, "acme/1", 1000), APPLIED);
}
END_TEST

START_TEST(the_acts_of_t0_follow_rotations)
{
    struct world *world = consortium();
    const struct key last = actor_key(FIRST_OF_CROWD + 9);

    for (uint32_t i = 0; i < 10; i++)
        EXPECT(world_do(world, i == 0 ? ACME : FIRST_OF_CROWD + i - 1, ROTATE(FIRST_OF_CROWD + i)),
               APPLIED);
    EXPECT(world_do(world, FIRST_OF_CROWD + 9, GRANT("own", ACME)), KEY_NO_CONSENT);
    EXPECT(root_does(world, GRANT("@acme:more", ACME)), APPLIED);
    ck_assert_mem_eq(view_of(world, "@acme:more").subject.b, last.b, sizeof(last));
    EXPECT(root_does(world, GRANT("@acme:other", OTHER)), APPLIED);
    EXPECT(
        root_does(world, EVENT(MemberAssigned, text("@acme:other"), text("acme"), actor_key(ACME))),
        APPLIED);
    ck_assert_mem_eq(view_of(world, "@acme:other").subject.b, last.b, sizeof(last));
}
END_TEST

START_TEST(a_widened_capability_of_a_policy_keeps_its_vote)
{
    struct world *world = world_new();
    const struct key approver = actor_key(HAND);
    const struct policy_capability_id own =
        policy_capability_id(POLICY_APPROVER_ROLE, &approver, text("pay/out/"));
    const struct event_list vote = {1, {text(POLICY_APPROVER_RIGHT)}};
    struct standing_view standing;
    char definition[512], hex[65];

    hex_encode(approver.b, sizeof(approver.b), hex);
    (void)snprintf(
        definition, sizeof(definition),
        "{'type':'a','approvers':{'need':1,'keys':['%s']},'states':{'yes':{},"
        "'open':{'lapse':{'after_ms':1000,'to':'none'}}},'steps':{'a.Asked':{'to':'open'},"
        "'a.Vote':{'from':'open','to':'yes','approval':{'denied':'none'}}}}",
        hex);
    EXPECT(do_register(world, OPERATOR, "pay/out/", definition), APPLIED);
    EXPECT(world_do(world, OPERATOR,
                    EVENT(CapabilityGranted, text(own.text), approver, vote,
                          .resource_prefix = text("pay/out/"))),
           APPLIED);
    EXPECT(world_do(world, OPERATOR, AMEND(own.text, .resource_prefix = text("p"))), APPLIED);
    EXPECT(world_do(world, OPERATOR,
                    EVENT(CapabilityGranted, text("other"), approver, vote,
                          .resource_prefix = text("pay/"))),
           APPLIED);
    ck_assert(authority_standing(world->authority, text("kernel"), 0, &standing) &&
              span_eq(standing.approvers[0].capability, text(own.text)));
}
END_TEST

UNIT_MAIN("amend", nullptr, worlds_end, {
    tcase_add_test(tc, a_descendant_does_not_get_back_what_it_has_lost);
    tcase_add_loop_test(tc, the_state_root_covers_each_term, 0, 5);
    tcase_add_test(tc, older_rules_do_not_know_it);
    tcase_add_test(tc, it_pays_for_its_descendants_under_its_rules);
    tcase_add_test(tc, a_session_outlasts_its_prefix_with_up_to_128_leases);
    tcase_add_loop_test(tc, a_session_keeps_no_lease_that_its_capability_has_lost, 0, 4);
    tcase_add_test(tc, only_a_session_has_such_a_name);
    tcase_add_loop_test(tc, a_member_cannot_block_an_amendment_with_descendants, 0, 2);
    tcase_add_test(tc, only_t0_amends_a_members_grant_and_nothing_below_it);
    tcase_add_test(tc, the_acts_of_t0_follow_rotations);
    tcase_add_test(tc, a_widened_capability_of_a_policy_keeps_its_vote);
})
