#include "services/gateway/etcd/etcd_store.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"

/* What the allocator adds to a block, and a place in the log. */
#define OVERHEAD_BYTES 32u

struct etcd_key {
    struct etcd_version *newest;
    const char *name;
    uint32_t n_levels, n_bytes;
    struct etcd_key *next[]; /* the name follows */
};

/* ---- names ---- */

/* The first key that is not before the name. `ret_links` point to it, or past it, on each level. */
static struct etcd_key *seek(const struct etcd_store *store, const char *name,
                             struct etcd_key **ret_links[ETCD_STORE_LEVELS])
{
    struct etcd_key **next = (struct etcd_key **)(uintptr_t)store->heads;

    for (uint32_t level = ETCD_STORE_LEVELS; level-- > 0;) {
        while (next[level] != NULL && strcmp(next[level]->name, name) < 0)
            next = next[level]->next;
        ret_links[level] = &next[level];
    }
    return next[0];
}

static uint32_t draw_levels(struct etcd_store *store)
{
    uint32_t n = 1;

    store->random = store->random * UINT64_C(6364136223846793005) + 1;
    for (uint64_t bits = store->random >> 32; (bits & 3) == 0 && n < ETCD_STORE_LEVELS; bits >>= 2)
        n++;
    return n;
}

static struct etcd_key *find_or_add(struct etcd_store *store, const char *name)
{
    struct etcd_key **links[ETCD_STORE_LEVELS];
    struct etcd_key *key = seek(store, name, links);

    if (key != NULL && strcmp(key->name, name) == 0)
        return key;
    uint32_t n_levels = draw_levels(store);
    size_t size = sizeof(*key) + n_levels * sizeof(struct etcd_key *) + strlen(name) + 1;
    key = mem_new(1, size);
    key->name = memcpy((void *)&key->next[n_levels], name, strlen(name) + 1);
    key->n_levels = n_levels;
    key->n_bytes = (uint32_t)size + OVERHEAD_BYTES;
    for (uint32_t level = 0; level < n_levels; level++) {
        key->next[level] = *links[level];
        *links[level] = key;
    }
    store->n_bytes += key->n_bytes;
    store->n_keys++;
    return key;
}

static void free_versions(struct etcd_store *store, struct etcd_version *version)
{
    while (version != NULL) {
        struct etcd_version *older = version->older;
        store->n_bytes -= version->n_bytes;
        free(version);
        version = older;
    }
}

static void remove_key(struct etcd_store *store, struct etcd_key *key)
{
    struct etcd_key **links[ETCD_STORE_LEVELS];

    (void)seek(store, key->name, links);
    for (uint32_t level = 0; level < key->n_levels; level++)
        *links[level] = key->next[level];
    free_versions(store, key->newest);
    store->n_bytes -= key->n_bytes;
    store->n_keys--;
    free(key);
}

void etcd_store_clear(struct etcd_store *store)
{
    for (struct etcd_key *key = store->heads[0], *next; key != NULL; key = next) {
        next = key->next[0];
        free_versions(store, key->newest);
        free(key);
    }
    free((void *)store->log);
    *store = (struct etcd_store){.random = store->random};
}

/* ---- versions ---- */

static struct etcd_version *add_version(struct etcd_store *store, const struct apm2_object *object)
{
    struct etcd_key *key = find_or_add(store, object->name);
    const struct apm2_object *valued =
        object->value == NULL && key->newest != NULL ? &key->newest->object : object;
    size_t lease_size = object->lease != NULL ? strlen(object->lease) + 1 : 0;
    size_t value_size = valued->value != NULL ? valued->value_size : 0;
    size_t size = sizeof(struct etcd_version) + lease_size + value_size;
    struct etcd_version *version = mem_resize(NULL, size);
    char *texts = (char *)(version + 1);

    *version = (struct etcd_version){.object = {.name = key->name,
                                                .value = texts + lease_size,
                                                .value_size = value_size,
                                                .revision = object->revision,
                                                .created_revision = object->created_revision,
                                                .n_changes = object->n_changes},
                                     .older = key->newest,
                                     .key = key,
                                     .n_bytes = size + OVERHEAD_BYTES};
    if (lease_size > 0)
        version->object.lease = memcpy(texts, object->lease, lease_size);
    if (value_size > 0)
        memcpy(texts + lease_size, valued->value, value_size);
    store->n_bytes += version->n_bytes;
    return key->newest = version;
}

void etcd_store_load(struct etcd_store *store, const struct apm2_object *object)
{
    (void)add_version(store, object);
}

static void make_room_in_log(struct etcd_store *store)
{
    size_t n = store->log_end - store->log_first;

    if (store->log_end < store->log_capacity)
        return;
    if (n > 0)
        memmove((void *)store->log, (void *)(store->log + store->log_first),
                n * sizeof(struct etcd_version *));
    store->log_first = 0;
    store->log_end = n;
    store->log_capacity = 2 * n + 16;
    store->log =
        mem_resize((void *)store->log, store->log_capacity * sizeof(struct etcd_version *));
}

static size_t history_bytes(const struct etcd_version *version)
{
    return (version->older != NULL ? version->older->n_bytes : 0) +
           (version->is_delete ? version->n_bytes + version->key->n_bytes : 0);
}

void etcd_store_apply(struct etcd_store *store, const struct apm2_object *object, bool is_delete,
                      uint64_t now_ms)
{
    const struct apm2_object gone = {
        .name = object->name, .value = "", .revision = object->revision};
    struct etcd_version *version = add_version(store, is_delete ? &gone : object);

    version->is_delete = is_delete;
    version->seen_ms = now_ms;
    store->n_history_bytes += history_bytes(version);
    make_room_in_log(store);
    store->log[store->log_end++] = version;
}

void etcd_store_trim(struct etcd_store *store)
{
    store->floor = store->log[store->log_first]->object.revision;
    while (store->log_first < store->log_end &&
           store->log[store->log_first]->object.revision == store->floor) {
        struct etcd_version *version = store->log[store->log_first++];
        store->n_history_bytes -= history_bytes(version);
        free_versions(store, version->older);
        version->older = NULL;
        if (version->is_delete && version->key->newest == version)
            remove_key(store, version->key);
    }
}

/* ---- reading ---- */

size_t etcd_store_find_change(const struct etcd_store *store, uint64_t revision)
{
    size_t low = store->log_first, high = store->log_end;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (store->log[middle]->object.revision < revision)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static const struct apm2_object *object_at(const struct etcd_key *key, uint64_t revision)
{
    const struct etcd_version *version = key->newest;

    while (version != NULL && version->object.revision > revision)
        version = version->older;
    return version != NULL && !version->is_delete ? &version->object : NULL;
}

const struct apm2_object *etcd_store_get(const struct etcd_store *store, const char *name,
                                         uint64_t revision)
{
    struct etcd_key **links[ETCD_STORE_LEVELS];
    const struct etcd_key *key = seek(store, name, links);

    return key != NULL && strcmp(key->name, name) == 0 ? object_at(key, revision) : NULL;
}

struct etcd_store_walk etcd_store_walk(const struct etcd_store *store, const char *from,
                                       const char *to, uint64_t revision)
{
    struct etcd_key **links[ETCD_STORE_LEVELS];
    const struct etcd_key *first = seek(store, from, links);

    return (struct etcd_store_walk){first, seek(store, to, links), revision};
}

const struct apm2_object *etcd_store_next(struct etcd_store_walk *walk)
{
    const struct apm2_object *object = NULL;

    for (; object == NULL && walk->at != walk->end; walk->at = walk->at->next[0])
        object = object_at(walk->at, walk->revision);
    return object;
}
