#include "common/pure/health/remedy.h"

#include <string.h>

#include "common/pure/base/advice.h"

#define KINDS (HOST_CONTAINER + 1)

/* NODE stands for its name. On an installed node the command has to be typed on its own host, and
 * " # on NODE" says so. */
static const char *const commands[REMEDY_END][KINDS] = {
    [REMEDY_LOOK] = {"systemctl status apm2d  # on NODE", "apm2 --node NODE doctor",
                     "# look whether the containers of NODE run"},
    [REMEDY_START] = {"systemctl start apm2d  # on NODE", "apm2 dev up",
                      "# start the containers of NODE"},
    [REMEDY_RESTART] = {"systemctl restart apm2d  # on NODE", "apm2 dev restart NODE",
                        "# restart the containers of NODE"},
    [REMEDY_STOP] = {"systemctl disable --now apm2d  # on NODE", "apm2 dev down NODE",
                     "# stop the containers of NODE"},
    [REMEDY_LOG] = {"journalctl -u apm2d -n 100  # on NODE", "apm2 dev logs NODE",
                    "# read the logs of the containers of NODE"},
    [REMEDY_LOG_REFUSED] = {"journalctl -u apm2d | grep -i \"rejected\\|invalid\"  # on NODE",
                            "apm2 dev logs NODE --lines 10000 | grep -i \"rejected\\|invalid\"",
                            "# look for \"rejected\" in the logs of the containers of NODE"},
    [REMEDY_LOG_LATE] = {"journalctl -u apm2d | grep -i timeout  # on NODE",
                         "apm2 dev logs NODE --lines 10000 | grep -i timeout",
                         "# look for \"timeout\" in the logs of the containers of NODE"},
    /* postgresql.service is active whether or not a server runs. */
    [REMEDY_DATABASE] = {"pg_lsclusters; systemctl status 'postgresql@*'  # on NODE",
                         "apm2 dev logs NODE postgresql",
                         "# look whether the PostgreSQL of NODE runs"},
    [REMEDY_DESCRIPTORS] = {"systemctl edit apm2d  # [Service] LimitNOFILE=65536, on NODE",
                            "ulimit -n 65536 && apm2 dev down && apm2 dev up",
                            "# allow the containers of NODE 65536 open files"},
    [REMEDY_CLOCK] = {"apt install chrony && systemctl enable --now chrony  # on NODE",
                      "apt install chrony", "# keep the clock of the containers' host by NTP"},
    [REMEDY_SLOW_DISK] = {"iostat -x 1 5  # on NODE", "iostat -x 1 5",
                          "iostat -x 1 5  # on the host of the containers of NODE"},
    [REMEDY_COPY_BACKUP] =
        {"systemctl restart apm2-backup-copy || journalctl -u apm2-backup-copy -n 30  # on NODE",
         "apm2 --node NODE ledger copy-backup",
         "# run \"apm2 ledger copy-backup\" in the container \"backup\" of NODE"},
};

/* Where these have no command, that of HOST_CONTAINER applies. */
static const char *const compose_commands[REMEDY_END] = {
    [REMEDY_LOOK] =
        "docker-compose exec NODE apm2 service list  # if stopped: docker-compose start",
    [REMEDY_START] = "docker-compose start",
    [REMEDY_RESTART] = "docker-compose restart NODE",
    [REMEDY_STOP] = "docker-compose stop NODE",
    [REMEDY_LOG] = "docker-compose logs --tail 100 NODE-consensus",
    [REMEDY_LOG_REFUSED] = "docker-compose logs NODE-consensus | grep -i \"rejected\\|invalid\"",
    [REMEDY_LOG_LATE] = "docker-compose logs NODE-consensus | grep -i timeout",
    [REMEDY_DATABASE] = "docker-compose logs --tail 100 NODE-postgres",
    [REMEDY_COPY_BACKUP] = "docker-compose exec NODE-backup apm2 ledger copy-backup",
};
static const char *const pod_commands[REMEDY_END] = {
    [REMEDY_LOOK] = "kubectl describe pod NODE",
    [REMEDY_START] = "kubectl describe pod NODE",
    [REMEDY_RESTART] = "kubectl delete pod NODE",
    [REMEDY_LOG] = "kubectl logs NODE -c consensus --tail 100",
    [REMEDY_LOG_REFUSED] =
        "kubectl logs NODE -c consensus --tail 10000 | grep -i \"rejected\\|invalid\"",
    [REMEDY_LOG_LATE] = "kubectl logs NODE -c consensus --tail 10000 | grep -i timeout",
    [REMEDY_DATABASE] = "kubectl logs NODE -c postgres --tail 100  # unless it is external",
};

static const char node_token[] = "NODE";
#define NODE_TOKEN_SIZE (sizeof(node_token) - 1)

/* `text` with the prefix and the node's name in the place of NODE. */
static struct command_text name_node(const char *text, const char *prefix, const char *node)
{
    struct command_text command;
    size_t at = 0;

    while (text[at] != 0 && strncmp(text + at, node_token, NODE_TOKEN_SIZE) != 0)
        at++;
    if (text[at] == 0)
        advice_write(command.text, sizeof(command.text), "%-s", text);
    else
        advice_write(command.text, sizeof(command.text), "%-.*s%-s%s%-s", (int)at, text, prefix,
                     node, text + at + NODE_TOKEN_SIZE);
    return command;
}

#define NODE_SELECTOR "-l apm2-node="

struct command_text remedy_for(enum host_kind host, enum remedy remedy, const char *node)
{
    if (host < KINDS)
        return name_node(commands[remedy][host], "", node);
    const char *text = host == HOST_COMPOSE ? compose_commands[remedy] : pod_commands[remedy];
    return text != nullptr ? name_node(text, host == HOST_LABELLED_POD ? NODE_SELECTOR : "", node)
                           : name_node(commands[remedy][HOST_CONTAINER], "", node);
}

struct command_text remedy_log_of(enum host_kind host, const char *service, const char *node)
{
    struct command_text command;

    switch (host) {
    case HOST_SYSTEMD:
        advice_write(command.text, sizeof(command.text), "journalctl -t apm2-%s -n 100  # on %s",
                     service, node);
        break;
    case HOST_DEVELOPMENT:
        advice_write(command.text, sizeof(command.text), "apm2 dev logs %s %s", node, service);
        break;
    case HOST_CONTAINER:
        advice_write(command.text, sizeof(command.text), "# read the log of the service %s of %s",
                     service, node);
        break;
    case HOST_COMPOSE:
        advice_write(command.text, sizeof(command.text), "docker-compose logs --tail 100 %s-%s",
                     node, service);
        break;
    case HOST_NAMED_POD:
    case HOST_LABELLED_POD:
        advice_write(command.text, sizeof(command.text), "kubectl logs %-s%s -c %s --tail 100",
                     host == HOST_LABELLED_POD ? NODE_SELECTOR : "", node, service);
        break;
    }
    return command;
}

struct command_text remedy_ask_here(enum host_kind host, const char *own_words, const char *node)
{
    struct command_text command;

    if (host == HOST_DEVELOPMENT)
        advice_write(command.text, sizeof(command.text), "apm2 --node %s %-s", node, own_words);
    else
        advice_write(command.text, sizeof(command.text), "apm2 %-s", own_words);
    return command;
}

struct command_text remedy_ask(enum host_kind host, const char *own_words, const char *node)
{
    struct command_text command = remedy_ask_here(host, own_words, node);
    size_t size = strlen(command.text);

    if (host != HOST_DEVELOPMENT)
        advice_write(command.text + size, sizeof(command.text) - size, "  # on %s", node);
    return command;
}
