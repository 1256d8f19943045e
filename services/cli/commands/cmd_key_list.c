#include "services/cli/front/list_objects.h"

static const char *const columns[] = {"key",          "state",      "tier",
                                      "capabilities", "rotated_ms", "successor"};

int cmd_key_list(const struct invocation *invocation)
{
    return list_objects(invocation, &(struct object_list){.verb = "actors",
                                                          .columns = columns,
                                                          .named = "key",
                                                          .n_columns = N_ELEMENTS(columns)});
}
