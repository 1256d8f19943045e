#include "services/cli/front/decision_command.h"

#include "common/platform/governance/change.h"
#include "common/pure/event/joint.h"
#include "common/pure/event/outcome.h"
#include "services/cli/front/acts_text.h"
#include "services/cli/front/proposal_report.h"
#include "services/cli/front/recovery_report.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/governance/approved.h"
#include "services/cli/ops/submit/actor_key.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

constexpr unsigned PROPOSAL_TTL_MIN_MS = 1000;

/* ---- results. Each of these prints the text, or else returns what its JSON has besides. ---- */

static json_t *report_acts(const struct decision *decision, bool is_json)
{
    const struct acts *acts = &decision->proposal->acts;
    json_t *rows = acts_describe(acts, ACTS_RECEIVED);

    for (uint32_t i = 0; i < acts->n; i++) {
        const uint8_t code = decision->codes[i + 1];
        const char *text = json_text(json_array_get(rows, i), "text");
        (void)json_object_set_new(json_array_get(rows, i), "outcome",
                                  json_string(outcome_name(code)));
        if (!is_json)
            (void)printf("%3u. %s: %.*s\n", i + 1,
                         acts_had_ended(acts_at(acts, i).type, code) ? "had ended before"
                                                                     : outcome_name(code),
                         (int)strcspn(text, "\n"), text);
    }
    if (!is_json)
        (void)printf("in force from height %llu, bundle %s\n", (unsigned long long)decision->height,
                     decision->id.text);
    return json_pack("{s:o}", "changes", rows);
}

static json_t *report_void(const struct decision *decision, bool is_json)
{
    const struct hash_text id = hash_to_text(&decision->proposal->payload.ProposalVoided.proposal);

    if (!is_json)
        (void)printf("the proposal %s is void from height %llu on\n"
                     "if it has taken effect before, that is not undone\n",
                     id.text, (unsigned long long)decision->height);
    return json_pack("{s:s}", "proposal", id.text);
}

static json_t *report_root(const struct decision *decision, bool is_json)
{
    const struct payload_NamespaceRootReplaced *root =
        &decision->proposal->payload.NamespaceRootReplaced;
    char owner[ACTOR_KEY_TEXT];

    change_owner_text(&root->owner, owner);
    if (!is_json)
        (void)printf("the root \"%.*s\" of namespace %.*s now belongs to %s\n",
                     (int)root->capability_id.size, root->capability_id.data, (int)root->name.size,
                     root->name.data, owner);
    if (!is_json && key_eq(&root->owner, &joint_root_key))
        (void)printf("next, so that its members can delegate:\n    apm2 namespace plan FILE\n");
    actor_key_text(&root->owner, owner);
    return json_pack("{s:s%, s:s%, s:s}", "namespace", root->name.data, root->name.size,
                     "capability_id", root->capability_id.data, root->capability_id.size, "owner",
                     owner);
}

static json_t *report_event(const struct decision *decision, bool is_json)
{
    if (!is_json)
        (void)printf("%s applied at height %llu, bundle %s\n",
                     event_info(decision->proposal->event.type)->name,
                     (unsigned long long)decision->height, decision->id.text);
    return json_pack("{s:I}", "expiry_height", (json_int_t)decision->expiry_height);
}

static void report_applied(const struct decision *decision, bool is_json)
{
    const enum event_type type = decision->proposal->event.type;
    json_t *json = json_pack("{s:s, s:s}", "type", event_info(type)->name, "outcome", "APPLIED");

    if (type != EVENT_NamespaceRootReplaced)
        (void)json_object_update_new(json, json_pack("{s:s, s:I}", "bundle", decision->id.text,
                                                     "height", (json_int_t)decision->height));
    (void)json_object_update_new(json, (type == EVENT_RootActsApproved ? report_acts
                                        : type == EVENT_ProposalVoided ? report_void
                                        : type == EVENT_NamespaceRootReplaced
                                            ? report_root
                                            : report_event)(decision, is_json));
    if (is_json)
        output_json(json);
    json_decref(json);
}

static void report_void_already(const struct decision *decision, bool is_json)
{
    json_t *json = json_pack("{s:s, s:s, s:s}", "type", "ProposalVoided", "outcome",
                             "VOID_REPEATED", "proposal", decision->id.text);

    if (is_json)
        output_json(json);
    else
        (void)printf("the proposal %s is void already\n", decision->id.text);
    json_decref(json);
}

static void report(const void *invocation, const struct decision *decision)
{
    const bool is_json = say_is_json(invocation);

    switch (decision->state) {
    case DECISION_OPEN:
    case DECISION_BY_OTHER:
        proposal_report(invocation, decision->proposal, decision->file);
        if (decision->state == DECISION_BY_OTHER && !is_json)
            (void)printf("who approved it at the same moment has brought it to the cluster\n");
        break;
    case DECISION_APPLIED:
        report_applied(decision, is_json);
        break;
    case DECISION_VOID_ALREADY:
        report_void_already(decision, is_json);
        break;
    case DECISION_NEEDS_RECOVERY:
        recovery_report(invocation, decision->recovery, decision->file);
        break;
    }
    (void)fflush(stdout);
}

/* ---- options ---- */

enum apm_err decision_options_read_keys(const struct invocation *invocation,
                                        struct decision_options *ret_options,
                                        struct command_error *ret_error)
{
    const uint32_t first = invocation->command->options(OPTION_approve_with)
                               ? invocation->command->min
                               : invocation->n_args;
    uint32_t n = 0;

    if (invocation->n_args > first && !has_option(invocation, OPTION_approve_with))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "%s: unexpected; T0 keys follow --approve-with",
                            invocation->args[first]);
    for (uint32_t i = 0; i < invocation->n_repeats; i++)
        if (invocation->repeats[i].option == OPTION_approve_with)
            ret_options->key_files[n++] = invocation->repeats[i].value;
    for (uint32_t i = first; i < invocation->n_args; i++)
        ret_options->key_files[n++] = invocation->args[i];
    ret_options->terms = (struct decide_terms){PROPOSAL_TTL_MS,
                                               {ret_options->key_files, n},
                                               has_option(invocation, OPTION_force),
                                               has_option(invocation, OPTION_wait),
                                               report,
                                               invocation};
    return APM_OK;
}

enum apm_err decision_options_read(const struct invocation *invocation,
                                   struct decision_options *ret_options,
                                   struct command_error *ret_error)
{
    uint64_t *ttl_ms = &ret_options->terms.ttl_ms;

    if (decision_options_read_keys(invocation, ret_options, ret_error) != APM_OK ||
        parse_ms(invocation, OPTION_ttl, ttl_ms, ret_error) != APM_OK)
        return ret_error->err;
    if (*ttl_ms < PROPOSAL_TTL_MIN_MS || *ttl_ms >= APPROVAL_LIFE_MAX_MS)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "--ttl: must be at least 1s, and below 30 days (720h)");
    return APM_OK;
}
