#include "services/cli/etcd/import_snapshot.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"
#include "common/pure/etcd/etcd_name.h"
#include "common/pure/etcd/etcd_term.h"
#include "common/pure/governance/limit.h"

#define PAGE_KEYS 400
#define ZERO_BYTE "AA=="

static int64_t number_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL ? strtoll(text, NULL, 10) : 0;
}

/* A 0 follows the bytes. Free them with free(). */
static uint8_t *bytes_of(const json_t *object, const char *name, size_t *ret_size,
                         struct command_error *error)
{
    const json_t *text = json_object_get(object, name);
    size_t length = json_string_length(text);
    uint8_t *bytes = mem_new(length / 4 * 3 + 1, 1);

    *ret_size = 0;
    if (length > 0 && sodium_base642bin(bytes, length / 4 * 3, json_string_value(text), length,
                                        NULL, ret_size, NULL, sodium_base64_VARIANT_ORIGINAL) != 0)
        (void)command_fail(error, APM_ERR_FAILED, "etcd has sent a %s that is not base64", name);
    return bytes;
}

/* ---- leases ---- */

static int compare_leases(const void *a, const void *b)
{
    return u64_cmp((uint64_t)((const struct import_lease *)a)->id,
                   (uint64_t)((const struct import_lease *)b)->id);
}

static bool has_lease(const struct import_snapshot *snapshot, int64_t id)
{
    return bsearch(&(struct import_lease){.id = id}, snapshot->leases, snapshot->n_leases,
                   sizeof(*snapshot->leases), compare_leases) != NULL;
}

static void read_leases(const struct import_source *source, struct import_snapshot *snapshot,
                        struct command_error *error)
{
    json_t *all = import_source_call(source, "lease/leases", json_object(), error);
    const json_t *list = json_object_get(all, "leases");

    snapshot->leases = mem_new(json_array_size(list) + 1, sizeof(*snapshot->leases));
    for (size_t i = 0; i < json_array_size(list) && error->err == APM_OK; i++) {
        json_t *found = import_source_call(source, "lease/timetolive",
                                           json_incref(json_array_get(list, i)), error);
        const struct import_lease lease = {.id = number_of(found, "ID"),
                                           .ttl_s = number_of(found, "grantedTTL")};
        if (lease.ttl_s > ETCD_TTL_MAX_S)
            (void)command_fail(error, APM_ERR_TOO_LARGE,
                               "the lease %llx has a TTL of a year or more; give its keys another "
                               "lease, and revoke this one in etcd",
                               (unsigned long long)lease.id);
        else if (lease.ttl_s > 0)
            snapshot->leases[snapshot->n_leases++] = lease;
        json_decref(found);
        if (say_has_progress())
            say_progress("%zu leases read", i + 1);
    }
    qsort(snapshot->leases, snapshot->n_leases, sizeof(*snapshot->leases), compare_leases);
    json_decref(all);
}

/* ---- keys ---- */

static void add_key(struct import_snapshot *snapshot, const char *prefix, const json_t *kv,
                    struct command_error *error)
{
    struct import_key key = {.created = number_of(kv, "create_revision"),
                             .modified = number_of(kv, "mod_revision"),
                             .lease = number_of(kv, "lease")};
    struct etcd_name room[2];
    size_t size;

    if (key.lease != 0 && !has_lease(snapshot, key.lease)) /* it has just run out */
        return;
    uint8_t *bytes = bytes_of(kv, "key", &size, error);
    const struct etcd_range range =
        etcd_range_of(prefix, span_of(bytes, size), span_of(NULL, 0), room);
    free(bytes);
    key.name = mem_strdup(range.from);
    key.value = bytes_of(kv, "value", &key.value_size, error);
    if (range.kind != ETCD_RANGE_ONE || key.value_size > OBJECT_VALUE_MAX)
        (void)command_fail(error, APM_ERR_TOO_LARGE,
                           "the key %.200s has %s; remove it from etcd, or make it smaller",
                           key.name + strlen(prefix),
                           range.kind != ETCD_RANGE_ONE ? "a name of more than 1792 characters"
                                                        : "a value of more than 1.5 MiB");
    snapshot->keys[snapshot->n_keys++] = key;
    snapshot->n_bytes += size + key.value_size;
    snapshot->n_cells +=
        (strlen(key.name) + key.value_size + OBJECT_CELL_BYTES - 1) / OBJECT_CELL_BYTES;
}

