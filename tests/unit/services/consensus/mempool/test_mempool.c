/*
 * mempool: what is let in, what each may take up, how it grows old; and a long random run
 * against a model that only counts.
 */
#include "tests/support/unit.h"

#include "tests/support/mempool_rig.h"

/* ---- adding ---- */

START_TEST(keeps_what_it_is_given)
{
    struct mempool_item item = item_of(3), got;
    item.is_from_peer = true;
    ck_assert_int_eq(add_item(item, BODY_BYTES), MEMPOOL_ADDED);
    ck_assert(mempool_look(pool, &item.id, &got));
    ck_assert_uint_eq(got.nonce, 3);
    ck_assert_uint_eq(got.expiry_height, 100);
    ck_assert_uint_eq(got.received_ms, 1003);
    ck_assert(got.is_from_peer && key_eq(&got.origin, &item.origin));
    ck_assert(key_eq(&got.actor, &item.actor));
    ck_assert_uint_eq(mempool_body(pool, &item.id)->size, BODY_BYTES);
    ck_assert_uint_eq(mempool_body(pool, &item.id)->refs, 1);
    struct hash other = id_of(4);
    ck_assert_ptr_null(mempool_body(pool, &other));
    ck_assert(!mempool_look(pool, &other, &got));
}
END_TEST

START_TEST(knows_what_it_has_seen)
{
    struct hash id = id_of(1);
    ck_assert_int_eq(mempool_seen(pool, &id), MEMPOOL_ADDED);
    add_some("1");
    ck_assert_int_eq(add(1), MEMPOOL_DUPLICATE);
    ck_assert_int_eq(mempool_seen(pool, &id), MEMPOOL_DUPLICATE);
    commit('A', "1");
    ck_assert_int_eq(add(1), MEMPOOL_COMMITTED);
    ck_assert_ptr_null(mempool_body(pool, &id));
    /* The memory of committed ids is as long as the pool is large. */
    commit('B', "2345678");
    ck_assert_int_eq(add(1), MEMPOOL_COMMITTED);
    commit('C', "9");
    ck_assert_int_eq(add(1), MEMPOOL_ADDED);
    ck_assert_int_eq(add(2), MEMPOOL_COMMITTED);
}
END_TEST

static const struct limit_row {
    const char *label;
    uint32_t n;    /* so many fit */
    uint32_t size; /* of each */
    bool same_origin;
    bool same_actor;
    bool is_from_peer;
    enum mempool_verdict want; /* of the next */
} limit_rows[] = {
    {"bundles", 8, 10, false, false, false, MEMPOOL_BUSY_BUNDLES},
    {"bytes", 5, 400, false, false, false, MEMPOOL_BUSY_BYTES},
    {"a client's bundles", 4, 10, true, false, false, MEMPOOL_BUSY_ORIGIN},
    {"a client's bytes", 2, 400, true, false, false, MEMPOOL_BUSY_ORIGIN},
    {"one actor's, from a peer", 8, 10, true, true, true, MEMPOOL_BUSY_BUNDLES},
    {"an actor's bundles", 3, 10, false, true, false, MEMPOOL_BUSY_ACTOR},
    {"an actor's bytes", 2, 400, false, true, false, MEMPOOL_BUSY_ACTOR},
};

START_TEST(says_which_limit)
{
    const struct limit_row *row = &limit_rows[_i];
    for (uint32_t round = 0; round < 2; round++) { /* committing gives the share back */
        struct hash ids[16];
        for (uint32_t i = 0; i <= row->n; i++) {
            struct mempool_item item = item_of(100 * round + i);
            ids[i] = item.id;
            item.is_from_peer = row->is_from_peer;
            if (row->same_origin)
                item.origin = key_of(1000);
            if (row->same_actor)
                item.actor = key_of(1000);
            enum mempool_verdict got = add_item(item, row->size);
            enum mempool_verdict want = i < row->n ? MEMPOOL_ADDED : row->want;
            ck_assert_msg(got == want, "%s, %u: %s", row->label, i, mempool_verdict_text(got));
        }
        struct hash block = block_of('A');
        mempool_commit(pool, &block, ids, row->n);
        ck_assert_uint_eq(mempool_size(pool).bundles, 0);
        ck_assert_uint_eq(mempool_size(pool).bytes, 0);
    }
}
END_TEST

