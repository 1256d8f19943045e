#include "services/cli/ops/lease/grant_memory.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/file.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/lease/process_tree.h"

/* Older ones are forgotten: then their late holders have to name them. */
constexpr unsigned GRANTS_MAX = 16;
constexpr unsigned ENDED_MAX = 256;
constexpr unsigned ANCESTORS_MAX = 16;
#define ENDED_FILE "ended"
#define FILE_PATH_MAX (CLUSTER_PATH_MAX + 2 * sizeof(struct hash) + 2)

struct grant_place grant_place_of(const struct submitter *submitter, const char *space,
                                  const char *resource)
{
    /* Each name with its final zero, so that no two places are written alike. */
    const struct span parts[] = {
        span_of(apm2_cluster_chain(submitter->chain), APM2_HASH_BYTES),
        span_of(apm2_key_public(submitter->key), sizeof(struct key)),
        span_of(space, strlen(space) + 1),
        span_of(resource, strlen(resource) + 1),
    };

    return (struct grant_place){hash_tagged("apm2/grant-file/1", parts, N_ELEMENTS(parts)), space,
                                resource};
}

/* ---- the files ---- */

static bool folder(char out[CLUSTER_PATH_MAX])
{
    return cluster_files_user_dir("XDG_STATE_HOME", ".local/state", "apm2/grants", out,
                                  CLUSTER_PATH_MAX);
}

static bool file_path(const char *name, char out[FILE_PATH_MAX])
{
    char in[CLUSTER_PATH_MAX];

    return folder(in) && snprintf(out, FILE_PATH_MAX, "%s/%s", in, name) > 0;
}

/* Keeps other commands from changing the files until the descriptor is closed. -1: no folder. */
static int lock_folder(void)
{
    char in[CLUSTER_PATH_MAX];
    const int fd = folder(in) && file_make_dirs(in) == APM_OK ? open(in, O_RDONLY | O_CLOEXEC) : -1;

    if (fd >= 0)
        (void)flock(fd, LOCK_EX);
    return fd;
}

/* A new reference: the list of grants, oldest first. */
static json_t *load(const char *name)
{
    char path[FILE_PATH_MAX];
    json_t *file = file_path(name, path) ? json_load_file(path, 0, nullptr) : nullptr;
    json_t *grants = json_incref(json_object_get(file, "grants"));

    json_decref(file);
    return json_is_array(grants) ? grants : json_array();
}

/* Consumes the list, and keeps its newest `n_max`. */
static bool save(const char *name, json_t *grants, size_t n_max)
{
    char path[FILE_PATH_MAX];

    while (json_array_size(grants) > n_max)
        (void)json_array_remove(grants, 0);
    const bool is_empty = json_array_size(grants) == 0;
    json_t *file = json_pack("{s:o}", "grants", grants);
    char *text = json_dumps(file, JSON_COMPACT);
    const bool is_written =
        text != nullptr && file_path(name, path) &&
        (is_empty ? unlink(path) == 0 : file_replace(path, span_of(text, strlen(text))) == APM_OK);
    free(text);
    json_decref(file);
    return is_written;
}

/* A new reference; nullptr: the list lacks it. */
static json_t *take_out(json_t *grants, const char *id)
{
    for (size_t i = 0; i < json_array_size(grants); i++) {
        if (strcmp(json_text(json_array_get(grants, i), "lease_id"), id) != 0)
            continue;
        json_t *grant = json_incref(json_array_get(grants, i));
        (void)json_array_remove(grants, i);
        return grant;
    }
    return nullptr;
}

/* ---- whose grant it is ---- */

/* A new reference: this process and those above it in its login session. */
static json_t *own_ancestors(void)
{
    uint64_t marks[ANCESTORS_MAX];
    const size_t n = process_tree_ancestors(marks, N_ELEMENTS(marks));
    json_t *list = json_array();

    for (size_t i = 0; i < n; i++)
        (void)json_array_append_new(list, json_integer((json_int_t)marks[i]));
    return list;
}

/* 0: it is of another login session. Each shared ancestor adds one. */
static size_t nearness_of(const json_t *grant, const json_t *ancestors)
{
    const json_t *theirs = json_object_get(grant, "ancestors");
    size_t nearness = 1;

    if (json_integer_value(json_object_get(grant, "session")) != getsid(0))
        return 0;
    for (size_t i = 0; i < json_array_size(theirs); i++)
        for (size_t k = 0; k < json_array_size(ancestors); k++)
            nearness += json_equal(json_array_get(theirs, i), json_array_get(ancestors, k)) != 0;
    return nearness;
}

/* Among equally near grants. A script that has seen its grant end, and got another, means that. */
enum standing { STANDING_ENDED, STANDING_TENTATIVE, STANDING_GRANTED, STANDING_END };

