#include "services/cli/governance/survivors.h"

#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/genesis.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "services/cli/cluster/ask.h"
#include "services/cli/governance/proposal.h"
#include "services/cli/governance/survey.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_text.h"

#define ASK_MS 3000u
#define WAIT_TIMEOUT_MS 30000u
#define PAUSE_NS 200000000L

/* Longer than it takes to replace a few leaders. */
#define STUCK_MS 30000u

/* Config blocks that nobody here knows of may have opened the next one. */
#define EPOCHS_SKIPPED 2u

/* ---- whether the validators can decide ---- */

static bool is_undecided(const struct survey *survey)
{
    return json_flag(survey->status, "has_open_block") || json_u64(survey->status, "pending") > 0;
}

/* A quorum may work and still decide nothing: what it certified last may be gone from all disks, as
 * after an old backup. Then something waits, and no block comes. */
static enum apm_err watch(const struct invocation *invocation, struct survey **survey,
                          bool *ret_decides, struct command_error *error)
{
    const struct timespec pause = {0, PAUSE_NS};
    const uint64_t deadline_ms = clock_mono_ms() + STUCK_MS;
    const uint64_t height = json_u64((*survey)->status, "height");
    enum apm_err err = APM_OK;

    if (is_undecided(*survey))
        (void)fprintf(stderr, "a quorum works: watching for %u s whether it decides anything\n",
                      STUCK_MS / 1000);
    while (err == APM_OK && is_undecided(*survey) && clock_mono_ms() < deadline_ms &&
           json_u64((*survey)->status, "height") == height) {
        (void)nanosleep(&pause, NULL);
        survey_end(*survey);
        *survey = NULL;
        err = survey_begin(invocation, survey, error);
    }
    *ret_decides =
        err == APM_OK && (!is_undecided(*survey) || json_u64((*survey)->status, "height") > height);
    return err;
}

/* Also when it is signed: those that were lost may be back since. */
static enum apm_err refuse_if_decides(const struct invocation *invocation, struct survey **survey,
                                      struct command_error *error)
{
    bool decides = false;
    enum apm_err err = json_flag((*survey)->status, "quorum_met")
                           ? watch(invocation, survey, &decides, error)
                           : APM_OK;

    if (err != APM_OK || !decides)
        return err;
    (void)command_fail(
        error, APM_ERR_REJECTED,
        "a quorum of the validators works: they decide by themselves, and a recovery "
        "would throw out who is not named in it");
    command_hint(error, "apm2 consensus remove-validator --id ID");
    return APM_ERR_REJECTED;
}

/* ---- the plan ---- */

static enum apm_err read_place(const struct survey *survey, struct recovery *recovery,
                               struct command_error *error)
{
    const json_t *status = survey->status;

    recovery->epoch = survey->epoch + EPOCHS_SKIPPED;
    recovery->height = json_u64(status, "height");
    if (json_u64(status, "executed_height") != recovery->height ||
        !json_field_hex(status, "last_committed_hash", sizeof(struct hash), recovery->block.b) ||
        !json_field_hex(status, "state_root", sizeof(struct hash), recovery->state_root.b))
        return command_fail(error, APM_ERR_BUSY, "%s still executes its last blocks: try again",
                            survey->cluster.nodes[survey->best].name);
    return APM_OK;
}

static bool add_member(const json_t *row, struct recovery_plan *plan)
{
    struct members *next = &plan->proof.next;
    struct member *member = &next->list[next->n];
    char *id = plan->ids[next->n];

    if (!json_field_text(row, "id", id, ID_BYTES_MAX + 1) ||
        !json_field_hex(row, "public_key", sizeof(struct key), member->key.b) ||
        !json_field_hex(row, "instance", sizeof(struct hash), member->instance.b))
        return false;
    member->card = card_digest(span_of(id, strlen(id)));
    next->n++;
    return true;
}

/* Without a quorum nobody vouches for a node that was started again. */
static bool is_only_waiting(const struct survey *survey, const json_t *row)
{
    return json_flag(row, "self") && !json_flag(survey->status, "observing");
}

/* Those that work, as the node with the highest block sees it. */
static enum apm_err list_members(const struct survey *survey, struct recovery_plan *plan,
                                 struct command_error *error)
{
    const struct cluster_node *node = &survey->cluster.nodes[survey->best];
    struct question question = {"validators", NULL, ASK_MS, NULL, &survey->cluster};
    json_t *body = NULL;
    enum apm_err err = ask_one(node, &question, &body, error);
    const json_t *rows = json_object_get(body, "validators");

