#include "services/cli/ops/approval/approver_check.h"

#include "common/platform/os/log.h"
#include "common/platform/schema/definition_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/joint.h"
#include "common/pure/schema/policy_capability.h"
#include "services/cli/ops/approval/policy_voters.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/schema/schema_choice.h"
#include "services/cli/ops/submit/actor_key.h"

struct survey {
    struct schema_source source;
    json_t *voting; /* by namespace: its live capabilities to vote */
    struct approver_check check;
    struct command_error error;
};

static const json_t *voting_in(struct survey *survey, const char *space)
{
    if (json_object_get(survey->voting, space) != nullptr)
        return json_object_get(survey->voting, space);
    json_t *rows = read_rows(survey->source.target, "capabilities",
                             json_pack("{s:s}", "namespace", space), &survey->error);
    json_t *voting = json_array();

    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        if (strcmp(json_text(row, "state"), "live") == 0 &&
            policy_rights_are_for_voting(log_text(json_text(row, "rights"))))
            (void)json_array_append(voting, row);
    }
    json_decref(rows);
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
    json_t *version = read_row(survey->source.target, "definitions", args, &survey->error);
    json_t *seats = json_incref(json_object_get(json_object_get(version, "standing"), "approvers"));

    json_decref(version);
    return seats;
}

/* Would the key see the capabilities of this type's approvers? Those of T0's types are its grants.
 */
static bool sees_approvers(struct survey *survey, const struct schema_row *row)
{
    struct command_error error = {0};
    json_t *body = read_answer(survey->source.target, "members",
                               json_pack("{s:s}", "namespace", row->space), &error);

    if (error.err != APM_OK && error.err != APM_ERR_DENIED)
        survey->error = error;
    const bool sees_grants = strcmp(json_text(body, "sight"), "grants") == 0;
    const bool is_partial = sees_grants || strcmp(json_text(body, "sight"), "own") == 0;
    json_decref(body);
    survey->check.is_partial |= is_partial;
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
            (void)snprintf(survey->check.hiding, sizeof(survey->check.hiding), "%s", row->space);
        else
            (void)json_array_append_new(survey->check.found,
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
                       survey->check.hiding);
    command_hint(&survey->error, "check with an auditor's key or without --key on a validator's "
                                 "host; a member's key can check the policies of T0");
}

enum apm_err approver_check(const struct target *target, const char *prefix,
                            struct approver_check *ret_check, struct command_error *ret_error)
{
    struct survey survey = {.voting = json_object(), .check.found = json_array()};

    survey.error.err = schema_source_read(target, &survey.source, &survey.error);
    for (size_t i = 0; i < survey.source.n && survey.error.err == APM_OK; i++) {
        const struct listed_schema *listed = &survey.source.list[i];
        if (listed->row.is_registered && listed->is_newest && !listed->row.is_retired &&
            schema_is_in_scope(target->space, prefix, &listed->row))
            check_type(&survey, &listed->row);
    }
    if (survey.error.err == APM_OK && survey.check.hiding[0] != 0 &&
        json_array_size(survey.check.found) == 0)
        refuse_hidden(&survey);
    schema_source_release(&survey.source);
    json_decref(survey.voting);
    *ret_check = survey.check;
    *ret_error = survey.error;
    return ret_error->err;
}
