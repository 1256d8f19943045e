#include "services/cli/governance/board.h"

#include "common/platform/json/json_field.h"
#include "common/platform/json/msgpack_json.h"
#include "common/platform/keys/genesis.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/text.h"
#include "common/pure/event/outcome.h"
#include "common/pure/feed/feed_share.h"
#include "common/pure/governance/notice.h"
#include "services/cli/cluster/ask.h"
#include "services/cli/cluster/observation.h"
#include "services/cli/governance/notices.h"
#include "services/cli/output/output_text.h"

#define RECORDS_MAX 100000u
/* Block time and this machine's clock differ by that much in a healthy cluster. */
#define CLOCKS_APART_MS 2000u

/* ---- who may approve ---- */

static enum apm_err read_root(const char *path, struct board *board, struct command_error *error)
{
    struct error_detail detail = {""};
    struct genesis *genesis = NULL;
    enum apm_err err = genesis_read(path, &genesis, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    board->chain = genesis->chain;
    genesis_destroy(&genesis);
    return APM_OK;
}

static enum apm_err read_candidates(const json_t *rows, struct board *board,
                                    struct command_error *error)
{
    for (size_t i = 0; i < json_array_size(rows) && i < CANDIDATES_MAX; i++) {
        if (!json_field_hex(json_array_get(rows, i), "instance", sizeof(struct hash),
                            board->candidates[i].b))
            return command_fail(error, APM_ERR_FAILED,
                                "the node's list of candidates is malformed");
        board->n_candidates++;
    }
    return APM_OK;
}

/* A node of version 0.1 does not say. */
static uint64_t read_block_time(const json_t *body)
{
    uint64_t block_ms = json_u64(body, "next_block_ms"), now_ms = clock_wall_ms();

    return (block_ms > now_ms ? block_ms - now_ms : now_ms - block_ms) > CLOCKS_APART_MS ? block_ms
                                                                                         : 0;
}

static enum apm_err read_validators(const struct invocation *invocation, struct board *board,
                                    struct command_error *error)
{
    struct electors *electors = &board->electors;
    json_t *body = NULL;
    enum apm_err err = ask_when_loaded(invocation, "validators", &body, error);
    if (err != APM_OK)
        return err;
    const json_t *rows = json_object_get(body, "validators");
    board->n_parameter_changes = json_u64(body, "parameter_changes");
    electors->block_time_ms = read_block_time(body);
    if (!proposal_read_t0(json_object_get(body, "t0"), &electors->t0))
        err = command_fail(error, APM_ERR_FAILED, "the node does not say who the T0 keys are");
    for (size_t i = 0; i < json_array_size(rows) && i < VALIDATORS_MAX; i++) {
        const json_t *row = json_array_get(rows, i);
        if (!json_field_hex(row, "public_key", sizeof(struct key), electors->validators[i].b) ||
            !json_field_hex(row, "instance", sizeof(struct hash), board->instances[i].b) ||
            !json_field_text(row, "id", electors->ids[i], sizeof(electors->ids[i])))
            err = command_fail(error, APM_ERR_FAILED, "the node's list of validators is malformed");
        if (json_flag(row, "self"))
            memcpy(board->asked, electors->ids[i], sizeof(board->asked));
        electors->n_validators++;
    }
    if (err == APM_OK)
        err = read_candidates(json_object_get(body, "candidates"), board, error);
    json_decref(body);
    return err;
}

static enum apm_err read_spaces(const struct invocation *invocation, struct board *board,
                                struct command_error *error)
{
    json_t *body = NULL;
    enum apm_err err = ask_when_loaded(invocation, "namespaces", &body, error);
    const json_t *rows = json_object_get(body, "namespaces");

