#include "services/cli/ops/governance/survivors.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/succession.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/roll_call.h"

constexpr unsigned ASK_MS = 3000;
constexpr unsigned PAUSE_MS = 200;
constexpr unsigned WAIT_TIMEOUT_MS = 120000;
/* For validators that were started a moment ago. */
constexpr unsigned READY_MS = 10000;
/* A node that restarts before it has stored the recovery needs it again. */
constexpr unsigned BRING_AGAIN_MS = 3000;
constexpr unsigned CARDS_PER_QUERY = 16;

/* T0 may have signed two for one epoch: who brings the second must not believe that it is done. */
static bool is_in_force(const struct survey *survey, const struct recovery_plan *plan)
{
    struct hash set;

    return json_u64(survey->status, "recovered_epoch") == plan->proof.recovery.epoch &&
           json_u64(survey->status, "recovered_height") == plan->proof.recovery.height &&
           json_field_hex(survey->status, "recovered_set", sizeof(set), set.b) &&
           hash_eq(&set, &plan->proof.recovery.set);
}

/* `cards`: consumed. With `more` the node only checks the recovery, and keeps the cards. */
static enum apm_err tell(const struct cluster_node *node, const struct recovery_plan *plan,
                         json_t *cards, bool more, struct command_error *error)
{
    uint8_t *bytes = mem_new(1, EPOCH_PROOF_BYTES_MAX);
    size_t size = epoch_proof_encode(&plan->proof, bytes, EPOCH_PROOF_BYTES_MAX);
    json_t *body = nullptr,
           *args = json_pack("{s:o, s:o, s:b}", "proof", json_of_span_hex(span_of(bytes, size)),
                             "cards", cards, "more", more);
    const struct question question = {.verb = "recover", .args = args, .timeout_ms = ASK_MS};
    enum apm_err err = ask_one(node, &question, &body, error);

    json_decref(args);
    json_decref(body);
    free(bytes);
    return err;
}

static enum apm_err bring(const struct cluster_node *node, const struct recovery_plan *plan,
                          struct command_error *error)
{
    enum apm_err err = APM_OK;

    for (uint32_t i = 0; i < plan->proof.next.n && err == APM_OK;) {
        json_t *cards = json_array();
        while (i < plan->proof.next.n && json_array_size(cards) < CARDS_PER_QUERY)
            json_array_append_new(cards, card_to_json(&plan->cards[i++]));
        err = tell(node, plan, cards, i < plan->proof.next.n, error);
    }
    return err;
}

/* Nodes of other hosts hear of it from these. */
static void bring_to_all(const struct cluster *cluster, const struct recovery_plan *plan)
{
    struct command_error ignored = {0};

    for (uint32_t i = 0; i < plan->proof.next.n; i++) {
        uint32_t at = cluster_index_of(cluster, plan->cards[i].id);
        if (at < cluster->n && bring(&cluster->nodes[at], plan, &ignored) != APM_OK)
            continue; /* it follows already, or is down */
    }
}

static enum apm_err await_members(const struct target *target, const struct roll *roll,
                                  const struct recovery_plan *plan, struct command_error *error)
{
    const uint64_t deadline_ms = clock_mono_ms() + READY_MS;
    enum apm_err err;

    while ((err = roll_check_members(target, roll, plan, error)) == APM_ERR_UNHEALTHY &&
           clock_mono_ms() < deadline_ms)
        clock_sleep_ms(PAUSE_MS);
    return err;
}

/* Everything is checked again: those that were lost may be back since T0 signed. */
static enum apm_err begin(const struct target *target, const struct roll *roll,
                          const struct recovery_plan *plan, struct command_error *error)
{
    const struct survey *survey = roll->survey;
    const struct cluster_node *best = &survey->cluster.nodes[survey->best];
    enum apm_err err =
        roll_check_recovery(best->name, json_u64(survey->status, "recovered_epoch"), plan, error);

    if (err == APM_OK)
        err = roll_check_others(target, roll, plan, error);
    if (err == APM_OK)
        err = tell(best, plan, json_array(), true, error);
    if (err == APM_OK)
        err = await_members(target, roll, plan, error);
    return err == APM_OK ? bring(best, plan, error) : err;
}

static enum apm_err await_block(const struct target *target, const struct recovery_plan *plan,
                                struct command_error *error)
{
    const uint64_t deadline_ms = clock_mono_ms() + target_timeout(target, WAIT_TIMEOUT_MS);
    uint64_t bring_at_ms = 0;

    while (clock_mono_ms() < deadline_ms) {
        struct survey *survey = nullptr;
        struct command_error ignored = {0};
        if (survey_begin(target, &survey, &ignored) == APM_OK) {
            bool is_done = is_in_force(survey, plan) &&
                           json_u64(survey->status, "height") > plan->proof.recovery.height;
            if (!is_done && clock_mono_ms() >= bring_at_ms) {
                bring_to_all(&survey->cluster, plan);
                bring_at_ms = clock_mono_ms() + BRING_AGAIN_MS;
            }
            survey_end(survey);
            if (is_done)
                return APM_OK;
        }
        clock_sleep_ms(PAUSE_MS);
    }
    (void)command_fail(error, APM_ERR_TIMED_OUT,
                       "the recovery is delivered, but its validators have not committed a block "
                       "yet. They keep trying until it expires");
    command_hint(error, "apm2 consensus status");
    return APM_ERR_TIMED_OUT;
}

enum apm_err survivors_recover(const struct target *target, const struct recovery_plan *plan,
                               struct command_error *ret_error)
{
    struct roll *roll = nullptr;
    enum apm_err err = roll_begin(target, &roll, ret_error);

    if (err == APM_OK && !is_in_force(roll->survey, plan))
        err = begin(target, roll, plan, ret_error);
    roll_end(&roll);
    return err == APM_OK ? await_block(target, plan, ret_error) : err;
}
