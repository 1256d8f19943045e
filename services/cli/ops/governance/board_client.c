#include "services/cli/ops/governance/board_client.h"

#include "common/platform/governance/board_load.h"
#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/text.h"
#include "common/pure/feed/feed_share.h"
#include "common/pure/governance/notice.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned JUDGE_MS = 2000;

struct asker {
    const struct target *target;
    struct command_error *error;
};

static enum apm_err ask_loaded(void *context, const char *verb, json_t **ret_body)
{
    const struct asker *asker = context;

    return ask_when_loaded(asker->target, verb, ret_body, asker->error);
}

static json_t *try_ask(void *context, const char *verb, const json_t *args)
{
    const struct asker *asker = context;
    struct command_error ignored = {0};
    json_t *body = nullptr;

    return ask(asker->target, verb, args, &body, &ignored) == APM_OK ? body : nullptr;
}

static enum apm_err list_records(void *context, struct wire_observe_list *list, json_t *all)
{
    const struct asker *asker = context;

    return observation_list(asker->target, list, all, asker->error);
}

static enum apm_err load(const struct target *target, enum board_extent extent,
                         struct board **ret_board, struct command_error *error)
{
    struct cluster cluster;
    struct asker asker = {target, error};
    struct error_detail detail = {""};
    const struct board_source source = {cluster.genesis, &asker, ask_loaded, try_ask, list_records};
    enum apm_err err = cluster_open(target, &cluster, error);

    if (err == APM_OK)
        err = board_load(&source, extent, ret_board, &detail);
    return err != APM_OK && detail.text[0] != 0 ? command_fail(error, err, "%s", detail.text) : err;
}

bool board_is_here(const struct target *target)
{
    struct command_error ignored = {0};
    struct cluster cluster;

    return cluster_open(target, &cluster, &ignored) != APM_OK || cluster.nodes[0].run_dir[0] != 0;
}

enum apm_err board_open(const struct target *target, struct board **ret_board,
                        struct command_error *ret_error)
{
    return load(target, BOARD_ELECTORS, ret_board, ret_error);
}

enum apm_err board_read(const struct target *target, struct board **ret_board,
                        struct command_error *ret_error)
{
    return load(target, BOARD_PROPOSALS, ret_board, ret_error);
}

void board_judge_if_here(struct target target, struct proposal *proposal)
{
    struct board *board = nullptr;

    target_set_timeout(&target, target_timeout(&target, JUDGE_MS));
    if (board_is_here(&target) &&
        board_open(&target, &board, &(struct command_error){0}) == APM_OK &&
        hash_eq(&board->chain, &proposal->chain))
        board_judge(board, proposal);
    board_destroy(&board);
}

static bool is_void(const struct board *board, const char *digits)
{
    const json_t *ids = json_object_get(board->voids, "proposals");

    for (size_t i = 0; i < json_array_size(ids); i++) {
        const char *id = json_string_value(json_array_get(ids, i));
        if (id != nullptr && strncmp(id, digits, strlen(digits)) == 0)
            return true;
    }
    return false;
}

enum apm_err board_find(const struct board *board, const char *id, const struct notice **ret_notice,
                        struct command_error *ret_error)
{
    const struct notice *found = nullptr;

    if (id[0] == 0) { /* as from a script's variable that is not set */
        (void)command_fail(ret_error, APM_ERR_USAGE, "the id of the proposal is empty");
        command_hint(ret_error, "apm2 governance list");
        return APM_ERR_USAGE;
    }
    struct hash_text digits;
    const size_t n_digits = text_hex_digits(id, digits.text, sizeof(digits.text));
    for (uint32_t i = 0; i < board->n && n_digits > 0; i++) {
        if (strncmp(hash_to_text(&board->list[i].proposal->content).text, digits.text, n_digits) !=
            0)
            continue;
        if (found != nullptr)
            return command_fail(ret_error, APM_ERR_BAD_INPUT,
                                "%s: several proposals begin with this: give more digits", id);
        found = &board->list[i];
    }
    if (found == nullptr && n_digits > 0 && is_void(board, digits.text))
        return command_fail(ret_error, APM_ERR_NOT_FOUND,
                            "%s: T0 has voided this proposal, and this node has no copy of it", id);
    if (found == nullptr) {
        (void)command_fail(ret_error, APM_ERR_NOT_FOUND, "%s: this node knows no such proposal%s",
                           id, n_digits == 0 ? "; an id consists of hex digits" : "");
        command_hint(ret_error, "apm2 governance list");
        return APM_ERR_NOT_FOUND;
    }
    *ret_notice = found;
    return APM_OK;
}

static enum apm_err put(const struct target *target, const struct proposal *proposal,
                        bool is_withdrawal, struct observation_place *ret_place,
                        struct command_error *error)
{
    const struct hash_text id = hash_to_text(&proposal->content);
    json_t *payload = is_withdrawal ? json_object() : proposal_to_json(proposal);
    struct buf bytes;

    buf_init(&bytes, OBSERVATION_BYTES_MAX);
    enum apm_err err = msgpack_of_json(payload, &bytes);
    json_decref(payload);
    const struct wire_observe_put observation = {
        .space = log_text(FEEDS_GOVERNANCE),
        .kind = log_text(is_withdrawal ? NOTICE_WITHDRAWN : NOTICE_PROPOSED),
        .key = log_text(id.text),
        .payload = buf_span(&bytes),
    };
    err =
        err != APM_OK
            ? command_fail(error, err,
                           "the proposal is too large for the nodes to collect its approvals: "
                           "submit the signed files together, as in `apm2 governance submit A B C`")
            : observation_put(target, &observation, ret_place, nullptr, error);
    buf_release(&bytes);
    return err;
}

enum apm_err board_post(const struct target *target, const struct proposal *proposal,
                        struct observation_place *ret_place, struct command_error *ret_error)
{
    return put(target, proposal, false, ret_place, ret_error);
}

enum apm_err board_withdraw(const struct target *target, const struct proposal *proposal,
                            struct command_error *ret_error)
{
    struct observation_place ignored;

    return put(target, proposal, true, &ignored, ret_error);
}
