#include "tests/support/authority_world.h"
#include "tests/support/unit.h"

static struct capability_view view(const struct world *world, const char *id)
{
    struct capability_view capability;
    ck_assert(authority_find_capability(world->authority, text("kernel"), text(id), &capability));
    return capability;
}

static uint32_t used_by(const struct world *world, const char *id)
{
    return view(world, id).n_leases;
}

struct share_grant {
    unsigned int actor;
    const char *id;
    unsigned int subject;
    uint64_t leases_max;
};

static enum outcome grant_share(struct world *world, struct share_grant wanted)
{
    union event_payload payload = {.CapabilityGranted = {.capability_id = text(wanted.id),
                                                         .subject = actor_key(wanted.subject),
                                                         .leases_max = wanted.leases_max}};
    add_rights(&payload.CapabilityGranted.rights, "*/*");
    return world_do(world, wanted.actor, EVENT_CapabilityGranted, &payload);
}

#define GRANT(world, ...)                                                                          \
    ck_assert_int_eq(grant_share((world), (struct share_grant){__VA_ARGS__}), OUTCOME_APPLIED)

static enum outcome revoke_with_leases(struct world *world, unsigned int actor, const char *id)
{
    union event_payload payload = {
        .CapabilityRevoked = {.capability_id = text(id), .release_leases = 1}};
    return world_do(world, actor, EVENT_CapabilityRevoked, &payload);
}

static bool exists(const struct world *world, const char *resource)
{
    struct lease_view lease;
    return authority_find_lease(world->authority, text("kernel"), text(resource), &lease);
}

