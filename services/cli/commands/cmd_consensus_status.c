#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/quantity.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_verdict.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

/* Enough of a digest to compare by eye; --json has all of it. */
constexpr int DIGEST_SHOWN = 16;

/* Each has a text, and a command to type next. */
static void print_remarks(const struct invocation *invocation, const json_t *status,
                          const char *name)
{
    const json_t *remark = nullptr;
    size_t i = 0;

    json_array_foreach(json_object_get(status, name), i, remark)
    {
        print_wrapped(i == 0 ? name : "", json_text(remark, "text"));
        print_field("", "-> %s", say_next(invocation, json_text(remark, "command")).text);
        if (json_text(remark, "runbook")[0] != 0)
            print_field("", "   runbook.md#%s", json_text(remark, "runbook"));
    }
}

static void print_verdict(const struct invocation *invocation, const json_t *status)
{
    print_health(invocation, "health", json_text(status, "health"));
    print_remarks(invocation, status, "reasons");
    print_remarks(invocation, status, "notices");
}

static void print_cluster(const struct target *target, const json_t *status)
{
    struct command_error ignored = {0};
    struct cluster *cluster = mem_new(1, sizeof(*cluster));

    /* It was opened a moment ago to ask the node. */
    if (cluster_open(target, cluster, &ignored) == APM_OK)
        print_field("cluster", "%s, chain %.*s", cluster->name, DIGEST_SHOWN,
                    json_text(status, "chain_id"));
    free(cluster);
}

/* Of a node that votes there is nothing to say. */
static const char *role_text(const char *role)
{
    if (strcmp(role, "candidate") == 0)
        return ", a candidate: it becomes a validator when it has caught up";
    if (strcmp(role, "removed") == 0)
        return ", no validator any more";
    return strcmp(role, "none") == 0 ? ", no validator yet" : "";
}

/* What has no quorum is critical: here it only was not judged. */
static bool is_judged(const json_t *status)
{
    return json_flag(status, "quorum_met") ||
           (strcmp(json_text(status, "health"), "critical") == 0 &&
            json_object_get(status, "state_fetch") == nullptr);
}

/* Once a newer version is known to somebody, who is awaited? */
static void print_rules(const json_t *status)
{
    unsigned long long next = json_u64(status, "rules_next");
    char names[ID_BYTES_MAX * 4];

    if (next == 0)
        return;
    names_text(json_object_get(status, "rules_next_unknown_to"), names, sizeof(names));
    print_field("rules", "%llu; %llu is known to all%s%s",
                (unsigned long long)json_u64(status, "rules_version"), next,
                names[0] != 0 ? " but " : "", names);
}

/* Of a node that has saved nothing yet there is nothing to say. */
static void print_saved(const json_t *saved)
{
    unsigned long long height = json_u64(saved, "saved_height");
    unsigned long long certified = json_u64(saved, "certified_height");

    if (certified > 0)
        print_field("saved state", "height %llu; certified at %llu", height, certified);
    else if (height > 0)
        print_field("saved state", "height %llu; none is certified", height);
    if (json_text(saved, "save_error")[0] != 0)
        print_field(height > 0 ? "" : "saved state", "the last attempt failed: %s",
                    json_text(saved, "save_error"));
}

static void print_verified(const json_t *verified)
{
    uint64_t whole_ms = json_u64(verified, "whole_ms"), now_ms = clock_wall_ms();
    unsigned long long height = json_u64(verified, "height");
    char age[32];

    age_text(now_ms > whole_ms ? now_ms - whole_ms : 1, age);
    if (json_u64(verified, "damaged_ms") != 0)
        print_field("ledger", "DAMAGED at height %llu, by the last verify-chain", height);
    else if (whole_ms != 0)
        print_field("ledger", "verified up to height %llu, %s", height, age);
}

/* Of a node that keeps everything there is nothing to say. */
static void print_history(const json_t *history)
{
    const unsigned long long floor = json_u64(history, "floor");
    const char *retention = json_text(history, "retention");

    if (floor > 0)
        print_field("history", "pruned up to block %llu%s; retention %s", floor,
                    json_flag(history, "is_archived") ? ", all archived" : "", retention);
    else if (retention[0] != 0 && strcasecmp(retention, "all") != 0)
        print_field("history", "nothing is pruned yet; retention %s", retention);
}

