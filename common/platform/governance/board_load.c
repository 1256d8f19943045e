#include "common/platform/governance/board_load.h"

#include "common/platform/governance/change.h"
#include "common/platform/governance/notices.h"
#include "common/platform/json/json_field.h"
#include "common/platform/keys/genesis.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/feed/feed_share.h"
#include "common/pure/governance/notice.h"

constexpr unsigned RECORDS_MAX = 100000;
/* Block time and this machine's clock differ by that much in a healthy cluster. */
constexpr unsigned CLOCKS_APART_MS = 2000;

/* ---- who may approve ---- */

static enum apm_err read_root(const char *path, struct board *board, struct error_detail *detail)
{
    struct genesis *genesis = nullptr;
    enum apm_err err = genesis_read_as_client(path, &genesis, detail);
    if (err != APM_OK)
        return err;
    board->chain = genesis->chain;
    genesis_destroy(&genesis);
    return APM_OK;
}

static enum apm_err read_candidates(const json_t *rows, struct board *board,
                                    struct error_detail *detail)
{
    for (size_t i = 0; i < json_array_size(rows) && i < CANDIDATES_MAX; i++) {
        if (!json_field_hex(json_array_get(rows, i), "instance", sizeof(struct hash),
                            board->candidates[i].b))
            return explain(detail, APM_ERR_FAILED, "the node's list of candidates is malformed");
        board->n_candidates++;
    }
    return APM_OK;
}

static uint64_t read_block_time(const json_t *body)
{
    uint64_t block_ms = json_u64(body, "next_block_ms"), now_ms = clock_wall_ms();

    return (block_ms > now_ms ? block_ms - now_ms : now_ms - block_ms) > CLOCKS_APART_MS ? block_ms
                                                                                         : 0;
}

static enum apm_err read_validators(const struct board_source *source, struct board *board,
                                    struct error_detail *detail)
{
    struct electors *electors = &board->electors;
    json_t *body = nullptr;
    enum apm_err err = source->ask_loaded(source->context, "validators", &body);
    if (err != APM_OK)
        return err;
    const json_t *rows = json_object_get(body, "validators");
    board->n_parameter_changes = json_u64(body, "parameter_changes");
    board->voids = json_incref(json_object_get(body, "voids"));
    electors->block_time_ms = read_block_time(body);
    if (!proposal_read_t0(json_object_get(body, "t0"), &electors->t0))
        err = explain(detail, APM_ERR_FAILED, "the node does not say who the T0 keys are");
    for (size_t i = 0; i < json_array_size(rows) && i < VALIDATORS_MAX; i++) {
        const json_t *row = json_array_get(rows, i);
        if (!json_field_hex(row, "public_key", sizeof(struct key), electors->validators[i].b) ||
            !json_field_hex(row, "instance", sizeof(struct hash), board->instances[i].b) ||
            !json_field_text(row, "id", electors->ids[i], sizeof(electors->ids[i])))
            err = explain(detail, APM_ERR_FAILED, "the node's list of validators is malformed");
        if (json_flag(row, "self"))
            memcpy(board->asked, electors->ids[i], sizeof(board->asked));
        electors->n_validators++;
    }
    if (err == APM_OK)
        err = read_candidates(json_object_get(body, "candidates"), board, detail);
    json_decref(body);
    return err;
}

static enum apm_err read_spaces(const struct board_source *source, struct board *board)
{
    json_t *body = nullptr;
    enum apm_err err = source->ask_loaded(source->context, "namespaces", &body);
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

/* ---- records ---- */

typedef void record_taker(struct board *board, const json_t *record, uint64_t now_ms);

static uint64_t cursor_at(const json_t *records, size_t i)
{
    return i < json_array_size(records) ? json_u64(json_array_get(records, i), "cursor")
                                        : UINT64_MAX;
}

/* Takes the records of both namespaces (notice.h) in their order of arrival. */
static enum apm_err read_kind(const struct board_source *source, struct board *board,
                              const char *kind, record_taker *take)
{
    struct wire_observe_list list = {
        .limit = RECORDS_MAX, .space = log_text(NAMESPACE_KERNEL), .kind = log_text(kind)};
    struct wire_observe_list reserved_list = list;
    json_t *copies = json_array(), *reserved = json_array();

    reserved_list.space = log_text(FEEDS_GOVERNANCE);
    enum apm_err err = source->list(source->context, &list, copies);
    if (err == APM_OK)
        err = source->list(source->context, &reserved_list, reserved);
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

/* As when another card of the same id was approved later: the key of the first is used up then. */
static void judge_card(const struct board_source *source, const struct board *board,
                       struct notice *notice)
{
    struct card card;

    if (change_kind_of(notice->proposal)->validator != CHANGE_VALIDATOR_ADDED ||
        board_state(board, notice) != PROPOSAL_APPROVED ||
        proposal_card(notice->proposal, &card) != APM_OK)
        return;
    json_t *args = json_pack("{s:o}", "card", card_to_json(&card));
    json_t *body = source->try_ask(source->context, "judge_card", args);
    if (body != nullptr)
        notice->refusal = (uint8_t)json_u64(body, "outcome");
    json_decref(body);
    json_decref(args);
}

static enum apm_err read_proposals(const struct board_source *source, struct board *board)
{
    enum apm_err err = read_kind(source, board, NOTICE_WITHDRAWN, notices_take_withdrawal);

    if (err == APM_OK)
        err = read_kind(source, board, NOTICE_PROPOSED, notices_take_proposal);
    for (uint32_t i = 0; err == APM_OK && i < board->n; i++)
        judge_card(source, board, &board->list[i]);
    return err;
}

enum apm_err board_load(const struct board_source *source, enum board_extent extent,
                        struct board **ret_board, struct error_detail *ret_detail)
{
    struct board *board = mem_new(1, sizeof(*board));
    enum apm_err err = read_root(source->genesis, board, ret_detail);

    if (err == APM_OK)
        err = read_validators(source, board, ret_detail);
    if (err == APM_OK)
        err = read_spaces(source, board);
    if (err == APM_OK && extent == BOARD_PROPOSALS)
        err = read_proposals(source, board);
    if (err == APM_OK)
        *ret_board = board;
    else
        board_destroy(&board);
    return err;
}
