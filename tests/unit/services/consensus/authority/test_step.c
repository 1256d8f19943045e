/* Steps of registered types: payloads, states, rights, lapses and votes. */
#include "services/consensus/authority/query/queue_query.h"
#include "services/consensus/authority/apply/rewind.h"
#include "services/consensus/authority/apply/type_register.h"
#include "tests/support/object_mirror.h"
#include "tests/support/type_rig.h"
#include "tests/support/validators_world.h"

static const char *const job =
    "{'type':'a.job','states':{"
    "'running':{'lapse':{'lease':true,'after_ms':9000,'to':'lost'}},'lost':{},'done':{}},'steps':{"
    "'a.Started':{'to':'running','payload':true},"
    "'a.Noted':{'from':['running','done'],'payload':true},"
    "'a.Edited':{'from':'running','store':true,'payload':true},"
    "'a.Ended':{'from':['running','lost'],'to':['done','none']},"
    "'a.Logged':{'to':'none','payload':true}}}";

static struct world *world_of_types(void)
{
    struct world *world = world_of_validators(4);

    mirror_begin();
    EXPECT(do_register(world, 0, "o/", ORDER), APPLIED);
    EXPECT(do_register(world, 0, "j/", job), APPLIED);
    return world;
}

static enum outcome rotate(struct world *world, unsigned int actor, unsigned int new)
{
    const union event_payload payload = {
        .KeyRotated = {.new_key = actor_key(new), .possession = {{1}}}};

    return world_do(world, actor, EVENT_KeyRotated, &payload);
}

/* ---- steps ---- */

START_TEST(a_rejection_names_the_field_or_the_state)
{
    struct world *world = world_of_types();

    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(0)), BAD_PAYLOAD);
    ck_assert_msg(strncmp(door.text, "data.cents ", 11) == 0, "%s", door.text);
    ck_assert_msg(strncmp(door.note, "data.cents: ", 12) == 0, "%s", door.note);
    EXPECT(STEP(world, 0, "shop.Placed", "o/1"), BAD_PAYLOAD);
    EXPECT(STEP(world, 0, "shop.Paid", "o/1"), STEP_WRONG_STATE);
    ck_assert_str_eq(door.note, "o/1 does not exist");
    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(5)), APPLIED);
    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(6)), STEP_WRONG_STATE);
    EXPECT(STEP(world, 0, "shop.Paid", "o/1"), APPLIED);
    EXPECT(STEP(world, 0, "shop.Cancelled", "o/1"), STEP_WRONG_STATE);
    ck_assert_str_eq(door.note, "o/1 is in state \"paid\"");
    ck_assert(span_eq(object_of(world, text("o/1")).value, canonical("{'cents':5}")));

    EXPECT(STEP(world, 0, "shop.Lost", "o/1"), UNKNOWN_TYPE);
    EXPECT(STEP(world, 0, "shop.Paid", "x/1", .digest = digest_of(ORDER)), UNKNOWN_TYPE);
    EXPECT(STEP(world, 0, "shop.Paid", "o/1", .digest = digest_of(job)), UNKNOWN_SCHEMA);
    EXPECT(STEP(world, 0, "shop.Paid", "o/1", .with = {.vote = STEP_VOTE_YES, .request = 1}),
           BAD_PAYLOAD);
    EXPECT(STEP(world, 0, "shop.Paid", "o/1", .with.lease_id = {{1}}), BAD_PAYLOAD);
    EXPECT(STEP(world, 0, "shop.Paid", "o/ 1"), BAD_PAYLOAD);
}
END_TEST

