/*
 * range_check - is this range the requested one, linked, and proven?
 *
 * Pure. The certificate of the last block proves all blocks before it, through their hashes. If
 * the set of its epoch is not known here, that is left to consensus, which checks everything
 * anyway.
 */
#ifndef APM2_ANTI_ENTROPY_RANGE_CHECK_H
#define APM2_ANTI_ENTROPY_RANGE_CHECK_H

#include "common/pure/cert/cert.h"
#include "common/pure/fetch/sources.h"
#include "common/pure/fetch/strikes.h"

/* `ret_what`: what a strike is for. */
enum strike_reason range_check(const struct validator_set *set, const struct source_request *asked,
                               const struct wire_range *range, const char **ret_what);

/* How far the range, which begins at `from`, is linked and has all bytes that its blocks name;
 * from - 1: not at all. `last`: the block before it, zero if that is not known; then the last one
 * that is intact. The certificate counts if nothing is missing. */
uint64_t range_intact(const struct validator_set *set, const struct wire_range *range,
                      uint64_t from, struct hash *last);

#endif
