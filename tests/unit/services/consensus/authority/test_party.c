/* Rules 6: records and the state say who acted, and never name a wrong member. */
#include "common/pure/event/login.h"
#include "common/pure/ledger/record_party.h"
#include "services/consensus/authority/query/party_query.h"
#include "tests/support/joint_rig.h"

#define SLOTS                                                                                      \
    "{'type':'s','states':{'booked':{}},'steps':{'s.Booked':{'to':'booked','right':'a/b'}}}"
#define REVOKE(id) EXPECT(root_does(world, EVENT(CapabilityRevoked, text(id), 1)), APPLIED)

static struct world *port(uint64_t rules)
{
    n_validators = 4;
    struct world *world = world_new();

    world->rules = rules;
    EXPECT(do_register(world, OLD_ROOT, "s/", SLOTS), APPLIED);
    hand_over(world, "root-a");
    hand_over(world, "root-b");
    EXPECT(root_does(world, GRANT("@acme:all", ACME)), APPLIED);
    EXPECT(root_does(world, GRANT("@bolt:all", BOLT)), APPLIED);
    return world;
}

static void log_in(struct world *world, unsigned int actor)
{
    const struct key key = actor_key(actor);
    const struct login_id id = login_id_of(&key);

    EXPECT(world_do(world, ACME,
                    EVENT(KeyEnrolled, text(id.text), key, ALL_RIGHTS, .ttl_ms = LONG_MS,
                          .from = text("@acme:all"), .member = text("acme"), .consent = {{1}},
                          .login = text("repo:shop"))),
           APPLIED);
}

static void log_out(struct world *world, unsigned int actor)
{
    const struct key key = actor_key(actor);

    EXPECT(do_revoke(world, actor, login_id_of(&key).text), APPLIED);
}

/* A block in which the actor writes. Returns its height. */
static uint64_t writes(struct world *world, unsigned int actor)
{
    const struct object_edit put = put_of("x", 1);

    EXPECT(do_edits(world, actor, &put, 1), APPLIED);
    return world->height;
}

static void expect_party(struct party party, unsigned int actor, const char *member,
                         const char *login)
{
    const struct key key = actor_key(actor);

    ck_assert(key_eq(&party.key, &key));
    ck_assert_str_eq(party.member.text, member);
    ck_assert(span_eq(party.login, text(login)));
}

static struct party party_at(const struct world *world, unsigned int actor, uint64_t height)
{
    const struct key key = actor_key(actor);
    const struct key_tenure tenure = authority_tenure(world->authority, text("kernel"), &key);

    return party_of_tenure(&key, &tenure, height);
}

#define EXPECT_AT(height, actor, member, login)                                                    \
    expect_party(party_at(world, actor, height), actor, member, login)

static struct party author_of(const struct world *world, const char *name)
{
    struct object_parties parties;

    ck_assert(authority_object_parties(world->authority, text("kernel"), text(name), &parties));
    return parties.author;
}

/* Of the event with this number in the newest block, whose one bundle is still in the world. */
static struct party recorded(const struct world *world, uint32_t event)
{
    const struct ledger_block block = {world->height, world->bundles, 1};
    struct records start, walk;
    struct record record;

    ck_assert(records_begin(&start, execution_ledger(world->execution), &block,
                            world->executed.outcomes) == RECORDS_OK);
    for (walk = start; walk.n_events <= event;)
        ck_assert(records_next(&walk, &record));
    const struct attribution attribution = attribution_find(&start, &record);
    return attribution_party(&attribution);
}

START_TEST(a_write_keeps_its_member_through_rotations_and_new_capabilities)
{
    struct world *world = port(RULES_PARTIES_OF_ACTS);

    EXPECT(world_do(world, ACME, ENROL("first", WORKER, "acme")), APPLIED);
    const uint64_t height = writes(world, WORKER);
    ck_assert_uint_eq(world->executed.n_derived, 0);
    EXPECT(world_do(world, ACME, ENROL("second", WORKER, "acme")), APPLIED);
    EXPECT(do_revoke(world, ACME, "first"), APPLIED);
    EXPECT(world_do(world, WORKER, ROTATE(NEXT)), APPLIED);
    EXPECT_AT(height, WORKER, "acme", "");
    EXPECT_AT(writes(world, NEXT), NEXT, "acme", "");
}
END_TEST