START_TEST(rights_are_delegated_and_narrowed_as_text)
{
    struct world *world = world_of_types();
    union event_payload grant = {.CapabilityGranted = {
                                     .capability_id = text("eu"),
                                     .subject = actor_key(2),
                                     .rights = {2, {text("order/*"), text("capability/grant")}},
                                     .resource_prefix = text("o/eu/"),
                                 }};

    EXPECT(world_do(world, 0, EVENT_CapabilityGranted, &grant), APPLIED);
    EXPECT(do_grant(world, 2, "till", 3, "order/pay"), APPLIED);
    EXPECT(do_grant(world, 2, "wide", 4, "*/pay"), CAPABILITY_NOT_SUBSET);
    EXPECT(do_grant(world, 0, "raw", 4, "object/write"), APPLIED);
    EXPECT(STEP(world, 4, "shop.Placed", "o/eu/1", CENTS(5)), NO_RIGHT);
    ck_assert_str_eq(door.note, "the step needs the right order/place");
    EXPECT(STEP(world, 3, "shop.Placed", "o/eu/1", CENTS(5)), NO_RIGHT);
    EXPECT(STEP(world, 2, "shop.Placed", "o/us/1", CENTS(5)), NO_RIGHT);
    EXPECT(STEP(world, 2, "shop.Placed", "o/eu/1", CENTS(5)), APPLIED);
    EXPECT(STEP(world, 2, "shop.Placed", "o/eu/2", CENTS(5)), APPLIED);
    EXPECT(STEP(world, 3, "shop.Paid", "o/eu/1"), APPLIED);
    EXPECT(do_revoke(world, 0, "till"), APPLIED);
    EXPECT(STEP(world, 3, "shop.Paid", "o/eu/2"), UNKNOWN_ACTOR);

    EXPECT(STEP(world, 0, "shop.Cancelled", "o/eu/2"), STEP_NOT_CREATOR);
    EXPECT(rotate(world, 2, 9), APPLIED);
    EXPECT(STEP(world, 9, "shop.Cancelled", "o/eu/2"), APPLIED);
    ck_assert_str_eq(state_of(world, "o/eu/2"), "none");
}
END_TEST

#define ON_LEASE(resource) .with.lease = text(resource)
#define INTO(name) .with.state = text(name)

START_TEST(conditions_and_targets_are_checked)
{
    struct world *world = world_of_types();
    const struct hash digest = hash_bytes(canonical("{'n':1}"));

    EXPECT(do_issue(world, 0, "l", 60000), APPLIED);
    EXPECT(STEP(world, 0, "a.Logged", "j/1", "{'n':1}"), APPLIED);
    ck_assert_str_eq(derived_types(world), "");
    EXPECT(STEP(world, 0, "a.Started", "j/1", "{'n':1}", ON_LEASE("l")), APPLIED);
    uint64_t revision = object_of(world, text("j/1")).revision;
    EXPECT(STEP(world, 0, "a.Noted", "j/1", .with = {.has_if_revision = true}), REVISION_MISMATCH);
    EXPECT(STEP(world, 0, "a.Noted", "j/1", .with.before_ms = world->time_ms), OBJECT_TOO_LATE);
    EXPECT(STEP(world, 0, "a.Noted", "j/1", "{'n':2}",
                .with = {.has_if_revision = true, .if_revision = revision}),
           APPLIED);
    EXPECT(STEP(world, 0, "a.Edited", "j/1", "{'n':3}", .with.if_digest = digest), APPLIED);
    EXPECT(STEP(world, 0, "a.Edited", "j/1", "{'n':4}", .with.if_digest = digest),
           REVISION_MISMATCH);
    EXPECT(STEP(world, 0, "a.Ended", "j/1"), STEP_WRONG_TARGET);
    EXPECT(STEP(world, 0, "a.Ended", "j/1", INTO("lost")), STEP_WRONG_TARGET);
    EXPECT(STEP(world, 0, "a.Ended", "j/1", INTO("gone")), STEP_WRONG_TARGET);
    EXPECT(STEP(world, 0, "a.Ended", "j/1", INTO("done"), .with.ttl_ms = 5), STEP_WRONG_LAPSE);
    EXPECT(STEP(world, 0, "a.Ended", "j/1", INTO("done")), APPLIED);
    EXPECT(do_release(world, 0, "l"), APPLIED);
    ck_assert_str_eq(state_of(world, "j/1"), "done");
}
END_TEST

