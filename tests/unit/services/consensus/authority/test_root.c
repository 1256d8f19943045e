/* root: T0 takes a namespace's root from a key that is lost or stolen. */
#include "services/consensus/authority/governance/root.h"

#include "tests/support/validators_world.h"

constexpr unsigned HEIR = 100;
constexpr unsigned LONG_MS = 900000;

struct choice {
    uint64_t number;
    bool keeps, releases;
    const char *space, *id; /* nullptr: "root-a" of kernel */
    struct span approvals;  /* empty: enough of T0 */
};

static union event_payload replacement_of(struct choice choice)
{
    return (union event_payload){
        .NamespaceRootReplaced = {
            .name = text(choice.space != nullptr ? choice.space : "kernel"),
            .capability_id = text(choice.id != nullptr ? choice.id : "root-a"),
            .owner = actor_key(HEIR),
            .number = choice.number,
            .keep_delegations = choice.keeps,
            .release_leases = choice.releases,
            .expires_at_ms = 1000000 + SOON_MS,
            .approvals = choice.approvals.size > 0 ? choice.approvals : approved_by_t0(2)}};
}

/* Voters and execution must agree. */
static enum outcome submit_as(struct world *world, struct key signer, const char *space,
                              enum event_type type, const union event_payload *payload)
{
    struct members next = {.n = 0};
    struct bundle_view *bundle = world_bundle_in(world, 200, space);

    bundle->body.actor = signer;
    bundle->body.nonce += 1000; /* test keys begin alike, and would share their nonces */
    world_event(world, type, payload);
    enum outcome judged = authority_judge_change(world->authority, &world->bundles[0],
                                                 world->height + 1, world->time_ms, &next);
    world->next_set = (struct hash){{1}};
    ck_assert_int_eq(world_apply(world)->codes.data[0], judged);
    return judged;
}

static enum outcome replace_root(struct world *world, struct choice choice)
{
    const union event_payload payload = replacement_of(choice);

    return submit_as(world, validator_key(0, 0), choice.space != nullptr ? choice.space : "kernel",
                     EVENT_NamespaceRootReplaced, &payload);
}

#define REPLACE(world, ...) replace_root((world), (struct choice){__VA_ARGS__})

static struct world *world_under(uint64_t rules, struct authority_limits limits)
{
    n_validators = 4;
    struct world *world = world_with(limits);
    n_validators = 0;
    world->rules = rules;
    (void)world_apply(world);
    return world;
}

static struct world *world_now(void)
{
    return world_under(RULES_QUEUES, (struct authority_limits){0});
}

static enum outcome rotate(struct world *world, unsigned int from, unsigned int to)
{
    const union event_payload payload = {
        .KeyRotated = {.new_key = actor_key(to), .possession = {{1}}}};

    return world_do(world, from, EVENT_KeyRotated, &payload);
}

START_TEST(only_t0_decides_and_only_once)
{
    struct world *world = world_now();

    ck_assert_int_eq(REPLACE(world, .number = 1, .approvals = approved_by_t0(1)),
                     OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(REPLACE(world, .number = 1, .approvals = approved_by_validators(4)),
                     OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(REPLACE(world, .number = 2), OUTCOME_ROOT_CHANGED);
    ck_assert_int_eq(REPLACE(world, .number = 1), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "a", LONG_MS), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(do_issue(world, HEIR, "a", LONG_MS), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 1, "b", LONG_MS), OUTCOME_APPLIED);
    ck_assert_int_eq(REPLACE(world, .number = 1), OUTCOME_ROOT_CHANGED);
    ck_assert_int_eq(REPLACE(world, .number = 1, .space = "payments", .id = "root-p"),
                     OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "c", LONG_MS), OUTCOME_UNKNOWN_ACTOR);
}
END_TEST

