/* lease_grace: which leases outlast an outage, for how long, and what reads say of them. */
#include "services/consensus/authority/lease/lease_grace.h"
#include "services/consensus/authority/history/rows.h"
#include "common/pure/event/cost.h"
#include "tests/support/lease_rig.h"

constexpr unsigned TTL_MS = 10000;
constexpr unsigned OUTAGE_MS = 60000;

static enum outcome ask_for_grace(struct world *world, const char *resource)
{
    const union event_payload payload = {
        .LeaseRenewedWithGrace = {text(resource), grant_of(world, resource), TTL_MS}};

    return world_do(world, 0, EVENT_LeaseRenewedWithGrace, &payload);
}

static struct world *world_with_lease(void)
{
    struct world *world = world_new();

    ck_assert_int_eq(do_issue(world, 0, "a", TTL_MS), OUTCOME_APPLIED);
    ck_assert_int_eq(ask_for_grace(world, "a"), OUTCOME_APPLIED);
    return world;
}

static void block_at(struct world *world, uint64_t time_ms)
{
    world->time_ms = time_ms;
    (void)world_apply(world);
}

static uint64_t shown_at(struct world *world, const char *resource, uint64_t time_ms)
{
    const struct lease_view lease = find(world, resource);
    struct row row = row_of_lease(&lease);

    row_judge_time(&row, time_ms);
    return row.values[ROW_LEASE_STATE].number;
}

START_TEST(a_block_in_time_ends_the_lease)
{
    struct world *world = world_with_lease();

    block_at(world, find(world, "a").free_at_ms + LEASE_GRACE_LATE_MS / 2);
    ck_assert(!exists(world, "a"));
}
END_TEST

START_TEST(an_outage_postpones_only_the_hand_over_and_only_once)
{
    struct world *world = world_with_lease();
    const struct lease_view before = find(world, "a");
    const uint64_t back_ms = world->time_ms + OUTAGE_MS;

    ck_assert_int_eq(do_issue(world, 0, "plain", TTL_MS), OUTCOME_APPLIED);
    ck_assert(shown_at(world, "a", back_ms) == ROW_ENDING &&
              shown_at(world, "plain", back_ms) == ROW_OVER);
    world->time_ms = back_ms;
    ck_assert_int_eq(do_issue(world, 1, "a", TTL_MS), OUTCOME_LEASE_CONFLICT);
    ck_assert(!exists(world, "plain"));
    ck_assert_uint_eq(find(world, "a").expires_at_ms, before.expires_at_ms);
    ck_assert_uint_eq(find(world, "a").free_at_ms - authority_time_ms(world->authority),
                      before.free_at_ms - before.renewed_at_ms);
    if (_i == 1)
        ck_assert_int_eq(ask_for_grace(world, "a"), OUTCOME_APPLIED);
    if (_i == 2)
        ck_assert_int_eq(do_renew(world, 0, "a", TTL_MS), OUTCOME_APPLIED);
    ck_assert_uint_eq(shown_at(world, "a", back_ms + OUTAGE_MS), _i == 2 ? ROW_OVER : ROW_ENDING);
    block_at(world, back_ms + OUTAGE_MS);
    ck_assert(exists(world, "a") == (_i == 1));
}
END_TEST

/* The renewal's block is dated within the grace, and a second outage delays its commit. */
START_TEST(a_read_never_ends_a_lease_that_a_delayed_renewal_may_keep)
{
    struct world *world = world_with_lease();

    block_at(world, world->time_ms + OUTAGE_MS);
    const uint64_t read_ms = find(world, "a").free_at_ms + OUTAGE_MS;
    ck_assert_uint_eq(shown_at(world, "a", read_ms), ROW_ENDING);
    ck_assert_int_eq(ask_for_grace(world, "a"), OUTCOME_APPLIED);
    block_at(world, read_ms + 1);
    ck_assert_int_eq(ask_for_grace(world, "a"), OUTCOME_APPLIED);
}
END_TEST

START_TEST(a_read_never_ends_a_lease_that_its_session_may_keep)
{
    struct world *world = world_with_lease();
    union event_payload member = issue_of("member", "h", 10 * OUTAGE_MS);

    member.LeaseIssued.session = grant_of(world, "a");
    ck_assert_int_eq(world_do(world, 0, EVENT_LeaseIssued, &member), OUTCOME_APPLIED);
    ck_assert_uint_eq(shown_at(world, "member", world->time_ms + OUTAGE_MS), ROW_ENDING);
    block_at(world, world->time_ms + OUTAGE_MS);
    ck_assert_uint_eq(find(world, "member").free_at_ms, find(world, "a").free_at_ms);
}
END_TEST

START_TEST(more_leases_than_one_block_can_sweep_all_get_grace)
{
    const uint32_t n = BLOCK_EXPIRIES_MAX + 200;
    struct world *world = world_new();
    char name[16];

    for (uint32_t i = 0; i < n; i++) {
        (void)snprintf(name, sizeof(name), "l%u", i);
        const union event_payload issue = issue_of(name, "h", TTL_MS),
                                  renew = {.LeaseRenewedWithGrace = {.resource = text(name),
                                                                     .ttl_ms = TTL_MS}};
        if (i % 400 == 0)
            (void)world_bundle(world, 0);
        world_event(world, EVENT_LeaseIssued, &issue);
        world_event(world, EVENT_LeaseRenewedWithGrace, &renew);
    }
    ck_assert_uint_eq(world_apply(world)->n_applied, 2 * n);
    block_at(world, world->time_ms + OUTAGE_MS);
    block_at(world, world->time_ms + 10);
    ck_assert_uint_eq(authority_count(world->authority).leases, n);
}
END_TEST

UNIT_MAIN("lease_grace", nullptr, worlds_end, {
    tcase_add_test(tc, a_block_in_time_ends_the_lease);
    tcase_add_loop_test(tc, an_outage_postpones_only_the_hand_over_and_only_once, 0, 3);
    tcase_add_test(tc, a_read_never_ends_a_lease_that_a_delayed_renewal_may_keep);
    tcase_add_test(tc, a_read_never_ends_a_lease_that_its_session_may_keep);
    tcase_add_test(tc, more_leases_than_one_block_can_sweep_all_get_grace);
})