static uint32_t add_until_busy(uint32_t n_origins)
{
    uint32_t n = 0, n_refused = 0;

    for (uint32_t i = 0; n_refused < n_origins; i++) {
        struct mempool_item item = item_of(i);
        item.origin = key_of(1000 + i % n_origins);
        bool is_added = add_item(item, 10) == MEMPOOL_ADDED;
        n += is_added;
        n_refused = is_added ? 0 : n_refused + 1;
    }
    return n;
}

START_TEST(a_flood_leaves_room_for_newcomers)
{
    ck_assert_uint_lt(add_until_busy(2), small.bundles_max);
    ck_assert_int_eq(add_item(item_of(100), 10), MEMPOOL_ADDED);
}
END_TEST

START_TEST(tells_whose_flood_it_is)
{
    ck_assert_uint_eq(mempool_busiest(pool).bundles, 0);
    for (uint32_t i = 0; i < 5; i++) {
        struct mempool_item item = item_of(i);
        item.actor = key_of(i < 2 ? 1 : i);
        ck_assert_int_eq(add_item(item, 100), MEMPOOL_ADDED);
    }
    struct mempool_share most = mempool_busiest(pool);
    struct key flooder = key_of(1);
    ck_assert(key_eq(&most.key, &flooder));
    ck_assert_uint_eq(most.bundles, 2);
    ck_assert_uint_eq(most.bytes, 200);
}
END_TEST

/* ---- time ---- */

START_TEST(the_oldest_counts)
{
    add_some("12");
    commit('A', "1");
    add_some("34");
    commit('B', "4");
    ck_assert_uint_eq(pending_on("").oldest_ms, 1002);
    commit('C', "2 3");
    ck_assert(!pending_on("").any);
}
END_TEST

START_TEST(resends_each_once_a_round)
{
    struct hash ids[8], want[8];
    add_some("123");
    ck_assert_uint_eq(mempool_resend(pool, 1000, 2000, ids, 8), 0);
    ck_assert_uint_eq(mempool_resend(pool, 1002, 2000, ids, 1), 1);
    commit('A', "2");
    add_some("4");
    ck_assert_uint_eq(pending_on("").resent_ms, 2000);
    ck_assert_uint_eq(mempool_resend(pool, 1009, 2100, ids, 8), 2);
    (void)ids_of("34", want);
    ck_assert(hash_eq(&ids[0], &want[0]) && hash_eq(&ids[1], &want[1]));
    ck_assert_uint_eq(mempool_resend(pool, 1009, 2200, ids, 8), 0);
    add_some("5");
    ck_assert_uint_eq(mempool_resend(pool, 1009, 2300, ids, 8), 1);

    /* A resend may be lost: what still waits is sent again a round later. */
    ck_assert_uint_eq(mempool_resend(pool, 1999, 3000, ids, 8), 0);
    ck_assert_uint_eq(mempool_resend(pool, 2000, 3000, ids, 8), 1);
    ck_assert_uint_eq(mempool_resend(pool, 2300, 3300, ids, 8), 3);
    ck_assert_uint_eq(mempool_resend(pool, 2300, 3300, ids, 8), 0);

    /* But ever more rarely. */
    ck_assert_uint_eq(mempool_resend(pool, 3999, 4999, ids, 8), 0);
    ck_assert_uint_eq(mempool_resend(pool, 4000, 5000, ids, 8), 4);
}
END_TEST

START_TEST(only_the_oldest_are_offered)
{
    struct hash ids[8], sixth = id_of(6);
    add_some("1234567");
    ck_assert_uint_eq(mempool_resend(pool, 1009, 2000, ids, 8), 5);
    ck_assert_uint_eq(mempool_resend(pool, 1009, 2001, ids, 8), 0);
    commit('A', "2");
    ck_assert_uint_eq(mempool_resend(pool, 1009, 2002, ids, 8), 1);
    ck_assert(hash_eq(&ids[0], &sixth));
}
END_TEST

START_TEST(a_lost_body_is_repeated_once_for_each_offer_and_block)
{
    struct hash ids[8], id = id_of(1);
    add_some("1");
    ck_assert(mempool_take_repeat(pool, &id, 2) && !mempool_take_repeat(pool, &id, 2));
    ck_assert(mempool_take_repeat(pool, &id, 3));
    ck_assert_uint_eq(mempool_resend(pool, 1009, 2000, ids, 8), 1);
    ck_assert(mempool_take_repeat(pool, &id, 2) && !mempool_take_repeat(pool, &id, 2));
    ck_assert(mark('A', "1"));
    ck_assert(mempool_take_repeat(pool, &id, 2) && !mempool_take_repeat(pool, &id, 2));
}
END_TEST

