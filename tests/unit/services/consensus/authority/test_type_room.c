/* Rules 6: old versions of types give way to new ones. The numbers are those of the manual. */
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/object/typed.h"
#include "services/consensus/authority/query/fill.h"
#include "services/consensus/authority/type/type_room.h"
#include "tests/support/joint_rig.h"
#include "tests/support/object_mirror.h"

enum { OWNER = 0, APPROVER = 2, TENANT, RIVAL };

#define RETIRED "'retired':true,"
constexpr int LARGE = 40000;

/* Version `n` of a type, with a description of so many digits. Valid for the next three calls. */
static const char *sized(unsigned int n, int n_digits, const char *members)
{
    static char definitions[4][DEFINITION_BYTES_MAX + 256];
    static unsigned int n_calls;
    char *out = definitions[n_calls++ % 4];

    (void)snprintf(out, sizeof(definitions[0]),
                   "{%s'description':'%0*u','type':'t','states':{'on':{}},'steps':{"
                   "'t.Made':{'to':'on'},'t.Gone':{'from':'on','to':'none'}}}",
                   members, n_digits, n);
    return out;
}

static const char *plain(unsigned int n)
{
    return sized(n, 6, "");
}

/* The approvers are APPROVER and one that differs in each version. */
static const char *policy(unsigned int n, int n_digits)
{
    static char definition[DEFINITION_BYTES_MAX + 256];
    char keys[2][65];

    hex_encode(actor_key(APPROVER).b, sizeof(struct key), keys[0]);
    (void)snprintf(keys[1], sizeof(keys[1]), "ab%062u", n);
    (void)snprintf(definition, sizeof(definition),
                   "{'description':'%0*u','type':'a','approvers':{'need':1,'keys':['%s','%s']},"
                   "'states':{'pending':{'lapse':{'after_ms':9000000,'to':'none'}},'used':{},"
                   "'approved':{}},'steps':{'a.Asked':{'to':'pending'},"
                   "'a.Used':{'from':'approved','to':'used'},'a.Gone':{'from':'used','to':'none'},"
                   "'a.Vote':{'from':'pending','to':'approved','approval':{'denied':'none'}}}}",
                   n_digits, 0u, keys[0], keys[1]);
    return definition;
}

static const char *named(const char *format, unsigned int n)
{
    static char name[32];

    (void)snprintf(name, sizeof(name), "%s%u/", format, n);
    return name;
}

static enum outcome define(struct world *world, unsigned int actor, const char *prefix,
                           const char *definition)
{
    add_definition(world, actor, prefix, definition, (struct payload_SchemaDefined){.breaking = 1});
    return world_apply(world)->codes.data[0];
}

static struct world *world_of_tenants(uint64_t rules)
{
    struct world *world = world_new();

    world->rules = rules;
    EXPECT(do_grant(world, OWNER, "approver", APPROVER, "adjudication/vote"), APPLIED);
    EXPECT(do_grant(world, OWNER, "tenant", TENANT, "*/*"), APPLIED);
    EXPECT(do_grant(world, OWNER, "rival", RIVAL, "*/*"), APPLIED);
    return world;
}

static void churn(struct world *world, unsigned int actor, const char *prefix, unsigned int n,
                  int n_digits)
{
    for (unsigned int i = 0; i < n; i++)
        EXPECT(define(world, actor, prefix, sized((unsigned int)world->height, n_digits, "")),
               APPLIED);
}

static void change_policy(struct world *world, unsigned int actor, int n_digits)
{
    const struct version_view present = version_for(world, "p/");
    const char *next = policy((unsigned int)present.number + 1, n_digits);

    if (present.number > 0)
        EXPECT(world_do(world, APPROVER,
                        EVENT(SchemaApproved, text("p/"), digest_of(next), present.digest)),
               APPLIED);
    EXPECT(define(world, actor, "p/", next), APPLIED);
}

static void approve(struct world *world, const char *name)
{
    EXPECT(STEP(world, OWNER, "a.Asked", name), APPLIED);
    EXPECT(STEP(world, APPROVER, "a.Vote", name,
                .with = {.vote = STEP_VOTE_YES, .request = object_of(world, text(name)).created}),
           APPLIED);
}

