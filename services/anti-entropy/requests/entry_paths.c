#include "services/anti-entropy/requests/entry_paths.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/platform/proof/proof.h"
#include "common/pure/base/must.h"

static_assert((ENTRY_BUCKETS & (ENTRY_BUCKETS - 1)) == 0, "the buckets form a full binary tree");

json_t *entry_paths_add(struct entry_paths *batch, const struct table_row *row)
{
    json_t *entry = json_pack("{s:o, s:o}", "key", proof_base64_json(row->key), "entry",
                              proof_base64_json(row->bytes));

    MUST(batch->n < ENTRY_PATHS_MAX);
    batch->buckets[batch->n] = entry_bucket(row->key);
    batch->leaves[batch->n] = row->leaf;
    batch->entries[batch->n++] = entry;
    return entry;
}

/* Node i has the children 2i and 2i + 1, and the buckets' roots are the second half. Free it. */
static struct hash *tree_of_buckets(struct span roots)
{
    struct hash *tree = mem_new(2 * (size_t)ENTRY_BUCKETS, sizeof(*tree));

    MUST(roots.size == ENTRY_BUCKETS * sizeof(*tree));
    memcpy(tree + ENTRY_BUCKETS, roots.data, roots.size);
    for (size_t i = ENTRY_BUCKETS - 1; i > 1; i--)
        tree[i] = merkle_node(&tree[2 * i], &tree[2 * i + 1]);
    return tree;
}

static json_t *path_json(const struct merkle_path *path)
{
    return proof_base64_json(span_of(path->hashes, path->n_hashes * sizeof(struct hash)));
}

static void fill_entry(const struct entry_paths *batch, uint32_t at, const struct table_rows *rows,
                       const struct hash *tree, struct hash *scratch)
{
    struct merkle_path path = {.n_hashes = 0}, bucket_path = {.n_hashes = 0};
    uint32_t n = 0, index = 0;

    for (uint32_t i = 0; i < rows->n; i++) {
        if (rows->at[i].bucket != batch->buckets[at])
            continue;
        index = hash_eq(&rows->at[i].leaf, &batch->leaves[at]) ? n : index;
        scratch[n++] = rows->at[i].leaf;
    }
    if (n > 0)
        merkle_path(scratch, n, index, &path);
    for (uint32_t node = ENTRY_BUCKETS + batch->buckets[at]; node > 1; node /= 2)
        bucket_path.hashes[bucket_path.n_hashes++] = tree[node ^ 1];
    json_object_update_new(batch->entries[at],
                           json_pack("{s:i, s:i, s:o, s:o}", "index", index, "leaves", n, "path",
                                     path_json(&path), "bucket_path", path_json(&bucket_path)));
}

uint32_t entry_paths_fill(const struct entry_paths *batch, const struct merged_state *state)
{
    bool is_needed[ENTRY_BUCKETS] = {false};
    uint32_t buckets[ENTRY_PATHS_MAX], n_buckets = 0;

    if (batch->n == 0)
        return 0;
    for (uint32_t i = 0; i < batch->n; i++)
        is_needed[batch->buckets[i]] = true;
    for (uint32_t i = 0; i < ENTRY_BUCKETS; i++)
        if (is_needed[i])
            buckets[n_buckets++] = i;
    struct table_rows rows = tables_leaves(state->tables, LAYER_BASE, buckets, n_buckets);
    const uint32_t n_leaves = rows.n;
    struct hash *tree = tree_of_buckets(state->base.is.roots),
                *scratch = mem_new(n_leaves + 1, sizeof(*scratch));
    for (uint32_t i = 0; i < batch->n; i++)
        fill_entry(batch, i, &rows, tree, scratch);
    free(scratch);
    free(tree);
    table_rows_release(&rows);
    return n_leaves;
}
