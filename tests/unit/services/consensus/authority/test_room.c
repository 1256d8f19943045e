/* What one can take from the others: neither a delegate nor a root gets all the room. */
#include "tests/support/authority_world.h"
#include "tests/support/unit.h"

#define GRANT(world, actor, id, subject)                                                           \
    ck_assert_int_eq(do_grant((world), (actor), (id), (subject), "*/*"), OUTCOME_APPLIED)

static enum outcome revoke_with_leases(struct world *world, unsigned int actor, const char *id)
{
    union event_payload payload = {
        .CapabilityRevoked = {.capability_id = text(id), .release_leases = 1}};
    return world_do(world, actor, EVENT_CapabilityRevoked, &payload);
}

/* Issues leases until one is refused; says how many there are. */
static uint32_t take_leases(struct world *world, unsigned int actor, enum outcome *ret_refusal)
{
    for (uint32_t n = 0;; n++) {
        char resource[32];
        (void)snprintf(resource, sizeof(resource), "of-%u/%u", actor, n);
        enum outcome outcome = do_issue(world, actor, resource, 1000000);
        if (outcome != OUTCOME_APPLIED) {
            *ret_refusal = outcome;
            return n;
        }
    }
}

static uint32_t tenant_of(const struct world *world, unsigned int actor)
{
    const struct key key = actor_key(actor);

    return authority_branch_of(world->authority, &key);
}

