#include "services/consensus/authority/state/token.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/state/validator_set.h"

#define OFFSET_TAG "apm2/token-offset/1"
constexpr unsigned US_PER_MS = 1000;
constexpr uint64_t YEAR_MS = UINT64_C(365) * 24 * 3600 * 1000;
/* A client is told of so many of the newest eras even if they have no record of its namespace. */
constexpr unsigned RECENT_ERAS = 32;

/* LEAP 4. The pace slows down, so that no clock can take it beyond 14 digits. */
static uint64_t pace_at(const struct token_pace *pace, uint64_t time_ms)
{
    static const struct {
        uint64_t years, per_ms;
    } stages[] = {{20, 100}, {60, 10}, {250, 1}};
    uint64_t offset = pace->offset, left_ms = minus_u64(time_ms, pace->since_ms);

    for (size_t i = 0; i < N_ELEMENTS(stages); i++) {
        const uint64_t stage_ms = min_u64(left_ms, stages[i].years * YEAR_MS);
        offset += stage_ms * stages[i].per_ms;
        left_ms -= stage_ms;
    }
    return min_u64(offset, TOKEN_OFFSET_MAX);
}

static uint64_t offset_at(uint64_t time_ms)
{
    return time_ms < TOKEN_OFFSET_MAX / US_PER_MS ? time_ms * US_PER_MS : TOKEN_OFFSET_MAX;
}

/* An offset that is above the time was set before a rewind. The time then counts as if it had not
 * gone back, or the tokens of the cut history would be granted again. */
static uint64_t next_offset(const struct authority *authority, uint64_t time_ms)
{
    return offset_at(time_ms) > authority->tokens->offset
               ? offset_at(time_ms)
               : offset_at(time_ms + authority->rewind.total_ms);
}

static void begin_era(struct authority *authority, const struct derived *derived, uint64_t offset)
{
    struct tokens *tokens = authority->tokens;
    struct token_era *era = &tokens->eras[tokens->n_eras++ % TOKEN_ERAS_MAX];
    const struct hash key = hash_tagged(OFFSET_TAG, nullptr, 0);
    uint8_t bytes[16];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    if (tokens->n_eras - tokens->n_forgotten >
        (authority->rules >= RULES_TOKEN_LEAPS ? TOKEN_ERAS_MAX : TOKEN_EARLY_ERAS_MAX))
        tokens->n_forgotten++;
    if (offset > tokens->offset)
        tokens->offset = offset;
    *era = (struct token_era){.offset = tokens->offset};
    memcpy(era->first_number, derived->next_number, authority->n_spaces * sizeof(uint64_t));
    writer_u64(&writer, tokens->offset);
    authority_put(authority, &key, &writer);
}

void token_raise_offset(struct authority *authority, const struct derived *derived)
{
    begin_era(authority, derived, next_offset(authority, derived->time_ms));
    authority->tokens->decided_offset = authority->tokens->offset;
}

void token_prepare(struct authority *authority, uint64_t created_ms)
{
    authority->tokens->pace = (struct token_pace){ERAS_LEAP_MIN, created_ms};
}

/* A raise, a recovery or a rewind can leave the offset above the pace. The pace then begins anew at
 * the parent, which a lost history has in common with this one. */
void token_plan_leap(struct authority *authority, const struct wire_header *header)
{
    struct tokens *tokens = authority->tokens;
    const uint64_t offset = authority_token_offset(authority);

    if (header->rules_version < RULES_TOKEN_LEAPS)
        return;
    const bool is_rewound = header->height > 1 && authority->time_ms < tokens->pace.since_ms;
    if (is_rewound || pace_at(&tokens->pace, authority->time_ms) < offset)
        tokens->pace =
            (struct token_pace){max_u64(offset, tokens->pace.offset), authority->time_ms};
    if (header_leaps(header) && !authority->recovered->raises_tokens)
        tokens->leap_offset = pace_at(&tokens->pace, header->time_ms);
}

