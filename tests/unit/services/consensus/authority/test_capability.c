#include "tests/support/authority_world.h"
#include "tests/support/unit.h"

static bool may(struct world *world, unsigned int actor, enum event_type type, const char *resource)
{
    const struct authority_question question = {
        .space = text("kernel"),
        .actor = actor_key(actor),
        .type = type,
        .resource = text(resource),
        .time_ms = world->time_ms,
    };
    return authority_may(world->authority, &question);
}

static enum outcome delegate_part(struct world *world,
                                  const struct payload_CapabilityDelegated *part)
{
    union event_payload payload = {.CapabilityDelegated = *part};
    if (payload.CapabilityDelegated.rights.n == 0)
        add_rights(&payload.CapabilityDelegated.rights, "lease/issue");
    return world_do(world, 2, EVENT_CapabilityDelegated, &payload);
}

START_TEST(a_grant_makes_an_actor_with_exactly_its_rights)
{
    struct world *world = world_new();

    ck_assert_int_eq(do_issue(world, 2, "r", 1000), OUTCOME_UNKNOWN_ACTOR);
    ck_assert_int_eq(do_grant(world, 0, "c", 2, "lease/issue"), OUTCOME_APPLIED);
    world->nonces[2] = 0; /* what was refused takes no effect later */
    ck_assert_int_eq(do_issue(world, 2, "r", 1000), OUTCOME_REPLAYED);
    ck_assert_int_eq(do_issue(world, 2, "r", 1000), OUTCOME_APPLIED);
    ck_assert_int_eq(do_renew(world, 2, "r", 1000), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(do_grant(world, 2, "d", 3, "lease/issue"), OUTCOME_NO_RIGHT);
    ck_assert(may(world, 2, EVENT_LeaseIssued, "x"));
    ck_assert(!may(world, 2, EVENT_LeaseReleased, "x"));
}
END_TEST

START_TEST(an_id_is_taken_while_its_capability_lives)
{
    struct world *world = world_new();

    ck_assert_int_eq(do_grant(world, 0, "c", 2, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "c", 3, "lease/*"), OUTCOME_CAPABILITY_EXISTS);
    ck_assert_int_eq(do_revoke(world, 0, "c"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "c", 3, "lease/*"), OUTCOME_APPLIED);
}
END_TEST

static const struct row {
    const char *label;
    const char *rights;
    uint64_t lifetime_ms; /* 0: not given */
    const char *prefix;
    enum outcome want;
} rows[] = {
    {"the same", "lease/*", 1000, "db/", OUTCOME_APPLIED},
    {"less of each", "lease/issue", 500, "db/primary", OUTCOME_APPLIED},
    {"inherited expiry and prefix", "lease/issue", 0, "", OUTCOME_APPLIED},
    {"another verb", "work/open", 500, "db/", OUTCOME_CAPABILITY_NOT_SUBSET},
    {"all", "*/*", 500, "db/", OUTCOME_CAPABILITY_NOT_SUBSET},
    {"a longer life", "lease/issue", 1001, "db/", OUTCOME_CAPABILITY_NOT_SUBSET},
    {"a shorter prefix", "lease/issue", 500, "db", OUTCOME_CAPABILITY_NOT_SUBSET},
    {"another prefix", "lease/issue", 500, "dc/", OUTCOME_CAPABILITY_NOT_SUBSET},
    {"a type still to come", "cargo/load", 500, "db/", OUTCOME_CAPABILITY_NOT_SUBSET},
    {"no name", "Lease/issue", 500, "db/", OUTCOME_BAD_PAYLOAD},
    {"no slash", "lease", 500, "db/", OUTCOME_BAD_PAYLOAD},
};

START_TEST(a_delegation_is_a_subset)
{
    const struct row *row = &rows[_i];
    struct world *world = world_new();
    union event_payload payload = {.CapabilityGranted = {.capability_id = text("c"),
                                                         .subject = actor_key(2),
                                                         .expires_at_ms = world->time_ms + 1000,
                                                         .resource_prefix = text("db/")}};
    struct event_list *rights = &payload.CapabilityGranted.rights;
    rights->n = 2;
    rights->items[0] = text("lease/*");
    rights->items[1] = text("capability/delegate");
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &payload), OUTCOME_APPLIED);

    struct payload_CapabilityDelegated part = {.from = text("c"),
                                               .capability_id = text("d"),
                                               .subject = actor_key(3),
                                               .resource_prefix = text(row->prefix)};
    add_rights(&part.rights, row->rights);
    if (row->lifetime_ms != 0)
        part.expires_at_ms = world->time_ms + row->lifetime_ms;
    enum outcome got = delegate_part(world, &part);
    ck_assert_msg(got == row->want, "%s: got %s", row->label, outcome_name((uint8_t)got));

    struct capability_view view;
    bool exists = authority_find_capability(world->authority, text("kernel"), text("d"), &view);
    ck_assert_int_eq(exists, got == OUTCOME_APPLIED);
    if (exists) {
        ck_assert_uint_le(view.expires_at_ms, world->time_ms + 1000);
        ck_assert_uint_ge(view.resource_prefix.size, 3);
        ck_assert(may(world, 3, EVENT_LeaseIssued, "db/primary"));
        ck_assert(!may(world, 3, EVENT_LeaseIssued, "other"));
    }
}
END_TEST