START_TEST(a_share_limits_the_capability_and_all_below_it)
{
    struct world *world = world_new();
    GRANT(world, 0, "team", 2, 2);
    GRANT(world, 2, "job", 3, 0);

    ck_assert_int_eq(do_issue(world, 2, "a", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 3, "b", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 3, "c", 1000), OUTCOME_LEASE_SHARE_FULL);
    ck_assert_int_eq(do_issue(world, 2, "c", 1000), OUTCOME_LEASE_SHARE_FULL);
    ck_assert_uint_eq(used_by(world, "team"), 2);
    ck_assert_uint_eq(used_by(world, "job"), 1);
    ck_assert_uint_eq(used_by(world, "root-a"), 2);

    ck_assert_int_eq(do_issue(world, 0, "c", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_release(world, 2, "a"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 3, "d", 1000), OUTCOME_APPLIED);
}
END_TEST

START_TEST(the_full_share_is_named)
{
    struct world *world = world_new();
    GRANT(world, 0, "team", 2, 1);
    GRANT(world, 2, "job", 3, 5);
    const struct authority_question question = {.space = text("kernel"),
                                                .actor = actor_key(3),
                                                .type = EVENT_LeaseIssued,
                                                .resource = text("b"),
                                                .time_ms = world->time_ms};
    struct capability_view share;

    ck_assert(!authority_find_full_share(world->authority, &question, &share));
    ck_assert_int_eq(do_issue(world, 3, "a", 1000), OUTCOME_APPLIED);
    ck_assert(authority_find_full_share(world->authority, &question, &share));
    ck_assert(span_eq(share.id, text("team")));
    ck_assert_uint_eq(share.leases_max, 1);
    ck_assert_uint_eq(share.n_leases, 1);
}
END_TEST

START_TEST(the_oldest_with_room_pays)
{
    struct world *world = world_new();
    GRANT(world, 0, "first", 2, 1);
    GRANT(world, 0, "second", 2, 1);
    GRANT(world, 0, "a-third", 2, 0);

    ck_assert_int_eq(do_issue(world, 2, "r1", 1000), OUTCOME_APPLIED);
    ck_assert_uint_eq(used_by(world, "first"), 1);
    ck_assert_int_eq(do_issue(world, 2, "r2", 1000), OUTCOME_APPLIED);
    ck_assert_uint_eq(used_by(world, "second"), 1);
    ck_assert_int_eq(do_issue(world, 2, "r3", 1000), OUTCOME_APPLIED);
    ck_assert_uint_eq(used_by(world, "a-third"), 1);
}
END_TEST

START_TEST(revoking_and_granting_again_gives_no_more_room)
{
    struct world *world = world_new();
    GRANT(world, 0, "team", 2, 1);
    GRANT(world, 2, "job", 3, 0);
    ck_assert_int_eq(do_issue(world, 3, "a", 1000), OUTCOME_APPLIED);

    ck_assert_int_eq(do_revoke(world, 2, "job"), OUTCOME_APPLIED);
    ck_assert(exists(world, "a"));
    GRANT(world, 2, "job2", 3, 0);
    ck_assert_int_eq(do_issue(world, 3, "b", 1000), OUTCOME_LEASE_SHARE_FULL);

    world->time_ms += 1000;
    ck_assert_int_eq(do_issue(world, 3, "b", 1000), OUTCOME_APPLIED);
    ck_assert_uint_eq(used_by(world, "job"), 0);
}
END_TEST

START_TEST(who_stands_above_may_release_a_lease)
{
    struct world *world = world_new();
    GRANT(world, 0, "team", 2, 0);
    GRANT(world, 2, "job", 3, 0);
    ck_assert_int_eq(do_issue(world, 3, "a", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 3, "b", 1000), OUTCOME_APPLIED);

    ck_assert_int_eq(do_release(world, 1, "a"), OUTCOME_LEASE_NOT_HOLDER);
    ck_assert_int_eq(do_renew(world, 2, "a", 1000), OUTCOME_LEASE_NOT_HOLDER);
    ck_assert_int_eq(do_release(world, 2, "a"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_revoke(world, 0, "team"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_release(world, 0, "b"), OUTCOME_APPLIED);
}
END_TEST

START_TEST(a_revocation_releases_what_was_issued_below)
{
    struct world *world = world_new();
    GRANT(world, 0, "team", 2, 0);
    GRANT(world, 2, "job", 3, 0);
    ck_assert_int_eq(do_issue(world, 3, "a", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 2, "b", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "c", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_revoke(world, 2, "job"), OUTCOME_APPLIED);

    ck_assert_int_eq(revoke_with_leases(world, 0, "team"), OUTCOME_APPLIED);
    ck_assert_uint_eq(used_by(world, "root-a"), 1);
    /* Over at once, although their slots are freed later. */
    ck_assert_int_eq(do_issue(world, 1, "a", 1000), OUTCOME_APPLIED);
    for (uint32_t i = 0; i < 8; i++)
        (void)world_apply(world);
    ck_assert(exists(world, "a") && !exists(world, "b") && exists(world, "c"));
    ck_assert_int_eq(revoke_with_leases(world, 0, "team"), OUTCOME_CAPABILITY_REVOKED);
}
END_TEST

START_TEST(leases_of_an_ended_capability_can_be_released_later)
{
    struct world *world = world_new();
    GRANT(world, 0, "team", 2, 0);
    ck_assert_int_eq(do_issue(world, 2, "a", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_revoke(world, 0, "team"), OUTCOME_APPLIED);

    ck_assert_int_eq(do_revoke(world, 0, "team"), OUTCOME_CAPABILITY_REVOKED);
    ck_assert_int_eq(revoke_with_leases(world, 1, "team"), OUTCOME_CAPABILITY_NOT_OWNER);
    ck_assert_int_eq(revoke_with_leases(world, 0, "team"), OUTCOME_APPLIED);
    ck_assert_uint_eq(used_by(world, "root-a"), 0);
}
END_TEST

START_TEST(an_ended_capability_is_kept_while_leases_count_for_it)
{
    struct world *world = world_with((struct authority_limits){.capabilities = 5});
    GRANT(world, 0, "team", 2, 0);
    ck_assert_int_eq(do_issue(world, 2, "a", 100000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_revoke(world, 0, "team"), OUTCOME_APPLIED);

    GRANT(world, 0, "b", 2, 0);
    ck_assert_int_eq(do_revoke(world, 0, "b"), OUTCOME_APPLIED);
    GRANT(world, 0, "c", 2, 0); /* in the place of "b", which ended later */
    ck_assert_uint_eq(used_by(world, "team"), 1);
    ck_assert_int_eq(do_grant(world, 0, "d", 2, "lease/*"), OUTCOME_STATE_FULL);

    ck_assert_int_eq(revoke_with_leases(world, 0, "team"), OUTCOME_APPLIED);
    GRANT(world, 0, "d", 2, 0);
    ck_assert_uint_eq(authority_count(world->authority).leases, 0);
}
END_TEST

START_TEST(many_leases_are_released_in_slices)
{
    enum { N_BLOCKS = 5, N = 2000 };
    struct world *world = world_new();
    world->rules = (uint64_t)_i;
    GRANT(world, 0, "team", 2, 0);
    for (uint32_t i = 0; i < N_BLOCKS * N; i++) {
        char resource[32];
        (void)snprintf(resource, sizeof(resource), "r/%u", i);
        if (i % N == 0)
            (void)world_bundle(world, 2);
        union event_payload payload = issue_of(resource, "h", 1000000);
        world_event(world, EVENT_LeaseIssued, &payload);
        if (i % N == N - 1)
            ck_assert_uint_eq(world_apply(world)->n_applied, N);
    }

    ck_assert_int_eq(revoke_with_leases(world, 0, "team"), OUTCOME_APPLIED);
    uint32_t n_at_once = world->rules >= RULES_QUEUES ? BLOCK_EXPIRIES_MAX : 0;
    ck_assert_uint_eq(authority_count(world->authority).leases, N_BLOCKS * N - n_at_once);
    ck_assert_uint_eq(used_by(world, "root-a"), 0);
    ck_assert_uint_eq(world_apply(world)->n_derived, BLOCK_EXPIRIES_MAX);
    while (world_apply(world)->n_derived > 0)
        ck_assert_uint_le(world->executed.n_derived, BLOCK_EXPIRIES_MAX);
    ck_assert_uint_eq(authority_count(world->authority).leases, 0);
}
END_TEST

START_TEST(an_ended_id_can_be_used_again)
{
    struct world *world = world_new();
    GRANT(world, 0, "team", 2, 0);
    ck_assert_int_eq(grant_share(world, (struct share_grant){1, "team", 3, 0}),
                     OUTCOME_CAPABILITY_EXISTS);

    ck_assert_int_eq(do_revoke(world, 0, "team"), OUTCOME_APPLIED);
    GRANT(world, 1, "team", 3, 0);
    ck_assert(view(world, "team").state == CAPABILITY_LIVE);

    /* While leases count for it, they can be released by this id. */
    ck_assert_int_eq(do_issue(world, 3, "a", 100000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_revoke(world, 1, "team"), OUTCOME_APPLIED);
    ck_assert_int_eq(grant_share(world, (struct share_grant){0, "team", 2, 0}),
                     OUTCOME_CAPABILITY_EXISTS);
    ck_assert_int_eq(revoke_with_leases(world, 1, "team"), OUTCOME_APPLIED);
    (void)world_apply(world);
    GRANT(world, 0, "team", 2, 0);
}
END_TEST

UNIT_MAIN("share", nullptr, worlds_end, {
    tcase_add_test(tc, a_share_limits_the_capability_and_all_below_it);
    tcase_add_test(tc, the_full_share_is_named);
    tcase_add_test(tc, the_oldest_with_room_pays);
    tcase_add_test(tc, revoking_and_granting_again_gives_no_more_room);
    tcase_add_test(tc, who_stands_above_may_release_a_lease);
    tcase_add_test(tc, a_revocation_releases_what_was_issued_below);
    tcase_add_test(tc, leases_of_an_ended_capability_can_be_released_later);
    tcase_add_test(tc, an_ended_capability_is_kept_while_leases_count_for_it);
    tcase_add_loop_test(tc, many_leases_are_released_in_slices, RULES_PROMPT_CLEANUP,
                        RULES_QUEUES + 1);
    tcase_add_test(tc, an_ended_id_can_be_used_again);
})
