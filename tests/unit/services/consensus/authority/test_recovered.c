/* recovered, token: what a recovery by T0 does to the validators and to the tokens (EPOCH 7), and
 * how far tokens leap (LEAP 4). */
#include "services/consensus/authority/state/token.h"

#include "common/pure/cert/epoch_proof.h"
#include "tests/support/validators_world.h"

constexpr unsigned TTL_MS = 1000000;
constexpr uint64_t YEAR_MS = UINT64_C(365) * 24 * 3600 * 1000;

static struct member member_of(unsigned int n, unsigned int generation)
{
    char id[8];

    snprintf(id, sizeof(id), "v%u", n);
    return (struct member){card_digest(text(id)), validator_key(n, generation),
                           instance_of(n, generation)};
}

/* v0 as it was, v1 with new keys, and v7, whom the ledger has never seen. */
static struct members mixed_set(void)
{
    return (struct members){.n = 3,
                            .list = {member_of(0, 0), member_of(1, 1), member_of(7, 0)},
                            .rules = RULES_RECOVERY};
}

static void recover(struct world *world)
{
    const struct members next = mixed_set();

    execution_recover(world->execution, &next);
}

static struct lease_view lease_of(const struct world *world, const char *resource)
{
    struct lease_view lease;

    ck_assert(authority_find_lease(world->authority, text("kernel"), text(resource), &lease));
    return lease;
}

static struct lease_view issue(struct world *world, const char *resource)
{
    ck_assert_int_eq(do_issue(world, 0, resource, TTL_MS), OUTCOME_APPLIED);
    return lease_of(world, resource);
}

static uint64_t record_of(const struct world *world, uint64_t token)
{
    uint64_t number = UINT64_MAX;

    ck_assert_int_eq(authority_find_token(world->authority, text("kernel"), token, &number),
                     TOKEN_OF_RECORD);
    return number;
}

START_TEST(tokens_jump_to_the_time_of_the_first_block)
{
    struct world *world = world_of_validators(4);
    const struct lease_view before = issue(world, "a");
    ck_assert_uint_eq(before.token, before.number);

    recover(world);
    world->time_ms += 7;
    const uint64_t offset = world->time_ms * 1000;
    const struct lease_view first = issue(world, "b");
    world->time_ms += 7;
    const struct lease_view second = issue(world, "c");

    ck_assert_uint_eq(first.number, before.number + 1);
    ck_assert_uint_eq(first.token, offset + first.number);
    ck_assert_uint_eq(second.token, offset + second.number);
    ck_assert_uint_eq(lease_of(world, "a").token, before.token);
    ck_assert_int_eq(do_renew(world, 0, "a", TTL_MS), OUTCOME_APPLIED);
}
END_TEST

START_TEST(the_offset_is_under_the_root)
{
    struct hash roots[2];

    for (unsigned int i = 0; i < 2; i++) {
        struct world *world = world_of_validators(4);
        recover(world);
        world->time_ms += i;
        (void)world_apply(world);
        world->time_ms = 2000000;
        roots[i] = world_apply(world)->authority_root;
    }
    ck_assert(!hash_eq(&roots[0], &roots[1]));
}
END_TEST

START_TEST(tokens_stay_below_2_to_the_53)
{
    struct world *world = world_of_validators(4);

    recover(world);
    world->time_ms = UINT64_C(1) << 50;
    const struct lease_view lease = issue(world, "a");
    ck_assert_uint_eq(lease.token, TOKEN_OFFSET_MAX + lease.number);
    ck_assert_uint_lt(lease.token, UINT64_C(1) << 53);
}
END_TEST

START_TEST(a_released_recovery_leaves_tokens_alone)
{
    struct world *world = world_of_validators(4);
    const struct members next = {.n = 1, .list = {member_of(0, 0)}};

    execution_recover(world->execution, &next);
    const struct lease_view lease = issue(world, "a");
    ck_assert_uint_eq(lease.token, lease.number);
}
END_TEST

/* It may only name a grant of its own bundle, however high the tokens of older ones are. */
START_TEST(a_release_without_an_id_compares_numbers)
{
    struct world *world = world_of_validators(4);
    const union event_payload release = {.LeaseReleased = {.resource = text("a")}};

    recover(world);
    (void)issue(world, "a");
    ck_assert_int_eq(world_do(world, 0, EVENT_LeaseReleased, &release), OUTCOME_LEASE_UNNAMED);
}
END_TEST