START_TEST(only_the_owner_delegates_and_only_with_that_right)
{
    struct world *world = world_new();
    ck_assert_int_eq(do_grant(world, 0, "c", 2, "*/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "l", 2, "lease/*"), OUTCOME_APPLIED);

    ck_assert_int_eq(DELEGATE(world, 2, "none", "d", 3, "lease/*"), OUTCOME_CAPABILITY_NOT_FOUND);
    ck_assert_int_eq(DELEGATE(world, 1, "c", "d", 3, "lease/*"), OUTCOME_CAPABILITY_NOT_OWNER);
    ck_assert_int_eq(DELEGATE(world, 2, "l", "d", 3, "lease/*"), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(DELEGATE(world, 2, "c", "d", 3, "lease/*"), OUTCOME_APPLIED);
}
END_TEST

START_TEST(revoking_ends_everything_below)
{
    struct world *world = world_new();
    ck_assert_int_eq(do_grant(world, 0, "a", 2, "*/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(DELEGATE(world, 2, "a", "b", 3, "*/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(DELEGATE(world, 3, "b", "c", 4, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(DELEGATE(world, 3, "b", "d", 5, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "other", 6, "lease/*"), OUTCOME_APPLIED);

    ck_assert_int_eq(do_revoke(world, 1, "a"), OUTCOME_CAPABILITY_NOT_OWNER);
    ck_assert_int_eq(do_revoke(world, 2, "b"), OUTCOME_APPLIED); /* from above */
    ck_assert(may(world, 2, EVENT_LeaseIssued, "r"));
    ck_assert(may(world, 6, EVENT_LeaseIssued, "r"));
    for (unsigned int actor = 3; actor <= 5; actor++)
        ck_assert(!may(world, actor, EVENT_LeaseIssued, "r"));
    ck_assert_int_eq(do_issue(world, 4, "r", 1000), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(do_revoke(world, 0, "c"), OUTCOME_CAPABILITY_REVOKED);
    ck_assert_int_eq(DELEGATE(world, 2, "b", "e", 3, "lease/*"), OUTCOME_CAPABILITY_REVOKED);
}
END_TEST

START_TEST(roots_stay)
{
    struct world *world = world_new();

    ck_assert_int_eq(do_revoke(world, 0, "root-a"), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(do_revoke(world, 0, "root-b"), OUTCOME_CAPABILITY_NOT_OWNER);
    ck_assert(may(world, 0, EVENT_LeaseIssued, "r"));
}
END_TEST

START_TEST(a_time_to_live_counts_from_the_block)
{
    static const struct {
        uint64_t in_ms, ttl_ms, want_ms; /* from now */
    } ends[] = {{0, 100, 100}, {70, 100, 70}, {170, 100, 100}, {50, 0, 50}};
    struct world *world = world_new();
    uint64_t expires_at_ms = world->time_ms + ends[_i].in_ms;
    union event_payload payload = {
        .CapabilityGranted = {.capability_id = text("c"),
                              .subject = actor_key(2),
                              .expires_at_ms = ends[_i].in_ms != 0 ? expires_at_ms : 0,
                              .ttl_ms = ends[_i].ttl_ms}};
    struct capability_view view;

    add_rights(&payload.CapabilityGranted.rights, "*/*");
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &payload), OUTCOME_APPLIED);
    ck_assert(authority_find_capability(world->authority, text("kernel"), text("c"), &view));
    ck_assert_uint_eq(view.expires_at_ms, world->time_ms + ends[_i].want_ms);

    struct key key = actor_key(2);
    ck_assert(authority_holds_in(world->authority, &key, text("kernel"), view.expires_at_ms - 1));
    ck_assert(!authority_holds_in(world->authority, &key, text("kernel"), view.expires_at_ms));
    ck_assert(authority_holds_any(world->authority, &key, view.expires_at_ms - 1));
    ck_assert(!authority_holds_any(world->authority, &key, view.expires_at_ms));
}
END_TEST

START_TEST(expiry_ends_at_the_block_s_time)
{
    struct world *world = world_new();
    union event_payload payload = {.CapabilityGranted = {.capability_id = text("c"),
                                                         .subject = actor_key(2),
                                                         .expires_at_ms = world->time_ms + 100}};
    add_rights(&payload.CapabilityGranted.rights, "*/*");
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &payload), OUTCOME_APPLIED);
    ck_assert_int_eq(DELEGATE(world, 2, "c", "d", 3, "lease/*"), OUTCOME_APPLIED);

    world->time_ms += 99;
    ck_assert_int_eq(do_issue(world, 3, "a", 1000), OUTCOME_APPLIED);
    world->time_ms += 1;
    ck_assert_int_eq(do_issue(world, 3, "b", 1000), OUTCOME_NO_RIGHT);
    ck_assert_int_eq(do_revoke(world, 0, "c"), OUTCOME_CAPABILITY_EXPIRED);
    payload.CapabilityGranted.capability_id = text("late");
    ck_assert_int_eq(world_do(world, 0, EVENT_CapabilityGranted, &payload),
                     OUTCOME_CAPABILITY_EXPIRED);
}
END_TEST

START_TEST(the_chain_of_delegations_is_bounded)
{
    struct world *world = world_new();
    char from[16] = "root-a";
    char id[16];

    for (unsigned int depth = 1; depth <= DELEGATION_DEPTH_MAX; depth++) {
        (void)snprintf(id, sizeof(id), "d%u", depth);
        ck_assert_int_eq(DELEGATE(world, 0, from, id, 0, "*/*"), OUTCOME_APPLIED);
        memcpy(from, id, sizeof(from));
    }
    ck_assert_int_eq(DELEGATE(world, 0, from, "x", 0, "*/*"), OUTCOME_CAPABILITY_TOO_DEEP);
}
END_TEST

START_TEST(ended_ones_make_room_oldest_first)
{
    struct world *world = world_with((struct authority_limits){.capabilities = 5});

    ck_assert_int_eq(do_grant(world, 0, "a", 2, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "b", 2, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "c", 2, "lease/*"), OUTCOME_STATE_FULL);
    ck_assert_int_eq(do_revoke(world, 0, "b"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_revoke(world, 0, "a"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "c", 2, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_revoke(world, 0, "b"), OUTCOME_CAPABILITY_NOT_FOUND);
    ck_assert_int_eq(do_revoke(world, 0, "a"), OUTCOME_CAPABILITY_REVOKED);
    ck_assert_int_eq(do_grant(world, 0, "d", 2, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "e", 2, "lease/*"), OUTCOME_STATE_FULL);
}
END_TEST

START_TEST(actors_are_bounded)
{
    struct world *world = world_with((struct authority_limits){.actors = 3});

    ck_assert_int_eq(do_grant(world, 0, "a", 2, "lease/*"), OUTCOME_APPLIED);
    ck_assert_int_eq(do_grant(world, 0, "b", 3, "lease/*"), OUTCOME_STATE_FULL);
    /* It could be moved to a key of its own later. */
    ck_assert_int_eq(do_grant(world, 0, "b", 2, "lease/*"), OUTCOME_STATE_FULL);
}
END_TEST

UNIT_MAIN("capability", nullptr, worlds_end, {
    tcase_add_test(tc, a_grant_makes_an_actor_with_exactly_its_rights);
    tcase_add_test(tc, an_id_is_taken_while_its_capability_lives);
    tcase_add_loop_test(tc, a_delegation_is_a_subset, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, only_the_owner_delegates_and_only_with_that_right);
    tcase_add_test(tc, revoking_ends_everything_below);
    tcase_add_test(tc, roots_stay);
    tcase_add_loop_test(tc, a_time_to_live_counts_from_the_block, 0, 4);
    tcase_add_test(tc, expiry_ends_at_the_block_s_time);
    tcase_add_test(tc, the_chain_of_delegations_is_bounded);
    tcase_add_test(tc, ended_ones_make_room_oldest_first);
    tcase_add_test(tc, actors_are_bounded);
})
