/*
 * slice - merges stored records into a layer, a few milliseconds at a time. The live state and the
 * draft of an anchor both use it, so they judge each record alike.
 */
#ifndef APM2_MERGED_SLICE_H
#define APM2_MERGED_SLICE_H

#include "services/anti-entropy/channel/message.h"
#include "services/anti-entropy/merged/cache.h"

/* In the units of a merge's budget, and also the most records in a slice. */
#define SLICE_WORK 256u
#define SLICE_RECENT 4096u

enum decoded_kind { DECODED_OWN, DECODED_REPORT, DECODED_FORGED };

/* One allocation, which owns the bytes. */
struct decoded_record {
    enum decoded_kind kind;
    struct wire_feed_record record;
    struct hash leaf;
    struct carried carried;
    size_t size;
    uint8_t bytes[];
};
struct decoded_record *slice_decode(const struct table_row *row);

/* Signatures that were found good. */
struct verified_reports {
    struct hash recent[SLICE_RECENT];
};
bool slice_verify(struct verified_reports *verified, const struct hash *chain,
                  const struct hash *id, const struct wire_signed_report *report);

struct slicer {
    /* Borrowed. */
    const struct worker_config *config;
    struct verified_reports *verified;

    struct merge merge; /* whose map is a cache */
    /* How far some copy of each recent report is merged. Another copy goes on from there, unless it
     * is a witness of removals, or in a joint namespace. Under the rules 4, what this skips shows
     * in the anchored bytes. */
    struct recent_report {
        struct hash id;
        uint32_t cursor, index;
    } recent[SLICE_RECENT];
};

/* `progress` is that of the first record, and afterwards that of the first unfinished one. Returns
 * how many are finished. A report with a wrong signature becomes DECODED_FORGED. The caller ends
 * the slice with cache_trim. */
uint32_t slice_merge(struct slicer *slicer, struct decoded_record *const *records, uint32_t n,
                     struct merge_progress *progress);
/* True if a copy of the report has reached this layer recently. */
bool slice_has_seen(struct slicer *slicer, const struct hash *id);

#endif
