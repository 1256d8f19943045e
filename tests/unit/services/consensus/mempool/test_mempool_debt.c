/*
 * mempool and the ledger: how much each signer may add to it, by the hour.
 */
#include "tests/support/unit.h"

#include "common/pure/event/outcome.h"
#include "services/consensus/replica/charged.h"
#include "tests/support/mempool_rig.h"

constexpr unsigned HOUR_MS = 3600000;
constexpr unsigned PUT_BYTES =
    720; /* what the small pool's signers may add in a fifth of an hour */

constexpr unsigned REPEATED = 777777; /* whose bundles are listed again and again */
#define MANY (DEBTORS_MAX + 76u)

static uint32_t n_items;

static struct mempool_item item_by(uint32_t actor)
{
    struct mempool_item item = item_of(n_items++);
    item.actor = key_of(actor);
    item.received_ms = 1000;
    return item;
}

/* Two bundles of one event each: another's, which was executed before, and this one. */
static void execute(const struct mempool_item *item, int64_t at_ms)
{
    static const uint8_t codes[] = {OUTCOME_REPLAYED, OUTCOME_APPLIED};
    struct bundle_view bundles[2] = {{.bytes = {.size = 100 * PUT_BYTES}, .events = {.n = 1}},
                                     {.bytes = {.size = PUT_BYTES}, .events = {.n = 1}}};
    const struct debts_block charge = {bundles, 2, span_of(codes, 2), at_ms};

    bundles[0].body.actor = key_of(REPEATED);
    bundles[1].body.actor = item->actor;
    struct debts_repeats repeats = debts_charge(debts, &charge);
    ck_assert_uint_eq(repeats.bundles, 1);
    ck_assert_uint_eq(repeats.bytes, bundles[0].bytes.size);
}

/* A bundle comes, and is committed if it is taken. */
static enum mempool_verdict put(struct mempool_item item)
{
    struct hash block = block_of('A');
    enum mempool_verdict verdict = add_item(item, PUT_BYTES);
    if (verdict == MEMPOOL_ADDED) {
        mempool_commit(pool, &block, &item.id, 1);
        execute(&item, (int64_t)item.received_ms);
    }
    return verdict;
}

/* Bundles like this one, until the ledger takes no more of them, `max` at most. */
static uint32_t put_all(struct mempool_item item, uint32_t max)
{
    uint32_t n = 0;
    enum mempool_verdict verdict = MEMPOOL_ADDED;
    while (n < max && verdict == MEMPOOL_ADDED) {
        item.id = id_of(n_items++);
        verdict = put(item);
        n += verdict == MEMPOOL_ADDED;
    }
    ck_assert(n == max || verdict == MEMPOOL_BUSY_LEDGER);
    return n;
}

START_TEST(a_signer_has_an_hourly_share_of_the_ledger)
{
    struct mempool_item item = item_by(1);
    ck_assert_uint_eq(put_all(item, 99), 4 * 5 + 1);
    item.received_ms += HOUR_MS / 5;
    ck_assert_uint_eq(put_all(item, 99), 1);
    item.received_ms += HOUR_MS;
    ck_assert_uint_eq(put_all(item, 99), 5);
    ck_assert_uint_eq(put_all(item_by(2), 9), 9);

    item = item_by(1); /* a change of validators is worth it */
    item.is_config = true;
    ck_assert_int_eq(put(item), MEMPOOL_ADDED);
}
END_TEST

START_TEST(nobody_refuses_what_another_validator_may_wait_for)
{
    struct mempool_item item = item_by(1), waiting = item_by(1), unknown = item_by(1);
    ck_assert_uint_eq(put_all(item, 99), 4 * 5 + 1);
    item.is_from_peer = waiting.is_from_peer = true;
    ck_assert_int_eq(add_item(waiting, 10), MEMPOOL_ADDED);
    ck_assert_uint_eq(put_all(item, 9), 9);
    ck_assert(!mempool_is_overdrawn(pool, &waiting.id, 1000));
    ck_assert_uint_eq(put_all(item, 1), 1);
    ck_assert(mempool_is_overdrawn(pool, &waiting.id, 1000));
    ck_assert(!mempool_is_overdrawn(pool, &waiting.id, 1000 + HOUR_MS));
    ck_assert(!mempool_is_overdrawn(pool, &unknown.id, 1000));
    ck_assert_uint_eq(put_all(item, 99), 2 * 5);
}
END_TEST

