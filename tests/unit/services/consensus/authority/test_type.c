/* Registering types: prefixes, versions, rights and room, and what the door says. */
#include "services/consensus/authority/type/type.h"

#include "tests/support/type_rig.h"
#include "tests/support/unit.h"

static const struct hash no_version;

static struct world *world_of_orders(void)
{
    struct world *world = world_new();

    EXPECT(do_register(world, 0, "o/", ORDER), APPLIED);
    return world;
}

static enum outcome grant_below(struct world *world, unsigned int subject, const char *right,
                                const char *prefix)
{
    char id[16];

    (void)snprintf(id, sizeof(id), "c%u", subject);
    union event_payload payload = {.CapabilityGranted = {.capability_id = text(id),
                                                         .subject = actor_key(subject),
                                                         .resource_prefix = text(prefix)}};
    add_rights(&payload.CapabilityGranted.rights, right);
    return world_do(world, 0, EVENT_CapabilityGranted, &payload);
}

START_TEST(a_type_is_in_force_from_the_next_record)
{
    struct world *world = world_new();
    const struct step_wish placed = {"shop.Placed", "o/1", CENTS(5), .digest = digest_of(ORDER)};

    pass_time(world, 1);
    (void)world_bundle(world, 1);
    add_step(world, placed);
    add_registration(world, "o/", canonical(ORDER), no_version);
    add_step(world, placed);
    EXPECT(authority_admit(world->authority, &world->bundles[0], 2).code, APPLIED);
    const struct span codes = world_apply(world)->codes;
    EXPECT(codes.data[0], UNKNOWN_TYPE);
    EXPECT(codes.data[1], APPLIED);
    EXPECT(codes.data[2], APPLIED);

    const struct version_view version = version_for(world, "o/1");
    const struct key registrant = actor_key(1);
    ck_assert(span_eq(version.name, text("shop.order")) &&
              key_eq(&version.registrant, &registrant));
    ck_assert(span_eq(version.bytes, canonical(ORDER)) && version.is_newest);
    ck_assert(version.number == 1 && version.height == 2 && version.seq == 1);
    ck_assert_uint_eq(version.time_ms, world->time_ms);
    ck_assert_uint_eq(authority_count_versions(world->authority, text("payments")), 0);
}
END_TEST

static const struct bad_row {
    const char *definition, *said;
} bad_rows[] = {
    {ORDER_WITH(100, "", "'a.B':{'to':'open','payload':{'anyOf':[]}},"), "anyOf"},
    {ORDER_WITH(100, "", "'LeaseIssued':{'to':'open'},"), "LeaseIssued"},
    {ORDER_WITH(100, "", "'SchemaRegistered':{'to':'open'},"), "SchemaRegistered"},
    {ORDER_WITH(100, "", "'ToolDecided':{'to':'open'},"), "ToolDecided"},
    {ORDER_WITH(100, "", "'ActorRetired':{'to':'open'},"), "ActorRetired"},
    {ORDER_WITH(100, "", "'a.B':{'to':'nowhere'},"), "nowhere"},
    {ORDER_WITH(100, "",
                "'a.B':{'to':'open','payload':{'properties':{'x':{'items':{'items':{'items':{"
                "'items':{'items':{'items':{'items':{'items':{'type':'null'}}}}}}}}}}}},"),
     "items"},
    {"[]", "definition"},
};

START_TEST(a_bad_definition_is_refused_by_name)
{
    struct world *world = world_of_orders();

    EXPECT(do_register(world, 0, "p/", bad_rows[_i].definition), SCHEMA_INVALID);
    EXPECT(door.code, SCHEMA_INVALID);
    ck_assert_msg(strstr(door.text, bad_rows[_i].said) != nullptr, "%s", door.text);
    ck_assert_msg(strstr(door.note, bad_rows[_i].said) != nullptr, "%s", door.note);
    ck_assert_uint_eq(version_for(world, "p/").number, 0);
}
END_TEST

START_TEST(too_large_a_definition_is_not_read)
{
    static const uint8_t bytes[DEFINITION_BYTES_MAX + 1];
    struct world *world = world_of_orders();

    (void)world_bundle(world, 0);
    add_registration(world, "p/", span_of(bytes, sizeof(bytes)), no_version);
    EXPECT(apply_judged(world), BAD_PAYLOAD);
    ck_assert_ptr_nonnull(strstr(door.text, "definition"));
}
END_TEST

