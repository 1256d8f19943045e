#include "services/cli/ops/governance/decide.h"

#include "common/platform/governance/change.h"
#include "common/platform/governance/notices.h"
#include "common/platform/json/canonical_json.h"
#include "common/platform/keys/card.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"
#include "common/pure/governance/binding.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/approved.h"
#include "services/cli/ops/governance/new_root.h"
#include "services/cli/ops/governance/removal.h"
#include "services/cli/ops/governance/replacement.h"
#include "services/cli/ops/governance/t0_legacy.h"
#include "services/cli/ops/governance/validator_rows.h"
#include "services/cli/ops/keys/key_file.h"

constexpr unsigned WAIT_TIMEOUT_MS = 60000;
constexpr unsigned PAUSE_MS = 200;

/* What one node publishes is everywhere by then. */
constexpr unsigned MEET_MS = 2000;
/* The command that has to bring an approved change to the cluster may have ended. */
constexpr unsigned BRING_MS = 10000;

static enum apm_err sign_with(const char *file, struct proposal *proposal,
                              struct command_error *error)
{
    struct error_detail detail = {""};
    struct sign_pair pair;
    enum apm_err err = key_file_read(file, &pair, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    err = proposal_sign(proposal, &pair, electors_now_ms(&proposal->electors), &detail);
    sign_pair_wipe(&pair);
    if (err == APM_OK)
        return APM_OK;
    (void)command_fail(error, err, "%s: %s", file, detail.text);
    if (err != APM_ERR_KEY_FILE)
        command_hint(error, "a development cluster has its T0 keys in its folder t0; validators "
                            "approve with `apm2 governance approve`");
    return err;
}

enum apm_err decide_sign(struct proposal *proposal, struct word_list key_files,
                         struct command_error *ret_error)
{
    enum apm_err err = APM_OK;

    if (proposal->is_t0_replaced)
        return command_fail(ret_error, APM_ERR_REJECTED,
                            "the T0 keys have changed since this was proposed, so only validators "
                            "can still approve it. For T0's approval, propose it again");
    for (uint32_t i = 0; i < key_files.n && err == APM_OK; i++)
        err = sign_with(key_files.list[i], proposal, ret_error);
    return err;
}

enum apm_err decide_save(const struct proposal *proposal, const char *path,
                         struct command_error *ret_error)
{
    struct error_detail detail = {""};
    json_t *json = proposal_to_json(proposal);
    enum apm_err err = json_write_file(path, json, 0644, &detail);

    json_decref(json);
    return err == APM_OK ? err : command_fail(ret_error, err, "%s", detail.text);
}

/* Bound proposals of one change have the same id for a whole minute. */
static bool is_spent(const struct board *board, const struct proposal *proposal)
{
    for (uint32_t i = 0; i < board->n; i++)
        if (board->list[i].is_withdrawn &&
            hash_eq(&board->list[i].proposal->content, &proposal->content))
            return true;
    return void_list_has(board->voids, &proposal->content) ||
           void_list_has_binding(board->voids, proposal->expires_at_ms);
}

static enum apm_err make_new(const struct board *board, json_t *event, uint64_t ttl_ms,
                             struct proposal **ret_proposal, struct error_detail *detail)
{
    const struct binding binding = {t0_digest(&board->electors.t0),
                                    electors_now_ms(&board->electors)};

