#include <stdio.h>

#include "common/platform/os/clock.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/line/confirm.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

constexpr unsigned PAUSE_MS = 100;

typedef unsigned long long ull;

static void show(const json_t *progress)
{
    if (!tell_is_watched())
        return;
    if (json_u64(progress, "goal") > 0 && json_u64(progress, "height") > 0)
        tell_progress("%s: block %llu of %llu", json_text(progress, "step"),
                      (ull)json_u64(progress, "height"), (ull)json_u64(progress, "goal"));
    else
        tell_progress("%s", json_text(progress, "step"));
}

/* The node does the work, so interrupting this only ends the report. */
static enum apm_err await_result(const struct target *target, const json_t *pass,
                                 json_t **ret_answer, struct command_error *error)
{
    enum apm_err err;

    while ((err = ask(target, "prune", pass, ret_answer, error)) == APM_OK &&
           json_object_get(*ret_answer, "result") == nullptr) {
        show(json_object_get(*ret_answer, "progress"));
        json_decref(*ret_answer);
        *ret_answer = nullptr;
        clock_sleep_ms(PAUSE_MS);
    }
    if (tell_is_watched())
        tell_progress("%s", "");
    return err;
}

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

static void print_result(const struct invocation *invocation, const json_t *result)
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
        (void)printf("%s keeps the blocks %llu to %llu\n", invocation->target.node, floor + 1,
                     height);
    (void)printf("%s: ", floor > before ? "no more can go" : "nothing to prune");
    print_limit(result);
    if (json_flag(result, "is_disk_full"))
        (void)printf("the disk of the database is still full: lower that limit, or make room\n");
}

int cmd_ledger_prune(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct invocation chosen = *invocation;
    struct cluster_node node;
    struct conf *conf = nullptr;
    const bool is_compacting = has_option(invocation, OPTION_compact);
    json_t *args = json_pack("{s:b}", "compact", is_compacting), *pass = nullptr, *answer = nullptr;

    enum apm_err err = node_conf_open(&invocation->target, &node, &conf, &error);
    chosen.target.node = node.name;
    if (err == APM_OK && is_compacting)
        err = confirm(invocation,
                      "this writes the ledger's tables anew, which needs room for a copy of what "
                      "stays. The node may not vote meanwhile",
                      &error);
    if (err == APM_OK)
        err = ask(&chosen.target, "prune", args, &pass, &error);
    if (err == APM_OK)
        err = await_result(&chosen.target, pass, &answer, &error);
    if (err == APM_OK && say_is_json(invocation))
        output_json(json_object_get(answer, "result"));
    else if (err == APM_OK)
        print_result(&chosen, json_object_get(answer, "result"));
    json_decref(answer);
    json_decref(pass);
    json_decref(args);
    conf_destroy(&conf);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
