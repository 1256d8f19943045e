/* The limits of docs/observations.md, "Tenants". */
#include "services/anti-entropy/requests/pace.h"
#include "tests/support/unit.h"

/* Of reports of ten items, offered every millisecond for ten seconds. */
static uint64_t count_accepted(struct tenant_pace *pace, struct pace_facts *facts)
{
    uint64_t n = 0;

    for (uint32_t i = 0; i < 10000; i++, facts->now_ms++) {
        if (!pace_allows(pace, facts->now_ms))
            continue;
        (void)pace_charge(pace, facts, 10);
        n += 10;
    }
    return n;
}

START_TEST(a_heavy_tenant_is_slowed_down_until_the_next_anchor)
{
    struct pace_facts facts = {.now_ms = 1, .unanchored_work = 999999};
    struct tenant_pace pace = {0, 0, 0};

    ck_assert(!pace_charge(&pace, &facts, 1));
    facts.unanchored_work++;
    ck_assert(pace_charge(&pace, &facts, 1));
    ck_assert_uint_eq(count_accepted(&pace, &facts), 100000);
    facts.unanchored_work = 1500000;
    ck_assert_uint_eq(count_accepted(&pace, &facts) / 1000, 10);
    facts.anchor++;
    /* Five seconds for its first 50,000, and five at the lower rate. */
    ck_assert_uint_eq(count_accepted(&pace, &facts) / 1000, 55);
}
END_TEST

UNIT_MAIN("pace", nullptr, nullptr,
          { tcase_add_test(tc, a_heavy_tenant_is_slowed_down_until_the_next_anchor); })