START_TEST(who_has_a_bundle_is_remembered)
{
    struct hash id = id_of(1), unknown = id_of(2);
    ck_assert_uint_eq(mempool_holders(pool, &unknown), UINT64_MAX);
    add_some("1");
    ck_assert_uint_eq(mempool_holders(pool, &id), 0);
    mempool_note_holder(pool, &id, 3);
    mempool_note_holder(pool, &id, 0);
    ck_assert_uint_eq(mempool_holders(pool, &id), 9);

    ck_assert_uint_eq(mempool_sent(pool, &id), 0);
    mempool_note_sent(pool, &id, 2);
    mempool_note_sent(pool, &id, 4);
    mempool_note_sent(pool, &unknown, 1);
    ck_assert_uint_eq(mempool_sent(pool, &id), 6);
    ck_assert_uint_eq(mempool_sent(pool, &unknown), 0);
    ck_assert_uint_eq(mempool_holders(pool, &id), 9);
    commit('A', "1");
    ck_assert_uint_eq(mempool_holders(pool, &id), UINT64_MAX);
}
END_TEST

START_TEST(only_what_no_block_lists_is_dropped)
{
    struct hash first = id_of(1), second = id_of(2);
    add_some("12");
    mark('A', "1");
    ck_assert(!mempool_drop(pool, &first));
    ck_assert(mempool_drop(pool, &second));
    ck_assert(!mempool_drop(pool, &second));
    ck_assert_uint_eq(mempool_size(pool).bundles, 1);
}
END_TEST

static enum mempool_verdict add_expiring(uint32_t number, uint64_t expiry_height)
{
    struct mempool_item item = item_of(number);
    item.expiry_height = expiry_height;
    return add_item(item, BODY_BYTES);
}

START_TEST(expires_by_height)
{
    struct mempool_item gone[8];
    ck_assert_uint_eq(mempool_expire(pool, 50, gone, 8), 0);
    ck_assert_int_eq(add_expiring(1, 50), MEMPOOL_EXPIRED);
    ck_assert_int_eq(add_expiring(1, 51), MEMPOOL_ADDED);
    ck_assert_int_eq(add_expiring(2, 52), MEMPOOL_ADDED);
    ck_assert_int_eq(add_expiring(3, 52), MEMPOOL_ADDED);
    ck_assert_int_eq(add_expiring(4, 51 + BUNDLE_EXPIRY_HEIGHTS_MAX), MEMPOOL_ADDED);
    ck_assert_int_eq(add_expiring(5, 52 + BUNDLE_EXPIRY_HEIGHTS_MAX), MEMPOOL_EXPIRY_TOO_FAR);

    ck_assert_uint_eq(mempool_expire(pool, 51, gone, 8), 1);
    struct hash first = id_of(1);
    ck_assert(hash_eq(&gone[0].id, &first));
    ck_assert_ptr_null(gone[0].body);
    ck_assert_uint_eq(gone[0].nonce, 1);
    ck_assert(mark('A', "2"));
    ck_assert_uint_eq(mempool_expire(pool, 60, gone, 1), 1);
    ck_assert_uint_eq(mempool_expire(pool, 60, gone, 1), 1);
    ck_assert_uint_eq(mempool_expire(pool, 60, gone, 1), 0);
    struct hash block = block_of('A');
    ck_assert_uint_eq(mempool_n_missing(pool, &block), 1);
    ck_assert_uint_eq(mempool_expire(pool, 1000000, gone, 8), 1);
    ck_assert_uint_eq(mempool_size(pool).bundles, 0);
}
END_TEST

/* ---- in the long run ---- */

static uint32_t next_random(uint32_t *state)
{
    *state = *state * 1664525u + 1013904223u;
    return *state >> 8;
}

constexpr unsigned MODEL_BUNDLES = 200;
constexpr unsigned MODEL_BLOCKS = 20;

/* What is known of each bundle, the slow way. */
struct model {
    bool is_here[MODEL_BUNDLES];
    bool is_committed[MODEL_BUNDLES];
    uint32_t listed[MODEL_BLOCKS]; /* the one bundle of a marked block + 1 */
};

static bool model_is_listed(const struct model *model, uint32_t number)
{
    for (uint32_t i = 0; i < MODEL_BLOCKS; i++)
        if (model->listed[i] == number + 1)
            return true;
    return false;
}

static void model_unmark(struct model *model, uint32_t block)
{
    uint32_t listed = model->listed[block];
    model->listed[block] = 0;
    if (listed != 0 && model->is_committed[listed - 1] && !model_is_listed(model, listed - 1))
        model->is_here[listed - 1] = false;
}

