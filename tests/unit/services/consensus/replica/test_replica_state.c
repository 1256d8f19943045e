/* replica_state: a replica that is saved and restored at random heights stays equal to its twin. */
#include "services/consensus/replica/replica_state.h"

#include "tests/support/authority_history.h"
#include "tests/support/golden.h"
#include "tests/support/object_rig.h"
#include "tests/support/state_sample.h"

#define STATE_BYTES_MAX (256u * KIB)
constexpr unsigned SHARE_BYTES = 1000;
constexpr int NOW_MS = 5000;

struct copy {
    void *arena;
    struct replica *replica;
    uint8_t memory[STATE_BYTES_MAX];
    struct state_bytes saved;
};

static struct copy steady, restored; /* the first is never restored */
static struct replica_config config;
static uint32_t n_points;

static void *new_arena(struct copy *copy)
{
    size_t size = replica_size(&STATE_SAMPLE_LIMITS);

    if (copy->arena != nullptr)
        ck_assert_int_eq(munmap(copy->arena, size), 0);
    copy->arena = mmap(nullptr, size, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    ck_assert_ptr_ne(copy->arena, MAP_FAILED);
    config.seed.bytes[0]++;
    return copy->arena;
}

static void begin_both(const struct authority_genesis *genesis)
{
    config.genesis = genesis;
    ck_assert_int_eq(replica_init(new_arena(&steady), &config, &steady.replica), APM_OK);
    ck_assert_int_eq(replica_init(new_arena(&restored), &config, &restored.replica), APM_OK);
}

static void apply_to_both(const struct world *world, const struct wire_header *header)
{
    const struct replica_block block = {header, world->bundles, world->n_bundles, NOW_MS};
    const struct applied *one = replica_apply(steady.replica, &block);
    const struct applied *other = replica_apply(restored.replica, &block);

    ck_assert_msg(hash_eq(&one->executed->state_root, &other->executed->state_root),
                  "the restored replica differs at height %llu",
                  (unsigned long long)header->height);
    ck_assert(one->is_point == other->is_point);
    ck_assert(!one->is_point || hash_is_zero(&header->next_set));
    n_points += one->is_point;
}

static struct world *world_under(uint64_t rules)
{
    n_validators = 4;
    struct world *world = world_with(STATE_SAMPLE_LIMITS);
    world->rules = rules;
    config.genesis = &world->genesis;
    return world;
}

static void fixture(void)
{
    config = (struct replica_config){.ledger_per_actor = SHARE_BYTES, .state_interval = 200};
    n_points = 0;
    world_watcher.genesis = begin_both;
    world_watcher.block = apply_to_both;
}

static struct span save(struct copy *copy)
{
    copy->saved = (struct state_bytes){.data = copy->memory, .capacity = sizeof(copy->memory)};
    ck_assert(replica_save(copy->replica, state_bytes_sink(&copy->saved)));
    return state_bytes_span(&copy->saved);
}

static const char *restore(struct span bytes)
{
    const struct codec_source source = {state_bytes_next, &bytes};

    return replica_restore(new_arena(&restored), &config, &source, &restored.replica);
}

/* Only the steady replica sees a recovery that another one replaces before any block. */
static void recover(struct world *world, bool is_second_try)
{
    struct members next;
    uint64_t epoch = 2 * world->height;

    authority_members(world->authority, &next);
    next.rules = world->rules;
    if (is_second_try) {
        next.n--;
        replica_recover(steady.replica, epoch - 1, &next);
        next.n++;
    }
    execution_recover(world->execution, &next);
    replica_recover(steady.replica, epoch, &next);
    replica_recover(restored.replica, epoch, &next);
}

START_TEST(a_restored_replica_stays_equal_to_its_twin)
{
    struct world *world = world_under(1 + (uint64_t)_i % rules_known);
    struct history history = {.n_changes = 0};
    uint32_t n_recoveries = 0;

    for (uint64_t step = 0; step < 1200; step++) {
        history_step(world, &history, (uint64_t)_i << 32 | step);
        if (roll(world, 8) == 0) {
            ck_assert_msg(span_eq(save(&steady), save(&restored)),
                          "the restored replica saves other bytes at height %llu",
                          (unsigned long long)world->height);
            ck_assert_pstr_eq(restore(state_bytes_span(&restored.saved)), nullptr);
        }
        if (roll(world, 100) == 0)
            recover(world, n_recoveries++ % 2 == 0 && world->rules >= RULES_RECOVERY);
    }
    ck_assert_uint_gt(history.n_changes, 10);
    ck_assert_uint_gt(n_recoveries, 2);
    ck_assert_uint_gt(n_points, 50);
}
END_TEST

static struct span sample_under(uint64_t rules)
{
    struct world *world = world_under(rules);
    struct history history = {.n_changes = 0};

    for (uint64_t step = 0; step < 70; step++) {
        history_step(world, &history, step + 1000);
        if (step == 30)
            recover(world, false);
    }
    return save(&steady);
}

static void write_sample(uint64_t rules, struct span bytes)
{
    char path[4096];

    (void)snprintf(path, sizeof(path), "%s/../fuzz/corpus/state/rules-%u", getenv("GOLDEN_DIR"),
                   (unsigned int)rules);
    FILE *file = fopen(path, "wb");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(bytes.data, 1, bytes.size, file), bytes.size);
    ck_assert_int_eq(fclose(file), 0);
}

static void print_samples(FILE *out)
{
    for (uint64_t rules = 1; rules <= rules_known; rules++) {
        const struct span bytes = sample_under(rules);
        const struct hash hash = hash_tagged("test/state", &bytes, 1);
        (void)fprintf(out, "rules %u: %zu bytes, ", (unsigned int)rules, bytes.size);
        for (size_t i = 0; i < sizeof(hash.b); i++)
            (void)fprintf(out, "%02x", hash.b[i]);
        (void)fputc('\n', out);
        if (getenv("UPDATE_GOLDEN") != nullptr)
            write_sample(rules, bytes);
    }
}