START_TEST(prefixes_do_not_overlap)
{
    static const char *const apart[] = {"q/b/", "n/", "q/a/", "o0", "q/c"};
    static const char *const overlapping[] = {"o", "o/x", "q", "q/", "q/b", "q/b/x", "q/c/"};
    struct world *world = world_of_orders();

    for (size_t i = 0; i < N_ELEMENTS(apart); i++)
        EXPECT(do_register(world, 0, apart[i], ORDER), APPLIED);
    for (size_t i = 0; i < N_ELEMENTS(overlapping); i++) {
        EXPECT(do_register(world, 0, overlapping[i], ORDER), SCHEMA_OVERLAPS);
        EXPECT(door.code, APPLIED); /* the other type may be retired by the time it is executed */
    }
    ck_assert_str_eq(door.note, "resource: overlaps the prefix \"q/c\"");
    for (size_t i = 0; i < N_ELEMENTS(apart); i++)
        ck_assert(span_eq(version_for(world, apart[i]).prefix, text(apart[i])));
    ck_assert_uint_eq(version_for(world, "q/b0").number, 0);
}
END_TEST

START_TEST(raw_writes_and_types_exclude_each_other)
{
    struct world *world = world_new();

    EXPECT(EDIT(world, 0, put_of("o/1", 3)), APPLIED);
    EXPECT(do_register(world, 0, "o/", ORDER), SCHEMA_PREFIX_IN_USE);
    EXPECT(EDIT(world, 0, delete_of("o/1"), put_of("o", 3)), APPLIED);
    EXPECT(do_register(world, 0, "o/", ORDER), APPLIED);
    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(5)), APPLIED);
    EXPECT(EDIT(world, 0, put_of("o/1", 3)), OBJECT_TYPED);
    EXPECT(EDIT(world, 0, delete_of("o/1")), OBJECT_TYPED);
    EXPECT(EDIT(world, 0, put_of("p", 3), put_of("o/2", 3)), OBJECT_TYPED);
    ck_assert_uint_eq(object_of(world, text("p")).revision, 0);

    const struct object_edit expectation = {.action = OBJECT_EXPECT, .name = text("o/1")};
    EXPECT(EDIT(world, 0, if_revision(expectation, object_of(world, text("o/1")).revision),
                put_of("p", 3)),
           APPLIED);
}
END_TEST

START_TEST(a_new_version_has_to_be_compatible)
{
    struct world *world = world_of_orders();

    EXPECT(do_register(world, 0, "o/", ORDER_WITH(99, "", "")), SCHEMA_INCOMPATIBLE);
    EXPECT(door.code, SCHEMA_INCOMPATIBLE);
    ck_assert_msg(strstr(door.text, "cents") != nullptr, "%s", door.text);
    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(101)), BAD_PAYLOAD);
    EXPECT(do_register(world, 0, "o/", ORDER_WITH(200, "", "")), APPLIED);
    EXPECT(STEP(world, 0, "shop.Placed", "o/1", CENTS(101)), APPLIED);
    EXPECT(do_register(world, 0, "o/", ORDER), SCHEMA_INCOMPATIBLE);
    ck_assert_uint_eq(version_for(world, "o/").number, 2);
    ck_assert(!authority_version_at(world->authority, text("kernel"), 0).is_newest);
}
END_TEST

START_TEST(of_two_versions_that_race_one_is_applied)
{
    static const char *const rivals[][2] = {{ORDER, ORDER_WITH(101, "", "")},
                                            {ORDER_WITH(200, "", ""), ORDER_WITH(300, "", "")}};
    struct world *world = world_new();

    for (uint32_t round = 0; round < N_ELEMENTS(rivals); round++) {
        const struct hash present = version_for(world, "o/").digest;
        for (unsigned int actor = 0; actor < 3; actor++) {
            (void)world_bundle(world, actor % 2);
            add_registration(world, "o/", canonical(rivals[round][actor % 2]), present);
        }
        const struct span codes = world_apply(world)->codes;
        EXPECT(codes.data[0], APPLIED);
        EXPECT(codes.data[1], SCHEMA_CHANGED);
        EXPECT(codes.data[2], APPLIED); /* a repeat of the first */
        ck_assert_uint_eq(version_for(world, "o/").number, round + 1);
    }
    (void)world_bundle(world, 0);
    add_registration(world, "p/", canonical(ORDER), digest_of(ORDER));
    EXPECT(apply_judged(world), SCHEMA_CHANGED);
}
END_TEST

