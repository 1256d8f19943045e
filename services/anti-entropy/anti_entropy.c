/* The turns, the drain and the stop of the service. */
#include "services/anti-entropy/anti_entropy.h"

#include <stdlib.h>

#include "common/platform/service/storage_report.h"
#include "common/platform/os/log.h"

static void watch_database(struct anti_entropy *entropy)
{
    bool is_up = feed_store_is_up(entropy->store);

    metric_set(entropy->env->metrics, METRIC_pg_up, is_up);
    if (is_up == entropy->was_up)
        return;
    entropy->was_up = is_up;
    if (is_up && feed_store_is_loaded(entropy->store))
        LOG_INFO("database_up");
    else
        LOG_WARN("database_down", F_STR("detail", feed_store_detail(entropy->store)));
}

static void anti_entropy_turn(void *state, uint64_t now_ms)
{
    struct anti_entropy *entropy = state;

    if (membership_has_changed(&entropy->roster.members, now_ms))
        anti_entropy_follow(entropy);
    watch_database(entropy);
    heap_pool_turn(&entropy->heap_pool,
                   entropy->peers.counts.bytes_in + entropy->peers.counts.bytes_out, now_ms);
    conflict_tally_turn(&entropy->conflicts, now_ms);
    (void)bus_turn(entropy->peers.bus, now_ms);
    data_peers_watch_ports(&entropy->peers, now_ms);
    data_peers_watch_line(&entropy->peers, now_ms);
    registry_relay_turn(&entropy->relay, now_ms);
    if (!feed_store_is_loaded(entropy->store))
        return;
    observation_writer_turn(&entropy->writer);
    replicator_take(&entropy->replicator, &(struct exchange_input){.kind = EXCHANGE_TICK});
    block_fetcher_turn(&entropy->fetcher);
    range_turn(&entropy->ranges, now_ms);
    ledger_diff_turn(&entropy->diff, now_ms);
    ledger_copy_turn(&entropy->copy, now_ms);
    feed_audit_turn(&entropy->audit, now_ms);
    metric_set(entropy->env->metrics, METRIC_damage_wait,
               (double)feed_audit_wait_ms(&entropy->audit, now_ms) / 1000);
    worker_link_turn(&entropy->link, now_ms);
    shares_turn(&entropy->shares, now_ms);
}

static uint64_t anti_entropy_deadline_ms(void *state)
{
    const struct anti_entropy *entropy = state;
    uint64_t first =
        exchange_deadline_ms(&entropy->replicator.exchange, feed_store_is_up(entropy->store));

    if (!feed_store_is_loaded(entropy->store))
        return bus_deadline_ms(entropy->peers.bus);
    uint64_t others[] = {
        catch_up_deadline_ms(&entropy->fetcher.run), ledger_diff_deadline_ms(&entropy->diff),
        ledger_copy_deadline_ms(&entropy->copy),     registry_relay_deadline_ms(&entropy->relay),
        feed_audit_deadline_ms(&entropy->audit),     range_deadline_ms(&entropy->ranges),
        bus_deadline_ms(entropy->peers.bus),         inflow_deadline_ms(&entropy->peers.inflow)};
    for (size_t i = 0; i < N_ELEMENTS(others); i++)
        first = others[i] < first ? others[i] : first;
    return first;
}

static void anti_entropy_client(void *state, struct span from, struct span frame)
{
    local_api_take(&((struct anti_entropy *)state)->api, from, frame);
}

/* ---- the end ---- */

static bool has_written_all(const struct anti_entropy *entropy)
{
    return entropy->writer.n == 0 && entropy->writer.n_looking == 0 &&
           feed_store_is_idle(entropy->store);
}

/* What was accepted is written. Requests that still wait elsewhere are refused afterwards. */
static bool anti_entropy_drain(void *state)
{
    struct anti_entropy *entropy = state;

    if (!feed_store_is_loaded(entropy->store))
        return true;
    observation_writer_turn(&entropy->writer);
    return has_written_all(entropy);
}

static void anti_entropy_stop(void *state)
{
    struct anti_entropy *entropy = state;

    if (entropy->store != nullptr && has_written_all(entropy))
        relayed_refuse_all(&entropy->relayed);
    if (entropy->store != nullptr)
        loop_remove_socket(entropy->env->loop, bus_socket(entropy->peers.bus));
    block_fetcher_stop(&entropy->fetcher);
    registry_relay_stop(&entropy->relay);
    worker_link_stop(&entropy->link);
    if (worker_thread_stop(&entropy->worker))
        channel_destroy(&entropy->channel);
    conflict_tally_stop(&entropy->conflicts);
    relayed_release(&entropy->relayed);
    feed_store_destroy(&entropy->store);
    local_api_release(&entropy->api);
    bus_destroy(&entropy->peers.bus);
    port_watch_destroy(&entropy->peers.ports);
    zap_destroy(&entropy->peers.zap);
    observation_writer_release(&entropy->writer);
    sign_pair_wipe(&entropy->roster.feed_key);
    free(entropy->peers.frame);
    free(entropy->roster.ledgers);
    genesis_destroy(&entropy->roster.genesis);
}

static void anti_entropy_health(void *state, struct health *health)
{
    const struct anti_entropy *entropy = state;
    bool is_up = feed_store_is_up(entropy->store);

    health_add(health, "database", is_up, "%s", is_up ? "up" : feed_store_detail(entropy->store));
    health_add(health, "feeds", feed_store_is_loaded(entropy->store), "%u",
               entropy->replicator.exchange.feeds.n);
    /* They never fail, and show how far this service has followed consensus. */
    health_add(health, "epoch", true, "%llu",
               (unsigned long long)entropy->roster.members.members.set.epoch);
    health_add(health, "namespaces", true, "%u", entropy->roster.ledgers->n);
}

static void anti_entropy_report(void *state, struct health_reports *reports)
{
    const struct anti_entropy *entropy = state;

    report_database(reports, feed_store_finding(entropy->store));
    data_peers_report(&entropy->peers, reports);
}

const struct service anti_entropy_service = {
    .name = "apm2-anti-entropy",
    .purpose = "carries observations between nodes and helps its node catch up",
    .state_size = sizeof(struct anti_entropy),
    .sets = CONF_SET_ANTI_ENTROPY,
    .health_port = SETTING_anti_entropy_health_port,
    .queries = anti_entropy_queries,
    .start = anti_entropy_start,
    .turn = anti_entropy_turn,
    .deadline_ms = anti_entropy_deadline_ms,
    .drain = anti_entropy_drain,
    .stop = anti_entropy_stop,
    .health = anti_entropy_health,
    .report = anti_entropy_report,
    .client = anti_entropy_client,
};
