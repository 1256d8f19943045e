#include <stdio.h>

#include "common/pure/base/quantity.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

/* For each node, unless --timeout says otherwise. */
constexpr unsigned ASK_MS = 2000;

/* In the order of a block's way (status/trace.h). */
static const char *const stages[] = {"proposed", "whole",     "voted",   "certified",
                                     "promised", "committed", "executed"};
static const char *const headers[] = {"NODE",      "PROPOSED", "WHOLE",     "VOTED",
                                      "CERTIFIED", "PROMISED", "COMMITTED", "EXECUTED"};

static uint64_t stage_us(const json_t *answer, size_t stage)
{
    return json_u64(json_object_get(answer, "stages_us"), stages[stage]);
}

/* A node that fetched it, or read it at its start, knows only the last stages. */
static uint64_t began_us(const json_t *answer)
{
    for (size_t i = 0; i < N_ELEMENTS(stages); i++)
        if (stage_us(answer, i) != 0)
            return stage_us(answer, i);
    return 0;
}

/* Where the block appeared first. */
static const json_t *first_of(const json_t *answers)
{
    const json_t *first = nullptr;
    size_t i = 0;
    json_t *answer = nullptr;

    json_array_foreach((json_t *)(uintptr_t)answers, i, answer)
    {
        uint64_t at_us = began_us(answer);
        if (at_us != 0 && (first == nullptr || at_us < began_us(first)))
            first = answer;
    }
    return first;
}

static void add_row(struct table *table, const json_t *answer, uint64_t from_us)
{
    char texts[N_ELEMENTS(stages)][SCALAR_BYTES];
    const char *cells[N_ELEMENTS(headers)] = {json_text(answer, "node_id")};

    for (size_t i = 0; i < N_ELEMENTS(stages); i++) {
        uint64_t at_us = stage_us(answer, i);
        (void)snprintf(texts[i], sizeof(texts[i]), "-");
        if (at_us != 0)
            (void)snprintf(texts[i], sizeof(texts[i]), "%.1f",
                           ((double)at_us - (double)from_us) / 1e3);
        cells[i + 1] = texts[i];
    }
    table_add(table, cells);
}

struct wait {
    uint64_t length_us;
    const char *node, *from, *to;
};

static void keep_longest_wait(const json_t *answer, struct wait *longest)
{
    uint64_t last_us = began_us(answer);
    const char *from = nullptr;

    for (size_t i = 0; i < N_ELEMENTS(stages); i++) {
        uint64_t at_us = stage_us(answer, i);
        if (at_us < last_us)
            continue;
        if (at_us - last_us > longest->length_us)
            *longest =
                (struct wait){at_us - last_us, json_text(answer, "node_id"), from, stages[i]};
        last_us = at_us;
        from = stages[i];
    }
}

static void print_longest_wait(const json_t *answers)
{
    struct wait longest = {0};

    for (size_t i = 0; i < json_array_size(answers); i++)
        keep_longest_wait(json_array_get(answers, i), &longest);
    if (longest.length_us > 0)
        (void)printf("longest on %s: %.1f ms from %s to %s\n", longest.node,
                     (double)longest.length_us / 1e3, longest.from, longest.to);
}

static void print_text(const json_t *answers)
{
    const json_t *first = first_of(answers);
    struct table table;
    size_t i = 0;
    json_t *answer = nullptr;

    (void)printf("block %llu, %.16s; milliseconds since it appeared, by the clocks of the "
                 "hosts\n",
                 (unsigned long long)json_u64(first, "height"), json_text(first, "block"));
    table_init(&table, headers, N_ELEMENTS(headers));
    json_array_foreach((json_t *)(uintptr_t)answers, i, answer)
        add_row(&table, answer, began_us(first));
    table_print(&table);
    print_longest_wait(answers);
    for (i = 0; i < json_array_size(answers); i++) {
        const char *why = json_text(json_array_get(answers, i), "missing");
        if (why[0] != 0)
            (void)printf("%s\n", why);
    }
}

