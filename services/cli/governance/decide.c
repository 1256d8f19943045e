#include "services/cli/governance/decide.h"

#include "common/platform/governance/notices.h"
#include "common/platform/keys/card.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"
#include "common/pure/governance/binding.h"
#include "common/pure/governance/parameter.h"
#include "common/pure/governance/room.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/governance/acts_submit.h"
#include "services/cli/governance/closing.h"
#include "services/cli/governance/new_root.h"
#include "services/cli/governance/proposal_report.h"
#include "services/cli/ops/governance/raise_limit.h"
#include "services/cli/ops/governance/removal.h"
#include "services/cli/ops/governance/replacement.h"
#include "services/cli/ops/governance/validator_rows.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/keys/key_file.h"
#include "services/cli/output/output_text.h"
#include "services/cli/submit/event_command.h"

constexpr unsigned PROPOSAL_TTL_MS = 604800000; /* a week */
constexpr unsigned PROPOSAL_TTL_MIN_MS = 1000;
constexpr unsigned WAIT_TIMEOUT_MS = 60000;
constexpr unsigned PAUSE_MS = 200;

/* What one node publishes is everywhere by then. */
constexpr unsigned MEET_MS = 2000;
/* Who has to bring an approved change may be gone. */
constexpr unsigned BRING_MS = 10000;

/* --approve-with takes one file; a shell's pattern gives the others as arguments. */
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

enum apm_err decide_approve_with(const struct invocation *invocation, uint32_t first,
                                 struct proposal *proposal, struct command_error *ret_error)
{
    enum apm_err err = APM_OK;

    if (invocation->n_args > first && !has_option(invocation, OPTION_approve_with))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "%s: unexpected; T0 keys follow --approve-with",
                            invocation->args[first]);
    if (proposal->is_t0_replaced)
        return command_fail(ret_error, APM_ERR_REJECTED,
                            "the T0 keys have changed since this was proposed, so only validators "
                            "can still approve it. For T0's approval, propose it again");
    for (uint32_t i = 0; i < invocation->n_repeats && err == APM_OK; i++)
        if (invocation->repeats[i].option == OPTION_approve_with)
            err = sign_with(invocation->repeats[i].value, proposal, ret_error);
    for (uint32_t i = first; i < invocation->n_args && err == APM_OK; i++)
        err = sign_with(invocation->args[i], proposal, ret_error);
    return err;
}

static enum apm_err read_ttl(const struct invocation *invocation, uint64_t *ret_ttl_ms,
                             struct command_error *ret_error)
{
    uint64_t ttl_ms = PROPOSAL_TTL_MS;

    if (parse_ms(invocation, OPTION_ttl, &ttl_ms, ret_error) != APM_OK)
        return ret_error->err;
    if (ttl_ms < PROPOSAL_TTL_MIN_MS || ttl_ms >= APPROVAL_LIFE_MAX_MS)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "--ttl: must be at least 1s, and below 30 days (720h)");
    *ret_ttl_ms = ttl_ms;
    return APM_OK;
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