/* The new state and step sort first, so all others get new numbers. */
START_TEST(objects_and_old_digests_outlive_a_new_version)
{
    const char *newer = ORDER_WITH(200, "'held':{},", "'a.Held':{'from':'open','to':'held'},");
    struct world *world = world_of_orders();
    const struct hash old = digest_of(ORDER);

    for (const char *const *name = (const char *const[]){"o/1", "o/2", "o/3", nullptr}; *name;
         name++)
        EXPECT(STEP(world, 0, "shop.Placed", *name, CENTS(5)), APPLIED);
    EXPECT(do_register(world, 0, "o/", newer), APPLIED);
    ck_assert_str_eq(state_of(world, "o/1"), "open");
    EXPECT(STEP(world, 0, "shop.Paid", "o/1", .digest = old), APPLIED);
    EXPECT(STEP(world, 0, "a.Held", "o/2", .digest = old), UNKNOWN_TYPE);
    EXPECT(STEP(world, 0, "a.Held", "o/2"), APPLIED);
    EXPECT(STEP(world, 0, "shop.Placed", "o/4", CENTS(101), .digest = old), BAD_PAYLOAD);
    pass_time(world, 1000);
    ck_assert_str_eq(state_of(world, "o/1"), "paid");
    ck_assert_str_eq(state_of(world, "o/2"), "held");
    ck_assert_str_eq(state_of(world, "o/3"), "stale");
}
END_TEST

START_TEST(a_door_that_is_behind_refuses_nothing_that_is_applied)
{
    struct world *behind = world_of_orders(), *current = world_of_orders();
    const char *newer = ORDER_WITH(200, "", "");

    EXPECT(do_register(current, 0, "o/", newer), APPLIED);
    EXPECT(do_register(current, 0, "p/", newer), APPLIED);
    for (uint32_t i = 0; i < 8; i++) {
        char name[] = {"op"[i & 1], '/', (char)('0' + i), 0};
        (void)world_bundle(current, 0);
        add_step(current, (struct step_wish){"shop.Placed", name,
                                             (i & 2) != 0 ? "{'cents':150}" : "{'cents':5}",
                                             .digest = digest_of((i & 4) != 0 ? newer : ORDER)});
        enum outcome early = authority_admit(behind->authority, &current->bundles[0], 2).code;
        enum outcome outcome = apply_judged(current);
        ck_assert(early == OUTCOME_APPLIED || early == outcome);
        ck_assert((early != OUTCOME_APPLIED) == (i == 2));
        ck_assert((outcome == OUTCOME_APPLIED) == (i == 0 || i >= 4));
    }
}
END_TEST

START_TEST(the_door_leaves_the_rest_of_a_long_bundle_to_execution)
{
    struct world *world = world_of_orders();

    (void)world_bundle(world, 0);
    while (world->n_bytes < TYPE_UNPAID_BYTES)
        add_step(world, (struct step_wish){.name = "shop.Paid", .object = "o/1"});
    add_step(world, (struct step_wish){"shop.Placed", "o/1", CENTS(0)});
    add_registration(world, "p/", canonical("[]"), no_version);
    EXPECT(authority_admit(world->authority, &world->bundles[0], 2).code, APPLIED);
    const struct span codes = world_apply(world)->codes;
    EXPECT(codes.data[codes.size - 2], BAD_PAYLOAD);
    EXPECT(codes.data[codes.size - 1], SCHEMA_INVALID);
}
END_TEST

START_TEST(the_right_to_register_goes_by_prefix)
{
    struct world *world = world_new();

    EXPECT(grant_below(world, 2, "schema/register", "team/"), APPLIED);
    EXPECT(grant_below(world, 3, "object/*", "team/"), APPLIED);
    EXPECT(do_register(world, 3, "team/o/", ORDER), NO_RIGHT);
    EXPECT(do_register(world, 3, "team/o/", "[]"), NO_RIGHT);
    EXPECT(do_register(world, 2, "o/", ORDER), NO_RIGHT);
    EXPECT(do_register(world, 2, "team", ORDER), NO_RIGHT);
    EXPECT(do_register(world, 2, "team/o/", ORDER), APPLIED);
}
END_TEST

/* Registers the definition at new prefixes until there is no room. Returns how often it did. */
static uint32_t fill(struct world *world, unsigned int actor, struct span definition)
{
    for (uint32_t n = 0;;) {
        (void)world_bundle(world, actor);
        for (uint32_t i = 0; i < 32; i++) {
            char prefix[32];
            (void)snprintf(prefix, sizeof(prefix), "t/%u/%u/", actor, n + i);
            add_registration(world, prefix, definition, no_version);
        }
        const struct executed *executed = world_apply(world);
        n += executed->n_applied;
        if (executed->n_rejected == 0)
            continue;
        EXPECT(executed->codes.data[31], SCHEMA_FULL);
        return n;
    }
}

