#include "services/cli/etcd/import_snapshot.h"

#include <openssl/evp.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"
#include "common/pure/etcd/etcd_name.h"
#include "common/pure/etcd/etcd_term.h"
#include "common/pure/governance/limit.h"

#define FIRST_PAGE_KEYS 16u
#define PAGE_NAMES_MAX 20000u
#define PAGE_VALUES_MAX 500u
#define PAGE_BYTES ((size_t)3 * MIB)
/* What a key's numbers add to a page, roughly. */
#define KEY_EXTRA_BYTES 32u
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
    const char *text = json_string_value(json_object_get(object, name));
    const size_t length = json_string_length(json_object_get(object, name));
    uint8_t *bytes = mem_new(length / 4 * 3 + 1, 1);

    *ret_size = 0;
    if (length == 0)
        return bytes;
    if (length % 4 == 0 &&
        EVP_DecodeBlock(bytes, (const uint8_t *)text, (int)length) == (int)(length / 4 * 3))
        *ret_size = length / 4 * 3 - (text[length - 1] == '=') - (text[length - 2] == '=');
    else
        (void)command_fail(error, APM_ERR_FAILED, "etcd has sent a %s that is not base64", name);
    bytes[*ret_size] = 0;
    return bytes;
}

static json_t *call(const struct import_reading *reading, const char *path, json_t *request,
                    struct command_error *error)
{
    json_t *answer = import_source_call(reading->source, path, request, error);

    if (answer != NULL && reading->between != NULL)
        reading->between(reading->context, error);
    return answer;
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

static void read_leases(const struct import_reading *reading, struct import_snapshot *snapshot,
                        struct command_error *error)
{
    json_t *all = call(reading, "lease/leases", json_object(), error);
    const json_t *list = json_object_get(all, "leases");

