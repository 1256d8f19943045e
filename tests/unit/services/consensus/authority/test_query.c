/* The queries with which a node explains outcomes, and permits reports. */
#include "services/consensus/authority/governance/observations.h"
#include "services/consensus/authority/query/fill.h"
#include "tests/support/queue_rig.h"
#include "tests/support/type_rig.h"

#define KERNEL text("kernel")
#define NOWHERE text("nowhere")

/* All rights below the prefix, which is also its id. */
static void grant(struct world *world, unsigned int actor, unsigned int subject, const char *prefix,
                  uint64_t leases_max)
{
    const union event_payload payload = {
        .CapabilityGranted = {.capability_id = text(prefix),
                              .subject = actor_key(subject),
                              .rights = {.n = 1, .items = {text("*/*")}},
                              .resource_prefix = text(prefix),
                              .leases_max = leases_max}};

    EXPECT(world_do(world, actor, EVENT_CapabilityGranted, &payload), APPLIED);
}

START_TEST(an_unknown_namespace_is_empty)
{
    struct world *world = world_new();
    const struct authority *state = world->authority;
    const struct authority_question question = {NOWHERE, actor_key(0), EVENT_LeaseIssued, text("a"),
                                                world->time_ms};

    ck_assert(authority_has_space(state, KERNEL) && !authority_has_space(state, NOWHERE));
    ck_assert(!authority_find_full_share(state, &question, nullptr));
    ck_assert(!authority_find_full_object_share(state, &question, nullptr));
    ck_assert(!authority_find_scope(state, &question, nullptr));
    ck_assert_uint_eq(authority_root_changes(state, NOWHERE), 0);
    ck_assert(!authority_key_name_at(state, NOWHERE, 0, nullptr));
    ck_assert_uint_eq(authority_count_versions(state, NOWHERE), 0);
    ck_assert_uint_eq(
        authority_list_places(state, &(struct queue_name){NOWHERE, text("a")}, nullptr, 0), 0);
    (void)world_apply(world);
    const struct bundle_view *bundle = world_bundle_in(world, 0, "nowhere");
    add_step(world, (struct step_wish){.name = "t.New", .object = "t/1"});
    ck_assert(!authority_explain(state, NOWHERE, world->events[0], OUTCOME_NO_RIGHT, door.note));
    EXPECT(authority_admit(state, bundle, world->height + 1).code, UNKNOWN_NAMESPACE);
}
END_TEST

START_TEST(each_namespace_lists_its_own_roots)
{
    static const struct {
        const char *space;
        uint32_t n_roots;
    } spaces[] = {{"kernel", 2}, {"payments", 1}, {"nowhere", 0}};
    const struct world *world = world_new();
    struct capability_view root;
    uint32_t cursor = 0, n = 0;

    for (; n < 4 && authority_next_root(world->authority, text(spaces[_i].space), &cursor, &root);
         n++)
        ck_assert(root.depth == 0 && span_eq(root.space, text(spaces[_i].space)));
    ck_assert_uint_eq(n, spaces[_i].n_roots);
}
END_TEST

START_TEST(an_event_has_a_schema_from_its_rules_on)
{
    struct world *world = world_new();

    for (world->rules = 1; world->rules <= rules_known; world->rules++) {
        (void)world_apply(world);
        const struct hash digest = authority_schema_of(world->authority, EVENT_KeyNamed);
        const struct hash of_none = authority_schema_of(world->authority, EVENT_NONE);
        ck_assert_int_eq(hash_is_zero(&digest), world->rules < 4);
        ck_assert(hash_is_zero(&of_none));
    }
}
END_TEST

START_TEST(an_event_leads_to_its_own_lease_or_the_one_in_its_way)
{
    struct world *world = world_new();
    const struct bundle_view *bundle = world_bundle(world, 0);
    const union event_payload first = issue_of("a", "first", 1000),
                              second = issue_of("a", "second", 1000);
    struct lease_view lease;

    world_event(world, EVENT_LeaseIssued, &first);
    world_event(world, EVENT_LeaseIssued, &second);
    add_about(world, EVENT_LeaseReleased, "b", &bundle->id);
    world_event(world, EVENT_CapabilityRevoked,
                &(union event_payload){.CapabilityRevoked = {.capability_id = text("a")}});
    world_raw(world, text("a"));
    (void)world_apply(world);
    for (uint32_t i = 0; i < 5; i++) {
        ck_assert_int_eq(
            authority_find_lease_at(world->authority, bundle, i, world->events[i], &lease), i < 2);
        ck_assert(i >= 2 || span_eq(lease.holder, text("first")));
    }
}
END_TEST

