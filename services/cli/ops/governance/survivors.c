#include "services/cli/ops/governance/survivors.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/genesis.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/cert/recovery_expiry.h"
#include "common/pure/event/approval.h"
#include "common/pure/governance/rules.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/pausing.h"
#include "services/cli/ops/governance/roll_call.h"

constexpr unsigned PAUSE_MS = 200;

#define DEFAULT_REASON "the quorum is lost for good"
constexpr unsigned TTL_MIN_MS = 20000;

/* Long enough to type the passphrases of the T0 keys. */
constexpr unsigned HOLD_MS = 300000;
/* A chain that has not come to rest by then is stuck, or does not stop. */
constexpr unsigned SETTLE_MS = 5000;
/* No status shows a proposal that is still being written or voted on. */
constexpr unsigned REST_MS = 1000;

/* ---- the plan ---- */

/* Up to RECOVERY_REASON_MAX bytes are accepted, of which the expiry takes some. */
static struct span fit(const char *reason)
{
    size_t size = strlen(reason);

    if (size <= RECOVERY_TEXT_MAX)
        return span_of(reason, size);
    for (size = RECOVERY_TEXT_MAX; size > 0 && ((uint8_t)reason[size] & 0xc0) == 0x80;)
        size--;
    tell_warning("--reason: only its first %zu bytes are kept", size);
    return span_of(reason, size);
}

static enum apm_err read_terms(const struct recovery_request *request, struct recovery *recovery,
                               struct command_error *error)
{
    const char *reason = request->reason != nullptr ? request->reason : DEFAULT_REASON;
    const uint64_t ttl_ms = request->ttl_ms;

    if (ttl_ms < TTL_MIN_MS || ttl_ms > APPROVAL_LIFE_MAX_MS)
        return command_fail(error, APM_ERR_USAGE,
                            "--ttl: a recovery is valid for %u s to %llu days", TTL_MIN_MS / 1000,
                            APPROVAL_LIFE_MAX_MS / 86400000u);
    if (strlen(reason) > RECOVERY_REASON_MAX)
        return command_fail(error, APM_ERR_USAGE, "--reason: at most %u bytes", RECOVERY_TEXT_MAX);
    recovery_set_reason(recovery, clock_wall_ms() + ttl_ms, fit(reason));
    return APM_OK;
}

static bool has_executed_all(const json_t *status)
{
    return json_u64(status, "executed_height") == json_u64(status, "height");
}

static enum apm_err read_place(const struct survey *survey, struct recovery_plan *plan,
                               struct command_error *error)
{
    struct recovery *recovery = &plan->proof.recovery;
    const json_t *status = survey->status;

    recovery->height = json_u64(status, "height");
    plan->summary.block_ms = json_u64(status, "last_committed_ms");
    plan->summary.leases = json_u64(status, "leases");
    plan->summary.capabilities = json_u64(status, "capabilities");
    plan->summary.namespaces = json_u64(status, "namespaces");
    if (!has_executed_all(status) ||
        !json_field_hex(status, "last_committed_hash", sizeof(struct hash), recovery->block.b) ||
        !json_field_hex(status, "state_root", sizeof(struct hash), recovery->state_root.b))
        return command_fail(error, APM_ERR_BUSY, "%s still executes its last blocks: try again",
                            survey->cluster.nodes[survey->best].name);
    return APM_OK;
}

/* With `until_rest` it also waits for the blocks that are under way. */
static enum apm_err find_place(const struct target *target, bool until_rest,
                               struct recovery_plan *plan, struct command_error *error)
{
    const uint64_t deadline_ms = clock_mono_ms() + SETTLE_MS;
    const uint64_t rested_ms = clock_mono_ms() + REST_MS;

    for (;;) {
        struct survey *survey = nullptr;
        enum apm_err err = survey_begin(target, &survey, error);
        if (err != APM_OK)
            return err;
        bool is_moving =
            until_rest && json_flag(survey->status, "quorum_met") &&
            (json_flag(survey->status, "has_open_block") || clock_mono_ms() < rested_ms);
        bool is_done =
            (!is_moving && has_executed_all(survey->status)) || clock_mono_ms() >= deadline_ms;
        if (is_done)
            err = read_place(survey, plan, error);
        survey_end(survey);
        if (is_done)
            return err;
        clock_sleep_ms(PAUSE_MS);
    }
}

