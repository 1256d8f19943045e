/*
 * crooked_proposal - what a leader proposed, with one thing changed, and signed by its key again.
 *
 * The same as LIE_FIELD, LIE_TIME, LIE_BODY and others of tests/sim, from a real validator.
 */
#ifndef APM2_CROOKED_PROPOSAL_H
#define APM2_CROOKED_PROPOSAL_H

#include "common/pure/wire/wire.h"

/* Room for any proposal. */
#define CROOKED_BYTES_MAX                                                                          \
    (HEADER_BYTES_MAX + QC_BYTES_MAX + ENTRY_BYTES_MAX + BLOCK_BUNDLES_MAX * sizeof(struct hash) + \
     1024u)

/* `node` is the validator's directory, which holds its key; `way` chooses the change. Returns the
 * size of the message in `out`, 0 if there is no key. */
size_t crooked_proposal(const char *node, unsigned way, const struct wire_proposal *own,
                        uint8_t out[CROOKED_BYTES_MAX]);

/* LIE_CENSOR: the same block without its bundles, which hands the lead to its author again. */
size_t crooked_empty(const char *node, const struct wire_proposal *own,
                     uint8_t out[CROOKED_BYTES_MAX]);

/* The same block, five seconds earlier. */
size_t crooked_time(const char *node, const struct wire_proposal *own,
                    uint8_t out[CROOKED_BYTES_MAX]);

/* The same block on a certificate of which one signature is wrong. 0 also if nobody signed it. */
size_t crooked_certificate(const char *node, const struct wire_proposal *own,
                           uint8_t out[CROOKED_BYTES_MAX]);

#endif
