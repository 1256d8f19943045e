#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/ledger/prune_now.h"
#include "services/cli/output/output_json.h"

typedef unsigned long long ull;

static void print_state_limit(const json_t *result)
{
    if (json_u64(result, "certified_height") == 0)
        (void)printf(
            "the node has no certified state yet, and could not start without the blocks\n");
    else
        (void)printf(
            "the newest certified state is that of block %llu, and a start needs the blocks "
            "above it\n",
            (ull)json_u64(result, "certified_height"));
    (void)printf(
        "next: wait for a newer state. One is saved after about %llu events or a tenth as many "
        "blocks,\nand a quorum certifies it; state_interval, set alike on all validators, "
        "changes that\n",
        (ull)json_u64(result, "state_interval"));
}

/* Why no more could go, and what to do about it. */
static void print_limit(const json_t *result)
{
    const char *limit = json_text(result, "limit");

    if (strcmp(limit, "certified_state") == 0)
        print_state_limit(result);
    else if (strcmp(limit, "ledger_min_blocks") == 0)
        (void)printf("the newest %llu blocks always stay, so that other nodes can catch up\n"
                     "next: wait for more blocks, or lower ledger_min_blocks\n",
                     (ull)json_u64(result, "min_blocks"));
    else if (strcmp(limit, "ledger_min_age") == 0)
        (void)printf("the blocks are too young: they stay until they are %llu s old\n"
                     "next: wait, or lower ledger_min_age\n",
                     (ull)json_u64(result, "min_age_ms") / 1000);
    else
        (void)printf("the ledger is within its ledger_retention of %s\n",
                     json_text(result, "retention"));
}

static void print_files(const struct invocation *invocation, const json_t *result)
{
    const uint64_t before = json_u64(result, "file_bytes_before"),
                   now = json_u64(result, "file_bytes");

    if (json_flag(result, "is_compacted"))
        (void)printf("the tables were compacted from %s to %s\n", size_text(before).text,
                     size_text(now).text);
    else if (json_u64(result, "freed_bytes") > 0)
        (void)printf("the tables take %s, and new blocks reuse the freed room; to return it to the "
                     "disk: %s\n",
                     size_text(now).text, say_next(invocation, "apm2 ledger prune --compact").text);
}

static void print_result(const struct invocation *invocation, const char *node,
                         const json_t *result)
{
    const ull before = json_u64(result, "floor_before"), floor = json_u64(result, "floor");
    const ull n_files = json_u64(result, "archive_files"), height = json_u64(result, "height");

    if (floor > before)
        (void)printf("pruned the blocks %llu to %llu, and freed %s\n", before + 1, floor,
                     size_text(json_u64(result, "freed_bytes")).text);
    if (n_files > 0)
        (void)printf("added %llu file%s to the archive\n", n_files, n_files == 1 ? "" : "s");
    print_files(invocation, result);
    if (height > floor)
        (void)printf("%s keeps the blocks %llu to %llu\n", node, floor + 1, height);
    (void)printf("%s: ", floor > before ? "no more can go" : "nothing to prune");
    print_limit(result);
    if (json_flag(result, "is_disk_full"))
        (void)printf("the disk of the database is still full: lower that limit, or make room\n");
}

int cmd_ledger_prune(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct cluster_node node;
    json_t *result = nullptr;

    if (prune_now(&invocation->target, has_option(invocation, OPTION_compact), &node, &result,
                  &error) != APM_OK)
        return say_error(invocation, &error);
    if (say_is_json(invocation))
        output_json(result);
    else
        print_result(invocation, node.name, result);
    json_decref(result);
    return 0;
}
