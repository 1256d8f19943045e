/* What a rival gives to an actor gives the rival no power over what the actor could do anyway. */
#include "tests/support/authority_world.h"
#include "tests/support/unit.h"

enum { OPERATOR, OTHER_ROOT, VICTIM, RIVAL, TEAM, SPARE };

#define GRANT(world, actor, id, subject)                                                           \
    ck_assert_int_eq(do_grant((world), (actor), (id), (subject), "*/*"), OUTCOME_APPLIED)
constexpr unsigned HOUR_MS = 3600000;

static void revoke_with_leases(struct world *world, unsigned int actor, const char *id)
{
    union event_payload payload = {
        .CapabilityRevoked = {.capability_id = text(id), .release_leases = 1}};
    ck_assert_int_eq(world_do(world, actor, EVENT_CapabilityRevoked, &payload), OUTCOME_APPLIED);
}

static struct capability_view view(const struct world *world, const char *id)
{
    struct capability_view capability;
    ck_assert(authority_find_capability(world->authority, text("kernel"), text(id), &capability));
    return capability;
}

/* Until the search for released leases has seen the whole table. */
static void settle(struct world *world)
{
    for (uint32_t i = 0; i < 10; i++)
        (void)world_apply(world);
}

/* The gift is older than the victim's own capability, and nearer to the root. It pays for "db". */
static struct world *world_with_gift(uint64_t own_leases_max)
{
    struct world *world = world_new();
    union event_payload own = {.CapabilityGranted = {.capability_id = text("own"),
                                                     .subject = actor_key(VICTIM),
                                                     .leases_max = own_leases_max}};
    add_rights(&own.CapabilityGranted.rights, "*/*");

    GRANT(world, OPERATOR, "rival", RIVAL);
    GRANT(world, RIVAL, "gift", VICTIM);
    GRANT(world, OPERATOR, "department", SPARE);
    GRANT(world, SPARE, "team", TEAM);
    ck_assert_int_eq(world_do(world, TEAM, EVENT_CapabilityGranted, &own), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, VICTIM, "db", HOUR_MS), OUTCOME_APPLIED);
    ck_assert_uint_eq(view(world, "gift").n_leases, 1);
    return world;
}

START_TEST(a_capability_from_further_above_goes_before_an_older_gift)
{
    struct world *world = world_new();
    GRANT(world, OPERATOR, "rival", RIVAL);
    GRANT(world, RIVAL, "gift", VICTIM);
    GRANT(world, OPERATOR, "own", VICTIM);

    ck_assert_int_eq(do_issue(world, VICTIM, "db", HOUR_MS), OUTCOME_APPLIED);
    GRANT(world, VICTIM, "job", SPARE);
    ck_assert_uint_eq(view(world, "own").n_leases, 1);
    ck_assert(span_eq(view(world, "job").parent, text("own")));
}
END_TEST

START_TEST(a_later_gift_from_elsewhere_does_not_pay)
{
    struct world *world = world_new();
    GRANT(world, OPERATOR, "team", TEAM);
    GRANT(world, TEAM, "own", VICTIM);
    GRANT(world, OTHER_ROOT, "gift", VICTIM);

    GRANT(world, VICTIM, "job", SPARE);
    ck_assert(span_eq(view(world, "job").parent, text("own")));
}
END_TEST

START_TEST(a_lease_outlives_the_gift_that_paid_for_it)
{
    struct world *world = world_with_gift(0);

    ck_assert_int_eq(do_release(world, RIVAL, "db"), OUTCOME_LEASE_NOT_HOLDER);
    revoke_with_leases(world, RIVAL, "gift");
    ck_assert_int_eq(do_issue(world, RIVAL, "db", HOUR_MS), OUTCOME_LEASE_CONFLICT);
    settle(world);
    ck_assert_int_eq(do_issue(world, RIVAL, "db", HOUR_MS), OUTCOME_LEASE_CONFLICT);
    ck_assert_int_eq(do_renew(world, VICTIM, "db", HOUR_MS), OUTCOME_APPLIED);
    ck_assert_uint_eq(view(world, "own").n_leases, 1);
    ck_assert_uint_eq(view(world, "rival").n_leases, 0);
    ck_assert_uint_eq(view(world, "root-a").n_leases, 1);
}
END_TEST

START_TEST(taking_the_gift_to_another_key_does_not_end_the_lease)
{
    struct world *world = world_with_gift(0);
    union event_payload rotation = {
        .KeyRotated = {.new_key = actor_key(9), .possession = {{1}}, .old_key = actor_key(VICTIM)}};

    ck_assert_int_eq(world_do(world, RIVAL, EVENT_KeyRotated, &rotation), OUTCOME_APPLIED);
    ck_assert_int_eq(do_release(world, 9, "db"), OUTCOME_LEASE_NOT_HOLDER);
    ck_assert_int_eq(do_release(world, VICTIM, "db"), OUTCOME_APPLIED);
}
END_TEST

