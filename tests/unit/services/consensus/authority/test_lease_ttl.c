/* Rules 6: a capability limits the ttl of its leases (docs/execution.md, "Limits of the ttl"). */
#include "tests/support/joint_rig.h"
#include "tests/support/queue_rig.h"

enum { ROOT, LEAD = 2, HAND };

#define YEAR_MS EVENT_TTL_MAX_MS
#define LIMIT(id, ms)                                                                              \
    EVENT(CapabilityAmended, text(id), .descendants_max = 9, .lease_ttl_max_ms = (ms))

/* LEAD may take leases of 10 seconds, and has delegated to HAND afterwards. */
static struct world *limited(void)
{
    struct world *world = world_new();

    EXPECT(world_do(world, ROOT, GRANT("lead", LEAD)), APPLIED);
    EXPECT(world_do(world, ROOT, LIMIT("lead", 10000)), APPLIED);
    EXPECT(world_do(world, LEAD, GRANT("hand", HAND)), APPLIED);
    return world;
}

START_TEST(every_way_to_a_lease_is_limited)
{
    struct world *world = limited();
    const unsigned int actor = (unsigned int)_i;

    EXPECT(do_issue(world, actor, "a", 10001), LEASE_TTL_TOO_LONG);
    EXPECT(do_issue(world, actor, "a", 10000), APPLIED);
    EXPECT(do_renew(world, actor, "a", 10001), LEASE_TTL_TOO_LONG);
    EXPECT(do_renew(world, actor, "a", 10000), APPLIED);
    EXPECT(world_do(world, actor,
                    EVENT(LeaseRenewedWithGrace, text("a"), grant_of(world, "a"), 10001)),
           LEASE_TTL_TOO_LONG);
    EXPECT(world_do(world, actor, EVENT(LeaseAwaited, text("a"), text("h"), .ttl_ms = 10001)),
           LEASE_TTL_TOO_LONG);
    EXPECT(world_do(world, actor, EVENT(LeaseAwaited, text("a"), text("h"), .ttl_ms = 10000)),
           APPLIED);
}
END_TEST

START_TEST(descendants_lose_a_limit_but_gain_none)
{
    struct world *world = limited();

    EXPECT(world_do(world, LEAD, LIMIT("hand", 10001)), CAPABILITY_NOT_SUBSET);
    EXPECT(world_do(world, ROOT, EVENT(CapabilityAmended, text("lead"), .lease_ttl_max_ms = 5000)),
           CAPABILITY_TOO_MANY);
    EXPECT(world_do(world, ROOT, LIMIT("lead", 5000)), APPLIED);
    EXPECT(world_do(world, ROOT, LIMIT("lead", 20000)), APPLIED);
    EXPECT(do_issue(world, HAND, "a", 5001), LEASE_TTL_TOO_LONG);
    EXPECT(
        world_do(world, LEAD,
                 EVENT(CapabilityAmended, text("hand"), .reset = {1, {text("lease_ttl_max_ms")}})),
        APPLIED);
    EXPECT(do_issue(world, HAND, "a", 20001), LEASE_TTL_TOO_LONG);
    EXPECT(do_issue(world, HAND, "a", 20000), APPLIED);
}
END_TEST

START_TEST(a_lease_does_not_escape_an_amendment_with_its_revoked_capability)
{
    struct world *world = limited();

    EXPECT(do_issue(world, HAND, "a", 10000), APPLIED);
    EXPECT(world_do(world, LEAD, GRANT("second", HAND)), APPLIED);
    EXPECT(do_revoke(world, LEAD, "hand"), APPLIED);
    EXPECT(world_do(world, ROOT, LIMIT("lead", 5000)), APPLIED);
    EXPECT(do_renew(world, HAND, "a", 10000), LEASE_TTL_TOO_LONG);
    EXPECT(do_renew(world, HAND, "a", 5000), APPLIED);
}
END_TEST

/* The session's own name lies below a prefix without a limit. */
START_TEST(a_session_keeps_the_limit_of_its_leases)
{
    struct world *world = limited();

    EXPECT(world_do(world, ROOT,
                    EVENT(CapabilityGranted, text("own"), actor_key(HAND), ALL_RIGHTS,
                          .resource_prefix = text("own/"))),
           APPLIED);
    EXPECT(do_issue(world, HAND, "own/long", 10001), APPLIED);
    EXPECT(do_issue(world, HAND, "own/short", 10000), APPLIED);
    EXPECT(world_do(world, HAND,
                    EVENT(LeaseIssued, text("a"), text("h"), YEAR_MS, grant_of(world, "own/long"))),
           LEASE_TTL_TOO_LONG);
    EXPECT(world_do(world, HAND,
                    EVENT(LeaseIssued, text("a"), text("h"), _i == 0 ? YEAR_MS : 1000,
                          grant_of(world, "own/short"))),
           APPLIED);
    if (_i == 1)
        EXPECT(do_renew(world, HAND, "a", YEAR_MS), APPLIED);
    EXPECT(do_renew(world, HAND, "own/short", 10001), LEASE_TTL_TOO_LONG);
    EXPECT(do_renew(world, HAND, "own/short", 10000), APPLIED);
    EXPECT(do_renew(world, HAND, "own/long", YEAR_MS), APPLIED);
}
END_TEST