/* `number` 0: how many versions of the prefix are kept. Otherwise 1 if that one is. */
static uint32_t kept(const struct world *world, const char *prefix, uint64_t number)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < authority_count_versions(world->authority, text("kernel")); i++) {
        const struct version_view version =
            authority_version_at(world->authority, text("kernel"), i);
        const struct hash digest = definition_digest(version.bytes);
        ck_assert(version.place == i && hash_eq(&digest, &version.digest));
        n += span_eq(version.prefix, text(prefix)) && (number == 0 || version.number == number);
    }
    return n;
}

/* The world goes on from a saved state. Returns the fault instead, if there is one. */
static const char *restart(struct world *world)
{
    static uint8_t memory[4 * MIB];
    struct state_bytes bytes = {.data = memory, .capacity = sizeof(memory)};
    const size_t size = execution_size(&world->genesis.limits);
    struct codec saving = {.sink = state_bytes_sink(&bytes)};

    execution_save(world->execution, &saving);
    if (codec_end(&saving) != nullptr)
        return saving.fault;
    void *arena = mmap(nullptr, size, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    struct span left = state_bytes_span(&bytes);
    struct codec codec = {.source = &(struct codec_source){state_bytes_next, &left}};
    struct execution *loaded =
        execution_load(arena, size, &world->genesis, &(struct slot_seed){{7, 7}}, &codec);
    if (codec_end(&codec) != nullptr)
        return codec.fault;
    world->execution = loaded;
    world->authority = execution_authority(loaded);
    return "";
}

#define RESTART(world) ck_assert_str_eq(restart(world), "")

START_TEST(a_type_changes_without_end_and_its_objects_and_programs_go_on)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);
    const struct hash first = digest_of(ORDER), unknown = {{9}};
    char next[1024];

    EXPECT(do_register(world, OWNER, "o/", ORDER), APPLIED);
    EXPECT(STEP(world, OWNER, "shop.Placed", "o/1", CENTS(1)), APPLIED);
    EXPECT(STEP(world, OWNER, "shop.Paid", "o/1"), APPLIED);
    for (unsigned int n = 2; n <= 1500; n++) {
        /* The new state sorts before the others. */
        (void)snprintf(
            next, sizeof(next), "{'description':'%u',%s", n,
            &ORDER_WITH(100, "'aside':{},", "'shop.Aside':{'from':'paid','to':'aside'},")[1]);
        EXPECT(do_register(world, OWNER, "o/", next), APPLIED);
        if (n == 512)
            EXPECT(STEP(world, OWNER, "shop.Placed", "o/2", CENTS(1), unknown), UNKNOWN_SCHEMA);
        if (n == 513)
            EXPECT(STEP(world, OWNER, "shop.Placed", "o/2", CENTS(1), first), APPLIED);
    }
    const struct type_pool *pool = &world->authority->types->pool;
    const size_t each =
        definition_size(world->authority->types->shelves[0].versions[0]->definition);
    ck_assert_uint_le(pool->definitions.n_used, type_pool_need(513, each));
    ck_assert_uint_lt(pool->n_gaps, 513 / 3);
    ck_assert_uint_le(pool->entries.n_used,
                      513 * sizeof(struct type_version) + sizeof(struct type));
    if (_i == 1)
        RESTART(world);
    ck_assert_uint_eq(version_for(world, "o/").number, 1500);
    ck_assert(kept(world, "o/", 0) == 512 && kept(world, "o/", 989) && !kept(world, "o/", 988));
    ck_assert_str_eq(state_of(world, "o/1"), "paid");
    EXPECT(STEP(world, OWNER, "shop.Aside", "o/1"), APPLIED);
    ck_assert_str_eq(state_of(world, "o/1"), "aside");
    EXPECT(STEP(world, OWNER, "shop.Placed", "o/3", CENTS(100), first), APPLIED);
    EXPECT(STEP(world, OWNER, "shop.Placed", "o/4", CENTS(101), first), BAD_PAYLOAD);
}
END_TEST

START_TEST(a_shelf_that_rules_5_have_filled_has_room_under_rules_6)
{
    struct world *world = world_of_tenants(5);

    for (unsigned int n = 0; n < 256; n++) {
        EXPECT(define(world, OWNER, named("t/", n), plain(0)), APPLIED);
        EXPECT(define(world, OWNER, named("t/", n), sized(0, 6, RETIRED)), APPLIED);
    }
    EXPECT(define(world, OWNER, "new/", plain(0)), SCHEMA_FULL);
    RESTART(world);
    world->rules = RULES_ENDLESS_VERSIONS;
    EXPECT(define(world, TENANT, "new/", plain(0)), APPLIED);
    ck_assert(!kept(world, "t/0/", 1) && kept(world, "t/0/", 2) && kept(world, "t/1/", 1));
    RESTART(world);
    EXPECT(define(world, TENANT, "t/1/", plain(0)), APPLIED);
    ck_assert_uint_eq(version_for(world, "t/1/").number, 3);
    EXPECT(define(world, TENANT, "t/0/", plain(0)), APPLIED); /* nothing is left of it */
    ck_assert_uint_eq(version_for(world, "t/0/").number, 1);
}
END_TEST

