#include "services/cli/ops/cluster/cluster.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/conf/conf.h"
#include "common/platform/os/file.h"
#include "common/platform/os/name_slip.h"
#include "common/platform/os/supervisor.h"
#include "common/pure/base/must.h"
#include "services/cli/ops/cluster/contexts.h"
#include "services/cli/ops/cluster/known_members.h"
#include "services/cli/ops/cluster/programs.h"
#include "services/cli/ops/keys/key_source.h"

static bool copy_text(char *out, size_t capacity, const char *text)
{
    return text != nullptr && snprintf(out, capacity, "%s", text) < (int)capacity;
}

enum apm_err cluster_read(const char *dir, struct cluster *ret_cluster,
                          struct command_error *ret_error)
{
    char path[CLUSTER_PATH_MAX + 16];
    (void)snprintf(path, sizeof(path), "%s/cluster.json", dir);
    if (access(path, F_OK) != 0) {
        (void)command_fail(ret_error, APM_ERR_NOT_FOUND, "no cluster in %s", dir);
        command_hint(ret_error, "apm2 dev up --dir %s", dir);
        return APM_ERR_NOT_FOUND;
    }
    if (access(path, R_OK) != 0)
        return command_fail(ret_error, APM_ERR_DENIED, "%s: %m", path);
    struct error_detail detail = {""};
    enum apm_err err = cluster_files_read(dir, ret_cluster, &detail);
    return err == APM_OK ? err : command_fail(ret_error, err, "%s", detail.text);
}

static json_t *node_json(const struct cluster_node *node)
{
    return json_pack("{s:s, s:s, s:s, s:s, s:s}", "name", node->name, "address", node->address,
                     "dir", node->dir, "run_dir", node->run_dir, "config", node->config);
}

enum apm_err cluster_write(const struct cluster *cluster, struct command_error *ret_error)
{
    char path[CLUSTER_PATH_MAX + 16];
    (void)snprintf(path, sizeof(path), "%s/cluster.json", cluster->dir);

    json_t *nodes = json_array();
    for (uint32_t i = 0; i < cluster->n; i++)
        (void)json_array_append_new(nodes, node_json(&cluster->nodes[i]));
    json_t *file =
        json_pack("{s:s, s:s, s:s, s:s, s:o}", "name", cluster->name, "net", cluster->net,
                  "genesis", cluster->genesis, "actor_key", cluster->actor_key, "nodes", nodes);
    if (cluster->postgres_user[0] != 0)
        (void)json_object_set_new(file, "postgres_user", json_string(cluster->postgres_user));

    char *text = json_dumps(file, JSON_INDENT(2));
    enum apm_err err =
        text != nullptr ? file_replace(path, span_of(text, strlen(text))) : APM_ERR_IO;
    free(text);
    json_decref(file);
    if (err != APM_OK)
        return command_fail(ret_error, err, "%s: %s", path, apm_err_text(err));
    return APM_OK;
}

uint32_t cluster_index_of(const struct cluster *cluster, const char *name)
{
    uint32_t i = 0;
    while (i < cluster->n && strcmp(cluster->nodes[i].name, name) != 0)
        i++;
    return i;
}

enum apm_err cluster_no_node(const struct cluster *cluster, const char *name,
                             struct command_error *ret_error)
{
    char names[512] = "";
    size_t size = 0;
    for (uint32_t i = 0; i < cluster->n && size < sizeof(names); i++) {
        int n = snprintf(names + size, sizeof(names) - size, "%s%s", i > 0 ? ", " : "",
                         cluster->nodes[i].name);
        size += n > 0 ? (size_t)n : 0;
    }
    return command_fail(ret_error, APM_ERR_USAGE, "no node \"%s\" in cluster %s; there are %s",
                        name, cluster->name, names);
}

/* A node on this host: its settings have everything. */
static enum apm_err open_host(const char *config, struct cluster *cluster,
                              struct command_error *error)
{
    if (programs_check_path(config, error) != APM_OK)
        return error->err;
    struct buf message;
    buf_init(&message, 4096);
    enum apm_err err = cluster_files_read_host(config, cluster, &message);
    if (err != APM_OK) {
        (void)command_fail(error, err, "%s", buf_str(&message));
        if (err != APM_ERR_DENIED)
            command_hint(error, "correct it, then: apm2 doctor");
    }
    buf_release(&message);
    return err;
}

enum host_kind cluster_host_of(const struct cluster_node *node)
{
    return node->dir[0] != 0 ? HOST_DEVELOPMENT : supervisor_host();
}

struct command_text cluster_remedy(const struct cluster_node *node, enum remedy remedy)
{
    return remedy_for(cluster_host_of(node), remedy, node->name);
}

