/* Waiting for a lease under rules 3: order, hand-over, dead waiters, quotas, and older rules. */
#include "tests/support/queue_rig.h"

constexpr unsigned GRACE_MS = 1000;

static struct world *world;

static void begin(void)
{
    world = world_of((struct authority_limits){0}, GRACE_MS);
}

static enum outcome code_of(uint32_t event)
{
    return (enum outcome)world->executed.codes.data[event];
}

static struct hash await_wish(unsigned int actor, const union event_payload *wish)
{
    world_bundle(world, actor);
    struct hash id = add_await(world, wish);
    (void)world_apply(world);
    return id;
}

/* For the resource "r". */
static struct hash await(unsigned int actor, const char *holder)
{
    const union event_payload wish = issue_of("r", holder, HOUR_MS);
    struct hash id = await_wish(actor, &wish);

    ck_assert_int_eq(code_of(0), OUTCOME_APPLIED);
    return id;
}

static enum outcome send_about(unsigned int actor, enum event_type type, const struct hash *id)
{
    world_bundle(world, actor);
    add_about(world, type, "r", id);
    return (enum outcome)world_apply(world)->codes.data[0];
}

static void hold(unsigned int actor)
{
    ck_assert_int_eq(do_issue(world, actor, "r", HOUR_MS), OUTCOME_APPLIED);
}

static void release(unsigned int actor)
{
    ck_assert_int_eq(do_release(world, actor, "r"), OUTCOME_APPLIED);
}

static void pass_time(uint64_t ms)
{
    world->time_ms += ms;
    (void)world_apply(world);
}

static bool holds(const struct hash *id)
{
    struct hash grant = grant_of(world, "r");

    return hash_eq(&grant, id);
}

static void delegate(const char *id, unsigned int subject, uint64_t leases_max)
{
    union event_payload payload = {.CapabilityGranted = {.capability_id = text(id),
                                                         .subject = actor_key(subject),
                                                         .leases_max = leases_max}};

    add_rights(&payload.CapabilityGranted.rights, "*/*");
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &payload), OUTCOME_APPLIED);
}

/* A lease "s" of the actor, and a wish for "r" that ends with it. */
static union event_payload wish_in_session(unsigned int actor, uint64_t session_ttl_ms)
{
    union event_payload wish = issue_of("r", "member", 2 * HOUR_MS);

    ck_assert_int_eq(do_issue(world, actor, "s", session_ttl_ms), OUTCOME_APPLIED);
    wish.LeaseIssued.session = grant_of(world, "s");
    return wish;
}

/* ---- order and hand-over ---- */

START_TEST(a_free_resource_is_granted_in_the_same_block_with_a_record)
{
    const union event_payload wish = issue_of("r", "a", HOUR_MS);
    struct lease_record records[4];

    world_bundle(world, 0);
    struct hash id = add_await(world, &wish);
    ck_assert_uint_eq(apply_and_list(world, records, N_ELEMENTS(records)), 3);
    ck_assert(records[1].type == EVENT_LeaseIssued && records[1].is_derived);
    ck_assert(span_eq(records[1].payload.LeaseIssued.holder, text("a")));
    struct lease_view lease = find(world, "r");
    ck_assert(hash_eq(&lease.id, &id) && lease.is_provisional);
    ck_assert_uint_eq(lease.token, records[1].number);
    const struct payload_PartyNamed *party = &records[2].payload.PartyNamed;
    ck_assert(records[2].type == EVENT_PartyNamed && party->token == lease.token);
    ck_assert(key_eq(&party->issuer, &lease.issuer) && party->member.size == 0);
    ck_assert_uint_eq(lease.expires_at_ms, world->time_ms + PROVISIONAL_MS);
    ck_assert_uint_eq(lease.ttl_ms, HOUR_MS); /* how long a recall has to keep the resource */
    ck_assert_uint_eq(n_waiting(world, "r"), 0);
}
END_TEST

