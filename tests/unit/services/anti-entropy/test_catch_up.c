/* catch_up: whom it asks for blocks, what it offers consensus, who is struck. Then all of it with
 * peers that lie, drip and vanish, until consensus is at the tip. */
#include "services/anti-entropy/core/catch_up.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "tests/support/unit.h"

constexpr unsigned N = 4;
constexpr unsigned TIP = 5000;
constexpr unsigned CATCH_UP_NEAR = 8; /* the rest is left to consensus */
constexpr unsigned FORGED = 99;       /* a block's author, where nobody else would know */

/* What the service would do after one event. */
enum action_kind { DO_REQUEST, DO_KEEP, DO_ASK, DO_ACCUSE, DO_SAY };

struct actions {
    uint32_t n;
    struct action {
        enum action_kind kind;
        uint32_t peer;
        uint32_t slot; /* BLOCK_FETCH_SLOTS: none */
        struct wire_range_request request;
        enum strike_reason reason;
    } list[3 * BLOCK_FETCH_SLOTS];
};

static struct catch_up run;
static struct strikes strikes;
static struct validator_set set;
static struct actions actions;
static uint64_t now_ms;
static bool is_kept_false; /* the range that consensus answers about */
static struct hash ids[TIP + 1];

/* ---- blocks ---- */

static struct span block(uint64_t height, const struct hash *parent, bool is_forged,
                         uint8_t out[HEADER_BYTES_MAX * 2])
{
    const struct wire_header header = {
        .height = height, .parent = *parent, .author = is_forged ? FORGED : 1};
    uint8_t header_bytes[HEADER_BYTES_MAX];
    uint8_t proposal_bytes[HEADER_BYTES_MAX + 256];
    size_t size = wire_encode(WIRE_header, &header, header_bytes, sizeof(header_bytes));
    const struct wire_proposal proposal = {.header = span_of(header_bytes, size)};
    size = wire_encode(WIRE_proposal, &proposal, proposal_bytes, sizeof(proposal_bytes));
    const struct wire_sync_block wrapped = {.proposal = span_of(proposal_bytes, size)};

    return span_of(out, wire_encode(WIRE_sync_block, &wrapped, out, HEADER_BYTES_MAX * 2));
}

static struct hash id_of(struct span bytes)
{
    struct wire_sync_block wrapped;
    struct wire_proposal proposal;

    MUST(wire_decode_as(WIRE_sync_block, bytes, &wrapped) == WIRE_OK &&
         wire_decode_as(WIRE_proposal, wrapped.proposal, &proposal) == WIRE_OK);
    return hash_bytes(proposal.header);
}

static void setup(void)
{
    const struct block_fetch_config config = {
        .role = BLOCK_FETCH_PARALLEL, .strikes = &strikes, .self = 0, .n = N};
    uint8_t bytes[HEADER_BYTES_MAX * 2];

    now_ms = 1000;
    is_kept_false = false;
    strikes = (struct strikes){.peers = {{0}}};
    run = (struct catch_up){.set = &set};
    block_fetch_init(&run.fetch, &config);
    for (uint64_t height = 1; height <= TIP; height++)
        ids[height] = id_of(block(height, &ids[height - 1], false, bytes));
}

/* ---- steps ---- */

enum lie { TRUTH, UNLINKED, FALSE_BLOCKS, NOTHING };

static struct block_fetch *begin_event(void)
{
    actions.n = 0;
    run.fetch.now_ms = now_ms;
    return &run.fetch;
}

static void note(struct action action)
{
    MUST(actions.n < N_ELEMENTS(actions.list));
    actions.list[actions.n++] = action;
}

static void note_slot(enum action_kind kind, const struct range_slot *slot)
{
    if (slot == nullptr)
        note((struct action){.kind = kind, .slot = BLOCK_FETCH_SLOTS});
    else
        note((struct action){
            .kind = kind, .peer = slot->peer, .slot = (uint32_t)(slot - run.fetch.slots)});
}

