#include "common/pure/health/reasons.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/pure/base/quantity.h"
#include "common/pure/cert/cert.h"
#include "common/pure/health/observation_delays.h"

#define WORD(level) [LEVEL_##level]

/* A ratio of fewer says nothing. One slow block in a quiet cluster is no trouble. */
#define RATIO_LEAST 20u
#define LATENCIES_LEAST 200u

/* A block waits for three of these, one after the other. */
#define SLOW_VOTE_S 0.2

/* Blocks may be timed 5 s ahead of a validator's clock (VOTE 6); one second is trouble to come. */
#define CLOCK_DEGRADED_MS 1000
#define CLOCK_CRITICAL_MS 5000

/* A node may lack as many blocks as its peers may have in flight. */
#define BEHIND_BLOCKS CHAIN_WINDOW

/* Others may still bring a block. */
#define LACKING_MS 10000u

/* Fewer may be an accident, or somebody's test. */
#define CRASH_LOOP_LEAST 4u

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

/* How far a clock is ahead of the middle one of all that are known: so everybody blames the same
 * one, and not each node all others. */
static int64_t middle_clock_ms(const struct facts *facts)
{
    int64_t sorted[VALIDATORS_MAX];
    uint32_t n = 0;

    for (uint32_t i = 0; i < facts->n; i++) {
        const struct validator_facts *it = &facts->validators[i];
        if (i != facts->self && !it->is_clock_known)
            continue;
        int64_t ahead_ms = i == facts->self ? 0 : it->clock_ahead_ms;
        uint32_t at = n++;
        for (; at > 0 && sorted[at - 1] > ahead_ms; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = ahead_ms;
    }
    return n < 3 ? 0 : sorted[n / 2];
}

static void judge_clocks(const struct facts *facts, struct verdict *verdict)
{
    int64_t middle_ms = middle_clock_ms(facts);

    for (uint32_t i = 0; i < facts->n; i++) {
        const struct validator_facts *it = &facts->validators[i];
        int64_t ahead_ms = (i == facts->self ? 0 : it->clock_ahead_ms) - middle_ms;
        int64_t off_ms = ahead_ms < 0 ? -ahead_ms : ahead_ms;
        bool is_known = i == facts->self || it->is_clock_known;
        if (!is_known || off_ms < CLOCK_DEGRADED_MS)
            continue;
        enum health_level level = off_ms < CLOCK_CRITICAL_MS ? LEVEL_DEGRADED : LEVEL_CRITICAL;
        struct reason *reason =
            reason_add(verdict, level, "the clock of %s is %" PRId64 " s %s the others'", it->id,
                       (off_ms + 500) / 1000, ahead_ms < 0 ? "behind" : "ahead of");
        (void)snprintf(reason->command, sizeof(reason->command), "chronyc tracking  # on %s",
                       it->id);
    }
}

/* If other clocks contradict this node's, judge_clocks names it, and nobody should accept it. */
static void judge_step(const struct facts *facts, struct verdict *verdict)
{
    int64_t step_ms = facts->clock_step_ms, middle_ms = middle_clock_ms(facts);

    if (step_ms == 0 || middle_ms >= CLOCK_DEGRADED_MS || middle_ms <= -CLOCK_DEGRADED_MS)
        return;
    reason_type(reason_add(verdict, LEVEL_DEGRADED,
                           "the clock of %s has jumped %s %s, and block time does not follow it "
                           "for another %s",
                           facts->validators[facts->self].id,
                           duration_roughly((uint64_t)(step_ms < 0 ? -step_ms : step_ms)).text,
                           step_ms < 0 ? "back" : "ahead",
                           duration_roughly(facts->clock_wait_ms).text),
                "chronyc tracking  # if the clock is right: apm2 consensus accept-clock");
}

/* A rewind also accepts the step back that came before it, so only one of the two is named. */
static void judge_chain_time(const struct facts *facts, struct verdict *verdict)
{
    if (facts->chain_ahead_ms < BLOCK_TIME_AHEAD_MS) {
        judge_step(facts, verdict);
        return;
    }
    reason_type(reason_add(verdict, LEVEL_CRITICAL,
                           "block time is %s ahead of the validators' clocks, so leases may not "
                           "end until the clocks are there",
                           duration_roughly(facts->chain_ahead_ms).text),
                "apm2 governance rewind-time  # if the clocks are right");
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
    reason_ask(reason_add(verdict, is_stuck ? LEVEL_CRITICAL : LEVEL_DEGRADED,
                          "%" PRIu64 " bundle%s wait%s for a decision, the oldest for %" PRIu64
                          " s%s",
                          facts->n_waiting, facts->n_waiting == 1 ? "" : "s",
                          facts->n_waiting == 1 ? "s" : "", facts->waiting_ms / 1000,
                          is_stuck ? "; nothing is being decided" : ""),
               facts, "consensus why");
}

/* As after a restore of all databases. */
static void judge_lost_block(const struct facts *facts, struct verdict *verdict)
{
    if (facts->lacking_ms > LACKING_MS)
        reason_type(reason_add(verdict, LEVEL_CRITICAL,
                               "%s lacks the newest certified block, and nobody has brought it for "
                               "%" PRIu64 " s: nothing can be decided without it",
                               facts->validators[facts->self].id, facts->lacking_ms / 1000),
                    "apm2 consensus validators  # start who is away, put back a lost journal; "
                    "else: apm2 consensus recover");
}

static void judge_seat(const struct facts *facts, struct verdict *verdict)
{
    const char *self = facts->validators[facts->self].id;

    if (facts->elsewhere != NULL)
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "the others look for %s at %s: another machine uses its key, or its "
                              "card is an old copy",
                              self, facts->elsewhere),
                   facts, "consensus change-address");

    if (facts->seat == SEAT_OTHER_KEY && !facts->is_restored)
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "%s cannot vote: the cluster has registered another key for it. If "
                              "that is lost, another validator has to propose the new card",
                              self),
                   facts, "consensus rotate-key --key-file FILE");
}