/* After a recovery the offset is high enough, and a raise would hide that recovery from leases. */
void token_plan_raise(struct authority *authority, struct span assignment)
{
    struct tokens *tokens = authority->tokens;
    const uint64_t chosen = parameter_revisions(assignment);
    const uint64_t decided = tokens->decided_offset;
    const bool is_low = tokens->offset == 0 || (authority->rules >= RULES_CHOSEN_REVISIONS &&
                                                decided <= PARAMETER_REVISIONS_MAX &&
                                                tokens->offset < offset_at(authority->time_ms));
    const bool is_higher =
        parameter_raises_revisions(assignment) ? is_low : tokens->offset < chosen;

    tokens->is_raise_due = is_higher && decided == tokens->raised_offset;
    tokens->chosen_offset = tokens->is_raise_due ? chosen : 0;
}

void token_begin_block(struct authority *authority, const struct derived *derived)
{
    struct tokens *tokens = authority->tokens;

    if (tokens->is_raise_due && !authority->recovered->raises_tokens) {
        begin_era(authority, derived,
                  tokens->chosen_offset != 0 ? tokens->chosen_offset
                                             : next_offset(authority, derived->time_ms));
        tokens->raised_offset = tokens->decided_offset = tokens->offset;
    }
    if (tokens->leap_offset > tokens->offset)
        begin_era(authority, derived, tokens->leap_offset);
    tokens->is_raise_due = false;
    tokens->chosen_offset = tokens->leap_offset = 0;
}

enum token_origin authority_find_token(const struct authority *authority, struct span space,
                                       uint64_t token, uint64_t *ret_number)
{
    const struct tokens *tokens = authority->tokens;
    uint32_t at = authority_space(authority, space);
    uint64_t offset = 0, end = UINT64_MAX;

    for (uint64_t i = tokens->n_eras; i > 0 && at != SLOT_NONE; i--) {
        const struct token_era *era = &tokens->eras[(i - 1) % TOKEN_ERAS_MAX];
        if (i == tokens->n_forgotten)
            return TOKEN_FORGOTTEN;
        if (token >= era->offset + era->first_number[at]) {
            offset = era->offset;
            break;
        }
        end = era->first_number[at];
    }
    if (token - offset >= end)
        return TOKEN_CUT;
    *ret_number = token - offset;
    return TOKEN_OF_RECORD;
}

bool authority_is_lease_recovered(const struct authority *authority, const struct lease_view *lease)
{
    return token_is_recovered(authority, lease->token, lease->number);
}

static_assert(TOKEN_EARLY_ERAS_MAX < ERAS_MAX, "the era of genesis fits beside them");

uint64_t authority_token_offset(const struct authority *authority)
{
    const struct tokens *tokens = authority->tokens;

    return tokens->is_raise_due && tokens->chosen_offset != 0 ? tokens->chosen_offset
                                                              : tokens->offset;
}

/* The list has room for few eras. Older ones without a record of this namespace are left out, so
 * that the cursor of a quiet namespace outlasts many leaps. */
void authority_list_eras(const struct authority *authority, struct span space,
                         struct eras *ret_eras)
{
    const struct tokens *tokens = authority->tokens;
    const uint32_t at = authority_space(authority, space);
    UNCLEARED struct era newest_first[ERAS_MAX];
    uint32_t n = 0;

    MUST(at != SLOT_NONE);
    for (uint64_t i = tokens->n_eras; i > tokens->n_forgotten && n < ERAS_MAX; i--) {
        const struct token_era *era = &tokens->eras[(i - 1) % TOKEN_ERAS_MAX];
        if (n < RECENT_ERAS || authority->rules < RULES_TOKEN_LEAPS ||
            era->first_number[at] < newest_first[n - 1].first_seq)
            newest_first[n++] = (struct era){era->offset, era->first_number[at]};
    }
    if (tokens->n_forgotten == 0 && n < ERAS_MAX)
        newest_first[n++] = (struct era){0, 0};
    for (ret_eras->n = 0; n > 0; n--)
        ret_eras->list[ret_eras->n++] = newest_first[n - 1];
}
