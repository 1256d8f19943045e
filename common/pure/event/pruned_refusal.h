/*
 * pruned_refusal - what a node says of a bundle that may stand in a block that it has pruned.
 *
 * Pure. The error is NOT_CURRENT, on which every client asks other nodes and concludes nothing. The
 * text also says how old the pruned blocks are at least. A client that signed the bundle more
 * recently knows from this that the bundle is not among them.
 */
#ifndef APM2_PRUNED_REFUSAL_H
#define APM2_PRUNED_REFUSAL_H

#include <stdbool.h>
#include <stdint.h>

#define PRUNED_REFUSAL_BYTES 200u

void pruned_refusal_write(uint64_t floor, uint64_t age_ms, char ret_text[PRUNED_REFUSAL_BYTES]);

/* False: the text is another one. */
bool pruned_refusal_read(const char *text, uint64_t *ret_age_ms);

#endif