/* Whoever follows the other one goes on without this cluster, and decides, too. */
static void judge_recoveries(const struct facts *facts, struct verdict *verdict)
{
    if (facts->other_recovery != 0)
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "T0 signed two recoveries for epoch %" PRIu64
                              ", so two clusters may decide: stop every node that is not in the "
                              "list of the one that stays",
                              facts->other_recovery),
                   facts, "consensus validators");
    if (facts->have_outcasts_quorum)
        reason_type(reason_add(verdict, LEVEL_DEGRADED,
                               "validators that the recovery left out are running, and say that "
                               "they have a quorum: they can grant leases too, so stop them"),
                    "# stop the nodes on the hosts from before the recovery");
    if (facts->has_rival && facts->is_left_out)
        reason_remedy(reason_add(verdict, LEVEL_CRITICAL,
                                 "T0 has recovered this cluster elsewhere, at height %" PRIu64
                                 " and without these validators, so two clusters grant leases: "
                                 "stop all %u of them, and keep their data",
                                 facts->left_out_height, facts->n),
                      facts, REMEDY_STOP);
    else if (facts->has_rival)
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "somebody follows a recovery that T0 signed before this cluster went "
                              "on, so two clusters may decide: stop the validator that does not "
                              "work here"),
                   facts, "consensus validators");
}

static void judge_awaited_recovery(const struct facts *facts, struct verdict *verdict)
{
    const char *self = facts->validators[facts->self].id;

    if (facts->has_expired_recovery)
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "%s follows a recovery that expired before its first block: unless "
                              "another node has that block, T0 has to sign a new one",
                              self),
                   facts, "consensus recover");
    if (facts->is_restored)
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "%s was restored from a backup, and is paused until T0 recovers the "
                              "cluster",
                              self),
                   facts, "consensus recover --output FILE --card CARD...");
    else if (facts->is_paused)
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "%s is paused: it proposes nothing until T0 recovers the cluster, or "
                              "until `apm2 consensus resume`",
                              self),
                   facts, "consensus recover");
}

static void judge_branch(const struct facts *facts, struct verdict *verdict)
{
    if (facts->is_on_dead_branch && facts->is_left_out)
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "%s was left out when T0 recovered the cluster at height %" PRIu64
                              ". Its later blocks may be the only copy: export its ledger, then "
                              "join again with new keys",
                              facts->validators[facts->self].id, facts->left_out_height),
                   facts, "ledger export FILE");
    else if (facts->is_on_dead_branch)
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "the cluster went on without the last blocks of %s: its ledger is "
                              "from before a recovery, or from a false backup",
                              facts->validators[facts->self].id),
                   facts, "ledger repair");
}

