#include "services/consensus/authority/state/token.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/state/validator_set.h"

#define OFFSET_TAG "apm2/token-offset/1"
constexpr unsigned US_PER_MS = 1000;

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
}

/* After a recovery the offset is high enough, and a raise would hide that recovery from leases. */
void token_plan_raise(struct authority *authority, struct span assignment)
{
    struct tokens *tokens = authority->tokens;
    const uint64_t chosen = parameter_revisions(assignment);
    const bool is_low = tokens->offset == 0 || (authority->rules >= RULES_CHOSEN_REVISIONS &&
                                                tokens->offset <= PARAMETER_REVISIONS_MAX &&
                                                tokens->offset < offset_at(authority->time_ms));
    const bool is_higher =
        parameter_raises_revisions(assignment) ? is_low : tokens->offset < chosen;

    tokens->is_raise_due = is_higher && tokens->offset == tokens->raised_offset;
    tokens->chosen_offset = tokens->is_raise_due ? chosen : 0;
}

void token_begin_block(struct authority *authority, const struct derived *derived)
{
    struct tokens *tokens = authority->tokens;

    if (tokens->is_raise_due && !authority->recovered->raises_tokens) {
        begin_era(authority, derived,
                  tokens->chosen_offset != 0 ? tokens->chosen_offset
                                             : next_offset(authority, derived->time_ms));
        tokens->raised_offset = tokens->offset;
    }
    tokens->is_raise_due = false;
    tokens->chosen_offset = 0;
}

enum token_origin authority_find_token(const struct authority *authority, struct span space,
                                       uint64_t token, uint64_t *ret_number)
{
    const struct tokens *tokens = authority->tokens;
    uint32_t at = authority_space(authority, space);
    uint64_t offset = 0, end = UINT64_MAX;

    for (uint64_t i = tokens->n_eras; i > 0 && at != SLOT_NONE; i--) {
        const struct token_era *era = &tokens->eras[(i - 1) % TOKEN_ERAS_MAX];
        if (tokens->n_eras - i == TOKEN_ERAS_MAX)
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

static_assert(TOKEN_ERAS_MAX < ERAS_MAX, "the era of genesis fits beside them");

uint64_t authority_token_offset(const struct authority *authority)
{
    const struct tokens *tokens = authority->tokens;

    return tokens->is_raise_due && tokens->chosen_offset != 0 ? tokens->chosen_offset
                                                              : tokens->offset;
}

void authority_list_eras(const struct authority *authority, struct span space,
                         struct eras *ret_eras)
{
    const struct tokens *tokens = authority->tokens;
    uint32_t at = authority_space(authority, space);
    uint64_t n_forgotten = tokens->n_eras > TOKEN_ERAS_MAX ? tokens->n_eras - TOKEN_ERAS_MAX : 0;

    MUST(at != SLOT_NONE);
    ret_eras->n = 0;
    if (n_forgotten == 0)
        ret_eras->list[ret_eras->n++] = (struct era){0, 0};
    for (uint64_t i = n_forgotten; i < tokens->n_eras; i++) {
        const struct token_era *era = &tokens->eras[i % TOKEN_ERAS_MAX];
        ret_eras->list[ret_eras->n++] = (struct era){era->offset, era->first_number[at]};
    }
}