START_TEST(a_claim_extends_a_grant_once)
{
    struct hash id = await(0, "a");

    world->time_ms += 5000;
    uint64_t end_ms = world->time_ms + HOUR_MS;
    ck_assert_int_eq(send_about(1, EVENT_LeaseClaimed, &id), OUTCOME_LEASE_NOT_HOLDER);
    for (int i = 0; i < 2; i++, world->time_ms += 60000) {
        ck_assert_int_eq(send_about(0, EVENT_LeaseClaimed, &id), OUTCOME_APPLIED);
        ck_assert_uint_eq(find(world, "r").expires_at_ms, end_ms);
    }
    ck_assert_int_eq(send_about(0, EVENT_LeaseAbandoned, &id), OUTCOME_LEASE_LOST);
    ck_assert(holds(&id));
}
END_TEST

START_TEST(a_renewal_claims_too)
{
    struct hash id = await(0, "a");

    ck_assert_int_eq(do_renew(world, 0, "r", 20000), OUTCOME_APPLIED);
    ck_assert_int_eq(send_about(0, EVENT_LeaseClaimed, &id), OUTCOME_APPLIED);
    ck_assert_uint_eq(find(world, "r").expires_at_ms, world->time_ms + 20000);
}
END_TEST

START_TEST(two_hundred_waiters_of_one_key_with_one_lease_get_it_in_order)
{
    struct hash ids[200];

    world = world_with((struct authority_limits){.leases = 16});
    delegate("team", 2, 1);
    ck_assert_int_eq(do_grant(world, 2, "worker", 3, "lease/*"), OUTCOME_APPLIED);
    hold(3);
    for (size_t i = 0; i < N_ELEMENTS(ids); i++)
        ids[i] = await(3, "standby");
    for (size_t i = 0; i < N_ELEMENTS(ids); i++) {
        uint64_t token = find(world, "r").token;
        release(3);
        ck_assert(holds(&ids[i]));
        ck_assert_uint_gt(find(world, "r").token, token);
        ck_assert_uint_eq(world->executed.n_derived, 2); /* the grant and its party */
    }
}
END_TEST

START_TEST(the_right_to_issue_is_enough_and_needed)
{
    const union event_payload wish = issue_of("r", "a", HOUR_MS);

    ck_assert_int_eq(do_grant(world, 0, "issuer", 2, "lease/issue"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "other", 3, "lease/await"), OUTCOME_APPLIED);
    struct hash first = await(2, "a"), second = await(2, "b");
    ck_assert_int_eq(send_about(2, EVENT_LeaseClaimed, &first), OUTCOME_APPLIED);
    ck_assert_int_eq(send_about(2, EVENT_LeaseAbandoned, &second), OUTCOME_APPLIED);
    (void)await_wish(3, &wish);
    ck_assert_int_eq(code_of(0), OUTCOME_NO_RIGHT);
}
END_TEST

START_TEST(a_caller_that_does_not_wait_never_overtakes)
{
    const union event_payload again = issue_of("r", "busy", HOUR_MS);

    hold(0);
    struct hash held = grant_of(world, "r"), waiter = await(1, "b");
    world_bundle(world, 0);
    add_about(world, EVENT_LeaseReleased, "r", &held);
    world_bundle(world, 0);
    world_event(world, EVENT_LeaseIssued, &again);
    (void)world_apply(world);
    ck_assert_int_eq(code_of(1), OUTCOME_LEASE_CONFLICT);
    ck_assert(holds(&waiter));
}
END_TEST

/* As `lease release` of another's lease does, since 0.1.0. */
START_TEST(a_recall_keeps_the_waiters_out_until_its_placeholder_ends)
{
    const union event_payload placeholder = issue_of("r", "recalled:a", 30000);

    delegate("worker", 2, 0);
    hold(2);
    struct hash held = grant_of(world, "r"), waiter = await(1, "b");
    world_bundle(world, 0);
    add_about(world, EVENT_LeaseReleased, "r", &held);
    world_event(world, EVENT_LeaseIssued, &placeholder);
    ck_assert_uint_eq(world_apply(world)->n_applied, 2);
    pass_time(30000 + GRACE_MS - 1);
    ck_assert(span_eq(find(world, "r").holder, text("recalled:a")));
    pass_time(1);
    ck_assert(holds(&waiter));
}
END_TEST