/* Adds the node's row, or a row that says why there is none. NOT_FOUND: it has no such trace. */
static enum apm_err ask_node(const struct cluster_node *node, const struct question *question,
                             json_t *answers, struct command_error *error)
{
    json_t *answer = nullptr;
    enum apm_err err = ask_one(node, question, &answer, error);

    if (err == APM_OK && began_us(answer) != 0) {
        json_array_append_new(answers, answer);
        return APM_OK;
    }
    if (err == APM_OK) {
        json_decref(answer);
        err = command_fail(error, APM_ERR_NOT_FOUND,
                           "%s: has not committed this block yet, or no longer remembers it",
                           node->name);
    }
    json_array_append_new(answers,
                          json_pack("{s:s,s:s}", "node_id", node->name, "missing", error->message));
    return err;
}

static enum apm_err explain_no_trace(bool has_height, struct command_error *error)
{
    *error = (struct command_error){0};
    if (!has_height) {
        (void)command_fail(error, APM_ERR_NOT_FOUND,
                           "no node that answered has committed a block since its start");
        command_hint(error, "apm2 lease issue probe --holder me --ttl 1s  # makes a block");
        return APM_ERR_NOT_FOUND;
    }
    (void)command_fail(error, APM_ERR_NOT_FOUND,
                       "this block is not committed yet, or too old: a node remembers only its "
                       "last blocks since its start");
    command_hint(error, "apm2 consensus trace  # the newest block");
    return APM_ERR_NOT_FOUND;
}

/* Without a height, the first node that knows a block names it for the others. */
static enum apm_err ask_nodes(const struct question *question, const char *only, json_t *args,
                              json_t *answers, struct command_error *error)
{
    const struct cluster *cluster = question->cluster;
    bool has_answer = false;

    for (uint32_t i = 0; i < cluster->n; i++) {
        if (only != nullptr && strcmp(only, cluster->nodes[i].name) != 0)
            continue;
        *error = (struct command_error){0};
        enum apm_err err = ask_node(&cluster->nodes[i], question, answers, error);
        has_answer |= err == APM_ERR_NOT_FOUND;
        if (err == APM_OK)
            json_object_set(args, "height", json_object_get(first_of(answers), "height"));
    }
    if (first_of(answers) != nullptr)
        return APM_OK;
    return has_answer ? explain_no_trace(json_u64(args, "height") != 0, error) : error->err;
}

static enum apm_err gather(const struct target *target, uint64_t height, json_t *answers,
                           struct command_error *error)
{
    const char *only = target->node;
    struct cluster cluster;
    uint64_t timeout_ms = target_timeout(target, ASK_MS);
    enum apm_err err = cluster_open(target, &cluster, error);
    if (err != APM_OK)
        return err;
    if (only != nullptr && cluster_index_of(&cluster, only) == cluster.n)
        return cluster_no_node(&cluster, only, error);

    json_t *args = json_pack("{s:I}", "height", (json_int_t)height);
    const struct question question = {"trace", args, timeout_ms, nullptr, &cluster};
    err = ask_nodes(&question, only, args, answers, error);
    json_decref(args);
    return err;
}

int cmd_consensus_trace(const struct invocation *invocation)
{
    struct command_error error = {0};
    uint64_t height = 0;

    if (invocation->n_args > 0 && (!quantity_read(invocation->args[0], no_units, &height) ||
                                   height == 0 || height > INT64_MAX))
        return say_usage(invocation, "HEIGHT: \"%s\" is not the number of a block",
                         invocation->args[0]);
    json_t *answers = json_array();
    enum apm_err err = gather(&invocation->target, height, answers, &error);
    if (err == APM_OK && say_is_json(invocation))
        output_json(answers);
    else if (err == APM_OK)
        print_text(answers);
    json_decref(answers);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
