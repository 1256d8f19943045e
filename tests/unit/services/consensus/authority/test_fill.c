/* fill: it reaches 1 exactly when the table, a root or a delegate without a quota is refused. */
#include "services/consensus/authority/query/fill.h"

#include "tests/support/crowd_world.h"

static const struct row {
    unsigned int n_roots;
    unsigned int actor; /* 2 is a delegate */
    enum event_type type;
    enum limit limit;
    struct authority_limits limits;
    enum fill_bound bound;
} rows[] = {
    {1, 0, EVENT_LeaseIssued, LIMIT_leases_max, {.leases = 60}, FILL_OF_TABLE},
    {3, 0, EVENT_LeaseIssued, LIMIT_leases_max, {.leases = 60}, FILL_OF_ROOT},
    {1, 2, EVENT_LeaseIssued, LIMIT_leases_max, {.leases = 61}, FILL_OF_DELEGATE},
    {3, 2, EVENT_LeaseIssued, LIMIT_leases_max, {.leases = 60}, FILL_OF_DELEGATE},
    {1, 0, EVENT_CapabilityGranted, LIMIT_actors_max, {.actors = 60}, FILL_OF_TABLE},
    {3, 0, EVENT_CapabilityGranted, LIMIT_actors_max, {.actors = 60}, FILL_OF_ROOT},
    {3, 2, EVENT_CapabilityGranted, LIMIT_actors_max, {.actors = 60}, FILL_OF_DELEGATE},
    {1, 0, EVENT_CapabilityGranted, LIMIT_capabilities_max, {.capabilities = 60}, FILL_OF_TABLE},
    {3, 2, EVENT_CapabilityGranted, LIMIT_capabilities_max, {.capabilities = 60}, FILL_OF_DELEGATE},
};

static double ratio(const struct world *world, enum limit limit)
{
    const struct fill fill = authority_fill(world->authority, limit);

    return fill_ratio(&fill);
}

START_TEST(it_rises_to_the_first_refusal)
{
    const struct row *row = &rows[_i];
    n_roots = row->n_roots;
    struct world *world = crowd_world(RULES_LIMITS, row->limits);
    n_roots = 3;
    uint32_t n = 0, n_noticed = 0;

    ck_assert_int_eq(do_grant(world, 0, "team", 2, "*/*"), OUTCOME_APPLIED);
    for (double before; (before = ratio(world, row->limit)) < 1; n++) {
        ck_assert_uint_eq(crowd_add(world, row->actor, row->type, n, n + 1), 1);
        ck_assert_double_gt(ratio(world, row->limit), before);
        n_noticed += before >= 0.8;
    }
    ck_assert_uint_eq(crowd_add(world, row->actor, row->type, n, n + 1), 0);
    ck_assert_uint_ge(n_noticed, n / 6);
    ck_assert_int_eq(authority_fill(world->authority, row->limit).bound, row->bound);
}
END_TEST

START_TEST(ended_capabilities_count_as_free)
{
    struct world *world = crowd_world(RULES_LIMITS, (struct authority_limits){.capabilities = 60});

    for (uint32_t i = 0; i < 100; i++) {
        ck_assert_uint_eq(crowd_add(world, 0, EVENT_CapabilityGranted, i, i + 1), 1);
        ck_assert_int_eq(do_revoke(world, 0, crowd_name(i).text), OUTCOME_APPLIED);
    }
    ck_assert_uint_eq(authority_count(world->authority).capabilities, 60);
    ck_assert_double_lt(ratio(world, LIMIT_capabilities_max), 0.1);
}
END_TEST

START_TEST(the_busiest_live_delegate_without_a_quota_is_named)
{
    struct world *world = crowd_world(RULES_LIMITS, (struct authority_limits){.leases = 60});
    union event_payload limited = {.CapabilityGranted = {.capability_id = text("limited"),
                                                         .subject = actor_key(4),
                                                         .leases_max = 30}};

    add_rights(&limited.CapabilityGranted.rights, "*/*");
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &limited), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "busy", 2, "*/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "quiet", 3, "*/*"), OUTCOME_APPLIED);
    ck_assert_uint_eq(crowd_add(world, 2, EVENT_LeaseIssued, 0, 15), 15);
    ck_assert_uint_eq(crowd_add(world, 3, EVENT_LeaseIssued, 20, 21), 1);
    ck_assert_uint_eq(crowd_add(world, 4, EVENT_LeaseIssued, 30, 50), 20);
    const struct fill fill = authority_fill(world->authority, LIMIT_leases_max);
    ck_assert(span_eq(fill.capability, text("busy")) && fill.n == 15 && fill.max == 15);
    ck_assert_int_eq(do_revoke(world, 0, "busy"), OUTCOME_APPLIED);
    ck_assert_int_eq(authority_fill(world->authority, LIMIT_leases_max).bound, FILL_OF_ROOT);
}
END_TEST

UNIT_MAIN("fill", nullptr, worlds_end, {
    tcase_add_loop_test(tc, it_rises_to_the_first_refusal, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, ended_capabilities_count_as_free);
    tcase_add_test(tc, the_busiest_live_delegate_without_a_quota_is_named);
})
