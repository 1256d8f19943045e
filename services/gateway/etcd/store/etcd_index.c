#include "services/gateway/etcd/store/etcd_index.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"

/* On each level, the last link that begins before a name, and the live keys before that link. */
struct path {
    struct etcd_link *links[ETCD_INDEX_LEVELS];
    size_t ranks[ETCD_INDEX_LEVELS];
};

static struct etcd_key *descend(const struct etcd_index *index, const char *name, struct path *path)
{
    struct etcd_link *links = (struct etcd_link *)(uintptr_t)index->heads;
    size_t rank = 0;

    for (uint32_t level = ETCD_INDEX_LEVELS; level-- > 0;) {
        while (links[level].next != nullptr && strcmp(links[level].next->name, name) < 0) {
            rank += links[level].n_live;
            links = links[level].next->links;
        }
        path->links[level] = &links[level];
        path->ranks[level] = rank;
    }
    return links[0].next;
}

static size_t rank_of(const struct path *path)
{
    return path->ranks[0] + path->links[0]->n_live;
}

struct etcd_key *etcd_index_seek(const struct etcd_index *index, const char *name)
{
    struct path path;

    return descend(index, name, &path);
}

struct etcd_key *etcd_index_find(const struct etcd_index *index, const char *name)
{
    struct etcd_key *key = etcd_index_seek(index, name);

    return key != nullptr && strcmp(key->name, name) == 0 ? key : nullptr;
}

size_t etcd_index_rank(const struct etcd_index *index, const char *name)
{
    struct path path;

    (void)descend(index, name, &path);
    return rank_of(&path);
}

static uint8_t draw_levels(struct etcd_index *index)
{
    uint8_t n = 1;

    index->random = index->random * UINT64_C(6364136223846793005) + 1;
    for (uint64_t bits = index->random >> 32; (bits & 3) == 0 && n < ETCD_INDEX_LEVELS; bits >>= 2)
        n++;
    return n;
}

/* The new key is not live. */
static struct etcd_key *insert(struct etcd_index *index, const char *name, const struct path *path)
{
    const uint8_t n_levels = draw_levels(index);
    const size_t rank = rank_of(path), name_size = strlen(name) + 1;
    const size_t size = sizeof(struct etcd_key) + n_levels * sizeof(struct etcd_link) + name_size;
    struct etcd_key *key = mem_new(1, size);

    key->name = memcpy((void *)&key->links[n_levels], name, name_size);
    key->n_levels = n_levels;
    key->size = (uint32_t)size;
    for (uint32_t level = 0; level < n_levels; level++) {
        struct etcd_link *split = path->links[level];
        const size_t n_before = rank - path->ranks[level];
        key->links[level] = (struct etcd_link){split->next, split->n_live - n_before};
        *split = (struct etcd_link){key, n_before};
    }
    index->n_keys++;
    return key;
}

struct etcd_key *etcd_index_set(struct etcd_index *index, const char *name, bool is_live)
{
    struct path path;
    struct etcd_key *key = descend(index, name, &path);

    if (key == nullptr || strcmp(key->name, name) != 0)
        key = insert(index, name, &path);
    const size_t was_live = key->links[0].n_live;
    for (uint32_t level = 0; level < ETCD_INDEX_LEVELS; level++) {
        struct etcd_link *link = level < key->n_levels ? &key->links[level] : path.links[level];
        link->n_live = link->n_live - was_live + is_live;
    }
    index->n_live = index->n_live - was_live + is_live;
    return key;
}

void etcd_index_remove(struct etcd_index *index, struct etcd_key *key)
{
    struct path path;

    (void)descend(index, key->name, &path);
    for (uint32_t level = 0; level < key->n_levels; level++) {
        path.links[level]->next = key->links[level].next;
        path.links[level]->n_live += key->links[level].n_live;
    }
    index->n_keys--;
    free(key);
}

void etcd_index_clear(struct etcd_index *index)
{
    for (struct etcd_key *key = etcd_index_first(index), *next; key != nullptr; key = next) {
        next = etcd_key_next(key);
        free(key);
    }
    *index = (struct etcd_index){.random = index->random};
}
