/* The rules of kinds, and the places of records. */
#include "common/pure/fold/fold.h"

#include "common/pure/feed/feed.h"
#include "tests/support/unit.h"

static struct span text(const char *bytes)
{
    return span_of(bytes, strlen(bytes));
}

START_TEST(a_kind_says_its_rule)
{
    static const struct row {
        const char *kind;
        enum fold_rule rule;
    } rows[] = {
        {"Note", FOLD_LWW},          {"EvidencePublished", FOLD_SET}, {"set:members", FOLD_SET},
        {"counter:x", FOLD_COUNTER}, {"once:x", FOLD_ONCE},           {"counter:", FOLD_LWW},
        {"counters", FOLD_LWW},
    };
    ck_assert_int_eq(fold_rule_of(text(rows[_i].kind)), rows[_i].rule);
}
END_TEST

START_TEST(a_counter_takes_numbers_only)
{
    ck_assert(!fold_takes(text("counter:x"), text("\xa1x")));
    ck_assert(fold_takes(text("counter:x"), text("\x05")));
    ck_assert(!fold_takes(text("counter:x"), text("\xff"))); /* -1 */
    ck_assert(fold_takes(text("Note"), text("\xff")));
}
END_TEST

START_TEST(nobody_takes_the_last_place_for_ever)
{
    uint64_t hlc = feed_hlc(1000, 0);

    ck_assert_uint_eq(fold_place_after(hlc - 1, hlc), 0);
    ck_assert_uint_eq(fold_place_after(hlc, hlc), hlc + 1);
    ck_assert_uint_eq(fold_place_after(INT64_MAX, hlc), INT64_MAX);
}
END_TEST

UNIT_MAIN("fold", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_kind_says_its_rule, 0, 7);
    tcase_add_test(tc, a_counter_takes_numbers_only);
    tcase_add_test(tc, nobody_takes_the_last_place_for_ever);
})
