/* state_fetch and state_survey: which state a node takes from peers that may lie, and how it gets
 * the pieces. The node is validator 0 of four, in epoch 2 at height 20. */
#include "common/pure/fetch/state_fetch.h"

#include "common/pure/fetch/planner.h"
#include "common/pure/governance/rules.h"
#include "tests/support/good_proofs.h"
#include "tests/support/unit.h"

constexpr unsigned N = 4;
constexpr unsigned PEERS = 0xeu;
constexpr unsigned PIECES = 9;
constexpr unsigned LAST_BYTES = 100;
constexpr unsigned STEP_MS = 50;
constexpr unsigned RUN_MS = 120000;

static struct state_fetch fetch;
static struct strikes strikes;
static struct survey_view view;
static uint32_t n_proofs[N];
static uint8_t zeros[STATE_PIECE_BYTES], ones[STATE_PIECE_BYTES];

/* ---- what peers have ---- */

struct sample {
    struct state_manifest manifest;
    struct wire_state_offer offer;
    struct span proof;
    uint8_t manifest_bytes[KIB], certificate[STATE_CERTIFICATE_BYTES_MAX];
    uint8_t proof_bytes[EPOCH_PROOF_BYTES_MAX];
    uint8_t frame[EPOCH_PROOF_BYTES_MAX + 16u * KIB];
};
static struct sample older, newer, other;

static struct span piece_of(uint64_t number)
{
    return span_of(zeros, number == PIECES - 1 ? LAST_BYTES : STATE_PIECE_BYTES);
}

/* As it arrives. */
static void carry(struct sample *sample)
{
    struct wire_state_offer offer = sample->offer;

    offer.proofs = (struct blobs){.n = sample->proof.size > 0, .items = &sample->proof};
    size_t size = wire_encode(WIRE_state_offer, &offer, sample->frame, sizeof(sample->frame));
    ck_assert(wire_decode_as(WIRE_state_offer, span_of(sample->frame, size), &sample->offer) ==
              WIRE_OK);
}

/* A state at this height, certified in the epoch that the proof opens; nullptr: in ours. */
static void make(struct sample *sample, uint64_t height, const struct epoch_proof *proof,
                 uint64_t signers)
{
    static struct hash hashes[PIECES];
    const struct wire_state_manifest record = {
        .chain = set.chain,
        .height = height,
        .size = (PIECES - 1) * STATE_PIECE_BYTES + LAST_BYTES,
        .pieces = span_of(hashes, sizeof(hashes)),
    };
    struct validator_set of = set;
    uint8_t statement[STATEMENT_BYTES_MAX];

    hashes[0] = state_piece_hash(piece_of(0));
    for (uint32_t i = 1; i < PIECES; i++)
        hashes[i] = i < PIECES - 1 ? hashes[0] : state_piece_hash(piece_of(i));
    size_t size = wire_encode(WIRE_state_manifest, &record, sample->manifest_bytes, KIB);
    ck_assert(state_manifest_decode(span_of(sample->manifest_bytes, size), &sample->manifest));
    sample->proof = span_of(sample->proof_bytes, 0);
    if (proof != nullptr) {
        epoch_proof_set(&set, proof, &of);
        sample->proof.size = epoch_proof_encode(proof, sample->proof_bytes, EPOCH_PROOF_BYTES_MAX);
    }
    struct state_certificate certificate = {
        .epoch = of.epoch, .id = sample->manifest.id, .signers = signers};
    size = statement_state(&of.chain, of.epoch, &certificate.id, statement);
    for (uint32_t i = 0; i < of.n; i++)
        certificate.sigs[i] = fake_sign(&of.keys[i], span_of(statement, size));
    size = state_certificate_encode(&certificate, sample->certificate);
    sample->offer = (struct wire_state_offer){.manifest = sample->manifest.bytes,
                                              .certificate = span_of(sample->certificate, size)};
    carry(sample);
}

/* The same without a state: only the proof. */
static void strip(struct sample *sample)
{
    sample->offer = (struct wire_state_offer){.has_more = 0};
    carry(sample);
}

