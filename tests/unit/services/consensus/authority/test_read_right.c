/* Who may read what: "Reads by prefix" in docs/reference/capability-rules.md. */
#include "common/pure/event/login.h"
#include "common/pure/stream/stream_filter.h"
#include "services/consensus/reads/asker/wide_reads.h"
#include "services/consensus/reads/forms/object_page.h"
#include "tests/support/prefix_rig.h"

static bool allows(const struct world *world, unsigned int actor, struct read_item item)
{
    const struct read_scope scope = scope_of(world, actor);

    return read_right_allows(&scope, &item);
}

#define READS(actor, kind, ...)                                                                    \
    allows(world, actor, (struct read_item){.subject = SUBJECT_##kind, __VA_ARGS__})
#define READS_NAMED(actor, kind, string) READS(actor, kind, .name = text(string))
#define READS_RANGE(actor, from, end) READS(actor, RANGE, .name = text(from), .to = text(end))
#define READS_KEY(actor, kind, other) READS(actor, kind, .key = actor_key(other))

static enum outcome set(struct world *world, const char *assignment, uint64_t number)
{
    world->next_set.b[0] = 1;
    return world_do(world, BOLT,
                    EVENT(ParameterChanged, text(assignment), number,
                          .expires_at_ms = world->time_ms + SOON_MS,
                          .approvals = approved_by_t0(2)));
}

static bool is_limited(const struct world *world, const char *space)
{
    return authority_reads_by_prefix(world->authority, text(space));
}

START_TEST(only_t0_chooses)
{
    struct world *world = world_of_prefixes_under(6);

    ck_assert(is_limited(world, "kernel") && !is_limited(world, "payments"));
    ck_assert(!is_limited(world, "absent"));
    EXPECT(world_do(world, ACME, EVENT(ReadsChosen, 0)), NO_RIGHT);
    EXPECT(world_do_in(world, "payments", BOLT, EVENT(ReadsChosen, 1)), NO_RIGHT);
    ck_assert(!READS_NAMED(WORKER, NAME, "bolt/x"));
    EXPECT(root_does(world, EVENT(ReadsChosen, 0)), APPLIED);
    ck_assert(READS_NAMED(WORKER, NAME, "bolt/x") && READS(WORKER, EVERYTHING));
    ck_assert(!READS(STRANGER, ACTIVITY));

    EXPECT(set(world, "reads.payments=prefix", 1), APPLIED);
    ck_assert(!is_limited(world, "kernel") && is_limited(world, "payments"));
    EXPECT(set(world, "reads.kernel=prefix", 2), APPLIED);
    EXPECT(set(world, "reads.payments=all", 3), APPLIED);
    ck_assert(is_limited(world, "kernel") && !is_limited(world, "payments"));
    EXPECT(set(world, "reads.absent=prefix", 4), BAD_PAYLOAD);
    EXPECT(set(world, "reads.kernel=some", 4), BAD_PAYLOAD);
}
END_TEST

START_TEST(the_choice_needs_rules_6_and_stands_in_the_root)
{
    struct world *old = world_of_validators(4);

    old->rules = 5;
    EXPECT(set(old, "reads.kernel=prefix", 1), BAD_PAYLOAD);

    struct world *a = world_of_validators(4), *b = world_of_validators(4);
    a->rules = b->rules = 6;
    EXPECT(set(a, "reads.kernel=prefix", 1), APPLIED);
    EXPECT(set(b, "reads.kernel=all", 1), APPLIED);
    ck_assert(!hash_eq(&a->executed.authority_root, &b->executed.authority_root));
}
END_TEST

START_TEST(a_key_of_another_namespace_reads_nothing)
{
    struct world *world = world_of_prefixes_under(6);
    const struct key worker = actor_key(WORKER);

    EXPECT(world_do_in(world, "payments", BOLT, GRANT("all", THIRD)), APPLIED);
    ck_assert(!READS(THIRD, CLUSTER) && READS(WORKER, CLUSTER));
    ck_assert(!read_scope_of(world->authority, &worker, text("payments"), 0).knows_cluster);
    EXPECT(set(world, "reads_open=1", 1), APPLIED);
    ck_assert(READS(THIRD, CLUSTER) && !READS(STRANGER, CLUSTER));
    ck_assert(!READS(THIRD, ACTIVITY) && !READS_NAMED(THIRD, NAME, "locks/a"));
    ck_assert_int_eq(read_scope_of(world->authority, &worker, text("payments"), 0).extent,
                     EXTENT_EVERYTHING);
    ck_assert(read_scope_of(world->authority, &worker, text("absent"), 0).knows_cluster);
    EXPECT(do_revoke(world, ACME, "@acme/w"), APPLIED);
    ck_assert(!READS(WORKER, CLUSTER) && !READS(WORKER, ACTIVITY));
}
END_TEST

static struct world *open_world(void)
{
    struct world *world = world_of_prefixes_under(6);

    EXPECT(root_does(world, EVENT(ReadsChosen, 0)), APPLIED);
    EXPECT(set(world, "reads_open=1", 1), APPLIED);
    EXPECT(world_do_in(world, "payments", BOLT, GRANT("all", THIRD)), APPLIED);
    return world;
}

START_TEST(rules_7_close_every_namespace_for_good)
{
    struct world *world = open_world();

    ck_assert(READS_NAMED(WORKER, NAME, "bolt/x") && READS_NAMED(THIRD, NAME, "bolt/x"));
    world->rules = 7;
    EXPECT(set(world, "reads_open=1", 2), BAD_PAYLOAD);
    EXPECT(set(world, "reads.kernel=all", 2), BAD_PAYLOAD);
    EXPECT(root_does(world, EVENT(ReadsChosen, 0)), BAD_PAYLOAD);
    ck_assert(is_limited(world, "kernel") && is_limited(world, "payments"));
    ck_assert(!READS_NAMED(WORKER, NAME, "bolt/x") && READS_NAMED(WORKER, NAME, "locks/a/x"));
    ck_assert(!READS(THIRD, CLUSTER) && !READS(THIRD, ACTIVITY));
    EXPECT(set(world, "reads_open=0", 2), APPLIED);
    EXPECT(set(world, "reads.kernel=prefix", 3), APPLIED);
    EXPECT(root_does(world, EVENT(ReadsChosen, 1)), APPLIED);
}
END_TEST

static void note(const struct excess_witness *witness, struct span space, struct span name)
{
    wide_reads_note(witness->context, &witness->key, space, name);
}

START_TEST(an_open_namespace_tells_what_is_read_beyond_the_grants)
{
    static const struct {
        const char *name, *noted;
    } reads[] = {
        {"locks/a/own", ""},
        {"bolt/db/password", " bolt/db/password"},
        {"bolt/db/user", " bolt/db/"},
        {"flag", " bolt/db/ flag"},
        {"bolt/price", " bolt/ flag"},
        {"", " "},
        {"acme/x", " "},
    };
    struct read_scope scope = scope_of(open_world(), WORKER);
    struct wide_reads notes = {};

    scope.witness = (struct excess_witness){note, &notes, actor_key(WORKER)};
    ck_assert(read_right_allows(&scope, &(struct read_item){.subject = SUBJECT_ACTIVITY}));
    for (size_t i = 0; i < N_ELEMENTS(reads); i++) {
        char noted[128] = "";
        ck_assert(read_right_allows_name(&scope, text(reads[i].name)));
        for (uint32_t k = 0, size = 0; k < notes.n; k++)
            size += (uint32_t)snprintf(noted + size, 32, " %.30s", notes.list[k].prefix);
        ck_assert_str_eq(noted, reads[i].noted);
    }
    wide_reads_release(&notes);
}
END_TEST

START_TEST(a_list_without_a_prefix_has_what_the_key_may_read)
{
    static const char *const readable[] = {"acme/1", "acme/2", "locks/1", "locks/a/1"};
    static struct object_page_room room;
    struct world *world = world_of_prefixes();
    struct object_question question = {.limit = (uint64_t)_i};
    uint32_t n = 0;

    EXPECT(root_does(world, GRANT_BELOW("@acme:inner", ACME, "locks/a/")), APPLIED);
    EXPECT(EDIT(world, BOLT, put_of("bolt/1", 1)), APPLIED);
    for (size_t i = 0; i < N_ELEMENTS(readable); i++)
        EXPECT(EDIT(world, ACME, put_of(readable[i], 1)), APPLIED);
    const struct read_scope scope = scope_of(world, ACME);
    const struct object_search place = {text("kernel"), .height = world->height, .n_records = 9999};
    while (n < N_ELEMENTS(readable)) {
        const struct wire_page page =
            object_page_fill(world->authority, &question, &place, &scope, &room);
        struct reader reader = reader_of(page.facts);
        struct object_fact fact;
        ck_assert_uint_eq(page.n_rows, min_u64(question.limit, N_ELEMENTS(readable) - n));
        for (uint64_t i = 0; i < page.n_rows; i++, n++)
            ck_assert(object_fact_read(&reader, &fact) && span_eq(fact.name, text(readable[n])));
        ck_assert_uint_eq(page.next, N_ELEMENTS(readable) - n);
        (void)snprintf(question.from, sizeof(question.from), "%s!", readable[n - 1]);
    }
}
END_TEST

START_TEST(names_and_ranges_lie_within_one_prefix)
{
    struct world *world = world_of_prefixes();

    ck_assert(READS_NAMED(ACME, NAME, "acme/") && READS_NAMED(ACME, NAME, "locks/x"));
    ck_assert(!READS_NAMED(ACME, NAME, "acme") && !READS_NAMED(ACME, NAME, ""));
    ck_assert(!READS_NAMED(ACME, NAME, "bolt/x") && !READS_NAMED(WORKER, NAME, "locks/x"));
    ck_assert(READS(WORKER, ACTIVITY) && !READS(ACME, EVERYTHING));
    ck_assert(READS(ACME, CONSORTIUM) && !READS(WORKER, CONSORTIUM));

    ck_assert(READS_RANGE(ACME, "acme/", "acme0") && READS_RANGE(ACME, "locks/a", "locks/b"));
    ck_assert(!READS_RANGE(ACME, "acme/", "acme0!") && !READS_RANGE(ACME, "acme.~", "acme0"));
    ck_assert(!READS_RANGE(ACME, "locks/", "") && !READS_RANGE(ACME, "acme/", "locks0"));
    EXPECT(root_does(world, GRANT_BELOW("@acme:last", ACME, "~")), APPLIED);
    ck_assert(READS_RANGE(ACME, "~", "") && !READS_RANGE(ACME, "}", ""));
}
END_TEST

START_TEST(a_capability_without_a_prefix_reads_all_while_it_lasts)
{
    struct world *world = world_of_prefixes();

    EXPECT(root_does(world, EVENT(CapabilityGranted, text("@acme:all"), actor_key(ACME),
                                  {1, {text(RIGHT_TO_READ)}}, .ttl_ms = 1000)),
           APPLIED);
    EXPECT(root_does(world, GRANT_BELOW("@acme:more", ACME, "more/")), APPLIED);
    ck_assert(READS(ACME, EVERYTHING) && READS_NAMED(ACME, NAME, "bolt/x"));
    world->time_ms += 1000; /* no block has ended it yet */
    ck_assert(!READS(ACME, EVERYTHING) && !READS_NAMED(ACME, NAME, "bolt/x"));
    ck_assert(READS_NAMED(ACME, NAME, "acme/x") && READS_NAMED(ACME, NAME, "more/x"));
}
END_TEST

START_TEST(a_holder_reads_its_lease_after_losing_the_prefix)
{
    struct world *world = world_of_prefixes();

    EXPECT(do_issue(world, WORKER, "locks/a/mine", LONG_MS), APPLIED);
    EXPECT(do_issue(world, BOLT, "locks/a/theirs", LONG_MS), APPLIED);
    ck_assert(READS_NAMED(WORKER, LEASE, "locks/a/theirs"));
    EXPECT(world_do(world, ACME,
                    EVENT(CapabilityAmended, text("@acme/w"), .resource_prefix = text("locks/b/"))),
           APPLIED);
    ck_assert(READS_NAMED(WORKER, LEASE, "locks/a/mine"));
    ck_assert(!READS_NAMED(WORKER, NAME, "locks/a/mine"));
    ck_assert(!READS_NAMED(WORKER, LEASE, "locks/a/theirs"));
    ck_assert(!READS_NAMED(WORKER, LEASE, "locks/a/free"));
}
END_TEST

START_TEST(a_type_is_seen_if_it_governs_a_readable_name)
{
    struct world *world = world_of_prefixes();

    ck_assert(READS_NAMED(WORKER, TYPE, "locks/") && READS_NAMED(WORKER, TYPE, "locks/a/b/"));
    ck_assert(READS_NAMED(ACME, TYPE, "ac") && READS_NAMED(ACME, TYPE, "lo"));
    ck_assert(!READS_NAMED(WORKER, TYPE, "locks/b/") && !READS_NAMED(ACME, TYPE, "deploy/"));
    ck_assert(READS(ACME, TYPE, .name = text("deploy/"), .is_of_t0 = true));
    ck_assert(!READS(WORKER, TYPE, .name = text("deploy/"), .is_of_t0 = true));
}
END_TEST

START_TEST(a_key_sees_its_own_chain_and_a_member_also_the_file)
{
    struct world *world = world_of_prefixes();

    EXPECT(world_do(world, WORKER, ENROL_BELOW("sub", THIRD, "acme", "locks/a/")), APPLIED);
    ck_assert(READS_NAMED(THIRD, CAPABILITY, "sub") && READS_NAMED(THIRD, CAPABILITY, "@acme/w"));
    ck_assert(READS_NAMED(THIRD, CAPABILITY, "@acme:locks"));
    ck_assert(!READS_NAMED(THIRD, CAPABILITY, "@acme:own"));
    ck_assert(!READS_NAMED(THIRD, CAPABILITY, "@bolt:own"));
    ck_assert(READS_NAMED(ACME, CAPABILITY, "sub") && READS_NAMED(ACME, CAPABILITY, "@bolt:own"));
    ck_assert(!READS_NAMED(ACME, CAPABILITY, "@bolt/w") && !READS_NAMED(ACME, CAPABILITY, "none"));
    ck_assert(READS(ACME, CAPABILITY, .name = text("sub"), .key = actor_key(WORKER)));
    ck_assert(!READS(ACME, CAPABILITY, .name = text("sub"), .key = actor_key(BOLT)));

    /* Ended capabilities stay visible to the keys that held and that granted them. */
    EXPECT(world_do(world, ACME, ENROL_BELOW("w2", WORKER, "acme", "acme/w/")), APPLIED);
    EXPECT(do_issue(world, THIRD, "locks/a/kept", LONG_MS), APPLIED);
    EXPECT(do_revoke(world, ACME, "@acme/w"), APPLIED);
    ck_assert(READS_NAMED(WORKER, CAPABILITY, "@acme/w") && READS_NAMED(WORKER, CAPABILITY, "sub"));
    ck_assert(!READS_NAMED(WORKER, CAPABILITY, "@acme:locks"));
    ck_assert(!READS_NAMED(BOLT, CAPABILITY, "sub"));
}
END_TEST

START_TEST(a_child_of_an_ordinary_root_is_no_member)
{
    struct world *world = world_of_validators(4);

    EXPECT(world_do(world, BOLT, GRANT_BELOW("a", ACME, "a/")), APPLIED);
    EXPECT(world_do(world, BOLT, GRANT_BELOW("b", OTHER, "b/")), APPLIED);
    EXPECT(set(world, "reads.kernel=prefix", 1), APPLIED);
    ck_assert(!READS(ACME, CONSORTIUM) && !READS_NAMED(ACME, CAPABILITY, "b"));
    ck_assert(READS_KEY(ACME, KEY, BOLT) && !READS_KEY(ACME, KEY, OTHER));
}
END_TEST

START_TEST(a_key_is_seen_by_those_who_share_a_name_with_it)
{
    struct world *world = world_of_prefixes();

    EXPECT(root_does(world, GRANT_BELOW("@core:own", THIRD, "core/")), APPLIED);
    ck_assert(READS_KEY(BOLT, KEY, WORKER) && READS_KEY(WORKER, KEY, BOLT));
    ck_assert(!READS_KEY(ACME, KEY, OTHER) && !READS_KEY(OTHER, KEY, ACME));
    ck_assert(READS_KEY(ACME, KEY, THIRD) && !READS_KEY(WORKER, KEY, THIRD));
    ck_assert(!READS_KEY(ACME, KEY, STRANGER));
    ck_assert(READS(ACME, KEY, .key = actor_key(STRANGER), .is_of_t0 = true));
    ck_assert(READS_KEY(ACME, OWN_KEY, ACME) && !READS_KEY(ACME, OWN_KEY, WORKER));
    EXPECT(world_do(world, WORKER, ROTATE(NEXT)), APPLIED);
    ck_assert(READS_KEY(BOLT, KEY, WORKER) && READS_KEY(NEXT, OWN_KEY, WORKER));
    ck_assert(!READS(WORKER, ACTIVITY));
}
END_TEST

START_TEST(a_login_keeps_its_audience_after_its_end)
{
    struct world *world = world_of_prefixes();
    const struct key job = actor_key(THIRD);
    const struct login_id id = login_id_of(&job);

    EXPECT(world_do(world, BOLT,
                    EVENT(KeyEnrolled, text(id.text), job, ALL_RIGHTS, .ttl_ms = LONG_MS,
                          .from = text("@bolt:locks"), .member = text("bolt"), .consent = {{1}},
                          .login = text("repo:shop"))),
           APPLIED);
    EXPECT(do_revoke(world, BOLT, id.text), APPLIED);
    ck_assert(READS_KEY(WORKER, KEY, THIRD) && !READS_KEY(OTHER, KEY, THIRD));
}
END_TEST

START_TEST(a_record_needs_all_of_its_names)
{
    const struct object_edit skip = {OBJECT_SKIP, .skip = 1}, own = put_of("acme/x", 1);
    struct object_edit range = {OBJECT_DELETE_RANGE, text("locks/"), .to = text("locks0"),
                                .count = 1};
    struct world *world = world_of_prefixes();

    ck_assert(READS(ACME, RECORD, .event = RELEASE("locks/x")));
    ck_assert(!READS(ACME, RECORD, .event = RELEASE("bolt/x")));
    ck_assert(READS(ACME, RECORD, .event = TRANSACTION(range, skip, own)));
    range.to = text("locks1");
    ck_assert(!READS(ACME, RECORD, .event = TRANSACTION(range, own)));
    ck_assert(!READS(ACME, RECORD, .event = TRANSACTION(COMPARE("bolt/x"), own)));
    ck_assert(!READS(ACME, RECORD, .event = TRANSACTION(own, put_of("bolt/x", 1))));
    ck_assert(READS(ACME, RECORD, .event = REMOVAL("acme/x locks/x")));
    ck_assert(!READS(ACME, RECORD, .event = REMOVAL("bolt/x locks/x")));
    ck_assert(!READS(ACME, RECORD, .event = REMOVAL("acme/x bolt/x")));

    const struct span nameless = record_of(GRANT("w", OTHER));
    ck_assert(!READS(ACME, RECORD, .event = nameless, .key = actor_key(BOLT)));
    ck_assert(READS(ACME, RECORD, .event = nameless, .key = actor_key(ACME)));
    ck_assert(READS(ACME, RECORD, .event = nameless, .is_of_t0 = true));
    ck_assert(!READS(WORKER, RECORD, .event = nameless, .is_of_t0 = true));
    ck_assert(READS(ACME, REFUSAL, .event = nameless));
    ck_assert(READS(ACME, REFUSAL, .event = RELEASE("acme/x")));
    ck_assert(!READS(ACME, REFUSAL, .event = RELEASE("bolt/x"), .key = actor_key(ACME)));
}
END_TEST

START_TEST(a_filter_key_is_that_of_a_whole_prefix)
{
    const struct read_scope scope = scope_of(world_of_prefixes(), ACME);

    ck_assert(read_scope_has_filter_key(&scope, stream_key_of_prefix(text("acme/"))));
    ck_assert(read_scope_has_filter_key(&scope, stream_key_of_prefix(text("locks/"))));
    ck_assert(!read_scope_has_filter_key(&scope, stream_key_of_prefix(text("bolt/"))));
}
END_TEST

START_TEST(an_outcome_does_not_tell_whether_a_hidden_lease_exists)
{
    struct world *world = world_of_prefixes_under(6);

    EXPECT(do_issue(world, BOLT, "bolt/job", LONG_MS), APPLIED);
    EXPECT(do_issue(world, BOLT, "locks/job", LONG_MS), APPLIED);
    EXPECT(EDIT(world, ACME, on_lease(put_of("acme/x", 1), "bolt/free")), LEASE_LOST);
    EXPECT(EDIT(world, ACME, on_lease(put_of("acme/x", 1), "bolt/job")), LEASE_LOST);
    EXPECT(EDIT(world, ACME, on_lease(put_of("acme/x", 1), "locks/job")), LEASE_NOT_HOLDER);
    EXPECT(root_does(world, EVENT(ReadsChosen, 0)), APPLIED);
    EXPECT(EDIT(world, ACME, on_lease(put_of("acme/x", 1), "bolt/job")), LEASE_NOT_HOLDER);
}
END_TEST

START_TEST(every_capability_can_pass_on_the_right_to_read)
{
    const enum outcome expected = _i == 6 ? OUTCOME_APPLIED : OUTCOME_CAPABILITY_NOT_SUBSET;
    struct world *world = world_new();

    world->rules = (uint64_t)_i;
    EXPECT(do_grant(world, BOLT, "a", ACME, "capability/*"), APPLIED);
    ck_assert_int_eq(do_grant(world, ACME, "viewer", WORKER, RIGHT_TO_READ), expected);
    ck_assert_int_eq(DELEGATE(world, ACME, "a", "second", WORKER, RIGHT_TO_READ), expected);
    EXPECT(DELEGATE(world, ACME, "a", "wide", WORKER, "gateway/*"), CAPABILITY_NOT_SUBSET);
}
END_TEST

UNIT_MAIN("read_right", nullptr, worlds_end, {
    tcase_add_test(tc, only_t0_chooses);
    tcase_add_test(tc, the_choice_needs_rules_6_and_stands_in_the_root);
    tcase_add_test(tc, a_key_of_another_namespace_reads_nothing);
    tcase_add_test(tc, rules_7_close_every_namespace_for_good);
    tcase_add_test(tc, an_open_namespace_tells_what_is_read_beyond_the_grants);
    tcase_add_loop_test(tc, a_list_without_a_prefix_has_what_the_key_may_read, 1, 6);
    tcase_add_test(tc, names_and_ranges_lie_within_one_prefix);
    tcase_add_test(tc, a_capability_without_a_prefix_reads_all_while_it_lasts);
    tcase_add_test(tc, a_holder_reads_its_lease_after_losing_the_prefix);
    tcase_add_test(tc, a_type_is_seen_if_it_governs_a_readable_name);
    tcase_add_test(tc, a_key_sees_its_own_chain_and_a_member_also_the_file);
    tcase_add_test(tc, a_child_of_an_ordinary_root_is_no_member);
    tcase_add_test(tc, a_key_is_seen_by_those_who_share_a_name_with_it);
    tcase_add_test(tc, a_login_keeps_its_audience_after_its_end);
    tcase_add_test(tc, a_record_needs_all_of_its_names);
    tcase_add_test(tc, a_filter_key_is_that_of_a_whole_prefix);
    tcase_add_test(tc, an_outcome_does_not_tell_whether_a_hidden_lease_exists);
    tcase_add_loop_test(tc, every_capability_can_pass_on_the_right_to_read, 5, 7);
})
