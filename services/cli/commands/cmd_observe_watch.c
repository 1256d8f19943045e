#include <stdio.h>
#include <stdlib.h>

#include "services/cli/front/observe_command.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/observe/observe_watch.h"
#include "services/cli/ops/observe/observer.h"

static bool print_json(void *, struct observer *, const json_t *values)
{
    for (size_t i = 0; i < json_array_size(values); i++) {
        char *line = observer_text(json_array_get(values, i));
        (void)puts(line);
        free(line);
    }
    return fflush(stdout) == 0;
}

static bool print_table(void *table, struct observer *observer, const json_t *values)
{
    observer_print_values(observer, table, values);
    return fflush(stdout) == 0;
}

int cmd_observe_watch(const struct invocation *invocation)
{
    struct table table = {.n_columns = 0};
    struct observer observer;
    uint64_t limit = UINT64_MAX;

    if (observer_start(invocation, APM2_OBSERVE_WATCH, OBSERVE_AS_CLIENT, &observer) == APM_OK &&
        parse_u64(invocation, OPTION_limit, (struct bounds){1, INT64_MAX}, &limit,
                  &observer.error) == APM_OK)
        observe_watch(&observer, limit, say_is_json(invocation) ? print_json : print_table, &table);
    return observer_finish(invocation, &observer);
}
