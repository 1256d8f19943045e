/* The rows of scripts/bench --prices: see prices.h. Each leaves the state fit for the others. */
#include "tests/bench/prices.h"
#include "tests/bench/prices_capabilities.h"
#include "common/pure/event/login.h"
#include "common/pure/schema/value.h"

/* One unit of a price is a microsecond on a machine where a plain LeaseIssued, with its expiry,
 * takes so many. */
#define PLAIN_UNITS 5.0

static void price_plain(struct world *world)
{
    char name[32];

    for (uint32_t block = 0; block < 3; block++, world->time_ms += 10) {
        (void)world_bundle(world, 1);
        for (uint32_t i = 0; i < BLOCK_EXPIRIES_MAX; i++) {
            (void)snprintf(name, sizeof(name), "plain/%u/%u", block, i);
            ADD(world, LeaseIssued, text(name), text("svc-a"), .ttl_ms = 5);
        }
        (block == 0 ? expect_all : measure)(world, "a plain LeaseIssued and its expiry",
                                            OUTCOME_APPLIED);
    }
    (void)world_apply(world);
}

/* ---- leases ---- */

static struct hash ids[N];

static void add_leases(struct world *world, enum event_type type)
{
    const struct bundle_view *bundle = world_bundle(world, CROWDED);

    for (uint32_t i = 0; i < N; i++) {
        const union event_payload payload = issue_of(crowded_name("l", i), "svc-a", 1000);
        ids[i] = lease_id(&bundle->id, i);
        world_event(world, type, &payload);
    }
}

static void end_leases(struct world *world)
{
    pass_time(world, DAY_MS / 100);
    pass_time(world, 1);
}

static void price_LeaseIssued(struct world *world)
{
    add_leases(world, EVENT_LeaseIssued);
    measure(world, "LeaseIssued", OUTCOME_APPLIED);
    end_leases(world);
}

static void price_LeaseRenewed(struct world *world)
{
    add_leases(world, EVENT_LeaseIssued);
    expect_all(world, "issuing", OUTCOME_APPLIED);
    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, LeaseRenewed, .resource = text(crowded_name("l", i)), .lease_id = ids[i],
            .ttl_ms = 1000);
    measure(world, "LeaseRenewed", OUTCOME_APPLIED);
    end_leases(world);
}

static void price_LeaseRenewedWithGrace(struct world *world)
{
    add_leases(world, EVENT_LeaseIssued);
    expect_all(world, "issuing", OUTCOME_APPLIED);
    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, LeaseRenewedWithGrace, .resource = text(crowded_name("l", i)),
            .lease_id = ids[i], .ttl_ms = 1000);
    measure(world, "LeaseRenewedWithGrace", OUTCOME_APPLIED);
    end_leases(world); /* to them, the jump in time is an outage */
    end_leases(world);
}

static void measure_about(struct world *world, unsigned int signer, enum event_type type)
{
    (void)world_bundle(world, signer);
    for (uint32_t i = 0; i < N; i++)
        add_about(world, type, crowded_name("l", i), &ids[i]);
    measure(world, event_info(type)->name, OUTCOME_APPLIED);
    end_leases(world);
}

/* By the root's owner, so that an heir is searched for. */
static void price_LeaseReleased(struct world *world)
{
    add_leases(world, EVENT_LeaseIssued);
    expect_all(world, "issuing", OUTCOME_APPLIED);
    measure_about(world, 0, EVENT_LeaseReleased);
}

/* Behind holders. The grants to waiters have a budget of their own in each block. */
static void queue_up(struct world *world)
{
    add_leases(world, EVENT_LeaseIssued);
    expect_all(world, "issuing", OUTCOME_APPLIED);
    add_leases(world, EVENT_LeaseAwaited);
    measure(world, "LeaseAwaited", OUTCOME_APPLIED);
}

static void price_LeaseAwaited(struct world *world)
{
    queue_up(world);
    end_leases(world);
}

static void price_LeaseClaimed(struct world *world)
{
    queue_up(world);
    measure_about(world, CROWDED, EVENT_LeaseClaimed);
}

static void price_LeaseAbandoned(struct world *world)
{
    queue_up(world);
    measure_about(world, CROWDED, EVENT_LeaseAbandoned);
}

/* ---- objects and types ---- */

