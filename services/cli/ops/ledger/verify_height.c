#include "services/cli/ops/ledger/verify_height.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/pure/cert/cert.h"
#include "common/pure/stream/stream_tally.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/ledger/ledger_advice.h"

constexpr unsigned ASK_MS = 2000;
/* Consensus stores a block a little after it has executed it. */
constexpr unsigned STORE_MS = 5000;
constexpr unsigned PAUSE_MS = 100;
/* A node fetches so many within seconds. */
constexpr unsigned NEAR_BLOCKS = 1000;

struct position {
    bool is_loading;
    uint64_t executed_height; /* without the blocks whose rows wait for a proof */
    bool knows_cluster;
    uint64_t cluster_height; /* the same, or what more than f other validators have committed */
};

static struct position position_of(const json_t *status)
{
    const json_t *peers = json_object_get(status, "peers");
    const uint64_t executed = json_u64(status, "executed_height");
    uint64_t heights[VALIDATORS_MAX];
    uint32_t n = 0;

    for (; n < json_array_size(peers) && n + 1 < VALIDATORS_MAX; n++)
        heights[n] = json_u64(json_array_get(peers, n), "height");
    const uint64_t theirs = n > 0 ? stream_rank(heights, n, faulty_max(n + 1) + 1) : 0;
    const uint64_t proven = executed - json_u64(status, "unproven_blocks");
    return (struct position){
        .is_loading = json_flag(status, "loading"),
        .executed_height = proven,
        .knows_cluster = !json_flag(status, "dead_branch") &&
                         (json_flag(status, "quorum_met") || theirs > executed + CHAIN_WINDOW),
        .cluster_height = theirs > executed ? theirs : proven,
    };
}

/* All zero: consensus does not answer. */
static struct position ask_consensus(const struct cluster_node *node)
{
    struct command_error ignored = {0};
    struct position position = {0};
    json_t *status = nullptr, *args = json_pack("{s:b}", "verbose", 1);
    const struct question question = {.verb = "status", .args = args, .timeout_ms = ASK_MS};

    if (ask_one(node, &question, &status, &ignored) == APM_OK)
        position = position_of(status);
    json_decref(status);
    json_decref(args);
    return position;
}

typedef enum apm_err height_query(struct ledger_scan *scan, uint64_t *ret_height,
                                  struct ledger_error *ret_error);

/* A scan sees one moment only. */
static enum apm_err read_height(const struct db_console_setup *database, height_query *query,
                                uint64_t *ret_height, struct command_error *error)
{
    struct ledger_scan *scan = nullptr;
    struct ledger_error why = {0};
    enum apm_err err = ledger_scan_open(database, &scan, &why);

    if (err == APM_OK)
        err = query(scan, ret_height, &why);
    ledger_scan_close(&scan);
    return ledger_advise(err, &why, error);
}

enum apm_err verify_height_await(const struct verify_height *plan, uint64_t *ret_height,
                                 struct command_error *ret_error)
{
    uint64_t height = 0, before = 0, moved_ms = clock_mono_ms();
    enum apm_err err;

    while ((err = read_height(plan->database, ledger_scan_tip_height, &height, ret_error)) ==
               APM_OK &&
           height < plan->wanted) {
        if (height > before || ask_consensus(plan->node).is_loading)
            moved_ms = clock_mono_ms();
        if (clock_mono_ms() > moved_ms + plan->patience_ms)
            break;
        before = height;
        if (tell_is_watched())
            tell_progress("the database has %llu of %llu blocks", (unsigned long long)height,
                          (unsigned long long)plan->wanted);
        clock_sleep_ms(PAUSE_MS);
    }
    tell_progress_end();
    if (err == APM_OK)
        *ret_height = height;
    return err;
}

enum apm_err verify_height_await_executed(const struct cluster_node *node,
                                          const struct db_console_setup *database,
                                          uint64_t *ret_executed, struct command_error *ret_error)
{
    const struct verify_height plan = {node, database, ask_consensus(node).executed_height,
                                       STORE_MS};
    struct command_error error = {0};
    uint64_t height = 0;

    if (verify_height_await(&plan, &height, &error) != APM_ERR_TIMED_OUT) {
        *ret_executed = plan.wanted;
        return APM_OK;
    }
    *ret_error = error;
    return APM_ERR_TIMED_OUT;
}

uint64_t verify_height_await_cluster(const struct cluster_node *node,
                                     const struct db_console_setup *database)
{
    const struct position position = ask_consensus(node);
    const struct verify_height plan = {node, database, position.cluster_height, STORE_MS};
    struct command_error ignored = {0};

    if (!position.knows_cluster)
        return UINT64_MAX;
    const bool is_near = position.cluster_height <= position.executed_height + NEAR_BLOCKS;
    return !is_near || verify_height_await(&plan, &(uint64_t){0}, &ignored) == APM_OK
               ? position.cluster_height
               : UINT64_MAX;
}

enum apm_err verify_height(const struct cluster_node *node, const struct db_console_setup *database,
                           struct verify_finding *ret_finding, uint64_t *ret_height,
                           struct command_error *ret_error)
{
    const struct verify_height plan = {node, database, ask_consensus(node).executed_height,
                                       STORE_MS};
    uint64_t height = 0;
    enum apm_err err = verify_height_await(&plan, &height, ret_error);

    *ret_height = plan.wanted;
    /* A block that was stored meanwhile stands above those that were lost. */
    if (err == APM_OK && height >= plan.wanted && plan.wanted > 0)
        err = read_height(database, ledger_scan_whole_height, &height, ret_error);
    if (err != APM_OK || height >= plan.wanted)
        return err;
    *ret_finding = (struct verify_finding){.table = "committed", .height = height + 1};
    (void)snprintf(ret_finding->text, sizeof(ret_finding->text),
                   "the block is missing, although consensus has executed %llu blocks",
                   (unsigned long long)plan.wanted);
    return APM_ERR_CORRUPT;
}