enum manner { HONEST, LIES, SWAPS, HALF, DRIPS, SILENT };

static struct peer {
    enum manner manner;
    const struct sample *offered; /* nullptr: it does not answer queries */
    const struct sample *held;    /* beside that one */
    uint32_t n_delivered;
} peers[N];

static struct pending {
    uint64_t due_ms; /* 0: a free place */
    struct fetch_order order;
} pending[64];

static uint32_t n_opened, n_debts, n_stored;
static uint32_t n_in_draft;

static void count_proof(void *, uint32_t peer, struct span)
{
    n_proofs[peer]++;
}

static void begin(uint64_t proven_epoch)
{
    const struct survey_config survey = {&set, proven_epoch, RULES_PRUNING, count_proof, nullptr};
    const struct sources_config sources = {planner_piece_limits, &strikes, 0, N};

    memset(&fetch, 0, sizeof(fetch));
    state_fetch_init(&fetch, &survey, &sources, view.now_ms);
}

static void setup(void)
{
    all_good_proofs();
    set.rules = RULES_PRUNING;
    memset(ones, 1, sizeof(ones));
    view = (struct survey_view){.now_ms = 1000, .able = PEERS, .committed = 20, .from_height = 21};
    make(&older, 100, nullptr, SIGNERS);
    make(&newer, 200, nullptr, SIGNERS);
    for (uint32_t i = 1; i < N; i++)
        peers[i] = (struct peer){.offered = &older};
    begin(set.epoch);
}

/* ---- the world ---- */

static bool has(const struct sample *sample, const struct wire_piece_request *request)
{
    return sample != nullptr && hash_eq(&sample->manifest.id, &request->state);
}

static void deliver(const struct fetch_order *order)
{
    const struct wire_piece_request *request = &order->request;
    struct peer *peer = &peers[order->peer];
    struct wire_piece piece = {request->request, request->state, request->number,
                               !has(peer->offered, request) && !has(peer->held, request),
                               span_of(nullptr, 0)};

    if (peer->manner == SWAPS && piece.number < PIECES)
        piece.number = (piece.number + 1) % PIECES;
    if (piece.is_gone == 0 && piece.number < PIECES)
        piece.bytes = piece_of(piece.number);
    if (peer->manner == LIES)
        piece.bytes.data = ones;
    enum piece_verdict verdict = state_fetch_take_piece(&fetch, order->peer, &piece, view.now_ms);
    n_debts += verdict == PIECE_DEBTS;
    if (verdict != PIECE_RIGHT)
        return;
    ck_assert(piece.bytes.data == zeros);
    peer->n_delivered++;
    n_stored++;
    state_fetch_has_piece(&fetch, (uint32_t)piece.number);
}

static void post(const struct fetch_order *order)
{
    const struct peer *peer = &peers[order->peer];
    struct pending *place = pending;

    if (peer->manner == SILENT || (peer->manner == HALF && peer->n_delivered > 0))
        return;
    while (place->due_ms != 0)
        place++;
    *place = (struct pending){view.now_ms + (peer->manner == DRIPS ? 9000 : STEP_MS), *order};
}

static void obey(const struct fetch_order *order)
{
    const struct sample *offered = order->peer < N ? peers[order->peer].offered : nullptr;

    if (order->kind == FETCH_ORDER_QUERY && offered != nullptr)
        (void)state_fetch_take_offer(&fetch, &view, order->peer, &offered->offer);
    if (order->kind == FETCH_ORDER_REQUEST)
        post(order);
    n_opened += order->kind == FETCH_ORDER_OPEN;
    for (uint32_t i = 0; order->kind == FETCH_ORDER_OPEN && i < n_in_draft; i++)
        state_fetch_has_piece(&fetch, i);
}

static void step(void)
{
    struct fetch_order order;

    view.now_ms += STEP_MS;
    for (uint32_t i = 0; i < N_ELEMENTS(pending); i++) {
        if (pending[i].due_ms == 0 || pending[i].due_ms > view.now_ms)
            continue;
        pending[i].due_ms = 0;
        deliver(&pending[i].order);
    }
    while ((order = state_fetch_next(&fetch, &view)).kind != FETCH_ORDER_NONE)
        obey(&order);
}