START_TEST(it_names_a_root_of_its_bundles_namespace)
{
    struct world *world = world_now();
    const union event_payload payload = replacement_of((struct choice){.number = 1});

    ck_assert_int_eq(change_in(world, "payments", EVENT_NamespaceRootReplaced, &payload),
                     OUTCOME_BAD_PAYLOAD);
    ck_assert_int_eq(world_do(world, 0, EVENT_NamespaceRootReplaced, &payload), OUTCOME_NOT_ALONE);
    ck_assert_int_eq(do_grant(world, 0, "child", 2, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(REPLACE(world, .number = 1, .id = "child"), OUTCOME_CAPABILITY_NOT_FOUND);
    ck_assert_int_eq(REPLACE(world, .number = 1, .id = "root-p"), OUTCOME_CAPABILITY_NOT_FOUND);
    ck_assert_int_eq(REPLACE(world, .number = 1, .space = "none"), OUTCOME_UNKNOWN_NAMESPACE);
    ck_assert_int_eq(do_grant(world, 1, "former", HEIR, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(rotate(world, HEIR, 3), OUTCOME_APPLIED);
    ck_assert_int_eq(REPLACE(world, .number = 1), OUTCOME_KEY_ROTATED_AWAY);
}
END_TEST

START_TEST(the_operator_chooses_what_becomes_of_delegations_and_leases)
{
    const bool keeps = (_i & 1) != 0, releases = (_i & 2) != 0;
    const enum outcome taken = releases ? OUTCOME_APPLIED : OUTCOME_LEASE_CONFLICT;
    struct world *world = world_now();

    ck_assert_int_eq(do_grant(world, 0, "team", 2, "*/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 2, "worker", 3, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "gone", 4, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "of-root", LONG_MS), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 3, "of-worker", LONG_MS), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 4, "of-gone", LONG_MS), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 1, "of-other-root", LONG_MS), OUTCOME_APPLIED);
    ck_assert_int_eq(do_revoke(world, 0, "gone"), OUTCOME_APPLIED);

    ck_assert_int_eq(REPLACE(world, .number = 1, .keeps = keeps, .releases = releases),
                     OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 3, "new", LONG_MS) == OUTCOME_APPLIED, keeps);
    ck_assert_int_eq(do_issue(world, HEIR, "of-root", LONG_MS), taken);
    ck_assert_int_eq(do_issue(world, HEIR, "of-worker", LONG_MS), taken);
    ck_assert_int_eq(do_issue(world, HEIR, "of-gone", LONG_MS), taken);
    ck_assert_int_eq(do_issue(world, HEIR, "of-other-root", LONG_MS), OUTCOME_LEASE_CONFLICT);
    ck_assert_int_eq(do_renew(world, HEIR, "of-root", LONG_MS), OUTCOME_APPLIED);
}
END_TEST

/* A block removes only so many; the others must not count as held meanwhile. */
START_TEST(released_leases_are_over_before_they_are_removed)
{
    struct world *world = world_now();
    static char names[3 * BLOCK_EXPIRIES_MAX][8];
    struct lease_view lease;

    for (unsigned int i = 0; i < N_ELEMENTS(names); i++) {
        (void)snprintf(names[i], sizeof(names[i]), "r%u", i);
        const union event_payload payload = issue_of(names[i], "thief", LONG_MS);
        if (i % 100 == 0)
            (void)world_bundle(world, 0);
        world_event(world, EVENT_LeaseIssued, &payload);
    }
    ck_assert_uint_eq(world_apply(world)->n_applied, N_ELEMENTS(names));
    ck_assert_int_eq(REPLACE(world, .number = 1, .releases = true), OUTCOME_APPLIED);
    const struct span last = text(names[N_ELEMENTS(names) - 1]);
    ck_assert(authority_find_lease(world->authority, text("kernel"), last, &lease));
    ck_assert_uint_eq(lease.expires_at_ms, 0);
    for (unsigned int i = 0; i < 3; i++)
        (void)world_apply(world);
    ck_assert_uint_eq(authority_count(world->authority).leases, 0);
}
END_TEST

/* The thief changes keys until the first is forgotten, and fills every table. */
START_TEST(a_thief_cannot_prevent_it)
{
    const struct authority_limits limits = {.leases = 8, .capabilities = 8, .actors = 8};
    n_roots = 1;
    struct world *world = world_under(RULES_QUEUES, limits);
    n_roots = 3;
    unsigned int thief = 0;
    char names[8][8];

    for (unsigned int next = 20; next < 30; thief = next++)
        ck_assert_int_eq(rotate(world, thief, next), OUTCOME_APPLIED);
    for (unsigned int i = 0; i < 8; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "t%u", i);
        ck_assert_int_eq(do_grant(world, thief, names[i], 40 + i, "*/*") == OUTCOME_APPLIED, i < 7);
        ck_assert_int_eq(do_issue(world, thief, names[i], LONG_MS), OUTCOME_APPLIED);
    }
    ck_assert_uint_eq(authority_count(world->authority).actors, 8);

    ck_assert_int_eq(REPLACE(world, .number = 1, .releases = true), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, thief, "again", LONG_MS), OUTCOME_UNKNOWN_ACTOR);
    ck_assert_int_eq(do_issue(world, 40, "again", LONG_MS), OUTCOME_UNKNOWN_ACTOR);
    ck_assert_int_eq(do_grant(world, HEIR, "fresh", 2, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 2, "again", LONG_MS), OUTCOME_APPLIED);
}
END_TEST

START_TEST(a_validator_signs_nothing_else)
{
    struct world *world = world_now();
    const union event_payload removal = removal_of("v1", instance_of(1, 0), approved_by_t0(2));

    ck_assert_int_eq(
        submit_as(world, validator_key(0, 0), "kernel", EVENT_ValidatorRemoved, &removal),
        OUTCOME_NO_RIGHT);
    const union event_payload payload = replacement_of((struct choice){.number = 1});
    ck_assert_int_eq(
        submit_as(world, actor_key(HEIR), "kernel", EVENT_NamespaceRootReplaced, &payload),
        OUTCOME_UNKNOWN_ACTOR);
}
END_TEST

START_TEST(older_rules_know_neither_the_event_nor_its_signer)
{
    struct world *world = world_under(RULES_PROMPT_CLEANUP, (struct authority_limits){0});
    const union event_payload payload = replacement_of((struct choice){.number = 1});

    ck_assert_int_eq(change(world, EVENT_NamespaceRootReplaced, &payload), OUTCOME_UNKNOWN_TYPE);
    ck_assert_int_eq(REPLACE(world, .number = 1), OUTCOME_UNKNOWN_ACTOR);
}
END_TEST

START_TEST(the_choice_about_leases_stands_in_the_authority_root)
{
    struct world *a = world_now(), *b = world_now();

    ck_assert_int_eq(REPLACE(a, .number = 1), OUTCOME_APPLIED);
    ck_assert_int_eq(REPLACE(b, .number = 1, .releases = true), OUTCOME_APPLIED);
    ck_assert(!hash_eq(&a->executed.authority_root, &b->executed.authority_root));
}
END_TEST

UNIT_MAIN("root", nullptr, worlds_end, {
    tcase_add_test(tc, only_t0_decides_and_only_once);
    tcase_add_test(tc, it_names_a_root_of_its_bundles_namespace);
    tcase_add_loop_test(tc, the_operator_chooses_what_becomes_of_delegations_and_leases, 0, 4);
    tcase_add_test(tc, released_leases_are_over_before_they_are_removed);
    tcase_add_test(tc, a_thief_cannot_prevent_it);
    tcase_add_test(tc, a_validator_signs_nothing_else);
    tcase_add_test(tc, older_rules_know_neither_the_event_nor_its_signer);
    tcase_add_test(tc, the_choice_about_leases_stands_in_the_authority_root);
})