static void note_news(struct catch_up_news news)
{
    if (news.reason != STRIKE_NONE)
        note((struct action){.kind = DO_ACCUSE, .peer = news.peer, .reason = news.reason});
    if (news.kept != nullptr)
        note_slot(DO_KEEP, news.kept);
    if (news.has_begun_or_ended)
        note((struct action){.kind = DO_SAY});
}

static void note_requests(void)
{
    struct range_slot *slot;
    uint32_t peer;

    while (catch_up_may_ask(&run) && (slot = block_fetch_choose(&run.fetch, &peer)) != nullptr)
        note((struct action){
            .kind = DO_REQUEST, .peer = peer, .request = block_fetch_ask(&run.fetch, slot, peer)});
}

static void tick(void)
{
    struct block_fetch *fetch = begin_event();
    uint32_t peer;

    while ((peer = block_fetch_expire(fetch)) != SOURCE_NONE)
        note((struct action){.kind = DO_ACCUSE, .peer = peer, .reason = STRIKE_WITHHELD});
    note_requests();
    if (catch_up_ask(&run))
        note_slot(DO_ASK, run.offered);
}

static void hear(uint32_t peer)
{
    sources_hear(&run.fetch.sources, run.fetch.sources.heard | UINT64_C(1) << peer);
}

static void take_reply(struct catch_up_reply message)
{
    (void)begin_event();
    message.request = run.question;
    note_news(catch_up_take_reply(&run, &message));
}

static uint32_t count(enum action_kind kind)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < actions.n; i++)
        n += actions.list[i].kind == kind;
    return n;
}

static void give(const struct action *asked, enum lie lie)
{
    static uint8_t bytes[RANGE_ASKED][HEADER_BYTES_MAX * 2];
    static uint8_t frame[RANGE_ASKED * HEADER_BYTES_MAX * 2];
    const struct wire_range_request *request = &asked->request;
    struct hash parent = ids[request->from_height - 1];
    struct span blocks[RANGE_ASKED];
    struct wire_range range = {.request = request->request, .from_height = request->from_height};

    while (lie != NOTHING && range.blocks.n < request->max_blocks &&
           request->from_height + range.blocks.n <= TIP) {
        uint64_t height = request->from_height + range.blocks.n;
        uint32_t i = range.blocks.n++;
        blocks[i] = block(height, &parent, lie == FALSE_BLOCKS, bytes[i]);
        parent = lie == UNLINKED ? ids[0] : id_of(blocks[i]);
    }
    range.blocks.items = blocks;
    size_t size = wire_encode(WIRE_range, &range, frame, sizeof(frame));
    ck_assert(size > 0 && wire_decode_as(WIRE_range, span_of(frame, size), &range) == WIRE_OK);
    (void)begin_event();
    note_news(catch_up_take_range(&run, asked->peer, &range));
}

static void reply(uint64_t committed, bool is_busy)
{
    take_reply((struct catch_up_reply){
        .is_busy = is_busy, .is_refused = is_kept_false, .committed = committed, .tip = TIP});
}

/* Behind, with three requests to each of the others, which are returned. */
static struct actions begin(void)
{
    tick();
    ck_assert_uint_eq(count(DO_ASK), 1);
    reply(0, false);
    ck_assert(run.fetch.is_active);
    tick();
    ck_assert_uint_eq(count(DO_REQUEST), (N - 1) * planner_parallel_limits.per_peer);
    return actions;
}

/* ---- tests ---- */

START_TEST(a_short_gap_is_left_to_consensus)
{
    tick();
    reply(TIP - 64, false);
    ck_assert(!run.fetch.is_active);
    tick();
    ck_assert_uint_eq(actions.n, 0); /* until it is due again */
    now_ms = catch_up_deadline_ms(&run);
    tick();
    ck_assert_uint_eq(count(DO_ASK), 1);
}
END_TEST

START_TEST(nothing_is_fetched_until_consensus_wants_it)
{
    tick();
    reply(0, true);
    now_ms = catch_up_deadline_ms(&run);
    tick();
    ck_assert_uint_eq(count(DO_REQUEST), 0);
    reply(0, false);
    tick();
    ck_assert_uint_gt(count(DO_REQUEST), 0);
}
END_TEST