/* Returns how long it took; RUN_MS: the step is never reached. */
static uint64_t run_to(enum fetch_step goal)
{
    uint64_t took_ms = 0;

    for (; fetch.step < goal && took_ms < RUN_MS; took_ms += STEP_MS)
        step();
    return took_ms;
}

static void assert_takes(const struct sample *sample, uint64_t within_ms)
{
    ck_assert_uint_le(run_to(FETCH_DONE), within_ms);
    ck_assert(hash_eq(&fetch.survey.choice.manifest.id, &sample->manifest.id));
    ck_assert_uint_eq(fetch.n_here, PIECES);
}

static void assert_struck(uint32_t liar, enum strike_reason reason)
{
    for (uint32_t i = 0; i < N; i++)
        ck_assert_int_eq(strikes.peers[i].last, i == liar ? reason : STRIKE_NONE);
}

/* ---- the choice ---- */

START_TEST(the_highest_state_comes_from_all_that_have_it)
{
    peers[2].offered = &newer;
    peers[1].held = peers[3].held = &newer;
    assert_takes(&newer, 500);
    for (uint32_t i = 1; i < N; i++)
        ck_assert_uint_gt(peers[i].n_delivered, 0);
    ck_assert_uint_eq(n_stored, PIECES);
    ck_assert_uint_eq(n_debts, N - 1);
    assert_struck(0, STRIKE_NONE);
}
END_TEST

static void certify_another(void)
{
    other.offer.certificate = older.offer.certificate;
}

static void certify_by_two(void)
{
    make(&other, 900, nullptr, 0x5);
}

static void spoil_a_signature(void)
{
    ((uint8_t *)(uintptr_t)other.offer.certificate.data)[other.offer.certificate.size - 1] ^= 1;
}

static void forge_an_epoch(void)
{
    proofs.own.proof.cc.sigs[0].b[0] ^= 1;
    make(&other, 900, &proofs.own, SIGNERS);
}

static void cut_the_manifest(void)
{
    other.offer.manifest.size--;
}

static const struct {
    void (*spoil)(void);
    enum strike_reason reason;
} forgeries[] = {
    {certify_another, STRIKE_BAD_CERTIFICATE},   {certify_by_two, STRIKE_BAD_CERTIFICATE},
    {spoil_a_signature, STRIKE_BAD_CERTIFICATE}, {forge_an_epoch, STRIKE_BAD_CERTIFICATE},
    {cut_the_manifest, STRIKE_MALFORMED},
};

/* The liar's pieces would be the right ones for its manifest. */
START_TEST(a_state_under_a_wrong_certificate_is_not_taken)
{
    make(&other, 900, nullptr, SIGNERS);
    forgeries[_i].spoil();
    peers[1].offered = &other;
    assert_takes(&older, 1000);
    assert_struck(1, forgeries[_i].reason);
}
END_TEST

START_TEST(a_certificate_of_a_retired_epoch_does_not_count)
{
    make(&other, 50, &proofs.own, SIGNERS);
    peers[1].offered = &newer;
    peers[2].offered = peers[3].offered = &other;
    assert_takes(&other, 2000);
    ck_assert_uint_eq(fetch.survey.choice.epoch, 3);
    ck_assert_uint_eq(n_proofs[fetch.survey.choice.peer], 1);
}
END_TEST

START_TEST(nor_if_the_new_epoch_has_certified_nothing)
{
    make(&other, 50, &proofs.own, SIGNERS);
    strip(&other);
    if (_i == 0)
        peers[3].offered = &other;
    else
        begin(set.epoch + 1); /* the node's own safety record knows it */
    ck_assert_uint_eq(run_to(FETCH_PIECES), RUN_MS);
}
END_TEST

START_TEST(the_first_peer_to_answer_does_not_decide_alone)
{
    peers[2].offered = peers[3].offered = nullptr;
    view.able = 0x2;
    ck_assert_uint_ge(run_to(FETCH_PIECES), SURVEY_FEW_MS);
    assert_takes(&older, 1000);
}
END_TEST