/* Its place among all versions, or -1. */
static int find_version(const struct world *world, const char *name, const char *definition)
{
    const struct version_choice choice = {KERNEL, text(name), digest_of(definition)};
    struct version_view version;

    return authority_find_version(world->authority, &choice, &version) ? (int)version.place : -1;
}

START_TEST(a_version_is_found_by_its_digest)
{
    struct world *world = world_new();
    const char *wider = ORDER_WITH(200, "", ""),
               *brief = "{'type':'t','steps':{'t.Put':{'to':'none'}}}";

    EXPECT(do_register(world, 0, "a/", ORDER), APPLIED);
    EXPECT(do_register(world, 0, "b/", ORDER), APPLIED);
    EXPECT(do_register(world, 0, "b/", wider), APPLIED);
    ck_assert_int_eq(find_version(world, "b/1", ORDER), 1);
    ck_assert_int_eq(find_version(world, "", wider), 2);
    ck_assert_int_eq(find_version(world, "a/1", wider), -1);
    ck_assert_int_eq(find_version(world, "c/", wider), -1);
    ck_assert_int_eq(find_version(world, "", brief), -1);

    EXPECT(do_register(world, 0, "c/", brief), APPLIED);
    EXPECT(DEFINE(world, "c/", "{'retired':true,'type':'t','steps':{'t.Put':{'to':'none'}}}",
                  .breaking = 0),
           APPLIED);
    ck_assert_int_eq(find_version(world, "c/", brief), 3);
    EXPECT(DEFINE(world, "c/", ORDER, .breaking = 0), APPLIED);
    ck_assert_int_eq(find_version(world, "c/", brief), 3);
}
END_TEST

START_TEST(a_note_is_about_the_outcome_that_the_event_got)
{
    struct world *world = world_new();
    const char *forked = "{'type':'t','states':{'a':{},'b':{}},'steps':{'t.New':{'to':['a','b']}}}";

    EXPECT(do_register(world, 0, "t/", forked), APPLIED);
    EXPECT(do_grant(world, 0, "leases", 2, "lease/*"), APPLIED);
    EXPECT(STEP(world, 2, "t.New", "t/1"), NO_RIGHT);
    ck_assert_str_eq(door.note, "the step needs the right object/write");
    EXPECT(STEP(world, 0, "t.New", "t/1"), STEP_WRONG_TARGET);
    ck_assert_str_eq(door.note, "t/1 does not exist; from there, the step leads to \"a\" or \"b\"");
    EXPECT(do_register(world, 0, "t/x", ORDER), SCHEMA_OVERLAPS);
    ck_assert(!authority_explain(world->authority, KERNEL, world->events[0], OUTCOME_SCHEMA_INVALID,
                                 door.note));
    ck_assert(!authority_explain(world->authority, KERNEL, text("no event"), OUTCOME_SCHEMA_INVALID,
                                 door.note));
}
END_TEST

START_TEST(a_full_share_of_objects_names_its_limit)
{
    struct world *world = world_with((struct authority_limits){.objects = 4096});
    struct authority_question question = {KERNEL, actor_key(2), EVENT_ObjectsChanged, text("a1"),
                                          world->time_ms};
    struct object_share_view share;
    char name[16] = "a";
    uint32_t n = 0;

    grant(world, 0, 2, "b", 1);
    grant(world, 0, 2, "a", 0);
    grant(world, 0, 2, "c", 1);
    ck_assert(!authority_find_full_object_share(world->authority, &question, &share));
    while (EDIT(world, 2, put_of(name, 1)) == OUTCOME_APPLIED)
        (void)snprintf(name, sizeof(name), "a%u", ++n);
    ck_assert(authority_find_full_object_share(world->authority, &question, &share));
    ck_assert(span_eq(share.id, text("a")) && share.limit == LIMIT_objects_max);
    ck_assert_uint_eq(share.used, n);
    question.actor = actor_key(9);
    ck_assert(!authority_find_full_object_share(world->authority, &question, &share));
}
END_TEST

