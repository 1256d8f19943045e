/* succession: genesis is enough to find out what strangers made up about the validators. */
#include "common/platform/json/json_field.h"
#include "tests/support/good_proofs.h"
#include "tests/support/unit.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/keys/succession.h"
#include "common/platform/os/clock.h"

constexpr unsigned N = 4;

static struct succession *succession;
static struct sign_pair pairs[N];
static struct card cards[N]; /* of the epoch that the proof opens */
static uint32_t n_held;      /* proofs */

static struct card card_of(uint32_t i, uint8_t curve)
{
    struct card card = {.client_port = CARD_CLIENT_PORT, .instance = filled((uint8_t)(0x50 + i))};

    snprintf(card.id, sizeof(card.id), "n%u", i + 1);
    snprintf(card.address, sizeof(card.address), "127.0.11.%u", i + 1);
    for (unsigned service = 0; service < CARD_SERVICES_N; service++) {
        card.services[service].port = card_service_port((enum card_service)service);
        card.services[service].curve.b[0] = curve;
    }
    return card;
}

static void fixture(void)
{
    struct membership *known = calloc(1, sizeof(*known));

    ck_assert_int_ge(sodium_init(), 0);
    all_good_proofs();
    known->n = N;
    known->set = set;
    for (uint32_t i = 0; i < N; i++) {
        known->cards[i] = card_of(i, 1);
        known->cards[i].key = set.keys[i];
        cards[i] = card_of(i, 2);
        sign_pair_new(&pairs[i]);
        cards[i].key = pairs[i].public_key;
        card_sign(&cards[i], &pairs[i]);
        proofs.own.next.list[i] = member_of_card(&cards[i]);
    }
    proofs.own.root.next_set = members_digest(&proofs.own.next);
    sign_own(&proofs.own);
    succession = calloc(1, sizeof(*succession));
    succession_begin(known, succession);
    free(known);
    n_held = 0;
}

static void cleanup(void)
{
    free(succession);
}

static void count(void *, const struct epoch_proof *)
{
    n_held++;
}

static json_t *proof_json(const struct epoch_proof *proof)
{
    static uint8_t bytes[EPOCH_PROOF_BYTES_MAX];

    return json_of_span_hex(span_of(bytes, epoch_proof_encode(proof, bytes, sizeof(bytes))));
}

static json_t *card_json(const struct card *card)
{
    uint8_t record[CARD_BYTES_MAX];

    return json_of_span_hex(span_of(record, card_to_record(card, record)));
}

static bool reads(json_t *news)
{
    bool is_good = succession_read(succession, news, count, nullptr);

    json_decref(news);
    return is_good;
}

START_TEST(a_proof_and_its_cards_lead_to_the_next_epoch)
{
    uint64_t before = succession->members.set.epoch;
    json_t *news = json_pack("{s:[o], s:[oooo]}", "proofs", proof_json(&proofs.own), "cards",
                             card_json(&cards[0]), card_json(&cards[1]), card_json(&cards[2]),
                             card_json(&cards[3]));

    ck_assert(reads(news));
    ck_assert_uint_eq(n_held, 1);
    ck_assert_uint_eq(succession->members.set.epoch, before + 1);
    ck_assert(succession_is_complete(succession));
    ck_assert_uint_eq(succession->members.cards[2].services[CARD_CONSENSUS].curve.b[0], 2);

    /* What it tells others is what it was told. */
    json_t *again = succession_cards_json(succession, 1, 2);
    json_t *third = card_json(&cards[2]);
    ck_assert_uint_eq(json_array_size(again), 2);
    ck_assert(json_equal(json_array_get(again, 1), third));
    json_decref(again);
    json_decref(third);
}
END_TEST