static void print_growth(const json_t *disk)
{
    unsigned long long days = json_u64(disk, "days_until_full");
    uint64_t rate = json_u64(disk, "growth_bytes_per_day");
    const struct duration_text span = duration_roughly(json_u64(disk, "measured_ms"));
    char end[64] = "";

    if (json_u64(disk, "measured_ms") == 0)
        return;
    if (days >= 2)
        (void)snprintf(end, sizeof(end), ": full in %llu days", days);
    else if (json_is_integer(json_object_get(disk, "days_until_full")))
        (void)snprintf(end, sizeof(end), ": full within 2 days");
    if (rate == 0)
        print_field("", "no growth in the last %s", span.text);
    else
        print_field("", "+%s a day over the last %s%s", size_text(rate).text, span.text, end);
}

static void print_disk(const json_t *disk)
{
    bool is_seen = json_is_integer(json_object_get(disk, "free_bytes"));

    if (!json_is_integer(json_object_get(disk, "database_bytes")))
        return;
    print_field("disk", "database %s, states %s, free %s",
                size_text(json_u64(disk, "database_bytes")).text,
                size_text(json_u64(disk, "states_bytes")).text,
                is_seen ? size_text(json_u64(disk, "free_bytes")).text : "unknown");
    print_growth(disk);
}

static void print_loading(const json_t *status)
{
    print_field("node_id", "%s", json_text(status, "node_id"));
    print_wrapped("not known yet", "the validators, the leader, the rules and the history");
    if (json_text(status, "database")[0] != 0)
        print_wrapped("database", json_text(status, "database"));
    print_verified(json_object_get(status, "verified"));
}

static void print_position(const json_t *status)
{
    print_field("node_id", "%s%s", json_text(status, "node_id"),
                role_text(json_text(status, "seat")));
    if (!is_judged(status))
        print_field("validators", "%llu; this node cannot tell whether they work",
                    (unsigned long long)json_u64(status, "validator_count"));
    else
        print_field("validators", "%llu of %llu work, quorum %llu: %s",
                    (unsigned long long)json_u64(status, "active_validators"),
                    (unsigned long long)json_u64(status, "validator_count"),
                    (unsigned long long)json_u64(status, "quorum_threshold"),
                    json_flag(status, "quorum_met") ? "met" : "NOT met");
    print_field("leader_id", "%s%s", json_text(status, "leader_id"),
                json_flag(status, "is_leader") ? ", this node" : "");
    print_field("epoch, term", "%llu, %llu", (unsigned long long)json_u64(status, "epoch"),
                (unsigned long long)json_u64(status, "term"));
    print_rules(status);
    print_field("height", "%llu, executed %llu", (unsigned long long)json_u64(status, "height"),
                (unsigned long long)json_u64(status, "executed_height"));
    print_history(json_object_get(status, "history"));
    if (json_object_get(status, "recovered_height") != nullptr)
        print_field("recovered", "by T0 at height %llu",
                    (unsigned long long)json_u64(status, "recovered_height"));
    print_field("last_committed_hash", "%.*s", DIGEST_SHOWN,
                json_text(status, "last_committed_hash"));
    print_field("state_root", "%.*s", DIGEST_SHOWN, json_text(status, "state_root"));
    print_saved(json_object_get(status, "saved_states"));
    print_verified(json_object_get(status, "verified"));
    uint64_t pending = json_u64(status, "pending");
    print_field("pending", "%llu bundle%s", (unsigned long long)pending, pending == 1 ? "" : "s");
    print_disk(json_object_get(status, "disk"));
}

/* ---- --verbose ---- */

static void age_since(const json_t *peer, const char *name, char out[32])
{
    uint64_t then_ms = json_u64(peer, name), now_ms = clock_wall_ms();

    if (then_ms == 0)
        (void)snprintf(out, 32, "-");
    else
        age_text(now_ms > then_ms ? now_ms - then_ms : 0, out);
}

static void ms_text(const json_t *value, const char *plus, char out[32])
{
    long long ms = json_integer_value(value);

    if (json_is_integer(value))
        (void)snprintf(out, 32, "%s%lld ms", ms > 0 ? plus : "", ms);
    else
        (void)snprintf(out, 32, "-");
}