static enum standing standing_of(const json_t *grant)
{
    if (json_object_get(grant, "place") != nullptr)
        return STANDING_ENDED;
    return json_flag(grant, "tentative") ? STANDING_TENTATIVE : STANDING_GRANTED;
}

static enum grant_match choose(const json_t *grants, const char *holder,
                               char ret_id[GRANT_ID_BYTES])
{
    json_t *ancestors = own_ancestors();
    const json_t *best = nullptr;
    size_t best_rank = 0;
    bool is_tied = false;
    uint8_t bytes[APM2_HASH_BYTES];

    for (size_t i = 0; i < json_array_size(grants); i++) {
        const json_t *grant = json_array_get(grants, i);
        const size_t rank = nearness_of(grant, ancestors) * STANDING_END + standing_of(grant);
        /* With rank 0, it has ended and was another session's. */
        if (rank == 0 || rank < best_rank ||
            (holder != nullptr && strcmp(holder, json_text(grant, "holder")) != 0))
            continue;
        is_tied = rank == best_rank && standing_of(grant) != STANDING_ENDED;
        best = grant;
        best_rank = rank;
    }
    json_decref(ancestors);
    if (!hex_decode(json_text(best, "lease_id"), sizeof(bytes), bytes))
        return GRANT_UNKNOWN;
    if (is_tied)
        return GRANT_UNCLEAR;
    hex_encode(bytes, sizeof(bytes), ret_id);
    return GRANT_FOUND;
}

static bool find_of_job(const struct grant_place *place, const char *holder,
                        char ret_id[GRANT_ID_BYTES])
{
    const char *own = getenv("APM2_LEASE_HOLDER");
    uint8_t id[APM2_HASH_BYTES];

    if (!apm2_grant_of_job(place->space, place->resource, id) ||
        (holder != nullptr && (own == nullptr || strcmp(holder, own) != 0)))
        return false;
    hex_encode(id, sizeof(id), ret_id);
    return true;
}

enum grant_match grant_find(const struct grant_place *place, const char *holder,
                            char ret_id[GRANT_ID_BYTES])
{
    const struct hash_text name = hash_to_text(&place->name);

    if (find_of_job(place, holder, ret_id))
        return GRANT_FOUND;
    /* In this order, because grant_note_end writes them in the other. */
    json_t *grants = load(name.text), *ended = load(ENDED_FILE);
    for (size_t i = 0; i < json_array_size(ended); i++)
        if (strcmp(json_text(json_array_get(ended, i), "place"), name.text) == 0)
            (void)json_array_append(grants, json_array_get(ended, i));
    const enum grant_match match = choose(grants, holder, ret_id);
    json_decref(ended);
    json_decref(grants);
    return match;
}

enum apm_err grant_fail_unclear(const struct grant_place *place, const char *options,
                                struct command_error *ret_error)
{
    (void)command_reject(
        ret_error, OUTCOME_LEASE_LOST,
        "commands of this user were granted \"%s\" more than once, and "
        "the earlier lease has ended; if the present one is meant, name it with %s",
        place->resource, options);
    command_advise(ret_error, ABOUT_LEASED_OBJECT, place->resource);
    return ret_error->err;
}

/* ---- single grants ---- */

bool grant_is_known(const struct grant_place *place, const char id[GRANT_ID_BYTES])
{
    json_t *grants = load(hash_to_text(&place->name).text), *grant = take_out(grants, id);
    const bool is_known = grant != nullptr;

    json_decref(grant);
    json_decref(grants);
    return is_known;
}

bool grant_remember(const struct grant_place *place, const char id[GRANT_ID_BYTES],
                    const char *holder, bool is_tentative)
{
    const struct hash_text name = hash_to_text(&place->name);
    const int lock = lock_folder();
    if (lock < 0)
        return false;

    json_t *grants = load(name.text);
    json_decref(take_out(grants, id));
    (void)json_array_append_new(grants,
                                json_pack("{s:s, s:s, s:b, s:I, s:o}", "lease_id", id, "holder",
                                          holder, "tentative", is_tentative, "session",
                                          (json_int_t)getsid(0), "ancestors", own_ancestors()));
    const bool is_written = save(name.text, grants, GRANTS_MAX);
    (void)close(lock);
    return is_written;
}

void grant_note_end(const struct grant_place *place, const char id[GRANT_ID_BYTES])
{
    const struct hash_text name = hash_to_text(&place->name);
    const int lock = grant_is_known(place, id) ? lock_folder() : -1;
    if (lock < 0)
        return;

    json_t *grants = load(name.text), *ended = load(ENDED_FILE), *grant = take_out(grants, id);
    (void)json_object_set_new(grant, "place", json_string(name.text));
    (void)json_array_append_new(ended, grant);
    (void)save(ENDED_FILE, ended, ENDED_MAX);
    (void)save(name.text, grants, GRANTS_MAX);
    (void)close(lock);
}