START_TEST(a_full_share_refuses_only_steps_that_need_room)
{
    struct world *world = world_of_types();
    union event_payload grant = {.CapabilityGranted = {.capability_id = text("small"),
                                                       .subject = actor_key(2),
                                                       .rights = {1, {text("order/*")}},
                                                       .leases_max = 1}};
    enum outcome outcome = world_do(world, 0, EVENT_CapabilityGranted, &grant);
    char name[8] = "o/a";

    world_watcher.block = nullptr;
    for (; outcome == OUTCOME_APPLIED && name[2] < 'z'; name[2]++)
        outcome = STEP(world, 2, "shop.Placed", name, CENTS(5));
    EXPECT(outcome, OBJECT_SHARE_FULL);
    EXPECT(STEP(world, 2, "shop.Cancelled", "o/a"), APPLIED);
    EXPECT(STEP(world, 2, "shop.Placed", "o/a", CENTS(5)), APPLIED);
    EXPECT(STEP(world, 2, "shop.Paid", "o/a"), APPLIED);
}
END_TEST

/* ---- lapses ---- */

START_TEST(states_lapse_by_time_and_make_a_block_due)
{
    struct world *world = world_of_types();

    ck_assert_uint_eq(authority_due_ms(world->authority), 0);
    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(5), .with.ttl_ms = 90000), APPLIED);
    ck_assert_uint_eq(authority_due_ms(world->authority), world->time_ms + 1000);
    EXPECT(STEP(world, 0, "shop.Placed", "o/2", CENTS(5), .with.ttl_ms = 300), APPLIED);
    pass_time(world, 999);
    ck_assert_str_eq(state_of(world, "o/1"), "open");
    ck_assert_str_eq(state_of(world, "o/2"), "stale");
    pass_time(world, 1);
    ck_assert_str_eq(derived_types(world), "ObjectLapsed ");
    ck_assert_str_eq(state_of(world, "o/1"), "stale");
    pass_time(world, 5000);
    ck_assert_str_eq(derived_types(world), "ObjectExpired ObjectExpired ");
    ck_assert_uint_eq(authority_due_ms(world->authority), 0);
}
END_TEST

START_TEST(states_lapse_with_their_leases)
{
    struct world *world = world_of_types();

    EXPECT(STEP(world, 0, "a.Started", "j/1"), STEP_WRONG_LAPSE);
    EXPECT(STEP(world, 0, "a.Started", "j/1", ON_LEASE("l")), LEASE_LOST);
    EXPECT(do_issue(world, 0, "l", 500), APPLIED);
    EXPECT(STEP(world, 1, "a.Started", "j/1", ON_LEASE("l")), LEASE_NOT_HOLDER);
    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(5), ON_LEASE("l")), STEP_WRONG_LAPSE);
    EXPECT(STEP(world, 0, "a.Started", "j/1", ON_LEASE("l")), APPLIED);
    EXPECT(STEP(world, 1, "a.Edited", "j/1", "{'n':1}"), APPLIED);
    pass_time(world, 500);
    ck_assert_str_eq(derived_types(world), "LeaseExpired ObjectLapsed ");
    ck_assert_str_eq(state_of(world, "j/1"), "lost");
    ck_assert_uint_eq(authority_due_ms(world->authority), 0);

    EXPECT(do_issue(world, 0, "l", 500), APPLIED);
    EXPECT(STEP(world, 0, "a.Started", "j/2", ON_LEASE("l")), APPLIED);
    const union event_payload release = {.LeaseReleased = {text("l"), grant_of(world, "l")}};
    (void)world_bundle(world, 0);
    world_event(world, EVENT_LeaseReleased, &release);
    add_step(world, (struct step_wish){.name = "a.Edited", .object = "j/2"});
    EXPECT(world_apply(world)->codes.data[1], STEP_WRONG_STATE);
}
END_TEST

#define N_OVERDUE (2 * BLOCK_LAPSES_MAX + 100)

