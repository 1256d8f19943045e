/*
 * token - fencing tokens: the number of the granting record, plus an offset.
 *
 * Pure. Where history is lost, record numbers are used a second time. The offset therefore jumps to
 * a value that grows with block time, faster than any cluster writes records:
 *
 * - After a cold start, which may be one from older disks, it leaps to the *pace* (LEAP 4). That
 * has 14 digits, and is above the tokens and the leaps of the lost history.
 * - After a recovery it rises to the time in microseconds (EPOCH 7). That is also above T0's raises
 *   and earlier recoveries, and above ERAS_FAR, by which clients recognise that history was cut.
 */
#ifndef APM2_AUTHORITY_TOKEN_H
#define APM2_AUTHORITY_TOKEN_H

#include "services/consensus/authority/state/state.h"

/* Leaves 2^48 records below 2^53, the largest integer that every JSON reader holds exactly. Block
 * time reaches it in the year 2246. */
#define TOKEN_OFFSET_MAX ((UINT64_C(1) << 53) - (UINT64_C(1) << 48))

/* So many eras are remembered, and so many under the rules before the leaps. */
#define TOKEN_ERAS_MAX 4096u
#define TOKEN_EARLY_ERAS_MAX 64u

/* The records from one jump of the offset to the next. */
struct token_era {
    uint64_t offset;
    uint64_t first_number[NAMESPACES_MAX];
};

/* The pace begins at this offset and block time. */
struct token_pace {
    uint64_t offset, since_ms;
};

/* Only the offset is under the state root. The eras serve queries. */
struct tokens {
    uint64_t offset;
    uint64_t n_eras;                       /* ever, without the one that began at genesis */
    uint64_t n_forgotten;                  /* the oldest of them */
    struct token_era eras[TOKEN_ERAS_MAX]; /* a ring */
    bool is_raise_due;                     /* T0 has asked for it, and the next block does it */
    uint64_t chosen_offset;  /* of the raise that is due; 0: the time, as in a recovery */
    uint64_t raised_offset;  /* the offset that this gave, without a recovery; 0: none */
    uint64_t decided_offset; /* after the last raise or recovery, without later leaps */
    struct token_pace pace;
    uint64_t leap_offset; /* to which the block that begins leaps; 0: it does not */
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
    const struct tokens *tokens = authority->tokens;

    return tokens->decided_offset != tokens->raised_offset &&
           token < tokens->decided_offset + number;
}

/* Whether token_begin_block may change the offset. */
static inline bool token_is_jump_due(const struct authority *authority)
{
    const struct tokens *tokens = authority->tokens;

    return tokens->is_raise_due || tokens->leap_offset > tokens->offset;
}

/* Before the first block, or before a saved state is loaded. `created_ms` is that of genesis. */
void token_prepare(struct authority *authority, uint64_t created_ms);

/* This block begins; `authority` still has the time of its parent. */
void token_plan_leap(struct authority *authority, const struct wire_header *header);

/* Makes a raise due if this assignment of a parameter asks for a higher offset. */
void token_plan_raise(struct authority *authority, struct span assignment);

/* Makes the raise and the leap that are due. */
void token_begin_block(struct authority *authority, const struct derived *derived);

/* The first block after a recovery begins; `derived` has its time and its first record numbers. */
void token_raise_offset(struct authority *authority, const struct derived *derived);

#endif
