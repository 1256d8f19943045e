/* The lies of false_reads.c about the bodies of pages and streams, and about their digests. */
#include "common/pure/base/must.h"
#include "common/pure/stream/stream_digest.h"
#include "tests/e2e/false_answers.h"

static uint8_t scratch[FRAME_BYTES_MAX];

/* The middle of a large body lies within its value, so the result is still well-formed. */
static void alter(uint8_t *body, size_t size)
{
    body[size / 2] ^= 1;
}

static bool falsify_page(enum lie lie, struct wire_page *page)
{
    if (lie == LIE_DIGEST ? hash_is_zero(&page->digest) : page->facts.size == 0)
        return false;
    if (lie == LIE_DIGEST) {
        page->digest.b[0]++;
    } else if (lie == LIE_ABRIDGE) {
        page->digest = row_facts_digest(page->facts);
        page->facts = span_of(nullptr, 0);
    } else {
        page->facts.data = memcpy(scratch, page->facts.data, page->facts.size);
        alter(scratch, page->facts.size);
    }
    return true;
}

static uint64_t position_of(struct span item)
{
    struct reader reader = reader_of(item);

    (void)reader_array(&reader, UINT32_MAX);
    (void)reader_u64(&reader);
    return reader_u64(&reader);
}

/* Writes what is told in place of the item. False: that is the item itself. */
static bool falsify_item(enum lie lie, struct span item, struct writer *out)
{
    struct wire_stream_digest digest;
    uint8_t bytes[64];
    const bool is_false = lie == LIE_DIGEST
                              ? wire_decode_as(WIRE_stream_digest, item, &digest) == WIRE_OK
                              : item.size >= STREAM_DIGEST_FROM_BYTES;

    if (!is_false || lie == LIE_BODY || lie == LIE_WITHHOLD) {
        writer_bin(out, item);
        if (is_false)
            alter(out->out + out->size - item.size, item.size);
        return is_false;
    }
    if (lie == LIE_DIGEST)
        digest.digest.b[0]++;
    else
        digest = stream_digest_of(position_of(item), item);
    writer_bin(out, span_of(bytes, wire_encode(WIRE_stream_digest, &digest, bytes, sizeof(bytes))));
    return true;
}

static bool falsify_stream(enum lie lie, struct wire_stream_page *page)
{
    struct writer out = writer_of(scratch, sizeof(scratch));
    bool is_false = false;
    struct span item;

    for (size_t cursor = 0; blobs_next(&page->items, &cursor, &item);)
        is_false |= falsify_item(lie, item, &out);
    MUST(!out.overflow);
    page->items.raw = span_of(scratch, out.size);
    return is_false;
}

bool false_body(enum lie lie, struct typed_reply *reply)
{
    if (reply->kind == REPLY_STREAM)
        return falsify_stream(lie, &reply->stream);
    return reply->kind == REPLY_PAGE && falsify_page(lie, &reply->page);
}
