/* rewind: what becomes of leases, places, capabilities and tokens when block time goes back. */
#include "services/consensus/authority/apply/rewind.h"

#include "tests/support/queue_rig.h"
#include "tests/support/validators_world.h"

constexpr uint64_t TRUE_MS = 1800000000000;
#define YEAR_MS (365 * 24 * HOUR_MS)
constexpr unsigned MARGIN_MS = 30000;

static struct world *world_now(void)
{
    struct world *world = world_of_validators(4);

    world->time_ms = TRUE_MS;
    (void)world_apply(world); /* it brings the rules */
    return world;
}

static enum outcome approve(struct world *world, struct span approvals)
{
    const union event_payload payload = {
        .ParameterChanged = {.assignment = text(PARAMETER_REWIND),
                             .number = authority_parameter_changes(world->authority) + 1,
                             .expires_at_ms = world->time_ms + SOON_MS,
                             .approvals = approvals}};

    return change(world, EVENT_ParameterChanged, &payload);
}

static void apply_at(struct world *world, uint64_t time_ms)
{
    world->time_ms = time_ms;
    (void)world_apply(world);
}

static void rewind_to(struct world *world, uint64_t time_ms)
{
    ck_assert_int_eq(approve(world, approved_by_validators(3)), OUTCOME_APPLIED);
    apply_at(world, time_ms);
}

static struct hash await(struct world *world, const char *resource)
{
    const union event_payload wish = issue_of(resource, "waiter", 60000);

    (void)world_bundle(world, 1);
    const struct hash id = add_await(world, &wish);
    ck_assert_int_eq(world_apply(world)->codes.data[0], OUTCOME_APPLIED);
    return id;
}

/* Adds so many leases of one bundle to the block. */
static void add_leases(struct world *world, uint32_t n, uint64_t ttl_ms)
{
    char resource[16];

    (void)world_bundle(world, 0);
    for (uint32_t i = 0; i < n; i++) {
        (void)snprintf(resource, sizeof(resource), "r/%u", i);
        const union event_payload payload = issue_of(resource, "h", ttl_ms);
        world_event(world, EVENT_LeaseIssued, &payload);
    }
}

