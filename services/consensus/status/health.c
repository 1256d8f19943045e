/* What this node knows of itself and the others, for common/pure/health, which judges it. */
#include "services/consensus/status/queries.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/disk_room.h"

#define MINUTE_S 60u
#define PATH_BYTES 1100u
/* A mean of fewer says nothing. */
#define TIMES_LEAST 10u

/* The exporter reports once a second. */
#define SIBLINGS_STALE_MS 10000u

/* ---- the other services of this node ---- */

static void copy(char *text, size_t capacity, const json_t *object, const char *name)
{
    const char *value = json_string_value(json_object_get(object, name));

    (void)snprintf(text, capacity, "%s", value != NULL ? value : "");
}

static uint64_t number(const json_t *object, const char *name)
{
    json_int_t value = json_integer_value(json_object_get(object, name));

    return value > 0 ? (uint64_t)value : 0;
}

/* {"services": [{"name", "up", "ready", "detail"}], "evidence", "conflicts"} */
enum apm_err query_siblings(void *state, struct span args, struct buf *ret_body)
{
    struct node *node = state;
    struct sibling_report *report = &node->siblings;
    json_t *body = admin_args(args), *row = NULL;
    size_t i = 0;

    *report = (struct sibling_report){.heard_ms = clock_mono_ms(),
                                      .n_evidence = number(body, "evidence"),
                                      .n_conflicts = number(body, "conflicts")};
    json_array_foreach(json_object_get(body, "services"), i, row)
    {
        if (report->n == SERVICES_MAX)
            break;
        struct sibling_state *service = &report->services[report->n++];
        copy(service->name, sizeof(service->name), row, "name");
        copy(service->detail, sizeof(service->detail), row, "detail");
        service->is_up = json_is_true(json_object_get(row, "up"));
        service->is_ready = json_is_true(json_object_get(row, "ready"));
    }
    json_decref(body);
    return admin_body(json_object(), ret_body);
}

/* An exporter that was never there is no trouble: not every node needs one. */
static void add_siblings(const struct node *node, uint64_t now_ms, struct facts *facts)
{
    const struct sibling_report *report = &node->siblings;

    if (report->heard_ms == 0)
        return;
    if (now_ms > report->heard_ms + SIBLINGS_STALE_MS) {
        facts->services[facts->n_services++] = (struct service_facts){.name = "metrics-exporter"};
        return;
    }
    facts->n_evidence = report->n_evidence;
    facts->n_conflicts = report->n_conflicts;
    for (uint32_t i = 0; i < report->n; i++) {
        const struct sibling_state *service = &report->services[i];
        facts->services[facts->n_services++] = (struct service_facts){.name = service->name,
                                                                      .is_up = service->is_up,
                                                                      .is_ready = service->is_ready,
                                                                      .detail = service->detail};
    }
}

/* ---- the validators ---- */

static uint64_t age(uint64_t then_ms, uint64_t now_ms)
{
    return then_ms == 0 ? AGE_NEVER : now_ms > then_ms ? now_ms - then_ms : 0;
}

static void describe_validator(const struct node *node, uint32_t i, uint64_t now_ms,
                               struct validator_facts *validator)
{
    const struct card *card = &node->members->cards[i];
    const struct watched_peer *peer = &node->watch.peers[i];
    bool is_self = i == node->self;

    *validator = (struct validator_facts){
        .id = card->id,
        .host = card->address,
        .port = card->services[CARD_CONSENSUS].port,
        .heard_age_ms = is_self ? 0 : age(node_seen_ms(node, i), now_ms),
        .work_age_ms = age(peer->worked_ms, now_ms),
        .vote_age_ms = age(peer->voted_ms, now_ms),
        .n_unvoted = peer->n_unvoted,
        .duty = is_self ? node_duty(node) : (enum duty)peer->duty,
        .hears = peer->hears,
        .is_ignored = (node->ignored.now >> i & 1) != 0,
        .is_double = !is_self && peer_watch_is_double(&node->watch, i, now_ms),
        .is_clock_known = peer->is_clock_known,
        .clock_ahead_ms = peer->clock_offset_ms,
    };
}

