#include "services/schema-registry/follower.h"

#include <stdlib.h>

#include "common/platform/os/beat.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/governance/rules.h"

/* Between passes that nobody waits for. A query starts a pass of its own. */
constexpr unsigned PERIOD_MS = 2000;
constexpr unsigned RETRY_MS = 1000;
/* A current answer costs a round among the validators. */
constexpr unsigned CURRENT_PERIOD_MS = 10000;
/* Longer than a node needs to find that it reaches no quorum. */
constexpr unsigned ANSWER_MS = 3000;

static void ask(struct follower *follower, json_t *args, bool is_current)
{
    (void)json_object_set_new(args, "stale", json_boolean(!is_current));
    char *text = json_dumps(args, JSON_COMPACT);

    json_decref(args);
    probe_query(&follower->probe, "definitions", text, clock_mono_ms());
    free(text);
}

static void end_pass(struct follower *follower, bool is_complete)
{
    json_decref(follower->spaces);
    json_decref(follower->versions);
    follower->spaces = follower->versions = nullptr;
    follower->stage = FOLLOW_IDLE;
    /* A consensus that was away may come back with another history. */
    follower->n_changes = is_complete ? follower->catalogue->n_changes : 0;
    follower->n_ended = follower->n_begun;
    follower->next_ms =
        beat_next_ms(follower->node, clock_mono_ms(), is_complete ? PERIOD_MS : RETRY_MS);
}

static const char *space_now(const struct follower *follower)
{
    return json_string_value(json_array_get(follower->spaces, 0));
}

static void ask_next(struct follower *follower)
{
    const json_t *version = json_array_get(follower->versions, 0);

    if (version != nullptr) {
        follower->stage = FOLLOW_DEFINITION;
        ask(follower,
            json_pack("{s:s, s:O}", "namespace", space_now(follower), "digest",
                      json_object_get(version, "digest")),
            false);
        return;
    }
    if (follower->stage != FOLLOW_SUMMARY)
        (void)json_array_remove(follower->spaces, 0);
    if (space_now(follower) == nullptr) {
        end_pass(follower, true);
        return;
    }
    follower->stage = FOLLOW_LIST;
    ask(follower, json_pack("{s:s}", "namespace", space_now(follower)), false);
}

/* ---- what consensus does not list ---- */

static uint64_t number_of(const json_t *json, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(json, name));
}

/* Removes entry `i`, unless consensus may just not have come so far. */
static void doubt(struct follower *follower, size_t i, const json_t *body)
{
    const struct schema_row *row = &follower->catalogue->entries[i]->row;

    if (!follower->is_current && row->height > number_of(body, "height")) {
        follower->is_ahead = true;
        return;
    }
    if (follower->catalogue->rules >= RULES_ENDLESS_VERSIONS &&
        row->height <= number_of(body, "height"))
        LOG_INFO("schema_dropped", F_STR("namespace", row->space), F_STR("prefix", row->prefix),
                 F_U64("version", row->version), F_STR("meaning", "the state does not keep it"));
    else
        LOG_WARN("schema_dropped", F_STR("namespace", row->space), F_STR("prefix", row->prefix),
                 F_U64("version", row->version), F_STR("meaning", "the ledger does not have it"));
    catalogue_remove(follower->catalogue, i);
}

/* ---- the summary ---- */

static bool names_space(const json_t *summaries, const char *space)
{
    for (size_t i = 0; i < json_array_size(summaries); i++) {
        const json_t *name = json_object_get(json_array_get(summaries, i), "name");
        if (span_eq(log_text(json_string_value(name)), log_text(space)))
            return true;
    }
    return false;
}

static bool seems_equal(const struct catalogue *catalogue, const char *space, const json_t *summary)
{
    const struct catalogue_range range = catalogue_range_of(catalogue, space);

    return range.end > range.first && range.end - range.first == number_of(summary, "versions") &&
           catalogue->entries[range.end - 1]->row.seq == number_of(summary, "last_seq");
}

static bool take_summary(struct follower *follower, const json_t *body)
{
    struct catalogue *catalogue = follower->catalogue;
    const json_t *summaries = json_object_get(body, "namespaces");
    const uint64_t rules = number_of(body, "rules_version");
    const bool compares_all = follower->n_changes != catalogue->n_changes;

    if (!json_is_array(summaries) || rules == 0)
        return false;
    follower->is_ahead = rules < catalogue->rules && !follower->is_current;
    if (rules != catalogue->rules && !follower->is_ahead)
        catalogue_set_rules(catalogue, rules);
    for (size_t i = catalogue->n; i-- > 0 && catalogue->entries[i]->row.is_registered;)
        if (!names_space(summaries, catalogue->entries[i]->row.space))
            doubt(follower, i, body);

    follower->spaces = json_array();
    for (size_t i = 0; i < json_array_size(summaries); i++) {
        const json_t *summary = json_array_get(summaries, i);
        const char *space = json_string_value(json_object_get(summary, "name"));
        if (space != nullptr && (compares_all || !seems_equal(catalogue, space, summary)))
            (void)json_array_append_new(follower->spaces, json_string(space));
    }
    return true;
}

