#include "services/cli/line/definition_flags.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/platform/schema/definition_file.h"
#include "common/pure/event/event.h"
#include "services/cli/line/definition_doubts.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/keys/key_file.h"

static enum apm_err add_approver(const char *text, struct definition_flags *flags,
                                 struct command_error *error)
{
    struct error_detail detail = {""};
    struct sign_pair pair;

    if (flags->options.n_approvers == DEFINITION_APPROVERS_MAX)
        return command_fail(error, APM_ERR_USAGE, "--approver: a type has at most %u approvers",
                            DEFINITION_APPROVERS_MAX);
    const char *key = named_key_text(text);
    if (key != text && named_key_check(span_of(text, (size_t)(key - text) - 1), error) != APM_OK)
        return error->err;
    enum apm_err err = key_file_read_any(key, &pair, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "--approver: %s", detail.text);
    flags->keys[flags->options.n_approvers++] = pair.public_key;
    sodium_memzero(&pair, sizeof(pair));
    return APM_OK;
}

static enum apm_err fail_for_group(const char *option, const char *value, const char *flaw,
                                   struct command_error *error)
{
    (void)command_fail(error, APM_ERR_USAGE, "%s %.200s: %s", option, value, flaw);
    command_hint(error, "name each group before its keys: --group acme --approver a.pub --approver "
                        "b.pub --group bolt --approver c.pub");
    return error->err;
}

/* Each --approver belongs to the last --group before it. */
static enum apm_err read_groups(const struct invocation *invocation, struct definition_flags *flags,
                                struct command_error *error)
{
    struct joint_name group = {""};
    bool is_empty = false;

    flags->options.groups = flags->groups;
    for (uint32_t i = 0, n = 0; i < invocation->n_repeats; i++) {
        const char *value = invocation->repeats[i].value;
        if (invocation->repeats[i].option == OPTION_approver) {
            if (!joint_name_is_set(&group))
                return fail_for_group("--approver", value, "no --group comes before it", error);
            flags->groups[n++] = group;
            is_empty = false;
        } else if (invocation->repeats[i].option == OPTION_group) {
            if (is_empty)
                break;
            group = joint_name_of(span_of(value, strlen(value)));
            if (!joint_name_is_set(&group))
                return fail_for_group("--group", value, "a name has " JOINT_NAME_RULE, error);
            is_empty = true;
        }
    }
    return is_empty ? fail_for_group("--group", group.text, "no --approver follows it", error)
                    : APM_OK;
}

static enum apm_err read_choice(const char *option, const char *value,
                                enum definition_choice *ret_choice, struct command_error *error)
{
    if (value == nullptr)
        return APM_OK;
    if (strcmp(value, "yes") == 0 || strcmp(value, "true") == 0)
        *ret_choice = CHOICE_ALLOWED;
    else if (strcmp(value, "no") == 0 || strcmp(value, "false") == 0)
        *ret_choice = CHOICE_BARRED;
    else
        return command_fail(error, APM_ERR_USAGE, "%s: must be yes or no, not \"%.64s\"", option,
                            value);
    return APM_OK;
}

bool definition_flags_are_given(const struct invocation *invocation)
{
    return has_option(invocation, OPTION_approver) || has_option(invocation, OPTION_group) ||
           has_option(invocation, OPTION_need) || has_option(invocation, OPTION_expires) ||
           has_option(invocation, OPTION_veto) || has_option(invocation, OPTION_own_member);
}

enum apm_err definition_flags_read(const struct invocation *invocation,
                                   struct definition_flags *ret_flags,
                                   struct command_error *ret_error)
{
    struct definition_options *options = &ret_flags->options;
    uint64_t need = 0;

