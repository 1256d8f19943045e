#include "services/cli/ops/governance/removal.h"

#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "common/pure/cert/cert.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/replacement.h"
#include "services/cli/ops/governance/validator_rows.h"

constexpr unsigned VALIDATORS_LEFT_MIN = 3;

/* A start takes less, but with a very long ledger. Who needs longer may not come at all. */
constexpr unsigned START_MS = 10000;
constexpr unsigned FORCE_ASK_MS = 2000;
constexpr unsigned PAUSE_MS = 200;

/* Without this one. ret_idle: one of the others that do not work; nullptr: there is none. */
static uint32_t count_working(const json_t *rows, const char *id, const char **ret_idle)
{
    uint32_t working = 0;

    *ret_idle = nullptr;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (strcmp(json_text(row, "id"), id) == 0)
            continue;
        if (json_flag(row, "active"))
            working++;
        else
            *ret_idle = json_text(row, "id");
    }
    return working;
}

static enum apm_err refuse_too_few(uint32_t left, const char *id, struct command_error *error)
{
    (void)command_fail(error, APM_ERR_USAGE,
                       "without %s only %u validators are left, and at least %u are needed", id,
                       left, VALIDATORS_LEFT_MIN);
    command_hint(error, "first add another: apm2 consensus add-validator --id ID --address HOST "
                        "--key-file PEM");
    return APM_ERR_USAGE;
}

enum apm_err removal_check_size(const json_t *rows, const char *id, struct command_error *ret_error)
{
    uint32_t left = (uint32_t)json_array_size(rows) - 1;

    return left < VALIDATORS_LEFT_MIN ? refuse_too_few(left, id, ret_error) : APM_OK;
}

enum apm_err removal_check(const json_t *rows, const char *id, struct command_error *ret_error)
{
    uint32_t left = (uint32_t)json_array_size(rows) - 1;
    const char *idle;

    if (removal_check_size(rows, id, ret_error) != APM_OK)
        return ret_error->err;
    uint32_t working = count_working(rows, id, &idle);
    if (working >= quorum_size(left))
        return APM_OK;
    (void)command_fail(ret_error, APM_ERR_USAGE,
                       "without %s only %u of %u validators would work, and a quorum takes %u: "
                       "nothing could be decided any more",
                       id, working, left, quorum_size(left));
    if (idle != nullptr)
        command_hint(ret_error,
                     "first get %-s to work, or remove it instead; --force skips this check", idle);
    return APM_ERR_USAGE;
}

/* It stays a validator, so the quorum stays as large. One that does not work cannot be missed. */
static enum apm_err check_replacement(const json_t *rows, const struct proposal *proposal,
                                      struct command_error *error)
{
    /* A reinstatement has the same fields. */
    const json_t *row =
        validator_rows_with_instance(rows, &proposal->payload.ValidatorKeyRotated.replaces);
    const char *id = json_text(row, "id"), *idle;
    uint32_t n = (uint32_t)json_array_size(rows), working = count_working(rows, id, &idle);

    if (!json_flag(row, "active") || working >= quorum_size(n))
        return APM_OK;
    (void)command_fail(error, APM_ERR_USAGE,
                       "nothing shows that %s holds the files of this card. Without it only %u of "
                       "%u validators would work, and a quorum takes %u: nothing could be decided "
                       "any more",
                       id, working, n, quorum_size(n));
    if (idle != nullptr)
        command_hint(error,
                     "first get %-s to work, or have %s approve its new card on its own host", idle,
                     id);
    else
        command_hint(error, "first have %s approve its new card on its own host", id);
    return APM_ERR_USAGE;
}

enum apm_err removal_check_proposal(const json_t *rows, const struct proposal *proposal,
                                    bool is_staged, struct command_error *ret_error)
{
    struct card card;

    if (replacement_card(proposal, &card))
        return is_staged || replacement_is_accepted(proposal)
                   ? APM_OK
                   : check_replacement(rows, proposal, ret_error);
    if (proposal->event.type != EVENT_ValidatorRemoved)
        return APM_OK;
    const json_t *row =
        validator_rows_with_instance(rows, &proposal->payload.ValidatorRemoved.replaces);
    return row != nullptr ? removal_check(rows, json_text(row, "id"), ret_error) : APM_OK;
}