START_TEST(a_peer_that_offers_nothing_is_not_waited_for)
{
    peers[1].offered = nullptr;
    ck_assert_uint_le(run_to(FETCH_PIECES), SURVEY_REST_MS + STEP_MS);
}
END_TEST

START_TEST(a_recovery_that_only_a_liar_shows_retires_nothing)
{
    make(&other, 50, &proofs.recovery, SIGNERS);
    strip(&other);
    peers[1].offered = &other;
    peers[1].manner = SILENT;
    assert_takes(&older, 3000);
}
END_TEST

START_TEST(a_recovery_that_the_cluster_follows_is_followed)
{
    make(&other, 50, &proofs.recovery, SIGNERS);
    strip(&other);
    peers[2].offered = peers[3].offered = &other;
    ck_assert_uint_eq(run_to(FETCH_PIECES), RUN_MS);
    make(&other, 50, &proofs.recovery, SIGNERS);
    assert_takes(&other, 2 * SURVEY_PERIOD_MS);
}
END_TEST

START_TEST(no_state_takes_back_a_committed_block)
{
    view.committed = proofs.recovery.recovery.height + (uint64_t)_i;
    make(&other, 50, &proofs.recovery, SIGNERS);
    peers[1].offered = peers[2].offered = peers[3].offered = &other;
    ck_assert_uint_eq(run_to(FETCH_PIECES), RUN_MS);
    assert_struck(0, STRIKE_NONE);
}
END_TEST

START_TEST(a_state_needs_rules_that_permit_it_and_are_known)
{
    set.rules = _i == 0 ? RULES_PRUNING - 1 : RULES_PRUNING + 1;
    begin(set.epoch);
    ck_assert_uint_eq(run_to(FETCH_PIECES), RUN_MS);
    ck_assert_uint_eq(fetch.survey.unknown_rules, _i == 0 ? 0 : set.rules);
}
END_TEST

START_TEST(a_state_that_the_node_has_passed_is_of_no_use)
{
    (void)run_to(FETCH_PIECES);
    view.from_height = older.manifest.height + 1;
    step();
    ck_assert_uint_eq(run_to(FETCH_PIECES), RUN_MS);
}
END_TEST

START_TEST(many_epochs_are_asked_for_without_a_pause)
{
    make(&other, 50, &proofs.own, SIGNERS);
    other.offer.has_more = 1;
    ck_assert_int_eq(state_fetch_next(&fetch, &view).peer, 1);
    (void)state_fetch_take_offer(&fetch, &view, 1, &other.offer);
    const struct fetch_order order = state_fetch_next(&fetch, &view);
    ck_assert(order.peer == 1 && order.query.epoch == 3);
    (void)state_fetch_take_offer(&fetch, &view, 1, &other.offer); /* nothing new */
    ck_assert_int_eq(state_fetch_next(&fetch, &view).peer, 2);
}
END_TEST

/* ---- the pieces ---- */

static const struct {
    enum manner manner;
    enum strike_reason reason;
} manners[] = {{LIES, STRIKE_BAD_PIECE},
               {SWAPS, STRIKE_BAD_PIECE},
               {HALF, STRIKE_NONE},
               {DRIPS, STRIKE_NONE},
               {SILENT, STRIKE_NONE}};

START_TEST(one_bad_peer_costs_little_time)
{
    peers[1].manner = manners[_i].manner;
    assert_takes(&older, 2500);
    assert_struck(1, manners[_i].reason);
}
END_TEST

START_TEST(a_peer_that_withholds_while_others_deliver_is_struck)
{
    peers[1].manner = SILENT;
    (void)run_to(FETCH_PIECES);
    step();
    step();
    for (uint32_t i = 0; i < planner_piece_limits.lost_ms / STEP_MS; i++) {
        fetch.n_here = 0; /* as in a large state */
        step();
    }
    assert_struck(1, STRIKE_WITHHELD);
}
END_TEST

START_TEST(a_slow_link_is_nobodys_fault)
{
    peers[1].manner = peers[2].manner = peers[3].manner = DRIPS;
    assert_takes(&older, 60000);
    ck_assert_uint_eq(n_opened, 1);
    assert_struck(0, STRIKE_NONE);
}
END_TEST

