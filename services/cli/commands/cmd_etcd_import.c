/* Moves an etcd's data into a caller. etcd itself is only read. */
#include <stdio.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/pure/etcd/etcd_limit.h"
#include "common/pure/governance/parameter.h"
#include "common/pure/governance/room.h"
#include "services/cli/etcd/caller_read.h"
#include "services/cli/etcd/caller_write.h"
#include "services/cli/etcd/etcd_read.h"
#include "services/cli/etcd/import_check.h"
#include "services/cli/governance/decision_command.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/governance/parameter_change.h"
#include "services/cli/ops/submit/submitter.h"
#include "services/cli/output/output_json.h"

constexpr unsigned MARGIN_MS = 60000;

struct import {
    struct move move;
    struct import_room room;
    bool needs_raise;
};

/* A caller without a prefix also sees the objects of all others. */
#define UNLESS_DONE "if an earlier import has finished, nothing is left to do; otherwise "

static void hint_to_empty(const struct move *move, struct command_error *error)
{
    if (move->prefix[0] == 0)
        command_hint(error, UNLESS_DONE "import into a new caller: apm2 gateway add NAME");
    else if (!move->scope.is_whole)
        command_hint(error, UNLESS_DONE
                     "import into a new caller, or delete those keys at the gateway with etcdctl");
    else
        command_hint(error,
                     UNLESS_DONE
                     "import into a new caller, or empty this one: apm2 object delete --namespace "
                     "%s --prefix %s",
                     move->caller.space, move->prefix);
}

static const struct move_way way = {.is_import = true,
                                    .is_source_unchanged = etcd_read_is_unchanged,
                                    .read_source = etcd_read,
                                    .read_target = caller_read,
                                    .write = caller_write,
                                    .between = caller_write_keep_leases,
                                    .hint_to_empty = hint_to_empty};

/* ---- revisions ---- */

struct assignment {
    char text[48];
};

/* The assignment that lifts our revisions above etcd's, also after `n_ahead` more writes there. */
static struct assignment raise_for(const struct import *import, uint64_t n_ahead)
{
    const uint64_t needed = import->move.source.revision + n_ahead;
    const unsigned long long revision =
        needed > PARAMETER_REVISIONS_SAFE ? needed : PARAMETER_REVISIONS_SAFE;
    struct assignment raise = {PARAMETER_RAISE_REVISIONS};

    if (revision <= PARAMETER_REVISIONS_MAX)
        (void)snprintf(raise.text, sizeof(raise.text), PARAMETER_REVISIONS_PREFIX "%llu", revision);
    return raise;
}

/* Beside the prefixes, other programs go on writing while T0's holders approve. */
static uint64_t ahead_of_proposal(const struct import *import)
{
    return import->move.scope.is_whole ? 0 : MOVE_REVISIONS_AHEAD;
}

static void tell_raise(const void *, const struct decision *decision)
{
    if (decision->state == DECISION_OPEN)
        tell_warning(
            "%s",
            advice("the raise of the revisions waits for approvals: apm2 governance show %.12s",
                   hash_to_text(&decision->proposal->content).text)
                .text);
    else
        tell_note("the revisions are raised");
}

/* Whether it has worked shows in the revision. */
static void propose_raise(const struct import *import)
{
    const struct invocation *invocation = import->move.invocation;
    struct command_error error = {0};
    struct decision_options options;
    enum apm_err err = decision_options_read_keys(invocation, &options, &error);

    move_progress_clear();
    options.terms.report = tell_raise;
    if (err == APM_OK)
        err = parameter_change_propose(&invocation->target, &options.terms,
                                       raise_for(import, ahead_of_proposal(import)).text, &error);
    if (err != APM_OK)
        tell_warning("%s", error.message);
}

/* A raise shows only in the next block, which an empty transaction brings about. */
static enum apm_err raise_revisions(struct import *import, struct command_error *error)
{
    const bool proposes = has_option(import->move.invocation, OPTION_approve_with);
    const struct apm2_transaction nothing = {.size = sizeof(nothing)};
    struct apm2_error_detail why;

    if (proposes)
        propose_raise(import);
    if (!apm2_objects_change(import->move.reading->library, &nothing, &import->move.target.revision,
                             &why))
        return command_fail_detail(error, &why);
    if (import->move.target.revision >= import->move.source.revision)
        return APM_OK;
    (void)command_fail(
        error, APM_ERR_REJECTED,
        "etcd is at revision %llu and this cluster at %llu; clients fail when revisions go back",
        (unsigned long long)import->move.source.revision,
        (unsigned long long)import->move.target.revision);
    if (proposes)
        command_hint(error,
                     "have enough T0 keys approve %s, as told above; then import again without "
                     "--approve-with",
                     raise_for(import, ahead_of_proposal(import)).text);
    else
        command_hint(error,
                     "add --approve-with and the T0 keys, or have T0 approve `apm2 governance "
                     "set-parameter %s` first",
                     raise_for(import, MOVE_REVISIONS_AHEAD).text);
    return error->err;
}

