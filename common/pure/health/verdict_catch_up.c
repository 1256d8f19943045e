/* A node that continues from a certified state, or has to. */
#include "common/pure/health/reasons.h"

#include <inttypes.h>

#include "common/pure/base/quantity.h"

/* A state is certified again within a moment after the validators have changed. */
constexpr unsigned SEEK_MS = 10000;

bool say_stalled(const struct facts *facts, const struct validator_facts *it,
                 struct verdict *verdict)
{
    if (it->line.stalled_ms > 0)
        REASON_ADD(verdict, facts, .id = HEALTH_catch_up_stalled, .validator = it->id,
                   .detail = duration_roughly(it->line.stalled_ms).text);
    return it->line.stalled_ms > 0;
}

static void say_fetching(const struct facts *facts, struct verdict *verdict)
{
    const struct validator_facts *self = &facts->validators[facts->self];
    const struct state_facts *state = &facts->state;

    REASON_ADD(verdict, facts, .id = HEALTH_fetches_state,
               .detail = detail_number(state->height).text,
               .extra = detail_printf("%" PRIu32 " of %" PRIu32 " pieces%s", state->n_here,
                                      state->n_pieces, detail_progress(&self->line).text)
                            .text);
    (void)say_stalled(facts, self, verdict);
}

static void say_seeking(const struct facts *facts, struct verdict *verdict)
{
    const struct state_facts *state = &facts->state;

    if (state->unknown_rules != 0)
        REASON_ADD(verdict, facts, .id = HEALTH_rules_unknown,
                   .detail = detail_number(state->unknown_rules).text);
    else if (state->needed_ms < SEEK_MS)
        REASON_ADD(verdict, facts, .id = HEALTH_seeks_state);
    else
        REASON_ADD(verdict, facts, .id = HEALTH_no_state_offered,
                   .detail = detail_number(facts->height).text,
                   .extra = detail_number(state->needed_ms / 1000).text);
}

static void say_step(const struct facts *facts, struct verdict *verdict)
{
    const struct state_facts *state = &facts->state;

    if (state->trouble != nullptr) {
        REASON_ADD(verdict, facts, .id = HEALTH_state_not_stored, .detail = state->trouble);
        return;
    }
    switch (state->step) {
    case STATE_STEP_NONE:
        break;
    case STATE_STEP_CONSENT:
        REASON_ADD(verdict, facts, .id = HEALTH_blocks_pruned,
                   .detail = detail_number(facts->height + 1).text);
        break;
    case STATE_STEP_SEEK:
        say_seeking(facts, verdict);
        break;
    case STATE_STEP_FETCH:
        say_fetching(facts, verdict);
        break;
    case STATE_STEP_INSTALL:
        REASON_ADD(verdict, facts, .id = HEALTH_installs_state,
                   .detail = detail_number(state->height).text);
        break;
    }
}

bool judge_catch_up(const struct facts *facts, struct verdict *verdict)
{
    say_step(facts, verdict);
    return facts->state.step != STATE_STEP_NONE && facts->state.is_epoch_over;
}