/* Of 60 leases 30 belong to the three roots, 10 to each, so that root-a may take 40. */
START_TEST(a_delegate_leaves_leases_to_its_root_and_that_to_the_others)
{
    struct world *world = world_with((struct authority_limits){.leases = 60});
    enum outcome refusal;
    GRANT(world, 0, "first", 2);
    GRANT(world, 0, "second", 3);
    GRANT(world, 2, "below", 4);

    ck_assert_uint_eq(take_leases(world, 4, &refusal), 20);
    ck_assert_int_eq(refusal, OUTCOME_LEASE_SHARE_FULL);
    ck_assert_uint_eq(take_leases(world, 2, &refusal), 0);
    ck_assert_uint_eq(take_leases(world, 3, &refusal), 10);
    ck_assert_uint_eq(take_leases(world, 0, &refusal), 10);
    ck_assert_int_eq(refusal, OUTCOME_LEASE_SHARE_FULL);
    ck_assert_uint_eq(take_leases(world, 1, &refusal), 10);

    ck_assert_int_eq(revoke_with_leases(world, 0, "first"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_issue(world, 0, "again", 1000), OUTCOME_APPLIED);
}
END_TEST

/* Grants to new actors until one is refused; says how many were applied. */
static uint32_t take_places(struct world *world, unsigned int actor, unsigned int subject,
                            enum outcome *ret_refusal)
{
    for (uint32_t n = 0;; n++) {
        char id[32];
        (void)snprintf(id, sizeof(id), "of-%u/%u", actor, n);
        enum outcome outcome = do_grant(world, actor, id, subject + n, "lease/*");
        if (outcome != OUTCOME_APPLIED) {
            *ret_refusal = outcome;
            return n;
        }
    }
}

START_TEST(a_delegate_leaves_places_for_capabilities_and_actors)
{
    const struct authority_limits few[] = {{.capabilities = 60}, {.actors = 60}};
    struct world *world = world_with(few[_i]);
    enum outcome refusal;
    GRANT(world, 0, "first", 2);

    uint32_t n = take_places(world, 2, 10, &refusal);
    ck_assert_int_eq(refusal, OUTCOME_ACTOR_SHARE_FULL);
    ck_assert_uint_ge(n, 15);
    ck_assert_uint_le(n, 20);
    ck_assert_uint_ge(take_places(world, 0, 100, &refusal), 15);
    ck_assert_int_eq(refusal, OUTCOME_ACTOR_SHARE_FULL);
    ck_assert_uint_ge(take_places(world, 1, 150, &refusal), 10);
    ck_assert_int_eq(do_revoke(world, 0, "first"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "again", 200, "lease/*"), OUTCOME_APPLIED);
}
END_TEST

/* Execution does not look at the proof. */
static enum outcome replace_key(struct world *world, unsigned int actor, unsigned int old,
                                unsigned int new)
{
    union event_payload payload = {
        .KeyRotated = {.new_key = actor_key(new), .possession = {{1}}, .old_key = actor_key(old)}};
    return world_do(world, actor, EVENT_KeyRotated, &payload);
}

/* Six helpers give something to the same keys, and then each moves its gifts to new keys. */
START_TEST(replacing_keys_makes_no_more_actors_than_were_counted)
{
    struct world *world = world_with((struct authority_limits){.actors = 60});
    unsigned int fresh = 100;
    char id[32];
    GRANT(world, 0, "team", 2);
    for (unsigned int helper = 3; helper < 9; helper++) {
        (void)snprintf(id, sizeof(id), "helper/%u", helper);
        GRANT(world, 2, id, helper);
    }

    for (unsigned int i = 0; i < 60; i++) {
        (void)snprintf(id, sizeof(id), "gift/%u", i);
        (void)do_grant(world, 3 + i / 10, id, 10 + i % 10, "lease/*");
    }
    for (unsigned int i = 10; i < 60; i++)
        ck_assert_int_ne(replace_key(world, 3 + i / 10, 10 + i % 10, fresh++), OUTCOME_STATE_FULL);
    ck_assert_uint_le(authority_count(world->authority).actors, 30);
    GRANT(world, 0, "good", 200);
    ck_assert_int_eq(replace_key(world, 0, 200, 201), OUTCOME_APPLIED);
}
END_TEST

/* Each of them has to be kept for its lease. */
START_TEST(ended_capabilities_with_leases_count_for_those_above)
{
    struct world *world = world_with((struct authority_limits){.capabilities = 60});
    enum outcome outcome = OUTCOME_APPLIED;
    uint32_t n = 0;
    GRANT(world, 0, "team", 2);

    for (; n < 60 && outcome == OUTCOME_APPLIED; n++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "n/%u", n);
        outcome = do_grant(world, 2, name, 3, "lease/*");
        if (outcome != OUTCOME_APPLIED)
            break;
        ck_assert_int_eq(do_issue(world, 3, name, 1000000), OUTCOME_APPLIED);
        ck_assert_int_eq(do_revoke(world, 2, name), OUTCOME_APPLIED);
    }
    ck_assert_int_eq(outcome, OUTCOME_ACTOR_SHARE_FULL);
    ck_assert_uint_le(n, 20);
    GRANT(world, 0, "other", 4);

    ck_assert_int_eq(do_release(world, 2, "n/0"), OUTCOME_APPLIED);
    GRANT(world, 2, "n/0", 3);
    ck_assert_int_eq(revoke_with_leases(world, 0, "team"), OUTCOME_APPLIED);
    (void)world_apply(world);
    GRANT(world, 0, "team", 2);
    GRANT(world, 2, "n/1", 3);
}
END_TEST

static void add_leases(struct world *world, uint32_t round)
{
    (void)world_bundle(world, 2);
    for (uint32_t i = 0; i < 20; i++) {
        char resource[32];
        (void)snprintf(resource, sizeof(resource), "%u/%u", round, i);
        union event_payload payload = issue_of(resource, "h", 1000000);
        world_event(world, EVENT_LeaseIssued, &payload);
    }
}

/* Released leases keep their slots for a while; in one block that may be more than there are. */
START_TEST(who_makes_and_releases_leases_keeps_nobody_out)
{
    struct world *world = world_with((struct authority_limits){.leases = 60});
    const union event_payload revocation = {
        .CapabilityRevoked = {.capability_id = text("team"), .release_leases = 1}};
    union event_payload grant = {
        .CapabilityGranted = {.capability_id = text("t0"), .subject = actor_key(2)}};
    union event_payload issue = issue_of("mine", "h", 1000);
    char id[8] = "team";
    add_rights(&grant.CapabilityGranted.rights, "*/*");

    for (uint32_t round = 0; round < 12; round++) {
        union event_payload end = revocation;
        (void)snprintf(id, sizeof(id), "t%u", round);
        grant.CapabilityGranted.capability_id = end.CapabilityRevoked.capability_id = text(id);
        (void)world_bundle(world, 0);
        world_event(world, EVENT_CapabilityGranted, &grant);
        add_leases(world, round);
        (void)world_bundle(world, 0);
        world_event(world, EVENT_CapabilityRevoked, &end);
    }
    (void)world_bundle(world, 0);
    world_event(world, EVENT_LeaseIssued, &issue);
    const struct executed *executed = world_apply(world);
    ck_assert_uint_eq(executed->codes.data[executed->codes.size - 1], OUTCOME_APPLIED);
}
END_TEST

