#include "common/pure/health/reasons.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/pure/base/quantity.h"
#include "common/pure/cert/cert.h"

#define WORD(level) [LEVEL_##level]

/* A ratio of fewer says nothing. One slow block in a quiet cluster is no trouble. */
constexpr unsigned RATIO_LEAST = 20;
constexpr unsigned LATENCIES_LEAST = 200;

/* A block waits for three of these, one after the other. */
#define SLOW_VOTE_S 0.2

/* This does no harm yet, but it is trouble to come. */
constexpr int CLOCK_DEGRADED_MS = 1000;

/* A node may lack as many blocks as its peers may have in flight. */
#define BEHIND_BLOCKS CHAIN_WINDOW

/* Others may still bring a block. */
constexpr unsigned LACKING_MS = 10000;

static const char *const words[] = {
    WORD(HEALTHY) = "healthy",
    WORD(DEGRADED) = "degraded",
    WORD(CRITICAL) = "critical",
    WORD(UNKNOWN) = "unknown",
};

const char *health_word(enum health_level level)
{
    return words[level];
}

enum health_level health_level_of(const char *word)
{
    for (enum health_level level = LEVEL_HEALTHY; level < LEVEL_UNKNOWN; level++)
        if (strcmp(words[level], word) == 0)
            return level;
    return LEVEL_UNKNOWN;
}

/* ---- clocks ---- */

static void judge_clocks(const struct facts *facts, struct verdict *verdict)
{
    int64_t middle_ms = work_middle_clock_ms(facts);

    for (uint32_t i = 0; i < facts->n; i++) {
        const struct validator_facts *it = &facts->validators[i];
        int64_t ahead_ms = (i == facts->self ? 0 : it->clock_ahead_ms) - middle_ms;
        int64_t off_ms = ahead_ms < 0 ? -ahead_ms : ahead_ms;
        bool is_known = i == facts->self || it->is_clock_known;
        if (!is_known || off_ms < CLOCK_DEGRADED_MS)
            continue;
        REASON_ADD(verdict, facts, .id = HEALTH_clock_differs, .validator = it->id,
                   .detail = detail_printf("%" PRId64 " s %s", (off_ms + 500) / 1000,
                                           ahead_ms < 0 ? "behind" : "ahead of")
                                 .text,
                   .is_critical = off_ms >= CLOCK_CRITICAL_MS);
    }
}

/* If other clocks contradict this node's, judge_clocks names it, and nobody should accept it. */
static void judge_step(const struct facts *facts, struct verdict *verdict)
{
    int64_t step_ms = facts->clock_step_ms, middle_ms = work_middle_clock_ms(facts);

    if (step_ms == 0 || middle_ms >= CLOCK_DEGRADED_MS || middle_ms <= -CLOCK_DEGRADED_MS)
        return;
    REASON_ADD(
        verdict, facts, .id = HEALTH_clock_jumped,
        .detail = detail_printf("%s %s",
                                duration_roughly((uint64_t)(step_ms < 0 ? -step_ms : step_ms)).text,
                                step_ms < 0 ? "back" : "ahead")
                      .text,
        .extra = duration_roughly(facts->clock_wait_ms).text);
}

/* Only an operator knows whether a step back was a mistake or a correction. A rewind also accepts
 * the step, so the two are one reason. */
static void judge_chain_time(const struct facts *facts, struct verdict *verdict)
{
    if (facts->chain_ahead_ms < BLOCK_TIME_AHEAD_MS) {
        judge_step(facts, verdict);
        return;
    }
    const uint64_t back_ms = facts->clock_step_ms < 0 ? (uint64_t)-facts->clock_step_ms : 0;
    REASON_ADD(verdict, facts,
               .id = back_ms > 0 ? HEALTH_clock_went_back : HEALTH_block_time_in_future,
               .detail = duration_roughly(facts->chain_ahead_ms).text,
               .extra = duration_roughly(back_ms).text);
}

/* ---- work ---- */

static void judge_waiting(const struct facts *facts, struct verdict *verdict)
{
    if (facts->n_waiting == 0 || facts->waiting_ms <= facts->stall_ms)
        return;
    /* A queue moves; what stands still for this long is more than a change of leaders. */
    uint64_t still_ms =
        facts->waiting_ms < facts->committed_ms ? facts->waiting_ms : facts->committed_ms;
    bool is_stuck = still_ms > 3 * facts->stall_ms;
    REASON_ADD(verdict, facts, .id = is_stuck ? HEALTH_nothing_decided : HEALTH_bundles_wait,
               .detail = detail_number(facts->n_waiting).text,
               .extra = detail_number(facts->waiting_ms / 1000).text);
}

/* As after a restore of all databases. */
static void judge_lost_block(const struct facts *facts, struct verdict *verdict)
{
    if (facts->lacking_ms > LACKING_MS)
        REASON_ADD(verdict, facts, .id = HEALTH_block_lost,
                   .detail = detail_number(facts->lacking_ms / 1000).text);
}