static void measure_edits(struct world *world, const char *name, struct object_edit edit,
                          uint32_t n)
{
    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i < N / 2; i++) {
        struct object_edits edits = {.n = n};
        for (uint32_t k = 0; k < n; k++) {
            edits.list[k] = edit;
            edits.list[k].name = text(crowded_name("o", i * n + k));
        }
        add_edits(world, &edits, 0);
    }
    measure(world, name, OUTCOME_APPLIED);
}

static void measure_transaction(struct world *world, const char *name,
                                const struct object_edits *edits)
{
    (void)world_bundle(world, CROWDED);
    add_edits_as(world, EVENT_ObjectsTransacted, edits, 0);
    measure(world, name, OUTCOME_APPLIED);
}

static void price_ObjectsTransacted(struct world *world)
{
    static char names[OBJECT_WRITES_MAX][KIB];
    static struct object_edits edits = {.n = OBJECT_WRITES_MAX};

    for (edits.n = 0; edits.n < OBJECT_WRITES_MAX; edits.n++) {
        const char *stem = crowded_name("x", 0);
        (void)snprintf(names[edits.n], sizeof(names[0]), "%s%0*u", stem,
                       (int)(KIB - 1 - strlen(stem)), edits.n);
        edits.list[edits.n] = put_of(names[edits.n], 1);
    }
    measure_transaction(world, "ObjectsTransacted, 128 long names", &edits);
    edits.n = 1;
    edits.list[0] = put_of(names[0], OBJECT_VALUE_MAX);
    measure_transaction(world, "ObjectsTransacted, the largest value", &edits);
    edits.list[0] = (struct object_edit){.action = OBJECT_DELETE_RANGE,
                                         .name = text(names[0]),
                                         .to = text(crowded_name("y", 0)),
                                         .count = OBJECT_WRITES_MAX};
    measure_transaction(world, "ObjectsTransacted, deleting their range", &edits);
}

/* Each key finds its lock held, and makes a stand-in. */
static void price_lock_keys(struct world *world)
{
    static char names[SMALL_WRITES_MAX][EVENT_RESOURCE_MAX + 8];
    char lease[EVENT_RESOURCE_MAX + 1];

    (void)snprintf(lease, sizeof(lease), "%s#etcd/%016x", crowded_name("e", 0), 1);
    add_leases(world, EVENT_LeaseIssued);
    ADD(world, LeaseIssued, text(lease), text("etcd"), .ttl_ms = 1000);
    expect_all(world, "issuing", OUTCOME_APPLIED);
    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i + SMALL_WRITES_MAX <= N; i += SMALL_WRITES_MAX) {
        struct object_edits edits = {.n = SMALL_WRITES_MAX};
        for (uint32_t k = 0; k < edits.n; k++) {
            (void)snprintf(names[k], sizeof(names[k]), "%s/1", crowded_name("l", i + k));
            edits.list[k] = on_lease(put_of(names[k], 1), lease);
        }
        add_edits(world, &edits, 0);
    }
    measure(world, "ObjectsChanged, 16 keys of locks", OUTCOME_APPLIED);
    end_leases(world);
}

static void price_ObjectsChanged(struct world *world)
{
    measure_edits(world, "ObjectsChanged, 16 puts", put_of("", 1), SMALL_WRITES_MAX);
    measure_edits(world, "ObjectsChanged, the largest value", put_of("", SMALL_VALUE_MAX), 1);
    measure_edits(world, "ObjectsChanged, deleting it", delete_of(""), 1);
    measure_edits(world, "ObjectsChanged, 16 deletes", delete_of(""), SMALL_WRITES_MAX);
    price_lock_keys(world);
}

/* `before`, then the numbers below n, each between the two parts of `around`, and then `after`. */
static const char *listing(const char *before, const char *const around[2], uint32_t n,
                           const char *after)
{
    static char all[2 * DEFINITION_BYTES_MAX];
    int at = snprintf(all, sizeof(all), "%s", before);

    for (uint32_t i = 0; i < n; i++)
        at += snprintf(all + at, sizeof(all) - (size_t)at, "%s%s%u%s", i > 0 ? "," : "", around[0],
                       i % 2000, around[1]);
    (void)snprintf(all + at, sizeof(all) - (size_t)at, "%s", after);
    return all;
}

static const char *const bare[] = {"", ""};

#define TYPE_HEAD                                                                                  \
    "{'type':'t.t','states':{'s':{}},'steps':{'t.Beat':{'from':'s','right':'" CROWDED_STEP_RIGHT   \
    "'},"                                                                                          \
    "'t.Put':{'from':['none','s'],'to':'s','store':true,'right':'" CROWDED_STEP_RIGHT              \
    "','payload':{'type':'object',"

