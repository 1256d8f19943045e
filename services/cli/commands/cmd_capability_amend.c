/* Changes the terms of a capability, after it has listed what a narrowing would take away. */

#include "common/platform/json/event_json.h"
#include "common/platform/json/json_field.h"
#include "services/cli/front/capability_payload.h"
#include "services/cli/front/effects.h"
#include "services/cli/front/event_command.h"
#include "services/cli/line/confirm.h"
#include "services/cli/ops/approval/policy_warning.h"
#include "services/cli/ops/consortium/amendment.h"
#include "services/cli/output/output_json.h"

static const struct resettable {
    const char *word, *field; /* of --reset, and of the payload */
    enum option option;
} terms[] = {
    {"prefix", "resource_prefix", OPTION_prefix},
    {"ttl", "expires_at_ms", OPTION_ttl},
    {"leases-max", "leases_max", OPTION_leases_max},
    {"actors-max", "actors_max", OPTION_actors_max},
    {"lease-ttl-max", "lease_ttl_max_ms", OPTION_lease_ttl_max},
};

static const struct resettable *find_term(const char *word)
{
    for (size_t i = 0; i < N_ELEMENTS(terms); i++)
        if (text_eq(terms[i].word, word))
            return &terms[i];
    return nullptr;
}

static enum apm_err read_resets(const struct invocation *invocation, json_t *payload,
                                struct command_error *error)
{
    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        const struct resettable *term = find_term(invocation->repeats[i].value);
        if (invocation->repeats[i].option != OPTION_reset)
            continue;
        if (term == nullptr)
            return command_fail(
                error, APM_ERR_USAGE,
                "--reset %s: expected prefix, ttl, leases-max, actors-max or lease-ttl-max",
                invocation->repeats[i].value);
        if (has_option(invocation, term->option))
            return command_fail(error, APM_ERR_USAGE, "give either --%s or --reset %s", term->word,
                                term->word);
        capability_reset(payload, term->field);
    }
    return APM_OK;
}

static enum apm_err read_payload(const struct invocation *invocation, json_t **ret_payload,
                                 struct command_error *error)
{
    if (capability_amendment(invocation, invocation->args[0], ret_payload, error) != APM_OK ||
        read_resets(invocation, *ret_payload, error) != APM_OK)
        return error->err;
    if (json_object_size(*ret_payload) > 1)
        return APM_OK;
    (void)command_fail(error, APM_ERR_USAGE,
                       "say what is to change: --right, --prefix, --ttl, --leases-max, "
                       "--actors-max, --lease-ttl-max or --reset");
    command_hint(error, "apm2 help capability amend");
    return APM_ERR_USAGE;
}

/* The capabilities for voting that lose something, as policy_warn_of_amendment takes them. */
static json_t *list_voting(const struct forecast *forecast)
{
    json_t *voting = json_object();

    for (size_t i = 0; i < forecast->snapshot->n_capabilities; i++) {
        const struct snapshot_capability *capability = &forecast->snapshot->capabilities[i];
        const struct prediction *prediction = &forecast->predictions[i];
        if (prediction->fit == TERMS_FIT ||
            !policy_rights_are_for_voting(log_text(capability->terms.rights)))
            continue;
        const bool still_votes =
            prediction->fit == TERMS_NARROWED &&
            policy_rights_are_for_voting(rights_text(&prediction->terms.rights));
        json_set(voting, capability->id,
                 still_votes ? json_stringn((const char *)prediction->terms.prefix.data,
                                            prediction->terms.prefix.size)
                             : json_null());
    }
    return voting;
}

/* Most descendants have inherited their expiry, and users expect it to move along. */
static void note_earlier_ends(const struct forecast *forecast,
                              const struct snapshot_capability *amended)
{
    const uint64_t end_ms = forecast_of(forecast, amended)->terms.expires_at_ms;
    const struct snapshot_capability *example = nullptr;
    size_t n = 0;

    if (amended->expires_ms == 0 || (end_ms != 0 && end_ms <= amended->expires_ms))
        return;
    for (size_t i = 0; i < forecast->snapshot->n_capabilities; i++) {
        const struct snapshot_capability *capability = &forecast->snapshot->capabilities[i];
        if (capability->is_live && text_eq(capability->parent, amended->id) &&
            capability->expires_ms == amended->expires_ms && n++ == 0)
            example = capability;
    }
    if (example != nullptr)
        (void)fputs(
            advice("apm2: note: children that keep the old end: %zu. Extend each before then, "
                   "and its own children after it, as in: apm2 capability amend %s --reset ttl\n",
                   n, example->id)
                .text,
            stderr);
}

/* Prints the effects, and asks at a terminal if there are any. */
static enum apm_err show(const struct invocation *invocation, const struct forecast *forecast,
                         struct command_error *error)
{
    const bool is_dry = has_option(invocation, OPTION_dry_run);
    json_t *report = json_object(), *voting = list_voting(forecast);

    effects_add(report, forecast, nullptr);
    const size_t n = say_is_json(invocation) ? 0 : effects_print(report);
    if (is_dry && say_is_json(invocation))
        output_json(report);
    else if (is_dry)
        (void)printf("%s; nothing was changed\n",
                     n > 0 ? "\nthat is what the amendment would do"
                           : "no descendant or lease would lose anything");
    else if (n > 0)
        (void)printf("\n");
    (void)fflush(stdout);
    if (!say_is_json(invocation))
        note_earlier_ends(forecast, snapshot_find(forecast->snapshot, invocation->args[0]));
    policy_warn_of_amendment(&invocation->target, invocation->args[0], voting);
    const bool asks = !is_dry && n + json_object_size(voting) > 0 && confirm_has_person(invocation);
    json_decref(report);
    json_decref(voting);
    return asks ? confirm(invocation, "Running work may notice this amendment", error) : APM_OK;
}

int cmd_capability_amend(const struct invocation *invocation)
{
    const char *space = invocation->target.space;
    struct command_error error = {0};
    struct snapshot snapshot = {0};
    json_t *payload = nullptr;

    if (read_payload(invocation, &payload, &error) == APM_OK &&
        snapshot_read(&invocation->target, space != nullptr ? space : NAMESPACE_KERNEL,
                      SNAPSHOT_WORK, &snapshot, &error) == APM_OK) {
        struct forecast forecast = forecast_begin(&snapshot);
        if (amendment_predict(&forecast, payload, &error) == APM_OK)
            (void)show(invocation, &forecast, &error);
        forecast_release(&forecast);
    }
    snapshot_release(&snapshot);
    if (error.err == APM_OK && !has_option(invocation, OPTION_dry_run))
        return submit_one_event(invocation, "CapabilityAmended", payload);
    json_decref(payload);
    return say_error(invocation, &error);
}