/* In the block being put together: actor 2 gets a capability, takes `n` leases, and loses all. */
static void add_released_leases(struct world *world, uint32_t round, uint32_t n)
{
    char id[16], resource[32];
    (void)snprintf(id, sizeof(id), "t%u", round);
    union event_payload grant = {
        .CapabilityGranted = {.capability_id = text(id), .subject = actor_key(2), .leases_max = n}};
    const union event_payload end = {
        .CapabilityRevoked = {.capability_id = text(id), .release_leases = 1}};

    add_rights(&grant.CapabilityGranted.rights, "lease/*");
    (void)world_bundle(world, 0);
    world_event(world, EVENT_CapabilityGranted, &grant);
    (void)world_bundle(world, 2);
    for (uint32_t i = 0; i < n; i++) {
        (void)snprintf(resource, sizeof(resource), "%u/%u", round, i);
        union event_payload payload = issue_of(resource, "h", 1000000);
        world_event(world, EVENT_LeaseIssued, &payload);
    }
    (void)world_bundle(world, 0);
    world_event(world, EVENT_CapabilityRevoked, &end);
}

/* Clusters with the first rules must execute as they always did. */
START_TEST(released_leases_do_not_pile_up)
{
    struct world *world = world_new();
    uint32_t most = 0;
    world->rules = (uint64_t)_i;

    for (uint32_t block = 0; block < 6; block++) {
        for (uint32_t i = 0; i < 8; i++)
            add_released_leases(world, 8 * block + i, 999);
        ck_assert_uint_eq(world_apply(world)->n_rejected, 0);
        uint32_t n = authority_count(world->authority).leases;
        most = n > most ? n : most;
    }
    ck_assert_msg(world->rules < RULES_PROMPT_CLEANUP ? most > 40000 : most < 4000, "%u", most);
}
END_TEST

/* Actor 2 takes a session and three leases with it, and ends the session. Returns the refusals. */
static uint32_t live_a_session(struct world *world, uint32_t round)
{
    uint32_t n_refused = do_issue(world, 2, "session", 1000) != OUTCOME_APPLIED;

    for (uint32_t i = 0; i < 3; i++) {
        char resource[32];
        (void)snprintf(resource, sizeof(resource), "%u/%u", round, i);
        union event_payload payload = issue_of(resource, "h", 1000000);
        payload.LeaseIssued.session = grant_of(world, "session");
        n_refused += world_do(world, 2, EVENT_LeaseIssued, &payload) != OUTCOME_APPLIED;
    }
    if (round % 2 == 0)
        ck_assert_int_eq(do_release(world, 2, "session"), OUTCOME_APPLIED);
    else
        world->time_ms += 1000;
    return n_refused;
}

/* The new rules also find what the old ones have left. */
START_TEST(the_next_session_has_the_room_of_the_last)
{
    struct world *world = world_new();
    union event_payload grant = {.CapabilityGranted = {.capability_id = text("c"),
                                                       .subject = actor_key(2),
                                                       .leases_max = 4}};
    uint32_t round = 0, n_refused = 0;
    add_rights(&grant.CapabilityGranted.rights, "lease/*");
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &grant), OUTCOME_APPLIED);

    for (world->rules = 1; n_refused == 0; round++) {
        ck_assert_uint_lt(round, 10);
        n_refused = live_a_session(world, round);
    }
    for (world->rules = RULES_PROMPT_CLEANUP; round < 20; round++)
        ck_assert_uint_eq(live_a_session(world, round), 0);
}
END_TEST