START_TEST(an_event_without_a_lease_id_never_meets_a_waiters_grant)
{
    const struct hash none = {{0}};

    hold(0);
    struct hash held = grant_of(world, "r"), waiter = await(0, "b");
    world_bundle(world, 0);
    add_about(world, EVENT_LeaseReleased, "r", &held);
    add_about(world, EVENT_LeaseReleased, "r", &none);
    (void)world_apply(world);
    ck_assert_int_eq(code_of(1), OUTCOME_LEASE_UNNAMED);
    ck_assert(holds(&waiter));
}
END_TEST

enum ending { SESSION_RELEASED, SESSION_EXPIRED, REVOKED, ENDINGS };

/* Its block follows. */
static void end_member(enum ending ending)
{
    const struct hash session = grant_of(world, "s");
    const union event_payload revocation = {.CapabilityRevoked = {text("worker"), 1}};

    if (ending == SESSION_EXPIRED) {
        world->time_ms += 5000 + GRACE_MS;
    } else if (ending == SESSION_RELEASED) {
        world_bundle(world, 2);
        add_about(world, EVENT_LeaseReleased, "s", &session);
    } else {
        world_bundle(world, 0);
        world_event(world, EVENT_CapabilityRevoked, &revocation);
    }
}

/* Whether the next holder waits, or asks in that very block. */
START_TEST(the_block_that_ends_a_lease_records_that_before_the_next_grant)
{
    const union event_payload next = issue_of("r", "next", HOUR_MS);
    struct lease_record records[8];
    uint32_t n_ends = 0, n_grants = 0;

    delegate("worker", 2, 0);
    const union event_payload member = wish_in_session(2, 5000);
    ck_assert_int_eq(world_do(world, 2, EVENT_LeaseIssued, &member), OUTCOME_APPLIED);
    if (_i < ENDINGS)
        (void)await(1, "next");
    end_member((enum ending)(_i % ENDINGS));
    if (_i >= ENDINGS) {
        world_bundle(world, 1);
        world_event(world, EVENT_LeaseIssued, &next);
    }
    for (uint32_t i = 0, n = apply_and_list(world, records, N_ELEMENTS(records)); i < n; i++) {
        n_ends += records[i].type == EVENT_LeaseExpired &&
                  span_eq(records[i].payload.LeaseExpired.resource, text("r"));
        if (records[i].type != EVENT_LeaseIssued)
            continue;
        n_grants++;
        ck_assert_uint_eq(n_ends, 1);
        ck_assert_uint_eq(find(world, "r").token, records[i].number);
    }
    ck_assert_uint_eq(n_grants, 1);
}
END_TEST

/* ---- waiters that leave ---- */

START_TEST(a_waiter_gives_up_its_place_or_its_grant)
{
    struct hash first = await(0, "a"), second = await(1, "b"), third = await(0, "c");

    ck_assert_int_eq(send_about(0, EVENT_LeaseAbandoned, &second), OUTCOME_LEASE_NOT_HOLDER);
    ck_assert_int_eq(send_about(1, EVENT_LeaseAbandoned, &second), OUTCOME_APPLIED);
    ck_assert_int_eq(send_about(1, EVENT_LeaseClaimed, &second), OUTCOME_LEASE_LOST);
    ck_assert_int_eq(send_about(0, EVENT_LeaseAbandoned, &first), OUTCOME_APPLIED);
    ck_assert_uint_eq(count_derived(world, "LeaseExpired"), 1);
    ck_assert(holds(&third));
}
END_TEST

START_TEST(a_dead_waiter_costs_nine_seconds_whatever_genesis_says)
{
    world = world_of((struct authority_limits){0}, _i == 0 ? GRACE_MS : TIME_AHEAD_MAX_MS);
    (void)await(0, "dead");
    struct hash next = await(1, "b");

    ck_assert_uint_eq(authority_due_ms(world->authority), world->time_ms + 9000);
    pass_time(9000);
    ck_assert(holds(&next));
}
END_TEST