    *options = (struct definition_options){.approvers = ret_flags->keys};
    enum apm_err err = parse_u64(invocation, OPTION_need,
                                 (struct bounds){1, DEFINITION_APPROVERS_MAX}, &need, ret_error);
    options->need = (uint32_t)need;
    if (err == APM_OK)
        err = parse_ms(invocation, OPTION_expires, &options->expires_ms, ret_error);
    if (err == APM_OK && has_option(invocation, OPTION_expires) &&
        (options->expires_ms == 0 || options->expires_ms > DEFINITION_LAPSE_MAX_MS))
        return command_fail(ret_error, APM_ERR_USAGE, "--expires: must be from 1ms to 365d");
    if (err == APM_OK)
        err = read_choice("--veto", invocation->option[OPTION_veto], &options->veto, ret_error);
    if (err == APM_OK && options->veto == CHOICE_ALLOWED)
        return command_fail(ret_error, APM_ERR_USAGE, "--veto: " DEFINITION_NO_VETO_TEXT);
    if (err == APM_OK)
        err = read_choice("--own-member", invocation->option[OPTION_own_member],
                          &options->own_member, ret_error);
    for (uint32_t i = 0; i < invocation->n_repeats && err == APM_OK; i++)
        if (invocation->repeats[i].option == OPTION_approver)
            err = add_approver(invocation->repeats[i].value, ret_flags, ret_error);
    if (err == APM_OK && has_option(invocation, OPTION_group))
        err = read_groups(invocation, ret_flags, ret_error);
    return err;
}

static void print_note(const json_t *note)
{
    const char *where = json_string_value(json_object_get(note, "where"));
    const long long n_more = json_integer_value(json_object_get(note, "count")) - 1;

    (void)fprintf(stderr, "apm2: note: %s", where);
    if (n_more > 0)
        (void)fprintf(stderr, " and %lld more", n_more);
    (void)fprintf(stderr, "%s%s\n", where[0] != 0 ? ": " : "",
                  json_string_value(json_object_get(note, "what")));
}

/* A single refusal is the error's message. */
static void list_refusals(const char *source, json_t *refusals, struct command_error *error)
{
    if (json_object_size(refusals) == 1)
        (void)command_fail(error, error->err, "%s: %s", source,
                           json_object_iter_key(json_object_iter(refusals)));
    if (json_object_size(refusals) < 2)
        return;
    json_t *causes = json_array();
    for (void *at = json_object_iter(refusals); at != nullptr;
         at = json_object_iter_next(refusals, at))
        (void)json_array_append_new(causes, json_string(json_object_iter_key(at)));
    (void)command_fail(error, error->err, "%s is refused in %zu places", source,
                       json_array_size(causes));
    error->causes = causes;
}

struct definition_argument {
    const char *source;
    bool is_lenient;
};

static enum apm_err import(const struct invocation *invocation, struct definition_argument argument,
                           struct definition **ret_definition, json_t **ret_notes,
                           struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct definition_flags flags;
    enum apm_err err = definition_flags_read(invocation, &flags, ret_error);

    if (err != APM_OK)
        return err;
    struct schema_report report = schema_report_new();
    report.is_lenient = argument.is_lenient;
    err = definition_import(&(struct definition_source){argument.source,
                                                        invocation->option[OPTION_name],
                                                        &flags.options},
                            &report, ret_definition, &detail);
    if (err == APM_OK) {
        definition_doubts(*ret_definition, &report);
        *ret_notes = json_array();
    } else {
        (void)command_fail(ret_error, err, "%s", detail.text);
        list_refusals(argument.source, report.refusals, ret_error);
    }
    for (void *at = json_object_iter(report.notes); at != nullptr && err == APM_OK;
         at = json_object_iter_next(report.notes, at)) {
        (void)json_array_append(*ret_notes, json_object_iter_value(at));
        if (!say_is_json(invocation))
            print_note(json_object_iter_value(at));
    }
    schema_report_release(&report);
    return err;
}

enum apm_err definition_flags_import(const struct invocation *invocation, const char *source,
                                     struct definition **ret_definition, json_t **ret_notes,
                                     struct command_error *ret_error)
{
    return import(invocation, (struct definition_argument){source, .is_lenient = false},
                  ret_definition, ret_notes, ret_error);
}

enum apm_err definition_flags_load(const struct invocation *invocation, const char *source,
                                   struct definition **ret_definition,
                                   struct command_error *ret_error)
{
    json_t *notes = nullptr;
    const enum apm_err err =
        import(invocation, (struct definition_argument){source, .is_lenient = true}, ret_definition,
               &notes, ret_error);

    json_decref(notes);
    return err;
}

struct option_values definition_flags_named_keys(const struct invocation *invocation)
{
    struct option_values keys = option_values(invocation, OPTION_approver);
    const struct option_values requesters = option_values(invocation, OPTION_requester);

    memcpy((void *)&keys.list[keys.n], (const void *)requesters.list,
           requesters.n * sizeof(*keys.list));
    keys.n += requesters.n;
    return keys;
}
