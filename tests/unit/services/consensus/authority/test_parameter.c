/* parameter: what T0 may change of genesis, once for each approval. */
#include "services/consensus/authority/governance/parameter.h"

#include "tests/support/validators_world.h"

static enum outcome set(struct world *world, const char *assignment, uint64_t number,
                        struct span approvals)
{
    union event_payload payload = {.ParameterChanged = {.assignment = text(assignment),
                                                        .number = number,
                                                        .expires_at_ms = 1000000 + SOON_MS,
                                                        .approvals = approvals}};
    return change(world, EVENT_ParameterChanged, &payload);
}

START_TEST(t0_sets_it_and_no_approval_works_twice)
{
    struct world *world = world_of_validators(4);
    const struct changeable_parameters *now = authority_parameters(world->authority);

    world->rules = 6;
    ck_assert_uint_eq(now->reads_open, 0);
    ck_assert_int_eq(set(world, "reads_open=1", 1, approved_by_t0(1)), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(set(world, "reads_open=1", 1, approved_by_validators(4)),
                     OUTCOME_NOT_APPROVED);
    struct hash root = world->executed.authority_root;
    ck_assert_int_eq(set(world, "reads_open=1", 1, approved_by_t0(2)), OUTCOME_APPLIED);
    ck_assert_uint_eq(now->reads_open, 1);
    ck_assert(!hash_eq(&root, &world->executed.authority_root));
    ck_assert_int_eq(set(world, "reads_open=0", 2, approved_by_t0(2)), OUTCOME_APPLIED);
    ck_assert_int_eq(set(world, "reads_open=1", 1, approved_by_t0(2)), OUTCOME_PARAMETERS_CHANGED);
    ck_assert_uint_eq(now->reads_open, 0);
}
END_TEST

START_TEST(a_namespace_has_its_clock)
{
    struct world *world = world_of_validators(4);

    ck_assert(!authority_has_wall_clock(world->authority, text("kernel")));
    ck_assert_int_eq(set(world, "clock.kernel=wall", 1, approved_by_t0(1)), OUTCOME_NOT_APPROVED);
    struct hash root = world->executed.authority_root;
    ck_assert_int_eq(set(world, "clock.kernel=wall", 1, approved_by_t0(2)), OUTCOME_APPLIED);
    ck_assert(authority_has_wall_clock(world->authority, text("kernel")));
    ck_assert(!authority_has_wall_clock(world->authority, text("other")));
    ck_assert(!hash_eq(&root, &world->executed.authority_root));
    ck_assert_int_eq(set(world, "clock.kernel=hlc", 2, approved_by_t0(2)), OUTCOME_APPLIED);
    ck_assert(!authority_has_wall_clock(world->authority, text("kernel")));
}
END_TEST

START_TEST(new_rules_need_those_who_know_them_and_only_rise)
{
    struct world *world = world_of_validators(4);
    struct members members;

    ck_assert_int_eq(set(world, "rules_version=3", 1, approved_by_t0(2)), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(set(world, "rules_version=3", 1, approved_by_validators(2)),
                     OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(set(world, "rules_version=3", 1, approved_by_validators(3)), OUTCOME_APPLIED);
    authority_members(world->authority, &members);
    ck_assert_uint_eq(members.rules, 3);
    ck_assert_int_eq(set(world, "rules_version=2", 2, approved_by_validators(4)),
                     OUTCOME_BAD_PAYLOAD);
    ck_assert_int_eq(set(world, "clock.kernel=wall", 2, approved_by_t0(2)), OUTCOME_APPLIED);
    authority_members(world->authority, &members);
    ck_assert_uint_eq(members.rules, 3);
}
END_TEST

static const char *const refused[] = {
    "reads_open",          "reads_open=",           "reads_open=2",
    "reads_open=01",       "reads_open=-1",         "reads_ope",
    "block_cost_max=9999", "reads_open=1000000000", "=1",
    "reads_open=1x",       "clock.nowhere=wall",    "clock.=wall",
    "clock.kernel=sun",
};

START_TEST(what_may_not_change_is_refused)
{
    struct world *world = world_of_validators(4);

    ck_assert_int_eq(set(world, refused[_i], 1, approved_by_t0(2)), OUTCOME_BAD_PAYLOAD);
    ck_assert_uint_eq(authority_parameter_changes(world->authority), 0);
}
END_TEST

UNIT_MAIN("parameter", nullptr, worlds_end, {
    tcase_add_test(tc, t0_sets_it_and_no_approval_works_twice);
    tcase_add_test(tc, a_namespace_has_its_clock);
    tcase_add_test(tc, new_rules_need_those_who_know_them_and_only_rise);
    tcase_add_loop_test(tc, what_may_not_change_is_refused, 0, N_ELEMENTS(refused));
})