    for (size_t i = 0; i < json_array_size(rows) && i < NAMESPACES_MAX; i++) {
        const json_t *row = json_array_get(rows, i);
        (void)snprintf(board->spaces[i], sizeof(board->spaces[i]), "%s", json_text(row, "name"));
        board->n_root_changes[i] = json_u64(row, "root_changes");
        board->n_spaces++;
    }
    json_decref(body);
    return err;
}

enum apm_err board_open(const struct invocation *invocation, struct board **ret_board,
                        struct command_error *ret_error)
{
    struct board *board = mem_new(1, sizeof(*board));
    struct cluster cluster;
    enum apm_err err = cluster_open(invocation, &cluster, ret_error);
    if (err == APM_OK)
        err = read_root(cluster.genesis, board, ret_error);
    if (err == APM_OK)
        err = read_validators(invocation, board, ret_error);
    if (err == APM_OK)
        err = read_spaces(invocation, board, ret_error);
    if (err == APM_OK)
        *ret_board = board;
    else
        board_destroy(&board);
    return err;
}

void board_destroy(struct board **board)
{
    for (uint32_t i = 0; *board != NULL && i < (*board)->n; i++)
        proposal_destroy(&(*board)->list[i].proposal);
    if (*board != NULL)
        json_decref((*board)->withdrawals);
    free(*board);
    *board = NULL;
}

/* ---- records ---- */

struct notice *board_notice(struct board *board, const struct hash *content)
{
    for (uint32_t i = 0; i < board->n; i++)
        if (hash_eq(&board->list[i].proposal->content, content))
            return &board->list[i];
    return NULL;
}

typedef void record_taker(struct board *board, const json_t *record, uint64_t now_ms);

static uint64_t cursor_at(const json_t *records, size_t i)
{
    return i < json_array_size(records) ? json_u64(json_array_get(records, i), "cursor")
                                        : UINT64_MAX;
}

/* Takes the records of both namespaces (notice.h) in their order of arrival. */
static enum apm_err read_kind(const struct invocation *invocation, struct board *board,
                              const char *kind, record_taker *take, struct command_error *error)
{
    struct wire_observe_list list = {
        .limit = RECORDS_MAX, .space = log_text(NAMESPACE_KERNEL), .kind = log_text(kind)};
    struct wire_observe_list reserved_list = list;
    json_t *copies = json_array(), *reserved = json_array();

    reserved_list.space = log_text(FEEDS_GOVERNANCE);
    enum apm_err err = observation_list(invocation, &list, copies, error);
    if (err == APM_OK)
        err = observation_list(invocation, &reserved_list, reserved, error);
    const size_t n = json_array_size(copies) + json_array_size(reserved);
    for (size_t i = 0, k = 0; i + k < n && err == APM_OK;) {
        bool is_copy = cursor_at(copies, i) < cursor_at(reserved, k);
        take(board, is_copy ? json_array_get(copies, i++) : json_array_get(reserved, k++),
             electors_now_ms(&board->electors));
    }
    json_decref(copies);
    json_decref(reserved);
    return err;
}

/* The instance that the change replaces, or that it brings. */
static bool names_instance(const struct proposal *proposal, struct hash *ret_instance)
{
    const union event_payload *payload = &proposal->payload;
    struct card card;

    if (proposal->event.type == EVENT_ValidatorAdded) {
        if (!card_from_record(payload->ValidatorAdded.card, &card))
            return false;
        *ret_instance = card.instance;
    } else if (proposal->event.type == EVENT_ValidatorRemoved) {
        *ret_instance = payload->ValidatorRemoved.replaces;
    } else if (proposal->event.type == EVENT_ValidatorReinstated) {
        *ret_instance = payload->ValidatorReinstated.replaces;
    } else {
        *ret_instance = payload->ValidatorKeyRotated.replaces;
    }
    return true;
}

bool board_has_space(const struct board *board, struct span name)
{
    for (uint32_t i = 0; i < board->n_spaces; i++)
        if (span_eq(log_text(board->spaces[i]), name))
            return true;
    return false;
}

uint64_t board_root_changes(const struct board *board, struct span name)
{
    for (uint32_t i = 0; i < board->n_spaces; i++)
        if (span_eq(log_text(board->spaces[i]), name))
            return board->n_root_changes[i];
    return 0;
}

static bool is_candidate(const struct board *board, const struct hash *instance)
{
    for (uint32_t i = 0; i < board->n_candidates; i++)
        if (hash_eq(&board->candidates[i], instance))
            return true;
    return false;
}

bool board_is_over(const struct board *board, const struct proposal *proposal)
{
    struct hash instance;
    bool is_there = false;

    if (proposal->event.type == EVENT_RootSetChanged) {
        const struct hash in_force = t0_digest(&board->electors.t0);
        return !hash_eq(&in_force, &proposal->payload.RootSetChanged.replaces);
    }
    if (proposal->event.type == EVENT_ParameterChanged)
        return proposal->payload.ParameterChanged.number <= board->n_parameter_changes;
    if (proposal->event.type == EVENT_NamespaceCreated)
        return board_has_space(board, proposal->payload.NamespaceCreated.name);
    if (proposal->event.type == EVENT_NamespaceRootReplaced)
        return proposal->payload.NamespaceRootReplaced.number <=
               board_root_changes(board, proposal->payload.NamespaceRootReplaced.name);
    if (!names_instance(proposal, &instance))
        return true;
    for (uint32_t i = 0; i < board->electors.n_validators; i++)
        is_there = is_there || hash_eq(&board->instances[i], &instance);
    /* Candidates can be taken back, and nothing else. */
    is_there = is_there ||
               (proposal->event.type == EVENT_ValidatorRemoved && is_candidate(board, &instance));
    return is_there == (proposal->event.type == EVENT_ValidatorAdded);
}

enum proposal_state board_state(const struct board *board, const struct notice *notice)
{
    const struct proposal *proposal = notice->proposal;
    struct support support = proposal_support(proposal);
    struct hash instance;

