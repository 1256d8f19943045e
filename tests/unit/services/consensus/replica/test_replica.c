/* replica: it executes as the bare execution does, and keeps what else follows from the blocks. */
#include "services/consensus/replica/replica.h"

#include "tests/support/validators_world.h"

constexpr unsigned BUNDLE_BYTES = 1000;
constexpr unsigned NOW_MS = 5000;

static struct replica *replica;
static uint32_t n_parts; /* of the last block */

static void make_twin(const struct authority_genesis *genesis)
{
    const struct replica_config config = {.genesis = genesis, .ledger_per_actor = BUNDLE_BYTES};

    ck_assert_int_eq(replica_init(calloc(1, replica_size(&genesis->limits)), &config, &replica),
                     APM_OK);
}

static void apply_in_parts(const struct world *world, const struct wire_header *header)
{
    const struct replica_block block = {header, world->bundles, world->n_bundles, NOW_MS};
    const struct applied *applied = nullptr;

    replica_begin(replica, &block);
    for (n_parts = 0; applied == nullptr; n_parts++)
        applied = replica_go_on(replica, 1);
    ck_assert(hash_eq(&applied->executed->state_root, &world->executed.state_root));
    ck_assert(span_eq(applied->executed->codes, world->executed.codes));
}

static void fixture(void)
{
    world_watcher.genesis = make_twin;
    world_watcher.block = apply_in_parts;
}

static void cleanup(void)
{
    free(replica); /* the start of its arena */
    worlds_end();
}

START_TEST(blocks_and_events_are_counted)
{
    struct world *world = world_new();
    const union event_payload payload = issue_of("r", "h", 60000);
    struct lease_view lease;

    for (unsigned int actor = 0; actor < 3; actor++) {
        world_bundle(world, actor);
        world_event(world, EVENT_LeaseIssued, &payload);
    }
    (void)world_apply(world);
    ck_assert_uint_ge(n_parts, 3);
    (void)world_apply(world);
    ck_assert_uint_eq(replica_height(replica), 2);
    ck_assert_uint_eq(replica_count(replica).n_blocks, 2);
    ck_assert_uint_eq(replica_count(replica).n_applied, 1);
    ck_assert_uint_eq(replica_count(replica).n_rejected, 2);
    ck_assert(authority_find_lease(replica_authority(replica), text("kernel"), text("r"), &lease));
}
END_TEST

START_TEST(signers_owe_what_their_bundles_add)
{
    struct world *world = world_new();
    const union event_payload payload = issue_of("r", "h", 60000);
    const struct key signer = actor_key(0), other = actor_key(1);

    for (uint32_t i = 0; i <= DEBT_LIMIT_CLIENT; i++) {
        ck_assert(!debts_exceed(replica_debts(replica), &signer, DEBT_LIMIT_CLIENT, NOW_MS));
        world_bundle(world, 0)->bytes = span_of(world->bytes, BUNDLE_BYTES);
        world_event(world, EVENT_LeaseIssued, &payload);
        (void)world_apply(world);
    }
    ck_assert(debts_exceed(replica_debts(replica), &signer, DEBT_LIMIT_CLIENT, NOW_MS));
    ck_assert(!debts_exceed(replica_debts(replica), &other, DEBT_LIMIT_CLIENT, NOW_MS));
}
END_TEST

START_TEST(a_replaced_card_is_remembered)
{
    struct world *world = world_of_validators(4);
    const struct key first_key = validator_key(2, 0);
    uint8_t bytes[CARD_BYTES_MAX];
    const struct span record = card_bytes(2, 1, bytes);
    struct card card;

    ck_assert(card_from_record(record, &card));
    ck_assert_ptr_null(former_cards_find(replica_former_cards(replica), &card));
    ck_assert_int_eq(replace(world, EVENT_ValidatorKeyRotated, record, instance_of(2, 0)),
                     OUTCOME_APPLIED);
    const struct card *former = former_cards_find(replica_former_cards(replica), &card);
    ck_assert_ptr_nonnull(former);
    ck_assert(key_eq(&former->key, &first_key));
}
END_TEST

START_TEST(a_recovery_is_taken_once)
{
    struct members next, now;

    (void)world_of_validators(4);
    authority_members(replica_authority(replica), &next);
    next.n = 3;
    replica_recover(replica, 5, &next);
    next.n = 2;
    replica_recover(replica, 5, &next);
    authority_members(replica_authority(replica), &now);
    ck_assert_uint_eq(now.n, 3);
    ck_assert_uint_eq(replica_recovered_epoch(replica), 5);
}
END_TEST

START_TEST(debts_end_when_block_time_goes_back)
{
    struct world *world = world_new();
    const union event_payload payload = issue_of("r", "h", 60000);
    const struct key signer = actor_key(0);

    world_bundle(world, 0)->bytes = span_of(world->bytes, (DEBT_LIMIT_CLIENT + 1) * BUNDLE_BYTES);
    world_event(world, EVENT_LeaseIssued, &payload);
    (void)world_apply(world);
    (void)world_apply(world);
    ck_assert(debts_exceed(replica_debts(replica), &signer, DEBT_LIMIT_CLIENT, NOW_MS));
    world->time_ms--;
    (void)world_apply(world);
    ck_assert(!debts_exceed(replica_debts(replica), &signer, DEBT_LIMIT_CLIENT, NOW_MS));
}
END_TEST

UNIT_MAIN("replica", fixture, cleanup, {
    tcase_add_test(tc, blocks_and_events_are_counted);
    tcase_add_test(tc, debts_end_when_block_time_goes_back);
    tcase_add_test(tc, signers_owe_what_their_bundles_add);
    tcase_add_test(tc, a_replaced_card_is_remembered);
    tcase_add_test(tc, a_recovery_is_taken_once);
})
