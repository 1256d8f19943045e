/* Rules 6: a member can use its quota, whatever the others do. The numbers are the manual's. */
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/query/fill.h"
#include "services/consensus/authority/query/object_query.h"
#include "services/consensus/authority/query/type_query.h"
#include "tests/support/joint_rig.h"
#include "tests/support/object_rig.h"

static struct span numbered(const char *prefix, unsigned int n)
{
    static char names[4][32];
    static unsigned int n_calls;
    char *name = names[n_calls++ % 4];

    (void)snprintf(name, sizeof(names[0]), "%s%u/", prefix, n);
    return text(name);
}

static struct key worker_key(unsigned int actor, unsigned int n)
{
    return (struct key){{0xab, (uint8_t)actor, (uint8_t)(n >> 8), (uint8_t)n}};
}

/* acme has quotas of 2 leases, 32 objects and 3 actors. bolt has none, and owns "payments". */
static struct world *with_quotas(struct authority_limits limits, uint64_t rules)
{
    n_validators = 4;
    struct world *world = world_with(limits);

    world->rules = rules;
    hand_over(world, "root-a");
    hand_over(world, "root-b");
    EXPECT(root_does(world, EVENT(CapabilityGranted, text("@acme:all"), actor_key(ACME), ALL_RIGHTS,
                                  .leases_max = 2, .actors_max = 3)),
           APPLIED);
    for (unsigned int n = 0; n < 10; n++)
        EXPECT(root_does(world, EVENT(CapabilityGranted, numbered("@bolt:", n), actor_key(BOLT),
                                      ALL_RIGHTS, .resource_prefix = text(""))),
               APPLIED);
    return world;
}

enum kind { LEASES, OBJECTS, KEYS };

static void add_entry(struct world *world, enum kind kind, unsigned int actor, unsigned int n)
{
    const struct span name = numbered(actor == ACME ? "a" : "b", n);
    static struct object_edits edits = {.n = 1};

    if (kind == LEASES) {
        world_event(world, EVENT(LeaseIssued, name, text("h"), .ttl_ms = LONG_MS));
    } else if (kind == KEYS) {
        world_event(world,
                    EVENT(KeyEnrolled, name, worker_key(actor, n), ALL_RIGHTS,
                          .member = text(actor == ACME ? "acme" : "bolt"), .consent = {{1}}));
    } else {
        edits.list[0] = put_of((const char *)name.data, 1);
        add_edits(world, &edits, 0);
    }
}

/* Returns how many of 300 entries were applied. */
static uint32_t fill(struct world *world, enum kind kind, unsigned int actor, const char *space)
{
    static unsigned int n;

    world_bundle_in(world, actor, space);
    for (unsigned int i = 0; i < 300; i++)
        add_entry(world, kind, actor, n++);
    return world_apply(world)->n_applied;
}

static const struct authority_limits scarce = {
    .leases = 24, .actors = 96, .objects = 96, .object_cells = 400};
static const uint32_t quotas[] = {[LEASES] = 2, [OBJECTS] = 32, [KEYS] = 3};

/* Under rules 5 the neighbours' grants take the room between them. */
START_TEST(a_quota_stays_free_among_greedy_neighbours)
{
    const enum kind kind = (enum kind)(_i / 2);
    struct world *world = with_quotas(scarce, 5 + (uint64_t)_i % 2);

    ck_assert_uint_gt(fill(world, kind, BOLT, "payments"), 0);
    ck_assert_uint_gt(fill(world, kind, BOLT, "kernel"), 0);
    const uint32_t n = fill(world, kind, ACME, "kernel");
    if (world->rules == 6)
        ck_assert_uint_eq(n, quotas[kind]);
    else
        ck_assert_uint_lt(n, quotas[kind]);
}
END_TEST

/* The two other roots have parts of 4 leases, so "payments" gets 24 - 8 - what is reserved. */
START_TEST(quotas_reserve_at_most_half_of_a_table)
{
    struct world *world = with_quotas(scarce, 6);

    EXPECT(
        root_does(world, EVENT(CapabilityAmended, text("@acme:all"), .leases_max = (uint64_t)_i)),
        APPLIED);
    ck_assert_int_eq(fill(world, LEASES, BOLT, "payments"), _i <= 12 ? 16 - _i : 16);
}
END_TEST