static void judge_role(const struct facts *facts, struct verdict *verdict)
{
    if (facts->elsewhere != nullptr)
        REASON_ADD(verdict, facts, .id = HEALTH_sought_elsewhere, .detail = facts->elsewhere);

    if (facts->role == NODE_ROLE_OTHER_KEY && !facts->is_restored)
        REASON_ADD(verdict, facts, .id = HEALTH_other_key_registered);
}

/* Whoever follows the other one goes on without this cluster, and decides, too. */
static void judge_recoveries(const struct facts *facts, struct verdict *verdict)
{
    if (facts->other_recovery != 0)
        REASON_ADD(verdict, facts, .id = HEALTH_two_recoveries,
                   .detail = detail_number(facts->other_recovery).text);
    if (facts->have_outcasts_quorum)
        REASON_ADD(verdict, facts, .id = HEALTH_outcasts_have_quorum);
    if (facts->has_rival && facts->is_left_out)
        REASON_ADD(verdict, facts, .id = HEALTH_recovered_elsewhere,
                   .detail = detail_number(facts->left_out_height).text,
                   .extra = detail_number(facts->n).text);
    else if (facts->has_rival)
        REASON_ADD(verdict, facts, .id = HEALTH_rival_recovery);
}

static void judge_awaited_recovery(const struct facts *facts, struct verdict *verdict)
{
    if (facts->has_expired_recovery)
        REASON_ADD(verdict, facts, .id = HEALTH_recovery_expired);
    if (facts->is_restored)
        REASON_ADD(verdict, facts, .id = HEALTH_restored);
    else if (facts->is_paused)
        REASON_ADD(verdict, facts, .id = HEALTH_paused);
}

static void judge_branch(const struct facts *facts, struct verdict *verdict)
{
    if (facts->is_on_dead_branch && facts->is_left_out)
        REASON_ADD(verdict, facts, .id = HEALTH_left_out,
                   .detail = detail_number(facts->left_out_height).text);
    else if (facts->is_on_dead_branch)
        REASON_ADD(verdict, facts, .id = HEALTH_dead_branch);
}

/* For a validator, judge_validators says how it gets on. */
static void say_behind(const struct facts *facts, struct verdict *verdict)
{
    const struct validator_facts *self = &facts->validators[facts->self];
    const bool is_joining = facts->self >= facts->n && facts->state.step == STATE_STEP_NONE;
    const bool has_rate = is_joining && self->line.bytes_per_s > 0;

    REASON_ADD(
        verdict, facts, .id = HEALTH_behind,
        .detail = detail_printf("%" PRIu64 " of %" PRIu64, facts->height, facts->tip_height).text,
        .extra = has_rate ? detail_printf(", fetching%s", detail_progress(&self->line).text).text
                          : nullptr);
    if (is_joining)
        (void)say_stalled(facts, self, verdict);
}

static void judge_position(const struct facts *facts, struct verdict *verdict)
{
    if (facts->is_loading && facts->stored_height > 0)
        REASON_ADD(
            verdict, facts, .id = HEALTH_starting,
            .detail =
                detail_printf("%" PRIu64 " of %" PRIu64, facts->height, facts->stored_height).text);
    else if (facts->is_loading)
        REASON_ADD(verdict, facts, .id = HEALTH_starting);
    else if (facts->tip_height > facts->height + BEHIND_BLOCKS)
        say_behind(facts, verdict);
}

/* At most f validators lie. If more of them differ, an honest one has another state. */
static void judge_states(const struct facts *facts, struct verdict *verdict)
{
    uint32_t n = (uint32_t)__builtin_popcountll(facts->differing);
    char others[32] = "";

    if (n == 0)
        return;
    if (n > 1)
        (void)snprintf(others, sizeof(others), " and %" PRIu32 " more", n - 1);
    REASON_ADD(verdict, facts, .id = HEALTH_state_differs,
               .detail = detail_number(facts->differing_height).text,
               .extra = detail_printf(
                            "%s%s", facts->validators[__builtin_ctzll(facts->differing)].id, others)
                            .text,
               .is_critical = n > faulty_max(facts->n));
}

static void judge_journal(const struct facts *facts, struct verdict *verdict)
{
    if (facts->lacks_journal)
        REASON_ADD(verdict, facts, .id = HEALTH_no_journal);
}

/* ---- the last minutes: the runbook's table, one rule for each warning and critical cell ---- */

static void judge_latency(const struct facts *facts, struct verdict *verdict)
{
    /* Slow blocks are few by themselves: then the half of them counts, not the slowest. */
    bool are_many = facts->n_latencies >= LATENCIES_LEAST;
    double slow_s = are_many ? facts->latency_p99_s : facts->latency_p50_s;

    if (facts->n_latencies < RATIO_LEAST || slow_s <= 0.5)
        return;
    REASON_ADD(verdict, facts, .id = HEALTH_slow_blocks,
               .detail = are_many ? "1 in 100 blocks" : "half of the blocks",
               .extra = detail_printf("%.0f ms; the limit is %s", slow_s * 1e3,
                                      slow_s > 2 ? "2 s" : "500 ms")
                            .text,
               .is_critical = slow_s > 2);
}

