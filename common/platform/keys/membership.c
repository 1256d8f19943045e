#include "common/platform/keys/membership.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_input.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"

#define FILE_BYTES_MAX (256u * KIB)
/* Under a second, so that a service with one turn a second looks in each. */
constexpr unsigned LOOK_MS = 900;

void membership_of_genesis(const struct genesis *genesis, struct membership *ret_membership)
{
    ret_membership->n = genesis->n_validators;
    memcpy(ret_membership->cards, genesis->cards, sizeof(ret_membership->cards));
    ret_membership->set = genesis->set;
    ret_membership->recovered_height = 0;
    ret_membership->has_unlisted_key = false;
    ret_membership->n_spaces = 0;
    ret_membership->n_wall_clocks = 0;
    memset(ret_membership->wall_clocks, 0, sizeof(ret_membership->wall_clocks));
    memset(&ret_membership->ever, 0, sizeof(ret_membership->ever));
    for (uint32_t i = 0; i < genesis->n_validators; i++)
        feed_keys_add(&ret_membership->ever, genesis->cards[i].id, &genesis->cards[i].feed);
}

uint32_t membership_index_of(const struct membership *membership, const struct key *key)
{
    uint32_t i = 0;

    while (i < VALIDATORS_MAX && !key_eq(&membership->cards[i].key, key))
        i++;
    return i;
}

/* ---- the file ---- */

static bool path_of(const char *run_dir, char *path, size_t capacity)
{
    int size = snprintf(path, capacity, "%s/" MEMBERSHIP_FILE, run_dir);

    return size > 0 && (size_t)size < capacity;
}

static json_t *spaces_to_json(const struct membership *membership)
{
    json_t *spaces = json_array();

    for (uint32_t i = 0; i < membership->n_spaces; i++)
        json_array_append_new(spaces,
                              json_pack("{s:s,s:I}", "name", membership->spaces[i].name, "height",
                                        (json_int_t)membership->spaces[i].height));
    return spaces;
}

static bool spaces_from_json(const json_t *spaces, struct membership *ret_membership)
{
    uint32_t n = (uint32_t)json_array_size(spaces);

    ret_membership->n_spaces = 0;
    for (; ret_membership->n_spaces < n && n <= NAMESPACES_MAX; ret_membership->n_spaces++) {
        struct made_space *space = &ret_membership->spaces[ret_membership->n_spaces];
        const json_t *json = json_array_get(spaces, ret_membership->n_spaces);
        if (!json_field_text(json, "name", space->name, sizeof(space->name)) ||
            !json_field_u64(json, "height", INT64_MAX, &space->height))
            return false;
    }
    return n <= NAMESPACES_MAX;
}

static json_t *clocks_to_json(const struct membership *membership)
{
    json_t *names = json_array();

    for (uint32_t i = 0; i < membership->n_wall_clocks; i++)
        json_array_append_new(names, json_string(membership->wall_clocks[i]));
    return names;
}

static bool clocks_from_json(const json_t *names, struct membership *ret_membership)
{
    uint32_t n = (uint32_t)json_array_size(names);

    memset(ret_membership->wall_clocks, 0, sizeof(ret_membership->wall_clocks));
    ret_membership->n_wall_clocks = n;
    for (uint32_t i = 0; i < n && n <= NAMESPACES_MAX; i++) {
        const char *name = json_string_value(json_array_get(names, i));
        if (name == nullptr || strlen(name) > ID_BYTES_MAX)
            return false;
        memcpy(ret_membership->wall_clocks[i], name, strlen(name));
    }
    return n <= NAMESPACES_MAX;
}

static json_t *feed_keys_to_json(const struct feed_keys *keys)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < keys->n; i++)
        json_array_append_new(list, json_pack("{s:s,s:o}", "id", keys->list[i].author, "key",
                                              json_of_hex(keys->list[i].key.b, 32)));
    return list;
}