static const struct {
    const char *space;
    unsigned int actor;
    const char *ids[2], *denied;
    uint64_t quota_mib;
} reports[] = {
    {"kernel", 0, {"a", "z"}, nullptr, 0},
    {"kernel", 2, {"a", "a1"}, nullptr, 8},
    {"kernel", 2, {"ab", "ab1"}, nullptr, 12},   /* the larger of two quotas, */
    {"kernel", 2, {"abc", "abc1"}, nullptr, 12}, /* whichever came first */
    {"kernel", 2, {"a", "b"}, nullptr, 4},       /* the smallest that an item needs */
    {"kernel", 2, {"b", "a"}, nullptr, 4},
    {"kernel", 3, {"b1", "b1"}, nullptr, 4}, /* its granter's */
    {"kernel", 3, {"b2", "b2"}, nullptr, 2},
    {"kernel", 2, {"a", "z"}, "z", 0},
    {"kernel", 9, {"a", "b"}, "a", 0},
    {"nowhere", 0, {"a", "b"}, "a", 0},
};

START_TEST(a_report_needs_a_right_for_each_item)
{
    struct world *world = world_new();
    uint8_t bytes[2][128];
    struct span items[2];
    const struct wire_signed_report report = {.actor = actor_key(reports[_i].actor),
                                              .space = text(reports[_i].space),
                                              .items = {.n = 2, .items = items}};

    grant(world, 0, 2, "a", 4);
    grant(world, 0, 2, "ab", 6);
    grant(world, 0, 2, "abc", 5);
    grant(world, 0, 2, "b", 2);
    grant(world, 2, 3, "b1", 0);
    grant(world, 2, 3, "b2", 1);
    for (size_t i = 0; i < N_ELEMENTS(items); i++) {
        const struct wire_reported item = {.op = REPORT_PUT, .id = text(reports[_i].ids[i])};
        items[i] = span_of(bytes[i], wire_encode(WIRE_reported, &item, bytes[i], sizeof(bytes[i])));
    }
    const struct report_permit permit =
        observations_permit(world->authority, &report, world->time_ms);
    ck_assert_int_eq(permit.is_allowed, reports[_i].denied == nullptr);
    ck_assert(reports[_i].denied == nullptr || span_eq(permit.denied.id, text(reports[_i].denied)));
    ck_assert_uint_eq(permit.quota, reports[_i].quota_mib * MIB);
}
END_TEST

static void expect_note(const struct world *world, const char *note)
{
    char found[STEP_NOTE_BYTES_MAX] = "";
    const enum outcome outcome = (enum outcome)world->executed.codes.data[0];

    ck_assert_int_eq(authority_explain(world->authority, KERNEL, world->events[0], outcome, found),
                     *note != 0);
    ck_assert_str_eq(found, note);
}

START_TEST(a_note_tells_only_what_has_refused_a_step)
{
    struct world *world = world_new();

    EXPECT(do_register(world, 0, "t/",
                       "{'type':'t','states':{'a':{},'b':{}},'steps':{'t.New':{'to':'a'},"
                       "'t.On':{'from':'a','to':['b','none']}}}"),
           APPLIED);
    EXPECT(STEP(world, 0, "t.New", "t/1"), APPLIED);
    expect_note(world, "");
    EXPECT(STEP(world, 0, "t.New", "t/1"), STEP_WRONG_STATE);
    expect_note(world, "t/1 is in state \"a\"");
    EXPECT(STEP(world, 0, "t.On", "t/1"), STEP_WRONG_TARGET);
    expect_note(world, "t/1 is in state \"a\"; from there, the step leads to \"b\" or \"none\"");
    ck_assert(authority_explain(world->authority, KERNEL, world->events[0],
                                OUTCOME_STEP_WRONG_STATE, door.note));
    ck_assert_str_eq(door.note, "t/1 is in state \"a\"");
    EXPECT(STEP(world, 0, "t.New", "t/2", .with = {.vote = STEP_VOTE_YES, .request = 1}),
           BAD_PAYLOAD);
    expect_note(world, "vote: given, but this step needs no approval");
    EXPECT(STEP(world, 0, "t.Other", "t/1"), UNKNOWN_TYPE);
    expect_note(world, "is no step of the definition that it names");
    EXPECT(STEP(world, 9, "t.Other", "t/1"), UNKNOWN_ACTOR);
    expect_note(world, "");
    EXPECT(do_register(world, 0, "t/", ORDER), SCHEMA_INCOMPATIBLE);
    ck_assert_ptr_eq(strstr(door.note, "definition"), door.note);
}
END_TEST

