#include <stdio.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

/* "n1, n2"; "nobody". */
static void print_names(const char *label, const json_t *names)
{
    char text[512] = "nobody";

    if (json_array_size(names) > 0)
        names_text(names, text, sizeof(text));
    print_field(label, "%s", text);
}

static void print_block(const json_t *block)
{
    bool is_certified = json_flag(block, "certified");

    if (!json_is_object(block))
        return;
    print_field("block", "%llu, by %s at term %llu, seq %llu",
                (unsigned long long)json_u64(block, "height"), json_text(block, "author"),
                (unsigned long long)json_u64(block, "term"),
                (unsigned long long)json_u64(block, "seq"));
    print_names("voted", json_object_get(block, "voted"));
    print_names("not voted", json_object_get(block, "not_voted"));
    if (!is_certified)
        return;
    print_names("commit voted", json_object_get(block, "commit_voted"));
    print_names("not commit voted", json_object_get(block, "not_commit_voted"));
}

/* With so many waiting, the busiest key is named even if it is one of many. */
constexpr unsigned FLOOD_BUNDLES = 50;

static void print_pending(const json_t *why)
{
    const json_t *busiest = json_object_get(why, "busiest");
    uint64_t n = json_u64(why, "pending"), n_busiest = json_u64(busiest, "bundles");

    print_field("pending", "%llu bundle%s", (unsigned long long)n, n == 1 ? "" : "s");
    if (n_busiest < 2 || (n_busiest <= n / 2 && n < FLOOD_BUNDLES))
        return;
    print_field("most signed by", "%s: %llu bundles, %llu KiB", json_text(busiest, "actor"),
                (unsigned long long)n_busiest,
                (unsigned long long)json_u64(busiest, "bytes") / 1024);
    /* Without a quorum everybody's bundles pile up, and no revocation would be decided. */
    if (strcmp(json_text(why, "waiting_for"), "quorum") == 0)
        return;
    print_field(
        "if it floods",
        "find the key with `apm2 capability list`, and revoke its capability or the one above");
}

static void print_text(const struct invocation *invocation, const json_t *why)
{
    uint64_t since_ms = json_u64(why, "since_ms"), now_ms = clock_wall_ms();
    char age[32];

    (void)printf("%s\n", json_text(why, "summary"));
    if (json_text(why, "next")[0] != 0)
        (void)printf("-> %s\n", say_next(invocation, json_text(why, "next")).text);
    print_field("waiting for", "%s", json_text(why, "waiting_for"));
    if (since_ms > 0) {
        age_text(now_ms > since_ms ? now_ms - since_ms : 0, age);
        print_field("since", "%s", age);
    }
    print_field("height", "%llu", (unsigned long long)json_u64(why, "height"));
    if (json_is_string(json_object_get(why, "leader_id")))
        print_field("leader", "%s, term %llu", json_text(why, "leader_id"),
                    (unsigned long long)json_u64(why, "term"));
    if (json_is_string(json_object_get(why, "last_replaced"))) {
        age_text(json_u64(why, "last_replaced_ago_ms"), age);
        print_field("last replaced", "%s, %s", json_text(why, "last_replaced"), age);
    }
    print_pending(why);
    print_names("silent", json_object_get(why, "silent"));
    if (json_array_size(json_object_get(why, "timed_out")) > 0)
        print_names("want a new term", json_object_get(why, "timed_out"));
    print_block(json_object_get(why, "block"));
}

int cmd_consensus_why(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *why = nullptr;

    if (ask(&invocation->target, "why", nullptr, &why, &error) != APM_OK)
        return say_error(invocation, &error);
    if (say_is_json(invocation))
        output_json(why);
    else
        print_text(invocation, why);
    json_decref(why);
    return 0;
}