static bool feed_keys_from_json(const json_t *list, struct feed_keys *ret_keys)
{
    memset(ret_keys, 0, sizeof(*ret_keys));
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *json = json_array_get(list, i);
        struct feed_key read;
        if (!json_field_text(json, "id", read.author, sizeof(read.author)) ||
            !json_field_hex(json, "key", 32, read.key.b))
            return false;
        feed_keys_add(ret_keys, read.author, &read.key);
    }
    return true;
}

json_t *t0_to_json(const struct t0_set *t0)
{
    json_t *keys = json_array();

    for (uint32_t i = 0; i < t0->n; i++)
        json_array_append_new(keys, json_of_hex(t0->keys[i].b, 32));
    return json_pack("{s:o,s:i}", "keys", keys, "threshold", (int)t0->threshold);
}

/* Where none are named, those of genesis stay. */
static bool t0_from_json(const json_t *json, struct t0_set *t0)
{
    const json_t *keys = json_object_get(json, "keys");
    size_t n = json_array_size(keys);
    uint64_t threshold = 0;

    if (n == 0)
        return true;
    if (n > N_ELEMENTS(t0->keys) || !json_field_u64(json, "threshold", n, &threshold))
        return false;
    *t0 = (struct t0_set){.n = (uint32_t)n, .threshold = (uint32_t)threshold};
    for (size_t i = 0; i < n; i++)
        if (!json_hex(json_array_get(keys, i), 32, t0->keys[i].b))
            return false;
    return threshold > 0;
}

bool membership_is_alike(const struct membership *a, const struct membership *b)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        if (!key_eq(&a->cards[i].key, &b->cards[i].key) ||
            memcmp(a->cards[i].signature.b, b->cards[i].signature.b, sizeof(struct sig)) != 0)
            return false;
    return a->n == b->n;
}

static char *to_text(const struct membership *membership)
{
    const struct validator_set *set = &membership->set;
    json_t *cards = json_array();

    for (uint32_t i = 0; i < membership->n; i++)
        json_array_append_new(cards, card_to_json(&membership->cards[i]));
    json_t *json = json_pack("{s:o,s:I,s:o,s:o}", "chain", json_of_hex(set->chain.b, 32), "epoch",
                             (json_int_t)set->epoch, "root", json_of_hex(set->root.b, 32),
                             "validators", cards);
    if (membership->recovered_height > 0)
        json_object_set_new(json, "recovered_height",
                            json_integer((json_int_t)membership->recovered_height));
    if (membership->n_spaces > 0)
        json_object_set_new(json, "namespaces", spaces_to_json(membership));
    if (membership->n_wall_clocks > 0)
        json_object_set_new(json, "wall_clocks", clocks_to_json(membership));
    json_object_set_new(json, "feed_keys", feed_keys_to_json(&membership->ever));
    if (membership->has_unlisted_key)
        json_object_set_new(json, "unlisted_key", json_true());
    json_object_set_new(json, "t0", t0_to_json(&set->t0));
    json_object_set_new(json, "rules", json_integer((json_int_t)set->rules));
    return json_into_text(json, JSON_INDENT(1) | JSON_SORT_KEYS);
}

enum apm_err membership_write(const char *run_dir, const struct membership *membership)
{
    char path[256], *text = to_text(membership);
    struct span bytes = span_of(text, strlen(text));
    struct buf old;
    enum apm_err err = path_of(run_dir, path, sizeof(path)) ? APM_OK : APM_ERR_TOO_LARGE;

    if (err == APM_OK && file_read(path, FILE_BYTES_MAX, &old) == APM_OK) {
        bool is_same = span_eq(buf_span(&old), bytes);
        buf_release(&old);
        if (is_same) {
            free(text);
            return APM_OK;
        }
    }
    if (err == APM_OK)
        err = file_replace(path, bytes);
    if (err == APM_OK)
        (void)chmod(path, 0644); /* all of it is public, and other users' clients need it */
    free(text);
    return err;
}

