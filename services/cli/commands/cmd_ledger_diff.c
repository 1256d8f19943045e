#include <stdio.h>
#include <stdlib.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/ledger/ledger_diff.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

typedef unsigned long long ull;

static void print_side(const json_t *side)
{
    const json_t *record = json_object_get(side, "record");
    char *payload = json_dumps(json_object_get(record, "payload"), JSON_COMPACT | JSON_ENCODE_ANY);

    if (record == nullptr || json_is_null(record))
        print_field(json_text(side, "node"), "no record that it can show");
    else
        print_field(json_text(side, "node"), "%s, %s: %s", json_text(record, "type"),
                    json_text(record, "outcome"), payload != nullptr ? payload : "");
    free(payload);
}

/* Who is wrong, and what to type next. */
static void print_fault(const struct invocation *invocation, const json_t *side)
{
    const char *node = json_text(side, "node"), *fault = json_text(side, "fault");
    char command[192];

    if (fault[0] == 0)
        return;
    advice_write(command, sizeof(command), "apm2 --node %s ledger verify-chain", node);
    (void)printf("%s is wrong: %s\nnext, on its host: %s\n", node, fault,
                 say_next(invocation, command).text);
}

static void print_difference(const struct invocation *invocation, const json_t *body)
{
    const json_t *own = json_object_get(body, "own"), *peer = json_object_get(body, "peer");

    if (json_is_false(json_object_get(body, "is_placed"))) {
        (void)printf("DIFFERENT in %s at height %llu or below: the place is among pruned blocks\n",
                     json_text(body, "namespace"), (ull)json_u64(body, "first_height"));
    } else {
        (void)printf("DIFFERENT from record %llu of %s on, at height %llu\n",
                     (ull)json_u64(body, "first_seq"), json_text(body, "namespace"),
                     (ull)json_u64(body, "first_height"));
        print_side(own);
        print_side(peer);
    }
    print_fault(invocation, own);
    print_fault(invocation, peer);
    if (json_flag(body, "is_forked"))
        (void)printf("A quorum signed both ledgers: more than f validators misbehaved.\nnext: %s\n",
                     say_next(invocation, "apm2 consensus byzantine-evidence list").text);
    else if (json_text(own, "fault")[0] == 0 && json_text(peer, "fault")[0] == 0)
        (void)printf("No later block confirms either of them yet: try again after the next event, "
                     "or check both\nwith apm2 ledger verify-chain.\n");
}

static void print_agreement(const json_t *body)
{
    const json_t *own = json_object_get(body, "own"), *peer = json_object_get(body, "peer");
    uint64_t ours = json_u64(own, "height"), theirs = json_u64(peer, "height");

    (void)printf("equal: %s and %s have the same %llu records of %s up to height %llu\n",
                 json_text(own, "node"), json_text(peer, "node"), (ull)json_u64(own, "records"),
                 json_text(body, "namespace"), (ull)json_u64(body, "height"));
    if (ours != theirs)
        (void)printf("%s is %s by %llu blocks, at height %llu\n", json_text(peer, "node"),
                     json_text(body, "result"),
                     (ull)(ours > theirs ? ours - theirs : theirs - ours), (ull)theirs);
}

static void print_damage(const struct invocation *invocation, const json_t *body)
{
    const json_t *own = json_object_get(body, "own");

    (void)printf("DAMAGED: %s and %s had the same ledger up to height %llu\n",
                 json_text(own, "node"), json_text(json_object_get(body, "peer"), "node"),
                 (ull)json_u64(body, "height"));
    print_fault(invocation, own);
}

static void print_extent(const struct invocation *invocation, const json_t *body)
{
    const char *node = json_text(json_object_get(body, "own"), "node");

    if (!json_flag(body, "consensus"))
        (void)printf(
            "The consensus of %s does not answer: this is what it stored before.\nnext: %s\n", node,
            say_next(invocation, "apm2 doctor").text);
    (void)printf(
        "Only the newest hashes were compared: apm2 ledger verify-chain reads everything.\n");
}

static int report(const struct invocation *invocation, const json_t *body)
{
    const char *result = json_text(body, "result");
    bool is_foreign = strcmp(result, "incompatible") == 0;
    bool is_damaged = strcmp(result, "damaged") == 0;
    bool is_different = is_foreign || strcmp(result, "different") == 0;
    if (say_is_json(invocation))
        output_json(body);
    else if (is_foreign)
        print_fault(invocation, json_object_get(body, "peer"));
    else if (is_different)
        print_difference(invocation, body);
    else if (is_damaged)
        print_damage(invocation, body);
    else
        print_agreement(body);
    if (!say_is_json(invocation) && !is_different && !is_damaged)
        print_extent(invocation, body);
    return is_different || is_damaged ? 1 : 0;
}

int cmd_ledger_diff(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *body = nullptr;

    if (ledger_diff(&invocation->target, invocation->option[OPTION_peer], &body, &error) != APM_OK)
        return say_error(invocation, &error);
    const int code = report(invocation, body);
    json_decref(body);
    return code;
}