void cluster_forget_host(void)
{
    static const enum setting settings[] = {
        SETTING_node,
        SETTING_address,
        SETTING_listen,
        SETTING_health_address,
        SETTING_run_dir,
        SETTING_data_dir,
        SETTING_database,
        SETTING_key_file,
        SETTING_genesis,
        SETTING_advertised_port,
        SETTING_advertised_client_port,
        SETTING_advertised_anti_entropy_port,
    };
    for (size_t i = 0; i < N_ELEMENTS(settings); i++) {
        char name[64] = "APM2_";
        const char *from = conf_setting(settings[i])->name;
        for (size_t at = 5; *from != 0 && at + 1 < sizeof(name); at++, from++)
            name[at] = *from == '_' ? '_' : (char)(*from - 'a' + 'A');
        (void)unsetenv(name);
    }
}

/* The validators that this host knows of, as nodes that are elsewhere. */
static enum apm_err open_known(const struct cluster *here, struct cluster *ret_cluster,
                               struct command_error *error)
{
    struct known_members *known = nullptr;

    enum apm_err err = known_members_read(here, &known, error);
    if (err != APM_OK)
        return err;
    *ret_cluster = (struct cluster){.n = known->view.members.n};
    for (uint32_t i = 0; i < ret_cluster->n; i++) {
        struct cluster_node *node = &ret_cluster->nodes[i];
        const struct card *card = &known->view.members.cards[i];
        (void)copy_text(node->name, sizeof(node->name), card->id);
        (void)copy_text(node->address, sizeof(node->address), card->address);
        node->client_port = card->client_port;
    }
    (void)copy_text(ret_cluster->name, sizeof(ret_cluster->name), known->genesis->name);
    memcpy(ret_cluster->genesis, here->genesis, sizeof(here->genesis));
    if (here->n > 0)
        memcpy(ret_cluster->members_dir, known->dir, sizeof(known->dir));
    known_members_destroy(&known);
    return APM_OK;
}

static enum apm_err open_genesis(const char *path, struct cluster *ret_cluster,
                                 struct command_error *error)
{
    struct cluster here = {.n = 0};

    (void)copy_text(here.genesis, sizeof(here.genesis), path);
    return open_known(&here, ret_cluster, error);
}

void cluster_leave_host(struct cluster *cluster)
{
    if (cluster->nodes[0].run_dir[0] != 0)
        memcpy(cluster->members_dir, cluster->nodes[0].run_dir, sizeof(cluster->members_dir));
    for (uint32_t i = 0; i < cluster->n; i++)
        cluster->nodes[i].run_dir[0] = 0;
}

enum apm_err cluster_others(const struct cluster *cluster, struct cluster *ret_others,
                            struct command_error *ret_error)
{
    MUST(cluster != nullptr);
    enum apm_err err = open_known(cluster, ret_others, ret_error);
    if (err != APM_OK)
        return err;

    uint32_t own = cluster_index_of(ret_others, cluster->nodes[0].name);
    if (own < ret_others->n)
        ret_others->nodes[own] = ret_others->nodes[--ret_others->n];
    memcpy(ret_others->actor_key, cluster->actor_key, sizeof(ret_others->actor_key));
    return APM_OK;
}