/* The key stays an actor throughout, by a grant of T0 that belongs to no member. */
START_TEST(a_key_that_changes_its_member_takes_no_writes_along)
{
    struct world *world = port(RULES_PARTIES_OF_ACTS);

    EXPECT(root_does(world, GRANT("outside", WORKER)), APPLIED);
    EXPECT(world_do(world, ACME, ENROL("of-acme", WORKER, "acme")), APPLIED);
    const uint64_t height = writes(world, WORKER);
    EXPECT(do_revoke(world, ACME, "of-acme"), APPLIED);
    if (_i == 0)
        EXPECT(world_do(world, BOLT, ENROL("of-bolt", WORKER, "bolt")), APPLIED);
    else
        EXPECT(root_does(world, EVENT(MemberAssigned, text(_i == 1 ? "@bolt:all" : "outside"),
                                      text("bolt"), actor_key(WORKER))),
               APPLIED);
    EXPECT_AT(height, WORKER, "", "");
    expect_party(author_of(world, "x"), WORKER, "acme", "");
    EXPECT_AT(writes(world, WORKER), WORKER, "bolt", "");
}
END_TEST

START_TEST(a_rotation_into_a_forgotten_key_takes_no_writes_along)
{
    struct world *world = port(RULES_PARTIES_OF_ACTS);

    log_in(world, WORKER);
    const uint64_t height = writes(world, WORKER);
    log_out(world, WORKER);
    EXPECT_AT(height, WORKER, "acme", "repo:shop");
    EXPECT(world_do(world, BOLT, ROTATE(WORKER)), APPLIED);
    EXPECT_AT(height, WORKER, "", "");
    const uint64_t later = writes(world, WORKER);
    EXPECT_AT(later, WORKER, "bolt", "");
    expect_party(author_of(world, "x"), WORKER, "bolt", "");
    REVOKE("@bolt:all");
    EXPECT_AT(later, WORKER, "", "");
}
END_TEST

START_TEST(writes_from_older_rules_get_no_member)
{
    struct world *world = port(RULES_PARTIES_OF_ACTS - 1);
    const uint64_t height = writes(world, ACME);

    world->rules = RULES_PARTIES_OF_ACTS;
    EXPECT_AT(writes(world, BOLT), BOLT, "bolt", "");
    EXPECT_AT(height, ACME, "", "");
}
END_TEST

START_TEST(steps_and_grants_keep_their_party)
{
    struct world *world = port(RULES_PARTIES_OF_ACTS);

    log_in(world, WORKER);
    EXPECT(world_do(world, WORKER, EVENT(LeaseIssued, text("l"), text("h"), .ttl_ms = LONG_MS)),
           APPLIED);
    expect_party(recorded(world, 0), WORKER, "acme", "repo:shop");
    EXPECT(STEP(world, WORKER, "s.Booked", "s/1"), APPLIED);
    expect_party(recorded(world, 0), WORKER, "acme", "repo:shop");
    REVOKE("@acme:all");
    expect_party(author_of(world, "s/1"), WORKER, "acme", "repo:shop");
}
END_TEST

START_TEST(only_t0_keys_are_the_signers_of_its_acts)
{
    struct world *world = port(RULES_PARTIES_OF_ACTS);
    struct approvals approvals = {.n = 2};

    memcpy(approvals.list, approved_by_t0(2).data, 2 * sizeof(struct approval));
    const struct key first = approvals.list[0].key;
    ck_assert(approvals_add(&approvals, &(struct approval){.key = actor_key(OTHER)}));
    begin_acts(world);
    world_event(world, GRANT("new", NEXT));
    approve_acts_with(world, next_number(world), approvals_bytes(&approvals));
    EXPECT(world_apply(world)->codes.data[1], APPLIED);
    for (uint32_t event = 0; event < 2; event++) {
        const struct party party = recorded(world, event);
        ck_assert(party_is_t0(&party) && party.signers.size == 2 * sizeof(struct key));
        ck_assert(memmem(party.signers.data, party.signers.size, first.b, sizeof(first.b)) !=
                  nullptr);
    }
}
END_TEST

UNIT_MAIN("party", nullptr, worlds_end, {
    tcase_add_test(tc, a_write_keeps_its_member_through_rotations_and_new_capabilities);
    tcase_add_loop_test(tc, a_key_that_changes_its_member_takes_no_writes_along, 0, 3);
    tcase_add_test(tc, a_rotation_into_a_forgotten_key_takes_no_writes_along);
    tcase_add_test(tc, writes_from_older_rules_get_no_member);
    tcase_add_test(tc, steps_and_grants_keep_their_party);
    tcase_add_test(tc, only_t0_keys_are_the_signers_of_its_acts);
})
