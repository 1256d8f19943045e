/*
 * json_read - parses JSON from outside with a bound on its cost.
 *
 * jansson allocates an object for every value, however short its text: "[[[[..." or
 * "{},{},..." takes a hundred times its own size. So the cost is estimated before parsing,
 * and the text is refused if it would take more than JSON_COST_PER_BYTE times its size and
 * a base: JSON_COST_BASE for the messages of peers and strangers.
 */
#ifndef APM2_JSON_READ_H
#define APM2_JSON_READ_H

#include <jansson.h>

#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"

#define JSON_COST_PER_BYTE 7u
#define JSON_COST_BASE 49152u
/* In its place for documents that are read one at a time: a genesis with all validators, a
 * transaction with the most changes, a proof, or an issuer's keys. */
#define JSON_COST_INPUT 1048576u
/* In its place for a text that may hold a step's payload: 4,096 values of the costliest kind. */
#define JSON_COST_PAYLOAD (JSON_COST_BASE + 4096u * 576u)
/* No document may take more than this, however long its text is. */
#define JSON_COST_MAX (256u * 1048576u)
/* In place of the base and the factor for documents with many small values, such as schemas. The
 * base covers the densest value of an observation. */
#define JSON_COST_DENSE_BASE (32u * 1048576u)
#define JSON_COST_DENSE_PER_BYTE 16u

/* The base for json_check_cost that gives a dense text of this size its allowance. */
static inline uint64_t json_dense_base(size_t size)
{
    return JSON_COST_DENSE_BASE + (uint64_t)(JSON_COST_DENSE_PER_BYTE - JSON_COST_PER_BYTE) * size;
}

/* About how many bytes the parsed text takes. */
uint64_t json_cost(struct span text);
/* What a text of this size may take. */
uint64_t json_cost_limit(size_t size, uint64_t base);
/* TOO_LARGE: see above. */
[[nodiscard]] enum apm_err json_check_cost(struct span text, uint64_t base,
                                           struct error_detail *ret_detail);

/* A new reference. BAD_INPUT: not JSON, or a member twice; TOO_LARGE: see above. */
[[nodiscard]] enum apm_err json_read(struct span text, json_t **ret_json,
                                     struct error_detail *ret_detail);

/* For the loop that votes, which cannot afford to parse thousands of numbers. Counts commas, also
 * those in strings. */
#define JSON_FEW_VALUES 128u
bool json_has_few_values(struct span text);

#endif
