/* What this node knows of itself and the others, for common/pure/health, which judges it. */
#include "common/platform/json/json_field.h"
#include "services/consensus/status/status.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/supervisor.h"
#include "common/platform/service/crash_count.h"
#include "common/platform/service/health_report.h"
#include "common/platform/service/port_plan.h"
#include "common/platform/service/verdict_json.h"
#include "common/pure/health/work.h"
#include "services/consensus/query/query.h"

/* A write that takes longer means that its other end is stuck. */
constexpr unsigned STUCK_MS = 2000;
/* For this long, a start waits for its database without logging it. */
constexpr unsigned DATABASE_GRACE_MS = 2000;

constexpr unsigned MINUTE_S = 60;
/* A mean of fewer says nothing. */
constexpr unsigned TIMES_LEAST = 10;

/* The exporter reports each change, and otherwise every three seconds. */
constexpr unsigned SIBLINGS_STALE_MS = 10000;
constexpr unsigned CRASHES_READ_MS = 2000;

/* ---- the other services of this node ---- */

/* {"services": [{"name", "up", "ready", "detail"}], "reports": [...]}. The answer is the
 * verdict, which the exporter serves as metrics. */
enum apm_err query_siblings(struct status *status, struct query_args *args, struct buf *ret_body)
{
    struct sibling_report *report = &status->siblings;
    const json_t *body = query_json(args);
    json_t *row = nullptr;
    size_t i = 0;
    struct verdict verdict;

    report->heard_ms = clock_mono_ms();
    report->n = 0;
    report->reports.n = 0;
    reports_add_json(&report->reports, json_object_get(body, "reports"), "");
    json_array_foreach(json_object_get(body, "services"), i, row)
    {
        if (report->n == SERVICES_MAX)
            break;
        struct sibling_state *service = &report->services[report->n++];
        COPY_MEMBER(service->name, row, "name");
        COPY_MEMBER(service->detail, row, "detail");
        service->is_up = json_is_true(json_object_get(row, "up"));
        service->is_ready = json_is_true(json_object_get(row, "ready"));
    }
    json_t *answer = json_object();
    status_judge(status, &verdict);
    verdict_add_to_json(&verdict, answer);
    return admin_body(answer, ret_body);
}

/* An exporter that was never there is no trouble: not every node needs one. */
static void add_siblings(const struct status *status, uint64_t now_ms, struct facts *facts)
{
    const struct sibling_report *report = &status->siblings;

    if (report->heard_ms == 0)
        return;
    if (now_ms > report->heard_ms + SIBLINGS_STALE_MS) {
        facts->services[facts->n_services++] = (struct service_facts){.name = "metrics-exporter"};
        return;
    }
    facts->reports = &report->reports;
    for (uint32_t i = 0; i < report->n; i++) {
        const struct sibling_state *service = &report->services[i];
        facts->services[facts->n_services++] = (struct service_facts){.name = service->name,
                                                                      .is_up = service->is_up,
                                                                      .is_ready = service->is_ready,
                                                                      .detail = service->detail};
    }
}

/* ---- this node ---- */

void status_start(struct status *status)
{
    status->host = supervisor_host();
    status->started_ms = clock_mono_ms();
    status->was_db_up = true;
    status->db_grace_ms = clock_mono_ms() + DATABASE_GRACE_MS;
    storage_start(status);
    verified_start(status);
    verified_set_gauges(status);
}

void status_note_start(struct status *status, enum safety_start_reason reason)
{
    status->start_reason = reason;
}

/* Logged once when the database goes away and once when it is back. Status has the details. */
static void watch_database(struct status *status, uint64_t now_ms)
{
    bool is_up = store_is_up(status->store);

    if (is_up == status->was_db_up || now_ms < status->db_grace_ms)
        return;
    status->was_db_up = is_up;
    if (is_up)
        LOG_INFO("database_up", F_STR("detail", store_detail(status->store)));
    else
        LOG_WARN("database_down", F_STR("detail", store_detail(status->store)));
}

static void watch_high_block(struct status *status, uint64_t now_ms)
{
    const struct core_view *view = &status->driver->view;

    if (!view->lacks_high_block || peers_tip_height(status->peers) > view->committed.height)
        status->lacking_ms = 0;
    else if (status->lacking_ms == 0)
        status->lacking_ms = now_ms;
}