/* Whoever has both tells the later one: an old card must not lead others back. */
START_TEST(a_validator_that_moved_is_followed_and_not_back)
{
    struct card moved = cards[1];
    json_t *json = nullptr;
    struct error_detail detail;
    struct card copy;

    ck_assert_int_eq(succession_advance(succession, &proofs.own), CERT_OK);
    ck_assert_int_eq(succession_take_card(succession, &cards[1]), CARD_TAKEN);
    (void)snprintf(moved.address, sizeof(moved.address), "127.0.11.9");
    moved.moved_ms = 7;
    ck_assert_int_eq(succession_take_card(succession, &moved), CARD_FORGED);
    card_sign(&moved, &pairs[1]);
    json = card_to_json(&moved);
    ck_assert_int_eq(card_from_json(json, &copy, &detail), APM_OK);
    json_decref(json);
    ck_assert_int_eq(succession_take_card(succession, &copy), CARD_TAKEN);
    ck_assert_int_eq(succession_take_card(succession, &cards[1]), CARD_KNOWN);
    ck_assert_str_eq(succession->members.cards[1].address, "127.0.11.9");
}
END_TEST

/* Else who signs one for the end of time would have the address for good. */
START_TEST(a_card_from_the_future_is_not_followed)
{
    struct card moved = cards[1];

    ck_assert_int_eq(succession_advance(succession, &proofs.own), CERT_OK);
    ck_assert_int_eq(succession_take_card(succession, &cards[1]), CARD_TAKEN);
    moved.moved_ms = UINT64_C(1) << 52;
    card_sign(&moved, &pairs[1]);
    ck_assert_int_eq(succession_take_card(succession, &moved), CARD_KNOWN);
    moved.moved_ms = clock_wall_ms() + CARD_AHEAD_MAX_MS / 2;
    card_sign(&moved, &pairs[1]);
    ck_assert_int_eq(succession_take_card(succession, &moved), CARD_TAKEN);
}
END_TEST

/* With another one's transport key, it would take that one's place at every node. */
START_TEST(a_move_changes_no_key)
{
    struct card moved = cards[1];

    ck_assert_int_eq(succession_advance(succession, &proofs.own), CERT_OK);
    ck_assert_int_eq(succession_take_card(succession, &cards[1]), CARD_TAKEN);
    moved.moved_ms = 7;
    if (_i < CARD_SERVICES_N)
        moved.services[_i].curve.b[0] = 66;
    else
        moved.feed.b[0] = 66;
    card_sign(&moved, &pairs[1]);
    ck_assert_int_eq(succession_take_card(succession, &moved), CARD_KNOWN);
}
END_TEST

START_TEST(the_approved_keys_replace_those_that_were_heard_first)
{
    struct card false_card = cards[1];

    ck_assert_int_eq(succession_advance(succession, &proofs.own), CERT_OK);
    false_card.moved_ms = 7;
    false_card.services[CARD_CONSENSUS].curve.b[0] = 66;
    card_sign(&false_card, &pairs[1]);
    ck_assert_int_eq(succession_take_card(succession, &false_card), CARD_TAKEN);
    ck_assert_int_eq(succession_take_approved_card(succession, &cards[1]), CARD_TAKEN);
    ck_assert(card_has_keys_of(&succession->members.cards[1], &cards[1]));
}
END_TEST

START_TEST(a_second_move_has_to_wait)
{
    ck_assert_int_eq(succession_advance(succession, &proofs.own), CERT_OK);
    for (uint64_t i = 0; i < 3; i++) {
        cards[1].moved_ms = i;
        card_sign(&cards[1], &pairs[1]);
        ck_assert_int_eq(succession_take_card(succession, &cards[1]),
                         i < 2 ? CARD_TAKEN : CARD_KNOWN);
    }
    succession->next_move_ms[1] -= SUCCESSION_MOVE_PAUSE_MS;
    ck_assert_int_eq(succession_take_card(succession, &cards[1]), CARD_TAKEN);
}
END_TEST

START_TEST(without_all_cards_it_is_incomplete)
{
    ck_assert(reads(json_pack("{s:[o], s:[o]}", "proofs", proof_json(&proofs.own), "cards",
                              card_json(&cards[0]))));
    ck_assert(!succession_is_complete(succession));
}
END_TEST

START_TEST(a_forged_proof_changes_nothing)
{
    uint64_t before = succession->members.set.epoch;

    proofs.own.proof.cc.sigs[2].b[3] ^= 1;
    ck_assert(!reads(json_pack("{s:[o]}", "proofs", proof_json(&proofs.own))));
    ck_assert_uint_eq(succession->members.set.epoch, before);
    ck_assert_uint_eq(n_held, 0);
}
END_TEST

