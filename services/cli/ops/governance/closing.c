#include "services/cli/ops/governance/closing.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/card.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/rights.h"
#include "common/pure/governance/rules.h"
#include "common/pure/object/object_fact.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/wide_voter.h"

constexpr unsigned NODE_WAIT_MS = 3000;

struct survey {
    const struct target *target;
    json_t *spaces;  /* as `namespace list` has them */
    json_t *readers; /* {"key", "namespace", "prefix"} */
    json_t *voters;  /* {"key", "namespace", "capability", "needs"} */
    json_t *unheard; /* the names of the nodes whose notes are missing or incomplete */
};

/* ---- the nodes' notes ---- */

static bool covers(const json_t *wider, const json_t *reader)
{
    return json_equal(json_object_get(wider, "key"), json_object_get(reader, "key")) &&
           json_equal(json_object_get(wider, "namespace"), json_object_get(reader, "namespace")) &&
           span_begins_with(log_text(json_text(reader, "prefix")),
                            log_text(json_text(wider, "prefix")));
}

/* Another organisation's node may send anything, and the result becomes a command. */
static bool is_well_formed(const json_t *reader)
{
    struct key key;

    return json_field_hex(reader, "key", sizeof(key), key.b) &&
           card_id_is_valid(json_text(reader, "namespace")) &&
           json_is_string(json_object_get(reader, "prefix")) &&
           (json_text(reader, "prefix")[0] == 0 ||
            object_name_is_valid(log_text(json_text(reader, "prefix")), EVENT_RESOURCE_MAX));
}

static void add_reader(json_t *readers, const json_t *reader)
{
    for (size_t i = json_array_size(readers); i-- > 0;) {
        if (covers(json_array_get(readers, i), reader))
            return;
        if (covers(reader, json_array_get(readers, i)))
            (void)json_array_remove(readers, i);
    }
    (void)json_array_append_new(
        readers, json_pack("{s:s, s:s, s:s}", "key", json_text(reader, "key"), "namespace",
                           json_text(reader, "namespace"), "prefix", json_text(reader, "prefix")));
}

static void hear_nodes(struct survey *survey, const struct cluster *cluster)
{
    const struct question question = {"wide_reads", .timeout_ms = NODE_WAIT_MS, .cluster = cluster};

    for (const struct cluster_node *node = cluster->nodes; node < cluster->nodes + cluster->n;
         node++) {
        json_t *body = nullptr;
        if ((node->run_dir[0] == 0 && cluster->actor_key[0] == 0) ||
            ask_one(node, &question, &body, &(struct command_error){0}) != APM_OK ||
            json_flag(body, "incomplete"))
            (void)json_array_append_new(survey->unheard, json_string(node->name));
        const json_t *readers = json_object_get(body, "wide_reads");
        for (size_t i = 0; i < json_array_size(readers); i++)
            if (is_well_formed(json_array_get(readers, i)))
                add_reader(survey->readers, json_array_get(readers, i));
        json_decref(body);
    }
}

/* ---- what each key needs ---- */

static bool is_joint(const struct survey *survey, const char *space)
{
    for (size_t i = 0; i < json_array_size(survey->spaces); i++)
        if (strcmp(json_text(json_array_get(survey->spaces, i), "name"), space) == 0)
            return json_flag(json_array_get(survey->spaces, i), "joint");
    return false;
}

static char *grant_for(const struct survey *survey, const json_t *reader)
{
    const char *key = json_text(reader, "key"), *prefix = json_text(reader, "prefix");
    const char *space = json_text(reader, "namespace");
    const struct hash digest = hash_bytes(log_text(prefix));

    if (!is_joint(survey, space))
        return mem_strdup(
            advice("apm2 capability grant read-%.8s-%.6s --grantee %s --right " RIGHT_TO_READ
                   "%-s --namespace %s",
                   key, hash_to_text(&digest).text, key,
                   prefix[0] != 0 ? advice(" --prefix %s", prefix).text : "", space)
                .text);
    char *quoted = json_dumps(json_object_get(reader, "prefix"), JSON_ENCODE_ANY);
    char *text =
        mem_printf("in the consortium's file, under `readers`: {%s%s, keys: [%s]}, or with "
                   "`members` for a member's own key",
                   prefix[0] != 0 ? "prefix: " : "all: true", prefix[0] != 0 ? quoted : "", key);
    free(quoted);
    return text;
}

static void describe_readers(const struct survey *survey)
{
    for (size_t i = 0; i < json_array_size(survey->readers); i++) {
        json_t *reader = json_array_get(survey->readers, i);
        char *grant = grant_for(survey, reader);
        (void)json_object_set_new(reader, "needs", json_string(grant));
        free(grant);
    }
}

/* ---- voters that read all names ---- */

/* A new reference. It is one node's list, like the other facts of a proposal. */
static json_t *read_capabilities(const struct target *target, const char *space)
{
    json_t *args = json_pack("{s:s}", "namespace", space), *rows = json_array(), *page = nullptr;
    const struct request request = {nullptr, "capabilities", args};
    uint32_t at = 0;

    for (bool has_more = true; has_more && ask_page(target, &request, &at, &page,
                                                    &(struct command_error){0}) == APM_OK;) {
        (void)json_array_extend(rows, json_object_get(page, "capabilities"));
        has_more = json_object_set(args, "cursor", json_object_get(page, "next")) == 0;
        json_decref(page);
    }
    json_decref(args);
    return rows;
}

static void find_voters(const struct survey *survey, const char *space)
{
    json_t *rows = read_capabilities(survey->target, space);

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (wide_voter_is(rows, row))
            (void)json_array_append_new(
                survey->voters, json_pack("{s:s, s:s, s:s, s:s}", "key", json_text(row, "subject"),
                                          "namespace", space, "capability", json_text(row, "id"),
                                          "needs", wide_voter_narrowing(row, space).text));
    }
    json_decref(rows);
}

json_t *closing_survey(const struct target *target, uint64_t next_rules)
{
    struct command_error ignored = {0};
    struct cluster cluster, others;
    json_t *body = nullptr;

    if (next_rules < RULES_CLOSED_READS || cluster_open(target, &cluster, &ignored) != APM_OK ||
        ask_when_loaded(target, "parameters", &body, &ignored) != APM_OK)
        return nullptr;
    const uint64_t rules = json_u64(json_object_get(body, "parameters"), "rules_version");
    json_decref(body);
    body = nullptr;
    if (rules >= RULES_CLOSED_READS ||
        ask_when_loaded(target, "namespaces", &body, &ignored) != APM_OK)
        return nullptr;

    struct survey survey = {target, json_object_get(body, "namespaces"), json_array(), json_array(),
                            json_array()};
    hear_nodes(&survey, &cluster);
    if (cluster.n == 1 && cluster.nodes[0].run_dir[0] != 0 &&
        cluster_others(&cluster, &others, &ignored) == APM_OK)
        hear_nodes(&survey, &others);
    describe_readers(&survey);
    for (size_t i = 0; i < json_array_size(survey.spaces); i++)
        find_voters(&survey, json_text(json_array_get(survey.spaces, i), "name"));
    json_decref(body);
    return json_pack("{s:o, s:o, s:o}", "readers", survey.readers, "voters", survey.voters,
                     "nodes_not_heard", survey.unheard);
}