START_TEST(delegates_leave_versions_for_the_owner)
{
    struct world *world = world_new();

    EXPECT(grant_below(world, 2, "schema/register", "t/"), APPLIED);
    EXPECT(grant_below(world, 3, "*/*", "t/"), APPLIED);
    ck_assert_uint_eq(fill(world, 2, canonical(ORDER)), TYPE_VERSIONS_MAX / 2);
    ck_assert_uint_eq(fill(world, 3, canonical(ORDER)), TYPE_VERSIONS_MAX / 4);
    EXPECT(do_grant(world, 3, "below", 4, "schema/register"), APPLIED);
    ck_assert_uint_eq(fill(world, 4, canonical(ORDER)), 0);
    ck_assert_uint_eq(fill(world, 0, canonical(ORDER)), TYPE_VERSIONS_MAX / 4);

    (void)world_bundle_in(world, 0, "payments");
    add_registration(world, "o/", canonical(ORDER), no_version);
    EXPECT(world_apply(world)->codes.data[0], APPLIED);
}
END_TEST

START_TEST(the_bytes_of_definitions_are_limited_too)
{
    static char definition[DEFINITION_BYTES_MAX];
    struct world *world = world_new();

    (void)snprintf(definition, sizeof(definition),
                   ORDER_WITH(100, "", "'a.B':{'to':'open','payload':{'description':'%015000d'}},"),
                   0);
    const struct span bytes = canonical(definition);
    EXPECT(grant_below(world, 2, "schema/register", "t/"), APPLIED);
    uint32_t n = fill(world, 2, bytes);
    ck_assert_uint_eq(n, TYPE_BYTES_MAX / 2 / bytes.size);
    ck_assert_uint_eq(n + fill(world, 0, bytes), TYPE_BYTES_MAX / bytes.size);
}
END_TEST

#define LOG_WITH(members, payload)                                                                 \
    "{" members "'type':'t','steps':{'t.Put':{'to':'none','payload':{" payload "}}}}"

static uint32_t retire_all(struct world *world, unsigned int actor, uint32_t n)
{
    uint32_t n_retired = 0;

    for (uint32_t i = 0; i < n; i++) {
        char prefix[32];
        (void)snprintf(prefix, sizeof(prefix), "t/%u/%u/", actor, i);
        add_definition(world, actor, prefix, LOG_WITH("'retired':true,", ""),
                       (struct payload_SchemaDefined){.breaking = 0});
        n_retired += apply_judged(world) == OUTCOME_APPLIED;
    }
    return n_retired;
}

START_TEST(from_rules_5_on_a_retirement_takes_no_room)
{
    struct world *world = world_new();

    world->rules = (uint64_t)_i;
    EXPECT(grant_below(world, 2, "schema/register", "t/"), APPLIED);
    ck_assert_uint_eq(fill(world, 2, canonical(LOG_WITH("", ""))), 128);
    ck_assert_uint_eq(retire_all(world, 2, 128), _i == 5 ? 128 : 0);
    ck_assert_uint_eq(fill(world, 0, canonical(LOG_WITH("", ""))), 128);
    EXPECT(
        DEFINE(world, "t/0/0/",
               LOG_WITH("'retired':true,",
                        "'title':'A retirement that adds this much is a version like any other.'"),
               .breaking = 0),
        SCHEMA_FULL);
    ck_assert_uint_eq(retire_all(world, 0, 128), _i == 5 ? 128 : 0);
    ck_assert_uint_eq(retire_all(world, 0, 1), 0);
    EXPECT(do_register(world, 0, "u/", LOG_WITH("", "")), SCHEMA_FULL);
}
END_TEST

#define UNION_WITH(field)                                                                          \
    LOG_WITH("", "'oneOf':[{'properties':{" field "'a':{}},'additionalProperties':false},"         \
                 "{'properties':{'b':{}},'additionalProperties':false}]")

START_TEST(from_rules_5_on_a_union_without_a_tag_can_grow)
{
    struct world *world = world_new();

    world->rules = (uint64_t)_i;
    (void)world_apply(world);
    EXPECT(DEFINE(world, "u/", UNION_WITH(""), .breaking = 0), APPLIED);
    EXPECT(DEFINE(world, "u/", UNION_WITH("'b':{},"), .breaking = 0), SCHEMA_INCOMPATIBLE);
    ck_assert_int_eq(DEFINE(world, "u/", UNION_WITH("'c':{},"), .breaking = 0),
                     _i == 5 ? OUTCOME_APPLIED : OUTCOME_SCHEMA_INCOMPATIBLE);
}
END_TEST

