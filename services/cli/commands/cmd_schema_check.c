#include <stdio.h>

#include "common/platform/json/json_input.h"
#include "common/platform/json/json_split.h"
#include "common/platform/os/text_file.h"
#include "common/platform/schema/definition_diff.h"
#include "common/platform/schema/definition_file.h"
#include "common/platform/schema/step_json.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/hash.h"
#include "services/cli/line/definition_flags.h"
#include "services/cli/line/say.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

#define EVENTS_BYTES_MAX (256u * (size_t)MIB)
#define DIFF_BYTES_MAX (4u * MIB)

struct check {
    const struct invocation *invocation;
    struct definition *definition;
    json_t *changes; /* with --against */
    json_t *notes;
    uint64_t n_events; /* that were read */
    struct command_error error;
};

/* The options fill in the older file too, if it lacks approvers as the shipped ones do. */
static enum apm_err load_older(struct check *check, struct definition **ret_older)
{
    const char *source = check->invocation->option[OPTION_against];

    if (strcmp(source, "-") != 0 && !has_option(check->invocation, OPTION_name) &&
        definition_load(source, nullptr, ret_older, nullptr) == APM_OK)
        return APM_OK;
    return definition_flags_load(check->invocation, source, ret_older, &check->error);
}

static enum apm_err compare(struct check *check)
{
    struct definition *older = nullptr;
    struct schema_fault fault;
    enum apm_err err = load_older(check, &older);

    if (err != APM_OK)
        return err;
    check->changes = definition_diff(older, check->definition);
    if (!definition_is_compatible(older, check->definition, &fault)) {
        err = command_fail(&check->error, APM_ERR_REJECTED, "%s is not compatible with %s: %s",
                           check->invocation->args[0], check->invocation->option[OPTION_against],
                           schema_fault_text(&fault).text);
        command_hint(&check->error, "a new version must accept all that the last one did; undo "
                                    "this change, or register the file with --breaking");
        check->error.causes = definition_breaks(older, check->definition);
        (void)json_array_remove(check->error.causes, 0);
    }
    definition_free(older);
    return err;
}

static enum apm_err check_target(const struct definition *definition, const char *name,
                                 const json_t *state, struct error_detail *detail)
{
    const struct definition_step step =
        definition_step(definition, definition_find_step(definition, span_of(name, strlen(name))));
    const uint32_t target = definition_find_state(
        definition, span_of(json_string_value(state), json_string_length(state)));

    for (uint32_t from = 0; from <= DEFINITION_NONE && target != DEFINITION_UNKNOWN; from++)
        if ((step.to[from] & DEFINITION_BIT(target)) != 0)
            return APM_OK;
    return explain(detail, APM_ERR_BAD_INPUT, "payload.state: must be a state that %s leads to",
                   name);
}

/* Only what the definition decides by itself: an object's state and the rights need a cluster. */
static enum apm_err check_event(const struct definition *definition, const json_t *event,
                                struct error_detail *detail)
{
    const json_t *state = json_object_get(json_object_get(event, "payload"), "state");
    struct step_address address;
    struct buf bytes;

    if (value_json_word(json_object_get(event, "type")) == nullptr)
        return explain(detail, APM_ERR_BAD_INPUT,
                       "an event is {\"type\": STEP, \"payload\": {\"resource\": OBJECT, "
                       "\"data\": {...}}}");
    enum apm_err err = step_json_address(event, &address, detail);
    if (err != APM_OK)
        return err;
    buf_init(&bytes, EVENT_BYTES_MAX);
    err = step_json_envelope(event, definition, &bytes, detail);
    buf_release(&bytes);
    return err == APM_OK && state != nullptr
               ? check_target(definition, address.event, state, detail)
               : err;
}

/* REJECTED: the event is JSON, but does not fit. */
static enum apm_err check_part(const struct check *check, const struct json_part *part,
                               struct error_detail *detail)
{
    json_t *event = nullptr;

    enum apm_err err =
        json_input_parse(part->text, JSON_INPUT_DENSE | JSON_INPUT_NUL, &event, detail);

    if (err == APM_OK && check_event(check->definition, event, detail) != APM_OK)
        err = APM_ERR_REJECTED;
    json_decref(event);
    return err;
}

static enum apm_err check_text(struct check *check, const char *name, struct span text)
{
    struct json_split split = {.rest = text};
    struct json_part part;
    unsigned long long n_bad = 0;

