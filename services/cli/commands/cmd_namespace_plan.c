/* Compares a joint namespace with its file, shows the plan, and makes one proposal of it. */
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/event/cost.h"
#include "services/cli/front/decision_command.h"
#include "services/cli/front/plan_report.h"
#include "services/cli/front/proposal_report.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/known_members.h"
#include "services/cli/ops/consortium/snapshot_objects.h"
#include "services/cli/ops/governance/board_client.h"
#include "services/cli/ops/governance/decide.h"
#include "services/cli/ops/submit/actor_key.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static_assert(REPEATS_MAX <= PLAN_LIST_MAX, "a plan holds all repeats of an option");

#define HAND_OVER "apm2 namespace replace-root %s --grantee t0 --keep-delegations"

/* What the bundle's frame and its approval by all T0 keys take at most. */
#define APPROVAL_ROOM_BYTES (3u * KIB)
constexpr unsigned APPROVAL_COST = 1000;
constexpr unsigned EVENT_FRAME_BYTES = 3;

static struct plan_list list_of(const struct invocation *invocation, enum option option)
{
    struct plan_list list = {.n = 0};

    for (uint32_t i = 0; i < invocation->n_repeats; i++)
        if (invocation->repeats[i].option == option)
            list.items[list.n++] = invocation->repeats[i].value;
    return list;
}

/* Nobody should sign what no validator would take. */
static enum apm_err check_size(const struct acts *acts, struct bundle_limits limits,
                               struct command_error *error)
{
    uint64_t bytes = APPROVAL_ROOM_BYTES, cost = APPROVAL_COST;
    struct wire_event record;
    uint32_t n_fit = 0;

    for (; n_fit < acts->n && n_fit + 1 < limits.bundle_events_max; n_fit++) {
        const struct span event = acts->events[n_fit];
        MUST(wire_decode_as(WIRE_event, event, &record) == WIRE_OK);
        const enum event_type type = event_type_of(record.type);
        bytes += event.size + EVENT_FRAME_BYTES;
        cost += cost_of_event(type, event.size) +
                cost_surcharge(type, record.payload, GENESIS_RULES_VERSION);
        if (event.size > limits.event_bytes_max || bytes > limits.bundle_bytes_max ||
            cost > limits.block_cost_max)
            break;
    }
    if (n_fit == acts->n)
        return APM_OK;
    (void)command_fail(error, APM_ERR_TOO_LARGE,
                       "the plan has %u acts, but only the first %u fit into one proposal", acts->n,
                       n_fit);
    command_hint(error,
                 "change the file in several steps, with fewer members, policies or types in each");
    return APM_ERR_TOO_LARGE;
}

/* A plan that is repeated within a minute would get the id of the one that was just withdrawn. */
static void add_withdrawn(const struct invocation *invocation, struct board *board)
{
    struct board *known = nullptr;

    if (board->voids == nullptr || !has_option(invocation, OPTION_approve_with) ||
        has_option(invocation, OPTION_output) || !board_is_here(&invocation->target) ||
        board_read(&invocation->target, &known, &(struct command_error){0}) != APM_OK)
        return;
    for (uint32_t i = 0; i < known->n; i++) {
        if (known->list[i].is_withdrawn) {
            board->list[board->n++] = known->list[i];
            known->list[i].proposal = nullptr;
        }
    }
    board_destroy(&known);
}

static enum apm_err make_proposal(const struct invocation *invocation, const struct plan *plan,
                                  const struct genesis *genesis, struct proposal **ret_proposal,
                                  struct command_error *error)
{
    const struct snapshot *snapshot = plan->snapshot;
    struct decision_options options;

    if (decision_options_read(invocation, &options, error) != APM_OK)
        return error->err;
    if (check_size(&plan->acts, genesis_bundle_limits(genesis), error) != APM_OK)
        return APM_ERR_TOO_LARGE;
    const struct hash acts = bundle_events_hash(plan->acts.events, plan->acts.n);
    json_t *event = json_pack(
        "{s:s, s:{s:s, s:I, s:s}}", "type", "RootActsApproved", "payload", "name", snapshot->space,
        "number", (json_int_t)(snapshot->n_root_changes + 1), "acts", hash_to_text(&acts).text);
    struct board *board = mem_new(1, sizeof(*board)); /* a member's host sees no other proposals */
    board->chain = genesis->chain;
    board->electors = snapshot->electors;
    board->voids = json_incref(snapshot->voids);
    add_withdrawn(invocation, board);
    const enum apm_err err = decide_draft(&options.terms, board, event, ret_proposal, error);
    board_destroy(&board);
    json_decref(event);
    if (err != APM_OK)
        return err;
    (*ret_proposal)->acts = acts_copy(&plan->acts);
    return decide_sign(*ret_proposal, options.terms.t0_keys, error);
}

static enum apm_err propose(const struct invocation *invocation, const struct plan *plan,
                            struct proposal **ret_proposal, struct command_error *error)
{
    struct known_members *known = nullptr;
    struct cluster cluster;
    enum apm_err err = cluster_open(&invocation->target, &cluster, error);

    if (err == APM_OK)
        err = known_members_read(&cluster, &known, error);
    if (err == APM_OK)
        err = make_proposal(invocation, plan, known->genesis, ret_proposal, error);
    known_members_destroy(&known);
    if (err == APM_OK && has_option(invocation, OPTION_output))
        err = decide_save(*ret_proposal, invocation->option[OPTION_output], error);
    return err;
}

