#include <stdio.h>

#include "common/platform/os/log.h"
#include "services/cli/front/list_objects.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/object/key_naming.h"
#include "services/cli/ops/submit/actor_key.h"
#include "services/cli/output/output_json.h"

static int list(const struct invocation *invocation)
{
    static const char *const columns[] = {"key", "name", "named_by", "member"};

    return list_objects(invocation, &(struct object_list){.verb = "key_names",
                                                          .columns = columns,
                                                          .n_columns = N_ELEMENTS(columns),
                                                          .n_optional = 1});
}

static void print(const struct invocation *invocation, const struct key *key, const char *name)
{
    char hex[ACTOR_KEY_TEXT];

    actor_key_text(key, hex);
    json_t *json = json_pack("{s:s, s:s?}", "key", hex, "name", name[0] != 0 ? name : nullptr);
    if (say_is_json(invocation))
        output_json(json);
    else
        (void)printf("the key is shown as %s\n", key_label_of(json).text);
    json_decref(json);
}

int cmd_key_name(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct submitter submitter;
    struct key key;

    if (invocation->n_args == 0)
        return list(invocation);
    if (invocation->n_args == 1)
        return say_usage(invocation,
                         "give the key and its name, as in `apm2 key name ann.pub \"Ann Lee\"`");
    if (actor_key_read(invocation->args[0], nullptr, &key, &error) != APM_OK)
        return say_error(invocation, &error);
    if (submitter_open(&invocation->target, &submitter, &error) == APM_OK &&
        key_naming_give(&submitter, &key, log_text(invocation->args[1]), &error) == APM_OK)
        print(invocation, &key, invocation->args[1]);
    return say_error(invocation, &error);
}