START_TEST(a_quorum_or_t0_opens_the_way_for_one_block)
{
    struct world *world = world_now();

    ck_assert_int_eq(approve(world, approved_by_validators(2)), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(approve(world, approved_by_t0(1)), OUTCOME_NOT_APPROVED);
    ck_assert(!authority_rewinds(world->authority));
    ck_assert_int_eq(approve(world, approved_by_validators(3)), OUTCOME_APPLIED);
    ck_assert(authority_rewinds(world->authority));
    ck_assert_int_eq(approve(world, approved_by_t0(2)), OUTCOME_APPLIED);
    ck_assert(authority_rewinds(world->authority));
    (void)world_apply(world);
    ck_assert(!authority_rewinds(world->authority));
}
END_TEST

START_TEST(older_rules_know_no_rewind)
{
    struct world *world = world_of_validators(4);

    world->rules = RULES_TIME - 1;
    (void)world_apply(world);
    ck_assert_int_eq(approve(world, approved_by_t0(2)), OUTCOME_BAD_PAYLOAD);
}
END_TEST

START_TEST(a_lease_of_the_future_lasts_its_ttl_and_the_margin)
{
    struct world *world = world_now();

    ck_assert_int_eq(do_issue(world, 0, "honest", 2 * HOUR_MS), OUTCOME_APPLIED);
    world->time_ms += HOUR_MS;
    ck_assert_int_eq(do_issue(world, 0, "late", 5000), OUTCOME_APPLIED);
    const struct lease_view before = find(world, "late");
    world->time_ms += 4000;
    rewind_to(world, TRUE_MS + 9000);

    const struct lease_view after = find(world, "late");
    ck_assert_uint_eq(after.expires_at_ms, TRUE_MS + 9000 + MARGIN_MS + 5000);
    ck_assert_uint_eq(after.ttl_ms, 5000);
    ck_assert_uint_eq(after.token, before.token);
    ck_assert_uint_eq(find(world, "honest").expires_at_ms, TRUE_MS + 2 * HOUR_MS);
    ck_assert_uint_eq(authority_due_ms(world->authority), after.expires_at_ms);

    apply_at(world, after.expires_at_ms - 1);
    ck_assert_int_eq(do_issue(world, 1, "late", 5000), OUTCOME_LEASE_CONFLICT);
    apply_at(world, after.expires_at_ms);
    ck_assert_int_eq(do_issue(world, 1, "late", 5000), OUTCOME_APPLIED);
    ck_assert_uint_gt(find(world, "late").token, before.token);
}
END_TEST

START_TEST(a_short_renewal_does_not_lose_a_longer_promise)
{
    struct world *world = world_now();

    ck_assert_int_eq(do_issue(world, 0, "a", 2 * HOUR_MS), OUTCOME_APPLIED);
    world->time_ms += HOUR_MS;
    ck_assert_int_eq(do_renew(world, 0, "a", 5000), OUTCOME_APPLIED);
    rewind_to(world, TRUE_MS + 1000);
    ck_assert_uint_eq(find(world, "a").expires_at_ms, TRUE_MS + 2 * HOUR_MS);
}
END_TEST

START_TEST(a_small_rewind_lengthens_nothing)
{
    struct world *world = world_now();

    ck_assert_int_eq(do_issue(world, 0, "a", 5000), OUTCOME_APPLIED);
    rewind_to(world, TRUE_MS - 10000);
    ck_assert_uint_eq(find(world, "a").expires_at_ms, TRUE_MS + 5000);
}
END_TEST

START_TEST(waiters_keep_their_order_and_dead_ones_lapse)
{
    struct world *world = world_now();

    world->time_ms += YEAR_MS;
    ck_assert_int_eq(do_issue(world, 0, "a", 5000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "b", HOUR_MS), OUTCOME_APPLIED);
    const struct hash first = await(world, "a");
    (void)await(world, "a");
    (void)await(world, "b");
    rewind_to(world, TRUE_MS);

    apply_at(world, TRUE_MS + MARGIN_MS + 5000);
    const struct lease_view lease = find(world, "a");
    ck_assert(hash_eq(&lease.id, &first));
    apply_at(world, TRUE_MS + MARGIN_MS + PLACE_MS - 1);
    ck_assert_uint_eq(n_waiting(world, "b"), 1);
    apply_at(world, TRUE_MS + MARGIN_MS + PLACE_MS);
    ck_assert_uint_eq(n_waiting(world, "b"), 0);
}
END_TEST

START_TEST(a_provisional_grant_and_a_called_place_stay_short)
{
    struct world *world = world_now();

    world->time_ms += YEAR_MS;
    for (int i = 0; i < 3; i++)
        (void)await(world, "a");
    apply_at(world, world->time_ms + PROVISIONAL_MS); /* the first has died, the third is called */
    ck_assert_uint_eq(n_waiting(world, "a"), 1);
    rewind_to(world, TRUE_MS);
    ck_assert(find(world, "a").is_provisional);
    apply_at(world, TRUE_MS + MARGIN_MS + PROVISIONAL_MS - 1);
    ck_assert_uint_eq(n_waiting(world, "a"), 1);
    apply_at(world, TRUE_MS + MARGIN_MS + PROVISIONAL_MS);
    ck_assert(!exists(world, "a"));
}
END_TEST

/* The one block after the jump has no time to end them all. */
START_TEST(what_the_jump_ended_stays_ended)
{
    struct world *world = world_now();
    union event_payload grant = {.CapabilityGranted = {.subject = actor_key(2), .ttl_ms = 60000}};
    char id[16];

    const bool sweeps_twice = _i == 1; /* also at the end of a block */
    world->rules = sweeps_twice ? RULES_LOCK_KEYS : RULES_LOCK_KEYS - 1;
    add_rights(&grant.CapabilityGranted.rights, "lease/*");
    add_leases(world, 10, 60000);
    for (uint32_t i = 0; i < BLOCK_EXPIRIES_MAX + 20; i++) {
        if (i % 50 == 0) {
            (void)world_bundle(world, 0);
            grant.CapabilityGranted.subject = actor_key(2 + i / 50);
        }
        (void)snprintf(id, sizeof(id), "c%u", i);
        grant.CapabilityGranted.capability_id = text(id);
        world_event(world, EVENT_CapabilityGranted, &grant);
    }
    ck_assert_uint_eq(world_apply(world)->n_rejected, 0);
    world->time_ms += YEAR_MS;
    rewind_to(world, TRUE_MS + 1);

    struct capability_view capability;
    for (uint32_t at = 0;
         authority_next_capability(world->authority, text("kernel"), &at, &capability);)
        ck_assert(capability.depth == 0 || capability.state == CAPABILITY_ENDED_EXPIRED);
    ck_assert_uint_eq(authority_count(world->authority).leases, sweeps_twice ? 0 : 10);
    if (!sweeps_twice)
        apply_at(world, TRUE_MS + 2);
    ck_assert_uint_eq(count_derived(world, "LeaseExpired"), 10);
}
END_TEST

START_TEST(capabilities_keep_their_ends_and_tell_when_they_were_made)
{
    struct world *world = world_now();
    union event_payload grant = {
        .CapabilityGranted = {.capability_id = text("c"), .subject = actor_key(2), .ttl_ms = 1000}};
    struct capability_view capability;

    add_rights(&grant.CapabilityGranted.rights, "lease/*");
    world->time_ms += HOUR_MS;
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &grant), OUTCOME_APPLIED);
    rewind_to(world, TRUE_MS);
    ck_assert(authority_find_capability(world->authority, text("kernel"), text("c"), &capability));
    ck_assert_uint_eq(capability.made_at_ms, TRUE_MS + HOUR_MS);
    ck_assert_uint_eq(capability.expires_at_ms, TRUE_MS + HOUR_MS + 1000);
}
END_TEST

