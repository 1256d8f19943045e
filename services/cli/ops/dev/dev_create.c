#include "services/cli/ops/dev/dev_create.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "common/platform/keys/keygen.h"
#include "common/platform/os/buf.h"
#include "common/platform/os/file.h"
#include "services/cli/ops/cluster/contexts.h"
#include "services/cli/ops/dev/dev_postgres.h"
#include "services/cli/ops/dev/genesis_plan.h"

constexpr unsigned T0_KEYS = 5;
constexpr unsigned T0_THRESHOLD = 3;
#define PATH_BYTES (CLUSTER_PATH_MAX + 32u)

/* `mode` 0711 lets PostgreSQL's user pass through without reading. */
static enum apm_err make_dir(const char *path, mode_t mode, struct command_error *error)
{
    if (mkdir(path, mode) != 0 && errno != EEXIST)
        return command_fail(error, APM_ERR_IO, "cannot create %s: %m", path);
    if (chmod(path, mode) != 0)
        return command_fail(error, APM_ERR_DENIED, "cannot use %s: %m", path);
    return APM_OK;
}

static enum apm_err make_node_dirs(const struct cluster_node *node, struct command_error *error)
{
    enum apm_err err = make_dir(node->dir, 0711, error);
    const char *const names[] = {"keys", "run", "log", "data"};
    for (size_t i = 0; i < N_ELEMENTS(names) && err == APM_OK; i++) {
        char path[PATH_BYTES];
        (void)snprintf(path, sizeof(path), "%s/%s", node->dir, names[i]);
        err = make_dir(path, 0700, error);
    }
    return err;
}

/* That of its directory, as far as a name may have its characters, and no other cluster's. */
static void choose_name(const char *dir, char ret_name[ID_BYTES_MAX + 1])
{
    char base[ID_BYTES_MAX - 4 + 1];
    const char *last = strrchr(dir, '/') + 1;
    bool is_default = strcmp(dir, "/var/lib/apm2-dev") == 0 || last[0] == 0;
    (void)snprintf(base, sizeof(base), "%s", is_default ? "dev" : last);
    for (char *at = base; *at != 0; at++) {
        char one[] = {'x', *at, 0}; /* a name must not begin with a dot, but may hold one */
        if (!card_id_is_valid(at == base ? one + 1 : one))
            *at = at == base ? 'x' : '-';
    }
    (void)snprintf(ret_name, ID_BYTES_MAX + 1, "%s", base);
    for (unsigned i = 2; i < 1000 && !contexts_claim(ret_name, dir); i++)
        (void)snprintf(ret_name, ID_BYTES_MAX + 1, "%s-%u", base, i);
}

static void lay_out_node(struct cluster *cluster, uint32_t i)
{
    struct cluster_node *node = &cluster->nodes[i];
    char dir[CLUSTER_DIR_MAX + 16];
    (void)snprintf(dir, sizeof(dir), "%.*s/n%u", (int)CLUSTER_DIR_MAX, cluster->dir, i + 1);
    (void)snprintf(node->name, sizeof(node->name), "n%u", i + 1);
    (void)snprintf(node->address, sizeof(node->address), "%s.%u", cluster->net, i + 1);
    (void)snprintf(node->dir, sizeof(node->dir), "%s", dir);
    (void)snprintf(node->run_dir, sizeof(node->run_dir), "%s/run", dir);
    (void)snprintf(node->config, sizeof(node->config), "%s/apm2.yaml", dir);
}

static void lay_out(struct cluster *cluster, const struct dev_plan *plan)
{
    *cluster = (struct cluster){.n = plan->n_nodes};
    choose_name(plan->dir, cluster->name);
    (void)snprintf(cluster->dir, sizeof(cluster->dir), "%s", plan->dir);
    (void)snprintf(cluster->net, sizeof(cluster->net), "%s", plan->net);
    (void)snprintf(cluster->genesis, sizeof(cluster->genesis), "%s/genesis.json", plan->dir);
    if (!plan->is_joint)
        (void)snprintf(cluster->actor_key, sizeof(cluster->actor_key), "%s/operator.pem",
                       plan->dir);
    for (uint32_t i = 0; i < plan->n_nodes; i++)
        lay_out_node(cluster, i);
}

static enum apm_err write_config(const struct cluster *cluster, const struct cluster_node *node,
                                 const char *address, struct command_error *error)
{
    struct buf text;
    buf_init(&text, 16u * KIB);
    (void)buf_printf(&text,
                     "# Node %s of the development cluster in %s. Written by `apm2 dev up`;\n"
                     "# your changes stay until `apm2 dev up --fresh`.\n"
                     "node: %s\n"
                     "address: %s\n"
                     "listen: %s\n"
                     "health_address: %s\n"
                     "run_dir: \"%s\"\n"
                     "data_dir: \"%s/data\"\n"
                     "key_file: \"%s/keys/%s.pem\"\n"
                     "genesis: \"%s\"\n"
                     "database: \"host='%s/pgsock' user=apm2 dbname=apm2\"\n",
                     node->name, cluster->dir, node->name, address, node->address, node->address,
                     node->run_dir, node->dir, node->dir, node->name, cluster->genesis, node->dir);
    enum apm_err err = file_create(node->config, buf_span(&text));
    buf_release(&text);
    if (err != APM_OK)
        return command_fail(error, err, "cannot write %s: %s", node->config, apm_err_text(err));
    return APM_OK;
}

