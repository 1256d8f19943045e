#include "common/pure/health/reasons.h"
#include "tests/support/unit.h"

static const struct facts facts = {.host = HOST_DEVELOPMENT, .validators = {{.id = "n1"}}};
static struct verdict verdict;

static void setup(void)
{
    verdict = (struct verdict){.level = LEVEL_HEALTHY};
}

START_TEST(the_lightest_are_dropped)
{
    for (uint32_t i = 0; i < 2 * REASONS_MAX; i++)
        REASON_ADD(&verdict, &facts, .id = HEALTH_not_heard, .validator = detail_number(i).text,
                   .is_critical = i % 3 == 1);
    ck_assert_uint_eq(verdict.n, REASONS_MAX);
    ck_assert_int_eq(verdict.level, LEVEL_CRITICAL);
    ck_assert_str_eq(verdict.reasons[0].text, "1 is not heard from");
    ck_assert_str_eq(verdict.reasons[1].text, "4 is not heard from");
    for (uint32_t i = 1; i < verdict.n; i++)
        ck_assert_int_le(verdict.reasons[i].level, verdict.reasons[i - 1].level);
}
END_TEST

/* PostgreSQL answers in several lines, and quotes what others wrote. */
START_TEST(a_reason_is_one_line)
{
    REASON_ADD(&verdict, &facts, .id = HEALTH_no_database,
               .detail = "no such file\n\tIs it running?\033[2J {node}|<]\n");
    ck_assert_str_eq(verdict.reasons[0].text, "n1 cannot write to its database: no such file; Is "
                                              "it running? [2J {node}|<]");
}
END_TEST

START_TEST(a_reason_has_the_columns_of_its_row)
{
    REASON_ADD(&verdict, &facts, .id = HEALTH_observes, .validator = "n3", .service = "consensus");
    REASON_ADD(&verdict, &facts, .id = HEALTH_observes, .validator = "n3");
    ck_assert_uint_eq(verdict.n, 1);
    ck_assert_str_eq(verdict.reasons[0].id, "observes");
    ck_assert_str_eq(verdict.reasons[0].validator, "n3");
    ck_assert_str_eq(verdict.reasons[0].service, "");
    ck_assert_str_eq(verdict.reasons[0].text, "n3 observes: it signs nothing");
    ck_assert_str_eq(verdict.reasons[0].command, "apm2 --node n3 doctor");
    ck_assert_str_eq(verdict.reasons[0].runbook, "a-node-that-observes");
}
END_TEST

/* An unknown placeholder stops the process, and a long column would be cut. */
START_TEST(every_row_can_be_filled_in)
{
    const struct reason_row *row = reason_row_of((enum reason_id)_i);

    REASON_ADD(&verdict, &facts, .id = (enum reason_id)_i, .detail = "2", .extra = "3");
    ck_assert_int_eq(reason_id_named(verdict.reasons[0].id), _i);
    ck_assert_str_eq(verdict.reasons[0].runbook, row->runbook);
    ck_assert_ptr_null(strpbrk(verdict.reasons[0].text, "{}[]<>|"));
    ck_assert_uint_lt(strlen(verdict.reasons[0].text), REASON_BYTES - 1);
    ck_assert_str_ne(verdict.reasons[0].command, "");
    ck_assert_uint_lt(strlen(verdict.reasons[0].command), COMMAND_BYTES - 1);
}
END_TEST

UNIT_MAIN("reasons", setup, nullptr, {
    tcase_add_test(tc, the_lightest_are_dropped);
    tcase_add_test(tc, a_reason_is_one_line);
    tcase_add_test(tc, a_reason_has_the_columns_of_its_row);
    tcase_add_loop_test(tc, every_row_can_be_filled_in, 0, HEALTH_END);
})
