/* Who works, and what to do about those who do not. */
#include "common/pure/health/reasons.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/pure/cert/cert.h"

/* Reasons about single validators; the rest of them are only counted. */
#define VALIDATORS_NAMED 8u

/* More than a node may lack for a moment (CHAIN_WINDOW). */
#define UNVOTED_BLOCKS 50u

/* If nothing was decided for this long, its probes are all there is to go by. */
#define UNVOTED_MEMORY_MS 60000u

static uint64_t heard_set(const struct facts *facts)
{
    uint64_t set = facts->self < facts->n ? bit_u64(facts->self) : 0;

    for (uint32_t i = 0; i < facts->n; i++)
        if (facts->validators[i].heard_age_ms < facts->silence_ms)
            set |= bit_u64(i);
    return set;
}

/* With fewer than a quorum talking at all, nobody can be blamed for hearing too few. */
static bool is_deaf(const struct facts *facts, uint32_t i, uint64_t heard)
{
    uint32_t quorum = quorum_size(facts->n);

    return count_bits(heard) >= quorum && (facts->validators[i].duty == DUTY_HEARS_FEW ||
                                           count_bits(facts->validators[i].hears & heard) < quorum);
}

/* False: it signs probes, and blocks were decided without a vote of its own all the while. */
static bool is_voting(const struct facts *facts, const struct validator_facts *it)
{
    return it->is_ignored || it->n_unvoted < UNVOTED_BLOCKS || it->vote_age_ms < facts->idle_ms ||
           facts->committed_ms > UNVOTED_MEMORY_MS;
}

static bool works(const struct facts *facts, uint32_t i, uint64_t heard)
{
    const struct validator_facts *it = &facts->validators[i];
    bool is_able = it->duty == DUTY_WORKS || it->duty == DUTY_HEARS_FEW || it->is_double;

    return (heard & bit_u64(i)) && is_able && it->work_age_ms < facts->idle_ms &&
           (!is_deaf(facts, i, heard) || it->is_double) && is_voting(facts, it);
}

static void say_idle_signer(const struct facts *facts, const struct validator_facts *it,
                            struct verdict *verdict)
{
    struct reason *reason =
        it->work_age_ms < facts->idle_ms
            ? reason_add(verdict, LEVEL_DEGRADED,
                         "%s works and has voted for none of the last %" PRIu64 " blocks", it->id,
                         it->n_unvoted)
            : reason_add(verdict, LEVEL_DEGRADED, "%s is connected and signs nothing", it->id);

    reason_remedy_on(reason, facts, REMEDY_LOG, it->id);
}

static void say_observer(const struct facts *facts, const struct validator_facts *it,
                         struct verdict *verdict)
{
    bool is_self = it == &facts->validators[facts->self];
    const char *why = is_self && facts->observing != NULL ? facts->observing : "";
    struct reason *reason = reason_add(verdict, LEVEL_DEGRADED, "%s observes: it signs nothing%s%s",
                                       it->id, why[0] != 0 ? ", because " : "", why);

    reason_type(reason, remedy_ask(facts->host, "doctor", it->id).text);
}

static void say_duty(const struct facts *facts, const struct validator_facts *it,
                     struct verdict *verdict)
{
    bool is_self = it == &facts->validators[facts->self];
    const char *trouble = is_self && facts->database != NULL ? facts->database : "";
    struct reason *reason = NULL;

    switch (it->duty) {
    case DUTY_WORKS:
    case DUTY_HEARS_FEW:
        say_idle_signer(facts, it, verdict);
        break;
    case DUTY_STARTS:
        reason = reason_add(verdict, LEVEL_DEGRADED,
                            "%s has started and waits for its peers to say which of its "
                            "signatures they hold",
                            it->id);
        reason_type(reason, remedy_ask(facts->host, "consensus why", it->id).text);
        break;
    case DUTY_OBSERVES:
        say_observer(facts, it, verdict);
        break;
    case DUTY_NO_DATABASE:
        reason = reason_add(verdict, LEVEL_DEGRADED, "%s cannot write to its database%s%s", it->id,
                            trouble[0] != 0 ? ": " : "", trouble);
        reason_type(reason, remedy_ask(facts->host, "doctor", it->id).text);
        break;
    case DUTY_NO_SIGNER:
        reason = reason_add(verdict, LEVEL_DEGRADED, "%s signs nothing: its signer does not answer",
                            it->id);
        /* It may be its disk: the node itself knows. */
        if (it != &facts->validators[facts->self])
            reason_type(reason, remedy_ask(facts->host, "consensus status", it->id).text);
        else
            reason_remedy_on(reason, facts, REMEDY_RESTART, it->id);
        break;
    case DUTY_LACKS_RULES:
        reason = reason_add(verdict, LEVEL_DEGRADED,
                            "the program of %s is too old: it does not know the rules in force, so "
                            "it votes on nothing. Install a newer one, then restart it",
                            it->id);
        reason_remedy_on(reason, facts, REMEDY_RESTART, it->id);
        break;
    case DUTY_CATCHES_UP:
        if (is_self && facts->state.step != STATE_STEP_NONE)
            break; /* judge_catch_up has said what it does instead */
        reason =
            reason_add(verdict, LEVEL_DEGRADED, "%s lacks blocks and is fetching them", it->id);
        reason_type(reason, remedy_ask(facts->host, "sync status", it->id).text);
        break;
    }
}

