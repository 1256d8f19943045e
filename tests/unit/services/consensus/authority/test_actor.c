/* Who is an actor, and for how long; and how many there may be, by the capabilities behind them. */
#include "tests/support/authority_world.h"
#include "tests/support/unit.h"

static struct capability_view view(const struct world *world, const char *id)
{
    struct capability_view capability;
    ck_assert(authority_find_capability(world->authority, text("kernel"), text(id), &capability));
    return capability;
}

/* Grants until there is no room; returns how many were possible. */
static uint32_t grant_many(struct world *world, unsigned int actor, unsigned int subject)
{
    char id[32];

    for (uint32_t n = 0;; n++) {
        (void)snprintf(id, sizeof(id), "by-%u-to-%u-%u", actor, subject, n);
        enum outcome outcome = do_grant(world, actor, id, subject, "lease/*");
        if (outcome == OUTCOME_STATE_FULL)
            return n;
        ck_assert_int_eq(outcome, OUTCOME_APPLIED);
    }
}

START_TEST(each_giver_has_places_of_its_own)
{
    struct world *world = world_new();

    ck_assert_int_eq(do_grant(world, 0, "team", 2, "*/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "other", 3, "*/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 2, "job", 4, "*/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "team2", 2, "*/*"), OUTCOME_APPLIED);
    /* Another grant to the same delegate gives it no more places, and those below share them. */
    ck_assert_uint_eq(grant_many(world, 2, 9), CAPABILITIES_OF_DELEGATE_MAX);
    ck_assert_uint_eq(grant_many(world, 4, 9), 0);
    ck_assert_uint_eq(grant_many(world, 3, 9), CAPABILITIES_OF_DELEGATE_MAX);
    ck_assert_uint_eq(grant_many(world, 0, 9), CAPABILITIES_OF_ROOT_MAX);
    ck_assert_uint_eq(grant_many(world, 1, 9), CAPABILITIES_OF_ROOT_MAX);
    ck_assert_int_eq(do_grant(world, 0, "more", 5, "lease/*"), OUTCOME_APPLIED);
}
END_TEST

START_TEST(an_actor_goes_with_its_last_capability)
{
    struct world *world = world_with((struct authority_limits){.actors = 3});
    struct key gone = actor_key(2);
    struct actor_view view;

    ck_assert_int_eq(do_grant(world, 0, "a", 2, "lease/*"), OUTCOME_APPLIED);
    struct bundle_view *bundle = world_bundle(world, 2);
    union event_payload issue = issue_of("r", "svc", 1000);
    world_event(world, EVENT_LeaseIssued, &issue);
    uint64_t nonce = bundle->body.nonce;
    ck_assert_uint_eq(world_apply(world)->n_applied, 1);

    ck_assert_int_eq(do_revoke(world, 0, "a"), OUTCOME_APPLIED);
    ck_assert(!authority_find_actor(world->authority, &gone, &view));
    ck_assert_int_eq(do_issue(world, 2, "s", 1000), OUTCOME_UNKNOWN_ACTOR);
    ck_assert_int_eq(do_grant(world, 0, "b", 3, "lease/*"), OUTCOME_APPLIED);

    /* It comes again: what it used before is still used. */
    ck_assert_int_eq(do_revoke(world, 0, "b"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "c", 2, "lease/*"), OUTCOME_APPLIED);
    world_bundle(world, 2)->body.nonce = nonce;
    world_event(world, EVENT_LeaseIssued, &issue);
    ck_assert_uint_eq(world_apply(world)->codes.data[0], OUTCOME_REPLAYED);
}
END_TEST

static enum outcome grant_actors(struct world *world, unsigned int actor, const char *id,
                                 unsigned int subject, uint64_t actors_max)
{
    union event_payload payload = {.CapabilityGranted = {.capability_id = text(id),
                                                         .subject = actor_key(subject),
                                                         .actors_max = actors_max}};
    add_rights(&payload.CapabilityGranted.rights, "*/*");
    return world_do(world, actor, EVENT_CapabilityGranted, &payload);
}

START_TEST(a_share_of_actors_counts_all_below)
{
    struct world *world = world_new();
    ck_assert_int_eq(grant_actors(world, 0, "team", 2, 2), OUTCOME_APPLIED);
    ck_assert_int_eq(grant_actors(world, 2, "a", 3, 0), OUTCOME_APPLIED);
    ck_assert_int_eq(grant_actors(world, 3, "aa", 4, 0), OUTCOME_APPLIED);
    ck_assert_uint_eq(view(world, "team").n_actors, 2);

    ck_assert_int_eq(grant_actors(world, 4, "aaa", 5, 0), OUTCOME_ACTOR_SHARE_FULL);
    ck_assert_int_eq(DELEGATE(world, 2, "team", "b", 3, "lease/*"), OUTCOME_ACTOR_SHARE_FULL);
    ck_assert_int_eq(do_revoke(world, 2, "aa"), OUTCOME_APPLIED);
    ck_assert_int_eq(DELEGATE(world, 2, "team", "b", 3, "lease/*"), OUTCOME_APPLIED);
    /* Another capability of the granter has room. */
    ck_assert_int_eq(grant_actors(world, 0, "more", 2, 0), OUTCOME_APPLIED);
    ck_assert_int_eq(grant_actors(world, 2, "c", 3, 0), OUTCOME_APPLIED);
    ck_assert_uint_eq(view(world, "more").n_actors, 1);
}
END_TEST

START_TEST(an_ended_tree_gives_its_actors_back_at_once)
{
    struct world *world = world_new();
    ck_assert_int_eq(grant_actors(world, 0, "team", 2, 3), OUTCOME_APPLIED);
    ck_assert_int_eq(grant_actors(world, 2, "a", 3, 0), OUTCOME_APPLIED);
    ck_assert_int_eq(grant_actors(world, 3, "aa", 4, 0), OUTCOME_APPLIED);
    ck_assert_int_eq(grant_actors(world, 3, "ab", 5, 0), OUTCOME_APPLIED);
    uint32_t before = view(world, "root-a").n_actors;

    ck_assert_int_eq(do_revoke(world, 2, "a"), OUTCOME_APPLIED);
    ck_assert_uint_eq(view(world, "root-a").n_actors, before - 3);
    ck_assert_uint_eq(view(world, "team").n_actors, 0);
    (void)world_apply(world); /* those below are marked, and count no second time */
    ck_assert_uint_eq(view(world, "team").n_actors, 0);
    ck_assert_uint_eq(authority_count(world->authority).actors, 3);
}
END_TEST

static bool names_full_share(const struct world *world, enum event_type type, const char *id)
{
    const struct authority_question question = {.space = text("kernel"),
                                                .actor = actor_key(2),
                                                .type = type,
                                                .resource = text("x"),
                                                .time_ms = world->time_ms};
    struct capability_view share;

    return authority_find_full_share(world->authority, &question, &share) &&
           span_eq(share.id, text(id));
}

START_TEST(a_delegate_that_filled_its_share_is_in_nobodys_way)
{
    struct world *world = world_with((struct authority_limits){.leases = 8, .actors = 12});
    union event_payload team = {.CapabilityGranted = {.capability_id = text("team"),
                                                      .subject = actor_key(2),
                                                      .leases_max = 2,
                                                      .actors_max = 2}};
    add_rights(&team.CapabilityGranted.rights, "*/*");
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &team), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 2, "a", 3, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 2, "b", 4, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 2, "r1", 100000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 3, "r2", 100000), OUTCOME_APPLIED);

    ck_assert_int_eq(do_issue(world, 2, "r3", 1000), OUTCOME_LEASE_SHARE_FULL);
    ck_assert(names_full_share(world, EVENT_LeaseIssued, "team"));
    ck_assert_int_eq(do_grant(world, 2, "c", 5, "lease/*"), OUTCOME_ACTOR_SHARE_FULL);
    ck_assert(names_full_share(world, EVENT_CapabilityGranted, "team"));

    ck_assert_int_eq(do_issue(world, 0, "own", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "other", 6, "lease/*"), OUTCOME_APPLIED);
    union event_payload rotated = {
        .KeyRotated = {.new_key = actor_key(7), .possession = {{1}}}}; /* checked on arrival */
    ck_assert_int_eq(world_do(world, 1, EVENT_KeyRotated, &rotated), OUTCOME_APPLIED);

    union event_payload revoked = {
        .CapabilityRevoked = {.capability_id = text("team"), .release_leases = 1}};
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityRevoked, &revoked), OUTCOME_APPLIED);
    ck_assert_uint_eq(view(world, "root-a").n_leases, 1);
    (void)world_apply(world);
    ck_assert_uint_eq(authority_count(world->authority).leases, 1);
    ck_assert_uint_eq(authority_count(world->authority).actors, 3);
    ck_assert(!names_full_share(world, EVENT_LeaseIssued, "team"));
}
END_TEST

START_TEST(all_delegates_together_give_a_key_256_capabilities)
{
    struct world *world = world_new();

    /* A delegate's own capability is not among those that it has given. */
    for (unsigned int actor = 2; actor <= 10; actor++) {
        ck_assert_int_eq(do_grant(world, 0, (char[]){(char)('a' + actor), 0}, actor, "*/*"),
                         OUTCOME_APPLIED);
        ck_assert_uint_eq(grant_many(world, actor, 2), actor < 10 ? 32 : 0);
    }
}
END_TEST

UNIT_MAIN("actor", nullptr, worlds_end, {
    tcase_add_test(tc, each_giver_has_places_of_its_own);
    tcase_add_test(tc, an_actor_goes_with_its_last_capability);
    tcase_add_test(tc, a_share_of_actors_counts_all_below);
    tcase_add_test(tc, an_ended_tree_gives_its_actors_back_at_once);
    tcase_add_test(tc, a_delegate_that_filled_its_share_is_in_nobodys_way);
    tcase_add_test(tc, all_delegates_together_give_a_key_256_capabilities);
})