START_TEST(types_come_and_go_without_end)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);

    for (unsigned int n = 0; n < 700; n++) {
        EXPECT(define(world, TENANT, named("t/", n), plain(0)), APPLIED);
        EXPECT(define(world, TENANT, named("t/", n), sized(0, 6, RETIRED)), APPLIED);
    }
    ck_assert(kept(world, "t/443/", 0) == 0 && kept(world, "t/444/", 0) == 2);
    ck_assert_uint_le(world->authority->types->pool.entries.n_used,
                      513 * sizeof(struct type_version) + 258 * sizeof(struct type));
    EXPECT(define(world, TENANT, "t/", plain(0)), APPLIED);
    RESTART(world);
    EXPECT(define(world, TENANT, "t/699/", plain(0)), SCHEMA_OVERLAPS);
}
END_TEST

/* The tenant's history is the largest, but the owner's version of the same type is older. */
START_TEST(the_newest_version_of_a_type_is_its_last_to_go)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);

    EXPECT(define(world, OWNER, "a/", plain(0)), APPLIED);
    EXPECT(define(world, TENANT, "a/", sized(0, 6, RETIRED)), APPLIED);
    churn(world, TENANT, "b/", 600, 6);
    ck_assert_uint_eq(kept(world, "a/", 0), 2);
}
END_TEST

START_TEST(a_full_namespace_still_replaces_its_types)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);

    for (unsigned int n = 0; n < 256; n++) {
        const unsigned int actor = n < 128 ? TENANT : n < 192 ? RIVAL : OWNER;
        if (n == 128 || n == 192)
            EXPECT(define(world, n == 128 ? TENANT : RIVAL, "more/", plain(0)), SCHEMA_FULL);
        EXPECT(define(world, actor, named("t/", n), plain(0)), APPLIED);
    }
    EXPECT(define(world, OWNER, "more/", plain(0)), SCHEMA_FULL);
    churn(world, TENANT, "t/0/", 300, 100);
    churn(world, OWNER, "t/255/", 300, 100);
    EXPECT(STEP(world, OWNER, "t.Made", "t/1/x"), APPLIED);
    EXPECT(define(world, TENANT, "t/1/", sized(0, 6, RETIRED)), APPLIED);
    EXPECT(define(world, OWNER, "more/", plain(0)), SCHEMA_FULL);
    EXPECT(STEP(world, OWNER, "t.Gone", "t/1/x"), APPLIED);
    EXPECT(define(world, OWNER, "more/", plain(0)), APPLIED);
}
END_TEST

START_TEST(only_a_larger_version_needs_bytes)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);
    const int frame = (int)canonical(sized(0, LARGE, "")).size - LARGE;
    const int rest = 1024 * 1024 - 26 * (LARGE + frame) - frame;

    EXPECT(define(world, TENANT, "t/0/", sized(0, LARGE, "")), APPLIED);
    for (unsigned int n = 1; n < 26; n++)
        EXPECT(define(world, OWNER, named("t/", n), sized(0, LARGE, "")), APPLIED);
    EXPECT(define(world, OWNER, "last/", sized(0, rest + 1, "")), SCHEMA_FULL);
    EXPECT(define(world, OWNER, "last/", sized(0, rest - 1, "")), APPLIED);
    EXPECT(define(world, OWNER, "last/", sized(1, rest, "")), APPLIED);
    EXPECT(define(world, OWNER, "last/", sized(2, rest + 1, "")), SCHEMA_FULL);
    churn(world, TENANT, "t/0/", 60, LARGE);
    ck_assert_uint_eq(kept(world, "t/0/", 0), 1 + 1040 * 1024 / (unsigned int)(LARGE + frame));
    EXPECT(define(world, TENANT, "t/0/", sized(0, LARGE + 1, "")), SCHEMA_FULL);

    /* The member that retires a type takes nine bytes. What it gains that way is not its own. */
    EXPECT(STEP(world, OWNER, "t.Made", "t/0/x"), APPLIED);
    EXPECT(define(world, TENANT, "t/0/", sized(0, LARGE + 56, RETIRED)), SCHEMA_FULL);
    EXPECT(define(world, TENANT, "t/0/", sized(0, LARGE + 55, RETIRED)), APPLIED);
    EXPECT(define(world, TENANT, "t/0/", sized(0, LARGE + 64, "")), SCHEMA_FULL);
    RESTART(world);
}
END_TEST