START_TEST(a_token_leads_to_its_record)
{
    struct world *world = world_of_validators(4);
    struct lease_view leases[3];
    uint64_t number;

    for (unsigned int i = 0; i < N_ELEMENTS(leases); i++) {
        leases[i] = issue(world, (const char[]){(char)('a' + i), 0});
        world->time_ms += 1000;
        recover(world);
    }
    (void)world_apply(world);
    for (unsigned int i = 0; i < N_ELEMENTS(leases); i++) {
        ck_assert_uint_eq(record_of(world, leases[i].token), leases[i].number);
        ck_assert_int_eq(
            authority_find_token(world->authority, text("kernel"), leases[i].token + 1, &number),
            TOKEN_CUT);
    }
    for (unsigned int i = 0; i < TOKEN_ERAS_MAX; i++) {
        world->time_ms += 1;
        recover(world);
        (void)world_apply(world);
    }
    ck_assert_int_eq(
        authority_find_token(world->authority, text("kernel"), leases[0].token, &number),
        TOKEN_FORGOTTEN);
}
END_TEST

START_TEST(members_come_from_the_proof_alone)
{
    struct world *world = world_of_validators(4);
    const struct members next = mixed_set();
    uint8_t bytes[CARD_BYTES_MAX];
    struct members installed;

    recover(world);
    (void)world_apply(world);
    authority_members(world->authority, &installed);
    ck_assert_uint_eq(installed.n, next.n);
    ck_assert_mem_eq(installed.list, next.list, next.n * sizeof(next.list[0]));

    ck_assert_int_eq(add(world, card_bytes(2, 0, bytes), 2), OUTCOME_VALIDATOR_KEY_USED);
    ck_assert_int_eq(add(world, card_bytes(7, 1, bytes), 2), OUTCOME_VALIDATOR_EXISTS);
    ck_assert_int_eq(add(world, card_bytes(8, 0, bytes), 2), OUTCOME_APPLIED);
    ck_assert_int_eq(enter(world, 8, 0), OUTCOME_APPLIED);
    ck_assert_int_eq(add(world, card_bytes(9, 0, bytes), 2), OUTCOME_APPLIED);
    ck_assert_int_eq(enter(world, 9, 0), OUTCOME_APPLIED);
    ck_assert_int_eq(remove_validator(world, 7, approved_by_t0(2)), OUTCOME_APPLIED);
    ck_assert_uint_eq(place_of(world, 7, 0), VALIDATORS_MAX);
}
END_TEST

/* One node saw a recovery that never got a block, and another did not. */
START_TEST(only_the_last_recovery_on_a_block_counts)
{
    const struct members first = {.n = 1, .list = {member_of(5, 0)}, .rules = RULES_RECOVERY};
    struct hash roots[2];

    for (unsigned int i = 0; i < 2; i++) {
        struct world *world = world_of_validators(4);
        (void)issue(world, "a");
        if (i == 1)
            execution_recover(world->execution, &first);
        recover(world);
        roots[i] = world_apply(world)->state_root;
    }
    ck_assert(hash_eq(&roots[0], &roots[1]));
}
END_TEST

START_TEST(a_recovered_lease_gets_no_grace)
{
    struct world *world = world_of_validators(4);
    const struct lease_view before = issue(world, "a");
    const union event_payload renewal = {
        .LeaseRenewed = {.resource = text("a"), .lease_id = before.id, .ttl_ms = TTL_MS}};

    ck_assert_int_eq(world_do(world, 0, EVENT_LeaseRenewedWithGrace, &renewal), OUTCOME_APPLIED);
    ck_assert(!authority_is_lease_recovered(world->authority, &before));
    recover(world);
    ck_assert_int_eq(world_do(world, 0, EVENT_LeaseRenewedWithGrace, &renewal), OUTCOME_LEASE_LOST);
    ck_assert(authority_is_lease_recovered(world->authority, &before));
    world->time_ms += TTL_MS;
    ck_assert_int_eq(do_issue(world, 1, "a", TTL_MS), OUTCOME_APPLIED);
}
END_TEST

START_TEST(only_the_newest_eras_are_listed)
{
    struct world *world = world_of_validators(4);
    static struct eras eras;

    world->rules = RULES_TOKEN_LEAPS - 1;
    for (uint32_t n = 1; n <= ERAS_MAX + 2; n++) {
        recover(world);
        world->time_ms++;
        (void)world_apply(world);
        authority_list_eras(world->authority, text("kernel"), &eras);
        ck_assert_uint_eq(eras.n, n < ERAS_MAX ? n + 1 : TOKEN_EARLY_ERAS_MAX);
        ck_assert_uint_eq(eras.list[eras.n - 1].offset, world->time_ms * 1000);
    }
}
END_TEST

/* ---- leaps ---- */

static struct lease_view issue_after_leap(struct world *world, const char *resource, uint64_t ms)
{
    world->time_ms += ms;
    world->leaps = true;
    return issue(world, resource);
}

START_TEST(a_leap_depends_only_on_the_time)
{
    struct world *once = world_of_validators(4), *often = world_of_validators(4);

    (void)issue_after_leap(often, "a", 1000);
    (void)issue_after_leap(often, "b", 1000);
    const struct lease_view lost = issue_after_leap(often, "c", 1000);
    const struct lease_view lease = issue_after_leap(once, "c", 3001);

    ck_assert_uint_eq(lease.token, ERAS_LEAP_MIN + 100 * once->time_ms + lease.number);
    ck_assert_uint_gt(lease.token, lost.token);
}
END_TEST