static void add_for_all(struct world *world, const char *step, const char *data)
{
    for (uint32_t i = 0; i < N_OVERDUE; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "o/%u", i);
        if (i % BUNDLE_EVENTS_MAX == 0)
            (void)world_bundle(world, 0);
        add_step(world, (struct step_wish){.name = step, .object = name, .data = data});
    }
}

START_TEST(a_block_records_few_lapses_but_no_step_finds_an_overdue_state)
{
    struct world *world = world_of_types();

    world_watcher.block = nullptr;
    add_for_all(world, "shop.Placed", "{'cents':5}");
    ck_assert_uint_eq(world_apply(world)->n_applied, N_OVERDUE);
    pass_time(world, 1000);
    ck_assert_uint_eq(world->executed.n_derived, BLOCK_LAPSES_MAX);
    ck_assert_uint_eq(authority_due_ms(world->authority), world->time_ms + 1);
    add_for_all(world, "shop.Paid", nullptr);
    ck_assert_uint_eq(world_apply(world)->n_applied, 0);
    ck_assert_uint_eq(world->executed.n_derived, N_OVERDUE - BLOCK_LAPSES_MAX);
}
END_TEST

START_TEST(a_rewind_moves_lapses_back)
{
    struct world *world = world_of_types();
    uint64_t true_ms = world->time_ms;

    world_watcher.block = nullptr;
    world->time_ms += 3600000;
    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(5)), APPLIED);
    const union event_payload rewind = {.ParameterChanged = {text(PARAMETER_REWIND), 1,
                                                             world->time_ms + SOON_MS,
                                                             approved_by_validators(3)}};
    EXPECT(change(world, EVENT_ParameterChanged, &rewind), APPLIED);
    world->time_ms = true_ms;
    pass_time(world, 0);
    ck_assert_uint_eq(object_of(world, text("o/1")).typed.lapses_ms,
                      true_ms + REWIND_MARGIN_MS + 1000);
    const struct object_search before = {.space = text("kernel"), .height = world->height - 1};
    ck_assert(!authority_remembers_objects(world->authority, &before, world->height));
    pass_time(world, REWIND_MARGIN_MS + 1000);
    ck_assert_str_eq(state_of(world, "o/1"), "stale");
}
END_TEST

/* ---- votes ---- */

/* `approvers` has a digit for each actor. Valid until the next call. */
static const char *policy(unsigned int need, const char *approvers, const char *request)
{
    static char definition[2048];
    char keys[512] = "", hex[65];

    for (const char *at = approvers; *at != 0; at++) {
        hex_encode(actor_key((unsigned int)(*at - '0')).b, sizeof(struct key), hex);
        (void)snprintf(keys + strlen(keys), sizeof(keys) - strlen(keys), "%s'%s'",
                       at > approvers ? "," : "", hex);
    }
    ck_assert_int_gt(
        snprintf(definition, sizeof(definition),
                 "{'type':'a.ask','approvers':{'need':%u,'keys':[%s]},'states':{"
                 "'pending':{'lapse':{'after_ms':1000,'to':'late'}},'late':{},'denied':{},"
                 "'approved':{'lapse':{'after_ms':500,'to':'late'}}},'steps':{"
                 "'%s':{'to':'pending','payload':true,'right':'ask/make'},"
                 "'a.Changed':{'from':'pending','to':'pending','store':true,'payload':true},"
                 "'a.Vote':{'from':'pending','to':'approved','approval':{'denied':'denied'}},"
                 "'a.Used':{'from':'approved','to':'none','by':'creator','right':'ask/make'}}}",
                 need, keys, request),
        0);
    return definition;
}

#define ASK "AdjudicationRequested"

/* Actors 2 to 5 may ask, and 2 of 2, 3 and 4 approve. Actor 5 has asked for r/1. */
static struct world *world_of_requests(void)
{
    struct world *world = world_of_types();