START_TEST(pieces_in_the_draft_are_not_fetched_again)
{
    n_in_draft = _i == 0 ? 4 : PIECES;
    assert_takes(&older, 500);
    ck_assert_uint_eq(n_stored, PIECES - n_in_draft);
}
END_TEST

START_TEST(a_state_that_peers_hold_open_is_finished)
{
    peers[1].manner = peers[2].manner = peers[3].manner = DRIPS;
    (void)run_to(FETCH_PIECES);
    for (uint32_t i = 1; i < N; i++)
        peers[i] = (struct peer){.manner = DRIPS, .offered = &newer, .held = &older};
    assert_takes(&older, 60000);
}
END_TEST

/* In the second case a liar goes on serving it, slowly. */
START_TEST(a_state_that_moves_away_is_given_up)
{
    (void)run_to(FETCH_PIECES);
    memset(pending, 0, sizeof(pending));
    for (uint32_t i = 1; i < N; i++)
        peers[i].offered = &newer;
    if (_i == 1)
        peers[1] = (struct peer){.manner = DRIPS, .offered = &older};
    assert_takes(&newer, 2 * planner_piece_limits.lost_ms);
    ck_assert_uint_eq(n_opened, 2);
}
END_TEST

START_TEST(a_state_that_nobody_serves_gives_way_to_a_lower_one)
{
    peers[1] = (struct peer){.manner = SILENT, .offered = &newer};
    assert_takes(&older, 2 * planner_piece_limits.lost_ms);
}
END_TEST

START_TEST(a_new_epoch_ends_the_fetch_under_the_old_certificate)
{
    peers[1].manner = peers[2].manner = peers[3].manner = DRIPS;
    (void)run_to(FETCH_PIECES);
    make(&other, older.manifest.height, &proofs.own, SIGNERS);
    peers[2].offered = &other;
    assert_takes(&older, 60000);
    ck_assert_uint_eq(fetch.survey.choice.epoch, 3);
}
END_TEST

UNIT_MAIN("state_fetch", setup, nullptr, {
    tcase_add_test(tc, the_highest_state_comes_from_all_that_have_it);
    tcase_add_loop_test(tc, a_state_under_a_wrong_certificate_is_not_taken, 0,
                        N_ELEMENTS(forgeries));
    tcase_add_test(tc, a_certificate_of_a_retired_epoch_does_not_count);
    tcase_add_loop_test(tc, nor_if_the_new_epoch_has_certified_nothing, 0, 2);
    tcase_add_test(tc, the_first_peer_to_answer_does_not_decide_alone);
    tcase_add_test(tc, a_peer_that_offers_nothing_is_not_waited_for);
    tcase_add_test(tc, a_recovery_that_only_a_liar_shows_retires_nothing);
    tcase_add_test(tc, a_recovery_that_the_cluster_follows_is_followed);
    tcase_add_loop_test(tc, no_state_takes_back_a_committed_block, 0, 2);
    tcase_add_loop_test(tc, a_state_needs_rules_that_permit_it_and_are_known, 0, 2);
    tcase_add_test(tc, a_state_that_the_node_has_passed_is_of_no_use);
    tcase_add_test(tc, many_epochs_are_asked_for_without_a_pause);
    tcase_add_loop_test(tc, one_bad_peer_costs_little_time, 0, N_ELEMENTS(manners));
    tcase_add_test(tc, a_peer_that_withholds_while_others_deliver_is_struck);
    tcase_add_test(tc, a_slow_link_is_nobodys_fault);
    tcase_add_loop_test(tc, pieces_in_the_draft_are_not_fetched_again, 0, 2);
    tcase_add_test(tc, a_state_that_peers_hold_open_is_finished);
    tcase_add_loop_test(tc, a_state_that_moves_away_is_given_up, 0, 2);
    tcase_add_test(tc, a_state_that_nobody_serves_gives_way_to_a_lower_one);
    tcase_add_test(tc, a_new_epoch_ends_the_fetch_under_the_old_certificate);
})
