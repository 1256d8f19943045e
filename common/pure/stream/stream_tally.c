#include "common/pure/stream/stream_tally.h"

#include "common/pure/base/must.h"

void stream_tally_begin(struct stream_tally *tally, uint32_t n, uint32_t needed, uint64_t next)
{
    MUST(n <= VALIDATORS_MAX && needed > 0);
    *tally = (struct stream_tally){.n = n, .needed = needed, .next = next};
}

bool stream_tally_is_waiting(const struct stream_tally *tally, uint32_t seat)
{
    return tally->claims[seat].item.size > 0;
}

uint64_t stream_tally_from(const struct stream_tally *tally, uint32_t seat)
{
    uint64_t end = tally->claims[seat].end;

    return end > tally->next ? end : tally->next;
}

/* The first field of every kind of item. UINT64_MAX: malformed. */
static uint64_t position_of(struct span item)
{
    struct reader reader = reader_of(item);

    (void)reader_array(&reader, UINT32_MAX);
    (void)reader_u64(&reader); /* the record's id */
    uint64_t position = reader_u64(&reader);
    return reader.verdict == WIRE_OK ? position : UINT64_MAX;
}

bool stream_page_is_sound(const struct wire_stream_page *page, uint64_t from)
{
    size_t cursor = 0;
    struct span item;

    while (blobs_next(&page->items, &cursor, &item)) {
        uint64_t position = position_of(item);
        if (position < from || position >= page->end)
            return false;
        from = position + 1;
    }
    return from <= page->end && page->end <= INT64_MAX;
}

/* Moves on to the claim's first item at `next` or above. */
static void skip_to(struct stream_claim *claim, uint64_t next)
{
    while (blobs_next(&claim->items, &claim->cursor, &claim->item)) {
        claim->position = position_of(claim->item);
        if (claim->position >= next)
            return;
    }
    *claim = (struct stream_claim){.end = claim->end};
}

void stream_tally_hear(struct stream_tally *tally, uint32_t seat, uint64_t from,
                       const struct wire_stream_page *page)
{
    MUST(seat < tally->n && !stream_tally_is_waiting(tally, seat));
    if (from > stream_tally_from(tally, seat))
        return;
    tally->claims[seat] = (struct stream_claim){.end = page->end, .items = page->items};
    skip_to(&tally->claims[seat], tally->next);
}

uint64_t stream_rank(const uint64_t *values, uint32_t n, uint32_t rank)
{
    uint64_t best = 0;

    for (uint32_t i = 0; i < n; i++) {
        uint32_t n_as_high = 0;
        for (uint32_t j = 0; j < n && values[i] > best; j++)
            n_as_high += values[j] >= values[i];
        if (n_as_high >= rank)
            best = values[i];
    }
    return best;
}

/* The claim says that there is no item below this position. */
static uint64_t quiet_until(const struct stream_claim *claim)
{
    return claim->item.size > 0 ? claim->position : claim->end;
}

static void refute(struct stream_tally *tally, uint32_t seat)
{
    tally->claims[seat] = (struct stream_claim){.end = 0};
    tally->contradictors |= UINT64_C(1) << seat;
}

static void pass_quiet_positions(struct stream_tally *tally)
{
    uint64_t quiet[VALIDATORS_MAX] = {0};

    for (uint32_t i = 0; i < tally->n; i++)
        quiet[i] = quiet_until(&tally->claims[i]);
    uint64_t next = stream_rank(quiet, tally->n, tally->needed);
    if (next <= tally->next)
        return;
    tally->next = next;
    for (uint32_t i = 0; i < tally->n; i++)
        if (stream_tally_is_waiting(tally, i) && quiet[i] < next)
            refute(tally, i);
}

static bool is_agreed(const struct stream_tally *tally, uint32_t seat)
{
    const struct stream_claim *claim = &tally->claims[seat];
    uint32_t n_alike = 0;

    if (!stream_tally_is_waiting(tally, seat) || claim->position != tally->next)
        return false;
    for (uint32_t i = seat; i < tally->n; i++)
        n_alike += span_eq(tally->claims[i].item, claim->item);
    return n_alike >= tally->needed;
}

static void pass_item(struct stream_tally *tally, struct span item)
{
    tally->next++;
    for (uint32_t i = 0; i < tally->n; i++) {
        struct stream_claim *claim = &tally->claims[i];
        if (span_eq(claim->item, item))
            skip_to(claim, tally->next);
        else if (claim->end >= tally->next)
            refute(tally, i);
    }
}

bool stream_tally_next(struct stream_tally *tally, struct span *ret_item)
{
    pass_quiet_positions(tally);
    for (uint32_t i = 0; i < tally->n; i++) {
        if (!is_agreed(tally, i))
            continue;
        *ret_item = tally->claims[i].item;
        pass_item(tally, *ret_item);
        return true;
    }
    return false;
}