static bool is_any_silent(const struct sibling_report *report, uint64_t now_ms)
{
    for (uint32_t i = 0; i < report->n; i++)
        if (!report->services[i].is_up)
            return true;
    return report->heard_ms != 0 && now_ms + CRASHES_READ_MS > report->heard_ms + SIBLINGS_STALE_MS;
}

static void watch_crashes(struct status *status, uint64_t now_ms)
{
    if (now_ms < status->crashes_due_ms)
        return;
    status->crashes_due_ms = now_ms + CRASHES_READ_MS;
    crash_count_read(status->env->run_dir, status->crashes);
    if (is_any_silent(&status->siblings, now_ms))
        crash_count_find_alive(status->env->run_dir, status->crashes);
}

void status_turn(struct status *status, uint64_t now_ms)
{
    watch_database(status, now_ms);
    watch_high_block(status, now_ms);
    watch_crashes(status, now_ms);
    storage_turn(status, now_ms);
    disk_use_turn(status, now_ms);
    ports_turn(status, now_ms);
    lines_turn(status, now_ms);
}

static uint64_t age(uint64_t then_ms, uint64_t now_ms)
{
    return then_ms == 0 ? AGE_NEVER : now_ms > then_ms ? now_ms - then_ms : 0;
}

bool status_lags(const struct status *status, uint32_t validator, uint64_t age_ms)
{
    const uint64_t height = validator == status->roster->self
                                ? status->driver->view.executed_height
                                : status->peers->watch.peers[validator].executed_height;

    return height < peers_due_height(status->peers, validator, age_ms);
}

bool status_is_behind(const struct status *status)
{
    return status_lags(status, status->roster->self, peers_idle_ms(status->peers)) ||
           peers_tip_height(status->peers) > status->driver->view.executed_height + CHAIN_WINDOW;
}

static bool is_voting(const struct status *status)
{
    const struct watched_peer *self = &status->peers->watch.peers[status->roster->self];
    const uint64_t now_ms = clock_mono_ms();
    const struct validator_facts facts = {.n_unvoted = self->n_unvoted,
                                          .vote_age_ms = age(self->voted_ms, now_ms)};

    return work_is_voting(&facts, age(status->driver->committed_ms, now_ms),
                          peers_idle_ms(status->peers));
}

enum duty status_duty(const struct status *status)
{
    const struct persister *persister = status->persister;
    bool is_stuck = persister->n_flight > 0 &&
                    clock_mono_us() > persister->started_us + UINT64_C(1000) * STUCK_MS;

    if (epochs_unknown_rules(status->epochs) != 0)
        return DUTY_LACKS_RULES;
    if (status->driver->view.is_observing)
        return DUTY_OBSERVES;
    if (!store_is_up(status->store) || (is_stuck && persister->is_signed))
        return DUTY_NO_DATABASE;
    if (is_stuck)
        return DUTY_NO_SIGNER;
    const bool hears_few =
        count_bits(peers_heard_set(status->peers)) < quorum_size(status->roster->members->n);
    if (!status->driver->view.is_admitted)
        return hears_few ? DUTY_HEARS_FEW : DUTY_STARTS;
    if (status_is_behind(status))
        return DUTY_CATCHES_UP;
    if (!is_voting(status))
        return DUTY_CASTS_NO_VOTES;
    return hears_few ? DUTY_HEARS_FEW : DUTY_WORKS;
}

/* ---- the validators ---- */

static void describe_validator(const struct status *status, uint32_t i, uint64_t now_ms,
                               struct validator_facts *validator)
{
    const struct card *card = &status->roster->members->cards[i];
    const struct watched_peer *peer = &status->peers->watch.peers[i];
    bool is_self = i == status->roster->self;

