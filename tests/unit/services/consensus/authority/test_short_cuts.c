/* The filters, hints and indexes that change no result do save the work that they are there for. */
#include "tests/support/unit.h"

#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/apply/lease_ahead.h"
#include "services/consensus/authority/apply/lease_prefetch.h"
#include "services/consensus/authority/lookup/payer.h"
#include "services/consensus/authority/lookup/share.h"
#include "tests/support/crowd_world.h"
#include "tests/support/queue_rig.h"
#include "tests/support/type_rig.h"

static uint32_t slot_of(const struct world *world, const char *id)
{
    return capability_find(world->authority, KERNEL_SPACE, text(id));
}

static bool passes(const char *held, const char *wanted)
{
    const struct slot_seed seed = {{1}};
    static struct right_hashes hashes; /* it keeps what a former capability has left */
    struct rights_filter filter;

    right_hashes_init(&hashes, &seed, text(held));
    rights_filter_init(&filter, &seed, text(wanted));
    return rights_filter_passes(&filter, &hashes);
}

START_TEST(the_filter_rules_out_capabilities_that_lack_a_right)
{
    char many[RIGHTS_BYTES_MAX] = "a/b";

    ck_assert(passes("a/*", "a/b") && passes("*/b", "a/b") && passes("*/*", "a/b"));
    ck_assert(passes("a/b c/d", "c/d a/b"));
    ck_assert(!passes("a/b", "c/d") && !passes("a/b", "a/b c/d"));
    ck_assert(!passes("a/*", "c/b") && !passes("*/b", "a/d"));
    for (unsigned int i = 0; i < EVENT_LIST_MAX; i++) {
        ck_assert(!passes(many, "c/d"));
        (void)snprintf(many + strlen(many), sizeof(many) - strlen(many), " a/b%u", i);
    }
    ck_assert(passes(many, "c/d")); /* there is no room for its hashes, so the text decides */
}
END_TEST

START_TEST(lease_events_get_their_keys_ahead_of_their_turn)
{
    struct world *world = world_new();
    const struct bundle_view *bundle = world_bundle(world, 0);
    const struct act act = {.authority = (struct authority *)(uintptr_t)world->authority,
                            .bundle = &bundle->id};
    const union event_payload issue = issue_of("a", "h", 1000);
    static struct admit_event events[4];
    struct lease_hint hints[4] = {{.space = 0}};

    world_event(world, EVENT_LeaseIssued, &issue);
    world_event(world, EVENT_LeaseRenewed,
                &(union event_payload){.LeaseRenewed = {text("b"), bundle->id, 1000}});
    add_about(world, EVENT_LeaseReleased, "c", &bundle->id);
    add_registration(world, "d", canonical(ORDER), bundle->id);
    for (uint32_t i = 0; i < 4; i++)
        admit_read(world->events[i], &events[i]);
    lease_ahead_prepare(&act, events, 4, hints);
    for (uint32_t i = 0; i < 3; i++) {
        const struct hash key = lease_key(world->authority, KERNEL_SPACE, span_of(&"abc"[i], 1));
        const struct hash id = i == 0 ? lease_id(&bundle->id, 0) : (struct hash){{0}};

        ck_assert(hash_eq(&hints[i].key, &key) && hash_eq(&hints[i].id, &id));
    }
    ck_assert_uint_eq(hints[3].resource.size, 0);
}
END_TEST

START_TEST(leases_can_be_prefetched_from_any_event_of_the_largest_bundle)
{
    struct world *world = world_with((struct authority_limits){.leases = 60});
    struct lease_view lease;

    ck_assert_uint_eq(crowd_add(world, 0, EVENT_LeaseIssued, 0, BUNDLE_EVENTS_MAX), 40);
    for (uint32_t i = 0; i < BUNDLE_EVENTS_MAX; i++) {
        authority_prefetch_leases(world->authority, world->bundles, i);
        /* An event's own lease is found without reading the event. */
        ck_assert_int_eq(
            authority_find_lease_at(world->authority, world->bundles, i, text(""), &lease), i < 40);
    }
}
END_TEST