static void register_types(struct world *world)
{
    const char *of_lists =
        listing(TYPE_HEAD "'additionalProperties':{'items':{'enum':[", bare, 2000, "]}}}}}}");
    ck_assert_int_eq(do_register(world, 0, crowded_name("t", 1), of_lists), OUTCOME_APPLIED);
    const char *of_numbers =
        listing(TYPE_HEAD "'additionalProperties':{'enum':[", bare, 2000, "]}}}}}");
    ck_assert_int_eq(do_register(world, 0, crowded_name("t", 2), of_numbers), OUTCOME_APPLIED);
}

static void measure_steps(struct world *world, const char *name, const char *step, const char *data)
{
    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i < N; i++)
        add_step(world,
                 (struct step_wish){.name = step, .object = crowded_name("t1.", i), .data = data});
    measure(world, name, OUTCOME_APPLIED);
}

static void price_steps(struct world *world)
{
    measure_steps(world, "a step that stores little", "t.Put", "{}");
    measure_steps(world, "a step with 4,096 values", "t.Put", listing("{'a':[", bare, 4090, "]}"));
    measure_steps(world, "a step that keeps them", "t.Beat", nullptr);
}

/* The comparison with the version before runs until its limit of work. */
static void price_SchemaRegistered(struct world *world)
{
    static const char *const property[] = {"'", "':{'minimum':0}"};
    const char *newer = listing(TYPE_HEAD "'properties':{", property, 500, "}}}}}");

    (void)world_bundle(world, CROWDED);
    add_registration(world, crowded_name("t", 2), canonical(newer),
                     version_for(world, crowded_name("t", 2)).digest);
    measure(world, "SchemaRegistered", OUTCOME_SCHEMA_INCOMPATIBLE);
    const char *other = "{'description':'x','type':'t','steps':{'t.Put':{'to':'none'}}}",
               *one = "{'type':'t','steps':{'t.Put':{'to':'none'}}}";
    for (uint32_t i = 0; i < 600; i++)
        (void)do_register(world, 0, "old/", i % 2 == 0 ? one : other);
    (void)world_bundle(world, 0);
    add_registration(world, "old/", canonical(one), version_for(world, "old/").digest);
    measure(world, "SchemaRegistered, dropping a version", OUTCOME_APPLIED);
}

static void price_SchemaApproved(struct world *world)
{
    const char *prefix = crowded_name("t", 2);

    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, SchemaApproved, text(prefix), {{1}}, version_for(world, prefix).digest);
    measure(world, "SchemaApproved", OUTCOME_VOTE_NOT_APPROVER);
}

/* ---- the extended language ---- */

static const struct costly_schema {
    const char *name, *before, *around[2];
    uint32_t n;
    const char *after, *item[2];
    uint32_t n_items;
} costly_schemas[] = {
    {"a step with 32 passes of anyOf",
     "{'anyOf':[",
     {"{'maximum':-1", "}"},
     29,
     ",true]}",
     {"", ""},
     0},
    {"a step with 32 passes of contains",
     "true,'allOf':[",
     {"{'contains':{'minimum':-1", "}}"},
     15,
     "]",
     {"", ""},
     0},
    {"a step with decimal multiples",
     "{'anyOf':[",
     {"{'multipleOf':1", ".5}"},
     14,
     ",true]}",
     {"0.00012345678901", "1"},
     3600},
    {"a step with a union of 200 tags",
     "{'oneOf':[",
     {"{'type':'object','required':['k'],'properties':{'k':{'const':", "}}}"},
     200,
     "]}",
     {"{'k':", "}"},
     200},
    {"a step with 31 automata",
     "{'allOf':[",
     {"{'pattern':'\\\\s|\\\\d$|x", "'}"},
     31,
     "]}",
     {"'\\u00e9aaaaaaaaaaaaaaaaaaaaaaaaaa", "'"},
     980},
};