static json_t *key_after(const json_t *kv, struct command_error *error)
{
    size_t size;
    uint8_t *bytes = bytes_of(kv, "key", &size, error);
    size_t room = sodium_base64_encoded_len(size + 1, sodium_base64_VARIANT_ORIGINAL);
    char *text =
        sodium_bin2base64(mem_new(room, 1), room, bytes, size + 1, sodium_base64_VARIANT_ORIGINAL);
    json_t *key = json_string(text);

    free(text);
    free(bytes);
    return key;
}

/* Consumes `from`. Pages shrink until etcd can send them, and then grow again. */
static json_t *fetch_page(const struct import_source *source, json_t *from,
                          struct import_snapshot *snapshot, struct command_error *error)
{
    json_t *page = NULL;

    for (;; snapshot->page_keys /= 2) {
        page = import_source_call(source, "kv/range",
                                  json_pack("{s:O, s:s, s:i, s:I}", "key", from, "range_end",
                                            ZERO_BYTE, "limit", snapshot->page_keys, "revision",
                                            (json_int_t)snapshot->revision),
                                  error);
        if (error->err != APM_ERR_TOO_LARGE || snapshot->page_keys == 1)
            break;
        *error = (struct command_error){0};
    }
    if (snapshot->page_keys < PAGE_KEYS)
        snapshot->page_keys += 1 + snapshot->page_keys / 8;
    json_decref(from);
    return page;
}

/* Consumes `from`. Returns the next page's first key, or NULL. */
static json_t *read_page(const struct import_source *source, const char *prefix, json_t *from,
                         struct import_snapshot *snapshot, struct command_error *error)
{
    json_t *page = fetch_page(source, from, snapshot, error);
    const json_t *kvs = json_object_get(page, "kvs");
    size_t n = json_array_size(kvs);

    if (snapshot->revision == 0)
        snapshot->revision = (uint64_t)number_of(json_object_get(page, "header"), "revision");
    snapshot->keys =
        mem_resize(snapshot->keys, (snapshot->n_keys + n + 1) * sizeof(*snapshot->keys));
    for (size_t i = 0; i < n && error->err == APM_OK; i++)
        add_key(snapshot, prefix, json_array_get(kvs, i), error);
    json_t *next = error->err == APM_OK && n > 0 && json_is_true(json_object_get(page, "more"))
                       ? key_after(json_array_get(kvs, n - 1), error)
                       : NULL;
    json_decref(page);
    if (say_has_progress())
        say_progress("%zu keys read", snapshot->n_keys);
    return next;
}

enum apm_err import_snapshot_read(const struct import_source *source, const char *prefix,
                                  struct import_snapshot *snapshot, struct command_error *ret_error)
{
    snapshot->page_keys = PAGE_KEYS;
    read_leases(source, snapshot, ret_error);
    for (json_t *from = ret_error->err == APM_OK ? json_string(ZERO_BYTE) : NULL; from != NULL;)
        from = read_page(source, prefix, from, snapshot, ret_error);
    return ret_error->err;
}

void import_snapshot_release(struct import_snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->n_keys; i++) {
        free(snapshot->keys[i].name);
        free(snapshot->keys[i].value);
    }
    free(snapshot->keys);
    free(snapshot->leases);
}

const char *import_snapshot_find_change(const struct import_snapshot *before,
                                        const struct import_snapshot *after)
{
    size_t at = 0;

    for (const struct import_key *key = before->keys; key < before->keys + before->n_keys; key++) {
        int order = at < after->n_keys ? strcmp(after->keys[at].name, key->name) : 1;
        if (order < 0)
            break;
        if (order == 0 ? after->keys[at++].modified != key->modified
                       : key->lease == 0 || has_lease(after, key->lease))
            return key->name;
    }
    return at < after->n_keys ? after->keys[at].name : NULL;
}
