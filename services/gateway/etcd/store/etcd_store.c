#include "services/gateway/etcd/store/etcd_store.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"
#include "common/pure/etcd/etcd_name.h"

/* ---- counting memory ---- */

static size_t key_bytes(const struct etcd_key *key)
{
    return key->size + ETCD_BLOCK_OVERHEAD;
}

static size_t lease_size_of(const struct apm2_object *object)
{
    return object->lease != nullptr ? strlen(object->lease) + 1 : 0;
}

/* With its place in the log, and without its value. */
static size_t version_bytes(const struct etcd_version *version)
{
    return sizeof(*version) + lease_size_of(&version->object) + ETCD_BLOCK_OVERHEAD +
           sizeof(struct etcd_version *);
}

static void adjust(size_t *sum, size_t n, bool is_added)
{
    *sum = is_added ? *sum + n : *sum - n;
}

static void count_block(struct etcd_store *store, size_t n_bytes, bool is_added)
{
    adjust(&store->n_bytes, n_bytes, is_added);
    if (store->pool != nullptr)
        adjust(&store->pool->n_bytes, n_bytes, is_added);
}

static bool is_live(const struct etcd_version *version)
{
    return version != nullptr && !version->is_delete;
}

/* A key is taken out of the count before its newest version changes, and added afterwards. */
static void count_present(struct etcd_store *store, const struct etcd_key *key, bool is_added)
{
    if (!is_live(key->newest))
        return;
    const size_t n_bytes = key_bytes(key) + version_bytes(key->newest);
    adjust(&store->n_present_bytes, n_bytes + etcd_value_bytes(key->newest->value), is_added);
    if (store->pool == nullptr || store->is_past)
        return;
    adjust(&store->pool->n_present_bytes, n_bytes, is_added);
    etcd_pool_mark(store->pool, key->newest->value, is_added);
}

/* ---- versions ---- */

/* It has no value yet, and is in no chain. */
static struct etcd_version *new_version(struct etcd_store *store, struct etcd_key *key,
                                        const struct apm2_object *object)
{
    const size_t lease_size = lease_size_of(object);
    struct etcd_version *version = mem_resize(nullptr, sizeof(*version) + lease_size);

    *version = (struct etcd_version){.object = {.name = key->name,
                                                .value = "",
                                                .revision = object->revision,
                                                .created_revision = object->created_revision,
                                                .n_changes = object->n_changes},
                                     .key = key};
    if (lease_size > 0)
        version->object.lease = memcpy(version + 1, object->lease, lease_size);
    version->n_bytes = (uint32_t)version_bytes(version);
    count_block(store, version->n_bytes, true);
    return version;
}

/* Takes over a reference. */
static void set_value(struct etcd_store *store, struct etcd_version *version,
                      struct etcd_value *value)
{
    version->value = value;
    version->object.value = value->bytes;
    version->object.value_size = etcd_value_size(value);
    version->n_bytes += (uint32_t)etcd_value_bytes(value);
    store->n_bytes += etcd_value_bytes(value);
}

static bool lacks_value(const struct etcd_version *version)
{
    return !version->is_delete && version->value == nullptr;
}

static void inherit_value(struct etcd_store *store, struct etcd_version *version,
                          const struct etcd_version *from)
{
    if (!lacks_value(version) || from == nullptr || from->value == nullptr)
        return;
    from->value->n_references++;
    set_value(store, version, from->value);
}

static void free_versions(struct etcd_store *store, struct etcd_version *version)
{
    while (version != nullptr) {
        struct etcd_version *older = version->older;
        count_block(store, version_bytes(version), false);
        store->n_bytes -= etcd_value_bytes(version->value);
        etcd_pool_release(store->pool, version->value);
        free(version);
        version = older;
    }
}

/* Before the index frees the key. */
static void empty_key(struct etcd_store *store, struct etcd_key *key)
{
    count_present(store, key, false);
    free_versions(store, key->newest);
    count_block(store, key_bytes(key), false);
}