static void price_costly_step(struct world *world, uint32_t i)
{
    static struct definition_room room;
    static char head[512], tail[64], zeros[2 * VALUE_COUNT_MAX];
    const struct costly_schema *row = &costly_schemas[i];

    (void)snprintf(head, sizeof(head), TYPE_HEAD "'additionalProperties':{'items':%s", row->before);
    (void)snprintf(tail, sizeof(tail), "%s}}}}}", row->after);
    const char *definition = listing(head, row->around, row->n, tail);
    ck_assert_int_eq(DEFINE(world, crowded_name("u", i), definition), OUTCOME_APPLIED);
    const uint32_t passes =
        definition_passes(definition_read(canonical(definition), &room, nullptr), 1);
    size_t at = (size_t)snprintf(zeros, sizeof(zeros), "{'a':[0");
    while (at + 8 < sizeof(zeros))
        at += (size_t)snprintf(zeros + at, sizeof(zeros) - at, ",0");
    (void)snprintf(zeros + at, sizeof(zeros) - at, "]}");
    (void)world_bundle(world, CROWDED);
    add_step(world, (struct step_wish){
                        .name = "t.Put",
                        .object = crowded_name("u", i),
                        .data = row->n_items > 0 ? listing("{'a':[", row->item, row->n_items, "]}")
                                                 : zeros,
                        .with.passes = passes});
    measure(world, row->name, OUTCOME_APPLIED);
}

static void price_SchemaDefined(struct world *world)
{
    static const char *const patterns[] = {"{'pattern':'a[ab]{9}(c?){200}x", "'}"};
    static const char *const property[] = {"'", "':{'minimum':0}"};

    for (uint32_t i = 0; i < N_ELEMENTS(costly_schemas); i++)
        price_costly_step(world, i);
    add_definition(world, CROWDED, crowded_name("v", 0),
                   listing(TYPE_HEAD "'prefixItems':[", patterns, 100, "]}}}}"),
                   (struct payload_SchemaDefined){.breaking = 0});
    measure(world, "SchemaDefined, automata", OUTCOME_SCHEMA_INVALID);
    add_definition(world, CROWDED, crowded_name("t", 2),
                   listing(TYPE_HEAD "'properties':{", property, 2000, "}}}}}"),
                   (struct payload_SchemaDefined){.breaking = 0});
    measure(world, "SchemaDefined, comparison", OUTCOME_SCHEMA_INCOMPATIBLE);
}

/* The signer's capabilities are searched for a root, and a full table for the key. */
static void price_KeyNamed(struct world *world)
{
    (void)world_bundle(world, 0);
    for (uint32_t i = 0; i < BUNDLE_EVENTS_MAX; i++)
        ADD(world, KeyNamed, {{1, 2, [30] = (uint8_t)(i / 256), (uint8_t)i}}, text("name"));
    measure(world, "KeyNamed", OUTCOME_APPLIED);
    (void)world_bundle(world, 0);
    for (uint32_t i = 0; i < BUNDLE_EVENTS_MAX; i++)
        ADD(world, KeyNamed, {{1, 3, [30] = (uint8_t)(i / 256), (uint8_t)i}}, text("name"));
    measure(world, "KeyNamed, in place of another", OUTCOME_APPLIED);
    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, KeyNamed, {{1, 1}}, text("name"));
    measure(world, "KeyNamed, by a delegate", OUTCOME_NAME_NOT_ALLOWED);
}

/* ---- governance: what a tenant can send, with as many approvals as still do not suffice ---- */

#define UNAPPROVED(world)                                                                          \
    .expires_at_ms = (world)->time_ms + SOON_MS,                                                   \
    .approvals = approved_by_validators(n_validators / 2)

static uint8_t card[CARD_BYTES_MAX];