START_TEST(consensus_waits_only_for_ranges_that_are_arriving)
{
    const struct inflow arriving = {.sending = 2, .delivering = 2}, outpaced = {.sending = 2};

    ck_assert(!catch_up_is_receiving(&run, &arriving));
    (void)begin();
    ck_assert(catch_up_is_receiving(&run, &arriving));
    ck_assert(!catch_up_is_receiving(&run, &outpaced));
}
END_TEST

START_TEST(ranges_are_offered_in_order)
{
    const struct actions asked = begin();

    reply(0, false);
    give(&asked.list[1], TRUTH);
    ck_assert_uint_eq(count(DO_KEEP), 1);
    tick();
    ck_assert_uint_eq(count(DO_ASK), 0); /* the first is missing */
    give(&asked.list[0], TRUTH);
    for (uint32_t slot = 0; slot < 2; slot++) {
        tick();
        ck_assert_uint_eq(count(DO_ASK), 1);
        ck_assert_uint_eq(actions.list[actions.n - 1].slot, slot);
        ck_assert_uint_eq(actions.list[actions.n - 1].peer, asked.list[slot].peer);
        reply((slot + 1) * RANGE_ASKED, false);
    }
    ck_assert_uint_eq(strikes.peers[1].total + strikes.peers[2].total, 0);
}
END_TEST

START_TEST(a_request_that_cannot_leave_goes_to_another_at_once)
{
    const struct actions asked = begin();
    const struct action *first = &asked.list[0];

    give(&asked.list[1], TRUTH); /* so that this peer has room */
    block_fetch_unsent(begin_event(), first->peer, first->request.request);
    note_requests();
    ck_assert_uint_eq(count(DO_REQUEST), 1);
    ck_assert_uint_eq(actions.list[0].peer, asked.list[1].peer);
    ck_assert_uint_eq(actions.list[0].request.from_height, first->request.from_height);
    ck_assert_uint_eq(strikes.peers[first->peer].total, 0);
}
END_TEST

START_TEST(who_sends_what_does_not_link_is_struck)
{
    const struct actions asked = begin();

    give(&asked.list[0], UNLINKED);
    ck_assert_uint_eq(count(DO_ACCUSE), 1);
    ck_assert_int_eq(actions.list[0].reason, STRIKE_BAD_BLOCKS);
    ck_assert_int_eq(run.fetch.slots[0].state, RANGE_WANTED);
}
END_TEST

START_TEST(who_sends_what_consensus_refuses_is_struck)
{
    const struct actions asked = begin();

    reply(0, false);
    give(&asked.list[0], FALSE_BLOCKS);
    ck_assert_uint_eq(count(DO_KEEP), 1);
    tick();
    reply(0, true); /* it had no time */
    ck_assert_uint_eq(count(DO_ACCUSE), 0);
    tick();
    ck_assert_uint_eq(actions.list[actions.n - 1].slot, 0);
    is_kept_false = true;
    reply(0, false);
    ck_assert_uint_eq(count(DO_ACCUSE), 1);
    ck_assert_uint_eq(actions.list[0].peer, asked.list[0].peer);
    ck_assert_int_eq(run.fetch.slots[0].state, RANGE_WANTED);
}
END_TEST

START_TEST(a_range_without_a_proof_is_no_lie)
{
    const struct actions asked = begin();

    reply(0, false);
    give(&asked.list[0], TRUTH);
    tick();
    reply(0, false);
    ck_assert_uint_eq(count(DO_ACCUSE), 0);
    ck_assert_int_eq(run.fetch.slots[0].state, RANGE_WANTED);
    ck_assert_uint_gt(run.fetch.sources.peers[asked.list[0].peer].pause_ms, now_ms);
}
END_TEST

START_TEST(a_peer_that_has_pruned_is_neither_struck_nor_asked_again)
{
    const struct actions asked = begin();

    for (uint32_t i = 0; i < asked.n; i++) {
        const struct wire_pruned pruned = {.request = asked.list[i].request.request, .floor = TIP};
        block_fetch_pruned(begin_event(), asked.list[i].peer, &pruned);
    }
    now_ms += planner_parallel_limits.lost_ms;
    tick();
    ck_assert_uint_eq(count(DO_REQUEST) + count(DO_ACCUSE), 0);
    ck_assert_int_eq(run.fetch.slots[0].state, RANGE_WANTED);
}
END_TEST

