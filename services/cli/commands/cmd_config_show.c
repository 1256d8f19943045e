#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/node_conf.h"

int cmd_config_show(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct conf *conf = nullptr;
    if (node_conf_read(&invocation->target, &conf, &error) != APM_OK)
        return say_error(invocation, &error);

    struct buf text;
    buf_init(&text, MIB);
    enum conf_format format = say_is_json(invocation) ? CONF_FORMAT_JSON : CONF_FORMAT_TEXT;
    conf_print(conf, UINT32_MAX, format, &text);
    (void)fputs(buf_str(&text), stdout);
    buf_release(&text);
    conf_destroy(&conf);
    return 0;
}