START_TEST(a_search_remembers_the_ancestor_whose_share_was_full)
{
    struct world *world = world_new();
    union event_payload team = {.CapabilityGranted = {.capability_id = text("team"),
                                                      .subject = actor_key(2),
                                                      .leases_max = 1,
                                                      .actors_max = 2}};

    add_rights(&team.CapabilityGranted.rights, "*/*");
    EXPECT(world_do(world, 0, EVENT_CapabilityGranted, &team), APPLIED);
    EXPECT(do_grant(world, 2, "member", 3, "*/*"), APPLIED);
    const uint32_t member = slot_of(world, "member");

    for (unsigned int round = 0; round < 2; round++) {
        ck_assert(!share_is_still_full(world->authority, member));
        ck_assert(!share_is_still_full_of_actors(world->authority, member, true));
        EXPECT(do_issue(world, 3, "a", 1000), APPLIED);
        EXPECT(do_grant(world, 3, "a", 4, "*/*"), APPLIED);
        EXPECT(EDIT(world, 3, put_of("a", 1)), APPLIED);
        ck_assert_int_eq(share_is_still_full(world->authority, member), round);
        ck_assert_int_eq(share_is_still_full_of_actors(world->authority, member, true), round);
        ck_assert_uint_eq(world->authority->search_hints[member].of_objects,
                          round * (slot_of(world, "team") + 1));
        EXPECT(do_issue(world, 3, "b", 1000), LEASE_SHARE_FULL);
        EXPECT(do_grant(world, 3, "b", 5, "*/*"), ACTOR_SHARE_FULL);
        EXPECT(EDIT(world, 3, put_of("b", SMALL_VALUE_MAX)), OBJECT_SHARE_FULL);
        EXPECT(do_release(world, 3, "a"), APPLIED);
        EXPECT(do_revoke(world, 3, "a"), APPLIED);
    }
}
END_TEST

static uint32_t n_tested;

static bool is_in_set(const struct authority *, uint32_t slot, const void *set)
{
    n_tested++;
    return (*(const uint32_t *)set >> slot & 1) != 0;
}

/* After a rotation, the oldest capability is in the middle of its key's list. */
START_TEST(the_oldest_fitting_capability_pays_and_is_found_early)
{
    struct world *world = world_new();
    const union event_payload rotation = {
        .KeyRotated = {.new_key = actor_key(3), .possession = {{1}}}};

    for (uint32_t i = 0; i < 6; i++) {
        if (i == 3)
            EXPECT(world_do(world, 2, EVENT_KeyRotated, &rotation), APPLIED);
        EXPECT(do_grant(world, 0, crowd_name(i).text, 2 + i / 3, "*/*"), APPLIED);
    }
    const uint32_t oldest = slot_of(world, "crowd/0"), first = slot_of(world, "crowd/5");

    for (uint32_t fitting = 1; fitting < 64; fitting++) {
        const uint32_t set = fitting << oldest, n_older = (uint32_t)__builtin_ctz(fitting);

        n_tested = 0;
        ck_assert_uint_eq(payer_choose(world->authority, first, is_in_set, &set), oldest + n_older);
        ck_assert_uint_eq(n_tested, n_older + 1);
    }
}
END_TEST

static uint32_t n_reported;

static void note_progress(void *, uint64_t height, uint32_t n_events)
{
    ck_assert(height == 1 && n_events > n_reported);
    n_reported = n_events;
}

START_TEST(a_block_is_executed_in_parts_and_reports_its_progress)
{
    struct world *world = world_new();
    const struct wire_header header = {.rules_version = rules_known, .height = 1, .time_ms = 1};
    const union event_payload issue = issue_of("a", "h", 1000);

    for (uint32_t i = 0; i < 3 * LEASE_AHEAD_MAX; i++) {
        if (i % LEASE_AHEAD_MAX == 0)
            (void)world_bundle(world, 0);
        world_event(world, EVENT_LeaseIssued, &issue);
    }
    execution_observe(world->execution, (struct execution_observer){note_progress, nullptr});
    execution_begin(world->execution, &header, world->bundles, world->n_bundles);
    for (uint32_t before = 0; execution_go_on(world->execution, LEASE_AHEAD_MAX) == nullptr;
         before = n_reported)
        ck_assert_uint_le(n_reported, before + LEASE_AHEAD_MAX);
    ck_assert_uint_eq(n_reported, 3 * LEASE_AHEAD_MAX);
}
END_TEST

UNIT_MAIN("short_cuts", nullptr, worlds_end, {
    tcase_add_test(tc, the_filter_rules_out_capabilities_that_lack_a_right);
    tcase_add_test(tc, lease_events_get_their_keys_ahead_of_their_turn);
    tcase_add_test(tc, leases_can_be_prefetched_from_any_event_of_the_largest_bundle);
    tcase_add_test(tc, a_search_remembers_the_ancestor_whose_share_was_full);
    tcase_add_test(tc, the_oldest_fitting_capability_pays_and_is_found_early);
    tcase_add_test(tc, a_block_is_executed_in_parts_and_reports_its_progress);
})
