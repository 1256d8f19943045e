#include "services/cli/ops/governance/roll_call.h"

#include "common/platform/keys/succession.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/governance/standing.h"

constexpr unsigned PAUSE_MS = 200;

/* Longer than it takes to replace a few leaders. */
constexpr unsigned STUCK_MS = 30000;

#define MAKE_ANOTHER "make another recovery"

/* ---- those who are left out ---- */

static bool is_undecided(const struct survey *survey)
{
    return json_flag(survey->status, "has_open_block") || json_u64(survey->status, "pending") > 0;
}

/* A quorum may work and still decide nothing: what it certified last may be gone from all disks, as
 * after an old backup. Then something waits, and no block comes. */
static enum apm_err watch(const struct target *target, const struct survey *first,
                          bool *ret_decides, struct command_error *error)
{
    const uint64_t deadline_ms = clock_mono_ms() + STUCK_MS;

    *ret_decides = !is_undecided(first);
    if (!*ret_decides)
        tell_warning("a quorum works: watching for %u s whether it decides anything",
                     STUCK_MS / 1000);
    while (!*ret_decides && clock_mono_ms() < deadline_ms) {
        struct survey *survey = nullptr;
        clock_sleep_ms(PAUSE_MS);
        enum apm_err err = survey_begin(target, &survey, error);
        if (err != APM_OK)
            return err;
        *ret_decides = !is_undecided(survey) ||
                       json_u64(survey->status, "height") > json_u64(first->status, "height");
        survey_end(survey);
    }
    return APM_OK;
}

static enum apm_err refuse_for_quorum(struct command_error *error)
{
    (void)command_fail(
        error, APM_ERR_REJECTED,
        "a quorum of the validators works: they decide by themselves, and a recovery "
        "would throw out who is not named in it");
    command_hint(error, "for a rehearsal, cut this host off from the running cluster; to replace a "
                        "lost validator: apm2 consensus remove-validator --id ID");
    return APM_ERR_REJECTED;
}

static bool leaves_out_active(const struct roll *roll, const struct recovery_plan *plan)
{
    for (uint32_t i = 0; i < roll->n; i++)
        if (roll->rows[i].is_active && !roll_is_named(plan, &roll->rows[i].card.key))
            return true;
    return false;
}

/* A node of the plan has taken over the address. */
static bool is_replaced(const struct recovery_plan *plan, const struct card *card)
{
    for (uint32_t i = 0; i < plan->proof.next.n; i++)
        if (card_is_at(&plan->cards[i], card))
            return true;
    return false;
}

/* New hosts have no connection to the former ones, so these are asked. */
static enum apm_err ask_others(const struct roll *roll, const struct recovery_plan *plan,
                               struct command_error *error)
{
    uint32_t n_working = 0;

    for (uint32_t i = 0; i < roll->n; i++) {
        const struct card *card = &roll->rows[i].card;
        struct standing standing;
        if (roll_is_named(plan, &card->key) || is_replaced(plan, card) ||
            !standing_of(&roll->survey->cluster, card, &standing))
            continue;
        n_working += standing.can_sign;
        if (standing.height <= plan->proof.recovery.height)
            continue;
        (void)command_fail(error, APM_ERR_REJECTED,
                           "%s is left out, but still runs at %s, and has committed up to height "
                           "%llu: the recovery would lose all after %llu",
                           card->id, card->address, (unsigned long long)standing.height,
                           (unsigned long long)plan->proof.recovery.height);
        command_hint(error, "restore from a fresh backup of that node, or stop it");
        return APM_ERR_REJECTED;
    }
    return n_working > 0 && n_working >= quorum_size(roll->n) ? refuse_for_quorum(error) : APM_OK;
}

enum apm_err roll_check_others(const struct target *target, const struct roll *roll,
                               const struct recovery_plan *plan, struct command_error *ret_error)
{
    bool decides = false;
    enum apm_err err =
        json_flag(roll->survey->status, "quorum_met") && leaves_out_active(roll, plan)
            ? watch(target, roll->survey, &decides, ret_error)
            : APM_OK;

    if (err != APM_OK)
        return err;
    return decides ? refuse_for_quorum(ret_error) : ask_others(roll, plan, ret_error);
}

/* ---- those who go on ---- */