static void say_idle(const struct facts *facts, uint32_t i, uint64_t heard, struct verdict *verdict)
{
    const struct validator_facts *it = &facts->validators[i];

    if (!(heard & bit_u64(i))) {
        reason_remedy_on(reason_add(verdict, LEVEL_DEGRADED, "%s is not heard from", it->id), facts,
                         REMEDY_LOOK, it->id);
    } else if ((it->duty == DUTY_WORKS || it->duty == DUTY_HEARS_FEW) && is_deaf(facts, i, heard)) {
        struct reason *reason = reason_add(
            verdict, LEVEL_DEGRADED,
            "%s hears too few of the others: can they connect to it at %s?", it->id, it->host);
        (void)snprintf(reason->command, sizeof(reason->command), "nc -zv %s %u", it->host,
                       it->port);
    } else {
        say_duty(facts, it, verdict);
    }
}

/* How many work, which decides whether anything can be decided. */
static void say_quorum(const struct facts *facts, struct verdict *verdict)
{
    struct reason *reason = NULL;

    if (verdict->n_working < verdict->quorum)
        reason =
            reason_add(verdict, LEVEL_CRITICAL,
                       "no quorum: %u of %u validators work, %u are needed; nothing can be decided",
                       verdict->n_working, facts->n, verdict->quorum);
    else if (verdict->n_working == verdict->quorum && verdict->n_working < facts->n)
        reason = reason_add(verdict, LEVEL_DEGRADED,
                            "%u of %u validators work: if one more fails, nothing can be decided",
                            verdict->n_working, facts->n);
    if (reason != NULL)
        reason_ask(reason, facts, "consensus validators");
}

/* Rather its own network has failed than everybody else. */
static bool say_cut_off(const struct facts *facts, uint64_t heard, struct verdict *verdict)
{
    const struct validator_facts *self = &facts->validators[facts->self];

    if (facts->n < 3 || (heard & ~bit_u64(facts->self)) != 0)
        return false;
    if (facts->moved_to != NULL) {
        reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                              "%s hears none of the others: they look for it at %s, but its "
                              "settings say %s",
                              self->id, self->host, facts->moved_to),
                   facts, "consensus change-address");
        return true;
    }
    struct reason *reason =
        reason_add(verdict, LEVEL_DEGRADED,
                   "%s hears none of the others: either all are down, or they cannot reach it at "
                   "%s",
                   self->id, self->host);
    (void)snprintf(reason->command, sizeof(reason->command), "nc -zv %s %u  # on another node",
                   self->host, self->port);
    return true;
}

static void say_double(const struct facts *facts, const struct validator_facts *it,
                       struct verdict *verdict)
{
    struct reason *reason = reason_add(verdict, LEVEL_DEGRADED,
                                       "two machines use the key of %s: stop one, and if it is "
                                       "not yours, give %s another key",
                                       it->id, it->id);

    reason_type(reason,
                remedy_ask(facts->host, "consensus rotate-key --key-file FILE", it->id).text);
}

static void say_ignored(const struct facts *facts, const struct validator_facts *it,
                        struct verdict *verdict)
{
    reason_ask(reason_add(verdict, LEVEL_DEGRADED,
                          "%s takes no blocks or votes from %s, whose removal waits for approval",
                          facts->validators[facts->self].id, it->id),
               facts, "governance list");
}

bool judge_outsider(const struct facts *facts, struct verdict *verdict)
{
    const char *self = facts->validators[facts->self].id;

    /* A recovery is the cause or the cure, and has its own reason. */
    if ((facts->is_left_out && facts->is_on_dead_branch) ||
        (facts->is_restored && facts->seat != SEAT_VALIDATOR))
        return true;
    if (facts->seat == SEAT_REMOVED) {
        reason_type(reason_add(verdict, LEVEL_DEGRADED,
                               "%s was removed at height %" PRIu64
                               ": its key is spent, and it can join again with another",
                               self, facts->removed_height),
                    "apm2 help node join");
        return true;
    }
    if ((heard_set(facts) & ~bit_u64(facts->self)) != 0)
        return false;
    if (facts->seat == SEAT_NONE)
        reason_type(reason_add(verdict, LEVEL_DEGRADED,
                               "T0 has not approved %s yet, so the others do not let it in", self),
                    "apm2 governance list  # on a validator; if nothing waits there: apm2 "
                    "consensus invite --id ID");
    return facts->seat == SEAT_NONE || facts->elsewhere != NULL;
}

void judge_validators(const struct facts *facts, struct verdict *verdict)
{
    const struct validator_facts *self = &facts->validators[facts->self];
    uint64_t heard = heard_set(facts);
    uint32_t n_named = 0;

    if (self->duty == DUTY_LACKS_RULES) {
        say_duty(facts, self, verdict); /* the others have gone on: it can't judge them */
        return;
    }
    for (uint32_t i = 0; i < facts->n; i++)
        verdict->working |= works(facts, i, heard) ? bit_u64(i) : 0;
    for (uint32_t i = 0; i < facts->n; i++) {
        if (facts->validators[i].is_double)
            say_double(facts, &facts->validators[i], verdict);
        if (facts->validators[i].is_ignored)
            say_ignored(facts, &facts->validators[i], verdict);
    }
    verdict->n_working = count_bits(verdict->working);
    say_quorum(facts, verdict);
    if (say_cut_off(facts, heard, verdict))
        return;
    for (uint32_t i = 0; i < facts->n; i++)
        if (!(verdict->working & bit_u64(i)) && !facts->validators[i].is_double &&
            ++n_named <= VALIDATORS_NAMED)
            say_idle(facts, i, heard, verdict);
    if (n_named > VALIDATORS_NAMED)
        reason_ask(reason_add(verdict, LEVEL_DEGRADED, "%u more validators do not work",
                              n_named - VALIDATORS_NAMED),
                   facts, "consensus validators");
}
