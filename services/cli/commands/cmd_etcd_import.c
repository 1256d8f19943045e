#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/pure/etcd/etcd_limit.h"
#include "common/pure/etcd/etcd_name.h"
#include "common/pure/governance/room.h"
#include "services/cli/front/decision_command.h"
#include "services/cli/front/move_command.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/etcd/move_import.h"
#include "services/cli/output/output_json.h"

constexpr unsigned MARGIN_MS = 60000;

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

static void advise_raise(const struct import *import)
{
    (void)fputs(
        advice("T0 has to approve higher revisions: add --approve-with, or run `apm2 governance "
               "set-parameter %s`\n",
               import_raise_for(import, MOVE_REVISIONS_AHEAD).text)
            .text,
        stdout);
}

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

static void report(const struct invocation *invocation, const struct import *import)
{
    const struct move *move = &import->move;
    json_t *json = move_report(invocation, move);

    if (json != nullptr) {
        report_in_json(import, json);
    } else if (!move->request.is_dry) {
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
static void report_beside_obstacles(const struct invocation *invocation,
                                    const struct import *import)
{

    if (say_is_json(invocation))
        return;
    move_progress_clear();
    if (import->move.request.is_dry)
        name_limits();
    if (import->needs_raise && !has_option(invocation, OPTION_approve_with))
        advise_raise(import);
}

int cmd_etcd_import(const struct invocation *invocation)
{
    struct option_values prefixes;
    struct decision_options options;
    struct import import = {
        .move = {.request = move_options(invocation, &prefixes), .renewals.margin_ms = MARGIN_MS},
        .terms = has_option(invocation, OPTION_approve_with) ? &options.terms : nullptr};
    struct command_error error = {0};

    if (invocation->n_args > 2 && !has_option(invocation, OPTION_approve_with))
        return say_usage(invocation, "give one caller and one URL; T0 keys follow --approve-with");
    if (parse_ms(invocation, OPTION_ttl, &import.move.renewals.margin_ms, &error) != APM_OK ||
        decision_options_read_keys(invocation, &options, &error) != APM_OK)
        return say_error(invocation, &error);
    options.terms.report = tell_raise;
    if (move_import(&import, &error) == APM_OK)
        (import.move.obstacles.err == APM_OK ? report : report_beside_obstacles)(invocation,
                                                                                 &import);
    return move_finish(invocation, &import.move, &error);
}