START_TEST(the_issuer_is_followed_to_its_new_key)
{
    struct world *world = world_with_gift(0);
    union event_payload rotation = {.KeyRotated = {.new_key = actor_key(9), .possession = {{1}}}};

    ck_assert_int_eq(world_do(world, VICTIM, EVENT_KeyRotated, &rotation), OUTCOME_APPLIED);
    revoke_with_leases(world, RIVAL, "gift");
    settle(world);
    ck_assert_uint_eq(view(world, "own").n_leases, 1);
}
END_TEST

START_TEST(no_more_leases_go_on_than_there_is_room_for)
{
    struct world *world = world_with_gift(1);
    ck_assert_int_eq(do_issue(world, VICTIM, "more", HOUR_MS), OUTCOME_APPLIED);

    revoke_with_leases(world, RIVAL, "gift");
    settle(world);
    ck_assert_uint_eq(view(world, "own").n_leases, 1);
    ck_assert_uint_eq(authority_count(world->authority).leases, 1);
}
END_TEST

START_TEST(who_stands_above_both_ends_the_lease)
{
    struct world *world = world_with_gift(0);
    ck_assert_int_eq(do_issue(world, VICTIM, "more", HOUR_MS), OUTCOME_APPLIED);

    ck_assert_int_eq(do_release(world, OPERATOR, "more"), OUTCOME_APPLIED);
    revoke_with_leases(world, OPERATOR, "gift");
    ck_assert_int_eq(do_issue(world, RIVAL, "db", HOUR_MS), OUTCOME_APPLIED);
}
END_TEST

START_TEST(a_later_grant_does_not_bring_a_lease_back)
{
    struct world *world = world_new();
    GRANT(world, OPERATOR, "own", VICTIM);
    GRANT(world, OPERATOR, "spare", VICTIM);
    ck_assert_int_eq(do_issue(world, VICTIM, "db", HOUR_MS), OUTCOME_APPLIED);
    union event_payload revocation = {
        .CapabilityRevoked = {.capability_id = text("own"), .release_leases = 1}};
    union event_payload grant = {
        .CapabilityGranted = {.capability_id = text("gift"), .subject = actor_key(VICTIM)}};
    add_rights(&grant.CapabilityGranted.rights, "*/*");

    (void)world_bundle(world, OPERATOR);
    world_event(world, EVENT_CapabilityRevoked, &revocation);
    (void)world_bundle(world, OTHER_ROOT);
    world_event(world, EVENT_CapabilityGranted, &grant);
    ck_assert_uint_eq(world_apply(world)->n_applied, 2);
    settle(world);
    ck_assert_uint_eq(authority_count(world->authority).leases, 0);
}
END_TEST

static uint64_t shown_end(const struct world *world, const char *resource)
{
    struct lease_view lease;
    ck_assert(authority_find_lease(world->authority, text("kernel"), text(resource), &lease));
    return lease.expires_at_ms;
}

/* Before rules 3, no block comes that would free their slots unless there are further events. */
START_TEST(released_leases_are_shown_as_ended_at_once)
{
    struct world *world = world_with_gift(0);
    struct lease_view session;
    world->rules = RULES_PROMPT_CLEANUP;
    ck_assert_int_eq(do_issue(world, RIVAL, "session", HOUR_MS), OUTCOME_APPLIED);
    ck_assert(authority_find_lease(world->authority, text("kernel"), text("session"), &session));
    union event_payload member = issue_of("member", "h", HOUR_MS);
    member.LeaseIssued.session = session.id;
    ck_assert_int_eq(world_do(world, RIVAL, EVENT_LeaseIssued, &member), OUTCOME_APPLIED);

    revoke_with_leases(world, RIVAL, "rival");
    ck_assert_uint_eq(shown_end(world, "session"), 0);
    ck_assert_uint_eq(shown_end(world, "member"), 0);
    ck_assert_uint_gt(shown_end(world, "db"), world->time_ms);
}
END_TEST

START_TEST(no_actors_count_for_an_ended_capability)
{
    struct world *world = world_with_gift(0);

    ck_assert_uint_eq(view(world, "department").n_actors, 2);
    ck_assert_int_eq(do_revoke(world, OPERATOR, "department"), OUTCOME_APPLIED);
    ck_assert_uint_eq(view(world, "department").n_actors, 0);
    ck_assert_uint_eq(view(world, "team").n_actors, 0);
}
END_TEST

UNIT_MAIN("payer", nullptr, worlds_end, {
    tcase_add_test(tc, a_capability_from_further_above_goes_before_an_older_gift);
    tcase_add_test(tc, a_later_gift_from_elsewhere_does_not_pay);
    tcase_add_test(tc, a_lease_outlives_the_gift_that_paid_for_it);
    tcase_add_test(tc, taking_the_gift_to_another_key_does_not_end_the_lease);
    tcase_add_test(tc, the_issuer_is_followed_to_its_new_key);
    tcase_add_test(tc, no_more_leases_go_on_than_there_is_room_for);
    tcase_add_test(tc, who_stands_above_both_ends_the_lease);
    tcase_add_test(tc, a_later_grant_does_not_bring_a_lease_back);
    tcase_add_test(tc, released_leases_are_shown_as_ended_at_once);
    tcase_add_test(tc, no_actors_count_for_an_ended_capability);
})
