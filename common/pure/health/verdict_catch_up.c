/* A node that continues from a certified state, or has to. */
#include "common/pure/health/reasons.h"

#include <inttypes.h>

/* A state is certified again within a moment after the validators have changed. */
#define SEEK_MS 10000u

static void say_seeking(const struct facts *facts, const char *self, struct verdict *verdict)
{
    const struct state_facts *state = &facts->state;

    if (state->unknown_rules != 0)
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "%s cannot catch up: the cluster follows the rules %" PRIu64
                              ", which its program does not know. Install the newer version",
                              self, state->unknown_rules),
                   facts, "version");
    else if (state->needed_ms < SEEK_MS)
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "%s is behind, and looks for a certified state", self),
                   facts, "sync status");
    else
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "%s needs a certified state above height %" PRIu64
                              ", and no peer has offered one for %" PRIu64
                              " s: a quorum has to work to certify it",
                              self, facts->height, state->needed_ms / 1000),
                   facts, "consensus status --verbose");
}

static void say_step(const struct facts *facts, struct verdict *verdict)
{
    const struct state_facts *state = &facts->state;
    const char *self = facts->validators[facts->self].id;

    if (state->trouble != NULL) {
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "%s cannot store the state that it needs: %s", self, state->trouble),
                   facts, "doctor");
        return;
    }
    switch (state->step) {
    case STATE_STEP_NONE:
        break;
    case STATE_STEP_CONSENT:
        reason_ask(reason_add(verdict, LEVEL_CRITICAL,
                              "%s cannot catch up: its peers have pruned block %" PRIu64
                              ". A state would replace the blocks that it keeps: export them "
                              "first if you need them",
                              self, facts->height + 1),
                   facts, "sync from-state");
        break;
    case STATE_STEP_SEEK:
        say_seeking(facts, self, verdict);
        break;
    case STATE_STEP_FETCH:
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "%s is fetching the certified state at height %" PRIu64 ": %" PRIu32
                              " of %" PRIu32 " pieces",
                              self, state->height, state->n_here, state->n_pieces),
                   facts, "sync status");
        break;
    case STATE_STEP_INSTALL:
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "%s is installing the certified state at height %" PRIu64, self,
                              state->height),
                   facts, "sync status");
        break;
    }
}

bool judge_catch_up(const struct facts *facts, struct verdict *verdict)
{
    say_step(facts, verdict);
    return facts->state.step != STATE_STEP_NONE && facts->state.is_epoch_over;
}