START_TEST(a_restart_of_consensus_is_not_the_end)
{
    (void)begin();
    now_ms += 1000;
    tick();
    reply(5, false);
    now_ms += 1000;
    tick();
    take_reply((struct catch_up_reply){.is_busy = true});
    ck_assert(!run.fetch.is_active);
    ck_assert_uint_eq(count(DO_SAY), 0);
}
END_TEST

START_TEST(a_question_without_a_reply_is_given_up)
{
    tick();
    const struct catch_up_reply late = {.request = run.question, .tip = TIP};
    now_ms = catch_up_deadline_ms(&run) - 1;
    tick();
    ck_assert_uint_eq(count(DO_ASK), 0);
    now_ms++;
    tick();
    ck_assert_uint_eq(count(DO_ASK), 1);
    ck_assert(!catch_up_take_reply(&run, &late).has_begun_or_ended);
    catch_up_unasked(&run);
    ck_assert_uint_le(catch_up_deadline_ms(&run), now_ms + CATCH_UP_REST_MS);
}
END_TEST

static const struct silence {
    bool another_answers;
    uint64_t sending;
    bool is_struck;
} silences[] = {{true, 0, true}, {true, 1u << 1, false}, {}};

/* An answer that is still arriving is nobody's fault, and neither is a line that brings nothing. */
START_TEST(silence_is_a_strike_only_for_whom_we_hear)
{
    const struct silence *row = &silences[_i];
    const struct source_request *owed = &run.fetch.sources.peers[2].open[0];

    (void)begin();
    hear(1);
    now_ms += SOURCE_EXCUSED_MS;
    tick(); /* what was asked before it was heard is excused */
    if (row->another_answers)
        give(&(struct action){.peer = 2, .request = {owed->request, owed->from, 1}}, TRUTH);
    now_ms += planner_parallel_limits.lost_ms;
    sources_watch(&run.fetch.sources,
                  &(struct inflow){.looked_ms = now_ms, .sending = row->sending});
    tick();
    ck_assert((strikes.peers[1].total > 0) == row->is_struck);
    ck_assert_uint_eq(strikes.peers[2].total + strikes.peers[3].total, 0);
    ck_assert_uint_gt(count(DO_REQUEST), 0);
}
END_TEST

/* ---- all of it ---- */

constexpr unsigned PENDING_MAX = 64;
constexpr unsigned RUN_MS = 10u * 60000u;

static struct world {
    uint64_t random;
    uint64_t committed;
    bool is_kept_false[BLOCK_FETCH_SLOTS];
    bool is_asked; /* consensus, and not answered */
    uint32_t offered;
    struct {
        uint64_t due_ms; /* 0: free */
        struct action asked;
    } pending[PENDING_MAX];
} world;

static uint64_t draw(uint64_t below)
{
    world.random ^= world.random << 13;
    world.random ^= world.random >> 7;
    world.random ^= world.random << 17;
    return world.random % below;
}

/* Peer 1 is honest, 2 slow and often away, 3 a liar. */
static void send_request(const struct action *asked)
{
    uint64_t takes_ms = asked->peer == 2 ? draw(3000) : 1 + draw(50);

    if (asked->peer == 2 && draw(4) == 0)
        return;
    for (uint32_t i = 0; i < PENDING_MAX; i++) {
        if (world.pending[i].due_ms == 0) {
            world.pending[i].due_ms = now_ms + takes_ms;
            world.pending[i].asked = *asked;
            return;
        }
    }
}

static void obey(bool is_false)
{
    const struct actions done = actions;

    for (uint32_t i = 0; i < done.n; i++) {
        const struct action *action = &done.list[i];
        if (action->kind == DO_REQUEST) {
            send_request(action);
        } else if (action->kind == DO_KEEP) {
            world.is_kept_false[action->slot] = is_false;
        } else if (action->kind == DO_ASK) {
            world.is_asked = true;
            world.offered = action->slot;
        } else if (action->kind == DO_ACCUSE) {
            ck_assert_uint_ne(action->peer, 1);
        }
    }
}

