/* Who works, and what to do about those who do not. */
#include "common/pure/health/reasons.h"

#include "common/pure/cert/cert.h"

/* Reasons about single validators; the rest of them are only counted. */
constexpr unsigned VALIDATORS_NAMED = 8;

static void say_catching_up(const struct facts *facts, const struct validator_facts *it,
                            struct verdict *verdict)
{
    /* While this node takes a state, judge_catch_up has said so. */
    if (it == &facts->validators[facts->self] && facts->state.step != STATE_STEP_NONE)
        return;
    if (!say_stalled(facts, it, verdict))
        REASON_ADD(verdict, facts, .id = HEALTH_fetches_blocks, .validator = it->id,
                   .detail = detail_progress(&it->line).text);
}

/* The validator itself names no fault. */
static void say_idle_signer(const struct facts *facts, const struct validator_facts *it,
                            struct verdict *verdict)
{
    if (it->work_age_ms >= facts->idle_ms)
        REASON_ADD(verdict, facts, .id = HEALTH_signs_nothing, .validator = it->id);
    else if (it->is_behind)
        say_catching_up(facts, it, verdict);
    else
        REASON_ADD(verdict, facts, .id = HEALTH_never_votes, .validator = it->id,
                   .detail = it->n_unvoted > 0 ? detail_number(it->n_unvoted).text : nullptr);
}

static void say_duty(const struct facts *facts, const struct validator_facts *it,
                     struct verdict *verdict)
{
    bool is_self = it == &facts->validators[facts->self];

    switch (it->duty) {
    case DUTY_WORKS:
    case DUTY_HEARS_FEW:
    case DUTY_CASTS_NO_VOTES:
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
        say_catching_up(facts, it, verdict);
        break;
    }
}

/* Whether its lack of links is why a validator that is present does not work. One that hears few
 * after its start signs no probes. With fewer than a quorum present, that is not its fault. */
static bool is_deaf(const struct facts *facts, const struct work *work, uint32_t i)
{
    return (work->able & bit_u64(i)) != 0 || (facts->validators[i].duty == DUTY_HEARS_FEW &&
                                              count_bits(work->present) >= quorum_size(facts->n));
}

static void say_idle(const struct facts *facts, const struct work *work, uint32_t i,
                     struct verdict *verdict)
{
    const struct validator_facts *it = &facts->validators[i];

    if (!(work->present & bit_u64(i)))
        say_unheard(facts, i, verdict);
    else if (is_deaf(facts, work, i))
        REASON_ADD(verdict, facts, .id = HEALTH_hears_few, .validator = it->id, .detail = it->host,
                   .extra = detail_number(it->port).text);
    else
        say_duty(facts, it, verdict);
}

/* By a fault of its consensus port, which has a reason of its own. */
static bool is_explained(const struct facts *facts, const struct work *work, uint32_t i)
{
    return port_explains(facts, i, work->heard) &&
           (!(work->present & bit_u64(i)) || is_deaf(facts, work, i));
}

/* How many work, which decides whether anything can be decided. A count that is too low says
 * nothing while the chain grows, or before this node has had the time to hear the others. */
static void say_quorum(const struct facts *facts, struct verdict *verdict)
{
    if (verdict->n_working > verdict->quorum || verdict->n_working == facts->n)
        return;
    if (verdict->n_working < verdict->quorum && (facts->is_advancing || facts->has_just_woken))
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
        (facts->is_restored && facts->role != NODE_ROLE_VALIDATOR))
        return true;
    if (facts->role == NODE_ROLE_REMOVED) {
        REASON_ADD(verdict, facts, .id = HEALTH_removed,
                   .detail = detail_number(facts->removed_height).text);
        return true;
    }
    for (uint32_t i = 0; i < facts->n; i++)
        if (i != facts->self && facts->validators[i].heard_age_ms < facts->silence_ms)
            return false;
    if (facts->role == NODE_ROLE_NONE)
        REASON_ADD(verdict, facts, .id = HEALTH_not_approved);
    return facts->role == NODE_ROLE_NONE || facts->elsewhere != nullptr;
}

void judge_validators(const struct facts *facts, struct verdict *verdict)
{
    const struct validator_facts *self = &facts->validators[facts->self];
    struct work work;
    uint32_t n_named = 0;

    if (self->duty == DUTY_LACKS_RULES) {
        say_duty(facts, self, verdict); /* the others have gone on: it can't judge them */
        return;
    }
    work_judge(facts, &work);
    verdict->working = work.counted;
    verdict->steady = work.steady;
    verdict->spare = work.spare;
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
    judge_ports(facts, work.heard, verdict);
    judge_flapping(facts, verdict);
    if (say_cut_off(facts, work.heard, verdict))
        return;
    judge_long_packets(facts, &work, verdict);
    judge_narrow_lines(facts, &work, verdict);
    const uint64_t settled = work.working | judge_cuts(facts, &work, verdict);
    for (uint32_t i = 0; i < facts->n; i++)
        if (!(settled & bit_u64(i)) && !facts->validators[i].is_double &&
            !is_explained(facts, &work, i) && ++n_named <= VALIDATORS_NAMED)
            say_idle(facts, &work, i, verdict);
    if (n_named > VALIDATORS_NAMED)
        REASON_ADD(verdict, facts, .id = HEALTH_more_validators_idle,
                   .detail = detail_number(n_named - VALIDATORS_NAMED).text);
}