    *validator = (struct validator_facts){
        .id = card->id,
        .host = card->address,
        .port = card->services[CARD_CONSENSUS].port,
        .heard_age_ms = is_self ? 0 : age(peers_seen_ms(status->peers, i), now_ms),
        .work_age_ms = age(peer->worked_ms, now_ms),
        .vote_age_ms = age(peer->voted_ms, now_ms),
        .n_unvoted = peer->n_unvoted,
        .duty = is_self ? status_duty(status) : (enum duty)peer->duty,
        .hears = peer->hears,
        .deaf_to = watched_peer_deaf_to(peer),
        .n_flaps = flaps_count(&peer->flaps, now_ms),
        .is_relayed = peers_is_relayed(status->peers, i, now_ms),
        .is_behind = status_lags(status, i, peers_idle_ms(status->peers)),
        .is_late = status_lags(status, i, peers_silence_ms(status->peers)),
        .line = lines_describe(status, i, now_ms),
        .is_ignored = (status->ignored->now >> i & 1) != 0,
        .is_double = !is_self && peer_watch_is_double(&status->peers->watch, i, now_ms),
        .is_copied = is_self && echo_watch_is_copied(&status->peers->echoes,
                                                     status->roster->members->n, now_ms),
        /* The last measurement of a silent validator is from before any step since. */
        .is_clock_known = peer->is_clock_known && peers_is_heard(status->peers, i, now_ms),
        .clock_ahead_ms = peer->clock_offset_ms,
    };
    ports_describe(status, i, validator->ports);
}

/* A record may be intact and yet older than what its peers hold of it: a restored machine. */
const char *status_why_observing(const struct status *status)
{
    bool was_found_at_start = status->start_reason != SAFETY_REASON_INTACT &&
                              status->start_reason != SAFETY_REASON_FILE_BEHIND &&
                              status->start_reason != SAFETY_REASON_FILE_TORN;

    return was_found_at_start ? safety_start_reason_text(status->start_reason)
                              : "peers hold newer signatures of it than its own records: was it "
                                "restored from a backup?";
}

const char *status_last_replaced(const struct status *status, char *text, size_t capacity)
{
    static const char *const why[REASON_END] = {
        [REASON_LEADER_SILENT] = "it was silent",
        [REASON_STALL] = "events waited too long",
        [REASON_AMPLIFIED] = "others had given it up",
        [REASON_OPERATOR] = "an operator asked for it",
        [REASON_LEADER_LEFT] = "it gave up itself",
        [REASON_LEADER_LIED] = "it sent what no correct validator sends",
        [REASON_LEADER_SLOW] = "it delayed its blocks",
        [REASON_BODY_LOST] = "it did not hand out what it had proposed",
        [REASON_BAD_TIME] = "its last block had become too old",
    };
    const char *reason = why[status->replaced.reason];

    const char *leader = roster_name_of(status->roster, status->replaced.leader);
    if (status->replaced.at_ms == 0 || leader[0] == 0) /* or it is no validator any more */
        return nullptr;
    (void)snprintf(text, capacity, "%s%s%s", leader, reason == nullptr ? "" : ", because ",
                   reason == nullptr ? "" : reason);
    return text;
}

/* In the newest epoch that is proven here: it may be long after the one in force. */
static bool is_other_key_registered(const struct status *status)
{
    const struct members *list = &status->epochs->newest->list;
    const struct member self = member_of_card(&status->roster->card);

    for (uint32_t i = 0; i < list->n; i++)
        if (hash_eq(&list->list[i].card, &self.card))
            return !key_eq(&list->list[i].key, &self.key);
    return false;
}

static bool is_let_in(const struct status *status)
{
    uint64_t now_ms = clock_mono_ms();

    for (uint32_t i = 0; i < status->roster->members->n; i++)
        if (i != status->roster->self && peers_is_heard(status->peers, i, now_ms))
            return true;
    return false;
}

/* Who comes back with its old name and a new key finds its old key in genesis, until it has caught
 * up. The others let it in, which they do with nobody who has a wrong key. */
enum node_role status_role(const struct status *status)
{
    bool is_removed = epochs_removed_height(status->epochs) != 0;

    if (status->roster->self < status->roster->members->n && !is_removed)
        return NODE_ROLE_VALIDATOR;
    if (is_other_key_registered(status) && (is_removed || !is_let_in(status)))
        return NODE_ROLE_OTHER_KEY;
    if (joining_is_candidate(status->epochs))
        return NODE_ROLE_CANDIDATE;
    return is_removed ? NODE_ROLE_REMOVED : NODE_ROLE_NONE;
}