START_TEST(no_clock_takes_a_leap_beyond_14_digits)
{
    struct world *world = world_of_validators(4);
    uint64_t last = 0;

    for (unsigned int i = 0; i < 32; i++) {
        const uint64_t token = issue_after_leap(world, "a", 10 * YEAR_MS).token;
        ck_assert_uint_gt(token, last + YEAR_MS);
        last = token;
    }
    ck_assert_uint_lt(issue_after_leap(world, "a", 9999 * YEAR_MS).token, PARAMETER_REVISIONS_MAX);
}
END_TEST

START_TEST(a_leap_is_no_recovery)
{
    struct world *world = world_of_validators(4);
    const struct lease_view first = issue(world, "a"), second = issue_after_leap(world, "b", 1);
    const union event_payload renewal = {
        .LeaseRenewed = {.resource = text("a"), .lease_id = first.id, .ttl_ms = TTL_MS}};

    ck_assert_int_eq(world_do(world, 0, EVENT_LeaseRenewedWithGrace, &renewal), OUTCOME_APPLIED);
    recover(world);
    world->time_ms = 57 * YEAR_MS;
    const struct lease_view third = issue_after_leap(world, "c", 1);
    const struct lease_view fourth = issue_after_leap(world, "d", 7);

    ck_assert_uint_eq(fourth.token, third.token + 1 + 700);
    ck_assert(authority_is_lease_recovered(world->authority, &first));
    ck_assert(authority_is_lease_recovered(world->authority, &second));
    ck_assert(!authority_is_lease_recovered(world->authority, &third));
    ck_assert(!authority_is_lease_recovered(world->authority, &fourth));
}
END_TEST

START_TEST(leaps_without_records_push_no_era_out)
{
    struct world *world = world_of_validators(4);
    const struct lease_view first = issue(world, "a"), second = issue_after_leap(world, "b", 1);
    static struct eras eras;

    for (unsigned int i = 0; i < 10 * ERAS_MAX; i++) {
        world->time_ms++;
        world->leaps = true;
        (void)world_apply(world);
    }
    const struct lease_view last = issue_after_leap(world, "c", 1);
    authority_list_eras(world->authority, text("kernel"), &eras);
    const struct lease_view leases[] = {first, second, last};
    for (const struct lease_view *lease = leases; lease < leases + N_ELEMENTS(leases); lease++) {
        ck_assert_uint_eq(record_of(world, lease->token), lease->number);
        ck_assert_uint_eq(eras_offset_of(&eras, lease->number) + lease->number, lease->token);
        ck_assert_int_eq(eras_judge(&eras, lease->token - lease->number, lease->number + 1),
                         ERA_KEPT);
    }
}
END_TEST

START_TEST(a_token_leads_to_its_record_when_its_era_is_no_longer_listed)
{
    struct world *world = world_of_validators(4);
    const struct lease_view first = issue_after_leap(world, "a", 1);
    static struct eras eras;

    for (unsigned int i = 0; i < 2 * ERAS_MAX; i++) {
        world->time_ms++;
        world->leaps = true;
        ck_assert_int_eq(do_renew(world, 0, "a", TTL_MS), OUTCOME_APPLIED);
    }
    authority_list_eras(world->authority, text("kernel"), &eras);
    ck_assert_uint_eq(eras.n, ERAS_MAX);
    ck_assert_uint_eq(eras.list[ERAS_MAX - 1].offset, authority_token_offset(world->authority));
    ck_assert_uint_eq(record_of(world, first.token), first.number);
}
END_TEST

UNIT_MAIN("recovered", nullptr, worlds_end, {
    tcase_add_test(tc, tokens_jump_to_the_time_of_the_first_block);
    tcase_add_test(tc, the_offset_is_under_the_root);
    tcase_add_test(tc, tokens_stay_below_2_to_the_53);
    tcase_add_test(tc, a_released_recovery_leaves_tokens_alone);
    tcase_add_test(tc, a_release_without_an_id_compares_numbers);
    tcase_add_test(tc, a_token_leads_to_its_record);
    tcase_add_test(tc, members_come_from_the_proof_alone);
    tcase_add_test(tc, only_the_last_recovery_on_a_block_counts);
    tcase_add_test(tc, a_recovered_lease_gets_no_grace);
    tcase_add_test(tc, only_the_newest_eras_are_listed);
    tcase_add_test(tc, a_leap_depends_only_on_the_time);
    tcase_add_test(tc, no_clock_takes_a_leap_beyond_14_digits);
    tcase_add_test(tc, a_leap_is_no_recovery);
    tcase_add_test(tc, leaps_without_records_push_no_era_out);
    tcase_add_test(tc, a_token_leads_to_its_record_when_its_era_is_no_longer_listed);
})
