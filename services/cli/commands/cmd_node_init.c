#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/platform/keys/keygen.h"
#include "services/cli/front/host_report.h"
#include "services/cli/line/host_options.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/doctor/checkup.h"
#include "services/cli/ops/host/host_setup.h"

static void report(const struct invocation *invocation, const struct card *card,
                   const struct conf *conf)
{
    char path[PATH_MAX];

    if (!keygen_sibling(conf_str(conf, SETTING_key_file), "card.json", path, sizeof(path)))
        return;
    if (say_is_json(invocation)) {
        (void)printf("{\"id\": \"%s\", \"address\": \"%s\", \"card\": \"%s\"}\n", card->id,
                     card->address, path);
        return;
    }
    (void)printf("%s is set up, and its card is %s\n", card->id, path);
    if (access(conf_str(conf, SETTING_genesis), F_OK) == 0)
        return;
    (void)printf("next: make genesis with the cards of all nodes, copy it to %s on each, and start "
                 "them (see `apm2 help consensus genesis create`)\n",
                 conf_str(conf, SETTING_genesis));
}

int cmd_node_init(const struct invocation *invocation)
{
    const struct target host = host_target(&invocation->target);
    const struct host_request request = host_options_read(invocation);
    struct command_error error = {0};
    struct cluster_node node;
    struct conf *conf = nullptr;
    struct card card;

    if (host_setup(&host, &request, &card, &error) != APM_OK ||
        node_conf_open(&host, &node, &conf, &error) != APM_OK)
        return say_error(invocation, &error);
    const struct checkup checkup = checkup_new_host(&node, conf);
    if (!say_is_json(invocation))
        doctor_print(invocation, checkup.findings);
    report(invocation, &card, conf);
    json_decref(checkup.findings);
    conf_destroy(&conf);
    return checkup.is_bad ? apm_err_exit(APM_ERR_UNHEALTHY) : 0;
}