void etcd_store_clear(struct etcd_store *store)
{
    for (struct etcd_key *key = etcd_index_first(&store->index); key != nullptr;
         key = etcd_key_next(key))
        empty_key(store, key);
    etcd_index_clear(&store->index);
    free((void *)store->log);
    *store = (struct etcd_store){.pool = store->pool,
                                 .is_past = store->is_past,
                                 .prefix_size = store->prefix_size,
                                 .index = store->index};
}

static struct etcd_key *set_key(struct etcd_store *store, const char *name, bool exists)
{
    struct etcd_key *key = etcd_index_set(&store->index, name, exists);

    if (key->newest == nullptr)
        count_block(store, key_bytes(key), true);
    return key;
}

static struct etcd_version *add_version(struct etcd_store *store, const struct apm2_object *object,
                                        bool is_delete)
{
    struct etcd_key *key = set_key(store, object->name, !is_delete);
    struct etcd_version *version = new_version(store, key, object);

    version->is_delete = is_delete;
    version->older = key->newest;
    if (object->value != nullptr)
        set_value(store, version, etcd_pool_take(store->pool, object));
    inherit_value(store, version, version->older);
    count_present(store, key, false);
    key->newest = version;
    count_present(store, key, true);
    return version;
}

void etcd_store_load(struct etcd_store *store, const struct apm2_object *object)
{
    (void)add_version(store, object, false);
}

/* ---- the log ---- */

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

static void append_to_log(struct etcd_store *store, struct etcd_version *version)
{
    make_room_in_log(store);
    store->log[store->log_end++] = version;
}

void etcd_store_apply(struct etcd_store *store, const struct apm2_object *object, bool is_delete,
                      uint64_t now_ms)
{
    const struct apm2_object gone = {.name = object->name, .revision = object->revision};
    const struct etcd_key *key = etcd_index_find(&store->index, object->name);

    if (key != nullptr && key->newest->object.revision >= object->revision)
        return;
    struct etcd_version *version = add_version(store, is_delete ? &gone : object, is_delete);
    version->seen_ms = now_ms;
    append_to_log(store, version);
}

void etcd_store_trim_to(struct etcd_store *store, uint64_t revision)
{
    if (revision > store->floor)
        store->floor = revision;
    while (store->log_first < store->log_end &&
           store->log[store->log_first]->object.revision <= store->floor) {
        struct etcd_version *version = store->log[store->log_first++];
        struct etcd_key *key = version->key;
        free_versions(store, version->older);
        version->older = nullptr;
        if (version->is_delete && key->newest == version) {
            empty_key(store, key);
            etcd_index_remove(&store->index, key);
        }
    }
}

void etcd_store_trim(struct etcd_store *store)
{
    etcd_store_trim_to(store, store->log[store->log_first]->object.revision);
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

    while (version != nullptr && version->object.revision > revision)
        version = version->older;
    return is_live(version) ? &version->object : nullptr;
}

const struct apm2_object *etcd_store_get(const struct etcd_store *store, const char *name,
                                         uint64_t revision)
{
    const struct etcd_key *key = etcd_index_find(&store->index, name);

    return key != nullptr ? object_at(key, revision) : nullptr;
}

struct etcd_store_walk etcd_store_walk(const struct etcd_store *store, const char *from,
                                       const char *to, uint64_t revision)
{
    return (struct etcd_store_walk){etcd_index_seek(&store->index, from),
                                    etcd_index_seek(&store->index, to), revision};
}

const struct apm2_object *etcd_store_next(struct etcd_store_walk *walk)
{
    const struct apm2_object *object = nullptr;

    for (; object == nullptr && walk->at != walk->end; walk->at = etcd_key_next(walk->at))
        object = object_at(walk->at, walk->revision);
    return object;
}

/* It undoes the later changes in the present count, unless a walk over the range is shorter. */
size_t etcd_store_count(const struct etcd_store *store, const char *from, const char *to,
                        uint64_t revision)
{
    size_t count = etcd_index_rank(&store->index, to) - etcd_index_rank(&store->index, from);
    const size_t first = etcd_store_find_change(store, revision + 1);

    if (count < store->log_end - first) {
        struct etcd_store_walk walk = etcd_store_walk(store, from, to, revision);
        for (count = 0; etcd_store_next(&walk) != nullptr;)
            count++;
        return count;
    }
    for (size_t i = store->log_end; i-- > first;) {
        const struct etcd_version *change = store->log[i];
        if (is_live(change) != is_live(change->older) && strcmp(change->object.name, from) >= 0 &&
            strcmp(change->object.name, to) < 0)
            adjust(&count, 1, change->is_delete);
    }
    return count;
}

