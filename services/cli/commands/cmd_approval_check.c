#include <stdio.h>
#include <string.h>

#include "common/platform/os/log.h"
#include "common/platform/schema/definition_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/joint.h"
#include "common/pure/schema/policy_capability.h"
#include "services/cli/approval/policy_text.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/output/list_objects.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "services/cli/ops/schema/schema_choice.h"
#include "services/cli/ops/submit/actor_key.h"

struct survey {
    struct schema_source source;
    json_t *voting; /* by namespace: its live capabilities to vote */
    json_t *found;
    bool is_partial;    /* the key reads only some prefixes of a namespace */
    const char *hiding; /* one in which it cannot see an approver's capabilities; nullptr: none */
    struct command_error error;
};

static const json_t *voting_in(struct survey *survey, const char *space)
{
    if (json_object_get(survey->voting, space) != nullptr)
        return json_object_get(survey->voting, space);
    json_t *args = json_pack("{s:s}", "namespace", space), *voting = json_array(), *page = nullptr;
    struct reading reading = {.target = survey->source.target,
                              .request = {nullptr, "capabilities", args}};

    for (bool has_more = true;
         has_more && reading_next(&reading, &page, &survey->error) == APM_OK;) {
        const json_t *rows = json_object_get(page, "capabilities");
        for (size_t i = 0; i < json_array_size(rows); i++) {
            json_t *row = json_array_get(rows, i);
            if (strcmp(json_text(row, "state"), "live") == 0 &&
                policy_rights_are_for_voting(log_text(json_text(row, "rights"))))
                (void)json_array_append(voting, row);
        }
        has_more = json_object_set(args, "cursor", json_object_get(page, "next")) == 0;
        json_decref(page);
    }
    reading_end(&reading, nullptr);
    json_decref(args);
    (void)json_object_set_new(survey->voting, space, voting);
    return voting;
}

static bool has_capability(const json_t *voting, const char *key, const char *prefix)
{
    for (size_t i = 0; i < json_array_size(voting); i++) {
        const char *own = json_text(json_array_get(voting, i), "resource_prefix");
        if (strcmp(json_text(json_array_get(voting, i), "subject"), key) == 0 &&
            strncmp(prefix, own, strlen(own)) == 0)
            return true;
    }
    return false;
}

/* The approvers as the validators see them now, as a new reference. nullptr before rules 4. */
static json_t *read_seats(struct survey *survey, const struct schema_row *row)
{
    json_t *args = json_pack("{s:s, s:s, s:s, s:b}", "namespace", row->space, "resource",
                             row->prefix, "digest", hash_to_text(&row->digest).text, "standing", 1);
    const struct reading reading = {.target = survey->source.target,
                                    .request = {nullptr, "definitions", args}};
    json_t *body = nullptr;

    survey->error.err = read_quietly(reading, &body, &survey->error);
    const json_t *version = json_array_get(json_object_get(body, "definitions"), 0);
    json_t *seats = json_incref(json_object_get(json_object_get(version, "standing"), "approvers"));
    json_decref(args);
    json_decref(body);
    return seats;
}

/* Would the key see the capabilities of this type's approvers? Those of T0's types are its grants.
 */
static bool sees_approvers(struct survey *survey, const struct schema_row *row)
{
    json_t *args = json_pack("{s:s}", "namespace", row->space), *body = nullptr;
    const struct reading reading = {.target = survey->source.target,
                                    .request = {nullptr, "members", args}};
    struct command_error error = {0};
    const enum apm_err err = read_quietly(reading, &body, &error);

    if (err != APM_OK && err != APM_ERR_DENIED)
        survey->error = error;
    const bool sees_grants = strcmp(json_text(body, "sight"), "grants") == 0;
    const bool is_partial = sees_grants || strcmp(json_text(body, "sight"), "own") == 0;
    json_decref(args);
    json_decref(body);
    survey->is_partial |= is_partial;
    return !is_partial || (sees_grants && key_eq(&row->registered_by, &joint_root_key));
}

