#include "services/cli/lease/grant_memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/file.h"
#include "common/pure/base/hash.h"

/* Older ones are forgotten: then their late holders have to name them. */
constexpr unsigned GRANTS_MAX = 16;

static bool folder(char out[CLUSTER_PATH_MAX])
{
    return cluster_files_user_dir("XDG_STATE_HOME", ".local/state", "apm2/grants", out,
                                  CLUSTER_PATH_MAX);
}

#define FILE_PATH_MAX (CLUSTER_PATH_MAX + 2 * sizeof(struct hash) + 2)

static bool file_path(const struct grant_place *place, char out[FILE_PATH_MAX])
{
    char in[CLUSTER_PATH_MAX];
    struct hash_text name = hash_to_text(&place->name);

    return folder(in) && snprintf(out, FILE_PATH_MAX, "%s/%s", in, name.text) > 0;
}

struct grant_place grant_place_of(const struct lease_call *call)
{
    const struct submitter_plan *plan = &call->session.plan;
    /* Each name with its final zero, so that no two places are written alike. */
    const struct span parts[] = {
        span_of(apm2_cluster_chain(plan->chain), APM2_HASH_BYTES),
        span_of(apm2_key_public(plan->key), sizeof(struct key)),
        span_of(call->space, strlen(call->space) + 1),
        span_of(call->resource, strlen(call->resource) + 1),
    };

    return (struct grant_place){hash_tagged("apm2/grant-file/1", parts, N_ELEMENTS(parts)),
                                call->space, call->resource};
}

/* A new reference: the list of grants, oldest first. */
static json_t *load(const struct grant_place *place)
{
    char path[FILE_PATH_MAX];
    json_t *file = file_path(place, path) ? json_load_file(path, 0, nullptr) : nullptr;
    json_t *grants = json_incref(json_object_get(file, "grants"));

    json_decref(file);
    return json_is_array(grants) ? grants : json_array();
}

/* Consumes the list. */
static bool save(const struct grant_place *place, json_t *grants)
{
    char path[FILE_PATH_MAX], in[CLUSTER_PATH_MAX];
    json_t *file = json_pack("{s:s, s:s, s:o}", "namespace", place->space, "resource",
                             place->resource, "grants", grants);
    char *text = json_dumps(file, JSON_INDENT(2));

    bool is_written = text != nullptr && folder(in) && file_path(place, path) &&
                      file_make_dirs(in) == APM_OK &&
                      file_replace(path, span_of(text, strlen(text))) == APM_OK;
    free(text);
    json_decref(file);
    return is_written;
}

/* Scripts and terminals have a session each. */
static bool is_of_session(const json_t *grant)
{
    return json_integer_value(json_object_get(grant, "session")) == getsid(0);
}

static bool has_session(const json_t *grants)
{
    for (size_t i = 0; i < json_array_size(grants); i++)
        if (is_of_session(json_array_get(grants, i)))
            return true;
    return false;
}

static enum grant_match choose(const json_t *grants, char ret_id[GRANT_ID_BYTES])
{
    bool is_of_this = has_session(grants);
    const json_t *newest = nullptr;
    uint8_t bytes[APM2_HASH_BYTES];

    for (size_t i = json_array_size(grants); i > 0; i--) {
        const json_t *grant = json_array_get(grants, i - 1);
        if (is_of_this && !is_of_session(grant))
            continue;
        if (newest == nullptr)
            newest = grant;
        else if (strcmp(json_text(grant, "holder"), json_text(newest, "holder")) != 0)
            return GRANT_UNCLEAR;
    }
    const char *id = json_text(newest, "lease_id");
    if (!hex_decode(id, sizeof(bytes), bytes))
        return GRANT_UNKNOWN;
    memcpy(ret_id, id, GRANT_ID_BYTES);
    return GRANT_FOUND;
}

enum grant_match grant_recall(const struct grant_place *place, char ret_id[GRANT_ID_BYTES])
{
    json_t *grants = load(place);
    enum grant_match match = choose(grants, ret_id);

    json_decref(grants);
    return match;
}

static bool take_out(json_t *grants, const char *id)
{
    size_t n = json_array_size(grants);

    for (size_t i = n; i > 0; i--)
        if (strcmp(json_text(json_array_get(grants, i - 1), "lease_id"), id) == 0)
            (void)json_array_remove(grants, i - 1);
    return json_array_size(grants) < n;
}

bool grant_is_known(const struct grant_place *place, const char id[GRANT_ID_BYTES])
{
    json_t *grants = load(place);
    bool is_known = take_out(grants, id);

    json_decref(grants);
    return is_known;
}

bool grant_remember(const struct grant_place *place, const char id[GRANT_ID_BYTES],
                    const char *holder)
{
    json_t *grants = load(place);

    (void)take_out(grants, id);
    if (json_array_size(grants) >= GRANTS_MAX)
        (void)json_array_remove(grants, 0);
    (void)json_array_append_new(grants, json_pack("{s:s, s:s, s:I}", "lease_id", id, "holder",
                                                  holder, "session", (json_int_t)getsid(0)));
    return save(place, grants);
}

void grant_forget(const struct grant_place *place, const char id[GRANT_ID_BYTES])
{
    char path[FILE_PATH_MAX];
    json_t *grants = load(place);

    (void)take_out(grants, id);
    if (json_array_size(grants) > 0) {
        (void)save(place, grants);
        return;
    }
    json_decref(grants);
    if (file_path(place, path))
        (void)unlink(path);
}
