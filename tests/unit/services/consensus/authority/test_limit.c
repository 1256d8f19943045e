/* limit: T0 raises the limits, and large tables cost each block a bounded amount of work. */
#include "services/consensus/authority/governance/limit.h"

#include "services/consensus/authority/query/queue_query.h"
#include "tests/support/crowd_world.h"

static struct world *small_world(uint64_t rules)
{
    return crowd_world(rules,
                       (struct authority_limits){.leases = 60, .capabilities = 90, .actors = 60});
}

/* Of the three roots, each has a sixth of the table for itself. */
START_TEST(the_roots_shares_and_the_waiters_follow_the_leases)
{
    struct world *world = small_world(RULES_LIMITS);

    ck_assert_uint_eq(crowd_add(world, 0, EVENT_LeaseIssued, 0, 100), 40);
    ck_assert_int_eq(crowd_set(world, "leases_max=6000"), OUTCOME_APPLIED);
    ck_assert_uint_eq(authority_count(world->authority).waiters_max, 6000);
    ck_assert_uint_eq(crowd_add(world, 0, EVENT_LeaseIssued, 100, 5000), 4000 - 40);
    ck_assert_uint_eq(crowd_add(world, 1, EVENT_LeaseIssued, 5000, 7000), 1000);
}
END_TEST

START_TEST(grants_need_both_of_their_limits)
{
    n_roots = 1;
    struct world *world = small_world(RULES_LIMITS);
    n_roots = 3;

    ck_assert_uint_eq(crowd_add(world, 0, EVENT_CapabilityGranted, 0, 100), 59);
    ck_assert_int_eq(crowd_set(world, "actors_max=2000"), OUTCOME_APPLIED);
    ck_assert_uint_eq(crowd_add(world, 0, EVENT_CapabilityGranted, 100, 200), 30);
    ck_assert_int_eq(crowd_set(world, "capabilities_max=1048576"), OUTCOME_APPLIED);
    ck_assert_uint_eq(crowd_add(world, 0, EVENT_CapabilityGranted, 200, 2200), 2000 - 90);
}
END_TEST

static const struct row {
    uint64_t rules;
    const char *assignment;
    enum outcome outcome;
} refused[] = {
    {RULES_PROMPT_CLEANUP, "leases_max=100", OUTCOME_BAD_PAYLOAD},
    {RULES_PROMPT_CLEANUP, "leases_max=59", OUTCOME_BAD_PAYLOAD},
    {RULES_LIMITS, "leases_max=59", OUTCOME_LIMIT_LOWERED},
    {RULES_LIMITS, "actors_max=0", OUTCOME_LIMIT_LOWERED},
    {RULES_LIMITS, "leases_max=4194305", OUTCOME_BAD_PAYLOAD},
    {RULES_LIMITS, "actors_max=1048577", OUTCOME_BAD_PAYLOAD},
    {RULES_LIMITS, "leases_max=4294967396", OUTCOME_BAD_PAYLOAD},
    {RULES_LIMITS, "leases_max=0100", OUTCOME_BAD_PAYLOAD},
    {RULES_ROOM - 1, "room=1MiB", OUTCOME_BAD_PAYLOAD},
    {RULES_ROOM - 1, "object_cells_max=16777217", OUTCOME_BAD_PAYLOAD},
    {RULES_ROOM, "room=2049MiB", OUTCOME_BAD_PAYLOAD},
    {RULES_ROOM, "room=4294967297MiB", OUTCOME_BAD_PAYLOAD},
    {RULES_ROOM, "room=MiB", OUTCOME_BAD_PAYLOAD},
    {RULES_LIMITS, "leases_maxi=100", OUTCOME_BAD_PAYLOAD},
};

START_TEST(a_refused_change_leaves_the_limits)
{
    struct world *world = small_world(refused[_i].rules);

    ck_assert_int_eq(crowd_set(world, refused[_i].assignment), refused[_i].outcome);
    ck_assert_uint_eq(authority_limit(world->authority, LIMIT_leases_max), 60);
    ck_assert_uint_eq(authority_limit(world->authority, LIMIT_actors_max), 60);
}
END_TEST

START_TEST(the_root_covers_the_limits)
{
    struct world *a = small_world(RULES_LIMITS), *b = small_world(RULES_LIMITS);

    ck_assert_int_eq(crowd_set(a, "leases_max=100"), OUTCOME_APPLIED);
    ck_assert_int_eq(crowd_set(b, "leases_max=101"), OUTCOME_APPLIED);
    ck_assert(!hash_eq(&a->executed.authority_root, &b->executed.authority_root));
}
END_TEST