START_TEST(a_member_is_one_tenant_with_all_its_grants)
{
    n_validators = 4;
    struct world *world = world_new();

    world->rules = (uint64_t)_i;
    hand_over(world, "root-a");
    hand_over(world, "root-b");
    EXPECT(root_does(world, GRANT("@acme:all", ACME)), APPLIED);
    EXPECT(root_does(world, GRANT("@bolt:all", BOLT)), APPLIED);
    for (unsigned int n = 0; n < 128; n++)
        EXPECT(define(world, ACME, named("t/", n), plain(0)), APPLIED);
    EXPECT(root_does(world, GRANT("@acme:more", NEXT)), APPLIED);
    ck_assert_int_eq(define(world, NEXT, "more/", plain(0)),
                     _i == 5 ? OUTCOME_APPLIED : OUTCOME_SCHEMA_FULL);
    EXPECT(define(world, BOLT, "bolt/", plain(0)), APPLIED);
}
END_TEST

START_TEST(the_largest_history_gives_way)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);

    churn(world, OWNER, "o/", 11, 6);
    churn(world, RIVAL, "r/", 101, 6);
    churn(world, TENANT, "t/", 900, 6);
    ck_assert(kept(world, "o/", 0) == 11 && kept(world, "r/", 0) == 101);
    ck_assert_uint_eq(kept(world, "t/", 0), 400);
    churn(world, RIVAL, "r/", 301, 6);
    ck_assert_uint_eq(kept(world, "o/", 0), 11);
    ck_assert(kept(world, "t/", 0) == 250 && kept(world, "r/", 0) == 251);

    /* Large versions weigh more than many small ones. */
    churn(world, OWNER, "large/", 100, LARGE);
    ck_assert(kept(world, "r/", 0) > 200 && kept(world, "large/", 0) < 60);
}
END_TEST

START_TEST(a_version_with_votes_outlasts_the_others)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);
    struct claim_object claim = {.name = "p/open"};

    change_policy(world, OWNER, 6);
    approve(world, "p/open");
    change_policy(world, OWNER, 6);
    approve(world, "p/gone");
    change_policy(world, OWNER, 6);
    EXPECT(STEP(world, OWNER, "a.Used", "p/gone"), APPLIED);
    if (_i == 1)
        RESTART(world);
    EXPECT(STEP(world, OWNER, "a.Gone", "p/gone"), APPLIED);
    for (unsigned int n = 0; n < 600; n++)
        change_policy(world, OWNER, 6);
    if (_i == 1)
        RESTART(world);
    ck_assert(kept(world, "p/", 1) && !kept(world, "p/", 2));
    authority_claim_votes(world->authority, text("kernel"), &claim);
    ck_assert(claim.yes.n == 1 && strcmp(claim.state, "approved") == 0);
    EXPECT(STEP(world, OWNER, "a.Used", "p/open"), APPLIED);
}
END_TEST

/* Each version of the tenant's policy has a request with a vote. */
static void decide_under_each(struct world *world, unsigned int n, int n_digits)
{
    for (unsigned int i = 1; i <= n; i++) {
        change_policy(world, TENANT, n_digits);
        approve(world, named("p/", i));
    }
}

START_TEST(votes_keep_a_version_only_within_half_of_the_shelf)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);

    decide_under_each(world, 300, 6);
    churn(world, RIVAL, "r/", 230, 6);
    ck_assert(kept(world, "r/", 0) == 230 && kept(world, "p/", 0) == 282);
    churn(world, RIVAL, "r/", 300, 6);
    churn(world, OWNER, "o/", 300, 6);
    ck_assert_uint_eq(kept(world, "p/", 0), 257);
}
END_TEST

