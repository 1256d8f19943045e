#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/platform/keys/keygen.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/doctor/doctor.h"
#include "services/cli/host/host_setup.h"

static bool has_genesis(const struct conf *conf)
{
    return access(conf_str(conf, SETTING_genesis), F_OK) == 0;
}

/* What can be said of a host whose node may have no genesis yet. */
static enum finding_level examine(const struct invocation *invocation,
                                  const struct cluster_node *node, const struct conf *conf)
{
    struct doctor doctor = {.node = node, .conf = conf, .findings = json_array()};

    if (has_genesis(conf))
        doctor_versions(&doctor); /* whether it runs */
    doctor_clock(&doctor);
    doctor_disk(&doctor);
    doctor_ports(&doctor);
    doctor_database(&doctor);
    if (!say_is_json(invocation))
        doctor_print(invocation, doctor.findings);
    json_decref(doctor.findings);
    return doctor.worst;
}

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
    if (has_genesis(conf))
        return;
    (void)printf("next: make genesis with the cards of all nodes, copy it to %s on each, and start "
                 "them (see `apm2 help consensus genesis create`)\n",
                 conf_str(conf, SETTING_genesis));
}

int cmd_node_init(const struct invocation *invocation)
{
    const struct invocation host = host_invocation(invocation);
    enum finding_level worst = FINDING_OK;
    struct command_error error = {0};
    struct cluster_node node;
    struct conf *conf = nullptr;
    struct card card;

    enum apm_err err = host_setup(&host, nullptr, &card, &error);
    if (err == APM_OK)
        err = node_conf_open(&host.target, &node, &conf, &error);
    if (err == APM_OK) {
        worst = examine(&host, &node, conf);
        report(&host, &card, conf);
    }
    conf_destroy(&conf);
    if (err != APM_OK)
        return say_error(invocation, &error);
    return worst == FINDING_BAD ? apm_err_exit(APM_ERR_UNHEALTHY) : 0;
}
