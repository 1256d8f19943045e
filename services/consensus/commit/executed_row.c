/* The row of an executed block: copies of all its spans. */
#include "services/consensus/commit/commit_log.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

/* The list at the start of the bytes, the names behind it. Returns their end. */
static uint8_t *copy_segments(struct executed_row *row, const struct ledger_segments *segments)
{
    struct store_segment *list = (struct store_segment *)(void *)row->bytes;
    uint8_t *at = row->bytes + segments->n * sizeof(*list);

    for (uint32_t i = 0; i < segments->n; i++) {
        const struct ledger_segment *segment = &segments->list[i];
        size_t size = strlen(segment->head->space);
        memcpy(at, segment->head->space, size);
        list[i] = (struct store_segment){span_of(at, size), segment->first_seq, segment->n_records,
                                         segment->head->chain, segment->tree_root};
        at += size;
    }
    row->row.segments = list;
    row->row.n_segments = segments->n;
    return at;
}

static struct span copy(uint8_t **at, struct span from)
{
    struct span copied = span_of(*at, from.size);

    if (from.size > 0)
        memcpy(*at, from.data, from.size);
    *at += from.size;
    return copied;
}

static uint32_t *list_first_codes(const struct bundle_view *bundles, uint32_t n_bundles)
{
    uint32_t *first = mem_new(n_bundles + 1, sizeof(*first));

    for (uint32_t i = 0; i < n_bundles; i++)
        first[i + 1] = first[i] + bundles[i].events.n;
    return first;
}

void executed_row_init(struct executed_row *row, const struct commit_entry *entry,
                       const struct bundle_view *bundles, const struct executed *executed)
{
    struct span ids = span_of(entry->ids.data, entry->n_bundles * sizeof(struct hash));
    struct span proof = span_of(entry->proof, entry->proof_size);
    size_t segment_size = sizeof(struct store_segment) + ID_BYTES_MAX + 1;

    row->bytes = mem_resize(nullptr, executed->segments.n * segment_size + ids.size + proof.size +
                                         executed->outcomes.size + executed->codes.size + 1);
    row->anchor = nullptr;
    row->row = (struct store_commit_row){
        .height = entry->height,
        .block = entry->id,
        .state_root = executed->state_root,
        .authority_root = executed->authority_root,
        .ledger_root = executed->ledger_root,
        .time_ms = entry->header.time_ms,
    };
    uint8_t *at = copy_segments(row, &executed->segments);
    row->row.bundles = copy(&at, ids);
    row->row.proof = copy(&at, proof);
    row->row.outcomes = copy(&at, executed->outcomes);
    row->codes = copy(&at, executed->codes);
    row->revisions = mem_new(executed->codes.size + 1, sizeof(*row->revisions));
    if (executed->n_applied > 0)
        memcpy(row->revisions, executed->revisions, executed->codes.size * sizeof(*row->revisions));
    row->first_codes = list_first_codes(bundles, entry->n_bundles);
}

void executed_row_add_anchor(struct executed_row *row, const struct ledger *ledger)
{
    struct anchor *anchor = mem_new(1, sizeof(*anchor));
    uint8_t *bytes = mem_new(1, ANCHOR_BYTES_MAX);

    anchor->height = row->row.height;
    anchor->block = row->row.block;
    anchor->authority_root = row->row.authority_root;
    anchor->time_ms = row->row.time_ms;
    anchor->ledger.n = ledger->n;
    memcpy(anchor->ledger.heads, ledger->heads, ledger->n * sizeof(ledger->heads[0]));
    const size_t size = anchor_encode(anchor, bytes);
    row->anchor = mem_resize(bytes, size);
    row->row.anchor = span_of(row->anchor, size);
    free(anchor);
}

bool executed_row_outcome(const struct executed_row *row, const struct hash *bundle,
                          struct wire_outcome *ret_outcome)
{
    size_t i;

    if (!block_ids_find(row->row.bundles, bundle, &i))
        return false;
    *ret_outcome = (struct wire_outcome){
        .bundle = *bundle,
        .height = row->row.height,
        .index = i,
        .block = row->row.block,
        .codes = span_of(row->codes.data + row->first_codes[i],
                         row->first_codes[i + 1] - row->first_codes[i]),
    };
    return true;
}

void executed_row_release(struct executed_row *row)
{
    free(row->bytes);
    free(row->revisions);
    free(row->first_codes);
    free(row->anchor);
    *row = (struct executed_row){0};
}
