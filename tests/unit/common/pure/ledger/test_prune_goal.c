/* prune_goal: the strictest limit decides, and an automatic pass waits until it is worthwhile. */
#include "common/pure/ledger/prune_goal.h"

#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

/* The floor is 100 and the tip 2,000. */
static const struct row {
    const char *label;
    uint64_t allowed[PRUNE_LIMITS];
    bool is_overdue, is_eager;
    struct prune_goal goal;
} rows[] = {
    {"within the retention", {0, 0, 0, 0}, false, true, {100, PRUNE_BY_RETENTION, false}},
    {"too few blocks", {900, 100, 50, 0}, true, true, {100, PRUNE_BY_MIN_BLOCKS, false}},
    {"too young", {900, 900, 100, 900}, true, true, {100, PRUNE_BY_MIN_AGE, false}},
    {"no state", {900, 900, 900, 0}, true, true, {100, PRUNE_BY_STATE, false}},
    {"within the slack", {150, 900, 900, 900}, false, false, {150, PRUNE_BY_RETENTION, false}},
    {"asked for", {101, 900, 900, 900}, false, true, {101, PRUNE_BY_RETENTION, true}},
    {"one huge block", {101, 900, 900, 900}, true, false, {101, PRUNE_BY_RETENTION, true}},
    {"a sliver", {1900, 1900, 200, 1900}, true, false, {200, PRUNE_BY_MIN_AGE, false}},
    {"a sixteenth", {1900, 1900, 211, 1900}, true, false, {211, PRUNE_BY_MIN_AGE, true}},
    {"never above the tip",
     {3000, 3000, 3000, 3000},
     true,
     false,
     {2000, PRUNE_BY_RETENTION, true}},
};

START_TEST(the_strictest_limit_decides)
{
    const struct row *row = &rows[_i];
    struct prune_facts facts = {100, 2000, {0}, row->is_overdue, row->is_eager};

    memcpy(facts.allowed, row->allowed, sizeof(facts.allowed));
    const struct prune_goal goal = prune_goal_of(&facts);
    ck_assert_msg(goal.height == row->goal.height && goal.limit == row->goal.limit &&
                      goal.is_due == row->goal.is_due,
                  "%s: height %u, limit %d, due %d", row->label, (unsigned)goal.height, goal.limit,
                  goal.is_due);
}
END_TEST

START_TEST(every_limit_calls_for_its_blocks)
{
    static const struct {
        struct prune_rule rule;
        bool is_kept;
    } cases[] = {
        {{.now_ms = 9000}, true},
        {{.keep_ms = 4000, .now_ms = 9000}, false},
        {{.keep_ms = 4001, .now_ms = 9000}, true},
        {{.keep_ms = 1, .now_ms = 10}, true},
        {{.keep_ms = 1, .min_age_ms = 4001, .now_ms = 9000}, true},
        {{.keep_ms = 1, .min_blocks = 50, .now_ms = 9000}, false},
        {{.keep_ms = 1, .min_blocks = 51, .now_ms = 9000}, true},
        {{.keep_bytes = 1600}, false},
        {{.keep_bytes = 1700}, true},
        {{.keep_bytes = 1700, .is_size_reached = true}, false},
    };
    const struct floor_facts facts = {
        .floor = 100, .floor_time_ms = 5000, .tip = 150, .kept_bytes = 1500};

    for (size_t i = 0; i < N_ELEMENTS(cases); i++)
        ck_assert_msg(prune_rule_keeps_floor(&cases[i].rule, &facts) == cases[i].is_kept, "%zu", i);
}
END_TEST

UNIT_MAIN("prune_goal", nullptr, nullptr, {
    tcase_add_loop_test(tc, the_strictest_limit_decides, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, every_limit_calls_for_its_blocks);
})
