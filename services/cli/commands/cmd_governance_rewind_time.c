#include "common/pure/base/quantity.h"
#include "common/pure/governance/parameter.h"
#include "services/cli/front/decision_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/parameter_change.h"
#include "services/cli/ops/governance/rewind.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

constexpr unsigned DIGITS_SHOWN = 12;

/* One list of the plan, as a table: three members of each row, and its end. */
struct listing {
    const char *member, *title;
    const char *headers[4];
    const char *fields[3], *end;
    size_t digest; /* the column with a hash or a key, of which the beginning is enough */
};

static void print_list(const json_t *plan, const struct listing *listing)
{
    const json_t *rows = json_object_get(plan, listing->member);
    struct table table;

    if (json_array_size(rows) == 0)
        return;
    (void)printf("\n%s\n", listing->title);
    table_init(&table, listing->headers, N_ELEMENTS(listing->headers));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        char cells[3][SCALAR_BYTES], end[LEASE_TIME_BYTES];
        for (size_t k = 0; k < N_ELEMENTS(cells); k++)
            scalar_text(json_object_get(row, listing->fields[k]), cells[k]);
        cells[listing->digest][DIGITS_SHOWN] = 0;
        lease_time_text(json_u64(row, listing->end), end);
        table_add(&table, (const char *[]){cells[0], cells[1], cells[2], end});
    }
    table_print(&table);
}

static const struct listing capabilities = {
    "capabilities",
    "These capabilities were made while block time was ahead, and keep their ends.\n"
    "Revoke those that last too long, and grant them again: apm2 capability revoke ID",
    {"NAMESPACE", "CAPABILITY", "GRANTEE", "EXPIRES"},
    {"namespace", "id", "subject"},
    "expires_ms",
    2};

static const struct listing proposals = {
    "proposals",
    "These proposals keep their ends, unless T0 voids them. The cluster\n"
    "takes a proposal in the last 30 days before its end.",
    {"PROPOSAL", "CHANGE", "APPROVALS", "EXPIRES"},
    {"id", "change", "approvals"},
    "expires_at_ms",
    0};

static const struct listing candidates = {
    "candidates",
    "These candidates can join until their ends. To take one back:\n"
    "apm2 consensus remove-validator --id ID",
    {"CANDIDATE", "ADDRESS", "KEY", "EXPIRES"},
    {"id", "address", "public_key"},
    "expires_at_ms",
    2};

static void print_effect(const json_t *plan)
{
    char block[LEASE_TIME_BYTES], clocks[LEASE_TIME_BYTES];

    lease_time_text(json_u64(plan, "block_ms"), block);
    lease_time_text(json_u64(plan, "clocks_ms"), clocks);
    print_field("block time", "%s", block);
    print_field("clocks", "%s", clocks);
    print_field("leases", "%llu", (unsigned long long)json_u64(plan, "leases"));
    print_field("waiters", "%llu", (unsigned long long)json_u64(plan, "waiters"));
    (void)printf("\nOnce this is approved, block time goes back by %s to the validators'\n"
                 "clocks, so make sure that they are right. A lease that was granted or renewed\n"
                 "meanwhile then lasts its whole TTL plus %u s. Other leases and all tokens stay\n"
                 "as they are, waiters keep their order, and what has ended stays ended.\n",
                 duration_roughly(json_u64(plan, "ahead_ms")).text, TIME_BEHIND_MAX_MS / 1000);
}

static void print_plan(const json_t *plan)
{
    if (!rewind_is_needed(plan)) {
        (void)printf("block time is not ahead of the validators' clocks: nothing to propose\n");
        print_list(plan, &capabilities);
        return;
    }
    print_effect(plan);
    print_list(plan, &capabilities);
    print_list(plan, &proposals);
    print_list(plan, &candidates);
    (void)printf("\n");
    (void)fflush(stdout);
}

int cmd_governance_rewind_time(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct decision_options options;
    json_t *plan = nullptr;

    if (decision_options_read(invocation, &options, &error) != APM_OK ||
        rewind_plan(&invocation->target, &plan, &error) != APM_OK)
        return say_error(invocation, &error);
    const bool proposes = rewind_is_needed(plan) && !has_option(invocation, OPTION_dry_run);
    if (!say_is_json(invocation))
        print_plan(plan);
    else if (!proposes)
        output_json(plan);
    json_decref(plan);
    if (proposes && parameter_change_propose(&invocation->target, &options.terms, PARAMETER_REWIND,
                                             &error) != APM_OK)
        return say_error(invocation, &error);
    return 0;
}