/* A later card with this node's key was signed on another machine, or before a restore. */
static const char *find_elsewhere(const struct status *status)
{
    const struct card *held = &status->roster->members->cards[status->roster->self],
                      *self = &status->roster->card;

    return card_is_later(held, self) && !card_is_at(held, self) ? held->address : nullptr;
}

static const char *find_moved_to(const struct status *status)
{
    const char *address = conf_str(status->env->conf, SETTING_address);

    return card_address_eq(address, status->roster->card.address) ? nullptr : address;
}

static uint16_t find_moved_port(const struct status *status)
{
    const uint16_t port = port_plan_advertised(status->env->conf).consensus;

    return port == card_ports_of(&status->roster->card).consensus ? 0 : port;
}

/* ---- the last minutes ---- */

/* Of the last minute. */
static double mean_s(const struct metrics *metrics, enum metric metric)
{
    struct metric_summary summary;

    metric_summarise(metrics, metric, MINUTE_S, &summary);
    return summary.count < TIMES_LEAST ? 0 : summary.sum / (double)summary.count;
}

static void add_history(const struct status *status, struct facts *facts)
{
    const struct metrics *metrics = status->env->metrics;
    struct metric_summary latency;

    metric_summarise(metrics, METRIC_finalization_latency, 5 * MINUTE_S, &latency);
    facts->n_latencies = latency.count;
    facts->latency_p50_s = latency.p50;
    facts->latency_p99_s = latency.p99;
    facts->vote_write_s = mean_s(metrics, METRIC_persist) + mean_s(metrics, METRIC_sign);
    facts->n_committed =
        metric_growth(metrics, METRIC_proposals_total, LABEL_committed, 5 * MINUTE_S);
    facts->n_rejected =
        metric_growth(metrics, METRIC_proposals_total, LABEL_rejected, 5 * MINUTE_S);
    facts->n_late = metric_growth(metrics, METRIC_proposals_total, LABEL_timeout, 5 * MINUTE_S);
    facts->n_elections =
        metric_growth(metrics, METRIC_leader_elections_total, LABEL_timeout, MINUTE_S) +
        metric_growth(metrics, METRIC_leader_elections_total, LABEL_crash, MINUTE_S);
}

/* Without the reports and the history, which are costly and do not decide which
 * validators work. */
static void describe_node(const struct status *status, char replaced[REPLACED_BYTES],
                          struct facts *facts)
{
    uint64_t now_ms = clock_mono_ms();
    struct mempool_size size = mempool_size(status->mempool);

    *facts = (struct facts){
        .host = status->host,
        .is_consensus_up = true,
        .is_loading = status->driver->phase == NODE_LOADING,
        .n = status->roster->members->n,
        .self = status->roster->self,
        .role = status_role(status),
        .removed_height = epochs_removed_height(status->epochs),
        .elsewhere = find_elsewhere(status),
        .moved_to = find_moved_to(status),
        .moved_port = find_moved_port(status),
        .silence_ms = peers_silence_ms(status->peers),
        .idle_ms = peers_idle_ms(status->peers),
        .has_just_woken =
            peer_watch_awake_ms(&status->peers->watch, now_ms) < peers_idle_ms(status->peers),
        .is_advancing = peers_is_chain_growing(status->peers),
        .observing = status->driver->view.is_observing ? status_why_observing(status) : nullptr,
        .database = store_is_up(status->store) ? nullptr : store_detail(status->store),
        .lacks_journal = !store_has_journal(status->store),
        .other_recovery = recovery_disputed_epoch(status->epochs),
        .has_expired_recovery = recovery_has_expired(status->epochs),
        .is_paused = driver_is_paused(status->driver),
        .is_restored = status->epochs->is_restored,
        .is_left_out = recovery_has_left_out(status->epochs),
        .left_out_height = status->epochs->refused.height,
        .have_outcasts_quorum = outcasts_have_quorum(status->epochs),
        .has_rival = recovery_has_rival(status->epochs),
        .is_on_dead_branch = epochs_is_on_dead_branch(status->epochs),
        .last_replaced = status_last_replaced(status, replaced, REPLACED_BYTES),
        .height = status->driver->view.executed_height,
        .tip_height = peers_tip_height(status->peers),
        .state = state_intake_facts(status->sync->intake),
        .n_waiting = size.bundles,
        .waiting_ms = size.oldest_ms == 0 ? 0 : age(size.oldest_ms, now_ms),
        .lacking_ms = status->lacking_ms == 0 ? 0 : age(status->lacking_ms, now_ms),
        .committed_ms = age(status->driver->committed_ms, now_ms),
        .last_voters = status->last_voters,
        .stall_ms = status->driver->config.stall_timeout_ms,
        .chain_ahead_ms = status_ahead_ms(status),
        .clock_step_ms = steady_clock_step_ms(&status->driver->clock),
        .clock_wait_ms = steady_clock_wait_ms(&status->driver->clock),
    };