enum apm_err roll_check_recovery(const char *node, uint64_t recovered_epoch,
                                 const struct recovery_plan *plan, struct command_error *ret_error)
{
    if (recovered_epoch <= plan->summary.after_epoch)
        return APM_OK;
    (void)command_fail(ret_error, APM_ERR_REJECTED,
                       "%s follows another recovery, that of epoch %llu: a second one would split "
                       "the cluster",
                       node, (unsigned long long)recovered_epoch);
    command_hint(ret_error, "apm2 consensus status says whether the cluster works");
    return APM_ERR_REJECTED;
}

static enum apm_err check_member(const struct standing *standing, const struct recovery_plan *plan,
                                 struct command_error *error)
{
    const struct recovery *recovery = &plan->proof.recovery;
    const char *id = standing->card.id;

    if (!hash_eq(&standing->chain, &plan->chain))
        return command_fail(error, APM_ERR_REJECTED, "%s has the genesis of another cluster", id);
    if (standing->rules_known < plan->proof.next.rules)
        return command_fail(error, APM_ERR_REJECTED, "%s runs a version that is too old", id);
    if (standing->recovered_epoch == recovery->epoch)
        return APM_OK; /* this one, brought before */
    enum apm_err err = roll_check_recovery(id, standing->recovered_epoch, plan, error);
    if (err != APM_OK || standing->height < recovery->height ||
        (standing->height == recovery->height && hash_eq(&standing->block, &recovery->block)))
        return err;
    if (standing->height == recovery->height)
        return command_fail(error, APM_ERR_REJECTED,
                            "%s has committed another block at height %llu", id,
                            (unsigned long long)recovery->height);
    (void)command_fail(error, APM_ERR_REJECTED,
                       "the recovery begins at height %llu, but %s has committed up to %llu",
                       (unsigned long long)recovery->height, id,
                       (unsigned long long)standing->height);
    command_hint(error,
                 "if the cluster still commits, `apm2 consensus pause` on every host stops it; "
                 "then " MAKE_ANOTHER " on the host of %s",
                 id);
    return APM_ERR_REJECTED;
}

static bool will_sign(const struct target *target, const struct standing *standing,
                      const struct member *member)
{
    struct command_error ignored = {0};
    struct card next;

    if (card_is_of_member(&standing->card, member))
        return standing->can_sign;
    return standing->node != nullptr &&
           standing_next_card(target, standing, false, &next, &ignored) == APM_OK &&
           card_is_of_member(&next, member);
}

/* A firewall may keep this host from its client port. */
static bool is_seen_working(const struct roll *roll, const struct member *member)
{
    for (uint32_t i = 0; i < roll->n; i++)
        if (roll->rows[i].is_active && card_is_of_member(&roll->rows[i].card, member))
            return true;
    return false;
}

enum apm_err roll_check_members(const struct target *target, const struct roll *roll,
                                const struct recovery_plan *plan, struct command_error *ret_error)
{
    const struct members *next = &plan->proof.next;
    const struct card *missing = nullptr;
    bool has_block = false, is_silent = false;
    uint32_t n_ready = 0;

    for (uint32_t i = 0; i < next->n; i++) {
        struct standing standing;
        bool answers = standing_of(&roll->survey->cluster, &plan->cards[i], &standing);
        if (answers && check_member(&standing, plan, ret_error) != APM_OK)
            return ret_error->err;
        bool is_ready = answers ? will_sign(target, &standing, &next->list[i])
                                : is_seen_working(roll, &next->list[i]);
        has_block |= answers ? standing.height >= plan->proof.recovery.height : is_ready;
        n_ready += is_ready;
        if (!is_ready) {
            missing = &plan->cards[i];
            is_silent = !answers;
        }
    }
    if (missing != nullptr && n_ready < quorum_size(next->n))
        return command_fail(
            ret_error, APM_ERR_UNHEALTHY,
            "%u of the recovery's %u validators are ready, and it needs %u: %s at %s "
            "%s",
            n_ready, next->n, quorum_size(next->n), missing->id, missing->address,
            is_silent ? "does not answer on its client port"
                      : "lacks the safety record that its card names");
    return has_block ? APM_OK
                     : command_fail(ret_error, APM_ERR_UNHEALTHY,
                                    "none of the recovery's validators has block %llu: restore the "
                                    "newest backup on them",
                                    (unsigned long long)plan->proof.recovery.height);
}
