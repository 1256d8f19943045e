/* Rules 7: an etcd lock and the lease of its name are one lock, and a session learns of a loss. */
#include "common/pure/etcd/etcd_name.h"
#include "tests/support/joint_rig.h"
#include "tests/support/queue_rig.h"

#define LOCK "l/db"
#define STAND_IN LOCK "/#lease"
#define LEASE_A "l/#etcd/000000000000002a"
#define LEASE_B "l/#etcd/000000000000002b"
#define KEY_A on_lease(put_of(LOCK "/2a", 0), LEASE_A)
#define KEY_B on_lease(put_of(LOCK "/2b", 0), LEASE_B)
#define TTL_MS 10000u

/* BOLT has a root, and ACME, its delegate, has two etcd leases. */
static struct world *world_under(uint64_t rules)
{
    struct world *world = world_new();

    world->rules = rules;
    EXPECT(world_do(world, BOLT, GRANT("acme", ACME)), APPLIED);
    EXPECT(do_issue(world, ACME, LEASE_A, TTL_MS), APPLIED);
    EXPECT(do_issue(world, ACME, LEASE_B, LONG_MS), APPLIED);
    return world;
}

static void expect_holder(struct world *world, const char *holder)
{
    ck_assert(exists(world, LOCK));
    ck_assert(span_eq(find(world, LOCK).holder, text(holder)));
}

static uint64_t created(const struct world *world, const char *name)
{
    return object_of(world, text(name)).created;
}

static void recall(struct world *world, unsigned int actor, const char *replacement)
{
    const struct hash id = grant_of(world, LOCK);

    (void)world_bundle(world, actor);
    add_about(world, EVENT_LeaseReleased, LOCK, &id);
    world_event(world, EVENT(LeaseIssued, text(LOCK), text(replacement), .ttl_ms = TTL_MS));
    ck_assert_int_eq(world_apply(world)->codes.data[0], OUTCOME_APPLIED);
}

START_TEST(only_a_key_that_is_named_after_its_lease_belongs_to_a_lock)
{
    static const char *const cases[][4] = {
        {"a/b/2a", LEASE_A, "a/b", "etcd:2a"},
        {"a//42", LEASE_A, "a/", "etcd:42"},
        {"a/-2", "#etcd/fffffffffffffffe", "a", "etcd:-2"},
        {"a/-9223372036854775808", "#etcd/8000000000000000", "a", "etcd:-9223372036854775808"},
        {"a/2b", LEASE_A, ""},
        {"a/x2a", LEASE_A, ""},
        {"a/1000000000000002a", LEASE_A, ""},
        {"a/", "#etcd/0000000000000000", ""},
        {"/2a", LEASE_A, ""},
        {"2a", LEASE_A, ""},
        {"a/2a", "l/#000000000000002a", ""},
    };

    for (size_t i = 0; i < N_ELEMENTS(cases); i++) {
        const struct etcd_lock_name lock = etcd_name_of_lock(text(cases[i][0]), text(cases[i][1]));
        ck_assert_msg(span_eq(lock.resource, text(cases[i][2])), "%s", cases[i][0]);
        if (cases[i][3] != nullptr)
            ck_assert_str_eq(lock.holder, cases[i][3]);
    }
}
END_TEST

START_TEST(keys_hold_the_lease_one_after_the_other)
{
    struct world *world = world_under(RULES_LOCK_KEYS);

    EXPECT(EDIT(world, ACME, put_of(LOCK "/2c", 0), on_lease(put_of(LOCK "/1", 0), LEASE_A)),
           APPLIED);
    ck_assert(!exists(world, LOCK));
    EXPECT(EDIT(world, ACME, KEY_A), APPLIED);
    EXPECT(EDIT(world, ACME, KEY_B), APPLIED);
    EXPECT(EDIT(world, ACME, KEY_A), APPLIED);
    expect_holder(world, "etcd:2a");
    EXPECT(do_issue(world, BOLT, LOCK, TTL_MS), LEASE_CONFLICT);
    EXPECT(world_do(world, BOLT, EVENT(LeaseAwaited, text(LOCK), text("job"), .ttl_ms = TTL_MS)),
           APPLIED);
    pass_time(world, TTL_MS + 1000);
    expect_holder(world, "etcd:2b");
    EXPECT(EDIT(world, ACME, delete_of(LOCK "/2b")), APPLIED);
    expect_holder(world, "job");
    ck_assert_uint_eq(created(world, STAND_IN), 0);
    EXPECT(do_renew(world, ACME, LEASE_B, LONG_MS), APPLIED);
}
END_TEST