    for (uint32_t i = 0; i < facts->n; i++)
        describe_validator(status, i, now_ms, &facts->validators[i]);
    if (status->roster->self >= facts->n)
        describe_validator(status, status->roster->self, now_ms,
                           &facts->validators[status->roster->self]);
    facts->differing = state_book_differing(&status->states->book, &facts->differing_height);
    if (facts->is_loading) {
        facts->height = replica_height(status->replica);
        facts->stored_height = status->stored_height;
    }
    add_siblings(status, now_ms, facts);
    memcpy(facts->crashes, status->crashes, sizeof(facts->crashes));
}

/* The reasons that parts of consensus find themselves, with health_report. */
static void collect_reports(const struct status *status, struct health_reports *reports)
{
    reports->n = 0;
    storage_report(status, reports);
    if (status->env->is_conf_refused)
        (void)health_report(reports, HEALTH_settings_refused, nullptr, "%s", "");
    health_report_limits(reports, status->env->metrics);
}

void status_judge(const struct status *status, struct verdict *ret_verdict)
{
    char replaced[REPLACED_BYTES];
    struct health_reports reports;
    struct facts facts;

    describe_node(status, replaced, &facts);
    collect_reports(status, &reports);
    facts.own_reports = &reports;
    facts.n_connections = clients_count_admitted(status->clients);
    facts.connections_max = status->clients->connections_max;
    add_history(status, &facts);
    verdict_reach(&facts, ret_verdict);
}

void status_judge_work(const struct status *status, struct verdict *ret_verdict)
{
    char replaced[REPLACED_BYTES];
    struct facts facts;

    describe_node(status, replaced, &facts);
    verdict_reach(&facts, ret_verdict);
}

/* ---- /readyz ---- */

/* Can this node be relied on? Never a reason to restart it. */
void status_health(const struct status *status, struct health *health)
{
    uint64_t tip = peers_tip_height(status->peers);
    uint64_t height = status->driver->view.executed_height;
    struct verdict verdict;

    status_judge_work(status, &verdict);
    bool works = verdict.working & (UINT64_C(1) << status->roster->self);
    if (status->driver->phase == NODE_LOADING)
        health_add(health, "loaded", false, "replaying stored blocks: height %llu of %llu",
                   (unsigned long long)replica_height(status->replica),
                   (unsigned long long)status->stored_height);
    else
        health_add(health, "loaded", true, "replayed");
    health_add(health, "database", store_is_up(status->store), "%s", store_detail(status->store));
    health_add(health, "quorum", verdict.n_working >= verdict.quorum && verdict.quorum > 0,
               "%u of %u validators work, %u are needed", verdict.n_working,
               status->roster->members->n, quorum_size(status->roster->members->n));
    /* The cluster may decide through another validator, but a read here needs a quorum (READ 2). */
    const uint32_t n_heard = count_bits(peers_heard_set(status->peers));
    health_add(health, "peers", n_heard >= verdict.quorum || verdict.n_working < verdict.quorum,
               "hears %u of %u validators", n_heard, status->roster->members->n);
    health_add(health, "caught_up", !status_is_behind(status), "height %llu of %llu",
               (unsigned long long)height, (unsigned long long)tip);
    health_add(health, "signing", works, "%s",
               status->roster->self >= status->roster->members->n ? "it is no validator"
               : status->driver->view.is_observing                ? status_why_observing(status)
               : works ? "signs and stores"
                       : "does not vote: apm2 consensus status says why");
}
