#include "services/cli/governance/voiding.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/governance/rules.h"
#include "services/cli/ops/cluster/known_members.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/governance/acts_submit.h"
#include "services/cli/governance/decide.h"
#include "services/cli/governance/proposal_report.h"
#include "services/cli/ops/governance/recovery.h"
#include "services/cli/output/output_json.h"

/* What is to be void. */
struct voided {
    struct hash id;
    struct hash chain;               /* zero: it does not come from a file */
    struct proposal *file;           /* owned; nullptr: none was read */
    const struct proposal *proposal; /* the file's or the board's; nullptr: only the id is known */
};

/* No node looks for this id. But a node refuses a recovery that begins below its last block, and
 * the void makes a block. */
static enum apm_err read_recovery(const char *path, struct voided *voided,
                                  struct command_error *error)
{
    struct recovery_plan *plan = nullptr;
    uint8_t statement[STATEMENT_BYTES_MAX];
    const enum apm_err err = recovery_plan_read(path, &plan, error);

    if (err != APM_OK)
        return err;
    const size_t size = statement_recovery(&plan->chain, &plan->proof.recovery, statement);
    voided->id = hash_bytes(span_of(statement, size));
    voided->chain = plan->chain;
    (void)fprintf(stderr,
                  "apm2: note: a validator refuses this recovery once it has committed a block "
                  "above height %llu. The void makes such a block, which needs a quorum\n",
                  (unsigned long long)plan->proof.recovery.height);
    free(plan);
    return APM_OK;
}

static enum apm_err read_file(const char *path, struct voided *voided, struct command_error *error)
{
    struct error_detail detail = {""};

    if (recovery_is_file(path))
        return read_recovery(path, voided, error);
    const enum apm_err err = proposal_read(path, &voided->file, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    if (voided->file != nullptr) {
        voided->id = voided->file->content;
        voided->chain = voided->file->chain;
        voided->proposal = voided->file;
    }
    return APM_OK;
}

/* A proposal that has only travelled as a file is on no board, so a whole id is taken as it is. */
static enum apm_err find_by_id(struct board *board, const char *text, struct voided *voided,
                               struct command_error *error)
{
    const struct notice *notice = nullptr;

    if (hex_decode(text, sizeof(voided->id), voided->id.b) && !hash_is_zero(&voided->id)) {
        notice = board_notice(board, &voided->id);
    } else if (board_find(board, text, &notice, error) != APM_OK) {
        if (error->err == APM_ERR_NOT_FOUND)
            command_hint(error, "give the proposal's file, or all 64 digits of its id");
        return error->err;
    }
    if (notice != nullptr) {
        voided->id = notice->proposal->content;
        voided->proposal = notice->proposal;
    }
    return APM_OK;
}

/* ---- on a host without a node ---- */

/* Fills in what a void needs of an empty board: the chain, the T0 keys and the voids, and the
 * changes of one namespace. A member may be able to read only its consortium's. */
static enum apm_err ask_as_client(const struct target *target, const struct voided *voided,
                                  struct board *board, struct command_error *error)
{
    const char *given = target->space;
    char *space = board->spaces[0];
    struct known_members *known = nullptr;
    struct cluster cluster;
    json_t *body = nullptr;

