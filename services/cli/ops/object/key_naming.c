#include "services/cli/ops/object/key_naming.h"

#include <string.h>
#include <unistd.h>

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/ssh_key.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/submit/actor_key.h"

enum apm_err key_naming_give(struct submitter *submitter, const struct key *key, struct span name,
                             struct command_error *ret_error)
{
    char subject[ACTOR_KEY_TEXT], hex[2 * EVENT_KEY_NAME_MAX + 1];

    if (named_key_check(name, ret_error) != APM_OK)
        return ret_error->err;
    actor_key_text(key, subject);
    hex_encode(name.data, name.size, hex);
    const enum apm_err err = submit_event(
        submitter, "KeyNamed",
        json_pack("{s:s, s:s*}", "subject", subject, "name", name.size > 0 ? hex : nullptr),
        ret_error);
    command_advise(ret_error, ABOUT_KEY_NAME, subject);
    return err;
}

void key_naming_warn(const struct command_error *error)
{
    tell_warning("warning: a key got no name: %s%s%s", error->message,
                 error->hint[0] != 0 ? "; " : "", error->hint);
}

/* "keys/ann.lee.pub.pem" gives "ann.lee". Empty: the text names no such file. */
static struct span stem_of(const char *path)
{
    static const char *const endings[] = {".pem", ".pub", ".key", ".keys"};
    const char *name = strrchr(path, '/') != nullptr ? strrchr(path, '/') + 1 : path;
    size_t size = strlen(name);

    if (ssh_key_is_in(log_text(path))) /* its comment may look like a file's name */
        return span_of(name, 0);
    for (size_t i = 0; i < N_ELEMENTS(endings); i++) {
        const size_t n = strlen(endings[i]);
        if (size > n && strncmp(name + size - n, endings[i], n) == 0)
            size -= n;
    }
    return span_of(name, size < strlen(name) ? size : 0);
}

static void name_one(struct submitter *submitter, const char *value, const json_t *names)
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
    if (actor_key_read(text, nullptr, &key, &error) == APM_OK) {
        actor_key_text(&key, hex);
        const char *present = json_string_value(json_object_get(names, hex));
        if (present == nullptr || (is_explicit && !span_eq(name, log_text(present))))
            error.err = key_naming_give(submitter, &key, name, &error);
    }
    if (error.err != APM_OK && is_explicit)
        key_naming_warn(&error);
}

void key_naming_give_all(struct submitter *submitter, struct word_list keys)
{
    json_t *names = keys.n > 0 ? key_names_read(&submitter->target) : nullptr;

    for (uint32_t i = 0; i < keys.n; i++)
        name_one(submitter, keys.list[i], names);
    json_decref(names);
}
