/*
 * page_vote - confirms a page of observations value by value.
 *
 * While workers report, two nodes rarely send the same page, although they agree on most of its
 * values. A value is confirmed once f + 1 nodes have shown it in some round of the call. A counter
 * that never stands still gets a total that lies between those of two honest nodes.
 */
#ifndef APM2_OBSERVE_PAGE_VOTE_H
#define APM2_OBSERVE_PAGE_VOTE_H

#include <jansson.h>
#include <stdint.h>

/* Zeroed before the first round. */
struct page_vote {
    json_t *next;      /* where the page ends */
    json_t *confirmed; /* "ID KIND": the value, or null for its absence */
    uint32_t n_rounds;
};

/* Takes one round's answers. Each value comes from the first `n_preferred` of them, whose nodes get
 * the reader's own writes first. Returns the page as a new reference, or nullptr. */
json_t *page_vote_take(struct page_vote *vote, const json_t *pages, uint32_t n_preferred,
                       uint32_t n_needed);
/* Zeroes it. */
void page_vote_release(struct page_vote *vote);

#endif
