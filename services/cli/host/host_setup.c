#include "services/cli/host/host_setup.h"

#include <arpa/inet.h>
#include <limits.h>
#include <unistd.h>

#include "common/platform/db/conninfo.h"
#include "common/platform/os/listener.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/cluster/programs.h"
#include "services/cli/host/node_card.h"
#include "services/cli/host/host_database.h"
#include "services/cli/host/settings_file.h"
#include "services/cli/line/question.h"

#define KEYS_DIR "/etc/apm2/keys"
#define DATABASE "host=/run/postgresql user=apm2 dbname=apm2"
#define GENESIS "/etc/apm2/genesis.json"

struct invocation host_invocation(const struct invocation *invocation)
{
    struct invocation host = *invocation;

    if (host.target.config == nullptr)
        host.target.config = CLUSTER_HOST_CONFIG;
    return host;
}

struct plan {
    char id[ID_BYTES_MAX + 1];
    char address[CARD_ADDRESS_MAX + 1];
    char key_file[PATH_MAX];
};

static enum apm_err choose(const struct invocation *invocation, const char *id,
                           struct plan *ret_plan, struct command_error *error)
{
    char host[256] = "";

    (void)gethostname(host, sizeof(host) - 1);
    struct question_text address = {OPTION_address, "address that peers reach this host at", host};
    struct question_text name = {OPTION_id, "name of the new node", host};
    host[strcspn(host, ".")] = 0;
    if (id == nullptr) {
        enum apm_err err =
            question_ask(invocation, &name, ret_plan->id, sizeof(ret_plan->id), error);
        if (err != APM_OK)
            return err;
    } else {
        (void)snprintf(ret_plan->id, sizeof(ret_plan->id), "%s", id);
    }
    enum apm_err err =
        question_ask(invocation, &address, ret_plan->address, sizeof(ret_plan->address), error);
    if (err != APM_OK)
        return err;
    if (!card_id_is_valid(ret_plan->id))
        return command_fail(error, APM_ERR_USAGE, "--id %s: use letters, digits, '.', '_' and '-'",
                            ret_plan->id);
    if (!card_address_is_valid(ret_plan->address))
        return command_fail(error, APM_ERR_USAGE, "--address %s: " CARD_ADDRESS_HINT,
                            ret_plan->address);
    return APM_OK;
}

/* The package's settings name a node, too: only one that has keys is one. With a genesis it has a
 * card that others know. */
static enum apm_err refuse_other(const struct conf *conf, const struct plan *plan,
                                 struct command_error *error)
{
    const char *node = conf_str(conf, SETTING_node), *key = conf_str(conf, SETTING_key_file);
    const char *address = conf_str(conf, SETTING_address);

    if (!node_card_exists(conf))
        return APM_OK;
    if (strcmp(node, plan->id) != 0) {
        (void)command_fail(error, APM_ERR_CONFIG,
                           "this host is the node %s already, with the key %s", node, key);
        command_hint(error, "a host has one node: set %s up on another one", plan->id);
        return error->err;
    }
    if (strcmp(address, plan->address) == 0 || access(conf_str(conf, SETTING_genesis), F_OK) != 0)
        return APM_OK;
    (void)command_fail(error, APM_ERR_CONFIG, "%s is in a cluster, which reaches it at %s", node,
                       address);
    command_hint(error, "to move it, change `address` in its settings, then: apm2 consensus "
                        "change-address");
    return error->err;
}

/* Beside the key that the settings name now. */
static void place_key(const struct conf *conf, struct plan *plan)
{
    const char *now = conf_str(conf, SETTING_key_file), *slash = strrchr(now, '/');

    (void)snprintf(plan->key_file, sizeof(plan->key_file), "%.*s/%s.pem",
                   slash != nullptr ? (int)(slash - now) : (int)strlen(KEYS_DIR),
                   slash != nullptr ? now : KEYS_DIR, plan->id);
}

static const char *unless_set(const struct conf *conf, enum setting setting, const char *value)
{
    return conf_str(conf, setting)[0] == 0 ? value : nullptr;
}

/* nullptr keeps the setting. A name may have only IPv6 addresses, which 0.0.0.0 does not hear. */
static const char *listen_for(const struct conf *conf, const char *address)
{
    struct in_addr number;
    bool is_ipv4 = inet_pton(AF_INET, address, &number) == 1;
    bool hears_ipv4_only = strcmp(conf_str(conf, SETTING_listen), LISTENER_ALL_IPV4) == 0;

    return strchr(address, ':') != nullptr || (hears_ipv4_only && !is_ipv4) ? LISTENER_ALL
                                                                            : nullptr;
}

static enum apm_err write_settings(const struct invocation *invocation, struct plan *plan,
                                   struct command_error *error)
{
    const char *path = invocation->target.config, *db = invocation->option[OPTION_db];
    struct conf *conf = nullptr;
    enum apm_err err =
        access(path, F_OK) == 0 ? APM_OK : settings_file_edit(path, nullptr, 0, error);

    if (err == APM_OK)
        err = node_conf_read(&invocation->target, &conf, error);
    if (err == APM_OK)
        err = refuse_other(conf, plan, error);
    if (err == APM_OK) {
        place_key(conf, plan);
        const struct settings_line lines[] = {
            {SETTING_node, plan->id},
            {SETTING_address, plan->address},
            {SETTING_listen, listen_for(conf, plan->address)},
            {SETTING_key_file, plan->key_file},
            {SETTING_genesis, unless_set(conf, SETTING_genesis, GENESIS)},
            {SETTING_database, db != nullptr ? db : unless_set(conf, SETTING_database, DATABASE)},
        };
        err = settings_file_edit(path, lines, N_ELEMENTS(lines), error);
    }
    conf_destroy(&conf);
    return err;
}

enum apm_err host_setup(const struct invocation *invocation, const char *id, struct card *ret_card,
                        struct command_error *ret_error)
{
    const struct invocation host = host_invocation(invocation);
    struct conf *conf = nullptr;
    const char *db = invocation->option[OPTION_db];
    struct error_detail flaw;
    struct plan plan;

    if (programs_check_path(host.target.config, ret_error) != APM_OK)
        return ret_error->err;
    if (db != nullptr && conninfo_check(db, &flaw) != APM_OK)
        return command_fail(ret_error, APM_ERR_DB_UNREACHABLE, "--db: %s", flaw.text);
    enum apm_err err = choose(invocation, id, &plan, ret_error);
    if (err == APM_OK)
        err = write_settings(&host, &plan, ret_error);
    if (err == APM_OK)
        err = node_conf_read(&host.target, &conf, ret_error);
    if (err == APM_OK)
        err = node_card_have(&host, conf, plan.id, ret_card, ret_error);
    if (err == APM_OK)
        err = host_database_make(conf, ret_error);
    conf_destroy(&conf);
    return err;
}