/* ---- one namespace ---- */

static bool lists_seq(const json_t *versions, uint64_t seq)
{
    for (size_t i = 0; i < json_array_size(versions); i++)
        if (number_of(json_array_get(versions, i), "seq") == seq)
            return true;
    return false;
}

static bool take_list(struct follower *follower, const json_t *body)
{
    const json_t *versions = json_object_get(body, "definitions");
    const char *space = space_now(follower);
    const struct catalogue_range range = catalogue_range_of(follower->catalogue, space);
    struct schema_row row;

    json_decref(follower->versions);
    follower->versions = json_array();
    for (size_t i = 0; i < json_array_size(versions); i++) {
        if (!schema_row_of_version(space, json_array_get(versions, i), &row))
            return false;
        if (catalogue_find(follower->catalogue, &row) == nullptr)
            (void)json_array_append(follower->versions, json_array_get(versions, i));
    }
    /* An entry that differs from the listed one is replaced when that has been fetched. */
    for (size_t i = range.end; json_is_array(versions) && i-- > range.first;)
        if (!lists_seq(versions, follower->catalogue->entries[i]->row.seq))
            doubt(follower, i, body);
    return json_is_array(versions);
}

static bool take_definition(struct follower *follower, const json_t *body)
{
    const json_t *found = json_object_get(body, "definitions");
    struct schema_row row;

    if (!schema_row_of_version(space_now(follower), json_array_get(follower->versions, 0), &row))
        return false;
    /* It was dropped since the list. A tenant that keeps causing this must not end every pass. */
    if (json_is_array(found) && json_array_size(found) == 0)
        return json_array_remove(follower->versions, 0) == 0;
    uint8_t *bytes = schema_row_take_definition(&row, json_array_get(found, 0));
    bool is_added =
        bytes != nullptr && catalogue_add(follower->catalogue, &row, span_of(bytes, row.size));

    free(bytes);
    (void)json_array_remove(follower->versions, 0);
    return is_added;
}

static bool take(struct follower *follower, const json_t *body)
{
    if (follower->stage == FOLLOW_SUMMARY)
        return take_summary(follower, body);
    return follower->stage == FOLLOW_LIST ? take_list(follower, body)
                                          : take_definition(follower, body);
}

static void on_answer(void *arg, enum apm_err err, const json_t *body)
{
    struct follower *follower = arg;

    if (err == APM_ERR_NOT_CURRENT && follower->stage == FOLLOW_SUMMARY && follower->is_current) {
        follower->is_current = false;
        ask(follower, json_pack("{s:b}", "summary", 1), false);
        return;
    }
    if (err == APM_OK && take(follower, body))
        ask_next(follower);
    else
        end_pass(follower, false);
}

/* ---- life ---- */

enum apm_err follower_start(struct follower *follower, struct catalogue *catalogue,
                            const struct service_env *env)
{
    const struct probe_config config = {.zmq = env->zmq,
                                        .loop = env->loop,
                                        .run_dir = env->run_dir,
                                        .service = "apm2-consensus",
                                        .answered = on_answer,
                                        .arg = follower,
                                        .budget_ms = ANSWER_MS};

    *follower = (struct follower){.catalogue = catalogue, .node = env->node};
    return probe_init(&follower->probe, &config);
}

void follower_stop(struct follower *follower)
{
    probe_release(&follower->probe);
    json_decref(follower->spaces);
    json_decref(follower->versions);
}

uint64_t follower_hurry(struct follower *follower)
{
    follower->is_hurried = true;
    return follower->n_begun + 1;
}

void follower_turn(struct follower *follower, uint64_t now_ms)
{
    probe_turn(&follower->probe, now_ms);
    if (follower->stage != FOLLOW_IDLE || now_ms < follower_deadline_ms(follower))
        return;
    follower->n_begun++;
    follower->is_current =
        follower->is_hurried ||
        (follower->is_ahead && now_ms >= follower->current_ms + CURRENT_PERIOD_MS);
    follower->is_hurried = false;
    if (follower->is_current)
        follower->current_ms = now_ms;
    follower->stage = FOLLOW_SUMMARY;
    if (follower->catalogue->n_built_in == 0)
        end_pass(follower, false);
    else
        ask(follower, json_pack("{s:b}", "summary", 1), follower->is_current);
}

uint64_t follower_deadline_ms(const struct follower *follower)
{
    if (follower->stage != FOLLOW_IDLE)
        return probe_deadline_ms(&follower->probe);
    return follower->is_hurried ? 0 : follower->next_ms;
}
