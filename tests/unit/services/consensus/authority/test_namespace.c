/* namespace: T0 makes one, and its owner decides who may do what in it. */
#include "services/consensus/authority/governance/namespace.h"

#include "common/pure/ledger/replay.h"
#include "tests/support/validators_world.h"

constexpr unsigned OWNER = 7;

static union event_payload creation_of(const char *name, struct span approvals)
{
    return (union event_payload){.NamespaceCreated = {.name = text(name),
                                                      .owner = actor_key(OWNER),
                                                      .expires_at_ms = 1000000 + SOON_MS,
                                                      .approvals = approvals}};
}

static enum outcome create(struct world *world, const char *name, struct span approvals)
{
    union event_payload payload = creation_of(name, approvals);
    return change_in(world, name, EVENT_NamespaceCreated, &payload);
}

static enum outcome issue_in(struct world *world, const char *space, unsigned int actor)
{
    union event_payload payload = issue_of("r", "h", 1000);
    return world_do_in(world, space, actor, EVENT_LeaseIssued, &payload);
}

START_TEST(t0_makes_one_and_its_owner_acts_in_it)
{
    struct world *world = world_of_validators(4);

    ck_assert_int_eq(issue_in(world, "new", 0), OUTCOME_UNKNOWN_NAMESPACE);
    ck_assert_int_eq(create(world, "new", approved_by_t0(1)), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(create(world, "new", approved_by_validators(4)), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(create(world, "new", approved_by_t0(2)), OUTCOME_APPLIED);
    ck_assert_int_eq(issue_in(world, "new", 0), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(issue_in(world, "new", OWNER), OUTCOME_APPLIED);
    ck_assert_int_eq(issue_in(world, "kernel", OWNER), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(create(world, "new", approved_by_t0(2)), OUTCOME_NAMESPACE_EXISTS);
    ck_assert_int_eq(create(world, "payments", approved_by_t0(2)), OUTCOME_NAMESPACE_EXISTS);
}
END_TEST

/* Two of T0 are enough, but every node would have to check the others, too. */
START_TEST(approvals_by_strangers_are_few)
{
    struct world *world = world_of_validators(4);
    struct key keys[2 + 6] = {t0_key(0), t0_key(1)};

    for (size_t i = 2; i < N_ELEMENTS(keys); i++)
        keys[i] = (struct key){{0xee, (uint8_t)i}};
    ck_assert_int_eq(create(world, "new", approved_by(keys, 2 + 6)), OUTCOME_NOT_APPROVED);
    ck_assert_int_eq(create(world, "new", approved_by(keys, 2 + 5)), OUTCOME_APPLIED);
}
END_TEST

START_TEST(it_begins_with_a_block_and_a_bundle_of_its_own)
{
    struct world *world = world_of_validators(4);
    union event_payload payload = creation_of("new", approved_by_t0(2));

    ck_assert_int_eq(world_do_in(world, "new", 0, EVENT_NamespaceCreated, &payload),
                     OUTCOME_NOT_ALONE);
    ck_assert_int_eq(change_in(world, "other", EVENT_NamespaceCreated, &payload),
                     OUTCOME_BAD_PAYLOAD);
    ck_assert_int_eq(change(world, EVENT_NamespaceCreated, &payload), OUTCOME_BAD_PAYLOAD);
    ck_assert_uint_eq(authority_count(world->authority).namespaces, 2);
}
END_TEST

/* Whoever has only blocks and outcomes finds each record where execution put it, also with a ledger
 * that is newer than the block. */
START_TEST(a_verifier_has_the_same_ledger)
{
    static struct ledger ledger;
    struct ledger_segments segments;
    const struct span spaces[] = {text("payments")};
    struct world *world = world_of_validators(4);
    union event_payload payload = issue_of("r", "h", 1000);
    struct records records;
    struct record record;

    ck_assert(ledger_start(&ledger, spaces, N_ELEMENTS(spaces)));
    for (unsigned int height = 1; height <= 3; height++) {
        union event_payload creation = creation_of("a-new", approved_by_t0(2));
        const struct bundle_view *bundle = world_bundle_in(world, OWNER * (height == 3), "a-new");
        world_event(world, height == 2 ? EVENT_NamespaceCreated : EVENT_LeaseIssued,
                    height == 2 ? &creation : &payload);
        world->next_set = (struct hash){{height == 2}};
        const struct executed *executed = world_apply(world);
        const struct ledger_block block = {height, bundle, 1};
        ck_assert_int_eq(ledger_replay(&ledger, &block, executed->outcomes, &segments), RECORDS_OK);
        struct hash root = ledger_root(&ledger);
        ck_assert(hash_eq(&root, &executed->ledger_root));
        ck_assert_uint_eq(segments.n, 1);
        ck_assert_str_eq(segments.list[0].head->space, height == 1 ? "kernel" : "a-new");
        ck_assert_uint_eq(segments.list[0].first_seq, height == 3);
        if (height > 1)
            continue;
        static struct ledger newer;
        newer = ledger;
        ledger_head_of(&newer, text("a-new"))->made_at = 2;
        ck_assert_int_eq(records_begin(&records, &newer, &block, executed->outcomes), RECORDS_OK);
        ck_assert(records_next(&records, &record));
        ck_assert(span_eq(record.space, text("kernel")));
    }
}
END_TEST

START_TEST(there_are_only_so_many)
{
    struct world *world = world_of_validators(4);
    char names[NAMESPACES_MAX][8];

    for (unsigned int i = 2; i < NAMESPACES_MAX; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "n%u", i);
        ck_assert_int_eq(create(world, names[i], approved_by_t0(2)), OUTCOME_APPLIED);
    }
    ck_assert_int_eq(create(world, "more", approved_by_t0(2)), OUTCOME_STATE_FULL);
}
END_TEST

/* Each root keeps a part of the room, and what is taken of it already counts. */
START_TEST(its_root_gets_a_part_of_the_room)
{
    n_validators = 4;
    struct world *world = world_with((struct authority_limits){.leases = 24});
    n_validators = 0;
    const struct authority *authority = world->authority;

    ck_assert_int_eq(do_issue(world, 0, "a", 1000), OUTCOME_APPLIED);
    ck_assert_uint_eq(authority->lease_parts.each, 4);
    ck_assert_uint_eq(authority->lease_parts.n_untaken, 11);
    ck_assert_int_eq(create(world, "new", approved_by_t0(2)), OUTCOME_APPLIED);
    ck_assert_uint_eq(authority->lease_parts.each, 3);
    ck_assert_uint_eq(authority->lease_parts.n_untaken, 11);
    ck_assert_int_eq(do_release(world, 0, "a"), OUTCOME_APPLIED);
    ck_assert_uint_eq(authority->lease_parts.n_untaken, 12);
}
END_TEST

UNIT_MAIN("namespace", nullptr, worlds_end, {
    tcase_add_test(tc, t0_makes_one_and_its_owner_acts_in_it);
    tcase_add_test(tc, approvals_by_strangers_are_few);
    tcase_add_test(tc, it_begins_with_a_block_and_a_bundle_of_its_own);
    tcase_add_test(tc, a_verifier_has_the_same_ledger);
    tcase_add_test(tc, there_are_only_so_many);
    tcase_add_test(tc, its_root_gets_a_part_of_the_room);
})