#define PRICE_OF_CHANGE(Type, space, outcome, ...)                                                 \
    static void price_##Type(struct world *world)                                                  \
    {                                                                                              \
        for (uint32_t i = 0; i < (event_changes_set(EVENT_##Type) ? 1 : N); i++) {                 \
            (void)world_bundle_in(world, CROWDED, space);                                          \
            ADD(world, Type, __VA_ARGS__);                                                         \
        }                                                                                          \
        world->next_set.b[0] = event_changes_set(EVENT_##Type);                                    \
        measure(world, #Type, OUTCOME_##outcome);                                                  \
    }

PRICE_OF_CHANGE(ValidatorAdded, "kernel", NOT_APPROVED, card_bytes(99, 0, card), UNAPPROVED(world))
PRICE_OF_CHANGE(ValidatorRemoved, "kernel", NOT_APPROVED, text("v1"), instance_of(1, 0),
                UNAPPROVED(world))
PRICE_OF_CHANGE(ValidatorReinstated, "kernel", VALIDATOR_KEY_USED, card_bytes(1, 1, card),
                instance_of(1, 0), UNAPPROVED(world))
PRICE_OF_CHANGE(ValidatorKeyRotated, "kernel", NOT_APPROVED, card_bytes(1, 1, card),
                instance_of(1, 0), UNAPPROVED(world))
PRICE_OF_CHANGE(EpochChanged, "kernel", CANDIDATE_NOT_FOUND, text("v99"), validator_key(99, 0),
                instance_of(99, 0), world->height, world->last_block, {{1}})
PRICE_OF_CHANGE(ParameterChanged, "kernel", NOT_APPROVED, text("reads_open=0"), 1,
                UNAPPROVED(world))
PRICE_OF_CHANGE(RootSetChanged, "kernel", ROOT_SET_REPLACED, span_of(card, 32), 1, {{1}},
                UNAPPROVED(world))
PRICE_OF_CHANGE(NamespaceCreated, "new", NOT_APPROVED, text("new"), actor_key(1), UNAPPROVED(world))
PRICE_OF_CHANGE(NamespaceRootReplaced, "kernel", NOT_APPROVED, text("kernel"), text("root-a"),
                actor_key(1), authority_root_changes(world->authority, text("kernel")) + 1,
                UNAPPROVED(world))

PRICE_OF_CHANGE(ProposalVoided, "kernel", NOT_APPROVED, {{1}}, UNAPPROVED(world))

PRICE_OF_CHANGE(ObservationsAnchored, "kernel", NOT_APPROVED, .number = 1, .time_ms = 1,
                .state = {{1}}, .manifest = {{1}}, .cut = span_of(card, sizeof(card)),
                .signatures = approved_by_validators(n_validators / 2))

/* ---- joint namespaces ---- */

/* Gives both roots of kernel to T0, or back to their owners. */
static void set_joint(struct world *world, bool is_joint)
{
    for (unsigned int i = 0; i < 2; i++) {
        (void)world_bundle(world, CROWDED);
        ADD(world, NamespaceRootReplaced, text("kernel"), text(i == 0 ? "root-a" : "root-b"),
            is_joint ? joint_root_key : actor_key(i),
            authority_root_changes(world->authority, text("kernel")) + 1, .keep_delegations = 1,
            .expires_at_ms = world->time_ms + SOON_MS, .approvals = approved_by_t0(2));
        world->next_set.b[0] = 1;
        expect_all(world, "replacing a root", OUTCOME_APPLIED);
    }
}

/* A tenant can repeat T0's approval with other events. */
static void price_RootActsApproved(struct world *world)
{
    set_joint(world, true);
    for (uint32_t i = 0; i < N; i++) {
        (void)world_bundle(world, CROWDED);
        ADD(world, RootActsApproved, text("kernel"),
            authority_root_changes(world->authority, text("kernel")) + 1, {{1}},
            world->time_ms + SOON_MS, approved_by_t0(3));
    }
    measure(world, "RootActsApproved", OUTCOME_ACTS_ALTERED);
    set_joint(world, false);
}

PRICE_OF_CHANGE(ReadsChosen, "kernel", NO_RIGHT, 1)
PRICE_OF_CHANGE(MemberAssigned, "kernel", NO_RIGHT, text("usable"), text("acme"), actor_key(1))

static void price_KeyEnrolled(struct world *world)
{
    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, KeyEnrolled, .capability_id = id_of(i), .subject = actor_key(150 + i),
            .rights = crowded_rights(0), .resource_prefix = text(crowded_name("g", i)),
            .member = text("acme"), .consent = {{1}});
    measure(world, "KeyEnrolled", OUTCOME_APPLIED);
    add_revocations(world);
    expect_all(world, "revoking", OUTCOME_APPLIED);
}

/* Each login has the most rights and the longest name. */
static void price_LoginExtended(struct world *world)
{
    static struct login_id logins[N];
    char identity[EVENT_LOGIN_MAX + 1] = "";

    memset(identity, 'x', EVENT_LOGIN_MAX);
    (void)world_bundle(world, 0);
    ADD(world, CapabilityGranted, .capability_id = text("voucher"), .subject = actor_key(149),
        .rights = {1, {text("*/*")}}, .actors_max = N);
    (void)world_bundle(world, 149);
    for (uint32_t i = 0; i < N; i++) {
        const struct key key = {
            {7, (uint8_t)i, (uint8_t)world->time_ms, (uint8_t)(world->time_ms >> 8)}};
        logins[i] = login_id_of(&key);
        ADD(world, KeyEnrolled, .capability_id = text(logins[i].text), .subject = key,
            .rights = crowded_rights(0), .ttl_ms = DAY_MS, .from = text("voucher"),
            .consent = {{1}}, .login = text(identity));
    }
    expect_all(world, "logging in", OUTCOME_APPLIED);
    (void)world_bundle(world, 149);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, LoginExtended, text(logins[i].text), text(identity), 2 * DAY_MS, 2 * DAY_MS);
    measure(world, "LoginExtended", OUTCOME_APPLIED);
    ck_assert_int_eq(do_revoke(world, 0, "voucher"), OUTCOME_APPLIED);
    (void)world_apply(world);
}

/* A key's own rotation, in a world of its own whose namespace is full of policies that list it. */
static void price_rotation_of_seats(void)
{
    struct world *world = world_new();
    char definition[2048], retired[2100], prefix[16];
    char *end =
        stpcpy(definition,
               "{'type':'a','states':{'p':{'lapse':{'after_ms':1,'to':'none'}},'q':{}},'steps':{"
               "'a.A':{'to':'p'},'a.V':{'from':'p','to':'q','approval':{'denied':'none'}}},"
               "'approvers':{'need':1,'keys':['");

    for (uint32_t i = 0; i < DEFINITION_APPROVERS_MAX; i++) {
        hex_encode(actor_key(i).b, sizeof(struct key), end);
        end = stpcpy(end + strlen(end), i + 1 < DEFINITION_APPROVERS_MAX ? "','" : "']}}");
    }
    (void)snprintf(retired, sizeof(retired), "{'retired':true,%s", definition + 1);
    for (uint32_t i = 0; i < 256; i++) {
        (void)snprintf(prefix, sizeof(prefix), "%u/", i);
        EXPECT(do_register(world, 0, prefix, definition), APPLIED);
        (void)world_bundle(world, 1);
        ADD(world, SchemaApproved, .resource = text(prefix), .digest = digest_of(retired),
            .replaces = digest_of(definition));
        expect_all(world, "consenting", OUTCOME_APPLIED);
        EXPECT(DEFINE(world, prefix, retired), APPLIED);
    }
    for (uint32_t i = 0; i < PRICE_ROUNDS; i++) {
        (void)world_bundle(world, i);
        ADD(world, KeyRotated, actor_key(i + 2), .possession = {{1}});
        measure(world, "KeyRotated, among 8,192 seats", OUTCOME_APPLIED);
    }
}

/* ---- the table ---- */

static void measure_all(void)
{
#define PRICE_ROW(number, name, family, verb) price_##name,
    static void (*const rows[])(struct world *) = {price_plain, price_steps,
                                                   EVENTS_IMPLEMENTED(PRICE_ROW)};
#undef PRICE_ROW

    n_validators = 10; /* the most whose ids the test world has in order */
    struct world *world = world_with((struct authority_limits){.actors = CAPABILITIES_DEFAULT});
    crowd_key(world, price_crowding);
    register_types(world);
    /* The outcomes need only a second round, in the state that all rows have left. */
    const uint32_t n_rounds = getenv("ONLY_OUTCOMES") != nullptr ? 2 : PRICE_ROUNDS;
    for (uint32_t round = 0; round < n_rounds; round++)
        for (size_t i = 0; i < N_ELEMENTS(rows); i++)
            rows[i](world);
}

static double slowest_us(const struct price_line *line)
{
    double us = 0;

    for (size_t i = 0; i < N_ELEMENTS(line->us); i++)
        us = line->us[i] > us ? line->us[i] : us;
    return us;
}

START_TEST(each_row_has_its_outcome)
{
    for (price_crowding = 0; price_crowding < CROWDING_END; price_crowding++)
        measure_all();
    price_crowding = 0;
    price_rotation_of_seats();
    double unit_us = slowest_us(&price_lines[0]) / PLAIN_UNITS;
    (void)printf("%-36s %9s %9s  %s\n", "event", "CPU (us)", "price", "CPU in units / price");
    for (const struct price_line *line = price_lines; line->name != nullptr; line++)
        (void)printf("%-36s %9.1f %9.0f %7.2f\n", line->name, slowest_us(line), line->price,
                     slowest_us(line) / unit_us / line->price);
    (void)printf("One unit is %.2f us here: a fifth of the first row.\n", unit_us);
}
END_TEST

UNIT_MAIN("prices", nullptr, worlds_end, { tcase_add_test(tc, each_row_has_its_outcome); })