    for (; json_split_next(&split, &part); check->n_events++) {
        struct error_detail why = {""};
        const enum apm_err err = check_part(check, &part, &why);
        if (err != APM_OK && n_bad++ == 0)
            (void)command_fail(&check->error, err, "%s, line %llu: %s", name,
                               (unsigned long long)part.line, why.text);
    }
    if (n_bad > 0 && check->n_events > 1)
        command_hint(&check->error, "%llu of %llu events %s refused", n_bad,
                     (unsigned long long)check->n_events, n_bad == 1 ? "is" : "are");
    if (n_bad > 0)
        return check->error.err;
    if (split.flaw.text[0] != 0)
        return command_fail(&check->error, APM_ERR_BAD_INPUT, "%s: %s", name, split.flaw.text);
    return check->n_events > 0
               ? APM_OK
               : command_fail(&check->error, APM_ERR_BAD_INPUT, "%s holds no events", name);
}

static enum apm_err check_events(struct check *check, const char *source)
{
    struct error_detail detail = {""};
    struct buf text;

    if (source[strspn(source, " \t\r\n[")] == '{')
        return check_text(check, "the event", span_of(source, strlen(source)));
    enum apm_err err = text_file_read(source, EVENTS_BYTES_MAX, TEXT_FILE_DASH, &text, &detail);
    if (err != APM_OK)
        return command_fail(&check->error, err, "%s", detail.text);
    err = check_text(check, text_file_name(source), buf_span(&text));
    buf_release(&text);
    return err;
}

static void print_text(const json_t *result)
{
    const json_t *changes = json_object_get(result, "changes");
    const unsigned long long n_states = json_u64(result, "states");
    const unsigned long long n_steps = json_u64(result, "steps");
    const unsigned long long n_events = json_u64(result, "events");
    struct buf diff;

    (void)printf("%s is valid: %llu state%s, %llu step%s, digest %s\n", json_text(result, "type"),
                 n_states, n_states == 1 ? "" : "s", n_steps, n_steps == 1 ? "" : "s",
                 json_text(result, "digest"));
    if (json_u64(result, "rules_version") > 3)
        (void)printf("it needs version %llu of the rules; passes over a payload: at most %llu\n",
                     (unsigned long long)json_u64(result, "rules_version"),
                     (unsigned long long)json_u64(result, "passes"));
    buf_init(&diff, DIFF_BYTES_MAX);
    definition_diff_text(changes, &diff);
    if (changes != nullptr)
        (void)printf("it is %s the older version\n%s",
                     json_array_size(changes) == 0 ? "the same as" : "compatible with",
                     buf_str(&diff));
    buf_release(&diff);
    if (n_events > 0)
        (void)printf("%llu event%s accepted\n", n_events, n_events == 1 ? " is" : "s are");
}

static uint32_t most_passes(const struct definition *definition)
{
    uint32_t most = 0;

    for (uint32_t i = 0; i < definition_n_steps(definition); i++)
        if (definition_passes(definition, i) > most)
            most = definition_passes(definition, i);
    return most;
}

static void report(const struct check *check)
{
    const struct definition *definition = check->definition;
    const struct span name = definition_name(definition), bytes = definition_bytes(definition);
    const struct hash digest = definition_digest(bytes);
    json_t *result = json_pack(
        "{s:s%, s:s, s:i, s:i, s:i, s:I, s:O*, s:O, s:i, s:i}", "type", (const char *)name.data,
        name.size, "digest", hash_to_text(&digest).text, "bytes", (int)bytes.size, "states",
        (int)definition_n_states(definition), "steps", (int)definition_n_steps(definition),
        "events", (json_int_t)check->n_events, "changes", check->changes, "notes", check->notes,
        "rules_version", (int)definition_rules(definition), "passes", (int)most_passes(definition));

    if (say_is_json(check->invocation))
        output_json(result);
    else
        print_text(result);
    json_decref(result);
}

int cmd_schema_check(const struct invocation *invocation)
{
    struct check check = {.invocation = invocation};
    enum apm_err err = definition_flags_import(invocation, invocation->args[0], &check.definition,
                                               &check.notes, &check.error);

    if (err == APM_OK && has_option(invocation, OPTION_against))
        err = compare(&check);
    if (err == APM_OK && invocation->n_args > 1)
        err = check_events(&check, invocation->args[1]);
    if (err == APM_OK)
        report(&check);
    json_decref(check.changes);
    json_decref(check.notes);
    definition_free(check.definition);
    return err == APM_OK ? 0 : say_error(invocation, &check.error);
}