/* A later version may bring back what the newest one refuses, so such a step is still ordered. */
START_TEST(a_step_of_an_outdated_version_is_left_to_execution)
{
    struct world *world = world_new();

    EXPECT(do_register(world, 0, "o/", ORDER_WITH(100, "", "'a.Gone':{'to':'open'},")), APPLIED);
    const struct hash old = version_for(world, "o/").digest;
    EXPECT(DEFINE(world, "o/", ORDER_WITH(10, "", ""), .breaking = 1), APPLIED);
    EXPECT(STEP(world, 0, "a.Gone", "o/1", .digest = old), UNKNOWN_TYPE);
    EXPECT(door.code, APPLIED);
    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(99), .digest = old), BAD_PAYLOAD);
    EXPECT(door.code, APPLIED);
    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(99), .with.passes = 2), BAD_PAYLOAD);
    EXPECT(door.code, BAD_PAYLOAD);
    expect_note(world, ""); /* nobody would pay for checking it again */
}
END_TEST

START_TEST(a_refusal_names_the_field_and_its_flaw)
{
    struct world *world = world_new();
    const union event_payload rotation = {
        .KeyRotated = {.new_key = actor_key(9), .possession = {{1}}}};

    EXPECT(world_do(world, 1, EVENT_KeyRotated, &rotation), APPLIED);
    (void)world_bundle(world, 1);
    world_event(world, EVENT_KeyRotated, &rotation);
    EXPECT(apply_judged(world), KEY_ROTATED_AWAY);
    ck_assert_str_eq(door.text, "actor ");
    (void)world_bundle(world, 0);
    world_raw(world, text("x"));
    ck_assert_str_eq(authority_admit(world->authority, world->bundles, world->height + 1).reason,
                     "not an event record");
}
END_TEST

static uint32_t scope_of(const struct world *world, unsigned int actor, const char *resource)
{
    const struct authority_question question = {KERNEL, actor_key(actor), EVENT_LeaseIssued,
                                                text(resource), world->time_ms};
    uint32_t n_bytes = 0;

    return authority_find_scope(world->authority, &question, &n_bytes) ? n_bytes : UINT32_MAX;
}

START_TEST(the_scope_is_the_longest_prefix_that_is_no_gift_from_below)
{
    struct world *world = world_new();

    grant(world, 0, 2, "abc", 0);
    grant(world, 0, 2, "abcd", 0);
    grant(world, 0, 2, "unrelated", 0);
    grant(world, 0, 3, "a", 0);
    grant(world, 3, 2, "abcdef", 0);
    ck_assert_uint_eq(scope_of(world, 2, "abcdefg"), 4);
    grant(world, 1, 4, "ab", 0);
    grant(world, 4, 2, "abcde", 0); /* below another root */
    ck_assert_uint_eq(scope_of(world, 2, "abcdefg"), 5);
    ck_assert_uint_eq(scope_of(world, 2, "abc"), 3);
    ck_assert_uint_eq(scope_of(world, 2, ""), UINT32_MAX);
}
END_TEST

START_TEST(a_full_share_is_named_only_for_what_it_refuses)
{
    struct world *world = world_new();
    struct authority_question question = {KERNEL, actor_key(2), EVENT_CapabilityGranted, text("ab"),
                                          world->time_ms};
    struct capability_view full;
    struct object_share_view share;

    grant(world, 0, 2, "a", 1);
    EXPECT(do_issue(world, 2, "a", 1000), APPLIED);
    ck_assert(!authority_find_full_share(world->authority, &question, &full));
    question.type = EVENT_LeaseIssued;
    ck_assert(authority_find_full_share(world->authority, &question, &full) &&
              span_eq(full.id, text("a")));
    EXPECT(EDIT(world, 2, put_of("a", OBJECT_CELL_BYTES + 1)), APPLIED);
    question.type = EVENT_ObjectsChanged;
    ck_assert(authority_find_full_object_share(world->authority, &question, &share));
    ck_assert(share.limit == LIMIT_object_cells_max && share.used == 2);
    ck_assert_uint_eq(authority_free(world->authority, LIMIT_objects_max),
                      authority_limit(world->authority, LIMIT_objects_max) - 1);
    ck_assert_uint_eq(authority_free(world->authority, LIMIT_object_cells_max),
                      authority_limit(world->authority, LIMIT_object_cells_max) - 2);
}
END_TEST

