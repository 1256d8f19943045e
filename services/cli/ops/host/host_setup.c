#include "services/cli/ops/host/host_setup.h"

#include <arpa/inet.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/platform/db/conninfo.h"
#include "common/platform/os/listener.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/cluster/programs.h"
#include "services/cli/ops/host/host_database.h"
#include "services/cli/ops/host/node_card.h"
#include "services/cli/ops/host/settings_file.h"

#define KEYS_DIR "/etc/apm2/keys"
#define DATABASE "host=/run/postgresql user=apm2 dbname=apm2"
#define GENESIS "/etc/apm2/genesis.json"

struct target host_target(const struct target *target)
{
    struct target host = *target;

    if (host.config == nullptr)
        host.config = CLUSTER_HOST_CONFIG;
    return host;
}

struct plan {
    char id[ID_BYTES_MAX + 1];
    char address[CARD_ADDRESS_MAX + 1];
    char key_file[PATH_MAX];
};

struct name {
    const char *option, *what;
    const char *given; /* nullptr: it has to be asked for */
};

static enum apm_err take_name(const struct host_request *request, struct name name, char *ret_text,
                              size_t capacity, struct command_error *error)
{
    char host[HOST_ANSWER_BYTES] = "", answer[HOST_ANSWER_BYTES];
    const char *value = name.given;

    if (value == nullptr && request->ask == nullptr)
        return command_fail(error, APM_ERR_USAGE, "--%s is missing: %s", name.option, name.what);
    if (value == nullptr) {
        (void)gethostname(host, sizeof(host) - 1);
        host[strcspn(host, ".")] = 0;
        value = request->ask(name.what, host, answer);
    }
    if (value[0] == 0 || !span_to_text(span_of_text(value), ret_text, capacity))
        return command_fail(error, APM_ERR_USAGE, "--%s: between 1 and %zu characters", name.option,
                            capacity - 1);
    return APM_OK;
}

static enum apm_err choose(const struct host_request *request, struct plan *ret_plan,
                           struct command_error *error)
{
    const struct name id = {"id", "name of the new node", request->id};
    const struct name address = {"address", "address that peers reach this host at",
                                 request->address};

    if (take_name(request, id, ret_plan->id, sizeof(ret_plan->id), error) != APM_OK ||
        take_name(request, address, ret_plan->address, sizeof(ret_plan->address), error) != APM_OK)
        return error->err;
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

static enum apm_err write_settings(const struct target *host, const char *db, struct plan *plan,
                                   struct command_error *error)
{
    const char *path = host->config;
    struct conf *conf = nullptr;
    enum apm_err err =
        access(path, F_OK) == 0 ? APM_OK : settings_file_edit(path, nullptr, 0, error);

    if (err == APM_OK)
        err = node_conf_read(host, &conf, error);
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

enum apm_err host_setup(const struct target *target, const struct host_request *request,
                        struct card *ret_card, struct command_error *ret_error)
{
    const struct target host = host_target(target);
    struct conf *conf = nullptr;
    const char *db = request->db;
    struct error_detail flaw;
    struct plan plan;

    if (programs_check_path(host.config, ret_error) != APM_OK)
        return ret_error->err;
    if (db != nullptr && conninfo_check(db, &flaw) != APM_OK)
        return command_fail(ret_error, APM_ERR_DB_UNREACHABLE, "--db: %s", flaw.text);
    enum apm_err err = choose(request, &plan, ret_error);
    if (err == APM_OK)
        err = write_settings(&host, db, &plan, ret_error);
    if (err == APM_OK)
        err = node_conf_read(&host, &conf, ret_error);
    if (err == APM_OK)
        err = node_card_have(request->protection, conf, plan.id, ret_card, ret_error);
    if (err == APM_OK)
        err = host_database_make(conf, ret_error);
    conf_destroy(&conf);
    return err;
}
