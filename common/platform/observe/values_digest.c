#include "common/platform/observe/values_digest.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/buf.h"
#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/fold/fold.h"
#include "common/pure/merkle/merkle.h"

struct version {
    struct hash object, slot, id;
    json_t *value;
};

static int by_slot(const void *left, const void *right)
{
    const struct version *a = left, *b = right;
    const int by_object = memcmp(&a->object, &b->object, sizeof(a->object));

    return by_object != 0 ? by_object : memcmp(&a->slot, &b->slot, sizeof(a->slot));
}

static void take_versions(json_t *value, struct buf *list)
{
    json_t *slots = json_object_get(value, "versions");
    const struct wire_feed_record names = {.space = log_text(json_text(value, "namespace")),
                                           .kind = log_text(json_text(value, "kind")),
                                           .key = log_text(json_text(value, "id"))};
    struct version version = {.object = fold_object_of(&names), .value = value};

    for (void *at = json_object_iter(slots); at != nullptr; at = json_object_iter_next(slots, at))
        if (hex_decode(json_object_iter_key(at), sizeof(version.slot), &version.slot) &&
            json_hex(json_object_iter_value(at), sizeof(version.id), &version.id))
            (void)buf_append(list, &version, sizeof(version));
    json_object_del(value, "versions");
}

struct hash values_digest(json_t *values)
{
    json_t *unsorted = json_copy(values);
    struct buf list = {.max = SIZE_MAX / 8};
    struct merkle_frontier tree;

    for (size_t i = 0; i < json_array_size(unsorted); i++)
        take_versions(json_array_get(unsorted, i), &list);
    struct version *versions = (void *)list.data;
    const size_t n = list.size / sizeof(*versions);
    if (n > 0)
        qsort(versions, n, sizeof(*versions), by_slot);
    json_array_clear(values);
    merkle_frontier_init(&tree);
    for (size_t i = 0; i < n; i++) {
        const struct span parts[] = {hash_span(&versions[i].object), hash_span(&versions[i].id)};
        const struct hash leaf = hash_tagged("apm2/version/1", parts, N_ELEMENTS(parts));
        merkle_frontier_append(&tree, &leaf);
        if (i == 0 || versions[i].value != versions[i - 1].value)
            json_array_append(values, versions[i].value);
    }
    json_decref(unsorted);
    buf_release(&list);
    return merkle_frontier_root(&tree);
}
