/*
 * vote_strip - who voted for each of the last blocks, so that operators see who does not
 * vote.
 *
 * Pure. A certificate is complete with a quorum and does not show votes that came a moment
 * later. This counts every vote and commit vote that arrived, late ones too. The protocol
 * does not use it. Limits: VOTE_STRIP_HEIGHTS committed blocks, VOTE_STRIP_OPEN ranks that
 * are not committed yet; more ranks push out the oldest.
 */
#ifndef APM2_VOTE_STRIP_H
#define APM2_VOTE_STRIP_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

#define VOTE_STRIP_HEIGHTS 60u
#define VOTE_STRIP_OPEN 16u

/* After so many more blocks a vote that is not here is missing. */
#define VOTE_STRIP_SETTLED 8u

struct strip_block {
    uint64_t height;
    struct rank rank;
    uint32_t author;
    uint64_t voters; /* bit per validator; 0: nothing is known of this block's votes */
};

struct vote_strip {
    struct strip_block blocks[VOTE_STRIP_HEIGHTS]; /* ring, dense in height */
    uint64_t n;                                    /* committed since the start */
    struct {
        struct rank rank;
        uint64_t voters;
    } open[VOTE_STRIP_OPEN]; /* ring */
    uint32_t next_open;
};

/* A verified vote or commit vote. */
void vote_strip_saw(struct vote_strip *strip, struct rank rank, uint32_t voter);

/* The block was committed; `block->voters` are its certificate's signers, if known. */
void vote_strip_commit(struct vote_strip *strip, const struct strip_block *block);

/* How many there are, at most VOTE_STRIP_HEIGHTS; the i-th, oldest first. */
uint32_t vote_strip_n(const struct vote_strip *strip);
const struct strip_block *vote_strip_at(const struct vote_strip *strip, uint32_t i);

/* The block that became settled with the last commit, nullptr if none did. */
const struct strip_block *vote_strip_settled(const struct vote_strip *strip);

#endif