    for (uint64_t end_ms = binding.at_ms + ttl_ms;; end_ms--) {
        if (board->voids != nullptr)
            end_ms = binding_expiry(&binding, end_ms);
        (void)json_object_set_new(json_object_get(event, "payload"), "expires_at_ms",
                                  json_integer((json_int_t)end_ms));
        const enum apm_err err =
            proposal_new(json_incref(event), &board->chain, &board->electors, ret_proposal, detail);
        if (err != APM_OK || !is_spent(board, *ret_proposal))
            return err;
        proposal_destroy(ret_proposal);
    }
}

enum apm_err decide_draft(const struct decide_terms *terms, const struct board *board,
                          json_t *event, struct proposal **ret_proposal,
                          struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct proposal *fresh = nullptr;
    enum apm_err err = make_new(board, event, terms->ttl_ms, &fresh, &detail);
    if (err != APM_OK)
        return command_fail(ret_error, err, "%s", detail.text);

    const struct proposal *alike = board_find_alike(board, fresh);
    if (alike == nullptr) {
        *ret_proposal = fresh;
        return APM_OK;
    }
    proposal_destroy(&fresh);
    err = proposal_again(alike, &board->electors, ret_proposal, &detail);
    if (err != APM_OK)
        return command_fail(ret_error, err, "%s", detail.text);
    proposal_merge(*ret_proposal, alike);
    return APM_OK;
}

static enum apm_err refuse_void(uint8_t cause, struct command_error *error)
{
    return command_reject(error, cause, "the proposal is void: %s", outcome_text(cause));
}

enum apm_err decide_check_void(const struct proposal *proposal, struct command_error *ret_error)
{
    return proposal->void_cause == OUTCOME_APPLIED ? APM_OK
                                                   : refuse_void(proposal->void_cause, ret_error);
}

/* A node that does not answer is no error. */
static enum apm_err look(const struct target *target, const struct proposal *proposal,
                         bool *ret_is_over, struct command_error *error)
{
    struct command_error ignored = {0};
    struct board *board = nullptr;

    if (board_open(target, &board, &ignored) != APM_OK)
        return APM_OK;
    const uint8_t cause = board_void_cause(board, proposal);
    *ret_is_over = board_is_over(board, proposal);
    board_destroy(&board);
    return cause == OUTCOME_APPLIED ? APM_OK : refuse_void(cause, error);
}

/* The node that is asked may restart or be away for a moment. */
static enum apm_err await(const struct target *target, const struct proposal *proposal,
                          struct command_error *error)
{
    uint64_t timeout_ms = target_timeout(target, WAIT_TIMEOUT_MS);
    bool is_over = false;
    enum apm_err err = APM_OK;
    uint64_t deadline_ms = clock_mono_ms() + timeout_ms;

    while (err == APM_OK && !is_over) {
        clock_sleep_ms(PAUSE_MS);
        err = look(target, proposal, &is_over, error);
        if (err == APM_OK && !is_over && clock_mono_ms() > deadline_ms) {
            err = command_fail(error, APM_ERR_TIMED_OUT, "the change is not in force yet");
            command_hint(error, "apm2 governance list; apm2 consensus validators");
        }
    }
    return err;
}

/* One after the other. */
static void await_turn(const struct target *target, const struct proposal *proposal)
{
    const enum event_type type = proposal->event.type;
    struct card card = {.id = ""};

    if (!event_changes_set(type))
        return;
    if (type == EVENT_ValidatorKeyRotated)
        (void)card_from_record(proposal->payload.ValidatorKeyRotated.card, &card);
    if (type == EVENT_ValidatorRemoved) {
        const struct span id = proposal->payload.ValidatorRemoved.id;
        (void)snprintf(card.id, sizeof(card.id), "%.*s", (int)id.size, (const char *)id.data);
    }
    absence_await(target, card.id);
}

/* Validators may have stopped since the change was proposed. */
static enum apm_err check_quorum(const struct target *target, bool is_forced,
                                 const struct proposal *proposal, struct command_error *error)
{
    if (is_forced)
        return APM_OK;
    /* Before the rows: the files move when the change comes into force. */
    bool is_staged = replacement_is_staged(target, proposal);
    json_t *rows = nullptr;
    enum apm_err err = validator_rows_read(target, &rows, error);

    if (err == APM_OK)
        err = removal_check_proposal(rows, proposal, is_staged, error);
    json_decref(rows);
    return err;
}

static enum apm_err check_in_turn(const struct target *target, bool is_forced,
                                  const struct proposal *proposal, struct command_error *error)
{
    await_turn(target, proposal);
    return check_quorum(target, is_forced, proposal, error);
}

/* The node cannot see that a replacement's files wait on this host, so the command vouches for
 * them. */
static enum apm_err pass_guard(const struct target *target, bool is_forced,
                               const struct proposal *proposal, struct command_error *error)
{
    struct command_error ignored = {0};

    if (!is_forced && !replacement_is_staged(target, proposal))
        return APM_OK;
    enum apm_err err = removal_force(target, proposal, is_forced ? error : &ignored);
    return is_forced ? err : APM_OK;
}

/* Only T0 can take back approvals that are published, and any actor can bring them to the cluster.
 * A validator that is missing for the quorum may only be restarting. */
static enum apm_err check_before_posting(const struct target *target, bool is_forced,
                                         const struct proposal *proposal,
                                         struct command_error *error)
{
    struct command_error ignored = {0};