START_TEST(a_promise_begins_with_the_rules_and_ends_with_its_grant)
{
    struct world *world = with_quotas(scarce, 5);

    world->rules = 6;
    ck_assert_uint_eq(fill(world, LEASES, BOLT, "payments"), 14);
    EXPECT(root_does(world, EVENT(CapabilityRevoked, .capability_id = text("@acme:all"))), APPLIED);
    ck_assert_uint_eq(fill(world, LEASES, BOLT, "payments"), 2);
}
END_TEST

/* Their keys stay actors until the block ends. */
START_TEST(keys_that_are_revoked_in_a_block_take_no_promised_room)
{
    struct world *world = with_quotas(scarce, 6);

    EXPECT(root_does(world, EVENT(CapabilityGranted, text("@core:all"), actor_key(OTHER),
                                  ALL_RIGHTS, .actors_max = 3)),
           APPLIED);
    world_bundle(world, OTHER);
    for (unsigned int n = 0; n < 200; n++) {
        world_event(world, EVENT(KeyEnrolled, text("w"), worker_key(OTHER, n), ALL_RIGHTS,
                                 .member = text("core"), .consent = {{1}}));
        world_event(world, EVENT(CapabilityRevoked, .capability_id = text("w")));
    }
    world_bundle(world, ACME);
    for (unsigned int n = 0; n < 3; n++)
        add_entry(world, KEYS, ACME, n);
    const struct span codes = world_apply(world)->codes;
    EXPECT(codes.data[398], ACTOR_SHARE_FULL);
    for (size_t i = 400; i < 403; i++)
        EXPECT(codes.data[i], APPLIED);
}
END_TEST

/* An ended capability with a lease counts against the quota, but holds no actor's place. */
START_TEST(the_place_of_an_ended_capability_is_reserved_again)
{
    struct world *world =
        with_quotas((struct authority_limits){.leases = 24, .actors = 96, .capabilities = 200}, 6);

    EXPECT(world_do(world, ACME, ENROL("w", WORKER, "acme")), APPLIED);
    EXPECT(do_issue(world, WORKER, "a", LONG_MS), APPLIED);
    EXPECT(do_revoke(world, ACME, "w"), APPLIED);
    ck_assert_uint_eq(authority_promises(world->authority, LIMIT_actors_max).n_unused, 3);
    (void)fill(world, KEYS, BOLT, "payments");
    (void)fill(world, KEYS, BOLT, "kernel");
    ck_assert_uint_eq(fill(world, KEYS, ACME, "kernel"), 2);
    EXPECT(do_release(world, ACME, "a"), APPLIED);
    ck_assert_uint_eq(fill(world, KEYS, ACME, "kernel"), 1);
}
END_TEST

/* It would otherwise hold the room of the promise, which is unused again. */
START_TEST(an_object_cannot_be_taken_over_out_of_a_promise)
{
    struct world *world = with_quotas(scarce, 6);
    const struct object_edit shared = put_of("shared", 1);

    EXPECT(do_edits(world, ACME, &shared, 1), APPLIED);
    (void)fill(world, OBJECTS, BOLT, "payments");
    (void)fill(world, OBJECTS, BOLT, "kernel");
    EXPECT(do_edits(world, BOLT, &shared, 1), OBJECT_SHARE_FULL);
    ck_assert_uint_eq(fill(world, OBJECTS, ACME, "kernel"), 31);
}
END_TEST

START_TEST(a_quota_of_leases_includes_as_many_places)
{
    struct world *world = with_quotas((struct authority_limits){.leases = 1000}, 6);

    EXPECT(root_does(world, EVENT(CapabilityAmended, text("@acme:all"), .leases_max = 500)),
           APPLIED);
    EXPECT(do_issue(world, BOLT, "lock", LONG_MS), APPLIED);
    for (unsigned int i = 0; i < 2; i++) {
        world_bundle(world, i == 0 ? BOLT : ACME);
        for (unsigned int n = 0; n < 600; n++)
            world_event(world, EVENT(LeaseAwaited, text("lock"), text("h"), .ttl_ms = 1000));
        /* bolt's root and grant each need as many free as they use, of 1,024 - 500. */
        ck_assert_uint_eq(world_apply(world)->n_applied, i == 0 ? 175 : 500);
    }
}
END_TEST

static uint32_t register_types(struct world *world, unsigned int actor)
{
    const char *definition = "{'type':'t','states':{'on':{}},'steps':{'t.Made':{'to':'on'}}}";
    uint32_t n = 0;

    while (do_register(world, actor,
                       (const char *)numbered(actor == ACME   ? "a"
                                              : actor == BOLT ? "b"
                                                              : "c",
                                              n)
                           .data,
                       definition) == OUTCOME_APPLIED)
        n++;
    return n;
}