/* A false leader may list them; their signer did nothing. */
START_TEST(repeats_cost_their_signer_nothing)
{
    ck_assert_uint_eq(put_all(item_by(1), 4 * 5), 4 * 5);
    ck_assert_uint_eq(put_all(item_by(REPEATED), 99), 4 * 5 + 1);
}
END_TEST

/* A block with one bundle. All bundles of a signer have the same nonce. */
static void execute_one(uint32_t actor, struct hash id, uint8_t code)
{
    const struct bundle_view bundle = {.bytes = {.size = PUT_BYTES},
                                       .id = id,
                                       .body = {.actor = key_of(actor), .nonce = 77},
                                       .events = {.n = 1}};

    debts_charge(debts, &(struct debts_block){&bundle, 1, span_of(&code, 1), 1000});
}

START_TEST(different_bundles_with_one_nonce_are_charged_once_each)
{
    execute_one(1, id_of(0), OUTCOME_APPLIED);
    for (uint32_t round = 0; round < 3; round++)
        for (uint32_t i = 0; i < 2 * 5; i++)
            execute_one(1, id_of(i), OUTCOME_REPLAYED);
    n_items = 2 * 5;
    ck_assert_uint_eq(put_all(item_by(1), 99), 2 * 5 + 1);
}
END_TEST

START_TEST(a_forgotten_bundle_is_not_charged_again)
{
    execute_one(1, id_of(0), OUTCOME_APPLIED);
    execute_one(1, id_of(1), OUTCOME_REPLAYED);
    for (n_items = 2; n_items < 2 * CHARGED_MAX; n_items++) {
        execute_one(2, id_of(n_items), OUTCOME_APPLIED);
        execute_one(1, id_of(0), OUTCOME_REPLAYED);
        execute_one(1, id_of(1), OUTCOME_REPLAYED);
    }
    ck_assert_uint_eq(put_all(item_by(1), 99), 4 * 5 + 1 - 2);
}
END_TEST

/* A validator that starts, or was away, reads the blocks that it did not see being made. */
START_TEST(old_blocks_are_owed_for_too)
{
    struct mempool_item item = item_by(1);

    for (int64_t i = 0; i < 4 * 5; i++) /* the first were paid off long ago */
        execute(&item, 1000 - 9 * (int64_t)HOUR_MS);
    for (int64_t i = 0; i < 4 * 5; i++)
        execute(&item, 1000 - 2 * (int64_t)HOUR_MS);
    ck_assert_uint_eq(put_all(item, 99), 2 * 5 + 1);
}
END_TEST

/* A block with one bundle, in which the signer replaces a key (0: its own) by `new`. */
static void rotate(uint32_t signer, uint32_t old, uint32_t new, uint8_t code)
{
    union event_payload payload = {.KeyRotated = {.new_key = key_of(new), .possession = {{1}}}};
    const struct event_head head = {.type = EVENT_KeyRotated};
    const uint8_t codes[] = {OUTCOME_APPLIED, code, OUTCOME_KEY_ROTATED_AWAY};
    uint8_t event[512];

    if (old != 0)
        payload.KeyRotated.old_key = key_of(old);
    size_t size = event_encode(&head, &payload, event, sizeof(event));
    const struct span events[] = {span_of("before", 6), span_of(event, size), span_of("after", 5)};
    const struct bundle_view bundle = {.bytes = {.size = PUT_BYTES},
                                       .body = {.actor = key_of(signer)},
                                       .events = {.items = events, .n = 3}};
    debts_charge(debts, &(struct debts_block){&bundle, 1, span_of(codes, 3), 1000});
}

START_TEST(the_debt_follows_an_actor_to_its_next_keys)
{
    ck_assert_uint_eq(put_all(item_by(1), 10), 10);
    rotate(1, 0, 2, OUTCOME_APPLIED);
    rotate(2, 2, 3, OUTCOME_APPLIED);
    ck_assert_uint_eq(put_all(item_by(3), 99), 4 * 5 + 1 - 12);
}
END_TEST