static enum apm_err read_root(const char *path, struct recovery_plan *plan,
                              struct command_error *error)
{
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;
    enum apm_err err = genesis_read(path, &genesis, &detail);

    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    plan->chain = genesis->chain;
    genesis_destroy(&genesis);
    return APM_OK;
}

static enum apm_err fill(const struct target *target, const struct roll *roll,
                         struct word_list cards, struct recovery_plan *plan,
                         struct command_error *error)
{
    uint64_t rules = json_u64(roll->survey->status, "rules_version");
    enum apm_err err = read_root(roll->survey->cluster.genesis, plan, error);

    plan->t0 = roll->t0;
    plan->proof.next.rules = rules > RULES_RECOVERY ? rules : RULES_RECOVERY;
    if (err == APM_OK)
        err = roll_call(target, roll, cards, plan, error);
    if (err == APM_OK)
        err = find_place(target, false, plan, error);
    if (err == APM_OK)
        err = roll_check_others(target, roll, plan, error);
    plan->proof.recovery.set = members_digest(&plan->proof.next);
    return err;
}

enum apm_err survivors_plan(const struct target *target, const struct recovery_request *request,
                            struct recovery_plan **ret_plan, struct command_error *ret_error)
{
    struct recovery_plan *plan = mem_new(1, sizeof(*plan));
    struct roll *roll = nullptr;

    plan->proof.kind = EPOCH_PROOF_RECOVERY;
    enum apm_err err = read_terms(request, &plan->proof.recovery, ret_error);
    if (err == APM_OK)
        err = roll_begin(target, &roll, ret_error);
    if (err == APM_OK)
        err = fill(target, roll, request->cards, plan, ret_error);
    /* Before T0 signs in vain. Validators that are not ready may be by the time it is submitted. */
    if (err == APM_OK && request->is_signed_later &&
        roll_check_members(target, roll, plan, ret_error) == APM_ERR_REJECTED)
        err = APM_ERR_REJECTED;
    roll_end(&roll);
    if (err == APM_OK)
        *ret_plan = plan;
    else
        free(plan);
    return err;
}

enum apm_err survivors_recover_at_once(const struct target *target, struct recovery_plan *plan,
                                       struct word_list key_files, struct command_error *ret_error)
{
    pausing_hold(target, HOLD_MS);
    enum apm_err err = find_place(target, true, plan, ret_error);
    if (err == APM_OK)
        err = recovery_sign_with(plan, key_files, ret_error);
    if (err == APM_OK)
        err = survivors_recover(target, plan, ret_error);
    if (err != APM_OK)
        pausing_hold(target, 0);
    return err;
}

/* ---- for a change that comes too late ---- */

/* The file is left unsigned. A signed recovery lets its validators split off until it expires, and
 * the T0 keys were given for another change. */
static enum apm_err prepare(const struct target *target, struct recovery_plan **ret_plan,
                            struct command_error *error)
{
    const struct recovery_request request = {.ttl_ms = RECOVERY_TTL_MS};
    struct recovery_plan *plan = nullptr;
    enum apm_err err = survivors_plan(target, &request, &plan, error);

    if (err == APM_OK)
        err = recovery_plan_write(plan, PREPARED_FILE, error);
    if (err == APM_OK)
        *ret_plan = plan;
    else
        free(plan);
    return err;
}

enum apm_err survivors_need_quorum(const struct target *target, struct recovery_plan **ret_prepared,
                                   struct command_error *ret_error)
{
    json_t *status = nullptr;
    enum apm_err err = ask(target, "status", nullptr, &status, ret_error);
    bool has_quorum = json_flag(status, "quorum_met");

    json_decref(status);
    if (err != APM_OK || has_quorum)
        return err;
    if (access(PREPARED_FILE, F_OK) != 0)
        err = prepare(target, ret_prepared, ret_error);
    if (err != APM_OK)
        return err;
    (void)command_fail(ret_error, APM_ERR_UNHEALTHY,
                       "no quorum of the validators works, so nobody can join. If those that are "
                       "missing only need to be started, start them. If they are lost for good, T0 "
                       "has to recover the cluster first: " PREPARED_FILE
                       " is prepared, and not signed");
    command_hint(ret_error, "apm2 governance show " PREPARED_FILE
                            "; once it is in force, repeat this command");
    return APM_ERR_UNHEALTHY;
}
