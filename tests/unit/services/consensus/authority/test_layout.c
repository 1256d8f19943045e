/* The arena: which geneses fit, and that tables and types ask their host for what they use. */
#include "tests/support/unit.h"

#include <unistd.h>

#include "services/consensus/authority/type/type.h"
#include "tests/support/crowd_world.h"
#include "tests/support/type_rig.h"

static size_t n_extended, n_extensions, n_exhaustions;

static void extend(void *bytes, size_t size)
{
    const size_t offset = (uintptr_t)bytes % (size_t)sysconf(_SC_PAGESIZE);

    ck_assert_uint_gt(size, 0);
    ck_assert_int_eq(mprotect((uint8_t *)bytes - offset, offset + size, PROT_READ | PROT_WRITE), 0);
    n_extended += size;
    n_extensions++;
}

static void exhaust(void)
{
    n_exhaustions++;
}

static const struct arena_host host = {extend, exhaust};

/* Starts the world anew, in an arena whose tables are only address space. */
static enum apm_err restart(struct world *world, struct authority_genesis genesis)
{
    ck_assert_ptr_eq(mmap(world->arena, world->arena_size, PROT_NONE,
                          MAP_FIXED | MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0),
                     world->arena);
    extend(world->arena, world->arena_size - execution_tables_size(&genesis.limits));
    genesis.arena_host = &host;
    return execution_init(world->arena, world->arena_size, &genesis, &(struct slot_seed){{1}},
                          &world->execution);
}

static struct world *hosted_world(void)
{
    struct world *world = world_with((struct authority_limits){.leases = 10000});
    const struct authority_grant root = {text("root"), actor_key(0), text("kernel"), RIGHTS_ALL};
    struct authority_genesis genesis = world->genesis;

    genesis.grants = &root;
    genesis.n_grants = 1;
    ck_assert_int_eq(restart(world, genesis), APM_OK);
    n_extended = n_extensions = 0;
    return world;
}

START_TEST(a_table_grows_in_few_steps_up_to_its_reservation)
{
    struct world *world = hosted_world();
    struct table table = world->authority->lease_table;

    ck_assert(table_reach(&table, table.n_usable) && n_extensions == 0);
    ck_assert(!authority_find_lease(world->authority, text("kernel"), text("a"), nullptr));
    ck_assert_uint_eq(crowd_add(world, 0, EVENT_LeaseIssued, 0, 10000), 10000);
    ck_assert(n_extensions > 0 && n_extensions <= (size_t)3 * table.n_columns);
    ck_assert_uint_eq(world->authority->lease_table.n_usable, 10000);
    ck_assert(!table_reach(&table, 10001) && n_exhaustions == 1);
    table.host = nullptr;
    ck_assert(!table_reach(&table, 10001));
}
END_TEST

START_TEST(the_pool_of_types_grows_with_its_use)
{
    struct world *world = hosted_world();
    struct pool_region *pool = &world->authority->types->pool.definitions;

    if (_i == 1)
        pool->n_reserved = 100 * KIB;
    EXPECT(do_register(world, 0, "a/", ORDER), APPLIED);
    EXPECT(do_register(world, 0, "b/", ORDER), APPLIED);
    ck_assert_uint_eq(n_extensions, 2); /* one for entries, and one for definitions */
    ck_assert(pool->n_usable <= pool->n_reserved && n_extended < 3 * MIB);
}
END_TEST

/* The room ends within the version and the type, or within the definition. */
START_TEST(an_exhausted_pool_adds_no_type)
{
    struct world *world = _i % 2 == 0 ? hosted_world() : world_new();
    struct authority *state = (struct authority *)(uintptr_t)world->authority;
    struct type_pool *both = &state->types->pool;
    struct pool_region *pool = _i < 2 ? &both->entries : &both->definitions;

    EXPECT(do_register(world, 0, "a/", ORDER), APPLIED);
    const struct type_shelf *shelf = &state->types->shelves[KERNEL_SPACE];
    const struct type_plan plan = {.prefix = text("b/"),
                                   .definition = shelf->versions[0]->definition};
    const size_t size = pool->n_used, n_of_entries = both->entries.n_used;

    for (pool->n_reserved = size; pool->n_reserved < 2 * size; pool->n_reserved += 8) {
        n_exhaustions = 0;
        ck_assert_ptr_null(type_add(state, &plan));
        ck_assert(shelf->n_types == 1 && (n_exhaustions > 0) == (_i % 2 == 0));
        both->entries.n_used = n_of_entries;
    }
    ck_assert_ptr_nonnull(type_add(state, &plan));
}
END_TEST

