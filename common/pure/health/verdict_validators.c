/* Who works, and what to do about those who do not. */
#include "common/pure/health/reasons.h"

#include "common/pure/cert/cert.h"

/* Reasons about single validators; the rest of them are only counted. */
constexpr unsigned VALIDATORS_NAMED = 8;

/* More than a node may lack for a moment (CHAIN_WINDOW). */
constexpr unsigned UNVOTED_BLOCKS = 50;

/* If nothing was decided for this long, its probes are all there is to go by. */
constexpr unsigned UNVOTED_MEMORY_MS = 60000;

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
    if (it->work_age_ms < facts->idle_ms)
        REASON_ADD(verdict, facts, .id = HEALTH_never_votes, .validator = it->id,
                   .detail = detail_number(it->n_unvoted).text);
    else
        REASON_ADD(verdict, facts, .id = HEALTH_signs_nothing, .validator = it->id);
}

static void say_duty(const struct facts *facts, const struct validator_facts *it,
                     struct verdict *verdict)
{
    bool is_self = it == &facts->validators[facts->self];

    switch (it->duty) {
    case DUTY_WORKS:
    case DUTY_HEARS_FEW:
        say_idle_signer(facts, it, verdict);
        break;
    case DUTY_STARTS:
        REASON_ADD(verdict, facts, .id = HEALTH_awaits_peers, .validator = it->id);
        break;
    case DUTY_OBSERVES:
        REASON_ADD(verdict, facts, .id = HEALTH_observes, .validator = it->id,
                   .detail = is_self ? facts->observing : nullptr);
        break;
    case DUTY_NO_DATABASE:
        REASON_ADD(verdict, facts, .id = HEALTH_no_database, .validator = it->id,
                   .detail = is_self ? facts->database : nullptr);
        break;
    case DUTY_NO_SIGNER:
        if (is_self && (reason_is_there(verdict, HEALTH_disk_hangs) ||
                        reason_is_there(verdict, HEALTH_signer_hangs)))
            break;
        REASON_ADD(verdict, facts, .id = is_self ? HEALTH_signer_silent : HEALTH_peer_cannot_sign,
                   .validator = it->id);
        break;
    case DUTY_LACKS_RULES:
        REASON_ADD(verdict, facts, .id = HEALTH_program_too_old, .validator = it->id);
        break;
    case DUTY_CATCHES_UP:
        /* While this node takes a state, judge_catch_up has said so. */
        if (!is_self || facts->state.step == STATE_STEP_NONE)
            REASON_ADD(verdict, facts, .id = HEALTH_fetches_blocks, .validator = it->id);
        break;
    }
}

static void say_idle(const struct facts *facts, uint32_t i, uint64_t heard, struct verdict *verdict)
{
    const struct validator_facts *it = &facts->validators[i];

    if (!(heard & bit_u64(i)))
        say_unheard(facts, i, verdict);
    else if ((it->duty == DUTY_WORKS || it->duty == DUTY_HEARS_FEW) && is_deaf(facts, i, heard))
        REASON_ADD(verdict, facts, .id = HEALTH_hears_few, .validator = it->id, .detail = it->host,
                   .extra = detail_number(it->port).text);
    else
        say_duty(facts, it, verdict);
}

/* By a fault of its consensus port, which has a reason of its own. */
static bool is_explained(const struct facts *facts, uint32_t i, uint64_t heard)
{
    return port_explains(facts, i, heard) && (!(heard & bit_u64(i)) || is_deaf(facts, i, heard));
}

/* How many work, which decides whether anything can be decided. */
static void say_quorum(const struct facts *facts, struct verdict *verdict)
{
    if (verdict->n_working > verdict->quorum || verdict->n_working == facts->n)
        return;
    REASON_ADD(verdict, facts,
               .id = verdict->n_working < verdict->quorum ? HEALTH_no_quorum
                                                          : HEALTH_no_spare_validator,
               .detail = detail_printf("%u of %u", verdict->n_working, facts->n).text,
               .extra = detail_number(verdict->quorum).text);
}

/* Rather its own network has failed than everybody else. */
static bool say_cut_off(const struct facts *facts, uint64_t heard, struct verdict *verdict)
{
    const struct validator_facts *self = &facts->validators[facts->self];

    if (facts->n < 3 || (heard & ~bit_u64(facts->self)) != 0)
        return false;
    if (facts->moved_port != 0)
        REASON_ADD(verdict, facts, .id = HEALTH_moved_unannounced,
                   .detail = detail_printf("%s port %u", self->host, self->port).text,
                   .extra = detail_printf("%s port %u",
                                          facts->moved_to != nullptr ? facts->moved_to : self->host,
                                          facts->moved_port)
                                .text);
    else if (facts->moved_to != nullptr)
        REASON_ADD(verdict, facts, .id = HEALTH_moved_unannounced, .detail = self->host,
                   .extra = facts->moved_to);
    else if (!ports_explain_isolation(facts, verdict))
        REASON_ADD(verdict, facts, .id = HEALTH_hears_nobody, .detail = self->host,
                   .extra = detail_number(self->port).text);
    return true;
}

bool judge_outsider(const struct facts *facts, struct verdict *verdict)
{
    /* A recovery is the cause or the cure, and has its own reason. */
    if ((facts->is_left_out && facts->is_on_dead_branch) ||
        (facts->is_restored && facts->seat != SEAT_VALIDATOR))
        return true;
    if (facts->seat == SEAT_REMOVED) {
        REASON_ADD(verdict, facts, .id = HEALTH_removed,
                   .detail = detail_number(facts->removed_height).text);
        return true;
    }
    if ((heard_set(facts) & ~bit_u64(facts->self)) != 0)
        return false;
    if (facts->seat == SEAT_NONE)
        REASON_ADD(verdict, facts, .id = HEALTH_not_approved);
    return facts->seat == SEAT_NONE || facts->elsewhere != nullptr;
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
        if (facts->validators[i].is_double || facts->validators[i].is_copied)
            REASON_ADD(verdict, facts, .id = HEALTH_key_used_twice,
                       .validator = facts->validators[i].id, .detail = facts->validators[i].host);
        if (facts->validators[i].is_ignored)
            REASON_ADD(verdict, facts, .id = HEALTH_removal_waits,
                       .validator = facts->validators[i].id);
    }
    verdict->n_working = count_bits(verdict->working);
    say_quorum(facts, verdict);
    judge_ports(facts, heard, verdict);
    if (say_cut_off(facts, heard, verdict))
        return;
    for (uint32_t i = 0; i < facts->n; i++)
        if (!(verdict->working & bit_u64(i)) && !facts->validators[i].is_double &&
            !is_explained(facts, i, heard) && ++n_named <= VALIDATORS_NAMED)
            say_idle(facts, i, heard, verdict);
    if (n_named > VALIDATORS_NAMED)
        REASON_ADD(verdict, facts, .id = HEALTH_more_validators_idle,
                   .detail = detail_number(n_named - VALIDATORS_NAMED).text);
}
