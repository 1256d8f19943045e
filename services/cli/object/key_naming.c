#include "services/cli/object/key_naming.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "services/cli/cluster/key_names.h"
#include "services/cli/line/definition_flags.h"
#include "services/cli/submit/actor_key.h"

enum apm_err key_naming_give(struct object_writer *writer, const struct key *key, struct span name,
                             struct command_error *ret_error)
{
    char subject[ACTOR_KEY_TEXT], hex[2 * EVENT_KEY_NAME_MAX + 1];

    if (named_key_check(name, ret_error) != APM_OK)
        return ret_error->err;
    actor_key_text(key, subject);
    hex_encode(name.data, name.size, hex);
    const enum apm_err err = object_writer_event(
        writer, "KeyNamed",
        json_pack("{s:s, s:s*}", "subject", subject, "name", name.size > 0 ? hex : NULL),
        ret_error);
    if (writer->code == OUTCOME_UNKNOWN_TYPE)
        command_hint(ret_error, "names need version 4 of the rules: apm2 governance parameters");
    else if (writer->code == OUTCOME_NAME_NOT_ALLOWED)
        command_hint(ret_error,
                     "no key names itself; have the namespace's owner run `apm2 key name %s NAME`",
                     subject);
    return err;
}

static void warn(const struct command_error *error)
{
    (void)fprintf(stderr, "apm2: warning: a key got no name: %s%s%s\n", error->message,
                  error->hint[0] != 0 ? "; " : "", error->hint);
}

/* "keys/ann.lee.pub.pem" gives "ann.lee". Empty: the text names no such file. */
static struct span stem_of(const char *path)
{
    static const char *const endings[] = {".pem", ".pub", ".key"};
    const char *name = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
    size_t size = strlen(name);

    for (size_t i = 0; i < N_ELEMENTS(endings); i++)
        if (size > 4 && strncmp(name + size - 4, endings[i], 4) == 0)
            size -= 4;
    return span_of(name, size < strlen(name) ? size : 0);
}

static void name_one(struct object_writer *writer, const char *value, const json_t *names)
{
    const char *text = named_key_text(value);
    const bool is_explicit = text != value;
    const struct span name =
        is_explicit ? span_of(value, (size_t)(text - value) - 1) : stem_of(text);
    struct command_error error = {0};
    char hex[ACTOR_KEY_TEXT];
    struct key key;

    if (name.size == 0)
        return;
    if (actor_key_read(text, NULL, &key, &error) == APM_OK) {
        actor_key_text(&key, hex);
        const char *present = json_string_value(json_object_get(names, hex));
        if (present == NULL || (is_explicit && !span_eq(name, log_text(present))))
            error.err = key_naming_give(writer, &key, name, &error);
    }
    if (error.err != APM_OK && is_explicit)
        warn(&error);
}

void key_naming_of_options(struct object_writer *writer)
{
    const struct invocation *invocation = writer->invocation;
    json_t *names = NULL;

    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        if (invocation->repeats[i].option != OPTION_approver &&
            invocation->repeats[i].option != OPTION_requester)
            continue;
        if (names == NULL)
            names = key_names_read(invocation);
        name_one(writer, invocation->repeats[i].value, names);
    }
    json_decref(names);
}

int key_naming_grant(const struct invocation *invocation, const char *type, json_t *payload)
{
    const struct span name =
        log_text(has_option(invocation, OPTION_name) ? invocation->option[OPTION_name] : "");
    struct command_error error = {0};
    struct object_writer writer;
    struct key key;

    if (named_key_check(name, &error) != APM_OK ||
        actor_key_read(json_string_value(json_object_get(payload, "subject")), "--grantee", &key,
                       &error) != APM_OK) {
        json_decref(payload);
        return say_error(invocation, &error);
    }
    const int code = submit_one_event(invocation, type, payload);
    if (code != 0 || name.size == 0)
        return code;
    if (object_writer_open(invocation, &writer, &error) != APM_OK ||
        key_naming_give(&writer, &key, name, &error) != APM_OK)
        warn(&error);
    return object_writer_close(&writer, &(struct command_error){0});
}