START_TEST(a_key_waits_behind_the_stand_in_of_a_lease)
{
    struct world *world = world_under(RULES_LOCK_KEYS);

    EXPECT(do_issue(world, BOLT, LOCK, TTL_MS), APPLIED);
    EXPECT(EDIT(world, ACME, KEY_B), APPLIED);
    ck_assert_uint_gt(created(world, STAND_IN), find(world, LOCK).token);
    ck_assert_uint_lt(created(world, STAND_IN), created(world, LOCK "/2b"));
    ck_assert(span_eq(object_of(world, text(STAND_IN)).value, text("svc-a")));
    EXPECT(EDIT(world, BOLT, delete_of(STAND_IN)), LEASE_NOT_HOLDER);
    recall(world, BOLT, "recalled:svc-a");
    expect_holder(world, "recalled:svc-a");
    ck_assert_uint_ne(created(world, STAND_IN), 0);
    recall(world, BOLT, "another"); /* its token would be above the key's */
    expect_holder(world, "etcd:2b");
    ck_assert_uint_eq(created(world, STAND_IN), 0);
}
END_TEST

START_TEST(a_key_is_not_created_behind_a_waiter_of_another_kind)
{
    struct world *world = world_under(RULES_LOCK_KEYS);

    EXPECT(EDIT(world, ACME, KEY_A), APPLIED);
    EXPECT(world_do(world, BOLT, EVENT(LeaseAwaited, text(LOCK), text("job"), .ttl_ms = TTL_MS)),
           APPLIED);
    EXPECT(EDIT(world, ACME, KEY_B), LEASE_CONFLICT);
    EXPECT(
        world_do(world, ACME,
                 EVENT(LeaseAwaited, text(LOCK), text("etcd:2b"), 8000, grant_of(world, LEASE_B))),
        APPLIED);
    EXPECT(EDIT(world, ACME, delete_of(LOCK "/2a")), APPLIED);
    const uint64_t token = find(world, LOCK).token;
    EXPECT(do_release(world, BOLT, LOCK), APPLIED);
    EXPECT(EDIT(world, ACME, KEY_A), LEASE_CONFLICT);
    EXPECT(EDIT(world, ACME, KEY_B), APPLIED);
    ck_assert_uint_gt(created(world, LOCK "/2b"), token);
    pass_time(world, 6 * TTL_MS);
    expect_holder(world, "etcd:2b");
}
END_TEST

START_TEST(a_recalled_key_stays_until_its_holder_has_stopped)
{
    struct world *world = world_under(RULES_LOCK_KEYS);

    EXPECT(EDIT(world, ACME, KEY_A), APPLIED);
    EXPECT(EDIT(world, ACME, KEY_B), APPLIED);
    recall(world, BOLT, "recalled:etcd:2a");
    EXPECT(do_renew(world, ACME, LEASE_A, TTL_MS), LEASE_LOST);
    EXPECT(world_do(world, BOLT,
                    EVENT(LeaseIssued, text("other"), text("h"), TTL_MS, grant_of(world, LOCK))),
           LEASE_NO_SESSION);
    pass_time(world, TTL_MS - 1);
    expect_holder(world, "recalled:etcd:2a");
    ck_assert_uint_ne(created(world, LOCK "/2a"), 0);
    if (_i == 0)
        pass_time(world, 1001);
    else if (_i == 1)
        EXPECT(EDIT(world, ACME, delete_of(LOCK "/2a")), APPLIED);
    else
        EXPECT(do_release(world, BOLT, LOCK), APPLIED);
    expect_holder(world, "etcd:2b");
    ck_assert_uint_eq(created(world, LOCK "/2a"), 0);
}
END_TEST

START_TEST(a_client_learns_that_another_actor_has_removed_its_key)
{
    struct world *world = world_under(RULES_LOCK_KEYS);

    EXPECT(EDIT(world, ACME, KEY_A), APPLIED);
    EXPECT(EDIT(world, ACME, KEY_B), APPLIED);
    EXPECT(EDIT(world, BOLT, delete_of(LOCK "/2b"), put_of(LOCK "/2a", 0)), APPLIED);
    ck_assert(!exists(world, LOCK));
    EXPECT(do_renew(world, ACME, LEASE_A, TTL_MS), LEASE_LOST);
    EXPECT(do_renew(world, ACME, LEASE_B, TTL_MS), LEASE_LOST);
}
END_TEST