    return check_quorum(target, is_forced, proposal, &ignored) == APM_OK
               ? APM_OK
               : check_in_turn(target, is_forced, proposal, error);
}

/* Nobody would see it, and so nobody could approve it. */
static enum apm_err check_room(const struct target *target, const struct proposal *proposal,
                               struct command_error *error)
{
    struct board *board = nullptr;
    enum apm_err err = board_read(target, &board, error);

    if (err == APM_OK && proposal->acts.n > 0 && board_is_over(board, proposal))
        err = acts_refuse(proposal, OUTCOME_ROOT_CHANGED, error);
    if (err == APM_OK && board_notice(board, &proposal->content) == nullptr &&
        !notices_have_room(board, board->asked, electors_now_ms(&board->electors))) {
        err = command_fail(error, APM_ERR_REJECTED,
                           "%s has %u open proposals, and a node may have no more: withdraw one, "
                           "or propose this on another node",
                           board->asked, BOARD_SHARE);
        command_hint(error, "apm2 governance list; apm2 governance withdraw ID --unlist");
    }
    board_destroy(&board);
    return err;
}

static bool is_place(const struct observation_place *a, const struct observation_place *b)
{
    return a->seq == b->seq && hash_eq(&a->feed, &b->feed);
}

/* What the nodes know by now, together with the proposal's approvals. */
static enum proposal_state look_again(const struct target *target, struct proposal *proposal,
                                      const struct observation_place *mine, bool *ret_is_last)
{
    struct command_error ignored = {0};
    struct board *board = nullptr;
    enum proposal_state state = PROPOSAL_OPEN;

    *ret_is_last = false;
    if (board_read(target, &board, &ignored) != APM_OK)
        return state;
    const struct notice *notice = board_notice(board, &proposal->content);
    if (notice != nullptr) {
        proposal_merge(proposal, notice->proposal);
        proposal->void_cause = notice->proposal->void_cause;
        state = board_state(board, notice);
        if (state == PROPOSAL_WITHDRAWN || state == PROPOSAL_EXPIRED)
            state = PROPOSAL_OPEN;
        *ret_is_last = is_place(&notice->last, mine);
    }
    board_destroy(&board);
    return state;
}

/* Others may approve at the same moment, and each of them sees too few. Whoever was the last to
 * publish brings the change to the cluster, and the rest see it happen. */
static enum proposal_state meet(const struct target *target, struct proposal *proposal,
                                const struct observation_place *mine)
{
    uint64_t began_ms = clock_mono_ms();

    for (;;) {
        bool is_last;
        enum proposal_state state = look_again(target, proposal, mine, &is_last);
        uint64_t limit_ms = state == PROPOSAL_APPROVED ? BRING_MS : MEET_MS;
        if (is_last && state == PROPOSAL_APPROVED)
            return state;
        if (state == PROPOSAL_OVER || state == PROPOSAL_JOINING ||
            clock_mono_ms() >= began_ms + limit_ms)
            return state;
        clock_sleep_ms(PAUSE_MS);
    }
}

/* A user who approves with the key of a validator or of T0 may have no actor's key. */
static enum apm_err need_actor_key(const struct target *target, const struct proposal *proposal,
                                   struct command_error *error)
{
    struct cluster cluster;