static void check_type(struct survey *survey, const struct schema_row *row)
{
    struct definition *definition = nullptr;
    char key[ACTOR_KEY_TEXT];

    if (schema_source_definition(&survey->source, row, &definition, &survey->error) != APM_OK)
        return;
    const struct definition_approvers approvers = definition_approvers(definition);
    json_t *seats = approvers.n_keys > 0 ? read_seats(survey, row) : nullptr;
    const bool sees_all = approvers.n_keys == 0 || sees_approvers(survey, row);
    for (uint32_t i = 0; i < approvers.n_keys && survey->error.err == APM_OK; i++) {
        actor_key_text(&approvers.keys[i], key);
        const char *current = seats != nullptr ? policy_current_key(json_array_get(seats, i)) : key;
        if (has_capability(voting_in(survey, row->space), current, row->prefix))
            continue;
        if (!sees_all)
            survey->hiding = row->space;
        else
            (void)json_array_append_new(survey->found,
                                        json_pack("{s:s, s:s, s:s}", "namespace", row->space,
                                                  "prefix", row->prefix, "key", key));
    }
    json_decref(seats);
    definition_free(definition);
}

static void refuse_hidden(struct survey *survey)
{
    (void)command_fail(&survey->error, APM_ERR_DENIED,
                       "%s limits reads by prefix, and this key cannot see whether all approvers "
                       "there have a capability to vote",
                       survey->hiding);
    command_hint(&survey->error, "check with an auditor's key or without --key on a validator's "
                                 "host; a member's key can check the policies of T0");
}

static void report(const struct invocation *invocation, struct survey *survey)
{
    struct command_error *error = &survey->error;
    json_t *found = survey->found;
    static const char *const columns[] = {"namespace", "prefix", "key"};
    json_t *body = json_pack("{s:O}", "approvers", found);
    struct key_namer namer = {.target = &invocation->target};

    for (size_t i = 0; i < json_array_size(found); i++)
        (void)key_namer_add(&namer, json_array_get(found, i), "key");
    key_namer_release(&namer);
    if (say_is_json(invocation))
        output_json(body);
    else if (json_array_size(found) > 0)
        list_objects_table(&(struct object_list){.columns = columns,
                                                 .named = "key",
                                                 .n_columns = N_ELEMENTS(columns)},
                           found);
    else
        (void)printf("every approver%s has a capability to vote\n",
                     survey->is_partial ? " of the policies that this key can read" : "");
    json_decref(body);
    (void)fflush(stdout);
    if (survey->hiding != nullptr && !say_is_json(invocation))
        (void)fprintf(stderr, "apm2: note: this key cannot check all approvers in %s\n",
                      survey->hiding);
    if (json_array_size(found) == 0)
        return;
    (void)command_fail(error, APM_ERR_FAILED,
                       "these approvers have no capability to vote; unless they were revoked under "
                       "version 4 of the rules, any other capability lets them vote");
    command_hint(error, "remove each from its policy's approvers, or keep it with `apm2 approval "
                        "policy POLICY --reinstate KEY`");
}

int cmd_approval_check(const struct invocation *invocation)
{
    struct survey survey = {.voting = json_object(), .found = json_array()};

    survey.error.err = schema_source_read(&invocation->target, &survey.source, &survey.error);
    for (size_t i = 0; i < survey.source.n && survey.error.err == APM_OK; i++) {
        const struct listed_schema *listed = &survey.source.list[i];
        if (listed->row.is_registered && listed->is_newest && !listed->row.is_retired &&
            schema_is_in_scope(invocation->target.space, invocation->option[OPTION_prefix],
                               &listed->row))
            check_type(&survey, &listed->row);
    }
    if (survey.error.err == APM_OK && survey.hiding != nullptr &&
        json_array_size(survey.found) == 0)
        refuse_hidden(&survey);
    else if (survey.error.err == APM_OK)
        report(invocation, &survey);
    schema_source_release(&survey.source);
    json_decref(survey.voting);
    json_decref(survey.found);
    return say_error(invocation, &survey.error);
}