static bool is_file(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

static bool has_file(const char *dir, const char *name, char ret_path[CLUSTER_PATH_MAX])
{
    return snprintf(ret_path, CLUSTER_PATH_MAX, "%s/%s", dir, name) < (int)CLUSTER_PATH_MAX &&
           is_file(ret_path);
}

static bool is_development(const char *dir)
{
    return has_file(dir, "cluster.json", (char[CLUSTER_PATH_MAX]){});
}

static const char *asked_for(const struct target *target)
{
    if (target->cluster != nullptr)
        return target->cluster;
    const char *name = getenv("APM2_CLUSTER");
    return name != nullptr && name[0] != 0 ? name : nullptr;
}

static enum apm_err find_dir(const char *asked, char ret_dir[CLUSTER_PATH_MAX],
                             struct command_error *error)
{
    bool is_path = cluster_files_is_path(asked);

    if (!is_path && cluster_files_find(asked, ret_dir))
        return APM_OK;
    if (name_slip(asked)[0] != 0 && access(asked, F_OK) != 0) {
        (void)command_fail(error, APM_ERR_NOT_FOUND, "no cluster in %s%s", asked, name_slip(asked));
        command_hint(error, "correct --cluster or APM2_CLUSTER");
        return APM_ERR_NOT_FOUND;
    }
    if (is_path || access(asked, F_OK) == 0) {
        char *absolute = realpath(asked, nullptr);
        bool fits = copy_text(ret_dir, CLUSTER_PATH_MAX, absolute != nullptr ? absolute : asked);
        free(absolute);
        return fits ? APM_OK : command_fail(error, APM_ERR_USAGE, "%s: path too long", asked);
    }
    if (contexts_check(error) != APM_OK)
        return error->err;
    (void)command_fail(error, APM_ERR_NOT_FOUND, "no cluster named \"%s\" in the contexts file",
                       asked);
    command_hint(error, "name a directory (with a /), or see %s", contexts_path());
    return APM_ERR_NOT_FOUND;
}

/* Clients name a cluster by its genesis file, and a development cluster keeps that file in its
 * directory. */
static enum apm_err find_dev_dir(const char *asked, char ret_dir[CLUSTER_PATH_MAX],
                                 struct command_error *error)
{
    enum apm_err err = find_dir(asked, ret_dir, error);

    if (err != APM_OK || !is_file(ret_dir))
        return err;
    char *slash = strrchr(ret_dir, '/');
    if (slash != nullptr && strcmp(slash, "/genesis.json") == 0) {
        *slash = 0;
        if (is_development(ret_dir))
            return APM_OK;
    }
    (void)command_fail(
        error, APM_ERR_NOT_FOUND,
        "%s is a file, and not the genesis.json in a development cluster's directory", asked);
    command_hint(error,
                 "name the directory with --dir DIR, or leave out --cluster and APM2_CLUSTER");
    return APM_ERR_NOT_FOUND;
}

static enum apm_err default_dir(char ret_dir[CLUSTER_PATH_MAX], struct command_error *error)
{
    if (geteuid() == 0)
        (void)snprintf(ret_dir, CLUSTER_PATH_MAX, "/var/lib/apm2-dev");
    else if (!cluster_files_user_dir("XDG_STATE_HOME", ".local/state", "apm2/dev", ret_dir,
                                     CLUSTER_PATH_MAX))
        return command_fail(error, APM_ERR_USAGE, "HOME is not set: use --dir DIR");
    return APM_OK;
}

enum apm_err cluster_dev_dir(const struct target *target, char ret_dir[CLUSTER_PATH_MAX],
                             struct command_error *ret_error)
{
    const char *dir = target->dev_dir;
    const char *asked = asked_for(target);
    if (dir == nullptr && asked != nullptr)
        return find_dev_dir(asked, ret_dir, ret_error);
    if (dir == nullptr)
        return default_dir(ret_dir, ret_error);

    char *absolute = realpath(dir, nullptr);
    char *here = getcwd(nullptr, 0);
    int n = 0;
    if (absolute != nullptr || dir[0] == '/')
        n = snprintf(ret_dir, CLUSTER_PATH_MAX, "%s", absolute != nullptr ? absolute : dir);
    else
        n = snprintf(ret_dir, CLUSTER_PATH_MAX, "%s/%s", here != nullptr ? here : "", dir);
    free(absolute);
    free(here);
    if (n >= (int)CLUSTER_PATH_MAX)
        return command_fail(ret_error, APM_ERR_USAGE, "%s: path too long", dir);
    return APM_OK;
}

/* A context whose cluster is gone is passed over, and leaves no error behind. */
static bool open_current(char ret_dir[CLUSTER_PATH_MAX], struct cluster *ret_cluster)
{
    struct command_error ignored = {0};

    return contexts_current(ret_dir) && cluster_read(ret_dir, ret_cluster, &ignored) == APM_OK;
}

enum apm_err cluster_dev_current(const struct target *target, char ret_dir[CLUSTER_PATH_MAX],
                                 struct command_error *ret_error)
{
    struct cluster cluster;
    bool is_named = target->dev_dir != nullptr || asked_for(target) != nullptr;

    if (!is_named && open_current(ret_dir, &cluster))
        return APM_OK;
    return cluster_dev_dir(target, ret_dir, ret_error);
}

/* Where a file's name does not tell, it has a node's settings if it can be read as such. */
static enum apm_err open_file(const char *path, struct cluster *ret_cluster,
                              struct command_error *error)
{
    const char *dot = strrchr(path, '.');
    const char *ending = dot != nullptr ? dot : "";

    if (strcmp(ending, ".yaml") == 0 || strcmp(ending, ".yml") == 0)
        return open_host(path, ret_cluster, error);
    if (strcmp(ending, ".json") != 0 &&
        open_host(path, ret_cluster, &(struct command_error){0}) == APM_OK &&
        ret_cluster->genesis[0] != 0)
        return APM_OK;
    return open_genesis(path, ret_cluster, error);
}

static enum apm_err open_asked(const char *asked, struct cluster *ret_cluster,
                               struct command_error *error)
{
    char path[CLUSTER_PATH_MAX], inner[CLUSTER_PATH_MAX];

    if (find_dir(asked, path, error) != APM_OK)
        return error->err;
    if (is_file(path))
        return open_file(path, ret_cluster, error);
    if (is_development(path) || has_file(path, CLUSTER_MARK, inner))
        return cluster_read(path, ret_cluster, error);
    if (has_file(path, "apm2.yaml", inner))
        return open_host(inner, ret_cluster, error);

    if (access(path, X_OK) == 0)
        (void)command_fail(error, APM_ERR_NOT_FOUND, "no cluster in %s", path);
    else
        (void)command_fail(error, errno == EACCES ? APM_ERR_DENIED : APM_ERR_NOT_FOUND,
                           "no cluster in %s: %m", path);
    command_hint(error,
                 "with --cluster or APM2_CLUSTER, name a genesis file, a node's settings or a "
                 "development cluster's directory");
    return error->err;
}

static enum apm_err find_cluster(const struct target *target, struct cluster *ret_cluster,
                                 struct command_error *ret_error)
{
    char dir[CLUSTER_PATH_MAX] = "";
    struct command_error ignored = {0};
    const char *asked = asked_for(target);
    if (asked != nullptr && strcmp(asked, CLUSTER_HOST) == 0)
        return open_host(CLUSTER_HOST_CONFIG, ret_cluster, ret_error);
    if (asked != nullptr)
        return open_asked(asked, ret_cluster, ret_error);
    if (open_current(dir, ret_cluster))
        return APM_OK;
    if (default_dir(dir, &ignored) == APM_OK && is_development(dir))
        return cluster_read(dir, ret_cluster, ret_error);
    if (access(CLUSTER_HOST_CONFIG, F_OK) == 0)
        return open_host(CLUSTER_HOST_CONFIG, ret_cluster, ret_error);
    if (contexts_check(ret_error) != APM_OK)
        return ret_error->err;
    (void)command_fail(ret_error, APM_ERR_NOT_FOUND,
                       "no cluster found: looked in %s, %s and " CLUSTER_HOST_CONFIG,
                       contexts_path(), dir);
    command_hint(ret_error, "%-s",
                 programs_are_installed()
                     ? "apm2 dev up, or --cluster DIR for one in another place"
                     : "name the cluster's genesis file with --cluster or APM2_CLUSTER; to run a "
                       "node on this host, install the package apm2");
    return APM_ERR_NOT_FOUND;
}

/* The key that the environment names, or nullptr. An empty variable is what a missing secret leaves
 * behind, so no other key may sign in its place. */
static enum apm_err find_named_key(const struct cluster *cluster, const char **ret_key,
                                   struct command_error *error)
{
    const char *named = getenv("APM2_KEY");
    const bool has_name = named != nullptr && named[0] != 0;

    if (key_source_has_empty_variable())
        return command_fail(error, APM_ERR_USAGE,
                            KEY_SOURCE_VARIABLE " is empty; set it to the key's text, or unset it");
    if (key_source_has_variable() && has_name)
        return command_fail(error, APM_ERR_USAGE,
                            "both APM2_KEY and " KEY_SOURCE_VARIABLE
                            " are set; unset one of them, or choose with --key");
    *ret_key = key_source_has_variable() ? KEY_SOURCE_VARIABLE_NAME : has_name ? named : nullptr;
    if (*ret_key == nullptr && named != nullptr && cluster->actor_key[0] != 0)
        return command_fail(error, APM_ERR_USAGE,
                            "APM2_KEY is empty; name a key, or unset it to sign as the operator");
    return APM_OK;
}

enum apm_err cluster_open(const struct target *target, struct cluster *ret_cluster,
                          struct command_error *ret_error)
{
    const char *key = target->key;
    enum apm_err err = find_cluster(target, ret_cluster, ret_error);

    if (err == APM_OK && key == nullptr)
        err = find_named_key(ret_cluster, &key, ret_error);
    if (err == APM_OK && key != nullptr &&
        !copy_text(ret_cluster->actor_key, sizeof(ret_cluster->actor_key), key))
        return command_fail(ret_error, APM_ERR_USAGE, "%s: the key's path is too long",
                            file_name_shown(key));
    return err;
}

/* The cluster in the default directory becomes the default; one elsewhere is probably a test. */
bool cluster_note_context(const struct cluster *cluster)
{
    char dir[CLUSTER_PATH_MAX];
    struct command_error ignored = {0};
    bool is_default = default_dir(dir, &ignored) == APM_OK && strcmp(dir, cluster->dir) == 0;
    return contexts_note(cluster->name, cluster->dir, is_default);
}