    if (cluster_open(target, &cluster, &(struct command_error){0}) != APM_OK ||
        cluster.actor_key[0] != 0)
        return APM_OK;
    (void)command_fail(error, APM_ERR_USAGE,
                       "approved by all who must, but not in force: any actor's key can bring "
                       "it to the cluster, and none was given");
    command_hint(error,
                 "apm2 governance approve %.12s --key PEM  # or save it with `governance show "
                 "ID --output FILE`, and `governance submit FILE` on a client",
                 hash_to_text(&proposal->content).text);
    return APM_ERR_USAGE;
}

/* The only actor's key may be the one that is lost, so a validator signs the bundle. */
static enum apm_err bring_root(const struct target *target, const struct decide_terms *terms,
                               const struct proposal *proposal, struct command_error *error)
{
    if (new_root_submit(target, proposal, error) != APM_OK ||
        await(target, proposal, error) != APM_OK ||
        new_root_check_owner(target, proposal, error) != APM_OK)
        return error->err;
    decide_report(terms, &(struct decision){DECISION_APPLIED, .proposal = proposal});
    return APM_OK;
}

static enum apm_err bring(const struct target *target, const struct decide_terms *terms,
                          const struct proposal *proposal, struct command_error *error)
{
    if (proposal->event.type == EVENT_NamespaceRootReplaced)
        return bring_root(target, terms, proposal, error);
    if (!approved_needs_no_actor(proposal) &&
        (need_actor_key(target, proposal, error) != APM_OK ||
         check_in_turn(target, terms->is_forced, proposal, error) != APM_OK ||
         pass_guard(target, terms->is_forced, proposal, error) != APM_OK))
        return error->err;
    return approved_submit(target, terms, proposal, error);
}

enum apm_err decide_go_on(const struct target *target, const struct decide_terms *terms,
                          struct proposal *proposal, struct command_error *ret_error)
{
    const struct support support = proposal_support(proposal);
    struct observation_place place;
    enum proposal_state state = support_suffices(&support) ? PROPOSAL_APPROVED : PROPOSAL_OPEN;

    if (decide_check_void(proposal, ret_error) != APM_OK)
        return ret_error->err;
    /* Acts may be too large for the board, and need it only to collect approvals. */
    if (state == PROPOSAL_APPROVED && approved_needs_no_actor(proposal))
        return approved_submit(target, terms, proposal, ret_error);
    if (state == PROPOSAL_OPEN && check_room(target, proposal, ret_error) != APM_OK)
        return ret_error->err;
    if (check_before_posting(target, terms->is_forced, proposal, ret_error) != APM_OK ||
        board_post(target, proposal, &place, ret_error) != APM_OK)
        return ret_error->err;
    if (proposal->event.type == EVENT_RootSetChanged)
        t0_legacy_warn(target);
    if (state == PROPOSAL_OPEN)
        removal_ignore(target, proposal);
    if (state == PROPOSAL_OPEN && proposal->approvals.n > 0)
        state = meet(target, proposal, &place);
    if (decide_check_void(proposal, ret_error) != APM_OK)
        return ret_error->err;
    if (state == PROPOSAL_APPROVED)
        return bring(target, terms, proposal, ret_error);
    decide_report(terms,
                  &(struct decision){state == PROPOSAL_OPEN ? DECISION_OPEN : DECISION_BY_OTHER,
                                     .proposal = proposal});
    return APM_OK;
}

/* A joiner first catches up, which may take long. */
bool decide_waits(const struct decide_terms *terms, const struct proposal *proposal)
{
    const struct support support = proposal_support(proposal);

    return terms->waits || (support_suffices(&support) &&
                            change_kind_of(proposal)->validator != CHANGE_VALIDATOR_ADDED);
}

enum apm_err decide_finish(const struct target *target, const struct decide_terms *terms,
                           struct proposal *proposal, struct command_error *ret_error)
{
    const enum apm_err err = decide_go_on(target, terms, proposal, ret_error);

    return err == APM_OK && decide_waits(terms, proposal) ? await(target, proposal, ret_error)
                                                          : err;
}

enum apm_err decide_propose(const struct target *target, const struct decide_terms *terms,
                            const char *type, json_t *payload, struct command_error *ret_error)
{
    json_t *event = json_pack("{s:s, s:o}", "type", type, "payload", payload);
    struct proposal *proposal = nullptr;
    struct board *board = nullptr;
    enum apm_err err = board_read(target, &board, ret_error);

    if (err == APM_OK)
        err = decide_draft(terms, board, event, &proposal, ret_error);
    board_destroy(&board);
    json_decref(event);
    if (err == APM_OK)
        err = decide_sign(proposal, terms->t0_keys, ret_error);
    if (err == APM_OK)
        err = decide_finish(target, terms, proposal, ret_error);
    proposal_destroy(&proposal);
    return err;
}