START_TEST(an_old_proof_is_no_forgery)
{
    ck_assert(
        reads(json_pack("{s:[oo]}", "proofs", proof_json(&proofs.own), proof_json(&proofs.own))));
    ck_assert_uint_eq(n_held, 1);
}
END_TEST

START_TEST(it_tells_where_t0_recovered_the_cluster)
{
    ck_assert(reads(json_pack("{s:[o]}", "proofs", proof_json(&proofs.recovery))));
    ck_assert_uint_eq(succession->members.set.epoch, 5);
    ck_assert_uint_eq(succession->members.recovered_height, proofs.recovery.recovery.height);
}
END_TEST

/* The transport key is the prize: with it, a stranger would stand where a validator did. */
START_TEST(a_card_that_its_validator_did_not_sign_is_forged)
{
    ck_assert_int_eq(succession_advance(succession, &proofs.own), CERT_OK);
    cards[0].services[CARD_CONSENSUS].curve.b[0] = 66;
    ck_assert_int_eq(succession_take_card(succession, &cards[0]), CARD_FORGED);
    ck_assert(!reads(json_pack("{s:[o]}", "cards", card_json(&cards[0]))));
    ck_assert_str_eq(succession->members.cards[0].id, "");
}
END_TEST

START_TEST(a_strangers_own_card_is_not_taken)
{
    struct sign_pair stranger;

    ck_assert_int_eq(succession_advance(succession, &proofs.own), CERT_OK);
    sign_pair_new(&stranger);
    cards[0].key = stranger.public_key;
    card_sign(&cards[0], &stranger);
    ck_assert_int_eq(succession_take_card(succession, &cards[0]), CARD_KNOWN);
    ck_assert_str_eq(succession->members.cards[0].id, "");
}
END_TEST

static const char *const nonsense[] = {
    "{\"proofs\": [\"\"]}",     "{\"proofs\": [\"zz\"]}", "{\"proofs\": [7]}",
    "{\"proofs\": [\"0123\"]}", "{\"cards\": [\"00\"]}",  "{\"cards\": [null]}",
};

START_TEST(nonsense_is_refused)
{
    ck_assert_msg(!reads(json_loads(nonsense[_i], 0, nullptr)), "%s", nonsense[_i]);
}
END_TEST

START_TEST(so_are_more_proofs_than_an_answer_holds)
{
    json_t *many = json_array();

    for (uint32_t i = 0; i <= SUCCESSION_PROOFS_MAX; i++)
        json_array_append_new(many, proof_json(&proofs.own));
    ck_assert(!reads(json_pack("{s:o}", "proofs", many)));
    ck_assert_uint_eq(n_held, 0);
}
END_TEST

UNIT_MAIN("succession", fixture, cleanup, {
    tcase_add_test(tc, a_proof_and_its_cards_lead_to_the_next_epoch);
    tcase_add_test(tc, a_validator_that_moved_is_followed_and_not_back);
    tcase_add_test(tc, a_card_from_the_future_is_not_followed);
    tcase_add_loop_test(tc, a_move_changes_no_key, 0, CARD_SERVICES_N + 1);
    tcase_add_test(tc, the_approved_keys_replace_those_that_were_heard_first);
    tcase_add_test(tc, a_second_move_has_to_wait);
    tcase_add_test(tc, without_all_cards_it_is_incomplete);
    tcase_add_test(tc, a_forged_proof_changes_nothing);
    tcase_add_test(tc, an_old_proof_is_no_forgery);
    tcase_add_test(tc, it_tells_where_t0_recovered_the_cluster);
    tcase_add_test(tc, a_card_that_its_validator_did_not_sign_is_forged);
    tcase_add_test(tc, a_strangers_own_card_is_not_taken);
    tcase_add_loop_test(tc, nonsense_is_refused, 0, N_ELEMENTS(nonsense));
    tcase_add_test(tc, so_are_more_proofs_than_an_answer_holds);
})