START_TEST(the_votes_under_a_dropped_version_count_no_longer)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);
    struct claim_object ended = {.name = "p/1/"}, unused = {.name = "p/2/"};

    decide_under_each(world, 3, LARGE);
    EXPECT(STEP(world, OWNER, "a.Used", "p/1/"), APPLIED);
    for (unsigned int i = 4; i <= 60; i++) {
        change_policy(world, TENANT, LARGE);
        approve(world, named("p/", i));
    }
    if (_i == 1)
        RESTART(world);
    ck_assert(!kept(world, "p/", 3) && kept(world, "p/", 20));
    const struct object_typed fact = object_of(world, text("p/1/")).typed;
    ck_assert(fact.yes == 1 && fact.votes_version == 1);
    authority_claim_votes(world->authority, text("kernel"), &ended);
    ck_assert(ended.yes.n == 0 && strcmp(ended.state, "used") == 0);
    authority_claim_votes(world->authority, text("kernel"), &unused);
    ck_assert(unused.yes.n == 0 && strcmp(unused.state, "pending") == 0);

    EXPECT(STEP(world, OWNER, "a.Used", "p/2/"), STEP_WRONG_STATE);
    const uint64_t request = object_of(world, text("p/2/")).typed.request_revision;
    EXPECT(STEP(world, APPROVER, "a.Vote", "p/2/",
                .with = {.vote = STEP_VOTE_YES, .request = request}),
           APPLIED);
    EXPECT(STEP(world, OWNER, "a.Used", "p/2/"), APPLIED);
    EXPECT(STEP(world, OWNER, "a.Used", "p/20/"), APPLIED);
    EXPECT(STEP(world, OWNER, "a.Gone", "p/1/"), APPLIED);
    RESTART(world);
}
END_TEST

/* The first version of the second policy gets the memory and the number of the dropped one. */
START_TEST(votes_never_pass_to_a_version_of_another_type)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);

    for (unsigned int i = 1; i == 1 || kept(world, "p/", 1); i++) {
        change_policy(world, TENANT, LARGE);
        approve(world, named("p/", i));
    }
    EXPECT(define(world, TENANT, "q/", policy(1, 6)), APPLIED);
    EXPECT(STEP(world, OWNER, "a.Used", "p/1/"), STEP_WRONG_STATE);
}
END_TEST

START_TEST(a_drop_enters_the_root)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);
    struct authority *state = (struct authority *)(uintptr_t)world->authority;
    const struct hash entry = entry_key("apm2/type-dropped/1", text("kernel"), text("a/"));

    churn(world, OWNER, "a/", 512, 6);
    const struct type_plan plan = {.prefix = text("b/"),
                                   .definition = state->types->shelves[0].versions[0]->definition};
    ck_assert_ptr_nonnull(type_add(state, &plan));
    type_room_restore(state, 0);
    /* The entry's key, the size of its value in two bytes, and the version's number. */
    ck_assert_uint_eq(state->changes.size, sizeof(entry) + 3);
    ck_assert_mem_eq(state->changes.bytes, &entry, sizeof(entry));
    ck_assert_uint_eq(state->changes.bytes[sizeof(entry) + 2], 1);
}
END_TEST

START_TEST(a_watch_learns_a_version_that_its_record_cannot_hold)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);

    mirror_begin();
    for (unsigned int n = 0; n < 256; n++)
        change_policy(world, OWNER, 6);
    approve(world, "p/1");
    ck_assert_str_eq(derived_types(world), "ObjectStepped AdjudicationResolved ");
    change_policy(world, OWNER, 6);
    approve(world, "p/2");
    ck_assert_str_eq(derived_types(world), "ObjectStepped ApproversNamed AdjudicationResolved ");
    ck_assert_uint_eq(object_of(world, text("p/2")).typed.votes_version, 257);
    EXPECT(do_revoke(world, OWNER, "approver"), APPLIED);
    EXPECT(STEP(world, OWNER, "a.Used", "p/2"), STEP_WRONG_STATE);
    ck_assert_str_eq(derived_types(world), "ObjectLapsed ApproversNamed ");
    ck_assert_uint_eq(last_derived(world).ApproversNamed.votes_version, 257);
    world_watcher.block = nullptr;
}
END_TEST