    snapshot->leases = mem_new(json_array_size(list) + 1, sizeof(*snapshot->leases));
    for (size_t i = 0; i < json_array_size(list) && error->err == APM_OK; i++) {
        json_t *found =
            call(reading, "lease/timetolive", json_incref(json_array_get(list, i)), error);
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
        import_progress_show(reading->progress, i + 1, json_array_size(list), "leases read");
    }
    qsort(snapshot->leases, snapshot->n_leases, sizeof(*snapshot->leases), compare_leases);
    json_decref(all);
}

/* ---- keys ---- */

static void add_key(const struct import_reading *reading, struct import_snapshot *snapshot,
                    const json_t *kv, struct command_error *error)
{
    struct import_key key = {.created = number_of(kv, "create_revision"),
                             .modified = number_of(kv, "mod_revision"),
                             .lease = number_of(kv, "lease")};
    const char *prefix = reading->prefix;
    struct etcd_name room[2];
    size_t size;

    if (key.lease != 0 && !has_lease(snapshot, key.lease)) /* it has just run out */
        return;
    uint8_t *bytes = bytes_of(kv, "key", &size, error);
    const struct etcd_range range =
        etcd_range_of(prefix, span_of(bytes, size), span_of(NULL, 0), room);
    free(bytes);
    key.name = mem_strdup(range.from);
    bytes = bytes_of(kv, "value", &key.value.size, error);
    if (range.kind != ETCD_RANGE_ONE || key.value.size > OBJECT_VALUE_MAX)
        (void)command_fail(error, APM_ERR_TOO_LARGE,
                           "the key %.200s has %s; remove it from etcd, or make it smaller",
                           key.name + strlen(prefix),
                           range.kind != ETCD_RANGE_ONE ? "a name of more than 1792 characters"
                                                        : "a value of more than 1.5 MiB");
    if (error->err == APM_OK && reading->depth == IMPORT_VALUES)
        key.value = import_spool_add(&snapshot->spool, bytes, key.value.size);
    else
        free(bytes);
    snapshot->keys[snapshot->n_keys++] = key;
    snapshot->n_bytes += size + key.value.size;
    snapshot->n_cells +=
        (strlen(key.name) + key.value.size + OBJECT_CELL_BYTES - 1) / OBJECT_CELL_BYTES;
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

/* ---- pages ---- */

/* A range that is read page by page. */
struct pager {
    json_t *from; /* NULL: the last page has been read */
    json_t *end;
    bool omits_values;
    size_t n_asked; /* keys in the next request */
};

/* Aims at PAGE_BYTES, but at most doubles the page, because the next values may be far larger. */
static void resize_page(struct pager *pager, const json_t *kvs)
{
    const size_t n = json_array_size(kvs),
                 n_max = pager->omits_values ? PAGE_NAMES_MAX : PAGE_VALUES_MAX;
    size_t size = 1;

    for (size_t i = 0; i < n; i++)
        size += json_string_length(json_object_get(json_array_get(kvs, i), "key")) +
                json_string_length(json_object_get(json_array_get(kvs, i), "value")) +
                KEY_EXTRA_BYTES;
    const size_t n_fitting = 1 + n * PAGE_BYTES / size;
    pager->n_asked = 2 * pager->n_asked < n_max ? 2 * pager->n_asked : n_max;
    if (pager->n_asked > n_fitting)
        pager->n_asked = n_fitting;
}

/* Asks for fewer keys until etcd can send them. The first page fixes the snapshot's revision. */
static json_t *next_page(const struct import_reading *reading, struct pager *pager,
                         struct import_snapshot *snapshot, struct command_error *error)
{
    json_t *page = NULL;

    for (;; pager->n_asked /= 2) {
        page = call(reading, "kv/range",
                    json_pack("{s:O, s:O, s:I, s:I, s:b}", "key", pager->from, "range_end",
                              pager->end, "limit", (json_int_t)pager->n_asked, "revision",
                              (json_int_t)snapshot->revision, "keys_only", pager->omits_values),
                    error);
        if (page != NULL || error->err != APM_ERR_TOO_LARGE || pager->n_asked == 1)
            break;
        *error = (struct command_error){0};
    }
    const json_t *kvs = json_object_get(page, "kvs");
    const size_t n = json_array_size(kvs);
    if (snapshot->revision == 0)
        snapshot->revision = (uint64_t)number_of(json_object_get(page, "header"), "revision");
    json_decref(pager->from);
    pager->from = n > 0 && json_is_true(json_object_get(page, "more"))
                      ? key_after(json_array_get(kvs, n - 1), error)
                      : NULL;
    resize_page(pager, kvs);
    return page;
}

static void add_page(const struct import_reading *reading, struct import_snapshot *snapshot,
                     const json_t *page, struct command_error *error)
{
    const json_t *kvs = json_object_get(page, "kvs");
    const size_t n = json_array_size(kvs);

    snapshot->keys =
        mem_resize(snapshot->keys, (snapshot->n_keys + n + 1) * sizeof(*snapshot->keys));
    for (size_t i = 0; i < n && error->err == APM_OK; i++)
        add_key(reading, snapshot, json_array_get(kvs, i), error);
}

/* For each page, etcd counts all keys up to the range's end. The many pages of values therefore
 * end where one large page of names has ended. */
static void read_section(const struct import_reading *reading, struct pager *names,
                         struct import_snapshot *snapshot, struct command_error *error)
{
    struct pager values = {.from = json_incref(names->from), .n_asked = FIRST_PAGE_KEYS};
    json_t *page = next_page(reading, names, snapshot, error);
    const size_t n_all = snapshot->n_keys + (size_t)number_of(page, "count");

    if (reading->depth == IMPORT_NAMES) {
        add_page(reading, snapshot, page, error);
        import_progress_show(reading->progress, snapshot->n_keys, n_all, "keys checked in etcd");
    }
    json_decref(page);
    values.end = names->from != NULL ? names->from : names->end;
    while (reading->depth != IMPORT_NAMES && values.from != NULL && error->err == APM_OK) {
        page = next_page(reading, &values, snapshot, error);
        add_page(reading, snapshot, page, error);
        json_decref(page);
        import_progress_show(reading->progress, snapshot->n_keys, n_all, "keys read");
    }
    json_decref(values.from);
}

enum apm_err import_snapshot_read(const struct import_reading *reading,
                                  struct import_snapshot *snapshot, struct command_error *ret_error)
{
    struct pager names = {json_string(ZERO_BYTE), json_string(ZERO_BYTE), true, PAGE_VALUES_MAX};

    read_leases(reading, snapshot, ret_error);
    while (names.from != NULL && ret_error->err == APM_OK)
        read_section(reading, &names, snapshot, ret_error);
    json_decref(names.from);
    json_decref(names.end);
    return ret_error->err;
}

bool import_snapshot_is_current(const struct import_snapshot *snapshot,
                                struct import_source *source, struct command_error *ret_error)
{
    json_t *answer = import_source_call(
        source, "kv/range", json_pack("{s:s, s:b}", "key", ZERO_BYTE, "count_only", true),
        ret_error);
    const uint64_t revision = (uint64_t)number_of(json_object_get(answer, "header"), "revision");

    json_decref(answer);
    return revision == snapshot->revision;
}

void import_snapshot_release(struct import_snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->n_keys; i++) {
        free(snapshot->keys[i].name);
        free(snapshot->keys[i].value.bytes);
    }
    free(snapshot->keys);
    free(snapshot->leases);
    import_spool_release(&snapshot->spool);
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