enum apm_err removal_force(const struct target *target, const struct proposal *proposal,
                           struct command_error *ret_error)
{
    const char *only = target->node;
    struct cluster cluster;
    enum apm_err err = cluster_open(target, &cluster, ret_error);
    if (err != APM_OK)
        return err;

    json_t *args = json_pack("{s:s}", "content", hash_to_text(&proposal->content).text);
    const struct question question = {.verb = "force", .args = args, .timeout_ms = FORCE_ASK_MS};
    uint32_t n_told = 0;
    for (uint32_t i = 0; i < cluster.n; i++) {
        const struct cluster_node *node = &cluster.nodes[i];
        struct command_error ignored = {0};
        json_t *body = nullptr;
        if (node->run_dir[0] != 0 && (only == nullptr || strcmp(only, node->name) == 0))
            n_told += ask_one(node, &question, &body, &ignored) == APM_OK;
        json_decref(body);
    }
    json_decref(args);
    if (n_told > 0)
        return APM_OK;
    (void)command_fail(ret_error, APM_ERR_UNREACHABLE,
                       "--force: no node on this host accepted it over its local socket");
    command_hint(ret_error, "run the command on the host of a validator that works");
    return APM_ERR_UNREACHABLE;
}

/* nullptr: the node did not take it. */
static json_t *ask_to_ignore(const struct target *target, const struct proposal *proposal,
                             uint64_t until_ms)
{
    struct command_error ignored = {0};
    json_t *body = nullptr;

    if (proposal->event.type != EVENT_ValidatorRemoved)
        return nullptr;
    json_t *args = json_pack("{s:s, s:I}", "instance",
                             hash_to_text(&proposal->payload.ValidatorRemoved.replaces).text,
                             "until_ms", (json_int_t)until_ms);
    enum apm_err err = ask(target, "ignore", args, &body, &ignored);
    json_decref(args);
    return err == APM_OK ? body : nullptr;
}

void removal_ignore(const struct target *target, const struct proposal *proposal)
{
    const struct payload_ValidatorRemoved *removal = &proposal->payload.ValidatorRemoved;
    json_t *body = ask_to_ignore(target, proposal, removal->expires_at_ms);

    if (body != nullptr)
        tell_warning("until this is approved, %s takes no blocks or votes from %.*s, unless a "
                     "quorum needs them",
                     json_text(body, "node_id"), (int)removal->id.size,
                     (const char *)removal->id.data);
    json_decref(body);
}

void removal_hear_again(const struct target *target, const struct proposal *proposal)
{
    json_t *body = ask_to_ignore(target, proposal, 0);

    if (body != nullptr)
        tell_warning("%s takes blocks and votes from that validator again",
                     json_text(body, "node_id"));
    json_decref(body);
}

/* It is the newcomer for the whole epoch: it may have come, and stopped again long ago. */
static bool may_be_starting(const json_t *row)
{
    uint64_t seen_ms = json_u64(row, "last_seen_ms");

    return json_flag(row, "newcomer") && !json_flag(row, "active") &&
           (seen_ms == 0 || clock_wall_ms() < seen_ms + START_MS);
}

/* Another validator that has a new key and does not work yet, or nullptr if there is none. */
static const char *find_newcomer(const json_t *rows, const char *id)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (may_be_starting(row) && strcmp(json_text(row, "id"), id) != 0)
            return json_text(row, "id");
    }
    return nullptr;
}

static bool must_wait(const struct target *target, const char *id, bool is_first)
{
    struct command_error ignored = {0};
    json_t *rows = nullptr;

    if (validator_rows_read(target, &rows, &ignored) != APM_OK)
        return false;
    const char *newcomer = find_newcomer(rows, id);
    if (newcomer != nullptr && is_first)
        tell_warning("%s got its place or its key with the last change and does not work: "
                     "waiting up to %u s for it",
                     newcomer, START_MS / 1000);
    json_decref(rows);
    return newcomer != nullptr;
}

void absence_await(const struct target *target, const char *id)
{
    uint64_t deadline_ms = clock_mono_ms() + START_MS;

    for (bool is_first = true; must_wait(target, id, is_first); is_first = false) {
        if (clock_mono_ms() >= deadline_ms)
            return;
        clock_sleep_ms(PAUSE_MS);
    }
}