/* ---- history from before the floor ---- */

static bool lacks_older(const struct etcd_store *past, const struct etcd_version *version)
{
    return version->older == nullptr && version->object.revision > past->floor &&
           version->object.n_changes != 1;
}

/* The revision from which on the key is known. 0: it has no gap. No client can read an earlier
 * compacted revision, so that object has none. */
static uint64_t end_of_gap(const struct etcd_store *past, const struct etcd_key *key)
{
    if (strcmp(key->name + strnlen(key->name, past->prefix_size), ETCD_COMPACTED_NAME) == 0 &&
        !lacks_value(key->newest))
        return 0;
    for (const struct etcd_version *version = key->newest; version != nullptr;
         version = version->older)
        if (lacks_value(version) || lacks_older(past, version) ||
            (version->older != nullptr && lacks_value(version->older)))
            return version->object.revision > past->floor ? version->object.revision : 0;
    return 0;
}

size_t etcd_store_mark_gaps(struct etcd_store *past)
{
    size_t n = 0;

    for (struct etcd_key *key = etcd_index_first(&past->index); key != nullptr;
         key = etcd_key_next(key)) {
        key->has_gap = end_of_gap(past, key) != 0;
        n += key->has_gap;
    }
    return n;
}

void etcd_store_fill_gaps(struct etcd_store *past, const struct etcd_store *earlier)
{
    for (const struct etcd_key *found = etcd_index_first(&earlier->index); found != nullptr;
         found = etcd_key_next(found)) {
        struct etcd_key *key = etcd_index_find(&past->index, found->name);
        if (key == nullptr || !is_live(found->newest))
            continue;
        count_present(past, key, false);
        for (struct etcd_version *version = key->newest; version != nullptr;
             version = version->older) {
            if (lacks_older(past, version))
                version->older = new_version(past, key, &found->newest->object);
            inherit_value(past, version, found->newest);
        }
        count_present(past, key, true);
    }
}

/* The versions replace the one that the store has at its floor, which equals the newest of them. */
static void adopt_versions(struct etcd_store *store, const char *name, struct etcd_version *newest)
{
    struct etcd_key *key = etcd_index_find(&store->index, name);

    if (key == nullptr)
        key = set_key(store, name, is_live(newest));
    struct etcd_version **link = &key->newest;
    while (*link != nullptr && (*link)->object.revision > store->floor)
        link = &(*link)->older;
    count_present(store, key, false);
    free_versions(store, *link);
    *link = newest;
    for (struct etcd_version *version = newest; version != nullptr; version = version->older) {
        version->key = key;
        version->object.name = key->name;
        store->n_bytes += version->n_bytes;
    }
    count_present(store, key, true);
}

static void trim_gaps(struct etcd_store *past)
{
    uint64_t floor = 0;

    for (const struct etcd_key *key = etcd_index_first(&past->index); key != nullptr;
         key = etcd_key_next(key)) {
        const uint64_t end = end_of_gap(past, key);
        floor = end > floor ? end : floor;
    }
    etcd_store_trim_to(past, floor);
}

void etcd_store_prepend(struct etcd_store *store, struct etcd_store *past)
{
    trim_gaps(past);
    for (struct etcd_key *key = etcd_index_first(&past->index); key != nullptr;
         key = etcd_key_next(key)) {
        if (key->newest->object.revision <= past->floor)
            continue;
        adopt_versions(store, key->name, key->newest);
        key->newest = nullptr;
    }
    for (size_t i = store->log_first; i < store->log_end; i++)
        append_to_log(past, store->log[i]);
    free((void *)store->log);
    store->log = past->log;
    store->log_first = past->log_first;
    store->log_end = past->log_end;
    store->log_capacity = past->log_capacity;
    store->floor = past->floor;
    past->log = nullptr;
    etcd_store_clear(past);
}