static bool from_json(const json_t *json, const struct genesis *genesis,
                      struct membership *ret_membership)
{
    const json_t *cards = json_object_get(json, "validators");
    struct membership *members = ret_membership;
    struct error_detail ignored = {""};
    struct hash chain;

    members->has_unlisted_key = json_is_true(json_object_get(json, "unlisted_key"));
    members->recovered_height = 0;
    (void)json_field_u64(json, "recovered_height", INT64_MAX, &members->recovered_height);
    (void)json_field_u64(json, "rules", INT64_MAX, &members->set.rules);
    members->n = (uint32_t)json_array_size(cards);
    if (members->n == 0 || members->n > VALIDATORS_MAX ||
        !json_field_hex(json, "chain", 32, chain.b) || !hash_eq(&chain, &genesis->chain) ||
        !json_field_hex(json, "root", 32, members->set.root.b) ||
        !json_field_u64(json, "epoch", INT64_MAX, &members->set.epoch) ||
        !t0_from_json(json_object_get(json, "t0"), &members->set.t0) ||
        !spaces_from_json(json_object_get(json, "namespaces"), members) ||
        !feed_keys_from_json(json_object_get(json, "feed_keys"), &members->ever) ||
        !clocks_from_json(json_object_get(json, "wall_clocks"), members))
        return false;
    for (uint32_t i = 0; i < members->n; i++) {
        if (card_from_json(json_array_get(cards, i), &members->cards[i], &ignored) != APM_OK)
            return false;
        members->set.keys[i] = members->cards[i].key;
    }
    members->set.n = members->n;
    members->set.offset = schedule_offset(&members->set.root, members->n);
    return true;
}

static struct file_stamp stamp_of(const char *path)
{
    struct stat status;

    if (stat(path, &status) != 0)
        return (struct file_stamp){0, 0};
    return (struct file_stamp){(int64_t)status.st_mtim.tv_sec * 1000000000 + status.st_mtim.tv_nsec,
                               status.st_ino};
}

/* False: there is no file, or it is of no use. */
static bool read_file(const char *path, const struct genesis *genesis,
                      struct membership *ret_membership)
{
    json_t *json = nullptr;

    if (json_input_file(path, FILE_BYTES_MAX, JSON_INPUT_DENSE | JSON_INPUT_REPEATED, &json,
                        nullptr) != APM_OK)
        return false;
    bool is_good = from_json(json, genesis, ret_membership);
    json_decref(json);
    return is_good;
}

void membership_follow(const char *run_dir, const struct genesis *genesis,
                       struct membership_view *ret_view)
{
    struct membership_view *view = ret_view;

    membership_of_genesis(genesis, &view->members);
    view->genesis = genesis;
    view->stamp = (struct file_stamp){0, 0};
    if (!path_of(run_dir, view->path, sizeof(view->path)))
        return;
    view->stamp = stamp_of(view->path);
    if (!read_file(view->path, genesis, &view->members))
        membership_of_genesis(genesis, &view->members);
}

bool membership_has_changed(struct membership_view *view, uint64_t now_ms)
{
    if (now_ms < view->looked_ms + LOOK_MS)
        return false;
    view->looked_ms = now_ms;
    struct file_stamp stamp = stamp_of(view->path);
    if (stamp.written_ns == view->stamp.written_ns && stamp.inode == view->stamp.inode)
        return false;
    view->stamp = stamp;
    struct membership *now = mem_new(1, sizeof(*now));
    now->set = view->members.set;
    bool is_other =
        read_file(view->path, view->genesis, now) &&
        (now->set.epoch != view->members.set.epoch || now->n_spaces != view->members.n_spaces ||
         memcmp(now->wall_clocks, view->members.wall_clocks, sizeof(now->wall_clocks)) != 0 ||
         memcmp(&now->ever, &view->members.ever, sizeof(now->ever)) != 0 ||
         !membership_is_alike(now, &view->members));
    free(now);
    return is_other;
}
