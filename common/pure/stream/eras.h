/*
 * eras - the parts into which jumps of the tokens divide a namespace's records.
 *
 * Pure. A recovery may cut history, and record numbers are then used a second time. It also raises
 * the offset of fencing tokens above that of every earlier recovery, cut or not. So a number and
 * the offset of its era name one record for ever.
 */
#ifndef APM2_ERAS_H
#define APM2_ERAS_H

#include "common/pure/base/ids.h"

#define ERAS_MAX 65u
#define ERAS_BYTES_MAX (ERAS_MAX * 18u)

/* No namespace has so many records. A recovery's offset is higher. An era with a lower offset comes
 * from T0's `revisions=N` or from a leap, which are not known to cut anything. */
#define ERAS_FAR (UINT64_C(1) << 48)

/* The lowest offset of a leap (LEAP 4). No record has so high a number, and Lua prints 14 digits.
 */
#define ERAS_LEAP_MIN UINT64_C(10000000000000)

/* After a lower jump, one number can name two records. With this in front, it is no token. */
#define ERAS_NUMBER_PREFIX "record:"
/* A format for that number, and for the number of the record whose token it is. */
#define ERAS_AMBIGUOUS_TEXT                                                                        \
    "%llu is a record's number, and also the token of record %llu; write the number of the one "   \
    "that you mean as " ERAS_NUMBER_PREFIX "N"

struct era {
    uint64_t offset; /* a grant's token is its record's number plus this */
    uint64_t first_seq;
};

/* Oldest first, and at least one. After many jumps the first ones are forgotten. */
struct eras {
    uint32_t n;
    struct era list[ERAS_MAX];
};

/* Returns the size. */
size_t eras_encode(const struct eras *eras, uint8_t out[ERAS_BYTES_MAX]);
/* False: malformed, and `ret_eras` is unusable. */
bool eras_decode(struct span bytes, struct eras *ret_eras);

bool eras_eq(const struct eras *a, const struct eras *b);
/* Does `a` include a later recovery than `b`? */
bool eras_are_newer(const struct eras *a, const struct eras *b);

/* Of the era that holds this record. */
uint64_t eras_offset_of(const struct eras *eras, uint64_t seq);
/*
 * The part of an era that begins at this token. A token that a recovery or a raise has skipped
 * leads to the first record after it: the revision that a read reports just then is such a token.
 */
struct era eras_find_token(const struct eras *eras, uint64_t token);

/* Whether a cursor without an offset has a token for its position. Libraries up to 0.3.0 wrote such
 * cursors after a `revisions=N`, and programs may have stored them. Any other cursor without an
 * offset counts the records of the first era, some of which may be lost. */
bool eras_cursor_has_token(const struct eras *eras, uint64_t next);

enum era_verdict {
    ERA_KEPT,
    ERA_CUT,
    ERA_UNKNOWN, /* it began after all of these */
};

/* A reader has seen `n_records`, the last of them in the era of this offset. */
enum era_verdict eras_judge(const struct eras *eras, uint64_t offset, uint64_t n_records);

#endif