static uint32_t branch_of(const struct world *world, unsigned int actor)
{
    const struct key key = actor_key(actor);

    return authority_branch_of(world->authority, &key);
}

START_TEST(a_key_belongs_to_the_delegate_of_its_oldest_capability)
{
    struct world *world = world_new();
    union event_payload elsewhere = {
        .CapabilityGranted = {.capability_id = text("p"), .subject = actor_key(4)}};

    add_rights(&elsewhere.CapabilityGranted.rights, "*/*");
    EXPECT(world_do_in(world, "payments", 0, EVENT_CapabilityGranted, &elsewhere), APPLIED);
    const uint32_t own = branch_of(world, 4);
    grant(world, 0, 2, "a", 0);
    grant(world, 2, 3, "a3", 0);
    grant(world, 2, 4, "a4", 0);
    ck_assert(branch_of(world, 3) == branch_of(world, 2) && branch_of(world, 4) == own);

    /* Actor 3 becomes a delegate too. Its team's number does not depend on its older capability. */
    grant(world, 1, 3, "b", 0);
    grant(world, 3, 5, "b5", 0);
    const uint32_t team = branch_of(world, 5);
    EXPECT(do_revoke(world, 0, "a"), APPLIED);
    ck_assert(branch_of(world, 5) == team && branch_of(world, 3) == team);
}
END_TEST

START_TEST(a_block_lists_each_place_that_it_changes_once)
{
    struct world *world = world_new();
    const union event_payload wish = issue_of("a", "h", 1000);
    const uint32_t *slots;

    EXPECT(do_issue(world, 0, "a", 1000), APPLIED);
    for (unsigned int block = 0; block < 2; block++) {
        (void)world_bundle(world, 1);
        for (unsigned int i = 0; i < 2; i++) { /* both get the same slot */
            const struct hash place = add_await(world, &wish);
            add_about(world, EVENT_LeaseAbandoned, "a", &place);
        }
        ck_assert_uint_eq(world_apply(world)->n_applied, 4);
        ck_assert_uint_eq(authority_changed_places(world->authority, &slots), 1);
    }
    (void)world_apply(world);
    ck_assert_uint_eq(authority_changed_places(world->authority, &slots), 0);
}
END_TEST

UNIT_MAIN("query", nullptr, worlds_end, {
    tcase_add_test(tc, an_unknown_namespace_is_empty);
    tcase_add_loop_test(tc, each_namespace_lists_its_own_roots, 0, 3);
    tcase_add_test(tc, an_event_has_a_schema_from_its_rules_on);
    tcase_add_test(tc, an_event_leads_to_its_own_lease_or_the_one_in_its_way);
    tcase_add_test(tc, a_version_is_found_by_its_digest);
    tcase_add_test(tc, a_note_is_about_the_outcome_that_the_event_got);
    tcase_add_test(tc, a_full_share_of_objects_names_its_limit);
    tcase_add_loop_test(tc, a_report_needs_a_right_for_each_item, 0, N_ELEMENTS(reports));
    tcase_add_test(tc, a_note_tells_only_what_has_refused_a_step);
    tcase_add_test(tc, a_step_of_an_outdated_version_is_left_to_execution);
    tcase_add_test(tc, a_refusal_names_the_field_and_its_flaw);
    tcase_add_test(tc, the_scope_is_the_longest_prefix_that_is_no_gift_from_below);
    tcase_add_test(tc, a_full_share_is_named_only_for_what_it_refuses);
    tcase_add_test(tc, a_key_belongs_to_the_delegate_of_its_oldest_capability);
    tcase_add_test(tc, a_block_lists_each_place_that_it_changes_once);
})