START_TEST(dead_waiters_in_a_row_lapse_together)
{
    struct place_view place;
    const uint32_t *changed;

    for (int i = 0; i < 20; i++)
        (void)await(0, "dead");
    struct hash alive = await(1, "alive");
    pass_time(PROVISIONAL_MS + GRACE_MS);
    ck_assert(find_place(world, "r", &alive, &place) && place.is_called);
    ck_assert_uint_eq(authority_changed_places(world->authority, &changed), 20);
    ck_assert_int_eq(send_about(1, EVENT_LeaseClaimed, &alive), OUTCOME_APPLIED);
    ck_assert(find_place(world, "r", &alive, &place) && !place.is_called);
    ck_assert_uint_eq(authority_changed_places(world->authority, &changed), 0);
    pass_time(PROVISIONAL_MS + GRACE_MS);
    ck_assert(holds(&alive));
}
END_TEST

START_TEST(a_place_lapses_unless_it_is_refreshed)
{
    hold(0);
    struct hash silent = await(1, "silent"), kept = await(1, "kept");

    pass_time(PLACE_MS - 1);
    ck_assert_int_eq(send_about(1, EVENT_LeaseClaimed, &kept), OUTCOME_APPLIED);
    ck_assert_uint_eq(n_waiting(world, "r"), 2);
    pass_time(1);
    ck_assert_int_eq(send_about(1, EVENT_LeaseClaimed, &silent), OUTCOME_LEASE_LOST);
    release(0);
    ck_assert(holds(&kept));
}
END_TEST

START_TEST(a_place_ends_with_its_session)
{
    hold(0);
    const union event_payload wish = wish_in_session(1, HOUR_MS);

    (void)await_wish(0, &wish);
    ck_assert_int_eq(code_of(0), OUTCOME_LEASE_NO_SESSION);
    (void)await_wish(1, &wish);
    (void)await_wish(1, &wish);
    ck_assert_uint_eq(n_waiting(world, "r"), 2);
    release(0);
    ck_assert_uint_eq(find(world, "s").n_members, 1);
    ck_assert_int_eq(do_release(world, 1, "s"), OUTCOME_APPLIED);
    ck_assert(!exists(world, "r"));
    ck_assert_uint_eq(authority_count(world->authority).waiters, 0);
}
END_TEST

START_TEST(a_waiter_without_right_or_room_is_passed_over)
{
    delegate("revoked", 2, 0);
    delegate("full", 3, 1);
    hold(0);
    (void)await(2, "revoked");
    (void)await(3, "full");
    struct hash next = await(1, "next");
    ck_assert_int_eq(do_revoke(world, 0, "revoked"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 3, "other", HOUR_MS), OUTCOME_APPLIED);
    release(0);
    ck_assert(holds(&next));

    const union event_payload wish = issue_of("free", "full", HOUR_MS);
    (void)await_wish(3, &wish);
    ck_assert_int_eq(code_of(0), OUTCOME_LEASE_SHARE_FULL);
}
END_TEST

/* By the waiter itself, or by the actor above it. Execution takes the proof of the key as checked.
 */
START_TEST(a_place_follows_a_rotation)
{
    const union event_payload rotation = {
        .KeyRotated = {.new_key = actor_key(3), .possession = {{1}}, .old_key = actor_key(2)}};

    delegate("worker", 2, 0);
    hold(1);
    struct hash id = await(2, "a");
    ck_assert_int_eq(world_do(world, _i == 0 ? 2 : 0, EVENT_KeyRotated, &rotation),
                     OUTCOME_APPLIED);
    ck_assert_int_eq(send_about(3, EVENT_LeaseClaimed, &id), OUTCOME_APPLIED);
    release(1);
    ck_assert(holds(&id));
    ck_assert_int_eq(send_about(3, EVENT_LeaseClaimed, &id), OUTCOME_APPLIED);
}
END_TEST

/* ---- bounds ---- */

/* In one block. Returns how many got a place. */
static uint32_t await_many(unsigned int actor, uint32_t n, bool has_one_resource)
{
    world_bundle(world, actor);
    for (uint32_t i = 0; i < n; i++) {
        char name[16] = "r";
        if (!has_one_resource)
            (void)snprintf(name, sizeof(name), "r%u", i);
        const union event_payload wish = issue_of(name, "many", HOUR_MS);
        (void)add_await(world, &wish);
    }
    return world_apply(world)->n_applied;
}