    for (unsigned int actor = 2; actor <= 5; actor++)
        EXPECT(do_grant(world, 0, (char[]){(char)('0' + actor), 0}, actor, "ask/make"), APPLIED);
    EXPECT(do_register(world, 0, "r/", policy(2, "234", ASK)), APPLIED);
    EXPECT(STEP(world, 5, ASK, "r/1", "{'run':'ls'}"), APPLIED);
    return world;
}

static enum outcome vote(struct world *world, unsigned int actor, const char *name, bool is_yes)
{
    uint64_t request = object_of(world, text(name)).typed.request_revision;

    return STEP(world, actor, "a.Vote", name,
                .with = {.vote = is_yes ? STEP_VOTE_YES : STEP_VOTE_NO,
                         .request = request != 0 ? request : 1});
}

START_TEST(k_votes_approve_one_use_and_leave_a_record)
{
    struct world *world = world_of_requests();
    const struct hash digest = hash_bytes(canonical("{'run':'ls'}"));
    const struct key voters[] = {actor_key(2), actor_key(4)}, requester = actor_key(5);
    uint64_t request = object_of(world, text("r/1")).revision;

    EXPECT(STEP(world, 2, "a.Vote", "r/1"), BAD_PAYLOAD);
    EXPECT(vote(world, 0, "r/1", true), VOTE_NOT_APPROVER);
    EXPECT(vote(world, 4, "r/1", true), APPLIED);
    EXPECT(vote(world, 4, "r/1", true), VOTE_REPEATED);
    EXPECT(STEP(world, 5, "a.Used", "r/1"), STEP_WRONG_STATE);
    EXPECT(vote(world, 2, "r/1", true), APPLIED);
    ck_assert_str_eq(derived_types(world), "ObjectStepped AdjudicationResolved ");
    const struct payload_AdjudicationResolved told = last_derived(world).AdjudicationResolved;
    ck_assert(span_eq(told.decision, text("approved")) && span_eq(told.resource, text("r/1")));
    ck_assert(told.request == request && told.need == 2 && hash_eq(&told.digest, &digest));
    ck_assert(span_eq(told.yes, span_of(voters, sizeof(voters))) && told.no.size == 0);
    ck_assert(key_eq(&told.requester, &requester));

    EXPECT(vote(world, 3, "r/1", false), VOTE_TOO_LATE);
    ck_assert_str_eq(door.note, "r/1 is in state \"approved\"");
    EXPECT(STEP(world, 2, "a.Used", "r/1"), STEP_NOT_CREATOR);
    EXPECT(STEP(world, 5, "a.Used", "r/1", .with.if_digest = {{1}}), REVISION_MISMATCH);
    EXPECT(STEP(world, 5, "a.Used", "r/1", .with.if_digest = digest), APPLIED);
    EXPECT(STEP(world, 5, "a.Used", "r/1", .with.if_digest = digest), STEP_WRONG_STATE);

    EXPECT(STEP(world, 5, ASK, "r/1", "{'run':'rm'}"), APPLIED);
    EXPECT(STEP(world, 3, "a.Vote", "r/1", .with = {.vote = STEP_VOTE_YES, .request = request}),
           VOTE_TOO_LATE);
    ck_assert_uint_eq(object_of(world, text("r/1")).typed.yes, 0);
}
END_TEST

START_TEST(a_changed_request_loses_its_votes)
{
    struct world *world = world_of_requests();
    uint64_t request = object_of(world, text("r/1")).revision;

    EXPECT(do_grant(world, 0, "editor", 4, "object/write"), APPLIED);
    EXPECT(vote(world, 2, "r/1", true), APPLIED);
    EXPECT(STEP(world, 4, "a.Changed", "r/1", "{'run':'rm'}"), APPLIED);
    EXPECT(STEP(world, 3, "a.Vote", "r/1", .with = {.vote = STEP_VOTE_YES, .request = request}),
           VOTE_TOO_LATE);
    EXPECT(vote(world, 4, "r/1", true), VOTE_OWN_REQUEST);
    EXPECT(vote(world, 3, "r/1", true), APPLIED);
    ck_assert_str_eq(state_of(world, "r/1"), "pending");
}
END_TEST