/* They were in a block before the rotation was executed. */
START_TEST(late_bundles_of_the_former_key_count_for_the_actor)
{
    rotate(1, 0, 2, OUTCOME_APPLIED);
    for (uint32_t i = 0; i < 10; i++)
        execute_one(1, id_of(n_items++), OUTCOME_KEY_ROTATED_AWAY);
    ck_assert_uint_eq(put_all(item_by(2), 99), 4 * 5 + 1 - 11);
}
END_TEST

START_TEST(what_the_new_key_owes_already_is_added)
{
    ck_assert_uint_eq(put_all(item_by(2), 5), 5);
    ck_assert_uint_eq(put_all(item_by(1), 10), 10);
    rotate(1, 0, 2, OUTCOME_APPLIED);
    ck_assert_uint_eq(put_all(item_by(2), 99), 4 * 5 + 1 - 16);
}
END_TEST

START_TEST(no_debt_moves_unless_the_signer_gave_up_its_key)
{
    ck_assert_uint_eq(put_all(item_by(1), 10), 10);
    rotate(1, 0, 2, OUTCOME_KEY_IN_USE);
    rotate(3, 1, 4, OUTCOME_APPLIED);
    ck_assert_uint_eq(put_all(item_by(1), 99), 4 * 5 + 1 - 11);
    ck_assert_uint_eq(put_all(item_by(2), 99), 4 * 5 + 1);
    ck_assert_uint_eq(put_all(item_by(4), 99), 4 * 5 + 1);
}
END_TEST

/* If each of its keys kept a place, every newcomer would take over a debt. */
START_TEST(an_actor_has_one_place_however_often_it_rotates)
{
    for (uint32_t key = 1; key < MANY; key++)
        rotate(key, 0, key + 1, OUTCOME_APPLIED);
    ck_assert_uint_eq(put_all(item_by(MANY), 99), 0);
    ck_assert_uint_eq(put_all(item_by(2 * MANY), 99), 4 * 5 + 1);
}
END_TEST

START_TEST(a_newcomer_owes_nothing_beside_many_debtors)
{
    debts_set_share(debts, PUT_BYTES / 5);
    for (uint32_t actor = 1; actor < 100000; actor++)
        execute_one(actor, id_of(n_items++), OUTCOME_APPLIED);
    ck_assert_uint_eq(put_all(item_by(1), 99), 0);
    ck_assert_uint_eq(put_all(item_by(100000), 99), 1);
}
END_TEST

/* More of them than are remembered. */
START_TEST(keys_that_take_turns_are_refused_in_the_end)
{
    uint32_t n_added = 0;

    debts_set_share(debts, PUT_BYTES / 2);
    for (uint32_t round = 0; round < 4; round++) {
        n_added = 0;
        for (uint32_t actor = 0; actor < MANY; actor++)
            n_added += put(item_by(actor)) == MEMPOOL_ADDED;
        ck_assert(round > 0 || n_added == MANY);
    }
    ck_assert_uint_eq(n_added, 0);
}
END_TEST

UNIT_MAIN("mempool_debt", mempool_fixture, mempool_cleanup, {
    tcase_add_test(tc, a_signer_has_an_hourly_share_of_the_ledger);
    tcase_add_test(tc, nobody_refuses_what_another_validator_may_wait_for);
    tcase_add_test(tc, repeats_cost_their_signer_nothing);
    tcase_add_test(tc, different_bundles_with_one_nonce_are_charged_once_each);
    tcase_add_test(tc, a_forgotten_bundle_is_not_charged_again);
    tcase_add_test(tc, old_blocks_are_owed_for_too);
    tcase_add_test(tc, a_newcomer_owes_nothing_beside_many_debtors);
    tcase_add_test(tc, the_debt_follows_an_actor_to_its_next_keys);
    tcase_add_test(tc, late_bundles_of_the_former_key_count_for_the_actor);
    tcase_add_test(tc, what_the_new_key_owes_already_is_added);
    tcase_add_test(tc, no_debt_moves_unless_the_signer_gave_up_its_key);
    tcase_add_test(tc, an_actor_has_one_place_however_often_it_rotates);
    tcase_add_test(tc, keys_that_take_turns_are_refused_in_the_end);
})
