#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/ledger/backup_offsite.h"
#include "services/cli/output/output_json.h"

int cmd_ledger_copy_backup(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct backup_offsite copy;

    if (backup_offsite_copy(&invocation->target, has_option(invocation, OPTION_new), &copy,
                            &error) != APM_OK)
        return say_error(invocation, &error);
    const bool is_done = copy.name[0] != 0;
    if (say_is_json(invocation)) {
        json_t *json =
            json_pack("{s:b, s:s?}", "copied", is_done, "name", is_done ? copy.name : nullptr);
        output_json(json);
        json_decref(json);
    } else if (is_done) {
        (void)printf("copied %s as %s\n", copy.path, copy.name);
    }
    return 0;
}
