/* Each gateway has to become ready. One with a small mirror is outgrown and recovers, and one with
 * enough memory is restarted and then cut off. */
#include "tests/whole/etcd/trials.h"

#include <signal.h>

#include "tests/whole/etcd/kv.h"
#include "tests/whole/etcd/requests.h"
#include "tests/whole/net/net.h"

#define PATIENCE_US (90 * SECOND)
#define HISTORY_US (300 * SECOND)
/* All rules allow such values, and deletes of so many keys. */
#define VALUE_BYTES (24 * KIB)
constexpr unsigned DELETES_MAX = 16;

static struct worker tester = {.user = &run.admin, .number = 99};

static bool is_ready(struct etcd_client *client);

/* A liar beside a node that takes no more clients is one fault too many. If the other two have
 * pruned differently, neither old records nor their absence can be confirmed, and a starting
 * gateway tries for as long as the manual says. */
static uint64_t history_patience_us(void)
{
    bool has_liar = false;

    for (uint32_t i = 0; i < run.n_sites; i++)
        has_liar |= run.sites[i].has_lied;
    return has_liar && run.has_small_limits && run.prunes ? HISTORY_US : 0;
}

static void await(struct etcd_client *client, bool (*holds)(struct etcd_client *client),
                  const char *what)
{
    const uint64_t patience_us = PATIENCE_US + (holds == is_ready ? history_patience_us() : 0);

    for (const uint64_t began_us = true_us; !holds(client);
         job_sleep(10 * MS + (true_us - began_us) / 8))
        if (true_us > began_us + patience_us)
            violation("progress", "%s does not %s", gateways[client->gateway].host->name, what);
}

/* Repeats the request until it is decided. nullptr: the model allows its refusal. */
static const void *insist(struct etcd_client *client, const void *request)
{
    for (uint32_t n = 0; n < 3; n++) {
        const struct etcd_call call = kv_start(client, request);
        const void *response = kv_finish(&call);
        if (response != nullptr || !call_is_undecided(&call))
            return response;
        job_sleep(5 * SECOND);
    }
    violation("progress", "%s keeps failing: %s", message_text(request).text, tester.detail.text);
}

static bool is_ready(struct etcd_client *client)
{
    const struct etcd_call call =
        call_start(client, "/grpc.health.v1.Health/Check", NEW_MESSAGE(health_request));
    const Etcd__HealthResponse *response = call_await(&call, TYPE_OF(health_response));

    return response != nullptr && response->status == ETCD__HEALTH_RESPONSE__STATUS__SERVING;
}

/* ---- an outgrown mirror ---- */

static const Etcd__AlarmResponse *ask_for_alarms(struct etcd_client *client)
{
    const struct etcd_call call =
        call_start(client, "/etcdserverpb.Maintenance/Alarm", NEW_MESSAGE(alarm_request));

    return call_await(&call, TYPE_OF(alarm_response));
}

static bool has_alarm(struct etcd_client *client)
{
    const Etcd__AlarmResponse *response = ask_for_alarms(client);

    return response != nullptr && response->n_alarms == 1 &&
           response->alarms[0]->alarm == ETCD__ALARM_TYPE__NOSPACE;
}

static bool has_no_alarm(struct etcd_client *client)
{
    const Etcd__AlarmResponse *response = ask_for_alarms(client);

    return response != nullptr && response->n_alarms == 0;
}

static void delete_all_keys(struct etcd_client *client)
{
    for (const struct keys *keys;
         (keys = &keyspace_at(client->space, present_revision())->keys)->n_kvs > 0;) {
        Etcd__DeleteRequest *removal = delete_of(keys->kvs[0]->key);
        removal->range_end =
            keys->n_kvs > DELETES_MAX ? keys->kvs[DELETES_MAX]->key : bytes_of("n");
        (void)insist(client, removal);
    }
}

static bool reads_old_revision(struct etcd_client *client)
{
    Etcd__RangeRequest *range = draw_range(client);

    range->revision = present_revision();
    (void)insist(client, put_of("k/a", 0));
    return insist(client, range) != nullptr;
}

static void outgrow(struct etcd_client *client, uint32_t n_bytes)
{
    struct etcd_client *other = client_new(&tester, &gateway_callers[OTHER_CALLER]);
    Etcd__CompactionRequest *compaction = NEW_MESSAGE(compaction_request);

    trace_count("etcd trial", "an outgrown mirror");
    for (uint32_t i = 0; i <= n_bytes / VALUE_BYTES; i++)
        (void)insist(client, put_of(phrase("m/%03u", i).text, VALUE_BYTES));
    await(client, has_alarm, "raise an alarm for its outgrown mirror");
    compaction->revision = present_revision();
    (void)insist(client, compaction);
    for (uint32_t n = 0; n < 4; n++)
        (void)insist(client, draw_request(client));
    delete_all_keys(other);
    delete_all_keys(client);
    await(client, has_no_alarm, "end its alarm after the keys are deleted");
    await(client, reads_old_revision, "get its mirror back");
}

/* ---- an outage ---- */

static void cut_off(const struct host *host, uint64_t until_us)
{
    for (uint32_t i = 0; i < HOSTS_MAX; i++)
        if (i != host->index)
            net_paths[host->index][i].cut_until_us = net_paths[i][host->index].cut_until_us =
                until_us;
}

static bool says_no_leader(struct etcd_client *client)
{
    const struct etcd_call call = kv_start(client, draw_range(client));

    return kv_finish(&call) == nullptr && call_got(&call, ERROR_NO_LEADER);
}

/* Whatever the gateway serves in the outage, it had when it called itself ready. */
static void restart_into_outage(struct etcd_client *client, const struct gateway *gateway)
{
    trace_count("etcd trial", "an outage");
    process_signal(gateway->process, SIGKILL);
    await(client, is_ready, "become ready again");
    run.keeps_quorum = false;
    cut_off(gateway->host, true_us + 4 * PATIENCE_US);
    client->demands_leader_one_in = 1;
    await(client, says_no_leader, "notice an outage");
    client->demands_leader_one_in = 0;
    for (uint32_t n = 0; n < 8; n++) {
        Etcd__RangeRequest *range = draw_range(client);
        range->serializable = true;
        range->revision = n > 0 ? draw_revision(client) : 0;
        (void)insist(client, range);
    }
    cut_off(gateway->host, 0);
}

void try_gateways(void)
{
    struct etcd_client *client = client_new(&tester, &gateway_callers[MAIN_CALLER]);
    const bool has_outage = run_has("last outage", 3);

    client->is_pinned = true;
    for (client->gateway = 0; client->gateway < GATEWAYS; client->gateway++)
        await(client, is_ready, "become ready");
    client->gateway = draw(0, GATEWAYS - 1);
    const struct gateway *gateway = &gateways[client->gateway];
    const uint32_t n_bytes = gateway_mirror_bytes(gateway);
    if (n_bytes != 0 && n_bytes != AMPLE_MIRROR)
        outgrow(client, n_bytes);
    else
        await(client, has_no_alarm, "end its alarm");
    if (n_bytes == AMPLE_MIRROR && has_outage)
        restart_into_outage(client, gateway);
}