/* "team" belongs to actor 2, and its quotas never bind. */
static void grant_team(struct world *world)
{
    union event_payload team = {.CapabilityGranted = {.capability_id = text("team"),
                                                      .subject = actor_key(2),
                                                      .leases_max = EVENT_ROOM_MAX,
                                                      .actors_max = EVENT_ROOM_MAX}};

    add_rights(&team.CapabilityGranted.rights, "*/*");
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &team), OUTCOME_APPLIED);
}

static void release_team(struct world *world)
{
    const union event_payload payload = {
        .CapabilityRevoked = {.capability_id = text("team"), .release_leases = 1}};

    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityRevoked, &payload), OUTCOME_APPLIED);
}

/* Executes the blocks that the state asks for at once. Returns how many. */
static uint32_t work_off(struct world *world)
{
    uint32_t n = 0;

    for (; authority_due_ms(world->authority) == world->time_ms + 1; n++)
        ck_assert_uint_le(world_apply(world)->n_derived, BLOCK_EXPIRIES_MAX);
    return n;
}

/* The search stands in the middle of the table, and has to go round to its start. */
START_TEST(a_raise_during_a_search_loses_no_lease)
{
    n_roots = 1;
    struct world *world = crowd_world(RULES_LIMITS, (struct authority_limits){.leases = 6000});
    n_roots = 3;
    const union event_payload other = {
        .CapabilityRevoked = {.capability_id = text("other"), .release_leases = 1}};

    grant_team(world);
    ck_assert_int_eq(do_grant(world, 0, "other", 3, "lease/*"), OUTCOME_APPLIED);
    ck_assert_uint_eq(crowd_add(world, 3, EVENT_LeaseIssued, 0, 10), 10);
    ck_assert_uint_eq(crowd_add(world, 2, EVENT_LeaseIssued, 10, 5000), 4990);
    release_team(world);
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityRevoked, &other), OUTCOME_APPLIED);
    ck_assert_int_eq(crowd_set(world, "leases_max=4194304"), OUTCOME_APPLIED);
    ck_assert_uint_le(work_off(world), 4);
    ck_assert_uint_eq(authority_count(world->authority).leases, 0);
}
END_TEST

static uint32_t n_holders(void)
{
    const char *text = getenv("LIMIT_HOLDERS");

    return text != nullptr ? (uint32_t)strtoul(text, nullptr, 10) : 20000;
}

static void let_each_hold_one(struct world *world, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++) {
        const struct crowd_name name = crowd_name(i);
        const union event_payload payload = issue_of(name.text, "holder", CROWD_TTL_MS);
        crowd_event(world, i, EVENT_LeaseIssued, &payload);
        if (world->n_bundles == WORLD_BUNDLES_MAX || i + 1 == n)
            ck_assert_uint_eq(world_apply(world)->n_rejected, 0);
    }
}

static bool has_lost_all(const struct world *world, uint32_t n)
{
    const struct crowd_name name = crowd_name(n);
    struct lease_view lease;

    return !crowd_may_lease(world, n) &&
           (!authority_find_lease(world->authority, text("kernel"), text(name.text), &lease) ||
            lease.expires_at_ms == 0);
}

START_TEST(a_revocation_is_in_force_for_all_holders_in_its_own_block)
{
    const uint32_t n = n_holders();
    struct world *world =
        crowd_world(RULES_LIMITS, (struct authority_limits){.leases = LEASES_HIGHEST,
                                                            .capabilities = CAPABILITIES_HIGHEST,
                                                            .actors = ACTORS_HIGHEST});
    uint32_t n_lost = 0;

    grant_team(world);
    ck_assert_uint_eq(crowd_add(world, 2, EVENT_CapabilityGranted, 0, n), n);
    let_each_hold_one(world, n);
    ck_assert(!has_lost_all(world, n - 1));
    release_team(world);
    for (uint32_t i = 0; i < n; i++)
        n_lost += has_lost_all(world, i);
    ck_assert_uint_eq(n_lost, n);
    ck_assert_int_eq(do_issue(world, 1, crowd_name(n - 1).text, CROWD_TTL_MS), OUTCOME_APPLIED);

    /* Each block marks a capability or removes a lease a bounded number of times. */
    ck_assert_uint_le(work_off(world), 2 * n / BLOCK_EXPIRIES_MAX + 1);
    ck_assert_uint_eq(authority_count(world->authority).leases, 1);
    ck_assert_uint_eq(authority_count(world->authority).actors, 2);
}
END_TEST

