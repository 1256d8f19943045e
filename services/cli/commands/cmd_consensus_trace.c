#include <stdio.h>
#include <stdlib.h>

#include "common/pure/base/quantity.h"
#include "services/cli/cluster/ask.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

#define ASK_MS 5000u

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
    const json_t *first = NULL;
    size_t i = 0;
    json_t *answer = NULL;

    json_array_foreach((json_t *)(uintptr_t)answers, i, answer)
    {
        uint64_t at_us = began_us(answer);
        if (at_us != 0 && (first == NULL || at_us < began_us(first)))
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

static void print_longest_wait(const json_t *answer)
{
    uint64_t longest_us = 0, last_us = began_us(answer);
    const char *from = NULL, *longest_from = NULL, *longest_to = NULL;

    for (size_t i = 0; i < N_ELEMENTS(stages); i++) {
        uint64_t at_us = stage_us(answer, i);
        if (at_us < last_us)
            continue;
        if (at_us - last_us > longest_us) {
            longest_us = at_us - last_us;
            longest_from = from;
            longest_to = stages[i];
        }
        last_us = at_us;
        from = stages[i];
    }
    if (longest_us > 0)
        (void)printf("longest on %s: %.1f ms from %s to %s\n", json_text(answer, "node_id"),
                     (double)longest_us / 1e3, longest_from, longest_to);
}

static void print_text(const json_t *answers)
{
    const json_t *first = first_of(answers);
    struct table table;
    size_t i = 0;
    json_t *answer = NULL;

    (void)printf("block %llu, %.16s; milliseconds since it appeared, by the clocks of the "
                 "hosts\n",
                 (unsigned long long)json_u64(json_array_get(answers, 0), "height"),
                 json_text(json_array_get(answers, 0), "block"));
    table_init(&table, headers, N_ELEMENTS(headers));
    json_array_foreach((json_t *)(uintptr_t)answers, i, answer)
        add_row(&table, answer, first == NULL ? 0 : began_us(first));
    table_print(&table);
    if (first != NULL)
        print_longest_wait(first);
}

/* The first answer names the block; the other nodes are asked about the same. A node that is away,
 * or remembers it no more, has no row. */
static enum apm_err gather(const struct invocation *invocation, uint64_t height, json_t *answers,
                           struct command_error *error)
{
    json_t *args = json_pack("{s:I}", "height", (json_int_t)height), *answer = NULL;
    struct cluster cluster;
    enum apm_err err = ask(invocation, "trace", args, &answer, error);

    json_decref(args);
    if (err == APM_OK && json_u64(answer, "height") == 0) {
        json_decref(answer);
        return command_fail(error, APM_ERR_NOT_FOUND,
                            "this block is not committed yet, or too old: the node remembers only "
                            "its last blocks since its start");
    }
    if (err != APM_OK)
        return err;
    json_array_append_new(answers, answer);
    if (invocation->option[OPTION_node] != NULL)
        return APM_OK;
    err = cluster_open(invocation, &cluster, error);
    args = json_pack("{s:I}", "height", (json_int_t)json_u64(answer, "height"));
    for (uint32_t i = 0; err == APM_OK && i < cluster.n; i++) {
        const struct question question = {"trace", args, ASK_MS, NULL, &cluster};
        struct command_error away = {0};
        json_t *other = NULL;
        if (strcmp(cluster.nodes[i].name, json_text(answer, "node_id")) == 0 ||
            ask_one(&cluster.nodes[i], &question, &other, &away) != APM_OK)
            continue;
        if (json_u64(other, "height") != 0)
            json_array_append(answers, other);
        json_decref(other);
    }
    json_decref(args);
    return err;
}

int cmd_consensus_trace(const struct invocation *invocation)
{
    struct command_error error = {0};
    uint64_t height = 0;

    if (invocation->n_args > 0 &&
        (!quantity_read(invocation->args[0], no_units, &height) || height == 0))
        return say_usage(invocation, "HEIGHT: \"%s\" is not the number of a block",
                         invocation->args[0]);
    json_t *answers = json_array();
    enum apm_err err = gather(invocation, height, answers, &error);
    if (err == APM_OK && say_is_json(invocation))
        output_json(answers);
    else if (err == APM_OK)
        print_text(answers);
    json_decref(answers);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
