#include "common/pure/health/work.h"
#include "tests/support/unit.h"

static struct facts facts;
static struct work work;

enum { N1 = 1, N2 = 2, N3 = 4, N4 = 8, N5 = 16, N6 = 32, N7 = 64 };

static void well_with(uint32_t n)
{
    facts = (struct facts){.n = n, .silence_ms = 2000, .idle_ms = 6000, .committed_ms = AGE_NEVER};
    for (uint32_t i = 0; i < n; i++)
        facts.validators[i] = (struct validator_facts){
            .heard_age_ms = 500, .work_age_ms = 2500, .hears = bit_u64(n) - 1};
}

static void well(void)
{
    well_with(4);
}

/* Validators are numbered from 1 here, as in their names. */
static void deafen(uint32_t listener, uint32_t speaker)
{
    facts.validators[listener - 1].hears &= ~bit_u64(speaker - 1);
    if (listener - 1 == facts.self) {
        facts.validators[speaker - 1].heard_age_ms = 9000;
        facts.validators[speaker - 1].is_relayed = true;
    }
}

static void cut(uint32_t a, uint32_t b)
{
    deafen(a, b);
    deafen(b, a);
}

static void switch_off(uint32_t validator)
{
    for (uint32_t i = 1; i <= facts.n; i++)
        deafen(i, validator);
    facts.validators[validator - 1].is_relayed = false;
}

static void expect(uint64_t working, uint64_t spare)
{
    work_judge(&facts, &work);
    ck_assert_uint_eq(work.counted, working);
    ck_assert_uint_eq(work.spare, spare);
}

START_TEST(one_of_four_can_stop)
{
    expect(N1 | N2 | N3 | N4, N1 | N2 | N3 | N4);
    switch_off(3);
    expect(N1 | N2 | N4, N3);
}
END_TEST

START_TEST(one_leader_with_a_quorum_is_enough)
{
    facts.self = (uint32_t[]){0, 1, 3}[_i];
    cut(1, 4);
    /* An end of the link cannot tell how steady the other end is. Without n2 or n3, only one
     * validator could answer reads. */
    expect(N1 | N2 | N3 | N4, (uint64_t[]){N4, N1 | N4, N1}[_i]);
    switch_off(3);
    expect(N1 | N2 | N4, 0);
}
END_TEST

START_TEST(the_only_way_to_a_validator_must_not_stop)
{
    facts.self = 2;
    cut(1, 4);
    deafen(4, 2);
    expect(N1 | N2 | N3 | N4, N4);
}
END_TEST

/* Each hears a quorum, and yet no proposal gets the votes of one. */
START_TEST(links_count_only_in_both_directions)
{
    deafen(1, 2);
    deafen(2, 3);
    deafen(3, 4);
    deafen(4, 1);
    expect(N1 | N3, 0);
}
END_TEST

START_TEST(seven_need_a_leader_of_five)
{
    well_with(7);
    facts.self = 6; /* It is behind, and hears all others. */
    facts.validators[6].is_behind = true;
    cut(1, 2);
    cut(3, 4);
    expect(N1 | N2 | N3 | N4 | N5 | N6, N1 | N2 | N3 | N4 | N7);
    cut(5, 6);
    cut(1, 3);
    expect(N1 | N2 | N3 | N4 | N5 | N6, N7);
    cut(2, 5);
    cut(4, 6);
    work_judge(&facts, &work);
    ck_assert_uint_eq(count_bits(work.counted), 4);
}
END_TEST

START_TEST(maintenance_relies_only_on_steady_validators)
{
    struct validator_facts *n4 = &facts.validators[3];

    n4->is_late = _i == 0;
    n4->n_flaps = _i == 1 ? 4 : 0;
    n4->work_age_ms = _i == 2 ? 4000 : 3999;
    n4->is_double = _i == 3;
    n4->clock_ahead_ms = _i == 7 ? -5000 : 4999;
    n4->is_clock_known = facts.validators[1].is_clock_known = true;
    n4->line.is_narrow = _i == 4;
    n4->line.awaits_long = _i == 5 ? N1 | N2 | N3 : 0;
    for (uint32_t i = 0; i < 3 && _i == 6; i++)
        facts.validators[i].line.awaits_long = N4;
    expect(N1 | N2 | N3 | N4, N4);
}
END_TEST

START_TEST(a_validator_that_is_behind_does_not_work)
{
    facts.validators[3].is_behind = true;
    expect(N1 | N2 | N3, N4);
}
END_TEST

/* Nobody passes the heartbeats of n4 on, as while the others run version 0.5.0. */
START_TEST(commits_overrule_the_count)
{
    switch_off(3);
    cut(1, 4);
    facts.validators[3].is_relayed = false;
    facts.last_voters = N1 | N2 | N4;
    facts.committed_ms = 5999;
    expect(N1 | N2 | N4, 0);
    facts.committed_ms = 6000;
    expect(N1 | N2, 0);
}
END_TEST

START_TEST(a_commit_proves_nothing_of_those_that_have_stopped_since)
{
    switch_off(3);
    switch_off(4);
    facts.last_voters = N1 | N2 | N4;
    facts.committed_ms = 2000;
    facts.validators[3].heard_age_ms = 2010;
    expect(N1 | N2, 0);
}
END_TEST

UNIT_MAIN("work", well, nullptr, {
    tcase_add_test(tc, one_of_four_can_stop);
    tcase_add_loop_test(tc, one_leader_with_a_quorum_is_enough, 0, 3);
    tcase_add_test(tc, the_only_way_to_a_validator_must_not_stop);
    tcase_add_test(tc, links_count_only_in_both_directions);
    tcase_add_test(tc, seven_need_a_leader_of_five);
    tcase_add_loop_test(tc, maintenance_relies_only_on_steady_validators, 0, 8);
    tcase_add_test(tc, a_validator_that_is_behind_does_not_work);
    tcase_add_test(tc, commits_overrule_the_count);
    tcase_add_test(tc, a_commit_proves_nothing_of_those_that_have_stopped_since);
})
