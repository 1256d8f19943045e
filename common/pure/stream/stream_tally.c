#include "common/pure/stream/stream_tally.h"

#include "common/pure/base/must.h"
#include "common/pure/stream/stream_digest.h"

void stream_tally_begin(struct stream_tally *tally, uint32_t n, uint32_t needed, uint64_t next)
{
    MUST(n <= VALIDATORS_MAX && needed > 0);
    *tally = (struct stream_tally){.n = n, .needed = needed, .next = next};
}

bool stream_tally_is_waiting(const struct stream_tally *tally, uint32_t peer)
{
    return tally->claims[peer].item.size > 0;
}

uint64_t stream_tally_from(const struct stream_tally *tally, uint32_t peer)
{
    uint64_t end = tally->claims[peer].end;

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

bool stream_page_has_digests(const struct wire_stream_page *page)
{
    struct wire_stream_digest digest;
    size_t cursor = 0;
    struct span item;

    while (blobs_next(&page->items, &cursor, &item))
        if (wire_decode_as(WIRE_stream_digest, item, &digest) == WIRE_OK)
            return true;
    return false;
}

/* Moves on to the claim's first item at `next` or above. */
static void skip_to(struct stream_claim *claim, uint64_t next)
{
    while (blobs_next(&claim->items, &claim->cursor, &claim->item)) {
        claim->position = position_of(claim->item);
        if (claim->position < next)
            continue;
        claim->is_digest =
            wire_decode_as(WIRE_stream_digest, claim->item, &claim->digest) == WIRE_OK;
        if (!claim->is_digest)
            claim->digest = (struct wire_stream_digest){.size = 0};
        return;
    }
    *claim = (struct stream_claim){.end = claim->end};
}

void stream_tally_hear(struct stream_tally *tally, uint32_t peer, uint64_t from,
                       const struct wire_stream_page *page)
{
    MUST(peer < tally->n && !stream_tally_is_waiting(tally, peer));
    if (from > stream_tally_from(tally, peer))
        return;
    tally->claims[peer] = (struct stream_claim){.end = page->end, .items = page->items};
    skip_to(&tally->claims[peer], tally->next);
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

static void refute(struct stream_tally *tally, uint32_t peer)
{
    tally->claims[peer] = (struct stream_claim){.end = 0};
    tally->contradictors |= UINT64_C(1) << peer;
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

static bool is_digest_of(const struct wire_stream_digest *digest, struct stream_claim *body)
{
    if (digest->size != body->item.size)
        return false;
    if (body->digest.size == 0)
        body->digest = stream_digest_of(body->position, body->item);
    return hash_eq(&digest->digest, &body->digest.digest);
}

static bool are_alike(struct stream_claim *one, struct stream_claim *other)
{
    if (one->is_digest == other->is_digest)
        return one == other || span_eq(one->item, other->item);
    return one->is_digest ? is_digest_of(&one->digest, other) : is_digest_of(&other->digest, one);
}

static bool has_next_item(const struct stream_tally *tally, uint32_t peer)
{
    return stream_tally_is_waiting(tally, peer) && tally->claims[peer].position == tally->next;
}

/* The validators that claim the same item at `next` as this one. 0: they are too few. */
static uint64_t find_vouchers(struct stream_tally *tally, uint32_t peer)
{
    uint64_t vouchers = 0;
    uint32_t n = 0;

    if (!has_next_item(tally, peer))
        return 0;
    for (uint32_t i = 0; i < tally->n; i++) {
        if (!has_next_item(tally, i) || !are_alike(&tally->claims[peer], &tally->claims[i]))
            continue;
        vouchers |= UINT64_C(1) << i;
        n++;
    }
    return n >= tally->needed ? vouchers : 0;
}

static void pass_item(struct stream_tally *tally, uint64_t vouchers)
{
    tally->next++;
    for (uint32_t i = 0; i < tally->n; i++) {
        struct stream_claim *claim = &tally->claims[i];
        if ((vouchers >> i & 1) != 0)
            skip_to(claim, tally->next);
        else if (claim->end >= tally->next)
            refute(tally, i);
    }
}

bool stream_tally_next(struct stream_tally *tally, struct span *ret_item)
{
    pass_quiet_positions(tally);
    for (uint32_t i = 0; i < tally->n; i++) {
        const uint64_t vouchers = tally->claims[i].is_digest ? 0 : find_vouchers(tally, i);
        if (vouchers == 0)
            continue;
        *ret_item = tally->claims[i].item;
        pass_item(tally, vouchers);
        return true;
    }
    return false;
}

struct stream_missing stream_tally_missing(struct stream_tally *tally)
{
    for (uint32_t i = 0; i < tally->n; i++) {
        const uint64_t vouchers = tally->claims[i].is_digest ? find_vouchers(tally, i) : 0;
        if (vouchers != 0)
            return (struct stream_missing){vouchers, tally->claims[i].digest.size};
    }
    return (struct stream_missing){.vouchers = 0};
}

void stream_tally_forget(struct stream_tally *tally, uint64_t peers)
{
    for (uint32_t i = 0; i < tally->n; i++)
        if ((peers >> i & 1) != 0)
            tally->claims[i] = (struct stream_claim){.end = 0};
}
