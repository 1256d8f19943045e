#include "services/cli/front/list_objects.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/submit/actor_key.h"

static const char *const columns[] = {"key",          "state",      "tier",
                                      "capabilities", "rotated_ms", "successor"};

int cmd_key_show(const struct invocation *invocation)
{
    struct command_error error = {0};
    char text[ACTOR_KEY_TEXT];
    struct key key;
    if (actor_key_read(invocation->args[0], nullptr, &key, &error) != APM_OK)
        return say_error(invocation, &error);

    actor_key_text(&key, text);
    return list_objects(invocation, &(struct object_list){.verb = "actors",
                                                          .filter_name = "key",
                                                          .filter = text,
                                                          .columns = columns,
                                                          .named = "key",
                                                          .n_columns = N_ELEMENTS(columns)});
}