    if (cluster_open(target, &cluster, error) != APM_OK ||
        known_members_read(&cluster, &known, error) != APM_OK)
        return error->err;
    board->chain = known->genesis->chain;
    known_members_destroy(&known);
    if (given != nullptr || voided->file == nullptr || voided->file->acts.n == 0 ||
        !span_to_text(voided->file->payload.RootActsApproved.name, space, sizeof(board->spaces[0])))
        (void)snprintf(space, sizeof(board->spaces[0]), "%s",
                       given != nullptr ? given : NAMESPACE_KERNEL);
    json_t *args = json_pack("{s:s}", "namespace", space);
    enum apm_err err = read_quietly(
        (struct reading){.target = target, .request = {nullptr, "members", args}}, &body, error);
    if (err == APM_ERR_DENIED)
        command_hint(error, "give an actor's --key, and a --namespace that it may read");
    if (err == APM_OK && !proposal_read_t0(json_object_get(body, "t0"), &board->electors.t0))
        err = command_fail(error, APM_ERR_FAILED, "the node does not say who the T0 keys are");
    if (json_u64(body, "time_ms") > clock_wall_ms() + TIME_AHEAD_MAX_MS)
        board->electors.block_time_ms = json_u64(body, "time_ms");
    board->n_spaces = 1;
    board->n_root_changes[0] = json_u64(body, "root_changes");
    board->voids = json_incref(json_object_get(body, "voids"));
    json_decref(args);
    json_decref(body);
    return err;
}

static enum apm_err read_board(const struct target *target, const struct voided *voided,
                               struct board **ret_board, struct command_error *error)
{
    if (board_is_here(target))
        return board_read(target, ret_board, error);
    *ret_board = mem_new(1, sizeof(**ret_board));
    return ask_as_client(target, voided, *ret_board, error);
}

/* ---- the void ---- */

/* A client's board can tell this only of acts. */
static enum apm_err check_in_time(const struct target *target, const struct board *board,
                                  const struct voided *voided, struct command_error *error)
{
    const struct proposal *proposal = voided->proposal;

    if (proposal == nullptr || (!board_is_here(target) && proposal->acts.n == 0))
        return APM_OK;
    if (board_is_joining(board, proposal)) {
        (void)command_fail(error, APM_ERR_REJECTED,
                           "too late: the proposal has taken effect, and its node is a candidate");
        command_hint(error, "apm2 consensus remove-validator --id ID");
        return APM_ERR_REJECTED;
    }
    if (board_is_over(board, proposal))
        return command_fail(error, APM_ERR_REJECTED,
                            "too late: the proposal has taken effect, or another change has taken "
                            "its place. A void undoes nothing");
    return APM_OK;
}

static enum apm_err check_cluster(const struct board *board, const struct voided *voided,
                                  struct command_error *error)
{
    if (!hash_is_zero(&voided->chain) && !hash_eq(&voided->chain, &board->chain))
        return command_fail(error, APM_ERR_BAD_INPUT, PROPOSAL_OF_OTHER_CLUSTER);
    /* Nodes tell their voids from RULES_VOIDING on. */
    return require_served_rules(board->voids != nullptr ? RULES_VOIDING : 0, error);
}

static int report_void_already(const struct invocation *invocation, const struct voided *voided)
{
    const struct hash_text id = hash_to_text(&voided->id);
    json_t *json = json_pack("{s:s, s:s, s:s}", "type", "ProposalVoided", "outcome",
                             "VOID_REPEATED", "proposal", id.text);

    if (say_is_json(invocation))
        output_json(json);
    else
        (void)printf("the proposal %s is void already\n", id.text);
    json_decref(json);
    return 0;
}

static enum apm_err draft(const struct invocation *invocation, const struct board *board,
                          const struct voided *voided, struct proposal **ret_void,
                          struct command_error *error)
{
    json_t *event = json_pack("{s:s, s:{s:s}}", "type", "ProposalVoided", "payload", "proposal",
                              hash_to_text(&voided->id).text);
    enum apm_err err = decide_draft(invocation, board, event, ret_void, error);

    json_decref(event);
    return err == APM_OK ? decide_approve_with(invocation, 1, *ret_void, error) : err;
}

/* Returns the exit code. */
static int send_on(const struct invocation *invocation, struct proposal *proposal,
                   bool *ret_is_made)
{
    const char *output = invocation->option[OPTION_output];
    const struct support support = proposal_support(proposal);
    struct command_error error = {0};

    if (output != nullptr) {
        if (proposal_save(proposal, output, &error) == APM_OK)
            proposal_report(invocation, proposal, output);
        return say_error(invocation, &error);
    }
    if (support_suffices(&support)) {
        *ret_is_made = true;
        return acts_submit(invocation, proposal);
    }
    if (board_is_here(&invocation->target))
        return decide_finish(invocation, proposal, ret_is_made);
    (void)command_fail(
        &error, APM_ERR_REJECTED,
        "%u of %u T0 keys have signed, and only a node's host can collect the others", support.t0,
        support.t0_needed);
    command_hint(&error, "repeat this with --output FILE, and have that file signed");
    return say_error(invocation, &error);
}

/* Somebody may have submitted the proposal a moment before the void. */
static int check_afterwards(const struct invocation *invocation, const struct voided *voided)
{
    struct command_error error = {0}, ignored = {0};
    struct board *board = nullptr;

    (void)fflush(stdout);
    if (read_board(&invocation->target, voided, &board, &ignored) == APM_OK)
        (void)check_in_time(&invocation->target, board, voided, &error);
    board_destroy(&board);
    return say_error(invocation, &error);
}

static int run(const struct invocation *invocation, const struct board *board,
               const struct voided *voided)
{
    struct command_error error = {0};
    struct proposal *proposal = nullptr;
    bool is_made = false;
    enum apm_err err = check_cluster(board, voided, &error);

    if (err == APM_OK && void_list_has(board->voids, &voided->id))
        return report_void_already(invocation, voided);
    if (err == APM_OK)
        err = check_in_time(&invocation->target, board, voided, &error);
    if (err == APM_OK)
        err = draft(invocation, board, voided, &proposal, &error);
    const int code =
        err == APM_OK ? send_on(invocation, proposal, &is_made) : say_error(invocation, &error);
    proposal_destroy(&proposal);
    return code == 0 && is_made ? check_afterwards(invocation, voided) : code;
}

int voiding_propose(const struct invocation *invocation)
{
    const char *what = invocation->args[0];
    const bool is_file = access(what, F_OK) == 0;
    struct command_error error = {0};
    struct voided voided = {.file = nullptr};
    struct board *board = nullptr;
    enum apm_err err = is_file ? read_file(what, &voided, &error) : APM_OK;

    if (err == APM_OK)
        err = read_board(&invocation->target, &voided, &board, &error);
    if (err == APM_OK && !is_file)
        err = find_by_id(board, what, &voided, &error);
    const int code =
        err == APM_OK ? run(invocation, board, &voided) : say_error(invocation, &error);
    board_destroy(&board);
    proposal_destroy(&voided.file);
    return code;
}
