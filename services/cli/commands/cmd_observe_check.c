#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/file.h"
#include "services/cli/front/observe_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/observe/observed_file.h"

int cmd_observe_check(const struct invocation *invocation)
{
    const char *path = invocation->args[1];
    struct observer observer;
    json_t *result =
        observer_start(invocation, APM2_OBSERVE_GET, OBSERVE_AS_CLIENT, &observer) == APM_OK
            ? observed_file_check(&observer, path)
            : nullptr;

    if (result != nullptr && say_is_json(invocation)) {
        observer_print_json(result);
    } else if (result != nullptr) {
        (void)printf("%s matches the record of %s\n", file_name_shown(path), observer.query.id);
        observer_print_nodes(json_u64(result, "nodes"));
    }
    json_decref(result);
    return observer_finish(invocation, &observer);
}