/* A record may be intact and yet older than what its peers hold of it: a restored machine. */
const char *node_why_observing(const struct node *node)
{
    bool was_found_at_start = node->start_reason != SAFETY_REASON_INTACT &&
                              node->start_reason != SAFETY_REASON_FILE_BEHIND &&
                              node->start_reason != SAFETY_REASON_FILE_TORN;

    return was_found_at_start ? safety_start_reason_text(node->start_reason)
                              : "peers hold newer signatures of it than its own records: was it "
                                "restored from a backup?";
}

const char *node_last_replaced(const struct node *node, char *text, size_t capacity)
{
    static const char *const why[REASON_END] = {
        [REASON_LEADER_SILENT] = "it was silent",
        [REASON_STALL] = "events waited too long",
        [REASON_AMPLIFIED] = "others had given it up",
        [REASON_OPERATOR] = "an operator asked for it",
        [REASON_LEADER_LEFT] = "it gave up itself",
        [REASON_LEADER_LIED] = "it sent what no correct validator sends",
        [REASON_BODY_LOST] = "it did not hand out what it had proposed",
        [REASON_BAD_TIME] = "its last block had become too old",
    };
    const char *reason = why[node->replaced.reason];

    const char *leader = node_name_of(node, node->replaced.leader);
    if (node->replaced.at_ms == 0 || leader[0] == 0) /* or it is no validator any more */
        return NULL;
    (void)snprintf(text, capacity, "%s%s%s", leader, reason == NULL ? "" : ", because ",
                   reason == NULL ? "" : reason);
    return text;
}

/* In the newest epoch that is proven here: it may be long after the one in force. */
static bool is_other_key_registered(const struct node *node)
{
    const struct members *list = &node->epochs.newest->list;
    const struct member self = member_of_card(&node->epochs.self);

    for (uint32_t i = 0; i < list->n; i++)
        if (hash_eq(&list->list[i].card, &self.card))
            return !key_eq(&list->list[i].key, &self.key);
    return false;
}

static bool is_let_in(const struct node *node)
{
    uint64_t now_ms = clock_mono_ms();

    for (uint32_t i = 0; i < node->members->n; i++)
        if (i != node->self && node_is_heard(node, i, now_ms))
            return true;
    return false;
}

/* Who comes back with its old name and a new key finds its old key in genesis, until it has caught
 * up. The others let it in, which they do with nobody who has a wrong key. */
enum seat node_seat(const struct node *node)
{
    bool is_removed = epochs_removed_height(node) != 0;

    if (node->self < node->members->n && !is_removed)
        return SEAT_VALIDATOR;
    if (is_other_key_registered(node) && (is_removed || !is_let_in(node)))
        return SEAT_OTHER_KEY;
    if (joining_is_candidate(node))
        return SEAT_CANDIDATE;
    return is_removed ? SEAT_REMOVED : SEAT_NONE;
}

/* A later card with this node's key was signed on another machine, or before a restore. */
static const char *find_elsewhere(const struct node *node)
{
    const struct card *held = &node->members->cards[node->self], *self = &node->epochs.self;

    return card_is_later(held, self) && !card_is_at(held, self) ? held->address : NULL;
}

static const char *find_moved_to(const struct node *node)
{
    const char *address = conf_str(node->env->conf, SETTING_address);

    return card_address_eq(address, node->epochs.self.address) ? NULL : address;
}

/* ---- the last minutes ---- */

/* Of the last minute. */
static double mean_s(const struct metrics *metrics, enum metric metric)
{
    struct metric_summary summary;

    metric_summarise(metrics, metric, MINUTE_S, &summary);
    return summary.count < TIMES_LEAST ? 0 : summary.sum / (double)summary.count;
}

