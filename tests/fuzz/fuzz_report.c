/* Reports as clients and peers send them, and the parts of anchors. */
#include "common/pure/observe/cut.h"
#include "common/pure/observe/merge.h"
#include "tests/fuzz/form.h"

static void read_items(const struct wire_signed_report *report)
{
    struct wire_reported item;

    for (size_t cursor = 0; report_next(report, &cursor, &item);) {
        struct wire_state_entry entry = merge_entry_of(report, &item), names;
        struct entry_key key;
        MUST(report_item_flaw(&item) == nullptr);
        if (item.op == REPORT_REMOVE)
            continue;
        entry_key_value(&key, &entry);
        MUST(entry_key_names(entry_key_span(&key), &names) > 0);
        MUST(span_eq(names.id, item.id) && span_eq(names.kind, item.kind));
    }
}

static void read_feeds(const struct blobs *feeds)
{
    struct anchored feed;

    for (size_t cursor = 0; anchored_next(feeds, &cursor, &feed);)
        (void)merkle_frontier_root(&feed.edge.tree);
}

static void read_sealed(struct span input)
{
    uint8_t restored[CUT_FEED_BYTES_MAX];
    struct wire_sealed_cut cut;
    struct sealed feed;

    if (!sealed_cut_decode(input, &cut))
        return;
    for (size_t cursor = 0; sealed_next(&cut.feeds, &cursor, &feed);)
        (void)sealed_restore(&feed, span_of("kernel", 6), restored);
}

static void run(struct span input)
{
    const struct wire_feed_record record = {.space = span_of("kernel", 6), .payload = input};
    struct wire_feed_manifest manifest;
    struct wire_state_entry names;
    struct wire_feed_cut cut;
    struct carried carried;
    struct anchored feed;

    if (report_decode(input, &carried.report) == nullptr || carried_decode(&record, &carried))
        read_items(&carried.report);
    if (cut_decode(input, &cut))
        read_feeds(&cut.feeds);
    if (manifest_decode(input, &manifest))
        read_feeds(&manifest.feeds);
    read_sealed(input);
    (void)anchored_decode(input, &feed);
    MUST(entry_key_names(input, &names) <= input.size);
}

const struct fuzz_target fuzz_target = {.run = run, .mutate = form_mutate};