START_TEST(a_key_needs_the_right_to_the_lease)
{
    struct world *world = world_under(RULES_LOCK_KEYS);

    EXPECT(world_do(world, BOLT,
                    EVENT(CapabilityGranted, text("w"), actor_key(WORKER), ALL_RIGHTS,
                          .resource_prefix = text("l/"))),
           APPLIED);
    EXPECT(world_do(world, BOLT,
                    EVENT(CapabilityGranted, text("c"), actor_key(WORKER),
                          {1, {text("object/write")}}, .resource_prefix = text("c/"))),
           APPLIED);
    const char *lease = "l/#etcd/000000000000002c";
    EXPECT(do_issue(world, WORKER, lease, TTL_MS), APPLIED);
    EXPECT(EDIT(world, WORKER, on_lease(put_of("c/db/2c", 0), lease)), NO_RIGHT);
    EXPECT(EDIT(world, WORKER, on_lease(put_of("l/2c", 0), lease)), APPLIED);
    EXPECT(do_issue(world, BOLT, "l", TTL_MS), APPLIED);
}
END_TEST

START_TEST(the_move_finds_the_keys_and_ends_a_second_holder)
{
    struct world *world = world_under(RULES_LOCK_KEYS - 1);

    EXPECT(EDIT(world, ACME, KEY_B), APPLIED);
    EXPECT(EDIT(world, ACME, KEY_A), APPLIED);
    EXPECT(do_issue(world, BOLT, LOCK, 2000), APPLIED);
    EXPECT(world_do(world, BOLT, EVENT(LeaseAwaited, text(LOCK), text("job"), .ttl_ms = TTL_MS)),
           APPLIED);
    world->rules = RULES_LOCK_KEYS;
    EXPECT(do_renew(world, BOLT, LOCK, TTL_MS), LEASE_LOST);
    expect_holder(world, "svc-a");
    pass_time(world, 3000);
    expect_holder(world, "etcd:2b");
    EXPECT(EDIT(world, ACME, delete_of(LOCK "/2b")), APPLIED);
    expect_holder(world, "etcd:2a");
    EXPECT(do_renew(world, ACME, LEASE_B, LONG_MS), APPLIED);
}
END_TEST

START_TEST(a_session_that_has_lost_a_lease_is_not_renewed)
{
    static const struct {
        const char *holder, *replacement;
        unsigned int ender;
        uint64_t rules;
        enum outcome renewal;
    } cases[] = {
        {"http", nullptr, BOLT, RULES_LOST_SESSIONS, OUTCOME_LEASE_LOST},
        {"http", "recalled:h", ACME, RULES_LOST_SESSIONS, OUTCOME_LEASE_LOST},
        {"http", nullptr, ACME, RULES_LOST_SESSIONS, OUTCOME_APPLIED},
        {"session", "recalled:h", BOLT, RULES_LOST_SESSIONS, OUTCOME_APPLIED},
        {"http", "recalled:h", BOLT, RULES_LOST_SESSIONS - 1, OUTCOME_APPLIED},
    };
    const char *name = "l/#0123456789abcdef";
    struct world *world = world_under(cases[_i].rules);

    EXPECT(world_do(world, ACME,
                    EVENT(LeaseIssued, text(name), text(cases[_i].holder), .ttl_ms = TTL_MS)),
           APPLIED);
    EXPECT(world_do(world, ACME,
                    EVENT(LeaseIssued, text(LOCK), text("h"), LONG_MS, grant_of(world, name))),
           APPLIED);
    if (cases[_i].replacement != nullptr)
        recall(world, cases[_i].ender, cases[_i].replacement);
    else
        EXPECT(do_release(world, cases[_i].ender, LOCK), APPLIED);
    ck_assert_int_eq(do_renew(world, ACME, name, TTL_MS), cases[_i].renewal);
}
END_TEST

UNIT_MAIN("lock_key", nullptr, worlds_end, {
    tcase_add_test(tc, only_a_key_that_is_named_after_its_lease_belongs_to_a_lock);
    tcase_add_test(tc, keys_hold_the_lease_one_after_the_other);
    tcase_add_test(tc, a_key_waits_behind_the_stand_in_of_a_lease);
    tcase_add_test(tc, a_key_is_not_created_behind_a_waiter_of_another_kind);
    tcase_add_loop_test(tc, a_recalled_key_stays_until_its_holder_has_stopped, 0, 3);
    tcase_add_test(tc, a_client_learns_that_another_actor_has_removed_its_key);
    tcase_add_test(tc, a_key_needs_the_right_to_the_lease);
    tcase_add_test(tc, the_move_finds_the_keys_and_ends_a_second_holder);
    tcase_add_loop_test(tc, a_session_that_has_lost_a_lease_is_not_renewed, 0, 5);
})