#define REFUSED(field, value, why)                                                                 \
    do {                                                                                           \
        const typeof(field) before = (field);                                                      \
        (field) = (value);                                                                         \
        const char *fault = restart(world);                                                        \
        ck_assert_msg(strstr(fault, why) != nullptr, "%s = %s: \"%s\"", #field, #value, fault);    \
        (field) = before;                                                                          \
    } while (0)

START_TEST(a_saved_state_has_its_versions_in_order)
{
    struct world *world = world_of_tenants(RULES_ENDLESS_VERSIONS);

    churn(world, OWNER, "a/", 3, 6);
    EXPECT(define(world, OWNER, "b/", ORDER), APPLIED);
    EXPECT(STEP(world, OWNER, "t.Made", "a/1"), APPLIED);
    struct type_version *const *versions = world->authority->types->shelves[0].versions;
    struct typed *typed = typed_at(world->authority, object_find(world->authority, 0, text("a/1")));
    REFUSED(versions[2]->number, 2, "does not fit");
    REFUSED(versions[2]->number, OBJECT_REVISION_MAX + UINT64_C(1), "does not fit");
    REFUSED(versions[0]->compatible_since, 0, "does not fit");
    REFUSED(versions[2]->compatible_since, 3, "does not fit");
    REFUSED(versions[2]->policy_since, 4, "does not fit");
    versions[2]->policy_since = 3;
    REFUSED(versions[2]->compatible_since, 2, "does not fit");
    REFUSED(versions[1]->definition, versions[3]->definition, "does not fit");
    REFUSED(versions[3]->is_last, true, "without being retired");
    REFUSED(typed->votes_version, 3, "never had");
    versions[2]->number = 9; /* after a gap, only the steps are compared */
    REFUSED(versions[2]->definition, versions[3]->definition, "does not fit");
    RESTART(world);
    EXPECT(STEP(world, OWNER, "t.Gone", "a/1"), APPLIED);
    versions = world->authority->types->shelves[0].versions;
    versions[3]->type->prefix[0] = 'a';
    REFUSED(versions[3]->type->prefix_size, 1, "its prefix");
}
END_TEST

static uint32_t load_of(const struct world *world, enum space_room room)
{
    struct fill fills[SPACE_ROOMS];

    ck_assert(authority_space_fills(world->authority, 0, fills));
    ck_assert_uint_eq(fills[room].max, ((uint32_t[]){256, 1024 * 1024, 1024})[room]);
    return fills[room].n;
}

START_TEST(the_fill_is_that_of_the_tenant_nearest_to_its_end)
{
    struct world *world = world_of_tenants((uint64_t)_i);
    const uint32_t size = (uint32_t)canonical(plain(0)).size;

    churn(world, OWNER, "o/", 5, 6);
    churn(world, TENANT, "t/", 3, 6);
    churn(world, RIVAL, "r/", 1, 6);
    churn(world, RIVAL, "s/", 1, 6);
    ck_assert_uint_eq(load_of(world, ROOM_OF_VERSIONS), _i == 5 ? 10 + 3 : 4 + 2);
    ck_assert_uint_eq(load_of(world, ROOM_OF_DEFINITION_BYTES), (_i == 5 ? 13 : 6) * size);
    ck_assert(!authority_space_fills(world->authority, world->authority->n_spaces, nullptr));
}
END_TEST

UNIT_MAIN("type_room", nullptr, worlds_end, {
    tcase_add_loop_test(tc, a_type_changes_without_end_and_its_objects_and_programs_go_on, 0, 2);
    tcase_add_test(tc, a_shelf_that_rules_5_have_filled_has_room_under_rules_6);
    tcase_add_test(tc, types_come_and_go_without_end);
    tcase_add_test(tc, the_newest_version_of_a_type_is_its_last_to_go);
    tcase_add_test(tc, a_full_namespace_still_replaces_its_types);
    tcase_add_test(tc, only_a_larger_version_needs_bytes);
    tcase_add_loop_test(tc, a_member_is_one_tenant_with_all_its_grants, 5, 7);
    tcase_add_test(tc, the_largest_history_gives_way);
    tcase_add_loop_test(tc, a_version_with_votes_outlasts_the_others, 0, 2);
    tcase_add_test(tc, votes_keep_a_version_only_within_half_of_the_shelf);
    tcase_add_loop_test(tc, the_votes_under_a_dropped_version_count_no_longer, 0, 2);
    tcase_add_test(tc, votes_never_pass_to_a_version_of_another_type);
    tcase_add_test(tc, a_drop_enters_the_root);
    tcase_add_test(tc, a_watch_learns_a_version_that_its_record_cannot_hold);
    tcase_add_test(tc, a_saved_state_has_its_versions_in_order);
    tcase_add_loop_test(tc, the_fill_is_that_of_the_tenant_nearest_to_its_end, 5, 7);
})