/* "Rejoined" is what to look for after trouble: who was away? */
static void print_peers(const json_t *peers)
{
    static const char *const headers[] = {"PEER",   "WORKS", "HEARD", "REJOINED",
                                          "HEIGHT", "RTT",   "CLOCK"};
    const json_t *peer = nullptr;
    struct table table;
    size_t i = 0;

    table_init(&table, headers, N_ELEMENTS(headers));
    json_array_foreach(peers, i, peer)
    {
        char heard[32], rejoined[32], height[SCALAR_BYTES], rtt[32], clock[32];
        age_since(peer, "last_seen_ms", heard);
        age_since(peer, "rejoined_ms", rejoined);
        scalar_text(json_object_get(peer, "height"), height);
        ms_text(json_object_get(peer, "rtt_ms"), "", rtt);
        ms_text(json_object_get(peer, "clock_offset_ms"), "+", clock);
        table_add(&table,
                  (const char *[]){json_text(peer, "id"), json_flag(peer, "active") ? "yes" : "NO",
                                   heard, rejoined, height, rtt, clock});
    }
    (void)putchar('\n');
    table_print(&table);
}

static void print_rank(const json_t *status, const char *name)
{
    const json_t *rank = json_object_get(status, name);

    print_field(name, "%llu.%llu.%llu", (unsigned long long)json_u64(rank, "epoch"),
                (unsigned long long)json_u64(rank, "term"),
                (unsigned long long)json_u64(rank, "seq"));
}

static void print_more(const json_t *status)
{
    static const char *const names[] = {
        "timed_out_term", "checkpoint_height", "observing",       "admitted",       "catching_up",
        "mempool_bytes",  "commit_backlog",    "waiting_clients", "safety_counter", "signer_pid"};
    const char *trouble = json_text(status, "database");

    (void)putchar('\n');
    print_rank(status, "high_qc");
    print_rank(status, "committed_rank");
    for (size_t i = 0; i < N_ELEMENTS(names); i++) {
        char text[SCALAR_BYTES];
        scalar_text(json_object_get(status, names[i]), text);
        print_field(names[i], "%s", text);
    }
    print_wrapped("database", trouble[0] != 0 ? trouble : "ok");
    print_peers(json_object_get(status, "peers"));
}

/* False: the cluster has no node of that name. Without a name, only a host's one node is meant. */
static bool find_node(const struct target *target, const char *name, struct cluster_node *ret_node)
{
    struct cluster *cluster = mem_new(1, sizeof(*cluster));
    bool is_found = cluster_open(target, cluster, &(struct command_error){0}) == APM_OK;
    const uint32_t at = name != nullptr ? cluster_index_of(cluster, name) : 0;

    is_found = is_found && at < cluster->n && (name != nullptr || cluster->n == 1);
    if (is_found)
        *ret_node = cluster->nodes[at];
    free(cluster);
    return is_found;
}

/* The error stays, with what the node's other services know as its causes. */
static void add_causes(const struct target *target, struct command_error *error)
{
    struct cluster_node node;
    const json_t *reason = nullptr;
    size_t i = 0;

    if (error->err != APM_ERR_UNREACHABLE || error->causes != nullptr ||
        !find_node(target, target->node, &node))
        return;
    json_t *verdict = node_verdict_without_consensus(&node);
    json_array_foreach(json_object_get(verdict, "reasons"), i, reason)
    {
        if (strcmp(json_text(reason, "level"), "unknown") == 0)
            continue; /* the error says that */
        if (error->causes == nullptr)
            error->causes = json_array();
        json_array_append_new(error->causes,
                              json_sprintf("%s (runbook.md#%s) -> %s", json_text(reason, "text"),
                                           json_text(reason, "runbook"),
                                           json_text(reason, "command")));
    }
    json_decref(verdict);
}

int cmd_consensus_status(const struct invocation *invocation)
{
    struct command_error error = {0};
    bool is_verbose = has_option(invocation, OPTION_verbose);
    json_t *args = json_pack("{s:b}", "verbose", is_verbose);
    json_t *status = nullptr;
    struct cluster_node node;

    enum apm_err err = ask(&invocation->target, "status", args, &status, &error);
    json_decref(args);
    if (err != APM_OK) {
        add_causes(&invocation->target, &error);
        return say_error(invocation, &error);
    }
    if (json_array_size(json_object_get(status, "reasons")) > 0 &&
        find_node(&invocation->target, json_text(status, "node_id"), &node))
        node_verdict_complete(&node, status);
    if (say_is_json(invocation)) {
        output_json(status);
    } else {
        print_verdict(invocation, status);
        print_cluster(&invocation->target, status);
        if (json_flag(status, "loading"))
            print_loading(status);
        else
            print_position(status);
        if (is_verbose && !json_flag(status, "loading"))
            print_more(status);
    }
    bool is_healthy = strcmp(json_text(status, "health"), "healthy") == 0;
    json_decref(status);
    return is_healthy ? 0 : apm_err_exit(APM_ERR_UNHEALTHY);
}
