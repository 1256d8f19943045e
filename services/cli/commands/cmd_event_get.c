#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_show.h"
#include "common/platform/json/party_json.h"
#include "services/cli/line/archive_options.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/ledger/archive_record.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static enum apm_err make_args(const struct invocation *invocation, json_t **ret_args,
                              struct command_error *error)
{
    const char *space = invocation->target.space;
    uint64_t seq = 0;
    if (invocation->n_args == 1) {
        struct hash_text bundle;
        if (parse_hash(invocation->args[0], "BUNDLE", &bundle, error) != APM_OK)
            return error->err;
        *ret_args = json_pack("{s:s}", "bundle", bundle.text);
        return APM_OK;
    }
    bool is_token = has_option(invocation, OPTION_token);
    if (is_token == has_option(invocation, OPTION_seq))
        return command_fail(error, APM_ERR_USAGE,
                            "name a bundle, or a record with --seq or with --token");
    enum apm_err err = is_token ? parse_u64(invocation, OPTION_token,
                                            (struct bounds){0, APM2_BY_NUMBER - 1}, &seq, error)
                                : parse_seq(invocation, &seq, error);
    if (err == APM_OK)
        *ret_args = json_pack("{s:s, s:I, s:b}", "namespace", space != nullptr ? space : "kernel",
                              is_token ? "token" : "seq", (json_int_t)(seq & ~APM2_BY_NUMBER),
                              "by_number", seq >= APM2_BY_NUMBER);
    return err;
}

static void print_event(size_t i, const json_t *event)
{
    char *payload = json_show(json_object_get(event, "payload"), JSON_COMPACT);
    (void)printf("event %zu: %s %s %s%s\n", i + 1, json_text(event, "type"),
                 json_text(event, "outcome"), payload != nullptr ? payload : "",
                 json_object_get(event, "acts_for") != nullptr ? ", by T0" : "");
    free(payload);
}

static void print_party(const json_t *party)
{
    struct buf text;

    buf_init(&text, PARTY_TEXT_BYTES_MAX);
    party_say(party, &text);
    if (text.size > 0)
        print_field("party", "%s", buf_str(&text));
    buf_release(&text);
}

static void print_text(const json_t *body)
{
    const char *name = nullptr;
    json_t *value = nullptr, *event = nullptr;
    size_t i = 0;
    json_object_foreach((json_t *)(uintptr_t)body, name, value)
    {
        char text[SCALAR_BYTES];
        if (json_is_object(value) || json_is_array(value) || strcmp(name, "confirmed") == 0)
            continue;
        scalar_text(value, text);
        print_field(name, "%s", text);
    }
    print_party(json_object_get(body, "party"));
    json_array_foreach(json_object_get(body, "events"), i, event) print_event(i, event);
    json_t *record = json_object_get(body, "event");
    if (record == nullptr)
        return;
    char *payload = json_show(json_object_get(record, "payload"), JSON_COMPACT);
    print_field("payload", "%s", payload != nullptr ? payload : "");
    free(payload);
}

/* A bundle has the party of its first event. */
static void add_party_of_bundle(struct key_namer *namer, json_t *bundle)
{
    const json_t *first = json_array_get(json_object_get(bundle, "events"), 0);
    json_t *record = json_copy(bundle);

    (void)json_object_set(record, "party", json_object_get(first, "party"));
    (void)json_object_set(record, "outcome", json_object_get(first, "outcome"));
    key_namer_add_party(namer, record);
    (void)json_object_set(bundle, "party", json_object_get(record, "party"));
    json_decref(record);
}

static void add_party(struct key_namer *namer, json_t *body)
{
    if (json_object_get(body, "seq") != nullptr)
        key_namer_add_party(namer, body);
    else
        add_party_of_bundle(namer, body);
}

static int print_from_archive(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct archive_record record;

    if (archive_options_find(invocation, &record, &error) != APM_OK)
        return say_error(invocation, &error);
    /* No validator is asked, so a party that the block does not record has only its key. */
    struct key_namer namer = {.target = &invocation->target, .has_failed = true};
    add_party(&namer, record.json);
    key_namer_release(&namer);
    const bool is_refused = record.proof == nullptr && invocation->target.needs_confirmation;
    json_object_set_new(record.json, "confirmed", json_boolean(record.proof != nullptr));
    if (is_refused)
        (void)command_fail(&error, APM_ERR_NOT_FOUND, ARCHIVE_RECORD_UNPROVEN);
    else if (say_is_json(invocation))
        output_json(record.json);
    else
        print_text(record.json);
    if (record.proof == nullptr && !is_refused)
        (void)fprintf(stderr, "note: " ARCHIVE_RECORD_UNPROVEN "\n");
    archive_record_release(&record);
    return is_refused ? say_error(invocation, &error) : 0;
}

static int print_from_cluster(const struct invocation *invocation, const json_t *args)
{
    struct reading reading = {
        .target = &invocation->target, .request = {nullptr, "event_get", args}, .is_shown = true};
    struct command_error error = {0};
    json_t *body = nullptr;

    if (reading_next(&reading, &body, &error) == APM_OK) {
        struct key_namer namer = {.target = &invocation->target,
                                  .takes_one_node = reading.shortfall != nullptr};
        key_namer_add_to_record(&namer, body);
        add_party(&namer, body);
        key_namer_release(&namer);
        (say_is_json(invocation) ? output_json : print_text)(body);
    }
    json_decref(body);
    reading_end(&reading, &error);
    return say_error(invocation, &error);
}

int cmd_event_get(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *args = nullptr;

    if (has_option(invocation, OPTION_archive))
        return print_from_archive(invocation);
    if (make_args(invocation, &args, &error) != APM_OK)
        return say_error(invocation, &error);
    if (invocation->target.is_stale)
        (void)json_object_set_new(args, "stale", json_true());
    int code = print_from_cluster(invocation, args);
    json_decref(args);
    return code;
}