static void judge_position(const struct facts *facts, struct verdict *verdict)
{
    const char *self = facts->validators[facts->self].id;

    if (facts->is_loading && facts->stored_height > 0)
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "%s is starting: it loads what is stored, at height %" PRIu64
                              " of %" PRIu64,
                              self, facts->height, facts->stored_height),
                   facts, "consensus why");
    else if (facts->is_loading)
        reason_ask(
            reason_add(verdict, LEVEL_DEGRADED, "%s is starting: it loads what is stored", self),
            facts, "consensus why");
    else if (facts->tip_height > facts->height + BEHIND_BLOCKS)
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "%s is behind: at height %" PRIu64 " of %" PRIu64, self,
                              facts->height, facts->tip_height),
                   facts, "sync status");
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
    reason_ask(reason_add(verdict, n > faulty_max(facts->n) ? LEVEL_CRITICAL : LEVEL_DEGRADED,
                          "at height %" PRIu64 " the state of %s differs from that of %s%s",
                          facts->differing_height, facts->validators[facts->self].id,
                          facts->validators[__builtin_ctzll(facts->differing)].id, others),
               facts, "ledger states");
}

static void judge_disk(const struct facts *facts, struct verdict *verdict)
{
    if (facts->full_disk == NULL)
        return;
    struct reason *reason =
        reason_add(verdict, LEVEL_DEGRADED, "the disk of %s is full: nothing more fits into %s",
                   facts->validators[facts->self].id, facts->full_disk);
    reason_type(reason, remedy_ask(facts->host, "doctor", facts->validators[facts->self].id).text);
}

static void judge_journal(const struct facts *facts, struct verdict *verdict)
{
    if (facts->lacks_journal)
        reason_remedy(reason_add(verdict, LEVEL_DEGRADED,
                                 "%s cannot write its journal, so its votes wait for the database: "
                                 "its log says why",
                                 facts->validators[facts->self].id),
                      facts, REMEDY_LOG);
}

/* ---- the last minutes: the runbook's table, one rule for each warning and critical cell ---- */

static void judge_latency(const struct facts *facts, struct verdict *verdict)
{
    /* Slow blocks are few by themselves: then the half of them counts, not the slowest. */
    bool are_many = facts->n_latencies >= LATENCIES_LEAST;
    double slow_s = are_many ? facts->latency_p99_s : facts->latency_p50_s;

    if (facts->n_latencies < RATIO_LEAST || slow_s <= 0.5)
        return;
    reason_ask(reason_add(verdict, slow_s > 2 ? LEVEL_CRITICAL : LEVEL_DEGRADED,
                          "%s of the last 5 minutes took longer than %.0f ms; the limit is %s",
                          are_many ? "1 in 100 blocks" : "half of the blocks", slow_s * 1e3,
                          slow_s > 2 ? "2 s" : "500 ms"),
               facts, "consensus metrics --period 300");
}

static void judge_elections(const struct facts *facts, struct verdict *verdict)
{
    uint64_t n = facts->n_elections;

    if (n <= 5)
        return;
    const char *last = facts->last_replaced;
    reason_ask(reason_add(verdict, n > 10 ? LEVEL_CRITICAL : LEVEL_DEGRADED,
                          "%" PRIu64 " leaders were replaced within a minute; more than %u are "
                          "too many%s%s",
                          n, n > 10 ? 10u : 5u, last == NULL ? "" : "; the last was ",
                          last == NULL ? "" : last),
               facts, "consensus status --verbose");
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
    reason_remedy(reason_add(verdict, is_critical ? LEVEL_CRITICAL : LEVEL_DEGRADED,
                             "%" PRIu64 " of %" PRIu64
                             " proposals of the last 5 minutes were %s; more than %u%% are too "
                             "many",
                             n_failed, all, how, is_critical ? 10u : 5u),
                  facts, is_mostly_late ? REMEDY_LOG_LATE : REMEDY_LOG_REFUSED);
}

static void judge_conflicts(const struct facts *facts, struct verdict *verdict)
{
    uint64_t n = facts->n_conflicts;

    if (n <= 100)
        return;
    reason_ask(reason_add(verdict, n > 500 ? LEVEL_CRITICAL : LEVEL_DEGRADED,
                          "%" PRIu64 " conflicts were merged within an hour; more than %u are too "
                          "many",
                          n, n > 500 ? 500u : 100u),
               facts, "observe conflicts --since 1h");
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
    const char *self = facts->validators[facts->self].id;
    reason_remedy(reason_add(verdict, trouble.level,
                             "%s is slow: each of its votes waits %.0f ms for its disk and signer",
                             self, facts->vote_write_s * 1e3),
                  facts, REMEDY_SLOW_DISK);
}

