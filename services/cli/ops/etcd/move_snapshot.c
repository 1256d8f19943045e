#include "services/cli/ops/etcd/move_snapshot.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"
#include "common/pure/etcd/etcd_name.h"
#include "common/pure/governance/limit.h"

/* Returns the list with room for one more item. */
static void *make_room(void *list, size_t n, size_t item_size, size_t *capacity)
{
    if (n < *capacity)
        return list;
    *capacity = 2 * n + 16;
    return mem_resize(list, *capacity * item_size);
}

void move_snapshot_add_key(struct move_snapshot *snapshot, struct move_key facts,
                           const char *prefix, const struct span pair[2])
{
    const struct span value = pair[1];
    struct etcd_name room[2];
    const struct etcd_range range = etcd_range_of(prefix, pair[0], span_of(nullptr, 0), room);

    facts.name = mem_strdup(range.from);
    facts.value.size = value.size;
    if (range.kind != ETCD_RANGE_ONE)
        facts.flaw = MOVE_LONG_NAME;
    else if (value.size > OBJECT_VALUE_MAX)
        facts.flaw = MOVE_LARGE_VALUE;
    if (snapshot->depth != MOVE_NAMES)
        facts.digest = hash_bytes(value);
    if (snapshot->depth == MOVE_VALUES && facts.flaw == MOVE_NO_FLAW)
        facts.value = move_spool_add(&snapshot->spool, value);
    snapshot->keys =
        make_room(snapshot->keys, snapshot->n_keys, sizeof(facts), &snapshot->keys_capacity);
    snapshot->keys[snapshot->n_keys++] = facts;
}

void move_snapshot_add_lease(struct move_snapshot *snapshot, struct move_lease lease)
{
    snapshot->leases =
        make_room(snapshot->leases, snapshot->n_leases, sizeof(lease), &snapshot->leases_capacity);
    snapshot->leases[snapshot->n_leases++] = lease;
}

static int compare_leases(const void *a, const void *b)
{
    return u64_cmp((uint64_t)((const struct move_lease *)a)->id,
                   (uint64_t)((const struct move_lease *)b)->id);
}

void move_snapshot_sort_leases(struct move_snapshot *snapshot)
{
    if (snapshot->n_leases > 0)
        qsort(snapshot->leases, snapshot->n_leases, sizeof(*snapshot->leases), compare_leases);
}

struct move_lease *move_snapshot_lease(const struct move_snapshot *snapshot, int64_t id)
{
    if (snapshot->n_leases == 0)
        return nullptr;
    return bsearch(&(struct move_lease){.id = id}, snapshot->leases, snapshot->n_leases,
                   sizeof(*snapshot->leases), compare_leases);
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(((const struct move_key *)a)->name, ((const struct move_key *)b)->name);
}

static void release_key(struct move_key *key)
{
    free(key->name);
    free(key->value.bytes);
}

static void count_key(struct move_snapshot *snapshot, const struct move_key *key,
                      const char *prefix)
{
    uint8_t bytes[ETCD_NAME_MAX];

    snapshot->n_bytes += etcd_name_to_key(prefix, key->name, bytes) + key->value.size;
    snapshot->n_cells +=
        (strlen(key->name) + key->value.size + OBJECT_CELL_BYTES - 1) / OBJECT_CELL_BYTES;
}

void move_snapshot_complete(struct move_snapshot *snapshot, const char *prefix)
{
    struct move_key *keys = snapshot->keys;
    size_t n = 0;

    move_snapshot_sort_leases(snapshot);
    if (snapshot->n_keys > 0)
        qsort(keys, snapshot->n_keys, sizeof(*keys), compare_names);
    for (size_t i = 0; i < snapshot->n_keys; i++) {
        struct move_key key = keys[i];
        if (key.lease != 0 && move_snapshot_lease(snapshot, key.lease) == nullptr) {
            release_key(&key);
            continue;
        }
        if (n > 0 && key.flaw == MOVE_NO_FLAW && keys[n - 1].flaw == MOVE_NO_FLAW &&
            strcmp(keys[n - 1].name, key.name) == 0)
            key.flaw = MOVE_SAME_KEY;
        count_key(snapshot, &key, prefix);
        keys[n++] = key;
    }
    snapshot->n_keys = n;
}

void move_snapshot_release(struct move_snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->n_keys; i++)
        release_key(&snapshot->keys[i]);
    free(snapshot->keys);
    free(snapshot->leases);
    move_spool_release(&snapshot->spool);
    *snapshot = (struct move_snapshot){.depth = snapshot->depth};
}

const char *move_snapshot_find_change(const struct move_snapshot *before,
                                      const struct move_snapshot *after)
{
    size_t at = 0;

    for (size_t i = 0; i < before->n_keys; i++) {
        const struct move_key *key = &before->keys[i];
        int order = at < after->n_keys ? strcmp(after->keys[at].name, key->name) : 1;
        if (order < 0)
            break;
        if (order == 0 ? after->keys[at++].modified != key->modified
                       : key->lease == 0 || move_snapshot_lease(after, key->lease) != nullptr)
            return key->name;
    }
    return at < after->n_keys ? after->keys[at].name : nullptr;
}