static void add_history(const struct node *node, struct facts *facts)
{
    const struct metrics *metrics = node->env->metrics;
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

static uint64_t chain_ahead_ms(const struct node *node)
{
    uint64_t chain_ms = node->view.committed.time_ms, wall_ms = clock_wall_ms();

    return chain_ms > wall_ms ? chain_ms - wall_ms : 0;
}

/* The first directory that the node writes to on a full disk; false: there is room everywhere. */
static bool find_full_disk(const struct node *node, char *ret_dir, size_t capacity)
{
    struct disk_room room;
    const char *data_dir = conf_str(node->env->conf, SETTING_data_dir);

    (void)snprintf(ret_dir, capacity, "%s", conf_str(node->env->conf, SETTING_key_file));
    if (strrchr(ret_dir, '/') != NULL)
        *strrchr(ret_dir, '/') = 0;
    if (disk_room_of(ret_dir, &room) && disk_is_full(&room))
        return true;
    disk_of_database(data_dir, ret_dir, capacity);
    return disk_room_of(ret_dir, &room) && disk_is_full(&room);
}

void node_judge(const struct node *node, struct verdict *ret_verdict)
{
    char full_disk[PATH_BYTES], replaced[REPLACED_BYTES];
    uint64_t now_ms = clock_mono_ms();
    struct mempool_size size = mempool_size(node->mempool);
    struct facts facts = {
        .host = node->host,
        .is_consensus_up = true,
        .is_loading = node->phase == NODE_LOADING,
        .n = node->members->n,
        .self = node->self,
        .seat = node_seat(node),
        .removed_height = epochs_removed_height(node),
        .elsewhere = find_elsewhere(node),
        .moved_to = find_moved_to(node),
        .silence_ms = node_silence_ms(node),
        .idle_ms = node_idle_ms(node),
        .observing = node->view.is_observing ? node_why_observing(node) : NULL,
        .database = store_is_up(node->store) ? NULL : store_detail(node->store),
        .lacks_journal = !store_has_journal(node->store),
        .full_disk = find_full_disk(node, full_disk, sizeof(full_disk)) ? full_disk : NULL,
        .other_recovery = recovery_is_disputed(&node->epochs) ? node->epochs.other_recovery : 0,
        .has_rival = recovery_has_rival(node),
        .is_on_dead_branch = epochs_is_on_dead_branch(node),
        .last_replaced = node_last_replaced(node, replaced, sizeof(replaced)),
        .height = node->view.executed_height,
        .tip_height = node_tip_height(node),
        .n_waiting = size.bundles,
        .waiting_ms = size.oldest_ms == 0 ? 0 : age(size.oldest_ms, now_ms),
        .lacking_ms = node->lacking_ms == 0 ? 0 : age(node->lacking_ms, now_ms),
        .committed_ms = age(node->committed_ms, now_ms),
        .stall_ms = node->core_config.stall_timeout_ms,
        .chain_ahead_ms = chain_ahead_ms(node),
    };

    for (uint32_t i = 0; i < facts.n; i++)
        describe_validator(node, i, now_ms, &facts.validators[i]);
    if (node->self >= facts.n)
        describe_validator(node, node->self, now_ms, &facts.validators[node->self]);
    add_history(node, &facts);
    add_siblings(node, now_ms, &facts);
    verdict_reach(&facts, ret_verdict);
}

/* ---- /readyz ---- */

/* Can this node be relied on? Never a reason to restart it. */
void node_health(void *state, struct health *health)
{
    const struct node *node = state;
    uint64_t tip = node_tip_height(node);
    uint64_t height = node->view.executed_height;
    struct verdict verdict;

    node_judge(node, &verdict);
    bool works = verdict.working & (UINT64_C(1) << node->self);
    health_add(health, "loaded", node->phase != NODE_LOADING, "%s",
               node->phase == NODE_LOADING ? "replaying stored blocks" : "replayed");
    health_add(health, "database", store_is_up(node->store), "%s", store_detail(node->store));
    health_add(health, "quorum", verdict.n_working >= verdict.quorum && verdict.quorum > 0,
               "%u of %u validators work, %u are needed", verdict.n_working, node->members->n,
               quorum_size(node->members->n));
    health_add(health, "caught_up", tip <= height + CHAIN_WINDOW, "height %llu of %llu",
               (unsigned long long)height, (unsigned long long)tip);
    health_add(health, "signing", works, "%s",
               node->self >= node->members->n ? "it is no validator"
               : node->view.is_observing      ? node_why_observing(node)
               : works                        ? "signs and stores"
                                              : "has signed nothing for some seconds");
}
