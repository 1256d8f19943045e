/* The short cuts in the search of a key's capabilities change no result. */
#include "tests/support/unit.h"

#include "tests/support/authority_blocks.h"
#include "tests/support/queue_rig.h"
#include "tests/support/type_rig.h"

constexpr unsigned N_ACTORS = 5;
constexpr unsigned N_IDS = 120;

static const char *const prefixes[] = {"", "", "", "a", "ab", "t"};
static const char *const rights[] = {
    "*/*", "capability/*", "capability/*", "lease/*", "*/issue",         "*/write",
    "x/*", "*/y",          "x/y",          "x/z",     "capability/grant"};

#define ANY(world, list) ((list)[roll(world, N_ELEMENTS(list))])

/* The keys that the actors have now. The first two own the roots. */
static unsigned int keys[N_ACTORS] = {0, 1, 2, 3, 4}, n_keys = N_ACTORS;

static void add_grant(struct world *world, const char *id)
{
    struct payload_CapabilityGranted grant = {.capability_id = text(id)};

    grant.subject = actor_key(ANY(world, keys));
    grant.resource_prefix = text(ANY(world, prefixes));
    grant.leases_max = roll(world, 4);
    grant.actors_max = roll(world, 8);
    grant.ttl_ms = roll(world, 3) == 0 ? 20000 : 0;
    grant.rights.n = 1 + roll(world, 6);
    for (uint32_t i = 0; i < grant.rights.n; i++)
        grant.rights.items[i] = text(ANY(world, rights));
    world_event(world, EVENT_CapabilityGranted, &(union event_payload){.CapabilityGranted = grant});
}

static void add_any(struct world *world)
{
    const uint32_t kind = roll(world, 14), number = roll(world, N_IDS);
    char id[16], name[16];

    (void)snprintf(id, sizeof(id), "c%u", number);
    (void)snprintf(name, sizeof(name), "%s%u", kind == 0 ? "t" : ANY(world, prefixes), number % 20);
    const union event_payload issue = issue_of(name, "h", 9000);
    const struct hash held = grant_of(world, name);
    if (kind == 0)
        add_step(world, (struct step_wish){.name = "t.Put", .object = name, .data = "{}"});
    else if (kind <= 2)
        add_edits(world, &(struct object_edits){1, {put_of(name, 20 * number)}}, 0);
    else if (kind <= 6)
        world_event(world, kind == 6 ? EVENT_LeaseAwaited : EVENT_LeaseIssued, &issue);
    else if (kind == 7)
        add_about(world, EVENT_LeaseReleased, name, &held);
    else if (kind == 8)
        world_event(world, EVENT_CapabilityRevoked,
                    &(union event_payload){.CapabilityRevoked = {.capability_id = text(id),
                                                                 .release_leases = number % 2}});
    else
        add_grant(world, id);
}

static void add_bundle(struct world *world)
{
    unsigned int *key = &ANY(world, keys);
    struct actor_view actor;

    const struct key signer = world_bundle(world, *key)->body.actor;
    for (uint32_t i = 0; i < 6; i++)
        add_any(world);
    if (roll(world, 50) != 0 || !authority_find_actor(world->authority, &signer, &actor))
        return;
    *key = n_keys++;
    world_event(
        world, EVENT_KeyRotated,
        &(union event_payload){.KeyRotated = {.new_key = actor_key(*key), .possession = {{1}}}});
}

/* Version 0.2.0, which tests every capability by its text, has computed this root. */
START_TEST(random_trees_give_the_released_root)
{
    struct world *world = world_new();
    uint32_t n_outcomes[256] = {0};

    world->rules = RULES_TYPES;
    world->random = 1;
    ck_assert_int_eq(
        do_register(world, 0, "t",
                    "{'type':'t.t','states':{'s':{}},'steps':{'t.Put':{'from':['none','s'],'to':'s'"
                    ",'store':true,'right':'x/y','payload':{'type':'object'}}}}"),
        OUTCOME_APPLIED);
    for (; world->height < 2000; world->time_ms += 100) {
        for (uint32_t i = 0; i < 4; i++)
            add_bundle(world);
        const struct span codes = world_apply(world)->codes;
        for (size_t i = 0; i < codes.size; i++)
            n_outcomes[codes.data[i]]++;
    }
    ck_assert_uint_gt(n_outcomes[OUTCOME_APPLIED], 10000);
    ck_assert(
        n_outcomes[OUTCOME_LEASE_SHARE_FULL] > 0 && n_outcomes[OUTCOME_OBJECT_SHARE_FULL] > 0 &&
        n_outcomes[OUTCOME_ACTOR_SHARE_FULL] > 0 && n_outcomes[OUTCOME_CAPABILITY_NOT_SUBSET] > 0);
    const struct hash_text root = hash_to_text(&world->executed.state_root);
    ck_assert_str_eq(root.text, "de3713808c2a8be3c5be50f6420702be4b381fb055a23aa05dd650d3b4bac1ce");
}
END_TEST

UNIT_MAIN("search", nullptr, worlds_end,
          { tcase_add_test(tc, random_trees_give_the_released_root); })
