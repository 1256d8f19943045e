/* What a grant is: its id, its token, its end; and the leases that belong to another one. */
#include "tests/support/lease_rig.h"

START_TEST(the_grant_has_to_be_named_outside_its_own_bundle)
{
    struct world *world = world_new();
    union event_payload issue = issue_of("r", "h", 1000);
    union event_payload renew = {.LeaseRenewed = {.resource = text("r"), .ttl_ms = 5}};
    union event_payload release = {.LeaseReleased = {.resource = text("r")}};

    ck_assert_int_eq(do_issue(world, 0, "r", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(world_do(world, 0, EVENT_LeaseRenewed, &renew), OUTCOME_LEASE_UNNAMED);
    ck_assert_int_eq(world_do(world, 0, EVENT_LeaseReleased, &release), OUTCOME_LEASE_UNNAMED);
    ck_assert_int_eq(do_release(world, 0, "r"), OUTCOME_APPLIED);
    ck_assert_int_eq(world_do(world, 0, EVENT_LeaseReleased, &release), OUTCOME_LEASE_UNNAMED);

    (void)world_bundle(world, 0);
    world_event(world, EVENT_LeaseIssued, &issue);
    world_event(world, EVENT_LeaseRenewed, &renew);
    world_event(world, EVENT_LeaseReleased, &release);
    (void)world_apply(world);
    ck_assert_uint_eq(world->executed.n_applied, 3);
}
END_TEST

/* Counted through rejected bundles, derived records and several namespaces. */
START_TEST(a_token_is_the_number_of_its_record)
{
    struct world *world = world_new();
    union event_payload payload = issue_of("first", "h", 1000);

    ck_assert_int_eq(do_issue(world, 0, "expires", 1), OUTCOME_APPLIED);        /* 0 */
    ck_assert_int_eq(do_issue(world, 1, "expires", 1), OUTCOME_LEASE_CONFLICT); /* 1, 2 */
    world->time_ms += 1;                                                        /* 3 */
    ck_assert_int_eq(do_issue(world, 9, "stranger", 1), OUTCOME_UNKNOWN_ACTOR); /* 4 */
    ck_assert_int_eq(world_do_in(world, "nowhere", 0, EVENT_LeaseIssued, &payload),
                     OUTCOME_UNKNOWN_NAMESPACE); /* 5 */
    ck_assert_int_eq(do_issue(world, 0, "r", 1000), OUTCOME_APPLIED);
    ck_assert_uint_eq(find(world, "r").token, 6);
    ck_assert_int_eq(world_do_in(world, "payments", 0, EVENT_LeaseIssued, &payload),
                     OUTCOME_APPLIED);
    struct lease_view lease;
    ck_assert(authority_find_lease(world->authority, text("payments"), text("first"), &lease));
    ck_assert_uint_eq(lease.token, 0);
}
END_TEST

START_TEST(others_wait_until_no_clock_can_be_before_the_end)
{
    struct world *world = world_of((struct authority_limits){0}, 500);
    ck_assert_int_eq(do_issue(world, 0, "r", 1000), OUTCOME_APPLIED);

    world->time_ms += 1499;
    ck_assert_int_eq(do_issue(world, 1, "r", 1000), OUTCOME_LEASE_CONFLICT);
    ck_assert_uint_eq(find(world, "r").free_at_ms, world->time_ms + 1);
    world->time_ms += 1;
    ck_assert_int_eq(do_issue(world, 1, "r", 1000), OUTCOME_APPLIED);
}
END_TEST

static enum outcome join(struct world *world, unsigned int actor, const char *resource,
                         struct hash session)
{
    union event_payload payload = issue_of(resource, "h", 100000);

    payload.LeaseIssued.session = session;
    return world_do(world, actor, EVENT_LeaseIssued, &payload);
}

START_TEST(one_renewal_keeps_a_session_and_its_end_drops_it)
{
    struct world *world = world_new();
    ck_assert_int_eq(do_issue(world, 0, "session", 1000), OUTCOME_APPLIED);
    struct hash session = find(world, "session").id;
    ck_assert_int_eq(join(world, 0, "a", session), OUTCOME_APPLIED);
    ck_assert_int_eq(join(world, 0, "b", session), OUTCOME_APPLIED);
    ck_assert_uint_eq(find(world, "a").expires_at_ms, find(world, "session").expires_at_ms);

    world->time_ms += 900;
    ck_assert_int_eq(do_renew(world, 0, "session", 1000), OUTCOME_APPLIED);
    world->time_ms += 900;
    ck_assert_int_eq(do_issue(world, 1, "a", 1), OUTCOME_LEASE_CONFLICT);
    ck_assert_int_eq(do_release(world, 0, "b"), OUTCOME_APPLIED);

    ck_assert_int_eq(do_release(world, 0, "session"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_renew(world, 0, "a", 1), OUTCOME_LEASE_LOST);
    ck_assert_uint_eq(authority_count(world->authority).leases, 0); /* cleaned up by this block */
    ck_assert_int_eq(do_issue(world, 1, "a", 1), OUTCOME_APPLIED);
}
END_TEST

START_TEST(a_session_that_expires_takes_its_leases_along)
{
    struct world *world = world_new();
    world->rules = 1; /* by which `b` waits for the next block; test_room.c has the later ones */
    ck_assert_int_eq(do_issue(world, 0, "session", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(join(world, 0, "a", find(world, "session").id), OUTCOME_APPLIED);
    ck_assert_int_eq(join(world, 0, "b", find(world, "session").id), OUTCOME_APPLIED);

    world->time_ms += 1000;
    ck_assert_int_eq(do_issue(world, 1, "a", 1000), OUTCOME_APPLIED);
    ck_assert_uint_eq(count_derived(world, "LeaseExpired"), 2); /* the session's, and that of `a` */
    ck_assert_uint_eq(find(world, "b").expires_at_ms, 0);
    (void)world_apply(world);
    ck_assert(!exists(world, "b"));
    ck_assert(exists(world, "a"));
}
END_TEST

static const struct no_session {
    const char *label;
    unsigned int actor;
    const char *resource;
} no_sessions[] = {
    {"another signer's lease", 1, "session"},
    {"a lease that belongs to a session", 0, "member"},
    {"a lease that has ended", 0, "ended"},
};

START_TEST(only_a_live_lease_of_the_signer_is_a_session)
{
    const struct no_session *row = &no_sessions[_i];
    struct world *world = world_new();
    ck_assert_int_eq(do_issue(world, 0, "session", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(join(world, 0, "member", find(world, "session").id), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "ended", 1000), OUTCOME_APPLIED);
    struct hash wanted = find(world, row->resource).id;
    ck_assert_int_eq(do_release(world, 0, "ended"), OUTCOME_APPLIED);

    ck_assert_msg(join(world, row->actor, "new", wanted) == OUTCOME_LEASE_NO_SESSION, "%s",
                  row->label);
    ck_assert(!exists(world, "new"));
}
END_TEST

UNIT_MAIN("lease_grant", nullptr, worlds_end, {
    tcase_add_test(tc, the_grant_has_to_be_named_outside_its_own_bundle);
    tcase_add_test(tc, a_token_is_the_number_of_its_record);
    tcase_add_test(tc, others_wait_until_no_clock_can_be_before_the_end);
    tcase_add_test(tc, one_renewal_keeps_a_session_and_its_end_drops_it);
    tcase_add_test(tc, a_session_that_expires_takes_its_leases_along);
    tcase_add_loop_test(tc, only_a_live_lease_of_the_signer_is_a_session, 0,
                        N_ELEMENTS(no_sessions));
})