/* Only acme has a quota, so its part is half of the 256 types. */
START_TEST(a_member_with_a_quota_has_a_part_of_the_types)
{
    struct world *world = with_quotas((struct authority_limits){0}, 6);

    EXPECT(root_does(world, GRANT("@core:all", OTHER)), APPLIED);
    ck_assert_uint_eq(register_types(world, BOLT), 64);
    ck_assert_uint_eq(register_types(world, OTHER), 32);
    ck_assert_uint_eq(register_types(world, ACME), 128);
}
END_TEST

/* Each member has one part, however many grants with quotas it has. The names "an" and "c0" have
 * the same hash. */
START_TEST(the_members_with_quotas_have_equal_parts)
{
    struct world *world = with_quotas((struct authority_limits){0}, 6);
    static const char *const ids[] = {"@an:1", "@an:2", "@c0:1", "@:nobody"};

    for (unsigned int i = 0; i < N_ELEMENTS(ids); i++)
        EXPECT(root_does(world, EVENT(CapabilityGranted, text(ids[i]), worker_key(OTHER, i),
                                      ALL_RIGHTS, .actors_max = 1)),
               APPLIED);
    /* Three parts of 42 leave 130, of which bolt takes half. The owner of a part may go beyond. */
    ck_assert_uint_eq(register_types(world, BOLT), 65);
    ck_assert_uint_eq(register_types(world, ACME), 53);
}
END_TEST

/* Each worker gets its capability from the next of bolt's ten grants. */
static uint32_t name_workers(struct world *world, unsigned int actor)
{
    for (uint32_t n = 0;; n++) {
        const struct key key = worker_key(actor, n);
        world_bundle(world, actor);
        world_event(world,
                    EVENT(KeyEnrolled, numbered(actor == ACME ? "a" : "b", n), key, ALL_RIGHTS,
                          .from = actor == ACME ? text("@acme:all") : numbered("@bolt:", n % 10),
                          .member = text(actor == ACME ? "acme" : "bolt"), .consent = {{1}}));
        world_event(world, EVENT(KeyNamed, key, text("Worker")));
        if (world_apply(world)->n_applied == 2)
            continue;
        EXPECT(world->executed.codes.data[1], NAMES_FULL);
        return n;
    }
}

START_TEST(names_count_for_the_member_and_give_way_after_its_expulsion)
{
    struct world *world = with_quotas((struct authority_limits){0}, 6);
    const struct key kept = worker_key(BOLT, 0);
    struct key_name_view first;

    EXPECT(root_does(world, EVENT(CapabilityAmended, text("@acme:all"), .actors_max = 600)),
           APPLIED);
    ck_assert_uint_eq(name_workers(world, BOLT), 256);
    ck_assert_uint_eq(name_workers(world, ACME), 512);
    EXPECT(world_do_in(world, "payments", BOLT,
                       EVENT(CapabilityGranted, text("kept"), kept, .rights = ALL_RIGHTS)),
           APPLIED);
    for (unsigned int n = 0; n < 10; n++)
        EXPECT(root_does(world, EVENT(CapabilityRevoked, .capability_id = numbered("@bolt:", n))),
               APPLIED);
    for (unsigned int n = 0; n < 257; n++) {
        EXPECT(root_does(world, EVENT(CapabilityGranted, numbered("@:", n), worker_key(OTHER, n),
                                      .rights = ALL_RIGHTS)),
               APPLIED);
        EXPECT(root_does(world, EVENT(KeyNamed, worker_key(OTHER, n), text("Approver"))), APPLIED);
        ck_assert(authority_key_name_at(world->authority, text("kernel"), 0, &first));
        ck_assert(key_eq(&first.key, &kept) == (n < 256));
    }
}
END_TEST

