/* Which changes of the validators leave too few that work. */
#include "tests/support/unit.h"

#include "common/pure/event/approval.h"
#include "common/pure/governance/headcount.h"

static const struct span nobody = {nullptr, 0};

static struct members first(uint32_t n)
{
    struct members members = {.n = n};

    for (uint32_t i = 0; i < n; i++) {
        struct member *member = &members.list[i];
        member->card.b[0] = member->key.b[0] = member->instance.b[0] = (uint8_t)(i + 1);
    }
    return members;
}

static bool ends(uint32_t n, uint64_t working, const struct members *next, struct span approvals)
{
    const struct members now = first(n);
    const struct headcount count = headcount_after(&now, working, next, approvals);

    return headcount_ends_quorum(&count);
}

START_TEST(a_removal_needs_a_quorum_of_the_rest)
{
    const struct members three = first(3);

    ck_assert(!ends(4, 0xf, &three, nobody));
    ck_assert(!ends(4, 0x7, &three, nobody));
    ck_assert(ends(4, 0xe, &three, nobody));
}
END_TEST

START_TEST(a_replaced_validator_counts_if_it_works_and_has_approved)
{
    struct members next = first(4);
    const struct approval own = {.key = next.list[3].key}, other = {.key = next.list[2].key};

    next.list[3].instance.b[1] = 1;
    next.list[3].key.b[1] = (uint8_t)_i; /* reinstated, or with another key */
    ck_assert(!ends(4, 0xf, &next, nobody));
    ck_assert(!ends(4, 0x7, &next, nobody));
    ck_assert(ends(4, 0xe, &next, nobody));
    ck_assert(ends(4, 0xe, &next, span_of(&other, sizeof(other))));
    ck_assert(!ends(4, 0xe, &next, span_of(&own, sizeof(own))));
    ck_assert(ends(4, 0x6, &next, span_of(&own, sizeof(own))));
}
END_TEST

START_TEST(a_validator_that_joins_raises_the_quorum_and_does_not_count)
{
    const struct members five = first(5);

    ck_assert(!ends(4, 0xf, &five, nobody));
    ck_assert(ends(4, 0x1e, &five, nobody));
}
END_TEST

START_TEST(a_change_that_keeps_the_validators_is_never_refused)
{
    const struct members four = first(4);

    ck_assert(!ends(4, 0, &four, nobody));
}
END_TEST

UNIT_MAIN("headcount", nullptr, nullptr, {
    tcase_add_test(tc, a_removal_needs_a_quorum_of_the_rest);
    tcase_add_loop_test(tc, a_replaced_validator_counts_if_it_works_and_has_approved, 0, 2);
    tcase_add_test(tc, a_validator_that_joins_raises_the_quorum_and_does_not_count);
    tcase_add_test(tc, a_change_that_keeps_the_validators_is_never_refused);
})