START_TEST(no_delegate_crowds_the_others_out)
{
    world = world_with((struct authority_limits){.leases = 16});
    hold(0);
    delegate("team", 2, 0);
    delegate("rival", 3, 0);
    ck_assert_int_eq(do_grant(world, 2, "greedy", 4, "lease/*"), OUTCOME_APPLIED);
    ck_assert_uint_eq(await_many(4, 1000, true), 256);
    ck_assert_int_eq(code_of(999), OUTCOME_LEASE_QUEUE_FULL);
    ck_assert_uint_eq(await_many(2, 1000, true), 86);

    /* Revoking and granting again brings no new room. */
    ck_assert_int_eq(do_revoke(world, 2, "greedy"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 2, "greedy", 4, "lease/*"), OUTCOME_APPLIED);
    ck_assert_uint_eq(await_many(4, 1, true), 0);
    ck_assert_uint_eq(await_many(3, 100, true), 100);
    ck_assert_uint_eq(await_many(1, 200, true), 200);

    pass_time(PLACE_MS);
    ck_assert_uint_eq(await_many(4, 1000, true), 256);
}
END_TEST

START_TEST(a_place_that_outlives_its_capability_counts_for_the_next)
{
    world = world_with((struct authority_limits){.leases = 16});
    hold(0);
    delegate("old", 2, 0);
    struct hash id = await(2, "a");
    delegate("new", 2, 0);
    ck_assert_int_eq(do_revoke(world, 0, "old"), OUTCOME_APPLIED);
    ck_assert_uint_gt(await_many(2, 1000, true), 300);
    ck_assert_int_eq(send_about(2, EVENT_LeaseClaimed, &id), OUTCOME_LEASE_QUEUE_FULL);
}
END_TEST

START_TEST(work_that_a_block_leaves_is_due_at_once_and_keeps_the_order)
{
    uint32_t n = BLOCK_QUEUE_STEPS_MAX + 5;

    ck_assert_uint_eq(await_many(0, n, false), n);
    ck_assert_uint_eq(world->executed.n_derived, 2 * BLOCK_QUEUE_STEPS_MAX);
    ck_assert_uint_eq(authority_due_ms(world->authority), world->time_ms + 1);
    ck_assert_int_eq(do_issue(world, 1, "r1004", HOUR_MS), OUTCOME_LEASE_CONFLICT);
    ck_assert_uint_eq(count_derived(world, "LeaseIssued"), 5);
    ck_assert_uint_eq(authority_due_ms(world->authority), world->time_ms + 9000);
}
END_TEST

START_TEST(a_long_queue_is_called_and_emptied_over_several_blocks)
{
    uint32_t n_blocks = 0;

    ck_assert_uint_eq(await_many(0, 2500, true), 2500);
    for (uint64_t due_ms; (due_ms = authority_due_ms(world->authority)) != 0; n_blocks++) {
        ck_assert_uint_lt(n_blocks, 12);
        pass_time(due_ms - world->time_ms);
    }
    ck_assert_uint_eq(authority_count(world->authority).waiters, 0);
    ck_assert(!exists(world, "r"));
}
END_TEST

START_TEST(ends_that_are_close_share_a_block)
{
    ck_assert_uint_eq(authority_due_ms(world->authority), 0);
    ck_assert_int_eq(do_issue(world, 0, "a", 100), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "b", 101), OUTCOME_APPLIED);
    ck_assert_uint_eq(authority_due_ms(world->authority), world->time_ms + 100 + GRACE_MS);
    pass_time(100 + GRACE_MS);
    ck_assert_uint_eq(authority_due_ms(world->authority), world->time_ms + DUE_BLOCKS_PACE_MS);
    pass_time(DUE_BLOCKS_PACE_MS);
    ck_assert_uint_eq(authority_due_ms(world->authority), 0);
}
END_TEST

/* ---- the root, and older rules ---- */

