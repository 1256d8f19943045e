#include "services/cli/ops/cluster/leadership.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned TRANSFER_TIMEOUT_MS = 10000;
constexpr unsigned ASK_AGAIN_MS = 1000;
constexpr unsigned LEADER_TIMEOUT_MS = 1000;
constexpr unsigned PAUSE_MS = 10;

struct transfer {
    struct target target;
    const char *to; /* nullptr: anyone */
    uint64_t old_term;
    bool is_node_named; /* by who typed the command */
};

/* A handoff begins a new term; whoever leads that one is the new leader. */
static bool has_moved(const struct transfer *transfer, const json_t *status)
{
    const char *leader = json_text(status, "leader_id"), *to = transfer->to;
    uint64_t term = json_u64(status, "term");
    if (term <= transfer->old_term || leader[0] == 0)
        return to != nullptr && strcmp(leader, to) == 0 && term == transfer->old_term;
    return to == nullptr || strcmp(leader, to) == 0;
}

/* The old leader can hand off to a node that has just frozen. */
static bool is_leader_silent(const json_t *status)
{
    return json_is_false(json_object_get(status, "is_leader_heard"));
}

static enum apm_err explain_silence(const struct transfer *transfer, const json_t *status,
                                    struct command_error *error)
{
    (void)command_fail(error, APM_ERR_TIMED_OUT,
                       "%s was given the leadership and did not answer; now %s leads", transfer->to,
                       json_text(status, "leader_id"));
    command_hint(error, "apm2 consensus validators");
    return error->err;
}

static enum apm_err ask_node(const struct target *target, const char *to,
                             struct command_error *error)
{
    json_t *args = to != nullptr ? json_pack("{s:s}", "to", to) : json_object();
    json_t *answer = nullptr;
    enum apm_err err = ask(target, "transfer", args, &answer, error);

    json_decref(answer);
    json_decref(args);
    return err;
}

/* The leader itself, if it can be reached from here: at a peer's request it does not hand off to
 * who led a moment ago (TIMER 7). */
static enum apm_err ask_transfer(const struct transfer *transfer, const json_t *status,
                                 struct command_error *error)
{
    struct target leader = transfer->target;
    struct command_error ignored = {0};

    leader.node = json_text(status, "leader_id");
    target_set_timeout(&leader, LEADER_TIMEOUT_MS);
    if (!transfer->is_node_named && ask_node(&leader, transfer->to, &ignored) == APM_OK)
        return APM_OK;
    return ask_node(&transfer->target, transfer->to, error);
}

static enum apm_err give_up(const struct transfer *transfer, const json_t *status,
                            struct command_error *error)
{
    const char *leader = json_text(status, "leader_id"), *to = transfer->to;

    if (json_is_false(json_object_get(status, "quorum_met"))) {
        (void)command_fail(
            error, APM_ERR_TIMED_OUT,
            "leadership did not move in time, because no quorum of the validators works");
        command_hint(error, "bring back those that are missing: apm2 consensus status");
        return error->err;
    }
    (void)command_fail(error, APM_ERR_TIMED_OUT, "leadership did not move in time");
    command_hint(error, "on the leader: apm2 --node %s consensus transfer-leadership%-s", leader,
                 to != nullptr ? advice(" --to %s", to).text : "");
    return error->err;
}

/* While no block is certified, nobody can hand off. Then the leaders time out one after the other,
 * and the wanted one comes within a round of them. */
static bool is_going_round(const struct transfer *transfer, const json_t *status)
{
    uint64_t n_terms = json_u64(status, "term") - transfer->old_term;

    return !transfer->target.has_timeout && n_terms > 0 &&
           n_terms < json_u64(status, "validator_count");
}

/* Asked again every second: the message to the leader may be lost; and a silent leader is first
 * replaced by the next of the schedule, which then hands off. */
static enum apm_err await_leader(const struct transfer *transfer, json_t **ret_status,
                                 struct command_error *error)
{
    uint64_t timeout_ms = target_timeout(&transfer->target, TRANSFER_TIMEOUT_MS),
             asked_ms = clock_mono_ms();
    enum apm_err err = APM_OK;
    uint64_t deadline_ms = asked_ms + timeout_ms, term = transfer->old_term;
    bool was_handed = false;
    while (err == APM_OK) {
        json_t *status = nullptr;
        uint64_t now_ms = clock_mono_ms();
        err = ask(&transfer->target, "status", nullptr, &status, error);
        bool is_handed = err == APM_OK && has_moved(transfer, status);
        if (is_handed && !is_leader_silent(status)) {
            *ret_status = status;
            return APM_OK;
        }
        if (err == APM_OK && was_handed && !is_handed && transfer->to != nullptr)
            err = explain_silence(transfer, status, error);
        was_handed = is_handed;
        if (err == APM_OK && json_u64(status, "term") > term && is_going_round(transfer, status)) {
            term = json_u64(status, "term");
            deadline_ms = now_ms + timeout_ms;
        }
        if (err == APM_OK && now_ms > deadline_ms) {
            err = give_up(transfer, status, error);
        } else if (err == APM_OK && !is_handed && now_ms > asked_ms + ASK_AGAIN_MS) {
            asked_ms = now_ms;
            err = ask_transfer(transfer, status, error);
        }
        json_decref(status);
        clock_sleep_ms(PAUSE_MS);
    }
    return err;
}

enum apm_err leadership_transfer(const struct target *target, const char *to, json_t **ret_status,
                                 struct command_error *ret_error)
{
    struct transfer transfer = {
        .target = *target, .to = to, .is_node_named = target->node != nullptr};
    json_t *before = nullptr;

    if (ask(target, "status", nullptr, &before, ret_error) != APM_OK)
        return ret_error->err;
    transfer.old_term = json_u64(before, "term");
    ask_same_node(&transfer.target, before);
    enum apm_err err = ask_transfer(&transfer, before, ret_error);
    if (err == APM_OK)
        err = await_leader(&transfer, ret_status, ret_error);
    json_decref(before);
    return err;
}