#define PATTERNS(more) LOG_WITH("", "'additionalProperties':false,'patternProperties':{" more "}")
#define INTEGERS(pattern) "'" pattern "':{'type':'integer'}"
#define BOOLEANS(pattern) ",'" pattern "':{'type':'boolean'}"

START_TEST(from_rules_7_on_patterns_of_names_can_be_added_and_widened)
{
    const enum outcome wider = _i == 7 ? OUTCOME_APPLIED : OUTCOME_SCHEMA_INCOMPATIBLE;
    struct world *world = world_new();

    world->rules = (uint64_t)_i;
    (void)world_apply(world);
    EXPECT(DEFINE(world, "u/", PATTERNS(INTEGERS("^i_")), .breaking = 0), APPLIED);
    EXPECT(DEFINE(world, "u/", PATTERNS(INTEGERS("^i_") BOOLEANS("_b$")), .breaking = 0),
           SCHEMA_INCOMPATIBLE);
    EXPECT(DEFINE(world, "u/", PATTERNS(INTEGERS("^i_x")), .breaking = 0), SCHEMA_INCOMPATIBLE);
    ck_assert_int_eq(DEFINE(world, "u/", PATTERNS(INTEGERS("^i_") BOOLEANS("^b_")), .breaking = 0),
                     wider);
    ck_assert_int_eq(
        DEFINE(world, "u/", PATTERNS(INTEGERS("^[ij]_") BOOLEANS("^b_")), .breaking = 0), wider);
}
END_TEST

START_TEST(older_rules_know_no_types)
{
    static const char *const names[] = {"shop.Placed", "WorkOpened", "ToolDecided", "ObjectLapsed"};
    struct world *world = world_new();

    world->rules = (uint64_t)_i;
    EXPECT(do_register(world, 0, "o/", ORDER), UNKNOWN_TYPE);
    for (size_t i = 0; i < N_ELEMENTS(names); i++) {
        EXPECT(STEP(world, 0, names[i], "o/1", CENTS(5), .digest = digest_of(ORDER)), UNKNOWN_TYPE);
        EXPECT(door.code, UNKNOWN_TYPE);
    }
    ck_assert_uint_eq(cost_of_event(EVENT_SchemaRegistered, 9000), cost_of_event(EVENT_NONE, 9000));
}
END_TEST

START_TEST(each_version_stands_in_the_root)
{
    struct world *one = world_new(), *other = world_new();

    EXPECT(do_register(one, 0, "o/", ORDER), APPLIED);
    EXPECT(do_register(other, 0, "o/", ORDER_WITH(101, "", "")), APPLIED);
    ck_assert(!hash_eq(&one->executed.authority_root, &other->executed.authority_root));
}
END_TEST

UNIT_MAIN("type", nullptr, worlds_end, {
    tcase_add_test(tc, a_type_is_in_force_from_the_next_record);
    tcase_add_loop_test(tc, a_bad_definition_is_refused_by_name, 0, (int)N_ELEMENTS(bad_rows));
    tcase_add_test(tc, too_large_a_definition_is_not_read);
    tcase_add_test(tc, prefixes_do_not_overlap);
    tcase_add_test(tc, raw_writes_and_types_exclude_each_other);
    tcase_add_test(tc, a_new_version_has_to_be_compatible);
    tcase_add_test(tc, of_two_versions_that_race_one_is_applied);
    tcase_add_test(tc, objects_and_old_digests_outlive_a_new_version);
    tcase_add_test(tc, a_door_that_is_behind_refuses_nothing_that_is_applied);
    tcase_add_test(tc, the_door_leaves_the_rest_of_a_long_bundle_to_execution);
    tcase_add_test(tc, the_right_to_register_goes_by_prefix);
    tcase_add_test(tc, delegates_leave_versions_for_the_owner);
    tcase_add_test(tc, the_bytes_of_definitions_are_limited_too);
    tcase_add_loop_test(tc, from_rules_5_on_a_retirement_takes_no_room, 4, 6);
    tcase_add_loop_test(tc, from_rules_5_on_a_union_without_a_tag_can_grow, 4, 6);
    tcase_add_loop_test(tc, from_rules_7_on_patterns_of_names_can_be_added_and_widened, 6, 8);
    tcase_add_loop_test(tc, older_rules_know_no_types, 1, 3);
    tcase_add_test(tc, each_version_stands_in_the_root);
})
