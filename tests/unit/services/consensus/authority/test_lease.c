#include "tests/support/lease_rig.h"

START_TEST(an_issued_lease_is_found_as_asked_for)
{
    struct world *world = world_new();

    ck_assert_int_eq(do_issue(world, 0, "db/primary", 60000), OUTCOME_APPLIED);
    struct lease_view lease = find(world, "db/primary");
    ck_assert(span_eq(lease.holder, text("svc-a")));
    ck_assert(span_eq(lease.space, text("kernel")));
    ck_assert_uint_eq(lease.issued_at_ms, world->time_ms);
    ck_assert_uint_eq(lease.expires_at_ms, world->time_ms + 60000);
    struct key issuer = actor_key(0);
    ck_assert(key_eq(&lease.issuer, &issuer));
}
END_TEST

START_TEST(a_held_resource_conflicts_and_leaves_a_record)
{
    struct world *world = world_new();
    ck_assert_int_eq(do_issue(world, 0, "r", 1000), OUTCOME_APPLIED);
    struct lease_view before = find(world, "r");

    ck_assert_int_eq(do_issue(world, 1, "r", 9000), OUTCOME_LEASE_CONFLICT);
    ck_assert_uint_eq(count_derived(world, "LeaseConflict"), 1);
    ck_assert_uint_eq(world->executed.segments.list[0].n_records, 2);
    struct lease_view after = find(world, "r");
    ck_assert(hash_eq(&before.id, &after.id));
    ck_assert_uint_eq(before.expires_at_ms, after.expires_at_ms);
}
END_TEST

START_TEST(a_rejection_leaves_leases_and_rights_as_they_were)
{
    struct world *world = world_new();
    ck_assert_int_eq(do_issue(world, 0, "r", 1000), OUTCOME_APPLIED);
    struct authority_counts before = authority_count(world->authority);

    ck_assert_int_eq(do_issue(world, 0, "r", 1), OUTCOME_LEASE_CONFLICT);
    ck_assert_int_eq(do_renew(world, 0, "none", 1), OUTCOME_LEASE_LOST);
    struct authority_counts after = authority_count(world->authority);
    ck_assert_uint_eq(before.leases, after.leases);
    ck_assert_uint_eq(before.capabilities, after.capabilities);
}
END_TEST

START_TEST(a_lease_ends_at_its_expiry_with_a_record)
{
    struct world *world = world_new();
    ck_assert_int_eq(do_issue(world, 0, "r", 1000), OUTCOME_APPLIED);

    world->time_ms += 999;
    (void)world_apply(world);
    ck_assert(exists(world, "r"));
    ck_assert_uint_eq(world->executed.n_derived, 0);

    world->time_ms += 1;
    (void)world_apply(world);
    ck_assert(!exists(world, "r"));
    ck_assert_uint_eq(count_derived(world, "LeaseExpired"), 1);
    ck_assert_int_eq(do_renew(world, 0, "r", 1), OUTCOME_LEASE_LOST);
}
END_TEST

START_TEST(renewal_counts_from_its_own_block)
{
    struct world *world = world_new();
    ck_assert_int_eq(do_issue(world, 0, "r", 1000), OUTCOME_APPLIED);

    world->time_ms += 900;
    ck_assert_int_eq(do_renew(world, 0, "r", 500), OUTCOME_APPLIED);
    struct lease_view lease = find(world, "r");
    ck_assert_uint_eq(lease.expires_at_ms, world->time_ms + 500);
    ck_assert_uint_eq(lease.n_renewals, 1);

    world->time_ms += 100;
    ck_assert_int_eq(do_renew(world, 0, "r", 1), OUTCOME_APPLIED);
    ck_assert_uint_eq(find(world, "r").expires_at_ms, lease.expires_at_ms); /* never shorter */
}
END_TEST