START_TEST(a_waiter_is_dropped_if_its_limit_has_fallen)
{
    struct world *world = limited();

    EXPECT(do_issue(world, ROOT, "a", LONG_MS), APPLIED);
    EXPECT(world_do(world, HAND, EVENT(LeaseAwaited, text("a"), text("slow"), .ttl_ms = 10000)),
           APPLIED);
    EXPECT(world_do(world, HAND, EVENT(LeaseAwaited, text("a"), text("quick"), .ttl_ms = 9000)),
           APPLIED);
    EXPECT(world_do(world, ROOT, LIMIT("lead", 9000)), APPLIED);
    EXPECT(do_release(world, ROOT, "a"), APPLIED);
    struct lease_view lease;
    ck_assert(authority_find_lease(world->authority, text("kernel"), text("a"), &lease));
    ck_assert(span_is_text(lease.holder, "quick"));
}
END_TEST

/* The strictest limit stays, also when a lease with a more generous one joins the session. */
START_TEST(a_session_keeps_its_lowest_limit)
{
    struct world *world = limited();

    EXPECT(world_do(world, ROOT,
                    EVENT(CapabilityGranted, text("own"), actor_key(HAND), ALL_RIGHTS,
                          .resource_prefix = text("own/"))),
           APPLIED);
    EXPECT(do_issue(world, HAND, "own/s", 5000), APPLIED);
    EXPECT(world_do(world, HAND,
                    EVENT(LeaseIssued, text("fits"), text("h"), 10000, grant_of(world, "own/s"))),
           APPLIED);
    EXPECT(do_renew(world, HAND, "fits", 10000), APPLIED);
    if (_i == 0) { /* its leases have needed no exception */
        EXPECT(do_renew(world, HAND, "own/s", YEAR_MS), APPLIED);
        return;
    }
    EXPECT(do_renew(world, HAND, "fits", 10001), APPLIED);
    EXPECT(world_do(world, ROOT, LIMIT("lead", 20000)), APPLIED);
    EXPECT(world_do(world, LEAD, LIMIT("hand", 20000)), APPLIED);
    EXPECT(do_renew(world, HAND, "fits", 20001), APPLIED);
    EXPECT(do_renew(world, HAND, "own/s", 10001), LEASE_TTL_TOO_LONG);
}
END_TEST

static uint64_t longest_ms(const struct world *world, const char *space, unsigned int actor,
                           const char *resource)
{
    const struct authority_question question = {text(space), actor_key(actor), EVENT_LeaseIssued,
                                                text(resource), world->time_ms};

    return authority_longest_ttl_ms(world->authority, &question);
}

START_TEST(a_key_is_told_its_highest_limit_for_a_name)
{
    struct world *world = limited();

    EXPECT(world_do(world, ROOT,
                    EVENT(CapabilityGranted, text("own"), actor_key(HAND), ALL_RIGHTS,
                          .resource_prefix = text("own/"))),
           APPLIED);
    EXPECT(world_do(world, ROOT, LIMIT("own", (uint64_t)_i * 1000)), APPLIED);
    ck_assert_uint_eq(longest_ms(world, "kernel", HAND, "a"), 10000);
    ck_assert_uint_eq(longest_ms(world, "kernel", HAND, "own/a"), _i == 11 ? 11000 : 10000);
    ck_assert_uint_eq(longest_ms(world, "kernel", LEAD, "own/a"), 10000);
    ck_assert_uint_eq(longest_ms(world, "kernel", 99, "a"), 0);
    ck_assert_uint_eq(longest_ms(world, "nowhere", HAND, "a"), 0);
}
END_TEST

/* The two worlds differ only in the limit of the capability, or in the one that a session keeps. */
START_TEST(the_limits_are_in_the_state_root)
{
    struct hash roots[2];

    for (uint64_t i = 0; i < 2; i++) {
        struct world *world = limited();
        EXPECT(world_do(world, LEAD, LIMIT("hand", 9000 + i)), APPLIED);
        if (_i == 1) {
            EXPECT(do_issue(world, HAND, "s", 1000), APPLIED);
            world->time_ms += 1;
            EXPECT(
                world_do(world, HAND,
                         EVENT(LeaseIssued, text("a"), text("h"), YEAR_MS, grant_of(world, "s"))),
                APPLIED);
            EXPECT(world_do(world, LEAD, LIMIT("hand", 8000)), APPLIED);
            EXPECT(do_release(world, HAND, "a"), APPLIED);
        }
        roots[i] = world->executed.authority_root;
    }
    ck_assert(!hash_eq(&roots[0], &roots[1]));
}
END_TEST

UNIT_MAIN("lease_ttl", nullptr, worlds_end, {
    tcase_add_loop_test(tc, every_way_to_a_lease_is_limited, LEAD, HAND + 1);
    tcase_add_test(tc, descendants_lose_a_limit_but_gain_none);
    tcase_add_test(tc, a_lease_does_not_escape_an_amendment_with_its_revoked_capability);
    tcase_add_loop_test(tc, a_session_keeps_the_limit_of_its_leases, 0, 2);
    tcase_add_loop_test(tc, a_session_keeps_its_lowest_limit, 0, 2);
    tcase_add_loop_test(tc, a_key_is_told_its_highest_limit_for_a_name, 9, 12);
    tcase_add_loop_test(tc, the_limits_are_in_the_state_root, 0, 2);
    tcase_add_test(tc, a_waiter_is_dropped_if_its_limit_has_fallen);
})
