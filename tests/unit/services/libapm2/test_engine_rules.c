#include "common/pure/base/ids.h"
#include "common/pure/event/cost.h"
#include "services/libapm2/lease/lease_term.h"
#include "services/libapm2/engine/merge_rules.h"
#include "services/libapm2/lease/place_tally.h"
#include "services/libapm2/engine/retry.h"
#include "services/libapm2/lease/take_rules.h"
#include "tests/support/unit.h"
#include "common/pure/event/refusal.h"
#include "services/libapm2/cluster/cluster.h"
#include "services/libapm2/apm2_command.h"

constexpr unsigned NOW = 100000;
constexpr unsigned STAYS = 9;

/* The present node is 0. */
static const struct failover_row {
    const char *label;
    struct failover failover;
    bool is_doubted[4], has_confirmed_last[4];
    uint32_t node;
} failovers[] = {
    {"idle for long", {.heard_ms = 0}, {0}, {0}, STAYS},
    {"answering", {.heard_ms = NOW - 1499, .owes = true}, {0}, {0}, STAYS},
    {"silent", {.heard_ms = NOW - 1500, .owes = true}, {0}, {0}, 1},
    {"a liar is passed over", {.is_failing = true}, {0, 1}, {0}, 2},
    {"a liar is left", {.heard_ms = NOW}, {1}, {0}, 1},
    {"all are doubted", {.heard_ms = NOW}, {1, 1, 1, 1}, {0}, STAYS},
    {"a refuser is left for a witness", {.has_refused = true}, {0}, {1, 0, 0, 1}, 3},
    {"but not at each refusal", {.has_refused = true, .stay_until_ms = NOW + 1}, {0}, {0}, STAYS},
};

START_TEST(a_failing_node_is_left)
{
    const struct failover_row *row = &failovers[_i];
    const struct failover_nodes nodes = {4, 0, row->is_doubted, row->has_confirmed_last, 0, 0};
    struct failover failover = row->failover;
    uint32_t node = STAYS;

    bool turns = failover_judge(&failover, &nodes, NOW, &node);
    ck_assert_msg(node == row->node && turns == (node != STAYS), "%s: %u", row->label, node);
    ck_assert(!failover.has_refused);
}
END_TEST

static uint64_t expiry_heights_for(uint64_t max)
{
    static struct genesis genesis;
    static struct apm2_cluster cluster = {.genesis = &genesis};

    genesis.parameters.bundle_expiry_heights_max = max;
    return apm2_cluster_limits(&cluster).expiry_heights;
}

START_TEST(limits_and_pauses_stay_in_bounds)
{
    ck_assert_uint_eq(expiry_heights_for(10000), 5000);
    ck_assert_uint_eq(expiry_heights_for(100), 50);
    ck_assert_uint_eq(retry_pause_ms(20, 2, 1000), 80);
    ck_assert_uint_eq(retry_pause_ms(20, UINT32_MAX, 1000), 1000);
    ck_assert_uint_eq(after_ms(NOW, UINT64_MAX), UINT64_MAX);
    ck_assert_uint_eq(take_pause_ms(0, 0), 125);
    ck_assert_uint_eq(take_pause_ms(99, 3999), 5999);
    ck_assert_uint_eq(lease_provisional_ms(3600000, 1000), 8000);
    ck_assert_uint_eq(lease_provisional_ms(3600000, 4000), 5000);
    ck_assert_uint_eq(lease_provisional_ms(3000, 1000), 3000);
}
END_TEST

/* Of a grant for 8 s. */
static const struct grant_row {
    const char *label;
    uint64_t age_ms, wall_is_ahead_ms;
    struct grant_facts facts;
    enum grant_verdict verdict;
} grants[] = {
    {"fresh", 10, 0, {.may_extend = true}, GRANT_READY},
    {"short, in a hand-over", 10, 0, {.is_short = true, .may_extend = true}, GRANT_READY},
    {"short, asked for", 10, 0, {0, true, true, true, 0}, GRANT_EXTEND},
    {"stale", 5000, 0, {.may_extend = true}, GRANT_EXTEND},
    {"asked for before an outage", 60000, 0, {.may_extend = true}, GRANT_EXTEND},
    {"stale, and no right to renew", 5000, 0, {0}, GRANT_READY},
    {"over, and no right to renew", 9000, 0, {0}, GRANT_OVER},
    {"a slow cluster", 5000, 0, {.may_extend = true, .n_extensions = 2}, GRANT_READY},
    {"a wrong clock", 10, 9000, {.may_extend = true}, GRANT_CLOCK_WRONG},
    {"a wrong clock, short", 10, 9000, {.is_short = true, .may_extend = true}, GRANT_EXTEND},
};