START_TEST(the_form_of_each_version_is_fixed)
{
    golden_check("states.txt", print_samples);
}
END_TEST

START_TEST(a_short_or_long_state_is_refused)
{
    const struct span bytes = sample_under(rules_known);

    for (size_t size = 0; size < bytes.size; size += 1 + size / 16)
        ck_assert_pstr_eq(restore(span_of(bytes.data, size)), "it ends too early");
    ck_assert_pstr_eq(restore(span_of(bytes.data, bytes.size - 1)), "it ends too early");
    ck_assert_pstr_eq(restore(span_of(bytes.data, bytes.size + 1)), "bytes follow its end");
    ck_assert_pstr_eq(restore(bytes), nullptr);
}
END_TEST

START_TEST(no_state_is_saved_between_a_recovery_and_its_block)
{
    struct world *world = world_under(rules_known);

    (void)world_apply(world);
    (void)save(&steady);
    recover(world, false);
    ck_assert(!replica_save(steady.replica, state_bytes_sink(&steady.saved)));
}
END_TEST

START_TEST(the_last_roots_and_the_header_come_back)
{
    struct world *world = world_under(rules_known);
    struct hash oldest = {{0}}, root;

    for (uint32_t i = 0; i < REPLICA_ROOTS + 9; i++)
        if (world_apply(world)->height == 10)
            oldest = world->executed.state_root;
    ck_assert_pstr_eq(restore(save(&steady)), nullptr);
    ck_assert(replica_root_at(restored.replica, 10, &root) && hash_eq(&root, &oldest));
    ck_assert(!replica_root_at(restored.replica, 9, &root));
    ck_assert(!replica_root_at(restored.replica, world->height + 1, &root));
    root = header_id(replica_header(restored.replica));
    ck_assert(hash_eq(&root, &world->last_block));
}
END_TEST

/* An empty block counts 10. */
START_TEST(points_are_further_apart_when_the_state_is_large)
{
    config.state_interval = 10;
    struct world *world = world_under(rules_known);
    char resource[16];

    for (uint32_t i = 0; i < 40; i++)
        (void)world_apply(world);
    ck_assert_uint_eq(n_points, 40);
    for (uint32_t i = 0; i < 16; i++) {
        (void)snprintf(resource, sizeof(resource), "r/%u", i);
        ck_assert_int_eq(do_issue(world, i % 2, resource, 1000), OUTCOME_APPLIED);
    }
    n_points = 0;
    for (uint32_t i = 0; i < 40; i++)
        (void)world_apply(world);
    ck_assert_uint_eq(n_points, 20);
}
END_TEST

/* The object has 20 KiB in 80 cells, and each block counts 10. */
START_TEST(large_values_count_by_their_kib)
{
    const uint64_t rules = RULES_ROOM - (uint64_t)_i;

    config.state_interval = 10;
    n_validators = 4;
    struct world *world = world_with((struct authority_limits){.leases = 16});
    world->rules = rules;
    ck_assert_int_eq(EDIT(world, 0, put_of("a", 20 * KIB - 1)), OUTCOME_APPLIED);
    n_points = 0;
    for (uint32_t i = 0; i < 40; i++)
        (void)world_apply(world);
    ck_assert_uint_eq(n_points, rules < RULES_ROOM ? 5 : 20);
}
END_TEST

START_TEST(debts_come_back_on_another_clock)
{
    struct world *world = world_under(rules_known);
    const union event_payload payload = issue_of("r", "h", 60000);
    const struct key signer = actor_key(0), other = actor_key(1);

    world_bundle(world, 0)->bytes = span_of(world->bytes, (DEBT_LIMIT_CLIENT + 1) * SHARE_BYTES);
    world_event(world, EVENT_LeaseIssued, &payload);
    (void)world_apply(world);
    ck_assert_pstr_eq(restore(save(&steady)), nullptr);
    ck_assert(replica_save_debts(steady.replica, state_bytes_sink(&steady.saved)));
    ck_assert_uint_eq(steady.saved.size, DEBT_ITEM_BYTES);
    ck_assert(!replica_restore_debts(restored.replica, span_of(steady.memory, 71), -1000));
    ck_assert(replica_restore_debts(restored.replica, state_bytes_span(&steady.saved), -1000));

    const struct debts *debts = replica_debts(restored.replica);
    ck_assert(debts_exceed(debts, &signer, DEBT_LIMIT_CLIENT, HOUR_MS - 1001));
    ck_assert(!debts_exceed(debts, &signer, DEBT_LIMIT_CLIENT, HOUR_MS - 1000));
    ck_assert(!debts_exceed(debts, &other, DEBT_LIMIT_CLIENT, 0));
}
END_TEST

UNIT_MAIN("replica_state", fixture, worlds_end, {
    tcase_add_loop_test(tc, a_restored_replica_stays_equal_to_its_twin, 0, 6);
    tcase_add_test(tc, the_form_of_each_version_is_fixed);
    tcase_add_test(tc, a_short_or_long_state_is_refused);
    tcase_add_test(tc, no_state_is_saved_between_a_recovery_and_its_block);
    tcase_add_test(tc, the_last_roots_and_the_header_come_back);
    tcase_add_test(tc, points_are_further_apart_when_the_state_is_large);
    tcase_add_loop_test(tc, large_values_count_by_their_kib, 0, 2);
    tcase_add_test(tc, debts_come_back_on_another_clock);
})