START_TEST(a_request_is_denied_when_it_can_no_longer_pass)
{
    struct world *world = world_of_requests();

    EXPECT(vote(world, 2, "r/1", false), APPLIED);
    ck_assert_str_eq(state_of(world, "r/1"), "pending");
    EXPECT(vote(world, 3, "r/1", false), APPLIED);
    ck_assert_str_eq(state_of(world, "r/1"), "denied");
    ck_assert(span_eq(last_derived(world).AdjudicationResolved.decision, text("denied")));

    EXPECT(do_register(world, 0, "t/", policy(2, "234", "ToolRequested")), APPLIED);
    EXPECT(STEP(world, 2, "ToolRequested", "t/1"), APPLIED);
    EXPECT(vote(world, 3, "t/1", false), APPLIED);
    ck_assert_str_eq(derived_types(world), "ObjectStepped ToolDecided ");
}
END_TEST

START_TEST(requests_and_approvals_expire)
{
    struct world *world = world_of_requests();

    EXPECT(STEP(world, 5, ASK, "r/2"), APPLIED);
    EXPECT(vote(world, 2, "r/2", true), APPLIED);
    EXPECT(vote(world, 3, "r/2", true), APPLIED);
    world->time_ms += 500;
    EXPECT(STEP(world, 5, "a.Used", "r/2"), STEP_WRONG_STATE);
    ck_assert_str_eq(derived_types(world), "ObjectLapsed ");
    EXPECT(vote(world, 2, "r/1", true), APPLIED); /* gives it no more time */
    world->time_ms += 500;
    EXPECT(vote(world, 3, "r/1", true), VOTE_TOO_LATE);
    ck_assert_str_eq(derived_types(world), "ObjectLapsed AdjudicationTimeout ");
    ck_assert_uint_eq(last_derived(world).AdjudicationTimeout.yes.size, sizeof(struct key));
    EXPECT(vote(world, 3, "r/9", true), VOTE_TOO_LATE);
}
END_TEST

START_TEST(a_rotation_gives_nobody_a_second_vote)
{
    struct world *world = world_of_requests();

    EXPECT(do_register(world, 0, "s/", policy(3, "23478", ASK)), APPLIED);
    EXPECT(STEP(world, 2, ASK, "s/1"), APPLIED);
    EXPECT(vote(world, 2, "s/1", true), VOTE_OWN_REQUEST);
    EXPECT(rotate(world, 2, 7), APPLIED);
    EXPECT(vote(world, 7, "s/1", true), VOTE_OWN_REQUEST);
    EXPECT(vote(world, 3, "s/1", true), APPLIED);
    EXPECT(rotate(world, 3, 8), APPLIED);
    EXPECT(vote(world, 8, "s/1", true), VOTE_REPEATED);
    EXPECT(rotate(world, 4, 9), APPLIED);
    EXPECT(vote(world, 9, "s/1", true), APPLIED);
    EXPECT(vote(world, 4, "s/1", true), KEY_ROTATED_AWAY);
}
END_TEST

static enum outcome consent(struct world *world, unsigned int actor, const char *definition)
{
    const union event_payload payload = {
        .SchemaApproved = {text("r/"), digest_of(definition), version_for(world, "r/").digest}};

    return world_do(world, actor, EVENT_SchemaApproved, &payload);
}