START_TEST(work_begins_only_with_a_fresh_grant)
{
    const struct grant_row *row = &grants[_i];
    const struct lease_news_times times = {.span_ms = 8000,
                                           .latest_ms = NOW - row->age_ms + 8000,
                                           .expires_ms = 508000,
                                           .now_ms = NOW,
                                           .wall_ms = 500000 + row->wall_is_ahead_ms};
    const struct lease_term term = lease_term_of(&times, UINT64_MAX);
    struct grant_facts facts = row->facts;

    facts.now_ms = NOW;
    enum grant_verdict verdict = lease_term_judge(&term, &facts);
    ck_assert_msg(verdict == row->verdict, "%s: %d", row->label, verdict);
}
END_TEST

START_TEST(one_validator_decides_nothing_about_a_place)
{
    struct place_report reports[4] = {{PLACE_GRANTED, 7, 900, 90}, {.state = PLACE_GONE}};

    ck_assert_int_eq(place_tally(reports, 4, 2).state, PLACE_WAITING);
    reports[2] = (struct place_report){PLACE_GRANTED, 8, 100, 10};
    ck_assert_int_eq(place_tally(reports, 4, 2).state, PLACE_WAITING);
    reports[3] = (struct place_report){PLACE_GRANTED, 7, 800, 95};
    const struct place_report grant = place_tally(reports, 4, 2);
    ck_assert_int_eq(grant.state, PLACE_GRANTED);
    ck_assert_uint_eq(grant.token, 7);
    ck_assert_uint_eq(grant.expires_ms, 800);
    ck_assert_uint_eq(grant.latest_ms, 90);
    reports[2].state = PLACE_GONE;
    ck_assert_int_eq(place_tally(reports, 4, 2).state, PLACE_GONE);
}
END_TEST

static const struct move_row {
    struct take_facts facts;
    enum take_move move;
} moves[] = {
    {{.outcome = OUTCOME_LEASE_CONFLICT}, TAKE_FAIL},
    {{OUTCOME_LEASE_CONFLICT, .may_wait = true}, TAKE_POLL},
    {{OUTCOME_LEASE_QUEUE_FULL, .may_wait = true, .was_queueing = true}, TAKE_POLL},
    {{OUTCOME_UNKNOWN_TYPE, .may_wait = true, .was_queueing = true}, TAKE_FAIL},
    {{OUTCOME_UNKNOWN_TYPE, .may_wait = true}, TAKE_FAIL},
    {{.outcome = OUTCOME_LEASE_NO_SESSION}, TAKE_RETRY},
    {{OUTCOME_LEASE_LOST, .n_retries = 2}, TAKE_FAIL},
    {{OUTCOME_LEASE_LOST, .may_wait = true, .n_retries = 2}, TAKE_PAUSE},
    {{OUTCOME_KEY_ROTATED_AWAY, .may_wait = true}, TAKE_FAIL},
    {{OUTCOME_KEY_ROTATED_AWAY, .may_wait = true, .has_waited = true}, TAKE_PAUSE},
    {{OUTCOME_LEASE_SHARE_FULL, .may_wait = true, .has_waited = true}, TAKE_FAIL},
};

START_TEST(a_wait_ends_only_for_a_lasting_reason)
{
    ck_assert_int_eq(take_next_move(&moves[_i].facts), moves[_i].move);
}
END_TEST

