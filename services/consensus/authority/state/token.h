/*
 * token - fencing tokens: the number of the granting record, plus an offset.
 *
 * Pure. A recovery may cut history, and record numbers are then used a second time. Its first block
 * therefore raises the offset to its own time in microseconds. No cluster writes a record every
 * microsecond, so the new tokens are above all that the cut history held, including those of
 * recoveries that were cut with it.
 */
#ifndef APM2_AUTHORITY_TOKEN_H
#define APM2_AUTHORITY_TOKEN_H

#include "services/consensus/authority/state/state.h"

/* Leaves 2^48 records below 2^53, the largest integer that every JSON reader holds exactly. Block
 * time reaches it in the year 2246. */
#define TOKEN_OFFSET_MAX ((UINT64_C(1) << 53) - (UINT64_C(1) << 48))

#define TOKEN_ERAS_MAX 64u

/* The records from one recovery or raise to the next. */
struct token_era {
    uint64_t offset;
    uint64_t first_number[NAMESPACES_MAX];
};

/* Only the offset is under the state root. The eras serve queries. */
struct tokens {
    uint64_t offset;
    uint64_t n_eras;                       /* ever, without the one that began at genesis */
    struct token_era eras[TOKEN_ERAS_MAX]; /* a ring */
    bool is_raise_due;                     /* T0 has asked for it, and the next block does it */
    uint64_t chosen_offset; /* of the raise that is due; 0: the time, as in a recovery */
    uint64_t raised_offset; /* the offset that this gave, without a recovery; 0: none */
};

/* The token of a lease that the record with this number grants now. */
static inline uint64_t token_of(const struct authority *authority, uint64_t number)
{
    return authority->tokens->offset + number;
}

/* The revision that the record with this number gives now. */
static inline uint64_t object_revision(const struct authority *authority, uint64_t number)
{
    return token_of(authority, number) + 1;
}

/* Whether the grant with this token and record number came before the last recovery. */
static inline bool token_is_recovered(const struct authority *authority, uint64_t token,
                                      uint64_t number)
{
    return token != token_of(authority, number) &&
           authority->tokens->offset != authority->tokens->raised_offset;
}

/* Makes a raise due if this assignment of a parameter asks for a higher offset. */
void token_plan_raise(struct authority *authority, struct span assignment);

/* Raises the offset if that is due. Revisions are then above those
 * of any store from which data is imported. */
void token_begin_block(struct authority *authority, const struct derived *derived);

/* The first block after a recovery begins; `derived` has its time and its first record numbers. */
void token_raise_offset(struct authority *authority, const struct derived *derived);

#endif
