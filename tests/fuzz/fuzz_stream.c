/* A page of a stream, as a lying validator sends it; also filters and cursors. */
#include "common/pure/stream/eras.h"
#include "common/pure/stream/stream_cursor.h"
#include "common/pure/stream/stream_filter.h"
#include "common/pure/stream/stream_tally.h"
#include "tests/fuzz/form.h"

/* The same page from two validators is confirmed up to its first digest, and from one not at all.
 */
static void count(const struct wire_stream_page *page)
{
    struct stream_tally tally;
    struct wire_stream_record record;
    struct span item;
    uint32_t n = 0;

    stream_tally_begin(&tally, 4, 2, 0);
    stream_tally_hear(&tally, 3, 0, page);
    MUST(!stream_tally_next(&tally, &item) && tally.next == 0);
    stream_tally_hear(&tally, 1, 0, page);
    for (; stream_tally_next(&tally, &item); n++)
        if (wire_decode_as(WIRE_stream_record, item, &record) == WIRE_OK)
            MUST(stream_topic_of(record.event).resource.size <= EVENT_RESOURCE_MAX);
    MUST(tally.contradictors == 0);
    if (stream_page_has_digests(page))
        MUST(n < page->items.n && stream_tally_missing(&tally).vouchers == (1u << 3 | 1u << 1));
    else
        MUST(n == page->items.n && tally.next == page->end);
}

static void read_eras(struct span bytes)
{
    uint8_t again[ERAS_BYTES_MAX];
    struct eras eras;

    if (eras_decode(bytes, &eras))
        MUST(span_eq(bytes, span_of(again, eras_encode(&eras, again))));
}

static void read_cursor(struct span input)
{
    const struct hash chain = {{9}};
    struct stream_cursor cursor;
    char text[128];

    if (span_to_text(input, text, sizeof(text)) &&
        stream_cursor_read(text, &chain, "kernel", &cursor) == CURSOR_OK)
        MUST(strcmp(text, stream_cursor_print(&cursor, &chain, "kernel").text) == 0);
}

static void run(struct span input)
{
    struct wire_stream_page page;
    struct stream_filter filter;

    read_cursor(input);
    if (stream_filter_decode(input, &filter))
        MUST(filter.n <= input.size / STREAM_KEY_BYTES);
    if (wire_decode_as(WIRE_stream_page, input, &page) != WIRE_OK)
        return;
    read_eras(page.eras);
    if (stream_page_is_sound(&page, 0))
        count(&page);
}

const struct fuzz_target fuzz_target = {.run = run, .mutate = form_mutate};
