/* The gauges of the node's state, and its status line. */
#include "services/consensus/status/status.h"

#include <math.h>

#include "common/platform/os/beat.h"
#include "common/platform/os/clock.h"
#include "common/platform/signature/sig_check.h"

constexpr unsigned GAUGES_PERIOD_MS = 1000;
constexpr unsigned SPACES_PERIOD_MS = 30000;

/* What `systemctl status` and `service list` show. If it is not ready, they show why
 * (service_health_say). */
static void show_status(const struct status *status, const struct verdict *verdict)
{
    bool works = status->roster->self >= status->roster->members->n ||
                 (verdict->working >> status->roster->self & 1) != 0;
    char text[160];

    if (!works || verdict->n_working < verdict->quorum || !store_is_up(status->store))
        return;
    (void)snprintf(text, sizeof(text), "height %llu; term %llu; leader %s",
                   (unsigned long long)status->driver->view.committed.height,
                   (unsigned long long)status->driver->view.term.term,
                   roster_name_of(status->roster, status->driver->view.leader));
    service_status(text);
}

/* As the state stands: a gauge is no reason to execute a block to its end. */
static void set_table_gauges(struct status *status)
{
    struct metrics *metrics = status->env->metrics;
    struct authority_counts counts = authority_count(replica_authority_now(status->replica));

    metric_set_for(metrics, METRIC_table_entries, LABEL_leases, counts.leases);
    metric_set_for(metrics, METRIC_table_entries, LABEL_capabilities, counts.capabilities);
    metric_set_for(metrics, METRIC_table_entries, LABEL_actors, counts.actor_places);
    metric_set_for(metrics, METRIC_table_entries, LABEL_waiters, counts.waiters);
    metric_set_for(metrics, METRIC_table_entries_max, LABEL_waiters, counts.waiters_max);
    metric_set_for(metrics, METRIC_table_entries_max, LABEL_leases, counts.limits.leases);
    metric_set_for(metrics, METRIC_table_entries_max, LABEL_capabilities,
                   counts.limits.capabilities);
    metric_set_for(metrics, METRIC_table_entries_max, LABEL_actors, counts.limits.actors);
    metric_set_for(metrics, METRIC_table_entries, LABEL_objects, counts.objects);
    metric_set_for(metrics, METRIC_table_entries, LABEL_object_cells, counts.object_cells);
    metric_set_for(metrics, METRIC_table_entries_max, LABEL_objects, counts.limits.objects);
    metric_set_for(metrics, METRIC_table_entries_max, LABEL_object_cells,
                   counts.limits.object_cells);
}

static void set_fill_gauges(struct status *status)
{
#define LABEL(name, fallback, highest, what) LABEL_##name,
    static const enum metric_label labels[LIMITS] = {RAISABLE_LIMITS(LABEL)};
#undef LABEL

    for (enum limit limit = 0; limit < LIMITS; limit++) {
        const struct fill fill = authority_fill(replica_authority_now(status->replica), limit);
        metric_set_for(status->env->metrics, METRIC_fill_ratio, labels[limit], fill_ratio(&fill));
    }
}

/* This walks all types and names, so it is done only once in a while. */
static void set_space_gauge(struct status *status, uint64_t now_ms)
{
    const struct authority *authority = replica_authority_now(status->replica);
    struct fill fills[SPACE_ROOMS];
    double fullest = 0;
    uint32_t n = 0;

    if (now_ms / SPACES_PERIOD_MS == status->gauges_ms / SPACES_PERIOD_MS)
        return;
    for (; authority_space_fills(authority, n, fills); n++)
        for (enum space_room room = 0; room < SPACE_ROOMS; room++)
            fullest = fmax(fullest, fill_ratio(&fills[room]));
    metric_set(status->env->metrics, METRIC_space_fill, fmax(fullest, (double)n / NAMESPACES_MAX));
}

static void set_signature_gauges(struct metrics *metrics)
{
    const struct sig_check_counts counts = sig_check_count();

    metric_count_to(metrics, METRIC_signature_checks_total, LABEL_with_table, counts.with_table);
    metric_count_to(metrics, METRIC_signature_checks_total, LABEL_without_table,
                    counts.without_table);
    metric_count_to(metrics, METRIC_checks_overruled_total, LABEL_none, counts.overruled);
    metric_set(metrics, METRIC_key_tables, counts.tables);
}

static void set_gauges(struct status *status, uint64_t now_ms)
{
    struct metrics *metrics = status->env->metrics;
    struct mempool_size size = mempool_size(status->mempool);
    struct verdict verdict;

    status_judge_work(status, &verdict);
    metric_set(metrics, METRIC_validators_active, verdict.n_working);
    metric_set(metrics, METRIC_round_current, (double)status->driver->view.term.term);
    metric_set(metrics, METRIC_epoch_current, (double)status->driver->view.term.epoch);
    metric_set(metrics, METRIC_height, (double)status->driver->view.committed.height);
    metric_set(metrics, METRIC_executed_height, (double)status->driver->view.executed_height);
    metric_set(metrics, METRIC_is_leader, status->driver->view.is_leader);
    metric_set(metrics, METRIC_mempool_bundles, size.bundles);
    metric_set(metrics, METRIC_mempool_bytes, (double)size.bytes);
    metric_set(metrics, METRIC_pending_transactions, size.bundles);
    metric_set(metrics, METRIC_client_connections, clients_count_admitted(status->clients));
    metric_set(metrics, METRIC_client_connections_max, status->clients->connections_max);
    metric_set(metrics, METRIC_pg_up, store_is_up(status->store));
    metric_set(metrics, METRIC_clock_step,
               (double)steady_clock_step_ms(&status->driver->clock) / 1e3);
    metric_set(metrics, METRIC_block_time_ahead, (double)status_ahead_ms(status) / 1e3);
    set_table_gauges(status);
    set_fill_gauges(status);
    set_space_gauge(status, now_ms);
    set_signature_gauges(metrics);
    saved_set_gauges(status);
    verified_set_gauges(status);
    show_status(status, &verdict);
    status->gauges_ms = now_ms;
}

static uint64_t next_gauges_ms(const struct status *status)
{
    return beat_next_ms(status->env->node, status->gauges_ms, GAUGES_PERIOD_MS);
}

/* Gauges may lag, but not for ever: a change is published even if nothing else happens. */
bool gauges_turn(struct status *status, uint64_t now_ms)
{
    status->are_gauges_stale = now_ms < next_gauges_ms(status);
    if (!status->are_gauges_stale)
        set_gauges(status, now_ms);
    return !status->are_gauges_stale;
}

uint64_t gauges_deadline(const struct status *status)
{
    return status->are_gauges_stale ? next_gauges_ms(status) : CLOCK_NEVER;
}

void gauges_name_validators(struct status *status)
{
    const char *names[VALIDATORS_MAX];

    for (uint32_t i = 0; i < status->roster->members->n; i++)
        names[i] = status->roster->members->cards[i].id;
    metrics_name_series(status->env->metrics, names, status->roster->members->n);
    metric_set(status->env->metrics, METRIC_quorum_size, quorum_size(status->roster->members->n));
}