    if (board_is_over(board, proposal))
        return PROPOSAL_OVER;
    if (proposal->event.type == EVENT_ValidatorAdded && names_instance(proposal, &instance) &&
        is_candidate(board, &instance))
        return PROPOSAL_JOINING;
    if (notice->is_withdrawn)
        return PROPOSAL_WITHDRAWN;
    if (electors_now_ms(&board->electors) >= proposal->expires_at_ms)
        return PROPOSAL_EXPIRED;
    if (!support_suffices(&support))
        return PROPOSAL_OPEN;
    return notice->refusal != OUTCOME_APPLIED ? PROPOSAL_VOID : PROPOSAL_APPROVED;
}

/* As when another card of the same id was approved later: the key of the first is used up then. */
static void judge_card(const struct invocation *invocation, const struct board *board,
                       struct notice *notice)
{
    struct command_error ignored = {0};
    struct card card;
    json_t *body = NULL;

    if (notice->proposal->event.type != EVENT_ValidatorAdded ||
        board_state(board, notice) != PROPOSAL_APPROVED ||
        proposal_card(notice->proposal, &card) != APM_OK)
        return;
    json_t *args = json_pack("{s:o}", "card", card_to_json(&card));
    if (ask(invocation, "judge_card", args, &body, &ignored) == APM_OK)
        notice->refusal = (uint8_t)json_u64(body, "outcome");
    json_decref(body);
    json_decref(args);
}

enum apm_err board_read(const struct invocation *invocation, struct board **ret_board,
                        struct command_error *ret_error)
{
    struct board *board = NULL;
    enum apm_err err = board_open(invocation, &board, ret_error);
    if (err == APM_OK)
        err = read_kind(invocation, board, NOTICE_WITHDRAWN, notices_take_withdrawal, ret_error);
    if (err == APM_OK)
        err = read_kind(invocation, board, NOTICE_PROPOSED, notices_take_proposal, ret_error);
    for (uint32_t i = 0; err == APM_OK && i < board->n; i++)
        judge_card(invocation, board, &board->list[i]);
    if (err == APM_OK)
        *ret_board = board;
    else
        board_destroy(&board);
    return err;
}

const struct notice *board_that_brings(const struct board *board, const struct card *card)
{
    struct card brought;

    for (uint32_t i = 0; i < board->n; i++) {
        enum proposal_state state = board_state(board, &board->list[i]);
        if ((state == PROPOSAL_OPEN || state == PROPOSAL_APPROVED) &&
            proposal_card(board->list[i].proposal, &brought) == APM_OK &&
            hash_eq(&brought.instance, &card->instance))
            return &board->list[i];
    }
    return NULL;
}

/* All but the time at which it expires and who has approved it. */
static json_t *change_json(const struct proposal *proposal)
{
    json_t *payload = proposal_payload(proposal);

    (void)json_object_del(payload, "expires_at_ms");
    (void)json_object_del(payload, "approvals");
    return payload;
}

static bool is_about(const struct proposal *proposal, const char *id)
{
    return proposal->event.type == EVENT_ValidatorRemoved &&
           span_eq(proposal->payload.ValidatorRemoved.id, log_text(id));
}

/* Whoever approves for a day does not mean a month. */
static bool is_open_for(const struct notice *notice, const struct proposal *wanted)
{
    uint64_t now_ms = electors_now_ms(&wanted->electors), life_ms = wanted->expires_at_ms - now_ms;
    uint64_t end_ms = notice->proposal->expires_at_ms;

    return !notice->is_withdrawn && end_ms >= now_ms + life_ms / 2 &&
           end_ms <= now_ms + life_ms * 2 && end_ms <= now_ms + APPROVAL_LIFE_MAX_MS &&
           !is_about(wanted, notice->author);
}

struct proposal *board_find_alike(const struct board *board, const struct proposal *proposal)
{
    json_t *wanted = change_json(proposal);
    struct proposal *found = NULL;

