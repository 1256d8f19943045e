#include "services/cli/ops/governance/voiding.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/governance/rules.h"
#include "services/cli/ops/cluster/known_members.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/governance/approved.h"
#include "services/cli/ops/governance/recovery.h"
#include "services/cli/ops/governance/removal.h"

/* What is to be void. */
struct voided {
    struct hash id;
    struct hash chain;               /* zero: it does not come from a file */
    struct proposal *file;           /* owned; nullptr: none was read */
    const struct proposal *proposal; /* the file's or the board's; nullptr: only the id is known */
    const char *output;              /* the file for the void; nullptr: it goes to the cluster */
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
    tell_warning("note: a validator refuses this recovery once it has committed a block "
                 "above height %llu. The void makes such a block, which needs a quorum",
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

    if (cluster_open(target, &cluster, error) != APM_OK ||
        known_members_read(&cluster, &known, error) != APM_OK)
        return error->err;
    board->chain = known->genesis->chain;
    known_members_destroy(&known);
    if (given != nullptr || voided->file == nullptr || voided->file->acts.n == 0 ||
        !span_to_text(voided->file->payload.RootActsApproved.name, space, sizeof(board->spaces[0])))
        (void)snprintf(space, sizeof(board->spaces[0]), "%s",
                       given != nullptr ? given : NAMESPACE_KERNEL);
    json_t *body = read_answer(target, "members", json_pack("{s:s}", "namespace", space), error);
    enum apm_err err = body != nullptr ? APM_OK : error->err;
    if (err == APM_ERR_DENIED)
        command_hint(error, "give an actor's --key, and a --namespace that it may read");
    if (err == APM_OK && !proposal_read_t0(json_object_get(body, "t0"), &board->electors.t0))
        err = command_fail(error, APM_ERR_FAILED, "the node does not say who the T0 keys are");
    if (json_u64(body, "time_ms") > clock_wall_ms() + TIME_AHEAD_MAX_MS)
        board->electors.block_time_ms = json_u64(body, "time_ms");
    board->n_spaces = 1;
    board->n_root_changes[0] = json_u64(body, "root_changes");
    board->voids = json_incref(json_object_get(body, "voids"));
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

static enum apm_err draft(const struct decide_terms *terms, const struct board *board,
                          const struct voided *voided, struct proposal **ret_void,
                          struct command_error *error)
{
    json_t *event = json_pack("{s:s, s:{s:s}}", "type", "ProposalVoided", "payload", "proposal",
                              hash_to_text(&voided->id).text);
    enum apm_err err = decide_draft(terms, board, event, ret_void, error);

    json_decref(event);
    return err == APM_OK ? decide_sign(*ret_void, terms->t0_keys, error) : err;
}

static enum apm_err send_on(const struct target *target, const struct decide_terms *terms,
                            struct proposal *proposal, struct command_error *error)
{
    const struct support support = proposal_support(proposal);

    if (support_suffices(&support))
        return approved_submit(target, terms, proposal, error);
    if (board_is_here(target))
        return decide_finish(target, terms, proposal, error);
    (void)command_fail(
        error, APM_ERR_REJECTED,
        "%u of %u T0 keys have signed, and only a node's host can collect the others", support.t0,
        support.t0_needed);
    command_hint(error, "repeat this with --output FILE, and have that file signed");
    return APM_ERR_REJECTED;
}

/* Somebody may have submitted the proposal a moment before the void. */
static enum apm_err check_afterwards(const struct target *target, const struct voided *voided,
                                     struct command_error *error)
{
    struct board *board = nullptr;
    const enum apm_err err =
        read_board(target, voided, &board, &(struct command_error){0}) == APM_OK
            ? check_in_time(target, board, voided, error)
            : APM_OK;

    board_destroy(&board);
    return err;
}

static enum apm_err propose(const struct target *target, const struct decide_terms *terms,
                            const struct board *board, const struct voided *voided,
                            struct command_error *error)
{
    struct proposal *proposal = nullptr;
    enum apm_err err = check_in_time(target, board, voided, error);

    if (err == APM_OK)
        err = draft(terms, board, voided, &proposal, error);
    if (err == APM_OK)
        err = voided->output != nullptr ? decide_save(proposal, voided->output, error)
                                        : send_on(target, terms, proposal, error);
    if (err == APM_OK && voided->output != nullptr)
        decide_report(terms, &(struct decision){DECISION_OPEN, proposal, .file = voided->output});
    else if (err == APM_OK && decide_waits(terms, proposal))
        err = check_afterwards(target, voided, error);
    proposal_destroy(&proposal);
    return err;
}

enum apm_err voiding_propose(const struct target *target, const struct decide_terms *terms,
                             const char *what, const char *output, struct command_error *ret_error)
{
    const bool is_file = access(what, F_OK) == 0;
    struct voided voided = {.output = output};
    struct board *board = nullptr;
    enum apm_err err = is_file ? read_file(what, &voided, ret_error) : APM_OK;

    if (err == APM_OK)
        err = read_board(target, &voided, &board, ret_error);
    if (err == APM_OK && !is_file)
        err = find_by_id(board, what, &voided, ret_error);
    if (err == APM_OK)
        err = check_cluster(board, &voided, ret_error);
    if (err == APM_OK && void_list_has(board->voids, &voided.id))
        decide_report(terms,
                      &(struct decision){DECISION_VOID_ALREADY, .id = hash_to_text(&voided.id)});
    else if (err == APM_OK)
        err = propose(target, terms, board, &voided, ret_error);
    board_destroy(&board);
    proposal_destroy(&voided.file);
    return err;
}

/* ---- without T0 ---- */

#define VOID_HINT "T0 can void it: use --approve-with PEM... or --output FILE, in place of --unlist"

static enum apm_err find(const struct board *board, const char *what,
                         const struct notice **ret_notice, struct command_error *error)
{
    struct error_detail detail = {""};
    struct proposal *file = nullptr;

    if (access(what, F_OK) != 0)
        return board_find(board, what, ret_notice, error);
    enum apm_err err = proposal_read(what, &file, &detail);
    if (err != APM_OK) {
        (void)command_fail(error, err, "%s", detail.text);
        return err;
    }
    err = board_find(board, hash_to_text(&file->content).text, ret_notice, error);
    if (err != APM_OK)
        command_hint(error, VOID_HINT);
    proposal_destroy(&file);
    return err;
}

enum apm_err voiding_unlist(const struct target *target, const char *what,
                            struct command_error *ret_error)
{
    struct target author = *target;
    struct board *board = nullptr;
    const struct notice *notice = nullptr;

    enum apm_err err = board_read(target, &board, ret_error);
    if (err == APM_OK)
        err = find(board, what, &notice, ret_error);
    /* Whatever the others do, this node may change its mind. */
    if (err == APM_OK && (notice->is_shared || strcmp(notice->author, board->asked) != 0))
        removal_hear_again(target, notice->proposal);
    if (err == APM_OK && notice->is_shared) {
        err = command_fail(ret_error, APM_ERR_REJECTED,
                           "others have approved it: it stays open until it expires");
        command_hint(ret_error, VOID_HINT);
    }
    if (err == APM_OK) { /* only the node that proposed it can take it off the list */
        author.node = notice->author;
        removal_hear_again(&author, notice->proposal);
        err = board_withdraw(&author, notice->proposal, ret_error);
    }
    board_destroy(&board);
    return err;
}