START_TEST(the_pool_holds_one_full_namespace_and_at_the_highest_limit_all)
{
    ck_assert_uint_ge(
        type_pool_of(&(struct authority_limits){.leases_reserved = 1}).definitions.n_reserved,
        TYPE_BYTES_MAX);
    ck_assert_uint_ge(type_pool_of(&(struct authority_limits){.leases_reserved = LEASES_HIGHEST})
                          .definitions.n_reserved,
                      NAMESPACES_MAX * TYPE_BYTES_MAX);
    ck_assert_uint_eq(execution_tables_size(&(struct authority_limits){.leases = UINT32_MAX}), 0);
}
END_TEST

START_TEST(a_root_and_its_namespace_have_names_of_1_to_64_bytes)
{
    static const size_t sizes[] = {0, 1, 64, 65};
    struct world *world = world_new();
    char name[65];

    memset(name, 'n', sizeof(name));
    for (size_t i = 0; i < N_ELEMENTS(sizes); i++) {
        const struct span named = span_of(name, sizes[i]), other = text("other");
        const struct authority_grant grants[] = {
            {_i == 0 ? named : other, actor_key(0), _i == 0 ? other : named, RIGHTS_ALL},
            {text("good"), actor_key(0), other, RIGHTS_ALL}};

        ck_assert_int_eq(
            restart(world, (struct authority_genesis){.grants = grants, .n_grants = 2}),
            i == 1 || i == 2 ? APM_OK : APM_ERR_GENESIS);
    }
}
END_TEST

START_TEST(a_genesis_has_a_limited_number_of_namespaces_and_validators)
{
    static struct authority_grant grants[NAMESPACES_MAX];
    static struct crowd_name names[NAMESPACES_MAX];
    static uint8_t bytes[VALIDATORS_MAX + 1][CARD_BYTES_MAX];
    struct span cards[VALIDATORS_MAX + 1];
    struct world *world = world_new();
    const uint32_t n_more = (uint32_t)_i;
    const enum apm_err due = n_more == 0 ? APM_OK : APM_ERR_GENESIS;

    for (uint32_t i = 0; i < NAMESPACES_MAX; i++) {
        names[i] = crowd_name(i);
        grants[i] =
            (struct authority_grant){text("r"), actor_key(0), text(names[i].text), RIGHTS_ALL};
    }
    for (uint32_t i = 0; i <= VALIDATORS_MAX; i++)
        cards[i] = card_bytes(100 + i, 0, bytes[i]);
    const struct authority_genesis spaces = {.grants = grants,
                                             .n_grants = NAMESPACES_MAX - 1 + n_more};
    const struct authority_genesis set = {.cards = cards, .n_cards = VALIDATORS_MAX + n_more};

    ck_assert_int_eq(restart(world, spaces), due); /* kernel is the first */
    ck_assert_int_eq(restart(world, set), due);
}
END_TEST

UNIT_MAIN("layout", nullptr, worlds_end, {
    tcase_add_test(tc, a_table_grows_in_few_steps_up_to_its_reservation);
    tcase_add_loop_test(tc, the_pool_of_types_grows_with_its_use, 0, 2);
    tcase_add_loop_test(tc, an_exhausted_pool_adds_no_type, 0, 4);
    tcase_add_test(tc, the_pool_holds_one_full_namespace_and_at_the_highest_limit_all);
    tcase_add_loop_test(tc, a_root_and_its_namespace_have_names_of_1_to_64_bytes, 0, 2);
    tcase_add_loop_test(tc, a_genesis_has_a_limited_number_of_namespaces_and_validators, 0, 2);
})