/* ---- the rest of the node ---- */

static void judge_observations(const struct facts *facts, struct verdict *verdict)
{
    if (facts->merge_lag_s > MERGE_LAG_MAX_S)
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "the merge of observations lags by %" PRIu64 " s on %s",
                              facts->merge_lag_s, facts->validators[facts->self].id),
                   facts, "sync status");
    if (facts->anchor_overdue_s > ANCHOR_OVERDUE_MAX_S)
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "anchors of observations have stopped: %s has waited %" PRIu64
                              " s for one",
                              facts->validators[facts->self].id, facts->anchor_overdue_s),
                   facts, "sync status");
}

static void judge_shares(const struct facts *facts, struct verdict *verdict)
{
    uint64_t n = facts->n_full_shares;

    if (n > 0)
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "%" PRIu64 " share%s for observations %s full on %s: raise the "
                              "setting author_share on every node",
                              n, n == 1 ? "" : "s", n == 1 ? "is" : "are",
                              facts->validators[facts->self].id),
                   facts, "sync status");
}

/* Only actors are admitted, so a stranger cannot cause this. The node still votes and serves its
 * clients, so it stays ready. */
static void judge_connections(const struct facts *facts, struct verdict *verdict)
{
    if (facts->connections_max > 0 && facts->n_connections >= facts->connections_max)
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "%s is at its limit of %" PRIu64
                              " client connections and refuses new "
                              "clients: raise the setting client_connections_max on every node",
                              facts->validators[facts->self].id, facts->connections_max),
                   facts, "config show");
}

static void judge_evidence(const struct facts *facts, struct verdict *verdict)
{
    uint64_t n = facts->n_evidence;

    if (n > 0)
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "%" PRIu64 " piece%s of Byzantine evidence to look into", n,
                              n == 1 ? "" : "s"),
                   facts, "consensus byzantine-evidence list");
}

static void judge_crashes(const struct facts *facts, struct verdict *verdict)
{
    const char *self = facts->validators[facts->self].id;

    for (uint32_t i = 0; i < SERVICES_MAX; i++) {
        const struct crash_facts *it = &facts->crashes[i];
        if (it->n_in_a_row >= CRASH_LOOP_LEAST)
            reason_type(reason_add(verdict, LEVEL_DEGRADED,
                                   "the service %s keeps crashing: it was restarted %" PRIu32
                                   " times in a row",
                                   it->service, it->n_in_a_row),
                        remedy_log_of(facts->host, it->service, self).text);
    }
}

static void judge_services(const struct facts *facts, struct verdict *verdict)
{
    for (uint32_t i = 0; i < facts->n_services; i++) {
        const struct service_facts *service = &facts->services[i];
        if (!service->is_up)
            reason_ask(reason_add(verdict, LEVEL_DEGRADED, "the service %s does not answer",
                                  service->name),
                       facts, "service list");
        else if (!service->is_ready)
            reason_type(
                reason_add(verdict, LEVEL_DEGRADED, "the service %s is not ready: %s",
                           service->name, service->detail),
                remedy_log_of(facts->host, service->name, facts->validators[facts->self].id).text);
    }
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
        reason_ask(reason_add(&verdict, LEVEL_UNKNOWN,
                              "consensus does not answer, so the state of the cluster is unknown"),
                   facts, "doctor");
    } else {
        verdict.quorum = quorum_size(facts->n);
        /* Causes first: who lacks its database falls behind, too. */
        judge_disk(facts, &verdict);
        judge_journal(facts, &verdict);
        judge_recoveries(facts, &verdict);
        judge_awaited_recovery(facts, &verdict);
        judge_branch(facts, &verdict);
        judge_states(facts, &verdict);
        judge_seat(facts, &verdict);
        if (!judge_catch_up(facts, &verdict) &&
            (facts->is_loading || !judge_outsider(facts, &verdict)))
            judge_cluster(facts, &verdict);
    }
    judge_evidence(facts, &verdict);
    judge_shares(facts, &verdict);
    judge_observations(facts, &verdict);
    judge_connections(facts, &verdict);
    judge_crashes(facts, &verdict);
    judge_services(facts, &verdict);
    judge_latency(facts, &verdict);
    judge_elections(facts, &verdict);
    judge_proposals(facts, &verdict);
    judge_conflicts(facts, &verdict);
    *ret_verdict = verdict;
}