START_TEST(only_issuer_and_a_holder_by_key_may_touch_it)
{
    struct world *world = world_new();
    char hex[65];
    struct key holder = actor_key(1);
    hex_encode(holder.b, sizeof(holder.b), hex);
    ck_assert_int_eq(do_grant(world, 0, "c", 2, "lease/*"), OUTCOME_APPLIED);
    union event_payload payload = issue_of("r", hex, 1000);
    ck_assert_int_eq(world_do(world, 0, EVENT_LeaseIssued, &payload), OUTCOME_APPLIED);

    ck_assert_int_eq(do_renew(world, 2, "r", 1000), OUTCOME_LEASE_NOT_HOLDER);
    ck_assert_int_eq(do_release(world, 2, "r"), OUTCOME_LEASE_NOT_HOLDER);
    ck_assert_int_eq(do_renew(world, 1, "r", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_release(world, 0, "r"), OUTCOME_APPLIED);
    ck_assert(!exists(world, "r"));
}
END_TEST

START_TEST(a_late_holder_cannot_touch_its_successors_lease)
{
    struct world *world = world_new();
    ck_assert_int_eq(do_issue(world, 0, "r", 1000), OUTCOME_APPLIED);
    struct hash old = find(world, "r").id;
    ck_assert_int_eq(do_release(world, 0, "r"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "r", 1000), OUTCOME_APPLIED);
    struct hash now = find(world, "r").id;
    ck_assert(!hash_eq(&old, &now));

    union event_payload payload = {.LeaseReleased = {.resource = text("r"), .lease_id = old}};
    ck_assert_int_eq(world_do(world, 0, EVENT_LeaseReleased, &payload), OUTCOME_LEASE_LOST);
    payload.LeaseReleased.lease_id = now;
    ck_assert_int_eq(world_do(world, 0, EVENT_LeaseReleased, &payload), OUTCOME_APPLIED);
}
END_TEST

START_TEST(namespaces_do_not_see_one_another)
{
    struct world *world = world_new();
    union event_payload payload = issue_of("r", "h", 1000);

    ck_assert_int_eq(do_issue(world, 0, "r", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(world_do_in(world, "payments", 0, EVENT_LeaseIssued, &payload),
                     OUTCOME_APPLIED);
    ck_assert_int_eq(world_do_in(world, "payments", 1, EVENT_LeaseIssued, &payload),
                     OUTCOME_NO_RIGHT);
    uint32_t cursor = 0;
    uint32_t n = 0;
    struct lease_view lease;
    while (authority_next_lease(world->authority, text("payments"), &cursor, &lease))
        n++;
    ck_assert_uint_eq(n, 1);
}
END_TEST

START_TEST(full_state_rejects_until_there_is_room)
{
    struct world *world = world_with((struct authority_limits){.leases = 2});

    ck_assert_int_eq(do_issue(world, 0, "a", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "b", 5000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "c", 1000), OUTCOME_STATE_FULL);
    ck_assert_int_eq(do_release(world, 0, "b"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "c", 1000), OUTCOME_APPLIED);
}
END_TEST

static void add_many(struct world *world, const char *name, uint32_t n)
{
    char resource[32];

    for (uint32_t i = 0; i < n; i++) {
        if (i % 1000 == 0)
            (void)world_bundle(world, 0);
        (void)snprintf(resource, sizeof(resource), "%s/%u", name, i);
        union event_payload payload = issue_of(resource, "h", 1000);
        world_event(world, EVENT_LeaseIssued, &payload);
    }
}

START_TEST(the_sweep_is_bounded_and_never_blocks_a_new_lease)
{
    uint32_t n = BLOCK_EXPIRIES_MAX + 3;
    struct world *world = world_new();
    add_many(world, "many", n);
    (void)world_apply(world);
    ck_assert_uint_eq(authority_count(world->authority).leases, n);

    world->time_ms += 1000;
    (void)world_apply(world);
    ck_assert_uint_eq(count_derived(world, "LeaseExpired"), BLOCK_EXPIRIES_MAX);
    ck_assert_uint_eq(authority_count(world->authority).leases, 3);
    (void)world_apply(world);
    ck_assert_uint_eq(count_derived(world, "LeaseExpired"), 3);
}
END_TEST

/* In one block the sweep leaves three of them: in the way of the same resources
 * once more, or, when the actor can take no more room, of others. */
START_TEST(a_lapsed_lease_beyond_the_sweep_gives_way)
{
    static const char *const names[] = {"many", "new"};
    uint32_t n = BLOCK_EXPIRIES_MAX + 3;
    /* A third of them belongs to the two other roots. */
    struct world *world = world_with((struct authority_limits){.leases = n * 3 / 2});
    add_many(world, "many", n);
    (void)world_apply(world);
    world->time_ms += 1000;

    add_many(world, names[_i], n);
    (void)world_apply(world);
    ck_assert_uint_eq(world->executed.n_rejected, 0);
    ck_assert_uint_eq(count_derived(world, "LeaseConflict"), 0);
    ck_assert_uint_eq(count_derived(world, "LeaseExpired"), n);
    ck_assert_uint_eq(authority_count(world->authority).leases, n);
}
END_TEST

START_TEST(expiries_come_by_time_then_key)
{
    struct world *world = world_new();
    const uint64_t ttls[] = {300, 100, 200, 100, 100};
    const char *resources[] = {"a", "b", "c", "d", "e"};
    for (size_t i = 0; i < N_ELEMENTS(ttls); i++)
        ck_assert_int_eq(do_issue(world, 0, resources[i], ttls[i]), OUTCOME_APPLIED);

    world->time_ms += 1000;
    (void)world_apply(world);
    struct outcomes_view view;
    ck_assert(outcomes_parse(world->executed.outcomes, &view));
    ck_assert_uint_eq(view.n_derived, 5);
    size_t cursor = 0;
    uint64_t last = 0;
    struct outcomes_derived derived;
    while (outcomes_next(&view, &cursor, &derived)) {
        struct wire_event event;
        union event_payload payload;
        ck_assert_int_eq(wire_decode_as(WIRE_event, derived.event, &event), WIRE_OK);
        ck_assert_int_eq(event_payload_decode(EVENT_LeaseExpired, event.payload, &payload).verdict,
                         PAYLOAD_OK);
        ck_assert_uint_ge(payload.LeaseExpired.expired_at_ms, last);
        ck_assert_uint_eq(derived.after, 0);
        last = payload.LeaseExpired.expired_at_ms;
    }
}
END_TEST

UNIT_MAIN("lease", nullptr, worlds_end, {
    tcase_add_test(tc, an_issued_lease_is_found_as_asked_for);
    tcase_add_test(tc, a_held_resource_conflicts_and_leaves_a_record);
    tcase_add_test(tc, a_rejection_leaves_leases_and_rights_as_they_were);
    tcase_add_test(tc, a_lease_ends_at_its_expiry_with_a_record);
    tcase_add_test(tc, renewal_counts_from_its_own_block);
    tcase_add_test(tc, only_issuer_and_a_holder_by_key_may_touch_it);
    tcase_add_test(tc, a_late_holder_cannot_touch_its_successors_lease);
    tcase_add_test(tc, namespaces_do_not_see_one_another);
    tcase_add_test(tc, full_state_rejects_until_there_is_room);
    tcase_add_test(tc, the_sweep_is_bounded_and_never_blocks_a_new_lease);
    tcase_add_loop_test(tc, a_lapsed_lease_beyond_the_sweep_gives_way, 0, 2);
    tcase_add_test(tc, expiries_come_by_time_then_key);
})