static void grant_under(struct world *world, unsigned int actor, const char *prefix)
{
    union event_payload grant = {.CapabilityGranted = {.capability_id = text(prefix),
                                                       .subject = actor_key(2),
                                                       .resource_prefix = text(prefix),
                                                       .leases_max = 1}};
    add_rights(&grant.CapabilityGranted.rights, "lease/*");
    ck_assert_int_eq(world_do(world, actor, EVENT_CapabilityGranted, &grant), OUTCOME_APPLIED);
}

static uint32_t scope_of(const struct world *world, const char *resource)
{
    const struct authority_question question = {.space = text("kernel"),
                                                .actor = actor_key(2),
                                                .type = EVENT_LeaseIssued,
                                                .resource = text(resource)};
    uint32_t bytes;

    return authority_find_scope(world->authority, &question, &bytes) ? bytes : UINT32_MAX;
}

START_TEST(a_gift_from_below_changes_neither_scope_nor_branch_until_it_pays)
{
    struct world *world = world_new();
    const struct key receiver = actor_key(2), giver = actor_key(3);
    GRANT(world, 0, "giver", 3);
    grant_under(world, 3, "t/m/");
    uint32_t givers = authority_branch_of(world->authority, &giver);
    ck_assert_uint_eq(authority_branch_of(world->authority, &receiver), givers);

    grant_under(world, 0, "t/");
    ck_assert_uint_ne(authority_branch_of(world->authority, &receiver), givers);
    ck_assert_uint_eq(scope_of(world, "t/m/job"), strlen("t/"));
    ck_assert_uint_eq(scope_of(world, "other"), UINT32_MAX);
    ck_assert_int_eq(do_issue(world, 2, "t/a", 1000), OUTCOME_APPLIED);
    ck_assert_uint_eq(scope_of(world, "t/m/job"), strlen("t/m/"));
    ck_assert_uint_eq(scope_of(world, "t/b"), strlen("t/"));
}
END_TEST

START_TEST(a_gift_in_another_namespace_does_not_change_the_tenant)
{
    struct world *world = world_new();
    union event_payload grant = {
        .CapabilityGranted = {.capability_id = text("own"), .subject = actor_key(2)}};
    add_rights(&grant.CapabilityGranted.rights, "*/*");
    ck_assert_int_eq(world_do_in(world, "payments", 0, EVENT_CapabilityGranted, &grant),
                     OUTCOME_APPLIED);
    GRANT(world, 0, "giver", 3);
    GRANT(world, 3, "gift", 2);

    ck_assert_uint_ne(tenant_of(world, 2), tenant_of(world, 3));
}
END_TEST

START_TEST(a_delegate_with_two_capabilities_is_one_tenant)
{
    struct world *world = world_new();
    GRANT(world, 0, "first", 2);
    GRANT(world, 0, "second", 2);
    ck_assert_int_eq(do_delegate(world, (struct delegation){2, "second", "below", 3, "*/*"}),
                     OUTCOME_APPLIED);

    ck_assert_uint_eq(tenant_of(world, 3), tenant_of(world, 2));
    ck_assert_uint_ne(tenant_of(world, 3), tenant_of(world, 0));
}
END_TEST

UNIT_MAIN("room", nullptr, worlds_end, {
    tcase_add_test(tc, a_delegate_leaves_leases_to_its_root_and_that_to_the_others);
    tcase_add_loop_test(tc, a_delegate_leaves_places_for_capabilities_and_actors, 0, 2);
    tcase_add_test(tc, replacing_keys_makes_no_more_actors_than_were_counted);
    tcase_add_test(tc, ended_capabilities_with_leases_count_for_those_above);
    tcase_add_test(tc, who_makes_and_releases_leases_keeps_nobody_out);
    tcase_add_loop_test(tc, released_leases_do_not_pile_up, 1, RULES_PROMPT_CLEANUP + 1);
    tcase_add_test(tc, the_next_session_has_the_room_of_the_last);
    tcase_add_test(tc, a_gift_from_below_changes_neither_scope_nor_branch_until_it_pays);
    tcase_add_test(tc, a_gift_in_another_namespace_does_not_change_the_tenant);
    tcase_add_test(tc, a_delegate_with_two_capabilities_is_one_tenant);
})