    for (uint32_t i = 0; i < board->n; i++) {
        struct proposal *other = board->list[i].proposal;
        if (other->event.type != proposal->event.type || !is_open_for(&board->list[i], proposal))
            continue;
        json_t *change = change_json(other);
        found = json_equal(change, wanted) ? other : found;
        json_decref(change);
    }
    json_decref(wanted);
    return found;
}

enum apm_err board_find(const struct board *board, const char *id, const struct notice **ret_notice,
                        struct command_error *ret_error)
{
    const struct notice *found = NULL;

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
        if (found != NULL)
            return command_fail(ret_error, APM_ERR_BAD_INPUT,
                                "%s: several proposals begin with this: give more digits", id);
        found = &board->list[i];
    }
    if (found == NULL) {
        (void)command_fail(ret_error, APM_ERR_NOT_FOUND, "%s: this node knows no such proposal%s",
                           id, n_digits == 0 ? "; an id consists of hex digits" : "");
        command_hint(ret_error, "apm2 governance list");
        return APM_ERR_NOT_FOUND;
    }
    *ret_notice = found;
    return APM_OK;
}

/* One of the two records is enough: a service of version 0.1 refuses the reserved namespace, and a
 * full telemetry share the copy. */
static enum apm_err put_twice(const struct invocation *invocation,
                              struct wire_observe_put observation, struct board_places *ret_places,
                              struct command_error *error)
{
    struct command_error of_reserved = {0}, of_copy = {0};
    struct board_places places = {0};

    observation.space = log_text(FEEDS_GOVERNANCE);
    enum apm_err err = observation_put(invocation, &observation, &places.reserved, &of_reserved);
    observation.space = log_text(NAMESPACE_KERNEL);
    bool has_answered = err == APM_OK || err == APM_ERR_NOT_FOUND || err == APM_ERR_REJECTED;
    if (has_answered && observation_put(invocation, &observation, &places.copy, &of_copy) == APM_OK)
        err = APM_OK;
    if (err == APM_OK)
        *ret_places = places;
    else
        *error = err == APM_ERR_NOT_FOUND ? of_copy : of_reserved;
    return err == APM_OK ? err : error->err;
}

static enum apm_err put(const struct invocation *invocation, const struct proposal *proposal,
                        bool is_withdrawal, struct board_places *ret_places,
                        struct command_error *error)
{
    const struct hash_text id = hash_to_text(&proposal->content);
    json_t *payload = is_withdrawal ? json_object() : proposal_to_json(proposal);
    struct buf bytes;

    buf_init(&bytes, OBSERVATION_BYTES_MAX);
    enum apm_err err = msgpack_of_json(payload, &bytes);
    json_decref(payload);
    const struct wire_observe_put observation = {
        .kind = log_text(is_withdrawal ? NOTICE_WITHDRAWN : NOTICE_PROPOSED),
        .key = log_text(id.text),
        .payload = buf_span(&bytes),
    };
    err = err != APM_OK ? command_fail(error, err, "the proposal is too large")
                        : put_twice(invocation, observation, ret_places, error);
    buf_release(&bytes);
    return err;
}

enum apm_err board_post(const struct invocation *invocation, const struct proposal *proposal,
                        struct board_places *ret_places, struct command_error *ret_error)
{
    return put(invocation, proposal, false, ret_places, ret_error);
}

enum apm_err board_withdraw(const struct invocation *invocation, const struct proposal *proposal,
                            struct command_error *ret_error)
{
    struct board_places ignored;

    return put(invocation, proposal, true, &ignored, ret_error);
}
