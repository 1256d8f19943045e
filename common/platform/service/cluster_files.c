#include "common/platform/service/cluster_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/conf/conf.h"
#include "common/platform/json/json_input.h"
#include "common/platform/service/node_note.h"

#define FILE_BYTES_MAX (16u * MIB)

static bool copy_text(char *out, size_t capacity, const char *text)
{
    return text != nullptr && snprintf(out, capacity, "%s", text) < (int)capacity;
}

static bool copy_member(char *out, size_t capacity, const json_t *object, const char *name)
{
    return copy_text(out, capacity, json_string_value(json_object_get(object, name)));
}

static bool read_node(const json_t *entry, struct cluster_node *node)
{
    return copy_member(node->name, sizeof(node->name), entry, "name") &&
           copy_member(node->address, sizeof(node->address), entry, "address") &&
           copy_member(node->dir, sizeof(node->dir), entry, "dir") &&
           copy_member(node->run_dir, sizeof(node->run_dir), entry, "run_dir") &&
           copy_member(node->config, sizeof(node->config), entry, "config");
}

static bool read_cluster(const json_t *file, struct cluster *cluster)
{
    const json_t *nodes = json_object_get(file, "nodes");
    size_t n = json_array_size(nodes);
    bool ok = n > 0 && n <= VALIDATORS_MAX &&
              copy_member(cluster->name, sizeof(cluster->name), file, "name") &&
              copy_member(cluster->net, sizeof(cluster->net), file, "net") &&
              copy_member(cluster->genesis, sizeof(cluster->genesis), file, "genesis") &&
              copy_member(cluster->actor_key, sizeof(cluster->actor_key), file, "actor_key");
    (void)copy_member(cluster->postgres_user, sizeof(cluster->postgres_user), file,
                      "postgres_user");
    for (size_t i = 0; ok && i < n; i++)
        ok = read_node(json_array_get(nodes, i), &cluster->nodes[i]);
    cluster->n = (uint32_t)n;
    return ok;
}

enum apm_err cluster_files_read(const char *dir, struct cluster *ret_cluster,
                                struct error_detail *ret_detail)
{
    char path[CLUSTER_PATH_MAX + 16];
    (void)snprintf(path, sizeof(path), "%s/cluster.json", dir);
    json_t *file = nullptr;
    if (json_input_file(path, JSON_BYTES_MAX, JSON_INPUT_DENSE, &file, ret_detail) != APM_OK)
        return APM_ERR_CONFIG;

    struct cluster cluster = {0};
    bool ok = read_cluster(file, &cluster) && copy_text(cluster.dir, sizeof(cluster.dir), dir);
    json_decref(file);
    if (!ok)
        return explain(ret_detail, APM_ERR_CONFIG, "%s: fields are missing or too long", path);
    *ret_cluster = cluster;
    return APM_OK;
}

enum apm_err cluster_files_read_host(const char *config, struct cluster *ret_cluster,
                                     struct buf *ret_message)
{
    struct conf_sources sources = {.file = config, .environment = environ};
    struct conf *conf = nullptr;
    enum apm_err err = conf_read(&sources, &conf, ret_message);

    if (err == APM_ERR_DENIED && strcmp(config, CLUSTER_HOST_CONFIG) == 0 && node_note_read(&conf))
        err = APM_OK;
    if (err != APM_OK)
        return err;
    struct cluster_node *node = &ret_cluster->nodes[0];
    *ret_cluster = (struct cluster){.n = 1};
    (void)copy_text(ret_cluster->name, sizeof(ret_cluster->name), CLUSTER_HOST);
    (void)copy_text(ret_cluster->genesis, sizeof(ret_cluster->genesis),
                    conf_str(conf, SETTING_genesis));
    (void)copy_text(node->name, sizeof(node->name), conf_str(conf, SETTING_node));
    (void)copy_text(node->address, sizeof(node->address), conf_str(conf, SETTING_address));
    (void)copy_text(node->run_dir, sizeof(node->run_dir), conf_str(conf, SETTING_run_dir));
    (void)copy_text(node->config, sizeof(node->config), config);
    conf_destroy(&conf);
    return APM_OK;
}

/* ---- contexts ---- */

bool cluster_files_user_dir(const char *variable, const char *fallback, const char *name, char *out,
                            size_t capacity)
{
    const char *chosen = getenv(variable), *home = getenv("HOME");
    int n = -1;

    if (chosen != nullptr && chosen[0] == '/')
        n = snprintf(out, capacity, "%s/%s", chosen, name);
    else if (home != nullptr && home[0] == '/')
        n = snprintf(out, capacity, "%s/%s/%s", home, fallback, name);
    return n > 0 && (size_t)n < capacity;
}

bool cluster_files_contexts_dir(char out[CLUSTER_PATH_MAX])
{
    return cluster_files_user_dir("XDG_CONFIG_HOME", ".config", "apm2", out, CLUSTER_PATH_MAX);
}

bool cluster_files_contexts_path(char out[CLUSTER_PATH_MAX + 16])
{
    char dir[CLUSTER_PATH_MAX];
    return cluster_files_contexts_dir(dir) &&
           snprintf(out, CLUSTER_PATH_MAX + 16, "%s/contexts.json", dir) > 0;
}

enum apm_err cluster_files_read_contexts(json_t **ret_file, struct error_detail *detail)
{
    char path[CLUSTER_PATH_MAX + 16];
    struct stat status;

    if (!cluster_files_contexts_path(path) || stat(path, &status) != 0 || status.st_size == 0)
        return APM_OK;
    return json_input_file(path, FILE_BYTES_MAX, JSON_INPUT_DENSE | JSON_INPUT_REPEATED, ret_file,
                           detail);
}

bool cluster_files_find(const char *name, char ret_dir[CLUSTER_PATH_MAX])
{
    json_t *file = nullptr;
    bool is_found = cluster_files_read_contexts(&file, nullptr) == APM_OK &&
                    copy_member(ret_dir, CLUSTER_PATH_MAX, json_object_get(file, "clusters"), name);

    json_decref(file);
    return is_found;
}

bool cluster_files_is_path(const char *text)
{
    return strchr(text, '/') != nullptr || strcmp(text, ".") == 0;
}