static int go_on(const struct invocation *invocation, struct proposal *proposal)
{
    struct command_error error = {0};
    struct decision_options options;
    enum apm_err err = decision_options_read(invocation, &options, &error);

    if (err == APM_OK)
        err = decide_go_on(&invocation->target, &options.terms, proposal, &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}

/* `proposal` is nullptr if there is nothing to change. Returns the exit code. */
static int report(const struct invocation *invocation, const struct plan *plan,
                  struct proposal *proposal)
{
    const char *file = proposal != nullptr ? invocation->option[OPTION_output] : nullptr;

    if (!say_is_json(invocation))
        plan_print(plan);
    if (proposal != nullptr && file == nullptr && proposal->approvals.n > 0)
        return go_on(invocation, proposal);
    if (say_is_json(invocation)) {
        json_t *json = plan_json(plan);
        if (file != nullptr)
            (void)json_object_set_new(json, "id",
                                      json_string(hash_to_text(&proposal->content).text));
        output_json(json);
        json_decref(json);
    } else if (file != nullptr) {
        print_field("proposal", "%s", hash_to_text(&proposal->content).text);
        proposal_report_next(proposal, file);
    } else if (!plan->snapshot->is_joint) {
        (void)fputs(advice("this is a preview, because the namespace still has a root key; next:\n "
                           "   " HAND_OVER "\n",
                           plan->file->space)
                        .text,
                    stdout);
    } else if (proposal != nullptr) {
        (void)printf("nothing is proposed yet; next, repeat this with --output FILE\n");
    }
    return 0;
}

static int run(const struct invocation *invocation, struct plan *plan)
{
    struct proposal *proposal = nullptr;

    if (!plan->snapshot->is_joint &&
        (has_option(invocation, OPTION_output) || has_option(invocation, OPTION_approve_with))) {
        (void)command_reject(&plan->error, OUTCOME_NOT_JOINT,
                             "namespace %s has a root key, so a plan for it can only be shown",
                             plan->file->space);
        command_hint(&plan->error, HAND_OVER, plan->file->space);
        return say_error(invocation, &plan->error);
    }
    const bool is_made =
        plan_make(plan) &&
        (plan->acts.n == 0 || propose(invocation, plan, &proposal, &plan->error) == APM_OK);
    const int code =
        is_made ? report(invocation, plan, proposal) : say_error(invocation, &plan->error);
    proposal_destroy(&proposal);
    plan_release(plan);
    return code;
}

/* A member must not be able to block its expulsion by making its objects hard to read. */
static enum apm_err read_snapshot(const struct target *target, const struct consortium_file *file,
                                  const struct plan_options *options, struct snapshot *snapshot,
                                  struct command_error *error)
{
    if (snapshot_read(target, file->space, SNAPSHOT_ALL, snapshot, error) != APM_OK)
        return error->err;
    for (const struct file_grant *grant = file->grants;
         snapshot->is_partial && grant < file->grants + file->n_grants; grant++)
        if (grant->kind == GRANT_READER && grant->member[0] == 0 &&
            snapshot_read_member(target, &grant->key, snapshot, error) != APM_OK)
            return error->err;
    if (snapshot_read_objects(target, file, options, snapshot, error) == APM_OK)
        return APM_OK;
    if (options->releases_objects || options->objects.n > 0)
        return error->err;
    (void)fprintf(stderr,
                  "apm2: warning: the objects that this plan strands cannot be listed: %s\n",
                  error->message);
    return APM_OK;
}

int cmd_namespace_plan(const struct invocation *invocation)
{
    const struct plan_list reinstated = list_of(invocation, OPTION_reinstate);
    struct plan_options options = {
        .lost = list_of(invocation, OPTION_lost),
        .stolen = list_of(invocation, OPTION_stolen),
        .leases = list_of(invocation, OPTION_end_lease),
        .capabilities = list_of(invocation, OPTION_end_capability),
        .types = list_of(invocation, OPTION_retire),
        .objects = list_of(invocation, OPTION_end_object),
        .releases_objects = has_option(invocation, OPTION_release_objects),
        .releases_leases = has_option(invocation, OPTION_release_leases),
        .allows_breaking = has_option(invocation, OPTION_breaking),
    };
    struct command_error error = {0};
    struct consortium_file *file = nullptr;
    struct snapshot snapshot;

    if (invocation->n_args > 1 && !has_option(invocation, OPTION_approve_with))
        return say_usage(invocation, "%s: unexpected; one file describes the whole namespace",
                         invocation->args[1]);
    for (uint32_t *n = &options.n_reinstated; *n < reinstated.n; ++*n)
        if (actor_key_read(reinstated.items[*n], "--reinstate", &options.reinstated[*n], &error) !=
            APM_OK)
            return say_error(invocation, &error);
    if (consortium_file_read(invocation->args[0], &file, &error) != APM_OK)
        return say_error(invocation, &error);
    const int code =
        read_snapshot(&invocation->target, file, &options, &snapshot, &error) == APM_OK
            ? run(invocation,
                  &(struct plan){.file = file, .snapshot = &snapshot, .options = &options})
            : say_error(invocation, &error);
    snapshot_release(&snapshot);
    consortium_file_destroy(&file);
    return code;
}