enum apm_err decide_draft(const struct invocation *invocation, const struct board *board,
                          json_t *event, struct proposal **ret_proposal,
                          struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct proposal *fresh = nullptr;
    uint64_t ttl_ms = 0;

    if (read_ttl(invocation, &ttl_ms, ret_error) != APM_OK)
        return ret_error->err;
    enum apm_err err = make_new(board, event, ttl_ms, &fresh, &detail);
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

/* A joiner first catches up, which may take long: only --wait waits for it. */
static bool should_wait(const struct invocation *invocation, const struct proposal *proposal)
{
    struct support support = proposal_support(proposal);

    return has_option(invocation, OPTION_wait) ||
           (support_suffices(&support) &&
            change_kind_of(proposal)->validator != CHANGE_VALIDATOR_ADDED);
}

int decide_finish(const struct invocation *invocation, struct proposal *proposal, bool *ret_is_made)
{
    struct command_error error = {0};
    const int code = decide_go_on(invocation, proposal);

    *ret_is_made = false;
    if (code != 0 || !should_wait(invocation, proposal))
        return code;
    (void)fflush(stdout);
    *ret_is_made = await(&invocation->target, proposal, &error) == APM_OK;
    return say_error(invocation, &error);
}

int decide_propose(const struct invocation *invocation, const char *type, json_t *payload,
                   bool *ret_is_made)
{
    struct command_error error = {0};
    struct proposal *proposal = nullptr;
    json_t *event = json_pack("{s:s, s:o}", "type", type, "payload", payload);
    struct board *board = nullptr;
    uint64_t ttl_ms = 0;
    enum apm_err err = read_ttl(invocation, &ttl_ms, &error); /* before any node is asked */

    *ret_is_made = false;
    if (err == APM_OK)
        err = board_read(&invocation->target, &board, &error);
    if (err == APM_OK)
        err = decide_draft(invocation, board, event, &proposal, &error);
    board_destroy(&board);
    json_decref(event);
    if (err == APM_OK)
        closing_print(invocation, proposal);
    if (err == APM_OK)
        err = decide_approve_with(invocation, invocation->command->min, proposal, &error);
    const int code = err == APM_OK ? decide_finish(invocation, proposal, ret_is_made)
                                   : say_error(invocation, &error);
    proposal_destroy(&proposal);
    return code;
}

static void note_if_in_force(const json_t *parameters, const char *assignment)
{
    const size_t n_name = strcspn(assignment, "=");
    const json_t *value = json_object_getn(parameters, assignment, n_name);
    char text[SCALAR_BYTES];

    if (value == nullptr || assignment[n_name] == 0)
        return;
    scalar_text(value, text);
    if (strcmp(text, assignment + n_name + 1) == 0)
        (void)fprintf(stderr, "apm2: note: %s is in force already, so this changes nothing\n",
                      assignment);
}

static enum apm_err check_limit(const struct invocation *invocation, const json_t *body,
                                const char *assignment, struct command_error *error)
{
    struct limit_choice choice;
    char note[RAISE_NOTE_BYTES];

    if (!limit_parse(span_of(assignment, strlen(assignment)), &choice))
        return APM_OK;
    enum apm_err err = raise_limit_check(body, &choice, error);
    if (err == APM_OK && !say_is_json(invocation) && raise_limit_note(body, &choice, note))
        (void)fprintf(stderr, "apm2: note: %s\n", note);
    return err;
}

static enum apm_err check_room_rises(const json_t *body, const char *assignment,
                                     struct command_error *error)
{
    const uint32_t mib = room_parse(span_of(assignment, strlen(assignment)));

    if (mib == 0 || mib >= raise_limit_room(body))
        return APM_OK;
    (void)command_reject(error, OUTCOME_LIMIT_LOWERED,
                         "the room is %u MiB, and can only be raised; room that is "
                         "not used takes no memory",
                         raise_limit_room(body));
    command_hint(error, "to restrict an actor, grant it a capability with --leases-max");
    return APM_ERR_REJECTED;
}

int decide_parameter(const struct invocation *invocation, const char *assignment)
{
    struct command_error error = {0};
    json_t *body = nullptr;
    char kept[RAISE_ASSIGNMENT_BYTES];
    bool is_made;

    if (closing_refuse_opening(assignment, &error) != APM_OK ||
        ask_when_loaded(&invocation->target, "parameters", &body, &error) != APM_OK)
        return say_error(invocation, &error);
    assignment = raise_limit_keep_default(body, assignment, kept);
    json_int_t number = (json_int_t)json_u64(body, "changes") + 1;
    enum apm_err err = APM_OK;
    if (parameter_rules(span_of(assignment, strlen(assignment))) == 0)
        err = require_served_rules(json_u64(json_object_get(body, "parameters"), "rules_version"),
                                   &error);
    if (err == APM_OK)
        err = check_room_rises(body, assignment, &error);
    if (err == APM_OK)
        err = check_limit(invocation, body, assignment, &error);
    if (err == APM_OK && !say_is_json(invocation))
        note_if_in_force(json_object_get(body, "parameters"), assignment);
    json_decref(body);
    if (err != APM_OK)
        return say_error(invocation, &error);
    return decide_propose(invocation, "ParameterChanged",
                          json_pack("{s:s, s:I}", "assignment", assignment, "number", number),
                          &is_made);
}

/* Who approves with a validator's key or T0's may be no actor. */
static bool has_actor_key(const struct target *target)
{
    struct cluster cluster;
    struct command_error ignored = {0};

    return cluster_open(target, &cluster, &ignored) != APM_OK || cluster.actor_key[0] != 0;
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
static enum apm_err check_quorum(const struct invocation *invocation,
                                 const struct proposal *proposal, struct command_error *error)
{
    if (has_option(invocation, OPTION_force))
        return APM_OK;
    /* Before the rows: the files move when the change comes into force. */
    bool is_staged = replacement_is_staged(&invocation->target, proposal);
    json_t *rows = nullptr;
    enum apm_err err = validator_rows_read(&invocation->target, &rows, error);

    if (err == APM_OK)
        err = removal_check_proposal(rows, proposal, is_staged, error);
    json_decref(rows);
    return err;
}

static enum apm_err check_in_turn(const struct invocation *invocation,
                                  const struct proposal *proposal, struct command_error *error)
{
    await_turn(&invocation->target, proposal);
    return check_quorum(invocation, proposal, error);
}

/* The node cannot see that a replacement's files wait on this host, so the command vouches for
 * them. */
static enum apm_err pass_guard(const struct invocation *invocation, const struct proposal *proposal,
                               struct command_error *error)
{
    struct command_error ignored = {0};
    const bool is_forced = has_option(invocation, OPTION_force);

    if (!is_forced && !replacement_is_staged(&invocation->target, proposal))
        return APM_OK;
    enum apm_err err = removal_force(&invocation->target, proposal, is_forced ? error : &ignored);
    return is_forced ? err : APM_OK;
}

/* Only T0 can take back approvals that are published, and any actor can bring them to the cluster.
 * Who is missing for the quorum may only be starting anew. */
static enum apm_err check_before_posting(const struct invocation *invocation,
                                         const struct proposal *proposal,
                                         struct command_error *error)
{
    struct command_error ignored = {0};

    return check_quorum(invocation, proposal, &ignored) == APM_OK
               ? APM_OK
               : check_in_turn(invocation, proposal, error);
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

/* Their approval stays good, and may have been a thief's. */
static void warn_of_candidates(const struct target *target)
{
    struct command_error ignored = {0};
    json_t *rows = nullptr;

    if (validator_rows_read_candidates(target, &rows, &ignored) != APM_OK)
        return;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *id = json_text(json_array_get(rows, i), "id");
        if (card_id_is_valid(id))
            (void)fputs(
                advice("warning: the old T0 keys approved %s, which can still join after they "
                       "are replaced. If it shall not:\n"
                       "    apm2 consensus remove-validator --id %s\n",
                       id, id)
                    .text,
                stderr);
    }
    json_decref(rows);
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

/* Nothing is left to do here. */
static int report_rest(const struct invocation *invocation, const struct proposal *proposal,
                       enum proposal_state state)
{
    proposal_report(invocation, proposal, nullptr);
    if (state != PROPOSAL_OPEN && !say_is_json(invocation))
        (void)printf("who approved it at the same moment has brought it to the cluster\n");
    return 0;
}

/* The only actor's key may be the one that is lost, so a validator signs the bundle. */
static int bring_root(const struct invocation *invocation, const struct proposal *proposal)
{
    struct command_error error = {0};

    await_turn(&invocation->target, proposal);
    if (new_root_submit(&invocation->target, proposal, &error) != APM_OK ||
        await(&invocation->target, proposal, &error) != APM_OK)
        return say_error(invocation, &error);
    return new_root_report(invocation, proposal);
}

int decide_go_on(const struct invocation *invocation, struct proposal *proposal)
{
    struct command_error error = {0};
    struct support support = proposal_support(proposal);
    struct observation_place place;
    enum proposal_state state = support_suffices(&support) ? PROPOSAL_APPROVED : PROPOSAL_OPEN;

    if (decide_check_void(proposal, &error) != APM_OK)
        return say_error(invocation, &error);
    /* Acts may be too large for the board, and need it only to collect approvals. */
    if (state == PROPOSAL_APPROVED && acts_submit_takes(proposal))
        return acts_submit(invocation, proposal);
    if (state == PROPOSAL_OPEN && check_room(&invocation->target, proposal, &error) != APM_OK)
        return say_error(invocation, &error);
    if (check_before_posting(invocation, proposal, &error) != APM_OK ||
        board_post(&invocation->target, proposal, &place, &error) != APM_OK)
        return say_error(invocation, &error);
    if (proposal->event.type == EVENT_RootSetChanged) {
        warn_of_candidates(&invocation->target);
        proposal_warn_of_open_ones(&invocation->target);
    }
    if (state == PROPOSAL_OPEN)
        removal_ignore(&invocation->target, proposal);
    if (state == PROPOSAL_OPEN && proposal->approvals.n > 0)
        state = meet(&invocation->target, proposal, &place);
    if (decide_check_void(proposal, &error) != APM_OK)
        return say_error(invocation, &error);
    if (state != PROPOSAL_APPROVED)
        return report_rest(invocation, proposal, state);
    if (proposal->event.type == EVENT_NamespaceRootReplaced)
        return bring_root(invocation, proposal);
    if (acts_submit_takes(proposal))
        return acts_submit(invocation, proposal);
    if (!has_actor_key(&invocation->target)) {
        (void)command_fail(&error, APM_ERR_USAGE,
                           "approved by all who must, but not in force: any actor's key can bring "
                           "it to the cluster, and none was given");
        command_hint(&error,
                     "apm2 governance approve %.12s --key PEM  # or save it with `governance show "
                     "ID --output FILE`, and `governance submit FILE` on a client",
                     hash_to_text(&proposal->content).text);
        return say_error(invocation, &error);
    }
    if (check_in_turn(invocation, proposal, &error) != APM_OK ||
        pass_guard(invocation, proposal, &error) != APM_OK)
        return say_error(invocation, &error);
    return submit_one_event(invocation, event_info(proposal->event.type)->name,
                            proposal_payload(proposal));
}
