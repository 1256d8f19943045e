/* Start and turns of the monitor, and the counts from its tables. */
#include "services/byzantine-monitor/monitor.h"

#include <sodium.h>

#include "common/platform/service/storage_report.h"
#include "common/platform/os/log.h"

/* Consensus stores an epoch's proof a moment after it has named the validators. */
constexpr unsigned LINEAGE_RETRY_MS = 500;

static void on_epoch(void *context, struct span proof)
{
    struct monitor *monitor = context;

    if (lineage_add(&monitor->lineage, proof))
        exchange_reconsider(monitor);
}

static void follow_epochs(struct monitor *monitor, uint64_t now_ms)
{
    uint64_t known = lineage_newest(&monitor->lineage);

    if (membership_has_changed(&monitor->members, now_ms)) {
        membership_follow(monitor->env->run_dir, monitor->genesis, &monitor->members);
        LOG_INFO("validators_changed", F_U64("epoch", monitor->members.members.set.epoch));
        exchange_reconsider(monitor);
    }
    bool is_behind = monitor->lineage_ms == 0 || known < monitor->members.members.set.epoch;
    if (is_behind && monitor->is_loaded && now_ms >= monitor->lineage_ms) {
        monitor->lineage_ms = now_ms + LINEAGE_RETRY_MS;
        store_read_epochs(monitor->store, known);
    }
}

static void on_up(void *context, uint64_t source, uint64_t number, uint64_t cursor)
{
    struct monitor *monitor = context;

    monitor->source = source;
    monitor->number = number;
    monitor->cursor = cursor;
    monitor->is_loaded = true;
}

/* The counts come from the table, so that a restart does not change them. */
static void on_counted(void *context, const struct store_counts *counts)
{
    static const enum metric_label labels[STORE_KINDS] = {
        [EVIDENCE_EQUIVOCATION] = LABEL_equivocation,
        [EVIDENCE_INVALID_SIGNATURE] = LABEL_invalid_signature,
        [EVIDENCE_QUORUM_FORGERY] = LABEL_quorum_forgery,
        [EVIDENCE_REPLAY] = LABEL_replay,
    };
    struct monitor *monitor = context;

    monitor->counts = *counts;
    for (size_t kind = EVIDENCE_EQUIVOCATION; kind < STORE_KINDS; kind++) {
        metric_count_to(monitor->env->metrics, METRIC_evidence_total, labels[kind],
                        counts->kept[kind]);
        metric_set_for(monitor->env->metrics, METRIC_evidence_unacknowledged, labels[kind],
                       (double)counts->unacknowledged[kind]);
    }
}

static void on_failed(void *context, enum apm_err err, const char *detail)
{
    struct monitor *monitor = context;

    LOG_ERROR("database", F_ERR(err), F_STR("detail", detail));
    service_fail(monitor->env, err);
}

enum apm_err monitor_start(void *state, struct service_env *env)
{
    struct monitor *monitor = state;
    struct error_detail detail = {""};

    monitor->env = env;
    enum apm_err err =
        genesis_read(conf_str(env->conf, SETTING_genesis), &monitor->genesis, &detail);
    if (err != APM_OK) {
        LOG_ERROR("start_failed", F_STR("error", apm_err_name(err)), F_STR("detail", detail.text));
        return err;
    }
    membership_follow(env->run_dir, monitor->genesis, &monitor->members);
    lineage_init(&monitor->lineage, monitor->genesis);
    struct store_config config = {.conninfo = conf_str(env->conf, SETTING_database),
                                  .node = env->node};
    randombytes_buf(&config.seed, sizeof(config.seed));
    const struct store_events events = {monitor, on_up, on_counted, on_failed, on_epoch};
    monitor->store = store_new(&config, &events, env->loop);
    return exchange_start(monitor);
}

void monitor_stop(void *state)
{
    struct monitor *monitor = state;

    exchange_stop(monitor);
    store_destroy(&monitor->store);
    lineage_release(&monitor->lineage);
    genesis_destroy(&monitor->genesis);
}

void monitor_turn(void *state, uint64_t now_ms)
{
    struct monitor *monitor = state;

    follow_epochs(monitor, now_ms);
    metric_set(monitor->env->metrics, METRIC_pg_up, store_is_up(monitor->store));
    exchange_turn(monitor, now_ms);
}

uint64_t monitor_deadline_ms(void *state)
{
    return exchange_deadline_ms(state);
}

void monitor_report(void *state, struct health_reports *reports)
{
    const struct monitor *monitor = state;

    report_database(reports, store_finding(monitor->store));
}

void monitor_health(void *state, struct health *health)
{
    const struct monitor *monitor = state;
    bool is_up = store_is_up(monitor->store) && monitor->is_loaded;

    health_add(health, "database", is_up, "%s", is_up ? "up" : store_detail(monitor->store));
    /* It never fails, and shows the newest epoch whose evidence this service can judge. */
    health_add(health, "epoch", true, "%llu",
               (unsigned long long)min_u64(monitor->members.members.set.epoch,
                                           lineage_newest(&monitor->lineage)));
}