static enum apm_err make_node(const struct cluster *cluster, const struct cluster_node *node,
                              const char *domain, struct command_error *error)
{
    enum apm_err err = make_node_dirs(node, error);
    if (err != APM_OK)
        return err;
    char path[PATH_BYTES * 2];
    struct error_detail detail = {""};
    char host[CARD_ADDRESS_MAX + 1];
    struct keygen_options options = {.id = node->name, .address = node->address};
    if (domain != nullptr) {
        (void)snprintf(host, sizeof(host), "%s.%s", node->name, domain);
        options.address = host;
    }
    (void)snprintf(path, sizeof(path), "%s/keys/%s.pem", node->dir, node->name);
    err = keygen_write(path, &options, nullptr, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    return write_config(cluster, node, options.address, error);
}

struct genesis_paths {
    char cards[VALIDATORS_MAX][PATH_BYTES * 2];
    char t0[T0_KEYS][PATH_BYTES];
};

static enum apm_err make_t0(const struct cluster *cluster, struct genesis_paths *paths,
                            struct error_detail *detail)
{
    enum apm_err err = APM_OK;
    for (uint32_t i = 0; i < T0_KEYS && err == APM_OK; i++) {
        (void)snprintf(paths->t0[i], sizeof(paths->t0[i]), "%s/t0/t0-%u.pem", cluster->dir, i + 1);
        err = key_new(paths->t0[i], nullptr, nullptr, detail);
    }
    return err;
}

static enum apm_err make_genesis(const struct cluster *cluster, const struct dev_plan *plan,
                                 struct command_error *error)
{
    struct genesis_paths paths;
    struct error_detail detail = {""};
    char t0_dir[PATH_BYTES];
    struct genesis_files files = {
        .name = cluster->name,
        .n_cards = cluster->n,
        .n_t0 = T0_KEYS,
        .threshold = T0_THRESHOLD,
        .actor_key = plan->is_joint ? nullptr : cluster->actor_key,
        .output = cluster->genesis,
        .parameters = &plan->parameters,
    };

    (void)snprintf(t0_dir, sizeof(t0_dir), "%s/t0", cluster->dir);
    enum apm_err err = make_dir(t0_dir, 0700, error);
    if (err != APM_OK)
        return err;
    err = make_t0(cluster, &paths, &detail);
    if (err == APM_OK && !plan->is_joint)
        err = key_new(cluster->actor_key, nullptr, nullptr, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);

    for (uint32_t i = 0; i < cluster->n; i++) {
        const struct cluster_node *node = &cluster->nodes[i];
        (void)snprintf(paths.cards[i], sizeof(paths.cards[i]), "%s/keys/%s.card.json", node->dir,
                       node->name);
        files.cards[i] = paths.cards[i];
    }
    for (uint32_t i = 0; i < T0_KEYS; i++)
        files.t0_keys[i] = paths.t0[i];
    return genesis_from_files(&files, error);
}

enum apm_err dev_create(const struct dev_plan *plan, const struct programs *programs,
                        struct cluster *ret_cluster, struct command_error *ret_error)
{
    struct cluster cluster;
    lay_out(&cluster, plan);
    enum apm_err err = dev_postgres_user(cluster.postgres_user, ret_error);
    if (err == APM_OK)
        err = dev_remove(plan->dir, ret_error);
    if (err == APM_OK && file_make_dirs(plan->dir) != APM_OK)
        err = command_fail(ret_error, APM_ERR_DENIED, "cannot create %s: %m", plan->dir);
    if (err == APM_OK)
        err = make_dir(plan->dir, 0711, ret_error);

    tell_progress("making keys and genesis for %u nodes", cluster.n);
    for (uint32_t i = 0; i < cluster.n && err == APM_OK; i++)
        err = make_node(&cluster, &cluster.nodes[i], plan->domain, ret_error);
    if (err == APM_OK)
        err = make_genesis(&cluster, plan, ret_error);
    if (err != APM_OK)
        return err;

    tell_progress("making %u databases", cluster.n);
    err = dev_postgres_create(&cluster, programs, ret_error);
    if (err == APM_OK)
        err = cluster_write(&cluster, ret_error);
    if (err == APM_OK)
        *ret_cluster = cluster;
    return err;
}

enum apm_err dev_add_node(struct cluster *cluster, const struct programs *programs,
                          struct command_error *ret_error)
{
    if (cluster->n == VALIDATORS_MAX)
        return command_fail(ret_error, APM_ERR_USAGE, "a cluster has %u nodes at most",
                            VALIDATORS_MAX);
    lay_out_node(cluster, cluster->n);
    struct cluster alone = *cluster;
    alone.nodes[0] = cluster->nodes[cluster->n];
    alone.n = 1;
    /* Left by an attempt that was interrupted: cluster.json does not name it. */
    enum apm_err err = dev_remove_node(&alone.nodes[0], ret_error);
    if (err == APM_OK)
        err = make_node(&alone, &alone.nodes[0], nullptr, ret_error);
    if (err == APM_OK)
        err = dev_postgres_create(&alone, programs, ret_error);
    if (err != APM_OK)
        return err;
    cluster->n++;
    return cluster_write(cluster, ret_error);
}
