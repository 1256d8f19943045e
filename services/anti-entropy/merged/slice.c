#include "services/anti-entropy/merged/slice.h"

#include "common/platform/os/mem.h"
#include "common/pure/observe/witness.h"

/* For a report's signature and claim. */
constexpr int REPORT_WORK = 2;

struct decoded_record *slice_decode(const struct table_row *row)
{
    struct decoded_record *decoded = mem_resize(nullptr, sizeof(*decoded) + row->bytes.size);

    *decoded =
        (struct decoded_record){.kind = DECODED_FORGED, .leaf = row->leaf, .size = row->bytes.size};
    memcpy(decoded->bytes, row->bytes.data, decoded->size);
    if (wire_decode_as(WIRE_feed_record, span_of(decoded->bytes, decoded->size),
                       &decoded->record) != WIRE_OK)
        return decoded;
    if (!feed_is_report(decoded->record.kind))
        decoded->kind = DECODED_OWN;
    else if (carried_decode(&decoded->record, &decoded->carried))
        decoded->kind = DECODED_REPORT;
    return decoded;
}

static size_t place_of(const struct hash *id)
{
    return u64_list_get(hash_span(id), 0) % SLICE_RECENT;
}

/* The id does not cover the signature, and every node has to judge a record alike. */
bool slice_verify(struct verified_reports *verified, const struct hash *chain,
                  const struct hash *id, const struct wire_signed_report *report)
{
    const struct hash both =
        entry_leaf(hash_span(id), span_of(report->signature.b, sizeof(report->signature.b)));
    struct hash *known = &verified->recent[place_of(&both)];

    if (!hash_eq(known, &both) && !report_verify(chain, id, report))
        return false;
    *known = both;
    return true;
}

bool slice_has_seen(struct slicer *slicer, const struct hash *id)
{
    return hash_eq(&slicer->recent[place_of(id)].id, id);
}

static bool knows_schema(const struct worker_config *config, const struct hash *schema)
{
    for (uint32_t i = 0; i < config->n_schemas && !hash_is_zero(schema); i++)
        if (hash_eq(&config->schemas[i], schema))
            return true;
    return hash_is_zero(schema);
}

static void skip_merged_items(struct slicer *slicer, const struct hash *id,
                              struct merge_progress *progress)
{
    const struct recent_report *recent = &slicer->recent[place_of(id)];

    if (hash_eq(&recent->id, id) && recent->index > progress->index) {
        progress->cursor = recent->cursor;
        progress->index = recent->index;
    }
}

/* Items that wait for their origin are merged again with the next copy, which may bring it. */
static bool merge_carried(struct slicer *slicer, struct decoded_record *decoded,
                          struct merge_progress *progress)
{
    const struct carried *carried = &decoded->carried;

    if (!slicer->merge.uses_rules_5 && carried_needs_rules_5(carried))
        return true;
    if (!witness_applies(&slicer->merge, carried))
        skip_merged_items(slicer, &carried->id, progress);
    if (progress->index == 0 &&
        !slice_verify(slicer->verified, &slicer->config->chain, &carried->id, &carried->report)) {
        decoded->kind = DECODED_FORGED;
        return true;
    }
    const bool is_done = merge_report(&slicer->merge, &decoded->record, carried, progress);
    /* An anchor's bytes must not depend on where its slices end. */
    if ((is_done || slicer->merge.anchor == 0) && !carried->summary.removes &&
        !progress->has_waiting && progress->verdict.effect != COPY_IS_SKIPPED)
        slicer->recent[place_of(&carried->id)] =
            (struct recent_report){carried->id, (uint32_t)progress->cursor, progress->index};
    return is_done;
}

struct slice {
    struct slicer *slicer;
    struct decoded_record *const *records;
    uint32_t at, n;
    uint32_t n_planned;
    const struct merge_progress *progress;
};

/* At the first cache miss, one query reads all the entries that the slice needs. */
static void plan(void *context)
{
    struct slice *slice = context;
    struct merge merge = slice->slicer->merge;
    struct merge_progress progress = {.cursor = slice->progress->cursor,
                                      .index = slice->progress->index};

    merge.budget++; /* the item that is under way has been paid for */
    for (uint32_t i = slice->at; i < slice->n && merge.budget > 0; i++) {
        const struct decoded_record *decoded = slice->records[i];
        if (decoded->kind == DECODED_OWN)
            merge_prefetch_record(&merge, &decoded->record, &decoded->leaf);
        if (decoded->kind == DECODED_REPORT) {
            skip_merged_items(slice->slicer, &decoded->carried.id, &progress);
            merge_prefetch_report(&merge, &decoded->record, &decoded->carried, &progress);
            merge.budget -= REPORT_WORK;
        }
        progress.cursor = progress.index = 0;
        slice->n_planned = i + 1;
    }
}

uint32_t slice_merge(struct slicer *slicer, struct decoded_record *const *records, uint32_t n,
                     struct merge_progress *progress)
{
    struct slice slice = {slicer, records, 0, n, 0, progress};
    struct merge *merge = &slicer->merge;
    struct cache *cache = merge->map.context;

    cache->reader = &slice;
    cache->budget = &merge->budget;
    for (merge->budget = SLICE_WORK; slice.at < n && merge->budget > 0; slice.at++) {
        struct decoded_record *decoded = records[slice.at];
        /* A plan falls short if it has counted the items of a copy that is then skipped. */
        if (slice.at + 1 >= slice.n_planned)
            cache->read_ahead = plan;
        if (decoded->kind == DECODED_OWN &&
            !merge_record(merge, &decoded->record, &decoded->leaf,
                          knows_schema(slicer->config, &decoded->record.schema)))
            break;
        if (decoded->kind == DECODED_REPORT && !merge_carried(slicer, decoded, progress))
            break;
        merge->budget -= decoded->kind != DECODED_OWN ? REPORT_WORK : 0;
        progress->cursor = progress->index = 0;
        progress->has_waiting = false;
    }
    cache->read_ahead = nullptr;
    cache->reader = cache->budget = nullptr;
    return slice.at;
}
