#include "services/cli/cluster/key_names.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/schema/policy_json.h"
#include "services/cli/cluster/reading.h"

/* The given names, or with `logins` those of these keys' logins. NULL: they cannot be read. */
static json_t *read_names(const struct invocation *invocation, json_t *logins)
{
    json_t *args =
        json_pack("{s:s*, s:o*, s:O*}", "namespace", invocation->option[OPTION_namespace], "stale",
                  has_option(invocation, OPTION_stale) ? json_true() : NULL, "logins", logins);
    json_t *body = NULL;
    const struct reading reading = {.invocation = invocation, .request = {NULL, "key_names", args}};
    struct command_error ignored = {0};
    json_t *names = read_quietly(reading, &body, &ignored) == APM_OK ? policy_names_of(body) : NULL;

    json_decref(args);
    json_decref(body);
    return names;
}

json_t *key_names_read(const struct invocation *invocation)
{
    json_t *names = read_names(invocation, NULL);

    return names != NULL ? names : json_object();
}

static json_t *read_space(struct key_namer *namer, const char *space, json_t *logins)
{
    struct invocation asked = *namer->invocation;

    asked.option[OPTION_namespace] = space;
    asked.option[OPTION_json] = ""; /* no notes about nodes that do not answer */
    if (namer->takes_one_node) {
        asked.option[OPTION_stale] = "";
        asked.option[OPTION_timeout] = "1s";
    }
    json_t *names = read_names(&asked, logins);
    namer->has_failed |= names == NULL;
    return names != NULL ? names : json_object();
}

static const char *space_or_default(const struct key_namer *namer, const char *space)
{
    if (space == NULL)
        space = namer->invocation->option[OPTION_namespace];
    return space != NULL ? space : NAMESPACE_KERNEL;
}

/* Adds a key to `unknown` when it is first met without a name. It then has the name null. */
static void note_key(struct key_namer *namer, const char *space, const char *key, json_t *unknown)
{
    if (strspn(key, "0123456789abcdef") != 2 * sizeof(struct key))
        return;
    if (namer->by_space == NULL)
        namer->by_space = json_object();
    if (json_object_get(namer->by_space, space) == NULL)
        (void)json_object_set_new(namer->by_space, space, read_space(namer, space, NULL));
    json_t *names = json_object_get(namer->by_space, space);
    if (json_object_get(names, key) != NULL)
        return;
    (void)json_object_set_new(names, key, json_null());
    (void)json_array_append_new(unknown, json_string(key));
}

static void look_up_logins(struct key_namer *namer, const char *space, json_t *unknown)
{
    if (json_array_size(unknown) > 0 && !namer->has_failed)
        (void)json_object_update_new(json_object_get(namer->by_space, space),
                                     read_space(namer, space, unknown));
    (void)json_array_clear(unknown);
}

void key_namer_prepare(struct key_namer *namer, const json_t *objects, const char *field)
{
    const char *space = space_or_default(namer, NULL);
    json_t *unknown = json_array();

    for (size_t i = 0; i < json_array_size(objects); i++) {
        note_key(namer, space, json_text(json_array_get(objects, i), field), unknown);
        if (json_array_size(unknown) == LOGIN_LOOKUPS_MAX || i + 1 == json_array_size(objects))
            look_up_logins(namer, space, unknown);
    }
    json_decref(unknown);
}

json_t *key_namer_find(struct key_namer *namer, const char *space, const char *key)
{
    json_t *unknown = json_array();

    space = space_or_default(namer, space);
    note_key(namer, space, key, unknown);
    look_up_logins(namer, space, unknown);
    json_decref(unknown);
    json_t *name = json_object_get(json_object_get(namer->by_space, space), key);
    return json_is_string(name) ? name : NULL;
}

static json_t *add_name(struct key_namer *namer, json_t *object, const char *field, const char *key)
{
    json_t *name =
        key_namer_find(namer, json_string_value(json_object_get(object, "namespace")), key);
    char member[ID_BYTES_MAX];

    (void)snprintf(member, sizeof(member), "%s_name", field);
    (void)json_object_set(object, member, name);
    return name;
}

json_t *key_namer_add(struct key_namer *namer, json_t *object, const char *field)
{
    return add_name(namer, object, field, json_text(object, field));
}

void key_namer_add_to_record(struct key_namer *namer, json_t *record)
{
    const json_t *payload = json_object_get(json_object_get(record, "event"), "payload");

    (void)key_namer_add(namer, record, "actor");
    (void)add_name(namer, record, "subject", json_text(payload, "subject"));
}

void key_namer_release(struct key_namer *namer)
{
    json_decref(namer->by_space);
    namer->by_space = NULL;
    namer->has_failed = false;
}

struct key_label key_label_suffix(const json_t *name)
{
    char *quoted = json_is_string(name) ? json_show(name, 0) : NULL;
    struct key_label label = {""};

    if (quoted != NULL)
        (void)snprintf(label.text, sizeof(label.text), ", named %s", quoted);
    free(quoted);
    return label;
}

struct key_label key_label(const char *key, const json_t *name)
{
    char *quoted = json_is_string(name) ? json_show(name, 0) : NULL;
    struct key_label label;

    if (quoted != NULL)
        (void)snprintf(label.text, sizeof(label.text), "%.*s (%.12s)", (int)strlen(quoted) - 2,
                       quoted + 1, key);
    else
        (void)snprintf(label.text, sizeof(label.text), "%.64s", key);
    free(quoted);
    return label;
}

struct key_label key_label_of(const json_t *person)
{
    return key_label(json_text(person, "key"), json_object_get(person, "name"));
}
