/*
 * stream_tally - the items of a stream that enough validators agree on, in order.
 *
 * Pure. A page claims two things: that its items exist, and that no others do. The tally passes a
 * position only when `needed` validators make the same claim about it. One of them is honest, so
 * nothing is invented, hidden or moved. The pages may begin and end at different positions, and a
 * validator that is silent or lies holds up nothing that the others have sent.
 *
 * An item's digest (stream_digest.h) is the same claim as the item. One validator has to send the
 * item itself, the *body*, before the tally passes it.
 *
 * All pages have to be of one stream, with one filter.
 */
#ifndef APM2_STREAM_TALLY_H
#define APM2_STREAM_TALLY_H

#include "common/pure/wire/wire.h"

/* What one validator has said about the positions from the tally's `next` on. */
struct stream_claim {
    uint64_t end;
    struct span item;                 /* its first one that is not confirmed; empty: none */
    uint64_t position;                /* of that item */
    bool is_digest;                   /* the validator has sent only that */
    struct wire_stream_digest digest; /* of a body, it is zero until it is needed */
    struct blobs items;
    size_t cursor;
};

struct stream_tally {
    uint32_t n, needed;
    uint64_t next; /* every item below it has been returned */
    uint64_t
        contradictors; /* a bit for each validator whose claim was refuted; the caller clears */
    struct stream_claim claims[VALIDATORS_MAX];
};

void stream_tally_begin(struct stream_tally *tally, uint32_t n, uint32_t needed, uint64_t next);

/* Does the validator's last page hold items that are not confirmed yet? Then it is not asked. */
bool stream_tally_is_waiting(const struct stream_tally *tally, uint32_t peer);
/* Where its next page has to begin. */
uint64_t stream_tally_from(const struct stream_tally *tally, uint32_t peer);

/* Are the page's items in order, and between `from` and its end? */
bool stream_page_is_sound(const struct wire_stream_page *page, uint64_t from);
bool stream_page_has_digests(const struct wire_stream_page *page);
/* A sound page of a validator that is not waiting (MUST). Its items are borrowed while that
 * validator waits. A page that would leave a gap is ignored. */
void stream_tally_hear(struct stream_tally *tally, uint32_t peer, uint64_t from,
                       const struct wire_stream_page *page);

/* The next confirmed item, whose position is `next` - 1. False: there is none now, although `next`
 * may have advanced. */
bool stream_tally_next(struct stream_tally *tally, struct span *ret_item);

/* An item that enough validators vouch for, although none has sent its body. */
struct stream_missing {
    uint64_t vouchers; /* a bit for each; 0: no body is missing */
    uint64_t size;
};
/* Call it when stream_tally_next has no more. */
struct stream_missing stream_tally_missing(struct stream_tally *tally);
/* Forgets what these validators have said from `next` on, so that they can be asked again. */
void stream_tally_forget(struct stream_tally *tally, uint64_t peers);

/* The `rank`-th highest of `n` values, counted from 1: `rank` of them are at least as high. */
uint64_t stream_rank(const uint64_t *values, uint32_t n, uint32_t rank);

#endif