static void judge_elections(const struct facts *facts, struct verdict *verdict)
{
    uint64_t n = facts->n_elections;

    if (n <= 5)
        return;
    const char *last = facts->last_replaced;
    REASON_ADD(verdict, facts, .id = HEALTH_many_elections, .detail = detail_number(n).text,
               .extra = detail_printf("%u are too many%s%s", n > 10 ? 10u : 5u,
                                      last == nullptr ? "" : "; the last was ",
                                      last == nullptr ? "" : last)
                            .text,
               .is_critical = n > 10);
}

/* The log says why one was rejected, or which leader was too slow. */
static void judge_proposals(const struct facts *facts, struct verdict *verdict)
{
    uint64_t n_failed = facts->n_rejected + facts->n_late, all = facts->n_committed + n_failed;
    bool is_mostly_late = facts->n_late > facts->n_rejected;
    const char *how = facts->n_late == 0       ? "rejected"
                      : facts->n_rejected == 0 ? "not decided in time"
                                               : "rejected or not decided in time";

    /* A node that needs a state drops every proposal, however good. */
    if (all < RATIO_LEAST || n_failed * 20 <= all || facts->state.step != STATE_STEP_NONE)
        return;
    bool is_critical = n_failed * 10 > all;
    REASON_ADD(
        verdict, facts, .id = is_mostly_late ? HEALTH_proposals_late : HEALTH_proposals_rejected,
        .detail = detail_printf("%" PRIu64 " of %" PRIu64, n_failed, all).text,
        .extra = detail_printf("%s; more than %u%% are too many", how, is_critical ? 10u : 5u).text,
        .is_critical = is_critical);
}

/* Slow disks are no trouble by themselves, but the cause of some: then they come first. */
static void judge_slowness(const struct facts *facts, struct verdict *verdict)
{
    struct verdict trouble = {.level = LEVEL_HEALTHY};

    if (facts->vote_write_s < SLOW_VOTE_S)
        return;
    judge_waiting(facts, &trouble);
    judge_latency(facts, &trouble);
    judge_elections(facts, &trouble);
    judge_proposals(facts, &trouble);
    if (trouble.level == LEVEL_HEALTHY)
        return;
    REASON_ADD(verdict, facts, .id = HEALTH_slow_votes,
               .detail = detail_printf("%.0f", facts->vote_write_s * 1e3).text,
               .is_critical = trouble.level == LEVEL_CRITICAL);
}

/* ---- the rest of the node ---- */

/* A row that this program lacks comes from a service of a newer version, during an upgrade. */
static void judge_reports(const struct facts *facts, const struct health_reports *reports,
                          struct verdict *verdict)
{
    for (uint32_t i = 0; reports != nullptr && i < reports->n; i++)
        judge_report(facts, &reports->list[i], verdict);
}

/* Only actors are admitted, so a stranger cannot cause this. The node still votes and serves its
 * clients, so it stays ready. */
static void judge_connections(const struct facts *facts, struct verdict *verdict)
{
    if (facts->connections_max > 0 && facts->n_connections >= facts->connections_max)
        REASON_ADD(verdict, facts, .id = HEALTH_connections_at_limit,
                   .detail = detail_number(facts->connections_max).text);
}

static void judge_cluster(const struct facts *facts, struct verdict *verdict)
{
    if (!facts->is_loading)
        judge_validators(facts, verdict);
    judge_slowness(facts, verdict);
    judge_position(facts, verdict);
    judge_lost_block(facts, verdict);
    judge_waiting(facts, verdict);
    judge_clocks(facts, verdict);
    judge_chain_time(facts, verdict);
}

void verdict_reach(const struct facts *facts, struct verdict *ret_verdict)
{
    struct verdict verdict = {.level = LEVEL_HEALTHY};

    if (!facts->is_consensus_up) {
        REASON_ADD(&verdict, facts, .id = HEALTH_consensus_silent);
        judge_ends(facts, &verdict);
    } else {
        verdict.quorum = quorum_size(facts->n);
        /* Causes first: who lacks its database falls behind, too. */
        judge_reports(facts, facts->own_reports, &verdict);
        judge_ends(facts, &verdict);
        judge_journal(facts, &verdict);
        judge_recoveries(facts, &verdict);
        judge_awaited_recovery(facts, &verdict);
        judge_branch(facts, &verdict);
        judge_states(facts, &verdict);
        judge_role(facts, &verdict);
        if (!judge_catch_up(facts, &verdict) &&
            (facts->is_loading || !judge_outsider(facts, &verdict)))
            judge_cluster(facts, &verdict);
    }
    judge_reports(facts, facts->reports, &verdict);
    judge_connections(facts, &verdict);
    judge_services(facts, &verdict);
    judge_latency(facts, &verdict);
    judge_elections(facts, &verdict);
    judge_proposals(facts, &verdict);
    *ret_verdict = verdict;
}