START_TEST(a_new_version_needs_the_present_k)
{
    struct world *world = world_of_requests();

    EXPECT(do_grant(world, 0, "registrar", 4, "schema/register"), APPLIED);
    EXPECT(do_register(world, 0, "r/", policy(1, "0", ASK)), SCHEMA_NOT_APPROVED);
    EXPECT(consent(world, 0, policy(1, "0", ASK)), VOTE_NOT_APPROVER);
    EXPECT(consent(world, 2, policy(1, "0", ASK)), APPLIED);
    EXPECT(consent(world, 2, policy(1, "0", ASK)), APPLIED);
    EXPECT(consent(world, 3, policy(1, "3", ASK)), APPLIED);
    EXPECT(do_register(world, 0, "r/", policy(1, "0", ASK)), SCHEMA_NOT_APPROVED);
    EXPECT(consent(world, 4, policy(1, "0", ASK)), APPLIED);
    EXPECT(do_register(world, 4, "r/", policy(1, "0", ASK)), SCHEMA_NOT_APPROVED);
    world->time_ms += TYPE_CONSENT_MS;
    EXPECT(do_register(world, 0, "r/", policy(1, "0", ASK)), SCHEMA_NOT_APPROVED);

    EXPECT(STEP(world, 5, ASK, "r/2"), APPLIED);
    EXPECT(vote(world, 2, "r/2", true), APPLIED);
    EXPECT(consent(world, 2, policy(2, "34", ASK)), APPLIED);
    EXPECT(consent(world, 3, policy(2, "34", ASK)), APPLIED);
    EXPECT(do_register(world, 0, "r/", policy(2, "34", ASK)), APPLIED);
    EXPECT(vote(world, 2, "r/2", true), VOTE_NOT_APPROVER);
    EXPECT(vote(world, 4, "r/2", true), APPLIED);
    ck_assert_str_eq(state_of(world, "r/2"), "pending"); /* the removed approver's vote is void */
    EXPECT(vote(world, 3, "r/2", true), APPLIED);
    ck_assert_str_eq(state_of(world, "r/2"), "approved");
    ck_assert_uint_eq(object_of(world, text("r/2")).typed.votes_version, 2);
}
END_TEST

/* ---- everything at once ---- */

static void add_random_step(struct world *world)
{
    static const char *const steps[][5] = {
        {"shop.Placed", "shop.Placed", "shop.Paid", "shop.Cancelled", "shop.Cancelled"},
        {"a.Started", "a.Noted", "a.Edited", "a.Ended", "a.Logged"},
        {ASK, "a.Vote", "a.Vote", "a.Changed", "a.Used"}};
    uint32_t type = roll(world, 3), step = roll(world, 5);
    const char name[] = {"ojr"[type], '/', (char)('1' + roll(world, 5)), 0};
    struct step_wish wish = {.name = steps[type][step], .object = name};

    if (step == 0 || (type == 1 && step != 3))
        wish.data = roll(world, 2) == 0 ? "{'cents':1}" : "{'cents':2}";
    if (type == 1 && step == 0)
        wish.with.lease = text("l");
    if (type == 1 && step == 3)
        wish.with.state = text(roll(world, 9) == 0 ? "done" : "none");
    if (strcmp(wish.name, "a.Vote") == 0) {
        wish.with.vote = roll(world, 5) == 0 ? STEP_VOTE_NO : STEP_VOTE_YES;
        wish.with.request = object_of(world, text(name)).typed.request_revision;
    }
    (void)world_bundle(world, wish.with.vote != STEP_VOTE_NONE ? 2 + roll(world, 3) : 0);
    add_step(world, wish);
}

START_TEST(watchers_and_restored_states_follow_random_steps)
{
    struct world *world = world_of_requests();
    const union event_payload lease = issue_of("l", "h", 400);

    world->random = (uint64_t)_i;
    for (uint32_t block = 0; block < 60; block++) {
        world->time_ms += roll(world, 4) == 0 ? roll(world, 700) : 1;
        (void)world_bundle(world, 0);
        world_event(world, EVENT_LeaseIssued, &lease);
        for (uint32_t n = roll(world, 20); n > 0; n--)
            add_random_step(world);
        (void)world_apply(world);
    }
    ck_assert_uint_gt(mirror.n_changes, 80);
}
END_TEST