    if (err == APM_OK && !proposal_read_t0(json_object_get(body, "t0"), &plan->t0))
        err = command_fail(error, APM_ERR_FAILED, "the node does not say who the T0 keys are");
    for (size_t i = 0; err == APM_OK && i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (!json_flag(row, "active") && !is_only_waiting(survey, row)) {
            (void)fprintf(stderr, "%s does not work: it is left out\n", json_text(row, "id"));
            continue;
        }
        if (json_u64(row, "height") > plan->proof.recovery.height)
            err = command_fail(error, APM_ERR_REJECTED,
                               "%s has committed more than %s: run it on the host of %s",
                               json_text(row, "id"), node->name, json_text(row, "id"));
        else if (!add_member(row, plan))
            err = command_fail(error, APM_ERR_FAILED, "the node's list of validators is malformed");
    }
    json_decref(body);
    if (err == APM_OK && plan->proof.next.n == 0)
        err = command_fail(error, APM_ERR_REJECTED, "no validator that is left can sign");
    return err;
}

static enum apm_err read_root(const char *path, struct recovery_plan *plan,
                              struct command_error *error)
{
    struct error_detail detail = {""};
    struct genesis *genesis = NULL;
    enum apm_err err = genesis_read(path, &genesis, &detail);

    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    plan->chain = genesis->chain;
    genesis_destroy(&genesis);
    return APM_OK;
}

enum apm_err survivors_plan(const struct invocation *invocation, const char *reason,
                            struct recovery_plan **ret_plan, struct command_error *ret_error)
{
    struct recovery_plan *plan = mem_new(1, sizeof(*plan));
    struct recovery *recovery = &plan->proof.recovery;
    struct survey *survey = NULL;

    plan->proof.kind = EPOCH_PROOF_RECOVERY;
    recovery->reason_size = (uint32_t)strlen(reason);
    enum apm_err err = recovery->reason_size <= RECOVERY_REASON_MAX
                           ? survey_begin(invocation, &survey, ret_error)
                           : command_fail(ret_error, APM_ERR_USAGE, "--reason: at most %u bytes",
                                          RECOVERY_REASON_MAX);
    if (err == APM_OK) {
        memcpy(recovery->reason, reason, recovery->reason_size);
        err = read_root(survey->cluster.genesis, plan, ret_error);
    }
    if (err == APM_OK)
        err = refuse_if_decides(invocation, &survey, ret_error);
    if (err == APM_OK)
        err = read_place(survey, recovery, ret_error);
    if (err == APM_OK)
        err = list_members(survey, plan, ret_error);
    if (survey != NULL)
        survey_end(survey);
    recovery->set = members_digest(&plan->proof.next);
    if (err == APM_OK)
        *ret_plan = plan;
    else
        free(plan);
    return err;
}

#define PREPARED_FILE "recovery.json"

static enum apm_err prepare(const struct invocation *invocation, struct command_error *error)
{
    struct error_detail detail = {""};
    struct recovery_plan *plan = NULL;
    enum apm_err err = survivors_plan(invocation, RECOVERY_REASON, &plan, error);

    if (err == APM_OK)
        err = recovery_approve_with(invocation, plan, error);
    if (err == APM_OK && recovery_write(plan, PREPARED_FILE, &detail) != APM_OK)
        err = command_fail(error, APM_ERR_IO, "%s", detail.text);
    if (err == APM_OK)
        recovery_report(invocation, plan, PREPARED_FILE);
    free(plan);
    return err;
}

enum apm_err survivors_need_quorum(const struct invocation *invocation,
                                   struct command_error *ret_error)
{
    json_t *status = NULL;
    enum apm_err err = ask(invocation, "status", NULL, &status, ret_error);
    bool has_quorum = json_flag(status, "quorum_met");