START_TEST(a_refusal_says_nothing_about_leases)
{
    ck_assert_int_eq(refusal_decode("REJECTED", "EXPIRED: long ago").outcome, OUTCOME_EXPIRED);
    ck_assert_int_eq(refusal_decode("REJECTED", "expiry height has passed").outcome,
                     OUTCOME_EXPIRED);
    ck_assert_int_eq(refusal_decode("REJECTED", "LEASE_NO_SESSION: a lie").outcome,
                     OUTCOME_APPLIED);
    ck_assert_int_eq(refusal_decode("REJECTED", "EXPIRED").outcome, OUTCOME_APPLIED);
}
END_TEST

START_TEST(only_a_key_that_may_renew_begins_short)
{
    ck_assert(take_begins_short(&(struct lease_terms){.renewal = RENEWAL_ALLOWED}, 10001));
    ck_assert(!take_begins_short(&(struct lease_terms){.renewal = RENEWAL_ALLOWED}, 10000));
    ck_assert(!take_begins_short(&(struct lease_terms){.renewal = RENEWAL_DENIED}, 60000));
    const struct lease_terms limited = {.renewal = RENEWAL_ALLOWED, .ttl_max_ms = 60000};
    ck_assert(take_begins_short(&limited, 60000));
    ck_assert(!take_begins_short(&limited, 60001));
    ck_assert(!take_begins_short(&(struct lease_terms){.renewal = RENEWAL_UNKNOWN}, 60000));
}
END_TEST

static uint32_t n_merged(struct merge_size allowed, size_t bytes)
{
    struct merge_size room = merge_room(allowed);
    uint32_t n = 0;

    while (merge_room_take(&room, EVENT_LeaseIssued, bytes))
        n++;
    return n;
}

START_TEST(a_merged_bundle_keeps_to_what_genesis_allows)
{
    ck_assert_uint_eq(n_merged((struct merge_size){1000, MIB, 240000}, 200), MERGE_EVENTS_MAX);
    ck_assert_uint_eq(n_merged((struct merge_size){7, MIB, 240000}, 200), 7);
    ck_assert_uint_eq(n_merged((struct merge_size){1000, 2000, 240000}, 200), 5);
    ck_assert_uint_eq(n_merged((struct merge_size){1000, MIB, 240000}, 30000), 2);
    ck_assert_uint_eq(n_merged((struct merge_size){1000, MIB, 1000}, 200),
                      500 / cost_of_event(EVENT_LeaseIssued, 200));
}
END_TEST

START_TEST(other_events_share_no_bundle)
{
    ck_assert(!merge_takes_type(EVENT_KeyRotated) && !merge_takes_type(EVENT_NONE));
}
END_TEST

START_TEST(a_refusal_of_one_event_is_not_that_of_the_others)
{
    ck_assert_uint_eq(merge_refused_position("BAD_PAYLOAD: no (event 12, payload.x)"), 11);
    ck_assert_uint_eq(merge_refused_position("UNKNOWN_TYPE: no (event 1 type)"), MERGE_ALL);
    ck_assert_uint_eq(merge_refused_position("EXPIRED: too late"), MERGE_ALL);
    ck_assert_uint_eq(merge_refused_position("BAD_PAYLOAD: no (event x)"), BUNDLE_EVENTS_MAX);
}
END_TEST

UNIT_MAIN("engine_rules", nullptr, nullptr, {
    tcase_add_test(tc, other_events_share_no_bundle);
    tcase_add_test(tc, a_merged_bundle_keeps_to_what_genesis_allows);
    tcase_add_test(tc, a_refusal_of_one_event_is_not_that_of_the_others);
    tcase_add_loop_test(tc, a_failing_node_is_left, 0, N_ELEMENTS(failovers));
    tcase_add_test(tc, limits_and_pauses_stay_in_bounds);
    tcase_add_loop_test(tc, work_begins_only_with_a_fresh_grant, 0, N_ELEMENTS(grants));
    tcase_add_test(tc, one_validator_decides_nothing_about_a_place);
    tcase_add_loop_test(tc, a_wait_ends_only_for_a_lasting_reason, 0, N_ELEMENTS(moves));
    tcase_add_test(tc, a_refusal_says_nothing_about_leases);
    tcase_add_test(tc, only_a_key_that_may_renew_begins_short);
})