START_TEST(the_block_gives_the_same_state_in_parts)
{
    struct world *both[] = {world_now(), world_now()};
    const struct wire_header header = {
        .rules_version = RULES_TIME, .height = 4, .time_ms = TRUE_MS};
    uint32_t n_parts = 0;

    for (size_t i = 0; i < N_ELEMENTS(both); i++) {
        both[i]->time_ms += YEAR_MS;
        add_leases(both[i], 90, 5000);
        (void)world_apply(both[i]);
        ck_assert_int_eq(approve(both[i], approved_by_validators(3)), OUTCOME_APPLIED);
    }
    apply_at(both[0], TRUE_MS);
    execution_begin(both[1]->execution, &header, nullptr, 0);
    while (execution_go_on(both[1]->execution, 10) == nullptr)
        n_parts++;
    ck_assert_uint_ge(n_parts, 9);
    const struct hash root = execution_state_root(both[1]->execution);
    ck_assert(hash_eq(&root, &both[0]->executed.state_root));
}
END_TEST

static uint64_t offset_after_recovery(struct world *world, const char *resource)
{
    struct members members;

    authority_members(world->authority, &members);
    members.rules = RULES_RECOVERY;
    execution_recover(world->execution, &members);
    ck_assert_int_eq(do_issue(world, 0, resource, 1000), OUTCOME_APPLIED);
    return find(world, resource).token - find(world, resource).number;
}

/* The history that the second recovery cuts has granted tokens above the first one's offset. */
START_TEST(a_recovery_raises_tokens_although_time_has_gone_back)
{
    struct world *world = world_now();

    world->time_ms += YEAR_MS;
    uint64_t offset = offset_after_recovery(world, "a");
    rewind_to(world, TRUE_MS);
    world->time_ms += 60000;
    ck_assert_uint_eq(offset_after_recovery(world, "b"), offset + 60000 * UINT64_C(1000));
}
END_TEST

/* A later recovery from an older backup knows of no rewind, and has to stay above this one. */
START_TEST(a_rewind_alone_does_not_push_tokens_into_the_future)
{
    struct world *world = world_now();

    world->time_ms += YEAR_MS;
    rewind_to(world, TRUE_MS);
    ck_assert_uint_eq(offset_after_recovery(world, "a"), TRUE_MS * 1000);
}
END_TEST

UNIT_MAIN("rewind", nullptr, worlds_end, {
    tcase_add_test(tc, a_quorum_or_t0_opens_the_way_for_one_block);
    tcase_add_test(tc, older_rules_know_no_rewind);
    tcase_add_test(tc, a_lease_of_the_future_lasts_its_ttl_and_the_margin);
    tcase_add_test(tc, a_short_renewal_does_not_lose_a_longer_promise);
    tcase_add_test(tc, a_small_rewind_lengthens_nothing);
    tcase_add_test(tc, waiters_keep_their_order_and_dead_ones_lapse);
    tcase_add_test(tc, a_provisional_grant_and_a_called_place_stay_short);
    tcase_add_loop_test(tc, what_the_jump_ended_stays_ended, 0, 2);
    tcase_add_test(tc, capabilities_keep_their_ends_and_tell_when_they_were_made);
    tcase_add_test(tc, the_block_gives_the_same_state_in_parts);
    tcase_add_test(tc, a_recovery_raises_tokens_although_time_has_gone_back);
    tcase_add_test(tc, a_rewind_alone_does_not_push_tokens_into_the_future);
})