START_TEST(places_and_claims_stand_in_the_root)
{
    struct hash roots[2];

    for (int is_other = 0; is_other < 2; is_other++) {
        const union event_payload wish =
            issue_of("r", _i == 0 && is_other ? "b" : "a", HOUR_MS + (_i > 0 && is_other));
        begin();
        if (_i < 2)
            hold(0);
        (void)await_wish(1, &wish);
        roots[is_other] = world->executed.authority_root;
    }
    ck_assert(!hash_eq(&roots[0], &roots[1]));
}
END_TEST

START_TEST(older_rules_know_no_waiting_and_need_no_blocks)
{
    const union event_payload wish = issue_of("r", "a", HOUR_MS);

    world->rules = (uint64_t)_i;
    hold(0);
    struct hash id = await_wish(0, &wish);
    ck_assert_int_eq(code_of(0), OUTCOME_UNKNOWN_TYPE);
    ck_assert_int_eq(send_about(0, EVENT_LeaseClaimed, &id), OUTCOME_UNKNOWN_TYPE);
    ck_assert_int_eq(send_about(0, EVENT_LeaseAbandoned, &id), OUTCOME_UNKNOWN_TYPE);
    ck_assert_uint_eq(authority_due_ms(world->authority), 0);

    /* The first block of the new rules enters their schemas. */
    struct hash before = world->executed.authority_root;
    ck_assert(hash_eq(&before, &world_apply(world)->authority_root));
    world->rules = RULES_QUEUES;
    ck_assert(!hash_eq(&before, &world_apply(world)->authority_root));
    (void)await(1, "b");
}
END_TEST

START_TEST(types_of_later_rules_cost_what_unknown_names_do)
{
    for (enum event_type type = 0; type < EVENT_NONE; type++) {
        if (event_rules(type) > 1)
            ck_assert_uint_eq(cost_of_event(type, 300), cost_of_event(EVENT_NONE, 300));
    }
}
END_TEST

UNIT_MAIN("lease_wait", begin, worlds_end, {
    tcase_add_test(tc, a_free_resource_is_granted_in_the_same_block_with_a_record);
    tcase_add_test(tc, a_claim_extends_a_grant_once);
    tcase_add_test(tc, a_renewal_claims_too);
    tcase_add_test(tc, two_hundred_waiters_of_one_key_with_one_lease_get_it_in_order);
    tcase_add_test(tc, the_right_to_issue_is_enough_and_needed);
    tcase_add_test(tc, a_caller_that_does_not_wait_never_overtakes);
    tcase_add_test(tc, a_recall_keeps_the_waiters_out_until_its_placeholder_ends);
    tcase_add_test(tc, an_event_without_a_lease_id_never_meets_a_waiters_grant);
    tcase_add_loop_test(tc, the_block_that_ends_a_lease_records_that_before_the_next_grant, 0,
                        2 * ENDINGS);
    tcase_add_test(tc, a_waiter_gives_up_its_place_or_its_grant);
    tcase_add_loop_test(tc, a_dead_waiter_costs_nine_seconds_whatever_genesis_says, 0, 2);
    tcase_add_test(tc, dead_waiters_in_a_row_lapse_together);
    tcase_add_test(tc, a_place_lapses_unless_it_is_refreshed);
    tcase_add_test(tc, a_place_ends_with_its_session);
    tcase_add_test(tc, a_waiter_without_right_or_room_is_passed_over);
    tcase_add_loop_test(tc, a_place_follows_a_rotation, 0, 2);
    tcase_add_test(tc, no_delegate_crowds_the_others_out);
    tcase_add_test(tc, a_place_that_outlives_its_capability_counts_for_the_next);
    tcase_add_test(tc, work_that_a_block_leaves_is_due_at_once_and_keeps_the_order);
    tcase_add_test(tc, a_long_queue_is_called_and_emptied_over_several_blocks);
    tcase_add_test(tc, ends_that_are_close_share_a_block);
    tcase_add_loop_test(tc, places_and_claims_stand_in_the_root, 0, 3);
    tcase_add_loop_test(tc, older_rules_know_no_waiting_and_need_no_blocks, 1, RULES_QUEUES);
    tcase_add_test(tc, types_of_later_rules_cost_what_unknown_names_do);
})