static void model_commit(struct model *model, uint32_t block, uint32_t number)
{
    model->is_committed[number] = true;
    model_unmark(model, block);
    if (!model_is_listed(model, number))
        model->is_here[number] = false;
}

static enum mempool_verdict model_add(struct model *model, uint32_t number)
{
    if (model->is_here[number])
        return model->is_committed[number] ? MEMPOOL_COMMITTED : MEMPOOL_DUPLICATE;
    if (model->is_committed[number] && !model_is_listed(model, number))
        return MEMPOOL_COMMITTED;
    model->is_here[number] = true;
    return MEMPOOL_ADDED;
}

static uint32_t model_n_here(const struct model *model)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < MODEL_BUNDLES; i++)
        n += model->is_here[i];
    return n;
}

/* Everything at random, committed bundles listed again included. */
START_TEST(a_long_run_matches_a_model)
{
    static struct model model;
    struct mempool_limits limits = mempool_limits_default();
    limits.client_bundles_max = limits.actor_bundles_max = limits.bundles_max;
    limits.client_bytes_max = limits.bytes_max;
    mempool_destroy(&pool);
    pool = mempool_new(&limits, debts, &(struct slot_seed){{(uint8_t)_i}});

    uint32_t state = (uint32_t)_i;
    for (uint32_t round = 0; round < 100000; round++) {
        uint32_t number = next_random(&state) % MODEL_BUNDLES;
        uint32_t in = next_random(&state) % MODEL_BLOCKS;
        struct hash id = id_of(number);
        struct hash block = block_of((char)('A' + in));
        struct mempool_item item = item_of(number);
        item.origin = item.actor = key_of(number % 10);
        switch (next_random(&state) % 8) {
        case 0:
            mempool_commit(pool, &block, &id, 1);
            model_commit(&model, in, number);
            break;
        case 1:
            ck_assert(mempool_mark(pool, &block, &id, 1));
            model.listed[in] = model.listed[in] != 0 ? model.listed[in] : number + 1;
            break;
        case 2:
            mempool_unmark(pool, &block);
            model_unmark(&model, in);
            break;
        case 3:
            if (model.is_here[number])
                break;
            mempool_forget(pool, &id, 1);
            model.is_committed[number] = false;
            break;
        default:
            ck_assert_int_eq(add_item(item, BODY_BYTES), model_add(&model, number));
        }
        ck_assert_uint_eq(mempool_size(pool).bundles, model_n_here(&model));
    }
    ck_assert_uint_eq(mempool_size(pool).bytes, (uint64_t)model_n_here(&model) * BODY_BYTES);
    for (uint32_t number = 0; number < MODEL_BUNDLES; number++) {
        struct hash id = id_of(number);
        ck_assert((mempool_body(pool, &id) != nullptr) == model.is_here[number]);
    }
}
END_TEST

/* Released clients parse these texts. Admission usually refuses such a bundle first, so the release
 * guard cannot provoke them. */
START_TEST(expiry_has_its_released_texts)
{
    ck_assert_str_eq(mempool_verdict_text(MEMPOOL_EXPIRED), "expiry height has passed");
    ck_assert_str_eq(mempool_verdict_text(MEMPOOL_EXPIRY_TOO_FAR),
                     "expiry height is too far ahead");
}
END_TEST

UNIT_MAIN("mempool", mempool_fixture, mempool_cleanup, {
    tcase_add_test(tc, expiry_has_its_released_texts);
    tcase_add_test(tc, keeps_what_it_is_given);
    tcase_add_test(tc, knows_what_it_has_seen);
    tcase_add_loop_test(tc, says_which_limit, 0, N_ELEMENTS(limit_rows));
    tcase_add_test(tc, a_flood_leaves_room_for_newcomers);
    tcase_add_test(tc, tells_whose_flood_it_is);
    tcase_add_test(tc, the_oldest_counts);
    tcase_add_test(tc, resends_each_once_a_round);
    tcase_add_test(tc, only_the_oldest_are_offered);
    tcase_add_test(tc, a_lost_body_is_repeated_once_for_each_offer_and_block);
    tcase_add_test(tc, who_has_a_bundle_is_remembered);
    tcase_add_test(tc, only_what_no_block_lists_is_dropped);
    tcase_add_test(tc, expires_by_height);
    tcase_add_loop_test(tc, a_long_run_matches_a_model, 1, 4);
})