static void advise_raise(const struct import *import)
{
    (void)fputs(
        advice("T0 has to approve higher revisions: add --approve-with, or run `apm2 governance "
               "set-parameter %s`\n",
               raise_for(import, MOVE_REVISIONS_AHEAD).text)
            .text,
        stdout);
}

/* ---- the report ---- */

static void name_limits(void)
{
    (void)printf("these limits stay, whatever etcd's --max-request-bytes and --max-txn-ops were: a "
                 "request has at most %u bytes, and a key %u characters; a transaction has at most "
                 "%u operations in a branch and %u compares and operations in all, and its ranges "
                 "compare or delete at most %u keys\n",
                 ETCD_REQUEST_BYTES_MAX, (unsigned)ETCD_NAME_MAX, ETCD_TXN_OPS_MAX, ETCD_ITEMS_MAX,
                 (unsigned)OBJECT_RANGE_MAX);
}

static void report_in_json(const struct import *import, json_t *json)
{
    json_set(json, "raises_revisions", json_boolean(import->needs_raise));
    json_set_u64(json, "room_bytes", import->room.room_mib * (uint64_t)MIB);
    json_set_u64(json, "validator_memory_bytes", import->room.validator_mib * (uint64_t)MIB);
    json_set_u64(json, "gateway_memory_bytes", import->room.gateway_mib * (uint64_t)MIB);
    json_set(json, "limits",
             json_pack("{s:i, s:i, s:i, s:i, s:i}", "request_bytes", (int)ETCD_REQUEST_BYTES_MAX,
                       "key_characters", ETCD_NAME_MAX, "transaction_operations",
                       (int)ETCD_TXN_OPS_MAX, "transaction_items", (int)ETCD_ITEMS_MAX,
                       "transaction_range_keys", OBJECT_RANGE_MAX));
    output_json(json);
    json_decref(json);
}

static void report(const struct import *import)
{
    const struct move *move = &import->move;
    json_t *json = move_report(move);

    if (json != nullptr) {
        report_in_json(import, json);
    } else if (!move->is_dry) {
        (void)printf("both sides are equal, and ours is at revision %llu; start the clients at the "
                     "gateway within %llu s\n",
                     (unsigned long long)move->target.revision,
                     (unsigned long long)move->renewals.margin_ms / 1000);
    } else {
        (void)printf("they need %s\nthis cluster has enough room; on another one, they would need "
                     "`apm2 governance set-parameter " ROOM_PREFIX "%u" ROOM_UNIT "`\n",
                     import->room.text, import->room.room_mib);
        name_limits();
        if (import->needs_raise)
            advise_raise(import);
    }
}

/* People are told all that they have to prepare, because each try reads all of etcd. */
static void report_beside_obstacles(const struct import *import)
{
    const struct invocation *invocation = import->move.invocation;

    if (say_is_json(invocation))
        return;
    move_progress_clear();
    if (import->move.is_dry)
        name_limits();
    if (import->needs_raise && !has_option(invocation, OPTION_approve_with))
        advise_raise(import);
}

/* ---- the import ---- */

static enum apm_err copy(struct import *import, struct command_error *error)
{
    struct move *move = &import->move;

    if (import->needs_raise && raise_revisions(import, error) != APM_OK)
        return error->err;
    if (caller_write_leases(move, error) != APM_OK || move_copy(move, error) != APM_OK ||
        caller_write_finish(move, error) != APM_OK)
        move_hint_to_continue(error);
    return error->err;
}

static void carry_out(struct import *import, struct command_error *error)
{
    struct move *move = &import->move;

    if (import_check(move, &import->room, error) != APM_OK)
        return;
    import->needs_raise = move->target.revision < move->source.revision;
    if (move->obstacles.err != APM_OK)
        report_beside_obstacles(import);
    else if (move->is_dry || copy(import, error) == APM_OK)
        report(import);
}

int cmd_etcd_import(const struct invocation *invocation)
{
    struct import import = {
        .move = {.invocation = invocation, .way = &way, .renewals.margin_ms = MARGIN_MS}};
    struct command_error error = {0};

    if (invocation->n_args > 2 && !has_option(invocation, OPTION_approve_with))
        return say_usage(invocation, "give one caller and one URL; T0 keys follow --approve-with");
    if (parse_ms(invocation, OPTION_ttl, &import.move.renewals.margin_ms, &error) == APM_OK &&
        move_survey(&import.move, &error) == APM_OK)
        carry_out(&import, &error);
    return move_close(&import.move, &error);
}
