/* full_table: a refusal names the limit, and a share above the whole table is noticed. */
#include "services/cli/submit/full_table.h"

#include "tests/support/unit.h"

static json_t *limits_with(int actors, int capabilities)
{
    return json_pack("{s:{s:i, s:i, s:i}, s:{s:i, s:i, s:i}}", "parameters", "leases_max", 100,
                     "actors_max", 20, "capabilities_max", 30, "used", "leases_max", 100,
                     "actors_max", actors, "capabilities_max", capabilities);
}

static const struct row {
    enum event_type type;
    int actors, capabilities;
    const char *want;
} rows[] = {
    {EVENT_LeaseIssued, 20, 30, "100 leases (leases_max)"},
    {EVENT_KeyRotated, 20, 20, "(actors_max)"},
    {EVENT_CapabilityGranted, 20, 30, "(actors_max)"},
    {EVENT_CapabilityDelegated, 19, 29, "one giver may give it; revoke"},
    {EVENT_CapabilityGranted, 19, 30, "(capabilities_max)"},
    {EVENT_EpochChanged, 20, 30, "as before"},
};

START_TEST(a_refusal_names_the_limit)
{
    struct command_error error = {.err = APM_ERR_REJECTED, .message = "as before"};
    json_t *limits = limits_with(rows[_i].actors, rows[_i].capabilities);

    full_table_name(NULL, rows[_i].type, &error);
    ck_assert_str_eq(error.message, "as before");
    full_table_name(limits, rows[_i].type, &error);
    ck_assert_msg(strstr(error.message, rows[_i].want) != NULL, "got %s", error.message);
    ck_assert_int_eq(error.err, APM_ERR_REJECTED);
    json_decref(limits);
}
END_TEST

START_TEST(a_share_above_the_table_is_noticed)
{
    json_t *limits = limits_with(0, 0);

    ck_assert_uint_eq(full_table_exceeded(limits, "leases_max", 100), 0);
    ck_assert_uint_eq(full_table_exceeded(limits, "leases_max", 101), 100);
    ck_assert_uint_eq(full_table_exceeded(NULL, "leases_max", 101), 0);
    json_decref(limits);
}
END_TEST

UNIT_MAIN("full_table", NULL, NULL, {
    tcase_add_loop_test(tc, a_refusal_names_the_limit, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, a_share_above_the_table_is_noticed);
})