/* Loads the bytes and, if that works, lets every state lapse. */
static bool survives(const struct world *world, struct span bytes)
{
    const struct wire_header header = {
        .rules_version = world->rules, .height = world->height + 1, .time_ms = world->time_ms * 2};
    void *arena = mmap(nullptr, world->arena_size, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    struct codec codec = {.source = &(struct codec_source){state_bytes_next, &bytes}};
    struct executed executed;

    ck_assert_ptr_ne(arena, MAP_FAILED);
    struct execution *execution =
        execution_load(arena, world->arena_size, &world->genesis, &(struct slot_seed){{1}}, &codec);
    bool is_loaded = codec_end(&codec) == nullptr;
    if (is_loaded && execution_height(execution) == world->height)
        execution_apply(execution, &header, nullptr, 0, &executed);
    ck_assert_int_eq(munmap(arena, world->arena_size), 0);
    return is_loaded;
}

/* The typed objects follow the last definition, and come before the nonces. */
START_TEST(a_damaged_entry_is_refused_or_harmless)
{
    static uint8_t memory[TWIN_STATE_BYTES_MAX];
    struct state_bytes saved = {.data = memory, .capacity = sizeof(memory)};
    struct world *world = world_of_requests();
    uint32_t n_refused = 0;

    EXPECT(vote(world, 2, "r/1", true), APPLIED);
    ck_assert(twin_save(world->execution, &saved));
    const struct span bytes = state_bytes_span(&saved), last = version_for(world, "r/").bytes;
    uint8_t *end = (uint8_t *)memmem(memory, bytes.size, last.data, last.size) + last.size;
    ck_assert(survives(world, bytes));
    for (uint8_t *at = end - 4; at < end + 200; at++) {
        for (uint8_t bit = 1; bit < 16; bit = (uint8_t)(bit * 8)) {
            *at ^= bit;
            n_refused += !survives(world, bytes);
            *at ^= bit;
        }
    }
    ck_assert_uint_gt(n_refused, 10);
}
END_TEST

START_TEST(a_rewind_leaves_an_overdue_state_overdue)
{
    struct world *world = world_of_types();

    world_watcher.block = nullptr;
    add_for_all(world, "shop.Placed", "{'cents':5}");
    (void)world_apply(world);
    world->time_ms += 1000;
    const union event_payload rewind = {.ParameterChanged = {text(PARAMETER_REWIND), 1,
                                                             world->time_ms + SOON_MS,
                                                             approved_by_validators(3)}};
    EXPECT(change(world, EVENT_ParameterChanged, &rewind), APPLIED);
    world->time_ms -= 500;
    add_for_all(world, "shop.Paid", nullptr);
    ck_assert_uint_eq(world_apply(world)->n_applied, 0);
}
END_TEST

UNIT_MAIN("step", nullptr, worlds_end, {
    tcase_add_test(tc, a_rejection_names_the_field_or_the_state);
    tcase_add_test(tc, rights_are_delegated_and_narrowed_as_text);
    tcase_add_test(tc, conditions_and_targets_are_checked);
    tcase_add_test(tc, a_full_share_refuses_only_steps_that_need_room);
    tcase_add_test(tc, states_lapse_by_time_and_make_a_block_due);
    tcase_add_test(tc, states_lapse_with_their_leases);
    tcase_add_test(tc, a_block_records_few_lapses_but_no_step_finds_an_overdue_state);
    tcase_add_test(tc, a_rewind_moves_lapses_back);
    tcase_add_test(tc, k_votes_approve_one_use_and_leave_a_record);
    tcase_add_test(tc, a_changed_request_loses_its_votes);
    tcase_add_test(tc, a_request_is_denied_when_it_can_no_longer_pass);
    tcase_add_test(tc, requests_and_approvals_expire);
    tcase_add_test(tc, a_rotation_gives_nobody_a_second_vote);
    tcase_add_test(tc, a_new_version_needs_the_present_k);
    tcase_add_test(tc, a_damaged_entry_is_refused_or_harmless);
    tcase_add_loop_test(tc, watchers_and_restored_states_follow_random_steps, 0, 4);
    tcase_add_test(tc, a_rewind_leaves_an_overdue_state_overdue);
})