    json_decref(status);
    if (err != APM_OK || has_quorum)
        return err;
    if (access(PREPARED_FILE, F_OK) != 0)
        err = prepare(invocation, ret_error);
    if (err != APM_OK)
        return err;
    (void)command_fail(ret_error, APM_ERR_UNHEALTHY,
                       "no quorum of the validators works, so nobody can join. If those that are "
                       "missing only need to be started, start them. If they are lost for good, T0 "
                       "has to recover the cluster first: " PREPARED_FILE " is prepared");
    command_hint(ret_error, "apm2 governance show " PREPARED_FILE
                            "; once it is in force, repeat this command");
    return APM_ERR_UNHEALTHY;
}

/* ---- in force ---- */

/* T0 may have signed two for one epoch: who brings the second must not believe that it is done. */
static bool is_in_force(const struct survey *survey, const struct recovery_plan *plan)
{
    uint64_t epoch = json_u64(survey->status, "recovered_epoch");
    struct hash set;

    return epoch > plan->proof.recovery.epoch ||
           (epoch == plan->proof.recovery.epoch &&
            json_field_hex(survey->status, "recovered_set", sizeof(set), set.b) &&
            hash_eq(&set, &plan->proof.recovery.set));
}

static enum apm_err bring(const struct survey *survey, const struct recovery_plan *plan,
                          struct command_error *error)
{
    const struct cluster_node *node = &survey->cluster.nodes[survey->best];
    uint8_t *bytes = mem_new(1, EPOCH_PROOF_BYTES_MAX);
    char *hex = mem_new(1, 2 * EPOCH_PROOF_BYTES_MAX + 1);
    json_t *body = NULL;

    hex_encode(bytes, epoch_proof_encode(&plan->proof, bytes, EPOCH_PROOF_BYTES_MAX), hex);
    json_t *args = json_pack("{s:s}", "proof", hex);
    struct question question = {"recover", args, ASK_MS, NULL, &survey->cluster};
    enum apm_err err = ask_one(node, &question, &body, error);
    json_decref(args);
    json_decref(body);
    free(bytes);
    free(hex);
    return err;
}

static enum apm_err await(const struct invocation *invocation, const struct recovery_plan *plan,
                          struct command_error *error)
{
    const struct timespec pause = {0, PAUSE_NS};
    uint64_t timeout_ms = 0;
    bool is_done = false;
    enum apm_err err = parse_timeout(invocation, WAIT_TIMEOUT_MS, &timeout_ms, error);
    uint64_t deadline_ms = clock_mono_ms() + timeout_ms;

    while (err == APM_OK && !is_done) {
        struct survey *survey = NULL;
        struct command_error ignored = {0};
        if (survey_begin(invocation, &survey, &ignored) == APM_OK) {
            is_done = is_in_force(survey, plan);
            survey_end(survey);
        }
        if (!is_done && clock_mono_ms() > deadline_ms)
            err = command_fail(error, APM_ERR_TIMED_OUT, "the recovery is not in force yet");
        if (!is_done && err == APM_OK)
            (void)nanosleep(&pause, NULL);
    }
    return err;
}

enum apm_err survivors_recover(const struct invocation *invocation,
                               const struct recovery_plan *plan, struct command_error *ret_error)
{
    struct survey *survey = NULL;
    enum apm_err err = survey_begin(invocation, &survey, ret_error);

    bool is_done = err == APM_OK && is_in_force(survey, plan);
    if (err == APM_OK && !is_done)
        err = refuse_if_decides(invocation, &survey, ret_error);
    if (err == APM_OK && !is_done)
        err = bring(survey, plan, ret_error);
    if (survey != NULL)
        survey_end(survey);
    if (err == APM_OK)
        err = await(invocation, plan, ret_error);
    if (err != APM_OK)
        return err;
    if (say_is_json(invocation))
        (void)printf("{\"recovered_height\": %llu, \"recovered_epoch\": %llu}\n",
                     (unsigned long long)plan->proof.recovery.height,
                     (unsigned long long)plan->proof.recovery.epoch);
    else
        (void)printf("recovered by T0 at height %llu\n"
                     "next, for each new validator:\n"
                     "    apm2 consensus add-validator --id ID --address HOST --key-file PEM\n",
                     (unsigned long long)plan->proof.recovery.height);
    return APM_OK;
}

int survivors_submit_file(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct recovery_plan *plan = NULL;
    enum apm_err err = recovery_read(path, &plan, &detail);

    if (err != APM_OK)
        (void)command_fail(&error, err, "%s", detail.text);
    else
        err = survivors_recover(invocation, plan, &error);
    free(plan);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
