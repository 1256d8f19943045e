/* The room for the names of keys. The numbers are those of docs/execution.md. */
#include "services/consensus/authority/apply/key_name.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/query/fill.h"
#include "services/consensus/authority/type/type.h"
#include "tests/support/joint_rig.h"

enum { OWNER = 0, TENANT = 3, RIVAL, STRANGER = 99 };

static struct key former_key(unsigned int n)
{
    return (struct key){{0xf0, (uint8_t)n, (uint8_t)(n >> 8)}};
}

static enum outcome name(struct world *world, unsigned int actor, struct key key, const char *given)
{
    return world_do(world, actor, EVENT(KeyNamed, key, text(given)));
}

static enum outcome hire(struct world *world, unsigned int actor, unsigned int n)
{
    char id[16];

    (void)snprintf(id, sizeof(id), "w%u", n);
    EXPECT(world_do(world, actor,
                    EVENT(CapabilityGranted, text(id), former_key(n),
                          .rights = {1, {text("lease/issue")}})),
           APPLIED);
    return name(world, actor, former_key(n), "Worker");
}

static bool has_name(const struct world *world, struct key key)
{
    struct key_name_view view;

    for (uint32_t i = 0; authority_key_name_at(world->authority, text("kernel"), i, &view); i++)
        if (key_eq(&view.key, &key))
            return true;
    return false;
}

static uint32_t load_of(const struct world *world)
{
    struct fill fills[SPACE_ROOMS];

    ck_assert(authority_space_fills(world->authority, 0, fills));
    ck_assert_uint_eq(fills[ROOM_OF_NAMES].max, 1024);
    return fills[ROOM_OF_NAMES].n;
}

static struct world *world_of_workers(uint64_t rules)
{
    struct authority_limits limits = world_new()->genesis.limits;

    limits.actors = limits.capabilities = limits.actors_reserved = limits.capabilities_reserved =
        8192;
    struct world *world = world_with(limits);
    world->rules = rules;
    EXPECT(do_grant(world, OWNER, "tenant", TENANT, "*/*"), APPLIED);
    return world;
}

START_TEST(the_oldest_name_of_a_former_key_gives_way)
{
    struct world *world = world_of_workers((uint64_t)_i);

    EXPECT(name(world, OWNER, actor_key(STRANGER), "Removed"), APPLIED);
    EXPECT(name(world, OWNER, actor_key(TENANT), "Tenant"), APPLIED);
    EXPECT(world_do(world, TENANT, ROTATE(RIVAL)), APPLIED);
    for (unsigned int n = 0; n < 1022; n++)
        EXPECT(name(world, OWNER, former_key(n), "Former"), APPLIED);
    EXPECT(name(world, OWNER, actor_key(STRANGER), ""), APPLIED);
    EXPECT(name(world, OWNER, former_key(1022), "Former"), APPLIED);
    EXPECT(name(world, OWNER, former_key(0), "Renamed"), APPLIED);
    ck_assert_uint_eq(load_of(world), _i == 5 ? 1024 : 1);
    if (_i == 5) { /* whose saved states have the last name in place of a removed one */
        const struct key last = former_key(1021);
        ck_assert(key_eq(&world->authority->types->names[0].all[0].key, &last));
        EXPECT(name(world, OWNER, former_key(2000), "New"), NAMES_FULL);
        return;
    }
    EXPECT(name(world, OWNER, former_key(2000), "New"), APPLIED);
    ck_assert(!has_name(world, former_key(0)) && has_name(world, former_key(1)));
    EXPECT(hire(world, RIVAL, 2001), APPLIED); /* which has to leave one free */
    ck_assert(!has_name(world, former_key(2)) && has_name(world, former_key(3)));
    ck_assert(has_name(world, actor_key(TENANT)) && has_name(world, former_key(1021)) &&
              has_name(world, former_key(2000)) && has_name(world, former_key(2001)));
}
END_TEST

START_TEST(a_tenant_forgets_its_own_names_first_and_none_in_use)
{
    struct world *world = world_of_workers(RULES_ENDLESS_VERSIONS);

    EXPECT(name(world, OWNER, former_key(3000), "Former"), APPLIED);
    EXPECT(name(world, OWNER, former_key(3001), "Former"), APPLIED);
    for (unsigned int n = 0; n < 511; n++)
        EXPECT(hire(world, TENANT, n), APPLIED);
    ck_assert_uint_eq(load_of(world), 1022);
    EXPECT(do_revoke(world, TENANT, "w7"), APPLIED);
    EXPECT(hire(world, TENANT, 511), APPLIED);
    ck_assert(!has_name(world, former_key(7)) && has_name(world, former_key(3000)));

    EXPECT(name(world, OWNER, actor_key(TENANT), "Tenant"), APPLIED);
    EXPECT(hire(world, TENANT, 512), NAMES_FULL);
    ck_assert(has_name(world, former_key(3000)) && has_name(world, former_key(3001)));
    EXPECT(name(world, OWNER, actor_key(TENANT), ""), APPLIED);
    EXPECT(name(world, TENANT, former_key(512), "Worker"), APPLIED);
    ck_assert(!has_name(world, former_key(3000)) && !has_name(world, former_key(3001)));
}
END_TEST

START_TEST(a_forgotten_name_enters_the_root)
{
    struct world *world = world_of_workers(RULES_ENDLESS_VERSIONS);
    struct authority *state = (struct authority *)(uintptr_t)world->authority;
    const struct key owner = actor_key(OWNER), first = former_key(0);
    const struct hash entry =
        entry_key("apm2/key-name/1", text("kernel"), span_of(first.b, sizeof(first.b)));

    for (unsigned int n = 0; n < 1024; n++)
        EXPECT(name(world, OWNER, former_key(n), "Former"), APPLIED);
    EXPECT(key_name(&(struct act){
               .authority = state,
               .actor = actor_find(state, &owner),
               .space_name = text("kernel"),
               .payload = &(union event_payload){.KeyNamed = {former_key(2000), text("New")}}}),
           APPLIED);
    ck_assert_ptr_nonnull(memmem(state->changes.bytes, state->changes.size, &entry, sizeof(entry)));
}
END_TEST

UNIT_MAIN("key_name", nullptr, worlds_end, {
    tcase_add_loop_test(tc, the_oldest_name_of_a_former_key_gives_way, 5, 7);
    tcase_add_test(tc, a_tenant_forgets_its_own_names_first_and_none_in_use);
    tcase_add_test(tc, a_forgotten_name_enters_the_root);
})