static void replace_root(struct world *world, unsigned int owner, uint64_t number)
{
    const union event_payload payload = {
        .NamespaceRootReplaced = {.name = text("kernel"),
                                  .capability_id = text("root-a"),
                                  .owner = actor_key(owner),
                                  .number = number,
                                  .expires_at_ms = world->time_ms + SOON_MS,
                                  .approvals = approved_by_t0(2)}};

    ck_assert_int_eq(change(world, EVENT_NamespaceRootReplaced, &payload), OUTCOME_APPLIED);
}

static uint32_t count_allowed(const struct world *world, uint32_t end)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < end; i++)
        n += crowd_may_lease(world, i);
    return n;
}

/* The world goes on with a loaded copy of its state, which is too large for world_apply's twin. */
static void reload(struct world *world)
{
    static uint8_t memory[4 * MIB];
    struct state_bytes bytes = {.data = memory, .capacity = sizeof(memory)};

    ck_assert(twin_save(world->execution, &bytes));
    struct span left = state_bytes_span(&bytes);
    struct codec codec = {.source = &(struct codec_source){state_bytes_next, &left}};
    ck_assert_int_eq(madvise(world->arena, world->arena_size, MADV_DONTNEED), 0);
    world->execution = execution_load(world->arena, world->arena_size, &world->genesis,
                                      &(struct slot_seed){{9}}, &codec);
    ck_assert_pstr_eq(codec_end(&codec), nullptr);
    world->authority = execution_authority(world->execution);
}

START_TEST(a_new_root_ends_all_delegations_at_once_and_marks_them_in_steps)
{
    const uint32_t n = 8 * BLOCK_EXPIRIES_MAX;
    struct world *world = crowd_world(RULES_LIMITS, (struct authority_limits){.actors = 16384});

    ck_assert_uint_eq(crowd_add(world, 0, EVENT_CapabilityGranted, 0, n), n);
    replace_root(world, 5, 1);
    reload(world);
    ck_assert_uint_eq(count_allowed(world, n), 0);
    ck_assert_uint_eq(authority_count(world->authority).actors, 3 + n - BLOCK_EXPIRIES_MAX);

    ck_assert_uint_eq(crowd_add(world, 5, EVENT_CapabilityGranted, n, n + 1), 1);
    ck_assert_uint_eq(count_allowed(world, n + 1), 1);
    replace_root(world, 6, 2);
    ck_assert_uint_eq(crowd_add(world, 6, EVENT_CapabilityGranted, n + 1, n + 2), 1);
    ck_assert_int_eq(do_revoke(world, 6, crowd_name(0).text), OUTCOME_CAPABILITY_REVOKED);
    (void)work_off(world);
    ck_assert_uint_eq(count_allowed(world, n + 1), 0);
    ck_assert(crowd_may_lease(world, n + 1));
    ck_assert_uint_eq(authority_count(world->authority).actors, 4);
}
END_TEST

START_TEST(no_limit_of_genesis_exceeds_its_highest_value)
{
    const struct authority_limits limits[] = {
        {.leases = limit_info(LIMIT_leases_max)->highest + 1},
        {.capabilities = limit_info(LIMIT_capabilities_max)->highest + 1},
        {.actors = limit_info(LIMIT_actors_max)->highest + 1},
        {.objects = limit_info(LIMIT_objects_max)->highest + 1},
        {.object_cells = limit_info(LIMIT_object_cells_max)->highest + 1},
        {.expiry_heights_max = BUNDLE_EXPIRY_HEIGHTS_MAX + 1},
    };

    for (size_t i = 0; i < N_ELEMENTS(limits); i++)
        ck_assert_uint_eq(execution_size(&limits[i]), 0);
}
END_TEST

UNIT_MAIN("limit", nullptr, worlds_end, {
    tcase_add_test(tc, the_roots_shares_and_the_waiters_follow_the_leases);
    tcase_add_test(tc, grants_need_both_of_their_limits);
    tcase_add_loop_test(tc, a_refused_change_leaves_the_limits, 0, N_ELEMENTS(refused));
    tcase_add_test(tc, the_root_covers_the_limits);
    tcase_add_test(tc, a_raise_during_a_search_loses_no_lease);
    tcase_add_test(tc, a_revocation_is_in_force_for_all_holders_in_its_own_block);
    tcase_add_test(tc, a_new_root_ends_all_delegations_at_once_and_marks_them_in_steps);
    tcase_add_test(tc, no_limit_of_genesis_exceeds_its_highest_value);
})
