#include <stdio.h>

#include "common/platform/schema/definition_json.h"
#include "services/cli/front/list_objects.h"
#include "services/cli/front/policy_text.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/approval/approver_check.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/output/output_json.h"

static void report(const struct invocation *invocation, const struct approver_check *check,
                   struct command_error *error)
{
    json_t *found = check->found;
    static const char *const columns[] = {"namespace", "prefix", "key"};
    json_t *body = json_pack("{s:O}", "approvers", found);
    struct key_namer namer = {.target = &invocation->target};

    for (size_t i = 0; i < json_array_size(found); i++)
        (void)key_namer_add(&namer, json_array_get(found, i), "key");
    key_namer_release(&namer);
    if (say_is_json(invocation))
        output_json(body);
    else if (json_array_size(found) > 0)
        list_objects_table(&(struct object_list){.columns = columns,
                                                 .named = "key",
                                                 .n_columns = N_ELEMENTS(columns)},
                           found);
    else
        (void)printf("every approver%s has a capability to vote\n",
                     check->is_partial ? " of the policies that this key can read" : "");
    json_decref(body);
    if (check->hiding[0] != 0)
        tell_note("note: this key cannot check all approvers in %s", check->hiding);
    if (json_array_size(found) == 0)
        return;
    (void)command_fail(error, APM_ERR_FAILED,
                       "these approvers have no capability to vote; unless they were revoked under "
                       "version 4 of the rules, any other capability lets them vote");
    command_hint(error, "remove each from its policy's approvers, or keep it with `apm2 approval "
                        "policy POLICY --reinstate KEY`");
}

int cmd_approval_check(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct approver_check check;

    if (approver_check(&invocation->target, invocation->option[OPTION_prefix], &check, &error) ==
        APM_OK)
        report(invocation, &check, &error);
    json_decref(check.found);
    return say_error(invocation, &error);
}