/* A member has to leave the parts of the others free, but T0 does not. */
START_TEST(names_beyond_a_part_leave_the_other_parts_free)
{
    struct world *world = with_quotas((struct authority_limits){0}, 6);

    EXPECT(root_does(world, EVENT(CapabilityAmended, text("@acme:all"), .actors_max = 600)),
           APPLIED);
    EXPECT(root_does(world, EVENT(CapabilityGranted, text("@core:all"), actor_key(OTHER),
                                  ALL_RIGHTS, .actors_max = 1)),
           APPLIED);
    /* acme fills its part of 256, and goes on until it has as many as it leaves beside core's. */
    ck_assert_uint_eq(name_workers(world, ACME), 384);
    ck_assert_uint_eq(name_workers(world, BOLT), 192);
    for (unsigned int n = 0; n < 449; n++) {
        EXPECT(root_does(world, EVENT(CapabilityGranted, numbered("@:", n), worker_key(OTHER, n),
                                      .rights = ALL_RIGHTS)),
               APPLIED);
        ck_assert_int_eq(root_does(world, EVENT(KeyNamed, worker_key(OTHER, n), text("Approver"))),
                         n < 448 ? OUTCOME_APPLIED : OUTCOME_NAMES_FULL);
    }
}
END_TEST

START_TEST(reports_tell_what_is_promised_and_left)
{
    struct world *world = with_quotas(scarce, 6);
    const struct authority_question acme = {text("kernel"), actor_key(ACME), .type = EVENT_NONE};
    const struct authority_question bolt = {text("kernel"), actor_key(BOLT), .type = EVENT_NONE};

    EXPECT(do_issue(world, ACME, "a", LONG_MS), APPLIED);
    (void)fill(world, LEASES, BOLT, "payments");
    (void)fill(world, LEASES, BOLT, "kernel");
    const struct fill_promises leases = authority_promises(world->authority, LIMIT_leases_max);
    ck_assert(leases.n == 2 && leases.n_unused == 1);
    ck_assert_uint_eq(authority_promises(world->authority, LIMIT_actors_max).n, 3);
    ck_assert_uint_eq(authority_promises(world->authority, LIMIT_objects_max).n_unused, 32);
    ck_assert_uint_eq(authority_left_for(world->authority, &acme, LIMIT_leases_max).n, 1);
    ck_assert_uint_eq(authority_left_for(world->authority, &bolt, LIMIT_leases_max).n, 0);
}
END_TEST

static void assert_payer(const struct world *world, const char *space, const char *name,
                         const char *member)
{
    const struct joint_name payer =
        authority_payer_of_object(world->authority, text(space), text(name));

    ck_assert_str_eq(payer.text, member);
}

START_TEST(an_object_is_charged_to_its_last_writer_also_after_an_expulsion)
{
    struct world *world = with_quotas(scarce, 6);
    const struct object_edit shared = put_of("shared", 1);

    assert_payer(world, "kernel", "shared", "");
    EXPECT(do_edits(world, BOLT, &shared, 1), APPLIED);
    assert_payer(world, "kernel", "shared", "bolt");
    assert_payer(world, "nowhere", "shared", "");
    EXPECT(do_edits(world, ACME, &shared, 1), APPLIED);
    EXPECT(root_does(world, EVENT(CapabilityRevoked, .capability_id = text("@acme:all"))), APPLIED);
    assert_payer(world, "kernel", "shared", "acme");
    EXPECT(root_does(world, GRANT("@acme:all", ACME)), APPLIED); /* the former grant is forgotten */
    assert_payer(world, "kernel", "shared", "");
}
END_TEST

UNIT_MAIN("promise", nullptr, worlds_end, {
    tcase_add_loop_test(tc, a_quota_stays_free_among_greedy_neighbours, 0, 6);
    tcase_add_loop_test(tc, quotas_reserve_at_most_half_of_a_table, 11, 14);
    tcase_add_test(tc, a_promise_begins_with_the_rules_and_ends_with_its_grant);
    tcase_add_test(tc, keys_that_are_revoked_in_a_block_take_no_promised_room);
    tcase_add_test(tc, the_place_of_an_ended_capability_is_reserved_again);
    tcase_add_test(tc, an_object_cannot_be_taken_over_out_of_a_promise);
    tcase_add_test(tc, a_quota_of_leases_includes_as_many_places);
    tcase_add_test(tc, a_member_with_a_quota_has_a_part_of_the_types);
    tcase_add_test(tc, the_members_with_quotas_have_equal_parts);
    tcase_add_test(tc, names_beyond_a_part_leave_the_other_parts_free);
    tcase_add_test(tc, reports_tell_what_is_promised_and_left);
    tcase_add_test(tc, an_object_is_charged_to_its_last_writer_also_after_an_expulsion);
    tcase_add_test(tc, names_count_for_the_member_and_give_way_after_its_expulsion);
})