static void consensus_answers(void)
{
    if (!world.is_asked)
        return;
    world.is_asked = false;
    is_kept_false = world.offered < BLOCK_FETCH_SLOTS && world.is_kept_false[world.offered];
    if (world.offered < BLOCK_FETCH_SLOTS && !is_kept_false)
        world.committed = run.fetch.slots[world.offered].last;
    reply(world.committed, false);
    obey(false);
}

static void peers_answer(void)
{
    for (uint32_t i = 0; i < PENDING_MAX; i++) {
        if (world.pending[i].due_ms == 0 || world.pending[i].due_ms > now_ms)
            continue;
        const struct action asked = world.pending[i].asked;
        enum lie lie = asked.peer == 3 ? (enum lie)draw(NOTHING + 1) : TRUTH;
        world.pending[i].due_ms = 0;
        hear(asked.peer);
        give(&asked, lie);
        obey(lie == FALSE_BLOCKS);
    }
}

START_TEST(whatever_peers_do_consensus_gets_to_the_tip)
{
    world = (struct world){.random = (uint64_t)_i * 2654435761u + 1};
    do {
        now_ms += 5;
        tick();
        obey(false);
        consensus_answers();
        peers_answer();
    } while ((world.committed == 0 || run.fetch.is_active) && now_ms < RUN_MS);
    ck_assert_uint_ge(world.committed + CATCH_UP_NEAR, TIP);
}
END_TEST

static const struct rest_row {
    const char *label;
    uint64_t committed, tip;
    bool is_busy;
    bool is_at_rest;
} rest_rows[] = {
    {"nothing has happened", 7, 7, false, true},
    {"a block was committed", 8, 8, false, false},
    {"the others are ahead", 7, 8, false, false},
    {"the others are not heard yet", 7, 0, false, false},
    {"consensus is starting", 7, 7, true, false},
};

START_TEST(a_chain_at_rest_is_asked_about_on_the_beat)
{
    const struct rest_row *row = &rest_rows[_i];

    tick();
    take_reply((struct catch_up_reply){.committed = 7, .tip = 7});
    now_ms = catch_up_deadline_ms(&run);
    tick();
    const uint64_t beat_ms = now_ms + CATCH_UP_REST_MS;
    take_reply((struct catch_up_reply){
        .is_busy = row->is_busy, .committed = row->committed, .tip = row->tip, .beat_ms = beat_ms});
    ck_assert_msg(catch_up_deadline_ms(&run) ==
                      (row->is_at_rest ? beat_ms : now_ms + CATCH_UP_REST_MS / 2),
                  "%s", row->label);
}
END_TEST

UNIT_MAIN("catch_up", setup, nullptr, {
    tcase_add_test(tc, a_short_gap_is_left_to_consensus);
    tcase_add_loop_test(tc, a_chain_at_rest_is_asked_about_on_the_beat, 0, N_ELEMENTS(rest_rows));
    tcase_add_test(tc, nothing_is_fetched_until_consensus_wants_it);
    tcase_add_test(tc, consensus_waits_only_for_ranges_that_are_arriving);
    tcase_add_test(tc, ranges_are_offered_in_order);
    tcase_add_test(tc, a_request_that_cannot_leave_goes_to_another_at_once);
    tcase_add_test(tc, who_sends_what_does_not_link_is_struck);
    tcase_add_test(tc, who_sends_what_consensus_refuses_is_struck);
    tcase_add_test(tc, a_range_without_a_proof_is_no_lie);
    tcase_add_loop_test(tc, silence_is_a_strike_only_for_whom_we_hear, 0, N_ELEMENTS(silences));
    tcase_add_test(tc, a_peer_that_has_pruned_is_neither_struck_nor_asked_again);
    tcase_add_test(tc, a_restart_of_consensus_is_not_the_end);
    tcase_add_test(tc, a_question_without_a_reply_is_given_up);
    tcase_add_loop_test(tc, whatever_peers_do_consensus_gets_to_the_tip, 0, 20);
})
